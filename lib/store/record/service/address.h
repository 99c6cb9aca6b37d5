/* SPDX-License-Identifier: Apache-2.0 */
/* The floating address of a service: which services may have one. Pure. */
#ifndef BLX_RECORD_ADDRESS_H
#define BLX_RECORD_ADDRESS_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

/* The kernel removes an expired address up to this much later (systemd/units/address/state.h). With
 * a shorter time to fence, the guard must remove it (systemd/units/guard/sweep.h). */
#define BLX__ADDRESS_STOP_MIN_MS 2000

/* Returns whether two fields have the same address, whatever their prefixes. */
bool blx__address_is_same(const char *a, const char *b);

/* Returns why nothing can have this address; NULL: something can. */
const char *blx__address_value_fault(const char *address);

/* Returns why the service cannot have its address; NULL: it can, or has none. */
const char *blx__service_address_fault(const struct blx__service *service);

/* Finds a service other than that of the item but that has the address. Skips the service of a
 * deployment's address. BLX_ENOENT, BLX_ENOMEM. */
int blx__address_holder(const struct blx__tree *tree, const char *address,
	const struct blx__item *but, char ret_name[BLX_NAME_SIZE]);

/* Finds the node whose member has the address as its own. BLX_ENOENT, BLX_ENOMEM. */
int blx__address_node(
	const struct blx__tree *tree, const char *address, char ret_name[BLX_NAME_SIZE]);

/* Sets the field "address" of a node from the HOST:PORT of its member. It stays empty unless HOST
 * could be a floating address. */
void blx__node_address_of(const char *member_address, char ret_address[BLX_NAME_SIZE]);

#endif
