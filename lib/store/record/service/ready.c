/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/ready.h"

#include "store/record/service/health_check.h"

#include <string.h>

bool blx__service_passes_check(const struct blx__service *service)
{
	return service->readiness == BLX_READINESS_READY ||
	       (service->readiness == BLX_READINESS_UNKNOWN &&
		       !blx__check_has_probe(&service->check));
}

bool blx__service_is_ready(const struct blx__service *service)
{
	/* A guest that is being copied runs on. */
	bool runs = service->state == BLX_SERVICE_RUNNING || service->receiver[0] != '\0';
	/* Its host restarts it only after it has written that it awaits nothing. */
	bool is_restarting = service->restart > service->restarted && !service->awaits_program &&
			     !service->awaits_job;

	return runs && service->wanted == BLX_SERVICE_RUNNING && service->owner[0] != '\0' &&
	       strcmp(service->owner, service->node) == 0 && service->seen == BLX_SERVICE_RUNNING &&
	       !is_restarting && !service->withdrawn && blx__service_passes_check(service);
}
