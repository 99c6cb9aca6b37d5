/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/libraft.h"
#include "support/test.h"

#include "support/dirs.h"
#include "store/machine/command.h"
#include "store/machine/machine.h"
#include "cluster/offline/found.h"
#include "cluster/offline/salvage.h"
#include "cluster/snapshot/manifest.h"
#include "store/kv/keep.h"
#include "store/kv/txn.h"
#include "cluster/wal/wal.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

static const struct blx__founder one[] = {{"a", "127.0.0.1:1"}};

static struct dirs dirs;
static blx_error error;
static char dir[160];

static void begin(void)
{
	struct blx__found_opts opts = {.env = &dirs.env,
		.dir = dir,
		.cluster = "blixard",
		.name = "a",
		.founders = one,
		.count = 1};

	dirs_init(&dirs);
	blx_error_init(&error);
	(void)snprintf(dir, sizeof dir, "%s", dirs_path(&dirs, "a"));
	cr_assert_eq(blx__found(&opts, &error), 0, "%s", error.message);
}

static void end(void)
{
	dirs_finish(&dirs);
}

static struct blx__wal *wal_open(void)
{
	char path[256];
	struct blx__identity identity;
	struct blx__wal_opts opts = {
		.env = &dirs.env, .dir = path, .segment_size = 1024 * 1024, .groups_max = 1};
	struct blx__wal *wal;

	cr_assert_eq(blx__identity_read(dirs.env.files, dir, &identity, &error), 0);
	(void)snprintf(path, sizeof path, "%s/wal", dir);
	memcpy(opts.cluster_id, identity.cluster_id, sizeof opts.cluster_id);
	opts.member_id = identity.id;
	cr_assert_eq(blx__wal_open(&opts, &wal, &error), 0, "%s", error.message);
	return wal;
}

/* An entry of one put of a value to a key. */
static void put_entry(const char *key, const char *value, struct blx__buf *ret_entry)
{
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = strlen(key),
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	struct blx__entry_header header = {.origin = 1, .incarnation = 1, .time_ms = 10};
	struct blx__txn txn;
	struct blx__buf bytes;

	blx__txn_init(&txn);
	blx__buf_init(&bytes);
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	blx__command_of_txn(&txn, &bytes);
	blx__entry_begin(ret_entry, &header);
	blx__entry_add(ret_entry, bytes.data, bytes.len);
	blx__entry_end(ret_entry);
	cr_assert(blx__buf_ok(ret_entry));
	blx__buf_finish(&bytes);
	blx__txn_finish(&txn);
}

/* A barrier at index 2, and puts of k1, k2, ... behind it. */
static void log_fill(unsigned puts)
{
	struct blx__wal *wal = wal_open();
	struct blx__wal_state state;
	struct blx__wal_entry barrier = {.index = 2, .term = 2, .type = RAFT_BARRIER};
	unsigned i;

	cr_assert_eq(blx__wal_state_take(wal, 0, &state), 0);
	blx__wal_state_finish(&state);
	barrier.data = "\0\0\0\0\0\0\0";
	barrier.len = 8;
	cr_assert_eq(blx__wal_append_sync(wal, 0, &barrier, 1, &error), 0, "%s", error.message);
	for (i = 0; i < puts; i++) {
		struct blx__wal_entry entry = {.index = 3 + i, .term = 2, .type = RAFT_COMMAND};
		struct blx__buf bytes;
		char key[16];

		blx__buf_init(&bytes);
		(void)snprintf(key, sizeof key, "k%u", i + 1);
		put_entry(key, "v", &bytes);
		entry.data = bytes.data;
		entry.len = bytes.len;
		cr_assert_eq(blx__wal_append_sync(wal, 0, &entry, 1, &error), 0);
		blx__buf_finish(&bytes);
	}
	blx__wal_close_sync(wal);
}

