/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/leases.h"

#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/lease_record.h"

#include <string.h>

enum lease_state {
	LEASE_RUNS,
	LEASE_OVER, /* its revocation has failed */
	LEASE_TOLD  /* returned by blx__leases_due(); it is being revoked */
};

struct lease {
	struct blx__table_link link;
	struct blx__list over;      /* OVER: in the list of that name */
	struct blx__heap_item item; /* its key is the time, by clock_ns, to look at the lease */
	uint64_t id;
	uint64_t revision;
	uint64_t period_ns;
	enum lease_state state;
	struct blx__heap_item overdue; /* its key is when the lease becomes overdue */
	uint64_t usual_ns;             /* 2/5 of its time to live */
	uint64_t delay_ns;             /* from a renewal until it is overdue */
	bool is_renewed;               /* with this revision, since blx__leases_begin() */
	bool is_overdue;               /* the caller has been told so */
	bool has_checkpoint;           /* in its record */
	bool is_writing;
};

static struct lease *lease_of(struct blx__table_link *link)
{
	return blx__container_of(link, struct lease, link);
}

static uint64_t hash_of(const struct blx__leases *leases, uint64_t id)
{
	return blx__hash(&leases->hash_key, &id, sizeof id);
}

static struct lease *find(const struct blx__leases *leases, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&leases->table, hash_of(leases, id));

	while (link != NULL && lease_of(link)->id != id) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? lease_of(link) : NULL;
}

static void drop(struct blx__leases *leases, struct lease *lease)
{
	blx__list_remove(&lease->over);
	blx__heap_remove(&leases->order, &lease->item);
	blx__heap_remove(&leases->overdue, &lease->overdue);
	blx__table_remove(&leases->table, &lease->link);
	blx__free(lease);
}

void blx__leases_finish(struct blx__leases *leases)
{
	struct blx__table_link *link;
	size_t at = 0;

	while ((link = blx__table_first(&leases->table, &at)) != NULL) {
		drop(leases, lease_of(link));
	}
	blx__table_finish(&leases->table);
	blx__heap_finish(&leases->order);
	blx__heap_finish(&leases->overdue);
	*leases = (struct blx__leases){.hash_key = leases->hash_key,
		.era = leases->era,
		.patience_ns = leases->patience_ns,
		.forget = leases->forget,
		.data = leases->data};
}

/* ---- which leases exist --------------------------------------------------------- */

static void look_at(struct blx__leases *leases, struct lease *lease, uint64_t when_ns)
{
	bool is_in;

	blx__heap_remove(&leases->order, &lease->item);
	is_in = blx__heap_insert(&leases->order, &lease->item, when_ns);
	INVARIANT(is_in); /* it has just left room for itself */
}

static uint64_t spent_ns_of(const struct blx__leases *leases, const struct lease *lease)
{
	return lease->state != LEASE_RUNS || lease->item.key < leases->clock_ns
		       ? lease->period_ns
		       : leases->clock_ns + lease->period_ns - lease->item.key;
}

static void forget(struct blx__leases *leases, struct lease *lease)
{
	if (lease->is_overdue && leases->forget != NULL) {
		leases->forget(lease->id, lease->revision, leases->data);
	}
	lease->is_overdue = false;
}

/* A lease that would soon expire anyway never becomes overdue. Without memory, neither does
 * another. */
static void overdue_in(struct blx__leases *leases, struct lease *lease, uint64_t delay_ns)
{
	delay_ns = delay_ns > leases->patience_ns ? delay_ns : leases->patience_ns;
	blx__heap_remove(&leases->overdue, &lease->overdue);
	if (delay_ns + leases->patience_ns / 2 < lease->period_ns) {
		(void)blx__heap_insert(
			&leases->overdue, &lease->overdue, leases->clock_ns + delay_ns);
	}
}

static uint64_t first_delay_ns(const struct lease *lease)
{
	uint64_t max_ns = (uint64_t)BLX__LEASE_OVERDUE_MAX_MS * BLX__NS_PER_MS;

	return lease->usual_ns < max_ns ? lease->usual_ns : max_ns;
}

