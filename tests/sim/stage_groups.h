/* SPDX-License-Identifier: Apache-2.0 */
/* What stories about shards need. */
#ifndef SIM_STAGE_GROUPS_H
#define SIM_STAGE_GROUPS_H

#include "stage.h"

/* Appends the command that puts the value at the path, or with NULL deletes it. With another path,
 * it is a command of the deciders and writes both. False: a path is invalid. */
bool sim_stage_encode_put(
	const char *path, const char *value, const char *other, struct blx__buf *body);

/* Appends a linearizable get of the path. False: it is invalid. */
bool sim_stage_encode_get(const char *path, struct blx__buf *body);

/* Describes the member's replica of the group. */
void sim_stage_describe_replica(
	const struct sim_member *member, unsigned number, char *ret_text, size_t size);

/* Answers with the members that this member knows as the group's "voters" or "leader" by its
 * replica, as "wanted" by its map, or as "reported" by the leader. "leavers" are those of
 * the map, for any group. "led" counts the groups from 1 to number that this member leads.
 * "elections" counts the terms that have begun since that query was last made.
 * "moves" says whether the group has reported the map's move as "done", or it is "pending".
 * False: no such query. */
bool sim_stage_query_group(struct sim_stage *stage, const char *query,
	const struct sim_member *member, unsigned number);

/* Joins the texts of the warnings "leaving" in a status of the shards. */
void sim_stage_describe_leaving(const struct blx__response *status, char *ret_text, size_t size);

/* Counts the decisions on transactions over groups, in all replicas of the member. */
unsigned sim_stage_count_decisions(const struct sim_member *member);

#endif
