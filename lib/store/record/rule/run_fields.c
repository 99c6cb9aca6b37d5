/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/run_fields.h"

#include "core/base/assert.h"
#include "store/record/service/ports.h"
#include "store/record/table/same.h"

#include <blixard/record.h>

/* An object that is not harmless as a whole is judged by its members. */
/* NOLINTNEXTLINE(misc-no-recursion): the tables limit the depth */
static bool runs_same(const struct blx__record *record, const char *a, const char *b)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (field->is_harmless || blx__field_same(field, a, b)) {
			continue;
		}
		if (field->type != BLX__FIELD_OBJECT ||
			!runs_same(field->of, a + field->at, b + field->at)) {
			return false;
		}
	}
	return true;
}

/* With an "auto" port, all ports become variables of the process and words of its command. */
static bool port_variables_same(const struct blx__service *a, const struct blx__service *b)
{
	return blx__field_same(blx__field_find(blx__record_of(BLX_RECORD_SERVICE), "ports"),
		       (const char *)a, (const char *)b) ||
	       (blx__service_auto_ports(a) == 0 && blx__service_auto_ports(b) == 0);
}

bool blx__record_runs_same(int kind, const void *a, const void *b)
{
	PRE(kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM);

	return runs_same(blx__record_of(kind), a, b) &&
	       (kind != BLX_RECORD_SERVICE || port_variables_same(a, b));
}
