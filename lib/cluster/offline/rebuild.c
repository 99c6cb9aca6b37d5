/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/rebuild.h"

#include "cluster/group/divergence.h"
#include "cluster/group/emptied.h"
#include "cluster/net/identity.h"
#include "cluster/net/keyring_file.h"
#include "cluster/offline/salvage.h"
#include "cluster/raft/heap.h"
#include "cluster/raft/raft.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/set_aside.h"
#include "core/base/format.h"
#include "core/base/groups.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "store/record/cluster/settings.h"

#include <string.h>

/* The member creates later segments in its own size. */
#define SEGMENT_SIZE ((size_t)1024 * 1024)

struct rebuild {
	struct blx__env *env; /* borrowed */
	const char *dir;      /* borrowed */
	bool is_forced;
	struct blx__identity identity;
	struct blx__wal *wal;        /* owned */
	struct blx__salvage_dir old; /* the directory before anything was emptied */
	blx_error old_error;         /* why that cannot be read */
	struct blx__members members; /* of the group that is being emptied */
	struct blx__keyring keyring;
};

static int fail_nomem(const struct rebuild *rebuild, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "rebuild %s: out of memory", rebuild->dir);
}

static int fail_sole_voter(const struct rebuild *rebuild, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"rebuild %.120s: the cluster has no other voter to fetch the data from; see "
		"\"blixard recover --help\"",
		rebuild->dir);
}

static int fail_changing(const struct rebuild *rebuild, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"rebuild %.100s: the other voter may lack the last change of members, and could "
		"not lead then; run both voters, write any key, and stop this member again",
		rebuild->dir);
}

static int open_wal(struct rebuild *rebuild, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(rebuild->dir, "/", "wal");
	struct blx__wal_opts opts = {.env = rebuild->env,
		.dir = path,
		.member_id = rebuild->identity.id,
		.segment_size = SEGMENT_SIZE,
		.groups_max = BLX__GROUPS_MAX};

	memcpy(opts.cluster_id, rebuild->identity.cluster_id, sizeof opts.cluster_id);
	return path != NULL ? blx__wal_open(&opts, &rebuild->wal, error)
			    : fail_nomem(rebuild, error);
}

/* Reads the latest configuration of the log. Without a valid one there are no members. Returns
 * whether it is known to be committed. All initial members have the first entry. */
static bool read_members(struct rebuild *rebuild, const struct blx__wal_state *state,
	const struct blx__io_snapshot_meta *meta)
{
	size_t i = state->count;
	const void *data = meta->conf;
	size_t len = meta->conf_len;
	uint64_t commit = state->snapshot_index > 1 ? state->snapshot_index : 1;

	while (i > 0 && state->entries[i - 1].type != BLX__RAFT_ENTRY_CHANGE) {
		i--;
		commit = state->entries[i].commit > commit ? state->entries[i].commit : commit;
	}
	if (i > 0) {
		data = state->entries[i - 1].data;
		len = state->entries[i - 1].len;
	}
	if (len == 0 || blx__members_decode(data, len, &rebuild->members) != 0) {
		rebuild->members.count = 0;
	}
	return i == 0 || state->entries[i - 1].index <= commit;
}

static bool has_other_voter(const struct rebuild *rebuild)
{
	const struct blx__member *self = blx__members_find(&rebuild->members, rebuild->identity.id);
	unsigned own = self != NULL && self->role == BLX__VOTER;

	return blx__members_voters(&rebuild->members) > own;
}

/* Returns the other voter, if this member is one of two. Otherwise 0. */
static uint64_t other_of_two(const struct rebuild *rebuild)
{
	const struct blx__members *members = &rebuild->members;
	uint64_t other = 0;
	unsigned others = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER &&
			members->list[i].id != rebuild->identity.id) {
			other = members->list[i].id;
			others++;
		}
	}
	return others == 1 && blx__members_voters(members) == 2 ? other : 0;
}

