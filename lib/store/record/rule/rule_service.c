/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may write of a service's state, owner, node and unit. */
#include "store/record/rule/rule_impl.h"

#include "store/record/service/unit_of.h"
#include "store/record/table/same.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <string.h>

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

#define TO(state) (1u << BLX_SERVICE_##state)

bool blx__service_state_follows(int from, int to)
{
	static const unsigned follows[] = {
		[BLX_SERVICE_UNKNOWN] = TO(STARTING) | TO(STOPPED),
		[BLX_SERVICE_RUNNING] = TO(STOPPED) | TO(FAILED) | TO(MIGRATING) | TO(STARTING) |
					TO(STOPPING) | TO(UNKNOWN),
		[BLX_SERVICE_STOPPED] = TO(STARTING),
		[BLX_SERVICE_FAILED] = TO(RUNNING) | TO(STARTING) | TO(STOPPED) | TO(UNKNOWN),
		[BLX_SERVICE_MIGRATING] = TO(RUNNING) | TO(FAILED) | TO(STOPPED) | TO(UNKNOWN),
		[BLX_SERVICE_STARTING] = TO(RUNNING) | TO(FAILED) | TO(STOPPED) | TO(UNKNOWN),
		[BLX_SERVICE_STOPPING] = TO(STOPPED) | TO(FAILED),
	};

	return from == to ||
	       (from >= 0 && (size_t)from < sizeof follows / sizeof follows[0] && to >= 0 &&
		       to <= BLX_SERVICE_STOPPING && (follows[from] & 1u << to) != 0);
}

/* Checks that a member has written the record of the node. Without that, a later member of this
 * name could not tell that the service belongs to the host of an earlier one. */
static int check_claimed(const struct change *change, const char *name)
{
	void *node = NULL;
	int rv = blx__rule_decode(
		BLX_RECORD_HOST, blx__rule_item_of(change, BLX_RECORD_HOST, name), &node);

	if (rv == 0 && ((const struct blx__host *)node)->member == 0) {
		rv = blx__rule_refuse(change, BLX_EINVAL,
			"the member of that node has not written its record: it does so within "
			"seconds if it runs");
	}
	blx__rule_free(BLX_RECORD_HOST, node);
	return rv;
}

static int check_unit(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	char own[BLX_UNIT_NAME_SIZE];
	char was[BLX_UNIT_NAME_SIZE];
	char holder[BLX_NAME_SIZE];
	char why[BLX_NAME_SIZE + 128];
	int rv;

	blx__unit_of(change->name, after, own);
	if (before != NULL) {
		blx__unit_of(change->name, before, was);
		if (is(own, was) && blx__manager_is(before->manager, after->manager)) {
			return 0;
		}
	}
	if (change->units != NULL && !blx__unit_filter_claim(change->units, own)) {
		return 0;
	}
	rv = blx__unit_holder(
		change->tree, after->manager, own, blx__manager_may_be, change->item, holder);
	if (rv == BLX_ENOENT && blx__manager_is(after->manager, "system")) {
		return blx__rule_check_not_part(change, own);
	}
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(why, sizeof why,
		"its unit belongs to service %s: give this one another, or remove that", holder);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

/* The fields that only members write must not change. As an exception, any client may take
 * the service from its owner. */
static int check_facts(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	bool taken = before->owner[0] != '\0' && after->owner[0] == '\0' &&
		     after->seen == BLX_SERVICE_UNKNOWN && before->migration[0] == '\0';
	bool same = is(before->owner, after->owner) && before->seen == after->seen;
	bool same_left = before->left_count == after->left_count &&
			 memcmp(before->left, after->left, sizeof before->left) == 0;

	if ((same || taken) && same_left && is(before->seen_node, after->seen_node) &&
		is(before->migration, after->migration) && before->epoch == after->epoch &&
		(before->lease_epoch == after->lease_epoch || !blx__rule_knows_shards(change))) {
		return 0;
	}
	return blx__rule_refuse(change, BLX_EPERM,
		"only members write the owner, the epoch, the migration and the observed state");
}

/* While a host may run the service, a client must not change what that host relies on. */
static int check_held(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	char was[BLX_UNIT_NAME_SIZE];
	char own[BLX_UNIT_NAME_SIZE];

	if (blx__service_is_at_rest(before)) {
		return 0;
	}
	if (before->state != after->state || !is(before->node, after->node)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"only members write the state and the node while a host has the service");
	}
	blx__unit_of(change->name, before, was);
	blx__unit_of(change->name, after, own);
	if (!is(was, own) || !blx__manager_is(before->manager, after->manager) ||
		before->shared != after->shared || before->stop_agreed != after->stop_agreed) {
		return blx__rule_refuse(change, BLX_EPERM,
			"unit, manager and shared can only be changed while the service is "
			"stopped: stop it first");
	}
	return 0;
}

