/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/writer.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <string.h>

/* Memory up to this size is kept from one batch to the next. */
#define MEM_KEPT ((size_t)5 * 1024 * 1024)

/* ---- requests ------------------------------------------------------------ */

static struct blx__wal_op *op_new(enum blx__wal_type type, unsigned group, size_t extra)
{
	struct blx__wal_op *op = blx__malloc(sizeof *op + extra);

	if (op != NULL) {
		*op = (struct blx__wal_op){.type = type, .group = group, .records = 1};
		blx__list_init(&op->link);
	}
	return op;
}

struct blx__wal_op *blx__wal_op_append(
	unsigned group, const struct blx__wal_entry *entries, size_t n)
{
	struct blx__wal_op *op = op_new(BLX__WAL_ENTRY, group, n * sizeof *entries);
	size_t i;

	if (op == NULL) {
		return NULL;
	}
	for (i = 0; i < n; i++) {
		op->size += blx__wal_record_size(BLX__WAL_ENTRY_LEN + entries[i].len);
		op->entries[i] = entries[i];
	}
	op->count = n;
	op->records = (uint32_t)n;
	return op;
}

struct blx__wal_op *blx__wal_op_truncate(unsigned group, uint64_t index)
{
	struct blx__wal_op *op = op_new(BLX__WAL_TRUNCATE, group, 0);

	if (op != NULL) {
		op->size = blx__wal_record_size(BLX__WAL_TRUNCATE_LEN);
		op->index = index;
	}
	return op;
}

struct blx__wal_op *blx__wal_op_hard_state(unsigned group, uint64_t term, uint64_t vote)
{
	struct blx__wal_op *op = op_new(BLX__WAL_HARD_STATE, group, 0);

	if (op != NULL) {
		op->size = blx__wal_record_size(BLX__WAL_HARD_STATE_LEN);
		op->term = term;
		op->vote = vote;
	}
	return op;
}

struct blx__wal_op *blx__wal_op_snapshot(unsigned group, const struct blx__wal_snapshot *snapshot)
{
	struct blx__wal_op *op;

	PRE(snapshot->keep_from <= snapshot->index + 1);

	op = op_new(BLX__WAL_SNAPSHOT, group, snapshot->meta_len);

	if (op != NULL) {
		op->size = blx__wal_record_size(BLX__WAL_SNAPSHOT_LEN + snapshot->meta_len);
		op->snapshot = *snapshot;
		if (snapshot->meta_len > 0) {
			memcpy(op->entries, snapshot->meta, snapshot->meta_len);
		}
		op->snapshot.meta = op->entries;
	}
	return op;
}

void blx__wal_batch_init(struct blx__wal_batch *batch)
{
	*batch = (struct blx__wal_batch){.error = BLX_ERROR_INIT};
	blx__list_init(&batch->ops);
}

void blx__wal_batch_add(struct blx__wal_batch *batch, struct blx__wal_op *op)
{
	PRE(op->records > 0);

	blx__list_push_back(&batch->ops, &op->link);
	batch->size += op->size;
	batch->records += op->records;
}

/* ---- records ------------------------------------------------------------- */

/* Notes the place of each entry in the op. The encoder's data goes to the writer's offset. */
static void put_entries(const struct blx__wal_writer *writer, struct blx__wal_encoder *encoder,
	struct blx__wal_op *op)
{
	size_t i;

	for (i = 0; i < op->count; i++) {
		struct blx__wal_entry *entry = &op->entries[i];
		uint8_t fixed[BLX__WAL_ENTRY_LEN];

		entry->place = (struct blx__wal_place){.seq = writer->current.seq,
			.offset = writer->offset + encoder->len,
			.chain = encoder->chain,
			.len = (uint32_t)entry->len};
		blx__wal_entry_put(entry, fixed);
		blx__wal_put_record(encoder, BLX__WAL_ENTRY, op->group,
			(struct blx__wal_part){fixed, sizeof fixed},
			(struct blx__wal_part){entry->data, entry->len});
	}
}

static void put_snapshot(struct blx__wal_encoder *encoder, const struct blx__wal_op *op)
{
	uint8_t fixed[BLX__WAL_SNAPSHOT_LEN];

	blx__store_u64(fixed, op->snapshot.index);
	blx__store_u64(fixed + 8, op->snapshot.term);
	blx__store_u64(fixed + 16, op->snapshot.keep_from);
	blx__wal_put_record(encoder, BLX__WAL_SNAPSHOT, op->group,
		(struct blx__wal_part){fixed, sizeof fixed},
		(struct blx__wal_part){op->snapshot.meta, op->snapshot.meta_len});
}

