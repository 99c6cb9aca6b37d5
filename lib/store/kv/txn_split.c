/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/txn_split.h"

#include "core/base/assert.h"
#include "core/base/groups.h"
#include "store/kv/txn_impl.h"

/* The lines of a transaction, one after the other, each with its group. */
struct lines {
	struct blx__reader reader;
	uint32_t left; /* in this section */
	const uint8_t *groups;
};

static void lines_enter(struct lines *lines, const struct blx__txn_reader *txn,
	const struct blx__txn_section *section)
{
	lines->reader = blx__reader_of(txn->data, txn->len);
	lines->reader.at = section->at;
	lines->left = section->count;
}

static bool lines_next(struct lines *lines, struct blx__txn_line *ret_line)
{
	int rv;

	if (lines->left == 0) {
		return false;
	}
	lines->left--;
	rv = blx__txn_line_get(&lines->reader, ret_line);
	INVARIANT(rv == 0); /* the lines were checked */
	return true;
}

static const struct blx__txn_section *branch_of(const struct blx__txn_reader *txn, int branch)
{
	return branch == BLX__THEN ? &txn->ops : &txn->else_ops;
}

static int encode_and_finish(int code, struct blx__txn *txn, struct blx__buf *buf)
{
	if (code == 0) {
		blx__txn_encode(txn, buf);
		code = blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
	}
	blx__txn_finish(txn);
	return code;
}

void blx__findings_put(struct blx__buf *buf, const struct blx__findings *findings)
{
	blx__put_bytes(buf, findings->guards.data, findings->guards.len);
	blx__put_bytes(buf, findings->results[BLX__THEN].data, findings->results[BLX__THEN].len);
	blx__put_bytes(buf, findings->results[BLX__ELSE].data, findings->results[BLX__ELSE].len);
}

struct blx__findings blx__findings_get(struct blx__reader *reader)
{
	struct blx__findings findings;
	int i;

	findings.guards.data = blx__get_bytes(reader, BLX_TXN_OPS_MAX, &findings.guards.len);
	for (i = BLX__THEN; i <= BLX__ELSE; i++) {
		findings.results[i].data =
			blx__get_bytes(reader, reader->len, &findings.results[i].len);
	}
	return findings;
}

/* ---- parts ---------------------------------------------------------------------- */

static int add_lines_of(struct lines *lines, unsigned group, struct blx__txn *txn)
{
	struct blx__txn_line line;
	int rv = 0;

	while (rv == 0 && lines_next(lines, &line)) {
		if (!blx__txn_is_group(line.kind) && *lines->groups++ == group) {
			rv = blx__txn_add(txn, &line);
		}
	}
	return rv;
}

int blx__txn_part(const struct blx__txn_split *split, unsigned group, struct blx__buf *buf)
{
	struct lines lines = {.groups = split->groups};
	struct blx__txn part;
	int rv;

	PRE(group != split->home);

	blx__txn_init(&part);
	lines_enter(&lines, split->txn, &split->txn->guards);
	rv = add_lines_of(&lines, group, &part);
	lines_enter(&lines, split->txn, &split->txn->ops);
	rv = rv != 0 ? rv : add_lines_of(&lines, group, &part);
	rv = rv != 0 ? rv : blx__txn_else(&part);
	lines_enter(&lines, split->txn, &split->txn->else_ops);
	rv = rv != 0 ? rv : add_lines_of(&lines, group, &part);
	return encode_and_finish(rv, &part, buf);
}

bool blx__txn_is_overtaken(const struct blx__txn_reader *txn, const struct blx__tree *tree)
{
	struct blx__txn_line line;
	struct lines lines = {0};
	int depth = 0;

	lines_enter(&lines, txn, &txn->guards);
	while (lines_next(&lines, &line)) {
		const struct blx__item *item = NULL;

		if (blx__txn_is_group(line.kind)) {
			depth += line.kind == BLX__TXN_END ? -1 : 1;
		} else if (depth == 0 && line.kind == BLX__TXN_IF_REVISION && line.revision != 0) {
			item = blx__tree_get(tree, line.key, line.key_len);
		}
		if (item != NULL && item->mod_revision > line.revision) {
			return true;
		}
	}
	return false;
}

