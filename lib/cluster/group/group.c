/* SPDX-License-Identifier: Apache-2.0 */
/* Creates a group: libraft behind the guard, over log, peers and machine. */
#include "cluster/group/group.h"

#include "cluster/raft/libraft.h"
#include "cluster/raft/text.h"
#include "core/base/assert.h"

/* The manifest itself is short, but a follower fetches the whole snapshot file before it
 * answers. */
#define INSTALL_TIMEOUT_MS 60000

/* This is how long a voter without a message of its leader votes for nobody, and after which a
 * leader without answers steps down. With three quarters, a leader that is cut off has stepped down
 * before the others elect the next one, which they do after a full election timeout. */
static unsigned raft_timeout_ms(const struct blx__group *group)
{
	return group->opts.election_timeout_ms * 3 / 4;
}

void blx__group_init(struct blx__group *group)
{
	PRE(group->ops != NULL && group->env != NULL && group->desk != NULL);
	PRE(group->identity != NULL);

	blx__proposals_init(&group->proposals, group);
	blx__reads_init(&group->reads, group);
	blx__read_lease_init(&group->read_lease, group);
	blx__changes_init(&group->changes, group);
	blx__joins_init(&group->joins, group);
	blx__disk_init(&group->disk, group);
	group->role = BLX__RAFT_STOPPED;
}

static bool on_guard_admit(void *data, unsigned n, size_t bytes, bool commands, bool frees)
{
	struct blx__group *group = data;
	enum blx__wal_tier tier = !commands ? BLX__WAL_TIER_RAFT
				  : frees   ? BLX__WAL_TIER_FREES
					    : BLX__WAL_TIER_ALL;

	return blx__disk_admit(&group->disk, n, bytes, tier) == 0;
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
		group->data_dir, what, blx__raft_text(status));
	blx__group_fail(group, &error);
}

/* Creates libraft's instance, and the guard between it and the group's raft_io. */
static int parts_create(struct blx__group *group)
{
	struct blx__guard_opts opts = {
		.patience_ms = group->opts.election_timeout_ms,
		.turn_ms = group->opts.heartbeat_ms,
		.vote_guard_ms = group->quiet_start ? raft_timeout_ms(group) : 0,
		.on_fail = on_guard_fail,
		.admit = on_guard_admit,
		.frees = blx__entry_frees,
		.data = group,
	};
	int rv;

	PRE(group->raft == NULL); /* opened once */

	rv = blx__raft_create(&group->raft);
	if (rv == 0) {
		rv = blx__io_create(group, &group->io);
	}
	if (rv == 0) {
		opts.raft = blx__raft_inner(group->raft);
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
		.id = group->identity->id,
		.name = group->identity->name,
		.address = group->identity->address,
		.election_timeout_ms = raft_timeout_ms(group),
		.heartbeat_ms = group->opts.heartbeat_ms,
		.install_timeout_ms = INSTALL_TIMEOUT_MS,
		.catch_up_timeout_ms = 5 * group->opts.election_timeout_ms,
	};
	int rv;

	PRE(group->known != NULL);
	PRE(group->wal != NULL);
	PRE(group->machine != NULL);

	rv = parts_create(group);
	if (rv != 0) {
		return blx__error_set(error, rv, "open %s: %s", group->data_dir, blx_strerror(rv));
	}
	blx__fsm_init(group, &fsm);
	opts.io = blx__guard_io(group->guard);
	rv = blx__raft_open(group->raft, &opts);
	if (rv != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: raft: %s", group->data_dir,
			blx__raft_text(rv));
	}
	group->raft_inited = true;
	return 0;
}

int blx__group_begin(struct blx__group *group, blx_error *error)
{
	const blx_error *why = blx__io_load_error(group->io);
	uint64_t began_ms = blx__mono_ms(group->env);
	int rv;

	PRE(group->raft_inited);
	PRE(group->peers != NULL); /* raft may send as soon as it has started */

	rv = blx__raft_start(group->raft);
	/* even the last block, reserved for a term, is in use */
	if (rv != 0 && why->code == BLX_ENOSPC) {
		return blx__error_set(error, BLX_ENOSPC, "%.500s, and start %s again", why->message,
			group->identity->name);
	}
	if (rv != 0 && why->code != 0) {
		blx__error_copy(error, why);
		return why->code;
	}
	if (rv != 0) {
		return blx__error_set(error, BLX_ECORRUPT, "start %s from %s: raft: %s",
			group->identity->name, group->data_dir, blx__raft_text(rv));
	}
	group->raft_started = true;
	group->catch_up_index = blx__raft_last(group->raft);
	blx__fsm_replay(group);
	group->leaderless_since_ns = blx__mono_ns(group->env);
	blx__guard_count_start(group->guard, blx__mono_ms(group->env) - began_ms);
	return 0;
}

void blx__group_finish(struct blx__group *group)
{
	PRE(!group->raft_started);
	PRE(group->releases == 0);
	PRE(group->own_writes == 0);

	blx__guard_destroy(group->guard);
	blx__io_destroy(group->io);
	blx__raft_destroy(group->raft);
	blx__proposals_finish(&group->proposals);
	blx__machine_destroy(group->machine);
}

/* The offer of a snapshot may have been lost with its connection, or its receiver may have
 * restarted. libraft would wait for the answer for INSTALL_TIMEOUT_MS. A leader that sleeps would
 * not learn that a rebuilt replica is empty. */
void blx__group_offer_again(struct blx__group *group, uint64_t id)
{
	if (blx__group_is_leader(group)) {
		blx__io_wake(group->io);
		blx__raft_offer_again(group->raft, id);
	}
}