/* Returns when the lease is overdue after the renewal that arrives now. */
static uint64_t next_delay_ns(const struct blx__leases *leases, const struct lease *lease)
{
	uint64_t habit_ns = spent_ns_of(leases, lease) / 8 * 9;

	return habit_ns > lease->usual_ns ? habit_ns : lease->usual_ns;
}

static void run(struct blx__leases *leases, struct lease *lease, uint64_t spent_ns)
{
	PRE(spent_ns < lease->period_ns);

	blx__list_remove(&lease->over);
	lease->state = LEASE_RUNS;
	look_at(leases, lease, leases->clock_ns + lease->period_ns - spent_ns);
}

static struct lease *add(struct blx__leases *leases, uint64_t id)
{
	struct lease *lease = blx__calloc(1, sizeof *lease);

	if (lease == NULL || !blx__heap_insert(&leases->order, &lease->item, 0)) {
		blx__free(lease);
		return NULL;
	}
	if (blx__table_add(&leases->table, &lease->link, hash_of(leases, id)) != 0) {
		blx__heap_remove(&leases->order, &lease->item);
		blx__free(lease);
		return NULL;
	}
	lease->id = id;
	blx__list_init(&lease->over);
	if (leases->over.next == NULL) {
		blx__list_init(&leases->over); /* a zeroed struct is empty */
	}
	return lease;
}

/* Adds or updates a lease. A lease that is written again has its full time again, less its
 * checkpoint. */
static int take_in(struct blx__leases *leases, const struct blx__item *item, uint64_t id)
{
	struct lease *lease = find(leases, id);
	uint64_t delay_ns = lease != NULL ? next_delay_ns(leases, lease) : 0;
	struct blx__lease_checkpoint checkpoint;
	uint64_t old_period_ns = lease != NULL ? lease->period_ns : 0;
	uint64_t ttl_ms;
	int rv = blx__lease_decode(blx__item_value(item), item->value_len, &ttl_ms, &checkpoint);

	if (rv != 0) {
		/* Invalid leases are refused before they reach the log. If one exists, it never
		 * expires. */
		return rv == BLX_EINVAL ? 0 : rv;
	}
	lease = lease != NULL ? lease : add(leases, id);
	if (lease == NULL) {
		return BLX_ENOMEM;
	}
	INVARIANT(item->mod_revision >= lease->revision);
	forget(leases, lease);
	lease->revision = item->mod_revision;
	lease->is_renewed = false;
	lease->period_ns = (ttl_ms + ttl_ms / BLX__LEASE_DRIFT_PART) * BLX__NS_PER_MS;
	lease->usual_ns = ttl_ms * BLX__NS_PER_MS / 5 * 2;
	lease->has_checkpoint = checkpoint.spent_ms != 0;
	if (checkpoint.era != leases->era ||
		checkpoint.spent_ms >= lease->period_ns / BLX__NS_PER_MS) {
		checkpoint.spent_ms = 0;
	}
	run(leases, lease, checkpoint.spent_ms * BLX__NS_PER_MS);
	/* Any other write serves as a renewal. */
	if (lease->period_ns != old_period_ns || lease->has_checkpoint) {
		delay_ns = first_delay_ns(lease);
	}
	overdue_in(leases, lease, delay_ns);
	return 0;
}

int blx__leases_begin(struct blx__leases *leases, const struct blx__tree *tree, uint64_t revision)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)BLX__LEASES_DIR, BLX__LEASES_DIR_LEN);
	int rv = 0;

	blx__leases_finish(leases);
	leases->seen = revision;
	leases->began = revision;
	for (; rv == 0 && blx__item_begins(item, BLX__LEASES_DIR, BLX__LEASES_DIR_LEN);
		item = blx__cursor_next(&cursor)) {
		uint64_t id;

		if (blx__lease_key_is(blx__item_key(item), item->key_len, &id)) {
			rv = take_in(leases, item, id);
		}
	}
	if (rv != 0) {
		blx__leases_finish(leases);
	}
	return rv;
}

