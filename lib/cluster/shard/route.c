/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/route.h"

#include "cluster/group/membership/removed.h"
#include "cluster/serve/forward.h"
#include "cluster/shard/commit.h"
#include "cluster/shard/read/barrier.h"
#include "cluster/shard/read/route_read.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "store/machine/region/region.h"
#include "store/request/channel.h"
#include "store/watch/stream_wire.h"

#include <string.h>

/* The pause before a retry is random, up to a bound that doubles with every second one. */
#define PAUSE_NS        (BLX__NS_PER_MS)
#define PAUSE_SHIFT_MAX 5

/* More than any number of a group. */
#define NO_GROUP BLX__GROUPS_MAX

/* A recovery and a promotion skip twice this many revisions. The old cluster may have used some. */
#define JUMP_MIN (BLX__REGION_STEP / 2)

static struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

/* ---- retries ---------------------------------------------------------------------- */

/* Without memory for the timer, the request ends at its deadline. */
static void retry_at(struct blx__shards *shards, uint64_t due_ns, uint64_t now)
{
	struct blx__env *env = blx__group_env(shards->system);

	if ((shards->retry_ns == 0 || due_ns < shards->retry_ns) &&
		env->ops->timer_start(env, &shards->retry_timer, due_ns - now) == 0) {
		shards->retry_ns = due_ns;
	}
}

static void on_retry(struct blx__timer *timer)
{
	struct blx__shards *shards = timer->data;
	struct blx__desk *desk = blx__group_info(shards->system)->desk;
	uint64_t now = blx__mono_ns(desk->env);
	struct blx__list all;

	shards->retry_ns = 0;
	blx__list_init(&all);
	blx__list_splice(&all, &shards->retries);
	while (!blx__list_empty(&all)) {
		struct blx__request *request = request_of(blx__list_pop_front(&all));

		if (request->index <= now) {
			desk->ops->dispatch(desk, request);
		} else {
			blx__list_push_back(&shards->retries, &request->link);
			retry_at(shards, request->index, now);
		}
	}
	desk->ops->dispatched(desk);
}

void blx__route_init(struct blx__shards *shards)
{
	blx__list_init(&shards->retries);
	blx__timer_init(&shards->retry_timer, on_retry, shards);
}

void blx__route_again(struct blx__shards *shards, struct blx__request *request, int code)
{
	struct blx__env *env = blx__group_env(shards->system);
	unsigned shift =
		request->tries / 2 < PAUSE_SHIFT_MAX ? request->tries / 2 : PAUSE_SHIFT_MAX;
	uint64_t now = blx__mono_ns(env);

	if (blx__group_is_ending(shards->system)) {
		blx__request_fail(request, BLX_ECANCELED, "the member is stopping");
		return;
	}
	shards->counters.retries++;
	request->tries += request->tries < UINT8_MAX;
	request->moves += code == BLX__EMOVED;
	request->index = now + 1 + blx__random_u64(env) % ((uint64_t)PAUSE_NS << shift);
	blx__request_move(request, BLX__REQUEST_WAITING, &shards->retries);
	retry_at(shards, request->index, now);
}

void blx__route_fail(struct blx__shards *shards, int code, const char *text)
{
	blx__requests_fail(&shards->retries, code, text);
	blx__timer_stop(blx__group_env(shards->system), &shards->retry_timer);
	shards->retry_ns = 0;
}

/* ---- the group -------------------------------------------------------------------- */

struct choice {
	const struct blx__shard_map *map;
	bool is_ahead;
	unsigned group;
	struct blx__backlog *backlog; /* of the request */
};

static int stop_at_second(void *data, const struct blx__txn_line *line)
{
	struct choice *choice = data;
	unsigned group =
		blx__shard_map_group(choice->map, line->key, line->key_len, choice->is_ahead);

	if (choice->group != NO_GROUP && choice->group != group) {
		return 1;
	}
	choice->group = group;
	return 0;
}

static int note_locked(void *data, const struct blx__txn_line *line)
{
	struct choice *choice = data;
	unsigned group =
		blx__shard_map_group(choice->map, line->key, line->key_len, choice->is_ahead);

	blx__group_set_add(&choice->backlog->written, group);
	blx__group_set_add(&choice->backlog->locked, group);
	return 0;
}

