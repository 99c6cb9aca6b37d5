/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/scavenge.h"

#include "cluster/wal/mark.h"
#include "cluster/wal/record.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"

#include <string.h>

struct scan {
	const struct blx__files *files;
	const char *dir;
	struct blx__scavenged *log;
	uint64_t mark;
	uint64_t lsn;   /* of the next record; 0: not known yet */
	uint32_t chain; /* of the last intact record, or of the header */
	blx_error *error;

	/* The segment that is being read. */
	char *path; /* owned */
	struct blx__wal_mem mem;
	size_t size;
	struct blx__wal_header header; /* if it is damaged: seq, and the salt once it is known */
	bool has_salt;
};

static int no_memory(const struct scan *scan)
{
	return blx__error_set(scan->error, BLX_ENOMEM, "read the log %s: out of memory", scan->dir);
}

/* Returns the code if the user can mend the cause, and 0 if the file is lost. */
static int unless_lost(const struct scan *scan, const blx_error *why)
{
	if (why->code != BLX_EPERM && why->code != BLX_ENOMEM && why->code != BLX_EVERSION &&
		why->code != BLX_ECLUSTER) {
		return 0;
	}
	blx__error_copy(scan->error, why);
	return why->code;
}

/* ---- records ------------------------------------------------------------- */

/* Counts the records before this one that were not read. */
static void skip_to(struct scan *scan, uint64_t lsn)
{
	if (scan->lsn != 0 && lsn > scan->lsn) {
		scan->log->lost += lsn - scan->lsn;
	}
	scan->lsn = lsn > scan->lsn ? lsn : scan->lsn;
}

static int take_record(struct scan *scan, const struct blx__wal_record *record)
{
	int rv;

	skip_to(scan, record->lsn);
	rv = blx__scavenged_add(scan->log, record);
	if (rv == BLX_EVERSION) {
		return blx__error_set(scan->error, rv,
			"%s: has records of type %u and group %u, which this version does not "
			"know: "
			"upgrade this program",
			scan->path, record->type, record->group);
	}
	if (rv == 0) {
		scan->log->is_found = true;
		scan->lsn++;
	}
	return rv == BLX_ENOMEM ? no_memory(scan) : 0;
}

/* Reads the record at which the decoder stands, whose predecessor begins at `before` and is not
 * intact. Either the checksum that the predecessor stores is right, or the rest of it. */
static bool get_after_damage(
	struct blx__wal_decoder *at, size_t before, struct blx__wal_record *ret_record)
{
	struct blx__wal_decoder stored = *at;
	struct blx__wal_decoder computed = *at;

	stored.chain = blx__load_u32(at->data + before);
	if (blx__wal_get_record(&stored, ret_record)) {
		*at = stored;
		return true;
	}
	computed.chain = blx__crc32c(at->chain, at->data + before + 4, at->at - before - 4);
	if (blx__wal_get_record(&computed, ret_record)) {
		*at = computed;
		return true;
	}
	return false;
}

/* Finds the next intact record after the damaged one at which the decoder stands. A record begins
 * at a multiple of 8, and has a number of its batch. */
static bool find_record(
	struct blx__wal_decoder *at, uint64_t end_lsn, struct blx__wal_record *ret_record)
{
	struct blx__wal_decoder next = *at;
	size_t before = at->at;

	for (next.at += BLX__WAL_RECORD_HEAD; next.at + BLX__WAL_RECORD_HEAD <= next.len;
		next.at += 8) {
		next.lsn = blx__wal_record_lsn(next.data + next.at);
		if (next.lsn <= at->lsn || next.lsn >= end_lsn) {
			continue;
		}
		if (get_after_damage(&next, before, ret_record)) {
			*at = next;
			return true;
		}
		before = next.at;
	}
	return false;
}

