/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/rule_v5.h"

#include "core/base/format.h"
#include "store/record/service/ports.h"
#include "store/record/service/program.h"
#include "store/record/table/fields.h"
#include "store/record/table/same.h"

#include <blixard/record.h>

void blx__rule_hide_later_fields(int kind, void *record, uint32_t version)
{
	static const union {
		struct blx__service service;
		struct blx__vm vm;
	} empty;
	const struct blx__record *of = blx__record_of(kind);

	if (record == NULL || version >= BLX__FORMAT ||
		(kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM)) {
		return;
	}
	for (size_t i = 0; i < of->count; i++) {
		if (of->fields[i].is_added && of->fields[i].since >= BLX__FORMAT_USERS &&
			of->fields[i].since > version) {
			blx__field_copy(&of->fields[i], record, &empty);
		}
	}
	if (kind == BLX_RECORD_SERVICE) {
		blx__program_hide_later(record, version);
	}
	/* Earlier members ignore a list of ports that has the number 0. */
	if (version < BLX__FORMAT_AUTO_PORTS && kind == BLX_RECORD_SERVICE &&
		blx__service_auto_ports(record) > 0) {
		blx__field_copy(blx__field_find(of, "ports"), record, &empty);
	}
}
