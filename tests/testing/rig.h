/* SPDX-License-Identifier: Apache-2.0 */
/* A test cluster in virtual time, with shards on request. */
#ifndef TESTS_TESTING_RIG_H
#define TESTS_TESTING_RIG_H

#include "support/test.h"

#include <blixard/blixard.h>
#include <blixard/testcluster.h>

#define RIG_ELECTION_MS 200
#define RIG_PATH_SIZE   32

#define OK(call)        cr_assert_eq((call), 0, "%s", error.message)

extern blx_error error;
extern blx_testcluster *cluster;

/* Returns BLX_SEED, or 1. A test with several schedules counts up from it. */
uint64_t rig_first_seed(void);

void rig_begin(uint32_t members, uint64_t seed);
void rig_end(void);

blx_client *rig_open(uint32_t member);
uint32_t rig_leader(void);

/* Advances the virtual clock, while the cluster runs. It takes no wall time, and the speed of the
 * machine has no effect. So a call needs a reason only where its number matters. */
void rig_sleep(uint32_t ms);
uint64_t rig_now_ms(void);
int rig_put(blx_client *client, const char *path, const char *value);

/* Adds the rule "a" for "/a", and waits for its groups. */
void rig_shard(blx_client *client, uint32_t groups, uint32_t slots);
blx_shard_location rig_locate(blx_client *client, const char *path);

/* Finds a path in the group that begins with the stem. */
void rig_path_in(
	blx_client *client, uint32_t group, const char *stem, char ret_path[RIG_PATH_SIZE]);

/* Returns a bit for each voter of the group, at the number of its member. */
unsigned rig_voters(blx_client *client, uint32_t group);

#endif
