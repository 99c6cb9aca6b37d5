/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"
#include "ops/base/utc.h"

#include <blixard/admin.h>
#include <blixard/store.h>
#include <stdlib.h>

/* The number of attempts if others change the record at the same time. */
#define TRIES_MAX 16

/* The record has changed since the read. Not a code of the library. */
#define OUTDATED 1

struct patch {
	blx_client *client;
	char path[BLX_PATH_LEN_MAX + 1];
	json_t *expect;  /* owned */
	json_t *changes; /* owned */
	int64_t deadline_ms;
	uint64_t tried; /* the revision on which the last write depended; 0: none */
};

static int check_expected(const struct patch *patch, const json_t *record, blx_error *error)
{
	const char *field;
	json_t *value;

	if (!json_is_object(record)) {
		return blx__error_set(
			error, BLX_EINVAL, "%s: the value is not a JSON object", patch->path);
	}
	json_object_foreach(patch->expect, field, value)
	{
		if (!json_is_string(value)) {
			return blx__error_set(error, BLX_EINVAL,
				"patch a service: the expected %.64s is not a string", field);
		}
		if (!blx__field_is(record, field, json_string_value(value))) {
			return blx__error_set(error, BLX_ECONFLICT, "%s is \"%s\", not \"%s\"",
				field, blx__field_string(record, field), json_string_value(value));
		}
	}
	return 0;
}

static bool keeps_field(const struct patch *patch, const json_t *record, const char *field)
{
	const json_t *before = json_object_get(record, field);
	const json_t *after = json_object_get(patch->changes, field);

	return before != NULL && (after == NULL || json_equal(before, after));
}

/* Returns the changed record, which the caller frees. NULL: out of memory. */
static char *merge(const struct patch *patch, json_t *record)
{
	bool is_stamped =
		!keeps_field(patch, record, "state") || !keeps_field(patch, record, "node");
	int rv = json_object_update(record, patch->changes);
	char now[UTC_SIZE];

	if (rv == 0 && is_stamped) {
		rv = json_object_set_new(
			record, "timestamp", json_string(blx__utc_text(blx__utc_now_ms(), now)));
	}
	return rv == 0 ? blx__json_text_dump(record, JSON_COMPACT) : NULL;
}

/* The store also refuses a write with BLX_ECONFLICT. That was the case if it happens twice with the
 * same revision. */
static int write_record(struct patch *patch, json_t *record, uint64_t revision,
	uint64_t *ret_revision, blx_error *error)
{
	blx_write_opts opts = {sizeof opts, .timeout_ms = blx__timeout_left(patch->deadline_ms)};
	char *text = merge(patch, record);
	int rv;

	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "change the record");
	}
	rv = blx_cas_revision(patch->client, patch->path, revision, text, strlen(text), &opts,
		ret_revision, error);
	free(text);
	if (rv != BLX_ECONFLICT || revision == patch->tried) {
		return rv;
	}
	patch->tried = revision;
	return OUTDATED;
}

static int try_once(struct patch *patch, uint64_t *ret_revision, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__timeout_left(patch->deadline_ms)};
	blx_value *value = NULL;
	int rv = blx_get_consistent(patch->client, patch->path, &opts, &value, NULL, error);
	json_t *record;

	if (rv != 0) {
		return rv;
	}
	record = json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL);
	rv = check_expected(patch, record, error);
	if (rv == 0) {
		rv = write_record(patch, record, blx_value_revision(value), ret_revision, error);
	}
	json_decref(record);
	blx_value_free(value);
	return rv;
}

int blx_service_patch(blx_client *client, const char *name, const char *expect, const char *changes,
	uint32_t timeout_ms, uint64_t *ret_revision, blx_error *error)
{
	BLX__JSON_LOCALE;
	struct patch patch = {.client = client, .deadline_ms = blx__timeout_begin(timeout_ms)};
	int rv = OUTDATED;

	BLX__ENTER(error);
	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL ||
		snprintf(patch.path, sizeof patch.path, "/:services/%s", name) > BLX_PATH_LEN_MAX) {
		return blx__error_set(error, BLX_EINVAL, "patch a service: the name is invalid");
	}
	patch.expect = json_loads(expect != NULL ? expect : "{}", 0, NULL);
	patch.changes = json_loads(changes, 0, NULL);
	if (!json_is_object(patch.expect) || !json_is_object(patch.changes)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"patch a service: expect and changes must be JSON objects");
	}
	for (int tries = 0; rv == OUTDATED && tries < TRIES_MAX; tries++) {
		rv = try_once(&patch, ret_revision, error);
	}
	json_decref(patch.expect);
	json_decref(patch.changes);
	if (rv == OUTDATED) {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s: too many concurrent changes; nothing was changed, try again", name);
	}
	return rv;
}
