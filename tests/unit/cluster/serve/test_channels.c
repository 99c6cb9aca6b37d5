/* SPDX-License-Identifier: Apache-2.0 */
/* The channels of a member, with a helper in memory. The public calls are tested in
 * tests/unit/client/api/test_channel.c. */
#include "cluster/serve/channels.h"

#include "cluster/group/impl.h"
#include "cluster/serve/forward.h"
#include "core/base/log.h"
#include "store.h"
#include "store/machine/shard/catalog.h"
#include "store/request/channel.h"
#include "store/record/service/data_dir.h"
#include "store/request/exec.h"
#include "support/desk.h"
#include "support/pipe_net.h"
#include "support/test.h"

#include <blixard/library.h>
#include <stdio.h>
#include <string.h>

#define WAITS 1 /* instead of a code: the request has no answer yet */

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};
static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};

static struct blx__identity identity = {.name = "n1"};
static struct pipe_net net;
static struct blx__group group;
static struct blx__catalog catalog;
static struct blx__desk desk;
static struct blx__channels channels;
static const struct blx__subject *asker;

bool blx__forward_to(struct blx__group *of, struct blx__request *request, const char *name)
{
	(void)of;
	(void)request;
	(void)name;
	return false; /* all requests are for this member */
}

/* ---- the helper ------------------------------------------------------------------------ */

static struct blx__listener *listeners[2];
static struct blx__stream *helper; /* the latest connection; NULL: it has closed */
static const char *helper_mode;
static unsigned connections;
static struct blx__buf heard; /* on the latest connection */

static void on_heard(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	(void)stream;
	(void)data;
	blx__buf_append(&heard, bytes, len);
}

static void on_said(struct blx__stream *stream, void *data)
{
	(void)stream;
	(void)data;
}

static void on_gone(struct blx__stream *stream, int status, const char *text, void *data)
{
	(void)status;
	(void)text;
	(void)data;
	helper = helper == stream ? NULL : helper;
}

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	static const struct blx__stream_cbs cbs = {
		.on_read = on_heard, .on_written = on_said, .on_close = on_gone};

	(void)data;
	helper = stream;
	helper_mode = listener == listeners[0] ? "vm" : "logs";
	connections++;
	blx__buf_reset(&heard);
	net.net.ops->accept(stream, &cbs, NULL);
}

static void say(const void *bytes, size_t len)
{
	net.net.ops->write(helper, bytes, len);
	pipe_net_run(&net);
}

static bool has_heard(const char *text)
{
	return heard.len == strlen(text) && memcmp(heard.data, text, heard.len) == 0;
}

/* ---- the member ------------------------------------------------------------------------ */

static void put(const char *path, const char *value)
{
	store_put(group.info.machine, path, value, NULL);
	blx__channels_poll(&channels);
	pipe_net_run(&net);
}

static void allow(const char *pattern, const char *right)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"client:*\",\"pattern\":\"%s\",\"rights\":[\"%s\"]}", pattern,
		right);
	put("/:acl/clients", value);
}

static void begin(void)
{
	static const uint8_t cluster_id[16] = {1};

	pipe_net_init(&net, 1);
	group = (struct blx__group){
		.info = {.env = &net.env, .identity = &identity, .caught_up = true}};
	blx__desk_init(&desk, &idle_desk_ops, &net.env, "n1");
	cr_assert_eq(blx__machine_create(cluster_id, &group.info.machine), 0);
	group.info.catalog = memset(&catalog, 0, sizeof catalog);
	blx__catalog_add(&catalog, BLX__SYSTEM_GROUP, group.info.machine);
	blx__channels_init(&channels, &group);
	cr_assert_eq(blx__channels_sockets(&channels, "/vm", "/logs"), 0);
	cr_assert_eq(
		net.net.ops->listen(&net.net, "unix:/vm", on_accept, NULL, &listeners[0], NULL), 0);
	cr_assert_eq(
		net.net.ops->listen(&net.net, "unix:/logs", on_accept, NULL, &listeners[1], NULL),
		0);
	blx__buf_init(&heard);
	asker = &alice;
	connections = 0;
	put("/:config/version", "2");
	put("/:config/acl.enabled", "1");
	put("/:services/web",
		"{\"state\":\"Stopped\",\"unit\":\"w.service\",\"manager\":\"user:7\"}");
	put("/:vms/v", "{\"state\":\"Stopped\",\"memory\":64,\"disks\":[{\"path\":\"a.img\"}]}");
	allow("/**", "admin");
}

