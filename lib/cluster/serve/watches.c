/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/watches.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "cluster/group/stats.h"
#include "cluster/group/membership/removed.h"
#include "store/machine/command.h"
#include "store/request/op.h"
#include "store/machine/shard/ledger.h"
#include "cluster/serve/look.h"
#include "store/watch/stream.h"

#include <stdio.h>
#include <string.h>

/* Pause between two parts of the work. */
#define REST_MS 1

/* Interval between checks whether held watches can continue. */
#define HELD_MS 5

/* A replica is stalled if it has not been current for this many election timeouts. */
#define STALLED_TIMEOUTS 3

/* The longest wait of a watch at a stalled replica. */
#define STALLED_WAIT_MS 5000

/* When a replica stalls, this many waits end in each millisecond. */
#define ENDS_PER_MS 64

/* A waiting watch. The place of its request points to it. To save memory, it does not store the
 * pattern, but decodes it from the request again. */
struct waiting {
	struct blx__watches *watches; /* borrowed */
	struct blx__request *request; /* borrowed */
	struct blx__watch_entry entry;
	struct blx__watch_at at; /* position after the last look */
	struct blx__list held;   /* in the list of that name */
	struct blx__timer timer;
};

/* ---- a replica that gets no changes ------------------------------------------------ */

static bool is_stalled(struct blx__group *group)
{
	struct blx__currency currency = blx__group_currency(group);

	return blx__group_info(blx__group_system(group))->removed ||
	       currency.age_ms > STALLED_TIMEOUTS * currency.election_ms;
}

/* An empty answer would tell the watcher that nothing has changed. */
static void refuse_stalled(struct blx__group *group, struct blx__request *request)
{
	if (blx__group_info(blx__group_system(group))->removed) {
		blx__removed_refuse(blx__group_system(group), request);
	} else if (!blx__group_has_leader(group)) {
		blx__request_fail(request, BLX_ENOQUORUM,
			BLX__TEXT_NO_QUORUM ": %s knows no leader of group %u, and gets no changes",
			blx__group_own_name(group), blx__group_number(group));
	} else {
		blx__request_fail(request, BLX_EBUSY,
			"%s lacks changes of group %u; see \"blixard doctor\"",
			blx__group_own_name(group), blx__group_number(group));
	}
}

/* Ends the waits soon, and returns how many. A timer that cannot be restarted leaves its request to
 * the deadline. */
static unsigned end_waits(struct blx__watches *watches, bool also_with_parts)
{
	struct blx__list *link;
	unsigned ended = 0;

	blx__list_foreach (link, &watches->waiting) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);
		struct waiting *waiting = request->place;

		if (also_with_parts || request->part == NULL) {
			(void)blx__timer_start_ms(blx__group_env(watches->group), &waiting->timer,
				ended++ / ENDS_PER_MS);
		}
	}
	return ended;
}

/* ---- positions that get old ------------------------------------------------------- */

/* A watcher that waits knows only the position at which it began. Other changes push that out of
 * the histories of all members, and after a restart the history begins at the last snapshot. So the
 * waits end early, which gives each watcher a new position. The pause of a millisecond for each
 * ended wait bounds the cost.
 *
 * A watch that takes answers in parts reports no progress. It needs its position only to continue
 * on another connection, and blx__server_tell_seen() tells that for all of them in one frame. */
static void turnover_check(struct blx__watches *watches)
{
	uint64_t turnover = blx__history_quarters(watches->history) +
			    blx__group_counters(watches->group)->snapshots_taken;
	unsigned ended;

	if (turnover == watches->turnover || watches->is_turnover_paused) {
		return;
	}
	watches->turnover = turnover;
	ended = end_waits(watches, false);
	watches->is_turnover_paused =
		ended > 0 && blx__timer_start_ms(blx__group_env(watches->group),
				     &watches->turnover_timer, ended) == 0;
}

