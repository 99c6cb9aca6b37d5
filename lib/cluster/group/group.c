/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and closes a group: libraft behind the guard, over log, peers and machine. */
#include "cluster/group/impl.h"

#include "cluster/group/version.h"
#include "cluster/raft/libraft.h"
#include "cluster/raft/text.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/machine/shard/catalog.h"

#include <string.h>

/* The manifest itself is short, but a follower fetches the whole snapshot file before it
 * answers. */
#define INSTALL_TIMEOUT_MS 60000

/* Election timeouts for a round in which a learner catches up. */
#define CATCH_UP_TIMEOUTS 5

/* This is how long a voter without a message of its leader votes for nobody, and after which a
 * leader without answers steps down. With three quarters, a leader that is cut off has stepped down
 * before the others elect the next one, which they do after a full election timeout. */
static unsigned raft_timeout_ms(const struct blx__group *group)
{
	return group->info.opts.election_timeout_ms * 3 / 4;
}

struct blx__group *blx__group_create(const struct blx__group_info *info)
{
	struct blx__group *group = blx__calloc(1, sizeof *group);

	PRE(info->ops != NULL && info->env != NULL && info->desk != NULL);
	PRE(info->identity != NULL);

	if (group == NULL) {
		return NULL;
	}
	group->info = *info;
	group->info.incarnation = blx__random_u64(info->env);

	blx__proposals_init(&group->proposals, group);
	blx__reads_init(&group->reads, group);
	blx__read_lease_init(&group->read_lease, group);
	blx__changes_init(&group->changes, group);
	blx__joins_init(&group->joins, group);
	blx__disk_init(&group->disk, group);
	blx__contact_init(group);
	blx__checkpoints_init(&group->checkpoints);
	group->role = BLX__RAFT_STOPPED;
	return group;
}

struct blx__group *blx__group_create_shard(struct blx__group *system, unsigned number,
	struct blx__desk *desk, struct blx__wal_state *stored, struct blx__io_floor floor,
	void *data)
{
	struct blx__group *group =
		blx__group_create(&(struct blx__group_info){.ops = system->info.ops,
			.data = data,
			.number = number,
			.system = system,
			.env = system->info.env,
			.desk = desk,
			.catalog = system->info.catalog,
			.identity = system->info.identity,
			.data_dir = system->info.data_dir,
			.opts = system->info.opts,
			.wal = system->info.wal});

	if (group != NULL) {
		group->info.opts.lease_reads =
			false; /* the clock of a group that sleeps stands still */
		group->stored = stored;
		group->floor = floor;
		group->known = system->known;
	}
	return group;
}

char *blx__group_snapshot_file(const struct blx__group *group, const char *name)
{
	return blx__io_snapshot_file(group->io, name);
}

static void on_wal_fatal(void *data, const blx_error *error)
{
	blx__group_fail(data, error);
}

/* The disk has no space for the log, or has space again. */
static void on_wal_space(void *data, const blx_error *error)
{
	struct blx__group *system = data;

	(void)error;
	if (blx__group_is_running(system)) {
		blx__disk_poll(&system->disk);
		blx__proposals_pump(&system->proposals);
	}
}

static int open_wal(struct blx__group *system, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = blx__strjoin(system->info.data_dir, "/", "wal");
	struct blx__wal_opts opts = {
		.env = system->info.env,
		.dir = dir,
		.segment_size = (size_t)system->info.opts.segment_bytes,
		.member_id = system->info.identity->id,
		.groups_max = BLX__GROUPS_MAX,
		.loaded_max = blx__disk_memory(&system->disk),
		.lazy_type = BLX__RAFT_ENTRY_COMMAND,
		.on_fatal = on_wal_fatal,
		.on_space = on_wal_space,
		.data = system,
	};

	if (dir == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "open %s: out of memory", system->info.data_dir);
	}
	memcpy(opts.cluster_id, system->info.identity->cluster_id, sizeof opts.cluster_id);
	return blx__wal_open(&opts, &system->info.wal, error);
}

int blx__group_open_log(struct blx__group *system, struct blx__known *known, blx_error *error)
{
	int rv = blx__read_lease_open(system->info.env->files, system->info.data_dir,
		system->info.opts.lease_reads, &system->quiet_start, error);

	system->known = known;
	rv = rv != 0 ? rv : blx__disk_plan(&system->disk, error);
	return rv != 0 ? rv : open_wal(system, error);
}

int blx__group_create_machine(struct blx__group *group)
{
	int rv = blx__machine_create(group->info.identity->cluster_id, &group->info.machine);

	if (rv == 0) {
		blx__machine_set_hash_key(group->info.machine, &group->info.env->hash_key);
		blx__machine_set_group(group->info.machine, group->info.number);
		blx__catalog_add(group->info.catalog, group->info.number, group->info.machine);
	}
	return rv;
}