static void end(void)
{
	(void)blx__channels_stop(&channels);
	pipe_net_run(&net);
	cr_assert(blx__channels_stop(&channels));
	blx__channels_finish(&channels);
	net.net.ops->listener_close(listeners[0]);
	net.net.ops->listener_close(listeners[1]);
	blx__buf_finish(&heard);
	blx__machine_destroy(group.info.machine);
	blx__desk_finish(&desk);
	pipe_net_finish(&net);
}

/* ---- requests -------------------------------------------------------------------------- */

static struct call {
	struct blx__request request;
	struct blx__buf body;
	int code;
	bool has_ended;
	size_t len;
	char text[BLX__CHANNEL_PIECE_MAX + 1]; /* the bytes, or the message */
} calls[4], *last;

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct call *call = request->data;

	call->code = response->code;
	(void)snprintf(call->text, sizeof call->text, "%.*s", (int)response->message_len,
		response->message != NULL ? response->message : "");
	if (response->body_len > 0) {
		call->has_ended = response->body[0];
		call->len = response->body_len - 1;
		memcpy(call->text, response->body + 1, call->len);
		call->text[call->len] = '\0';
	}
	blx__buf_finish(&call->body);
}

static int ask(struct blx__channel_ask step)
{
	for (last = calls; last->code == WAITS; last++) {
	}
	blx__buf_init(&last->body);
	blx__channel_ask_put(&last->body, &step);
	last->code = WAITS;
	last->request = (struct blx__request){.op = BLX__OP_CHANNEL,
		.body = last->body.data,
		.body_len = last->body.len,
		.done = on_done,
		.data = last,
		.desk = &desk,
		.subject = *asker};
	blx__list_init(&last->request.link);
	blx__channels_add(&channels, &last->request);
	pipe_net_run(&net);
	return last->code;
}

static int open_spec(uint64_t id, struct blx__channel_spec spec)
{
	return ask((struct blx__channel_ask){.id = id, .step = BLX__CHANNEL_OPEN, .spec = spec});
}

#define OPEN(id, of, ...)                                                                          \
	open_spec(id, (struct blx__channel_spec){.kind = BLX__CHANNEL_##of, .name = __VA_ARGS__})

static int read_at(uint64_t id, uint64_t offset)
{
	return ask((struct blx__channel_ask){
		.id = id, .step = BLX__CHANNEL_READ, .offset = offset, .wait_ms = 1000});
}

static int write_at(uint64_t id, uint64_t offset, const char *text)
{
	return ask((struct blx__channel_ask){.id = id,
		.step = BLX__CHANNEL_WRITE,
		.offset = offset,
		.bytes = (const uint8_t *)text,
		.len = strlen(text)});
}

static int close_id(uint64_t id)
{
	return ask((struct blx__channel_ask){.id = id, .step = BLX__CHANNEL_CLOSE});
}

static void open_console(void)
{
	cr_assert_eq(OPEN(1, CONSOLE, "v"), 0, "%s", last->text);
	cr_assert(has_heard("{\"verb\":\"console\",\"name\":\"v\"}\n"));
	blx__buf_reset(&heard);
}

/* ---- what the helper is asked ---------------------------------------------------------- */

Test(channels, the_member_composes_the_request_from_the_record, .init = begin, .fini = end)
{
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "web", .number = 5, .flags = BLX__CHANNEL_FOLLOW), 0);
	cr_assert_str_eq(helper_mode, "logs");
	cr_assert(
		has_heard("{\"verb\":\"logs\",\"name\":\"web\",\"unit\":\"w.service\",\"manager\":"
			  "\"user:7\",\"lines\":5,\"age_ms\":0,\"follow\":true,\"json\":false}\n"));

	cr_assert_eq(OPEN(2, VM_LOGS, "v", .amount = 9, .flags = BLX__CHANNEL_JSON), 0);
	cr_assert(has_heard(
		"{\"verb\":\"logs\",\"name\":\"v\",\"unit\":\"microvm@v.service\","
		"\"manager\":\"\",\"lines\":0,\"age_ms\":9,\"follow\":false,\"json\":true}\n"));

	cr_assert_eq(OPEN(3, INSPECT, "v"), 0);
	cr_assert_str_eq(helper_mode, "vm");
	cr_assert(has_heard("{\"verb\":\"inspect\",\"name\":\"v\",\"disks\":[{\"path\":\"a.img\","
			    "\"shared\":false}]}\n"));

	cr_assert_eq(OPEN(4, BALLOON, "v", .amount = 65), BLX_EINVAL);
	cr_assert_eq(OPEN(4, BALLOON, "v", .amount = 64), 0);
	cr_assert(has_heard("{\"verb\":\"balloon\",\"name\":\"v\",\"size\":64}\n"));
}