static void put_numbers(struct blx__wal_encoder *encoder, const struct blx__wal_op *op)
{
	uint8_t fixed[BLX__WAL_HARD_STATE_LEN];
	size_t len = BLX__WAL_TRUNCATE_LEN;

	if (op->type == BLX__WAL_TRUNCATE) {
		blx__store_u64(fixed, op->index);
	} else {
		blx__store_u64(fixed, op->term);
		blx__store_u64(fixed + 8, op->vote);
		len = BLX__WAL_HARD_STATE_LEN;
	}
	blx__wal_put_record(encoder, op->type, op->group, (struct blx__wal_part){fixed, len},
		(struct blx__wal_part){NULL, 0});
}

/* A vote that changes within its term, or a term that goes back, allows two leaders. */
static void check_hard_state(const struct blx__wal_group *group, const struct blx__wal_op *op)
{
	PRE(op->term >= group->term);
	if (op->term == group->term && group->vote != 0) {
		PRE(op->vote == group->vote);
	}
}

static void put_op(const struct blx__wal_writer *writer, struct blx__wal_encoder *encoder,
	struct blx__wal_op *op)
{
	switch (op->type) {
	case BLX__WAL_ENTRY:
		put_entries(writer, encoder, op);
		break;
	case BLX__WAL_SNAPSHOT:
		put_snapshot(encoder, op);
		break;
	case BLX__WAL_TRUNCATE:
	case BLX__WAL_HARD_STATE:
		put_numbers(encoder, op);
		break;
	default:
		IMPOSSIBLE("a request of no known type");
	}
}

static int apply_op(struct blx__wal_writer *writer, const struct blx__wal_op *op)
{
	struct blx__wal_group *group = blx__wal_writer_use(writer, op->group);
	int rv = 0;
	size_t i;

	switch (op->type) {
	case BLX__WAL_ENTRY:
		for (i = 0; i < op->count && rv == 0; i++) {
			rv = blx__wal_group_append(
				group, op->entries[i].index, writer->current.seq);
		}
		break;
	case BLX__WAL_TRUNCATE:
		blx__wal_group_truncate(group, op->index);
		break;
	case BLX__WAL_HARD_STATE:
		blx__wal_group_hard_state(group, op->term, op->vote);
		break;
	case BLX__WAL_SNAPSHOT:
		rv = blx__wal_group_snapshot(group, &op->snapshot);
		break;
	default:
		IMPOSSIBLE("a request of no known type");
	}
	return rv;
}

/* ---- batches ------------------------------------------------------------- */

/* A log that has only used the first group looks like one that has no others. */
static bool has_checkpoint(const struct blx__wal_writer *writer, unsigned number)
{
	const struct blx__wal_group *group = &writer->groups[number];

	return number == 0 || group->term != 0 || group->next != 1 || group->has_snapshot;
}

static unsigned checkpoints_count(const struct blx__wal_writer *writer)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < writer->groups_used; i++) {
		count += has_checkpoint(writer, i);
	}
	return count;
}

static size_t checkpoint_size(const struct blx__wal_writer *writer)
{
	size_t size = 0;
	unsigned i;

	for (i = 0; i < writer->groups_used; i++) {
		if (has_checkpoint(writer, i)) {
			size += blx__wal_group_checkpoint_size(&writer->groups[i]);
		}
	}
	return size;
}

size_t blx__wal_writer_need(const struct blx__wal_writer *writer, size_t size, bool begins)
{
	if (!begins) {
		return blx__wal_round(BLX__WAL_BATCH_HEAD + size);
	}
	return BLX__WAL_BLOCK +
	       blx__wal_round(BLX__WAL_BATCH_HEAD + checkpoint_size(writer) + size);
}

uint64_t blx__wal_writer_needed(const struct blx__wal_writer *writer)
{
	uint64_t needed = writer->current.seq;
	unsigned i;

	for (i = 0; i < writer->groups_used; i++) {
		uint64_t oldest = blx__wal_group_oldest(&writer->groups[i], needed);

		INVARIANT(oldest <= writer->current.seq);
		needed = oldest < needed ? oldest : needed;
	}
	return needed;
}

/* The header is written with the segment's first batch, in the same write. Until that write
 * is complete, the segment is not begun. */
static void begin_segment(struct blx__wal_writer *writer, struct blx__wal_segment *next)
{
	struct blx__wal_header header = {.member_id = writer->member_id,
		.seq = next->seq,
		.first_lsn = writer->lsn,
		.salt = blx__random_u64(writer->env),
		.prev_chain = writer->chain};

	PRE(next->file != NULL);
	INVARIANT(next->seq == writer->current.seq + 1);

	memcpy(header.cluster_id, writer->cluster_id, sizeof header.cluster_id);
	blx__wal_segment_close(&writer->current);
	writer->current = *next;
	next->file = NULL;
	writer->offset = 0;
	writer->number = 0;
	writer->salt = header.salt;
	blx__wal_header_put(&header, writer->mem.data, &writer->chain);
}

