/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data_move.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

/* A part may be the mount of the data, which is down on the target and after the stop. */
static const char *obstacle_of(const struct blx__service *service, const char *from)
{
	if (blx__data_kind(&service->data) != BLX__DATA_LOCAL) {
		return "has no local data to copy; migrate it without --copy-data";
	}
	if (service->data_accepted[0] != '\0' || service->data_stamp.id == 0) {
		return "has no stamp on its data yet; start or restart it first";
	}
	if (!blx__data_is_current(service, from)) {
		return "does not have its data on the source; see \"blixard svc data\"";
	}
	if (service->parts_count > 0) {
		return "has parts, which are down during a copy; stop it, and copy the data by "
		       "hand, "
		       "or remove the parts for the move";
	}
	return service->colocation[0] != '\0' && service->owner[0] != '\0'
		       ? "is in a colocation, which cannot move with data while it runs; stop its "
			 "services, migrate each with --copy-data, and start them"
		       : NULL;
}

bool blx__data_may_move(const char *name, const struct blx__service *service, const char *from,
	char ret_why[BLX__DETAIL_MAX])
{
	const char *obstacle = obstacle_of(service, from);

	if (obstacle != NULL) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.63s %.190s", name, obstacle);
	}
	return obstacle == NULL;
}

/* Any other directory may be the only one with some writes. An acceptance changes the id. */
bool blx__data_is_dispensable(const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	return dir->is_empty ||
	       (blx__data_content(dir) == BLX__CONTENT_SENT && dir->file.id == claim->stamp.id);
}

static void forget_left(struct blx__service *service, const char *node)
{
	size_t kept = 0;

	for (size_t i = 0; i < service->data_left_count; i++) {
		if (strcmp(service->data_left[i], node) != 0) {
			memmove(service->data_left[kept++], service->data_left[i], BLX_NAME_SIZE);
		}
	}
	memset(service->data_left + kept, 0, (BLX__DATA_NODES_MAX - kept) * BLX_NAME_SIZE);
	service->data_left_count = kept;
}

void blx__data_note_left(struct blx__service *service, const char *node)
{
	PRE(strlen(node) < BLX_NAME_SIZE);

	forget_left(service, node);
	if (service->data_left_count == BLX__DATA_NODES_MAX) {
		char oldest[BLX_NAME_SIZE];

		memcpy(oldest, service->data_left[0], sizeof oldest);
		forget_left(service, oldest);
	}
	memcpy(service->data_left[service->data_left_count++], node, strlen(node) + 1);
}

void blx__data_move(struct blx__service *service, const char *node)
{
	PRE(service->data_nodes_count == 1);
	PRE(service->owner[0] == '\0'); /* an owner could write to either copy */

	blx__data_note_left(service, service->data_nodes[0]);
	forget_left(service, node);
	blx__data_set_only_node(service, node);
	blx__data_stamp_move(&service->data_stamp, node);
}
