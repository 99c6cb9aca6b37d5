/* SPDX-License-Identifier: Apache-2.0 */
/* The wait for a request to a service or a VM, which all calls with the option "wait" share. */
#ifndef BLX_KIT_SERVICE_H
#define BLX_KIT_SERVICE_H

#include "workload/define/service.h"

#include <blixard/service.h>
#include <blixard/vm.h>

struct blx__request_wait {
	const char *name;
	int wanted; /* Running or Stopped */
	/* The request whose outcome ends the wait (service/outcome.h). 0: the call has made none,
	 * and waits for the state. */
	int64_t request;
	bool is_restart;
	const char *from; /* a start is done on any node but this; NULL: on any node */
	uint64_t until_ns;
	/* Of a service or of a VM; the other one is NULL. Both are borrowed. */
	const blx_service_opts *opts;
	const blx_vm_opts *vm_opts;
};

/* Follows the write of the request. Returns 0; BLX_EFAILED with the node's message; BLX_ENOPLACE;
 * BLX_ECONFLICT; BLX_ETIMEOUT. Without an answer in time, the outcome of the write is unknown. */
int blx__request_wait(blx_client *client, const struct blx__request_wait *wait, blx_error *error);

/* Add the outcomes that a cluster below version 6 does not store. is_ready: by the verdict. */
void blx__service_add_outcomes_v5(struct blx__service *service, bool is_ready, bool is_restart);
void blx__vm_add_outcomes_v5(struct blx__vm *vm, bool is_ready);

int blx__service_absent(blx_error *error, const char *name);

#endif
