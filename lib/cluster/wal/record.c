/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/record.h"

#include "cluster/wal/wal.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/error.h"

#include <string.h>

/* Offsets in the header block. The rest is zero. */
enum header_at {
	AT_MAGIC = 0,
	AT_FORMAT = 8,
	AT_BLOCK = 12,
	AT_CLUSTER = 16,
	AT_MEMBER = 32,
	AT_SEQ = 40,
	AT_FIRST_LSN = 48,
	AT_SALT = 56,
	AT_PREV_CHAIN = 64,
	AT_CRC = BLX__WAL_BLOCK - 4
};

static const char magic[8] = {'B', 'L', 'X', 'W', 'A', 'L', '\r', '\n'};

bool blx__wal_is_zero(const uint8_t *data, size_t len)
{
	return len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0);
}

void blx__wal_header_put(const struct blx__wal_header *header, uint8_t *block, uint32_t *ret_chain)
{
	uint32_t crc;

	memset(block, 0, BLX__WAL_BLOCK);
	memcpy(block + AT_MAGIC, magic, sizeof magic);
	blx__store_u32(block + AT_FORMAT, BLX__WAL_FORMAT);
	blx__store_u32(block + AT_BLOCK, BLX__WAL_BLOCK);
	memcpy(block + AT_CLUSTER, header->cluster_id, sizeof header->cluster_id);
	blx__store_u64(block + AT_MEMBER, header->member_id);
	blx__store_u64(block + AT_SEQ, header->seq);
	blx__store_u64(block + AT_FIRST_LSN, header->first_lsn);
	blx__store_u64(block + AT_SALT, header->salt);
	blx__store_u32(block + AT_PREV_CHAIN, header->prev_chain);
	crc = blx__crc32c(0, block, AT_CRC);
	blx__store_u32(block + AT_CRC, crc);
	*ret_chain = crc;
}

int blx__wal_header_get(
	const uint8_t *block, struct blx__wal_header *ret_header, uint32_t *ret_chain)
{
	uint32_t crc = blx__crc32c(0, block, AT_CRC);

	if (memcmp(block + AT_MAGIC, magic, sizeof magic) != 0 ||
		blx__load_u32(block + AT_CRC) != crc) {
		return BLX_ECORRUPT;
	}
	if (blx__load_u32(block + AT_FORMAT) != BLX__WAL_FORMAT ||
		blx__load_u32(block + AT_BLOCK) != BLX__WAL_BLOCK) {
		return BLX_EVERSION;
	}
	memcpy(ret_header->cluster_id, block + AT_CLUSTER, sizeof ret_header->cluster_id);
	ret_header->member_id = blx__load_u64(block + AT_MEMBER);
	ret_header->seq = blx__load_u64(block + AT_SEQ);
	ret_header->first_lsn = blx__load_u64(block + AT_FIRST_LSN);
	ret_header->salt = blx__load_u64(block + AT_SALT);
	ret_header->prev_chain = blx__load_u32(block + AT_PREV_CHAIN);
	*ret_chain = crc;
	return 0;
}

/* Writes the head of the next record and the zeros after its payload. The caller fills in
 * the start of the payload before seal_record(). */
static uint8_t *open_record(struct blx__wal_encoder *encoder, enum blx__wal_type type,
	unsigned group, size_t payload_len)
{
	uint8_t *at = encoder->data + encoder->len;
	size_t size = blx__wal_record_size(payload_len);

	PRE(payload_len <= BLX__WAL_LEN_MAX);
	PRE(size <= encoder->cap - encoder->len);

	memset(at, 0, BLX__WAL_RECORD_HEAD);
	blx__store_u32(at + 4, (uint32_t)payload_len);
	blx__store_u64(at + 8, encoder->lsn);
	blx__store_u16(at + 16, (uint16_t)group);
	at[18] = (uint8_t)type;
	memset(at + BLX__WAL_RECORD_HEAD + payload_len, 0,
		size - BLX__WAL_RECORD_HEAD - payload_len);
	return at;
}

