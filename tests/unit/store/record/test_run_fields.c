/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the tables of fields, so that it also covers each field that is added later. */
#include "store/record/rule/run_fields.h"

#include "store/record/table/fields.h"
#include "support/test.h"

#include <blixard/record.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_VM};

static bool is_declared(int kind, const char *name)
{
	const char *const *names = blx__harmless_fields(kind);

	while (*names != NULL && strcmp(*names, name) != 0) {
		names++;
	}
	return *names != NULL;
}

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

Test(run_fields, each_declared_field_exists_and_is_harmless)
{
	for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		for (const char *const *at = blx__harmless_fields(kinds[k]); *at != NULL; at++) {
			cr_assert_not(needs_svc(kinds[k], *at), "%s", *at);
		}
	}
}

static void check_field(int kind, const struct blx__field *field)
{
	char name[128];

	if (field->type != BLX__FIELD_OBJECT || is_declared(kind, field->name)) {
		cr_assert_eq(needs_svc(kind, field->name), !is_declared(kind, field->name), "%s",
			field->name);
		return;
	}
	for (size_t i = 0; i < field->of->count; i++) {
		(void)snprintf(name, sizeof name, "%s.%s", field->name, field->of->fields[i].name);
		cr_assert_eq(needs_svc(kind, name), !is_declared(kind, name), "%s", name);
	}
}

Test(run_fields, a_field_without_a_declaration_needs_svc)
{
	for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		const struct blx__record *record = blx__record_of(kinds[k]);

		for (size_t i = 0; i < record->count; i++) {
			check_field(kinds[k], &record->fields[i]);
		}
	}
}

Test(run_fields, what_the_documents_name_needs_svc)
{
	static const char *const names[] = {"unit", "command", "manager", "env", "secrets", "files",
		"colocation", "check.command"};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert(needs_svc(BLX_RECORD_SERVICE, names[i]), "%s", names[i]);
	}
	cr_assert(needs_svc(BLX_RECORD_VM, "check.command"));
}