static void on_turnover_timer(struct blx__timer *timer)
{
	struct blx__watches *watches = timer->data;

	watches->is_turnover_paused = false;
	turnover_check(watches);
}

/* ---- waiting watches ------------------------------------------------------------- */

/* Returns the position of a waiting watch that has seen everything before this revision. */
static struct blx__watch_at position(const struct waiting *waiting, uint64_t since)
{
	return waiting->at.revision < since ? (struct blx__watch_at){.revision = since}
					    : waiting->at;
}

/* Nothing matched in time. The answer still carries the position reached. */
static void on_wait_end(struct blx__timer *timer)
{
	const struct waiting *waiting = timer->data;
	const struct blx__watches *watches = waiting->watches;
	uint64_t since = blx__watch_index_since(&watches->index, &waiting->entry);
	struct blx__look look;

	if (!blx__look_get(waiting->watches, waiting->request, &look)) {
		return;
	}
	look.at = blx__list_empty(&waiting->held)
			  ? position(waiting, since != 0 ? since : watches->seen + 1)
			  : waiting->at;
	/* A watcher needs its new position first, or another member may no longer have the old. */
	if (look.at.revision == look.from && is_stalled(watches->group)) {
		refuse_stalled(watches->group, waiting->request);
	} else {
		blx__look_end(waiting->request, &look);
	}
}

/* Returns 0 or BLX_ENOMEM. */
static int wait_prepare(struct waiting *waiting, const struct blx__look *look)
{
	struct blx__watches *watches = look->watches;
	int rv = blx__watch_index_add(&watches->index, &waiting->entry,
		(look->flags & BLX__WATCH_AUDIT) != 0 ? NULL : &look->pattern);

	if (rv != 0) {
		return rv;
	}
	blx__timer_init(&waiting->timer, on_wait_end, waiting);
	rv = blx__timer_start_ms(blx__group_env(watches->group), &waiting->timer,
		watches->is_stalled && look->wait_ms > STALLED_WAIT_MS ? STALLED_WAIT_MS
								       : look->wait_ms);
	if (rv != 0) {
		blx__watch_index_remove(&watches->index, &waiting->entry);
	}
	return rv;
}

/* Counts the request in the backlog of its client as one that has seen everything, or not. */
static void count(const struct blx__request *request, bool has_seen)
{
	if (request->backlog != NULL) {
		INVARIANT(has_seen || request->backlog->watching > 0);
		request->backlog->watching += has_seen ? 1 : -1U;
	}
}

/* Returns NULL if the request has failed. */
static struct waiting *wait_begin(struct blx__request *request, const struct blx__look *look)
{
	struct blx__watches *watches = look->watches;
	struct waiting *waiting;

	if (watches->count >= BLX__WATCHES_MAX) {
		blx__request_fail(request, BLX_EBUSY,
			"watch: this member already has %u waiting watches", watches->count);
		return NULL;
	}
	waiting = blx__malloc(sizeof *waiting);
	if (waiting != NULL) {
		*waiting = (struct waiting){.watches = watches, .request = request, .at = look->at};
	}
	if (waiting == NULL || wait_prepare(waiting, look) != 0) {
		blx__free(waiting);
		blx__request_fail(request, BLX_ENOMEM, "watch: out of memory");
		return NULL;
	}
	blx__list_init(&waiting->held);
	blx__request_hold(
		request, BLX__REQUEST_WATCHING, &watches->waiting, &watches->holder, waiting);
	watches->count++;
	INVARIANT(watches->count <= BLX__WATCHES_MAX);
	count(request, true);
	return waiting;
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct blx__watches *watches = blx__container_of(holder, struct blx__watches, holder);
	struct waiting *waiting = request->place;

	PRE(request->state == BLX__REQUEST_WATCHING);
	INVARIANT(watches->count > 0);

