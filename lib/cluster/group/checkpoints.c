/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/checkpoints_impl.h"

#include "cluster/group/checkpoints_read.h"
#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/lease_record.h"
#include "store/record/cluster/checkpoint_record.h"

#include <stdio.h>
#include <string.h>

_Static_assert(BLX__CHECKPOINT_SPENT_MAX_MS < BLX__LEADER_TIME_START_NS / BLX__NS_PER_MS,
	"a wait begins after the time 0");

void blx__checkpoints_init(struct blx__checkpoints *all)
{
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES; i++) {
		blx__list_init(&all->pages[i].entries);
	}
}

static void unload(struct blx__checkpoints *all)
{
	PRE(!all->is_writing);

	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES; i++) {
		struct blx__checkpoints_page *page = &all->pages[i];
		struct blx__list *link;

		while ((link = blx__list_pop_front(&page->entries)) != NULL) {
			struct blx__checkpoints_entry *entry =
				blx__container_of(link, struct blx__checkpoints_entry, of_page);

			blx__table_remove(&all->entries, &entry->link);
			blx__free(entry);
		}
		page->pending_ns = 0;
		page->is_dirty = false;
		page->is_urgent = false;
	}
	blx__table_finish(&all->entries);
	all->term = 0;
}

void blx__checkpoints_finish(struct blx__checkpoints *all)
{
	if (all->term != 0) {
		unload(all);
	}
}

uint64_t blx__checkpoints_era(const struct blx__group *system)
{
	struct blx__reader id =
		blx__reader_of(system->info.identity->cluster_id, BLX__CLUSTER_ID_LEN);

	return (blx__get_u64(&id) + blx__machine_region(system->info.machine)->claim.epoch) &
	       BLX__LEASE_ERA_MAX;
}

/* ---- pages and entries ----------------------------------------------------------- */

/* These names are stored, and so is the choice of page_of(). */
void blx__checkpoints_name(unsigned page, char ret_name[BLX__CHECKPOINTS_NAME_SIZE])
{
	static const char *const names[BLX__CHECKPOINT_LEASE] = {
		[BLX__CHECKPOINT_MEMBER] = "members",
		[BLX__CHECKPOINT_HOST] = "hosts",
		[BLX__CHECKPOINT_HALT] = "halt",
		[BLX__CHECKPOINT_DECISION] = "services",
		[BLX__CHECKPOINT_COPY] = "copies"};

	PRE(page < BLX__CHECKPOINTS_PAGES);

	if (page < BLX__CHECKPOINT_LEASE) {
		(void)snprintf(ret_name, BLX__CHECKPOINTS_NAME_SIZE, "%s", names[page]);
	} else {
		(void)snprintf(ret_name, BLX__CHECKPOINTS_NAME_SIZE, "leases-%02u",
			page - BLX__CHECKPOINT_LEASE);
	}
}

static struct blx__checkpoints_page *page_of(
	struct blx__checkpoints *all, enum blx__checkpoint_kind kind, const char *key)
{
	return &all->pages[kind != BLX__CHECKPOINT_LEASE
				   ? kind
				   : kind + blx__crc32c(0, key, strlen(key)) %
						     BLX__CHECKPOINTS_LEASE_PAGES];
}

static const struct blx__item *record_of(const struct blx__group *system, unsigned page)
{
	char name[BLX__CHECKPOINTS_NAME_SIZE];

	blx__checkpoints_name(page, name);
	return blx__tree_child(blx__group_inside(system).tree, BLX__CHECKPOINTS_DIR, name);
}

static uint64_t hash_of(const struct blx__group *system, const char *key)
{
	return blx__hash(&system->info.env->hash_key, key, strlen(key));
}

static struct blx__checkpoints_entry *find(
	struct blx__group *system, const struct blx__checkpoints_page *page, const char *key)
{
	struct blx__table_link *link =
		blx__list_empty(&page->entries)
			? NULL
			: blx__table_find(&system->checkpoints.entries, hash_of(system, key));

