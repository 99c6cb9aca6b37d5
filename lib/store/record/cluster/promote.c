/* SPDX-License-Identifier: Apache-2.0 */
/* cluster/promote.h says what the names of nodes mean after a promotion. */
#include "store/record/cluster/promote.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/cluster/recover.h"
#include "store/record/job/job.h"
#include "store/record/table/fields.h"
#include "store/record/service/data_define.h"
#include "store/record/service/on_node.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/structs.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/waiver.h"
#include "store/record/vm/vm_storage.h"

#include <stdio.h>
#include <string.h>

#define MARK_SIZE sizeof "@01234567"

static int decode(int kind, const struct blx__item *item, void *ret_record)
{
	return ret_record == NULL ? BLX_ENOMEM
				  : blx__record_decode(blx__record_of(kind), blx__item_value(item),
					    blx__item_value_len(item), ret_record, NULL);
}

static int kind_of(const struct blx__item *item, const uint8_t **ret_name, size_t *ret_len)
{
	return blx__record_kind_of_key(blx__item_key(item), item->key_len, ret_name, ret_len);
}

/* ---- homes ------------------------------------------------------------------------ */

static void mark_of(const uint8_t *cluster, char ret_mark[MARK_SIZE])
{
	char id[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(cluster, id);
	(void)snprintf(ret_mark, MARK_SIZE, "@%.8s", id);
}

/* A name that leaves no room for the mark stays cut, and ends in "@". An operator must restore it:
 * the rest could be the name of another node. */
static void move_home(const struct blx__promotion *promotion, char home[BLX_NAME_SIZE])
{
	char *at = strchr(home, '@');
	size_t len = strlen(home);
	char mark[MARK_SIZE];

	if (at != NULL) {
		mark_of(promotion->to, mark);
		if (strcmp(at, mark) == 0) {
			memset(at, 0, strlen(at));
		}
	} else if (len > 0 && memcmp(promotion->from, promotion->to, BLX__CLUSTER_ID_LEN) != 0) {
		mark_of(promotion->from, mark);
		if (len + MARK_SIZE <= BLX_NAME_SIZE) {
			memcpy(home + len, mark, MARK_SIZE);
		} else {
			home[len - 1] = '@';
		}
	}
}

/* The last constraint of a VM's service is the VM's home, if it has one. */
static int move_pin(const struct blx__promotion *promotion, const uint8_t *name, size_t len,
	struct blx__service *service)
{
	static const char dir[] = ":vms"; /* the NUL separates the components */
	struct blx__constraint *pin = &service->constraints[service->constraints_count - 1];
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	uint8_t key[sizeof dir + BLX__KEY_LEN_MAX];
	const struct blx__item *item;
	int rv;

	memcpy(key, dir, sizeof dir);
	memcpy(key + sizeof dir, name, len);
	item = blx__tree_get(promotion->tree, key, sizeof dir + len);
	rv = item != NULL ? decode(BLX_RECORD_VM, item, vm) : BLX_ENOENT;
	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	if (pin->kind == BLX__CONSTRAINT_ON_NODE &&
		strcmp(pin->values[0], blx__vm_pinned_node(vm)) == 0) {
		move_home(promotion, pin->values[0]);
	}
	blx__free(vm->extra);
	return 0;
}

/* Local data stays on its node, as the disks of a VM do. */
static void move_data(const struct blx__promotion *promotion, struct blx__service *service)
{
	if (blx__setting_of(promotion->tree, BLX__SETTING_VERSION) < BLX__FORMAT_DATA) {
		return;
	}
	blx__data_lose_trace(service);
	for (size_t i = 0; i < service->data_nodes_count; i++) {
		move_home(promotion, service->data_nodes[i]);
	}
}

/* ---- records ---------------------------------------------------------------------- */

static bool has_waivers(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_STAY;
}

/* The epoch stays, so hosts go on gating the unit. Migrations end because no service names them. */
static void forget_nodes(struct blx__service *service)
{
	bool was_placed = service->node[0] != '\0';

	memset(service->owner, 0, sizeof service->owner);
	memset(service->node, 0, sizeof service->node);
	memset(service->seen_node, 0, sizeof service->seen_node);
	memset(service->prefer, 0, sizeof service->prefer);
	memset(service->migration, 0, sizeof service->migration);
	memset(service->receiver, 0, sizeof service->receiver);
	memset(service->left, 0, sizeof service->left);
	service->left_count = 0;
	service->receiver_epoch = 0;
	service->seen = BLX_SERVICE_UNKNOWN;
	service->failures = 0;
	service->failures_before = 0;
	if (service->wanted == BLX_SERVICE_RUNNING || was_placed) {
		service->state = BLX_SERVICE_UNKNOWN;
		service->reason = BLX_REASON_NONE;
		(void)snprintf(service->detail, sizeof service->detail, "%s",
			service->wanted == BLX_SERVICE_RUNNING
				? "the cluster was promoted: a host of the old primary may still "
				  "run it"
				: "");
	}
}

static int promote_service(
	const struct blx__promotion *promotion, const struct blx__item *item, char **ret_text)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv = decode(BLX_RECORD_SERVICE, item, service);
	const uint8_t *name;
	size_t len;

	if (rv != 0) {
		return rv;
	}
	if (!promotion->is_resumed) {
		forget_nodes(service);
		move_data(promotion, service);
		if (blx__setting_of(promotion->tree, BLX__SETTING_VERSION) >=
			BLX__FORMAT_HOST_MEMBERS) {
			service->node_members_count = 0; /* the ids are those of another cluster */
		}
		if (has_waivers(promotion->tree)) {
			blx__waiver_lose_trace(service);
			memset(service->moved_from, 0, sizeof service->moved_from);
		}
		if (blx__setting_of(promotion->tree, BLX__SETTING_VERSION) >=
			BLX__FORMAT_SERVICE_FAILURES) {
			blx__service_clear_failed_nodes(service);
			/* The time of the old state is no origin for the new one. */
			service->timestamp =
				service->state != BLX_SERVICE_UNKNOWN ? service->timestamp : 0;
		}
	} else if (service->owner[0] != '\0' && service->migration[0] == '\0') {
		/* Its host has stopped it on purpose, which must not count as a failure. */
		memset(service->owner, 0, sizeof service->owner);
		service->seen = BLX_SERVICE_UNKNOWN;
	}
	if (service->vm && service->constraints_count > 0) {
		(void)kind_of(item, &name, &len);
		rv = move_pin(promotion, name, len, service);
	}
	if (rv == 0) {
		*ret_text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), service, NULL);
	}
	blx__free(service->extra);
	return *ret_text != NULL ? 0 : BLX_ENOMEM;
}