/* Without a configuration the member knows the others by this file, like one that has just joined.
 */
static int keep_keys(struct rebuild *rebuild, blx_error *error)
{
	struct blx__reader reader;
	struct blx__buf keys;
	int rv;

	blx__keyring_configure(&rebuild->keyring, &rebuild->members, &rebuild->members, 0);
	if (rebuild->keyring.count == 0) {
		return 0;
	}
	blx__buf_init(&keys);
	blx__keyring_put(&keys, &rebuild->keyring);
	reader = blx__reader_of(keys.data, keys.len);
	rv = blx__buf_ok(&keys)
		     ? blx__keyring_write(rebuild->env->files, rebuild->dir, &reader, error)
		     : fail_nomem(rebuild, error);
	blx__buf_finish(&keys);
	return rv;
}

/* The replica may be the last one of its group. Of a damaged one, this keeps what a recovery would
 * take. A full or failing disk is a reason for a rebuild, so a failure does not stop it. */
static void set_aside(const struct rebuild *rebuild, unsigned group)
{
	struct blx__salvage replica = {0};
	blx_error why = rebuild->old_error;
	int rv =
		why.code != 0 ? why.code : blx__salvage_group(&rebuild->old, group, &replica, &why);

	if (rv == 0 && replica.image != NULL) {
		rv = blx__set_aside_write(
			rebuild->env->files, rebuild->dir, group, replica.image, &why);
	}
	blx__salvage_finish(&replica);
	if (rv != 0) {
		blx__log(BLX__LOG_WARN, "rebuild",
			"the replica of group %u is emptied without a copy, so rebuild no other "
			"member until this one has refilled it: %s",
			group, why.message);
	}
}

