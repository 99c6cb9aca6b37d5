/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "store/kv/keep.h"
#include "store/kv/txn_impl.h"

#include <string.h>

/* The state of applying a transaction. */
struct apply {
	struct blx__tree **tree;
	uint64_t revision;
	struct blx__txn_outcome *outcome;
	struct blx__buf *result;
	const struct blx__txn_changes *changes; /* NULL: changes are not reported, or no longer */
	bool is_v1;
};

static struct blx__reader section_reader(
	const struct blx__txn_reader *txn, const struct blx__txn_section *section)
{
	struct blx__reader reader = blx__reader_of(txn->data, txn->len);

	PRE(section->at <= txn->len);

	reader.at = section->at;
	return reader;
}

static struct blx__txn_line next_line(struct blx__reader *reader)
{
	struct blx__txn_line line;
	int rv = blx__txn_line_get(reader, &line);

	INVARIANT(rv == 0); /* the lines were checked */
	return line;
}

/* ---- operations ----------------------------------------------------------------------- */

static void result_head(struct blx__buf *result, const struct blx__txn_result_head *head)
{
	uint8_t *at = blx__buf_prepare(result, 1 + BLX__VARINT_LEN_MAX);

	if (at != NULL) {
		*at = head->succeeded;
		blx__buf_commit(result, blx__store_varint(at + 1, head->count));
	}
}

/* Begins the result of an operation. */
static inline void result_op(struct blx__buf *result, uint8_t kind, uint8_t existed)
{
	const uint8_t bytes[] = {kind, existed};

	blx__buf_append(result, bytes, sizeof bytes);
}

static inline void tell(struct apply *apply, struct blx__item *old_item, struct blx__item *new_item)
{
	PRE(old_item != NULL || new_item != NULL);
	if (old_item != NULL && new_item != NULL) { /* both are at one key */
		PRE(old_item->key_len == new_item->key_len);
	}

	if (apply->changes != NULL &&
		!apply->changes->cb(apply->changes->data, old_item, new_item)) {
		apply->changes = NULL;
	}
}

/* Returns the current item with a reference, if its change must be reported; otherwise NULL. */
static struct blx__item *hold_old(const struct apply *apply, struct blx__item *item)
{
	if (item == NULL || apply->changes == NULL) {
		return NULL;
	}
	blx__item_ref(item);
	return item;
}

static void drop_old(struct blx__item *item)
{
	if (item != NULL) {
		blx__item_unref(item);
	}
}

/* Creates the item to put. A plain put keeps the existing conditions. */
static struct blx__item *item_of(const struct blx__txn_line *op, const struct blx__item *old)
{
	struct blx__item_parts parts = {.key = op->key,
		.key_len = op->key_len,
		.value = op->value,
		.value_len = op->value_len};

	if (op->kind == BLX__TXN_PUT_WHILE && !blx__keep_is_none(op->keep, op->keep_len)) {
		parts.keep = op->keep;
		parts.keep_len = op->keep_len;
	} else if (op->kind == BLX__TXN_PUT && old != NULL) {
		parts.keep = blx__item_keep(old);
		parts.keep_len = old->keep_len;
	}
	return blx__item_create_of(&parts);
}

static int op_put(struct apply *apply, const struct blx__txn_line *op)
{
	struct blx__tree_slot slot;
	struct blx__item *old;
	struct blx__item *item;
	int rv = blx__tree_slot_find(apply->tree, op->key, op->key_len, &slot);

	if (rv != 0) {
		return rv;
	}
	old = slot.item;
	item = item_of(op, old);
	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->create_revision = apply->revision;
	item->mod_revision = apply->revision;
	item->version = 1;
	/* Not as "old ? old->version + 1 : 1": gcc 14.2 then reads old->version in any case. */
	if (old != NULL) {
		INVARIANT(old->mod_revision <= apply->revision);
		item->create_revision = old->create_revision;
		item->version = old->version + 1;
	}
	INVARIANT(item->create_revision <= item->mod_revision);
	INVARIANT(item->create_revision > 0); /* 0 means absent */
	blx__tree_slot_put(&slot, item);
	apply->outcome->changed = true;
	result_op(apply->result, op->kind, old != NULL);
	tell(apply, old, item);
	drop_old(old);
	return 0;
}

