/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/service.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "migration/scheduler/comeback.h"
#include "migration/scheduler/deciders.h"
#include "migration/scheduler/gates.h"
#include "migration/scheduler/stay.h"
#include "placement/order.h"
#include "placement/place.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The most services that one look tries to place without success. */
#define UNPLACED_MAX 1024

/* ---- services that should stop -------------------------------------------------- */

static bool is_down(const struct blx__scene_service *service)
{
	return service->seen_node[0] == '\0' || service->seen == BLX_SERVICE_STOPPED ||
	       service->seen == BLX_SERVICE_FAILED;
}

/* The service has stopped as requested. Takes it off its node, where it then uses nothing. If
 * the host could not report the stop, the fence proves it. */
static void retire(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	PRE(service->owner[0] == '\0'); /* the owner would start it again */
	PRE(service->migration[0] == '\0');

	if (blx__hand_begin(&hand, scene, service->name)) {
		if (!is_down(service)) {
			blx__service_leave(hand.service, "");
			hand.service->seen = BLX_SERVICE_STOPPED;
			hand.service->seen_at = scene->time_ns;
		}
		if (service->reason == BLX_REASON_NODE_SILENT) {
			(void)blx__service_explain(hand.service, BLX_REASON_NONE, "");
		}
		hand.service->waiver = BLX_WAIVER_NONE;
		hand.service->node_maintenance = 0;
		blx__service_set(hand.service, BLX_SERVICE_STOPPED, "", scene->time_ns);
		blx__hand_place(&hand);
		blx__hand_end(&hand, moves, service->seen_node);
	}
}

/* A shared service need not be waited for, but it is only called stopped when that is true. */
static bool has_stopped(struct blx__scene *scene, const struct blx__scene_service *service)
{
	return is_down(service) ||
	       (blx__scene_is_clear(scene, service) &&
		       (!service->shared || blx__scene_is_lost(scene, service->seen_node)));
}

static bool is_retired(const struct blx__scene_service *service)
{
	return service->node[0] == '\0' && service->state == BLX_SERVICE_STOPPED &&
	       is_down(service) && service->reason != BLX_REASON_NODE_SILENT;
}

/* ---- services that need a place ------------------------------------------------- */

/* No node fits. The service uses nothing on its old node any more, and its record says why.
 * Writes the record only if that is new. from: the owner that loses it; NULL: none. */
static void record_no_node_fits(struct blx__hand *hand, struct blx__moves *moves,
	const struct blx__why *why, const char *from)
{
	struct blx__service *service = hand->service;
	bool is_new_reason = blx__service_explain(service, why->reason, why->text);

	if (from == NULL && service->node[0] == '\0' && !is_new_reason) {
		blx__hand_drop(hand); /* the record already says so */
		return;
	}
	if (from != NULL) {
		PRE(strcmp(service->owner, from) == 0);
		blx__service_revoke(service);
	}
	blx__service_set(service, from != NULL ? BLX_SERVICE_UNKNOWN : service->state, "",
		hand->scene->time_ns);
	blx__hand_place(hand);
	blx__hand_end(hand, moves, from);
}

enum outcome {
	GIVEN,
	NOWHERE, /* until something else changes */
	WAITS,   /* until another service has a place */
	LATER    /* try again at the next look */
};

static enum outcome nowhere_of(const struct blx__service *service)
{
	size_t i;

	for (i = 0; i < service->constraints_count; i++) {
		if (blx__order_waits(service->constraints[i].kind)) {
			return WAITS;
		}
	}
	return NOWHERE;
}

/* Adds the service to the model, so that the next services of this look see what it uses.
 * False: out of memory. */
static bool take_room(const struct blx__hand *hand, const char *node)
{
	const struct blx__service *service = hand->service;
	struct blx__place_use use = {.name = hand->name,
		.group = service->group,
		.cpu = service->cpu,
		.memory = service->memory};

	return blx__model_add_use(blx__scene_model(hand->scene), node, &use) == 0;
}

static bool node_is_taken(struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return node == NULL || node->taken;
}

