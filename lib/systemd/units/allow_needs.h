/* SPDX-License-Identifier: Apache-2.0 */
/* The lines that definitions need in a host's list of allowed units. Pure. */
#ifndef BLX_SYS_ALLOW_NEEDS_H
#define BLX_SYS_ALLOW_NEEDS_H

#include "systemd/units/allow_rules.h"

#include <jansson.h>

/*
 * Appends {"service", "line"} to forbidden for each line that the rules lack. services has records
 * or definitions by name. One with "copies" or "update" is a deployment, and one with "vm" a VM.
 *
 * A line allows only the one name, and only for the units of that service. If no line can allow the
 * name, the item also has "impossible": true. If an appended line would have no effect, because
 * an earlier one names other users, the item has that line as "hidden_by". Returns 0 or BLX_ENOMEM.
 */
int blx__allow_needs_find(
	const struct blx__allow_rules *rules, json_t *services, json_t *forbidden);

/* For find_unlisted of the agent (host/run/agent.h). */
bool blx__allow_needs_first(
	const char *rules, const char *name, const char *definition, char *ret_line, size_t size);

/* Appends each rule to lines as a string, or as null if it is not UTF-8. Returns 0 or BLX_ENOMEM.
 */
int blx__allow_rules_list(const struct blx__allow_rules *rules, json_t *lines);

#endif
