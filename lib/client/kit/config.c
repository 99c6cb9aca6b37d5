/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's settings, as members use them. */
#include "client/api/read.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/cluster/exempt.h"
#include "store/record/cluster/failover_times.h"
#include "store/record/cluster/setting_row.h"
#include "store/record/cluster/zone.h"

#include <blixard/parse.h>
#include <blixard/setting.h>
#include <blixard/store.h>
#include <stdio.h>
#include <string.h>

#define DIRECTORY "/:config"

/* Space for the name of a setting. */
#define NAME_SIZE 64

void(blx_config_init)(blx_config *config)
{
	blx__opts_init_first(config, offsetof(blx_config, failover_time_ms));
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

/* Programs get durations in milliseconds. */
static uint64_t public_number(const struct blx__setting_row *row, uint64_t number)
{
	return row->duration ? number / BLX__NS_PER_MS : number;
}

/* Takes the values from the list, which has an entry for each setting. */
static void take(const blx_list *list, blx_config *config)
{
	blx_list_entry entry = {.size = sizeof entry};
	struct blx__stored_settings stored;
	struct blx__failover_times times;

	for (enum blx__setting k = 0; k < BLX__SETTINGS; k++) {
		stored.value[k] = blx__setting_default(k);
		stored.is_set[k] =
			blx_list_at(list, (size_t)k, &entry) == 0 && entry.has_value &&
			blx__setting_read(k, entry.value, entry.value_len, &stored.value[k]);
	}
	times = blx__failover_times(&stored);
	for (enum blx__setting k = 0; k < BLX__SETTINGS; k++) {
		const struct blx__setting_row *row = blx__setting_row(k);
		const uint64_t *effective = blx__failover_time_for(&times, k);
		uint64_t value =
			public_number(row, effective != NULL ? *effective : stored.value[k]);

		memcpy((char *)config + row->config_at, &value, sizeof value);
	}
}

void blx_setting_init(blx_setting *setting)
{
	if (setting != NULL) {
		*setting = (blx_setting)BLX_SETTING_INIT;
	}
}

static blx_setting describe_row(const struct blx__setting_row *row, const blx_config *config)
{
	blx_setting setting = {.name = row->name,
		.description = row->description,
		.kind = row->duration ? BLX_SETTING_DURATION : BLX_SETTING_NUMBER,
		.min = public_number(row, row->min),
		.max = public_number(row, row->max),
		.default_value = public_number(row, row->otherwise),
		.value = public_number(row, row->otherwise)};

	/* The struct of an older program lacks the later settings. */
	if (config != NULL && row->config_at + sizeof setting.value <= config->size) {
		memcpy(&setting.value, (const char *)config + row->config_at, sizeof setting.value);
	}
	return setting;
}

int blx_setting_at(const blx_config *config, size_t i, blx_setting *ret_setting, blx_error *error)
{
	BLX__ENTER(error);

	static const blx_setting lists[] = {
		{0, "leader.prefer",
			"the zones or regions that are to have the leader, the best one first",
			BLX_SETTING_NAMES, 0, 0, 0, 0},
		{0, BLX__EXEMPT_NAME, "the members, zones or regions that autopilot leaves alone",
			BLX_SETTING_NAMES, 0, 0, 0, 0}};
	blx_setting setting;

	if (ret_setting == NULL) {
		return blx__error_set(error, BLX_EINVAL, "setting: ret_setting must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_setting, BLX_SETTING_INIT, error) != 0 ||
		(config != NULL && BLX__OUT_CHECK(config, BLX_CONFIG_INIT, error) != 0)) {
		return BLX_EINVAL;
	}
	if (i >= BLX__SETTINGS + sizeof lists / sizeof lists[0]) {
		return blx__error_set(error, BLX_ENOENT, "there is no setting number %zu", i);
	}
	setting = i < BLX__SETTINGS ? describe_row(blx__setting_row((enum blx__setting)i), config)
				    : lists[i - BLX__SETTINGS];
	BLX__OUT(ret_setting, &setting);
	return 0;
}

int blx_config_get(blx_client *client, const blx_read_opts *user_opts, blx_config *ret_config,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_read_opts opts;
	blx_config config = BLX_CONFIG_INIT;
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
	take(list, &config);
	blx_list_free(list);
	BLX__OUT(ret_config, &config);
	return blx__error_leave(0, error);
}

int blx_config_set(blx_client *client, const char *name, const char *value, uint32_t timeout_ms,
	uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	BLX__CLEANUP_FREE char *stored = NULL;
	blx_error fault = BLX_ERROR_INIT;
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
	if (value != NULL && blx_parse_setting(name, value, &stored, NULL, &fault) != 0) {
		return blx__error_set_write(error, fault.code, BLX_OUTCOME_NOT_APPLIED,
			"config: %s %s", name, fault.message);
	}
	(void)snprintf(path, sizeof path, DIRECTORY "/%s", name);
	opts.timeout_ms = timeout_ms;
	return stored != NULL
		       ? blx_put(client, path, stored, strlen(stored), &opts, ret_revision, error)
		       : blx_delete(client, path, &opts, ret_revision, error);
}
