/* SPDX-License-Identifier: Apache-2.0 */
/* Watches that begin with the present values, while writers run, slots move and leaders die. Each
 * event must continue the reader's copy exactly, and the copy must end equal to the store. */
#include "rig.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define ALL     BLX_TESTCLUSTER_ALL
#define DIRS    6
#define KEYS    (2 * DIRS)
#define WRITERS 3
#define READERS 12
#define SEEDS   6

/* Values between the keys, so that a load takes several pages. */
#define FILLERS 5000

struct reader {
	const char *pattern;
	blx_watch *watch;
	uint64_t revisions[KEYS]; /* 0: absent */
	unsigned fillers;
	bool is_synced;
};

static uint64_t seed;
static uint64_t random_state;
static unsigned writing;
static bool is_over;

static unsigned draw(unsigned bound)
{
	random_state = random_state * 6364136223846793005U + 1442695040888963407U;
	return (unsigned)(random_state >> 33) % bound;
}

static const char *path_of(unsigned key, char ret_path[RIG_PATH_SIZE])
{
	(void)snprintf(ret_path, RIG_PATH_SIZE, "/a/%u/%u", key / 2, key % 2);
	return ret_path;
}

static int write_on(blx_client *client, void *data, blx_error *why)
{
	while (!is_over) {
		char path[RIG_PATH_SIZE];
		blx_txn *txn;

		if (blx_txn_create(&txn) != 0) {
			return BLX_ENOMEM;
		}
		for (unsigned i = 0, key = draw(KEYS), count = 1 + draw(3); i < count; i++) {
			(void)path_of((key + i) % KEYS, path);
			(void)(draw(3) == 0 ? blx_txn_delete(txn, path)
					    : blx_txn_put(txn, path, "v", 1));
		}
		if (blx_txn_commit(client, txn, NULL, NULL, NULL) != 0) {
			(void)blx_ready_wait(client, 0, NULL);
		}
		blx_txn_free(txn);
	}
	return 0;
}

static void on_written(int code, const blx_error *why, void *data)
{
	writing--;
}

static void take(struct reader *reader, const blx_event *event)
{
	unsigned key;

	if (event->kind == BLX_EVENT_SYNCED) {
		cr_assert(!reader->is_synced);
		reader->is_synced = true;
		return;
	}
	cr_assert(event->kind == BLX_EVENT_PUT ||
		  (event->kind == BLX_EVENT_DELETE && reader->is_synced));
	if (event->path[5] == 'f') {
		reader->fillers++;
		return;
	}
	key = 2 * (unsigned)(event->path[3] - '0') + (unsigned)(event->path[5] - '0');
	cr_assert_eq(event->prev_revision, reader->revisions[key],
		"seed %u, %s: a gap or a duplicate at %s", (unsigned)seed, reader->pattern,
		event->path);
	reader->revisions[key] = event->kind == BLX_EVENT_PUT ? event->revision : 0;
}

static void check_copy(struct reader *reader, blx_client *client, unsigned fillers)
{
	bool is_narrow = reader->pattern[3] == '2';
	blx_event event = BLX_EVENT_INIT;
	char path[RIG_PATH_SIZE];
	int rv;

	while ((rv = blx_watch_next(reader->watch, 500, &event, &error)) == 0) {
		take(reader, &event);
	}
	cr_assert_eq(rv, BLX_ETIMEOUT, "seed %u: %s", (unsigned)seed, error.message);
	cr_assert(reader->is_synced);
	cr_assert_eq(reader->fillers, fillers);
	for (unsigned key = 0; key < KEYS; key++) {
		blx_value *value = NULL;

		if (!is_narrow || key / 2 == 2) {
			rv = blx_get_consistent(
				client, path_of(key, path), NULL, &value, NULL, NULL);
			cr_assert(rv == 0 || rv == BLX_ENOENT);
		}
		cr_assert_eq(reader->revisions[key], value != NULL ? blx_value_revision(value) : 0,
			"seed %u, %s: key %u", (unsigned)seed, reader->pattern, key);
		blx_value_free(value);
	}
	blx_watch_free(reader->watch);
}

static void open_reader(struct reader *reader, unsigned i)
{
	static const char *const patterns[] = {"/a/**", "/a/2/*", "/a/*/*"};
	blx_watch_opts opts = {.size = sizeof opts, .flags = BLX_WATCH_INITIAL};
	blx_client *client = rig_open(1 + draw(3));
	int rv;

	*reader = (struct reader){.pattern = patterns[i % 3]};
	for (int tries = 0;
		(rv = blx_watch_open(client, reader->pattern, &opts, &reader->watch, &error)) != 0;
		tries++) {
		cr_assert(blx_err_is_temporary(rv) && tries < 20, "seed %u: %s", (unsigned)seed,
			error.message);
		rig_sleep(100);
	}
}