/* Records a failover as a finished migration. */
static void remember_failover(struct blx__hand *hand, const char *from, const char *to)
{
	int64_t now = hand->scene->time_ns;
	struct blx__migration record = {.state = BLX_MIGRATION_FINALIZING,
		.started_at = now,
		.state_at = now,
		.ended_at = now,
		.reason = "failover"};
	char id[BLX_NAME_SIZE];

	PRE(strcmp(from, to) != 0);

	(void)snprintf(record.service, sizeof record.service, "%s", hand->name);
	(void)snprintf(record.from, sizeof record.from, "%s", from);
	(void)snprintf(record.to, sizeof record.to, "%s", to);
	/* Like the ids of migrations, these sort by time. The token tells the failovers of one
	 * service apart. */
	(void)snprintf(id, sizeof id, "%012" PRIx64 "%016" PRIx64 "%04x",
		(uint64_t)now / BLX__NS_PER_MS & UINT64_C(0xffffffffffff),
		(uint64_t)hand->service->epoch,
		blx__crc32c(0, hand->name, strlen(hand->name)) & 0xffff);
	blx__hand_remember(hand, id, &record);
}

static bool choose(struct blx__hand *hand, const char *from, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	if (blx__hand_choose(hand, avoid, ret_node, ret_why) ||
		(from == NULL && avoid != NULL &&
			blx__hand_choose(hand, NULL, ret_node, ret_why))) {
		return true;
	}
	/* An operator who starts a service may just have installed its unit, so one host tries. */
	hand->ignores_units =
		hand->service->state == BLX_SERVICE_STOPPED && hand->service->failures == 0;
	return hand->ignores_units && from == NULL &&
	       blx__hand_choose(hand, avoid, ret_node, ret_why);
}

/* True if the service was taken from its node only to get another stop timeout. Another
 * service may have got its capacity there since its stop. */
static bool returns_to_node(const struct blx__hand *hand, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE])
{
	const uint64_t full = UINT64_C(1) << BLX__REASON_CPU | UINT64_C(1) << BLX__REASON_MEMORY;

	memcpy(ret_node, service->node, BLX_NAME_SIZE);
	return service->needs_agreement && service->owner[0] == '\0' &&
	       hand->service->prefer[0] == '\0' && hand->service->reason == BLX_REASON_NONE &&
	       blx__scene_can_get(hand->scene, service->node) &&
	       (blx__hand_reasons(hand, service->node) & full) == 0;
}

/* True if the service has lost its node without a stop, because that node cannot have it. */
static bool is_displaced(struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = blx__scene_last_node_of(scene, service);

	return !is_retired(service) && service->seen_node[0] != '\0' &&
	       (blx__scene_node_is_lost(scene, node) || node->draining || node->shutting_down);
}

/* Gives the service to a node. from: the lost node that has it; NULL: none. avoid: a node to
 * exclude; if no node has the service, avoid is still the last resort. */
static enum outcome give(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, const char *from, const char *avoid)
{
	char node[BLX_NAME_SIZE];
	struct blx__why why;
	struct blx__hand hand;
	enum outcome outcome;

	/* Never two copies: checked when the need was found, and again here. */
	if (from != NULL) {
		PRE(blx__scene_is_fenced(scene, service, from));
	} else {
		PRE(blx__scene_is_clear(scene, service));
	}

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return LATER;
	}
	blx__gates_stamp(scene, hand.name, hand.service);
	if (!(returns_to_node(&hand, service, node) || choose(&hand, from, avoid, node, &why)) ||
		!blx__hand_take_unit(&hand, &why)) {
		outcome = nowhere_of(hand.service);
		record_no_node_fits(&hand, moves, &why, from);
		return outcome;
	}
	if (node_is_taken(scene, node) || !take_room(&hand, node)) {
		/* A move of this look already places something there; the next look retries. */
		blx__hand_drop(&hand);
		return LATER;
	}
	blx__service_give(hand.service, node, blx__hand_revision(&hand));
	blx__hand_stamp(&hand);
	blx__comeback_note(
		&hand, is_retired(service) ? "" : service->seen_node, is_displaced(scene, service));
	blx__service_set(hand.service, BLX_SERVICE_STARTING, node, scene->time_ns);
	blx__hand_occupy(&hand, node);
	blx__hand_rely_on_no_recovery(&hand);
	blx__hand_place(&hand);
	if (from != NULL) {
		remember_failover(&hand, from, node);
	}
	/* The service may be free only because its last node was not heard, so the move names
	 * that node. */
	blx__hand_end(&hand, moves, service->seen_node);
	return GIVEN;
}

