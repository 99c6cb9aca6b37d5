/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/rule_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/service/definition.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/fields.h"
#include "store/record/table/label.h"
#include "store/record/service/on_node.h"
#include "store/record/table/same.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <string.h>

/* ---- which records ------------------------------------------------------------------ */

static const struct {
	const char *key;
	size_t len;
} places[] = {{":services", 9}, {":migrations", 11}, {":nodes", 6}, {":vms", 4}, {BLX__USES_DIR, 5},
	{BLX__UNITS_DIR, 6}, {BLX__DEPLOYMENTS_DIR, 12},
	{BLX__SETTING_VERSION_KEY, BLX__SETTING_VERSION_KEY_LEN}};

bool blx__rule_concerns(const struct blx__txn_line *op)
{
	size_t i;

	for (i = 0; i < sizeof places / sizeof places[0]; i++) {
		const char *key = places[i].key;
		size_t len = places[i].len;

		if (op->kind != BLX__TXN_GET &&
			(blx__key_is_within(op->key, op->key_len, key, len) ||
				(op->kind == BLX__TXN_DELETE_TREE && op->key_len <= len &&
					memcmp(key, op->key, op->key_len) == 0))) {
			return true;
		}
	}
	return false;
}

/* ---- refusing ------------------------------------------------------------------------ */

int blx__rule_refuse(const struct change *change, int code, const char *why)
{
	char path[BLX__PATH_TEXT_SIZE];

	PRE(code != 0);

	(void)blx__key_label(blx__item_key(change->item), change->item->key_len, path);
	return blx__error_set(change->error, code, "%.80s: %.300s", path, why);
}

int blx__rule_redirect(
	const struct change *change, const char *why, const char *verb, const char *name)
{
	char text[300];

	(void)snprintf(text, sizeof text, "%s: use \"blixard %s %.64s\" instead", why, verb, name);
	return blx__rule_refuse(change, BLX_EPERM, text);
}

/* Members of older versions apply a client's write of uses and lease epochs, so all must. */
static bool knows_shards(const struct change *change)
{
	return change->scope != ALL ||
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_GROUPS;
}

static bool is_kept(const struct blx__item *item)
{
	return item != NULL && item->keep_len > 0;
}

static int refuse_conditions(const struct change *change)
{
	return blx__rule_refuse(change, BLX_EINVAL,
		"it cannot have conditions: members would not notice its removal");
}

int blx__rule_decode(int kind, const struct blx__item *item, void **ret)
{
	const struct blx__record *of = blx__record_of(kind);

	*ret = blx__calloc(1, of->size);
	if (*ret == NULL) {
		return BLX_ENOMEM;
	}
	if (item != NULL && blx__record_decode(of, blx__item_value(item), item->value_len, *ret,
				    NULL) == BLX_ENOMEM) {
		blx__free(*ret);
		*ret = NULL;
		return BLX_ENOMEM;
	}
	return 0;
}

void blx__rule_free(int kind, void *record)
{
	if (record != NULL) {
		blx__free(*(char **)((char *)record + blx__record_of(kind)->extra_at));
		blx__free(record);
	}
}

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* Only changed constraints are checked, so that a stored record with incomplete ones can still be
 * stopped. Members of older versions apply any constraints, so all must until the version is 4. */
static int check_constraints(
	const struct change *change, int kind, const void *before, const void *after)
{
	static const char *const fields[] = {"constraints", NULL};
	const struct blx__service *service = after;
	const struct blx__vm *vm = after;

	if (after == NULL || (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM) ||
		change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_HOST_REPORTS ||
		(before != NULL &&
			blx__record_same_in(blx__record_of(kind), before, after, fields))) {
		return 0;
	}
	return kind == BLX_RECORD_VM
		       ? blx__constraints_check("VM", change->name, vm->constraints,
				 vm->constraints_count, change->error)
		       : blx__constraints_check("service", change->name, service->constraints,
				 service->constraints_count, change->error);
}

