/* SPDX-License-Identifier: Apache-2.0 */
/* BLX_NODE_NO_WAIT with threads. tests/loops/opening.c has it without. */
#include "support/test.h"

#include "support/port.h"
#include "support/scratch.h"

#include <blixard/blixard.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define READY_MS 60000
#define OK(call) cr_assert_eq((call), 0, "%s", error.message)

static struct scratch scratch;
static blx_error error = BLX_ERROR_INIT;
static char dir[SCRATCH_SIZE + 16];
static char other_dir[SCRATCH_SIZE + 16];
static char address[32];
static blx_node_opts opts;
static blx_node *old, *node;
static sem_t called;
static atomic_int results[3];

static void begin(void)
{
	blx_member self = {.name = "a", .address = address};
	blx_init_opts init = {
		.size = sizeof init, .data_dir = dir, .members = &self, .members_count = 1};

	scratch_init(&scratch);
	(void)sem_init(&called, 0, 0);
	(void)snprintf(dir, sizeof dir, "%s/a", scratch.dir);
	(void)snprintf(other_dir, sizeof other_dir, "%s/b", scratch.dir);
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	OK(blx_cluster_init(&init, &error));
	opts = (blx_node_opts){.size = sizeof opts, .data_dir = dir, .segment_bytes = 256 * 1024};
	OK(blx_node_create(&opts, &old, &error));
	OK(blx_node_start(old, &error));
	OK(blx_node_ready_wait(old, READY_MS, &error));
	opts.flags = BLX_NODE_NO_WAIT;
}

static void stop(blx_node **which)
{
	blx_node_free(*which);
	*which = NULL;
}

static void end(void)
{
	stop(&node);
	stop(&old);
	scratch_finish(&scratch);
}

static void start(void)
{
	OK(blx_node_create(&opts, &node, &error));
	OK(blx_node_start(node, &error));
}

static void assert_says(int rv, int code, const char *text)
{
	cr_assert_eq(rv, code, "%s", error.message);
	cr_assert_not_null(strstr(error.message, text), "%s", error.message);
}

static void on_call(blx_incoming *request, void *data)
{
	blx_incoming_answer(request, "", 0);
}

TestSuite(no_wait, .init = begin, .fini = end);

Test(no_wait, a_member_waits_for_its_directory_and_says_so)
{
	blx_node_state state = BLX_NODE_STATE_INIT;
	char given[sizeof dir];

	opts.data_dir = memcpy(given, dir, sizeof dir);
	start();
	memset(given, 0, sizeof given); /* the options were borrowed only until return */
	while (blx_node_ready_wait(node, 50, &error) == BLX_ETIMEOUT &&
		strstr(error.message, "not opened") != NULL) {
	}
	assert_says(error.code, BLX_ETIMEOUT, "another process runs a member");
	cr_assert_null(blx_node_client(node));
	cr_assert_eq(blx_node_state_get(node, &state), 0);
	cr_assert(!state.is_ready && !state.is_failed);
	OK(blx_node_failure(node, &error));
	OK(blx_node_hand_over(node, &error));
	assert_says(
		blx_node_serve(node, "f", on_call, NULL, &error), BLX_EUNAVAILABLE, "on_change");
	assert_says(blx_node_leave(node, NULL, &error), BLX_EUNAVAILABLE, "not opened");
	stop(&old);
	OK(blx_node_ready_wait(node, READY_MS, &error));
	OK(blx_put(blx_node_client(node), "/k", "v", 1, NULL, NULL, &error));
}

Test(no_wait, a_member_is_freed_at_any_step_and_leaves_the_directory)
{
	OK(blx_node_create(&opts, &node, &error));
	stop(&node);
	start();
	OK(blx_node_stop(node, 0, &error));
	stop(&node);
	stop(&old);
	for (uint32_t i = 0; i < 20; i++) {
		start();
		if (i % 2 != 0) {
			(void)blx_node_ready_wait(node, 1, NULL);
		}
		OK(blx_node_stop(node, READY_MS, &error));
		stop(&node);
	}
	opts.flags = 0;
	start();
}

