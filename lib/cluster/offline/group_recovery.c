/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/group_recovery.h"

#include "cluster/offline/found.h"
#include "cluster/offline/salvage.h"
#include "cluster/offline/say.h"
#include "cluster/shard/tend.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/shard/ledger.h"

#include <blixard/library.h>
#include <inttypes.h>
#include <string.h>

/* Beyond all terms that the lost voters can have reached. A move's run has the term in 44 bits. */
#define TERM_STEP (UINT64_C(1) << 24)

/* A ticket has the index in 48 bits. */
#define INDEX_MAX (UINT64_C(1) << 47)

/* Of a spare segment, if the log lacks one. */
#define SEGMENT_SIZE ((size_t)1024 * 1024)

#define REFUSED      "recover group %u: "
#define RECOVER_ALL  "; stop all members, and run \"blixard recover\""

struct recovery {
	const struct blx__group_recovery_opts *opts;
	struct blx__identity identity;
	struct blx__salvage system;
	struct blx__salvage replica;
	struct blx__shard_map map;
	struct blx__holdings holdings; /* of the replica */
	unsigned others;               /* the group's other voters that are still members */
};

static int read_dir(struct recovery *recovery, blx_error *error)
{
	const struct blx__group_recovery_opts *opts = recovery->opts;
	struct blx__salvage_dir dir;
	int rv = blx__identity_read(opts->env->files, opts->dir, &recovery->identity, error);

	rv = rv != 0 ? rv : blx__salvage_open(opts->env, opts->dir, &dir, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__salvage_group(&dir, BLX__SYSTEM_GROUP, &recovery->system, error);
	rv = rv != 0 ? rv : blx__salvage_group(&dir, opts->group, &recovery->replica, error);
	blx__salvage_close(&dir);
	if (rv != 0) {
		return rv;
	}
	if (recovery->system.image == NULL || recovery->replica.image == NULL) {
		return blx__error_set(error, BLX_ENOENT,
			REFUSED "%s has no replica of it; choose a member that has one, or stop "
				"all members and run \"blixard recover\" with a backup",
			opts->group, recovery->identity.name);
	}
	blx__ledger_map(blx__image_ledger(recovery->system.image), &recovery->map);
	blx__ledger_holdings(blx__image_ledger(recovery->replica.image), &recovery->holdings);
	return 0;
}

/* ---- conditions ------------------------------------------------------------------ */

static unsigned count_members(const struct recovery *recovery, const uint64_t *ids, unsigned count)
{
	const struct blx__voters *cluster = &recovery->system.voters;
	unsigned found = 0;
	unsigned i;
	unsigned j;

	for (i = 0; i < count; i++) {
		for (j = 0; j < cluster->total; j++) {
			found += cluster->ids[j] == ids[i];
		}
	}
	return found;
}

/* Returns the place of this member among the voters, or their number if it is none of them. */
static unsigned own_place(const struct recovery *recovery)
{
	const struct blx__voters *voters = &recovery->replica.voters;
	unsigned i = 0;

	while (i < voters->count && voters->ids[i] != recovery->identity.id) {
		i++;
	}
	return i;
}

/* The replica's configuration may be an old one of a group that works. But the planner takes a
 * removed member out of the map as soon as its group has a leader. It keeps one there if the group
 * is lost, unless no member that knew the group's voters has led since (plan/groups.c). */
static int check_is_lost(struct recovery *recovery, blx_error *error)
{
	const struct blx__voters *voters = &recovery->replica.voters;
	const struct blx__replicas *wanted = &recovery->map.groups[recovery->opts->group].wanted;
	unsigned left = count_members(recovery, voters->ids, voters->count);

	if (voters->count == 1 && own_place(recovery) == 0) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED "%s is its only voter already; start this member",
			recovery->opts->group, recovery->identity.name);
	}
	if (2 * left > voters->count) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED
			"it may still have a majority; start this member, run \"blixard cluster "
			"remove --force NAME\" at it for each voter that is lost for good, and "
			"stop it again",
			recovery->opts->group);
	}
	if (count_members(recovery, wanted->ids, wanted->count) == wanted->count) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED
			"other members may have replaced its removed voters; run this member for a "
			"minute, and retry; if that fails, and \"blixard shard status\" shows no "
			"leader of the group, stop all members, and run \"blixard recover\"",
			recovery->opts->group);
	}
	if (own_place(recovery) == voters->count && left > 0) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED "%s is none of its voters; run this at a voter that is left",
			recovery->opts->group, recovery->identity.name);
	}
	recovery->others = left - (own_place(recovery) < voters->count);
	return 0;
}