static void put_deployment(void)
{
	put("/:config/version", "4");
	put("/:deployments/app",
		"{\"copies\":2,\"wanted\":\"Running\",\"versions\":["
		"{\"version\":1,\"state\":\"Complete\",\"cause\":\"Define\",\"template\":"
		"{\"unit\":\"old@.service\"}},"
		"{\"version\":2,\"state\":\"Complete\",\"cause\":\"Define\",\"template\":"
		"{\"unit\":\"redis@6379.service\"}},"
		"{\"version\":3,\"state\":\"Pending\",\"cause\":\"Define\",\"template\":"
		"{\"command\":[\"/bin/app\"]}}]}");
}

Test(channels, the_versions_name_the_units_of_removed_copies, .init = begin, .fini = end)
{
	put_deployment();

	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app", .number = 5), 0);
	cr_assert(has_heard("{\"verb\":\"logs\",\"name\":\"app\",\"families\":[\"app..service\","
			    "\"redis@6379.service\",\"old@.service\"],\"manager\":\"\",\"lines\":5,"
			    "\"age_ms\":0,\"follow\":false,\"json\":false}\n"));
	cr_assert_eq(OPEN(2, SERVICE_LOGS, "app.12"), 0);
	cr_assert(
		has_heard("{\"verb\":\"logs\",\"name\":\"app.12\",\"families\":[\"app.12.service\","
			  "\"redis@6379.service\",\"old@12.service\"],\"manager\":\"\",\"lines\":0,"
			  "\"age_ms\":0,\"follow\":false,\"json\":false}\n"));

	put("/:services/app.2", "{\"state\":\"Stopped\",\"unit\":\"old@2.service\","
				"\"copy_of\":\"app\",\"copy_digest\":1}");
	cr_assert_eq(OPEN(4, SERVICE_LOGS, "app.2"), 0);
	cr_assert(has_heard(
		"{\"verb\":\"logs\",\"name\":\"app.2\",\"unit\":\"old@2.service\",\"manager\":\"\","
		"\"families\":[\"app.2.service\",\"redis@6379.service\",\"old@2.service\"],"
		"\"lines\":0,\"age_ms\":0,\"follow\":false,\"json\":false}\n"));

	cr_assert_eq(OPEN(3, VM_LOGS, "app"), BLX_ENOENT);
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app.0"), BLX_ENOENT);
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app.01"), BLX_ENOENT);
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app.1x"), BLX_ENOENT);
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "other.1"), BLX_ENOENT);
}

Test(channels, a_former_unit_that_another_has_taken_is_not_read, .init = begin, .fini = end)
{
	put_deployment();
	put("/:services/cache", "{\"state\":\"Stopped\",\"unit\":\"redis@6379.service\"}");
	put("/:services/billing", "{\"state\":\"Stopped\",\"unit\":\"old@77.service\"}");

	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app.77"), 0);
	cr_assert(has_heard(
		"{\"verb\":\"logs\",\"name\":\"app.77\",\"families\":[\"app.77.service\"],"
		"\"manager\":\"\",\"lines\":0,\"age_ms\":0,\"follow\":false,\"json\":false}\n"));
	cr_assert_eq(OPEN(2, SERVICE_LOGS, "app.1"), 0);
	cr_assert(has_heard("{\"verb\":\"logs\",\"name\":\"app.1\",\"families\":[\"app.1.service\","
			    "\"old@1.service\"],\"manager\":\"\",\"lines\":0,\"age_ms\":0,"
			    "\"follow\":false,\"json\":false}\n"));
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app"), 0);
	cr_assert(has_heard(
		"{\"verb\":\"logs\",\"name\":\"app\",\"families\":[\"app..service\"],"
		"\"manager\":\"\",\"lines\":0,\"age_ms\":0,\"follow\":false,\"json\":false}\n"));

	put("/:services/app.2", "{\"state\":\"Stopped\",\"unit\":\"mine.service\",\"manager\":"
				"\"user:1000\",\"copy_of\":\"app\",\"copy_digest\":1}");
	cr_assert_eq(OPEN(4, SERVICE_LOGS, "app.2"), 0);
	cr_assert(has_heard("{\"verb\":\"logs\",\"name\":\"app.2\",\"unit\":\"mine.service\","
			    "\"manager\":\"user:1000\",\"lines\":0,\"age_ms\":0,\"follow\":false,"
			    "\"json\":false}\n"));
}

