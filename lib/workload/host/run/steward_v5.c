/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For cluster versions up to 5, whose leases belong to no boot (run/boot.h), and from then until
 * the node's record names one.
 *
 * A member whose disk went back (group/rollback.h) may run on a clone of its host. The original
 * then runs the node's services until its last lease has been fenced. So this host takes no lease
 * for that long, and to the leader the node is as silent as a lost one.
 *
 * The leader has one connection for each member, and sends the receipt before any answer. So the
 * original cannot renew while this process is connected to the leader, and only that time counts.
 */
#include "workload/host/run/steward.h"

#include "cluster/group/clone_v5.h"
#include "cluster/group/group.h"
#include "cluster/net/peers.h"
#include "core/base/assert.h"
#include "store/machine/shard/catalog.h"
#include "workload/leader/decide/scene/scene.h"

static bool reaches_leader(struct blx__group *group)
{
	const struct blx__group_info *info = blx__group_info(group);

	return info->caught_up && info->leader != 0 &&
	       (blx__group_is_leader(group) || blx__peers_connected(info->peers, info->leader));
}

static bool is_fenced(struct blx__steward *steward, uint64_t waited_ns)
{
	struct blx__catalog *catalog = blx__group_info(steward->group)->catalog;
	int64_t lease_ms = (int64_t)(steward->length.recorded_ns / BLX__NS_PER_MS);
	struct blx__image *image;
	bool has_expired;

	if (blx__catalog_is_sharded(catalog) && !blx__catalog_is_whole(catalog)) {
		return false; /* the stop timeouts of some services are unknown */
	}
	image = blx__catalog_pin(catalog);
	has_expired = image != NULL &&
		      blx__halt_has_expired(&steward->clone.halt, blx__image_tree(image),
			      lease_ms != 0 ? lease_ms : BLX__LEASE_MAX_MS, (int64_t)waited_ns);
	blx__image_unref(image);
	return has_expired;
}

void blx__steward_await_original(struct blx__steward *steward)
{
	struct blx__steward_clone *clone = &steward->clone;
	uint64_t rollbacks = blx__group_info(steward->group)->rollbacks;
	uint64_t now;

	INVARIANT(clone->awaited <= rollbacks);

	if (!blx__clone_is_suspected(steward->group)) {
		return;
	}
	now = blx__group_now_ns(steward->group);
	if (steward->recorded_boot != 0) {
		blx__clone_clear(steward->group);
	} else if (clone->awaited != rollbacks || !reaches_leader(steward->group)) {
		*clone = (struct blx__steward_clone){.awaited = rollbacks, .since_ns = now};
	} else if (is_fenced(steward, now - clone->since_ns)) {
		blx__clone_clear(steward->group);
	}
}