/* Returns NO_GROUP if the write needs several. The system group refuses a malformed one. */
static unsigned group_of_write(const struct blx__request *request, struct choice *choice)
{
	struct blx__command command;
	int rv = blx__command_decode(request->body, request->body_len, &command);

	if (rv == 0 && command.kind != BLX__COMMAND_LEDGER) {
		rv = blx__txn_each_line(command.body, command.body_len, stop_at_second, choice);
	}
	if (rv > 0 && choice->backlog != NULL) {
		(void)blx__txn_each_line(command.body, command.body_len, note_locked, choice);
	}
	if (rv > 0) {
		return NO_GROUP;
	}
	return rv == 0 && choice->group != NO_GROUP ? choice->group : BLX__SYSTEM_GROUP;
}

/* Slots that move to the system group change the home of a transaction. Its parts must be prepared
 * after they have arrived. Before that, another attempt may still commit in the old home, and a
 * part that was prepared there earlier would not have found its reply. */
static bool may_write_ahead(const struct blx__shards *shards)
{
	const struct blx__slot_move *move = &shards->map->move;

	return move->to != BLX__SYSTEM_GROUP ||
	       blx__group_inside(shards->system).holdings->arrived >= move->id;
}

/* Returns whether the request goes to the target of the move. Once that has the slots, the source
 * is not asked: it may have lost its majority before the map could follow. */
static bool goes_ahead(const struct blx__shards *shards, const struct blx__request *request)
{
	const struct blx__slot_move *move = &shards->map->move;

	return (shards->reports[move->to].done >= move->id || request->moves % 2 != 0) &&
	       (request->op != BLX__OP_WRITE || may_write_ahead(shards));
}

/* Returns whether the write of a learner needs several groups, and has been taken over. Otherwise
 * the system group refuses it for now. The groups would take the subject of a member for this one.
 */
static bool takes_delegated(struct blx__shards *shards, struct blx__request *request)
{
	struct choice choice = {.map = shards->map, .group = NO_GROUP};

	if (shards->map == NULL || !blx__group_is_voter(shards->system) ||
		request->subject.kind == BLX__SUBJECT_MEMBER) {
		return false;
	}
	choice.is_ahead = goes_ahead(shards, request);
	if (group_of_write(request, &choice) != NO_GROUP) {
		return false;
	}
	blx__commit_begin(shards, request, choice.is_ahead);
	return true;
}

/* A forwarded write cannot be the system's. So a write of the deciders to a group that another
 * member leads is a transaction without prepared parts. It has no session, and is repeated only if
 * it was certainly not applied. Returns as choose(). */
static unsigned choose_for_deciders(struct blx__shards *shards, struct blx__request *request)
{
	struct choice choice = {.map = shards->map, .group = NO_GROUP};
	unsigned group = BLX__SYSTEM_GROUP;
	struct blx__replica *replica;

	if (request->maybe_applied) {
		blx__request_fail(request, BLX_ENOTLEADER, "the outcome of an attempt is unknown");
		return NO_GROUP;
	}
	if (shards->map != NULL) {
		choice.is_ahead = goes_ahead(shards, request);
		group = group_of_write(request, &choice);
	}
	replica = group != NO_GROUP ? blx__shards_replica(shards, group) : NULL;
	if (choice.group == NO_GROUP || (replica != NULL && blx__group_is_leader(replica->group))) {
		request->flags |= BLX__CALL_FORWARDED;
		return group;
	}
	/* A demoted member leads its groups until others have taken over. The home would refuse
	 * each attempt, and their parts would fill the log that the successor must catch up with.
	 */
	if (!blx__group_is_voter(shards->system)) {
		blx__request_fail(
			request, BLX_ENOTLEADER, "only voters coordinate transactions over groups");
		return NO_GROUP;
	}
	blx__commit_begin(shards, request, choice.is_ahead);
	return NO_GROUP;
}