static int take_batch(struct scan *scan, size_t offset, const struct blx__wal_batch_head *head)
{
	uint64_t end_lsn = head->lsn + head->records;
	struct blx__wal_decoder at = {.data = scan->mem.data,
		.len = head->size < scan->size - offset ? offset + head->size : scan->size,
		.at = offset + BLX__WAL_BATCH_HEAD,
		.chain = scan->chain,
		.lsn = head->lsn};
	struct blx__wal_record record;
	bool has = get_after_damage(&at, offset, &record);
	int rv = 0;

	if (!has) {
		at.chain = blx__load_u32(at.data + offset);
		has = find_record(&at, end_lsn, &record);
	}
	while (has) {
		scan->chain = at.chain;
		rv = record.type != BLX__WAL_BATCH ? take_record(scan, &record) : 0;
		has = rv == 0 && at.lsn < end_lsn &&
		      (blx__wal_get_record(&at, &record) || find_record(&at, end_lsn, &record));
	}
	skip_to(scan, end_lsn);
	return rv;
}

/* ---- batches ------------------------------------------------------------- */

/* Finds the next batch of this segment at or after *offset. */
static bool find_batch(
	const struct scan *scan, size_t *offset, struct blx__wal_batch_head *ret_head)
{
	for (; *offset < scan->size; *offset += BLX__WAL_BLOCK) {
		if (blx__wal_find_batch(scan->mem.data + *offset, scan->size - *offset, ret_head) &&
			ret_head->seq == scan->header.seq && ret_head->lsn >= scan->lsn &&
			ret_head->size > 0 && ret_head->size % BLX__WAL_BLOCK == 0 &&
			(!scan->has_salt || ret_head->salt == scan->header.salt)) {
			return true;
		}
	}
	return false;
}

/* Returns whether the batch is a write that a crash has cut off. It was never acknowledged. */
static bool is_torn(const struct scan *scan, size_t offset, const struct blx__wal_batch_head *head)
{
	struct blx__wal_decoder at = {.data = scan->mem.data,
		.len = scan->size,
		.at = offset,
		.chain = scan->chain,
		.lsn = head->lsn};
	struct blx__wal_batch_head other;
	struct blx__wal_decoder end;

	if (!scan->log->has_mark || head->lsn <= scan->mark || head->lsn != scan->lsn ||
		blx__wal_check_batch(&at, &scan->header, &other, &end)) {
		return false;
	}
	offset += head->size;
	return !find_batch(scan, &offset, &other);
}

static int take_batches(struct scan *scan)
{
	struct blx__wal_batch_head head;
	size_t offset = BLX__WAL_BLOCK;
	int rv = 0;

	while (rv == 0 && find_batch(scan, &offset, &head)) {
		scan->header.salt = head.salt;
		scan->has_salt = true;
		if (!is_torn(scan, offset, &head)) {
			rv = take_batch(scan, offset, &head);
		}
		offset += head.size;
	}
	return rv;
}

/* ---- segments ------------------------------------------------------------ */

/* A block that the disk cannot read becomes zeros. */
static void read_blocks(struct scan *scan, struct blx__file *file)
{
	const struct blx__files_ops *ops = scan->files->ops;
	size_t offset;
	size_t len = 0;

	if (ops->read(file, scan->mem.data, scan->size, 0, &len, NULL) == 0 && len == scan->size) {
		return;
	}
	for (offset = 0; offset < scan->size; offset += BLX__WAL_BLOCK) {
		uint8_t *block = scan->mem.data + offset;

		if (ops->read(file, block, BLX__WAL_BLOCK, offset, &len, NULL) != 0) {
			len = 0;
		}
		memset(block + len, 0, BLX__WAL_BLOCK - len);
	}
}

static int read_segment(struct scan *scan)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__file *file;
	uint64_t size = 0;
	int rv = 0;

	scan->size = 0;
	if (scan->files->ops->open(scan->files, scan->path, BLX__OPEN_READ, &file, &why) != 0) {
		return unless_lost(scan, &why);
	}
	if (scan->files->ops->size(file, &size, NULL) == 0 && size > 0) {
		scan->size = blx__wal_round((size_t)size);
		rv = blx__wal_mem_reserve(&scan->mem, scan->size) != 0 ? no_memory(scan) : 0;
	}
	if (rv == 0 && scan->size > 0) {
		read_blocks(scan, file);
	}
	scan->files->ops->close(file);
	return rv;
}

