/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes queued writes as one log entry, with the subject of each one. Loop thread only. */
#ifndef BLX_GROUP_BATCH_H
#define BLX_GROUP_BATCH_H

#include "core/base/list.h"

#include <stdint.h>

struct blx__group;
struct raft_buffer;

/* Encodes the first count requests of the list. The memory of ret_buf is libraft's. BLX_ENOMEM. */
int blx__batch_encode(struct blx__group *group, const struct blx__list *queued, unsigned count,
	uint64_t token, struct raft_buffer *ret_buf);

#endif
