/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about the ports of a service: shared with another, or not open to clients. */
#ifndef BLX_OPS_FINDINGS_PORTS_H
#define BLX_OPS_FINDINGS_PORTS_H

#include "ops/doctor/exam.h"

#include <blixard/store.h>

/* The ports that services take on their nodes. With names, one pass over the services finds those
 * that share a port. Zeroed, it needs less memory: the first pass only collects hashes, and a
 * second one is due if blx__taken_ports_repeat() says so. */
struct taken_ports {
	json_t *names;    /* owned; the first service for each node and port */
	uint64_t *hashes; /* owned; in the second pass only those that repeat, sorted */
	size_t count;
	size_t capacity;
};

/* Ends the first pass. Returns whether two services may share a port. */
bool blx__taken_ports_repeat(struct taken_ports *taken);
void blx__taken_ports_finish(struct taken_ports *taken);

/* Notes the ports of a listed service in taken. Takes its summary, and
 * returns that, or a copy with "shared_port" and "shared_with" if an earlier service has one of
 * them on the same node. NULL: out of memory. */
json_t *blx__summary_note_ports(
	struct taken_ports *taken, const blx_list_entry *entry, json_t *summary);

void blx__findings_check_ports(struct exam *exam, const char *name, const json_t *service);

#endif
