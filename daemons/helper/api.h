/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP sockets of cloud-hypervisor and Firecracker. */
#ifndef BLX_HELPER_API_H
#define BLX_HELPER_API_H

#include "runner.h"

/* Returns whether the runner has one of these hypervisors, with such a socket. */
bool api_is_offered(const struct runner *runner);

/* Asks the guest to shut down, again and again, until the hypervisor has ended. BLX_ECONNECT: none
 * listens. BLX_ETIMEOUT: it still runs at the deadline. */
int api_shutdown(struct vm *vm, const struct runner *runner, int64_t deadline_ms);

#endif
