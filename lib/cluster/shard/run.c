/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/run.h"

#include "cluster/group/io/disk.h"
#include "cluster/serve/forward.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/calm.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/life.h"
#include "cluster/shard/planner.h"
#include "cluster/shard/read/gather.h"
#include "cluster/shard/route.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/cluster/settings.h"

static void on_pump_post(struct blx__post *post)
{
	blx__shards_pump(post->data);
	blx__rounds_poll(post->data);
}

void blx__shards_init(struct blx__shards *shards)
{
	shards->replicas[BLX__SYSTEM_GROUP] = blx__replica_of(shards->system);
	shards->replicas[BLX__SYSTEM_GROUP]->phase = BLX__REPLICA_RUNNING;
	blx__rwlock_init(&shards->lock);
	blx__list_init(&shards->touched);
	blx__list_init(&shards->gathers);
	blx__post_init(&shards->pump_post, on_pump_post, shards);
	blx__beat_init(shards);
	blx__rounds_init(shards);
	blx__route_init(shards);
}

void blx__shards_finish(struct blx__shards *shards)
{
	blx__gathers_finish(shards);
	blx__life_free(shards);
	blx__table_finish(&shards->commit_queues);
	blx__catalog_finish(&shards->catalog);
	blx__free(shards->map);
	blx__rwlock_finish(&shards->lock);
}

/* ---- the system group ------------------------------------------------------------- */

void blx__shards_read_settings(struct blx__shards *shards)
{
	const struct blx__tree *tree = blx__group_inside(shards->system).tree;

	shards->settings = (struct blx__shards_settings){
		.replicas = (unsigned)blx__setting_of(tree, BLX__SETTING_REPLICAS),
		/* The leader of a group with services coordinates transactions over groups. */
		.has_learners = blx__setting_of(tree, BLX__SETTING_GROUP_LEARNERS) != 0 &&
				!blx__catalog_is_sharded(&shards->catalog),
		.repair_after_ns = blx__setting_of(tree, BLX__SETTING_REPAIR_AFTER),
		.quota = blx__quota_of(tree),
		.group_quota = {.bytes = blx__setting_of(tree, BLX__SETTING_GROUP_BYTES),
			.keys = blx__setting_of(tree, BLX__SETTING_GROUP_KEYS)}};
}

/* Returns whether there is a new map. Without memory, the next poll tries again. */
static bool read_map(struct blx__shards *shards, const struct blx__tree *ledger)
{
	const struct blx__item *item = blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_MAP));
	struct blx__shard_map *old = shards->map;
	struct blx__shard_map *map;

	if (item == NULL || item->hash == shards->map_hash) {
		shards->ledger_hash = blx__tree_hash(ledger);
		return false;
	}
	map = blx__malloc(sizeof *map);
	if (map == NULL) {
		return false;
	}
	blx__ledger_map(ledger, map);
	blx__rwlock_write_begin(&shards->lock);
	shards->map = map;
	blx__rwlock_write_end(&shards->lock);
	blx__free(old);
	atomic_store(&shards->is_on, true);
	shards->map_hash = item->hash;
	return true;
}

static void on_confirmed(const struct blx__response *response, void *data, uint64_t doubts)
{
	struct blx__replica *replica = data;

	replica->confirm = BLX__CONFIRM_ENDED;
	if (response->code == 0 && doubts == replica->shards->catalog.doubts) {
		blx__catalog_confirm(&replica->shards->catalog, replica->number);
	}
}

/* Only a linearizable read shows that a replica has all that an earlier run may have acted on. One
 * that has failed is repeated after the next tick. */
static void confirm(struct blx__replica *replica)
{
	struct blx__catalog *catalog = &replica->shards->catalog;
	struct blx__group *group = replica->group;
	struct blx__errand_opts opts = {.owner = group,
		.group = replica->number,
		.here_only = true,
		.cb = on_confirmed,
		.data = replica,
		.tag = catalog->doubts};
	struct blx__buf body = {0};

	if (catalog->sources[replica->number].is_confirmed || !blx__group_has_leader(group) ||
		replica->confirm != BLX__CONFIRM_DUE || !blx__catalog_is_sharded(catalog)) {
		return;
	}
	blx__fresh_put(&body, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
	if (blx__errand_start(&opts, BLX__OP_BARRIER, &body)) {
		replica->confirm = BLX__CONFIRM_ASKED;
	}
}

static void poll_parts(struct blx__replica *replica)
{
	confirm(replica);
	blx__beat_poll(replica);
	blx__sweep_poll(replica);
	blx__mover_poll(replica);
}

void blx__shards_poll(struct blx__shards *shards)
{
	const struct blx__tree *ledger = blx__group_inside(shards->system).ledger;

	if (blx__tree_hash(ledger) != shards->ledger_hash && read_map(shards, ledger)) {
		struct blx__replica *source = blx__shards_replica(shards, shards->map->move.from);

		blx__calm_end(shards);
		blx__shards_read_settings(shards);
		blx__life_follow(shards);
		if (source != NULL) {
			blx__mover_poll(source);
		}
	}
	if (blx__shards_are_on(shards)) {
		poll_parts(shards->replicas[BLX__SYSTEM_GROUP]);
		blx__planner_poll(shards);
	}
}

/* ---- the other groups ------------------------------------------------------------- */

static void poll_replica(struct blx__replica *replica)
{
	struct blx__catalog *catalog = &replica->shards->catalog;
	struct blx__group *group = replica->group;
	bool changed;

	PRE(!blx__group_is_system(group));

	if (!blx__group_is_running(group)) {
		return;
	}
	changed = blx__group_poll(group);
	changed = blx__group_catch_up(group) || changed;
	blx__refresh_poll(&replica->refresh);
	blx__watches_poll(&replica->watches);
	blx__group_check_reads(group);
	poll_parts(replica);
	blx__wait_queue_poll(&replica->wait_queue);
	if (changed) {
		blx__group_publish_role(group);
		atomic_store(&replica->is_readable,
			blx__group_info(group)->caught_up && blx__group_is_voter(group));
		blx__forward_take_back(group, replica->shards->reports);
		replica->shards->wake_waiting(replica);
	}
	blx__group_pump_reads(group);
	blx__rounds_pump(replica);
	blx__planner_poll(replica->shards);
	if (blx__catalog_is_sharded(catalog) && (changed || catalog->has_changed)) {
		catalog->has_changed = false;
		replica->shards->on_services(replica->shards);
	}
}

void blx__replica_poll(struct blx__replica *replica)
{
	blx__calm_end(replica->shards);
	poll_replica(replica);
}

void blx__replica_touch(struct blx__replica *replica)
{
	if (!blx__group_is_system(replica->group) && blx__list_empty(&replica->touched)) {
		blx__list_push_back(&replica->shards->touched, &replica->touched);
	}
}

void blx__shards_pump(struct blx__shards *shards)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&shards->touched)) != NULL) {
		blx__replica_poll(blx__container_of(link, struct blx__replica, touched));
	}
}

