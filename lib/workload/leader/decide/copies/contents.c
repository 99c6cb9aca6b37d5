/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/contents.h"

#include "core/base/assert.h"
#include "store/kv/keep.h"
#include "store/record/input/delivery.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- reading -------------------------------------------------------------------- */

static bool has_source(const struct blx__contents *contents, const char *source)
{
	for (size_t i = 0; i < contents->count; i++) {
		if (strcmp(contents->list[i].source, source) == 0) {
			return true;
		}
	}
	return false;
}

static void add_sources(struct blx__contents *contents, const struct blx__tree *tree,
	enum blx__input_kind kind, const char *dict)
{
	BLX__DICT_FOREACH (name, dict) {
		const char *source = blx__dict_value(name);

		if (has_source(contents, source)) {
			continue;
		}
		INVARIANT(contents->count < sizeof contents->list / sizeof contents->list[0]);
		contents->list[contents->count++] = (struct blx__content){.kind = kind,
			.source = source,
			.current = blx__source_item(tree, kind, source),
			.kept = blx__kept_item(tree, &contents->id, kind, source)};
	}
}

/* Where nothing is kept, as after an upgrade, only the copies know what the version has. */
static void ask_copies(const struct blx__copies *copies, int role, struct blx__contents *contents)
{
	const struct blx__service *template = &copies->templates[role];
	int64_t digest = blx__sources_digest(
		copies->scene->tree, &contents->id, template->secrets, template->files);

	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__scene_service *copy = copies->list[i].service;

		if (copy->copy_digest == contents->id.digest && copies->list[i].is_ready &&
			copy->inputs_digest != 0) {
			contents->is_confirmed |= copy->inputs_digest == digest;
			contents->is_contradicted |= copy->inputs_digest != digest;
		}
	}
}

void blx__contents_gather(
	const struct blx__copies *copies, int role, struct blx__contents *ret_contents)
{
	const struct blx__service *template = &copies->templates[role];
	bool is_whole = true;

	memset(ret_contents, 0, sizeof *ret_contents);
	if (copies->versions[role] == NULL) {
		return;
	}
	ret_contents->id = blx__kept_id_of(template);
	INVARIANT(ret_contents->id.digest == copies->versions[role]->digest);
	add_sources(ret_contents, copies->scene->tree, BLX__INPUT_SECRET, template->secrets);
	add_sources(ret_contents, copies->scene->tree, BLX__INPUT_FILE, template->files);
	for (size_t i = 0; i < ret_contents->count; i++) {
		is_whole = is_whole && ret_contents->list[i].kept != NULL;
	}
	if (!is_whole) {
		ask_copies(copies, role, ret_contents);
	}
	for (size_t i = 0; i < ret_contents->count; i++) {
		struct blx__content *content = &ret_contents->list[i];

		if (content->current != NULL && content->kept != NULL) {
			content->is_outdated =
				!blx__kept_is_same(content->kind, content->current, content->kept);
		} else if (content->current != NULL) {
			content->is_outdated = ret_contents->is_contradicted;
		}
	}
}

/* ---- writing -------------------------------------------------------------------- */

static void add_line(struct blx__hand *hand, struct blx__txn *txn, uint8_t kind,
	const struct blx__key *key, uint64_t revision)
{
	struct blx__txn_line line = {
		.kind = kind, .key = key->bytes, .key_len = key->len, .revision = revision};

	blx__hand_note(hand, blx__txn_add(txn, &line));
}

/* Begins a step that depends on the deployment's record as it was read. */
static void begin_step(
	struct blx__hand *hand, const struct blx__copies *copies, struct blx__key *ret_deployment)
{
	int rv = blx__key_child(
		"a deployment", BLX__DEPLOYMENTS_DIR, copies->name, ret_deployment, NULL);

	INVARIANT(rv == 0); /* the record was read from there */
	blx__hand_begin_bare(hand, copies->scene);
	add_line(hand, &hand->txn, BLX__TXN_IF_REVISION, ret_deployment, copies->entry->revision);
}

/* The store itself removes the value with its deployment, and a kept secret also with the secret.
 * The guard on the source lets no secret for a previous key follow a rotation. */
