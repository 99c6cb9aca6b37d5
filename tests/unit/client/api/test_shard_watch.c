/* SPDX-License-Identifier: Apache-2.0 */
/* Watches of keys that are in several groups, and that move: in this process, and by the socket. */
#include "one.h"
#include "support/port.h"
#include "support/test.h"

#include <blixard/cache.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define KEYS 12

static struct one one;
static struct one other; /* a second member, if it has a node */
static blx_client *alice;
static blx_event event;
static char position[BLX_WATCH_POSITION_SIZE];

/* Each put of "/s/kN" writes the next number. */
static unsigned written[KEYS];

/* A watch, and what it has reported of each key. */
struct reader {
	const char *pattern;
	blx_watch *watch;
	unsigned values[KEYS];
	uint64_t revisions[KEYS];
};

static void begin_as(bool remote)
{
	one_init(&one, remote);
	memset(written, 0, sizeof written);
}

static void begin(void)
{
	begin_as(false);
}

static void begin_remote(void)
{
	begin_as(true);
}

static void end(void)
{
	blx_client_free(alice);
	alice = NULL;
	one_stop(&other);
	one_finish(&one);
}

static blx_watch *open_with(const char *pattern, blx_watch_opts opts)
{
	blx_watch *watch;

	opts.size = sizeof opts;
	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_watch_open(one.client, pattern, &opts, &watch, &one.error), 0, "%s",
		one.error.message);
	return watch;
}

static blx_watch *open_from(const char *pattern, uint64_t revision)
{
	return open_with(pattern, (blx_watch_opts){.from_revision = revision});
}

static int try_next(blx_watch *watch)
{
	blx_event_init(&event);
	return blx_watch_next(watch, ONE_LONG_MS, &event, &one.error);
}

static void next(blx_watch *watch)
{
	cr_assert_eq(try_next(watch), 0, "%s", one.error.message);
}

static void expect(blx_watch *watch, const char *path, const char *value)
{
	next(watch);
	cr_assert_eq(event.kind, BLX_EVENT_PUT);
	cr_assert_str_eq(event.path, path);
	cr_assert(event.value_len == strlen(value) &&
			  memcmp(event.value, value, event.value_len) == 0,
		"%s is %.*s, not %s", path, (int)event.value_len, (const char *)event.value, value);
}

static const char *position_of(blx_watch *watch)
{
	cr_assert_eq(blx_watch_position(watch, position, sizeof position, &one.error), 0);
	return position;
}

static void write_all(void)
{
	char path[ONE_PATH_SIZE];
	char value[16];
	unsigned i;

	for (i = 0; i < KEYS; i++) {
		(void)snprintf(path, sizeof path, "/s/k%u", i);
		(void)snprintf(value, sizeof value, "%u", ++written[i]);
		(void)one_put(&one, path, value);
	}
}

static void move_under_writes(const char *groups)
{
	one_shard_begin(&one, "/s", groups);
	do {
		write_all();
	} while (!one_shard_is_done(&one, "/s"));
	write_all();
}

/* Reads one event, which must be the next put of its key. */
static void read_one(struct reader *reader)
{
	char value[16];
	unsigned key;

	next(reader->watch);
	cr_assert_eq(event.kind, BLX_EVENT_PUT);
	key = (unsigned)strtoul(event.path + strlen("/s/k"), NULL, 10);
	cr_assert_lt(key, KEYS);
	(void)snprintf(
		value, sizeof value, "%.*s", (int)event.value_len, (const char *)event.value);
	cr_assert_eq(strtoul(value, NULL, 10), reader->values[key] + 1, "%s of %s is %s after %u",
		event.path, reader->pattern, value, reader->values[key]);
	cr_assert_gt(event.revision, reader->revisions[key]);
	reader->values[key]++;
	reader->revisions[key] = event.revision;
}

static void resume(struct reader *reader)
{
	(void)position_of(reader->watch);
	blx_watch_free(reader->watch);
	reader->watch = open_with(reader->pattern, (blx_watch_opts){.from_position = position});
}

