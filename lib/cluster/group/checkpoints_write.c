/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the records of checkpoints.h. One write is in flight at a time, and replaces whole
 * records. It needs no condition: it is proposed only in this leadership, so it follows all earlier
 * ones in the log.
 */
#include "cluster/group/checkpoints_impl.h"

#include "cluster/group/impl.h"
#include "cluster/group/own_write.h"
#include "core/base/assert.h"
#include "store/kv/txn_child.h"
#include "store/record/cluster/checkpoint_record.h"

/* A record leaves out the waits beyond this size. A write takes no further record beyond it. */
#define BYTES_MAX ((size_t)256 * 1024)
/* The pause after a write, for each of its bytes. It limits the records to 500 KB a second. */
#define BYTE_NS 2000

/* While a record has a wait that is not over, it is written again after a part of the time since
 * it got its last wait. That is the most which a restart of all members loses. */
#define REFRESH_PARTS        4
#define REFRESH_MIN_TIMEOUTS 4
#define REFRESH_MAX_NS       (300 * (uint64_t)BLX__NS_PER_S)

/* The pause after failed writes doubles this often. */
#define DOUBLINGS_MAX 9

/* A checkpoint is cheap if the holder has time for this many commits. */
#define CHEAP_COMMITS 16
/* For how long the duration of a write counts. The leader's passes are up to a second apart. */
#define MEASURE_NS (2 * (uint64_t)BLX__NS_PER_S)

static struct blx__checkpoints_entry *entry_at(struct blx__list *link)
{
	return blx__container_of(link, struct blx__checkpoints_entry, of_page);
}

/* ---- the end of a write ---------------------------------------------------------- */

enum outcome { COMMITTED, NOT_WRITTEN, UNKNOWN };

static void settle_page(
	struct blx__checkpoints *all, struct blx__checkpoints_page *page, enum outcome outcome)
{
	struct blx__list *link;
	struct blx__list *next;

	page->is_writing = false;
	page->is_dirty = page->is_dirty || outcome != COMMITTED;
	blx__list_foreach_safe (link, next, &page->entries) {
		struct blx__checkpoints_entry *entry = entry_at(link);

		if (outcome == COMMITTED) {
			entry->is_stored = entry->is_writing;
		} else if (outcome == UNKNOWN) {
			entry->is_stored = entry->is_stored || entry->is_writing;
		}
		entry->is_writing = false;
		blx__checkpoints_release(all, entry);
	}
}

static void pause_for(struct blx__group *system, uint64_t pause_ns)
{
	uint64_t until_ns = blx__leader_time_ns(system) + pause_ns;

	if (until_ns > system->checkpoints.paused_ns) {
		system->checkpoints.paused_ns = until_ns;
	}
}

static void settle(struct blx__group *system, int code)
{
	struct blx__checkpoints *all = &system->checkpoints;
	/* A write that has failed may be in the log, but not after its end. */
	bool is_log_applied =
		blx__group_is_leader(system) &&
		blx__raft_applied(system->info.raft) >= blx__raft_last(system->info.raft);

	if (code != 0 && is_log_applied) {
		blx__checkpoints_follow(system);
	}
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES; i++) {
		struct blx__checkpoints_page *page = &all->pages[i];
		bool is_unchanged = is_log_applied && page->revision == page->replaced;

		if (page->is_writing) {
			settle_page(all, page,
				code == 0 ? COMMITTED : (is_unchanged ? NOT_WRITTEN : UNKNOWN));
		}
	}
	all->is_writing = false;
	all->ended_ns = blx__group_now_ns(system);
	all->took_ns = all->ended_ns - all->began_ns;
	all->needs_measure = false;
	all->failures = code == 0 ? 0 : all->failures + (all->failures < DOUBLINGS_MAX);
	pause_for(system, blx__group_timeout_ns(system) / 2 << all->failures);
}

static void on_written(int code, void *data, uint64_t number)
{
	struct blx__group *system = data;

	(void)number;
	INVARIANT(system->checkpoints.is_writing);
	settle(system, code);
}

/* ---- a write --------------------------------------------------------------------- */

static bool encode_page(
	struct blx__group *system, struct blx__checkpoints_page *page, struct blx__buf *buf)
{
	uint64_t now_ns = blx__leader_time_ns(system);
	bool has_waits = false;
	struct blx__list *link;

	blx__checkpoints_encode_era(buf, system->checkpoints.era);
	page->pending_ns = 0;
	blx__list_foreach (link, &page->entries) {
		struct blx__checkpoints_entry *entry = entry_at(link);
		struct blx__checkpoint span = entry->span;

		if (span.since_ns == 0 || buf->len >= BYTES_MAX) {
			continue;
		}
		blx__checkpoints_encode_line(buf,
			now_ns > span.since_ns ? (now_ns - span.since_ns) / BLX__NS_PER_MS : 0,
			entry->key);
		entry->is_writing = true;
		has_waits = true;
		if (span.since_ns + span.length_ns > page->pending_ns) {
			page->pending_ns = span.since_ns + span.length_ns;
		}
	}
	return has_waits;
}

/* A quota or a full disk may refuse every put. A renewal must not wait for that, so after a failure
 * an urgent record is deleted, and written again later. Adds the size of the record to *bytes. */
