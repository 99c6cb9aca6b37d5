/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may write of a node's lease, member and boot. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "core/base/time.h"
#include "store/record/cluster/recover.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/host_id.h"
#include "store/record/service/leftovers.h"
#include "store/record/service/on_node.h"

static const struct blx__host none;

/* A first start waits only for nodes with a lease. A member that is heard writes its lease again at
 * once, but a silent host may run the unit meanwhile. Older members apply such a write. */
static bool is_silent_host(const struct change *change, const struct blx__host *node)
{
	return node->lease != 0 && node->member != 0 && node->health != BLX_HEALTH_HEALTHY &&
	       !node->gone &&
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FITNESS;
}

/* Older members apply any write of the field. */
static bool changes_boot(
	const struct change *change, const struct blx__host *was, const struct blx__host *is_now)
{
	return is_now->lease_boot != was->lease_boot &&
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_BOOTS;
}

/* Without a boot in the record, any boot may claim the lease at once. */
static int check_boot(const struct change *change, const struct blx__host *is_now)
{
	bool may_run = true;
	int rv;

	if (is_now->lease_boot != 0) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only members give a node's lease to a boot");
	}
	rv = change->scope == ALL ? blx__node_may_run(change->tree, change->name, &may_run) : 0;
	return rv != 0 || !may_run
		       ? rv
		       : blx__rule_refuse(change, BLX_EPERM,
				 "a service may be running there, and this record says under which "
				 "boot: keep \"lease_boot\", or stop or move the service first");
}

/* The leader uses the lease to tell when a host must have stopped its services, and the
 * member to tell whose host it is. Only that member writes both. A client may only clear
 * them, and only when no service can run there. If a client creates the record, its lease
 * must not be shorter than the host.lease setting. */
static int check_lease(
	const struct change *change, const struct blx__host *before, const struct blx__host *after)
{
	const struct blx__host *was = before != NULL ? before : &none;
	const struct blx__host *is_now = after != NULL ? after : &none;
	int64_t setting =
		(int64_t)(blx__setting_of(change->tree, BLX__SETTING_HOST_LEASE) / BLX__NS_PER_MS);
	bool made = before == NULL && is_now->member == 0 && is_now->lease >= setting;
	bool may_run = true;
	int rv;

	if ((is_now->lease_epoch != was->lease_epoch || is_now->fenced_stop != was->fenced_stop) &&
		blx__rule_knows_shards(change)) {
		if (is_now->lease_epoch != 0 || is_now->fenced_stop != 0) {
			return blx__rule_refuse(change, BLX_EPERM, "only the leader fences a node");
		}
	} else if (made || (is_now->lease == was->lease && is_now->member == was->member)) {
		return 0;
	}
	if (is_now->lease != 0 || (is_now->member != 0 && is_now->member != was->member)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"only the node's own member writes its lease and its member");
	}
	if (after != NULL && is_silent_host(change, was)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"the node is not Healthy, and a first start waits for it only while this "
			"record has its lease: keep \"lease\" and \"member\", or remove the node");
	}
	rv = change->scope == ALL ? blx__node_may_run(change->tree, change->name, &may_run) : 0;
	return rv != 0 || !may_run
		       ? rv
		       : blx__rule_refuse(change, BLX_EPERM,
				 "a service may be running there, and the lease in this record "
				 "says until when: stop or move the service first");
}

/* A node that a member has claimed without a lease runs no units. A restore waits for its host all
 * the same, but older members let a client remove it. */
static bool is_to_report(const struct change *change, const struct blx__host *node)
{
	if (node == NULL || node->former_units_off) {
		return false;
	}
	if (blx__restore_is_waiting(change->tree) &&
		blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FORMER_HOSTS) {
		return true;
	}
	return !node->drivers_only &&
	       (node->member == 0 || node->member == BLX__MEMBER_RECOVERED || node->lease != 0);
}

/* The leader of a recovered cluster waits for a host only while its node has a record that calls
 * for a report. No service's record shows what such a host runs. */
static int check_recovery(
	const struct change *change, const struct blx__host *before, const struct blx__host *after)
{
	bool is_awaited = false;
	int rv = 0;

	if (is_to_report(change, before) &&
		(after == NULL || after->member != before->member ||
			after->lease != before->lease) &&
		change->item->create_revision < blx__recovery_revision(change->tree)) {
		rv = blx__recovery_lacks_report(change->tree, change->name, &is_awaited);
	}
	if (rv != 0 || !is_awaited) {
		return rv;
	}
	return blx__rule_redirect(change,
		"the recovered cluster waits for this host's report; if the host is off",
		"node confirm-off", change->name);
}

int blx__rule_check_host(
	const struct change *change, const struct blx__host *before, const struct blx__host *after)
{
	const struct blx__host *is_now = after != NULL ? after : &none;
	int rv = check_lease(change, before, after);

	rv = rv != 0 ? rv : check_recovery(change, before, after);
	return rv == 0 && changes_boot(change, before != NULL ? before : &none, is_now)
		       ? check_boot(change, is_now)
		       : rv;
}