/* Reads until it has all puts of the first keys. Resumes after so many events; 0: never. */
static void read_all(struct reader *reader, unsigned keys, unsigned resume_after)
{
	unsigned count = 0;

	while (memcmp(reader->values, written, keys * sizeof written[0]) != 0) {
		read_one(reader);
		if (resume_after != 0 && ++count % resume_after == 0) {
			resume(reader);
		}
	}
}

static struct reader reader_of(const char *pattern, uint64_t revision)
{
	struct reader reader = {.pattern = pattern, .watch = open_from(pattern, revision)};

	if (revision == 0) {
		memcpy(reader.values, written, sizeof written);
	}
	return reader;
}

/* ---- moves ---------------------------------------------------------------------------- */

static void follow_moves(void)
{
	static const char *const rules[] = {"1,2", "1,2,3", "3", NULL, "2,4"};
	enum { RULES = sizeof rules / sizeof rules[0], WIDE = 2 + RULES };
	struct reader wide[WIDE];
	struct reader narrow[WIDE];
	unsigned i;

	for (i = 0; i < WIDE; i++) {
		if (i >= 2) {
			move_under_writes(rules[i - 2]);
		}
		wide[i] = reader_of("/s/**", 0);
		narrow[i] = reader_of("/s/k0/**", 0);
		if (i == 1) { /* these two start again after all moves */
			resume(&wide[i]);
		}
	}
	write_all();

	for (i = 0; i < WIDE; i++) {
		read_all(&wide[i], KEYS, i == 1 ? 17 : 0);
		read_all(&narrow[i], 1, i == 1 ? 3 : 0);
		blx_watch_free(wide[i].watch);
		blx_watch_free(narrow[i].watch);
	}
}

Test(shard_watch, no_put_is_lost_doubled_or_reordered_over_moves, .init = begin, .fini = end)
{
	follow_moves();
}

Test(shard_watch, nor_by_the_socket, .init = begin_remote, .fini = end)
{
	follow_moves();
}

Test(shard_watch, a_watch_opens_while_slots_move, .init = begin_remote, .fini = end)
{
	struct reader readers[16];
	unsigned count = 0;

	one_shard(&one, "/s", "1");
	one_shard_begin(&one, "/s", "2,3");
	do {
		readers[count] = reader_of(count % 2 == 0 ? "/s/*" : "/s/k0", 0);
		write_all();
	} while (++count < 16 && !one_shard_is_done(&one, "/s"));
	move_under_writes("2,3");

	while (count-- > 0) {
		read_all(&readers[count], count % 2 == 0 ? KEYS : 1, 0);
		blx_watch_free(readers[count].watch);
	}
}

/* Group 3 gets slots from two groups, and the watch may hear of the second move first. */
Test(shard_watch, an_old_position_leads_through_all_later_moves, .init = begin_remote, .fini = end)
{
	struct reader reader = {.pattern = "/s/**"};
	blx_watch *watch;

	move_under_writes("1,2");
	memcpy(reader.values, written, sizeof written);
	watch = open_from("/s/**", 0);
	(void)position_of(watch);
	blx_watch_free(watch);
	move_under_writes("3");
	move_under_writes("1");

	reader.watch = open_with("/s/**", (blx_watch_opts){.from_position = position});

	read_all(&reader, KEYS, 0);
	blx_watch_free(reader.watch);
}

Test(shard_watch, an_idle_watch_keeps_its_place_beyond_the_history, .init = begin, .fini = end)
{
	static char large[BLX_VALUE_LEN_MAX];
	blx_watch *watch = open_from("/s/*", 0);
	unsigned i;

	memset(large, 'x', sizeof large - 1);
	for (i = 0; i < 10; i++) {
		(void)one_put(&one, "/large", large);
	}
	one_shard(&one, "/s", "1");
	(void)one_put(&one, "/s/a", "1");

	expect(watch, "/s/a", "1");
	cr_assert_eq(event.group, 1);
	blx_watch_free(watch);
}

/* ---- other members -------------------------------------------------------------------- */