/* ---- services --------------------------------------------------------------------- */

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

const struct blx__item *blx__rule_item_of(const struct change *change, int kind, const char *name)
{
	return blx__tree_child(change->tree, blx__record_of(kind)->dir, name);
}

static bool is_node(const struct change *change, const char *name)
{
	return change->scope == WITHIN || blx__rule_item_of(change, BLX_RECORD_HOST, name) != NULL;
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

static int check_node(const struct change *change, const char *before, const char *after)
{
	char why[BLX_NAME_SIZE + 64] = "there is no node ";

	if (after[0] == '\0' || is(before, after) || is_node(change, after)) {
		return 0;
	}
	(void)strncat(why, after, BLX_NAME_SIZE);
	return blx__rule_refuse(change, BLX_EINVAL, why);
}

static int check_unit(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	char own[BLX_UNIT_NAME_SIZE];
	char was[BLX_UNIT_NAME_SIZE];
	char holder[BLX_NAME_SIZE];
	char why[BLX_NAME_SIZE + 128] = "its unit belongs to service ";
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
	(void)strncat(why, holder, BLX_NAME_SIZE);
	(void)strcat(why, ": give this one another, or remove that");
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
		(before->lease_epoch == after->lease_epoch || !knows_shards(change))) {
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
		       after->wanted == BLX_SERVICE_RUNNING && is_node(change, after->owner);
	bool fresh = after->owner[0] == '\0' && after->seen_node[0] == '\0';
	int rv = adopted && change->scope != WITHIN ? check_claimed(change, after->owner) : 0;

	if (rv != 0) {
		return rv;
	}
	if ((adopted || fresh) && after->left_count == 0 && after->epoch == 0 &&
		(after->lease_epoch == 0 || !knows_shards(change)) && after->migration[0] == '\0') {
		return 0;
	}
	return blx__rule_refuse(change, BLX_EPERM,
		"a new service has no owner, epoch, or migration: members give them");
}

/* Checks the service against nodes and other services. */
static int check_among(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const struct blx__service none;
	const struct blx__service *was = before != NULL ? before : &none;
	int rv = check_node(change, was->node, after->node);

	if (rv == 0) {
		rv = check_node(change, was->prefer, after->prefer);
	}
	return rv != 0 ? rv : check_unit(change, before, after);
}

static int compare_service(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	int rv = before != NULL ? check_changed(change, before, after) : check_made(change, after);

	return rv != 0 || change->scope == WITHIN ? rv : check_among(change, before, after);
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

static int check_service(const struct change *change, const struct blx__service *before,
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

/* ---- VMs -------------------------------------------------------------------------- */

/* A VM needs the service of its name. It may take over that of a removed VM, which is at rest. */
static int check_name_is_free(const struct change *change)
{
	const struct blx__item *item = blx__rule_item_of(change, BLX_RECORD_SERVICE, change->name);
	void *service = NULL;
	int rv = blx__rule_decode(BLX_RECORD_SERVICE, item, &service);

	if (rv == 0 && item != NULL && !((const struct blx__service *)service)->vm) {
		rv = blx__rule_refuse(change, BLX_ECONFLICT,
			"a service has this name: give the VM another, or remove that");
	}
	blx__rule_free(BLX_RECORD_SERVICE, service);
	return rv;
}

static int check_vm_nodes(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after)
{
	bool was_managed = before != NULL && blx__vm_is_managed(before);
	int rv = check_node(change, was_managed ? before->home : "", after->home);

	return rv != 0 ? rv : check_node(change, was_managed ? before->prefer : "", after->prefer);
}

static int check_vm(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after)
{
	bool was_managed = before != NULL && blx__vm_is_managed(before);
	const char *why;
	int rv = blx__vm_check(change->name, before, after, &why);

	if (rv != 0 || after == NULL || !blx__vm_is_managed(after)) {
		return rv != 0 ? blx__rule_refuse(change, rv, why) : 0;
	}
	if (is_kept(change->item)) {
		return refuse_conditions(change);
	}
	rv = check_vm_nodes(change, before, after);
	return rv != 0 || was_managed ? rv : check_name_is_free(change);
}

/* ---- migrations ------------------------------------------------------------------- */

/* Only members move a migration through its states. A client may request its abort, and may
 * remove it while it is still Preparing. */
static int check_migration(const struct change *change, const struct blx__migration *before,
	const struct blx__migration *after)
{
	static const char *const of_members[] = {"state", "answer_reason", "answer", "error_reason",
		"error", "ended_at", "source_key", "booted", "sizes", "copied", "total", "sent",
		"target_key", "address", "received", "cold", "copy_error", NULL};
	static const char *const added[] = {
		"source_process", "target_process", "continued", "rebooted", NULL};
	static const char *const fixed[] = {"service", "from", "to", "mode", "copy_disks", NULL};
	static const struct blx__migration none;
	const struct blx__record *of = blx__record_of(BLX_RECORD_MIGRATION);
	const struct blx__migration *was = before != NULL ? before : &none;
	bool keeps_rules_of_version_4;

	if (after == NULL) {
		return before == NULL || before->state == BLX_MIGRATION_PREPARING
			       ? 0
			       : blx__rule_refuse(change, BLX_EPERM,
					 "the migration is in progress: abort it (migrate abort)");
	}
	keeps_rules_of_version_4 =
		blx__record_same_in(of, was, after, added) &&
		(before == NULL || before->replace_disks == after->replace_disks);
	if (blx__record_same_in(of, was, after, of_members) &&
		(keeps_rules_of_version_4 || change->scope == WITHIN ||
			!blx__unit_reports_are_allowed(change->tree)) &&
		(before == NULL || blx__record_same_in(of, was, after, fixed))) {
		return 0;
	}
	return blx__rule_refuse(
		change, BLX_EPERM, "a new migration is Preparing, and members lead it from there");
}

/* ---- nodes ------------------------------------------------------------------------ */

/* A first start waits only for nodes with a lease. A member that is heard writes its lease again at
 * once, but a silent host may run the unit meanwhile. Older members apply such a write. */
static bool is_silent_host(const struct change *change, const struct blx__host *node)
{
	return node->lease != 0 && node->member != 0 && node->health != BLX_HEALTH_HEALTHY &&
	       !node->gone &&
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FITNESS;
}

/* The leader uses the lease to tell when a host must have stopped its services, and the
 * member to tell whose host it is. Only that member writes both. A client may only clear
 * them, and only when no service can run there. If a client creates the record, its lease
 * must not be shorter than the host.lease setting. */
static int check_node_info(
	const struct change *change, const struct blx__host *before, const struct blx__host *after)
{
	static const struct blx__host none;
	const struct blx__host *was = before != NULL ? before : &none;
	const struct blx__host *is_now = after != NULL ? after : &none;
	int64_t setting =
		(int64_t)(blx__setting_of(change->tree, BLX__SETTING_HOST_LEASE) / BLX__NS_PER_MS);
	bool made = before == NULL && is_now->member == 0 && is_now->lease >= setting;
	bool may_run = true;
	int rv;

	if ((is_now->lease_epoch != was->lease_epoch || is_now->fenced_stop != was->fenced_stop) &&
		knows_shards(change)) {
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

/* ---- all -------------------------------------------------------------------------- */

static int check_across(
	const struct change *change, int kind, const void *before, const void *after)
{
	const struct blx__service *service = kind == BLX_RECORD_SERVICE ? after : NULL;
	int rv;

	/* The group refuses a new service that has an epoch. So the catalog lags, and the node is
	 * not the client's choice. */
	if (service != NULL && before == NULL && service->epoch != 0) {
		return check_unit(change, NULL, service);
	}
	rv = service != NULL ? check_among(change, before, service) : 0;
	if (rv == 0 && service != NULL && before == NULL && service->owner[0] != '\0') {
		rv = check_claimed(change, service->owner);
	}
	return kind == BLX_RECORD_VM && after != NULL && blx__vm_is_managed(after)
		       ? check_vm_nodes(change, before, after)
		       : rv;
}

static int check(const struct change *change, int kind, const void *before, const void *after)
{
	if (change->scope == ACROSS) {
		return check_across(change, kind, before, after);
	}
	switch (kind) {
	case BLX_RECORD_SERVICE:
		return check_service(change, before, after);
	case BLX_RECORD_MIGRATION:
		return check_migration(change, before, after);
	case BLX_RECORD_HOST:
		return check_node_info(change, before, after);
	case BLX_RECORD_VM:
		return check_vm(change, before, after);
	default:
		IMPOSSIBLE("a record without rules");
	}
}

static int check_items(
	struct change change, const struct blx__item *old_item, const struct blx__item *new_item)
{
	const uint8_t *own;
	size_t own_len;
	void *before = NULL;
	void *after = NULL;
	int kind;
	int rv;

	PRE(old_item != NULL || new_item != NULL);

	change.item = new_item != NULL ? new_item : old_item;
	kind = blx__record_kind_of_key(
		blx__item_key(change.item), change.item->key_len, &own, &own_len);
	if (blx__setting_of_key(blx__item_key(change.item), change.item->key_len) ==
		BLX__SETTING_VERSION) {
		return blx__rule_refuse(
			&change, BLX_EPERM, "only members write the cluster version");
	}
	if (blx__item_begins(change.item, BLX__USES_DIR, sizeof BLX__USES_DIR) &&
		knows_shards(&change)) {
		return blx__rule_refuse(
			&change, BLX_EPERM, "only members write the uses of services");
	}
	if (blx__item_begins(change.item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR) &&
		blx__unit_reports_are_allowed(change.tree)) {
		return blx__rule_refuse(
			&change, BLX_EPERM, "only a node's own member reports on its units");
	}
	if (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_MIGRATION) {
		if (is_kept(new_item)) {
			return refuse_conditions(&change);
		}
	} else if (kind != BLX_RECORD_HOST && kind != BLX_RECORD_VM) {
		rv = old_item == NULL ? blx__rule_check_deployment(&change) : 0;
		return rv != 0 || new_item == NULL ? rv : blx__rule_check_vip(&change, old_item);
	}
	(void)blx__path_format_name(own, own_len, change.name);
	rv = old_item != NULL ? blx__rule_decode(kind, old_item, &before) : 0;
	if (rv == 0 && new_item != NULL) {
		rv = blx__rule_decode(kind, new_item, &after);
	}
	if (rv == 0 && kind == BLX_RECORD_SERVICE) {
		rv = blx__rule_check_copy(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_guest(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_job(&change, before, after);
	}
	if (rv == 0 && kind == BLX_RECORD_VM) {
		rv = blx__rule_check_vm_copy(&change, before, after);
	}
	if (rv == 0) {
		rv = check(&change, kind, before, after);
	}
	if (rv == 0 && kind == BLX_RECORD_SERVICE) {
		rv = blx__rule_check_address(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_colocation(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_data(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_waiver(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_fence(&change, before, after);
	}
	if (rv == 0) {
		rv = check_constraints(&change, kind, before, after);
	}
	blx__rule_free(kind, before);
	blx__rule_free(kind, after);
	return rv;
}

int blx__rule_check(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error)
{
	return check_items(
		(struct change){.tree = tree, .units = units, .error = error}, old_item, new_item);
}

int blx__rule_check_within(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error)
{
	int rv = old_item == NULL ? blx__rule_check_id(new_item, error) : 0;

	return rv != 0 ? rv
		       : check_items((struct change){.tree = tree, .scope = WITHIN, .error = error},
				 old_item, new_item);
}

int blx__rule_check_across(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error)
{
	return check_items(
		(struct change){.tree = tree, .units = units, .scope = ACROSS, .error = error},
		old_item, new_item);
}
