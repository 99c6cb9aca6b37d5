/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "store/record/cluster/setting_row.h"
#include "support/seeded.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <string.h>

static char out[BLX_ERROR_MESSAGE_SIZE];

/* Leaves the value to store, or the message, in out. */
static int parse(const char *name, const char *text)
{
	blx_error error = BLX_ERROR_INIT;
	char *value = NULL;
	int rv = blx_parse_setting(name, text, &value, NULL, &error);

	(void)snprintf(out, sizeof out, "%s", rv == 0 ? value : error.message);
	blx__free(value);
	return rv;
}

Test(setting_text, a_value_gets_the_stored_form_and_keeps_one_that_it_has)
{
	static const char *const cases[][3] = {{"autopilot.remove_after", "24h", "1440m"},
		{"health.failed_after", "1m30s", "90s"}, {"host.lease", "1.5s", "1500ms"},
		{"host.lease", "60000ms", "60000ms"}, {"host.lease", "8000\n", "8000\n"},
		{"fence.margin", "0h", "0s"}, {"quota.bytes", "1GiB", "1073741824"},
		{"snapshot.install_rate", "10MB/s", "10485760"}, {"acl.enabled", "True", "1"},
		{"groups.learners", "off", "0"}, {"acl.enabled", "01", "01"},
		{"drain.parallel", " 3", "3"}, {"leader.prefer", "eu/a, us", "eu/a,us"},
		{"leader.prefer.3", "", ""}, {"autopilot.exempt", "n4 us", "n4,us"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i][0], cases[i][1]), 0, "%s", out);
		cr_assert_str_eq(out, cases[i][2]);
	}
}

Test(setting_text, a_mistake_is_refused_and_another_name_is_free)
{
	static const char *const cases[][3] = {
		{"host.lease", "8", "from 40ms to 1m; a number without"},
		{"quota.keys", "1M", "must be a number"}, {"acl.enabled", "2", "true or false"},
		{"leader.prefer", "eu/a,b!", "list of zones"},
		{"leader.prefer", "a b c d e f g h i j k l m n o p q", "at most 16"},
		{"acl_enabled", "1", "did you mean acl.enabled?"},
		{"Host.Lease", "5s", "did you mean host.lease?"},
		{"drain.paralel", "1", "did you mean drain.parallel?"},
		{"quota.other", "1", "unknown setting"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i][0], cases[i][1]), BLX_EINVAL, "%s", cases[i][0]);
		cr_assert_not_null(strstr(out, cases[i][2]), "%s", out);
	}
	cr_assert_eq(parse("colour", "blue"), BLX_ENOENT);
	cr_assert_eq(parse("app.enabled", "1"), BLX_ENOENT);
}

/* The reader of release 3565d22b: digits, and for a duration ms, s, m or nothing. */
static uint64_t read_as_version_3(const char *text, bool is_duration)
{
	char *unit;
	uint64_t number = strtoull(text, &unit, 10);

	cr_assert(text[0] >= '0' && text[0] <= '9', "%s", text);
	if (unit[0] == '\0' || (is_duration && strcmp(unit, "ms") == 0)) {
		return number;
	}
	cr_assert(is_duration && (strcmp(unit, "s") == 0 || strcmp(unit, "m") == 0), "%s", text);
	return number * (unit[0] == 's' ? 1000 : 60000);
}

Test(setting_text, members_of_all_versions_read_what_was_typed)
{
	static const uint64_t steps[] = {1, 1000, 1024, 60000, 3600000};
	struct blx__rng rng = seeded_rng();
	char text[BLX_QUANTITY_SIZE];

	for (int i = 0; i < 200 * BLX__SETTINGS; i++) {
		enum blx__setting setting = (enum blx__setting)(i % BLX__SETTINGS);
		const struct blx__setting_row *row = blx__setting_row(setting);
		uint64_t unit = row->duration ? 1000000 : 1;
		uint64_t wanted = blx__rng_below(&rng, row->max / unit + 1);
		bool is_size =
			strstr(row->name, "bytes") != NULL || strstr(row->name, "rate") != NULL;
		uint64_t read = 0;
		bool is_valid;

		wanted -= wanted % SEEDED_PICK(&rng, steps);
		(void)blx_format_quantity(wanted,
			row->duration ? BLX_QUANTITY_MS
			: is_size     ? BLX_QUANTITY_BYTES
				      : BLX_QUANTITY_COUNT,
			text);
		is_valid = setting == BLX__SETTING_FAILOVER_TIME ? wanted == 0 || wanted >= 1000
								 : wanted * unit >= row->min;
		cr_assert_eq(parse(row->name, text), is_valid ? 0 : BLX_EINVAL, "%s", out);
		if (is_valid) {
			cr_assert_eq(read_as_version_3(out, row->duration), wanted, "%s", out);
			cr_assert(blx__setting_parse(setting, out, strlen(out), &read));
			cr_assert_eq(read, wanted * unit);
		}
	}
}