static void read_back(struct blx__salvage *salvage)
{
	struct blx__salvage_dir old;

	cr_assert_eq(blx__salvage_open(&dirs.env, dir, &old, &error), 0, "%s", error.message);
	cr_assert_str_eq(old.identity.name, "a");
	cr_assert_eq(blx__salvage_group(&old, 0, salvage, &error), 0, "%s", error.message);
	blx__salvage_close(&old);
}

Test(salvage, every_entry_of_the_log_is_applied, .init = begin, .fini = end)
{
	struct blx__salvage salvage;

	log_fill(5);
	read_back(&salvage);
	cr_assert_eq(salvage.last_index, 7);
	cr_assert_eq(salvage.snapshot_index, 0);
	cr_assert_eq(salvage.voters.count, 1);
	cr_assert_eq(blx__image_items(salvage.image), 5);
	cr_assert_eq(blx__image_meta(salvage.image)->index, 7);
	cr_assert_eq(blx__image_meta(salvage.image)->term, 2);
	cr_assert_eq(blx__image_meta(salvage.image)->revision, 5);
	blx__salvage_finish(&salvage);
}

/* Records the file as the snapshot at that entry. The log is kept. */
static void snapshot_record(struct blx__wal *wal, const struct blx__snapshot_info *info,
	const struct blx__wal_entry *conf, const struct blx__wal_entry *last)
{
	struct blx__wal_snapshot record = {
		.index = last->index, .term = last->term, .keep_from = 1};
	struct blx__manifest manifest;
	struct blx__buf encoded = {0};
	struct blx__buf meta = {0};

	blx__manifest_init(&manifest, info);
	blx__manifest_encode(&manifest, &encoded);
	blx__io_snapshot_meta_put(&meta, &(struct blx__io_snapshot_meta){.conf_index = conf->index,
						 .conf = conf->data,
						 .conf_len = conf->len,
						 .manifest = encoded.data,
						 .manifest_len = encoded.len});
	record.meta = meta.data;
	record.meta_len = meta.len;
	cr_assert_eq(blx__wal_snapshot_sync(wal, 0, &record, &error), 0, "%s", error.message);
	blx__buf_finish(&meta);
	blx__buf_finish(&encoded);
}

/* Three puts up to index 5, a new leader's barrier at index 6, and then a snapshot. As at a running
 * member, its file has the index and term of the last put. */
static void snapshot_after_election(void)
{
	char path[256];
	struct blx__wal_entry barrier = {
		.index = 6, .term = 3, .type = RAFT_BARRIER, .data = "\0\0\0\0\0\0\0", .len = 8};
	struct blx__snapshot_write_opts opts = {
		.ctl = {.files = dirs.env.files}, .path = path, .product = "test"};
	char name[BLX__SNAPSHOT_NAME_SIZE];
	struct blx__snapshot_info info;
	struct blx__wal_state state;
	struct blx__salvage salvage;
	struct blx__wal *wal;

	log_fill(3);
	read_back(&salvage);
	blx__snapshot_name(5, 2, name);
	(void)snprintf(path, sizeof path, "%s/snapshots/%s", dir, name);
	opts.image = salvage.image;
	cr_assert_eq(blx__snapshot_write(&opts, &info, &error), 0, "%s", error.message);
	wal = wal_open();
	cr_assert_eq(blx__wal_state_take(wal, 0, &state), 0);
	cr_assert_eq(blx__wal_append_sync(wal, 0, &barrier, 1, &error), 0, "%s", error.message);
	snapshot_record(wal, &info, &state.entries[0], &barrier);
	blx__wal_state_finish(&state);
	blx__wal_close_sync(wal);
	blx__snapshot_info_finish(&info);
	blx__salvage_finish(&salvage);
}