/* Appends rest to the filled bytes of the payload, and stores the checksum. */
static void seal_record(
	struct blx__wal_encoder *encoder, uint8_t *at, size_t filled, struct blx__wal_part rest)
{
	size_t size = blx__wal_record_size(filled + rest.len);
	size_t rest_at = BLX__WAL_RECORD_HEAD + filled;
	size_t padding_at = rest_at + rest.len;
	uint32_t crc = blx__crc32c(encoder->chain, at + 4, rest_at - 4);

	crc = blx__crc32c_copy(crc, at + rest_at, rest.data, rest.len);
	encoder->chain = blx__crc32c(crc, at + padding_at, size - padding_at);
	blx__store_u32(at, encoder->chain);
	encoder->len += size;
}

void blx__wal_put_batch(struct blx__wal_encoder *encoder, const struct blx__wal_batch_head *head)
{
	uint8_t *at = open_record(encoder, BLX__WAL_BATCH, 0, BLX__WAL_BATCH_LEN);
	uint8_t *payload = at + BLX__WAL_RECORD_HEAD;

	PRE(head->lsn == encoder->lsn);
	PRE(head->size > 0);
	PRE(head->size % BLX__WAL_BLOCK == 0);
	PRE(head->records > 0); /* recovery would take it for the end of the log */

	blx__store_u32(payload, head->size);
	blx__store_u32(payload + 4, head->number);
	blx__store_u64(payload + 8, head->seq);
	blx__store_u64(payload + 16, head->salt);
	blx__store_u32(payload + 24, head->records);
	blx__store_u32(payload + 28, blx__crc32c(0, at + 4, BLX__WAL_BATCH_HEAD - 8));
	seal_record(encoder, at, BLX__WAL_BATCH_LEN, (struct blx__wal_part){.len = 0});
}

void blx__wal_put_record(struct blx__wal_encoder *encoder, enum blx__wal_type type, unsigned group,
	struct blx__wal_part fixed, struct blx__wal_part rest)
{
	uint8_t *at;

	PRE(type != BLX__WAL_BATCH); /* a head has no number of its own */
	PRE(group <= UINT16_MAX);

	at = open_record(encoder, type, group, fixed.len + rest.len);

	memcpy(at + BLX__WAL_RECORD_HEAD, fixed.data, fixed.len);
	seal_record(encoder, at, fixed.len, rest);
	encoder->lsn++;
}

bool blx__wal_find_batch(const uint8_t *data, size_t len, struct blx__wal_batch_head *ret_head)
{
	const uint8_t *payload = data + BLX__WAL_RECORD_HEAD;

	if (len < BLX__WAL_BATCH_HEAD || data[18] != BLX__WAL_BATCH ||
		blx__load_u32(data + 4) != BLX__WAL_BATCH_LEN ||
		blx__load_u32(payload + 28) != blx__crc32c(0, data + 4, BLX__WAL_BATCH_HEAD - 8)) {
		return false;
	}
	*ret_head = (struct blx__wal_batch_head){.size = blx__load_u32(payload),
		.number = blx__load_u32(payload + 4),
		.seq = blx__load_u64(payload + 8),
		.salt = blx__load_u64(payload + 16),
		.records = blx__load_u32(payload + 24),
		.lsn = blx__load_u64(data + 8)};
	return true;
}

uint64_t blx__wal_record_lsn(const uint8_t *head)
{
	return blx__load_u64(head + 8);
}

void blx__wal_entry_put(const struct blx__wal_entry *entry, uint8_t ret_fixed[BLX__WAL_ENTRY_LEN])
{
	uint64_t behind = 1 + entry->index - entry->commit;

	PRE(entry->commit <= entry->index);

	blx__store_u64(ret_fixed, entry->index);
	blx__store_u64(ret_fixed + 8, entry->term);
	blx__store_u32(ret_fixed + 16, entry->type);
	blx__store_u32(
		ret_fixed + 20, entry->commit != 0 && behind <= UINT32_MAX ? (uint32_t)behind : 0);
}

