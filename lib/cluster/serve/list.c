/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/list.h"

#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/machine/shard/claims.h"
#include "store/machine/shard/ledger.h"

#include <string.h>

/* The key of a directory, a separator, a name, and one byte to seek past the name. */
#define SEEK_LEN_MAX (2 * BLX__KEY_LEN_MAX + 2)

/* A byte after a name that seeks past all keys below it, but not past any other key.
 * Components contain no byte 0, which is the separator. Siblings that start with the same
 * name therefore continue with 1 or more. */
#define BEHIND_SUBTREE 1

/* A part has a share of a page, but at least this one. */
#define SHARES_MAX 16

/* ---- what the group holds -------------------------------------------------------- */

struct source {
	const struct blx__tree *tree;
	const struct blx__holdings *holdings; /* NULL: no key is left out */
	unsigned group;
};

/* Returns the first item from this one on that the group holds, or that is beyond the directory. */
static struct blx__item *skip_foreign(const struct source *source, struct blx__cursor *cursor,
	struct blx__item *item, const uint8_t *dir, size_t dir_len)
{
	while (source->holdings != NULL && item != NULL &&
		(dir_len == 0 || blx__item_begins(item, dir, dir_len))) {
		size_t len = blx__holdings_foreign_len(
			source->holdings, source->group, blx__item_key(item), item->key_len);
		uint8_t behind[BLX__KEY_LEN_MAX + 1];

		if (len == 0) {
			break;
		}
		memcpy(behind, blx__item_key(item), len);
		behind[len] = BEHIND_SUBTREE;
		item = blx__cursor_seek(cursor, source->tree, behind, len + 1);
	}
	return item;
}

/* Returns whether the group can answer without the others. */
static bool holds_all(
	const struct blx__holdings *holdings, unsigned group, const struct blx__list_spec *spec)
{
	struct blx__reader keys = blx__reader_of(spec->keys, spec->keys_len);
	bool is_stale_ok = blx__fresh_is_any(&spec->fresh);
	bool holds = true;

	if ((spec->flags & BLX__LIST_KEYS) == 0) {
		return blx__holdings_have_tree(
			holdings, group, spec->key, spec->key_len, is_stale_ok);
	}
	while (holds && blx__reader_left(&keys) > 0) {
		size_t len;
		const uint8_t *key = blx__get_bytes(&keys, BLX__KEY_LEN_MAX, &len);

		holds = blx__holdings_have_tree(holdings, group, key, len, is_stale_ok);
	}
	return holds;
}

/* ---- iterating over a directory -------------------------------------------------- */

/* An iteration over the directory of a spec. */
struct walk {
	const struct source *source;
	const struct blx__list_spec *spec;
	struct blx__cursor cursor;
	struct blx__item *item;     /* the current item, borrowed; NULL: at the end */
	size_t prefix_len;          /* length of the directory's key with its separator */
	uint8_t seek[SEEK_LEN_MAX]; /* always starts with the prefix */
};

static void walk_to(struct walk *walk, struct blx__item *item)
{
	walk->item = skip_foreign(walk->source, &walk->cursor, item, walk->seek, walk->prefix_len);
}

/* Seeks to the first item at or after prefix + name + byte. */
static void walk_seek(struct walk *walk, const uint8_t *name, size_t name_len, const uint8_t *byte)
{
	size_t len = walk->prefix_len;

	PRE(name_len <= BLX__KEY_LEN_MAX);

	if (name_len > 0) {
		memcpy(walk->seek + len, name, name_len);
		len += name_len;
	}
	if (byte != NULL) {
		walk->seek[len++] = *byte;
	}
	walk_to(walk, blx__cursor_seek(&walk->cursor, walk->source->tree, walk->seek, len));
}

/* Returns whether the current item is below the directory. */
static bool walk_inside(const struct walk *walk)
{
	return walk->item != NULL && walk->item->key_len > walk->prefix_len &&
	       memcmp(blx__item_key(walk->item), walk->seek, walk->prefix_len) == 0;
}

static size_t first_component(const uint8_t *name, size_t len)
{
	const uint8_t *end = len > 0 ? memchr(name, BLX__KEY_SEPARATOR, len) : NULL;

	return end != NULL ? (size_t)(end - name) : len;
}

static void walk_begin(
	struct walk *walk, const struct source *source, const struct blx__list_spec *spec)
{
	static const uint8_t behind = BEHIND_SUBTREE;
	static const uint8_t separator = BLX__KEY_SEPARATOR;

