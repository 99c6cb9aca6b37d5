/* SPDX-License-Identifier: Apache-2.0 */
/* Members below cluster version 6 store no outcomes, so the waiting client adds them to its own
 * copy of the record. It misses a state that ends between two of its reads. At version 6, a record
 * lacks outcomes only until its first request has ended. */
#include "workload/api/service.h"

#include "store/record/service/definition.h"
#include "store/record/service/outcome.h"

#include <stdio.h>
#include <string.h>

/* The record tells of a refused restart only for a second, and then of the old process. The request
 * has reset the count of failures. */
static void note_refused_restart(struct blx__service *service)
{
	struct blx__outcome *last =
		&service->requests.outcomes[service->requests.outcomes_count - 1];

	if (last->result == BLX__RESULT_DONE && service->failures > 0 &&
		blx__service_is_restart_pending(service)) {
		last->result = BLX__RESULT_FAILED;
		memcpy(last->node, service->owner, sizeof last->node);
		(void)snprintf(last->cause, sizeof last->cause,
			"it has failed, and still needs a restart; see the member's log there");
	}
}

void blx__service_add_outcomes_v5(struct blx__service *service, bool is_ready, bool is_restart)
{
	if (service->requests.outcomes_count > 0) {
		return;
	}
	blx__service_end_requests(service, is_ready);
	if (is_restart && service->requests.outcomes_count > 0) {
		note_refused_restart(service);
	}
}

void blx__vm_add_outcomes_v5(struct blx__vm *vm, bool is_ready)
{
	if (vm->requests.outcomes_count == 0) {
		blx__vm_end_requests(vm, is_ready);
	}
}
