/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/service.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/leader/decide/place/assign.h"
#include "workload/leader/decide/place/data.h"
#include "workload/leader/decide/place/program.h"
#include "workload/leader/decide/heal.h"
#include "workload/leader/decide/colocation/colocation.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/probation.h"
#include "workload/leader/decide/stay.h"
#include "workload/leader/decide/service/situation.h"
#include "placement/order.h"
#include "store/record/service/explanation.h"
#include "store/record/service/definition.h"
#include "store/record/service/program.h"

#include <stdlib.h>
#include <string.h>

/* The most services that one look tries to place without success. */
#define UNPLACED_MAX 1024

/* ---- services that should stop -------------------------------------------------- */

/* The service has stopped as requested. Takes it off its node, where it then uses nothing. If
 * the host could not report the stop, the fence proves it. */
static void retire(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	PRE(service->owner[0] == '\0'); /* the owner would start it again */
	PRE(service->migration[0] == '\0');

	if (blx__hand_begin(&hand, scene, service->name)) {
		if (!blx__scene_is_down(service)) {
			blx__service_leave(hand.service, "");
			hand.service->seen = BLX_SERVICE_STOPPED;
			hand.service->seen_at = scene->time_ns;
		}
		if (service->reason == BLX_REASON_NODE_SILENT || blx__scene_is_stranded(service)) {
			blx__explanations_clear(hand.service);
		}
		hand.service->waiver = BLX_WAIVER_NONE;
		hand.service->node_maintenance = 0;
		blx__service_set(hand.service, BLX_SERVICE_STOPPED, "", scene->time_ns);
		blx__hand_place(&hand);
		blx__hand_end(&hand, moves, service->seen_node);
	}
}

/* ---- services that need a place ------------------------------------------------- */

static bool choose_any(struct blx__hand *hand, const char *from, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	return blx__hand_choose(hand, avoid, ret_node, ret_why) ||
	       (from == NULL && avoid != NULL && blx__hand_choose(hand, NULL, ret_node, ret_why));
}

static bool choose(struct blx__hand *hand, const char *from, const char *avoid,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	struct blx__service *service = hand->service;

	/* A reassignment has chosen its node long before the fence ends. Only a service that has no
	 * node waits for the node that an operator has named. */
	if (service->prefer[0] != '\0' && service->node[0] != '\0' &&
		!blx__hand_fits(hand, service->prefer, ret_why)) {
		memset(service->prefer, 0, sizeof service->prefer);
		avoid = service->node;
	}
	if (choose_any(hand, from, avoid, ret_node, ret_why)) {
		return true;
	}
	/* A host whose port another server has is the last resort: the service may use UDP. */
	hand->ignores_takers = hand->service->ports_count > 0;
	if (hand->ignores_takers && choose_any(hand, from, avoid, ret_node, ret_why)) {
		return true;
	}
	/* An operator who starts a service may just have installed its unit, so one host tries. */
	hand->ignores_units =
		hand->service->state == BLX_SERVICE_STOPPED && hand->service->failures == 0;
	return hand->ignores_units && from == NULL &&
	       blx__hand_choose(hand, avoid, ret_node, ret_why);
}

static bool choose_last_host(const struct blx__hand *hand, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE])
{
	char last[BLX_NAME_SIZE];

	if (!blx__scene_last_host(service, last) || hand->service->prefer[0] != '\0' ||
		blx__scene_fails_too_often(service) || blx__hand_reasons(hand, last) != 0 ||
		blx__scene_is_on_probation(hand->scene, last)) {
		return false;
	}
	memcpy(ret_node, last, BLX_NAME_SIZE);
	return true;
}

/* A service that has lost its node takes its former program along, if no node that fits has the
 * new one. On success the hand's record has that program. */
static bool choose_with_former_program(
	struct blx__hand *hand, const char *from, const char *avoid, char ret_node[BLX_NAME_SIZE])
{
	struct blx__service *record = hand->service;
	struct blx__program defined = record->program;
	struct blx__why why;

	if (!blx__service_has_former_program(record)) {
		return false;
	}
	memcpy(record->program.sha256, record->started_program, sizeof defined.sha256);
	if (choose(hand, from, avoid, ret_node, &why)) {
		return true;
	}
	record->program = defined;
	return false;
}

/* Gives the service to a node. from: the lost node that has it; NULL: none. avoid: a node to
 * exclude; if no node has the service, avoid is still the last resort. */