static int read_mark(struct scan *scan)
{
	struct blx__wal_mark mark = {.member_id = scan->log->member_id};
	blx_error why = BLX_ERROR_INIT;

	memcpy(mark.cluster_id, scan->log->cluster_id, sizeof mark.cluster_id);
	scan->log->has_mark = blx__wal_mark_read(&mark, scan->files, scan->dir, &why) == 0;
	scan->mark = scan->log->has_mark ? mark.lsn : 0;
	for (unsigned i = 0; scan->log->has_mark && i < BLX__GROUPS_MAX; i++) {
		scan->log->groups[i].commit_index = mark.commits[i].index;
		scan->log->groups[i].commit_term = mark.commits[i].term;
	}
	blx__wal_mark_finish(&mark);
	return why.code == BLX_ECLUSTER ? 0 : unless_lost(scan, &why);
}

static int take_header(struct scan *scan, uint64_t seq)
{
	struct blx__scavenged *log = scan->log;
	struct blx__wal_header header;
	uint32_t chain;
	int rv = scan->size > 0 ? blx__wal_header_get(scan->mem.data, &header, &chain)
				: BLX_ECORRUPT;

	scan->header = (struct blx__wal_header){.seq = seq};
	scan->has_salt = false;
	if (rv == BLX_EVERSION) {
		return blx__error_set(scan->error, rv,
			"%s: is of a format that this version cannot read: upgrade this program",
			scan->path);
	}
	if (rv != 0 || header.seq != seq) {
		return 0;
	}
	if (log->member_id == 0) {
		log->member_id = header.member_id;
		memcpy(log->cluster_id, header.cluster_id, sizeof log->cluster_id);
		rv = read_mark(scan);
	}
	if (header.member_id != log->member_id ||
		memcmp(header.cluster_id, log->cluster_id, sizeof log->cluster_id) != 0) {
		return blx__error_set(scan->error, BLX_ECLUSTER,
			"%s: belongs to another cluster or member than the rest of the directory; "
			"move the file away, or member.json if that is the wrong one",
			scan->path);
	}
	scan->header = header;
	scan->has_salt = true;
	scan->chain = chain;
	skip_to(scan, header.first_lsn);
	return rv;
}

static int take_segment(struct scan *scan, uint64_t seq)
{
	int rv;

	scan->path = blx__wal_segment_path(scan->dir, seq);
	rv = scan->path != NULL ? read_segment(scan) : no_memory(scan);
	rv = rv != 0 ? rv : take_header(scan, seq);
	rv = rv != 0 ? rv : take_batches(scan);
	blx__free(scan->path);
	scan->path = NULL;
	return rv;
}

/* ---- the directory ------------------------------------------------------- */

static void on_name(const char *name, void *data)
{
	uint64_t seq;

	if (blx__wal_segment_parse(name, &seq)) {
		blx__put_u64(data, seq);
	}
}

int blx__wal_scavenge(const struct blx__files *files, const char *dir, struct blx__scavenged *log,
	blx_error *error)
{
	struct scan scan = {.files = files, .dir = dir, .log = log, .error = error};
	blx_error why = BLX_ERROR_INIT;
	struct blx__buf seqs = {0};
	size_t at;
	int rv = files->ops->list(files, dir, on_name, &seqs, &why) != 0 ? unless_lost(&scan, &why)
									 : 0;

	rv = rv == 0 && !blx__buf_ok(&seqs) ? no_memory(&scan) : rv;
	rv = rv != 0 || log->member_id == 0 ? rv : read_mark(&scan);
	for (at = 0; rv == 0 && at < seqs.len; at += 8) {
		rv = take_segment(&scan, blx__load_u64(seqs.data + at));
	}
	skip_to(&scan, scan.mark + 1);
	blx__wal_mem_finish(&scan.mem);
	blx__buf_finish(&seqs);
	return rv;
}
