/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/service/awaited.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/leader/decide/service/situation.h"
#include "workload/leader/decide/recovery.h"

#include <stdio.h>

enum deadline { NONE, FENCE, FENCE_IF_LAPSED, RECOVERY, DRAIN };

/* The name of the node stands between the two parts of a phrase. A phrase without the second part
 * names no node. */
static const struct {
	const char *name;
	const char *before;
	const char *after;
	enum deadline deadline;
} waits[BLX__AWAIT_COUNT] = {
	[BLX__AWAIT_FENCE] = {"Fence", "the fence of ", "", FENCE},
	[BLX__AWAIT_STOP] = {"Stop", "", " to report the stop", FENCE_IF_LAPSED},
	[BLX__AWAIT_RECOVERY] = {"Recovery", "the hosts of the former cluster", NULL, RECOVERY},
	[BLX__AWAIT_CONFIRMATION] = {"Confirmation", "a confirmation that it has stopped", NULL,
		NONE},
	[BLX__AWAIT_MAINTENANCE] = {"Maintenance", "the end of the maintenance", NULL, NONE},
	[BLX__AWAIT_LEASE] = {"Lease", "the host lease of ", ", or another node that fits", DRAIN},
	[BLX__AWAIT_ADOPTION] = {"Adoption", "", " to report whether the unit runs", NONE},
	[BLX__AWAIT_MIGRATION] = {"Migration", "the end of its migration", NULL, NONE},
	[BLX__AWAIT_ADDRESS] = {"Address", "a free address", NULL, NONE},
	[BLX__AWAIT_GATES] = {"Gates", "all hosts to gate the unit", NULL, NONE},
	[BLX__AWAIT_CAPACITY] = {"Capacity", "a node that fits, because ", " is drained", DRAIN},
	[BLX__AWAIT_RUN] = {"Run", "the end of its run, because ", " is drained", DRAIN},
	[BLX__AWAIT_REPLACEMENT] = {"Replacement", "its replacement, because ", " is drained",
		DRAIN},
	[BLX__AWAIT_HOST] = {"Host", "the next report of ", "", DRAIN},
	[BLX__AWAIT_PROGRAM] = {"Program", "", " to fetch the program", NONE},
	[BLX__AWAIT_PARTNER] = {"Partner", "the service that it must be together with", NULL, NONE},
	[BLX__AWAIT_WISH] = {"Wish", "a start or a stop", NULL, NONE},
};

static int64_t left_of(int64_t length_ns, int64_t passed_ns, int64_t age_ns)
{
	return passed_ns < length_ns - age_ns ? length_ns - age_ns - passed_ns : 0;
}

static bool has_lapsed(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node != NULL && node->lease_ms != 0 &&
	       scene->kept_ago(node->name, scene->data) >= node->lease_ms * BLX__NS_PER_MS;
}

static int64_t left_ns_of(const struct blx__scene *scene, const struct blx__scene_service *service,
	const struct blx__scene_node *node, const char *name, enum deadline deadline,
	int64_t age_ns)
{
	if ((deadline == FENCE || (deadline == FENCE_IF_LAPSED && has_lapsed(scene, node))) &&
		!service->shared) {
		return left_of(blx__scene_fence_ns(scene, service, node),
			scene->kept_ago(name, scene->data), age_ns);
	}
	if (deadline == RECOVERY && scene->recovery.stage != BLX__RECOVERY_HOSTS) {
		return left_of(blx__recovery_left_ns(scene, service->stop_agreed), 0, age_ns);
	}
	if (deadline == DRAIN && node != NULL && node->draining && node->drain_deadline != 0) {
		return left_of(node->drain_deadline, scene->time_ns, 0);
	}
	return BLX__NO_DEADLINE;
}

/* No rule changes until a silent owner is lost, but that is what an operator asks about. */
static bool awaits_renewal(const struct blx__scene *scene, const struct blx__scene_node *owner,
	int64_t age_ns, struct blx__service_wait *ret_wait)
{
	int64_t silent_ns;

	if (!has_lapsed(scene, owner) || owner->is_lost) {
		return false;
	}
	silent_ns = scene->kept_ago(owner->name, scene->data);
	*ret_wait = (struct blx__service_wait){
		.name = "Renewal", .left_ns = left_of(scene->limits.failed_ns, silent_ns, age_ns)};
	(void)snprintf(ret_wait->node, sizeof ret_wait->node, "%s", owner->name);
	(void)snprintf(ret_wait->text, sizeof ret_wait->text,
		"%s to renew its lease, or to count as lost", owner->name);
	return true;
}

void blx__service_wait_of(const struct blx__scene *scene, const struct blx__scene_service *service,
	int64_t age_ns, struct blx__service_wait *ret_wait)
{
	enum blx__awaited awaited = blx__service_rule_of(scene, service, ret_wait->text)->await;
	const char *node = service->owner[0] != '\0' ? service->owner : service->seen_node;
	const char *after;

	if (awaited == BLX__AWAIT_ADOPTION && blx__recovery_holds(scene, service)) {
		awaited = BLX__AWAIT_RECOVERY;
	}
	after = waits[awaited].after;
	*ret_wait = (struct blx__service_wait){.name = waits[awaited].name};
	if ((awaited == BLX__AWAIT_NOTHING || awaited == BLX__AWAIT_HOST) &&
		awaits_renewal(scene, blx__scene_owner_of(scene, service), age_ns, ret_wait)) {
		return;
	}
	if (awaited == BLX__AWAIT_NOTHING) {
		return;
	}
	POST(ret_wait->name != NULL);
	(void)snprintf(ret_wait->node, sizeof ret_wait->node, "%s", node);
	(void)snprintf(ret_wait->text, sizeof ret_wait->text, "%s%s%s", waits[awaited].before,
		after != NULL ? node : "", after != NULL ? after : "");
	ret_wait->left_ns = left_ns_of(scene, service, blx__scene_node_of(scene, node), node,
		waits[awaited].deadline, age_ns);
}
