/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/look.h"

#include "cluster/group/group.h"
#include "cluster/serve/look_start.h"
#include "cluster/serve/watches.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/access/access.h"
#include "store/machine/access/rights_log.h"
#include "store/machine/shard/ledger.h"
#include "store/watch/arrivals.h"
#include "store/watch/custody.h"
#include "store/watch/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The cost of comparing a watch with a changed rule, and what each rule of the subject adds, in the
 * unit of blx__watch_fill(). */
#define CHANGE_WORK 512
#define RULE_WORK   16

/* A subject with the right to an audit may see everything, including older changes. */
static bool is_audit(const struct blx__look *look)
{
	return (look->flags & BLX__WATCH_AUDIT) != 0;
}

static bool knows_groups(const struct blx__look *look)
{
	return (look->flags & BLX__WATCH_GROUPS) != 0;
}

static bool is_of_system(const struct blx__look *look)
{
	return blx__group_is_system(look->watches->group);
}

static struct blx__machine *system_of(const struct blx__look *look)
{
	return blx__group_machine(blx__group_system(look->watches->group));
}

/* Returns whether a slot has ever moved here, as far as a watch can tell. */
static bool has_shards(const struct blx__watches *watches)
{
	return watches->holdings->done != 0;
}

/* Returns the first move from the position on that concerns the watch. NULL: none. */
static const struct blx__history_move *next_move(const struct blx__look *look)
{
	return has_shards(look->watches) && look->at.revision != 0
		       ? blx__custody_next_move(
				 look->watches->history, &look->pattern, look->at.revision)
		       : NULL;
}

/* ---- answers ------------------------------------------------------------------- */

/* Returns whether the request stays open after an answer of this length: the watch has seen all
 * changes, and the client has room for more answers. */
static bool goes_on(const struct blx__request *request, const struct blx__look *look, size_t len)
{
	return request->part != NULL && look->wait_ms > 0 && !is_audit(look) &&
	       !knows_groups(look) &&
	       look->at.revision > blx__history_last(look->watches->history) &&
	       len < request->part_bytes;
}

/* Returns false if the asker wants no more, and the request has ended. */
static bool answer_part(struct blx__request *request, const struct blx__response *response)
{
	bool is_wanted;

	request->part_bytes -= (uint32_t)response->body_len;
	is_wanted = request->part(request, response);
	INVARIANT(request->state != BLX__REQUEST_DONE);
	if (!is_wanted) {
		blx__request_fail(request, BLX_ECANCELED, "the watch was closed");
	}
	return is_wanted;
}

/* Returns the revision up to which the answer may report progress. While slots leave, the target
 * may already change them with smaller revisions than this group has. */
static uint64_t revision_sure(const struct blx__look *look)
{
	const struct blx__watches *watches = look->watches;
	const struct blx__slot_move *leaving = &watches->holdings->move;
	const struct blx__history_move *move = next_move(look);
	uint64_t revision = blx__history_last(watches->history);

	if (leaving->id != 0 && leaving->from == blx__group_number(watches->group) &&
		blx__reach_count(&look->pattern, &leaving->slice) > 0) {
		revision = watches->holdings->frozen_revision;
	}
	return move != NULL && move->other < revision ? move->other : revision;
}

/* Returns whether a watch over groups asks for the current position of this one. */
static bool starts_now(const struct blx__look *look)
{
	return knows_groups(look) && look->from == 0 && look->start == BLX__WATCH_AT;
}

bool blx__look_may_start_early(const struct blx__look *look)
{
	uint64_t done = look->watches->holdings->done;

	if (look->start == BLX__WATCH_SEEK) {
		return done + 1 < look->move; /* it needs only the moves before that one */
	}
	return starts_now(look) && done < look->move;
}

static void arrivals_add(const struct blx__watches *watches, struct blx__buf *body)
{
	struct blx__arrivals arrivals = {.lost = 0};

	blx__arrivals_add_history(&arrivals, watches->history, blx__group_number(watches->group));
	blx__arrivals_encode(body, &arrivals);
}