Test(salvage, a_snapshot_after_an_election_ends_at_the_barrier, .init = begin, .fini = end)
{
	struct blx__salvage salvage;

	snapshot_after_election();
	read_back(&salvage);
	cr_assert_eq(salvage.snapshot_index, 6);
	cr_assert_eq(salvage.reached.index, 6);
	cr_assert_eq(salvage.reached.term, 3);
	cr_assert_eq(blx__image_meta(salvage.image)->index, 6, "or it seems to lack an entry");
	cr_assert_eq(blx__image_meta(salvage.image)->term, 3, "or a longer log of term 2 wins");
	cr_assert_eq(blx__image_meta(salvage.image)->revision, 3);
	cr_assert_eq(blx__image_items(salvage.image), 3);
	blx__salvage_finish(&salvage);
}

/* A new group may take a snapshot before it has applied a command. */
Test(salvage, a_snapshot_without_a_command_is_intact, .init = begin, .fini = end)
{
	char path[256];
	struct blx__snapshot_write_opts opts = {
		.ctl = {.files = dirs.env.files}, .path = path, .product = "test"};
	char name[BLX__SNAPSHOT_NAME_SIZE];
	struct blx__snapshot_info info;
	struct blx__identity identity;
	struct blx__machine *machine;
	struct blx__wal_state state;
	struct blx__salvage salvage;
	struct blx__image *empty;
	struct blx__wal *wal;

	log_fill(2);
	cr_assert_eq(blx__identity_read(dirs.env.files, dir, &identity, &error), 0);
	cr_assert_eq(blx__machine_create(identity.cluster_id, &machine), 0);
	opts.image = empty = blx__machine_pin(machine);
	blx__snapshot_name(0, 0, name);
	(void)snprintf(path, sizeof path, "%s/snapshots/%s", dir, name);
	cr_assert_eq(blx__snapshot_write(&opts, &info, &error), 0, "%s", error.message);
	wal = wal_open();
	cr_assert_eq(blx__wal_state_take(wal, 0, &state), 0);
	snapshot_record(wal, &info, &state.entries[0], &state.entries[1]);
	blx__wal_state_finish(&state);
	blx__wal_close_sync(wal);
	blx__snapshot_info_finish(&info);
	blx__image_unref(empty);
	blx__machine_destroy(machine);

	read_back(&salvage);
	cr_assert_eq(salvage.snapshot_index, 2);
	cr_assert_eq(salvage.damaged_index, 0);
	cr_assert_eq(blx__image_meta(salvage.image)->index, 4);
	cr_assert_eq(blx__image_items(salvage.image), 2);
	blx__salvage_finish(&salvage);
}

Test(salvage, an_older_file_does_not_pass_for_a_lost_snapshot, .init = begin, .fini = end)
{
	struct blx__snapshot_info lost = {.meta = {.index = 8, .term = 3}, .size = 4096};
	struct blx__wal_state state;
	struct blx__salvage salvage;
	struct blx__io_snapshot_meta meta;
	struct blx__wal *wal;

	snapshot_after_election();
	wal = wal_open();
	cr_assert_eq(blx__wal_state_take(wal, 0, &state), 0);
	cr_assert_eq(
		blx__io_snapshot_meta_get(state.snapshot_meta, state.snapshot_meta_len, &meta), 0);
	cr_assert_eq(blx__found_from_snapshot(wal, 0, &lost, meta.conf, meta.conf_len, &error), 0,
		"%s", error.message);
	blx__wal_state_finish(&state);
	blx__wal_close_sync(wal);

	read_back(&salvage);
	cr_assert_eq(salvage.damaged_index, 8);
	cr_assert_eq(salvage.reached.index, 8);
	cr_assert_eq(blx__image_meta(salvage.image)->index, 5);
	cr_assert_eq(blx__image_meta(salvage.image)->term, 2);
	blx__salvage_finish(&salvage);
}

