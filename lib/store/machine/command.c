/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of an entry:
 *
 *	u8 format, u64 origin, u64 incarnation, u64 token, u64 time_ms, u32 count, extension,
 *	count times (u32 length, command), zeros up to a multiple of 8
 *
 * and of a command: u8 kind, u64 session, and if that is not 0 u64 born_ms,
 * u64 seq, u64 acked; then an extension and the body.
 */
#include "store/machine/command.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/time.h"
#include "core/base/table.h"
#include "store/record/table/label.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/command_read.h"
#include "store/machine/shard/ledger_command.h"
#include "store/machine/shard/shard_rule.h"
#include "store/machine/view_record.h"
#include "store/record/cluster/acl.h"
#include "store/record/rule/check.h"
#include "store/record/deployment/deployment.h"
#include "store/record/job/job.h"
#include "store/record/input/secret.h"
#include "store/record/cluster/settings.h"
#include "store/record/cluster/zone.h"
#include "store/record/rule/together.h"
#include "store/kv/json.h"
#include "store/kv/path.h"

#include <inttypes.h>
#include <stdio.h>

#define COUNT_OFFSET 33
#define ALIGNMENT    8

void blx__command_id(uint64_t session, uint64_t seq, char ret_id[BLX_REQUEST_SIZE])
{
	ret_id[0] = '\0';
	if (session != 0) {
		(void)snprintf(ret_id, BLX_REQUEST_SIZE, "%016" PRIx64 "-%" PRIu64, session, seq);
	}
}

void blx__command_encode(const struct blx__command *command, struct blx__buf *buf)
{
	const uint64_t numbers[] = {command->session_born_ms, command->seq, command->acked};
	uint8_t *at = blx__buf_prepare(buf, BLX__COMMAND_HEAD_GUESS + command->body_len);

	if (at == NULL) {
		return;
	}
	*at++ = command->kind;
	at = mempcpy(at, &command->session, sizeof command->session);
	if (command->session != 0) {
		at = mempcpy(at, numbers, sizeof numbers);
	}
	blx__buf_commit(buf, at);
	blx__ext_put(buf, BLX__FORMAT_COMMAND, &command->ext);
	blx__buf_append(buf, command->body, command->body_len);
}

static void encode_bare(uint8_t kind, const struct blx__txn *txn, struct blx__buf *buf)
{
	struct blx__command none = {.kind = kind};

	blx__command_encode(&none, buf);
	blx__txn_encode(txn, buf);
}

void blx__command_of_txn(const struct blx__txn *txn, struct blx__buf *buf)
{
	encode_bare(BLX__COMMAND_TXN, txn, buf);
}

void blx__command_of_own(const struct blx__txn *txn, struct blx__buf *buf)
{
	encode_bare(BLX__COMMAND_OWN, txn, buf);
}

int blx__command_decode(const void *data, size_t len, struct blx__command *ret_command)
{
	return blx__command_decode_inline(data, len, ret_command);
}

/* Tenants, locks and elections have the values of their users, which are not parsed. */
static bool is_record_path(const char *path)
{
	static const char *const opaque[] = {"/:tenants/", "/:locks/", "/:elections/"};
	size_t i;

	for (i = 0; i < sizeof opaque / sizeof opaque[0]; i++) {
		if (strncmp(path, opaque[i], strlen(opaque[i])) == 0) {
			return false;
		}
	}
	return strncmp(path, "/:", 2) == 0;
}

/* Members parse records on stacks of the host, which may be small. This is checked
 * before a command is logged, and never when it is applied. */
static int check_depth(const struct blx__txn_line *put, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	if (!blx__json_is_too_deep(put->value, put->value_len)) {
		return 0;
	}
	(void)blx__path_format(put->key, put->key_len, path);
	if (!is_record_path(path)) {
		return 0;
	}
	return blx__error_set(error, BLX_EINVAL,
		"%.100s: a record may be nested at most %d levels deep",
		blx__key_label(put->key, put->key_len, path), BLX__JSON_TREE_DEPTH_MAX);
}

/* Refuses invalid values for the records that members act on. */
static int check_put(const struct blx__txn_line *put, blx_error *error)
{
	static blx__put_check *const checks[] = {check_depth, blx__setting_put_check,
		blx__zone_put_check, blx__lease_put_check, blx__view_put_check,
		blx__record_put_check, blx__secret_put_check, blx__deployment_put_check,
		blx__job_put_check, blx__acl_put_check, blx__shard_rule_put_check};
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && i < sizeof checks / sizeof checks[0]; i++) {
		rv = checks[i](put, error);
	}
	return rv;
}

