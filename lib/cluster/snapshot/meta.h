/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The two small tables of an image file: meta describes the file, and member lists the members.
 * Both functions are part of a call that has the database open.
 */
#ifndef BLX_SNAPSHOT_META_H
#define BLX_SNAPSHOT_META_H

#include "cluster/snapshot/db.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/error.h"

#include <stddef.h>

/* Writes the table meta and, from info->members, the table member. */
int blx__snapshot_meta_write(
	struct blx__db *db, const struct blx__snapshot_info *info, blx_error *error);

/* Fills in everything in info that the two tables have; size and crc are not among it. info
 * has the format of the header, and no members. The caller finishes it even after an error. */
int blx__snapshot_meta_read(struct blx__db *db, struct blx__snapshot_info *info, blx_error *error);

#endif