static bool on_guard_admit(void *data, unsigned n, size_t bytes, bool commands, bool frees)
{
	struct blx__group *group = data;
	enum blx__wal_tier tier = !commands ? BLX__WAL_TIER_RAFT
				  : frees   ? BLX__WAL_TIER_FREES
					    : BLX__WAL_TIER_ALL;

	return blx__disk_admit(&group->disk, n, bytes, tier) == 0;
}

static unsigned on_guard_sync_ms(void *data)
{
	return blx__disk_election_sync_ms(data);
}

static void on_guard_fail(void *data, int status, const char *what)
{
	struct blx__group *group = data;
	blx_error error = BLX_ERROR_INIT;

	if (blx__guard_has_diverged(group->guard)) {
		blx__divergence_stop(group, BLX__DIVERGED_LOG, what);
		return;
	}
	(void)blx__error_set(&error, status == RAFT_NOSPACE ? BLX_ENOSPC : BLX_EIO, "%s: %s: %s",
		group->info.data_dir, what, blx__raft_text(status));
	blx__group_fail(group, &error);
}

/* Creates libraft's instance, and the guard between it and the group's raft_io. */
static int parts_create(struct blx__group *group)
{
	struct blx__guard_opts opts = {
		.shared = &blx__group_system(group)->monitor.guards,
		.patience_ms = group->info.opts.election_timeout_ms,
		.turn_ms = group->info.opts.heartbeat_ms,
		.vote_guard_ms = group->quiet_start ? raft_timeout_ms(group) : 0,
		.on_fail = on_guard_fail,
		.admit = on_guard_admit,
		.frees = blx__entry_frees,
		.sync_ms = on_guard_sync_ms,
		.data = group,
	};
	int rv;

	PRE(group->info.raft == NULL); /* opened once */

	rv = blx__raft_create(&group->info.raft);
	if (rv == 0) {
		rv = blx__io_create(group, &group->io);
	}
	if (rv == 0) {
		opts.raft = blx__raft_inner(group->info.raft);
		opts.inner = blx__io_raft(group->io);
		rv = blx__guard_create(&opts, &group->guard);
	}
	return rv;
}

int blx__group_open(struct blx__group *group, blx_error *error)
{
	struct raft_fsm fsm;
	struct blx__raft_opts opts = {
		.fsm = &fsm,
		.id = group->info.identity->id,
		.name = group->info.identity->name,
		.address = group->info.identity->address,
		.election_timeout_ms = raft_timeout_ms(group),
		.heartbeat_ms = group->info.opts.heartbeat_ms,
		.install_timeout_ms = INSTALL_TIMEOUT_MS,
		.catch_up_timeout_ms = CATCH_UP_TIMEOUTS * group->info.opts.election_timeout_ms,
	};
	int rv;

	PRE(group->known != NULL);
	PRE(group->info.wal != NULL);
	PRE(group->info.machine != NULL);

	group->info.peers = blx__group_system(group)->info.peers;
	rv = parts_create(group);
	if (rv != 0) {
		return blx__error_set(
			error, rv, "open %s: %s", group->info.data_dir, blx_strerror(rv));
	}
	blx__fsm_init(group, &fsm);
	opts.io = blx__guard_io(group->guard);
	rv = blx__raft_open(group->info.raft, &opts);
	if (rv != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: raft: %s", group->info.data_dir,
			blx__raft_text(rv));
	}
	group->raft_inited = true;
	return 0;
}

void blx__group_connect(struct blx__group *system, struct blx__peers *peers, const uint8_t *secret)
{
	PRE(system->info.peers == NULL);

	system->info.peers = peers;
	system->info.secret = secret;
}

int blx__group_begin(struct blx__group *group, blx_error *error)
{
	const blx_error *why = blx__io_load_error(group->io);
	uint64_t began_ms = blx__mono_ms(group->info.env);
	int rv;

	PRE(group->raft_inited);
	PRE(group->info.peers != NULL); /* raft may send as soon as it has started */

	rv = blx__raft_start(group->info.raft);
	/* A file system that copies on write can lack space even for a reserved block. */
	if (rv != 0 && why->code == BLX_ENOSPC) {
		return blx__error_set(error, BLX_ENOSPC, "%.500s, and start %s again", why->message,
			group->info.identity->name);
	}
	if (rv != 0 && why->code != 0) {
		blx__error_copy(error, why);
		return why->code;
	}
	if (rv != 0) {
		return blx__error_set(error, BLX_ECORRUPT, "start %s from %s: raft: %s",
			group->info.identity->name, group->info.data_dir, blx__raft_text(rv));
	}
	group->info.raft_started = true;
	group->catch_up_index = blx__raft_last(group->info.raft);
	blx__fsm_replay(group);
	group->info.leaderless_since_ns = blx__group_now_ns(group);
	blx__guard_count_start(group->guard, blx__mono_ms(group->info.env) - began_ms);
	return 0;
}

