/* SPDX-License-Identifier: Apache-2.0 */
/* The words for what is pending (plan/pending.h). Loop thread only. */
#ifndef BLX_SHARD_STATUS_TEXT_H
#define BLX_SHARD_STATUS_TEXT_H

#include "cluster/plan/pending.h"
#include "cluster/shard/planner.h"

#include <jansson.h>

/* What a status is made from. */
struct blx__shards_look {
	struct blx__shards *shards;     /* borrowed */
	struct blx__planner_facts *all; /* owned */
	struct blx__shard_map *map;     /* owned; empty if the member has none */
	struct blx__group_report reports[BLX__GROUPS_MAX];
	bool is_admin; /* the subject may learn about all keys */
};

/* Returns an object with reason, group and text. NULL: out of memory. */
json_t *blx__pending_json(const struct blx__shards_look *look, const struct blx__pending *pending);

/* Returns the text as a string, with %XX for its bytes from 0x80 if it is not UTF-8. */
json_t *blx__status_string(const char *text);

/* Returns the name of a rule of the facts. */
const char *blx__status_rule_name(const struct blx__planner_facts *all,
	const struct blx__shard_rule *rule, char buf[BLX__PATH_TEXT_SIZE]);

#endif