uint64_t blx__command_digest(const struct blx__command *command)
{
	return command->digest != 0 ? command->digest
				    : blx__table_hash(command->body, command->body_len);
}

struct blx__command blx__command_within(
	const struct blx__command *outer, const struct blx__ledger_command *ledger)
{
	struct blx__command command = *outer;

	PRE(blx__ledger_verb_has_txn(ledger->verb));

	command.kind = outer->session != 0 ? BLX__COMMAND_TXN : BLX__COMMAND_OWN;
	command.body = ledger->txn.data;
	command.body_len = ledger->txn.len;
	command.digest = ledger->digest;
	return command;
}

/* Decodes the command, and that of the ledger in it. Sets the effort of the latter alone. */
static inline int unwrap(const void *data, size_t len, struct blx__command_first *first)
{
	struct blx__ledger_command ledger;
	int rv = blx__command_decode(data, len, &first->command);

	first->verb = -1;
	first->effort = (struct blx__effort){0};
	if (rv != 0 || first->command.kind != BLX__COMMAND_LEDGER) {
		return rv;
	}
	rv = blx__ledger_command_get(first->command.body, first->command.body_len, &ledger);
	if (rv != 0) {
		return rv;
	}
	first->verb = ledger.verb;
	first->effort.ns = blx__ledger_command_ns(&ledger);
	if (!blx__ledger_verb_has_txn(ledger.verb)) {
		return 0;
	}
	first->command = blx__command_within(&first->command, &ledger);
	return 0;
}

/* Sets *ret_system if the command has operations on the system's own keys. */
static inline int check(const void *data, size_t len, struct blx__command_first *first,
	bool *ret_system, blx_error *error)
{
	const struct blx__command *command = &first->command;
	int rv = unwrap(data, len, first);
	uint64_t ledger_ns = first->effort.ns;

	*ret_system = false;
	if (rv != 0) {
		return blx__error_set(error, rv, "write: the command %s",
			rv == BLX_EVERSION ? "needs a newer version: upgrade this member"
					   : "is malformed");
	}
	if (command->kind == BLX__COMMAND_LEDGER) {
		return 0;
	}
	rv = blx__txn_check_ops(
		command->body, command->body_len, ret_system, &first->effort, error);
	first->effort.ns += ledger_ns;
	if (rv != 0 || !*ret_system) {
		return rv; /* the usual case: no need to check each line again */
	}
	return blx__txn_check_puts(command->body, command->body_len, check_put, error);
}

int blx__command_check(const void *data, size_t len, blx_error *error)
{
	struct blx__command_first first;
	bool system;

	return check(data, len, &first, &system, error);
}

__attribute__((flatten)) int blx__command_check_first(
	const void *data, size_t len, struct blx__command_first *first, blx_error *error)
{
	const struct blx__command *command = &first->command;
	int rv = check(data, len, first, &first->is_system, error);
	bool is_together = rv == 0 && first->is_system &&
			   blx__together_concerns(command->body, command->body_len);

	first->together = is_together ? command->body : NULL;
	first->together_len = is_together ? command->body_len : 0;
	return rv;
}

uint64_t blx__command_effort_of_reads(
	const void *data, size_t len, const struct blx__tree *tree, const struct blx__effort *ahead)
{
	struct blx__command_first first;

	return unwrap(data, len, &first) == 0 && first.command.kind != BLX__COMMAND_LEDGER
		       ? blx__effort_of_reads(
				 first.command.body, first.command.body_len, tree, ahead)
		       : 0;
}

bool blx__command_may_repeat(const void *data, size_t len)
{
	struct blx__command command;

	return blx__command_decode(data, len, &command) == 0 &&
	       (command.session != 0 || command.kind == BLX__COMMAND_LEDGER);
}

bool blx__command_is_own(const void *data, size_t len)
{
	struct blx__command command;

	return len > 0 && *(const uint8_t *)data != BLX__COMMAND_TXN &&
	       blx__command_decode(data, len, &command) == 0;
}

static int refuse_put(const struct blx__txn_line *put, blx_error *error)
{
	(void)put;
	(void)error;
	return BLX_ETOOBIG;
}

