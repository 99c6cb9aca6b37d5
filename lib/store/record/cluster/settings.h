/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings of a cluster that members act on: values below /:config. A single table has
 * the name, the allowed values and the default of each. Pure.
 */
#ifndef BLX_RECORD_SETTINGS_H
#define BLX_RECORD_SETTINGS_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum blx__setting {
	BLX__SETTING_DEGRADED_AFTER = 0,  /* health.degraded_after */
	BLX__SETTING_FAILED_AFTER = 1,    /* health.failed_after */
	BLX__SETTING_QUOTA_BYTES = 2,     /* quota.bytes; 0: no limit */
	BLX__SETTING_QUOTA_KEYS = 3,      /* quota.keys; 0: no limit */
	BLX__SETTING_HOST_LEASE = 4,      /* host.lease */
	BLX__SETTING_FENCE_MARGIN = 5,    /* fence.margin */
	BLX__SETTING_DRAIN_PARALLEL = 6,  /* drain.parallel */
	BLX__SETTING_VERSION = 7,         /* version; only members write it, group/version.h */
	BLX__SETTING_ACL_ENABLED = 8,     /* acl.enabled; 1: access rules apply */
	BLX__SETTING_REPLICAS = 9,        /* groups.replicas */
	BLX__SETTING_REPAIR_AFTER = 10,   /* groups.repair_after; 0: never */
	BLX__SETTING_GROUP_LEARNERS = 11, /* groups.learners; 1: they hold replicas, too */
	BLX__SETTING_GROUP_BYTES = 12,    /* groups.quota_bytes; 0: no limit */
	BLX__SETTING_GROUP_KEYS = 13,     /* groups.quota_keys; 0: no limit */
	BLX__SETTING_STABLE_AFTER = 14,   /* leader.stable_after */
	BLX__SETTING_INSTALL_RATE = 15,   /* snapshot.install_rate; bytes a second; 0: no limit */
	BLX__SETTING_HISTORY_BYTES = 16,  /* history.bytes */
	BLX__SETTING_PILOT_VOTERS = 17,   /* autopilot.voters; 0: autopilot is off */
	BLX__SETTING_PILOT_FLOOR = 18,    /* autopilot.min_voters */
	BLX__SETTING_PILOT_STABLE = 19,   /* autopilot.stable_after */
	BLX__SETTING_PILOT_DEMOTE = 20,   /* autopilot.demote_after; 0: never */
	BLX__SETTING_PILOT_REMOVE = 21,   /* autopilot.remove_after; 0: never */
	BLX__SETTING_FAILOVER_TIME = 22,  /* failover.time; 0: none. See failover_times.h */
	BLX__SETTINGS = 23
};

/* What is stored of some settings. An invalid value counts as not set. */
struct blx__stored_settings {
	uint64_t value[BLX__SETTINGS];
	bool is_set[BLX__SETTINGS];
};

/* Key of /:config/version. */
#define BLX__SETTING_VERSION_KEY     ":config\0version"
#define BLX__SETTING_VERSION_KEY_LEN (sizeof BLX__SETTING_VERSION_KEY - 1)

/* Returns the name, such as "health.degraded_after"; NULL: no such setting. */
const char *blx__setting_name(int setting);

/* Returns the reserved prefix of the name, such as "quota."; NULL: it has none. */
const char *blx__setting_family(const char *name, size_t len);

/* Maximum length of a host lease. */
#define BLX__SETTING_LEASE_MAX_MS 60000

/* Parses a value: a decimal number, or a duration such as "5s", "500ms", "2m", or plain
 * milliseconds. Durations are returned in nanoseconds. Returns false if the value is invalid
 * or out of the setting's range. Ignores a newline at the end. For a setting of the first release,
 * a value out of range sets the nearest bound; nothing else is set on failure. */
bool blx__setting_parse(
	enum blx__setting setting, const void *text, size_t len, uint64_t *ret_value);

/* As blx__setting_parse(), but returns whether the value counts, as such a bound does. */
bool blx__setting_read(
	enum blx__setting setting, const void *text, size_t len, uint64_t *ret_value);

/* Returns false if the setting is absent from the tree, or invalid. */
bool blx__setting_find(
	const struct blx__tree *tree, enum blx__setting setting, uint64_t *ret_value);
/* Returns the value in the tree, or the default if it is absent or invalid. For the times that
 * follow failover.time, use failover_times.h. */
uint64_t blx__setting_of(const struct blx__tree *tree, enum blx__setting setting);
/* Returns the value that applies if the setting is absent. */
uint64_t blx__setting_default(enum blx__setting setting);

/* Returns the setting with this key; -1: none. */
int blx__setting_of_key(const uint8_t *key, size_t key_len);

/* Refuses invalid values of settings, and unknown names with a reserved prefix such as
 * "quota.": BLX_EINVAL, with the path. Other values below /:config may be anything. */
blx__put_check blx__setting_put_check;

/* Refuses valid values that members before version 4 would ignore: BLX_EVERSION. */
blx__put_check blx__setting_v3_check;

/* Returns whether this version knows a setting with this key. */
bool blx__setting_key_is(const uint8_t *key, size_t key_len);

#endif