__attribute__((noinline)) static int op_delete(struct apply *apply, const struct blx__txn_line *op)
{
	struct blx__item *held = hold_old(apply, blx__tree_get(*apply->tree, op->key, op->key_len));
	bool found;
	int rv = blx__tree_delete(apply->tree, op->key, op->key_len, &found);

	if (rv == 0) {
		apply->outcome->changed = apply->outcome->changed || found;
		result_op(apply->result, op->kind, found);
	}
	if (rv == 0 && held != NULL) {
		INVARIANT(found);
		tell(apply, held, NULL);
	}
	drop_old(held);
	return rv;
}

static bool is_at_or_below(const struct blx__item *item, const struct blx__txn_line *op)
{
	if (op->key_len == 0) {
		return true;
	}
	return item->key_len >= op->key_len &&
	       memcmp(blx__item_key(item), op->key, op->key_len) == 0 &&
	       (item->key_len == op->key_len ||
		       blx__item_key(item)[op->key_len] == BLX__KEY_SEPARATOR);
}

/* Reports each item that was removed at the key and below it, in order of keys. before is
 * the tree before the removal. */
static void tell_tree(
	struct apply *apply, const struct blx__tree *before, const struct blx__txn_line *op)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, before, op->key, op->key_len);

	while (apply->changes != NULL && item != NULL && is_at_or_below(item, op)) {
		tell(apply, item, NULL);
		item = blx__cursor_next(&cursor);
	}
}

__attribute__((noinline)) static int op_delete_tree(
	struct apply *apply, const struct blx__txn_line *op)
{
	struct blx__tree *before = apply->changes != NULL ? blx__tree_ref(*apply->tree) : NULL;
	uint64_t count = 0;
	int rv = blx__tree_delete_tree(apply->tree, op->key, op->key_len, &count);

	if (rv == 0) {
		/* removal_fits() has counted; operations before this one may have added some */
		INVARIANT(apply->is_v1 || count <= BLX_TXN_REMOVED_MAX + BLX_TXN_OPS_MAX);
		apply->outcome->changed = apply->outcome->changed || count > 0;
		result_op(apply->result, op->kind, count > 0);
		blx__put_varint(apply->result, count);
	}
	if (rv == 0 && count > 0 && before != NULL) {
		tell_tree(apply, before, op);
	}
	blx__tree_unref(before);
	return rv;
}

__attribute__((noinline)) static int op_get(struct apply *apply, const struct blx__txn_line *op)
{
	const struct blx__item *item = blx__tree_get(*apply->tree, op->key, op->key_len);

	if (item == NULL) {
		result_op(apply->result, op->kind,
			blx__tree_has_below(*apply->tree, op->key, op->key_len) ? 2 : 0);
		return 0;
	}
	INVARIANT(item->mod_revision <= apply->revision);
	result_op(apply->result, op->kind, 1);
	blx__put_varint(apply->result, item->create_revision);
	blx__put_varint(apply->result, item->mod_revision);
	blx__put_varint(apply->result, item->version);
	blx__put_bytes(apply->result, blx__item_value(item), blx__item_value_len(item));
	return 0;
}

static int op_do(struct apply *apply, const struct blx__txn_line *op)
{
	switch (op->kind) {
	case BLX__TXN_PUT:
	case BLX__TXN_PUT_WHILE:
		return op_put(apply, op);
	case BLX__TXN_DELETE:
		return op_delete(apply, op);
	case BLX__TXN_DELETE_TREE:
		return op_delete_tree(apply, op);
	case BLX__TXN_GET:
		return op_get(apply, op);
	default:
		IMPOSSIBLE("an operation of no known kind");
	}
}

/* Does the next count operations of the reader. */
__attribute__((flatten, noinline)) static int ops_do(
	struct apply *apply, struct blx__reader reader, uint32_t count)
{
	int rv = 0;