void blx__group_set_timeouts(struct blx__group *group, uint32_t election_ms, uint32_t heartbeat_ms)
{
	group->info.opts.election_timeout_ms = election_ms;
	group->info.opts.heartbeat_ms = heartbeat_ms;
	if (group->raft_inited && !group->info.closing) {
		blx__raft_set_timeouts(group->info.raft, raft_timeout_ms(group), heartbeat_ms,
			CATCH_UP_TIMEOUTS * election_ms);
		blx__guard_set_times(group->guard, election_ms, heartbeat_ms);
		blx__io_set_tick(group->io, heartbeat_ms);
	}
}

/* ---- the end ---------------------------------------------------------------------- */

static void resign(struct blx__group *group)
{
	blx__read_lease_end(&group->read_lease);
	atomic_store(&group->is_leader, false);
}

void blx__group_set_failed(struct blx__group *group)
{
	group->info.failed = true;
	resign(group);
}

void blx__group_refuse_writes(struct blx__group *system)
{
	PRE(!system->info.stopping);

	system->info.stopping = true;
}

void blx__group_refuse_all(struct blx__group *group)
{
	PRE(!group->info.closing);

	group->info.closing = true;
	resign(group);
}

void blx__group_stop(struct blx__group *group)
{
	PRE(group->info.closing);

	blx__guard_stop(group->guard);
}

void blx__group_cancel_snapshot(struct blx__group *group)
{
	blx__io_cancel(group->io);
}

unsigned blx__group_pending(const struct blx__group *group, unsigned kinds)
{
	bool writes = group->raft_inited && !group->raft_closed &&
		      (!blx__guard_drained(group->guard) || !blx__io_idle(group->io));

	return kinds & ((writes ? BLX__GROUP_WORK_DISK : 0U) |
			       (group->releases != 0 ? BLX__GROUP_WORK_RELEASES : 0U) |
			       (group->own_writes != 0 ? BLX__GROUP_WORK_REQUESTS : 0U) |
			       (blx__disk_idle(&group->disk) ? 0U : BLX__GROUP_WORK_SPACE) |
			       (group->calls != 0 ? BLX__GROUP_WORK_CALLS : 0U));
}

bool blx__group_was_opened(const struct blx__group *group)
{
	return group->raft_inited;
}

static void on_raft_closed(void *data)
{
	struct blx__group *group = data;

	group->raft_closed = true;
	group->info.raft_started = false;
	group->on_closed(group->closed_data);
}

/* Lets the next start apply all that this run has applied, so that local reads do not go back. */
static void note_commit(struct blx__group *group)
{
	uint64_t index = 0;

	if (group->info.raft_started && !group->info.failed &&
		!blx__group_system(group)->info.failed &&
		blx__group_version(group) >= BLX__FORMAT_COMMIT) {
		uint64_t stored = blx__raft_stored(group->info.raft);

		index = blx__raft_committed(group->info.raft);
		index = index > group->replayed ? index : group->replayed;
		index = index < stored ? index : stored;
	}
	blx__wal_note_commit(group->info.wal, group->info.number, index,
		index != 0 ? blx__guard_term_of(group->guard, index) : 0);
}

void blx__group_close(struct blx__group *group, void (*cb)(void *data), void *data)
{
	PRE(group->raft_inited && group->info.closing);

	group->on_closed = cb;
	group->closed_data = data;
	note_commit(group);
	blx__raft_close(group->info.raft, on_raft_closed, group);
}

static void on_wal_closed(void *data)
{
	struct blx__group *system = data;

	system->info.wal = NULL;
	system->on_closed(system->closed_data);
}

void blx__group_close_log(struct blx__group *system, void (*cb)(void *data), void *data)
{
	PRE(!system->raft_inited || system->raft_closed); /* it writes to the log */

	system->on_closed = cb;
	system->closed_data = data;
	blx__wal_close(system->info.wal, on_wal_closed, system);
}

void blx__group_finish(struct blx__group *group)
{
	PRE(!group->info.raft_started);
	PRE(group->releases == 0);
	PRE(group->own_writes == 0);

	blx__budget_finish(group);
	blx__checkpoints_finish(&group->checkpoints);
	blx__guard_destroy(group->guard);
	blx__io_destroy(group->io);
	blx__raft_destroy(group->info.raft);
	blx__proposals_finish(&group->proposals);
	blx__machine_destroy(group->info.machine);
	if (blx__group_is_system(group)) {
		blx__wal_close_sync(group->info.wal); /* open only if the member never began */
	}
}

void blx__group_destroy(struct blx__group *group)
{
	blx__free(group);
}

/* The offer of a snapshot may have been lost with its connection, or its receiver may have
 * restarted. libraft would wait for the answer for INSTALL_TIMEOUT_MS. A leader that sleeps would
 * not learn that a rebuilt replica is empty. */
void blx__group_offer_again(struct blx__group *group, uint64_t id)
{
	if (blx__group_is_leader(group)) {
		blx__io_wake(group->io);
		blx__raft_offer_again(group->info.raft, id);
	}
}