void blx__shards_pump_soon(struct blx__shards *shards)
{
	if (!blx__list_empty(&shards->touched)) {
		blx__env_post(blx__group_env(shards->system), &shards->pump_post);
	}
}

static void tick_replica(struct blx__replica *replica)
{
	blx__group_tick(replica->group);
	poll_replica(replica);
	blx__group_retry(replica->group);
	blx__lists_tick(&replica->lists);
	blx__tend_tick(replica);
	replica->shards->wake_waiting(replica);
}

/* The groups share the limit of the log (group/io/disk.h). */
static void count_bytes(struct blx__shards *shards)
{
	unsigned count = 0;
	uint64_t sum = 0;

	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL) {
			uint64_t bytes = blx__tree_bytes(blx__group_inside(replica->group).tree);

			count++;
			sum += bytes;
		}
	}
	blx__disk_share(shards->system, count, sum);
}

static void tick_groups(struct blx__shards *shards)
{
	unsigned i;

	count_bytes(shards);
	for (i = 0; i < BLX__GROUPS_MAX && !blx__group_info(shards->system)->failed; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && replica->confirm == BLX__CONFIRM_ENDED) {
			replica->confirm = BLX__CONFIRM_DUE;
		}
		if (replica != NULL && i != BLX__SYSTEM_GROUP) {
			tick_replica(replica);
		}
		if (replica != NULL) {
			blx__sweep_tick(replica);
		}
	}
	blx__beat_tick_groups(shards);
	blx__life_follow(shards);
}

void blx__shards_tick(struct blx__shards *shards)
{
	bool is_skipped;

	shards->ticks++;
	blx__leading_tick(shards);
	is_skipped = blx__shards_are_on(shards) && blx__calm_skips_tick(shards);
	if (!is_skipped && (blx__shards_are_on(shards) || blx__group_is_leader(shards->system))) {
		blx__shards_read_settings(shards);
		blx__planner_tick(shards);
	}
	if (blx__shards_are_on(shards)) {
		blx__gathers_tick(shards);
		if (!is_skipped) {
			tick_groups(shards);
		}
		blx__beat_tick(shards);
	}
	blx__forward_take_back(shards->system, shards->reports);
}

/* ---- other members ---------------------------------------------------------------- */

void blx__shards_on_link(struct blx__shards *shards, uint64_t id, bool connected)
{
	unsigned i;

	if (!blx__shards_are_on(shards)) {
		return;
	}
	blx__calm_end(shards);
	blx__beat_on_link(shards, id, connected);
	for (i = 1; connected && i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && blx__group_info(replica->group)->raft_started) {
			blx__group_offer_again(replica->group, id);
			shards->wake_waiting(replica);
			blx__group_pump_reads(replica->group);
		}
	}
}

void blx__shards_on_gone(struct blx__shards *shards, uint64_t id)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && blx__group_info(replica->group)->raft_started &&
			blx__raft_leader(blx__group_raft(replica->group)) == id) {
			blx__group_on_gone(replica->group, id);
		}
	}
}

/* ---- the end ---------------------------------------------------------------------- */

bool blx__shards_hand_over(struct blx__shards *shards)
{
	bool is_busy = false;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL &&
			(blx__tend_awaits_successor(replica) || blx__tend_hand_over(replica))) {
			is_busy = true;
		}
	}
	if (is_busy) {
		blx__beat_soon(shards); /* so that nobody hands a group back */
	}
	return is_busy;
}

void blx__shards_on_failure(struct blx__shards *shards)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (shards->replicas[i] != NULL) {
			blx__group_set_failed(shards->replicas[i]->group);
		}
	}
}

void blx__shards_fail_requests(struct blx__shards *shards, int code, const char *text)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (shards->replicas[i] != NULL) {
			blx__replica_fail_requests(shards->replicas[i], code, text);
		}
	}
	blx__route_fail(shards, code, text);
	blx__rounds_stop(shards);
}
