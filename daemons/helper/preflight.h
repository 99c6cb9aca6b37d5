/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What would make a start on this host fail, as far as that shows without a guest. The target of a
 * migration checks it before the guest is shut down at the source. A boot does not, so a wrong
 * prediction keeps no guest down. engine.h checks KVM, and storage.h the identity of the disks.
 */
#ifndef BLX_HELPER_PREFLIGHT_H
#define BLX_HELPER_PREFLIGHT_H

#include "disks.h"

/* If the request has "preflight", adds "obstacle" to the answer: the first one, or "". */
int preflight_describe(struct vm *vm, const struct runner *runner, const struct disks *disks);

#endif
