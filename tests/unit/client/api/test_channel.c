/* SPDX-License-Identifier: Apache-2.0 */
/* Channels from a client to a member, whose helper is a thread of the test. */
#include "client/handle/client.h"
#include "one.h"
#include "support/test.h"

#include <blixard/channel.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define OK "{\"code\":\"BLX_OK\"}\n"

static struct one one;
static int listener;
static pthread_t thread;
static int helper; /* its end of the connection; -1: closed */
static char request[512];
static blx_channel *channel;

/* Reads the request and sends the answer. The test continues the connection. */
static void *serve(void *answer)
{
	size_t len = 0;

	helper = accept(listener, NULL, NULL);
	while (read(helper, &request[len], 1) == 1 && request[len] != '\n') {
		len++;
	}
	request[len] = '\0';
	if (write(helper, answer, strlen(answer)) <= 0 || strchr(answer, '\n') == NULL) {
		(void)shutdown(helper, SHUT_RDWR);
	}
	return NULL;
}

static void answer_with(const char *answer)
{
	static char copy[256];

	(void)close(helper);
	(void)snprintf(copy, sizeof copy, "%s", answer);
	cr_assert_eq(pthread_create(&thread, NULL, serve, copy), 0);
}

static int answered(int rv)
{
	cr_assert_eq(pthread_join(thread, NULL), 0);
	return rv;
}

static void begin(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	one_init(&one, true);
	channel = NULL;
	helper = -1;
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void)snprintf(address.sun_path, sizeof address.sun_path, "%.107s", one.helper_path);
	cr_assert_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
	cr_assert_eq(listen(listener, 1), 0);
	one_own_put(&one, "/:vms/v", "{\"state\":\"Running\",\"host_node\":\"a\"}");
}

static void end(void)
{
	blx_channel_free(channel);
	one_finish(&one);
	(void)close(helper);
	(void)close(listener);
}

static void open_console(const char *answer)
{
	answer_with(answer);
	cr_assert_eq(
		answered(blx_vm_console_open(one.client, "v", ONE_LONG_MS, &channel, &one.error)),
		0, "%s", one.error.message);
}

static int read_text(char text[16], size_t size, uint32_t timeout_ms)
{
	size_t len = 0;
	int rv = blx_channel_read(channel, text, size, timeout_ms, &len, &one.error);

	text[len] = '\0';
	return rv;
}

static int inspect(const char *name, const char *node, char **ret_json)
{
	return blx_vm_inspect(one.client, name, node, ONE_LONG_MS, ret_json, &one.error);
}

Test(channel, an_inspection_returns_the_answer_of_the_helper_and_closes_the_connection,
	.init = begin, .fini = end)
{
	char *json = NULL;

	answer_with("{\"progress\":{}}\n{\"code\":\"BLX_OK\",\"hash\":\"h\"}\n");
	cr_assert_eq(answered(inspect("new", "a", &json)), 0, "%s", one.error.message);

	cr_assert_str_eq(json, "{\"code\":\"BLX_OK\",\"hash\":\"h\"}");
	cr_assert_str_eq(request, "{\"verb\":\"inspect\",\"name\":\"new\",\"disks\":[]}");
	cr_assert_eq(read(helper, request, 1), 0);
	blx_free(json);
}

Test(channel, failures_name_the_operation_the_node_and_the_cause, .init = begin, .fini = end)
{
	char *json = NULL;

	answer_with("{\"code\":\"BLX_ENOSYS\",\"message\":\"no balloon\"}\n");
	cr_assert_eq(
		answered(blx_vm_balloon(one.client, "v", 32, ONE_LONG_MS, &one.error)), BLX_ENOSYS);
	cr_assert_str_eq(one.error.message, "set the balloon of v on a: no balloon");

	answer_with("{\"code\":");
	cr_assert_eq(answered(inspect("v", NULL, &json)), BLX_ESESSION);
	cr_assert_eq(inspect("v", "b", &json), BLX_ENOTMEMBER);
	cr_assert_eq(
		blx_service_inspect_data(one.client, "none", "a", ONE_LONG_MS, &json, &one.error),
		BLX_ENOENT);
	cr_assert_str_eq(one.error.message, "inspect the data of none on a: it is not defined");
	cr_assert_eq(inspect("new", NULL, &json), BLX_ENOENT);
	cr_assert_eq(unlink(one.helper_path), 0);
	cr_assert_eq(inspect("v", NULL, &json), BLX_ENOSYS);
	cr_assert_null(json);
}

