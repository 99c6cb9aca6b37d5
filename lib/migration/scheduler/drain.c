/* SPDX-License-Identifier: Apache-2.0 */
/* Plans migrations that nobody requested individually: off drained nodes and dead links, and to
 * nodes where the constraints hold. */
#include "migration/scheduler/drain.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "migration/scheduler/target.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/place/service.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/stop_order.h"
#include "placement/place.h"
#include "store/kv/slots.h"
#include "store/record/service/explanation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The number of services whose constraints one look checks, in turn. */
#define CHECKED_MAX 16

/* The wait after a failed migration. It spares a service that answers, as each try stops it. One
 * on a dead link has nothing to lose. */
#define AGAIN_AFTER_NS     (30 * BLX__NS_PER_S)
#define NO_CARRIER_WAIT_NS (5 * BLX__NS_PER_S)

static bool can_migrate(const struct blx__scene_service *service)
{
	return blx__scene_may_move(service, BLX__MOVE_PLANNED);
}

/* True if a planned migration of the service failed a moment ago. Another one would probably fail,
 * too. That of an operator says nothing about the node that the leader would choose. */
static bool went_wrong(
	const struct blx__scene *scene, const struct blx__scene_service *service, int64_t wait_ns)
{
	size_t i;

	for (i = 0; i < scene->migrated_count; i++) {
		const struct blx__scene_migrated *migrated = scene->migrated[i];

		if (!migrated->failed || !blx__colocation_has(scene, service, migrated->service) ||
			scene->time_ns - migrated->ended_at >= wait_ns) {
			continue;
		}
		if (!blx__waits_is_over(scene->waits, BLX__WAIT_MIGRATE_AGAIN, migrated->id,
			    migrated->revision, wait_ns)) {
			return true;
		}
	}
	return false;
}

/* An id starts with the time. The revision of the look and the index among its moves put those of
 * one moment in order. */
static void make_id(const struct blx__scene *scene, const struct blx__moves *moves,
	const char *service, char ret_id[BLX_NAME_SIZE])
{
	PRE(!blx__moves_full(moves));

	(void)snprintf(ret_id, BLX_NAME_SIZE, "%012" PRIx64 "%010" PRIx64 "%02zx00000000",
		(uint64_t)(scene->time_ns / BLX__NS_PER_MS) & UINT64_C(0xffffffffffff),
		scene->revision & UINT64_C(0xffffffffff), moves->count);
	blx__migration_id_mark(ret_id, service);
}

static void fill(const struct blx__scene *scene, const struct blx__scene_service *service,
	const char *to, const char *reason, struct blx__migration *migration)
{
	PRE(strcmp(to, service->owner) != 0); /* it would wait for its own end */

	*migration = (struct blx__migration){.state = BLX_MIGRATION_PREPARING,
		.started_at = scene->time_ns,
		.state_at = scene->time_ns};
	(void)snprintf(migration->service, BLX_NAME_SIZE, "%s", service->name);
	(void)snprintf(migration->from, BLX_NAME_SIZE, "%s", service->owner);
	(void)snprintf(migration->to, BLX_NAME_SIZE, "%s", to);
	(void)snprintf(migration->reason, BLX_NAME_SIZE, "%s", reason);
}

/* Plans a migration of a running service from its node to the best other one. False: no node
 * fits, or out of memory. */
