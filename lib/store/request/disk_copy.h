/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stream of the helper's verbs disk-read and disk-write. A client has one of each, and copies
 * the blocks whose SHA-256 differs between them. A copy therefore resumes from whatever an earlier
 * one has left, even if that is damaged.
 *
 * The client sends commands: u8 enum blx__copy_command, u64 number of a block. The helper answers
 * with a line of its protocol, and after BLX_OK with the bytes named below. After a failure it
 * ignores all further commands. Pure.
 */
#ifndef BLX_REQUEST_DISK_COPY_H
#define BLX_REQUEST_DISK_COPY_H

#include "store/record/vm/vm.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__COPY_COMMAND_LEN 9
#define BLX__COPY_BLOCK_LEN   (1024 * 1024) /* the last block of an image may be shorter */
#define BLX__COPY_BATCH       64            /* blocks */
#define BLX__COPY_SUM_LEN     32            /* all 0 for a block of zeros */

enum blx__copy_command {
	BLX__COPY_SUMS = 1,  /* answer: the sums of a batch from this block on */
	BLX__COPY_GET = 2,   /* disk-read; answer: the block */
	BLX__COPY_PUT = 3,   /* disk-write; the block follows; only a failure is answered */
	BLX__COPY_COMMIT = 4 /* disk-write; syncs the copy and gives it the name of the image */
};

/* Returns whether no hypervisor has the disks. A record that only describes a VM must say so. */
static inline bool blx__copy_is_allowed(const struct blx__vm *vm)
{
	return blx__vm_is_managed(vm) ? blx__vm_is_at_rest(vm) : vm->state == BLX_VM_STOPPED;
}

static inline uint64_t blx__copy_blocks(uint64_t size)
{
	return size / BLX__COPY_BLOCK_LEN + (size % BLX__COPY_BLOCK_LEN != 0);
}

/* The block must exist, also for the next function. */
static inline size_t blx__copy_block_len(uint64_t size, uint64_t block)
{
	uint64_t left = size - block * BLX__COPY_BLOCK_LEN;

	return left < BLX__COPY_BLOCK_LEN ? (size_t)left : BLX__COPY_BLOCK_LEN;
}

/* Returns the number of blocks in the batch that begins with this one. */
static inline size_t blx__copy_batch_len(uint64_t size, uint64_t block)
{
	uint64_t left = blx__copy_blocks(size) - block;

	return left < BLX__COPY_BATCH ? (size_t)left : BLX__COPY_BATCH;
}

#endif