	PRE(spec->key_len <= BLX__KEY_LEN_MAX);

	walk->source = source;
	walk->spec = spec;
	walk->prefix_len = 0;
	if (spec->key_len > 0) {
		memcpy(walk->seek, spec->key, spec->key_len);
		walk->seek[spec->key_len] = BLX__KEY_SEPARATOR;
		walk->prefix_len = spec->key_len + 1;
	}
	if (spec->after_len == 0) {
		walk_seek(walk, NULL, 0, NULL);
		if (spec->key_len == 0 && walk->item != NULL && walk->item->key_len == 0) {
			/* skip the root, which has no name */
			walk_to(walk, blx__cursor_next(&walk->cursor));
		}
	} else if ((spec->flags & BLX__LIST_TREE) != 0) {
		walk_seek(walk, spec->after, spec->after_len, &separator);
	} else {
		walk_seek(
			walk, spec->after, first_component(spec->after, spec->after_len), &behind);
	}
}

static void entry_of_item(const struct blx__list_spec *spec, const struct blx__item *item,
	struct blx__list_entry *entry)
{
	entry->has_value = true;
	entry->create_revision = item->create_revision;
	entry->mod_revision = item->mod_revision;
	entry->version = item->version;
	if ((spec->flags & BLX__LIST_NO_VALUES) == 0) {
		entry->value = blx__item_value(item);
		entry->value_len = blx__item_value_len(item);
	}
}

/* Returns whether the item is below the key. Everything is below the root, whose key is empty. */
static bool is_below(const struct blx__item *item, const uint8_t *key, size_t key_len)
{
	return item->key_len > key_len &&
	       (key_len == 0 || (blx__item_key(item)[key_len] == BLX__KEY_SEPARATOR &&
					memcmp(blx__item_key(item), key, key_len) == 0));
}

/* Returns the current entry and moves to the next one. Keys below a child are skipped with
 * one search instead of one by one. */
static void walk_take(struct walk *walk, struct blx__list_entry *ret_entry)
{
	static const uint8_t behind = BEHIND_SUBTREE;
	const struct blx__item *item = walk->item;
	const uint8_t *name = blx__item_key(item) + walk->prefix_len;
	size_t rest = item->key_len - walk->prefix_len;
	struct blx__list_entry entry = {.name = name, .name_len = rest};

	PRE(item->key_len > walk->prefix_len);

	if ((walk->spec->flags & BLX__LIST_TREE) != 0) {
		entry_of_item(walk->spec, item, &entry);
		walk_to(walk, blx__cursor_next(&walk->cursor));
		*ret_entry = entry;
		return;
	}
	entry.name_len = first_component(name, rest);
	if (entry.name_len == rest) {
		entry_of_item(walk->spec, item, &entry);
		walk_to(walk, blx__cursor_next(&walk->cursor));
		/* The keys below a key follow it directly. */
		entry.has_children = walk->item != NULL &&
				     is_below(walk->item, blx__item_key(item), item->key_len);
	} else {
		entry.has_children = true;
	}
	if (entry.has_children) {
		walk_seek(walk, entry.name, entry.name_len, &behind);
	}
	*ret_entry = entry;
}

static bool page_has_room(
	const struct blx__list_page *page, const struct blx__list_spec *spec, size_t bytes)
{
	if (spec->limit != 0 && page->count >= spec->limit) {
		return false;
	}
	if (page->entries_max != 0 && page->count >= page->entries_max) {
		return false;
	}
	return page->bytes_max == 0 || page->count == 0 || bytes < page->bytes_max;
}

/* Returns the entry of a named key. */
static struct blx__list_entry entry_of_key(const struct source *source,
	const struct blx__list_spec *spec, const uint8_t *key, size_t key_len)
{
	struct blx__list_entry entry = {.name = key, .name_len = key_len};
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, source->tree, key, key_len);

	item = skip_foreign(source, &cursor, item, key, key_len);
	if (item != NULL && item->key_len == key_len &&
		(key_len == 0 || memcmp(blx__item_key(item), key, key_len) == 0)) {
		entry_of_item(spec, item, &entry);
		item = skip_foreign(source, &cursor, blx__cursor_next(&cursor), key, key_len);
	}
	entry.has_children = item != NULL && is_below(item, key, key_len);
	return entry;
}

static int fill_keys(const struct source *source, const struct blx__list_spec *spec,
	struct blx__list_page *page, struct blx__buf *buf)
{
	struct blx__reader keys = blx__reader_of(spec->keys, spec->keys_len);
	size_t begin = buf->len;

