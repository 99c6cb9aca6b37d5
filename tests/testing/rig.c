/* SPDX-License-Identifier: Apache-2.0 */
#include "rig.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

blx_error error = BLX_ERROR_INIT;
blx_testcluster *cluster;

uint64_t rig_first_seed(void)
{
	const char *text = getenv("BLX_SEED");

	return text != NULL ? strtoull(text, NULL, 0) : 1;
}

void rig_begin(uint32_t members, uint64_t seed)
{
	blx_testcluster_opts opts = {.size = sizeof opts,
		.members = members,
		.flags = BLX_TESTCLUSTER_VIRTUAL_TIME,
		.election_timeout_ms = RIG_ELECTION_MS,
		.seed = seed};

	OK(blx_testcluster_create(&opts, &cluster, &error));
}

void rig_end(void)
{
	blx_testcluster_free(cluster);
	cluster = NULL;
}

blx_client *rig_open(uint32_t member)
{
	blx_client *client = NULL;

	OK(blx_testcluster_client(cluster, member, NULL, &client, &error));
	return client;
}

uint32_t rig_leader(void)
{
	uint32_t member = 0;

	OK(blx_testcluster_leader(cluster, 30000, &member, &error));
	return member;
}

void rig_sleep(uint32_t ms)
{
	OK(blx_testcluster_sleep(cluster, ms, &error));
}

uint64_t rig_now_ms(void)
{
	uint64_t ms = 0;

	OK(blx_testcluster_now_ms(cluster, &ms, &error));
	return ms;
}

int rig_put(blx_client *client, const char *path, const char *value)
{
	return blx_put(client, path, value, strlen(value), NULL, NULL, &error);
}

void rig_shard(blx_client *client, uint32_t groups, uint32_t slots)
{
	blx_shard_opts opts = {.size = sizeof opts, .groups = groups};

	OK(blx_shard_add(client, "a", "/a", slots, &opts, &error));
	OK(blx_shard_wait(client, 60000, &error));
}

blx_shard_location rig_locate(blx_client *client, const char *path)
{
	blx_shard_location location = BLX_SHARD_LOCATION_INIT;

	OK(blx_shard_locate(client, path, NULL, &location, &error));
	return location;
}

void rig_path_in(blx_client *client, uint32_t group, const char *stem, char ret_path[RIG_PATH_SIZE])
{
	unsigned i = 0;

	do {
		cr_assert_lt(i, 1000, "group %u has no slot", group);
		(void)snprintf(ret_path, RIG_PATH_SIZE, "%s%u", stem, i++);
	} while (rig_locate(client, ret_path).group != group);
}

unsigned rig_voters(blx_client *client, uint32_t group)
{
	unsigned voters = 0;
	char *text = NULL;
	json_t *status;
	json_t *entry;
	json_t *name;
	size_t i;
	size_t j;

	OK(blx_shard_status(client, NULL, &text, &error));
	status = json_loads(text, 0, NULL);
	json_array_foreach(json_object_get(status, "groups"), i, entry)
	{
		if (json_integer_value(json_object_get(entry, "group")) == group) {
			json_array_foreach(json_object_get(entry, "voters"), j, name)
			{
				voters |= 1U << (json_string_value(name)[1] - '0');
			}
		}
	}
	json_decref(status);
	blx_free(text);
	cr_assert_neq(voters, 0);
	return voters;
}
