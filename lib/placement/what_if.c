/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Predicts where everything on some nodes would go without them. The nodes are removed from the
 * model. The services on them are then placed one after the other in the order of order.h, as
 * the leader does it, and each uses room that the next one does not have. VMs and reservations,
 * which no leader moves by itself, come last and get what room is left.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "placement/colocate.h"
#include "placement/order.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct move {
	struct blx__plan_use use;
	struct blx__plan_ask ask; /* its constraints are owned; zeros: no requirements */
	const char *name;         /* borrowed from the model, like the other texts */
	const char *from;
	const char *to;                  /* NULL: no node fits */
	char why[BLX_PLACE_REASON_SIZE]; /* reason against the nearest node or the request */
	const char *nearest;             /* NULL: there are no nodes */
};

struct blx_place_moves {
	struct move *list; /* owned */
	size_t count;
};

static struct blx__order order_of(const struct move *move)
{
	bool moves = move->ask.moves;

	return (struct blx__order){.rank = moves ? move->ask.rank : BLX__ORDER_LAST,
		.cpu = moves ? move->ask.cpu : move->use.cpu,
		.memory = moves ? move->ask.memory : move->use.memory,
		.name = move->name};
}

static int by_order(const void *left, const void *right)
{
	struct blx__order a = order_of(left);
	struct blx__order b = order_of(right);

	return blx__order_compare(&a, &b);
}

/* ---- removing the nodes ------------------------------------------------------------ */

static size_t count_uses(const blx_place_model *model, const char *const *nodes, size_t count)
{
	size_t uses = 0;
	size_t i;

	for (i = 0; i < count; i++) {
		uses += blx__model_node(model, nodes[i])->uses_count;
	}
	return uses;
}

/* Returns NULL if there is no such move. */
static struct move *move_of(const blx_place_moves *moves, blx__word name)
{
	size_t i;

	for (i = 0; i < moves->count; i++) {
		if (moves->list[i].use.name == name) {
			return &moves->list[i];
		}
	}
	return NULL;
}

/* Takes the requirements of the use from the node. */
static struct blx__plan_ask ask_take(struct blx__plan_node *node, blx__word name)
{
	struct blx__plan_ask *ask = blx__plan_ask_of(node, name);
	struct blx__plan_ask taken = {.name = name};

	if (ask != NULL) {
		INVARIANT(node->asks_count > 0);
		taken = *ask;
		*ask = node->asks[--node->asks_count];
	}
	return taken;
}

/* Turns the uses of the node into moves, which take over what the uses own, and removes the
 * node. A name on two of the nodes is on its way from one to the other, and makes one move. */
static void take_out(blx_place_model *model, const char *name, blx_place_moves *moves)
{
	struct blx__plan_node *node = blx__model_node(model, name);
	size_t i;

	if (node == NULL) {
		return; /* the caller named the node twice */
	}
	for (i = 0; i < node->uses_count; i++) {
		struct blx__plan_use *use = &node->uses[i];
		struct move *move = move_of(moves, use->name);
		const struct blx__plan_ask *ask = blx__plan_ask_of(node, use->name);

		if (move != NULL && (move->ask.moves || ask == NULL || !ask->moves)) {
			continue;
		}
		if (move == NULL) {
			move = &moves->list[moves->count++];
		}
		blx__free(move->ask.constraints);
		*move = (struct move){.use = *use,
			.ask = ask_take(node, use->name),
			.name = blx__word_text(&model->words, use->name),
			.from = blx__word_text(&model->words, node->name)};
	}
	(void)blx_place_model_remove_node(model, name);
}

/* ---- placing the uses -------------------------------------------------------------- */

static void explain(struct move *move, const blx_place_plan *plan)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	int64_t nearest = blx_place_plan_nearest(plan);

	if (nearest >= 0) {
		(void)blx_place_plan_at(plan, (size_t)nearest, &verdict);
		(void)blx_place_plan_reason(plan, (size_t)nearest, 0, move->why);
		move->nearest = verdict.node;
	}
}