static void set_replicas(const char *count)
{
	cr_assert_eq(
		blx_config_set(one.client, "groups.replicas", count, ONE_LONG_MS, NULL, NULL), 0);
}

static void begin_two(void)
{
	char addresses[2][32];
	blx_member members[] = {{"a", addresses[0]}, {"b", addresses[1]}};
	blx_init_opts init = {.size = sizeof init, .data_dir = other.data_dir};
	struct one *both[] = {&one, &other};
	unsigned i;

	one = (struct one){.election_timeout_ms = 200, .error = BLX_ERROR_INIT};
	other = one;
	memset(written, 0, sizeof written);
	dirs_init(&one.dirs);
	for (i = 0; i < 2; i++) {
		(void)snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", free_port());
		(void)snprintf(both[i]->data_dir, sizeof one.data_dir, "%s",
			dirs_path(&one.dirs, members[i].name));
		(void)snprintf(both[i]->socket_path, sizeof one.socket_path, "%s",
			dirs_path(&one.dirs, i == 0 ? "a.sock" : "b.sock"));
	}
	one_found_plain(&one, members, 2);
	init.from = dirs_path(&one.dirs, "b.bundle");
	cr_assert_eq(blx_cluster_init(&init, NULL), 0);
	one_start(&one);
	one_start(&other);
	one.client = blx_node_client(one.node);
	one_wait_for_version(&one);
}

static void wait_asleep(unsigned groups)
{
	unsigned count = 0;

	while (count < groups) {
		const char *at;
		char *text;

		(void)nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
		cr_assert_eq(blx_shard_status(one.client, NULL, &text, NULL), 0);
		for (count = 0, at = text; (at = strstr(at + 1, "asleep\":true")) != NULL;) {
			count++;
		}
		blx_free(text);
	}
}

/* Each member has one of the two groups. */
Test(shard_watch, a_member_without_a_replica_forwards_it, .init = begin_two, .fini = end)
{
	struct reader readers[3];
	unsigned i;

	set_replicas("1");
	readers[0] = reader_of("/s/*", 0);
	move_under_writes("1,2");
	readers[1] = reader_of("/s/*", 0);
	readers[2] = reader_of("/s/k0", 1);
	write_all();

	for (i = 0; i < 3; i++) {
		read_all(&readers[i], i < 2 ? KEYS : 1, 0);
	}
	wait_asleep(2);
	for (i = 0; i < 3; i++) {
		blx_watch_free(readers[i].watch);
	}
}

/* ---- starts --------------------------------------------------------------------------- */

Test(shard_watch, a_revision_of_a_key_holds_in_any_group, .init = begin_remote, .fini = end)
{
	static const char *const rules[] = {"1", "2", NULL, "1"};
	static const char *const values[] = {"0", "1", "2", "3", "4"};
	uint64_t revisions[5] = {one_put(&one, "/s/a", "0")};
	unsigned from;
	unsigned i;

	for (i = 1; i < 5; i++) {
		one_shard(&one, "/s", rules[i - 1]);
		revisions[i] = one_put(&one, "/s/a", values[i]);
	}

	for (from = 0; from < 9; from++) {
		blx_watch *watch = open_from("/s/a", revisions[from / 2] + from % 2);

		for (i = (from + 1) / 2; i < 5; i++) {
			expect(watch, "/s/a", values[i]);
			cr_assert_eq(event.revision, revisions[i]);
		}
		blx_watch_free(watch);
	}
}

Test(shard_watch, a_future_revision_of_a_key_is_waited_for, .init = begin, .fini = end)
{
	blx_watch *watch;
	uint64_t from;

	one_shard(&one, "/s", "1");
	from = one_put(&one, "/s/a", "early") + 30;
	watch = open_from("/s/a", from);
	one_shard(&one, "/s", "2");
	while (one_put(&one, "/s/a", "v") < from) {
	}

	expect(watch, "/s/a", "v");
	cr_assert_eq(event.revision, from);
	blx_watch_free(watch);
}

