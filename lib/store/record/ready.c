/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/ready.h"

bool blx__service_is_ready(const struct blx__service *service)
{
	return service->state == BLX_SERVICE_RUNNING && service->wanted == BLX_SERVICE_RUNNING &&
	       service->owner[0] != '\0' && service->restart <= service->restarted &&
	       !service->withdrawn;
}
