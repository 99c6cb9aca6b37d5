/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the ids of hosts in the records of services (service/host_id.h). Each write of the leader
 * adds the missing ids. A record is outdated if another member has taken the node of one of its
 * hosts. The only step that is then written is the removal of that host from the record. So all
 * other deciders can compare names.
 *
 * The leader of each service decides that by the service's own record. The node can therefore pass
 * to its new member although the leader of the system group has only old replicas of other groups.
 */
#include "core/base/mem.h"
#include "store/record/service/data_define.h"
#include "store/record/service/host_id.h"
#include "store/record/service/on_node.h"
#include "store/record/service/waiver.h"
#include "store/record/vm/vm_storage.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/service/situation.h"

#include <string.h>

/* Returns the member that has the node; 0: none. */
static int64_t member_of(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return node != NULL ? node->facts.member : 0;
}

/* Returns a node that has another member than the record says, borrowed from it. NULL: none. */
static const char *find_replaced(const struct blx__scene *scene, const struct blx__service *service)
{
	for (size_t i = 0; i < service->node_members_count; i++) {
		const char *node = service->node_members[i].node;
		struct blx__host_id now = {node, member_of(scene, node)};

		if (now.member != 0 && blx__service_has_namesake(service, now)) {
			return node;
		}
	}
	return NULL;
}

/* Most records have only the id of their last node, and need not be decoded. */
void blx__scene_check_hosts(const struct blx__scene *scene, struct blx__scene_service *service)
{
	BLX__CLEANUP_FREE struct blx__service *record = NULL;
	uint64_t revision;

	if (!service->has_other_hosts) {
		const struct blx__scene_node *node = blx__scene_last_node_of(scene, service);

		service->has_replaced_host =
			node != NULL && node->claimed &&
			!blx__host_is((struct blx__host_id){node->name, node->facts.member},
				service->seen_node, service->seen_member);
		service->checked_members = scene->members_digest;
		return;
	}
	record = blx__malloc(sizeof *record);
	service->has_replaced_host = true; /* without memory, the next pass checks again */
	if (record != NULL &&
		blx__scene_read(scene, BLX_RECORD_SERVICE, service->name, record, &revision) == 0) {
		service->has_replaced_host = find_replaced(scene, record) != NULL;
		service->checked_members = scene->members_digest;
		blx__free(record->extra);
	}
}

/* ---- each write ------------------------------------------------------------------- */

static void read_storage_node(
	struct blx__hand *hand, const char *name, char ret_node[BLX_NAME_SIZE])
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	uint64_t revision;
	int rv = vm != NULL ? blx__scene_read(hand->scene, BLX_RECORD_VM, name, vm, &revision)
			    : BLX_ENOMEM;

	if (rv == 0) {
		memcpy(ret_node, vm->storage.node, BLX_NAME_SIZE);
		blx__free(vm->extra);
	}
	blx__hand_note(hand, rv == BLX_ENOMEM ? rv : 0);
}

static bool is_listed(const char *const *nodes, size_t count, const char *node)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(nodes[i], node) == 0) {
			return true;
		}
	}
	return false;
}

void blx__hand_identify_hosts(
	struct blx__hand *hand, const char *name, struct blx__service *service)
{
	const char *nodes[BLX__NODE_MEMBERS_MAX];
	char storage_node[BLX_NAME_SIZE] = "";
	size_t count;

	if (service->vm) {
		read_storage_node(hand, name, storage_node);
	}
	if (find_replaced(hand->scene, service) != NULL) {
		blx__hand_note(hand, BLX_ECONFLICT);
	}
	count = blx__service_list_hosts(service, storage_node, nodes);
	for (size_t i = service->node_members_count; i-- > 0;) {
		if (!is_listed(nodes, count, service->node_members[i].node)) {
			blx__service_remove_member(service, service->node_members[i].node);
		}
	}
	for (size_t i = 0; hand->scene->has_host_members && i < count; i++) {
		blx__service_add_member(
			service, (struct blx__host_id){nodes[i], member_of(hand->scene, nodes[i])});
	}
}

/* ---- a host that was replaced ----------------------------------------------------- */

/* The node keeps its member while a migration or an exclusive run needs it (depart.c). So only a
 * client can have written another id for such a node, and the fence must not end by that. */
static void forget_run(struct blx__hand *hand)
{
	struct blx__service *service = hand->service;
	bool has_ended = blx__service_has_ended(service);

	if (service->migration[0] != '\0' || !(service->shared || has_ended)) {
		return;
	}
	if (!has_ended) {
		blx__service_revoke(service);
		service->seen = BLX_SERVICE_STOPPED;
		service->seen_at = hand->scene->time_ns;
	}
	blx__host_make_former(service->seen_node);
}

/* The new host then checks the volumes as any host does that has not run the guest. */
static void forget_storage(struct blx__hand *hand, const char *node)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	uint64_t revision;
	int rv = vm != NULL ? blx__scene_read(hand->scene, BLX_RECORD_VM, hand->name, vm, &revision)
			    : BLX_ENOMEM;

	if (rv != 0) {
		blx__hand_note(hand, rv == BLX_ENOMEM ? rv : 0);
		return;
	}
	if (strcmp(vm->storage.node, node) == 0) {
		blx__host_make_former(vm->storage.node);
		blx__service_constrain(hand->service, vm, blx__vm_pinned_node(vm));
		blx__hand_put(hand, BLX_RECORD_VM, hand->name, vm, revision);
	}
	blx__free(vm->extra);
}

static void forget_host(struct blx__hand *hand, const char *replaced)
{
	struct blx__service *service = hand->service;
	char node[BLX_NAME_SIZE];

	memcpy(node, replaced, sizeof node);
	hand->forgets_host = true;
	blx__hand_rely_on_view(hand, node); /* or the record may have the newer member */
	blx__service_remove_member(service, node);
	(void)blx__service_forget_left(service, node);
	(void)blx__data_forget_node(service, node);
	if (strcmp(service->seen_node, node) == 0) {
		forget_run(hand);
	}
	if (service->vm) {
		forget_storage(hand, node);
	}
}

void blx__plan_namesakes(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		struct blx__hand hand;
		const char *node;

		if (service->open_columns != 0 || service->notes->moved ||
			!blx__service_may_need(scene, service, BLX__ACT_FORGET_HOST) ||
			!blx__hand_begin(&hand, scene, service->name)) {
			continue;
		}
		if (find_replaced(scene, hand.service) == NULL) {
			blx__hand_drop(&hand);
			continue;
		}
		while ((node = find_replaced(scene, hand.service)) != NULL) {
			forget_host(&hand, node);
		}
		blx__hand_end(&hand, moves, NULL);
	}
}
