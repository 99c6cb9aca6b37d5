/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/settings.h"

#include "core/base/assert.h"
#include "core/base/groups.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/cluster/exempt.h"
#include "store/record/cluster/setting_row.h"
#include "store/record/cluster/zone.h"

#include <blixard/record.h>
#include <string.h>

#define CONFIG     ":config"
#define CONFIG_LEN (sizeof CONFIG - 1)

/* A day. Longer durations are mistakes. */
#define DURATION_MAX_NS (86400 * BLX__NS_PER_S)

/* More digits may not fit into 64 bits. */
#define DIGITS_MAX 19

#define NUMBER_MAX UINT64_C(9999999999999999999)

/* With less than two of the shortest election timeouts, a host would lose its lease at every
 * election. */
#define LEASE_MIN_NS  (40 * BLX__NS_PER_MS)
#define HEALTH_MIN_NS (10 * BLX__NS_PER_MS)
#define STABLE_MIN_NS (100 * BLX__NS_PER_MS)

/* Below that, the election timeout would be shorter than a sync of many disks. Above, the host
 * lease would exceed its maximum. */
#define FAILOVER_MIN_NS BLX__NS_PER_S
#define FAILOVER_MAX_NS (2 * BLX__SETTING_LEASE_MAX_MS * BLX__NS_PER_MS)

#define HISTORY_MAX     (UINT64_C(64) << 30)

/* A rate times the milliseconds of a tick must fit into 63 bits. */
#define RATE_MAX UINT64_C(1000000000000)

/* Maximum for migrations from a node at the same time. No host manages more services than
 * this. */
#define PARALLEL_MAX 1000

/* More voters only make commits slower. */
#define VOTERS_MAX 9

#define AT(field)  offsetof(blx_config, field)

