/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a service is on a node, on its way to the node, or on its way from it. Whatever judges or
 * empties a node asks blx__presence_of(). Whether an exclusive unit may still run is a narrower
 * question, which store/record/service/on_node.h answers.
 */
#ifndef BLX_BASE_PRESENCE_H
#define BLX_BASE_PRESENCE_H

#include <stdbool.h>
#include <string.h>

enum blx__presence {
	BLX__PRESENCE_NONE,
	BLX__PRESENCE_PLACED,
	BLX__PRESENCE_ARRIVING, /* until its migration has ended, also during a rollback */
	BLX__PRESENCE_LEAVING   /* it may still run there, or return */
};

/* What the records say about a service and a node. No string is NULL. */
struct blx__presence_facts {
	/* Of the service. */
	const char *node;
	const char *owner;
	const char *seen_node;
	bool is_seen_running;
	bool is_seen_ended; /* Stopped or Failed */
	bool has_left;      /* its field "left" has the node */
	/* Of the migration that the service names; empty: none. A migration in Preparing is not
	 * named yet. It has changed nothing, and cannot begin towards a node that is drained. */
	const char *from;
	const char *to;
	bool is_node_failed; /* so its host will not confirm a stop */
};

static inline enum blx__presence blx__presence_of(
	const struct blx__presence_facts *facts, const char *node)
{
	bool was_seen = strcmp(facts->seen_node, node) == 0;
	bool is_unconfirmed = facts->has_left || (was_seen && !facts->is_seen_ended);

	if (strcmp(facts->to, node) == 0) {
		return BLX__PRESENCE_ARRIVING;
	}
	if (strcmp(facts->from, node) == 0) {
		return BLX__PRESENCE_LEAVING;
	}
	if (strcmp(facts->owner, node) == 0) {
		return BLX__PRESENCE_PLACED;
	}
	if (strcmp(facts->node, node) == 0) { /* a client may have put it there, without an owner */
		return was_seen ? BLX__PRESENCE_LEAVING : BLX__PRESENCE_PLACED;
	}
	return (was_seen && facts->is_seen_running) || (is_unconfirmed && !facts->is_node_failed)
		       ? BLX__PRESENCE_LEAVING
		       : BLX__PRESENCE_NONE;
}

#endif