	blx__timer_stop(blx__group_env(watches->group), &waiting->timer);
	blx__watch_index_remove(&watches->index, &waiting->entry);
	watches->count--;
	if (blx__list_empty(&waiting->held)) {
		count(request, false);
	}
	blx__list_remove(&waiting->held);
	blx__free(waiting);
}

/* ---- watches of askers who have much to read ---------------------------------------- */

static bool is_behind(const struct blx__request *request)
{
	return request->backlog != NULL && request->backlog->unread > BLX__WATCHES_UNREAD_MAX;
}

/* Postpones the next look of the watch. */
static void hold(struct waiting *waiting)
{
	struct blx__watches *watches = waiting->watches;

	PRE(blx__list_empty(&waiting->held));

	if (blx__list_empty(&watches->held)) {
		/* Without memory for the timer, the watch continues when its wait ends. */
		(void)blx__timer_start_ms(
			blx__group_env(watches->group), &watches->held_timer, HELD_MS);
	}
	blx__list_push_back(&watches->held, &waiting->held);
	count(waiting->request, false);
}

/* Continues from the position after the last look. */
static void look_again(struct waiting *waiting, uint64_t *work)
{
	struct blx__look look;

	if (blx__look_get(waiting->watches, waiting->request, &look)) {
		look.at = waiting->at;
		if (!blx__look_on(waiting->request, &look, work)) {
			waiting->at = look.at;
		}
	}
}

static void on_held_timer(struct blx__timer *timer)
{
	struct blx__watches *watches = timer->data;
	uint64_t work = 0;
	struct blx__list held;
	struct blx__list *link;

	blx__list_init(&held);
	blx__list_splice(&held, &watches->held);
	while (work < BLX__WATCHES_WORK_MAX && (link = blx__list_pop_front(&held)) != NULL) {
		struct waiting *waiting = blx__container_of(link, struct waiting, held);

		work += BLX__WATCH_LOOK_WORK;
		if (is_behind(waiting->request)) {
			blx__list_push_back(&watches->held, link);
		} else {
			count(waiting->request, true);
			look_again(waiting, &work);
		}
	}
	blx__list_splice(&held, &watches->held); /* the others come first next time */
	blx__list_splice(&watches->held, &held);
	if (!blx__list_empty(&watches->held)) {
		(void)blx__timer_start_ms(blx__group_env(watches->group), timer, HELD_MS);
	}
}

/* ---- looking ------------------------------------------------------------------------- */

void blx__watches_add(struct blx__watches *watches, struct blx__request *request)
{
	struct blx__look look;
	struct waiting *waiting;
	uint64_t work = 0;

	if (blx__group_info(blx__group_system(watches->group))->removed) {
		refuse_stalled(watches->group, request);
		return;
	}
	if (!blx__look_get(watches, request, &look)) {
		return;
	}
	if (blx__look_may_start_early(&look) && request->index == 0) {
		blx__group_read(watches->group, request); /* it returns with an index */
		blx__group_pump_reads(watches->group);
	} else if (is_behind(request) && look.wait_ms > 0 && look.at.revision != 0 &&
		   look.start == BLX__WATCH_AT) {
		waiting = wait_begin(request, &look);
		if (waiting != NULL) {
			hold(waiting);
		}
	} else if (blx__look_on(request, &look, &work)) {
		return;
	} else if (look.wait_ms == 0) {
		blx__look_end(request, &look);
	} else {
		(void)wait_begin(request, &look);
	}
}

/* Lets one marked watch look. Returns false if none is marked. */
static bool look_next(struct blx__watches *watches, uint64_t *work)
{
	uint64_t since;
	struct blx__watch_entry *entry = blx__watch_index_next(&watches->index, &since);
	struct waiting *waiting;

	if (entry == NULL) {
		return false;
	}
	waiting = blx__container_of(entry, struct waiting, entry);
	*work += BLX__WATCH_LOOK_WORK;
	if (!blx__list_empty(&waiting->held)) {
		return true; /* it will look */
	}
	waiting->at = position(waiting, since);
	if (is_behind(waiting->request)) {
		hold(waiting);
	} else {
		look_again(waiting, work);
	}
	return true;
}

