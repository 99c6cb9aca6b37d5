/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until a service or migration reaches the requested state. */
#ifndef BLX_KIT_SERVICE_H
#define BLX_KIT_SERVICE_H

#include "workload/define/service.h"

#include <blixard/service.h>

enum blx__service_end { BLX__SERVICE_RUNS, BLX__SERVICE_RESTS, BLX__SERVICE_MOVED };

struct blx__service_wait {
	const char *name;
	enum blx__service_end end;
	/* The request whose outcome ends the wait (service/outcome.h). 0: the call has made none,
	 * and waits for the state. */
	int64_t request;
	bool is_restart;
	const char *from; /* RUNS: on any node but this; NULL: on any node */
	const char *id;   /* MOVED: id of the migration; name may be unknown */
	uint64_t until_ns;
	const blx_service_opts *opts;
};

/* Returns 0; BLX_EFAILED with the node's message; BLX_ENOPLACE; BLX_ECONFLICT; BLX_ETIMEOUT. For a
 * migration returns like blx_service_migrate(). */
int blx__service_wait(blx_client *client, const struct blx__service_wait *wait, blx_error *error);
/* Like blx__service_wait(), after a write of the same call. If the wait gets no answer in
 * time, the outcome of the write is unknown. */
int blx__service_wait_after(
	blx_client *client, const struct blx__service_wait *wait, blx_error *error);

/* Add the outcomes that a cluster below version 6 does not store. is_ready: by the verdict. */
void blx__service_add_outcomes_v5(struct blx__service *service, bool is_ready, bool is_restart);
void blx__vm_add_outcomes_v5(struct blx__vm *vm, bool is_ready);

int blx__service_absent(blx_error *error, const char *name);

#endif
