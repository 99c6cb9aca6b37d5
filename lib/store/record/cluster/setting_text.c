/* SPDX-License-Identifier: Apache-2.0 */
/* blx_parse_setting(): turns a typed value into the form that settings.c reads. That form is fixed,
 * because members of different releases must read a stored value alike. Pure. */
#include "core/base/buf.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/record/cluster/exempt.h"
#include "store/record/table/lists.h"
#include "store/record/cluster/setting_row.h"
#include "store/record/cluster/zone.h"

#include <blixard/parse.h>
#include <inttypes.h>
#include <stdio.h>

static int give(char *text, char **ret_value, blx_error *error)
{
	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "parse: out of memory");
	}
	*ret_value = text;
	return 0;
}

static int quantity_of(enum blx__setting setting)
{
	switch (setting) {
	case BLX__SETTING_QUOTA_BYTES:
	case BLX__SETTING_GROUP_BYTES:
	case BLX__SETTING_HISTORY_BYTES:
		return BLX_QUANTITY_BYTES;
	case BLX__SETTING_INSTALL_RATE:
		return BLX_QUANTITY_RATE;
	default:
		return blx__setting_row(setting)->duration ? BLX_QUANTITY_MS : BLX_QUANTITY_COUNT;
	}
}

/* Returns the value in the unit of quantity_of(). */
static int read_number(enum blx__setting setting, const char *text, uint64_t *ret_number,
	char *ret_warning, blx_error *error)
{
	const struct blx__setting_row *row = blx__setting_row(setting);
	uint64_t unit = row->duration ? BLX__NS_PER_MS : 1;
	int is_on = 0;
	int rv;

	if (row->max == 1 &&
		blx_parse_quantity(text, BLX_QUANTITY_COUNT, 0, 1, ret_number, NULL, NULL) != 0) {
		rv = blx_parse_bool(text, &is_on, error);
		*ret_number = (uint64_t)is_on;
		return rv;
	}
	/* "From 0s" would be wrong for a range with a gap, so parse_number() refuses such values.
	 */
	return blx_parse_quantity(text, quantity_of(setting), row->min / unit,
		setting == BLX__SETTING_FAILOVER_TIME ? UINT64_MAX : row->max / unit, ret_number,
		ret_warning, error);
}

static int parse_number(enum blx__setting setting, const char *text, char **ret_value,
	char *ret_warning, blx_error *error)
{
	bool is_duration = blx__setting_row(setting)->duration;
	char stored[BLX_QUANTITY_SIZE];
	uint64_t number = 0;
	uint64_t unused;
	int rv = read_number(setting, text, &number, ret_warning, error);

	if (rv != 0) {
		return rv;
	}
	/* Members before version 4 do not know the unit h. */
	if (strchr(text, 'h') == NULL && blx__setting_parse(setting, text, strlen(text), &unused)) {
		return give(blx__strdup(text), ret_value, error);
	}
	if (is_duration && number > 0 && number % 60000 == 0) {
		(void)snprintf(stored, sizeof stored, "%" PRIu64 "m", number / 60000);
	} else if (is_duration && number % 1000 == 0) {
		(void)snprintf(stored, sizeof stored, "%" PRIu64 "s", number / 1000);
	} else {
		(void)snprintf(
			stored, sizeof stored, "%" PRIu64 "%s", number, is_duration ? "ms" : "");
	}
	if (!blx__setting_parse(
		    setting, stored, strlen(stored), &unused)) { /* a gap in the range */
		return blx__typed_refuse(error, blx__span_of(text), "must be %s",
			blx__setting_row(setting)->must_be);
	}
	return give(blx__strdup(stored), ret_value, error);
}

static int parse_zones(bool is_preference, const char *text, char **ret_value, blx_error *error)
{
	struct blx__span span = blx__span_of(text);
	struct blx__buf joined = {.data = NULL};
	json_t *list = NULL;
	size_t len;
	int rv = blx__list_parse(span, &list, error);

	if (rv == 0 && is_preference && json_array_size(list) > BLX__PREFERENCE_MAX) {
		rv = blx__typed_refuse(
			error, span, "must be at most %d zones or regions", BLX__PREFERENCE_MAX);
	}
	for (size_t i = 0; rv == 0 && i < json_array_size(list); i++) {
		const char *zone = json_string_value(json_array_get(list, i));

		if (blx__zone_check(zone, strlen(zone), NULL) != 0) {
			rv = blx__typed_refuse(error, span, "must be a list of %s, such as eu/a,us",
				is_preference ? "zones or regions" : "members, zones or regions");
		}
		blx__buf_append(&joined, ",", i > 0);
		blx__buf_append(&joined, zone, strlen(zone));
	}
	blx__buf_append(&joined, "", 1);
	if (rv == 0) {
		rv = give(blx__buf_ok(&joined) ? (char *)blx__buf_take(&joined, &len) : NULL,
			ret_value, error);
	}
	blx__buf_finish(&joined);
	json_decref(list);
	return rv;
}

static int refuse_name(const char *name, blx_error *error)
{
	struct blx__span span = {name, strlen(name)};
	bool is_reserved = blx__setting_family(span.at, span.len) != NULL;
	struct blx__guess guess;

	blx__guess_begin(&guess, span);
	for (int i = 0; i < BLX__SETTINGS; i++) {
		/* Only members write the version, so "versions" is no attempt to set it. */
		if (strcmp(blx__setting_name(i), "version") != 0) {
			(void)blx__guess_try(&guess, blx__setting_name(i));
		}
	}
	(void)blx__guess_try(&guess, "leader.prefer");
	(void)blx__guess_try(&guess, BLX__EXEMPT_NAME);
	/* Two errors away are names such as "app.enabled". */
	return blx__guess_refuse(&guess, "setting", span, "; see \"blixard config ls\"",
		is_reserved || (guess.name != NULL && guess.slips <= 1), error);
}

int blx_parse_setting(const char *name, const char *text, char **ret_value,
	char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	bool is_preference;

	if (ret_warning != NULL) {
		ret_warning[0] = '\0';
	}
	if (name == NULL || text == NULL || ret_value == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "parse: name, text and ret_value must not be NULL");
	}
	for (int i = 0; i < BLX__SETTINGS; i++) {
		if (strcmp(name, blx__setting_name(i)) == 0) {
			return parse_number(
				(enum blx__setting)i, text, ret_value, ret_warning, error);
		}
	}
	is_preference = blx__preference_name_is(name, strlen(name));
	return is_preference || strcmp(name, BLX__EXEMPT_NAME) == 0
		       ? parse_zones(is_preference, text, ret_value, error)
		       : refuse_name(name, error);
}
