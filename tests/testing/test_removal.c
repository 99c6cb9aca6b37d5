/* SPDX-License-Identifier: Apache-2.0 */
/* A removal of a member leaves the cluster and each shard group a majority. */
#include "rig.h"

#include <stdio.h>
#include <string.h>

enum { MEMBERS = 5, PAUSE_MS = 3 * RIG_ELECTION_MS };

static int remove_member(blx_client *client, uint32_t member)
{
	char name[16];

	(void)snprintf(name, sizeof name, "n%u", (unsigned)member);
	return blx_member_remove(client, name, 3000, &error);
}

static uint32_t take_member(unsigned *members)
{
	uint32_t member = (uint32_t)__builtin_ctz(*members);

	*members &= ~(1U << member);
	return member;
}

/* One voter is removed while it is silent, and then answers again, on the connection that it keeps
 * for a second. Another voter dies before the group has a new one.
 * lead_ms: from the request of the first removal to the end of the silence. */
static void remove_two_voters(uint32_t lead_ms)
{
	blx_shard_location location;
	blx_client *client;
	uint64_t resumes_ms;
	unsigned voters;
	uint32_t leader;
	uint32_t silent;
	uint32_t dead;

	rig_begin(MEMBERS, rig_first_seed());
	rig_shard(rig_open(1), 1, 4);
	location = rig_locate(rig_open(1), "/a/k");
	leader = (uint32_t)(location.leader[1] - '0');
	client = rig_open(leader);
	OK(blx_leader_transfer(client, location.leader, 0, &error));
	rig_sleep(5 * RIG_ELECTION_MS); /* the new leader gets the group's report */
	voters = rig_voters(client, 1) & ~(1U << leader);
	silent = take_member(&voters);
	dead = take_member(&voters);

	resumes_ms = rig_now_ms() + PAUSE_MS;
	OK(blx_testcluster_pause(cluster, silent, PAUSE_MS, &error));
	rig_sleep(PAUSE_MS - lead_ms); /* it counts as silent by then */
	OK(remove_member(client, silent));
	for (uint32_t i = 1; i <= MEMBERS; i++) {
		if (i != leader && i != silent && i != dead) {
			/* It cannot become a voter in time. */
			OK(blx_testcluster_disk_stall(cluster, i, 1500, &error));
		}
	}
	while (rig_now_ms() < resumes_ms + 10) {
		rig_sleep(1); /* until it is heard again */
	}
	OK(blx_testcluster_kill(cluster, dead, &error));
	rig_sleep(10);                     /* the leader notices */
	(void)remove_member(client, dead); /* may wait, or fail */

	OK(blx_testcluster_restart(cluster, dead, &error));
	rig_sleep(10000); /* the group replaces what it has lost */
	OK(rig_put(client, "/a/k", "v"));
	rig_end();
}

Test(removal, a_removed_member_that_still_answers_makes_no_majority)
{
	for (uint32_t lead_ms = 60; lead_ms <= 160; lead_ms += 20) {
		remove_two_voters(lead_ms);
	}
}

/* The leader has heard nobody since the request, and has no acknowledgement in its term. */
Test(removal, a_voter_that_had_no_time_to_answer_is_not_missing)
{
	for (uint32_t timeout_ms = 2; timeout_ms <= 32; timeout_ms *= 4) {
		blx_client *client;
		int rv;

		rig_begin(MEMBERS, rig_first_seed());
		client = rig_open(1);
		OK(blx_leader_transfer(client, "n2", 0, &error));
		OK(blx_leader_transfer(client, "n1", 0, &error));
		rig_sleep(RIG_ELECTION_MS / 20); /* between two heartbeats */
		rv = blx_member_remove(client, "n5", timeout_ms, &error);
		cr_assert(rv == 0 || rv == BLX_ETIMEOUT, "%s", error.message);
		rig_end();
	}
}

Test(removal, a_voter_that_stays_silent_is_missing)
{
	blx_client *client;

	rig_begin(3, rig_first_seed());
	client = rig_open(1);
	OK(blx_leader_transfer(client, "n1", 0, &error));
	OK(blx_testcluster_pause(cluster, 3, PAUSE_MS, &error));
	cr_assert_eq(blx_member_remove(client, "n2", 2 * RIG_ELECTION_MS, &error), BLX_ENOQUORUM,
		"%s", error.message);
	cr_assert_not_null(strstr(error.message, "n3 does not answer"), "%s", error.message);
	rig_end();
}
