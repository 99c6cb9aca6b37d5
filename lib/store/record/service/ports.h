/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ports that a service declares: in JSON {"http": 8080}, and in its struct sorted by name. The
 * number of a port that is "auto" is in assigned_ports, which the service's host writes before it
 * starts the unit (host/run/agent_assign.c). Pure.
 */
#ifndef BLX_RECORD_PORTS_H
#define BLX_RECORD_PORTS_H

#include "store/record/table/structs.h"

#include <jansson.h>
#include <stdbool.h>

/* Returns whether this is a name for SRV records (RFC 6335, section 5.1), in lower case. */
bool blx__port_name_ok(const char *name);

/* Fills a zeroed list. Returns what the JSON must be if it is invalid, else NULL. */
const char *blx__ports_read(
	const json_t *json, struct blx__port ret_ports[BLX__PORTS_MAX], size_t *ret_count);
/* NULL: out of memory. */
json_t *blx__ports_write(const struct blx__port *ports, size_t count);

/* Returns the port with that name; NULL: there is none. */
const struct blx__port *blx__ports_find(
	const struct blx__port *ports, size_t count, const char *name);

static inline bool blx__service_declares_port(const struct blx__service *service, const char *name)
{
	return blx__ports_find(service->ports, service->ports_count, name) != NULL;
}

/* Returns how many of its ports are "auto". */
size_t blx__service_auto_ports(const struct blx__service *service);

/* Returns the fixed or assigned number of the service's port with that name. 0: it has no such
 * port, or its host has not assigned a number. */
uint16_t blx__service_port(const struct blx__service *service, const char *name);

/* Returns unreachable_ports as a set, with a bit for each index of the service's ports. */
uint8_t blx__service_unreachable(const struct blx__service *service);
void blx__service_set_unreachable(struct blx__service *service, uint8_t set);

/* Return a number that changes with the ports and their names; 0: the service has none. */
uint32_t blx__ports_digest(const struct blx__service *service);
uint32_t blx__assigned_ports_digest(const struct blx__service *service);

/* Returns the fixed ports that the service takes on its node. A guest with an address takes none.
 */
struct blx__host_ports blx__host_ports_of(const struct blx__service *service);
struct blx__host_ports blx__host_ports_of_use(const struct blx__service_use *use);

/* Returns a number that is in both sets; 0: there is none. */
uint16_t blx__host_ports_common(const struct blx__host_ports *a, const struct blx__host_ports *b);

/* Returns a port that both need at the node's address, so that they cannot share a node; 0: there
 * is none. */
static inline uint16_t blx__host_ports_clash(
	const struct blx__host_ports *a, const struct blx__host_ports *b)
{
	return a->is_floating || b->is_floating ? 0 : blx__host_ports_common(a, b);
}

#endif
