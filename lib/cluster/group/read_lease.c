/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/read_lease.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* An empty file in the data directory of a member that may have promised. */
#define MARK "lease-reads"

void blx__read_lease_init(struct blx__read_lease *lease, struct blx__group *group)
{
	*lease = (struct blx__read_lease){.group = group};
}

/* ---- voters: promises ------------------------------------------------------------ */

uint32_t blx__read_lease_promise_ms(const struct blx__read_lease *lease)
{
	const struct blx__group *group = lease->group;

	if (!group->info.opts.lease_reads || lease->barred_term == blx__group_term(group)) {
		return 0;
	}
	return blx__raft_election_timeout_ms(group->info.raft);
}

bool blx__read_lease_promise(struct blx__read_lease *lease, uint32_t promise_ms)
{
	struct blx__group *group = lease->group;

	/* After a restart the member keeps quiet for its own election timeout only, so it
	 * must not promise more than that. */
	if (!group->info.opts.lease_reads || promise_ms == 0 ||
		promise_ms > blx__raft_election_timeout_ms(group->info.raft)) {
		return false;
	}
	blx__guard_be_silent(group->guard, promise_ms);
	return true;
}

/* ---- the leader's lease ---------------------------------------------------------- */

static void let_go(struct blx__read_lease *lease)
{
	lease->waiting = false;
	atomic_store(&lease->until_ns, 0);
}

static bool is_of_now(const struct blx__read_lease *lease)
{
	const struct blx__group *group = lease->group;

	return blx__group_is_leader(group) && !blx__group_is_ending(group) &&
	       blx__group_term(group) == lease->round.term &&
	       lease->barred_term != lease->round.term &&
	       blx__raft_conf_index(group->info.raft) == lease->round.conf_index;
}

void blx__read_lease_take(struct blx__read_lease *lease, const struct blx__read_round *round)
{
	PRE(lease->group->info.opts.lease_reads); /* or a restart would not keep quiet */

	lease->round = *round;
	if (!is_of_now(lease)) {
		let_go(lease);
		return;
	}
	lease->waiting = true;
	lease->group->counters.read_leases++;
	blx__read_lease_applied(lease, blx__raft_applied(lease->group->info.raft));
}

void blx__read_lease_applied(struct blx__read_lease *lease, uint64_t applied)
{
	if (!lease->waiting || lease->round.index > applied) {
		return;
	}
	lease->waiting = false;
	if (is_of_now(lease)) {
		atomic_store(&lease->until_ns,
			lease->round.noted_ns + blx__read_lease_ns(lease->round.promise_ms));
	}
}

void blx__read_lease_on_change(struct blx__read_lease *lease)
{
	if (!is_of_now(lease)) {
		let_go(lease);
	}
}

void blx__read_lease_bar(struct blx__read_lease *lease)
{
	lease->barred_term = blx__group_term(lease->group);
	let_go(lease);
}

void blx__read_lease_end(struct blx__read_lease *lease)
{
	let_go(lease);
}

bool blx__read_lease_holds(struct blx__read_lease *lease)
{
	return blx__group_now_ns(lease->group) < atomic_load(&lease->until_ns);
}

/* ---- the mark of earlier promises ------------------------------------------------ */

static void look_for_mark(const char *name, void *data)
{
	bool *found = data;

	*found = *found || strcmp(name, MARK) == 0;
}

static int mark_set(const struct blx__files *files, const char *path, blx_error *error)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path, BLX__OPEN_WRITE | BLX__OPEN_CREATE, &file, error);

	if (rv != 0) {
		return rv;
	}
	rv = files->ops->sync(file, error);
	files->ops->close(file);
	return rv;
}

int blx__read_lease_open(const struct blx__files *files, const char *data_dir, bool in_use,
	bool *ret_quiet, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(data_dir, "/", MARK);
	bool found = false;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", data_dir);
	}
	rv = files->ops->list(files, data_dir, look_for_mark, &found, error);
	*ret_quiet = found;
	if (rv != 0 || found == in_use) {
		return rv;
	}
	rv = in_use ? mark_set(files, path, error) : files->ops->remove(files, path, error);
	return rv != 0 ? rv : files->ops->sync_dir(files, data_dir, error);
}
