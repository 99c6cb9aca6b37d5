/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/views.h"

#include "store/watch/views_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdatomic.h>
#include <string.h>

/* Bytes of an encoded entry in addition to its item. */
#define ENTRY_OVERHEAD 16

/* ---- the observer --------------------------------------------------------------- */

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__views *views = data;
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;

	(void)revision;
	if (views->count == 0 && !blx__key_is_system(blx__item_key(item), item->key_len)) {
		return true; /* it declares no view either */
	}
	return blx__views_note(views, change->old_item, change->new_item);
}

__attribute__((noinline)) static void commit(
	struct blx__views *views, uint64_t revision, const struct blx__tree *tree)
{
	(void)pthread_mutex_lock(&views->lock);
	blx__views_settle(views, tree);
	views->revision = revision;
	(void)pthread_mutex_unlock(&views->lock);
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__views *views = data;

	PRE(revision > views->revision);

	if (views->count == 0 && !views->declared && !views->lost) {
		atomic_store_explicit(&views->revision, revision, memory_order_release);
	} else {
		commit(views, revision, tree);
	}
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__views *views = data;

	(void)pthread_mutex_lock(&views->lock);
	views->lost = true;
	views->declared = true;
	blx__views_settle(views, tree);
	views->revision = revision;
	(void)pthread_mutex_unlock(&views->lock);
}

/* The slots count from now on, or no longer. The machine reports their revision next. */
static void on_moved(
	void *data, uint64_t revision, const struct blx__slot_move *move, uint64_t other)
{
	struct blx__views *views = data;

	(void)revision;
	(void)other;
	(void)pthread_mutex_lock(&views->lock);
	blx__views_begin_again_at(views, &move->slice.prefix);
	(void)pthread_mutex_unlock(&views->lock);
}

void blx__views_set_home(struct blx__views *views, const struct blx__views_home *home)
{
	PRE(views->count == 0);

	views->home = *home;
}

bool blx__views_follow(struct blx__views *views)
{
	const struct blx__views *system = views->home.system_views;

	if (system == NULL || system->declarations == views->declarations) {
		return false;
	}
	views->declared = true;
	return true;
}

struct blx__machine_observer blx__views_observer(struct blx__views *views)
{
	return (struct blx__machine_observer){.changed = on_changed,
		.committed = on_committed,
		.replaced = on_replaced,
		.moved = on_moved,
		.data = views};
}

bool blx__views_work(struct blx__views *views, const struct blx__tree *tree)
{
	bool behind;

	blx__views_turn(views);
	(void)pthread_mutex_lock(&views->lock);
	blx__views_settle(views, tree);
	behind = views->behind;
	(void)pthread_mutex_unlock(&views->lock);
	return behind;
}

void blx__views_turn(struct blx__views *views)
{
	views->spent = 0;
}

struct blx__view *blx__views_take_dead(struct blx__views *views)
{
	struct blx__view *dead = views->dead;

	views->dead = NULL;
	return dead;
}

void blx__views_free_dead(struct blx__view *dead)
{
	while (dead != NULL) {
		struct blx__view *next = dead->next;

		blx__view_destroy(dead);
		dead = next;
	}
}

bool blx__views_behind(const struct blx__views *views)
{
	return views->behind;
}

/* ---- create, destroy, check ----------------------------------------------------- */

int blx__views_create(const struct blx__hash_key *hash_key, struct blx__views **ret_views)
{
	struct blx__views *views = blx__calloc(1, sizeof *views);

	if (views == NULL) {
		return BLX_ENOMEM;
	}
	(void)pthread_mutex_init(&views->lock, NULL);
	blx__list_init(&views->kept);
	views->hash_key = *hash_key;
	*ret_views = views;
	return 0;
}

void blx__views_destroy(struct blx__views *views)
{
	if (views == NULL) {
		return;
	}
	blx__views_drop_all(views);
	blx__views_free_dead(views->dead);
	json_decref(views->shape);
	blx__free(views->changes);
	(void)pthread_mutex_destroy(&views->lock);
	blx__free(views);
}

size_t blx__views_count(struct blx__views *views)
{
	size_t count;

	(void)pthread_mutex_lock(&views->lock);
	count = views->count;
	(void)pthread_mutex_unlock(&views->lock);
	return count;
}

static bool is_right(const struct blx__views_kept *kept, const struct blx__tree *tree)
{
	struct blx__view *fresh;
	bool right;

	if (kept->view == NULL ||
		blx__view_create(&kept->view->spec, &kept->view->hash_key, &fresh) != 0) {
		return kept->code != 0;
	}
	right = blx__view_fill(fresh, tree) == 0 &&
		blx__view_hash(fresh) == blx__view_hash(kept->view) &&
		fresh->values == kept->view->values;
	blx__view_destroy(fresh);
	return right;
}

bool blx__views_are_right(struct blx__views *views, const struct blx__tree *tree)
{
	struct blx__list *link;
	bool right = true;

	while (blx__views_work(views, tree)) {
	}
	(void)pthread_mutex_lock(&views->lock);
	blx__list_foreach (link, &views->kept) {
		right = right &&
			is_right(blx__container_of(link, struct blx__views_kept, link), tree);
	}
	(void)pthread_mutex_unlock(&views->lock);
	return right;
}

/* ---- reading -------------------------------------------------------------------- */

