/* SPDX-License-Identifier: Apache-2.0 */
/* Findings about the ports of a service: shared with another, or not open to clients. */
#ifndef BLX_OPS_FINDINGS_PORTS_H
#define BLX_OPS_FINDINGS_PORTS_H

#include "ops/doctor/exam.h"

#include <blixard/store.h>

/* Notes the ports of a listed service in taken, an object that begins empty. Takes its summary, and
 * returns that, or a copy with "shared_port" and "shared_with" if an earlier service has one of
 * them on the same node. NULL: out of memory. */
json_t *blx__summary_note_ports(json_t *taken, const blx_list_entry *entry, json_t *summary);

void blx__findings_check_ports(struct exam *exam, const char *name, const json_t *service);

#endif