static int take_change(struct blx__leases *leases, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	struct lease *lease;
	uint64_t id;

	if (!blx__lease_key_is(blx__item_key(item), item->key_len, &id)) {
		return 0;
	}
	if (change->new_item != NULL) {
		return take_in(leases, change->new_item, id);
	}
	lease = find(leases, id);
	if (lease != NULL) {
		forget(leases, lease);
		drop(leases, lease);
	}
	return 0;
}

static int take_changes(
	struct blx__leases *leases, const struct blx__history *history, uint64_t revision)
{
	size_t count;
	const struct blx__change *changes = blx__history_at(history, revision, &count);
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < count; i++) {
		rv = take_change(leases, &changes[i]);
	}
	return rv;
}

int blx__leases_follow(struct blx__leases *leases, const struct blx__history *history)
{
	int rv = 0;

	PRE(leases->seen <= blx__history_last(history));

	if (leases->seen < blx__history_floor(history)) {
		return BLX_ECOMPACTED;
	}
	while (rv == 0 && leases->seen < blx__history_last(history)) {
		uint64_t next = blx__history_next(history, leases->seen + 1);

		if (next > blx__history_last(history) || next > blx__history_last_system(history)) {
			leases->seen = blx__history_last(history);
			break;
		}
		if (blx__history_by(history, next).system) {
			rv = take_changes(leases, history, next);
		}
		leases->seen = next;
	}
	return rv;
}

/* ---- when each lease expires ---------------------------------------------------- */

void blx__leases_pass(struct blx__leases *leases, uint64_t ns)
{
	leases->clock_ns += ns;
}

bool blx__leases_keep(struct blx__leases *leases, uint64_t id)
{
	struct lease *lease = find(leases, id);

	if (lease == NULL || lease->state == LEASE_TOLD) {
		return false;
	}
	/* A renewal comes here when it arrives and when it is answered. */
	if (!lease->is_renewed || spent_ns_of(leases, lease) >= lease->usual_ns / 2) {
		lease->delay_ns = next_delay_ns(leases, lease);
	}
	overdue_in(leases, lease, lease->delay_ns);
	forget(leases, lease);
	run(leases, lease, 0);
	lease->is_renewed = true;
	return true;
}

bool blx__leases_has(const struct blx__leases *leases, uint64_t id)
{
	return find(leases, id) != NULL;
}

/* Returns a lease to revoke, or NULL. */
static struct lease *first_of(const struct blx__leases *leases)
{
	struct blx__heap_item *item = blx__heap_min(&leases->order);

	if (item == NULL) {
		return NULL;
	}
	if (!blx__list_empty(&leases->over)) {
		return blx__container_of(leases->over.next, struct lease, over);
	}
	return item->key <= leases->over_ns ? blx__container_of(item, struct lease, item) : NULL;
}

size_t blx__leases_more(struct blx__leases *leases, struct blx__lease_due *ret_due, size_t max)
{
	struct lease *lease;
	size_t count = 0;

	while (count < max && (lease = first_of(leases)) != NULL) {
		INVARIANT(lease->state != LEASE_TOLD); /* it is not returned twice */
		blx__list_remove(&lease->over);
		lease->state = LEASE_TOLD;
		/* It stays in the heap, which thus has room for it if it is written again. */
		look_at(leases, lease, UINT64_MAX);
		ret_due[count++] =
			(struct blx__lease_due){.id = lease->id, .revision = lease->revision};
	}
	return count;
}

size_t blx__leases_due(struct blx__leases *leases, struct blx__lease_due *ret_due, size_t max)
{
	leases->over_ns = leases->looked_ns;
	leases->looked_ns = leases->clock_ns;
	return blx__leases_more(leases, ret_due, max);
}

void blx__leases_again(struct blx__leases *leases, uint64_t id)
{
	struct lease *lease = find(leases, id);

	if (lease != NULL && lease->state == LEASE_TOLD) {
		lease->state = LEASE_OVER;
		blx__list_push_front(&leases->over, &lease->over);
	}
}

