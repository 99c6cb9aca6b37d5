/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/vm/live.h"

#include "core/base/assert.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "store/record/table/names.h"

#include <stdio.h>
#include <string.h>

/* One failed copy may be a crash of a host. Failures that are older belong to an earlier drain. */
#define COPY_FAILURES_MAX 2
#define COPY_FAILURES_NS  (3600 * BLX__NS_PER_S)

const char *blx__live_why_futile(
	const struct blx__scene *scene, const struct blx__migration *migration)
{
	unsigned failures = 0;

	if (migration->mode != BLX_MIGRATION_AUTO || migration->cold[0] != '\0' ||
		strcmp(migration->reason, "drain") != 0) {
		return NULL;
	}
	for (size_t i = 0; i < scene->migrated_count; i++) { /* the oldest comes first */
		const struct blx__scene_migrated *ended = scene->migrated[i];

		if (strcmp(ended->service, migration->service) == 0 &&
			scene->time_ns - ended->ended_at < COPY_FAILURES_NS) {
			failures = ended->failed && ended->copy_failed ? failures + 1 : 0;
		}
	}
	return failures >= COPY_FAILURES_MAX ? "its guest could not be copied in two attempts"
					     : NULL;
}

/* Before cluster version 4, a client may have written the fields, and no host answers. */
static bool is_tracked(const struct blx__scene *scene, const struct blx__migration *migration)
{
	return scene->has_unit_reports && blx__live_is_tracked(migration);
}

bool blx__live_awaits_outcome(
	const struct blx__scene *scene, const struct blx__migration *migration)
{
	return is_tracked(scene, migration) && !migration->continued && !migration->rebooted;
}

void blx__live_arrive(const struct blx__scene *scene, struct blx__migration *migration)
{
	char text[BLX__DETAIL_MAX];

	PRE(migration->state == BLX_MIGRATION_STARTING);

	if (!is_tracked(scene, migration) || migration->continued) {
		return;
	}
	if (migration->rebooted) {
		(void)snprintf(text, sizeof text,
			BLX__TEXT_MIGRATION_FAILED
			": the guest was lost, and has booted again on %s",
			migration->to);
	} else {
		(void)snprintf(text, sizeof text,
			BLX__TEXT_MIGRATION_FAILED
			": %s has the VM, but has not confirmed that its guest has continued",
			migration->to);
	}
	migration->error_reason =
		migration->rebooted ? BLX_REASON_GUEST_LOST : BLX_REASON_NODE_SILENT;
	(void)snprintf(migration->error, sizeof migration->error, "%s", text);
}

void blx__live_lose(const struct blx__scene *scene, struct blx__migration *migration)
{
	if (is_tracked(scene, migration)) {
		migration->continued = 0;
		migration->rebooted = 1;
	}
}

/* The guard has then begun to stop the guest, even if the host's clock is slow by a tenth. */
static bool has_lost_lease(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, service->owner);

	return node != NULL && node->lease_ms > 0 && !service->awaits_host &&
	       !scene->share.is_remote &&
	       scene->kept_ago(node->name, scene->data) >= node->lease_ms * BLX__NS_PER_MS * 9 / 8;
}

void blx__live_end_rollback(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__migration *migration)
{
	static const char lost[] = "; the guest was lost, and boots again";

	if (service->wanted == BLX_SERVICE_RUNNING &&
		(service->owner[0] == '\0' || has_lost_lease(scene, service))) {
		blx__live_lose(scene, migration);
	}
	if (migration->rebooted) {
		migration->error[sizeof migration->error - sizeof lost] = '\0';
		blx__text_cut_whole(migration->error);
		memcpy(migration->error + strlen(migration->error), lost, sizeof lost);
	}
}
