/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/deployment/rollback.h"

#include "core/base/assert.h"
#include "store/record/deployment/binding.h"
#include "store/record/deployment/serial.h"

/* An address belongs to the deployment, and to no copy. */
static bool has_fields_of(const json_t *template, json_t *other)
{
	const char *field;
	json_t *value;

	json_object_foreach(other, field, value)
	{
		if (!blx__template_field_is_serial(field) && strcmp(field, "address") != 0 &&
			!json_equal(value, json_object_get(template, field))) {
			return false;
		}
	}
	return true;
}

static bool has_same_definition(const struct blx__version *a, const struct blx__version *b)
{
	return has_fields_of(a->template, b->template) && has_fields_of(b->template, a->template);
}

static bool has_same_field(
	const struct blx__version *a, const struct blx__version *b, const char *field)
{
	const json_t *first = json_object_get(a->template, field);
	const json_t *second = json_object_get(b->template, field);

	return first == second || json_equal(first, second);
}

/* Returns whether the version has the contents of the one before it. Until the leader has compared
 * them, its cause tells. A version between them was dropped only if that changed no choice. */
static bool keeps_contents(const struct blx__history *history, const struct blx__version *version)
{
	bool is_compared = version->version <= history->bound;

	if (version->cause == BLX__CAUSE_INPUTS ||
		!has_same_field(version, version - 1, "secrets") ||
		!has_same_field(version, version - 1, "files")) {
		return false;
	}
	return is_compared ? json_object_get(version->json, BLX__BINDING_CHANGED) == NULL
			   : version->cause == BLX__CAUSE_RESTART;
}

/* Returns a bit for each version with the target's contents. Versions with one digest share theirs.
 */
static unsigned find_same_contents(const struct blx__history *history)
{
	const struct blx__version *versions = history->versions;
	unsigned found = 1U << (history->count - 1);
	unsigned before = 0;

	while (found != before) {
		before = found;
		for (size_t i = 1; i < history->count; i++) {
			for (size_t k = 0; k < i; k++) {
				unsigned both = 1U << i | 1U << k;
				bool is_same =
					versions[i].digest == versions[k].digest ||
					(k == i - 1 && keeps_contents(history, &versions[i]));

				found |= is_same && (found & both) != 0 ? both : 0;
			}
		}
	}
	return found;
}

/* Returns a bit for each version that is no other one than the target for this rollback. */
static unsigned find_equals(const struct blx__history *history, bool is_of_definition)
{
	const struct blx__version *target = &history->versions[history->count - 1];
	unsigned equals = is_of_definition || !blx__version_has_sources(target)
				  ? ~0U
				  : find_same_contents(history);

	for (size_t i = 0; i < history->count; i++) {
		if (!has_same_definition(&history->versions[i], target)) {
			equals &= ~(1U << i);
		}
	}
	return equals;
}

static struct blx__rollback choose(const struct blx__history *history, bool is_of_definition)
{
	const struct blx__version *versions = history->versions;
	unsigned equals = find_equals(history, is_of_definition);
	size_t change = history->count - 1; /* the version that has made the last one */
	bool is_done;

	PRE(change < BLX__HISTORY_MAX);

	while (change > 0 && (equals >> (change - 1) & 1) != 0) {
		change--;
	}
	/* The revert of a failed rollback has returned to what the operator wants to leave. */
	is_done = change > 0 && versions[change].cause == BLX__CAUSE_REVERT &&
		  versions[change - 1].cause != BLX__CAUSE_ROLLBACK;
	for (size_t i = history->count; i-- > 0;) {
		if (versions[i].state == BLX__VERSION_COMPLETE &&
			((equals >> i & 1) != 0) == is_done) {
			return (struct blx__rollback){&versions[i], is_done};
		}
	}
	return (struct blx__rollback){NULL, false};
}

struct blx__rollback blx__rollback_choose(
	const struct blx__deployment *deployment, bool is_of_definition)
{
	return choose(&(struct blx__history){deployment->versions, deployment->versions_count,
			      blx__binding_version(deployment)},
		is_of_definition);
}

/* Returns the number of the chosen version; 0: none; -1: a revert has done the work. */
static int64_t outcome_of(const struct blx__history *history, bool is_of_definition)
{
	struct blx__rollback rollback = choose(history, is_of_definition);

	if (rollback.to == NULL) {
		return 0;
	}
	return rollback.is_done ? -1 : rollback.to->version;
}

bool blx__rollback_needs(const struct blx__history *history, size_t index)
{
	struct blx__version rest[BLX__HISTORY_MAX];
	struct blx__history without = {rest, 0, history->bound};

	PRE(history->count <= BLX__HISTORY_MAX);
	PRE(index + 1 < history->count);

	for (size_t i = 0; i < history->count; i++) {
		if (i != index) {
			rest[without.count++] = history->versions[i];
		}
	}
	return outcome_of(history, false) != outcome_of(&without, false) ||
	       outcome_of(history, true) != outcome_of(&without, true);
}