static int check_changed(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	int rv = check_facts(change, before, after);

	if (rv == 0) {
		rv = check_held(change, before, after);
	}
	if (rv == 0 && !blx__service_state_follows(before->state, after->state)) {
		rv = blx__rule_refuse(
			change, BLX_EINVAL, "a service in this state cannot change to that one");
	}
	return rv;
}

/* A new service has no owner, or it runs already and is adopted on the node where it runs. */
static int check_made(const struct change *change, const struct blx__service *after)
{
	bool adopted = after->owner[0] != '\0' && is(after->owner, after->seen_node) &&
		       is(after->owner, after->node) && after->seen == BLX_SERVICE_UNKNOWN &&
		       after->wanted == BLX_SERVICE_RUNNING &&
		       blx__rule_is_node(change, after->owner);
	bool fresh = after->owner[0] == '\0' && after->seen_node[0] == '\0';
	int rv = adopted && change->scope != WITHIN ? check_claimed(change, after->owner) : 0;

	if (rv != 0) {
		return rv;
	}
	if ((adopted || fresh) && after->left_count == 0 && after->epoch == 0 &&
		(after->lease_epoch == 0 || !blx__rule_knows_shards(change)) &&
		after->migration[0] == '\0') {
		return 0;
	}
	return blx__rule_refuse(change, BLX_EPERM,
		"a new service has no owner, epoch, or migration: members give them");
}

/* Checks the service against nodes and other services. */
static int check_among(const struct change *change, const struct blx__service *before,
	const struct blx__service *after, bool checks_node)
{
	static const struct blx__service none;
	const struct blx__service *was = before != NULL ? before : &none;
	int rv = checks_node ? blx__rule_check_node(change, was->node, after->node) : 0;

	if (rv == 0) {
		rv = blx__rule_check_node(change, was->prefer, after->prefer);
	}
	return rv != 0 ? rv : check_unit(change, before, after);
}

static int compare_service(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	int rv = before != NULL ? check_changed(change, before, after) : check_made(change, after);

	return rv != 0 || change->scope == WITHIN ? rv : check_among(change, before, after, true);
}

/* The leader alone makes, defines and removes the service of a VM. */
static int check_derived(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const char *const fields[] = {"vm", "receiver", "receiver_epoch", NULL};
	static const struct blx__service none;
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__service *was = before != NULL ? before : &none;
	const struct blx__service *is_now = after != NULL ? after : &none;
	void *vm = NULL;
	int rv = before == NULL
			 ? blx__rule_decode(BLX_RECORD_VM,
				   blx__rule_item_of(change, BLX_RECORD_VM, change->name), &vm)
			 : 0;

	if (rv == 0 && ((vm != NULL && blx__vm_is_managed(vm)) ||
			       !blx__record_same_in(of, was, is_now, fields) ||
			       (was->vm && !blx__record_same_in(
						   of, was, is_now, blx__vm_derived_fields)))) {
		rv = blx__rule_refuse(change, BLX_EPERM,
			"the leader derives this service from a VM: use \"blixard vm\" instead");
	}
	blx__rule_free(BLX_RECORD_VM, vm);
	return rv;
}

int blx__rule_check_service(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	int rv = check_derived(change, before, after);

	if (rv != 0) {
		return rv;
	}
	if (after != NULL) {
		return compare_service(change, before, after);
	}
	if (before == NULL || blx__service_is_at_rest(before)) {
		return 0;
	}
	return blx__rule_refuse(change, BLX_EPERM,
		before->left_count > 0 && blx__service_has_ended(before)
			? "a node that it left may still run it: start that node, or remove it "
			  "from the cluster once it is off"
			: "a host has it, or has not confirmed its stop: stop it first (svc stop)");
}

int blx__rule_check_service_across(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	/* The group refuses a client's change of the epoch. So a greater one shows that the catalog
	 * lags. The node may then be the leader's choice, and too new for the catalog. If the
	 * client has named one that does not exist, that is like a node that is removed afterwards.
	 */
	bool lags = after->epoch > (before != NULL ? before->epoch : 0);
	int rv = check_among(change, before, after, !lags);

	return rv == 0 && !lags && before == NULL && after->owner[0] != '\0'
		       ? check_claimed(change, after->owner)
		       : rv;
}
