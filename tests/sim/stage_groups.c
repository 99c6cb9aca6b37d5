/* SPDX-License-Identifier: Apache-2.0 */
#include "stage_groups.h"

#include "cluster/group/sleep.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "store/machine/shard/ledger.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static bool add_put(struct blx__txn *txn, const char *path, const char *value)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line line = {.kind = value != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE,
		.key = key,
		.value = (const uint8_t *)value,
		.value_len = value != NULL ? strlen(value) : 0};

	return blx__path_parse(path, strlen(path), key, &line.key_len, NULL, NULL) == 0 &&
	       blx__txn_add(txn, &line) == 0;
}

bool sim_stage_encode_put(
	const char *path, const char *value, const char *other, struct blx__buf *body)
{
	struct blx__txn txn;
	bool is_valid;

	blx__txn_init(&txn);
	is_valid = add_put(&txn, path, value) && (other == NULL || add_put(&txn, other, value));
	if (is_valid) {
		(other != NULL ? blx__command_of_own : blx__command_of_txn)(&txn, body);
	}
	blx__txn_finish(&txn);
	return is_valid;
}

bool sim_stage_encode_get(const char *path, struct blx__buf *body)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__get get = {.fresh.mode = BLX__FRESH_CONFIRMED, .key = key};

	if (blx__path_parse(path, strlen(path), key, &get.key_len, NULL, NULL) != 0) {
		return false;
	}
	blx__get_put(body, &get);
	return true;
}

void sim_stage_describe_replica(
	const struct sim_member *member, unsigned number, char *ret_text, size_t size)
{
	struct blx__replica *replica = number < BLX__GROUPS_MAX
					       ? blx__shards_replica(&member->node->shards, number)
					       : NULL;
	const struct blx__member *self;
	struct blx__group *group;

	if (replica == NULL) {
		(void)snprintf(ret_text, size, "none");
		return;
	}
	group = replica->group;
	self = blx__members_find(blx__group_members(group), member->node->identity.id);
	(void)snprintf(ret_text, size, "%s, %s, %" PRIu64 " entries not applied",
		self != NULL && self->role == BLX__VOTER ? "voter" : "learner",
		blx__group_is_asleep(group) ? "asleep" : "awake",
		blx__raft_last(blx__group_raft(group)) - blx__raft_applied(blx__group_raft(group)));
}

void sim_stage_describe_leaving(const struct blx__response *status, char *ret_text, size_t size)
{
	json_t *root = json_loadb((const char *)status->body, status->body_len, 0, NULL);
	const json_t *warning;
	size_t i;

	ret_text[0] = '\0';
	json_array_foreach(json_object_get(root, "warnings"), i, warning)
	{
		size_t len = strlen(ret_text);

		if (strcmp(json_string_value(json_object_get(warning, "reason")), "leaving") == 0) {
			(void)snprintf(ret_text + len, size - len, "%s%s", len > 0 ? ". " : "",
				json_string_value(json_object_get(warning, "text")));
		}
	}
	json_decref(root);
}

unsigned sim_stage_count_decisions(const struct sim_member *member)
{
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_DECISION);
	unsigned count = 0;
	unsigned number;

	for (number = 0; number < BLX__GROUPS_MAX; number++) {
		struct blx__replica *replica = blx__shards_replica(&member->node->shards, number);
		struct blx__cursor cursor;
		const struct blx__item *item;

		if (replica == NULL) {
			continue;
		}
		item = blx__ledger_first(&cursor, blx__group_inside(replica->group).ledger, all);
		for (; item != NULL; item = blx__ledger_next(&cursor, all)) {
			count++;
		}
	}
	return count;
}

/* Answers with a letter for each member of the set, such as "AC". "?" is a removed member. */
static void name_members(
	struct sim_stage *stage, const struct blx__members *all, const struct blx__replicas *set)
{
	size_t len = 0;

	PRE(set->count < stage->answer_size);

	for (unsigned i = 0; i < all->count; i++) {
		if (blx__replicas_have(set, all->list[i].id)) {
			stage->answer[len++] = all->list[i].name[0];
		}
	}
	memset(stage->answer + len, '?', set->count - len);
	(void)snprintf(stage->answer + set->count, stage->answer_size - set->count, "%s",
		set->count == 0 ? "none" : "");
}

static void add_voters(struct blx__replicas *set, const struct blx__members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER) {
			blx__replicas_add(set, members->list[i].id);
		}
	}
}

bool sim_stage_query_group(struct sim_stage *stage, const char *query,
	const struct sim_member *member, unsigned number)
{
	const struct blx__shards *shards = &member->node->shards;
	const struct blx__replica *replica;
	struct blx__replicas set = {0};

	PRE(number < BLX__GROUPS_MAX);

	if (strcmp(query, "led") == 0) {
		unsigned led = 0;

		for (unsigned i = 1; i <= number; i++) {
			replica = blx__shards_replica(shards, i);
			led += replica != NULL && blx__group_is_leader(replica->group);
		}
		(void)snprintf(stage->answer, stage->answer_size, "%u", led);
		return true;
	}
	replica = blx__shards_replica(shards, number);
	if (strcmp(query, "elections") == 0 && replica != NULL) {
		uint64_t term = blx__group_term(replica->group);

		(void)snprintf(stage->answer, stage->answer_size, "%" PRIu64,
			stage->group_term != 0 ? term - stage->group_term : 0);
		stage->group_term = term;
		return true;
	}
	if (strcmp(query, "moves") == 0) {
		(void)snprintf(stage->answer, stage->answer_size, "%s",
			shards->map == NULL || shards->map->move.id == 0       ? "none"
			: shards->reports[number].done >= shards->map->move.id ? "done"
									       : "pending");
		return true;
	}
	if (strcmp(query, "wanted") == 0) {
		set = shards->map != NULL ? shards->map->groups[number].wanted : set;
	} else if (strcmp(query, "leavers") == 0) {
		for (unsigned i = 0; shards->map != NULL && i < shards->map->leavers_count; i++) {
			blx__replicas_add(&set, shards->map->leavers[i].id);
		}
	} else if (strcmp(query, "reported") == 0) {
		set = shards->reports[number].voters;
	} else if (strcmp(query, "voters") == 0) {
		if (replica != NULL) {
			add_voters(&set, blx__group_members(replica->group));
		}
	} else if (strcmp(query, "leader") == 0) {
		if (replica != NULL && blx__group_leader(replica->group) != 0) {
			blx__replicas_add(&set, blx__group_leader(replica->group));
		}
	} else {
		(void)snprintf(stage->answer, stage->answer_size, "not understood");
		return false;
	}
	name_members(stage, blx__group_members(shards->system), &set);
	return true;
}
