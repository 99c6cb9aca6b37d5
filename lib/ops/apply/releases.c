/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/releases.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define NUMBER_SIZE 24

static const char *const side_names[SIDES] = {"change", "before", "after"};

static const char *number_text(int64_t number, char text[NUMBER_SIZE])
{
	(void)snprintf(text, NUMBER_SIZE, "%" PRId64, number);
	return text;
}

/* ---- reading ---------------------------------------------------------------------- */

/* Returns the object of that name, which is added if necessary. NULL: out of memory. */
static json_t *child_of(json_t *object, const char *name)
{
	if (json_object_get(object, name) == NULL) {
		(void)json_object_set_new(object, name, json_object());
	}
	return json_object_get(object, name);
}

/* Returns the section of a path such as /:services/web; SECTIONS: it is no entry. */
static size_t entry_parse(const char *path, char ret_name[FILE_NAME_SIZE])
{
	for (size_t i = 0; i < SECTIONS; i++) {
		const char *dir = blx__apply_sections[i].directory;
		size_t len = strlen(dir);

		if (strncmp(path, dir, len) != 0 || path[len] != '/') {
			continue;
		}
		if (i == SECTION_FILES) {
			return blx__file_name(path + len + 1, ret_name) == NULL ? i : SECTIONS;
		}
		(void)snprintf(ret_name, FILE_NAME_SIZE, "%s", path + len + 1);
		return blx__desired_is_name(ret_name) ? i : SECTIONS;
	}
	return SECTIONS;
}

/* Any client may have written a change, so an invalid one counts as empty. */
static json_t *side_value(enum side side, const blx_list_entry *entry)
{
	json_t *change;

	if (entry->value == NULL) {
		return json_true();
	}
	if (side != SIDE_CHANGE) {
		return json_stringn_nocheck(entry->value, entry->value_len);
	}
	change = json_loadb(entry->value, entry->value_len, 0, NULL);
	if (!json_is_object(change)) {
		json_decref(change);
		change = json_object();
	}
	if (json_object_set_new(change, "revision", json_integer((json_int_t)entry->revision)) !=
		0) {
		json_decref(change);
		return NULL;
	}
	return change;
}

/* Returns -1 if out of memory. */
static int releases_take(struct releases *releases, enum side side, const blx_list_entry *entry)
{
	char name[FILE_NAME_SIZE];
	char text[NUMBER_SIZE];
	char *path;
	int64_t number = strtoll(entry->name, &path, 10);
	size_t section = number > 0 ? entry_parse(path, name) : SECTIONS;

	if (section == SECTIONS) {
		return 0;
	}
	if (releases->entries[section] == NULL) {
		releases->entries[section] = json_object();
	}
	return json_object_set_new(
		child_of(child_of(releases->entries[section], name), number_text(number, text)),
		side_names[side], side_value(side, entry));
}

static int releases_read_side(
	struct releases *releases, struct pager pager, enum side side, blx_error *error)
{
	char dir[sizeof RELEASES_DIR "/change"];
	int rv = 0;

	(void)snprintf(dir, sizeof dir, RELEASES_DIR "/%s", side_names[side]);
	pager.dir = dir;
	while (rv == 0 && blx__pager_next(&pager, error)) {
		if (releases_take(releases, side, &pager.entry) != 0) {
			rv = blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
		}
	}
	return blx__pager_finish(&pager, rv);
}

/* Notes one change of a release. */
static void releases_keep(struct releases *releases, int64_t number, bool is_incomplete)
{
	size_t at = 0;
	size_t older;

	while (at < releases->kept && releases->numbers[at] > number) {
		at++;
	}
	if (at == BLX_RELEASES_KEPT) {
		return;
	}
	if (at < releases->kept && releases->numbers[at] == number) {
		releases->is_incomplete[at] |= is_incomplete;
		return;
	}
	releases->kept += releases->kept < BLX_RELEASES_KEPT;
	older = releases->kept - at - 1;
	memmove(&releases->numbers[at + 1], &releases->numbers[at], older * sizeof number);
	memmove(&releases->is_incomplete[at + 1], &releases->is_incomplete[at],
		older * sizeof is_incomplete);
	releases->numbers[at] = number;
	releases->is_incomplete[at] = is_incomplete;
}

/* A number beyond the count is forged, or is left of another cluster. */
static void releases_find_kept(struct releases *releases)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		const char *name;
		json_t *history;

		json_object_foreach(releases->entries[i], name, history)
		{
			const char *text;
			json_t *sides;

			json_object_foreach(history, text, sides)
			{
				int64_t number = strtoll(text, NULL, 10);
				json_t *change = json_object_get(sides, side_names[SIDE_CHANGE]);

				if (number <= releases->count && change != NULL) {
					releases_keep(releases, number,
						json_is_true(
							json_object_get(change, "incomplete")));
				}
			}
		}
	}
}