static const struct blx__setting_row settings[BLX__SETTINGS] = {
	[BLX__SETTING_DEGRADED_AFTER] = {"health.degraded_after", true, HEALTH_MIN_NS,
		DURATION_MAX_NS, 5 * BLX__NS_PER_S,
		"a duration from 10ms to a day, like 5s, 500ms or 2m", AT(health_degraded_after_ms),
		"a member without contact for this long is Degraded"},
	[BLX__SETTING_FAILED_AFTER] = {"health.failed_after", true, HEALTH_MIN_NS, DURATION_MAX_NS,
		30 * BLX__NS_PER_S, "a duration from 10ms to a day, like 5s, 500ms or 2m",
		AT(health_failed_after_ms), "a member without contact for this long is Failed"},
	[BLX__SETTING_QUOTA_BYTES] = {"quota.bytes", false, 0, NUMBER_MAX, 0,
		"a decimal number; 0: no limit", AT(quota_bytes),
		"limit of the bytes of keys and values in the store; 0: no limit"},
	[BLX__SETTING_QUOTA_KEYS] = {"quota.keys", false, 0, NUMBER_MAX, 0,
		"a decimal number; 0: no limit", AT(quota_keys),
		"limit of the number of keys in the store; 0: no limit"},
	[BLX__SETTING_HOST_LEASE] = {"host.lease", true, LEASE_MIN_NS,
		BLX__SETTING_LEASE_MAX_MS *BLX__NS_PER_MS, 10 * BLX__NS_PER_S,
		"a duration from 40ms to 60s, like 5s, 500ms or 1m", AT(host_lease_ms),
		"a host that hears nothing from the leader for this long stops its exclusive "
		"services"},
	[BLX__SETTING_FENCE_MARGIN] = {"fence.margin", true, 0, DURATION_MAX_NS, BLX__NS_PER_S,
		"a duration of at most a day, like 5s, 500ms or 2m", AT(fence_margin_ms),
		"extra wait, after host.lease and the stop timeout, before another host starts "
		"them"},
	[BLX__SETTING_DRAIN_PARALLEL] = {"drain.parallel", false, 1, PARALLEL_MAX, 2,
		"a decimal number from 1 to 1000", AT(drain_parallel),
		"limit of simultaneous migrations away from a drained node"},
	[BLX__SETTING_VERSION] = {"version", false, 1, UINT32_MAX, 1, "a decimal number from 1",
		AT(version),
		"the newest format version that all members support; only members write it"},
	[BLX__SETTING_ACL_ENABLED] = {"acl.enabled", false, 0, 1, 0,
		"1, so that the rules below /:acl apply, or 0", AT(acl_enabled),
		"1: the access rules apply (\"blixard acl\"), also to those that no rule names"},
	[BLX__SETTING_REPLICAS] = {"groups.replicas", false, 1, BLX__REPLICAS_MAX, 3,
		"a decimal number from 1 to 7", AT(groups_replicas),
		"the number of voters of each group that holds shards"},
	[BLX__SETTING_REPAIR_AFTER] = {"groups.repair_after", true, 0, DURATION_MAX_NS, 0,
		"a duration of at most a day, like 30s or 10m; 0: never",
		AT(groups_repair_after_ms),
		"a member without contact for this long is replaced in its groups; 0: never"},
	[BLX__SETTING_GROUP_LEARNERS] = {"groups.learners", false, 0, 1, 0,
		"1, so that learners hold replicas of groups, or 0", AT(groups_learners),
		"1: learners of the cluster may be voters of groups, too"},
	[BLX__SETTING_GROUP_BYTES] = {"groups.quota_bytes", false, 0, NUMBER_MAX, 0,
		"a decimal number; 0: no limit", AT(groups_quota_bytes),
		"limit of the bytes of keys and values in each group; 0: no limit"},
	[BLX__SETTING_GROUP_KEYS] = {"groups.quota_keys", false, 0, NUMBER_MAX, 0,
		"a decimal number; 0: no limit", AT(groups_quota_keys),
		"limit of the number of keys in each group; 0: no limit"},
	[BLX__SETTING_STABLE_AFTER] = {"leader.stable_after", true, STABLE_MIN_NS, DURATION_MAX_NS,
		30 * BLX__NS_PER_S, "a duration from 100ms to a day, like 30s or 2m",
		AT(leader_stable_after_ms),
		"a zone of leader.prefer that has lost leadership must be healthy for this long"},
	[BLX__SETTING_INSTALL_RATE] = {"snapshot.install_rate", false, 0, RATE_MAX, 0,
		"a decimal number of bytes a second, up to 10^12; 0: no limit",
		AT(snapshot_install_rate),
		"limit of the bytes a second that a member sends of snapshots to learners; 0: "
		"none"},
	[BLX__SETTING_HISTORY_BYTES] = {"history.bytes", false, 0, HISTORY_MAX, 0,
		"a decimal number of bytes, up to 68719476736 (64 GiB); 0: automatic",
		AT(history_bytes),
		"memory of a member for the latest changes; 0: 16 MiB, or 256 MiB while paired"},
	[BLX__SETTING_PILOT_VOTERS] = {"autopilot.voters", false, 0, VOTERS_MAX, 0,
		"a decimal number from 1 to 9, or 0, which turns autopilot off",
		AT(autopilot_voters),
		"the leader promotes learners until there are this many voters; 0: autopilot is "
		"off"},
	[BLX__SETTING_PILOT_FLOOR] = {"autopilot.min_voters", false, 2, VOTERS_MAX, 3,
		"a decimal number from 2 to 9", AT(autopilot_min_voters),
		"autopilot never leaves fewer voters"},
	[BLX__SETTING_PILOT_STABLE] = {"autopilot.stable_after", true, STABLE_MIN_NS,
		DURATION_MAX_NS, 30 * BLX__NS_PER_S,
		"a duration from 100ms to a day, like 30s or 2m", AT(autopilot_stable_after_ms),
		"autopilot relies on a member that has kept up for this long"},
	[BLX__SETTING_PILOT_DEMOTE] = {"autopilot.demote_after", true, 0, DURATION_MAX_NS,
		600 * BLX__NS_PER_S, "a duration of at most a day, like 30s or 10m; 0: never",
		AT(autopilot_demote_after_ms),
		"autopilot demotes a voter without contact for this long; 0: never"},
	[BLX__SETTING_PILOT_REMOVE] = {"autopilot.remove_after", true, 0, DURATION_MAX_NS, 0,
		"a duration of at most a day, like 60m; 0: never", AT(autopilot_remove_after_ms),
		"autopilot removes a learner without contact for this long; 0: never"},
	[BLX__SETTING_FAILOVER_TIME] = {"failover.time", true, 0, FAILOVER_MAX_NS, 0,
		"a duration from 1s to 2m, like 3s; 0: none", AT(failover_time_ms),
		"services of a lost host start elsewhere after this long; other times follow it; "
		"0: none"},
};