static void keep_content(struct blx__copies *copies, const struct blx__kept_id *id,
	const struct blx__content *content)
{
	struct blx__key deployment;
	struct blx__key source;
	struct blx__key key;
	struct blx__txn conditions;
	struct blx__txn_line put = {.kind = BLX__TXN_PUT_WHILE, .key = key.bytes};
	struct blx__hand hand;
	struct blx__buf keep;

	PRE(content->kept == NULL); /* a kept content never changes */

	if (!blx__source_key(content->kind, content->source, &source) ||
		!blx__kept_key(id, &source, &key)) {
		return;
	}
	begin_step(&hand, copies, &deployment);
	add_line(&hand, &hand.txn, BLX__TXN_IF_REVISION, &source, content->current->mod_revision);
	add_line(&hand, &hand.txn, BLX__TXN_IF_ABSENT, &key, 0);
	blx__txn_init(&conditions);
	add_line(&hand, &conditions, BLX__TXN_IF_EXISTS, &deployment, 0);
	if (content->kind == BLX__INPUT_SECRET) {
		add_line(&hand, &conditions, BLX__TXN_IF_EXISTS, &source, 0);
	}
	blx__buf_init(&keep);
	blx__keep_encode(&conditions, &keep);
	put.key_len = key.len;
	put.value = blx__item_value(content->current);
	put.value_len = content->current->value_len;
	put.keep = keep.data;
	put.keep_len = keep.len;
	blx__hand_note(&hand, blx__buf_ok(&keep) ? blx__txn_add(&hand.txn, &put) : BLX_ENOMEM);
	blx__hand_end(&hand, copies->moves, NULL);
	blx__buf_finish(&keep);
	blx__txn_finish(&conditions);
}

/* Each source needs a transaction of its own: a file may be as large as all records of one. */
void blx__contents_keep(struct blx__copies *copies, const struct blx__contents *contents)
{
	size_t len = 0;

	PRE(blx__kept_is_allowed(copies->scene->tree));
	PRE(!contents->is_contradicted); /* a version keeps only what its ready copies have */

	for (size_t i = 0; i < contents->count; i++) {
		const struct blx__content *content = &contents->list[i];
		const struct blx__item *item =
			content->kept != NULL ? content->kept : content->current;

		len += item != NULL ? item->value_len : 0;
	}
	if (len > BLX__DELIVERY_SOURCES_BYTES_MAX) {
		return; /* no copy can start with them */
	}
	for (size_t i = 0; i < contents->count && !blx__moves_full(copies->moves); i++) {
		if (contents->list[i].kept == NULL && contents->list[i].current != NULL) {
			keep_content(copies, &contents->id, &contents->list[i]);
		}
	}
}

static void drop_dir(struct blx__copies *copies, const struct blx__key *dir)
{
	struct blx__key deployment;
	struct blx__hand hand;

	begin_step(&hand, copies, &deployment);
	add_line(&hand, &hand.txn, BLX__TXN_DELETE_TREE, dir, 0);
	blx__hand_end(&hand, copies->moves, NULL);
}

void blx__contents_drop(struct blx__copies *copies, const struct blx__kept_id *id)
{
	struct blx__key dir;

	if (blx__kept_key(id, NULL, &dir)) {
		drop_dir(copies, &dir);
	}
}

static bool is_needed(const struct blx__copies *copies, const uint8_t *name, size_t len)
{
	char text[sizeof "9007199254740992"];
	int64_t digest;

	(void)snprintf(text, sizeof text, "%.*s", (int)len, (const char *)name);
	digest = strtoll(text, NULL, 10);
	for (size_t i = 0; i < copies->record.versions_count; i++) {
		if (copies->record.versions[i].digest == digest) {
			return true;
		}
	}
	for (size_t i = 0; i < copies->count; i++) {
		if (copies->list[i].service->copy_digest == digest) {
			return true;
		}
	}
	return false;
}

/* Sets *dir to the child of its first len bytes that has the item. */
static void take_child(const struct blx__item *item, size_t len, struct blx__key *dir)
{
	const uint8_t *key = blx__item_key(item);
	const uint8_t *end = memchr(key + len, BLX__KEY_SEPARATOR, item->key_len - len);

	dir->len = end != NULL ? (size_t)(end - key) : item->key_len;
	memcpy(dir->bytes, key, dir->len);
}

void blx__contents_drop_unneeded(struct blx__copies *copies)
{
	const struct blx__item *item;
	struct blx__cursor cursor;
	struct blx__key dir;
	size_t len;

	if (blx__key_child("a deployment", BLX__KEPT_DIR, copies->name, &dir, NULL) != 0) {
		return;
	}
	dir.bytes[dir.len] = BLX__KEY_SEPARATOR;
	len = dir.len + 1;
	item = blx__cursor_seek(&cursor, copies->scene->tree, dir.bytes, len);
	while (blx__item_begins(item, dir.bytes, len) && !blx__moves_full(copies->moves)) {
		take_child(item, len, &dir);
		if (!is_needed(copies, dir.bytes + len, dir.len - len)) {
			drop_dir(copies, &dir);
		}
		while (item != NULL && blx__key_is_within(blx__item_key(item), item->key_len,
					       dir.bytes, dir.len)) {
			item = blx__cursor_next(&cursor);
		}
	}
}