Test(shard_watch, a_revision_holds_for_many_keys_only_in_one_group, .init = begin, .fini = end)
{
	struct reader reader;
	blx_watch *watch;
	uint64_t late;

	move_under_writes("1,2");
	late = one_put(&one, "/other", "1");

	reader = reader_of("/s/*", 1);
	read_all(&reader, KEYS, 0);
	blx_watch_free(reader.watch);

	watch = open_from("/s/*", late);
	cr_assert_eq(try_next(watch), BLX_EINVAL);
	blx_watch_free(watch);

	watch = open_from("/*", late);
	expect(watch, "/other", "1");
	blx_watch_free(watch);
}

Test(shard_watch, a_group_that_has_dropped_changes_ends_the_watch, .init = begin, .fini = end)
{
	static char large[BLX_VALUE_LEN_MAX];
	blx_watch *watches[2];
	uint64_t first;
	unsigned i;

	one_shard(&one, "/s", "1");
	watches[0] = open_from("/s/*", 0);
	(void)position_of(watches[0]);
	blx_watch_free(watches[0]);
	memset(large, 'x', sizeof large - 1);
	first = one_put(&one, "/s/a", large);
	for (i = 0; i < 4; i++) {
		(void)one_put(&one, "/s/a", large);
	}

	watches[0] = open_with("/s/*", (blx_watch_opts){.from_position = position});
	watches[1] = open_from("/s/a", first);

	for (i = 0; i < 2; i++) {
		next(watches[i]);
		cr_assert_eq(event.kind, BLX_EVENT_COMPACTED);
		cr_assert_eq(event.group, 1);
		cr_assert_eq(try_next(watches[i]), BLX_ECOMPACTED);
		blx_watch_free(watches[i]);
	}
}

Test(shard_watch, a_start_from_now_is_not_taken_for_a_revision, .init = begin, .fini = end)
{
	static char large[BLX_VALUE_LEN_MAX];
	blx_watch *watch = open_from("/s/*", 0);
	unsigned i;

	(void)position_of(watch);
	blx_watch_free(watch);
	one_shard(&one, "/s", "1");
	memset(large, 'x', sizeof large - 1);
	for (i = 0; i < 17; i++) {
		(void)one_put(&one, "/other", large); /* the history loses the move */
	}

	watch = open_with("/s/*", (blx_watch_opts){.from_position = position});

	next(watch);
	cr_assert_eq(event.kind, BLX_EVENT_COMPACTED);
	blx_watch_free(watch);
}

Test(shard_watch, a_position_must_fit_its_watch, .init = begin, .fini = end)
{
	blx_watch_opts opts = {.size = sizeof opts, .from_position = position};
	blx_watch *watch = open_from("/a", 0);

	cr_assert_eq(blx_watch_position(watch, position, 3, NULL), BLX_ETOOBIG);
	(void)position_of(watch);
	blx_watch_free(watch);

	cr_assert_eq(blx_watch_open(one.client, "/b", &opts, &watch, NULL), BLX_EINVAL);
	opts.from_revision = 1;
	cr_assert_eq(blx_watch_open(one.client, "/a", &opts, &watch, NULL), BLX_EINVAL);
	opts = (blx_watch_opts){.size = sizeof opts, .from_position = "17"};
	cr_assert_eq(blx_watch_open(one.client, "/a", &opts, &watch, NULL), BLX_EINVAL);
}

/* ---- callbacks ------------------------------------------------------------------------ */

static struct inner {
	const char *pattern;
	blx_watch *watch;
	unsigned puts;
	unsigned ends;
	int code;
} inners[2];
static sem_t called;

static void on_inner(int code, const blx_error *error, const blx_event *got, void *data)
{
	struct inner *inner = data;

	(void)error;
	inner->puts += got != NULL;
	inner->ends += got == NULL;
	inner->code = code;
	(void)sem_post(&called);
}

static void on_outer(int code, const blx_error *error, const blx_event *got, void *data)
{
	unsigned i;

	(void)error;
	(void)got;
	(void)data;
	for (i = 0; code == 0 && i < 2; i++) {
		blx_watch_opts opts = {
			.size = sizeof opts, .on_event = on_inner, .data = &inners[i]};

		inners[i].code = blx_watch_open(
			one.client, inners[i].pattern, &opts, &inners[i].watch, NULL);
	}
	(void)sem_post(&called);
}

