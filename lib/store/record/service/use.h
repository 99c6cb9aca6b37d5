/* SPDX-License-Identifier: Apache-2.0 */
/*
 * While services are sharded, the system group has a small record below /:uses for each service
 * that is on a node. It is written in the transaction that gives the service its node or takes it.
 * A replica of another group may lag by any time. But a replica of the system group alone shows all
 * that is in use, as of its own revision, which a transaction can guard. Only members write uses.
 * Pure.
 */
#ifndef BLX_RECORD_USE_H
#define BLX_RECORD_USE_H

#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#define BLX__USES_DIR ":uses"

extern const struct blx__record blx__use_record;

/* Derives the use from the service's record. ret_use is zeroed if it has none. */
void blx__use_of(
	const char *name, const struct blx__service *service, struct blx__service_use *ret_use);

/* Returns a number that is equal for equal uses. 0: the use is zeroed. */
uint64_t blx__use_digest(const struct blx__service_use *use);

/* Adds the ports that the service takes to its use. They need cluster version 5. */
void blx__use_add_ports(struct blx__service_use *use, const struct blx__service *service);

/* Like blx__use_digest(), for the ports, which that omits. 0: the use has none. */
uint32_t blx__use_ports_digest(const struct blx__service_use *use);

/* Returns a number that is equal for equal units. 0: the unit is empty. */
uint32_t blx__use_unit_hash(const char *unit);

/* Returns whether the key is that of a use, and sets its name, which is borrowed from the key. */
bool blx__use_key_is(const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len);

#endif