Test(no_wait, a_member_joins_in_the_background)
{
	blx_token_opts invite = {.size = sizeof invite, .name = "b", .timeout_ms = READY_MS};
	char own[32];
	char *token;

	OK(blx_token_create(blx_node_client(old), &invite, &token, &error));
	(void)snprintf(own, sizeof own, "127.0.0.1:%u", free_port());
	opts.data_dir = other_dir;
	opts.address = own;
	opts.token = token;
	start();
	blx_free(token);
	OK(blx_node_ready_wait(node, READY_MS, &error));
}

static int on_start(const blx_workload *workload, blx_error *why, void *data)
{
	return 0;
}

static void on_stop(const blx_workload *workload, void *data)
{
}

static void on_written(int code, const blx_error *why, uint64_t revision, void *data)
{
	results[2] = code;
	(void)sem_post(&called);
}

static void on_first_change(blx_node *changed, void *data)
{
	static bool has_run;
	blx_driver_opts driver = {
		.size = sizeof driver, .name = "d", .start = on_start, .stop = on_stop};
	blx_write_opts patient = {.size = sizeof patient, .timeout_ms = READY_MS};

	if (!has_run) {
		has_run = true;
		results[0] = blx_node_add_driver(changed, &driver, NULL);
		results[1] = blx_put_async(blx_node_client(changed), "/k", "v", 1, &patient,
			on_written, NULL, NULL, NULL);
		if (results[1] != 0) {
			(void)sem_post(&called);
		}
	}
}

Test(no_wait, the_first_on_change_adds_a_driver_and_makes_a_request)
{
	opts.on_change = on_first_change;
	start();
	stop(&old);
	(void)sem_wait(&called);
	cr_assert(results[0] == 0 && results[1] == 0 && results[2] == 0, "%d %d %d", results[0],
		results[1], results[2]);
	OK(blx_node_ready_wait(node, READY_MS, &error));
}

static void on_failure(blx_node *changed, void *data)
{
	if (blx_node_failure(changed, NULL) != 0) {
		(void)sem_post(&called);
	}
}

static void assert_fails(int code, const char *text)
{
	blx_node_state state = BLX_NODE_STATE_INIT;

	opts.on_change = on_failure;
	start();
	(void)sem_wait(&called);
	assert_says(blx_node_failure(node, &error), code, text);
	assert_says(blx_node_ready_wait(node, READY_MS, &error), code, text);
	cr_assert(blx_node_state_get(node, &state) == 0 && state.is_failed && !state.is_ready);
	OK(blx_node_stop(node, READY_MS, &error));
	stop(&node);
}

Test(no_wait, mistakes_in_the_options_are_failures)
{
	stop(&old);
	opts.name = "b";
	assert_fails(BLX_ECLUSTER, "the option name says b");
	opts.name = NULL;
	opts.socket_path = dir;
	assert_fails(BLX_EINUSE, "is not a socket");
	opts.socket_path = NULL;
	opts.data_dir = other_dir;
	assert_fails(BLX_ENOENT, other_dir);
	opts.token = "none";
	opts.address = address;
	assert_fails(BLX_EINVAL, "token");
}

Test(no_wait, an_address_that_stays_in_use_is_a_failure)
{
	opts.flags |= BLX_NODE_BOOTSTRAP;
	opts.data_dir = other_dir;
	opts.name = "b";
	opts.address = address;
	assert_fails(BLX_EINUSE, address);
}

Test(no_wait, a_failure_after_the_load_releases_the_directory)
{
	stop(&old);
	opts.writes_max = BLX_WRITES_MAX + 1;
	assert_fails(BLX_EINVAL, "writes_max");
	opts.flags = 0;
	assert_says(blx_node_create(&opts, &node, &error), BLX_EINVAL, "writes_max");
	opts.writes_max = 0;
	start();
}