static void wait_calls(unsigned count)
{
	while (count > 0) {
		count -= sem_wait(&called) == 0;
	}
}

Test(shard_watch, a_callback_opens_watches_that_end_once, .init = begin, .fini = end)
{
	blx_watch *outer = open_with("/go", (blx_watch_opts){.on_event = on_outer});

	inners[0] = (struct inner){.pattern = "/s/*"};
	inners[1] = (struct inner){.pattern = "/s/k0"};
	cr_assert_eq(sem_init(&called, 0, 0), 0);
	move_under_writes("1,2");
	(void)one_put(&one, "/go", "");
	wait_calls(1);
	blx_watch_free(outer);
	cr_assert(inners[0].code == 0 && inners[1].code == 0);

	write_all();
	wait_calls(KEYS + 1);
	cr_assert_eq(blx_node_stop(one.node, 0, NULL), 0);
	wait_calls(2);

	cr_assert(inners[0].puts == KEYS && inners[1].puts == 1);
	cr_assert(inners[0].ends == 1 && inners[1].ends == 1);
	cr_assert(inners[0].code == BLX_ECANCELED && inners[1].code == BLX_ECANCELED);
	blx_watch_free(inners[0].watch);
	blx_watch_free(inners[1].watch);
}

/* ---- what events say ------------------------------------------------------------------ */

Test(shard_watch, progress_comes_when_all_groups_are_quiet, .init = begin_remote, .fini = end)
{
	blx_watch *watch;
	uint64_t revision;

	one_shard(&one, "/s", "1,2");
	revision = one_put(&one, "/other", "1");
	watch = open_with("/s/*", (blx_watch_opts){.progress_ms = 100});

	next(watch);

	cr_assert_eq(event.kind, BLX_EVENT_PROGRESS);
	cr_assert_eq(event.group, 0);
	cr_assert_geq(event.revision, revision);
	blx_watch_free(watch);
}

Test(shard_watch, the_parts_of_a_transaction_have_its_id, .init = begin_remote, .fini = end)
{
	char path[ONE_PATH_SIZE];
	char id[64] = "";
	blx_watch *watch;
	blx_txn *txn;
	unsigned groups = 0;
	unsigned i;

	one_shard(&one, "/s", "1,2");
	watch = open_from("/**", 0);
	cr_assert_eq(blx_txn_create(&txn), 0);
	(void)blx_txn_put(txn, "/total", "1", 1);
	(void)blx_txn_put(txn, one_path_in(&one, "/s", 1, 0, path), "1", 1);
	(void)blx_txn_put(txn, one_path_in(&one, "/s", 2, 0, path), "1", 1);
	cr_assert_eq(blx_txn_commit(one.client, txn, NULL, NULL, &one.error), 0);
	blx_txn_free(txn);

	while (groups != 7) {
		next(watch);
		if (event.path[1] != ':') {
			cr_assert(event.request != NULL && event.request[0] != '\0');
			cr_assert(id[0] == '\0' || strcmp(id, event.request) == 0);
			cr_assert_null(event.subject);
			(void)snprintf(id, sizeof id, "%s", event.request);
			groups |= 1u << event.group;
		}
	}
	(void)one_put(&one, path, "alone");
	for (i = 0; i == 0 || event.path[1] == ':'; i++) {
		next(watch);
	}
	cr_assert_null(event.request);
	blx_watch_free(watch);
}

