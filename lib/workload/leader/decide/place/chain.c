/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/chain.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "placement/reserve.h"
#include "workload/leader/decide/place/assign.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MARK_SIZE sizeof "\"18446744073709551615.4294967295.ffffffff\""

static struct blx__chain *chains_find(struct blx__chains *chains, const char *node)
{
	for (size_t i = 0; i < chains->count; i++) {
		if (strcmp(chains->list[i].node->name, node) == 0) {
			return &chains->list[i];
		}
	}
	return NULL;
}

static void chain_extend(struct blx__chain *chain, const struct blx__hand *hand)
{
	char link[BLX_NAME_SIZE + sizeof "@18446744073709551615/"];
	int len = snprintf(link, sizeof link, "%s@%" PRIu64 "/", hand->name, hand->revision);

	chain->sum = blx__crc32c(chain->sum, link, (size_t)len);
	chain->length++;
}

static void chain_mark(const struct blx__chain *chain, uint64_t revision, char ret_mark[MARK_SIZE])
{
	(void)snprintf(ret_mark, MARK_SIZE, "\"%" PRIu64 ".%" PRIu32 ".%08" PRIx32 "\"", revision,
		chain->length, chain->sum);
}

/* Transactions over groups do not commit in the order of their start, so sharded services form no
 * chains. Nor does a chain follow another decider's move, which the model may lack. */
bool blx__chains_allow(struct blx__chains *chains, struct blx__scene *scene, const char *node)
{
	return !blx__scene_is_taken(scene, node) ||
	       (!scene->share.is_sharded && chains_find(chains, node) != NULL);
}

void blx__chains_occupy(struct blx__chains *chains, struct blx__hand *hand, const char *node)
{
	const blx_place_model *model = blx__scene_model(hand->scene);
	const struct blx__plan_node *planned = model != NULL ? blx__model_node(model, node) : NULL;
	struct blx__chain *chain = chains_find(chains, node);
	char previous[MARK_SIZE];
	char mark[MARK_SIZE];

	PRE(blx__chains_allow(chains, hand->scene, node));

	if (planned == NULL || (chain == NULL && chains->count == BLX__MOVES_MAX)) {
		blx__hand_note(hand, BLX_ENOMEM); /* or as many steps have failed for that reason */
		return;
	}
	if (chain == NULL) {
		chain = &chains->list[chains->count++];
		*chain = (struct blx__chain){.node = blx__scene_node_of(hand->scene, node)};
		blx__scene_node_of(hand->scene, node)->taken = true;
		hand->scene->has_taken = true;
	}
	chain_mark(chain, planned->capacity_revision, previous);
	chain_extend(chain, hand);
	chain_mark(chain, planned->capacity_revision, mark);
	blx__hand_note(hand, blx__reserve_claim_after(planned, node,
				     chain->length > 1 ? previous : NULL, mark, &hand->txn));
}
