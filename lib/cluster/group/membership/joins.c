/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/joins.h"

#include "cluster/group/impl.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/join_step.h"
#include "cluster/group/membership/tokens.h"
#include "cluster/raft/names.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/table/fields.h"

#include <string.h>

/* Without joiners that wait, tokens only expire, and members are only promoted. */
#define LOOK_NS BLX__NS_PER_S

/* ---- all tokens ----------------------------------------------------------------------- */

/* The first token that needs a step. */
struct due {
	struct blx__joins *joins;
	int64_t now_ns;
	enum blx__join_step step;
	char name[BLX_NAME_SIZE];
	struct blx__token token;
	uint64_t revision;
	struct blx__member member; /* of that name; id 0: none */
};

/* Operators can write tokens too, with any name and address. */
static bool names_member(const char *name, const struct blx__token *token)
{
	return blx__name_valid(name) && blx__address_valid(token->address);
}

static enum blx__join_step step_of(struct due *due, const char *name)
{
	struct blx__group *group = due->joins->group;
	const struct blx__member *member = blx__members_find_name(blx__group_members(group), name);
	struct blx__join_facts facts = {.token = &due->token,
		.member = member,
		.is_committed = blx__raft_conf_index(group->info.raft) <=
				blx__raft_committed(group->info.raft),
		.now_ns = due->now_ns};
	enum blx__join_step step;

	due->member = member != NULL ? *member : (struct blx__member){.id = 0};
	if (member != NULL) {
		bool self = member->id == group->info.identity->id;

		facts.has_run = self || blx__known_instance(group->known, member->id) != 0;
		facts.is_connected = self || blx__peers_connected(group->info.peers, member->id);
	}
	step = blx__join_step_of(&facts);
	return step == BLX__JOIN_ADD && !names_member(name, &due->token) ? BLX__JOIN_WAIT : step;
}

static void find_due(void *data, const struct blx__tree *tree)
{
	struct due *due = data;
	const struct blx__record *of = blx__record_of(BLX_RECORD_TOKEN);
	size_t dir_len = strlen(of->dir) + 1;
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, (const uint8_t *)of->dir, dir_len);

	for (; blx__item_begins(item, of->dir, dir_len); item = blx__cursor_next(&cursor)) {
		size_t len = item->key_len - dir_len;

		if (len >= sizeof due->name || blx__record_decode(of, blx__item_value(item),
						       item->value_len, &due->token, NULL) != 0) {
			continue; /* below a token, or of a later version */
		}
		memcpy(due->name, blx__item_key(item) + dir_len, len);
		due->name[len] = '\0';
		due->revision = item->mod_revision;
		due->step = step_of(due, due->name);
		if (due->step != BLX__JOIN_WAIT) {
			return;
		}
		blx__free(due->token.extra);
		due->token.extra = NULL;
	}
}

/* Makes the member of the token. */
static void add_member(struct due *due)
{
	struct blx__member *member = &due->member;

	PRE(due->member.id == 0);

	memcpy(member->name, due->name, sizeof member->name);
	memcpy(member->address, due->token.address, sizeof member->address);
	member->pins.count = blx__pin_parse(due->token.pin, &member->pins.list[0]) ? 1 : 0;
	blx__changes_make(due->joins->group, BLX__CHANGE_ADD, member);
}

static void take_step(struct due *due)
{
	struct blx__joins *joins = due->joins;
	struct blx__group *group = due->joins->group;

	switch (due->step) {
	case BLX__JOIN_WAIT:
		break;
	case BLX__JOIN_ADD:
		add_member(due);
		break;
	case BLX__JOIN_LEARN:
		blx__changes_make(group, BLX__CHANGE_LEARN, &due->member);
		break;
	case BLX__JOIN_PROMOTE:
		blx__changes_make(group, BLX__CHANGE_PROMOTE, &due->member);
		break;
	case BLX__JOIN_UNDO:
		blx__log(BLX__LOG_WARN, "joins",
			"%s: removing %s, which used its token but did not complete its data "
			"directory in time",
			joins->group->info.identity->name, due->name);
		blx__changes_make(group, BLX__CHANGE_REMOVE, &due->member);
		break;
	case BLX__JOIN_FINISH:
		blx__token_finish(joins, due->name, &due->token, due->revision);
		break;
	case BLX__JOIN_FORGET:
		blx__token_forget(joins, due->name, due->revision);
		break;
	}
}

static void look(struct blx__joins *joins)
{
	struct due due = {
		.joins = joins, .now_ns = blx__joins_now_ns(joins), .step = BLX__JOIN_WAIT};

	PRE(!joins->writing); /* the replica does not have the last decision yet */

	joins->looked_ns = blx__group_now_ns(joins->group);
	blx__machine_look(joins->group->info.machine, find_due, &due);
	take_step(&due);
	blx__free(due.token.extra);
}

/* ---- requests ---------------------------------------------------------------------------- */

/* The request has ended. The join continues without it. */
static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	(void)holder;
	(void)request;
}

static void give_back(struct blx__joins *joins, struct blx__request *request)
{
	struct blx__desk *desk = joins->group->info.desk;

	blx__request_move(request, BLX__REQUEST_WAITING, &desk->waiting);
}

/* Calls each() for the requests of all joiners that wait, and returns whether there are any. Others
 * wait in the same list. */
static bool each_joiner(struct blx__joins *joins,
	void (*each)(struct blx__joins *joins, struct blx__request *request))
{
	struct blx__list *link;
	struct blx__list *tmp;
	bool any = false;

	blx__list_foreach_safe (link, tmp, &joins->group->info.desk->working) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		if (request->holder == &joins->holder) {
			any = true;
			each(joins, request);
		}
	}
	return any;
}

/* A new leader may have a token in its log, and not have applied it. It would refuse the joiner for
 * good, so the request waits until an entry of the leader's own term is committed. */
static void serve(struct blx__joins *joins, struct blx__request *request)
{
	bool is_current;

	(void)blx__guard_read_index(joins->group->guard, &is_current);
	if (is_current) {
		blx__joiner_serve(joins, request);
	}
}

void blx__joins_init(struct blx__joins *joins, struct blx__group *group)
{
	*joins = (struct blx__joins){.group = group, .holder = {.forget = forget}};
}

void blx__joins_add(struct blx__joins *joins, struct blx__request *request)
{
	PRE(blx__group_is_leader(joins->group));

	blx__request_hold(request, BLX__REQUEST_WORKING, &joins->group->info.desk->working,
		&joins->holder, NULL);
	serve(joins, request);
}

void blx__joins_tick(struct blx__joins *joins)
{
	struct blx__group *group = joins->group;
	bool waited_for;

	if (!blx__group_is_leader(group) || !group->info.caught_up) {
		(void)each_joiner(joins, give_back); /* the next leader continues */
		return;
	}
	waited_for = each_joiner(joins, serve);
	if (!joins->writing &&
		(waited_for || blx__group_now_ns(group) - joins->looked_ns >= LOOK_NS)) {
		look(joins);
	}
}
