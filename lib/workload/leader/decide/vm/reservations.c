/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a reservation for each VM that a node has: Pending while the VM starts there, Bound once it
 * has run, and none after it has left. The capacity is safe without it, because the transaction
 * that gives the service its node claims that. Placement counts both of one name once.
 *
 * A reservation that a program has made under the VM's name is left alone, and so is that of a
 * migration, which replaces the VM's own.
 */
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"

#include <string.h>

static bool is_on_node(const struct blx__scene_service *service)
{
	return service->vm && service->node[0] != '\0' &&
	       (service->owner[0] != '\0' || service->state != BLX_SERVICE_STOPPED);
}

static bool is_to_decide(const struct blx__scene_service *service)
{
	return !service->notes->moved && service->migration[0] == '\0';
}

/* service NULL: there is none. */
static void release(const struct blx__scene *scene, const struct blx__scene_reservation *stored,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;

	blx__hand_begin_for(&hand, scene, stored->name);
	if (service != NULL) {
		blx__hand_rely_on_record(
			&hand, BLX_RECORD_SERVICE, stored->name, service->revision);
	}
	blx__hand_rely_on_record(&hand, BLX_RECORD_RESERVATION, stored->name, stored->revision);
	blx__hand_delete(&hand, BLX_RECORD_RESERVATION, stored->name);
	blx__hand_end(&hand, moves, NULL);
}

/* revision: of the stored reservation; 0: there is none. */
static void reserve(const struct blx__scene *scene, const struct blx__scene_service *service,
	bool is_bound, uint64_t revision, struct blx__moves *moves)
{
	struct blx__reservation reservation = {.cpu = service->cpu,
		.memory = service->memory,
		.state = is_bound ? BLX_RESERVATION_BOUND : BLX_RESERVATION_PENDING,
		.timestamp = scene->time_ns,
		.vm = 1};
	struct blx__hand hand;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return;
	}
	memcpy(reservation.node, service->node, sizeof reservation.node);
	memcpy(reservation.group, hand.service->group, sizeof reservation.group);
	blx__hand_rely_on_record(&hand, BLX_RECORD_SERVICE, service->name, service->revision);
	blx__hand_put(&hand, BLX_RECORD_RESERVATION, service->name, &reservation, revision);
	blx__hand_move(&hand, moves, NULL);
	blx__hand_drop(&hand);
}

bool blx__reservation_is_settled(
	const struct blx__scene_reservation *stored, const struct blx__scene_service *service)
{
	return !stored->is_of_vm || (service != NULL && is_on_node(service));
}

bool blx__vm_reservation_is_settled(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_reservation *stored =
		blx__roll_find(&scene->rolls[BLX__SCENE_RESERVATIONS], service->name);

	/* A leader of an earlier version would refuse to migrate a VM with a reservation. */
	if (!scene->has_unit_reports || service->owner[0] == '\0' || !is_on_node(service) ||
		(stored != NULL && !stored->is_of_vm)) {
		return true;
	}
	return stored != NULL && strcmp(stored->node, service->node) == 0 &&
	       (stored->is_bound || service->seen != BLX_SERVICE_RUNNING) &&
	       stored->cpu == service->cpu && stored->memory == service->memory;
}

/* A start is always seen as Pending first, however quickly the guest boots. */
static void follow(const struct blx__scene *scene, const struct blx__scene_vm *vm,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	const struct blx__scene_reservation *stored =
		blx__roll_find(&scene->rolls[BLX__SCENE_RESERVATIONS], vm->name);
	const struct blx__scene_node *node = blx__scene_owner_of(scene, service);
	bool is_there = stored != NULL && strcmp(stored->node, service->node) == 0;
	bool runs = service->seen == BLX_SERVICE_RUNNING;
	bool is_bound = is_there ? stored->is_bound || runs : runs && vm->is_running;

	/* decide/depart.c ends the reservations of a node that is gone. */
	if (node != NULL && !node->gone) {
		reserve(scene, service, is_bound, stored != NULL ? stored->revision : 0, moves);
	}
}

void blx__plan_reservations(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_reservation *stored;
	const struct blx__scene_vm *vm;

	BLX__FOREACH_DUE (stored, scene, BLX__SCENE_RESERVATIONS, !blx__moves_full(moves)) {
		const struct blx__scene_service *service =
			stored->is_of_vm ? blx__scene_service_of(scene, stored->name) : NULL;

		if (!blx__reservation_is_settled(stored, service) &&
			(service != NULL ? is_to_decide(service)
					 : blx__scene_holds(scene, stored->name))) {
			release(scene, stored, service, moves);
		}
	}
	BLX__FOREACH_DUE (vm, scene, BLX__SCENE_VMS, !blx__moves_full(moves)) {
		const struct blx__scene_service *service = blx__scene_service_of(scene, vm->name);

		if (service != NULL && is_to_decide(service) &&
			!blx__vm_reservation_is_settled(scene, service)) {
			follow(scene, vm, service, moves);
		}
	}
}