static int releases_read_count(
	struct releases *releases, blx_client *client, const blx_read_opts *opts, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv = blx_get(client, RELEASES_COUNT, opts, &value, NULL, &why);

	releases->count = rv == 0 ? (int64_t)blx_value_version(value) : 0;
	blx_value_free(value);
	if (rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

/* A writer raises the count first and writes the changes last. So in the opposite order each change
 * has its other sides and its number. */
int blx__releases_read(struct releases *releases, blx_client *client, const blx_read_opts *opts,
	unsigned sides, blx_error *error)
{
	bool needs_count = sides != 0;
	int rv = 0;

	blx__releases_finish(releases);
	for (enum side side = SIDE_CHANGE; rv == 0 && side < SIDES; side++) {
		bool has_values = side == SIDE_CHANGE || (sides & 1U << side) != 0;
		struct pager pager = {.client = client,
			.opts = {sizeof pager.opts, opts->timeout_ms, opts->consistency,
				opts->min_revision, opts->max_age_ms,
				.flags = BLX_LIST_TREE | (has_values ? 0 : BLX_LIST_NO_VALUES)}};

		if (side == SIDE_CHANGE || sides != 0) {
			rv = releases_read_side(releases, pager, side, error);
		}
	}
	for (size_t i = 0; i < SECTIONS; i++) { /* so a status causes no refusal for the audit */
		needs_count = needs_count || releases->entries[i] != NULL;
	}
	if (rv == 0 && needs_count) {
		rv = releases_read_count(releases, client, opts, error);
	}
	releases_find_kept(releases);
	return rv;
}

void blx__releases_finish(struct releases *releases)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		json_decref(releases->entries[i]);
	}
	*releases = (struct releases){0};
}

/* ---- questions -------------------------------------------------------------------- */

json_t *blx__release_side(const json_t *history, int64_t number, enum side side)
{
	char text[NUMBER_SIZE];

	PRE(side < SIDES);

	return json_object_get(
		json_object_get(history, number_text(number, text)), side_names[side]);
}

int64_t blx__releases_last_of(const struct releases *releases, const json_t *history, int64_t up_to)
{
	for (size_t i = 0; history != NULL && i < releases->kept; i++) {
		int64_t number = releases->numbers[i];

		if (number <= up_to &&
			(blx__release_side(history, number, SIDE_CHANGE) != NULL ||
				blx__release_side(history, number, SIDE_AFTER) != NULL)) {
			return number;
		}
	}
	return 0;
}

bool blx__release_is_incomplete(const struct releases *releases, int64_t number)
{
	for (size_t i = 0; i < releases->kept; i++) {
		if (releases->numbers[i] == number) {
			return releases->is_incomplete[i];
		}
	}
	return false;
}

const json_t *blx__releases_describe(const struct releases *releases, int64_t number)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		const char *name;
		json_t *history;

		json_object_foreach(releases->entries[i], name, history)
		{
			const json_t *change = blx__release_side(history, number, SIDE_CHANGE);

			if (change != NULL) {
				return change;
			}
		}
	}
	return NULL;
}

const char *blx__release_user(const char *name, char ret_key[RELEASE_USER_SIZE])
{
	uint32_t hash = 2166136261U; /* FNV-1a */

	for (; *name != '\0'; name++) {
		hash = (uint32_t)((uint64_t)(hash ^ (unsigned char)*name) * 16777619U);
	}
	(void)snprintf(ret_key, RELEASE_USER_SIZE, "%08" PRIx32, hash);
	return ret_key;
}

json_t *blx__release_path(enum side side, int64_t number, size_t section, const char *name)
{
	return json_sprintf(RELEASES_DIR "/%s/%" PRId64 "%s/%s", side_names[side], number,
		blx__apply_sections[section].directory, name);
}

/* Returns -1 if out of memory. */
static int paths_add(
	json_t *paths, const json_t *sides, int64_t number, size_t section, const char *name)
{
	int rv = 0;

	for (enum side side = SIDE_CHANGE; side < SIDES; side++) {
		if (json_object_get(sides, side_names[side]) != NULL) {
			rv |= json_array_append_new(
				paths, blx__release_path(side, number, section, name));
		}
	}
	return rv;
}

json_t *blx__releases_paths_outside(
	const struct releases *releases, int64_t first, int64_t last, const struct desired *desired)
{
	json_t *paths = json_array();
	int rv = 0;

	for (size_t i = 0; i < SECTIONS; i++) {
		const char *name;
		json_t *history;

		json_object_foreach(releases->entries[i], name, history)
		{
			const char *text;
			json_t *sides;

			if (desired != NULL && json_object_get(desired->entries[i], name) == NULL) {
				continue;
			}
			json_object_foreach(history, text, sides)
			{
				int64_t number = strtoll(text, NULL, 10);

				if (number < first || number > last) {
					rv |= paths_add(paths, sides, number, i, name);
				}
			}
		}
	}
	if (rv != 0) {
		json_decref(paths);
		return NULL;
	}
	return paths;
}