	while (blx__reader_left(&keys) > 0 && page_has_room(page, spec, buf->len - begin)) {
		size_t key_len;
		const uint8_t *key = blx__get_bytes(&keys, BLX__KEY_LEN_MAX, &key_len);
		struct blx__list_entry entry;

		INVARIANT(blx__reader_ok(&keys)); /* blx__list_spec_get() has checked them */

		if (page->pass != NULL &&
			!blx__pass_allows(page->pass, BLX__RIGHT_READ, key, key_len)) {
			return BLX_EPERM;
		}
		entry = entry_of_key(source, spec, key, key_len);
		blx__list_entry_put(buf, &entry);
		page->count++;
		if (!blx__buf_ok(buf)) {
			return BLX_ENOMEM;
		}
	}
	page->more = blx__reader_left(&keys) > 0;
	return 0;
}

/* Returns whether the reader may see the whole directory, so that no entry must be checked. */
static bool may_see_all(const struct blx__pass *pass, const struct blx__list_spec *spec)
{
	return pass == NULL || blx__pass_allows_below(pass, BLX__RIGHT_LIST | BLX__RIGHT_READ,
				       spec->key, spec->key_len);
}

/* Returns whether the reader may see the entry, whose name is the end of a key in the walk. */
static bool may_see(
	const struct blx__pass *pass, const struct walk *walk, const struct blx__list_entry *entry)
{
	unsigned rights = BLX__RIGHT_LIST | (entry->value != NULL ? BLX__RIGHT_READ : 0);
	struct blx__key key = {.len = walk->prefix_len + entry->name_len};

	memcpy(key.bytes, walk->seek, walk->prefix_len);
	memcpy(key.bytes + walk->prefix_len, entry->name, entry->name_len);
	return blx__pass_allows(pass, rights, key.bytes, key.len);
}

/* Returns whether the reader may see one of the remaining entries, or too many are hidden to know.
 * Ends the walk. */
static bool sees_more(const struct blx__pass *pass, struct walk *walk, unsigned hidden)
{
	while (walk_inside(walk)) {
		struct blx__list_entry entry;

		walk_take(walk, &entry);
		if (may_see(pass, walk, &entry) || ++hidden > BLX__LIST_HIDDEN_MAX) {
			return true;
		}
	}
	return false;
}

static int fill_dir(const struct source *source, const struct blx__list_spec *spec,
	struct blx__list_page *page, struct blx__buf *buf)
{
	size_t begin = buf->len;
	bool all = may_see_all(page->pass, spec);
	unsigned hidden = 0;
	struct walk walk;

	walk_begin(&walk, source, spec);
	while (walk_inside(&walk) && page_has_room(page, spec, buf->len - begin)) {
		struct blx__list_entry entry;

		walk_take(&walk, &entry);
		if (!all && !may_see(page->pass, &walk, &entry)) {
			if (++hidden > BLX__LIST_HIDDEN_MAX) {
				return BLX_EPERM;
			}
			continue;
		}
		blx__list_entry_put(buf, &entry);
		page->count++;
		if (!blx__buf_ok(buf)) {
			return BLX_ENOMEM;
		}
	}
	page->more = all ? walk_inside(&walk) : sees_more(page->pass, &walk, hidden);
	if (page->more) {
		POST(page->count > 0); /* or a reader would repeat the request for ever */
	}
	return 0;
}

int blx__list_fill(const struct blx__image *image, const struct blx__list_spec *spec,
	struct blx__list_page *page, struct blx__buf *buf)
{
	struct source source = {.tree = blx__image_tree(image), .group = page->group};
	const struct blx__tree *ledger = blx__image_ledger(image);
	struct blx__holdings holdings;

	page->count = 0;
	page->revision = blx__image_meta(image)->revision;
	if (page->group != BLX__SYSTEM_GROUP || blx__tree_count(ledger) > 0) {
		blx__ledger_holdings(ledger, &holdings);
		if ((spec->flags & BLX__LIST_PART) != 0) {
			source.holdings = &holdings;
		} else if (!holds_all(&holdings, page->group, spec)) {
			return BLX__EMOVED;
		} else if ((spec->flags & BLX__LIST_KEYS) == 0) {
			page->revision = blx__holdings_revision(
				&holdings, spec->key, spec->key_len, page->revision);
		}
	}
	return (spec->flags & BLX__LIST_KEYS) != 0 ? fill_keys(&source, spec, page, buf)
						   : fill_dir(&source, spec, page, buf);
}