	for (; link != NULL; link = blx__table_find_next(link)) {
		struct blx__checkpoints_entry *entry =
			blx__container_of(link, struct blx__checkpoints_entry, link);

		if (entry->page == page && strcmp(entry->key, key) == 0) {
			return entry;
		}
	}
	return NULL;
}

static struct blx__checkpoints_entry *find_or_add(
	struct blx__group *system, struct blx__checkpoints_page *page, const char *key)
{
	struct blx__checkpoints_entry *entry = find(system, page, key);

	if (entry != NULL) {
		return entry;
	}
	entry = blx__calloc(1, sizeof *entry + strlen(key) + 1);
	if (entry == NULL || blx__table_add(&system->checkpoints.entries, &entry->link,
				     hash_of(system, key)) != 0) {
		blx__free(entry);
		return NULL;
	}
	memcpy(entry->key, key, strlen(key) + 1);
	entry->page = page;
	blx__list_push_back(&page->entries, &entry->of_page);
	return entry;
}

void blx__checkpoints_release(struct blx__checkpoints *all, struct blx__checkpoints_entry *entry)
{
	if (entry->span.since_ns == 0 && !entry->is_stored && !entry->is_writing) {
		blx__table_remove(&all->entries, &entry->link);
		blx__list_remove(&entry->of_page);
		blx__free(entry);
	}
}

/* ---- reading the records --------------------------------------------------------- */

static void note_revision(struct blx__group *system, unsigned page, uint64_t revision)
{
	struct blx__checkpoints *all = &system->checkpoints;

	if (all->pages[page].revision != revision) {
		all->pages[page].revision = revision;
		all->pages[page].applied_ns = blx__leader_time_ns(system);
	}
	/* Only a leader puts these records, and its transaction has nothing else. */
	if (revision > all->run_last) {
		all->run_after = revision == all->run_last + 1 ? all->run_after : revision - 1;
		all->run_last = revision;
	}
}

/* Returns BLX__CHECKPOINTS_PAGES if the item is the record of no page. */
static unsigned page_number_of(const struct blx__item *item)
{
	const uint8_t *own = blx__item_key(item) + sizeof BLX__CHECKPOINTS_DIR;
	size_t len = item->key_len - sizeof BLX__CHECKPOINTS_DIR;
	unsigned lease = len > 2 ? (own[len - 2] - (unsigned)'0') * 10 + (own[len - 1] - '0') : 0;
	char name[BLX__CHECKPOINTS_NAME_SIZE];

	for (unsigned kind = 0; kind <= BLX__CHECKPOINT_LEASE; kind++) {
		unsigned page = kind < BLX__CHECKPOINT_LEASE
					? kind
					: kind + lease % BLX__CHECKPOINTS_LEASE_PAGES;

		blx__checkpoints_name(page, name);
		if (strlen(name) == len && memcmp(name, own, len) == 0) {
			return page;
		}
	}
	return BLX__CHECKPOINTS_PAGES;
}

void blx__checkpoints_follow(struct blx__group *system)
{
	struct blx__machine_inside inside = blx__group_inside(system);
	uint64_t revisions[BLX__CHECKPOINTS_PAGES + 1];
	const struct blx__item *item;
	struct blx__cursor cursor;

	if (system->checkpoints.revision == inside.meta->revision) {
		return;
	}
	system->checkpoints.revision = inside.meta->revision;
	memset(revisions, 0, sizeof revisions);
	item = blx__cursor_seek(&cursor, inside.tree, (const uint8_t *)BLX__CHECKPOINTS_DIR,
		sizeof BLX__CHECKPOINTS_DIR);
	for (; blx__item_begins(item, BLX__CHECKPOINTS_DIR, sizeof BLX__CHECKPOINTS_DIR);
		item = blx__cursor_next(&cursor)) {
		revisions[page_number_of(item)] = item->mod_revision;
	}
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES; i++) {
		note_revision(system, i, revisions[i]);
	}
}

/* Returns whether the item is a record of this era. The reader is then at its first line. */
static bool record_open(const struct blx__group *system, const struct blx__item *item,
	struct blx__reader *ret_reader)
{
	uint64_t era;