int blx__txn_branch(const struct blx__txn_reader *part, int branch, struct blx__buf *buf)
{
	struct blx__txn_line line;
	struct blx__txn txn;
	struct lines lines;
	int rv = 0;

	blx__txn_init(&txn);
	lines_enter(&lines, part, branch_of(part, branch));
	while (rv == 0 && lines_next(&lines, &line)) {
		rv = blx__txn_add(&txn, &line);
	}
	return encode_and_finish(rv, &txn, buf);
}

int blx__txn_guards_each(
	const struct blx__tree *tree, const struct blx__txn_reader *part, struct blx__buf *buf)
{
	struct blx__txn_line line;
	struct blx__reader before;
	struct blx__meter meter;
	struct lines lines;

	blx__meter_init(&meter, BLX_TXN_FIELDS_READ_MAX);
	lines_enter(&lines, part, &part->guards);
	for (before = lines.reader; lines_next(&lines, &line); before = lines.reader) {
		struct blx__txn_verdict verdict;
		int rv;

		if (blx__txn_is_group(line.kind)) {
			return BLX_EPROTO;
		}
		rv = blx__txn_guards_hold(tree, &before, 1, &meter, &verdict);
		if (rv != 0 || verdict.too_much) {
			return rv != 0 ? rv : BLX_ETOOBIG;
		}
		blx__put_u8(buf, verdict.held);
	}
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

/* ---- the rest ------------------------------------------------------------------- */

struct rest {
	const struct blx__txn_split *split;
	const struct blx__findings *findings;
	struct lines lines;
	struct blx__txn txn;
	size_t at[BLX__GROUPS_MAX]; /* in the findings of each group */
	int code;                   /* the first error */
	bool has_failed;            /* a foreign guard has ruled out the first branch */
};

static void rest_add(struct rest *rest, const struct blx__txn_line *line)
{
	rest->code = rest->code != 0 ? rest->code : blx__txn_add(&rest->txn, line);
}

static void rest_add_kind(struct rest *rest, uint8_t kind)
{
	rest_add(rest, &(struct blx__txn_line){.kind = kind});
}

static bool next_holds(struct rest *rest, unsigned group)
{
	const struct blx__span *guards = &rest->findings[group].guards;

	if (rest->at[group] == guards->len) {
		rest->code = BLX_EPROTO;
		return false;
	}
	return guards->data[rest->at[group]++] != 0;
}

/* Copies the guards of a group up to its end. Leaves out foreign guards that do not decide it. If
 * one does, an empty group with the same result takes its place: "all" holds, and "any" does not.
 * So the rest is nested no deeper than the transaction. The transaction itself has no beginning and
 * no end. */
static void rest_add_guards(struct rest *rest, uint8_t kind, bool is_outermost)
{
	size_t len = rest->txn.guards.len;
	uint32_t count = rest->txn.guards_count;
	struct blx__txn_line line;
	bool is_decided = false;

	if (!is_outermost) {
		rest_add_kind(rest, kind);
	}
	while (lines_next(&rest->lines, &line) && line.kind != BLX__TXN_END) {
		unsigned group;

		if (blx__txn_is_group(line.kind)) {
			rest_add_guards(rest, line.kind, false);
			continue;
		}
		group = *rest->lines.groups++;
		if (group == rest->split->home) {
			rest_add(rest, &line);
		} else if (next_holds(rest, group) != (kind == BLX__TXN_ALL)) {
			is_decided = true;
		}
	}
	if (is_decided && rest->code == 0) {
		rest->has_failed = is_outermost;
		rest->txn.guards.len = len;
		rest->txn.guards_count = count;
		rest_add_kind(rest, kind == BLX__TXN_ANY ? BLX__TXN_ALL : BLX__TXN_ANY);
	}
	if (is_decided || !is_outermost) {
		rest_add_kind(rest, BLX__TXN_END);
	}
}

static uint64_t known(uint64_t revision)
{
	return revision == BLX__REVISION_PENDING ? 0 : revision;
}

/* Appends the next result of the group, after its position in the branch. */
static int add_foreign(
	struct rest *rest, unsigned group, int branch, uint32_t position, struct blx__buf *buf)
{
	const struct blx__span *results = &rest->findings[group].results[branch];
	struct blx__reader reader = blx__reader_of(results->data, results->len);
	struct blx__txn_result_head head;
	struct blx__txn_op_result result;

	reader.at = rest->at[group];
	if ((reader.at == 0 && blx__txn_result_head_get(&reader, &head) != 0) ||
		blx__txn_op_result_get(&reader, &result) != 0) {
		return BLX_EPROTO;
	}
	rest->at[group] = reader.at;
	result.create_revision = known(result.create_revision);
	result.mod_revision = known(result.mod_revision);
	blx__put_varint(buf, position);
	blx__txn_op_result_put(buf, &result);
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

/* Leaves out a branch that is ruled out. The empty group in the place of one guard is a line more,
 * which may be beyond the limit. */
static void rest_add_ops(struct rest *rest, int branch, struct blx__buf *foreign)
{
	struct blx__txn_line line;
	uint32_t position;

	memset(rest->at, 0, sizeof rest->at);
	lines_enter(&rest->lines, rest->split->txn, branch_of(rest->split->txn, branch));
	for (position = 0; rest->code == 0 && lines_next(&rest->lines, &line); position++) {
		unsigned group = *rest->lines.groups++;

		if (group != rest->split->home) {
			rest->code = add_foreign(rest, group, branch, position, foreign);
		} else if (branch == BLX__ELSE || !rest->has_failed) {
			rest_add(rest, &line);
		}
	}
}

int blx__txn_rest(const struct blx__txn_split *split, const struct blx__findings *findings,
	struct blx__buf *buf, struct blx__buf foreign[2])
{
	struct rest rest = {.split = split, .findings = findings, .lines.groups = split->groups};

	blx__txn_init(&rest.txn);
	lines_enter(&rest.lines, split->txn, &split->txn->guards);
	rest_add_guards(&rest, BLX__TXN_ALL, true);
	rest_add_ops(&rest, BLX__THEN, &foreign[BLX__THEN]);
	if (split->txn->has_else && rest.code == 0) {
		rest.code = blx__txn_else(&rest.txn);
		rest_add_ops(&rest, BLX__ELSE, &foreign[BLX__ELSE]);
	}
	return encode_and_finish(rest.code, &rest.txn, buf);
}

struct home_keys {
	const uint8_t *groups;
	unsigned home;
	struct blx__buf *buf;
};

static int put_home_key(void *data, const struct blx__txn_line *line)
{
	struct home_keys *keys = data;

	if (*keys->groups++ == keys->home) {
		blx__put_bytes(keys->buf, line->key, line->key_len);
	}
	return 0;
}

void blx__txn_home_keys(const struct blx__txn_split *split, struct blx__buf *buf)
{
	struct home_keys keys = {.groups = split->groups, .home = split->home, .buf = buf};

	(void)blx__txn_visit(split->txn, put_home_key, &keys);
}

/* ---- the result ----------------------------------------------------------------- */

static uint32_t count_foreign(struct blx__span foreign)
{
	struct blx__reader reader = blx__reader_of(foreign.data, foreign.len);
	struct blx__txn_op_result result;
	uint32_t count = 0;

	while (blx__reader_left(&reader) > 0 && count < BLX_TXN_OPS_MAX) {
		(void)blx__get_varint(&reader);
		if (blx__txn_op_result_get(&reader, &result) != 0) {
			break;
		}
		count++;
	}
	return count;
}

void blx__txn_results_join(
	struct blx__span own, const struct blx__span foreign[2], struct blx__buf *buf)
{
	struct blx__reader owns = blx__reader_of(own.data, own.len);
	struct blx__txn_result_head head;
	int rv = blx__txn_result_head_get(&owns, &head);
	struct blx__span other = foreign[rv == 0 && head.succeeded ? BLX__THEN : BLX__ELSE];
	struct blx__reader others = blx__reader_of(other.data, other.len);
	uint32_t others_left = count_foreign(other);
	uint64_t position;

	PRE(rv == 0);

	blx__put_u8(buf, head.succeeded);
	blx__put_varint(buf, head.count + others_left);
	for (position = 0; head.count + others_left > 0; position++) {
		struct blx__reader next = others;
		struct blx__txn_op_result result;

		if (others_left > 0 && (blx__get_varint(&next) <= position || head.count == 0)) {
			others = next;
			rv = blx__txn_op_result_get(&others, &result);
			others_left--;
		} else {
			rv = blx__txn_op_result_get(&owns, &result);
			head.count--;
		}
		INVARIANT(rv == 0); /* both were counted */
		blx__txn_op_result_put(buf, &result);
	}
}
