/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/access_commit.h"

#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/net/clients.h"
#include "cluster/shard/errand.h"
#include "core/base/format.h"

static void on_written(const struct blx__response *response, void *data, uint64_t retry_ns)
{
	struct blx__access_commit *commit = data;

	commit->is_writing = false;
	if (response->code != 0) {
		commit->is_due = true;
		commit->retry_ns = retry_ns;
	}
}

/* The start has applied only what is known to be committed. A sole voter needs nobody for the rest.
 */
static bool could_be_forgotten(struct blx__group *group)
{
	return blx__group_is_past_replay(group) &&
	       blx__group_version(group) >= BLX__FORMAT_COMMIT &&
	       (!blx__group_is_leader(group) || blx__members_voters(blx__group_members(group)) > 1);
}

void blx__access_commit_poll(
	struct blx__access_commit *commit, struct blx__group *group, struct blx__clients *clients)
{
	struct blx__errand_opts opts = {.owner = group, .cb = on_written, .data = commit};
	uint64_t now;

	commit->is_due = commit->is_due || (clients->written && could_be_forgotten(group));
	clients->written = false;
	if (!commit->is_due || commit->is_writing || !blx__group_has_leader(group)) {
		return;
	}
	now = blx__group_now_ns(group);
	if (now >= commit->retry_ns) {
		opts.tag = now + blx__group_timeout_ns(group);
		commit->is_writing = blx__errand_command(
			&opts, &(struct blx__ledger_command){.verb = BLX__VERB_NOTHING});
		commit->is_due = !commit->is_writing;
	}
}
