/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the desired state of a rollback: each entry that a later release has changed, as the
 * target release had it. The run is that of any other desired state. */
#include "ops/apply/releases.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/copies.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <inttypes.h>
#include <stdlib.h>

#define CHOOSE "choose a release of \"blixard release ls\" with --to"

struct rollback {
	struct desired *desired;
	const struct releases *releases;
	const char *name; /* NULL: all releases count */
	int64_t to;
	bool counts[BLX_RELEASES_KEPT]; /* for each of releases->numbers */
};

/* An entry as a release had it. */
struct state {
	bool is_known;
	json_t *value;  /* borrowed; NULL: it did not exist */
	bool is_stored; /* the value is what the cluster had, and not what a file has said */
};

/* ---- the state of an entry -------------------------------------------------------- */

/* Returns the first release after the target that has changed the entry; 0: none. With field, only
 * the removals and the changes of that field count. */
static int64_t find_undone(
	const struct rollback *rollback, const json_t *history, const char *field)
{
	for (size_t i = rollback->releases->kept; i-- > 0;) {
		int64_t number = rollback->releases->numbers[i];
		const json_t *change = blx__release_side(history, number, SIDE_CHANGE);
		const json_t *fields = json_object_get(change, "fields");
		bool has = field == NULL || blx__field_is(change, "action", "remove");

		for (size_t k = 0; !has && k < json_array_size(fields); k++) {
			const char *name = json_string_value(json_array_get(fields, k));

			has = name != NULL && strcmp(name, field) == 0 &&
			      blx__field_is(change, "action", "change");
		}
		if (number > rollback->to && change != NULL && has && rollback->counts[i]) {
			return number;
		}
	}
	return 0;
}

static struct state state_at(const struct releases *releases, const json_t *history, int64_t at)
{
	int64_t number = blx__releases_last_of(releases, history, at);
	bool is_stored = number == 0;
	json_t *value;

	for (size_t i = releases->kept; number == 0 && i-- > 0;) {
		if (blx__release_side(history, releases->numbers[i], SIDE_CHANGE) != NULL) {
			number = releases->numbers[i];
		}
	}
	value = blx__release_side(history, number, is_stored ? SIDE_BEFORE : SIDE_AFTER);
	return (struct state){
		value != NULL || blx__field_is(blx__release_side(history, number, SIDE_CHANGE),
					 "action", is_stored ? "add" : "remove"),
		value, is_stored};
}

static json_t *definition_of(const json_t *value)
{
	return value != NULL
		       ? json_loadb(json_string_value(value), json_string_length(value), 0, NULL)
		       : NULL;
}

/* ---- the target ------------------------------------------------------------------- */

static bool changes_name(const struct releases *releases, int64_t number, const char *name)
{
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		if (blx__release_side(json_object_get(releases->entries[i], name), number,
			    SIDE_CHANGE) != NULL) {
			return true;
		}
	}
	return false;
}

/* Returns whether the target has an entry otherwise than the latest release. With must_exist, only
 * the entries count that it has. */
static bool target_differs(const struct rollback *rollback, bool must_exist)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		const char *name;
		json_t *history;

		json_object_foreach(rollback->releases->entries[i], name, history)
		{
			struct state then = state_at(rollback->releases, history, rollback->to);
			struct state now = state_at(rollback->releases, history, INT64_MAX);

			if (find_undone(rollback, history, NULL) != 0 &&
				(then.value != NULL || !must_exist) &&
				(!then.is_known || !now.is_known ||
					(then.value != now.value &&
						!json_equal(then.value, now.value)))) {
				return true;
			}
		}
	}
	return false;
}

/* Returns whether a release counts that is after first, and before numbers[index]. */
static bool counts_between(const struct rollback *rollback, int64_t first, size_t index)
{
	for (size_t i = index + 1; i < rollback->releases->kept; i++) {
		if (rollback->counts[i] && rollback->releases->numbers[i] > first) {
			return true;
		}
	}
	return false;
}

/* A repeated rollback must neither return to the bad release nor go further back by itself. The
 * search skips a release that has failed, and one that equals the latest. */
static int find_previous(struct rollback *rollback, blx_error *error)
{
	const struct releases *releases = rollback->releases;

	for (size_t i = 0; i < releases->kept; i++) {
		int64_t number = releases->numbers[i];
		const json_t *any = blx__releases_describe(releases, number);
		const json_t *to = json_object_get(any, "rollback_to");
		int64_t failed = json_integer_value(json_object_get(any, "follows_failed"));
		bool is_oldest = i + 1 == releases->kept;

		if (!rollback->counts[i]) {
			continue;
		}
		if (to != NULL && rollback->to == BLX_RELEASE_PREVIOUS) {
			return blx__error_set(error, BLX_EINVAL,
				"rollback: release %" PRId64
				" is a rollback to release %lld already; " CHOOSE,
				number, (long long)json_integer_value(to));
		}
		if (failed != 0 && counts_between(rollback, failed, i)) {
			return blx__error_set(error, BLX_EINVAL,
				"rollback: the release before %" PRId64
				" still has a part of release %" PRId64
				", which has failed; " CHOOSE,
				number, failed);
		}
		rollback->to = is_oldest ? number - 1 : releases->numbers[i + 1];
		if (failed == 0 && target_differs(rollback, is_oldest)) {
			return 0;
		}
	}
	return blx__error_set(error, BLX_ENOENT,
		"rollback: no earlier release differs from the latest one and has not "
		"failed; " CHOOSE);
}

