/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/effort.h"

#include "core/base/assert.h"
#include "store/kv/txn_impl.h"

/* Nanoseconds, measured by applying each kind alone and rounded up. */
#define RECORD_BYTE 14 /* a record is checked field by field */
#define ASKED_BYTE  40 /* of fields asked for: parsed twice */
#define JSON_BYTE   4  /* of values that guards on fields read */
#define GET_BYTE    1  /* copied into the result and from there into the response */
#define CHILD       20
#define REMOVAL     200

static bool has_json(uint8_t kind)
{
	return kind == BLX__TXN_IF_FIELDS;
}

static bool is_read(uint8_t kind)
{
	return has_json(kind) || blx__txn_counts_children(kind) || kind == BLX__TXN_GET ||
	       kind == BLX__TXN_DELETE_TREE;
}

void blx__effort_add_line(struct blx__effort *effort, const struct blx__txn_line *line)
{
	size_t asked = line->keep_len + (has_json(line->kind) ? line->value_len : 0);

	PRE(line->value_len <= BLX_VALUE_LEN_MAX); /* or value_max would be cut off */

	effort->ns += blx__effort_line_ns(line) + asked * ASKED_BYTE;
	effort->reads = effort->reads || is_read(line->kind);
	effort->lines++;
	if (line->kind != BLX__TXN_PUT && line->kind != BLX__TXN_PUT_WHILE) {
		return;
	}
	effort->puts++;
	if (line->value_len > effort->value_max) {
		effort->value_max = (uint32_t)line->value_len;
	}
	if (blx__key_is_system(line->key, line->key_len)) {
		effort->ns += line->value_len * RECORD_BYTE;
	}
}

/* ---- reads ------------------------------------------------------------------------ */

static uint64_t min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns the maximum length of the value at the key when the transaction is applied. */
static uint64_t value_len_at(const struct blx__txn_line *line, const struct blx__tree *tree,
	const struct blx__effort *ahead)
{
	const struct blx__item *item = blx__tree_get(tree, line->key, line->key_len);
	uint64_t len = item != NULL ? item->value_len : 0;

	return len > ahead->value_max ? len : ahead->value_max;
}

static uint64_t read_of(const struct blx__txn_line *line, const struct blx__tree *tree,
	const struct blx__effort *ahead)
{
	uint64_t below;

	if (has_json(line->kind)) {
		return min(value_len_at(line, tree, ahead), BLX_TXN_FIELDS_VALUE_MAX) * JSON_BYTE;
	}
	if (line->kind == BLX__TXN_GET) {
		return value_len_at(line, tree, ahead) * GET_BYTE;
	}
	below = blx__tree_count_at(tree, line->key, line->key_len) + ahead->puts;
	return line->kind == BLX__TXN_DELETE_TREE ? min(below, BLX_TXN_REMOVED_MAX) * REMOVAL
						  : min(below, line->revision + 1) * CHILD;
}

static uint64_t section_reads(const struct blx__txn_reader *txn,
	const struct blx__txn_section *section, const struct blx__tree *tree,
	const struct blx__effort *ahead)
{
	struct blx__reader reader = blx__reader_of(txn->data, txn->len);
	uint64_t ns = 0;
	uint32_t i;

	PRE(section->at <= txn->len);

	reader.at = section->at;
	for (i = 0; i < section->count; i++) {
		struct blx__txn_line line;

		if (blx__txn_line_get(&reader, &line) == 0 && is_read(line.kind)) {
			ns += read_of(&line, tree, ahead);
		}
	}
	return ns;
}

uint64_t blx__effort_of_reads(
	const void *txn, size_t len, const struct blx__tree *tree, const struct blx__effort *ahead)
{
	struct blx__txn_reader parts;

	if (blx__txn_read(txn, len, false, &parts, NULL) != 0) {
		return 0;
	}
	return section_reads(&parts, &parts.guards, tree, ahead) +
	       section_reads(&parts, &parts.ops, tree, ahead) +
	       section_reads(&parts, &parts.else_ops, tree, ahead);
}
