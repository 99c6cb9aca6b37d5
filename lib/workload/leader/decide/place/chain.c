/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/chain.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "placement/reserve.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MARK_SIZE sizeof "\"18446744073709551615.4294967295.ffffffff\""

/* A joint transaction stays well below the limits, because it holds locks in several groups. */
#define JOINT_BYTES_MAX (BLX_TXN_RECORDS_MAX / 2)
#define JOINT_LINES_MAX (BLX_TXN_OPS_MAX / 2)

/* ---- a transaction for each claim ------------------------------------------------ */

static void chain_mark(
	const struct blx__scene_chain *chain, uint64_t revision, char ret_mark[MARK_SIZE])
{
	(void)snprintf(ret_mark, MARK_SIZE, "\"%" PRIu64 ".%" PRIu32 ".%08" PRIx32 "\"", revision,
		chain->length, chain->sum);
}

/* The guards of a step have the name and the revision of each service that it places. */
static int chain_link(struct blx__hand *hand, const struct blx__plan_node *planned)
{
	struct blx__scene_chain *chain = &hand->occupied->notes->chain;
	char previous[MARK_SIZE];
	char mark[MARK_SIZE];

	chain_mark(chain, planned->capacity_revision, previous);
	chain->sum = blx__crc32c(chain->sum, hand->txn.guards.data, hand->txn.guards.len);
	chain->length++;
	chain_mark(chain, planned->capacity_revision, mark);
	return blx__reserve_claim_after(planned, hand->occupied->name,
		chain->length > 1 ? previous : NULL, mark, &hand->txn);
}

/* ---- one transaction for all ----------------------------------------------------- */

static int collect_line(void *data, const struct blx__txn_line *line)
{
	blx__buf_append(data, line, sizeof *line);
	return blx__buf_ok(data) ? 0 : BLX_ENOMEM;
}

/* All guards come before all operations. So a guard would miss what an earlier step writes, and two
 * services could take the same unit or address. */
static int refuse_overlap(void *data, const struct blx__txn_line *op)
{
	const struct blx__buf *list = data;
	const struct blx__txn_line *lines = (const void *)list->data;

	for (size_t i = 0; i < list->len / sizeof *lines; i++) {
		if (lines[i].key_len == op->key_len &&
			memcmp(lines[i].key, op->key, op->key_len) == 0) {
			return BLX_ECONFLICT;
		}
	}
	return 0;
}

static uint32_t count_lines(const struct blx__txn *txn)
{
	return txn->guards_count + txn->ops_count;
}

static int append(struct blx__txn *txn, const struct blx__txn *step)
{
	struct blx__txn joint;

	PRE(!txn->has_else && !step->has_else);

	blx__txn_init(&joint);
	blx__buf_append(&joint.guards, txn->guards.data, txn->guards.len);
	blx__buf_append(&joint.guards, step->guards.data, step->guards.len);
	blx__buf_append(&joint.ops, txn->ops.data, txn->ops.len);
	blx__buf_append(&joint.ops, step->ops.data, step->ops.len);
	if (!blx__buf_ok(&joint.guards) || !blx__buf_ok(&joint.ops)) {
		blx__txn_finish(&joint);
		return BLX_ENOMEM;
	}
	joint.guards_count = txn->guards_count + step->guards_count;
	joint.ops_count = txn->ops_count + step->ops_count;
	blx__txn_finish(txn);
	*txn = joint;
	return 0;
}

/* Adds all lines of the step, or none. */
static int join(struct blx__txn *txn, const struct blx__txn *step)
{
	struct blx__buf earlier;
	struct blx__buf later;
	struct blx__buf lines; /* struct blx__txn_line, of the step */
	int rv = BLX_ENOMEM;

	if (txn->ops.len + step->ops.len > JOINT_BYTES_MAX ||
		count_lines(txn) + count_lines(step) > JOINT_LINES_MAX) {
		return BLX_ETOOBIG;
	}
	blx__buf_init(&earlier);
	blx__buf_init(&later);
	blx__buf_init(&lines);
	blx__txn_encode(txn, &earlier);
	blx__txn_encode(step, &later);
	if (blx__buf_ok(&earlier) && blx__buf_ok(&later)) {
		rv = blx__txn_each_line(later.data, later.len, collect_line, &lines);
	}
	if (rv == 0) {
		rv = blx__txn_each_op(earlier.data, earlier.len, false, refuse_overlap, &lines);
	}
	if (rv == 0) {
		rv = append(txn, step);
	}
	blx__buf_finish(&lines);
	blx__buf_finish(&later);
	blx__buf_finish(&earlier);
	return rv;
}

/* ---- a claim --------------------------------------------------------------------- */

bool blx__chain_extend(struct blx__hand *hand, struct blx__moves *moves)
{
	const struct blx__scene_node *node = hand->occupied;
	const blx_place_model *model =
		hand->scene->notes->has_model ? hand->scene->notes->model : NULL;
	const struct blx__plan_node *planned =
		model != NULL ? blx__model_node(model, node->name) : NULL;
	bool needs_move = !hand->scene->share.is_sharded || node->notes->chain.length == 0;
	int rv;

	PRE(node->notes->taken);

	if (planned ==
		NULL) { /* the step has added its uses to the model, unless memory was short */
		return false;
	}
	if (!hand->scene->share.is_sharded) {
		rv = chain_link(hand, planned);
	} else if (node->notes->chain.length++ == 0) {
		node->notes->chain.move = (uint32_t)moves->count;
		rv = blx__reserve_claim(planned, node->name, &hand->txn);
	} else {
		INVARIANT(node->notes->chain.move < moves->count);
		rv = join(&moves->list[node->notes->chain.move].txn, &hand->txn);
	}
	node->notes->taken = rv != 0;
	return rv == 0 && needs_move;
}