/* ---- pages ---------------------------------------------------------------- */

void blx__lists_init(struct blx__lists *lists, struct blx__group *group)
{
	memset(lists, 0, sizeof *lists);
	lists->group = group;
}

static void cursor_release(struct blx__lists *lists, size_t i)
{
	PRE(i < BLX__LIST_CURSORS_MAX);

	blx__release_image(lists->group, lists->cursors[i].image);
	lists->cursors[i].image = NULL;
	lists->cursors[i].id = 0;
}

void blx__lists_finish(struct blx__lists *lists)
{
	size_t i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		cursor_release(lists, i);
	}
}

void blx__lists_tick(struct blx__lists *lists)
{
	uint64_t now = blx__group_now_ns(lists->group);
	size_t i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		if (lists->cursors[i].id != 0 &&
			now - lists->cursors[i].used_ns > BLX__LIST_CURSOR_MS * BLX__NS_PER_MS) {
			cursor_release(lists, i);
		}
	}
}

static size_t cursor_find(const struct blx__lists *lists, uint64_t id)
{
	size_t i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		if (lists->cursors[i].id == id) {
			break;
		}
	}
	return i;
}

static unsigned cursors_of(const struct blx__lists *lists, uint64_t subject)
{
	unsigned count = 0;
	size_t i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		count += lists->cursors[i].id != 0 && lists->cursors[i].subject == subject;
	}
	return count;
}

/* Returns the least recently used cursor of the subject; NULL: of all subjects. */
static size_t cursor_oldest(const struct blx__lists *lists, const uint64_t *subject)
{
	size_t oldest = BLX__LIST_CURSORS_MAX;
	size_t i;

	for (i = 0; i < BLX__LIST_CURSORS_MAX; i++) {
		if (lists->cursors[i].id != 0 &&
			(subject == NULL || lists->cursors[i].subject == *subject) &&
			(oldest == BLX__LIST_CURSORS_MAX ||
				lists->cursors[i].used_ns < lists->cursors[oldest].used_ns)) {
			oldest = i;
		}
	}
	POST(oldest < BLX__LIST_CURSORS_MAX); /* the caller has checked that there is one */
	return oldest;
}

/* Returns a free slot. Otherwise evicts the least recently used cursor: one of the reader itself,
 * if it has many. BLX__LIST_CURSORS_MAX: all are in use. */
static size_t cursor_place(struct blx__lists *lists, const struct blx__subject *reader)
{
	uint64_t now = blx__group_now_ns(lists->group);
	uint64_t subject = blx__subject_number(reader);
	bool has_many = !reader->is_admin && cursors_of(lists, subject) >= BLX__LIST_CURSORS_OF_ONE;
	size_t i = cursor_find(lists, 0);

	if (i < BLX__LIST_CURSORS_MAX && !has_many) {
		return i;
	}
	i = cursor_oldest(lists, has_many ? &subject : NULL);
	if (!reader->is_admin &&
		now - lists->cursors[i].used_ns < BLX__LIST_CURSOR_STEAL_MS * BLX__NS_PER_MS) {
		return BLX__LIST_CURSORS_MAX;
	}
	cursor_release(lists, i);
	return i;
}

/* Keeps the image for the client's next page and returns the cursor's id. 0: no slot is free.
 * Takes the reference only on success. */
static uint64_t cursor_keep(
	struct blx__lists *lists, const struct blx__subject *reader, struct blx__image *image)
{
	struct blx__env *env = blx__group_env(lists->group);
	size_t i = cursor_place(lists, reader);

	if (i == BLX__LIST_CURSORS_MAX) {
		return 0;
	}
	INVARIANT(lists->cursors[i].image == NULL);
	lists->cursors[i].id =
		blx__list_cursor_of(blx__random_u64(env), blx__group_number(lists->group));
	lists->cursors[i].subject = blx__subject_number(reader);
	lists->cursors[i].image = image;
	lists->cursors[i].used_ns = blx__mono_ns(env);
	return lists->cursors[i].id;
}

/* The body has a head at head_at, which is replaced. So the entries behind it need no copy. */
static void answer_page(struct blx__request *request, struct blx__buf *body, size_t head_at,
	const struct blx__list_head *head)
{
	struct blx__response response = {.code = 0};
	size_t len = body->len;

	if (blx__buf_ok(body)) {
		body->len = head_at;
		blx__list_head_put(body, head); /* all heads have the same length */
		body->len = len;
	}
	if (!blx__buf_ok(body)) {
		blx__request_fail(request, BLX_ENOMEM, "list: out of memory");
	} else {
		response.body = body->data;
		response.body_len = body->len;
		blx__request_finish(request, &response);
	}
}