Test(channels, all_copies_at_once_need_the_right_at_all_services, .init = begin, .fini = end)
{
	put_deployment();

	allow("/:deployments/**", "svc");
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app"), BLX_EPERM);
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app.1"), BLX_EPERM);
	allow("/:services/app", "svc");
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app"), BLX_EPERM);
	allow("/:services/app.*", "svc");
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "app.1"), 0);
	allow("/:services/**", "svc");
	cr_assert_eq(OPEN(2, SERVICE_LOGS, "app"), 0);

	put("/:acl/but", "{\"subject\":\"client:*\",\"pattern\":\"/:services/app.2\","
			 "\"rights\":[\"svc\"],\"deny\":true}");
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app"), BLX_EPERM);
	cr_assert_eq(OPEN(3, SERVICE_LOGS, "app.2"), BLX_EPERM);
}

Test(channels, a_member_that_is_behind_does_not_deny_a_record, .init = begin, .fini = end)
{
	group.info.caught_up = false;

	cr_assert_eq(OPEN(1, SERVICE_LOGS, "new"), BLX_EUNAVAILABLE);
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "web"), 0);
}

Test(channels, only_an_inspection_needs_no_record, .init = begin, .fini = end)
{
	cr_assert_eq(OPEN(1, CONSOLE, "new"), BLX_ENOENT);
	cr_assert_eq(OPEN(1, SERVICE_LOGS, "v"), BLX_ENOENT);
	cr_assert_eq(OPEN(1, VM_LOGS, "web"), BLX_ENOENT);
	cr_assert_eq(open_spec(1, (struct blx__channel_spec){.kind = 99, .name = "v"}), BLX_ENOSYS);
	cr_assert_eq(connections, 0);

	cr_assert_eq(OPEN(1, INSPECT, "new"), 0);
	cr_assert(has_heard("{\"verb\":\"inspect\",\"name\":\"new\",\"disks\":[]}\n"));
}

Test(channels, a_client_cannot_smuggle_a_verb, .init = begin, .fini = end)
{
	cr_assert_eq(OPEN(1, INSPECT, "v\",\"verb\":\"wake"), 0);
	cr_assert_eq(write_at(1, 0, "{\"verb\":\"wake\"}\n"), BLX_EINVAL);

	cr_assert(has_heard(
		"{\"verb\":\"inspect\",\"name\":\"v\\\",\\\"verb\\\":\\\"wake\",\"disks\":[]}\n"));
}

static void put_vm(const char *phase, const char *wanted, const char *home)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"state\":\"Stopped\",\"phase\":\"%s\",\"wanted\":\"%s\",\"home\":\"%s\","
		"\"disks\":[{\"path\":\"a\"},"
		"{\"path\":\"b\",\"shared\":true}]}",
		phase, wanted, home);
	put("/:vms/v", value);
}

Test(channels, a_local_disk_is_read_at_its_home_and_written_elsewhere, .init = begin, .fini = end)
{
	put_vm("Idle", "Stopped", "n1");
	cr_assert_eq(OPEN(1, DISK_WRITE, "v"), BLX_ECONFLICT);
	cr_assert_eq(OPEN(1, DISK_READ, "v", .number = 1), BLX_ECONFLICT);
	cr_assert_eq(OPEN(1, DISK_READ, "v", .number = UINT32_MAX), BLX_ECONFLICT);
	cr_assert_eq(OPEN(1, DISK_READ, "v"), 0);

	put_vm("Idle", "Stopped", "n2");
	cr_assert_eq(read_at(1, 0), BLX_ECONFLICT);
	cr_assert_eq(OPEN(2, DISK_READ, "v"), BLX_ECONFLICT);
	cr_assert_eq(OPEN(2, DISK_WRITE, "v", .amount = 5, .flags = BLX__CHANNEL_REPLACE), 0);
	cr_assert(has_heard("{\"verb\":\"disk-write\",\"name\":\"v\",\"disks\":[{\"path\":\"a\"}],"
			    "\"size\":5,\"replace\":true}\n"));
}

Test(channels, a_start_of_the_vm_cuts_the_channel_to_its_disk, .init = begin, .fini = end)
{
	put_vm("Idle", "Stopped", "n2");
	cr_assert_eq(OPEN(1, DISK_WRITE, "v"), 0);

	put_vm("Idle", "Running", "n2");

	cr_assert_null(helper);
	cr_assert_eq(write_at(1, 0, "x"), BLX_ECONFLICT);
	put_vm("Started", "Stopped", "n2");
	cr_assert_eq(OPEN(2, DISK_WRITE, "v"), BLX_ECONFLICT);
}