static bool holds_slot(
	const struct blx__holdings *holdings, const struct blx__prefix *prefix, unsigned slot)
{
	unsigned at = blx__holdings_find_prefix(holdings, prefix);

	return at < holdings->count && blx__slots_have(&holdings->slices[at].slots, slot);
}

/* Returns the owner of a slot, after the map's move if the replica has ended that. */
static unsigned owner_of(
	const struct recovery *recovery, const struct blx__map_shard *shard, unsigned slot)
{
	const struct blx__slot_move *move = &recovery->map.move;

	return move->id != 0 && recovery->holdings.done >= move->id &&
			       blx__prefix_equal(&move->slice.prefix, &shard->prefix) &&
			       blx__slots_have(&move->slice.slots, slot)
		       ? move->to
		       : shard->owners[slot];
}

/* A source that has not frozen the slots here may have done so in a lost entry, and the target may
 * serve them. A target that lacks parts only makes the source begin again. */
static bool is_at_maps_move(const struct recovery *recovery)
{
	const struct blx__holdings *holdings = &recovery->holdings;
	const struct blx__slot_move *move = &recovery->map.move;

	return holdings->move.id != 0
		       ? holdings->move.id == move->id
		       : move->id <= holdings->done || move->from != recovery->opts->group;
}

static bool has_maps_slots(const struct recovery *recovery)
{
	const struct blx__holdings *holdings = &recovery->holdings;
	unsigned held = 0;
	unsigned owned = 0;
	unsigned slot;
	unsigned i;

	for (i = 0; i < holdings->count; i++) {
		held += blx__slots_count(&holdings->slices[i].slots);
	}
	for (i = 0; i < recovery->map.count; i++) {
		const struct blx__map_shard *shard = &recovery->map.shards[i];

		for (slot = 0; slot < shard->prefix.slots; slot++) {
			bool is_owner = owner_of(recovery, shard, slot) == recovery->opts->group;

			if (is_owner && !holds_slot(holdings, &shard->prefix, slot)) {
				return false;
			}
			owned += is_owner;
		}
	}
	return held == owned;
}

static int check_is_safe(const struct recovery *recovery, blx_error *error)
{
	const struct blx__image_meta *meta = blx__image_meta(recovery->replica.image);
	unsigned group = recovery->opts->group;

	if (!blx__salvage_is_of_primary(recovery->system.image)) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED
			"this cluster is not the primary; let a new, empty cluster follow that",
			group);
	}
	if (blx__shard_map_has_services(&recovery->map, group)) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED "it has services, whose owners it may have forgotten" RECOVER_ALL,
			group);
	}
	if (!is_at_maps_move(recovery) || !has_maps_slots(recovery)) {
		return blx__error_set(error, BLX_ECONFLICT,
			REFUSED "the replica of %s may have missed a move of slots" RECOVER_ALL,
			group, recovery->identity.name);
	}
	if (meta->index > INDEX_MAX || meta->revision > BLX__RECOVERY_REVISION_MAX / 2) {
		return blx__error_set(error, BLX_ETOOBIG,
			REFUSED "its numbers have no room for another recovery" RECOVER_ALL, group);
	}
	return 0;
}

/* ---- the new snapshot ------------------------------------------------------------ */

/* Each voter takes another step. If two are recovered by mistake, one of them then lags. */
static void advance(struct recovery *recovery)
{
	struct blx__image_meta meta = *blx__image_meta(recovery->replica.image);
	uint64_t steps = own_place(recovery) + 1;

	meta.index += steps * BLX__RECOVERY_STEP;
	meta.revision += steps * BLX__RECOVERY_STEP;
	meta.term += steps * TERM_STEP;
	blx__image_advance(recovery->replica.image, &meta);
}

static int write_snapshot(
	const struct recovery *recovery, struct blx__snapshot_info *ret_info, blx_error *error)
{
	const struct blx__group_recovery_opts *opts = recovery->opts;
	const struct blx__image_meta *meta = blx__image_meta(recovery->replica.image);
	BLX__CLEANUP_FREE char *dir = blx__snapshot_dir_path(opts->dir, opts->group);
	BLX__CLEANUP_FREE char *path = NULL;
	char name[BLX__SNAPSHOT_NAME_SIZE];

	blx__snapshot_name(meta->index, meta->term, name);
	path = dir != NULL ? blx__strjoin(dir, "/", name) : NULL;
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, REFUSED "out of memory", opts->group);
	}
	return blx__snapshot_write(
		&(struct blx__snapshot_write_opts){.ctl = {.files = opts->env->files},
			.path = path,
			.image = recovery->replica.image,
			.product = "libblixard " BLX_VERSION_STRING},
		ret_info, error);
}