Test(salvage, a_member_that_runs_is_left_alone, .init = begin, .fini = end)
{
	struct blx__salvage_dir old;
	struct blx__file *lock;

	cr_assert_eq(blx__identity_lock(dirs.env.files, dir, &lock, &error), 0);
	cr_assert_eq(blx__salvage_open(&dirs.env, dir, &old, &error), BLX_EINUSE);
	dirs.env.files->ops->close(lock);
	cr_assert_eq(
		blx__salvage_open(&dirs.env, dirs_path(&dirs, "none"), &old, &error), BLX_ENOENT);
}

static struct blx__image *rebase(const struct blx__image *image, const char *id)
{
	struct blx__image *rebased = NULL;

	cr_assert_eq(blx__salvage_rebase(image, (const uint8_t *)id, blx__salvage_start_of(image),
			     &rebased, &error),
		0, "%s", error.message);
	return rebased;
}

Test(salvage, the_first_state_of_the_new_cluster_has_all_and_a_note, .init = begin, .fini = end)
{
	static const uint8_t note[] = ":config\0recovered";
	struct blx__salvage salvage;
	struct blx__image *image;
	struct blx__image *again;
	const struct blx__item *item;

	log_fill(3);
	read_back(&salvage);
	image = rebase(salvage.image, "0123456789abcdef");
	again = rebase(salvage.image, "0123456789abcdef");

	cr_assert_eq(blx__image_items(image), 5, "and what keeps services from starting");
	cr_assert_eq(blx__image_sessions(image), 0);
	cr_assert_eq(blx__image_meta(image)->index, 6);
	cr_assert_eq(blx__image_meta(image)->term, 3);
	cr_assert_eq(blx__image_meta(image)->time_ms, 0, "the old time may be far ahead");
	cr_assert_eq(blx__image_meta(image)->revision, 3 + BLX__RECOVERY_STEP);
	cr_assert_arr_eq(blx__image_meta(image)->cluster_id, "0123456789abcdef", 16);
	cr_assert_eq(blx__image_hash(image), blx__image_hash(again), "the same on every host");
	item = blx__tree_get(blx__image_tree(image), note, sizeof note - 1);
	cr_assert_not_null(item);
	cr_assert_eq(item->mod_revision, 3 + BLX__RECOVERY_STEP);
	blx__image_unref(again);
	blx__image_unref(image);
	blx__salvage_finish(&salvage);
}

static struct blx__image *image_of(const char *const list[][2], size_t count)
{
	struct blx__image_meta meta = {.revision = 7, .index = 9, .term = 2};
	struct blx__image_builder *builder;
	struct blx__image *image;
	size_t i;

	cr_assert_eq(blx__image_builder_create(&meta, &builder), 0);
	for (i = 0; i < count; i++) {
		uint8_t key[BLX__KEY_LEN_MAX];
		struct blx__image_item item = {.key = key,
			.value = (const uint8_t *)list[i][1],
			.value_len = strlen(list[i][1]),
			.create_revision = 3,
			.mod_revision = 5,
			.version = 2};

		cr_assert_eq(blx__path_parse(list[i][0], strlen(list[i][0]), key, &item.key_len,
				     NULL, NULL),
			0);
		cr_assert_eq(blx__image_builder_add_item(builder, &item), 0);
	}
	cr_assert_eq(blx__image_builder_finish(builder, &image), 0);
	blx__image_builder_destroy(builder);
	return image;
}

static bool says(const struct blx__image *image, const char *path, const char *part)
{
	struct blx__key key = key_at(path);
	const struct blx__item *item;

	item = blx__tree_get(blx__image_tree(image), key.bytes, key.len);
	return item != NULL &&
	       memmem(blx__item_value(item), blx__item_value_len(item), part, strlen(part)) != NULL;
}