	*ret_reader = blx__reader_of(blx__item_value(item), item->value_len);
	return blx__checkpoints_decode_era(ret_reader, &era) && era == blx__checkpoints_era(system);
}

static uint64_t since_of(
	const struct blx__checkpoints_page *page, const struct blx__checkpoint_line *line)
{
	return page->applied_ns - line->spent_ms * BLX__NS_PER_MS;
}

void blx__checkpoints_read(struct blx__group *system, enum blx__checkpoint_kind kind,
	void (*visit)(const char *key, uint64_t since_ns, void *data), void *data)
{
	const struct blx__item *item = record_of(system, kind);
	struct blx__checkpoint_line line;
	struct blx__reader reader;

	PRE(kind < BLX__CHECKPOINT_LEASE);

	if (blx__group_version(system) < BLX__FORMAT_LEADER_CLOCK || item == NULL ||
		!record_open(system, item, &reader)) {
		return;
	}
	blx__checkpoints_follow(system);
	while (blx__checkpoints_decode_line(&reader, &line)) {
		visit(line.key, since_of(&system->checkpoints.pages[kind], &line), data);
	}
}

/* Returns false if out of memory. A line in the wrong page would bar no renewal. */
static bool load_page(struct blx__group *system, unsigned number)
{
	struct blx__checkpoints_page *page = &system->checkpoints.pages[number];
	enum blx__checkpoint_kind kind =
		number < BLX__CHECKPOINT_LEASE ? number : BLX__CHECKPOINT_LEASE;
	const struct blx__item *item = record_of(system, number);
	struct blx__checkpoint_line line;
	struct blx__reader reader;

	INVARIANT(item != NULL && item->mod_revision == page->revision);
	if (record_open(system, item, &reader)) {
		while (blx__checkpoints_decode_line(&reader, &line) &&
			page_of(&system->checkpoints, kind, line.key) == page) {
			struct blx__checkpoints_entry *entry = find_or_add(system, page, line.key);

			if (entry == NULL) {
				return false;
			}
			entry->span.since_ns = since_of(page, &line);
			entry->is_stored = true;
		}
	}
	page->grown_ns = blx__leader_time_ns(system);
	page->is_dirty = blx__list_empty(&page->entries); /* so that the record is deleted */
	return true;
}

static void load(struct blx__group *system)
{
	struct blx__checkpoints *all = &system->checkpoints;

	blx__checkpoints_follow(system);
	all->term = blx__group_term(system);
	all->era = blx__checkpoints_era(system);
	all->loads++;
	all->failures = 0;
	all->paused_ns = 0;
	all->probe_index = 0;
	all->needs_measure = false;
	all->run_after = all->revision; /* an image may have replaced the replica */
	all->run_last = all->revision;
	for (unsigned i = 0; i < BLX__CHECKPOINTS_PAGES; i++) {
		if (all->pages[i].revision != 0 && !load_page(system, i)) {
			unload(all);
			return;
		}
	}
}

static bool is_current(struct blx__group *system)
{
	return system->checkpoints.term != 0 && blx__group_is_leader(system) &&
	       system->checkpoints.term == blx__group_term(system) &&
	       system->checkpoints.era == blx__checkpoints_era(system);
}

bool blx__checkpoints_are_loaded(struct blx__group *system)
{
	struct blx__checkpoints *all = &system->checkpoints;

	if (is_current(system)) {
		return true;
	}
	if (all->is_writing) {
		return false;
	}
	blx__checkpoints_finish(all);
	if (blx__group_version(system) >= BLX__FORMAT_LEADER_CLOCK && blx__group_leads(system) &&
		blx__raft_applied(system->info.raft) >= blx__raft_committed(system->info.raft)) {
		load(system);
	}
	return all->term != 0;
}

uint64_t blx__checkpoints_loads(struct blx__group *system)
{
	return blx__checkpoints_are_loaded(system) ? system->checkpoints.loads : 0;
}