/* Takes the service from its node. Once it is known to have stopped, it gets a place like any
 * other. */
static void revoke(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, int reason, const char *detail)
{
	struct blx__hand hand;

	PRE(service->owner[0] != '\0');
	PRE(service->migration[0] == '\0');

	if (blx__hand_begin(&hand, scene, service->name)) {
		blx__service_revoke(hand.service);
		(void)blx__service_explain(hand.service, reason, detail);
		blx__hand_end(&hand, moves, NULL);
	}
}

/* A restart with another stop timeout. The fence of an exclusive service counts with the agreed
 * one, so that changes only while the service runs nowhere. */
static void agree_on_stop_timeout(struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;

	if (!service->shared) {
		revoke(scene, service, moves, BLX_REASON_NONE, "");
	} else if (blx__hand_begin(&hand, scene, service->name)) {
		hand.service->stop_agreed = hand.service->stop_timeout > 0
						    ? hand.service->stop_timeout
						    : BLX__STOP_TIMEOUT_MS;
		blx__hand_end(&hand, moves, NULL);
	}
}

/* ---- several services that need a place ----------------------------------------- */

/* A service that needs a place. */
struct need {
	const struct blx__scene_service *service;
	const char *from; /* the lost node that has the service; NULL: none */
	const char *avoid;
};

struct needs {
	struct need *list; /* owned */
	size_t count;
	bool *lost; /* owned; for each node of the scene. Asking for each service takes too long. */
};

static void needs_add(struct needs *needs, const struct blx__scene_service *service,
	const char *from, const char *avoid)
{
	needs->list[needs->count++] = (struct need){service, from, avoid};
}

static struct blx__order order_of(const struct need *need)
{
	const struct blx__scene_service *service = need->service;

	return (struct blx__order){.rank = blx__order_rank(service->shared, service->stop_agreed),
		.cpu = service->cpu,
		.memory = service->memory,
		.name = service->name};
}

static int by_order(const struct need *left, const struct need *right)
{
	struct blx__order a = order_of(left);
	struct blx__order b = order_of(right);

	return blx__order_compare(&a, &b);
}

/* Moves a need down in a heap, whose root is the first in the order. */
static void sink(struct needs *needs, size_t at)
{
	struct need *list = needs->list;
	struct need need = list[at];
	size_t child;

	for (; (child = 2 * at + 1) < needs->count; at = child) {
		child += child + 1 < needs->count && by_order(&list[child + 1], &list[child]) < 0;
		if (by_order(&need, &list[child]) < 0) {
			break;
		}
		list[at] = list[child];
	}
	list[at] = need;
}

static struct need take_first(struct needs *needs)
{
	struct need first = needs->list[0];

	needs->list[0] = needs->list[--needs->count];
	sink(needs, 0);
	return first;
}

/* Places the services in order. A service that has to wait for the next look holds up those
 * behind it. A service that waited for another is tried first at the next look. */
static void place_all(struct blx__scene *scene, struct needs *needs, struct blx__moves *moves)
{
	size_t unplaced = 0;
	bool waited = false;
	size_t i;

	/* A look places only the first few, so a heap saves sorting the others. */
	for (i = needs->count / 2; i-- > 0;) {
		sink(needs, i);
	}
	while (needs->count > 0 && unplaced < UNPLACED_MAX && !blx__moves_full(moves)) {
		struct need need = take_first(needs);
		enum outcome outcome;

		INVARIANT(!need.service->moved); /* one move of a service at a time */
		outcome = give(scene, need.service, moves, need.from, need.avoid);

		if (outcome == LATER || (outcome == GIVEN && waited)) {
			return;
		}
		waited = waited || outcome == WAITS;
		unplaced += outcome != GIVEN;
	}
}

/* ---- decisions ------------------------------------------------------------------ */

/* True if the service fails too often on its node. After as many failures on another node, it
 * stays for twice as long each time: more moves would not help it, and each move is written to
 * the store. */
static bool fails_too_often(const struct blx__scene_service *service)
{
	int64_t here = service->failures - service->failures_before;

	return service->failures_max > 0 && here >= service->failures_max &&
	       here >= service->failures_before;
}

