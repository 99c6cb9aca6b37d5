/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a member's replica of a sharded service's group is outdated. A list has only the age of
 * its oldest group, which must not put the other groups in doubt. Public calls only, because the
 * command and libblixard-ops use it too.
 */
#ifndef BLX_KIT_GROUP_AGE_H
#define BLX_KIT_GROUP_AGE_H

#include <blixard/service.h>
#include <blixard/store.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* A read with a greater age is a reason to ask blx_staleness_get(). That includes linearizable
 * reads, which a leader confirms even if it cannot commit. */
#define BLX__AGE_SUSPECT_MS 1000

/* Returns the age at which a replica is outdated, if the status says that one of a group with
 * services is. 0: no service needs a check. status may be NULL. */
static inline uint64_t blx__group_age_limit_ms(const json_t *status)
{
	const json_t *shards = json_object_get(status, "shards");

	return json_integer_value(json_object_get(shards, "outdated")) > 0
		       ? (uint64_t)json_integer_value(json_object_get(shards, "outdated_after_ms"))
		       : 0;
}

/* Returns 0 if the replica that has this service is within the limit, BLX_ETIMEOUT if it is older,
 * and the code of the read if that has not told the age. */
static inline int blx__group_age_check(
	blx_client *client, const blx_read_opts *opts, const char *service, uint64_t limit_ms)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	char path[BLX_NAME_SIZE + 32];
	blx_value *value = NULL;
	int rv;

	if (limit_ms == 0) {
		return 0;
	}
	(void)snprintf(path, sizeof path, "/:services/%s", service);
	rv = blx_get(client, path, opts, &value, &info, NULL);
	blx_value_free(value);
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_EPERM) {
		return rv;
	}
	return info.age_ms <= limit_ms ? 0 : BLX_ETIMEOUT;
}

#endif
