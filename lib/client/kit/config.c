/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's settings, as members use them. */
#include "client/api/read.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/exempt.h"
#include "store/record/settings.h"
#include "store/record/zone.h"

#include <blixard/record.h>
#include <blixard/store.h>
#include <stdio.h>
#include <string.h>

#define DIRECTORY "/:config"

/* Space for the name of a setting. */
#define NAME_SIZE 64

void blx_config_init(blx_config *config)
{
	if (config != NULL) {
		*config = (blx_config)BLX_CONFIG_INIT;
	}
}

/* Reads each setting by its path. A list of the directory would omit settings that the client may
 * not read, and they would look like defaults. */
static int read_all(
	blx_client *client, const blx_read_opts *opts, blx_list **ret_list, blx_error *error)
{
	char texts[BLX__SETTINGS][sizeof DIRECTORY + NAME_SIZE];
	const char *paths[BLX__SETTINGS];
	int rv;
	int k;

	for (k = 0; k < BLX__SETTINGS; k++) {
		int len = snprintf(texts[k], sizeof texts[k], DIRECTORY "/%s",
			blx__setting_name((enum blx__setting)k));

		INVARIANT((size_t)len < sizeof texts[k]);
		paths[k] = texts[k];
	}
	rv = blx_get_many(client, paths, BLX__SETTINGS, opts, ret_list, error);
	return rv != BLX_EPERM
		       ? rv
		       : blx__error_set(error, rv,
				 "config: this client has no right to \"read\" all settings, "
				 "which are at " DIRECTORY "/*");
}

/* Takes the values from the list, which has an entry for each setting. */
static void take(const blx_list *list, uint64_t values[BLX__SETTINGS])
{
	blx_list_entry entry = {.size = sizeof entry};
	int k;

	for (k = 0; k < BLX__SETTINGS; k++) {
		values[k] = blx__setting_default((enum blx__setting)k);
		if (blx_list_at(list, (size_t)k, &entry) == 0 && entry.has_value) {
			(void)blx__setting_parse(
				(enum blx__setting)k, entry.value, entry.value_len, &values[k]);
		}
	}
}

int blx_config_get(blx_client *client, const blx_read_opts *user_opts, blx_config *ret_config,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_read_opts opts;
	uint64_t values[BLX__SETTINGS];
	blx_config config;
	blx_list *list = NULL;
	int rv;

	if (ret_config == NULL) {
		return blx__error_set(error, BLX_EINVAL, "config: ret_config must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_config, BLX_CONFIG_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = read_all(client, &opts, &list, error);
	if (rv != 0) {
		return rv;
	}
	take(list, values);
	blx_list_free(list);
	config = (blx_config){.size = sizeof config,
		.health_degraded_after_ms = values[BLX__SETTING_DEGRADED_AFTER] / BLX__NS_PER_MS,
		.health_failed_after_ms = values[BLX__SETTING_FAILED_AFTER] / BLX__NS_PER_MS,
		.quota_bytes = values[BLX__SETTING_QUOTA_BYTES],
		.quota_keys = values[BLX__SETTING_QUOTA_KEYS],
		.host_lease_ms = values[BLX__SETTING_HOST_LEASE] / BLX__NS_PER_MS,
		.fence_margin_ms = values[BLX__SETTING_FENCE_MARGIN] / BLX__NS_PER_MS,
		.drain_parallel = values[BLX__SETTING_DRAIN_PARALLEL],
		.version = values[BLX__SETTING_VERSION],
		.acl_enabled = values[BLX__SETTING_ACL_ENABLED],
		.groups_replicas = values[BLX__SETTING_REPLICAS],
		.groups_repair_after_ms = values[BLX__SETTING_REPAIR_AFTER] / BLX__NS_PER_MS,
		.groups_learners = values[BLX__SETTING_GROUP_LEARNERS],
		.groups_quota_bytes = values[BLX__SETTING_GROUP_BYTES],
		.groups_quota_keys = values[BLX__SETTING_GROUP_KEYS],
		.leader_stable_after_ms = values[BLX__SETTING_STABLE_AFTER] / BLX__NS_PER_MS,
		.snapshot_install_rate = values[BLX__SETTING_INSTALL_RATE],
		.history_bytes = values[BLX__SETTING_HISTORY_BYTES],
		.autopilot_voters = values[BLX__SETTING_PILOT_VOTERS],
		.autopilot_min_voters = values[BLX__SETTING_PILOT_FLOOR],
		.autopilot_stable_after_ms = values[BLX__SETTING_PILOT_STABLE] / BLX__NS_PER_MS,
		.autopilot_demote_after_ms = values[BLX__SETTING_PILOT_DEMOTE] / BLX__NS_PER_MS,
		.autopilot_remove_after_ms = values[BLX__SETTING_PILOT_REMOVE] / BLX__NS_PER_MS};
	BLX__OUT(ret_config, &config);
	return blx__error_leave(0, error);
}

int blx_config_set(blx_client *client, const char *name, const char *value, uint32_t timeout_ms,
	uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int known = 0;

	while (known < BLX__SETTINGS && name != NULL &&
		strcmp(name, blx__setting_name(known)) != 0) {
		known++;
	}
	if (name == NULL || (known == BLX__SETTINGS && strcmp(name, BLX__EXEMPT_NAME) != 0 &&
				    !blx__preference_name_is(name, strlen(name)))) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"config: \"%.80s\" is not a setting of the cluster",
			name != NULL ? name : "(null)");
	}
	(void)snprintf(path, sizeof path, DIRECTORY "/%s", name);
	opts.timeout_ms = timeout_ms;
	return value != NULL
		       ? blx_put(client, path, value, strlen(value), &opts, ret_revision, error)
		       : blx_delete(client, path, &opts, ret_revision, error);
}