/* ---- bytes ----------------------------------------------------------------------------- */

Test(channels, a_repeated_open_makes_one_connection, .init = begin, .fini = end)
{
	open_console();

	cr_assert_eq(OPEN(1, CONSOLE, "v"), 0);

	cr_assert_eq(connections, 1);
	cr_assert_not_null(helper);
}

Test(channels, a_repeated_read_gets_the_same_bytes, .init = begin, .fini = end)
{
	open_console();
	say("abc", 3);

	cr_assert_eq(read_at(1, 0), 0);
	cr_assert_eq(read_at(1, 0), 0);
	cr_assert_str_eq(last->text, "abc");
	cr_assert_eq(read_at(1, 2), 0);
	cr_assert_str_eq(last->text, "c");
	cr_assert_eq(read_at(1, 1), BLX_EPROTO);
	cr_assert_eq(read_at(1, 4), BLX_EPROTO);
}

Test(channels, a_read_waits_for_bytes_or_its_time_or_a_later_read, .init = begin, .fini = end)
{
	struct call *first;

	open_console();
	cr_assert_eq(read_at(1, 0), WAITS);
	pipe_net_pass(&net, 1001);
	cr_assert(last->code == 0 && last->len == 0 && !last->has_ended);

	cr_assert_eq(read_at(1, 0), WAITS);
	first = last;
	cr_assert_eq(read_at(1, 0), WAITS);
	cr_assert_eq(first->code, BLX_ECANCELED);
	say("x", 1);
	cr_assert_str_eq(last->text, "x");
}

Test(channels, a_repeated_write_arrives_once, .init = begin, .fini = end)
{
	open_console();

	cr_assert_eq(write_at(1, 0, "abc"), 0);
	cr_assert_eq(write_at(1, 0, "abc"), 0);
	cr_assert_eq(write_at(1, 1, "bcde"), 0);
	cr_assert_eq(write_at(1, 6, "g"), BLX_EPROTO);

	cr_assert(has_heard("abcde"));
}

Test(channels, a_write_waits_for_a_slow_helper_and_a_canceled_one_is_not_sent, .init = begin,
	.fini = end)
{
	open_console();
	net.stalled = true;

	cr_assert_eq(write_at(1, 0, "a"), 0);
	cr_assert_eq(write_at(1, 1, "x"), WAITS);
	blx__request_cancel(&last->request, "gone");
	cr_assert_eq(write_at(1, 1, "b"), WAITS);
	net.stalled = false;
	pipe_net_run(&net);

	cr_assert_eq(last->code, 0);
	cr_assert(has_heard("ab"));
}

Test(channels, a_fast_helper_is_held_back_and_loses_nothing, .init = begin, .fini = end)
{
	static uint8_t bytes[3 * BLX__CHANNEL_PIECE_MAX];
	size_t at = 0;

	for (size_t i = 0; i < sizeof bytes; i++) {
		bytes[i] = (uint8_t)(i % 251);
	}
	open_console();
	net.piece_max = 4096;
	say(bytes, sizeof bytes);

	cr_assert_eq(read_at(1, BLX__CHANNEL_PIECE_MAX + 4097), BLX_EPROTO); /* not received yet */
	for (; at < sizeof bytes; at += last->len) {
		cr_assert_eq(read_at(1, at), 0);
		cr_assert_eq(memcmp(last->text, bytes + at, last->len), 0);
	}
	cr_assert_eq(at, sizeof bytes);
}

/* ---- ends ------------------------------------------------------------------------------ */

Test(channels, the_last_bytes_of_a_helper_outlive_it, .init = begin, .fini = end)
{
	open_console();
	say("bye", 3);

	net.net.ops->close(helper);
	pipe_net_run(&net);

	cr_assert_eq(write_at(1, 0, "x"), BLX_ESESSION);
	cr_assert_eq(read_at(1, 0), 0);
	cr_assert_str_eq(last->text, "bye");
	cr_assert(last->has_ended);
}

Test(channels, a_broken_connection_is_not_the_end_of_the_stream, .init = begin, .fini = end)
{
	open_console();
	cr_assert_eq(read_at(1, 0), WAITS);

	pipe_net_break(&net);
	pipe_net_run(&net);

	cr_assert_eq(last->code, BLX_ESESSION);
}

