/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a member may leave depends on the links among the others, and not on its own. */
#include "rig.h"

#include "client/kit/leave.h"

#include <string.h>

/* n1 leads. Returns a handle of n3. */
static blx_client *begin(void)
{
	rig_begin(3, rig_first_seed());
	OK(blx_leader_transfer(rig_open(1), "n1", 0, &error));
	return rig_open(3);
}

Test(leave, a_member_that_reaches_only_the_leader_leaves)
{
	blx_client *client = begin();

	OK(blx_testcluster_cut(cluster, 2, 3, &error));
	rig_sleep(30000); /* both ends close the connection */
	OK(blx__leave(client, NULL, NULL, &error));
	OK(rig_put(rig_open(2), "/k", "v"));
	rig_end();
}

Test(leave, a_leader_that_reaches_only_one_voter_leaves)
{
	(void)begin();
	OK(blx_testcluster_cut(cluster, 1, 3, &error));
	rig_sleep(30000); /* both ends close the connection */
	OK(blx__leave(rig_open(1), NULL, NULL, &error));
	OK(rig_put(rig_open(3), "/k", "v"));
	rig_end();
}

Test(leave, a_leader_that_reaches_only_one_voter_is_removed)
{
	(void)begin();
	OK(blx_testcluster_cut(cluster, 1, 3, &error));
	rig_sleep(30000); /* both ends close the connection */
	OK(blx_member_remove(rig_open(2), "n1", 0, &error));
	OK(rig_put(rig_open(3), "/k", "v"));
	rig_end();
}

Test(leave, a_member_stays_if_the_others_lack_their_link)
{
	blx_client *client = begin();

	OK(blx_testcluster_cut(cluster, 1, 2, &error));
	rig_sleep(30000); /* both ends close the connection */
	cr_assert_eq(blx__leave(client, NULL, NULL, &error), BLX_ENOQUORUM, "%s", error.message);
	cr_assert_not_null(strstr(error.message, "without n3, no voter"), "%s", error.message);
	rig_end();
}

Test(leave, a_member_stays_if_the_leader_lacks_the_other_voter_too)
{
	blx_client *client = begin();

	OK(blx_testcluster_kill(cluster, 2, &error));
	rig_sleep(2 * RIG_ELECTION_MS);
	cr_assert_eq(blx__leave(client, NULL, NULL, &error), BLX_ENOQUORUM, "%s", error.message);
	cr_assert_not_null(
		strstr(error.message, "no voter reaches 2 of the 2"), "%s", error.message);
	rig_end();
}