static const struct blx__views_kept *find(
	const struct blx__views *views, const uint8_t *name, size_t name_len)
{
	struct blx__list *link;

	blx__list_foreach (link, (struct blx__list *)&views->kept) {
		const struct blx__views_kept *kept =
			blx__container_of(link, struct blx__views_kept, link);

		if (kept->name_len == name_len && memcmp(kept->name, name, name_len) == 0) {
			return kept;
		}
	}
	return NULL;
}

bool blx__views_scope(struct blx__views *views, const struct blx__views_spec *spec,
	struct blx__views_scope *ret_scope)
{
	const struct blx__views_kept *kept;
	bool is_maintained;

	(void)pthread_mutex_lock(&views->lock);
	kept = find(views, spec->name, spec->name_len);
	is_maintained = kept != NULL && kept->view != NULL;
	if (is_maintained) {
		const struct blx__pattern *pattern = &kept->view->spec.pattern;

		(void)blx__pattern_dir(pattern, &ret_scope->dir.len);
		INVARIANT(ret_scope->dir.len <= BLX__KEY_LEN_MAX);
		memcpy(ret_scope->dir.bytes, pattern->key, ret_scope->dir.len);
		ret_scope->declared = kept->mod_revision;
	}
	(void)pthread_mutex_unlock(&views->lock);
	return is_maintained;
}

/* The result of a read, pinned. */
struct pinned {
	struct blx__tree *tree; /* owned reference; NULL: empty */
	struct blx__views_head head;
};

static int pin(struct blx__views *views, const struct blx__views_spec *spec, struct pinned *pinned)
{
	struct blx__view_totals totals = {0};
	const struct blx__views_kept *kept = find(views, spec->name, spec->name_len);

	*pinned = (struct pinned){.head = {.revision = views->revision}};
	if (kept == NULL) {
		return views->more ? BLX_EQUOTA : BLX_ENOENT;
	}
	if (kept->view == NULL) {
		return kept->code;
	}
	if (views->first < views->changes_count || !kept->filled) {
		return BLX_EBUSY;
	}
	pinned->head.sums_count = (uint8_t)kept->view->spec.sums_count;
	if ((spec->flags & BLX__VIEWS_GROUP) != 0) {
		pinned->tree = blx__view_group(kept->view, spec->group, spec->group_len, &totals);
		pinned->head.total = totals.count;
	} else {
		pinned->tree = blx__tree_ref(kept->view->groups);
		pinned->head.total = blx__tree_count(pinned->tree);
	}
	memcpy(pinned->head.sums, totals.sums, sizeof totals.sums);
	return 0;
}

static void entry_put(struct blx__buf *buf, const struct blx__views_spec *spec,
	const struct blx__views_head *head, const struct blx__item *item)
{
	bool of_group = (spec->flags & BLX__VIEWS_GROUP) != 0;
	struct blx__views_entry entry = {.name = blx__item_key(item), .name_len = item->key_len};

	if (of_group) {
		entry.mod_revision = item->mod_revision;
		entry.create_revision = item->create_revision;
		entry.version = item->version;
		if ((spec->flags & BLX__VIEWS_NO_VALUES) == 0) {
			entry.value = blx__item_value(item);
			entry.value_len = item->value_len;
		}
	} else {
		blx__view_totals_get(item, head->sums_count, &entry.totals);
	}
	blx__views_entry_put(buf, head, of_group, &entry);
}

/* Estimates the size of the entries, so that one allocation is usually enough. */
static size_t room_of(const struct pinned *pinned, const struct blx__views_spec *spec)
{
	uint64_t count = blx__tree_count(pinned->tree);
	uint64_t room = blx__tree_bytes(pinned->tree) + count * ENTRY_OVERHEAD;

	if (spec->limit != 0 && spec->limit < count) {
		room = room / count * spec->limit;
	}
	return room < BLX_VIEW_BYTES_MAX ? (size_t)room : BLX_VIEW_BYTES_MAX;
}

static void fill(struct pinned *pinned, const struct blx__views_spec *spec, struct blx__buf *buf)
{
	struct blx__views_head *head = &pinned->head;
	size_t begin = buf->len;
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, pinned->tree, spec->after, spec->after_len);

	if (item != NULL && spec->after != NULL && item->key_len == spec->after_len &&
		memcmp(blx__item_key(item), spec->after, spec->after_len) == 0) {
		item = blx__cursor_next(&cursor);
	}
	(void)blx__buf_reserve(buf, room_of(pinned, spec));
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if ((spec->limit != 0 && head->count == spec->limit) ||
			head->count == BLX_VIEW_ENTRIES_MAX ||
			buf->len - begin + blx__item_bytes(item) > BLX_VIEW_BYTES_MAX) {
			head->more = true;
			return;
		}
		entry_put(buf, spec, head, item);
		head->count++;
	}
}

int blx__views_read(struct blx__views *views, const struct blx__views_spec *spec,
	struct blx__views_head *ret_head, struct blx__buf *buf)
{
	struct pinned pinned;
	int rv;

	(void)pthread_mutex_lock(&views->lock);
	rv = pin(views, spec, &pinned);
	(void)pthread_mutex_unlock(&views->lock);
	if (rv == 0 && pinned.tree != NULL) {
		fill(&pinned, spec, buf);
		blx__tree_unref(pinned.tree);
	}
	*ret_head = pinned.head;
	return rv != 0 ? rv : blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}
