/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/stream.h"

#include "core/base/assert.h"

#include <string.h>

/* A batch in progress. */
struct batch {
	const struct blx__watch_look *look;
	struct blx__pass pass;     /* that of the look, at the current transaction */
	struct blx__history_by by; /* of the current transaction */
	struct blx__buf *events;
	size_t begin; /* where the batch begins in events */
	uint32_t count;
	size_t seen;   /* changes checked */
	uint64_t work; /* cost of the checks */
};

static const struct blx__item *item_of(const struct blx__change *change)
{
	return change->new_item != NULL ? change->new_item : change->old_item;
}

static bool may(const struct batch *batch, unsigned rights, const struct blx__item *item)
{
	return batch->look->pass == NULL ||
	       blx__pass_allows(&batch->pass, rights, blx__item_key(item), item->key_len);
}

uint8_t blx__watch_rights(uint8_t flags)
{
	bool values = (flags & (BLX__WATCH_PREV | BLX__WATCH_NO_VALUES)) != BLX__WATCH_NO_VALUES;

	return BLX__RIGHT_WATCH | (values ? BLX__RIGHT_READ : 0);
}

static bool may_see(struct batch *batch, const struct blx__item *item)
{
	if (batch->look->pass != NULL) {
		batch->work += BLX__WATCH_LOOK_WORK * blx__pass_rules(batch->look->pass);
	}
	return may(batch, blx__watch_rights(batch->look->flags), item);
}

static bool matches(struct batch *batch, const struct blx__change *change)
{
	const struct blx__item *item = item_of(change);

	batch->work += BLX__WATCH_LOOK_WORK;
	return blx__pattern_matches_in(
		       batch->look->pattern, blx__item_key(item), item->key_len, &batch->work) &&
	       may_see(batch, item);
}

static bool is_full(const struct batch *batch)
{
	return batch->events->len - batch->begin >= BLX__WATCH_BATCH_BYTES ||
	       batch->seen >= BLX__WATCH_BATCH_CHANGES || !blx__buf_ok(batch->events);
}

static void add(struct batch *batch, const struct blx__change *change, uint64_t revision, bool more)
{
	const struct blx__item *item = item_of(change);
	const struct blx__item *old = change->old_item;
	struct blx__watch_event event = {.is_delete = change->new_item == NULL,
		.more = more,
		.revision = revision,
		.create_revision = item->create_revision,
		.version = item->version,
		.prev_revision = old != NULL ? old->mod_revision : 0,
		.key = blx__item_key(item),
		.key_len = item->key_len};

	if (!event.is_delete && (batch->look->flags & BLX__WATCH_NO_VALUES) == 0) {
		event.value = blx__item_value(item);
		event.value_len = item->value_len;
	}
	if (old != NULL && (batch->look->flags & BLX__WATCH_PREV) != 0) {
		event.prev = blx__item_value(old);
		event.prev_len = old->value_len;
	}
	if ((batch->look->flags & BLX__WATCH_AUDIT) != 0) {
		event.has_subject = true;
		event.subject = *batch->by.subject;
		event.session = batch->by.session;
		event.seq = batch->by.seq;
		event.time_ms = batch->by.time_ms;
	} else if (batch->by.is_part) {
		event.has_subject = true;
		event.session = batch->by.session;
		event.seq = batch->by.seq;
	}
	if (change->cause != NULL && may(batch, BLX__RIGHT_LIST, change->cause)) {
		event.cause = blx__item_key(change->cause);
		event.cause_len = change->cause->key_len;
	}
	blx__watch_event_put(batch->events, &event);
	batch->count++;
}

/* Returns the index of the first matching change from i on, or count if there is none. */
static size_t next_match(
	struct batch *batch, const struct blx__change *changes, size_t count, size_t i)
{
	while (i < count && !matches(batch, &changes[i])) {
		i++;
		batch->seen++;
	}
	return i;
}

/* Adds as many events of one transaction as fit. False: some are left. Looks for the next event
 * before it writes one, because each event says whether another follows. */
static bool take_transaction(
	struct batch *batch, const struct blx__history *history, struct blx__watch_at *at)
{
	size_t count;
	const struct blx__change *changes = blx__history_at(history, at->revision, &count);
	uint64_t rules = batch->look->rules;
	size_t i;

	batch->by = blx__history_by(history, at->revision);
	batch->pass.at = rules == 0                ? at->revision
			 : batch->by.stamp > rules ? batch->by.stamp
						   : rules;
	i = next_match(batch, changes, count, at->skip);
	while (i < count && !is_full(batch)) {
		size_t next = next_match(batch, changes, count, i + 1);

		batch->seen++;
		add(batch, &changes[i], at->revision, next < count);
		i = next;
	}
	if (i < count) {
		at->skip = (uint32_t)i;
		return false;
	}
	*at = (struct blx__watch_at){.revision = at->revision + 1};
	return true;
}

/* Adds the refused requests. As events they have the revision of the next change, so that revisions
 * do not decrease. */
static void take_denials(struct batch *batch, uint64_t next_revision)
{
	const struct blx__denials *denials = batch->look->denials;
	uint64_t number = blx__denials_from(denials, batch->look->denial);

	for (; number != denials->next && !is_full(batch); number++) {
		const struct blx__denial *denial = blx__denials_at(denials, number);
		struct blx__watch_event event = {.revision = next_revision,
			.has_subject = true,
			.subject = denial->subject,
			.session = denial->session,
			.seq = denial->seq,
			.time_ms = denial->time_ms,
			.prev_revision = denial->revision,
			.denial = number,
			.operation = denial->operation,
			.operation_len = strlen(denial->operation),
			.why = denial->why,
			.why_len = strlen(denial->why)};

		blx__watch_event_put(batch->events, &event);
		batch->count++;
	}
}

int blx__watch_fill(const struct blx__history *history, const struct blx__watch_look *look,
	struct blx__watch_at *at, struct blx__buf *events, uint32_t *ret_count, uint64_t *work)
{
	struct batch batch = {.look = look,
		.pass = look->pass != NULL ? *look->pass : (struct blx__pass){0},
		.events = events,
		.begin = events->len};
	struct blx__watch_at next = *at;
	uint64_t end = look->until != 0 ? look->until : blx__history_last(history) + 1;
	bool whole = true;

	if (next.revision == 0) {
		next.revision = blx__history_last(history) + 1;
	}
	if (next.revision <= blx__history_floor(history)) {
		if ((look->flags & BLX__WATCH_AUDIT) != 0 || end <= blx__history_floor(history) ||
			blx__history_may_lack(history, look->pattern, next.revision)) {
			return BLX_ECOMPACTED;
		}
		next = (struct blx__watch_at){.revision = blx__history_floor(history) + 1};
	}
	while (whole && next.revision < end && !is_full(&batch)) {
		uint64_t revision = blx__history_next(
			history, next.revision > look->least ? next.revision : look->least);

		if (revision == next.revision) {
			whole = take_transaction(&batch, history, &next);
		} else {
			next = (struct blx__watch_at){.revision = revision < end ? revision : end};
		}
	}
	if (whole && (look->flags & BLX__WATCH_AUDIT) != 0) {
		take_denials(&batch, next.revision);
	}
	*work += BLX__WATCH_LOOK_WORK + batch.work + (events->len - batch.begin);
	if (!blx__buf_ok(events)) {
		return BLX_ENOMEM;
	}
	POST(blx__watch_at_compare(&next, at) >= 0); /* no event comes twice */
	*at = next;
	*ret_count = batch.count;
	return 0;
}