Test(channels, a_missing_helper_is_reported, .init = begin, .fini = end)
{
	blx__channels_finish(&channels);
	blx__channels_init(&channels, &group);
	cr_assert_eq(blx__channels_sockets(&channels, "/nobody", NULL), 0);

	cr_assert_eq(OPEN(1, VM_LOGS, "v"), BLX_ENOSYS);
	cr_assert_eq(OPEN(1, CONSOLE, "v"), 0);
	cr_assert_eq(read_at(1, 0), BLX_ENOSYS);
}

Test(channels, only_an_idle_channel_expires, .init = begin, .fini = end)
{
	open_console();
	pipe_net_pass(&net, BLX__CHANNELS_IDLE_MS);
	cr_assert_eq(write_at(1, 0, "a"), 0);

	pipe_net_pass(&net, BLX__CHANNELS_IDLE_MS);
	blx__channels_tick(&channels);
	pipe_net_pass(&net, 1);
	cr_assert_not_null(helper);
	blx__channels_tick(&channels);
	pipe_net_run(&net);

	cr_assert_null(helper);
	cr_assert_eq(read_at(1, 0), BLX_ESESSION);
}

Test(channels, a_command_needs_the_rights_of_a_definition_and_ends_with_its_client, .init = begin,
	.fini = end)
{
	struct blx__listener *listener = NULL;

	cr_assert_eq(net.net.ops->listen(
			     &net.net, "unix:" BLX__EXEC_SOCKET, on_accept, NULL, &listener, NULL),
		0);
	put("/:services/db", "{\"state\":\"Running\",\"owner\":\"n1\",\"secrets\":{\"a\":\"pw\"}}");
	put("/:services/far", "{\"state\":\"Running\",\"owner\":\"n2\"}");
	allow("/**", "write");
	cr_assert_eq(OPEN(1, EXEC, "db"), BLX_EPERM);
	allow("/:services/**", "svc");
	cr_assert_eq(OPEN(1, EXEC, "db"), BLX_EPERM, "it lacks the secret");
	allow("/**", "svc");
	cr_assert_eq(OPEN(1, EXEC, "far"), BLX_ECONFLICT);
	cr_assert_eq(OPEN(1, EXEC, "web"), BLX_EINVAL);
	put("/:services/old", "{\"state\":\"Running\",\"owner\":\"n2\",\"started_with\":7}");
	cr_assert_eq(OPEN(1, EXEC, "old"), BLX_EPERM, "its process may have other secrets");
	allow("/**", "admin");
	cr_assert_eq(OPEN(1, EXEC, "old"), BLX_ECONFLICT, "only the node is wrong");
	allow("/**", "svc");
	cr_assert_eq(connections, 0);

	cr_assert_eq(OPEN(1, EXEC, "db"), 0, "%s", last->text);
	cr_assert_eq(OPEN(2, EXEC, "db"), 0);
	cr_assert(has_heard("{\"verb\":\"exec\",\"name\":\"db\",\"unit\":\"db.service\","
			    "\"subject\":\"client:alice\",\"origin\":\"n1\"}\n"));
	pipe_net_pass(&net, BLX__EXEC_IDLE_MS);
	cr_assert_eq(write_at(1, 0, "a"), 0, "the second has not taken over");
	pipe_net_pass(&net, 1);
	blx__channels_tick(&channels);
	cr_assert_eq(write_at(2, 0, "a"), BLX_ESESSION);
	allow("/:services/**", "svc");
	cr_assert_eq(write_at(1, 1, "b"), BLX_EPERM);
	net.net.ops->listener_close(listener);
}

Test(channels, an_inspection_of_data_needs_svc_and_names_the_declared_directory, .init = begin,
	.fini = end)
{
	struct blx__listener *listener = NULL;

	cr_assert_eq(net.net.ops->listen(
			     &net.net, "unix:" BLX__DATA_SOCKET, on_accept, NULL, &listener, NULL),
		0);
	put("/:services/db", "{\"data\":{\"path\":\"/d\"}}");
	put("/:services/plain", "{}");
	allow("/**", "read");
	cr_assert_eq(OPEN(1, DATA, "db"), BLX_EPERM);
	allow("/:services/**", "svc");
	cr_assert_eq(OPEN(1, DATA, "plain"), BLX_ECONFLICT);
	cr_assert_eq(OPEN(1, DATA, "db"), 0, "%s", last->text);
	cr_assert(has_heard(
		"{\"verb\":\"inspect\",\"name\":\"db\",\"service\":\"db\",\"node\":\"n1\","
		"\"unit\":\"db.service\",\"path\":\"/d\",\"kind\":1,\"drbd\":\"\","
		"\"has_run\":false}\n"));
	net.net.ops->listener_close(listener);
}