/* True if the service fits on another node. */
static bool has_another_place(struct blx__scene *scene, const struct blx__scene_service *service)
{
	char node[BLX_NAME_SIZE];
	struct blx__why why;
	struct blx__hand hand;
	bool found;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	found = blx__hand_choose(&hand, service->owner, node, &why);
	blx__hand_drop(&hand);
	return found;
}

static void look_at_owned(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, struct needs *needs)
{
	const struct blx__scene_node *node = blx__scene_owner_of(scene, service);
	bool wanted = service->wanted == BLX_SERVICE_RUNNING;

	PRE(service->migration[0] == '\0'); /* otherwise the migration decides */

	if (!wanted) {
		/* Also if the service is down, because its node may just be restarting it. */
		revoke(scene, service, moves, BLX_REASON_NONE, "");
	} else if (blx__stay_concerns(service, node) && blx__plan_stay(scene, service, moves)) {
		return;
	} else if (service->is_suspended) {
		if (service->needs_agreement) {
			agree_on_stop_timeout(scene, service, moves);
		}
	} else if (node == NULL || needs->lost[node - scene->nodes]) {
		if (service->is_unfenced) { /* no lease ends that copy, so a first start follows */
			revoke(scene, service, moves, BLX_REASON_NONE, "");
		} else if (blx__scene_is_fenced(scene, service, service->owner)) {
			needs_add(needs, service, service->owner, service->owner);
		}
	} else if (node->shutting_down) {
		revoke(scene, service, moves, BLX_REASON_NODE_DRAINED, "its host shuts down");
	} else if (service->seen == BLX_SERVICE_FAILED && fails_too_often(service) &&
		   has_another_place(scene, service)) {
		revoke(scene, service, moves, BLX_REASON_FAILED_TOO_OFTEN,
			"failed too often: moving to another node");
	} else if (blx__gates_owner_lacks_unit(scene, service) &&
		   has_another_place(scene, service)) {
		revoke(scene, service, moves, BLX_REASON_UNIT_UNAVAILABLE,
			"its node cannot run the unit: moving to another node");
	} else if (node->draining && is_down(service) && has_another_place(scene, service)) {
		revoke(scene, service, moves, BLX_REASON_NODE_DRAINED, "its node is drained");
	} else if (node->draining && node->drain_deadline != 0 &&
		   scene->time_ns >= node->drain_deadline) {
		revoke(scene, service, moves, BLX_REASON_NODE_DRAINED,
			"the deadline of the node's drain has passed: stopped, waiting for another "
			"node");
	} else if (service->needs_agreement) {
		agree_on_stop_timeout(scene, service, moves);
	}
}

static void look_at(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, struct needs *needs)
{
	if (service->owner[0] != '\0') {
		look_at_owned(scene, service, moves, needs);
	} else if (!blx__scene_is_clear(scene, service)) {
		if (blx__stay_concerns(service, NULL)) {
			(void)blx__plan_stay(scene, service, moves);
		}
	} else if (service->wanted == BLX_SERVICE_STOPPED) {
		if (!is_retired(service) && has_stopped(scene, service)) {
			retire(scene, service, moves);
		}
	} else if (blx__gates_are_confirmed(scene, service)) {
		needs_add(
			needs, service, NULL, fails_too_often(service) ? service->seen_node : NULL);
	}
}

void blx__plan_services(struct blx__scene *scene, struct blx__moves *moves)
{
	struct needs needs = {.list = blx__calloc(scene->services_count + 1, sizeof *needs.list),
		.lost = blx__calloc(scene->nodes_count + 1, sizeof *needs.lost)};
	size_t i;

	if (needs.list == NULL || needs.lost == NULL) {
		blx__free(needs.list);
		blx__free(needs.lost);
		return;
	}
	for (i = 0; scene->services_count > 0 && i < scene->nodes_count; i++) {
		needs.lost[i] = blx__scene_node_is_lost(scene, &scene->nodes[i]);
	}
	for (i = 0; i < scene->services_count && !blx__moves_full(moves); i++) {
		const struct blx__scene_service *service = &scene->services[i];

		if (blx__scene_is_managed(service) && !service->moved &&
			!blx__plan_heal(scene, service, moves) && service->migration[0] == '\0') {
			look_at(scene, service, moves, &needs);
		}
	}
	INVARIANT(needs.count <= scene->services_count);
	place_all(scene, &needs, moves);
	blx__free(needs.list);
	blx__free(needs.lost);
}