/* NULL: out of memory. */
static struct blx__constraint *constraints_of(
	const blx_place_model *model, const struct blx__plan_ask *ask)
{
	struct blx__constraint *list = blx__calloc(ask->constraints_count + 1, sizeof *list);
	size_t i;

	for (i = 0; list != NULL && i < ask->constraints_count; i++) {
		blx__plan_constraint_text(&model->words, &ask->constraints[i], &list[i]);
	}
	return list;
}

static struct blx__place_request request_of(const blx_place_model *model, const struct move *move,
	const struct blx__constraint *constraints, int strategy)
{
	return (struct blx__place_request){.name = move->name,
		.group = blx__word_text(&model->words, move->use.group),
		.driver = move->ask.moves ? blx__word_text(&model->words, move->ask.driver) : NULL,
		.cpu = order_of(move).cpu,
		.memory = order_of(move).memory,
		.strategy = strategy,
		.ports = move->ask.ports,
		.data = blx__model_data_tie(model, move->name),
		.constraints = constraints,
		.constraints_count = move->ask.constraints_count};
}

static int place_one(blx_place_model *model, struct move *move, int strategy, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__constraint *constraints = constraints_of(model, &move->ask);
	struct blx__place_request request = request_of(model, move, constraints, strategy);
	blx_place_plan *plan = NULL;
	blx_error refused = BLX_ERROR_INIT;
	int rv = constraints != NULL ? blx__place(model, &request, &plan, &refused) : BLX_ENOMEM;

	PRE(move->to == NULL);

	if (rv == 0) {
		move->to = blx_place_plan_node(plan);
		INVARIANT(move->to != NULL); /* a plan without a node has failed */
		rv = blx__model_add_request(model, move->to, &request);
	} else if (rv == BLX_ENOPLACE) {
		explain(move, plan);
		rv = 0;
	} else if (rv == BLX_EINVAL) { /* the stored record has invalid constraints */
		(void)snprintf(move->why, sizeof move->why, "%.200s", refused.message);
		rv = 0;
	}
	blx_place_plan_free(plan);
	return rv == 0 ? 0 : blx__error_set(error, rv, "what if: %s", refused.message);
}

/* Places a colocation when the last of its services has its turn, as the leader does. */
static int place_colocation(blx_place_model *model, blx_place_moves *moves, const struct move *last,
	int strategy, blx_error *error)
{
	struct blx__constraint *constraints[BLX__COLOCATION_MAX] = {NULL};
	struct move *members[BLX__COLOCATION_MAX];
	struct blx__colocate colocate = {.count = 0};
	const struct move *awaited = NULL;
	int rv = 0;

	for (struct move *move = moves->list; move < moves->list + moves->count; move++) {
		if (move->ask.colocation != last->ask.colocation) {
			continue;
		}
		if (move->ask.awaits_host) {
			awaited = move;
		} else if (move > last) {
			return 0;
		} else if (colocate.count < BLX__COLOCATION_MAX) {
			members[colocate.count++] = move;
		}
	}
	for (size_t i = 0; i < colocate.count; i++) {
		constraints[i] = constraints_of(model, &members[i]->ask);
		colocate.requests[i] = request_of(model, members[i], constraints[i], strategy);
		rv = constraints[i] != NULL ? rv : BLX_ENOMEM;
	}
	if (awaited != NULL) {
		(void)snprintf(colocate.why, sizeof colocate.why,
			"waits for %.63s of its colocation", awaited->name);
	} else if (rv == 0) {
		rv = blx__colocate(model, &colocate);
	}
	for (size_t i = 0; i < colocate.count; i++) {
		members[i]->to = colocate.node;
		members[i]->nearest = colocate.nearest;
		memcpy(members[i]->why, colocate.why, sizeof colocate.why);
		if (rv == 0 && colocate.node != NULL) {
			rv = blx__model_add_request(model, colocate.node, &colocate.requests[i]);
		}
		blx__free(constraints[i]);
	}
	return rv == 0 ? 0 : blx__error_set(error, rv, "what if: out of memory");
}

static bool waits(const struct move *move)
{
	size_t i;

	if (move->to == NULL && move->ask.colocation != 0) {
		return true; /* another of its services may */
	}
	for (i = 0; move->to == NULL && i < move->ask.constraints_count; i++) {
		if (blx__order_waits(move->ask.constraints[i].kind)) {
			return true;
		}
	}
	return false;
}