Test(salvage, nobody_owns_a_service_in_the_new_cluster, .init = begin, .fini = end)
{
	static const char *const list[][2] = {
		{"/:nodes/n1", "{\"status\":\"Active\",\"lease\":1000,\"zone\":\"z\","
			       "\"member\":1}"},
		{"/:services/s", "{\"state\":\"Running\",\"node\":\"n1\",\"wanted\":\"Running\","
				 "\"epoch\":5,\"owner\":\"n1\",\"seen_node\":\"n1\",\"more\":1}"},
		{"/:services/t", "{\"state\":\"Stopped\",\"wanted\":\"Stopped\",\"epoch\":4,"
				 "\"seen_node\":\"n1\",\"seen\":\"Stopped\"}"},
		{"/:services/m", "{\"wanted\":\"Running\",\"epoch\":4,\"seen_node\":\"n1\","
				 "\"migration\":\"m1\"}"},
		{"/plain", "{\"owner\":\"n1\"}"}};
	struct blx__image *old = image_of(list, sizeof list / sizeof list[0]);
	struct blx__image *image = rebase(old, "0123456789abcdef");

	cr_assert_not(says(image, "/:services/s", "owner"));
	cr_assert(says(image, "/:services/s", "\"seen_node\":\"n1@former\""), "no new n1");
	cr_assert(says(image, "/:services/s", "\"epoch\":5"));
	cr_assert(says(image, "/:services/s", "\"more\":1"));
	cr_assert_not(says(image, "/:services/t", "\"seen\":"), "it may run by now");
	cr_assert_not(says(image, "/:services/m", "n1"));
	cr_assert_not(says(image, "/:nodes/n1", "lease"));
	cr_assert(says(image, "/:nodes/n1", "\"zone\":\"z\""));
	cr_assert(says(image, "/:config/recovered.fence", "services start when"));
	cr_assert(says(image, "/plain", "n1"));
	blx__image_unref(image);
	blx__image_unref(old);
}

Test(salvage, the_new_cluster_completes_no_join_of_the_old_one, .init = begin, .fini = end)
{
	static const char *const list[][2] = {
		{"/:tokens/n2", "{\"state\":\"Joining\",\"address\":\"10.0.0.2:7400\"}"},
		{"/tokens/n2", "plain"}};
	struct blx__image *old = image_of(list, sizeof list / sizeof list[0]);
	struct blx__image *image = rebase(old, "0123456789abcdef");

	cr_assert(says(old, "/:tokens/n2", "Joining"));
	cr_assert_not(says(image, "/:tokens/n2", "Joining"));
	cr_assert(says(image, "/tokens/n2", "plain"));
	blx__image_unref(image);
	blx__image_unref(old);
}

Test(salvage, what_was_rebased_is_recognised_and_may_be_rebased_again, .init = begin, .fini = end)
{
	static const uint8_t note[] = ":config\0recovered";
	struct blx__salvage salvage;
	struct blx__image *image;
	struct blx__image *second;
	const struct blx__item *item;
	uint64_t salt = 0;

	log_fill(3);
	read_back(&salvage);
	cr_assert_not(blx__salvage_is_rebased(salvage.image, &salt));
	image = rebase(salvage.image, "0123456789abcdef");
	cr_assert(blx__salvage_is_rebased(image, &salt));
	cr_assert_eq(salt, blx__salvage_start_of(salvage.image).salt);

	second = rebase(image, "fedcba9876543210");
	item = blx__tree_get(blx__image_tree(second), note, sizeof note - 1);
	cr_assert_eq(blx__image_items(second), 5);
	cr_assert_eq(item->version, 2);
	cr_assert_eq(item->create_revision, 3 + BLX__RECOVERY_STEP);
	cr_assert_eq(item->mod_revision, 3 + 2 * BLX__RECOVERY_STEP);
	blx__image_unref(second);
	blx__image_unref(image);
	blx__salvage_finish(&salvage);
}

