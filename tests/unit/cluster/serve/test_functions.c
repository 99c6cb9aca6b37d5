/* SPDX-License-Identifier: Apache-2.0 */
/* Who gets which answer. The public functions are tested in tests/unit/client/api/test_call.c. */
#include "cluster/serve/functions.h"

#include "cluster/group/impl.h"
#include "cluster/serve/forward.h"
#include "support/desk.h"
#include "support/manual_loop.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject bob = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"};

static struct blx__identity identity = {.name = "n1"};
static struct blx__group group;
static struct blx__env env;
static struct blx__desk desk;
static struct blx__functions functions;
static struct manual_loop loop;
static unsigned runs; /* of the functions */
static char body[64]; /* of the last answer */

/* ---- what functions ask of the rest --------------------------------------------------- */

bool blx__forward_to(struct blx__group *of, struct blx__request *request, const char *name)
{
	(void)of;
	(void)request;
	(void)name;
	return false; /* all calls are for this member */
}

/* ---- functions and calls --------------------------------------------------------------- */

/* Answers with the name of the function and the number of the run. */
static void serve(blx_incoming *request, void *data)
{
	char text[64];

	(void)snprintf(text, sizeof text, "%s %u", (const char *)data, ++runs);
	blx__function_end(request, 0, text, strlen(text));
}

static void begin(void)
{
	static char disks[] = "disks";
	static char keys[] = "keys";

	manual_loop_init(&loop, 1, &env);
	loop.now_ns = 1;
	group = (struct blx__group){.info = {.env = &env, .identity = &identity}};
	runs = 0;
	blx__desk_init(&desk, &idle_desk_ops, &env, "n1");
	cr_assert_eq(blx__functions_init(&functions, &group), 0);
	cr_assert_eq(blx__functions_serve(&functions, "disks", serve, disks), 0);
	cr_assert_eq(blx__functions_serve(&functions, "keys", serve, keys), 0);
}

static void end(void)
{
	blx__functions_finish(&functions);
	blx__desk_finish(&desk);
	manual_loop_finish(&loop);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	(void)request;
	cr_assert_eq(response->code, 0);
	(void)snprintf(
		body, sizeof body, "%.*s", (int)response->body_len, (const char *)response->body);
}

static const char *call(const struct blx__subject *subject, const char *function, const char *id)
{
	struct blx__request request = {.done = on_done, .desk = &desk, .subject = *subject};
	struct blx__buf call;

	blx__buf_init(&call);
	blx__put_text(&call, "n1");
	blx__put_text(&call, function);
	blx__put_text(&call, id);
	blx__put_bytes(&call, NULL, 0);
	request.body = call.data;
	request.body_len = call.len;
	blx__list_init(&request.link);
	body[0] = '\0';
	blx__functions_add(&functions, &request);
	(void)manual_loop_step(&loop);
	blx__buf_finish(&call);
	return body;
}

/* ---- tests ------------------------------------------------------------------------------- */

Test(functions, a_repeated_call_gets_the_kept_answer, .init = begin, .fini = end)
{
	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
	cr_assert_str_eq(call(&alice, "keys", "2"), "keys 2");
}

/* The right to one function gives no answers of another. */
Test(functions, an_answer_is_for_one_caller_and_function, .init = begin, .fini = end)
{
	struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
	struct blx__subject root_of_a_learner = {.kind = BLX__SUBJECT_USER};

	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
	cr_assert_str_eq(call(&alice, "disks", "1"), "disks 2");
	cr_assert_str_eq(call(&bob, "keys", "1"), "keys 3");
	cr_assert_str_eq(call(&root, "keys", "1"), "keys 4");
	cr_assert_str_eq(call(&root_of_a_learner, "keys", "1"), "keys 5");
	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
}

Test(functions, one_caller_cannot_displace_the_answers_to_others, .init = begin, .fini = end)
{
	char id[16];
	unsigned i;

	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
	for (i = 0; i < BLX__FUNCTIONS_DONE_MAX + 1; i++) {
		(void)snprintf(id, sizeof id, "%u", i);
		(void)call(&bob, "keys", id);
	}

	cr_assert_eq(functions.done, BLX__FUNCTIONS_DONE_MAX / BLX__FUNCTIONS_SHARE + 1);
	cr_assert_str_eq(call(&alice, "keys", "1"), "keys 1");
}