/* Reserved prefixes. A mistyped setting is refused instead of being ignored silently. */
static const char *const families[] = {"health.", "quota.", "host.", "fence.", "drain.", "acl.",
	"groups.", "leader.", "snapshot.", "autopilot."};

const char *blx__setting_name(int setting)
{
	return setting >= 0 && setting < BLX__SETTINGS ? settings[setting].name : NULL;
}

const struct blx__setting_row *blx__setting_row(enum blx__setting setting)
{
	PRE((unsigned)setting < BLX__SETTINGS);

	return &settings[setting];
}

uint64_t blx__setting_default(enum blx__setting setting)
{
	PRE((unsigned)setting < BLX__SETTINGS);

	return settings[setting].otherwise;
}

/* ---- values --------------------------------------------------------------------- */

/* Parses the digits at the beginning. Returns their number; 0: none, or too many. */
static size_t parse_digits(const char *text, size_t len, uint64_t *ret_number)
{
	size_t i;

	*ret_number = 0;
	for (i = 0; i < len && text[i] >= '0' && text[i] <= '9'; i++) {
		if (i == DIGITS_MAX) {
			return 0;
		}
		*ret_number = *ret_number * 10 + (uint64_t)(text[i] - '0');
	}
	return i;
}

/* Returns the unit in nanoseconds; 0: no such unit. */
static uint64_t unit_of(const char *text, size_t len)
{
	if (len == 0 || (len == 2 && memcmp(text, "ms", 2) == 0)) {
		return BLX__NS_PER_MS;
	}
	if (len == 1 && text[0] == 's') {
		return BLX__NS_PER_S;
	}
	if (len == 1 && text[0] == 'h') {
		return 3600 * BLX__NS_PER_S;
	}
	return len == 1 && text[0] == 'm' ? 60 * BLX__NS_PER_S : 0;
}

bool blx__setting_parse(
	enum blx__setting setting, const void *value, size_t len, uint64_t *ret_value)
{
	const char *text = value;
	uint64_t number;
	uint64_t unit;
	size_t digits;

	PRE((unsigned)setting < BLX__SETTINGS);

	if (len > 0 && text[len - 1] == '\n') {
		len--; /* as written by echo */
	}
	digits = parse_digits(text, len, &number);
	if (digits == 0 || (!settings[setting].duration && digits != len)) {
		return false;
	}
	if (settings[setting].duration) {
		unit = unit_of(text + digits, len - digits);
		if (unit == 0 || number > DURATION_MAX_NS / unit) {
			return false;
		}
		number *= unit;
	}
	if (setting == BLX__SETTING_FAILOVER_TIME && number != 0 && number < FAILOVER_MIN_NS) {
		return false;
	}
	if (number < settings[setting].min || number > settings[setting].max) {
		/* The first release had these settings, and stored values beyond their bounds. */
		if (setting <= BLX__SETTING_DRAIN_PARALLEL) {
			*ret_value = number < settings[setting].min ? settings[setting].min
								    : settings[setting].max;
		}
		return false;
	}
	*ret_value = number;
	return true;
}

bool blx__setting_read(enum blx__setting setting, const void *text, size_t len, uint64_t *ret_value)
{
	uint64_t value = UINT64_MAX; /* beyond the range of each setting */

	(void)blx__setting_parse(setting, text, len, &value);
	if (value != UINT64_MAX) {
		*ret_value = value;
	}
	return value != UINT64_MAX;
}

/* ---- in a tree ------------------------------------------------------------------ */

