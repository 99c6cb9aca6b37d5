/* SPDX-License-Identifier: Apache-2.0 */
#include "blocks.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <string.h>
#include <unistd.h>

#define PAGE_LEN 4096

static off_t offset_of(uint64_t block)
{
	return (off_t)(block * BLX__COPY_BLOCK_LEN);
}

static bool is_zero(const uint8_t *bytes, size_t len)
{
	return bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0;
}

bool blocks_read(struct blocks *blocks, uint64_t block)
{
	size_t len = blx__copy_block_len(blocks->size, block);

	for (size_t at = 0; at < len;) {
		ssize_t count = pread(
			blocks->fd, blocks->bytes + at, len - at, offset_of(block) + (off_t)at);

		if (count <= 0) {
			errno = count == 0 ? EIO : errno; /* the image has shrunk */
			return false;
		}
		at += (size_t)count;
	}
	return true;
}

static bool write_range(const struct blocks *blocks, uint64_t block, size_t at, size_t end)
{
	while (at < end) {
		ssize_t count = pwrite(
			blocks->fd, blocks->bytes + at, end - at, offset_of(block) + (off_t)at);

		if (count < 0) {
			return false;
		}
		at += (size_t)count;
	}
	return true;
}

bool blocks_write(struct blocks *blocks, uint64_t block)
{
	size_t len = blx__copy_block_len(blocks->size, block);
	size_t from = 0; /* the first byte that is neither written nor skipped */

	/* A file system that cannot make holes gets the zeros. */
	if (fallocate(blocks->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset_of(block),
		    (off_t)len) != 0) {
		return write_range(blocks, block, 0, len);
	}
	for (size_t at = 0; at + PAGE_LEN <= len; at += PAGE_LEN) {
		if (is_zero(blocks->bytes + at, PAGE_LEN)) {
			if (!write_range(blocks, block, from, at)) {
				return false;
			}
			from = at + PAGE_LEN;
		}
	}
	return write_range(blocks, block, from, len);
}

/* A device or file system that knows no holes has none. */
static bool is_hole(const struct blocks *blocks, uint64_t block, size_t len)
{
	off_t data = lseek(blocks->fd, offset_of(block), SEEK_DATA);

	return data < 0 ? errno == ENXIO : data >= offset_of(block) + (off_t)len;
}

bool blocks_sum(struct blocks *blocks, uint64_t block, uint8_t ret_sum[BLX__COPY_SUM_LEN])
{
	size_t len = blx__copy_block_len(blocks->size, block);

	memset(ret_sum, 0, BLX__COPY_SUM_LEN);
	if (is_hole(blocks, block, len)) {
		return true;
	}
	if (!blocks_read(blocks, block)) {
		return false;
	}
	errno = ENOMEM;
	return is_zero(blocks->bytes, len) ||
	       EVP_Digest(blocks->bytes, len, ret_sum, NULL, EVP_sha256(), NULL) == 1;
}
