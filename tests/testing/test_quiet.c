/* SPDX-License-Identifier: Apache-2.0 */
/* A consumer that is up to date loses no change of its pattern to the writes of others. */
#include "rig.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALL   BLX_TESTCLUSTER_ALL
#define OWN   "/a/x/own"
#define OTHER "/a/x/other" /* in the same group */

/* A member cannot tell from their directory that dropped changes do not match this pattern. */
#define MIXED "/a/*/own"

static blx_client *client;
static blx_op *consumer;
static bool has_ended;
static int first_kind; /* of the consumer's events; 0: none */
static unsigned burst_bytes;

static void begin(bool has_shards)
{
	rig_begin(has_shards ? 3 : 1, rig_first_seed());
	rig_sleep(2000); /* the leader writes the cluster version */
	client = rig_open(ALL);
	if (has_shards) {
		rig_shard(client, 1, 2);
	}
	burst_bytes = (has_shards ? 6 : 20) * 1000 * 1000;
	OK(rig_put(client, OWN, "v"));
}

/* Writes more than a history keeps, in fewer revisions than make an idle trigger write. */
static void burst(void)
{
	enum { SIZE = 100000 };
	char *value = calloc(1, SIZE);

	for (unsigned bytes = 0; bytes < burst_bytes; bytes += SIZE) {
		OK(blx_put(client, OTHER, value, SIZE, NULL, NULL, &error));
	}
	free(value);
	rig_sleep(50); /* for the messages in flight */
}

static int on_event(const blx_event *event, void *data)
{
	first_kind = first_kind != 0 ? first_kind : event->kind;
	return BLX_TRIGGER_ACK;
}

static int consume(blx_client *own, void *data, blx_error *why)
{
	return blx_trigger_run(own, "t", data, NULL, on_event, NULL, why);
}

static void on_ended(int code, const blx_error *why, void *data)
{
	has_ended = true;
}

static void consumer_start(const char *pattern)
{
	has_ended = false;
	first_kind = 0;
	OK(blx_async(rig_open(ALL), consume, on_ended, (void *)pattern, &consumer, &error));
	rig_sleep(1000);
}

static void consumer_stop(void)
{
	blx_op_cancel(consumer);
	blx_op_free(consumer);
	while (!has_ended) {
		rig_sleep(10); /* between two polls */
	}
}

static blx_value *mark_get(void)
{
	blx_value *mark = NULL;

	OK(blx_get_consistent(client, "/:triggers/t", NULL, &mark, NULL, &error));
	return mark;
}

/* Leaves the stored position as a killed consumer would. */
static void consumer_kill(void)
{
	blx_value *mark = mark_get();

	consumer_stop();
	OK(blx_put(client, "/:triggers/t", blx_value_data(mark), blx_value_len(mark), NULL, NULL,
		&error));
	blx_value_free(mark);
}

static uint64_t count_saves(void)
{
	blx_value *mark = mark_get();
	uint64_t version = blx_value_version(mark);

	blx_value_free(mark);
	return version;
}

/* Each group has an election of its own, which may take several rounds. */
static void restart_all(void)
{
	blx_read_opts opts = {sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	int rv = BLX_ENOQUORUM;

	OK(blx_testcluster_restart(cluster, ALL, &error));
	OK(blx_ready_wait(client, 30000, &error));
	for (unsigned i = 0; i < 100 && rv == BLX_ENOQUORUM; i++) {
		rig_sleep(100); /* between two attempts */
		rv = blx_barrier(client, &opts, &error);
	}
	OK(rv);
}

static void assert_next_consumer_gets(const char *pattern, int kind)
{
	OK(blx_delete(client, OWN, NULL, NULL, &error));
	consumer_start(pattern);
	cr_assert_eq(first_kind, kind);
	consumer_stop();
	rig_end();
}

Test(quiet, a_consumer_that_is_killed_right_after_a_burst_loses_nothing)
{
	for (unsigned kind = 0; kind < 4; kind++) {
		begin((kind & 1) != 0);
		consumer_start(MIXED);
		burst();
		consumer_kill();
		if ((kind & 2) != 0) {
			restart_all();
		}
		assert_next_consumer_gets(MIXED, BLX_EVENT_DELETE);
	}
}

Test(quiet, a_burst_in_another_directory_costs_a_stopped_consumer_nothing)
{
	for (unsigned kind = 0; kind < 4; kind++) {
		const char *pattern = (kind & 2) != 0 ? MIXED : OWN "/**";

		begin((kind & 1) != 0);
		consumer_start(pattern);
		consumer_stop();
		burst();
		assert_next_consumer_gets(
			pattern, (kind & 2) != 0 ? BLX_EVENT_COMPACTED : BLX_EVENT_DELETE);
	}
}

Test(quiet, a_dropped_change_of_the_pattern_is_a_gap)
{
	begin(false);
	consumer_start(OWN);
	consumer_stop();
	OK(rig_put(client, OWN, "w"));
	burst();
	assert_next_consumer_gets(OWN, BLX_EVENT_COMPACTED);
}

Test(quiet, a_watch_outlasts_the_restart_of_its_member_right_after_a_burst)
{
	for (unsigned kind = 0; kind < 2; kind++) {
		blx_event event = BLX_EVENT_INIT;
		blx_watch *watch = NULL;

		begin(kind != 0);
		OK(blx_watch_open(rig_open(1), MIXED, NULL, &watch, &error));
		for (unsigned i = 0; i < 4; i++) { /* enough for a snapshot */
			burst();
		}
		restart_all();
		OK(blx_delete(client, OWN, NULL, NULL, &error));
		OK(blx_watch_next(watch, 10000, &event, &error));
		cr_assert_eq(event.kind, BLX_EVENT_DELETE);
		blx_watch_free(watch);
		rig_end();
	}
}

Test(quiet, an_idle_consumer_writes_only_after_a_burst_and_at_its_stop, .fini = rig_end)
{
	uint64_t saves;

	begin(false);
	consumer_start(MIXED);
	burst();
	rig_sleep(5000); /* the snapshot of the burst ends */
	saves = count_saves();
	cr_assert_lt(saves, 20);
	OK(rig_put(client, OTHER, "v"));
	rig_sleep(600000);
	cr_assert_eq(count_saves(), saves);
	consumer_stop();
	cr_assert_eq(count_saves(), saves + 1);
}