static enum blx__placed give(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves, const char *from,
	const char *avoid)
{
	struct blx__program defined;
	char node[BLX_NAME_SIZE];
	struct blx__why why;
	struct blx__hand hand;

	/* Never two copies: checked when the need was found, and again here. */
	if (from != NULL) {
		PRE(blx__scene_is_fenced(scene, service, from));
	} else {
		PRE(blx__scene_is_clear(scene, service));
	}

	if (blx__scene_is_colocated(scene, service)) {
		return blx__colocation_place(scene, service, moves);
	}
	if (!blx__hand_begin(&hand, scene, service->name)) {
		return BLX__PLACED_LATER;
	}
	blx__gates_stamp(scene, hand.name, hand.service);
	if (blx__program_delays_start(&hand, service, &why)) {
		return blx__hand_no_place(&hand, moves, &why, from);
	}
	defined = hand.service->program;
	if (!blx__hand_returns(&hand, service, node) && !choose_last_host(&hand, service, node) &&
		!choose(&hand, from, avoid, node, &why) &&
		!choose_with_former_program(&hand, from, avoid, node)) {
		(void)blx__program_is_awaited(&hand, &why);
		return blx__hand_no_place(&hand, moves, &why, from);
	}
	if (!blx__hand_take_unit(&hand, &why)) {
		hand.service->program = defined;
		return blx__hand_no_place(&hand, moves, &why, from);
	}
	if (blx__scene_is_taken(scene, node) || !blx__hand_assign(&hand, service, node)) {
		blx__hand_drop(&hand);
		return BLX__PLACED_LATER;
	}
	hand.service->program = defined; /* started_with tells the host which one to run */
	blx__hand_occupy(&hand, node);
	blx__hand_rely_on_no_recovery(&hand);
	/* The service may be free only because its last node was not heard, so the move names
	 * that node. */
	blx__hand_end(&hand, moves, service->seen_node);
	return BLX__PLACED_GIVEN;
}

/* Takes the service from its node. Once it is known to have stopped, it gets a place like any
 * other. */
static void revoke(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, int reason, const char *detail)
{
	struct blx__hand hand;

	PRE(service->owner[0] != '\0');
	PRE(service->migration[0] == '\0');

	if (blx__hand_begin(&hand, scene, service->name)) {
		/* The node of a floating address follows from the copies. */
		if (reason == BLX_REASON_FAILED_TOO_OFTEN && !service->is_vip) {
			(void)blx__hand_note_failure(
				&hand, hand.service->seen_node, hand.service->detail);
		}
		blx__service_revoke(hand.service);
		blx__explanations_clear(hand.service);
		(void)blx__service_explain(hand.service, reason, detail);
		blx__hand_end(&hand, moves, NULL);
	}
}

/* A restart with another stop timeout. The fence of an exclusive service counts with the agreed
 * one, so that changes only while the service runs nowhere. */