	for (; rv == 0 && count > 0; count--) {
		struct blx__txn_line op = next_line(&reader);

		rv = op_do(apply, &op);
	}
	return rv;
}

/* Checks, before any change, that the result cannot exceed its limit. Assumes that each get
 * may return the longest value put before it in the same transaction. */
__attribute__((noinline)) static bool answer_fits(struct apply *apply,
	const struct blx__txn_reader *txn, const struct blx__txn_section *section)
{
	struct blx__reader reader = section_reader(txn, section);
	size_t put_max = 0;
	uint64_t sum = 0;
	uint32_t i;

	for (i = 0; i < section->count; i++) {
		struct blx__txn_line op = next_line(&reader);
		const struct blx__item *item;
		size_t len;

		if (op.kind != BLX__TXN_GET && op.value_len > put_max) {
			put_max = op.value_len;
		}
		if (op.kind == BLX__TXN_GET) {
			item = blx__tree_get(*apply->tree, op.key, op.key_len);
			len = item != NULL ? item->value_len : 0;
			sum += (len > put_max ? len : put_max) + BLX__TXN_LINE_OVERHEAD;
		}
	}
	return sum <= BLX_TXN_BYTES_MAX;
}

/* Limits the number of keys removed with their subtrees, because each is reported and freed. */
__attribute__((noinline)) static bool removal_fits(struct apply *apply,
	const struct blx__txn_reader *txn, const struct blx__txn_section *section)
{
	struct blx__reader reader = section_reader(txn, section);
	uint64_t sum = 0;
	uint32_t i;

	for (i = 0; i < section->count; i++) {
		struct blx__txn_line op = next_line(&reader);

		if (op.kind == BLX__TXN_DELETE_TREE) {
			sum += blx__tree_count_at(*apply->tree, op.key, op.key_len);
		}
	}
	return sum <= BLX_TXN_REMOVED_MAX;
}

static int too_big(struct apply *apply, const char *why)
{
	PRE(!apply->outcome->changed); /* a refused transaction changes nothing */

	apply->outcome->code = BLX_ETOOBIG;
	apply->outcome->why = why;
	return 0;
}

#define TEXT_OF(number)    TEXT_OF_IT(number)
#define TEXT_OF_IT(number) #number

static int branch_do(struct apply *apply, const struct blx__txn_reader *txn, bool succeeded)
{
	const struct blx__txn_section *section = succeeded ? &txn->ops : &txn->else_ops;
	uint32_t parsed = succeeded && section->count > 0 ? 1 : 0; /* txn->last_op */
	int rv = 0;

	PRE(!apply->outcome->changed); /* it may still be refused */
	if (!succeeded) {
		PRE(txn->has_else);
	}

	if (section->effort.reads && !answer_fits(apply, txn, section)) {
		return too_big(apply, "its gets return more than 4 MiB");
	}
	if (section->effort.reads && !apply->is_v1 && !removal_fits(apply, txn, section)) {
		return too_big(apply, "a transaction removes " TEXT_OF(
					      BLX_TXN_REMOVED_MAX) " keys of subtrees at most; "
								   "remove parts of them first");
	}
	result_head(apply->result,
		&(struct blx__txn_result_head){.succeeded = succeeded, .count = section->count});
	if (section->count > parsed) {
		rv = ops_do(apply, section_reader(txn, section), section->count - parsed);
	}
	if (rv == 0 && parsed > 0) {
		rv = op_do(apply, &txn->last_op);
	}
	return rv != 0 ? rv : blx__buf_ok(apply->result) ? 0 : BLX_ENOMEM;
}

/* Sets the code of the outcome if the transaction takes no branch. */
__attribute__((noinline)) static int branch_choose(
	struct apply *apply, const struct blx__txn_reader *txn, bool *ret_held)
{
	struct blx__reader reader = section_reader(txn, &txn->guards);
	struct blx__txn_verdict verdict;
	struct blx__meter meter;
	int rv;