/* The record is the last step. After a crash before it, the member has its old replica. */
static int write_replica(const struct recovery *recovery, struct blx__wal *wal, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__members *members = blx__calloc(1, sizeof *members);
	BLX__CLEANUP_FREE void *conf = NULL;
	struct blx__snapshot_info info = {0};
	unsigned group = recovery->opts->group;
	size_t conf_len = 0;
	int rv;

	if (members != NULL) {
		members->list[members->count++] = blx__tend_member(recovery->identity.id);
	}
	if (members == NULL || blx__members_encode(members, &conf, &conf_len) != 0) {
		return blx__error_set(error, BLX_ENOMEM, REFUSED "out of memory", group);
	}
	rv = write_snapshot(recovery, &info, error);
	rv = rv != 0 ? rv : blx__found_from_snapshot(wal, group, &info, conf, conf_len, error);
	blx__snapshot_info_finish(&info);
	return rv;
}

static int write_dir(const struct recovery *recovery, blx_error *error)
{
	const struct blx__group_recovery_opts *opts = recovery->opts;
	BLX__CLEANUP_FREE char *path = blx__strjoin(opts->dir, "/", "wal");
	struct blx__wal_opts wal_opts = {.env = opts->env,
		.dir = path,
		.member_id = recovery->identity.id,
		.segment_size = SEGMENT_SIZE,
		.groups_max = BLX__GROUPS_MAX};
	struct blx__wal *wal = NULL;
	struct blx__file *lock;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, REFUSED "out of memory", opts->group);
	}
	rv = blx__identity_lock(opts->env->files, opts->dir, &lock, error);
	if (rv != 0) {
		return rv;
	}
	memcpy(wal_opts.cluster_id, recovery->identity.cluster_id, sizeof wal_opts.cluster_id);
	rv = blx__wal_open(&wal_opts, &wal, error);
	rv = rv != 0 ? rv : write_replica(recovery, wal, error);
	blx__wal_close_sync(wal);
	opts->env->files->ops->close(lock);
	return rv;
}

/* ---- the plan -------------------------------------------------------------------- */

static void say_plan(const struct recovery *recovery, struct blx__buf *plan)
{
	const struct blx__image_meta *meta = blx__image_meta(recovery->replica.image);
	const char *name = recovery->identity.name;

	blx__say(plan,
		"group %u at %s: term %" PRIu64 ", log index %" PRIu64 ", revision %" PRIu64
		", %" PRIu64 " keys\n"
		"  Acknowledged writes that %s lacks are lost. Transactions over groups among "
		"them\n"
		"  stay half applied. Writes that were never acknowledged may be included.\n"
		"  The revisions of the group jump ahead, and its watches end.\n",
		recovery->opts->group, name, meta->term, meta->index, meta->revision,
		blx__image_items(recovery->replica.image), name);
	if (recovery->others > 0) {
		blx__say(plan,
			"  Other voters that are left: %u. Print this plan at each, and recover "
			"only the\n"
			"  one with the greatest term and then index. It replaces their "
			"replicas.\n",
			recovery->others);
	}
	blx__say(plan, "%s: %s the only voter of group %u\n",
		recovery->opts->is_confirmed ? "made" : "would make, once it is confirmed", name,
		recovery->opts->group);
	if (recovery->opts->is_confirmed) {
		blx__say(plan, "next: start %s; the group then gets further replicas by itself\n",
			name);
	}
}

int blx__group_recover(
	const struct blx__group_recovery_opts *opts, struct blx__buf *plan, blx_error *error)
{
	BLX__CLEANUP_FREE struct recovery *recovery = blx__calloc(1, sizeof *recovery);
	int rv;

	PRE(opts->group != BLX__SYSTEM_GROUP && opts->group < BLX__GROUPS_MAX);

	if (recovery == NULL) {
		return blx__error_set(error, BLX_ENOMEM, REFUSED "out of memory", opts->group);
	}
	recovery->opts = opts;
	rv = read_dir(recovery, error);
	rv = rv != 0 ? rv : check_is_lost(recovery, error);
	rv = rv != 0 ? rv : check_is_safe(recovery, error);
	if (rv == 0) {
		say_plan(recovery, plan);
		blx__put_u8(plan, 0);
		rv = blx__buf_ok(plan) ? 0
				       : blx__error_set(error, BLX_ENOMEM, REFUSED "out of memory",
						 opts->group);
	}
	if (rv == 0 && opts->is_confirmed) {
		advance(recovery);
		rv = write_dir(recovery, error);
	}
	blx__salvage_finish(&recovery->system);
	blx__salvage_finish(&recovery->replica);
	return rv;
}
