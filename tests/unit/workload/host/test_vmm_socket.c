/* SPDX-License-Identifier: Apache-2.0 */
/* The calls to blixard-helper, against a helper of any manners. */
#include "vm/host/vmm_socket.h"
#include "vm/host/vmm_wire.h"
#include "support/pipe_net.h"
#include "support/seed.h"
#include "support/test.h"

#include <string.h>

static struct pipe_net net;
static struct blx__listener *listener;
static struct blx__stream *far; /* the helper's end; NULL: closed */
static struct blx__vmm_socket helper;
static struct blx__vmm_call call;
static struct blx__vm vm = {.disks_count = 1, .disks = {{.path = "a.img"}}};
static struct blx__migration migration = {.source_key = "S", .target_key = "T", .copy_disks = 1};
static char request[1024];
static blx_error result;
static unsigned ended;

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	(void)strncat(request, (const char *)bytes, len);
}

static void on_nothing(struct blx__stream *stream, void *data)
{
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	far = NULL;
}

static void on_accept(struct blx__listener *at, struct blx__stream *stream, void *data)
{
	static const struct blx__stream_cbs cbs = {on_nothing, on_read, on_nothing, on_close};

	far = stream;
	net.net.ops->accept(stream, &cbs, NULL);
}

static void on_done(struct blx__vmm_call *done, const blx_error *error)
{
	result = *error;
	ended++;
}

static void begin(void)
{
	pipe_net_init(&net, seed_any());
	net.piece_max = 7;
	request[0] = '\0';
	ended = 0;
	cr_assert_eq(
		net.net.ops->listen(&net.net, "unix:/vm", on_accept, NULL, &listener, NULL), 0);
	blx__vmm_socket_init(
		&helper, &net.env, "/vm", "[fd00::1]:7400", (struct blx__vmm_ports){7410, 7469});
	call = (struct blx__vmm_call){.verb = BLX__VMM_SEND,
		.name = "web",
		.vm = &vm,
		.migration = &migration,
		.epoch = 7,
		.timeout_ms = 1000,
		.done = on_done};
	cr_assert_eq(helper.vmm.ops->call(&helper.vmm, &call, NULL), 0);
	pipe_net_run(&net);
}

static void end(void)
{
	cr_assert(blx__vmm_socket_idle(&helper));
	net.net.ops->listener_close(listener);
	pipe_net_run(&net);
	pipe_net_finish(&net);
}

static void say(const char *text)
{
	net.net.ops->write(far, (const uint8_t *)text, strlen(text));
	pipe_net_run(&net);
}

Test(vmm_socket, a_call_shows_its_progress_and_ends_once, .init = begin, .fini = end)
{
	cr_assert(strstr(request, "\"verb\":\"send\"") && strstr(request, "\"key\":\"T\"") &&
			  strstr(request, "\"host\":\"fd00::1\"") &&
			  strstr(request, "\"first_port\":7410,\"last_port\":7469") &&
			  strstr(request, "\"mirror\":true") &&
			  strstr(request, "\"path\":\"a.img\"") && strstr(request, "}\n"),
		"%s", request);

	say("{\"progress\":{\"copied\":1,\"total\":9}}\n");
	cr_assert(ended == 0 && call.result.copied == 1 && call.result.total == 9);
	say("{\"code\":\"BLX_OK\",\"cold\":\"a\\nb\\u00e4\"}\n{\"code\":\"BLX_ENOENT\"}\n");

	cr_assert(ended == 1 && result.code == 0);
	cr_assert_str_eq(call.result.cold, "a?b??");
}

Test(vmm_socket, an_unknown_code_is_a_failure, .init = begin, .fini = end)
{
	say("{\"code\":\"BLX_ECANCELED\",\"message\":\"no\"}\n");

	cr_assert(ended == 1 && result.code == BLX_EFAILED);
	cr_assert_str_eq(result.message, "no");
}

Test(vmm_socket, a_line_that_is_no_answer_ends_the_call, .init = begin, .fini = end)
{
	say("[]\n");

	cr_assert(ended == 1 && result.code == BLX_EPROTO);
}

Test(vmm_socket, a_line_without_end_ends_the_call, .init = begin, .fini = end)
{
	static char line[BLX__HELPER_LINE_MAX + 2];

	say(memset(line, ' ', sizeof line - 1));

	cr_assert(ended == 1 && result.code == BLX_EPROTO);
}

Test(vmm_socket, a_helper_that_dies_or_hangs_ends_the_call, .init = begin, .fini = end)
{
	net.net.ops->close(far);
	pipe_net_run(&net);
	cr_assert(ended == 1 && result.code == BLX_ECONNECT);

	cr_assert_eq(helper.vmm.ops->call(&helper.vmm, &call, NULL), 0);
	pipe_net_pass(&net, 10000);
	cr_assert(ended == 2 && result.code == BLX_ETIMEOUT && far == NULL);
}

Test(vmm_socket, a_cancel_closes_the_connection_and_calls_nothing, .init = begin, .fini = end)
{
	helper.vmm.ops->cancel(&helper.vmm, &call);
	cr_assert(!blx__vmm_socket_idle(&helper));
	pipe_net_pass(&net, 10000);

	cr_assert(ended == 0 && far == NULL);
}

Test(vmm_socket, ports_are_a_range_that_the_helper_may_bind)
{
	static const char *const bad[] = {"", "7410", "7410-", "7410-7410", "7411-7410", "80-90",
		"7410-65536", "7410-7469x", " 7410-7469", "107410-7469"};
	struct blx__vmm_ports ports;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cr_assert_eq(blx__vmm_ports_parse(bad[i], &ports, NULL), BLX_EINVAL, "%s", bad[i]);
	}
	cr_assert_eq(blx__vmm_ports_parse("1024-65535", &ports, NULL), 0);
	cr_assert(ports.first == 1024 && ports.last == 65535);
}