static void name_groups(const struct blx__shard_map *map, struct blx__watch_tail *tail)
{
	unsigned i;

	for (i = 0; map != NULL && i < BLX__GROUPS_MAX; i++) {
		tail->founded[i / 8] |= (uint8_t)(map->groups[i].is_founded << i % 8);
	}
}

/* A start in the system group must name each group that was founded before it. The member renews
 * its copy of the map only after the replica has answered. Returns false if memory is short. */
static bool name_stored_groups(const struct blx__look *look, struct blx__watch_tail *tail)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__malloc(sizeof *map);

	if (map == NULL) {
		return false;
	}
	blx__ledger_map(blx__machine_inside(system_of(look)).ledger, map);
	name_groups(map, tail);
	return true;
}

/* Returns false if memory is short. */
static bool tail_add(const struct blx__look *look, struct blx__buf *body)
{
	struct blx__watch_tail tail = look->tail;
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(look->watches->history, &count);

	if (starts_now(look)) {
		arrivals_add(look->watches, body);
	}
	if (starts_now(look) && count > 0) {
		tail.move = moves[count - 1].move.id;
		tail.group = moves[count - 1].move.from;
	}
	tail.done = look->watches->holdings->done;
	tail.rules = look->rules;
	name_groups(*look->watches->map, &tail);
	if (starts_now(look) && is_of_system(look) && !name_stored_groups(look, &tail)) {
		return false;
	}
	blx__watch_tail_put(body, &tail);
	return true;
}

/* Answers with the events in the scratch buffer. Returns whether the request has ended. */
static bool answer_events(
	struct blx__request *request, const struct blx__look *look, uint32_t count)
{
	struct blx__watches *watches = look->watches;
	struct blx__watch_head head = {
		.next = look->at, .revision = revision_sure(look), .count = count};
	struct blx__response response = {.revision = head.revision};
	struct blx__buf *body = &watches->events;

	if ((knows_groups(look) && !tail_add(look, body)) || !blx__buf_ok(body)) {
		blx__request_fail(request, BLX_ENOMEM, "watch: out of memory");
		return true;
	}
	blx__watch_head_set(body, &head);
	watches->events_told += count;
	response.body = body->data;
	response.body_len = body->len;
	if (goes_on(request, look, body->len)) {
		return !answer_part(request, &response);
	}
	blx__request_finish(request, &response);
	return true;
}

static void answer_compacted(struct blx__request *request, const struct blx__look *look)
{
	struct blx__watches *watches = look->watches;
	char text[BLX_ERROR_MESSAGE_SIZE];
	struct blx__response response = {.code = BLX_ECOMPACTED,
		.revision = blx__history_last(watches->history),
		.message = text};

	(void)snprintf(text, sizeof text,
		"watch from revision %" PRIu64 ": changes up to %" PRIu64
		" are no longer kept; read the current state, at revision %" PRIu64
		" or later, and watch from the revision after it",
		look->at.revision, blx__history_floor(watches->history), response.revision);
	if (knows_groups(look)) {
		(void)snprintf(text, sizeof text,
			"group %u no longer keeps the changes up to its revision %" PRIu64
			"; open a new watch, and then read the current state",
			blx__group_number(watches->group), blx__history_floor(watches->history));
	}
	response.message_len = strlen(text);
	watches->compacted_told++;
	blx__request_finish(request, &response);
}

/* Ends the watch if its subject may have lost rights to the watched paths since its position,
 * because it could miss changes without an error. Returns whether it did. */
