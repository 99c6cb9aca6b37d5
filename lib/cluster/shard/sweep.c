/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/sweep.h"

#include "cluster/group/quiet.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/voter_clocks.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* Parts that are resolved at the same time. */
#define RESOLVING_MAX 64

/* A limit is written again when it is off by this part of it. */
#define LIMIT_PART 64

static const struct blx__tree *ledger_of(const struct blx__replica *replica)
{
	return blx__group_inside(replica->group).ledger;
}

static struct blx__errand_opts to_self(struct blx__replica *replica, blx__errand_cb cb)
{
	return (struct blx__errand_opts){.owner = replica->group,
		.group = replica->number,
		.here_only = true,
		.cb = cb,
		.data = replica};
}

static void finish_put(struct blx__buf *list, uint64_t id, uint64_t ticket, uint8_t verdict)
{
	blx__put_u64(list, id);
	blx__put_u64(list, ticket);
	blx__put_u8(list, verdict);
}

/* Frees the list. */
static bool send_list(const struct blx__errand_opts *opts, uint8_t verb, struct blx__buf *list)
{
	struct blx__ledger_command command = {.verb = verb, .bytes = {list->data, list->len}};
	bool is_sent = blx__buf_ok(list) && list->len > 0 && blx__errand_command(opts, &command);

	blx__buf_finish(list);
	return is_sent;
}

/* ---- parts and gates that were left ----------------------------------------------- */

static void on_resolved(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__replica *replica = data;

	(void)response;
	(void)tag;
	INVARIANT(replica->sweep.resolving > 0);
	replica->sweep.resolving--;
}

/* The question of one part. Another part may have its id by now, so the ticket is that of then. */
struct question {
	struct blx__replica *replica;
	uint64_t ticket;
};

static void on_decision(const struct blx__response *response, void *data, uint64_t id)
{
	struct question question = *(struct question *)data;
	struct blx__replica *replica = question.replica;
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__decision decision = blx__decision_get(&reader);
	struct blx__errand_opts opts = to_self(replica, on_resolved);
	struct blx__buf list;

	blx__free(data);
	INVARIANT(replica->sweep.resolving > 0);
	replica->sweep.resolving--;
	if (response->code == 0 && blx__reader_done(&reader)) {
		blx__buf_init(&list);
		finish_put(&list, id, question.ticket,
			blx__decision_for(&decision, replica->number, question.ticket));
		replica->shards->counters.resolved++;
		replica->sweep.resolving += send_list(&opts, BLX__VERB_FINISH, &list);
	}
}

static void resolve(struct blx__replica *replica, const struct blx__prepared *prepared)
{
	struct blx__ledger_command ask = {.verb = BLX__VERB_ASK, .attempt = prepared->attempt};
	struct question *question = blx__malloc(sizeof *question);
	struct blx__errand_opts opts = {.owner = replica->group,
		.group = prepared->attempt.home,
		.timeout_ms = blx__group_info(replica->group)->opts.election_timeout_ms,
		.cb = on_decision,
		.data = question,
		.tag = prepared->attempt.id};

	if (question != NULL && blx__errand_command(&opts, &ask)) {
		*question = (struct question){.replica = replica, .ticket = prepared->ticket};
		replica->sweep.resolving++;
	} else {
		blx__free(question);
	}
}

/* Takes the parts in turn, so that those of a home without a quorum do not keep out others. */
static void resolve_old(struct blx__replica *replica)
{
	struct blx__sweep *sweep = &replica->sweep;
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__ledger_key from = blx__ledger_key1(BLX__LEDGER_PREPARED, sweep->next_part);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, ledger_of(replica), from.bytes, from.len);

	item = blx__item_begins(item, all.bytes, all.len) ? item : NULL;
	for (; item != NULL && sweep->resolving < RESOLVING_MAX;
		item = blx__ledger_next(&cursor, all)) {
		struct blx__prepared prepared = blx__prepared_of(item);

		if (blx__ticket_index(prepared.ticket) <= sweep->old_index &&
			!blx__shards_is_leaderless(replica->shards, prepared.attempt.home)) {
			resolve(replica, &prepared);
		}
	}
	sweep->next_part = item != NULL ? blx__ledger_number(item, 0) : 0;
}

static void open_old_gates(struct blx__replica *replica)
{
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_GATE);
	struct blx__errand_opts opts = to_self(replica, on_resolved);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger_of(replica), all);

	for (; item != NULL; item = blx__ledger_next(&cursor, all)) {
		struct blx__ledger_command open = {
			.verb = BLX__VERB_OPEN, .id = blx__ledger_number(item, 0)};

		if (blx__ticket_index(blx__load_u64(blx__item_value(item))) <=
			replica->sweep.old_index) {
			replica->sweep.resolving += blx__errand_command(&opts, &open);
		}
	}
}

/* ---- old decisions ---------------------------------------------------------------- */

