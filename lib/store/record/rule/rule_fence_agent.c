/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/rule_fence_agent.h"

#include "core/base/format.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/cluster/settings.h"
#include "store/record/input/inputs.h"
#include "store/record/rule/rule_impl.h"
#include "store/record/table/same.h"

static const char *const fencing_field[] = {"fencing", NULL};
static const struct blx__host none;

/* Both are NULL if the change is none of these rules' business. A missing record is zeroed. */
struct nodes {
	struct blx__host *before; /* owned */
	struct blx__host *after;  /* owned */
};

static int nodes_init(struct nodes *nodes, const struct blx__tree *tree,
	const struct blx__item *old_item, const struct blx__item *new_item)
{
	const uint8_t *name;
	void *before = NULL;
	void *after = NULL;
	size_t len;
	int rv = 0;

	if (new_item != NULL &&
		blx__record_kind_of_key(blx__item_key(new_item), new_item->key_len, &name, &len) ==
			BLX_RECORD_HOST &&
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FENCE_AGENTS) {
		rv = blx__rule_decode(BLX_RECORD_HOST, old_item, &before);
		rv = rv != 0 ? rv : blx__rule_decode(BLX_RECORD_HOST, new_item, &after);
	}
	*nodes = (struct nodes){before, after};
	return rv;
}

static void nodes_finish(struct nodes *nodes)
{
	blx__rule_free(BLX_RECORD_HOST, nodes->before);
	blx__rule_free(BLX_RECORD_HOST, nodes->after);
}

static bool has_same_fencing(const struct blx__host *a, const struct blx__host *b)
{
	return blx__record_same_in(blx__record_of(BLX_RECORD_HOST), a, b, fencing_field);
}

/* A test says nothing about another agent. The loss of a result only makes the cluster wait, but an
 * agent that may be cutting the power must stay known. */
static int check_client(const struct change *change, const struct nodes *nodes)
{
	const struct blx__fencing *before = &nodes->before->fencing;

	if (has_same_fencing(nodes->before, nodes->after) &&
		blx__fence_agent_is_same(nodes->before, nodes->after)) {
		return 0;
	}
	if (before->order == BLX__FENCE_ORDER_OFF && before->claimed) {
		return blx__rule_refuse(change, BLX_EBUSY,
			"its fence agent is powering the host off: try again in a minute");
	}
	return has_same_fencing(nodes->after, &none)
		       ? 0
		       : blx__rule_refuse(change, BLX_EPERM,
				 "only members write the field fencing; a client may empty it, and "
				 "must do so with each change of the fence agent");
}

/* Members before cluster version 6 apply these changes with the right "node" alone. */
static int find_drop(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, const struct nodes *nodes, bool *ret_drops)
{
	struct nodes removed = {.before = NULL};
	int rv;

	*ret_drops = false;
	if (blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_EFFECT_RIGHTS) {
		return 0;
	}
	if (new_item != NULL) {
		*ret_drops = nodes->after != NULL && nodes->before->fence_agent[0] != '\0' &&
			     (blx__rule_is_kept(new_item) || nodes->after->fence_agent[0] == '\0' ||
				     !has_same_fencing(nodes->before, nodes->after));
		return 0;
	}
	rv = nodes_init(&removed, tree, NULL, old_item);
	*ret_drops = removed.after != NULL && removed.after->fence_agent[0] != '\0';
	nodes_finish(&removed);
	return rv;
}

int blx__fence_agent_check_client(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, struct blx__fence_agent_change *ret_change,
	blx_error *error)
{
	struct nodes nodes;
	int rv = nodes_init(&nodes, tree, old_item, new_item);

	ret_change->runs_other = false;
	ret_change->has_secret = false;
	if (nodes.after != NULL) {
		rv = check_client(&(struct change){.item = new_item, .error = error}, &nodes);
		ret_change->runs_other = nodes.after->fence_agent[0] != '\0' &&
					 !blx__fence_agent_is_same(nodes.before, nodes.after);
		ret_change->has_secret = blx__source_key(
			BLX__INPUT_SECRET, nodes.after->fence_secret, &ret_change->secret);
	}
	rv = rv != 0 ? rv : find_drop(tree, old_item, new_item, &nodes, &ret_change->drops);
	nodes_finish(&nodes);
	return rv;
}

static bool is_step(const struct nodes *nodes, const char *node)
{
	const struct blx__fencing *before = &nodes->before->fencing;
	const struct blx__fencing *after = &nodes->after->fencing;
	struct blx__fencing next = *before;

	if (before->order == BLX__FENCE_ORDER_NONE || strcmp(before->by, node) != 0 ||
		!blx__record_same(blx__record_of(BLX_RECORD_HOST), nodes->before, nodes->after,
			fencing_field)) {
		return false;
	}
	if (before->claimed) {
		blx__fencing_end(&next, after->detail[0] != '\0' ? after->detail : NULL, after->at);
	} else {
		next.claimed = 1;
	}
	return next.state == after->state && next.order == after->order &&
	       next.claimed == after->claimed && next.id == after->id && next.term == after->term &&
	       strcmp(next.by, after->by) == 0;
}

/* A member that chose its own agent could have any secret sent to itself. It may drop the agent of
 * an earlier host, and say that it is back. */
static bool is_of_own_member(const struct nodes *nodes)
{
	const struct blx__fencing *after = &nodes->after->fencing;

	if (!blx__fence_agent_is_same(nodes->before, nodes->after)) {
		return blx__fence_agent_is_same(nodes->after, &none) &&
		       has_same_fencing(nodes->after, &none);
	}
	return has_same_fencing(nodes->before, nodes->after) ||
	       has_same_fencing(nodes->after, &none) ||
	       (nodes->before->fencing.state == BLX__FENCING_OFF &&
		       after->state == BLX__FENCING_REFUTED &&
		       after->order == BLX__FENCE_ORDER_NONE);
}

int blx__fence_agent_check_member(const struct blx__tree *tree, const char *node,
	const struct blx__item *old_item, const struct blx__item *new_item, bool *ret_is_step,
	blx_error *error)
{
	struct nodes nodes;
	int rv = nodes_init(&nodes, tree, old_item, new_item);

	*ret_is_step = nodes.after != NULL && is_step(&nodes, node);
	if (nodes.after != NULL && !*ret_is_step && !is_of_own_member(&nodes)) {
		rv = blx__rule_refuse(&(struct change){.item = new_item, .error = error}, BLX_EPERM,
			"a member may neither choose a fence agent nor give it an order");
	}
	nodes_finish(&nodes);
	return rv;
}