static bool has_lost_rights(struct blx__request *request, const struct blx__look *look,
	const struct blx__pass *pass, uint64_t *work)
{
	unsigned compared = 0;
	struct blx__rights_look change = {.subject = &request->subject,
		.pass = pass,
		.pattern = &look->pattern,
		.rights = BLX__RIGHT_LIST | blx__watch_rights(look->flags),
		.from = is_of_system(look) ? look->at.revision : look->rules,
		.compared = &compared};
	uint64_t lost = change.from != 0 ? blx__machine_rights_lost(system_of(look), &change) : 0;

	*work += compared * (CHANGE_WORK + RULE_WORK * blx__pass_rules(pass));
	if (lost != 0 && knows_groups(look)) {
		blx__request_fail(request, BLX_EPERM,
			"the access rules for this client changed at revision %" PRIu64
			"; open a new watch, and then read the current state",
			lost);
	} else if (lost != 0) {
		blx__request_fail(request, BLX_EPERM,
			"watch from revision %" PRIu64
			": the access rules for this client changed at revision %" PRIu64
			"; read the current state, and watch from the revision after it",
			change.from, lost);
	}
	return lost != 0;
}

/* Ends the watch if its subject may not see anything, or with an audit, not everything. Returns
 * whether the watch continues. */
static bool may_watch(
	struct blx__request *request, const struct blx__look *look, const struct blx__pass *pass)
{
	bool audit = is_audit(look);
	blx_error why = BLX_ERROR_INIT;

	if (audit ? blx__pass_allows_below(pass, BLX__RIGHT_ADMIN, NULL, 0)
		  : blx__pass_reaches(pass, BLX__RIGHT_WATCH, NULL, 0)) {
		return true;
	}
	(void)blx__access_refuse(&request->subject, audit ? BLX__RIGHT_ADMIN : BLX__RIGHT_WATCH,
		look->pattern.key, look->pattern.fixed_len, &why);
	blx__request_fail(request, BLX_EPERM, "%s", why.message);
	return false;
}

/* If the watcher does not say since when the rules concern it, they do since its next change. */
static void rules_begin(struct blx__look *look)
{
	const struct blx__history *history = look->watches->history;
	uint64_t next;

	if (look->rules != 0 || is_of_system(look)) {
		return;
	}
	next = blx__history_floor(history) + 1;
	next = look->at.revision > next ? look->at.revision : next;
	next = look->at.revision != 0 ? blx__history_next(history, next) : UINT64_MAX;
	look->rules = next <= blx__history_last(history)
			      ? blx__history_by(history, next).stamp
			      : blx__machine_revision(system_of(look)) + 1;
}

/* The rules so far have been checked, but they still concern the changes that have not. */
static void rules_advance(struct blx__look *look)
{
	uint64_t rules = blx__machine_revision(system_of(look)) + 1;

	if (look->at.revision <= blx__history_last(look->watches->history)) {
		rules = is_of_system(look) ? look->at.revision : 0;
	}
	look->rules = rules > look->rules ? rules : look->rules;
}

/* Stops before a move, so that the watcher can follow it. */
static int fill(
	struct blx__look *look, const struct blx__pass *pass, uint32_t *ret_count, uint64_t *work)
{
	struct blx__watches *watches = look->watches;
	const struct blx__history_move *move = next_move(look);
	struct blx__watch_look what = {.pattern = &look->pattern,
		.flags = look->flags,
		.denials = &watches->denials,
		.denial = look->denial,
		.pass = pass->is_bound && !is_audit(look) ? pass : NULL,
		.least = look->least,
		.until = move != NULL ? move->revision : 0,
		.rules = is_of_system(look) ? 0 : look->rules};
	int rv;

	if (what.pass != NULL && !is_of_system(look) && look->rules == 0) {
		return BLX_ECOMPACTED; /* the rules at the time of the changes are unknown */
	}
	rv = blx__watch_fill(watches->history, &what, &look->at, &watches->events, ret_count, work);
	if (rv == 0 && knows_groups(look)) {
		rules_advance(look);
	}
	if (rv == 0 && move != NULL && look->at.revision == move->revision) {
		blx__look_turn(look, move);
	}
	return rv;
}

