/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For cluster versions up to 5, whose leaders take no attestations, and whose leases belong to no
 * boot (run/boot.h). The latter holds until the node's record names one.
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
#include "core/base/format.h"
#include "store/machine/shard/catalog.h"
#include "store/record/cluster/settings.h"
#include "workload/leader/decide/scene/scene.h"

/* ---- in place of attestations ----------------------------------------------------- */

/* A host that does not cover group 0 lacks more than a replica, such as its lease. */
void blx__steward_v5_follow_lag(struct blx__steward *steward)
{
	const struct blx__attestation *attestation = &steward->status.attestation;
	struct blx__group *group = steward->group;
	struct blx__steward_v5 *v5 = &steward->v5;

	v5->writes_lag = false;
	if (!blx__group_set_has(&attestation->covered, BLX__SYSTEM_GROUP)) {
		return;
	}
	blx__attestation_gap_follow(
		&v5->gap, attestation, &attestation->led, blx__group_now_ns(group));
	v5->writes_lag = (v5->gap.since_ns != 0 || v5->recorded_lag != 0) &&
			 blx__setting_of(blx__group_inside(group).tree, BLX__SETTING_VERSION) ==
				 BLX__FORMAT_LAGGING_HOSTS;
}

int64_t blx__steward_v5_lag(const struct blx__steward *steward)
{
	const struct blx__steward_v5 *v5 = &steward->v5;

	if (v5->writes_lag &&
		blx__attestation_gap_counts(&v5->gap, blx__group_now_ns(steward->group))) {
		return v5->gap.group;
	}
	return v5->writes_lag && v5->gap.since_ns == 0 ? 0 : v5->recorded_lag;
}

void blx__steward_v5_encode(
	const char *fault, enum blx__keep_form form, uint64_t halted_in, struct blx__buf *body)
{
	PRE(form != BLX__KEEP_STATUS || fault[0] != '\0');

	if (form == BLX__KEEP_HALTED || fault[0] != '\0') {
		blx__put_u64(body, halted_in);
	}
	if (fault[0] != '\0') {
		blx__put_text(body, form == BLX__KEEP_STATUS ? fault : "");
	}
}

bool blx__steward_v5_retracts(const struct blx__steward *steward)
{
	const struct blx__steward_status *status = &steward->status;

	return status->told.fault[0] != '\0' && status->fault[0] == '\0' && !status->is_sending &&
	       !blx__steward_names_boot(steward);
}

/* ---- in place of boots ------------------------------------------------------------ */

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