bool blx__command_frees(const void *data, size_t len)
{
	struct blx__command_first first;
	const struct blx__command *command = &first.command;

	if (unwrap(data, len, &first) != 0) {
		return false;
	}
	if (command->kind == BLX__COMMAND_LEDGER) {
		return blx__ledger_verb_frees((uint8_t)first.verb);
	}
	return blx__txn_check(command->body, command->body_len, NULL) == 0 &&
	       blx__txn_check_puts(command->body, command->body_len, refuse_put, NULL) == 0;
}

/* ---- entries ------------------------------------------------------------------- */

void blx__entry_begin(struct blx__buf *buf, const struct blx__entry_header *header)
{
	PRE(buf->len == 0);

	blx__put_u8(buf, BLX__ENTRY_FORMAT);
	blx__put_u64(buf, header->origin);
	blx__put_u64(buf, header->incarnation);
	blx__put_u64(buf, header->token);
	blx__put_u64(buf, (uint64_t)header->time_ms);
	blx__put_u32(buf, 0); /* count; blx__entry_add() increases it */
	blx__ext_put(buf, BLX__FORMAT_ENTRY, &header->ext);
}

void blx__entry_add(struct blx__buf *buf, const void *command, size_t len)
{
	uint8_t *at;

	PRE(len <= UINT32_MAX);

	at = blx__buf_prepare(buf, 4 + len);
	if (at == NULL) {
		return;
	}
	INVARIANT(buf->len >= COUNT_OFFSET + 4);
	blx__store_u32(buf->data + COUNT_OFFSET, blx__load_u32(buf->data + COUNT_OFFSET) + 1);
	blx__store_u32(at, (uint32_t)len);
	blx__buf_commit(buf, at + 4 + len);
	if (len > 0) {
		memcpy(at + 4, command, len);
	}
}

void blx__entry_end(struct blx__buf *buf)
{
	size_t over = buf->len % ALIGNMENT;

	if (over > 0) {
		(void)blx__buf_grow(buf, ALIGNMENT - over);
	}
	if (blx__buf_ok(buf)) {
		POST(buf->len % ALIGNMENT == 0);
	}
}

int blx__entry_read(const void *data, size_t len, struct blx__entry *ret_entry)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__entry entry = {.at = data};
	uint8_t format = blx__get_u8(&reader);
	int rv;

	entry.is_v1 = format == BLX__ENTRY_FORMAT_V1;
	if (blx__reader_ok(&reader) && format != BLX__ENTRY_FORMAT && !entry.is_v1) {
		return BLX_EVERSION;
	}
	entry.header.origin = blx__get_u64(&reader);
	entry.header.incarnation = blx__get_u64(&reader);
	entry.header.token = blx__get_u64(&reader);
	entry.header.time_ms = (int64_t)blx__get_u64(&reader);
	entry.header.count = blx__get_u32(&reader);
	if (entry.is_v1) {
		rv = blx__reader_ok(&reader) ? 0 : BLX_EPROTO;
	} else {
		rv = blx__ext_get(&reader, BLX__FORMAT_ENTRY, &entry.header.ext);
	}
	if (rv != 0) {
		return rv;
	}
	if (entry.header.time_ms < 0 || entry.header.time_ms > BLX__TIME_MAX_MS ||
		!blx__subjects_of(&entry.header.ext, entry.header.count, &entry.subjects)) {
		return BLX_EPROTO;
	}
	entry.at = (const uint8_t *)data + reader.at;
	entry.end = (const uint8_t *)data + len;
	entry.left = entry.header.count;
	*ret_entry = entry;
	return 0;
}

bool blx__entry_next(struct blx__entry *entry, const uint8_t **ret_command, size_t *ret_len)
{
	if (!blx__entry_next_bytes(entry, ret_command, ret_len)) {
		return false;
	}
	blx__subjects_next(&entry->subjects);
	return true;
}

int blx__entry_has(const void *data, size_t len, bool (*test)(const uint8_t *command, size_t len))
{
	struct blx__entry entry;
	const uint8_t *command;
	size_t command_len;

	if (blx__entry_read(data, len, &entry) != 0 || entry.is_v1) {
		return BLX_EPROTO;
	}
	while (blx__entry_next(&entry, &command, &command_len)) {
		if (test(command, command_len)) {
			return 1;
		}
	}
	return 0;
}

static bool may_grow(const uint8_t *command, size_t len)
{
	return !blx__command_frees(command, len);
}

bool blx__entry_frees(const void *data, size_t len)
{
	return blx__entry_has(data, len, may_grow) == 0;
}