Test(channels, the_stop_of_the_member_ends_reads_and_waits_for_connections, .init = begin,
	.fini = end)
{
	open_console();
	cr_assert_eq(read_at(1, 0), WAITS);

	cr_assert_not(blx__channels_stop(&channels));
	pipe_net_run(&net);

	cr_assert_eq(last->code, BLX_ESESSION);
	cr_assert_null(helper);
	cr_assert(blx__channels_stop(&channels));
}

Test(channels, a_newer_console_takes_over, .init = begin, .fini = end)
{
	open_console();

	asker = &bob;
	cr_assert_eq(OPEN(1, CONSOLE, "v"), 0);

	cr_assert_eq(write_at(1, 0, "x"), 0);
	asker = &alice;
	cr_assert_eq(read_at(1, 0), BLX_EINUSE);
	cr_assert_not_null(strstr(last->text, "client:bob"));
}

/* ---- subjects -------------------------------------------------------------------------- */

Test(channels, another_subject_cannot_use_a_channel, .init = begin, .fini = end)
{
	open_console();
	say("secret", 6);

	for (int i = 0; i < 2; i++) {
		asker = i == 0 ? &bob : &root;
		cr_assert_eq(read_at(1, 0), BLX_ESESSION);
		cr_assert_eq(write_at(1, 0, "x"), BLX_ESESSION);
		cr_assert_eq(close_id(1), 0);
	}

	asker = &alice;
	cr_assert_eq(read_at(1, 0), 0);
	cr_assert_eq(heard.len, 0);
}

Test(channels, a_user_without_rights_cannot_use_its_channel_of_a_trusted_host, .init = begin,
	.fini = end)
{
	static const struct blx__subject root_of_learner = {.kind = BLX__SUBJECT_USER};

	asker = &root;
	open_console();

	asker = &root_of_learner;
	cr_assert_eq(write_at(1, 0, "x"), BLX_EPERM);
}

Test(channels, each_kind_needs_its_right_at_its_record, .init = begin, .fini = end)
{
	static const struct {
		struct blx__channel_spec spec;
		const char *path;
		const char *right;
	} cases[] = {
		{{BLX__CHANNEL_SERVICE_LOGS, .name = "web"}, "/:services/web", "svc"},
		{{BLX__CHANNEL_VM_LOGS, .name = "v"}, "/:vms/v", "vm"},
		{{BLX__CHANNEL_INSPECT, .name = "v"}, "/:vms/v", "read"},
		{{BLX__CHANNEL_CONSOLE, .name = "v"}, "/:vms/v", "vm"},
		{{BLX__CHANNEL_BALLOON, .name = "v"}, "/:vms/v", "vm"},
		{{BLX__CHANNEL_DISK_READ, .name = "v"}, "/:vms/v", "vm"},
		{{BLX__CHANNEL_DISK_WRITE, .name = "w"}, "/:vms/w", "vm"},
	};
	static const char *const rights[] = {"read", "write", "svc", "vm"};
	uint64_t id = 0;

	put_vm("Idle", "Stopped", "n1");
	put("/:vms/w", "{\"state\":\"Stopped\",\"home\":\"n2\",\"disks\":[{\"path\":\"a\"}]}");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		allow("/:vms/other", cases[i].right);
		cr_assert_eq(open_spec(++id, cases[i].spec), BLX_EPERM);
		for (size_t k = 0; k < sizeof rights / sizeof rights[0]; k++) {
			allow(cases[i].path, rights[k]);
			cr_assert_eq(open_spec(++id, cases[i].spec),
				strcmp(rights[k], cases[i].right) == 0 ? 0 : BLX_EPERM, "%zu %s", i,
				rights[k]);
		}
	}
}

Test(channels, a_lost_right_cuts_an_open_channel_for_good, .init = begin, .fini = end)
{
	open_console();
	cr_assert_eq(read_at(1, 0), WAITS);

	allow("/:vms/v", "read");

	cr_assert_eq(last->code, BLX_EPERM);
	cr_assert_null(helper);
	allow("/:vms/v", "vm");
	cr_assert_eq(write_at(1, 0, "x"), BLX_EPERM);
}

Test(channels, a_lost_right_drops_unread_bytes, .init = begin, .fini = end)
{
	open_console();
	say("secret", 6);

	allow("/:vms/v", "read");

	cr_assert_eq(read_at(1, 0), BLX_EPERM);
}

/* Returns how many channels the subject gets. */
static unsigned fill(const struct blx__subject *subject)
{
	unsigned count = 0;

	asker = subject;
	while (OPEN(count, INSPECT, "v") == 0) {
		count++;
	}
	cr_assert_eq(last->code, BLX_EBUSY);
	return count;
}