static size_t encode(
	struct blx__wal_writer *writer, const struct blx__wal_batch *batch, size_t size)
{
	size_t header = batch->next != NULL ? BLX__WAL_BLOCK : 0;
	struct blx__wal_encoder encoder = {.data = writer->mem.data,
		.cap = size,
		.len = header,
		.chain = writer->chain,
		.lsn = writer->lsn};
	struct blx__wal_batch_head head = {.size = (uint32_t)(size - header),
		.number = writer->number,
		.seq = writer->current.seq,
		.salt = writer->salt,
		.records = batch->records + (batch->next != NULL ? checkpoints_count(writer) : 0),
		.lsn = writer->lsn};
	struct blx__list *link;
	unsigned i;

	blx__wal_put_batch(&encoder, &head);
	for (i = 0; batch->next != NULL && i < writer->groups_used; i++) {
		if (has_checkpoint(writer, i)) {
			blx__wal_group_checkpoint_put(&writer->groups[i], i, &encoder);
		}
	}
	blx__list_foreach (link, &batch->ops) {
		struct blx__wal_op *op = blx__container_of(link, struct blx__wal_op, link);

		if (op->type == BLX__WAL_HARD_STATE) {
			check_hard_state(&writer->groups[op->group], op);
		}
		put_op(writer, &encoder, op);
	}
	memset(encoder.data + encoder.len, 0, size - encoder.len);
	POST(encoder.lsn - writer->lsn == head.records);
	writer->chain = encoder.chain;
	writer->lsn = encoder.lsn;
	return size;
}

static int apply_ops(struct blx__wal_writer *writer, const struct blx__wal_batch *batch)
{
	struct blx__list *link;
	int rv = 0;

	blx__list_foreach (link, &batch->ops) {
		rv = rv != 0 ? rv
			     : apply_op(writer, blx__container_of(link, struct blx__wal_op, link));
	}
	return rv;
}

/* Adds the remedy to the error, and the free space if the disk was full. */
static int write_failed(const struct blx__wal_writer *writer, int code, blx_error *error)
{
	char why[BLX_ERROR_MESSAGE_SIZE];
	uint64_t free_bytes = 0;

	(void)snprintf(why, sizeof why, "%.300s", error->message);
	if (code != BLX_ENOSPC || writer->env->files->ops->free_space(writer->env->files,
					  writer->dir, &free_bytes, NULL) != 0) {
		return blx__error_set(error, code,
			"write to the log: %s; the state of the disk is unknown: restart the "
			"member",
			why);
	}
	/* The blocks were reserved, so this file system does not honour reservations. */
	return blx__error_set(error, code,
		"write to the log: %s (%llu bytes are free); free some space and restart the "
		"member",
		why, (unsigned long long)free_bytes);
}

static int write_batch(struct blx__wal_writer *writer, struct blx__wal_batch *batch, size_t size)
{
	const struct blx__files_ops *ops = writer->env->files->ops;
	uint64_t before;
	int rv;

	if (blx__wal_mem_reserve(&writer->mem, size) != 0) {
		return blx__error_set(&batch->error, BLX_ENOMEM,
			"write %zu bytes to the log %s: out of memory", size, writer->dir);
	}
	if (batch->next != NULL) {
		begin_segment(writer, batch->next);
	}
	PRE(size <= blx__wal_writer_room(writer));
	PRE(size <= UINT32_MAX); /* the head of a batch has no place for more */
	INVARIANT(writer->offset % BLX__WAL_BLOCK == 0);
	if (writer->number == 0) {
		INVARIANT(batch->next != NULL);
	}
	batch->written = encode(writer, batch, size);
	before = blx__mono_ns(writer->env);
	rv = ops->write(
		writer->current.file, writer->mem.data, size, writer->offset, &batch->error);
	batch->ns = blx__mono_ns(writer->env) - before;
	if (rv != 0) {
		return write_failed(writer, rv, &batch->error);
	}
	writer->offset += size;
	writer->number++;
	if (apply_ops(writer, batch) != 0) {
		return blx__error_set(&batch->error, BLX_ENOMEM,
			"account for a batch of the log %s: out of memory", writer->dir);
	}
	batch->needed = blx__wal_writer_needed(writer);
	return 0;
}

void blx__wal_writer_write(struct blx__wal_writer *writer, struct blx__wal_batch *batch)
{
	batch->code = write_batch(
		writer, batch, blx__wal_writer_need(writer, batch->size, batch->next != NULL));
	if (writer->mem.cap > MEM_KEPT) {
		blx__wal_mem_finish(&writer->mem);
	}
}

void blx__wal_writer_finish(struct blx__wal_writer *writer)
{
	unsigned i;

	for (i = 0; writer->groups != NULL && i < writer->groups_max; i++) {
		blx__wal_group_finish(&writer->groups[i]);
	}
	blx__free(writer->groups);
	blx__wal_mem_finish(&writer->mem);
	blx__wal_segment_close(&writer->current);
}