bool blx__setting_find(const struct blx__tree *tree, enum blx__setting setting, uint64_t *ret_value)
{
	uint8_t key[64] = CONFIG; /* the rest is zero, so the separator is already there */
	size_t len = strlen(blx__setting_row(setting)->name);
	const struct blx__item *item;

	INVARIANT(CONFIG_LEN + 1 + len <= sizeof key);

	memcpy(key + CONFIG_LEN + 1, settings[setting].name, len);
	item = blx__tree_get(tree, key, CONFIG_LEN + 1 + len);
	return item != NULL && blx__setting_read(setting, blx__item_value(item),
				       blx__item_value_len(item), ret_value);
}

uint64_t blx__setting_of(const struct blx__tree *tree, enum blx__setting setting)
{
	uint64_t value = blx__setting_default(setting);

	(void)blx__setting_find(tree, setting, &value);
	POST(value >= settings[setting].min && value <= settings[setting].max);
	return value;
}

/* ---- in a transaction ----------------------------------------------------------- */

/* Returns the part of the key below /:config; NULL: the key is elsewhere. */
static const char *name_of_key(const uint8_t *key, size_t key_len, size_t *ret_len)
{
	if (key_len <= CONFIG_LEN + 1 || memcmp(key, CONFIG, CONFIG_LEN) != 0 ||
		key[CONFIG_LEN] != BLX__KEY_SEPARATOR) {
		return NULL;
	}
	*ret_len = key_len - CONFIG_LEN - 1;
	return (const char *)key + CONFIG_LEN + 1;
}

int blx__setting_of_key(const uint8_t *key, size_t key_len)
{
	size_t len;
	const char *name = name_of_key(key, key_len, &len);
	int i;

	for (i = 0; name != NULL && i < BLX__SETTINGS; i++) {
		if (len == strlen(settings[i].name) && memcmp(name, settings[i].name, len) == 0) {
			return i;
		}
	}
	return -1;
}

bool blx__setting_key_is(const uint8_t *key, size_t key_len)
{
	return blx__setting_of_key(key, key_len) >= 0;
}

const char *blx__setting_family(const char *name, size_t len)
{
	size_t i;

	for (i = 0; i < sizeof families / sizeof families[0]; i++) {
		if (len >= strlen(families[i]) &&
			memcmp(name, families[i], strlen(families[i])) == 0) {
			return families[i];
		}
	}
	return NULL;
}

int blx__setting_v3_check(const struct blx__txn_line *put, blx_error *error)
{
	int setting = blx__setting_of_key(put->key, put->key_len);

	if (setting < 0 || !settings[setting].duration || put->value_len == 0 ||
		memchr(put->value, 'h', put->value_len) == NULL) {
		return 0;
	}
	return blx__error_set(error, BLX_EVERSION,
		"/" CONFIG "/%s: some members are too old for the unit h; give minutes, or upgrade "
		"all members",
		settings[setting].name);
}

int blx__setting_put_check(const struct blx__txn_line *put, blx_error *error)
{
	size_t len = 0;
	const char *name = name_of_key(put->key, put->key_len, &len);
	int setting = blx__setting_of_key(put->key, put->key_len);
	uint64_t value;

	if (name == NULL) {
		return 0;
	}
	if (blx__preference_name_is(name, len)) {
		return blx__preference_check(put->value, put->value_len, error);
	}
	if (len == strlen(BLX__EXEMPT_NAME) && memcmp(name, BLX__EXEMPT_NAME, len) == 0) {
		return blx__exempt_check(put->value, put->value_len, error);
	}
	if (setting < 0 && blx__setting_family(name, len) != NULL) {
		char path[BLX__PATH_TEXT_SIZE];

		(void)blx__path_format(put->key, put->key_len, path);
		return blx__error_set(error, BLX_EINVAL,
			"%.80s: there is no such setting, and names with \"%s\" are reserved; "
			"see \"blixard config ls\"",
			path, blx__setting_family(name, len));
	}
	if (setting < 0 || blx__setting_parse((enum blx__setting)setting, put->value,
				   put->value_len, &value)) {
		return 0;
	}
	return blx__error_set(error, BLX_EINVAL, "/" CONFIG "/%s: must be %s",
		settings[setting].name, settings[setting].must_be);
}