/* Returns NO_GROUP if the request needs several groups, and has been taken over. */
static unsigned choose(struct blx__shards *shards, struct blx__request *request)
{
	struct choice choice = {.map = shards->map,
		.is_ahead = shards->map != NULL && goes_ahead(shards, request),
		.group = NO_GROUP,
		.backlog = request->backlog};
	unsigned group;

	switch (shards->map != NULL ? request->op : 0) {
	case BLX__OP_WRITE:
		group = group_of_write(request, &choice);
		request->flags &= (uint8_t)~BLX__CALL_DELEGATED;
		if (group == NO_GROUP && !blx__group_is_voter(shards->system)) {
			request->flags |= BLX__CALL_DELEGATED;
			return BLX__SYSTEM_GROUP; /* whose leader is a voter */
		}
		if (group == NO_GROUP) {
			blx__commit_begin(shards, request, choice.is_ahead);
		}
		return group;
	case BLX__OP_GET:
	case BLX__OP_LIST:
	case BLX__OP_VIEW:
		return blx__route_read(shards, request, choice.is_ahead);
	case BLX__OP_BARRIER:
		return blx__barrier_begin(shards, request) ? NO_GROUP : BLX__SYSTEM_GROUP;
	default:
		return BLX__SYSTEM_GROUP;
	}
}

/* ---- the way there ---------------------------------------------------------------- */

void blx__route_fail_without_quorum(struct blx__shards *shards, struct blx__request *request)
{
	blx__request_fail(request, BLX_ENOQUORUM,
		BLX__TEXT_NO_QUORUM
		": %s knows no leader of group %u; see \"blixard shard status\"",
		blx__group_own_name(shards->system), request->group);
}

static bool is_local_read(const struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__fresh fresh;

	if (request->op == BLX__OP_WATCH) {
		return true;
	}
	if (!blx__op_row(request->op)->is_read) {
		return false;
	}
	fresh = blx__fresh_get(&reader);
	return blx__fresh_is_any(&fresh);
}

/* Returns the member to ask. Without a leader, any replica can answer a local read. 0: none. */
static uint64_t member_for(const struct blx__shards *shards, const struct blx__request *request)
{
	const struct blx__group_report *report = &shards->reports[request->group];
	const struct blx__replicas *voters = &report->voters;
	unsigned i;

	if (report->leader != 0 || !is_local_read(request)) {
		return report->leader;
	}
	if (voters->count == 0 && shards->map != NULL) {
		voters = &shards->map->groups[request->group].wanted;
	}
	for (i = 0; i < voters->count; i++) {
		if (blx__shards_is_open_at(shards, voters->ids[i], request->group)) {
			return voters->ids[i];
		}
	}
	return 0;
}

/* A replica that is new, or that was removed and does not know it, hears no leader that others do
 * hear. */
static bool is_usable(const struct blx__shards *shards, struct blx__replica *replica)
{
	struct blx__group *group = replica->group;

	return blx__group_is_voter(group) && !blx__group_is_below_floor(group) &&
	       (blx__group_has_leader(group) || shards->reports[replica->number].leader == 0);
}

static struct blx__replica *reach(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__replica *replica = blx__shards_replica(shards, request->group);
	struct blx__group *system = shards->system;
	bool is_forwarded = (request->flags & BLX__CALL_FORWARDED) != 0;
	uint64_t id;

	if (replica != NULL && (is_forwarded || request->op == BLX__OP_IMAGE_PIECE ||
				       is_usable(shards, replica))) {
		return replica;
	}
	id = member_for(shards, request);
	if (is_forwarded || request->op == BLX__OP_IMAGE_PIECE) {
		blx__request_fail(request, BLX_ENOTLEADER, "%s has no replica of group %u",
			blx__group_own_name(system), request->group);
	} else if (request->maybe_applied && blx__request_is_write(request) &&
		   !blx__command_may_repeat(request->body, request->body_len)) {
		blx__request_fail(request, BLX_ENOTLEADER,
			"the leader was lost during this operation; check whether it took effect");
	} else if (id != 0 && id != blx__group_own_id(system)) {
		blx__forward_begin(system, request, id);
	} else if (blx__shards_is_leaderless(shards, request->group)) {
		blx__route_fail_without_quorum(shards, request);
	} else {
		blx__group_defer(system, request);
	}
	return NULL;
}

/* Ends a watch whose position is from before a recovery or a promotion. Its group is gone, or is a
 * new one of the same number, whose history would seem complete. Returns whether it did. */
