/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The end of the log, and the way a batch gets there: one write, durable when it returns.
 * The thread that writes owns the writer from when a batch is handed over until the batch is
 * done. The loop owns it in between.
 */
#ifndef BLX_WAL_WRITER_H
#define BLX_WAL_WRITER_H

#include "cluster/wal/group.h"
#include "cluster/wal/segment.h"
#include "core/os/env.h"

/* A pending request with its content. */
struct blx__wal_op {
	struct blx__list link;
	struct blx__wal_req *req; /* borrowed; NULL: no callback */
	enum blx__wal_type type;
	unsigned group;
	size_t size; /* of its records */
	uint32_t records;
	uint64_t index; /* of a truncation */
	uint64_t term;
	uint64_t vote;
	struct blx__wal_snapshot snapshot; /* meta is stored after this struct */
	size_t count;
	struct blx__wal_entry entries[]; /* data borrowed until the request's cb */
};

/* Returns NULL if out of memory. Free with blx__free(). */
struct blx__wal_op *blx__wal_op_append(
	unsigned group, const struct blx__wal_entry *entries, size_t n);
struct blx__wal_op *blx__wal_op_truncate(unsigned group, uint64_t index);
struct blx__wal_op *blx__wal_op_hard_state(unsigned group, uint64_t term, uint64_t vote);
struct blx__wal_op *blx__wal_op_snapshot(unsigned group, const struct blx__wal_snapshot *snapshot);

struct blx__wal_batch {
	struct blx__list ops;
	size_t size; /* of the ops' records */
	uint32_t records;
	/* The segment to continue in. The writer takes its file. NULL: the current segment. */
	struct blx__wal_segment *next;
	/* Results. */
	int code;
	blx_error error;
	size_t written;
	uint64_t ns;
	uint64_t needed; /* the oldest segment that is still needed */
};

struct blx__wal_writer {
	struct blx__env *env; /* borrowed */
	const char *dir;      /* borrowed from the wal */
	uint8_t cluster_id[16];
	uint64_t member_id;
	struct blx__wal_group *groups; /* owned; as of the last batch */
	unsigned groups_max;
	unsigned groups_used; /* the log has no record of this group or a later one */
	struct blx__wal_segment current;
	struct blx__wal_mem mem;
	uint64_t salt;
	size_t offset;   /* where the next batch goes */
	uint32_t number; /* of the next batch */
	uint32_t chain;
	uint64_t lsn; /* of the next record */
};

/* Returns the group of a record. */
static inline struct blx__wal_group *blx__wal_writer_use(
	struct blx__wal_writer *writer, unsigned number)
{
	if (number >= writer->groups_used) {
		writer->groups_used = number + 1;
	}
	return &writer->groups[number];
}

void blx__wal_batch_init(struct blx__wal_batch *batch);
void blx__wal_batch_add(struct blx__wal_batch *batch, struct blx__wal_op *op);

/* Returns the disk space that a batch takes whose records have this size. begins: the batch
 * is the first of a new segment. */
size_t blx__wal_writer_need(const struct blx__wal_writer *writer, size_t size, bool begins);
/* Returns the disk space that an op takes in a batch of its own. */
static inline size_t blx__wal_op_need(const struct blx__wal_op *op)
{
	return blx__wal_round(BLX__WAL_BATCH_HEAD + op->size);
}

static inline size_t blx__wal_writer_room(const struct blx__wal_writer *writer)
{
	return writer->current.size - writer->offset;
}

/* Writes the batch. Blocks. The results are in the batch. After a failure the writer must
 * not be used again. */
void blx__wal_writer_write(struct blx__wal_writer *writer, struct blx__wal_batch *batch);

/* Returns the oldest segment that is still needed. */
uint64_t blx__wal_writer_needed(const struct blx__wal_writer *writer);

void blx__wal_writer_finish(struct blx__wal_writer *writer);

#endif