bool blx__wal_entry_of(const struct blx__wal_record *record, struct blx__wal_entry *ret_entry)
{
	uint64_t index;
	uint32_t behind;

	if (record->len < BLX__WAL_ENTRY_LEN) {
		return false;
	}
	index = blx__load_u64(record->payload);
	behind = blx__load_u32(record->payload + 20);
	if (behind > index) {
		return false;
	}
	*ret_entry = (struct blx__wal_entry){.index = index,
		.commit = behind != 0 ? 1 + index - behind : 0,
		.term = blx__load_u64(record->payload + 8),
		.type = record->payload[16],
		.data = record->payload + BLX__WAL_ENTRY_LEN,
		.len = record->len - BLX__WAL_ENTRY_LEN};
	return true;
}

bool blx__wal_snapshot_of(
	const struct blx__wal_record *record, struct blx__wal_snapshot *ret_snapshot)
{
	if (record->len < BLX__WAL_SNAPSHOT_LEN) {
		return false;
	}
	*ret_snapshot = (struct blx__wal_snapshot){.index = blx__load_u64(record->payload),
		.term = blx__load_u64(record->payload + 8),
		.keep_from = blx__load_u64(record->payload + 16),
		.meta = record->payload + BLX__WAL_SNAPSHOT_LEN,
		.meta_len = record->len - BLX__WAL_SNAPSHOT_LEN};
	return true;
}

bool blx__wal_truncation_of(const struct blx__wal_record *record, uint64_t *ret_index)
{
	if (record->len != BLX__WAL_TRUNCATE_LEN) {
		return false;
	}
	*ret_index = blx__load_u64(record->payload);
	return true;
}

bool blx__wal_get_record(struct blx__wal_decoder *decoder, struct blx__wal_record *ret_record)
{
	const uint8_t *at = decoder->data + decoder->at;
	size_t left = decoder->len - decoder->at;
	struct blx__wal_record record;
	uint32_t crc;

	PRE(decoder->at <= decoder->len);

	if (left < BLX__WAL_RECORD_HEAD) {
		return false;
	}
	record.len = blx__load_u32(at + 4);
	if (record.len > BLX__WAL_LEN_MAX || blx__wal_record_size(record.len) > left) {
		return false;
	}
	crc = blx__crc32c(decoder->chain, at + 4, blx__wal_record_size(record.len) - 4);
	record.lsn = blx__wal_record_lsn(at);
	if (blx__load_u32(at) != crc || record.lsn != decoder->lsn) {
		return false;
	}
	record.group = blx__load_u16(at + 16);
	record.type = at[18];
	record.payload = at + BLX__WAL_RECORD_HEAD;
	decoder->at += blx__wal_record_size(record.len);
	decoder->chain = crc;
	decoder->lsn += record.type != BLX__WAL_BATCH;
	*ret_record = record;
	return true;
}

bool blx__wal_check_batch(struct blx__wal_decoder *decoder, const struct blx__wal_header *header,
	struct blx__wal_batch_head *ret_head, struct blx__wal_decoder *ret_end)
{
	struct blx__wal_decoder first = *decoder;
	struct blx__wal_decoder end;
	struct blx__wal_batch_head head;
	struct blx__wal_record record;
	uint32_t i;

	if (!blx__wal_get_record(&first, &record) || record.type != BLX__WAL_BATCH ||
		!blx__wal_find_batch(
			decoder->data + decoder->at, decoder->len - decoder->at, &head)) {
		return false;
	}
	if (head.seq != header->seq || head.salt != header->salt || head.records == 0 ||
		head.size % BLX__WAL_BLOCK != 0 || head.size < BLX__WAL_BLOCK ||
		head.size > decoder->len - decoder->at) {
		return false;
	}
	first.len = decoder->at + head.size;
	end = first;
	for (i = 0; i < head.records; i++) {
		if (!blx__wal_get_record(&end, &record) || record.type == BLX__WAL_BATCH) {
			return false;
		}
	}
	if (!blx__wal_is_zero(end.data + end.at, end.len - end.at)) {
		return false;
	}
	POST(end.lsn == first.lsn + head.records);
	*ret_head = head;
	*ret_end = end;
	*decoder = first;
	return true;
}