/* Returns whether the request may go on. If not, it has ended. */
static bool is_allowed(struct blx__request *request, struct blx__look *look,
	const struct blx__pass *pass, uint64_t *work)
{
	bool is_at = look->start == BLX__WATCH_AT;

	if (is_at) {
		rules_begin(look);
	}
	if (!knows_groups(look) && has_shards(look->watches) && blx__look_needs_groups(look)) {
		blx__request_fail(request, BLX_EVERSION,
			"watch: the pattern reaches sharded keys; upgrade the library of this "
			"client");
		return false;
	}
	return !pass->is_bound ||
	       ((!is_at || is_audit(look) || !has_lost_rights(request, look, pass, work)) &&
		       may_watch(request, look, pass));
}

/* is_last: answers even if nothing has matched. */
static bool look_now(
	struct blx__request *request, struct blx__look *look, bool is_last, uint64_t *work)
{
	struct blx__watches *watches = look->watches;
	bool is_at = look->start == BLX__WATCH_AT;
	uint64_t from = look->at.revision;
	struct blx__permit permit;
	uint32_t count = 0;
	int rv;

	blx__permit_begin(system_of(look), &request->subject, &permit);
	if (!is_allowed(request, look, &permit.pass, work)) {
		blx__permit_end(&permit);
		return true;
	}
	blx__watch_head_begin(&watches->events);
	rv = is_at ? fill(look, &permit.pass, &count, work) : blx__look_start(look);
	blx__permit_end(&permit);
	INVARIANT(!is_at || look->at.revision >= from); /* or it would report changes twice */
	if (rv == 0 && !is_at && look->tail.turn == BLX__TURN_NONE) {
		rules_begin(look);
	}
	if (rv == BLX_ECOMPACTED) {
		answer_compacted(request, look);
	} else if (rv != 0) {
		blx__request_fail(request, rv, "watch: out of memory");
	} else if (count > 0 || look->at.revision <= blx__history_last(watches->history) ||
		   is_last || !is_at) {
		return answer_events(request, look, count);
	} else {
		return false;
	}
	return true;
}

bool blx__look_on(struct blx__request *request, struct blx__look *look, uint64_t *work)
{
	return look_now(request, look, false, work);
}

bool blx__look_get(
	struct blx__watches *watches, struct blx__request *request, struct blx__look *ret_look)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__watch_spec spec;
	int rv;

	if (blx__watch_spec_get(request->body, request->body_len, &spec) != 0 ||
		(!blx__group_is_system(watches->group) && (spec.flags & BLX__WATCH_GROUPS) == 0)) {
		blx__request_fail(request, BLX_EPROTO, "watch: the request is malformed");
		return false;
	}
	rv = blx__pattern_parse(spec.text, spec.text_len, &ret_look->pattern, &error);
	if (rv != 0) {
		blx__request_fail(request, rv, "watch: %s", error.message);
		return false;
	}
	ret_look->watches = watches;
	ret_look->flags = spec.flags;
	ret_look->wait_ms = spec.wait_ms;
	ret_look->denial = spec.denial;
	ret_look->at = spec.from;
	ret_look->from = spec.from.revision;
	ret_look->start = spec.start;
	ret_look->move = spec.move;
	ret_look->least = spec.least;
	ret_look->rules = spec.rules;
	ret_look->tail = (struct blx__watch_tail){.turn = BLX__TURN_NONE};
	return true;
}

/* A change of the rules wakes only the watches of the system group. The others notice it here. */
void blx__look_end(struct blx__request *request, struct blx__look *look)
{
	uint64_t work = 0;

	if (knows_groups(look) && look->at.revision > blx__history_last(look->watches->history)) {
		(void)look_now(request, look, true, &work);
		return;
	}
	look->wait_ms = 0;
	blx__watch_head_begin(&look->watches->events);
	(void)answer_events(request, look, 0);
}