Test(shard_watch, a_cache_follows_the_keys_of_each_group, .init = begin, .fini = end)
{
	blx_cache_opts opts = {.size = sizeof opts, .ttl_ms = 10 * ONE_LONG_MS};
	blx_cache_stats stats = BLX_CACHE_STATS_INIT;
	char quiet[ONE_PATH_SIZE];
	char busy[ONE_PATH_SIZE];
	blx_value *value = NULL;
	blx_cache *cache;
	unsigned i;

	one_shard(&one, "/s", "1,2");
	cr_assert_eq(blx_cache_open(one.client, "/s/*", &opts, &cache, &one.error), 0);
	for (i = 0; i < 30; i++) {
		(void)one_put(&one, one_path_in(&one, "/s", 1, 0, busy), "1");
	}
	(void)one_path_in(&one, "/s", 2, 0, quiet);
	for (i = 0; stats.hits == 0; i++) {
		cr_assert_lt(i, 100, "the revisions of group 1 do not concern it");
		cr_assert_eq(blx_cache_get(cache, quiet, &value, NULL), BLX_ENOENT);
		cr_assert_eq(blx_cache_stats_get(cache, &stats), 0);
	}

	(void)one_put(&one, quiet, "1");

	while (blx_cache_get(cache, quiet, &value, NULL) == BLX_ENOENT) {
		(void)one_put(&one, "/other", "1");
	}
	cr_assert_not_null(value);
	blx_value_free(value);
	blx_cache_free(cache);
}

/* ---- access rules --------------------------------------------------------------------- */

static void allow(const char *name, const char *pattern)
{
	one_allow(&one, name, pattern, "\"read\",\"list\",\"watch\"");
}

static void begin_with_alice(void)
{
	begin();
	alice = one_open_client(&one, "alice");
	cr_assert_eq(blx_config_set(one.client, "acl.enabled", "1", ONE_LONG_MS, NULL, NULL), 0);
	one_shard(&one, "/s", "1");
}

static blx_watch *open_as_alice(const char *pattern, uint64_t revision)
{
	blx_watch *watch;

	one.client = alice;
	watch = open_from(pattern, revision);
	one.client = blx_node_client(one.node);
	return watch;
}

Test(shard_watch, rules_filter_by_the_time_of_the_change, .init = begin_with_alice, .fini = end)
{
	uint64_t first = one_put(&one, "/s/a/x", "before the rule");
	blx_watch *watches[2];
	unsigned i;

	for (i = 0; i < 30; i++) {
		(void)one_put(&one, "/other", "so that the system group has greater revisions");
	}
	allow("/:acl/x", "/s/*/x");
	watches[0] = open_as_alice("/s/**", 0);
	watches[1] = open_as_alice("/s/a/**", first);

	(void)one_put(&one, "/s/a/y", "hidden");
	(void)one_put(&one, "/s/a/x", "shown");

	expect(watches[0], "/s/a/x", "shown");
	expect(watches[1], "/s/a/x", "shown");
	blx_watch_free(watches[0]);
	blx_watch_free(watches[1]);
}

Test(shard_watch, the_loss_of_a_right_ends_the_watch, .init = begin_with_alice, .fini = end)
{
	blx_watch *watch;

	allow("/:acl/s", "/s/**");
	allow("/:acl/t", "/t/**");
	watch = open_as_alice("/s/a", 0);
	(void)one_put(&one, "/s/a", "1");
	expect(watch, "/s/a", "1");

	cr_assert_eq(blx_delete(one.client, "/:acl/s", NULL, NULL, NULL), 0);
	(void)one_put(&one, "/s/a", "2");

	cr_assert_eq(try_next(watch), BLX_EPERM);
	blx_watch_free(watch);
}

Test(shard_watch, an_audit_has_writes_and_refusals_of_all_groups, .init = begin_with_alice,
	.fini = end)
{
	blx_watch *watch = open_with("/s/a", (blx_watch_opts){.flags = BLX_WATCH_AUDIT});

	(void)one_put(&one, "/s/a", "1");
	expect(watch, "/s/a", "1");
	cr_assert_eq(event.group, 1);
	cr_assert_eq(strncmp(event.subject, "uid:", 4), 0);

	cr_assert_eq(blx_put(alice, "/s/a", "2", 1, NULL, NULL, NULL), BLX_EPERM);
	next(watch);
	cr_assert_eq(event.kind, BLX_EVENT_REFUSED);
	cr_assert_str_eq(event.subject, "client:alice");
	blx_watch_free(watch);
}
