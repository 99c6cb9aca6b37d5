/* SPDX-License-Identifier: Apache-2.0 */
/* Maps services to units of a service manager, and back. Pure. */
#ifndef BLX_RECORD_UNIT_OF_H
#define BLX_RECORD_UNIT_OF_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <blixard/unit.h>
#include <stdbool.h>

/* Returns the unit in the service's record, or "<name>.service" if it has none. */
void blx__unit_of(
	const char *name, const struct blx__service *service, char ret_unit[BLX_UNIT_NAME_SIZE]);

/* Copies have units with their numbers, and such units form a family. Returns the number, and sets
 * the family: "worker@.service" for "worker@2.service", and "app..service" for "app.2.service". 0:
 * the unit has no number, and the family is the unit itself. */
unsigned long blx__unit_family(const char *unit, char ret_family[BLX_UNIT_NAME_SIZE]);

/* The unit of a VM, as microvm.nix names it. */
#define BLX__VM_UNIT_PREFIX "microvm@"
#define BLX__VM_UNIT_FORMAT BLX__VM_UNIT_PREFIX "%s.service"
/* The unit that serves its shares has this in the place of BLX__VM_UNIT_PREFIX. */
#define BLX__VM_SHARES_UNIT_PREFIX "microvm-virtiofsd@"

/* Returns false if the unit is not that of a VM. */
bool blx__vm_of_unit(const char *unit, char ret_name[BLX_NAME_SIZE]);

/* Returns whether both names mean the same manager. "" means "system". */
bool blx__manager_is(const char *a, const char *b);

/* Returns whether both names could mean the same manager on some host. "user" is the user
 * that the member runs as, and "" is the manager that the member was configured to use. */
bool blx__manager_may_be(const char *a, const char *b);

/* Finds the service that has the unit, ignoring the item but. If several have it, the oldest
 * counts. same is one of the two functions above. BLX_ENOENT: no service has the unit.
 * BLX_ENOMEM. */
int blx__unit_holder(const struct blx__tree *tree, const char *manager, const char *unit,
	bool (*same)(const char *a, const char *b), const struct blx__item *but,
	char ret_name[BLX_NAME_SIZE]);

#endif