static bool plan_migration(const struct blx__scene *scene, struct blx__moves *moves,
	const struct blx__scene_service *service, const char *reason)
{
	BLX__CLEANUP_FREE struct blx__migration *migration = blx__malloc(sizeof *migration);
	char id[BLX_NAME_SIZE];
	struct blx__target target;
	struct blx__hand hand;

	PRE(service->owner[0] != '\0');
	PRE(service->migration[0] == '\0'); /* one at a time */

	if (migration == NULL || blx__moves_full(moves) ||
		!blx__target_choose(scene, service, &target) ||
		!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	if (blx__scene_is_colocated(scene, service)) {
		blx__colocation_note_planned(scene, service);
	}
	make_id(scene, moves, service->name, id);
	fill(scene, service, target.node, reason, migration);
	migration->copy_disks = target.copies_data;
	migration->mode = target.is_live_only ? BLX_MIGRATION_LIVE : BLX_MIGRATION_AUTO;
	blx__hand_put(&hand, BLX_RECORD_MIGRATION, id, migration, 0);
	blx__hand_end(&hand, moves, NULL);
	return true;
}

/* ---- drained nodes -------------------------------------------------------------- */

static size_t leaving(const struct blx__scene *scene, const char *node)
{
	size_t count = 0;
	size_t i;

	for (i = 0; i < scene->migrations_count; i++) {
		count += strcmp(scene->migrations[i]->record.from, node) == 0;
	}
	return count;
}

/* Returns the service after last, ordered by priority (highest first) and then by name. */
static const struct blx__scene_service *next_to_leave(const struct blx__scene *scene,
	struct blx__relocations relocations, const char *node,
	const struct blx__scene_service *last)
{
	const struct blx__scene_service *next = NULL;

	for (size_t i = 0; i < relocations.count; i++) {
		const struct blx__scene_service *service = relocations.list[i].service;
		bool behind = last == NULL || service->priority < last->priority ||
			      (service->priority == last->priority &&
				      strcmp(service->name, last->name) > 0);

		if (behind && relocations.list[i].act == BLX__ACT_DRAIN &&
			strcmp(service->owner, node) == 0 &&
			!blx__colocation_is_migrating(scene, service) &&
			!went_wrong(scene, service, AGAIN_AFTER_NS) &&
			(next == NULL || service->priority > next->priority)) {
			next = service;
		}
	}
	return next;
}

const char *blx__drain_obstacle(const struct blx__scene *scene,
	const struct blx__scene_service *service, char space[BLX__DETAIL_MAX])
{
	bool waits = went_wrong(scene, service, AGAIN_AFTER_NS);
	struct blx__target target;

	if (blx__target_choose(scene, service, &target) && !waits) {
		return NULL;
	}
	if (target.caveat[0] != '\0') {
		return memcpy(space, target.caveat, BLX__DETAIL_MAX);
	}
	if (waits) {
		return "has failed to migrate, and will try again";
	}
	return service->has_data ? "fits on no other node that has its data, or may get a copy"
				 : "fits on no other node";
}

/* A dependent that cannot leave keeps nothing on the node. One that migrates may need the others
 * until it is ready at its target. */
bool blx__drain_will_leave(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	const struct blx__scene_deployment *deployment =
		blx__scene_has_deployment(service) ? blx__scene_deployment_of(scene, service)
						   : NULL;
	const struct blx__scene_migration *migration =
		blx__roll_find(&scene->rolls[BLX__SCENE_MIGRATIONS], service->migration);
	char space[BLX__DETAIL_MAX];

	if (migration != NULL) {
		return strcmp(migration->record.from, node) == 0;
	}
	if (strcmp(service->seen_node, node) != 0 || blx__scene_has_ended(service) ||
		service->reason == BLX_REASON_STOP_FAILED) {
		return false;
	}
	if (strcmp(service->owner, node) != 0 || service->wanted != BLX_SERVICE_RUNNING ||
		service->is_withdrawn || service->is_job ||
		blx__colocation_is_migrating(scene, service)) {
		return true;
	}
	if (deployment != NULL) {
		return !deployment->notes->is_waiting && !service->is_suspended;
	}
	return can_migrate(service) && blx__drain_obstacle(scene, service, space) == NULL;
}

static void plan_drains(const struct blx__scene *scene, struct blx__relocations relocations,
	struct blx__moves *moves)
{
	const struct blx__scene_service *service = NULL;
	size_t i;

	for (i = 0; scene->has_leavers && i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		size_t count;

		if (!node->draining) {
			continue;
		}
		count = leaving(scene, node->name);
		service = NULL;
		while (count < scene->drain_parallel && !blx__moves_full(moves) &&
			(service = next_to_leave(scene, relocations, node->name, service)) !=
				NULL) {
			count += !blx__awaits_dependent(scene, service, blx__drain_will_leave) &&
				 plan_migration(scene, moves, service, "drain");
		}
	}
}

/* ---- violated constraints ------------------------------------------------------- */

/* True if the service's own constraints do not hold on its node. Ignores room and health, which
 * other code handles, and ports: each of two services with one port would seem to be at fault. */
static bool is_out_of_place(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const uint64_t others =
		UINT64_C(1) << BLX__REASON_STATUS | UINT64_C(1) << BLX__REASON_HEALTH |
		UINT64_C(1) << BLX__REASON_UNMANNED | UINT64_C(1) << BLX__REASON_UNIT |
		UINT64_C(1) << BLX__REASON_CPU | UINT64_C(1) << BLX__REASON_MEMORY |
		UINT64_C(1) << BLX__REASON_PORT | UINT64_C(1) << BLX__REASON_PROGRAM;
	const blx_place_model *model = blx__scene_model(scene);
	const struct blx__plan_node *node =
		model != NULL ? blx__model_node(model, service->owner) : NULL;
	uint64_t reasons = 0;
	struct blx__hand hand;

	PRE(service->owner[0] != '\0');

	if ((!service->has_constraints && node != NULL && node->taints_count == 0) ||
		!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	reasons = blx__hand_reasons(&hand, service->owner);
	blx__hand_drop(&hand);
	return (reasons & ~others) != 0;
}

/* True if the leader may move the service off its node now. wait_ns: as for went_wrong(). */
static bool is_movable(
	const struct blx__scene *scene, const struct blx__scene_service *service, int64_t wait_ns)
{
	return blx__scene_may_move(service, BLX__MOVE_REPLACED) &&
	       (!service->notes->moved || service->is_foreign) &&
	       !blx__scene_is_lost(scene, service->owner) &&
	       !blx__colocation_is_migrating(scene, service) &&
	       !(can_migrate(service) && went_wrong(scene, service, wait_ns));
}

/* Only a service that runs can migrate. Another one is taken from its node, and then gets a place
 * like any other. Its failures may be those of the wrong node. False: no other node fits. */
static bool relocate(const struct blx__scene *scene, struct blx__moves *moves,
	const struct blx__scene_service *service)
{
	char node[BLX_NAME_SIZE];
	struct blx__hand hand;

	if (can_migrate(service)) {
		return plan_migration(scene, moves, service, "rebalance");
	}
	if (!blx__choose_other(scene, service, node) ||
		!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	blx__service_revoke(hand.service);
	blx__service_forgive(hand.service);
	blx__explanations_clear(hand.service);
	(void)blx__service_explain(hand.service, BLX_REASON_NONE,
		"its constraints do not hold on its node: moving to another node");
	blx__hand_end(&hand, moves, NULL);
	return true;
}

void blx__plan_rebalance(const struct blx__scene *scene, struct blx__moves *moves)
{
	size_t left = scene->services_count < CHECKED_MAX ? scene->services_count : CHECKED_MAX;

	if (scene->migrations_count > 0) {
		return;
	}
	for (; left > 0; left--) {
		const struct blx__scene_service *service =
			scene->services[scene->notes->next_checked++ % scene->services_count];

		if (service->seen != BLX_SERVICE_UNKNOWN &&
			is_movable(scene, service, AGAIN_AFTER_NS) &&
			(blx__colocation_is_astray(scene, service) ||
				is_out_of_place(scene, service)) &&
			relocate(scene, moves, service)) {
			return;
		}
	}
}

/* ---- the services of the table ---------------------------------------------------- */

void blx__plan_relocations(const struct blx__scene *scene, struct blx__relocations relocations,
	struct blx__moves *moves)
{
	size_t left = CHECKED_MAX;

	for (size_t i = 0; i < relocations.count && !blx__moves_full(moves); i++) {
		if (relocations.list[i].act == BLX__ACT_FIND_CARRIER &&
			is_movable(scene, relocations.list[i].service, NO_CARRIER_WAIT_NS)) {
			(void)plan_migration(
				scene, moves, relocations.list[i].service, "no carrier");
		}
	}
	if (relocations.count > 0) {
		plan_drains(scene, relocations, moves);
	}
	for (size_t i = 0; i < relocations.count && left > 0 && !blx__moves_full(moves); i++) {
		if (relocations.list[i].act == BLX__ACT_JOIN_PARTNER &&
			is_movable(scene, relocations.list[i].service, AGAIN_AFTER_NS)) {
			left -= !relocate(scene, moves, relocations.list[i].service);
		}
	}
}
