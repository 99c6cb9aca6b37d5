/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data of a service: one directory, which its host checks and stamps before each start. The
 * service's record has the last stamp, and the nodes that have a current copy. Pure.
 */
#ifndef BLX_RECORD_DATA_H
#define BLX_RECORD_DATA_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* The numbers go over the wire to blixard-agentd. */
enum blx__data_kind {
	BLX__DATA_NONE = 0, /* it declares no directory */
	BLX__DATA_LOCAL = 1,
	BLX__DATA_SHARED = 2,
	BLX__DATA_DRBD = 3,
	BLX__DATA_REPLICATED = 4
};

static inline enum blx__data_kind blx__data_kind(const struct blx__data *data)
{
	return data->path[0] == '\0'   ? BLX__DATA_NONE
	       : data->shared          ? BLX__DATA_SHARED
	       : data->drbd[0] != '\0' ? BLX__DATA_DRBD
	       : data->replicated      ? BLX__DATA_REPLICATED
				       : BLX__DATA_LOCAL;
}

/* Returns whether a write of the old host could reach the storage of the next owner. */
static inline bool blx__data_risks_late_writes(enum blx__data_kind kind)
{
	return kind == BLX__DATA_SHARED || kind == BLX__DATA_DRBD;
}

#endif
