/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Searches what a start of an exclusive unit pulls in. systemd starts these dependencies even if
 * the gate refuses the unit, no drop-in of the unit can remove them, and the guard does not stop
 * them. A dependency is harmless if
 *
 * - the host starts it anyway: a target pulls it in, or a socket or the like triggers it;
 * - it is a part of systemd, or has a gate of its own;
 * - it is bound to the unit, and either ordered after the unit or conditional on its permit;
 * - it is a socket, timer or path of the unit, or one of its parts (units/parts/list.h).
 */
#ifndef BLX_SYS_UNIT_PULLED_H
#define BLX_SYS_UNIT_PULLED_H

#include "systemd/units/parts/list.h"

struct blx__pulled;

/* finding is the cause and the remedy, or "" if all is harmless; NULL: systemd has not answered. It
 * is borrowed until return. The search is freed afterwards. */
typedef void blx__pulled_cb(void *data, const char *finding);

/* Returns whether a dependency of this name needs a search. */
bool blx__pulled_is_candidate(const char *name);

/* Has one query in flight at a time. parts is borrowed until the end, and may be NULL. Returns NULL
 * if the search cannot begin. */
struct blx__pulled *blx__pulled_search(const struct blx__unit_manager *manager, sd_bus *bus,
	const char *unit, const struct blx__parts_list *parts, blx__pulled_cb *cb, void *data);

/* Ends the search without cb. NULL is allowed. */
void blx__pulled_drop(struct blx__pulled *search);

#endif