static void agree_on_stop_timeout(const struct blx__scene *scene,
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

/* A service that needs a place. Each pass orders all of these, and places few. So a comparison
 * reads no entry of the scene, of which thousands fit no cache. */
struct need {
	struct blx__order order;
	size_t number; /* in the order of the names, in which needs are added */
	const struct blx__scene_service *service;
	const char *from; /* the lost node that has the service; NULL: none */
	const char *avoid;
};

struct needs {
	struct need *list;
	size_t count;
};

static void needs_add(struct needs *needs, const struct blx__scene_service *service,
	const char *from, const char *avoid)
{
	needs->list[needs->count] =
		(struct need){blx__scene_order_of(service), needs->count, service, from, avoid};
	needs->count++;
}

static int by_order(const struct need *left, const struct need *right)
{
	int order = blx__order_compare_figures(&left->order, &right->order);

	return order != 0 ? order : (left->number > right->number) - (left->number < right->number);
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
static void place_all(const struct blx__scene *scene, struct needs *needs, struct blx__moves *moves)
{
	size_t given = 0; /* sharded services share moves */
	size_t unplaced = 0;
	bool waited = false;
	size_t i;

	/* A look places only the first few, so a heap saves sorting the others. */
	for (i = needs->count / 2; i-- > 0;) {
		sink(needs, i);
	}
	while (needs->count > 0 && unplaced < UNPLACED_MAX && given < BLX__MOVES_MAX &&
		!blx__moves_full(moves)) {
		struct need need = take_first(needs);
		enum blx__placed outcome;

		if (need.service->notes->moved) { /* one move of a service at a time */
			INVARIANT(blx__scene_is_colocated(scene, need.service));
			continue;
		}
		outcome = give(scene, need.service, moves, need.from, need.avoid);

		if (outcome == BLX__PLACED_GIVEN) {
			given++;
			scene->notes->backlog = unplaced == 0 ? needs->count : 0;
		}
		if (outcome == BLX__PLACED_LATER || (outcome == BLX__PLACED_GIVEN && waited)) {
			return;
		}
		waited = waited || outcome == BLX__PLACED_WAITS;
		unplaced += outcome != BLX__PLACED_GIVEN;
	}
}

/* ---- decisions ------------------------------------------------------------------ */

/* What the loop over the services leaves for its end. */
struct pending {
	struct needs needs;
	struct blx__relocations relocations;
};

static bool is_migration(enum blx__act act)
{
	return act == BLX__ACT_DRAIN || act == BLX__ACT_FIND_CARRIER ||
	       act == BLX__ACT_JOIN_PARTNER;
}

/* The leader of the system group requests all migrations, because their limits are for the whole
 * cluster. The leader of the service's group takes each other action. */
static bool may_act(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	if (!service->is_foreign) {
		return !service->notes->moved;
	}
	return !scene->share.is_remote &&
	       (blx__service_may_need(scene, service, BLX__ACT_DRAIN) ||
		       blx__service_may_need(scene, service, BLX__ACT_FIND_CARRIER) ||
		       blx__service_may_need(scene, service, BLX__ACT_JOIN_PARTNER));
}

static void act(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves, struct pending *pending)
{
	char detail[BLX__DETAIL_MAX];
	const struct blx__service_rule *rule = blx__service_rule_of(scene, service, detail);

	if (is_migration(rule->act) ? scene->share.is_remote : service->is_foreign) {
		return;
	}
	switch (rule->act) {
	case BLX__ACT_ADOPT:
	case BLX__ACT_REPAIR:
		blx__plan_heal(scene, service, moves);
		break;
	case BLX__ACT_UPDATE_STAY:
	case BLX__ACT_END_WAIVER:
		blx__plan_stay(scene, service, moves);
		break;
	case BLX__ACT_END_MAINTENANCE:
		blx__plan_maintenance_end(scene, service, moves);
		break;
	case BLX__ACT_LOCATE_DATA:
		(void)blx__data_is_located(scene, service, moves);
		break;
	case BLX__ACT_PLACE:
		needs_add(&pending->needs, service, NULL,
			blx__scene_fails_too_often(service) ? service->seen_node : NULL);
		break;
	case BLX__ACT_FAIL_OVER:
		needs_add(&pending->needs, service, service->owner, service->owner);
		break;
	case BLX__ACT_REVOKE:
		revoke(scene, service, moves, rule->reason,
			rule->detail != NULL ? rule->detail : detail);
		break;
	case BLX__ACT_RETIRE:
		retire(scene, service, moves);
		break;
	case BLX__ACT_AGREE:
		agree_on_stop_timeout(scene, service, moves);
		break;
	case BLX__ACT_DRAIN:
	case BLX__ACT_FIND_CARRIER:
	case BLX__ACT_JOIN_PARTNER:
		pending->relocations.list[pending->relocations.count++] =
			(struct blx__relocation){service, rule->act};
		break;
	case BLX__ACT_FORGET_HOST: /* blx__plan_namesakes(), which precedes migrations and jobs */
	case BLX__ACT_REST:
	case BLX__ACT_WAIT:
		break;
	case BLX__ACT_IMPOSSIBLE:
	case BLX__ACT_COUNT:
		IMPOSSIBLE("a rule without an action");
	}
}

struct blx__relocations blx__plan_services(const struct blx__scene *scene, struct blx__moves *moves)
{
	size_t count = scene->rolls[BLX__SCENE_SERVICES].due_count;
	BLX__CLEANUP_FREE struct need *needs = blx__malloc((count + 1) * sizeof *needs);
	struct pending pending = {.needs.list = needs,
		.relocations.list = blx__malloc((count + 1) * sizeof *pending.relocations.list)};
	const struct blx__scene_service *service;

	if (needs == NULL || pending.relocations.list == NULL) {
		return pending.relocations;
	}
	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		if (may_act(scene, service)) {
			act(scene, service, moves, &pending);
		}
	}
	INVARIANT(pending.needs.count + pending.relocations.count <= count);
	place_all(scene, &pending.needs, moves);
	return pending.relocations;
}