static int add_page(struct blx__group *system, unsigned number, struct blx__txn *txn, size_t *bytes)
{
	struct blx__checkpoints_page *page = &system->checkpoints.pages[number];
	bool must_delete = page->is_urgent && system->checkpoints.failures > 0;
	char name[BLX__CHECKPOINTS_NAME_SIZE];
	struct blx__key key;
	struct blx__buf buf;
	int rv;

	blx__checkpoints_name(number, name);
	blx__buf_init(&buf);
	page->replaced = page->revision;
	page->is_writing = true;
	page->is_dirty = must_delete;
	page->is_urgent = false;
	if (must_delete || !encode_page(system, page, &buf)) {
		rv = blx__txn_delete_child(txn, BLX__CHECKPOINTS_DIR, name);
	} else if (!blx__buf_ok(&buf) ||
		   blx__key_child("a wait", BLX__CHECKPOINTS_DIR, name, &key, NULL) != 0) {
		rv = BLX_ENOMEM;
	} else {
		rv = blx__txn_add(txn, &(struct blx__txn_line){.kind = BLX__TXN_PUT,
					       .key = key.bytes,
					       .key_len = key.len,
					       .value = buf.data,
					       .value_len = buf.len});
	}
	*bytes += buf.len;
	blx__buf_finish(&buf);
	return rv;
}

static void write_pages(struct blx__group *system,
	bool (*is_due)(struct blx__group *system, const struct blx__checkpoints_page *page))
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_written, .data = system};
	struct blx__checkpoints *all = &system->checkpoints;
	struct blx__txn txn;
	size_t bytes = 0;
	int rv = 0;

	PRE(!all->is_writing);

	blx__checkpoints_follow(system);
	blx__txn_init(&txn);
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES && rv == 0 && bytes < BYTES_MAX; i++) {
		unsigned number = all->next_page;

		all->next_page = (number + 1) % BLX__CHECKPOINTS_PAGES;
		if (is_due(system, &all->pages[number])) {
			all->is_writing = true;
			rv = add_page(system, number, &txn, &bytes);
		}
	}
	if (all->is_writing) {
		all->began_ns = blx__group_now_ns(system);
		pause_for(system, bytes * BYTE_NS);
		rv = rv != 0 ? rv : blx__own_write(system, &txn, &opts);
	}
	if (rv != 0) {
		settle(system, rv);
	}
	blx__txn_finish(&txn);
}

/* ---- when to write --------------------------------------------------------------- */

static bool is_urgent(struct blx__group *system, const struct blx__checkpoints_page *page)
{
	(void)system;
	return page->is_urgent;
}

bool blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	if (blx__checkpoints_end_urgently(system, kind, key)) {
		return true;
	}
	if (!system->checkpoints.is_writing && blx__checkpoints_are_loaded(system)) {
		write_pages(system, is_urgent);
	}
	return false;
}

bool blx__checkpoints_are_cheap(struct blx__group *system, uint64_t left_ns)
{
	struct blx__checkpoints *all = &system->checkpoints;
	uint64_t now_ns = blx__group_now_ns(system);
	uint64_t took_max_ns = left_ns / CHEAP_COMMITS;

	if (all->ended_ns == 0 || now_ns - all->ended_ns > MEASURE_NS) {
		all->needs_measure = true;
		return false;
	}
	return all->took_ns <= took_max_ns &&
	       (!all->is_writing || now_ns - all->began_ns <= took_max_ns);
}

static bool is_due(struct blx__group *system, const struct blx__checkpoints_page *page)
{
	uint64_t least_ns;
	uint64_t pause_ns;
	uint64_t now_ns;

	if (system->checkpoints.needs_measure &&
		page == &system->checkpoints.pages[BLX__CHECKPOINT_MEMBER]) {
		return true;
	}
	if (page->is_dirty || page->revision == 0 || page->applied_ns >= page->pending_ns) {
		return page->is_dirty && (page->revision != 0 || !blx__list_empty(&page->entries));
	}
	now_ns = blx__leader_time_ns(system);
	least_ns = REFRESH_MIN_TIMEOUTS * blx__group_timeout_ns(system);
	pause_ns = (now_ns - page->grown_ns) / REFRESH_PARTS;
	pause_ns = pause_ns < REFRESH_MAX_NS ? pause_ns : REFRESH_MAX_NS;
	return now_ns >= page->applied_ns + (pause_ns > least_ns ? pause_ns : least_ns);
}

/* Returns whether the log has been applied up to where it ended an election timeout ago. */
static bool keeps_up(struct blx__group *system)
{
	struct blx__checkpoints *all = &system->checkpoints;
	uint64_t now_ns = blx__leader_time_ns(system);

	if (blx__raft_applied(system->info.raft) >= all->probe_index) {
		all->probe_index = blx__raft_last(system->info.raft);
		all->probe_ns = now_ns;
	}
	return now_ns - all->probe_ns < blx__group_timeout_ns(system);
}

/* A write that cannot commit would bar renewals until it does. */
static bool can_commit(struct blx__group *system)
{
	char full[1];

	return !system->info.stopping && blx__group_has_contact(system) &&
	       !blx__disk_majority_is_full(system, full, sizeof full);
}

void blx__checkpoints_tick(struct blx__group *system)
{
	struct blx__checkpoints *all = &system->checkpoints;
	bool has_due = false;

	blx__checkpoints_follow(system);
	if (!blx__checkpoints_are_loaded(system) || !keeps_up(system)) {
		return;
	}
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES && !has_due; i++) {
		has_due = is_due(system, &all->pages[i]);
	}
	if (has_due && !all->is_writing && blx__leader_time_ns(system) >= all->paused_ns &&
		can_commit(system)) {
		write_pages(system, is_due);
	}
}
