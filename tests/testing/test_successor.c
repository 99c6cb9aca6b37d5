/* SPDX-License-Identifier: Apache-2.0 */
/* A leader that stops leaves a leader behind. */
#include "rig.h"

#include <stdbool.h>
#include <string.h>

static bool leads(uint32_t member)
{
	char *json = NULL;
	bool is_leader;

	OK(blx_status(rig_open(member), 0, &json, &error));
	is_leader = strstr(json, "\"state\":\"leader\"") != NULL;
	blx_free(json);
	return is_leader;
}

Test(successor, gets_the_vote_of_a_stopping_leader_with_a_slow_disk)
{
	for (uint64_t seed = rig_first_seed(); seed < rig_first_seed() + 8; seed++) {
		rig_begin(3, seed);
		OK(blx_leader_transfer(rig_open(1), "n1", 0, &error));
		/* Wait until all have stored the first entry of its term. */
		rig_sleep(2 * RIG_ELECTION_MS);
		cr_assert(leads(1));
		/* Now only the vote of n1 can elect a successor. */
		OK(blx_testcluster_cut(cluster, 2, 3, &error));
		OK(blx_testcluster_disk_stall(cluster, 1, RIG_ELECTION_MS / 4, &error));
		OK(blx_testcluster_stop(cluster, 1, &error));
		rig_sleep(10); /* a vote that was sent arrives */
		cr_assert(leads(2) || leads(3), "seed %llu", (unsigned long long)seed);
		rig_end();
	}
}
