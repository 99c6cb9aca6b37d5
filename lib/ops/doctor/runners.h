/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's comparison of the runners that the hosts have with the definitions of VMs. */
#ifndef BLX_OPS_RUNNERS_H
#define BLX_OPS_RUNNERS_H

#include "ops/doctor/exam.h"

#include <blixard/client.h>

/* On the host of that node: adds "runner" to the entry of each VM that is to run. It has "hash",
 * which is empty if the host has none, "booted", "defined" and "has_home". */
void blx__runners_add(blx_client *client, const char *node, json_t *units);

void blx__findings_check_runners(struct exam *exam, const char *name, const json_t *service);

/* Reports a guest that has changed from KVM to emulation. */
void blx__findings_check_kvm(struct exam *exam, const char *name, const json_t *vm);

#endif