/* A decision is forgotten after its deadline, when all its parts are known to be finished. The
 * home makes sure of that by finishing them again. */
struct forgetting {
	struct blx__replica *replica;
	unsigned waiting;
	bool has_failed[BLX__GROUPS_MAX];
	size_t count;
	struct blx__item *items[BLX__LEDGER_LIST_MAX]; /* owned references */
};

static void forget_old(struct blx__replica *replica);

static void on_forgotten(const struct blx__response *response, void *data, uint64_t is_full)
{
	struct blx__replica *replica = data;

	replica->sweep.is_forgetting = false;
	if (response->code == 0 && is_full && blx__group_leads(replica->group)) {
		forget_old(replica);
	}
}

static bool is_finished(const struct forgetting *forgetting, const struct blx__item *item)
{
	struct blx__span tickets = blx__decision_of(item).tickets;
	size_t at;

	for (at = 0; at < tickets.len; at += BLX__DECISION_TICKET_LEN) {
		if (forgetting->has_failed[tickets.data[at]]) {
			return false;
		}
	}
	return true;
}

static void forgetting_end(struct forgetting *forgetting)
{
	struct blx__replica *replica = forgetting->replica;
	struct blx__errand_opts opts = to_self(replica, on_forgotten);
	struct blx__buf list;
	size_t i;

	PRE(forgetting->waiting == 0); /* a part that asked after FORGET would be aborted */

	blx__buf_init(&list);
	for (i = 0; i < forgetting->count; i++) {
		if (is_finished(forgetting, forgetting->items[i])) {
			blx__put_u64(&list, blx__ledger_number(forgetting->items[i], 0));
			blx__put_u64(&list, blx__ledger_number(forgetting->items[i], 1));
		}
		blx__item_unref(forgetting->items[i]);
	}
	opts.tag = forgetting->count == BLX__LEDGER_LIST_MAX;
	replica->sweep.is_forgetting = send_list(&opts, BLX__VERB_FORGET, &list);
	blx__free(forgetting);
}

static void on_finished(const struct blx__response *response, void *data, uint64_t group)
{
	struct forgetting *forgetting = data;

	PRE(forgetting->waiting > 0);

	forgetting->has_failed[group] = response->code != 0;
	if (--forgetting->waiting == 0) {
		forgetting_end(forgetting);
	}
}

static void finish_again(struct forgetting *forgetting)
{
	struct blx__replica *replica = forgetting->replica;
	struct blx__errand_opts opts = {
		.owner = replica->group, .cb = on_finished, .data = forgetting};
	struct blx__buf lists[BLX__GROUPS_MAX] = {{0}};
	size_t i;

	for (i = 0; i < forgetting->count; i++) {
		struct blx__decision decision = blx__decision_of(forgetting->items[i]);
		const uint8_t *at = decision.tickets.data;
		size_t left;

		for (left = decision.tickets.len; left > 0; left -= BLX__DECISION_TICKET_LEN) {
			finish_put(&lists[*at], blx__ledger_number(forgetting->items[i], 1),
				blx__load_u64(at + 1), decision.verdict);
			at += BLX__DECISION_TICKET_LEN;
		}
	}
	for (opts.group = 0; opts.group < BLX__GROUPS_MAX; opts.group++) {
		bool is_needed = lists[opts.group].len > 0 || !blx__buf_ok(&lists[opts.group]);

		opts.tag = opts.group;
		if (send_list(&opts, BLX__VERB_FINISH, &lists[opts.group])) {
			forgetting->waiting++;
		} else {
			forgetting->has_failed[opts.group] = is_needed;
		}
	}
}

static bool is_expired(const struct blx__item *item, uint64_t time_ms)
{
	return item != NULL && blx__item_key(item)[0] == BLX__LEDGER_DECISION &&
	       blx__ledger_number(item, 0) < time_ms;
}

static void forget_old(struct blx__replica *replica)
{
	struct blx__ledger_key *next = &replica->sweep.next_decision;
	uint64_t time_ms = (uint64_t)blx__voter_clocks_time_ms(replica->group);
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, ledger_of(replica), next->bytes, next->len);
	struct forgetting *forgetting =
		is_expired(item, time_ms) ? blx__calloc(1, sizeof *forgetting) : NULL;

	PRE(!replica->sweep.is_forgetting);

	*next = blx__ledger_key(BLX__LEDGER_DECISION);
	if (forgetting == NULL) {
		return;
	}
	forgetting->replica = replica;
	for (; is_expired(item, time_ms) && forgetting->count < BLX__LEDGER_LIST_MAX;
		item = blx__cursor_next(&cursor)) {
		blx__item_ref(item);
		forgetting->items[forgetting->count++] = item;
	}
	if (is_expired(item, time_ms)) {
		*next = blx__ledger_key2(BLX__LEDGER_DECISION, blx__ledger_number(item, 0),
			blx__ledger_number(item, 1));
	}
	replica->sweep.is_forgetting = true;
	finish_again(forgetting);
	if (forgetting->waiting == 0) {
		forgetting_end(forgetting);
	}
}