	blx__meter_init(&meter, BLX_TXN_FIELDS_READ_MAX);
	meter.is_v1 = txn->is_v1;
	rv = blx__txn_guards_hold(*apply->tree, &reader, txn->guards.count, &meter, &verdict);
	if (rv != 0) {
		return rv;
	}
	if (verdict.too_much) {
		return too_big(apply, "its guards on fields read more than 256 KiB of values");
	}
	apply->outcome->conflict_revision = verdict.conflict_revision;
	if (!verdict.held && !txn->has_else) {
		apply->outcome->code = BLX_ECONFLICT;
	}
	*ret_held = verdict.held;
	return 0;
}

__attribute__((flatten)) int blx__txn_apply_read(const struct blx__txn_target *target,
	const struct blx__txn_reader *txn, struct blx__txn_outcome *ret_outcome,
	struct blx__buf *result)
{
	struct apply apply = {.tree = target->tree,
		.revision = target->revision,
		.outcome = ret_outcome,
		.result = result,
		.changes = target->changes,
		.is_v1 = txn->is_v1};
	bool held = true;
	int rv;

	PRE(target->revision > 0); /* 0 means absent */

	*ret_outcome = (struct blx__txn_outcome){0};
	rv = txn->guards.count > 0 ? branch_choose(&apply, txn, &held) : 0;
	return rv != 0 || ret_outcome->code != 0 ? rv : branch_do(&apply, txn, held);
}

int blx__txn_apply_to(const struct blx__txn_target *target, const void *data, size_t len,
	struct blx__txn_outcome *ret_outcome, struct blx__buf *result)
{
	struct blx__txn_reader txn;
	int rv = blx__txn_read(data, len, true, &txn, NULL);

	if (rv == 0) {
		return blx__txn_apply_read(target, &txn, ret_outcome, result);
	}
	*ret_outcome = (struct blx__txn_outcome){.code = rv};
	/* Lack of memory is no outcome, because other members apply the transaction. */
	return rv == BLX_ENOMEM ? rv : 0;
}

int blx__txn_apply(struct blx__tree **tree, const void *data, size_t len, uint64_t revision,
	struct blx__txn_outcome *ret_outcome, struct blx__buf *result)
{
	struct blx__txn_target target = {.tree = tree, .revision = revision};

	return blx__txn_apply_to(&target, data, len, ret_outcome, result);
}

/* ---- results -------------------------------------------------------------------------- */

int blx__txn_result_head_get(struct blx__reader *reader, struct blx__txn_result_head *ret_head)
{
	struct blx__txn_result_head head = {.succeeded = blx__get_bool(reader)};
	uint64_t count = blx__get_varint(reader);

	if (!blx__reader_ok(reader) || count > BLX_TXN_OPS_MAX) {
		return BLX_EPROTO;
	}
	head.count = (uint32_t)count;
	*ret_head = head;
	return 0;
}

int blx__txn_op_result_get(struct blx__reader *reader, struct blx__txn_op_result *ret_result)
{
	struct blx__txn_op_result result = {
		.kind = blx__get_u8(reader), .existed = blx__get_u8(reader)};

	if (result.kind == BLX__TXN_DELETE_TREE) {
		result.count = blx__get_varint(reader);
	} else if (result.kind == BLX__TXN_GET && result.existed == 1) {
		result.create_revision = blx__get_varint(reader);
		result.mod_revision = blx__get_varint(reader);
		result.version = blx__get_varint(reader);
		result.value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &result.value_len);
	}
	if (!blx__reader_ok(reader) || !blx__txn_is_op(result.kind)) {
		return BLX_EPROTO;
	}
	*ret_result = result;
	return 0;
}

void blx__txn_op_result_put(struct blx__buf *buf, const struct blx__txn_op_result *result)
{
	blx__put_u8(buf, result->kind);
	blx__put_u8(buf, result->existed);
	if (result->kind == BLX__TXN_DELETE_TREE) {
		blx__put_varint(buf, result->count);
	} else if (result->kind == BLX__TXN_GET && result->existed == 1) {
		blx__put_varint(buf, result->create_revision);
		blx__put_varint(buf, result->mod_revision);
		blx__put_varint(buf, result->version);
		blx__put_bytes(buf, result->value, result->value_len);
	}
}
