/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names of a unit's parts, and the files that tie the parts to the unit:
 *
 *	UNIT.d/zz-blixard.parts            the index: one part on each line
 *	UNIT.d/zz-blixard-parts.conf       binds the unit to its parts, and to its data permit
 *	PART.d/zz-blixard-part-SUM.conf    the gate of a part; SUM is a checksum of UNIT
 *
 * The index names every part that has a gate. A stop, a release and the watch of a removed service
 * know the parts only from there. All three files are kept like the unit's gate
 *(units/unit_dirs.h).
 */
#ifndef BLX_SYS_PARTS_LIST_H
#define BLX_SYS_PARTS_LIST_H

#include "systemd/units/unit_impl.h"

#define BLX__PARTS_INDEX       "zz-blixard.parts"
#define BLX__PARTS_DROP_IN     "zz-blixard-parts.conf"
#define BLX__PART_DROP_INS     "zz-blixard-part-"
#define BLX__PART_DROP_IN_SIZE sizeof(BLX__PART_DROP_INS "12345678.conf")

#define BLX__DRBD_UNITS        "blixard-drbd@"

/* The named parts, and the two implicit ones. */
#define BLX__PARTS_LIST_MAX (BLX__PARTS_MAX + 2)

/* In the order of their starts. */
struct blx__parts_list {
	size_t count;
	char names[BLX__PARTS_LIST_MAX][BLX_UNIT_NAME_SIZE];
};

bool blx__parts_list_has(const struct blx__parts_list *list, const char *name);
/* Does nothing if the list has the name. */
void blx__parts_list_add(struct blx__parts_list *list, const char *name);

/* Gives all parts but the implicit mount, which only the host's units tell. */
void blx__parts_list_of(const struct blx__unit_parts *parts, struct blx__parts_list *ret_list);

/* Returns whether units of this manager can have parts. */
bool blx__parts_are_possible(const struct blx__unit_manager *manager);

/* Returns false, and an empty list, if the unit has no index. */
bool blx__parts_index_read(const struct blx__unit_manager *manager, const char *unit,
	struct blx__parts_list *ret_list);

/* Returns whether some unit has this one as a part. */
bool blx__part_is_gated(const struct blx__unit_bus *bus, const char *part);

void blx__part_drop_in_name(const char *unit, char ret_name[BLX__PART_DROP_IN_SIZE]);

/* These append the content of the three files. A part starts after those in after, and stops when
 * one of those in earlier does, or the guard unless the unit stays. */
void blx__parts_index_text(const struct blx__parts_list *list, struct blx__buf *text);
void blx__parts_binding_text(const char *run_dir, const char *unit,
	const struct blx__parts_list *list, bool has_data, struct blx__buf *text);
void blx__part_gate_text(const char *run_dir, const char *unit,
	const struct blx__parts_list *earlier, const struct blx__parts_list *after, bool stays,
	struct blx__buf *text);

#endif
