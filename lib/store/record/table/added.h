/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What later versions have added to records, in a cluster with members of an earlier one. Each
 * replica applies the rules of rule/rule.h and by_agent.h by itself, so all must read a record in
 * the same way, whatever a client has put there. Pure.
 *
 * - An earlier member keeps an added field as an unknown one, with any value. So an invalid value
 *   is unknown here too (table/fields.h), and an agent writes the field back as it was.
 * - An earlier member cannot read a record with an added value of an enum, or with a driver as
 *   its manager, or with a long command (words.h). So the leader refuses such a record.
 */
#ifndef BLX_RECORD_ADDED_H
#define BLX_RECORD_ADDED_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <stdint.h>

struct blx__record;

/* For the leader: refuses a put that members of that cluster version would read differently,
 * and a change of a deployment or a job. Passes other lines. BLX_EVERSION, BLX_ENOMEM. */
int blx__added_check_put(const struct blx__txn_line *put, uint32_t version, blx_error *error);

/* Lets a record that was decoded from the item be encoded with the item's fields that the cluster
 * version lacks, even with their defaults. An earlier member takes the omission of one for a
 * change. BLX_ENOMEM. */
int blx__added_keep(const struct blx__record *record, const struct blx__item *item,
	uint32_t version, void *decoded);

#endif