/* ---- checkpoints ---------------------------------------------------------------- */

bool blx__leases_overdue(struct blx__leases *leases, struct blx__lease_wait *ret_wait)
{
	struct blx__heap_item *item;

	while ((item = blx__heap_min(&leases->overdue)) != NULL && item->key <= leases->clock_ns) {
		struct lease *lease = blx__container_of(item, struct lease, overdue);

		blx__heap_remove(&leases->overdue, item);
		if (spent_ns_of(leases, lease) < lease->period_ns) {
			lease->is_overdue = true;
			*ret_wait = (struct blx__lease_wait){.id = lease->id,
				.revision = lease->revision,
				.spent_ns = spent_ns_of(leases, lease),
				.length_ns = lease->period_ns,
				.is_long = lease->usual_ns / 2 * 5 >
					   (uint64_t)BLX__LEASE_LONG_MS * BLX__NS_PER_MS};
			return true;
		}
	}
	return false;
}

/* Without memory, the lease only lives longer. */
void blx__leases_postpone(struct blx__leases *leases, uint64_t id, uint64_t delay_ns)
{
	struct lease *lease = find(leases, id);

	PRE(lease != NULL && lease->is_overdue && delay_ns > 0);

	lease->is_overdue = false;
	(void)blx__heap_insert(&leases->overdue, &lease->overdue, leases->clock_ns + delay_ns);
}

void blx__leases_hasten(struct blx__leases *leases, uint64_t term_ns)
{
	struct blx__table_link *link;

	for (size_t at = 0; (link = blx__table_first(&leases->table, &at)) != NULL; at++) {
		for (; link != NULL; link = link->next) {
			struct lease *lease = lease_of(link);

			if (lease->revision <= leases->began && !lease->is_renewed &&
				!lease->is_overdue &&
				lease->usual_ns + leases->patience_ns > term_ns) {
				overdue_in(leases, lease, 0);
			}
		}
	}
}

bool blx__leases_resume(struct blx__leases *leases, struct blx__lease_wait *wait)
{
	struct lease *lease = find(leases, wait->id);

	if (lease == NULL || lease->revision != wait->revision || lease->is_renewed) {
		return false;
	}
	if (wait->spent_ns > spent_ns_of(leases, lease) && lease->state == LEASE_RUNS) {
		run(leases, lease,
			wait->spent_ns < lease->period_ns ? wait->spent_ns : lease->period_ns - 1);
	}
	blx__heap_remove(&leases->overdue, &lease->overdue);
	lease->is_overdue = true;
	wait->length_ns = lease->period_ns;
	return true;
}

uint64_t blx__leases_revision(const struct blx__leases *leases, uint64_t id)
{
	const struct lease *lease = find(leases, id);

	return lease != NULL ? lease->revision : 0;
}

/* ---- checkpoints in the records -------------------------------------------------- */

bool blx__leases_checkpoint_due(struct blx__leases *leases, struct blx__lease_wait *ret_wait)
{
	struct blx__lease_wait wait;

	while (blx__leases_overdue(leases, &wait)) {
		struct lease *lease = find(leases, wait.id);

		blx__leases_postpone(leases, wait.id, first_delay_ns(lease));
		if (wait.is_long && !lease->is_writing) {
			lease->is_writing = true;
			*ret_wait = wait;
			return true;
		}
	}
	return false;
}

bool blx__leases_checkpoint_stale(struct blx__leases *leases, uint64_t id)
{
	struct lease *lease = find(leases, id);

	if (lease == NULL || !lease->has_checkpoint || lease->is_writing ||
		lease->state == LEASE_TOLD) {
		return false;
	}
	lease->is_writing = true;
	return true;
}

void blx__leases_written(struct blx__leases *leases, uint64_t id)
{
	struct lease *lease = find(leases, id);

	if (lease != NULL) {
		lease->is_writing = false;
	}
}

bool blx__leases_is_clear(const struct blx__leases *leases, uint64_t id)
{
	const struct lease *lease = find(leases, id);

	return lease == NULL || (!lease->has_checkpoint && !lease->is_writing);
}