void blx__list_refuse(struct blx__request *request, int code)
{
	if (code == BLX_EBUSY) {
		blx__request_fail(request, code,
			"list: too many long lists are being read: at most %u at this member, and "
			"%u for each user; try again",
			(unsigned)BLX__LIST_CURSORS_MAX, (unsigned)BLX__LIST_CURSORS_OF_ONE);
	} else if (code == BLX_EPERM) {
		blx__request_fail(request, code,
			"list: the access rules hide these paths, or too many of them; name a "
			"directory or keys that you may read");
	} else if (code == BLX_ESESSION) {
		blx__request_fail(request, code,
			"list: the remaining pages were discarded, because the reader paused for "
			"too long; list again");
	} else if (code == BLX__EMOVED) {
		blx__request_fail(request, code, "list: the keys have moved");
	} else {
		blx__request_fail(request, code, "list: %s", blx_strerror(code));
	}
}

static struct blx__list_page page_of(
	const struct blx__lists *lists, const struct blx__list_spec *spec)
{
	unsigned shares = spec->parts == 0           ? 1
			  : spec->parts < SHARES_MAX ? spec->parts
						     : SHARES_MAX;

	return (struct blx__list_page){.bytes_max = BLX__LIST_PAGE_BYTES / shares,
		.entries_max = BLX__LIST_PAGE_ENTRIES / shares,
		.group = blx__group_number(lists->group)};
}

/* Answers with a page. For the first page (cursor 0) takes the reference to the image, and
 * creates a cursor if more pages follow. */
static void list_page(struct blx__lists *lists, struct blx__request *request,
	const struct blx__list_spec *spec, struct blx__image *image)
{
	struct blx__permit rows;
	struct blx__list_page page = page_of(lists, spec);
	struct blx__list_head head = {
		.age_ms = blx__group_age_ms(lists->group), .cursor = spec->cursor};
	struct blx__buf body;
	size_t head_at;
	bool goes_on;
	int rv;

	blx__buf_init(&body);
	if ((spec->flags & BLX__LIST_PART) != 0) {
		blx__claim_put(&body, spec->cursor == 0 ? blx__image_ledger(image) : NULL);
	}
	head_at = body.len;
	blx__list_head_put(&body, &head);
	blx__permit_begin(
		blx__group_machine(blx__group_system(lists->group)), &request->subject, &rows);
	page.pass = &rows.pass;
	rv = blx__list_fill(image, spec, &page, &body);
	blx__permit_end(&rows);
	head.revision = page.revision;
	head.more = page.more;
	head.count = page.count;
	goes_on = page.more && (spec->limit == 0 || page.count < spec->limit);
	if (spec->cursor == 0 && rv == 0 && goes_on) {
		head.cursor = cursor_keep(lists, &request->subject, image);
		rv = head.cursor == 0 ? BLX_EBUSY : 0;
	}
	if (spec->cursor == 0 && head.cursor == 0) {
		blx__image_unref(image);
	}
	if (spec->cursor != 0 && !goes_on) {
		cursor_release(lists, cursor_find(lists, spec->cursor));
		head.cursor = 0;
	}
	if (rv != 0) {
		blx__list_refuse(request, rv);
	} else {
		answer_page(request, &body, head_at, &head);
	}
	blx__buf_finish(&body);
}

void blx__lists_answer(struct blx__lists *lists, struct blx__request *request)
{
	struct blx__list_spec spec;
	struct blx__image *image;
	size_t i;

	if (blx__list_spec_get(request->body, request->body_len, &spec) != 0 ||
		((spec.flags & BLX__LIST_PART) != 0 && !blx__request_is_direct(request))) {
		blx__request_fail(request, BLX_EPROTO, "list: the request is malformed");
		return;
	}
	if (spec.cursor == 0) {
		image = blx__machine_pin(blx__group_machine(lists->group));
		if (image == NULL) {
			blx__request_fail(request, BLX_ENOMEM, "list: out of memory");
			return;
		}
		list_page(lists, request, &spec, image);
		return;
	}
	i = cursor_find(lists, spec.cursor);
	if (i == BLX__LIST_CURSORS_MAX) {
		blx__list_refuse(request, BLX_ESESSION);
		return;
	}
	lists->cursors[i].used_ns = blx__group_now_ns(lists->group);
	list_page(lists, request, &spec, lists->cursors[i].image);
}