static int promote_vm(
	const struct blx__promotion *promotion, const struct blx__item *item, char **ret_text)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv = decode(BLX_RECORD_VM, item, vm);

	if (rv != 0) {
		return rv;
	}
	if (vm->home[0] != '\0' || vm->prefer[0] != '\0' || vm->storage.node[0] != '\0') {
		move_home(promotion, vm->home);
		move_home(promotion, vm->storage.node);
		move_home(promotion, vm->storage.copied_to);
		memset(vm->prefer, 0, sizeof vm->prefer);
		*ret_text = blx__record_encode(blx__record_of(BLX_RECORD_VM), vm, NULL);
		rv = *ret_text != NULL ? 0 : BLX_ENOMEM;
	}
	blx__free(vm->extra);
	return rv;
}

/* Members of an earlier version leave the record as it is, and all replicas must agree. */
static bool is_outdated_job(const struct blx__promotion *promotion, const struct blx__item *item)
{
	return promotion->is_forced && blx__job_key_is(blx__item_key(item), item->key_len) &&
	       blx__setting_of(promotion->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_RUN_ARGS;
}

int blx__record_promote(
	const struct blx__promotion *promotion, const struct blx__item *item, char **ret_text)
{
	const uint8_t *name;
	size_t len;
	int kind = kind_of(item, &name, &len);
	int rv = 0;

	*ret_text = NULL;
	if (kind == BLX_RECORD_SERVICE) {
		rv = promote_service(promotion, item, ret_text);
	} else if (kind == BLX_RECORD_VM && !promotion->is_resumed) {
		rv = promote_vm(promotion, item, ret_text);
	} else if (is_outdated_job(promotion, item)) {
		rv = blx__record_recover(item, ret_text);
	}
	return rv == BLX_ENOMEM ? rv : 0; /* nobody acts on a record that is not valid */
}

int blx__record_halted(const struct blx__tree *tree, const struct blx__item *item, char **ret_text)
{
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	const uint8_t *name;
	size_t len;
	int rv;

	*ret_text = NULL;
	if (kind_of(item, &name, &len) != BLX_RECORD_SERVICE || !has_waivers(tree) ||
		!blx__record_may_name(item, "Untraced")) {
		return 0;
	}
	service = blx__malloc(sizeof *service);
	rv = decode(BLX_RECORD_SERVICE, item, service);
	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	if (service->waiver == BLX_WAIVER_UNTRACED) {
		service->waiver = BLX_WAIVER_HOST_OFF;
		*ret_text = blx__record_encode(blx__record_of(BLX_RECORD_SERVICE), service, NULL);
		rv = *ret_text != NULL ? 0 : BLX_ENOMEM;
	}
	blx__free(service->extra);
	return rv;
}

int blx__record_reserved_by(const struct blx__item *item, struct blx__key *ret_key)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_RESERVATION);
	struct blx__migration migration;
	const uint8_t *name;
	size_t len;
	int rv = kind_of(item, &name, &len) == BLX_RECORD_MIGRATION
			 ? decode(BLX_RECORD_MIGRATION, item, &migration)
			 : BLX_ENOENT;

	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : BLX_ENOENT;
	}
	blx__free(migration.extra);
	return migration.state != BLX_MIGRATION_PREPARING &&
			       migration.state != BLX_MIGRATION_FINALIZING &&
			       blx__key_child(
				       of->what, of->dir, migration.service, ret_key, NULL) == 0
		       ? 0
		       : BLX_ENOENT;
}