Test(channels, limits_leave_room_for_other_subjects_and_for_administrators, .init = begin,
	.fini = end)
{
	static const struct blx__subject carol = {.kind = BLX__SUBJECT_CLIENT, .name = "carol"};
	static const struct blx__subject dave = {.kind = BLX__SUBJECT_CLIENT, .name = "dave"};

	cr_assert_eq(fill(&alice), BLX__CHANNELS_SUBJECT_MAX);
	cr_assert_eq(fill(&bob), BLX__CHANNELS_SUBJECT_MAX);
	cr_assert_eq(fill(&carol), BLX__CHANNELS_SUBJECT_MAX);
	cr_assert_eq(fill(&dave), 0);
	cr_assert_eq(fill(&root), BLX__CHANNELS_MAX - BLX__CHANNELS_USERS_MAX);

	asker = &alice;
	cr_assert_eq(close_id(0), 0);
	cr_assert_eq(fill(&dave), 1);
}

static char logged[256];

static void on_log(int level, const char *component, const char *message, void *data)
{
	(void)level;
	(void)component;
	(void)data;
	(void)snprintf(logged, sizeof logged, "%s", message);
}

Test(channels, the_log_names_the_subject_of_a_console, .init = begin, .fini = end)
{
	blx_log_set(BLX_LOG_INFO, on_log, NULL);

	open_console();

	blx_log_set(BLX_LOG_ERROR, NULL, NULL);
	cr_assert_str_eq(logged, "n1: client:alice at n1 asked to open the console of v");
}

/* ---- programs -------------------------------------------------------------------------- */

#define DIGEST "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

Test(channels, an_upload_needs_the_right_svc_and_no_record, .init = begin, .fini = end)
{
	static const char *const paths[] = {"/:services/new", "/:deployments/new", "/:jobs/new"};
	struct blx__listener *listener;

	cr_assert_eq(net.net.ops->listen(&net.net, "unix:" BLX__PROGRAMS_SOCKET, on_accept, NULL,
			     &listener, NULL),
		0);
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		allow(paths[i], "write");
		cr_assert_eq(OPEN(i, PROGRAM_WRITE, "new", .digest = DIGEST), BLX_EPERM);
		allow(paths[i], "svc");
		cr_assert_eq(OPEN(i, PROGRAM_WRITE, "web", .digest = DIGEST), BLX_EPERM);
		cr_assert_eq(OPEN(i, PROGRAM_WRITE, "new", .digest = DIGEST), 0);
		cr_assert(has_heard(
			"{\"verb\":\"receive\",\"sha256\":\"" DIGEST "\",\"upload\":true}\n"));

		cr_assert_eq(close_id(i), 0);
		blx__channels_tick(&channels);
		cr_assert_eq(channels.uploads, i + 1);
	}
	cr_assert_eq(OPEN(9, PROGRAM_WRITE, "new", .digest = "\"}"), BLX_EPROTO);
	net.net.ops->listener_close(listener);
}

Test(channels, only_members_and_administrators_read_programs, .init = begin, .fini = end)
{
	static const struct blx__subject member = {.kind = BLX__SUBJECT_MEMBER, .name = "n2"};

	allow("/**", "svc");
	cr_assert_eq(OPEN(1, PROGRAM_READ, "", .digest = DIGEST), BLX_EPERM);
	asker = &member;
	cr_assert_eq(OPEN(1, PROGRAM_READ, "", .digest = DIGEST), 0);
	asker = &root;
	cr_assert_eq(OPEN(1, PROGRAM_READ, "", .digest = DIGEST), 0);
}

Test(channels, a_member_sends_four_programs_at_a_time, .init = begin, .fini = end)
{
	struct blx__listener *listener;

	cr_assert_eq(net.net.ops->listen(&net.net, "unix:" BLX__PROGRAMS_SOCKET, on_accept, NULL,
			     &listener, NULL),
		0);
	for (uint64_t id = 0; id < 5; id++) {
		cr_assert_eq(OPEN(id, PROGRAM_READ, "", .digest = DIGEST), 0);
		say("ab", 2);
		cr_assert_eq(read_at(id, 0), 0);
		cr_assert_eq(read_at(id, 1), id < 4 ? 0 : BLX_EBUSY);
	}
	cr_assert_eq(read_at(0, 1), 0);

	pipe_net_pass(&net, 5000); /* their readers have died */
	cr_assert_eq(read_at(4, 1), 0);
	net.net.ops->listener_close(listener);
}
