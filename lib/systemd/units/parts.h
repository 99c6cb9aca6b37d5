/* SPDX-License-Identifier: Apache-2.0 */
/* Questions about a struct blx__unit_parts. Pure. */
#ifndef BLX_SYS_PARTS_H
#define BLX_SYS_PARTS_H

#include "systemd/units/unit.h"

#include <string.h>

/* Returns whether a unit has parts or data. */
static inline bool blx__unit_parts_any(const struct blx__unit_parts *parts)
{
	return parts->count > 0 || parts->data_kind != BLX__DATA_NONE;
}

/* Returns whether a unit with these parts runs only on a host that can reset itself. */
static inline bool blx__unit_needs_reset(const struct blx__unit_parts *parts)
{
	return blx__data_risks_late_writes((enum blx__data_kind)parts->data_kind) &&
	       !parts->allow_late_writes;
}

/* The result borrows its strings from service. */
static inline struct blx__unit_parts blx__unit_parts_of(const struct blx__service *service)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);
	struct blx__unit_parts parts = {.count = 0};

	if (service->shared) {
		return parts;
	}
	for (; parts.count < service->parts_count && parts.count < BLX__PARTS_MAX; parts.count++) {
		parts.units[parts.count] = service->parts[parts.count];
	}
	if (kind != BLX__DATA_NONE) {
		parts.data_kind = (int)kind;
		parts.data_path = service->data.path;
		parts.drbd = kind == BLX__DATA_DRBD ? service->data.drbd : NULL;
		parts.allow_late_writes = service->data.allow_late_writes != 0;
	}
	return parts;
}

static inline bool blx__unit_parts_equal(
	const struct blx__unit_parts *a, const struct blx__unit_parts *b)
{
	bool is_equal = a->count == b->count && a->data_kind == b->data_kind &&
			a->allow_late_writes == b->allow_late_writes &&
			(a->data_path == NULL || strcmp(a->data_path, b->data_path) == 0) &&
			(a->drbd == NULL || strcmp(a->drbd, b->drbd) == 0);

	for (size_t i = 0; is_equal && i < a->count; i++) {
		is_equal = strcmp(a->units[i], b->units[i]) == 0;
	}
	return is_equal;
}

#endif