static bool ends_outdated_watch(const struct blx__shards *shards, struct blx__request *request)
{
	static const char text[] = "the position is from before a recovery or a promotion; open a "
				   "new watch, and then read the current state";
	struct blx__response response = {.code = BLX_ECOMPACTED,
		.revision = blx__machine_revision(blx__group_machine(shards->system)),
		.message = text,
		.message_len = sizeof text - 1};
	struct blx__watch_spec spec;

	if (response.revision < JUMP_MIN ||
		blx__watch_spec_get(request->body, request->body_len, &spec) != 0 ||
		spec.rules == 0 || spec.rules > response.revision - JUMP_MIN) {
		return false;
	}
	blx__request_finish(request, &response);
	return true;
}

/* A channel opens with the record that the catalog of its member has. If that may be older than the
 * caller's, the replica behind it is confirmed first. NULL: the request waits for its slot. */
static struct blx__replica *route_channel(struct blx__shards *shards, struct blx__request *request)
{
	struct blx__catalog_slot slot = {.revision = UINT64_MAX};
	struct blx__channel_ask ask = {.min_revision = 0};

	request->group = BLX__SYSTEM_GROUP;
	if (blx__channel_ask_get(request->body, request->body_len, &ask) == 0 &&
		ask.step == BLX__CHANNEL_OPEN &&
		strcmp(ask.node, blx__group_own_name(shards->system)) == 0) {
		slot = blx__catalog_slot(&shards->catalog, ask.spec.name);
	}
	if (ask.min_revision <= slot.revision) {
		return shards->replicas[BLX__SYSTEM_GROUP];
	}
	if (slot.group == BLX__CATALOG_NOWHERE || blx__shards_replica(shards, slot.group) == NULL) {
		blx__route_again(shards, request, BLX__EMOVED);
		return NULL;
	}
	request->group = (uint8_t)slot.group;
	return shards->replicas[slot.group];
}

struct blx__replica *blx__route(struct blx__shards *shards, struct blx__request *request)
{
	request->index = 0;
	if (request->op == BLX__OP_CHANNEL) {
		return route_channel(shards, request);
	}
	if (!blx__request_is_direct(request)) {
		unsigned group = blx__commit_is_of_deciders(request)
					 ? choose_for_deciders(shards, request)
					 : choose(shards, request);

		if (group == NO_GROUP) {
			return NULL;
		}
		request->group = (uint8_t)group;
		blx__request_note_group(request);
	} else if ((request->flags & BLX__CALL_DELEGATED) != 0 &&
		   takes_delegated(shards, request)) {
		return NULL;
	}
	if (request->group == BLX__SYSTEM_GROUP) {
		return shards->replicas[BLX__SYSTEM_GROUP];
	}
	if (request->op == BLX__OP_WATCH && blx__group_info(shards->system)->removed) {
		blx__removed_refuse(shards->system, request);
		return NULL;
	}
	if (request->op == BLX__OP_WATCH && ends_outdated_watch(shards, request)) {
		return NULL;
	}
	return reach(shards, request);
}

bool blx__route_expire(struct blx__shards *shards, struct blx__request *request)
{
	const char *why = request->moves > 0 ? "its slot is moving to another group"
					     : "a transaction over several groups holds a lock";
	bool is_retry = request->tries > 0 && request->state == BLX__REQUEST_WAITING;
	bool has_leader = shards->reports[request->group].leader != 0;

	if (request->group == BLX__SYSTEM_GROUP &&
		(!is_retry || !blx__group_has_leader(shards->system))) {
		return false;
	}
	if (!has_leader && request->group != BLX__SYSTEM_GROUP) {
		blx__route_fail_without_quorum(shards, request);
	} else if (is_retry || request->tries > 1) {
		blx__request_fail(request, BLX_ETIMEOUT,
			"timed out after %u ms: %s; see \"blixard shard status\"",
			(unsigned)request->timeout_ms, why);
	} else {
		blx__request_fail(request, BLX_ETIMEOUT,
			"timed out after %u ms: group %u has not answered",
			(unsigned)request->timeout_ms, request->group);
	}
	return true;
}

/* ---- reads ------------------------------------------------------------------------ */

/* Returns the key of a get, or the directory of a list. Empty: the read has no single key. */
static struct blx__span key_of(const struct blx__request *request)
{
	struct blx__list_spec spec;
	struct blx__get get;