uint64_t blx__checkpoints_revision_before(struct blx__group *system)
{
	const struct blx__checkpoints *all = &system->checkpoints;

	blx__checkpoints_follow(system);
	return is_current(system) && all->revision == all->run_last ? all->run_after
								    : all->revision;
}

/* ---- waits ----------------------------------------------------------------------- */

static struct blx__checkpoints_entry *entry_of(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	return blx__checkpoints_are_loaded(system) && system->checkpoints.entries.count > 0
		       ? find(system, page_of(&system->checkpoints, kind, key), key)
		       : NULL;
}

struct blx__checkpoint blx__checkpoints_get(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	const struct blx__checkpoints_entry *entry = entry_of(system, kind, key);

	return entry != NULL ? entry->span : (struct blx__checkpoint){.since_ns = 0};
}

static void set_span(struct blx__checkpoints_entry *entry, struct blx__checkpoint span)
{
	uint64_t end_ns = span.since_ns + span.length_ns;

	entry->span = span;
	if (span.length_ns != 0 && end_ns > entry->page->pending_ns) {
		entry->page->pending_ns = end_ns;
	}
}

void blx__checkpoints_record(struct blx__group *system, enum blx__checkpoint_kind kind,
	const char *key, struct blx__checkpoint span)
{
	struct blx__checkpoints_entry *entry =
		blx__checkpoint_key_is_valid(key) && blx__checkpoints_are_loaded(system)
			? find_or_add(system, page_of(&system->checkpoints, kind, key), key)
			: NULL;

	PRE(span.since_ns != 0 && span.since_ns <= blx__leader_time_ns(system));

	if (entry == NULL) {
		return;
	}
	if (entry->span.since_ns != span.since_ns) {
		entry->page->is_dirty = true;
		entry->page->grown_ns = blx__leader_time_ns(system);
	}
	set_span(entry, span);
}

static void end(struct blx__checkpoints *all, struct blx__checkpoints_entry *entry)
{
	entry->span = (struct blx__checkpoint){.since_ns = 0};
	entry->page->is_dirty = entry->page->is_dirty || entry->is_stored || entry->is_writing;
	blx__checkpoints_release(all, entry);
}

void blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	struct blx__checkpoints_entry *entry = entry_of(system, kind, key);

	if (entry != NULL) {
		end(&system->checkpoints, entry);
	}
}

bool blx__checkpoints_end_urgently(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	struct blx__checkpoints *all = &system->checkpoints;
	struct blx__checkpoints_entry *entry;

	if (blx__group_version(system) < BLX__FORMAT_LEADER_CLOCK) {
		return true;
	}
	if (!blx__checkpoints_are_loaded(system)) {
		blx__checkpoints_follow(system);
		return page_of(all, kind, key)->revision == 0 && !all->is_writing;
	}
	blx__checkpoints_end(system, kind, key);
	entry = entry_of(system, kind, key);
	if (entry != NULL) {
		entry->page->is_urgent = true;
	}
	return entry == NULL;
}

bool blx__checkpoints_are_none(struct blx__group *system)
{
	return is_current(system) && system->checkpoints.entries.count == 0;
}

void blx__checkpoints_retain(struct blx__group *system, enum blx__checkpoint_kind kind,
	bool (*keep)(const char *key, struct blx__checkpoint *span, void *data), void *data)
{
	unsigned last = kind != BLX__CHECKPOINT_LEASE ? kind : BLX__CHECKPOINTS_PAGES - 1;
	struct blx__list *link;
	struct blx__list *next;

	if (!blx__checkpoints_are_loaded(system)) {
		return;
	}
	for (unsigned i = kind; i <= last; i++) {
		blx__list_foreach_safe (link, next, &system->checkpoints.pages[i].entries) {
			struct blx__checkpoints_entry *entry =
				blx__container_of(link, struct blx__checkpoints_entry, of_page);
			struct blx__checkpoint span = entry->span;

			if (span.since_ns != 0 && keep(entry->key, &span, data)) {
				INVARIANT(span.since_ns == entry->span.since_ns);
				set_span(entry, span);
			} else if (entry->span.since_ns != 0) {
				end(&system->checkpoints, entry);
			}
		}
	}
}