/* Returns the release that a rollback of all entries has returned to, or else the number itself. */
static int64_t original_of(const struct releases *releases, int64_t number)
{
	const json_t *any = blx__releases_describe(releases, number);
	const json_t *to = json_object_get(any, "rollback_to");

	return json_is_integer(to) && json_object_get(any, "rollback_of") == NULL
		       ? json_integer_value(to)
		       : number;
}

/* The oldest release keeps what was before it. An older one is still there if a rollback of all
 * entries has returned to it. */
static int find_numbered(struct rollback *rollback, int64_t to, blx_error *error)
{
	const struct releases *releases = rollback->releases;
	int64_t oldest = releases->numbers[releases->kept - 1];

	rollback->to = to;
	if (to > releases->numbers[0]) {
		return blx__error_set(error, BLX_ENOENT,
			"rollback: there is no release %" PRId64 "; the latest is %" PRId64, to,
			releases->numbers[0]);
	}
	for (size_t i = 0; rollback->to < oldest - 1 && i < releases->kept; i++) {
		if (original_of(releases, releases->numbers[i]) == to) {
			rollback->to = releases->numbers[i];
		}
	}
	return rollback->to >= oldest - 1
		       ? 0
		       : blx__error_set(error, BLX_ENOENT,
				 "rollback: release %" PRId64 " is no longer kept; the earliest "
				 "one to return to is %" PRId64,
				 to, oldest - 1);
}

/* ---- entries ---------------------------------------------------------------------- */

/* Returns why the entry must stay as it is; NULL: it need not. */
static const char *find_obstacle(
	const struct rollback *rollback, size_t section, const json_t *history, struct state state)
{
	int64_t of_data = find_undone(rollback, history, "data");
	json_t *latest = NULL;
	bool has_data;

	if (!blx__section_rolls_back(section) ||
		json_is_true(
			json_object_get(blx__release_side(history,
						find_undone(rollback, history, NULL), SIDE_CHANGE),
				"vm")) ||
		(section == SECTION_DEPLOYMENTS &&
			blx__copies_section(json_string_value(state.value)) == SECTION_VMS)) {
		return "a rollback returns no VMs, nodes or settings";
	}
	if (!state.is_known) {
		return "the releases do not have its definition";
	}
	if (section == SECTION_FILES) {
		return NULL;
	}
	if (state.value == NULL) {
		latest = definition_of(state_at(rollback->releases, history, INT64_MAX).value);
	}
	has_data = json_object_size(json_object_get(latest, "data")) > 0;
	json_decref(latest);
	if (has_data) {
		return "it is newer than that release, but has data";
	}
	return blx__field_is(blx__release_side(history, of_data, SIDE_CHANGE), "action", "change")
		       ? "its field \"data\" has changed since, and a rollback touches no data"
		       : NULL;
}

/* An entry starts or stops only if its file says so, or if an undone release has started or stopped
 * it. Returns -1 if out of memory. */
static int definition_set_wanted(const struct rollback *rollback, json_t *definition,
	const char *field, const json_t *history, bool is_stored)
{
	json_t *before = definition_of(
		blx__release_side(history, find_undone(rollback, history, field), SIDE_BEFORE));
	json_t *wanted = json_object_get(before, field);
	int rv = 0;

	if (is_stored) {
		(void)json_object_del(definition, field);
	}
	if (wanted == NULL && before != NULL && strcmp(field, "suspended") == 0) {
		wanted = json_false();
	}
	if (wanted != NULL && json_object_get(definition, field) == NULL) {
		rv = json_object_set(definition, field, wanted);
	}
	json_decref(before);
	return rv;
}

/* Adds what the undone releases have noted of the entry's successes or clearances, oldest first.
 * Returns -1 if out of memory. */
static int definition_set_past(
	const struct rollback *rollback, json_t *definition, const json_t *history)
{
	json_t *all = json_array();
	int rv = all != NULL ? 0 : -1;

	for (size_t i = rollback->releases->kept; rv == 0 && i-- > 0;) {
		int64_t number = rollback->releases->numbers[i];
		json_t *past =
			json_object_get(blx__release_side(history, number, SIDE_CHANGE), "past");

		if (number > rollback->to && json_is_array(past)) {
			rv = json_array_extend(all, past);
		}
	}
	if (rv == 0 && json_array_size(all) > 0) {
		rv = json_object_set(definition, "past", all);
	}
	json_decref(all);
	return rv;
}