	if (request->op == BLX__OP_GET &&
		blx__get_get(request->body, request->body_len, &get) == 0) {
		return (struct blx__span){get.key, get.key_len};
	}
	if (request->op == BLX__OP_LIST &&
		blx__list_spec_get(request->body, request->body_len, &spec) == 0 &&
		(spec.flags & BLX__LIST_KEYS) == 0) {
		return (struct blx__span){spec.key, spec.key_len};
	}
	return (struct blx__span){NULL, 0};
}

/* A transaction that was decided before the read began had its locks by then. Later locks do not
 * matter, so a read cannot starve. */
static bool waits_for_lock(
	struct blx__replica *replica, struct blx__request *request, struct blx__span key)
{
	struct blx__machine_inside inside = blx__group_inside(replica->group);
	size_t shard_len = blx__holdings_shard_len(inside.holdings, key.data, key.len);
	struct blx__lock_question question = {.hash = 0};

	if (request->index == 0) {
		request->index = inside.meta->index;
	}
	question.ticket_max = blx__ticket_of(request->index, UINT32_MAX);
	if (shard_len == 0) {
		return blx__ledger_has_prepared(inside.ledger, question.ticket_max);
	}
	question.hash = blx__holdings_lock(inside.holdings, key.data, key.len);
	return blx__ledger_is_locked(inside.ledger, &question);
}

bool blx__route_may_read(struct blx__replica *replica, struct blx__request *request)
{
	struct blx__group *group = replica->group;
	struct blx__span key;

	if (request->op == BLX__OP_BARRIER
			? !blx__barrier_waits_for_locks(request)
			: !blx__op_row(request->op)->is_read || is_local_read(request)) {
		return true;
	}
	key = key_of(request);
	if (request->op == BLX__OP_GET &&
		blx__holdings_custody(blx__group_inside(group).holdings, replica->number, key.data,
			key.len) != BLX__CUSTODY_HELD) {
		blx__request_fail(request, BLX__EMOVED, "the key has moved");
		return false;
	}
	if (blx__group_is_system(group) || !waits_for_lock(replica, request, key)) {
		return true;
	}
	if (request->state != BLX__REQUEST_APPLYING) {
		blx__request_move(request, BLX__REQUEST_APPLYING, &replica->desk.applying);
	}
	return false;
}

/* Each member has a replica of the groups with services, unless it lags. */
uint64_t blx__route_age_ms(
	const struct blx__shards *shards, struct blx__group *group, const uint8_t *key, size_t len)
{
	const struct blx__slot_move *move = shards->map != NULL ? &shards->map->move : NULL;
	uint64_t age_ms = blx__group_age_ms(group);
	const struct blx__replica *target;
	uint64_t target_ms;

	if (move == NULL || move->id == 0 || move->from != blx__group_number(group) ||
		!blx__slice_has(&move->slice, key, len) ||
		blx__machine_has_tree(blx__group_machine(group), key, len, false)) {
		return age_ms;
	}
	target = shards->replicas[move->to];
	if (target == NULL) {
		return blx__prefix_is_of_services(&move->slice.prefix) ? UINT64_MAX : age_ms;
	}
	target_ms = blx__group_age_ms(target->group);
	return target_ms > age_ms ? target_ms : age_ms;
}

int blx__route_get(struct blx__shards *shards, const uint8_t *key, size_t len, bool is_local,
	struct blx__got_here *ret_got)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&shards->lock);
	bool is_in_slot = shards->map != NULL && blx__shard_map_find(shards->map, key, len) != NULL;
	unsigned number = is_in_slot ? blx__shard_map_group(shards->map, key, len, false) : 0;
	struct blx__replica *replica = shards->replicas[number];
	int rv = BLX__EMOVED;

	if (replica != NULL && (is_local || !is_in_slot) &&
		(number == BLX__SYSTEM_GROUP || atomic_load(&replica->is_readable))) {
		rv = blx__machine_get(blx__group_machine(replica->group), key, len, &ret_got->item,
			&ret_got->revision);
		ret_got->age_ms = blx__route_age_ms(shards, replica->group, key, len);
	}
	blx__rwlock_read_end(slot);
	return rv;
}
