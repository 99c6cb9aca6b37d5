/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/moved_from.h"

#include "store/record/service/host_id.h"

#include <stdio.h>
#include <string.h>

void blx__comeback_note(const struct blx__hand *hand, const char *node, bool is_displaced)
{
	struct blx__service *service = hand->service;
	char *origin = service->moved_from;
	char from[BLX_NAME_SIZE];

	blx__host_plain_name(node, from);
	if (!hand->scene->has_waivers ||
		(strcmp(from, service->owner) == 0 && strcmp(origin, from) != 0)) {
		return; /* older members lack the field, or the service has not moved */
	}
	if (!is_displaced || strcmp(origin, service->owner) == 0) {
		memset(origin, 0, sizeof service->moved_from);
	} else if (origin[0] == '\0') {
		(void)snprintf(origin, sizeof service->moved_from, "%s", from);
	}
}