/* NULL: the value is no definition, or out of memory. */
static json_t *entry_of(
	const struct rollback *rollback, size_t section, const json_t *history, struct state state)
{
	bool is_job = section == SECTION_JOBS;
	json_t *definition;
	json_t *entry;
	char *text = NULL;

	if (section == SECTION_FILES) {
		return json_pack("{s:O}", "content", state.value);
	}
	definition = definition_of(state.value);
	if (json_is_object(definition) &&
		definition_set_wanted(rollback, definition, is_job ? "suspended" : "wanted",
			history, state.is_stored) == 0 &&
		definition_set_past(rollback, definition, history) == 0 &&
		(!is_job || json_object_set_new(definition, "run", json_false()) == 0)) {
		text = blx__json_text_dump(definition, JSON_COMPACT);
	}
	entry = json_pack("{s:s}", "value", text);
	free(text);
	json_decref(definition);
	return entry;
}

static void rollback_entry(
	const struct rollback *rollback, size_t index, const char *name, const json_t *history)
{
	const struct section *section = &blx__apply_sections[index];
	struct desired *desired = rollback->desired;
	struct state state = state_at(rollback->releases, history, rollback->to);
	const char *obstacle = find_obstacle(rollback, index, history, state);
	json_t *entries;
	int rv;

	if (obstacle != NULL) {
		blx__problems_warn(&desired->problems, (struct place){0},
			"%s %.200s stays as it is: %s", section->kind, name, obstacle);
		return;
	}
	if (index == SECTION_DEPLOYMENTS) { /* the removal of a deployment reads its copies */
		(void)blx__desired_section(desired, &blx__apply_sections[SECTION_SERVICES]);
	}
	entries = blx__desired_section(desired, section);
	if (desired->removed[index] == NULL) {
		desired->removed[index] = json_object();
	}
	rv = state.value != NULL
		     ? json_object_set_new(entries, name, entry_of(rollback, index, history, state))
		     : json_object_set_new(desired->removed[index], name, json_true());
	if (rv != 0 || entries == NULL) {
		(void)blx__problems_add(&desired->problems, (struct place){0}, BLX_ECORRUPT,
			"%s %.200s: its definition in release %" PRId64 " cannot be read",
			section->kind, name, rollback->to);
	}
}

/* named is the number that the caller knows the target by. NULL: out of memory. */
static json_t *rollback_describe(const struct rollback *rollback, int64_t named)
{
	const struct releases *releases = rollback->releases;
	json_t *undone = json_array();

	for (size_t i = releases->kept; i-- > 0;) {
		if (rollback->counts[i] && releases->numbers[i] > rollback->to &&
			json_array_append_new(undone, json_integer(releases->numbers[i])) != 0) {
			json_decref(undone);
			return NULL;
		}
	}
	return json_pack("{s:I, s:s, s:o, s:I, s:s*}", "to", (json_int_t)named, "label",
		blx__field_string(blx__releases_describe(releases, rollback->to), "label"),
		"undone", undone, "latest", (json_int_t)releases->numbers[0], "name",
		rollback->name);
}

int blx__rollback_add(struct desired *desired, const struct releases *releases, const char *name,
	int64_t to, blx_error *error)
{
	struct rollback rollback = {desired, releases, name, BLX_RELEASE_PREVIOUS, {false}};
	bool has_any = false;
	int rv;

	PRE(desired->rollback == NULL && to >= BLX_RELEASE_PREVIOUS);

	for (size_t i = 0; i < releases->kept; i++) {
		rollback.counts[i] =
			name == NULL || changes_name(releases, releases->numbers[i], name);
		has_any = has_any || rollback.counts[i];
	}
	if (releases->kept == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"rollback: no release is kept; \"blixard apply\" makes releases "
			"from cluster version 7 on");
	}
	if (!has_any) {
		return blx__error_set(error, BLX_ENOENT,
			"rollback: no release of %.64s is kept; name a service, a deployment or a "
			"job, or " CHOOSE,
			name);
	}
	rv = to == BLX_RELEASE_PREVIOUS ? find_previous(&rollback, error)
					: find_numbered(&rollback, to, error);
	for (size_t i = 0; rv == 0 && i < SECTIONS; i++) {
		const char *entry;
		json_t *history;

		json_object_foreach(releases->entries[i], entry, history)
		{
			if (find_undone(&rollback, history, NULL) != 0) {
				rollback_entry(&rollback, i, entry, history);
			}
		}
	}
	if (rv != 0) {
		return rv;
	}
	desired->rollback = rollback_describe(
		&rollback, to == BLX_RELEASE_PREVIOUS ? original_of(releases, rollback.to) : to);
	if (desired->rollback == NULL) {
		(void)blx__problems_no_memory(&desired->problems);
	}
	return blx__problems_error(&desired->problems, error);
}