/* An image with one value, "lock", that lives while "lease" exists. */
static struct blx__image *image_of_orphan(void)
{
	struct blx__txn_line guard = {
		.kind = BLX__TXN_IF_EXISTS, .key = (const uint8_t *)"lease", .key_len = 5};
	struct blx__image_item item = {.key = (const uint8_t *)"lock",
		.key_len = 4,
		.create_revision = 1,
		.mod_revision = 1,
		.version = 1};
	struct blx__image_builder *builder;
	struct blx__image *image;
	struct blx__txn guards;
	struct blx__buf keep = {0};

	blx__txn_init(&guards);
	cr_assert_eq(blx__txn_add(&guards, &guard), 0);
	blx__keep_encode(&guards, &keep);
	item.keep = keep.data;
	item.keep_len = keep.len;
	cr_assert_eq(
		blx__image_builder_create(&(struct blx__image_meta){.revision = 1}, &builder), 0);
	cr_assert_eq(blx__image_builder_add_item(builder, &item), 0);
	cr_assert_eq(blx__image_builder_finish(builder, &image), 0);
	blx__image_builder_destroy(builder);
	blx__buf_finish(&keep);
	blx__txn_finish(&guards);
	return image;
}

Test(salvage, values_keep_their_conditions_and_these_are_due, .init = begin, .fini = end)
{
	struct blx__image *old = image_of_orphan();
	struct blx__image *image = rebase(old, "0123456789abcdef");
	struct blx__machine_stats stats;
	struct blx__machine *machine;

	cr_assert_eq(blx__machine_create(blx__image_meta(image)->cluster_id, &machine), 0);
	cr_assert_eq(blx__machine_restore(machine, image), 0);

	blx__machine_stats_get(machine, &stats);
	cr_assert_eq(stats.kept, 1);
	cr_assert(blx__machine_behind(machine));
	blx__machine_destroy(machine);
	blx__image_unref(image);
	blx__image_unref(old);
}

#define SOME_DAY_MS INT64_C(1800000000000)
#define HOUR_MS     INT64_C(3600000)

static uint64_t first_revision(uint64_t revision, int64_t saved_ms, int64_t now_ms)
{
	struct blx__image_meta old = {.revision = revision, .time_ms = saved_ms};

	return blx__salvage_start_at(&old, now_ms, 1).revision;
}

Test(salvage, a_later_recovery_begins_beyond_the_writes_of_an_earlier_one)
{
	uint64_t writes_an_hour = UINT64_C(200000) * 3600;
	int64_t now = SOME_DAY_MS;
	uint64_t first = first_revision(50, now - 5 * HOUR_MS, now);
	uint64_t second = first_revision(first, now, now + HOUR_MS);

	cr_assert_gt(first_revision(50, now - 5 * HOUR_MS, now + HOUR_MS), first + writes_an_hour);
	cr_assert_gt(first_revision(7, now - 9 * HOUR_MS, now + HOUR_MS), first + writes_an_hour,
		"an older backup");
	cr_assert_gt(first_revision(90, now - HOUR_MS, now + HOUR_MS), first + writes_an_hour,
		"a newer backup");
	cr_assert_gt(first_revision(first, now, now + 2 * HOUR_MS), second + writes_an_hour,
		"a backup of the recovered cluster");
}

Test(salvage, no_clock_takes_the_step_away_or_uses_up_the_revisions)
{
	static const int64_t times[] = {INT64_MIN, 0, SOME_DAY_MS, 10 * SOME_DAY_MS, INT64_MAX};
	static const uint64_t revisions[] = {
		1, (UINT64_C(1) << 51) - 1, BLX__RECOVERY_REVISION_MAX};

	for (unsigned i = 0; i < 3 * 5 * 5; i++) {
		uint64_t first = first_revision(revisions[i / 25], times[i / 5 % 5], times[i % 5]);

		cr_assert_geq(first, revisions[i / 25] + BLX__RECOVERY_STEP);
		cr_assert_leq(first, BLX__RECOVERY_REVISION_MAX + BLX__RECOVERY_STEP);
	}
}
