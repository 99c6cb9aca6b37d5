/* SPDX-License-Identifier: Apache-2.0 */
/* The user that a unit is asked to have, and the report of the user that runs it. */
#ifndef BLX_HOST_AGENT_USER_H
#define BLX_HOST_AGENT_USER_H

#include "workload/host/run/agent_impl.h"

/* Returns whether the service asks for another user or other privileges than the watch does, or
 * differs in whether its program is delivered. */
bool blx__agent_user_differs(
	const struct blx__agent_entry *entry, const struct blx__service *service);
/* Gives these to the watch, with the service's program. A driver may send the watch again at any
 * time, so they change only together. */
void blx__agent_user_watch(struct blx__agent_entry *entry, const struct blx__service *service);

/* Notes what the record says of the user. */
void blx__agent_user_take(struct blx__agent_entry *entry, const struct blx__service *service);
/* Returns whether that is wrong about the unit that runs here. */
bool blx__agent_user_is_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);
void blx__agent_user_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service);

/* Returns whether the unit is of a user's service manager that does not run on this host. */
bool blx__agent_lacks_manager(const struct blx__agent_entry *entry);

#endif
