/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the tables of fields, so that it also covers each field that is added later. */
#include "store/record/rule/run_fields.h"

#include "core/base/format.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "support/test.h"

#include <blixard/record.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_VM};

/* Returns the offset of a field such as "check.every". */
static size_t offset_of(int kind, const char *name)
{
	const char *dot = strchr(name, '.');
	const struct blx__field *field;
	char outer[64];

	(void)snprintf(outer, sizeof outer, "%.*s", (int)strcspn(name, "."), name);
	field = blx__field_find(blx__record_of(kind), outer);
	cr_assert_not_null(field, "there is no field %s", name);
	if (dot == NULL) {
		return field->at;
	}
	cr_assert_not_null(blx__field_find(field->of, dot + 1), "there is no field %s", name);
	return field->at + blx__field_find(field->of, dot + 1)->at;
}

static bool needs_svc(int kind, const char *name)
{
	size_t size = blx__record_of(kind)->size;
	char *both = calloc(2, size);
	bool needs;

	cr_assert_not_null(both);
	both[offset_of(kind, name)] = 1;
	needs = !blx__record_runs_same(kind, both, both + size);
	free(both);
	return needs;
}

/* Replicas decide by these. A later field has the right that its row says. */
static bool is_expected(const struct blx__field *field, const char *name)
{
	static const char *const names[] = {"unit", "command", "manager", "env", "secrets", "files",
		"colocation", "check.command", "check.headers", "parts", "data.path", "data.shared",
		"data.drbd", "data.replicated", "data.allow_late_writes", "data_accepted"};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(names[i], name) == 0) {
			return true;
		}
	}
	return field->since >= BLX__FORMAT_RUN_RIGHTS && !field->is_harmless;
}

static void check_field(int kind, const struct blx__field *field)
{
	char name[128];

	if (field->type != BLX__FIELD_OBJECT || field->is_harmless) {
		cr_assert_eq(needs_svc(kind, field->name), is_expected(field, field->name), "%s",
			field->name);
		return;
	}
	for (size_t i = 0; i < field->of->count; i++) {
		struct blx__field member = field->of->fields[i];

		if (field->since >
			BLX__FORMAT_RUN_RIGHTS) { /* no member is older than its object */
			member.since = field->since;
		}
		(void)snprintf(name, sizeof name, "%s.%s", field->name, member.name);
		cr_assert_eq(needs_svc(kind, name), is_expected(&member, name), "%s", name);
	}
}

Test(run_fields, exactly_the_fields_that_run_something_need_svc)
{
	for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		const struct blx__record *record = blx__record_of(kinds[k]);

		for (size_t i = 0; i < record->count; i++) {
			check_field(kinds[k], &record->fields[i]);
		}
	}
}

Test(run_fields, ports_need_svc_if_one_is_auto)
{
	static struct blx__service a = {.ports = {{"admin", 81}, {"http", 80}}, .ports_count = 2};
	static struct blx__service b;

	b = a;
	b.ports[0].number = 82;
	cr_assert(blx__record_runs_same(BLX_RECORD_SERVICE, &a, &b));
	b.ports[1].number = 0;
	cr_assert(!blx__record_runs_same(BLX_RECORD_SERVICE, &a, &b));
	cr_assert(!blx__record_runs_same(BLX_RECORD_SERVICE, &b, &a));
	a.ports[1].number = 0;
	cr_assert(!blx__record_runs_same(BLX_RECORD_SERVICE, &a, &b));
	a.ports[0].number = 82;
	cr_assert(blx__record_runs_same(BLX_RECORD_SERVICE, &a, &b));
}