/* Lets the marked watches look, as far as one turn of the loop has time for it. */
static void pass_on(struct blx__watches *watches)
{
	const char *before = blx__env_does(blx__group_env(watches->group), "watch");
	uint64_t work = 0;
	bool more = true;

	while (more && work < BLX__WATCHES_WORK_MAX) {
		more = look_next(watches, &work);
	}
	(void)blx__env_does(blx__group_env(watches->group), before);
	if (!more) {
		return;
	}
	/* Out of memory: the next poll continues. */
	watches->resting =
		blx__timer_start_ms(blx__group_env(watches->group), &watches->rest, REST_MS) == 0;
}

/* Stores the session and the number of a write, which its retries share. */
static void note_write(const struct blx__request *request, struct blx__denial *denial)
{
	struct blx__command command;

	if (request->op == BLX__OP_WRITE &&
		blx__command_decode(request->body, request->body_len, &command) == 0) {
		denial->session = command.session;
		denial->seq = command.seq;
	}
}

void blx__watches_denied(
	struct blx__watches *watches, const struct blx__request *request, const char *why)
{
	struct blx__denial denial = {.subject = request->subject,
		.operation = blx__op_row(request->op)->name,
		.time_ms = blx__group_time_ms(watches->group),
		.revision = watches->seen};

	if (denial.subject.member[0] == '\0') {
		(void)snprintf(denial.subject.member, sizeof denial.subject.member, "%s",
			blx__group_own_name(watches->group));
	}
	note_write(request, &denial);
	(void)snprintf(denial.why, sizeof denial.why, "%s", why);
	blx__denials_add(&watches->denials, &denial);
	blx__watch_index_mark_audits(&watches->index, watches->seen + 1);
	/* Later, because the request is just ending. */
	if (!watches->resting && watches->index.audits != NULL) {
		watches->resting = blx__timer_start_ms(blx__group_env(watches->group),
					   &watches->rest, REST_MS) == 0;
	}
}

/* ---- each turn of the loop ------------------------------------------------------- */

void blx__watches_poll(struct blx__watches *watches)
{
	bool was_stalled = watches->is_stalled;

	watches->is_stalled = (watches->count > 0 || was_stalled) && is_stalled(watches->group);
	if (watches->is_stalled && !was_stalled) {
		(void)end_waits(watches, true);
	}
	if (!watches->resting && !blx__watch_index_is_idle(&watches->index)) {
		pass_on(watches);
	}
	turnover_check(watches);
}

static void on_rest(struct blx__timer *timer)
{
	struct blx__watches *watches = timer->data;

	watches->resting = false;
	pass_on(watches);
}

bool blx__watches_have_seen(const struct blx__watches *watches, uint64_t *ret_revision)
{
	if (!blx__watch_index_is_idle(&watches->index)) {
		return false;
	}
	*ret_revision = watches->seen;
	return true;
}

void blx__watches_stop(struct blx__watches *watches)
{
	blx__timer_stop(blx__group_env(watches->group), &watches->rest);
	blx__timer_stop(blx__group_env(watches->group), &watches->held_timer);
	blx__timer_stop(blx__group_env(watches->group), &watches->turnover_timer);
	watches->resting = true; /* so that the timers are not started again */
	watches->is_turnover_paused = true;
}

/* ---- the observer of the state machine -------------------------------------------- */

__attribute__((noinline)) static bool mark_changed(
	struct blx__watches *watches, uint64_t revision, const struct blx__machine_change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;

	if (blx__rights_concern(item)) {
		blx__watch_index_mark_all(&watches->index, revision); /* some may lose rights */
	}
	blx__watch_index_mark(&watches->index, blx__item_key(item), item->key_len, revision);
	return true;
}

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__watches *watches = data;

	if (watches->count == 0 || change->is_move) {
		return false;
	}
	return mark_changed(watches, revision, change);
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__watches *watches = data;

	(void)tree;
	watches->seen = revision;
}