static int remove_snapshots(const struct rebuild *rebuild, unsigned group, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = blx__snapshot_dir_path(rebuild->dir, group);
	struct blx__snapshot_dir list = {0};
	size_t i;
	int rv = dir != NULL ? blx__snapshot_dir_list(rebuild->env->files, dir, &list, error)
			     : fail_nomem(rebuild, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	for (i = 0; rv == 0 && i < list.count; i++) {
		rv = blx__private_remove(rebuild->env->files, dir, list.entries[i].name, error);
	}
	blx__snapshot_dir_finish(&list);
	return rv;
}

static int empty_state(struct rebuild *rebuild, unsigned group, const struct blx__wal_state *state,
	blx_error *error)
{
	struct blx__io_floor last = blx__emptied_last(state);
	struct blx__io_snapshot_meta meta = {0};
	int rv = 0;

	if (state->has_snapshot && blx__io_snapshot_meta_get(state->snapshot_meta,
					   state->snapshot_meta_len, &meta) != 0) {
		return blx__error_set(error, BLX_ECORRUPT,
			"rebuild %.120s: cannot read the log's record of the snapshot of group %u; "
			"remove this member, and let it join with an empty directory",
			rebuild->dir, group);
	}
	/* Below its floor, a replica has only a part of an earlier rebuild, and an old
	 * configuration. */
	if (last.index != 0 && !blx__io_floor_is_above(meta.floor, last.term, last.index)) {
		bool is_committed = read_members(rebuild, state, &meta);
		uint64_t other = other_of_two(rebuild);
		bool may_have_led = state->vote == rebuild->identity.id;

		if (!has_other_voter(rebuild)) {
			return group == BLX__SYSTEM_GROUP ? fail_sole_voter(rebuild, error) : 0;
		}
		/* Until the configuration of two is committed, the other voter may lack entries
		 * that were committed without it. A member that has diverged cannot follow the
		 * advice. */
		if (other != 0 && !is_committed && may_have_led && rebuild->is_forced &&
			group == BLX__SYSTEM_GROUP) {
			return fail_changing(rebuild, error);
		}
		meta.floor = last;
		meta.floor.other_voter = is_committed ? other : 0;
		rv = group == BLX__SYSTEM_GROUP ? keep_keys(rebuild, error) : 0;
		if (rv == 0) {
			set_aside(rebuild, group); /* last, for it may use up the space */
		}
	}
	if (rv == 0 && last.index != 0) {
		rv = blx__emptied_write(rebuild->wal, group, meta.floor, error);
	}
	return rv != 0 ? rv : remove_snapshots(rebuild, group, error);
}

static int empty_group(struct rebuild *rebuild, unsigned group, blx_error *error)
{
	struct blx__wal_state state;
	int rv;

	if (blx__wal_state_take(rebuild->wal, group, &state) != 0) {
		return fail_nomem(rebuild, error);
	}
	rv = empty_state(rebuild, group, &state, error);
	blx__wal_state_finish(&state);
	return rv;
}

static int rebuild_locked(struct rebuild *rebuild, blx_error *error)
{
	const struct blx__files *files = rebuild->env->files;
	struct blx__divergence_file file = {.has_all_groups = true};
	int rv = rebuild->is_forced ? 0 : blx__divergence_read(files, rebuild->dir, &file, error);
	unsigned i;

	if (rv == BLX_ENOENT) {
		return blx__error_set(error, BLX_ECONFLICT,
			"rebuild %.120s: its replicas have not diverged; --force empties them "
			"anyway",
			rebuild->dir);
	}
	rv = rv != 0 ? rv : open_wal(rebuild, error);
	blx_error_init(&rebuild->old_error);
	if (rv == 0) {
		(void)blx__salvage_open_locked(rebuild->env, rebuild->dir, &rebuild->identity,
			&rebuild->old, &rebuild->old_error);
	}
	for (i = 0; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		if (file.has_all_groups || file.group == i) {
			rv = empty_group(rebuild, i, error);
		}
	}
	blx__salvage_close(&rebuild->old);
	blx__wal_close_sync(rebuild->wal);
	return rv != 0 ? rv : blx__private_remove(files, rebuild->dir, BLX__DIVERGED_FILE, error);
}

int blx__rebuild(struct blx__env *env, const char *dir, bool is_forced, blx_error *error)
{
	BLX__CLEANUP_FREE struct rebuild *rebuild = blx__calloc(1, sizeof *rebuild);
	struct blx__file *lock = NULL;
	int rv;

	if (rebuild == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "rebuild %s: out of memory", dir);
	}
	rebuild->env = env;
	rebuild->dir = dir;
	rebuild->is_forced = is_forced;
	blx__raft_heap_set();
	rv = blx__identity_read(env->files, dir, &rebuild->identity, error);
	rv = rv != 0 ? rv : blx__identity_lock(env->files, dir, &lock, error);
	if (rv != 0) {
		return rv;
	}
	rv = rebuild_locked(rebuild, error);
	env->files->ops->close(lock);
	return rv;
}

int blx__rebuild_check_version(struct blx__env *env, const char *dir, blx_error *error)
{
	struct blx__salvage system = {0};
	struct blx__salvage_dir opened;
	int64_t version = BLX__FORMAT_DIGESTS;
	int rv;

	blx__raft_heap_set();
	rv = blx__salvage_open(env, dir, &opened, error);
	if (rv == 0) {
		rv = opened.lacks_identity
			     ? 0
			     : blx__salvage_group(&opened, BLX__SYSTEM_GROUP, &system, error);
		blx__salvage_close(&opened);
	}
	if (system.image != NULL && system.upto_index >= system.reached.index) {
		version = blx__setting_of(blx__image_tree(system.image), BLX__SETTING_VERSION);
	}
	blx__salvage_finish(&system);
	if (version >= BLX__FORMAT_DIGESTS) {
		return rv == BLX_ECORRUPT || rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	return blx__error_set(error, BLX_EVERSION,
		"rebuild %.100s: this needs cluster version %d, and the member has seen only %d; "
		"remove it from the cluster instead, and let it join with an empty directory",
		dir, BLX__FORMAT_DIGESTS, (int)version);
}