/* Whenever a use gets a place, retries the earlier ones that wait for another use. */
static int place_all(blx_place_model *model, blx_place_moves *moves, int strategy, blx_error *error)
{
	size_t tried = 0; /* uses that were tried at least once */
	size_t i = 0;
	int rv = 0;

	while (rv == 0 && i < moves->count) {
		struct move *move = &moves->list[i];

		if (i < tried && !waits(move)) {
			i++;
			continue;
		}
		if (move->ask.awaits_host) {
			(void)snprintf(move->why, sizeof move->why,
				"waits for its host: it stays without a quorum, or is in "
				"maintenance");
		} else if (move->ask.colocation != 0) {
			rv = place_colocation(model, moves, move, strategy, error);
		} else {
			rv = place_one(model, move, strategy, error);
		}
		tried = i < tried ? tried : i + 1;
		i = move->to != NULL ? 0 : i + 1;
	}
	return rv;
}

/* ---- public ------------------------------------------------------------------------ */

static int check(const blx_place_model *model, const char *const *nodes, size_t count, int strategy,
	blx_place_moves **ret_moves, blx_error *error)
{
	size_t i;

	if (model == NULL || nodes == NULL || count == 0 || ret_moves == NULL ||
		strategy < BLX_PLACE_LEAST_ALLOCATED || strategy > BLX_PLACE_FIRST_FIT) {
		return blx__error_set(error, BLX_EINVAL,
			"what if: model, nodes and ret_moves must not be NULL, and the strategy "
			"must be one of enum blx_place_strategy");
	}
	for (i = 0; i < count; i++) {
		if (nodes[i] == NULL || blx__model_node(model, nodes[i]) == NULL) {
			return blx__error_set(error, BLX_ENOENT, "there is no node %s",
				nodes[i] != NULL ? nodes[i] : "(null)");
		}
	}
	return 0;
}

int blx_place_what_if(blx_place_model *model, const char *const *nodes, size_t count, int strategy,
	blx_place_moves **ret_moves, blx_error *error)
{
	BLX__ENTER(error);

	blx_place_moves *moves;
	size_t i;
	int rv = check(model, nodes, count, strategy, ret_moves, error);

	if (rv != 0) {
		return rv;
	}
	*ret_moves = NULL;
	moves = blx__calloc(1, sizeof *moves);
	if (moves != NULL) {
		moves->list = blx__calloc(count_uses(model, nodes, count) + 1, sizeof *moves->list);
	}
	if (moves == NULL || moves->list == NULL) {
		blx__free(moves);
		return blx__error_set(error, BLX_ENOMEM, "what if: out of memory");
	}
	for (i = 0; i < count; i++) {
		take_out(model, nodes[i], moves);
	}
	qsort(moves->list, moves->count, sizeof *moves->list, by_order);
	rv = place_all(model, moves, strategy, error);
	if (rv != 0) {
		blx_place_moves_free(moves);
		return rv;
	}
	*ret_moves = moves;
	return 0;
}

size_t blx_place_moves_count(const blx_place_moves *moves)
{
	return moves != NULL ? moves->count : 0;
}

int blx_place_moves_at(const blx_place_moves *moves, size_t i, blx_place_move *ret_move)
{
	const struct move *from;
	blx_place_move move;

	if (moves == NULL || ret_move == NULL || i >= moves->count ||
		BLX__OUT_CHECK(ret_move, BLX_PLACE_MOVE_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	from = &moves->list[i];
	move = (blx_place_move){.size = sizeof move,
		.name = from->name,
		.from = from->from,
		.to = from->to,
		.moves = from->ask.moves,
		.nearest = from->to == NULL ? from->nearest : NULL,
		.why = from->to == NULL && from->why[0] != '\0' ? from->why : NULL};
	BLX__OUT(ret_move, &move);
	return 0;
}

void blx_place_moves_free(blx_place_moves *moves)
{
	size_t i;

	if (moves != NULL) {
		for (i = 0; i < moves->count; i++) {
			blx__free(moves->list[i].ask.constraints);
		}
		blx__free(moves->list);
		blx__free(moves);
	}
}
