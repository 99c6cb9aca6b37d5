/* SPDX-License-Identifier: Apache-2.0 */
/* The decoders of command.h that each member runs for each command, inline for its loop over an
 * entry (parsed.c). command.c describes the bytes. */
#ifndef BLX_MACHINE_COMMAND_READ_H
#define BLX_MACHINE_COMMAND_READ_H

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "store/machine/command.h"

/* Like blx__txn_line_get(), this makes its result from single variables. */
static inline int blx__command_decode_inline(
	const void *data, size_t len, struct blx__command *ret_command)
{
	enum { SESSION_AT = 1, BORN_AT = 9, SEQ_AT = 17, ACKED_AT = 25, NUMBERS_END = 33 };
	const uint8_t *bytes = data;
	uint64_t session = len >= BORN_AT ? blx__load_u64(bytes + SESSION_AT) : 0;
	struct blx__reader reader = {
		.data = bytes, .len = len, .at = session != 0 ? NUMBERS_END : BORN_AT};
	uint64_t born_ms = 0;
	uint64_t seq = 0;
	uint64_t acked = 0;
	struct blx__ext ext;
	int rv = 0;

	if (len > 0 && (bytes[0] < BLX__COMMAND_TXN || bytes[0] > BLX__COMMAND_LEDGER)) {
		return BLX_EVERSION;
	}
	if (len > reader.at && bytes[reader.at] == 0) { /* the usual extension is empty */
		ext = (struct blx__ext){.data = bytes + ++reader.at};
	} else {
		rv = len > reader.at ? blx__ext_get(&reader, BLX__FORMAT_COMMAND, &ext)
				     : BLX_EPROTO;
	}
	if (rv != 0) {
		return rv;
	}
	if (session != 0) {
		born_ms = blx__load_u64(bytes + BORN_AT);
		seq = blx__load_u64(bytes + SEQ_AT);
		acked = blx__load_u64(bytes + ACKED_AT);
		if (born_ms > INT64_MAX || seq == 0 || seq == UINT64_MAX || acked > seq) {
			return BLX_EPROTO;
		}
	}
	*ret_command = (struct blx__command){.kind = bytes[0],
		.session = session,
		.session_born_ms = born_ms,
		.seq = seq,
		.acked = acked,
		.ext = {.data = ext.data, .len = ext.len},
		.body = bytes + reader.at,
		.body_len = blx__reader_left(&reader)};
	return 0;
}

/* Like blx__entry_next(), but leaves the subjects where they are. */
static inline bool blx__entry_next_bytes(
	struct blx__entry *entry, const uint8_t **ret_command, size_t *ret_len)
{
	size_t room = (size_t)(entry->end - entry->at);
	size_t len;

	INVARIANT(entry->at <= entry->end);

	if (entry->left == 0 || room < 4) {
		return false;
	}
	len = blx__load_u32(entry->at);
	if (len > room - 4) {
		entry->left = 0;
		return false;
	}
	*ret_command = entry->at + 4;
	*ret_len = len;
	entry->at += 4 + len;
	entry->left--;
	return true;
}

#endif
