/* SPDX-License-Identifier: Apache-2.0 */
/* What a handle does with the answers about the members. The test answers, and time is virtual. */
#include "client/handle/secure.h"
#include "support/dirs.h"
#include "support/pipe_net.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PIN "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

static struct dirs dirs;
static struct pipe_net net;
static struct blx__env env;
static struct blx__env_ops ops;
static struct blx__desk desk;
static struct blx__secure secure;
static struct blx__request *question; /* that waits for an answer */
static struct blx__work *work;        /* that runs */
static char path[160];
static unsigned questions;
static unsigned changes;
static unsigned idles;

static void on_submit(struct blx__env *of, enum blx__queue queue, struct blx__work *submitted)
{
	cr_assert_null(work);
	work = submitted;
}

static void on_dispatch(struct blx__desk *of, struct blx__request *request)
{
	cr_assert_eq(request->op, BLX__OP_STATUS);
	questions++;
	question = request;
}

static void on_dispatched(struct blx__desk *of)
{
}

static void on_expire(struct blx__desk *of, struct blx__request *request)
{
	question = NULL;
	blx__request_fail(request, BLX_ETIMEOUT, "no answer");
}

static const struct blx__desk_ops desk_ops = {.dispatch = on_dispatch,
	.dispatched = on_dispatched,
	.expire = on_expire,
	.closing = "closed",
	.closed_code = BLX_ECANCELED,
	.closed = "closed"};

static void on_hosts(void *data)
{
	changes++;
}

static void on_members(const json_t *members, void *data)
{
}

static void on_idle(void *data)
{
	idles++;
}

static const struct blx__secure_cbs cbs = {
	.on_hosts = on_hosts, .on_members = on_members, .on_idle = on_idle};

static void begin(void)
{
	struct blx__enrolled client = {.cluster = "c", .name = "alice"};

	dirs_init(&dirs);
	(void)snprintf(path, sizeof path, "%s", dirs_path(&dirs, "cred"));
	cr_assert_eq(blx__keypair_make(&client.key, NULL), 0);
	(void)strcpy(client.hosts.list[0].address, "a:1");
	client.hosts.list[0].pins.count = 1;
	client.hosts.count = 1;
	cr_assert_eq(blx__enrolled_write(path, &client, NULL), 0);
	blx__enrolled_finish(&client);

	pipe_net_init(&net, 1);
	env = net.env;
	ops = *env.ops;
	ops.submit = on_submit;
	env.ops = &ops;
	questions = changes = idles = 0;
	blx__desk_init(&desk, &desk_ops, &env, "alice");
	cr_assert_eq(blx__secure_init(&secure, &desk, path, &cbs, NULL, NULL), 0);
	blx__desk_open(&desk);
}

static void end(void)
{
	blx__secure_stop(&secure);
	if (question != NULL) {
		blx__request_fail(question, BLX_ECANCELED, "closed");
		question = NULL;
	}
	blx__desk_close(&desk);
	pipe_net_run(&net);
	blx__secure_finish(&secure);
	blx__desk_finish(&desk);
	pipe_net_finish(&net);
	dirs_finish(&dirs);
}

static void answer(const char *status)
{
	struct blx__response response = {
		.body = (const uint8_t *)status, .body_len = strlen(status)};
	struct blx__request *request = question;

	cr_assert_not_null(request);
	question = NULL;
	blx__request_finish(request, &response);
}

static void work_end(void)
{
	struct blx__work *ended = work;

	cr_assert_not_null(ended);
	ended->run(ended);
	work = NULL;
	ended->done(ended);
}

#define STATUS(leader, address)                                                                    \
	"{\"leader\": " leader ", \"members\": [{\"address\": \"" address "\", \"pins\": [\"" PIN  \
	"\"]}]}"

Test(secure, other_members_are_used_and_written, .init = begin, .fini = end)
{
	struct blx__enrolled client;

	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("\"a\"", "b:1"));
	cr_assert_eq(changes, 1);
	cr_assert_str_eq(secure.client.hosts.list[0].address, "b:1");
	cr_assert_not(blx__secure_idle(&secure));
	work_end();
	cr_assert_eq(idles, 1);
	cr_assert(blx__secure_idle(&secure));

	cr_assert_eq(blx__enrolled_read(path, &client, NULL), 0);
	cr_assert_str_eq(client.hosts.list[0].address, "b:1");
	blx__enrolled_finish(&client);
}

Test(secure, same_members_and_nonsense_change_nothing, .init = begin, .fini = end)
{
	static const char *const texts[] = {STATUS("\"a\"", "a:1"), "", "[]",
		"{\"leader\": \"a\", \"members\": []}", STATUS("\"a\"", "unix:/a")};
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		blx__secure_ask(&secure);
		pipe_net_run(&net);
		answer(texts[i]);
	}
	cr_assert_eq(changes, 0);
	cr_assert_null(work);
}

Test(secure, it_asks_at_intervals_whatever_the_answers_are, .init = begin, .fini = end)
{
	blx__secure_ask(&secure);
	blx__secure_ask(&secure);
	pipe_net_run(&net);
	cr_assert_eq(questions, 1);
	pipe_net_pass(&net, BLX__SECURE_ASK_MS + 1);
	cr_assert_eq(questions, 2, "the first one has expired");
	answer("");
	pipe_net_pass(&net, BLX__SECURE_ASK_MS + 1);
	cr_assert_eq(questions, 3);
}

Test(secure, the_list_of_a_member_without_a_leader_is_ignored, .init = begin, .fini = end)
{
	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("null", "b:1"));
	cr_assert_eq(changes, 0, "it may know only members of long ago");
}

/* The client may have been enrolled again meanwhile, or the file removed on purpose. */
Test(secure, a_file_with_another_key_stays_as_it_is, .init = begin, .fini = end)
{
	struct blx__enrolled client;
	struct blx__pin pin;

	cr_assert_eq(blx__enrolled_read(path, &client, NULL), 0);
	blx__keypair_finish(&client.key);
	cr_assert_eq(blx__keypair_make(&client.key, NULL), 0);
	cr_assert_eq(blx__enrolled_write(path, &client, NULL), 0);
	pin = client.key.pin;
	blx__enrolled_finish(&client);

	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("\"a\"", "b:1"));
	work_end();
	cr_assert_eq(blx__enrolled_read(path, &client, NULL), 0);
	cr_assert(blx__pin_equal(&client.key.pin, &pin));
	cr_assert_str_eq(client.hosts.list[0].address, "a:1");
	blx__enrolled_finish(&client);

	cr_assert_eq(unlink(path), 0);
	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("\"a\"", "c:1"));
	work_end();
	cr_assert_neq(access(path, F_OK), 0);
}

Test(secure, a_file_that_cannot_be_written_is_left_alone, .init = begin, .fini = end)
{
	secure.path[0] = '-'; /* a directory that does not exist */
	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("\"a\"", "b:1"));
	work_end();
	cr_assert(secure.is_read_only);

	blx__secure_ask(&secure);
	pipe_net_run(&net);
	answer(STATUS("\"a\"", "c:1"));
	cr_assert_eq(changes, 2);
	cr_assert_null(work);
}