static void put_fillers(blx_client *client, unsigned count)
{
	for (unsigned i = 0; i < count;) {
		char path[RIG_PATH_SIZE];
		blx_batch *batch;

		OK(blx_batch_create(&batch));
		do {
			(void)snprintf(path, sizeof path, "/a/2/f%u", i++);
			(void)blx_batch_put(batch, path, "", 0);
		} while (i % 1000 != 0);
		OK(blx_batch_commit(client, batch, NULL, NULL, &error));
		blx_batch_free(batch);
	}
}

/* The prefix gets shards, more groups and fewer, and loses them again. */
static void disturb(blx_client *client, unsigned step)
{
	blx_shard_opts opts = {.size = sizeof opts, .groups = step == 4 ? 3 : 2};

	if (step == 2) {
		OK(blx_shard_add(client, "a", "/a", 8, &opts, &error));
	} else if (step == 4 || step == 6) {
		OK(blx_shard_rebalance(client, "a", &opts, &error));
	} else if (step == 9) {
		OK(blx_shard_remove(client, "a", 0, &error));
	} else if (draw(4) == 0) {
		OK(blx_testcluster_restart(cluster, rig_leader(), &error));
	}
	rig_sleep(draw(120));
}

static void run(unsigned fillers, unsigned readers_count)
{
	struct reader readers[READERS];
	blx_client *client;

	rig_begin(3, seed);
	random_state = seed;
	is_over = false;
	client = rig_open(ALL);
	put_fillers(client, fillers);
	for (writing = 0; writing < WRITERS; writing++) {
		OK(blx_async(rig_open(ALL), write_on, on_written, NULL, NULL, &error));
	}
	for (unsigned i = 0; i < readers_count; i++) {
		disturb(client, i);
		open_reader(&readers[i], i);
	}
	is_over = true;
	while (writing > 0) {
		rig_sleep(10);
	}
	OK(blx_shard_wait(client, 60000, &error));
	for (unsigned i = 0; i < readers_count; i++) {
		check_copy(&readers[i], client, fillers);
	}
	rig_end();
}

Test(initial, has_no_gap_and_no_duplicate_while_slots_move_and_leaders_die)
{
	for (seed = rig_first_seed(); seed < rig_first_seed() + SEEDS; seed++) {
		run(0, READERS);
	}
}

Test(initial, joins_pages_of_different_revisions)
{
	seed = rig_first_seed();
	run(FILLERS, 6);
}

/* ---- triggers ------------------------------------------------------------------------ */

struct consumer {
	blx_trigger_opts opts;
	unsigned counts[KEYS];
	unsigned count;
};

/* The leader dies in every third event, and the consumer is stopped in every fifth. */
static int on_job(const blx_event *event, void *data)
{
	struct consumer *consumer = data;

	consumer->counts[2 * (event->path[3] - '0') + (event->path[5] - '0')]++;
	if (++consumer->count % 3 == 0) {
		OK(blx_testcluster_restart(cluster, rig_leader(), &error));
	}
	if (consumer->count % 5 == 0) {
		cr_assert_eq(eventfd_write(consumer->opts.stop_fd, 1), 0);
	}
	return BLX_TRIGGER_ACK;
}

Test(initial, a_trigger_delivers_each_present_value_once_across_stops_and_leaders, .fini = rig_end)
{
	struct consumer consumer = {.opts = {.size = sizeof consumer.opts,
					    .flags = BLX_WATCH_INITIAL,
					    .idle_ms = 1000,
					    .stop_fd = eventfd(0, EFD_NONBLOCK)}};
	char path[RIG_PATH_SIZE];
	blx_client *client;
	eventfd_t stops;
	int rv;

	rig_begin(3, rig_first_seed());
	client = rig_open(ALL);
	rig_shard(client, 2, 8);
	for (unsigned key = 0; key < KEYS; key++) {
		OK(rig_put(client, path_of(key, path), "v"));
	}
	do {
		rv = blx_trigger_run(
			client, "t", "/a/**", &consumer.opts, on_job, &consumer, &error);
	} while (rv == BLX_ECANCELED && eventfd_read(consumer.opts.stop_fd, &stops) == 0);
	OK(rv);
	for (unsigned key = 0; key < KEYS; key++) {
		cr_assert_eq(consumer.counts[key], 1, "key %u", key);
	}
	(void)close(consumer.opts.stop_fd);
}