static void on_moved(
	void *data, uint64_t revision, const struct blx__slot_move *move, uint64_t other)
{
	struct blx__watches *watches = data;

	(void)move;
	(void)other;
	blx__watch_index_mark_all(&watches->index, revision);
}

/* The changes in between are unknown, so all watches that have not seen this revision end. */
static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__watches *watches = data;
	uint64_t index = blx__group_inside(watches->group).meta->index;

	(void)tree;
	/* A group without a revision has never held a key, so it has taken no step. */
	blx__history_reset_marks(
		watches->history, revision != 0 ? blx__ticket_of(index, UINT32_MAX) : 0);
	blx__watch_index_mark_all(&watches->index, watches->seen + 1);
	blx__history_set_lost_move(watches->history, watches->holdings->done);
	watches->seen = revision;
}

/* Returns the revision of the system group that a change in another group counts as, for the access
 * rules. 0: unknown, because the member applies old entries. */
static uint64_t stamp_now(void *data)
{
	const struct blx__group *group = data;

	return blx__group_info(group)->caught_up &&
			       blx__group_info(blx__group_system(group))->caught_up
		       ? blx__group_inside(blx__group_system(group)).meta->revision + 1
		       : 0;
}

/* ---- creation and destruction ---------------------------------------------------- */

void blx__watches_init(struct blx__watches *watches, struct blx__group *group)
{
	static struct blx__shard_map *const no_map = NULL;

	memset(watches, 0, sizeof *watches); /* a compound literal would not fit a small stack */
	watches->group = group;
	watches->map = &no_map;
	watches->holder.forget = forget;
	blx__list_init(&watches->waiting);
	blx__list_init(&watches->held);
	blx__timer_init(&watches->held_timer, on_held_timer, watches);
	blx__timer_init(&watches->rest, on_rest, watches);
	blx__timer_init(&watches->turnover_timer, on_turnover_timer, watches);
	blx__buf_init(&watches->events);
	blx__denials_init(&watches->denials, blx__group_info(group)->incarnation >> 1 | 1);
	blx__watch_index_init(&watches->index, &blx__group_env(group)->hash_key);
}

static void on_release(void *data, void (*release)(void *garbage), void *garbage)
{
	blx__release_soon(data, release, garbage);
}

int blx__watches_begin(struct blx__watches *watches, struct blx__machine *machine)
{
	struct blx__machine_observer observer;
	int rv;

	PRE(blx__machine_revision(machine) == 0); /* the history begins with the first change */

	rv = blx__history_create(blx__group_is_system(watches->group) ? BLX__HISTORY_BYTES
								      : BLX__HISTORY_SHARD_BYTES,
		&watches->history);
	if (rv == 0) {
		blx__history_set_release(watches->history, on_release, watches->group);
		if (!blx__group_is_system(watches->group)) {
			blx__history_set_stamp(watches->history, stamp_now, watches->group);
		}
		watches->holdings = blx__machine_inside(machine).holdings;
		observer = blx__history_observer(watches->history);
		blx__machine_observe(machine, &observer);
		observer = (struct blx__machine_observer){.changed = on_changed,
			.committed = on_committed,
			.replaced = on_replaced,
			.moved = on_moved,
			.data = watches};
		blx__machine_observe(machine, &observer);
	}
	return rv;
}

void blx__watches_finish(struct blx__watches *watches)
{
	PRE(watches->count == 0);
	PRE(blx__list_empty(&watches->held));

	blx__history_destroy(watches->history);
	blx__watch_index_finish(&watches->index);
	blx__buf_finish(&watches->events);
}