Test(channel, logs_come_from_the_last_node_of_a_stopped_service, .init = begin, .fini = end)
{
	blx_logs_opts opts = BLX_LOGS_OPTS_INIT;
	char text[16];

	opts.lines = 3;
	opts.flags = BLX_LOGS_FOLLOW;
	one_own_put(&one, "/:services/s",
		"{\"state\":\"Stopped\",\"unit\":\"s.service\",\"seen_node\":\"a\"}");
	answer_with(OK "line\n");

	cr_assert_eq(
		answered(blx_service_logs_open(one.client, "s", &opts, &channel, &one.error)), 0);

	cr_assert_not_null(strstr(request, "\"lines\":3,\"age_ms\":0,\"follow\":true"));
	cr_assert_str_eq(blx_channel_node(channel), "a");
	cr_assert_eq(read_text(text, 15, ONE_LONG_MS), 0);
	cr_assert_str_eq(text, "line\n");
	cr_assert_eq(blx_channel_write(channel, "x", 1, ONE_LONG_MS, &one.error), BLX_EINVAL);
}

Test(channel, the_record_of_a_sharded_vm_is_found, .init = begin, .fini = end)
{
	one_shard(&one, "/:services", "1,2");
	one_own_put(&one, "/:vms/w", "{\"state\":\"Running\",\"host_node\":\"a\",\"memory\":64}");
	atomic_store(&one.client->written, UINT32_MAX); /* a revision of another group */

	cr_assert_eq(blx_vm_balloon(one.client, "w", 65, ONE_LONG_MS, &one.error), BLX_EINVAL, "%s",
		one.error.message);
	open_console(OK);
}

Test(channel, reads_give_bytes_then_a_timeout_then_the_end, .init = begin, .fini = end)
{
	char text[16];

	open_console(OK "abc");

	cr_assert_eq(read_text(text, 2, ONE_LONG_MS), 0);
	cr_assert_str_eq(text, "ab");
	cr_assert_eq(read_text(text, 2, ONE_LONG_MS), 0);
	cr_assert_str_eq(text, "c");
	cr_assert_eq(read_text(text, 2, 10), BLX_ETIMEOUT);
	cr_assert_eq(shutdown(helper, SHUT_RDWR), 0);
	cr_assert_eq(read_text(text, 2, ONE_LONG_MS), 0);
	cr_assert_str_eq(text, "");
}

static uint8_t sent[2 << 20];
static uint8_t received[sizeof sent + 1];

static void *receive(void *data)
{
	*(ssize_t *)data = recv(helper, received, sizeof received, MSG_WAITALL);
	return NULL;
}

Test(channel, a_write_that_is_repeated_after_a_timeout_arrives_once, .init = begin, .fini = end)
{
	ssize_t len = 0;

	for (size_t i = 0; i < sizeof sent; i++) {
		sent[i] = (uint8_t)(i % 251);
	}
	open_console(OK);

	cr_assert_eq(blx_channel_write(channel, sent, sizeof sent, 200, &one.error), BLX_ECONNECT);
	cr_assert_eq(pthread_create(&thread, NULL, receive, &len), 0);
	cr_assert_eq(blx_channel_write(channel, sent, sizeof sent, ONE_LONG_MS, &one.error), 0);
	cr_assert_eq(answered(blx_channel_write(channel, "!", 1, ONE_LONG_MS, &one.error)), 0);

	cr_assert_eq(len, sizeof received);
	cr_assert_eq(memcmp(sent, received, sizeof sent), 0);
	cr_assert_eq(received[sizeof sent], '!');
}

Test(channel, a_channel_ends_with_its_member, .init = begin, .fini = end)
{
	char text[16];

	open_console(OK);

	cr_assert_eq(blx_node_stop(one.node, ONE_LONG_MS, &one.error), 0);
	cr_assert_eq(read(helper, text, 1), 0);
	one_stop(&one);
	one_start(&one);

	cr_assert_eq(read_text(text, 1, ONE_LONG_MS), BLX_ESESSION, "%s", one.error.message);
}

static sem_t ended;
static int end_code;

/* Either call would wait for a minute. */
static int use_channel(blx_client *client, void *data, blx_error *error)
{
	size_t len;

	(void)client;
	return data != NULL ? blx_channel_write(channel, sent, sizeof sent, ONE_LONG_MS, error)
			    : blx_channel_read(channel, received, 1, ONE_LONG_MS, &len, error);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	(void)error;
	(void)data;
	end_code = code;
	(void)sem_post(&ended);
}

Test(channel, a_cancel_ends_a_read_and_a_write, .init = begin, .fini = end)
{
	open_console(OK);
	cr_assert_eq(sem_init(&ended, 0, 0), 0);

	for (int writes = 0; writes < 2; writes++) {
		blx_op *op;

		cr_assert_eq(blx_async(one.client, use_channel, on_ended, writes ? sent : NULL, &op,
				     NULL),
			0);
		cr_assert(!writes || read(helper, request, 1) == 1);
		blx_op_cancel(op);
		blx_op_free(op);
		cr_assert_eq(sem_wait(&ended), 0);
		cr_assert_eq(end_code, BLX_ECANCELED);
	}
}
