/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A program with a bug, and the simulator that finds it. Workers hand out ticket numbers under a
 * lock. A worker may lose the lock without noticing, and then hands out a number a second time.
 *
 *	fencing unfenced [SEEDS]               finds the bug, and prints the trace
 *	fencing unfenced SEED SKIPPED          replays that run
 *	fencing fenced [SEEDS]                 passes, because each write checks the lock
 *
 * Link it with libblixard-sim. It exits with 1 if a run fails.
 */
#include <blixard/blixard.h>
#include <blixard/sim.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICKETS_MAX 1000

/* ---- the program ---- */

static int read_last(blx_client *client, long *ret_ticket)
{
	blx_value *value = NULL;
	char text[24];
	int rv = blx_get_consistent(client, "/ticket", NULL, &value, NULL, NULL);

	if (rv == 0) {
		snprintf(text, sizeof text, "%.*s", (int)blx_value_len(value),
			(const char *)blx_value_data(value));
		*ret_ticket = strtol(text, NULL, 10);
		blx_value_free(value);
	}
	return rv;
}

/* With a fence, the cluster applies the write only if that holder still has the lock. */
static int write_last(blx_client *client, long ticket, const blx_lock *fence)
{
	blx_txn *txn = NULL;
	char text[24];
	int rv = blx_txn_create(&txn);

	if (rv == 0) {
		snprintf(text, sizeof text, "%ld", ticket);
		if (fence != NULL) {
			blx_txn_if_held(txn, fence);
		}
		blx_txn_put(txn, "/ticket", text, strlen(text));
		rv = blx_txn_commit(client, txn, NULL, NULL, NULL);
		blx_txn_free(txn);
	}
	return rv;
}

/* ---- its test ---- */

struct test {
	int is_fenced;
	char is_given[TICKETS_MAX];
	long highest;
};

static void note(blx_sim *sim, const char *what, long ticket)
{
	char line[64];

	snprintf(line, sizeof line, "%s %ld", what, ticket);
	blx_sim_note(sim, line);
}

static void setup(blx_sim *sim, blx_client *client, void *data)
{
	struct test *test = data;

	*test = (struct test){.is_fenced = test->is_fenced};
	if (write_last(client, 0, NULL) != 0) {
		blx_sim_fail(sim, "cannot write the first ticket");
	}
}

static void give(blx_sim *sim, struct test *test, long ticket)
{
	note(sim, "hands out ticket", ticket);
	if (ticket >= TICKETS_MAX || test->is_given[ticket]) {
		blx_sim_fail(sim, "a ticket was handed out twice");
		return;
	}
	test->is_given[ticket] = 1;
	test->highest = ticket > test->highest ? ticket : test->highest;
}

/* Calls may fail in a fault. That is no bug: the worker tries again later. */
static void act(blx_sim *sim, uint32_t actor, blx_client *client, void *data)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	struct test *test = data;
	blx_lock *lock = NULL;
	long last = 0;

	opts.ttl_ms = 600;
	if (blx_lock_acquire(client, "tickets", &opts, &lock, NULL) != 0) {
		return;
	}
	if (read_last(client, &last) == 0) {
		note(sim, "has the lock, and reads", last);
		blx_sim_sleep(sim, 150); /* it prints the ticket */
		if (write_last(client, last + 1, test->is_fenced ? lock : NULL) == 0) {
			give(sim, test, last + 1);
		}
	}
	blx_lock_free(lock);
}

static void check(blx_sim *sim, blx_client *client, void *data)
{
	const struct test *test = data;
	long last = 0;

	if (read_last(client, &last) != 0 || last < test->highest) {
		blx_sim_fail(sim, "the store has forgotten a ticket");
	}
}

int main(int argc, char **argv)
{
	blx_sim_result result = BLX_SIM_RESULT_INIT;
	blx_sim_opts opts = BLX_SIM_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	struct test test = {.is_fenced = argc > 1 && strcmp(argv[1], "fenced") == 0};
	uint64_t number = argc > 2 ? strtoull(argv[2], NULL, 0) : 100;
	blx_sim *sim = NULL;
	int rv;

	if (argc < 2 || argc > 4 || (!test.is_fenced && strcmp(argv[1], "unfenced") != 0)) {
		fprintf(stderr, "usage: fencing fenced|unfenced [SEEDS | SEED SKIPPED]\n");
		return 2;
	}
	opts.setup = setup;
	opts.act = act;
	opts.check = check;
	opts.data = &test;
	rv = blx_sim_create(&opts, &sim, &error);
	if (rv == 0) {
		rv = argc == 4 ? blx_sim_replay(sim, number, strtoull(argv[3], NULL, 0), &error)
			       : blx_sim_search(sim, 1, (uint32_t)number, &error);
		blx_sim_result_get(sim, &result, NULL);
	}
	printf("%shash %016" PRIx64 "\n", result.trace != NULL ? result.trace : "", result.hash);
	printf("%s\n", rv == 0 ? "passed" : error.message);
	fprintf(stderr, "%" PRIu32 " runs\n", result.runs);
	blx_sim_free(sim);
	return rv == 0 ? 0 : rv == BLX_EFAILED ? 1 : 2;
}
