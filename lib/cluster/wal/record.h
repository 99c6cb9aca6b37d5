/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The format of the log. A segment is a header block followed by batches. A batch holds the
 * content of one write: a head and then records. It begins and ends at a multiple of 4096.
 * All numbers are little endian.
 *
 * Each record's checksum continues that of the record before: it is the crc32c of the
 * previous checksum, this head and this payload. The first record continues the header's
 * checksum. A record is therefore valid at exactly one place of one log. The old content of
 * a recycled segment cannot be taken for new content: its chain began with another header,
 * and its record numbers are lower.
 *
 * Batches never share a block. No block with acknowledged records is ever written again, so
 * a torn write damages nothing but itself, whatever the disk's unit of atomicity is.
 * Rewriting the last partial block would save space and was measured to be no faster.
 *
 * The head of a batch has the batch's number in the segment and a checksum of its own. Only
 * one write is under way at a time, so no head with a higher number can follow a torn batch.
 * If recovery finds such a head, the damaged part before it was whole once. The salt keeps
 * the data of an entry from looking like a head to that search.
 */
#ifndef BLX_WAL_RECORD_H
#define BLX_WAL_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__WAL_BLOCK  4096
#define BLX__WAL_FORMAT 1

enum blx__wal_type {
	BLX__WAL_BATCH = 1,      /* head of a batch */
	BLX__WAL_CHECKPOINT = 2, /* a group's state without its entries; at the start of a
				  * segment */
	BLX__WAL_ENTRY = 3,
	BLX__WAL_TRUNCATE = 4,
	BLX__WAL_HARD_STATE = 5,
	BLX__WAL_SNAPSHOT = 6
};

/* u32 crc, u32 len, u64 lsn, u16 group, u8 type, zeros. The payload follows, padded with
 * zeros to a multiple of 8. The crc covers the padding too. */
#define BLX__WAL_RECORD_HEAD 24

/* Lengths of the payloads. If a payload ends with a variable part, the length before that
 * part. */
/* u32 size, number; u64 seq, salt; u32 records, own crc */
#define BLX__WAL_BATCH_LEN 32
/* u64 index, term; u8 type, zeros; u32 1 + index - commit, or 0 */
#define BLX__WAL_ENTRY_LEN      24
#define BLX__WAL_TRUNCATE_LEN   8  /* u64 index */
#define BLX__WAL_HARD_STATE_LEN 16 /* u64 term, vote */
#define BLX__WAL_SNAPSHOT_LEN   24 /* u64 index, term, keep_from */
/* u64 term, vote, first, next, has snapshot, its index, its term */
#define BLX__WAL_CHECKPOINT_LEN 56

#define BLX__WAL_BATCH_HEAD     (BLX__WAL_RECORD_HEAD + BLX__WAL_BATCH_LEN)

/* More than any request brings. A greater length is damage. */
#define BLX__WAL_LEN_MAX (UINT32_C(1) << 30)

static inline size_t blx__wal_round(size_t size)
{
	return (size + BLX__WAL_BLOCK - 1) / BLX__WAL_BLOCK * BLX__WAL_BLOCK;
}

/* Returns the size of a record with a payload of this length. */
static inline size_t blx__wal_record_size(size_t payload_len)
{
	return BLX__WAL_RECORD_HEAD + (payload_len + 7) / 8 * 8;
}

struct blx__wal_header {
	uint8_t cluster_id[16];
	uint64_t member_id;
	uint64_t seq;
	uint64_t first_lsn; /* of its first record */
	uint64_t salt;
	uint32_t prev_chain; /* checksum of the last record before this segment; 0 in the first
			      * segment */
};

/* Fills a block with the header. *ret_chain is the checksum at which its chain begins. */
void blx__wal_header_put(const struct blx__wal_header *header, uint8_t *block, uint32_t *ret_chain);

/* BLX_ECORRUPT: not a header. BLX_EVERSION: a header of an unknown format. */
int blx__wal_header_get(
	const uint8_t *block, struct blx__wal_header *ret_header, uint32_t *ret_chain);

struct blx__wal_batch_head {
	uint32_t size;    /* of the batch with its head; a multiple of the block */
	uint32_t number;  /* in the segment, from 0 */
	uint64_t seq;     /* the segment's */
	uint64_t salt;    /* the segment's */
	uint32_t records; /* number of records after the head */
	uint64_t lsn;     /* of the first record */
};

/* Encodes one batch into memory. The caller computes the size beforehand. */
struct blx__wal_encoder {
	uint8_t *data; /* borrowed */
	size_t cap;
	size_t len;
	uint32_t chain;
	uint64_t lsn; /* of the next record */
};

void blx__wal_put_batch(struct blx__wal_encoder *encoder, const struct blx__wal_batch_head *head);

struct blx__wal_part {
	const void *data; /* borrowed */
	size_t len;
};

/* Appends a record. Its payload is fixed followed by rest. */
void blx__wal_put_record(struct blx__wal_encoder *encoder, enum blx__wal_type type, unsigned group,
	struct blx__wal_part fixed, struct blx__wal_part rest);

/* Returns whether data begins with the head of a batch, judged by the head's own checksum
 * alone. len: bytes available. */
bool blx__wal_find_batch(const uint8_t *data, size_t len, struct blx__wal_batch_head *ret_head);

struct blx__wal_record {
	uint8_t type;
	uint16_t group;
	uint64_t lsn;
	const uint8_t *payload; /* borrowed from the decoder's data */
	size_t len;
};

/* Returns the number in the head of a record, unchecked. */
uint64_t blx__wal_record_lsn(const uint8_t *head);

/* Encodes the part of an entry's record that comes before its data. */
struct blx__wal_entry;
void blx__wal_entry_put(const struct blx__wal_entry *entry, uint8_t ret_fixed[BLX__WAL_ENTRY_LEN]);

/* Converts a record of an entry. The data is borrowed from it. False: it is malformed. */
bool blx__wal_entry_of(const struct blx__wal_record *record, struct blx__wal_entry *ret_entry);

/* The same for a record of a snapshot, and for one that removes the entries from an index on. */
struct blx__wal_snapshot;
bool blx__wal_snapshot_of(
	const struct blx__wal_record *record, struct blx__wal_snapshot *ret_snapshot);
bool blx__wal_truncation_of(const struct blx__wal_record *record, uint64_t *ret_index);

/* Decodes one batch. */
struct blx__wal_decoder {
	const uint8_t *data; /* borrowed */
	size_t len;          /* of the batch, once its head has been read */
	size_t at;
	uint32_t chain;
	uint64_t lsn;
};

/* Returns false if the next bytes are not the next record of the chain. */
bool blx__wal_get_record(struct blx__wal_decoder *decoder, struct blx__wal_record *ret_record);

/* Checks the whole batch that the chain leads to: its head, its records, and only zeros
 * after them. On success decoder stands at the first record and its len ends with the batch.
 * *ret_end is the decoder's state after the last record. */
bool blx__wal_check_batch(struct blx__wal_decoder *decoder, const struct blx__wal_header *header,
	struct blx__wal_batch_head *ret_head, struct blx__wal_decoder *ret_end);

bool blx__wal_is_zero(const uint8_t *data, size_t len);

#endif