/* ---- conditions, purges and limits ------------------------------------------------ */

/* After a failure the next tick tries again. */
static void on_tidied(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__replica *replica = data;

	(void)tag;
	replica->sweep.is_tidying = false;
	if (response->code != 0) {
		replica->sweep.has_failed = true;
	}
}

static void tidy(struct blx__replica *replica, const struct blx__ledger_command *command)
{
	struct blx__errand_opts opts = to_self(replica, on_tidied);

	if (!replica->sweep.is_tidying && !replica->sweep.has_failed) {
		replica->sweep.is_tidying = blx__errand_command(&opts, command);
	}
}

void blx__sweep_poll(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;

	if (!blx__group_leads(replica->group)) {
		return;
	}
	if (blx__group_inside(group).holdings->is_dirty) {
		tidy(replica, &(struct blx__ledger_command){.verb = BLX__VERB_PURGE});
	} else if (!blx__group_is_system(group) && blx__machine_behind(blx__group_machine(group))) {
		tidy(replica, &(struct blx__ledger_command){.verb = BLX__VERB_NOTHING});
	}
}

/* Returns what the other groups leave of the total. 0 means no limit, so it is at least 1. */
static uint64_t limit_of(uint64_t total, uint64_t others, uint64_t own_max)
{
	uint64_t left = total > others ? total - others : total != 0;

	return own_max != 0 && (left == 0 || own_max < left) ? own_max : left;
}

static bool is_off(uint64_t is, uint64_t should)
{
	return (is > should ? is - should : should - is) > should / LIMIT_PART;
}

static void limit(struct blx__replica *replica)
{
	const struct blx__shards *shards = replica->shards;
	const struct blx__quota *is = &blx__group_inside(replica->group).holdings->limit;
	struct blx__quota own = !blx__group_is_system(replica->group) ? shards->settings.group_quota
								      : (struct blx__quota){0};
	struct blx__ledger_command command = {.verb = BLX__VERB_LIMIT};
	struct blx__quota others = {0};
	unsigned i;

	if (shards->settings.quota.bytes != 0 || shards->settings.quota.keys != 0) {
		for (i = 0; i < BLX__GROUPS_MAX; i++) {
			others.bytes += i != replica->number ? shards->reports[i].bytes : 0;
			others.keys += i != replica->number ? shards->reports[i].keys : 0;
		}
	}
	command.limit.bytes = limit_of(shards->settings.quota.bytes, others.bytes, own.bytes);
	command.limit.keys = limit_of(shards->settings.quota.keys, others.keys, own.keys);
	if (blx__group_info(shards->system)->caught_up &&
		(is_off(is->bytes, command.limit.bytes) || is_off(is->keys, command.limit.keys))) {
		tidy(replica, &command);
	}
}

/* ---- snapshots of idle groups ----------------------------------------------------- */

static void on_stirred(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__replica *replica = data;

	(void)tag;
	replica->sweep.is_stirring = false;
	replica->sweep.stirred_round = response->code == 0 ? replica->sweep.stirred_round : 0;
}

/* Writes an empty entry if an idle group needs one to take a snapshot. */
static void stir(struct blx__replica *replica, uint64_t now)
{
	struct blx__sweep *sweep = &replica->sweep;
	struct blx__group *group = replica->group;
	struct blx__errand_opts opts = to_self(replica, on_stirred);
	uint64_t round = blx__disk_release_round(group);
	bool may_write;

	may_write = !sweep->is_stirring && (round == 0 || round != sweep->stirred_round) &&
		    blx__group_has_leader(group) &&
		    now - sweep->stirred_ns >= blx__shards_timeout_ns(replica->shards);
	if (!blx__quiet_wants_entry(group, may_write)) {
		return;
	}
	opts.here_only = false;
	sweep->stirred_ns = now;
	sweep->stirred_round = round;
	sweep->is_stirring = blx__errand_command(
		&opts, &(struct blx__ledger_command){.verb = BLX__VERB_NOTHING});
}

void blx__sweep_tick(struct blx__replica *replica)
{
	struct blx__sweep *sweep = &replica->sweep;
	uint64_t now = blx__group_now_ns(replica->group);

	if (now - sweep->mark_ns >= blx__shards_timeout_ns(replica->shards)) {
		sweep->old_index = sweep->mark_index;
		sweep->mark_index = blx__group_inside(replica->group).meta->index;
		sweep->mark_ns = now;
	}
	sweep->has_failed = false;
	stir(replica, now);
	if (!blx__group_leads(replica->group)) {
		return;
	}
	if (sweep->resolving == 0) {
		open_old_gates(replica);
		resolve_old(replica);
	}
	if (!sweep->is_forgetting) {
		forget_old(replica);
	}
	limit(replica);
	blx__sweep_poll(replica);
}
