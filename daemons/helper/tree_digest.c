/* SPDX-License-Identifier: Apache-2.0 */
#include "tree_digest.h"

#include "tree_survey.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define BLOCK_SIZE   65536
#define RESOLUTION_S 2 /* of the coarsest file system */

struct inode {
	uint8_t digest[DIGEST_SIZE];
	uint64_t number;
};

/* All but the digest is the key. */
struct content {
	uint64_t inode;
	uint64_t device;
	uint64_t size;
	int64_t changed_s;
	int64_t changed_ns;
	uint8_t digest[DIGEST_SIZE];
};

struct scan {
	struct tree_digest *digest;
	struct blx__buf known; /* for the next scan */
	int64_t settled_s;     /* a file that has changed since then is not remembered */
	EVP_MD *sha256;        /* owned, like the next */
	EVP_MD_CTX *hash;
	bool has_failed; /* to hash */
	uint8_t xattrs[DIGEST_SIZE];
};

void tree_digest_init(struct tree_digest *digest, bool is_in_use)
{
	*digest = (struct tree_digest){.is_in_use = is_in_use};
	blx__buf_init(&digest->inodes);
	blx__buf_init(&digest->known);
}

void tree_digest_finish(struct tree_digest *digest)
{
	blx__buf_finish(&digest->inodes);
	blx__buf_finish(&digest->known);
}

/* ---- sorted buffers ------------------------------------------------------------- */

static int by_key(const void *a, const void *b)
{
	return memcmp(a, b, offsetof(struct content, digest));
}

static int by_digest(const void *a, const void *b)
{
	return memcmp(a, b, DIGEST_SIZE);
}

static int by_number(const void *a, const void *b)
{
	const struct inode *left = a;
	const struct inode *right = b;

	return (left->number > right->number) - (left->number < right->number);
}

static void sort(struct blx__buf *buf, size_t size, int (*order)(const void *a, const void *b))
{
	if (buf->len > 0) {
		qsort(buf->data, buf->len / size, size, order);
	}
}

static const void *search(const struct blx__buf *buf, const void *key, size_t size,
	int (*order)(const void *a, const void *b))
{
	return buf->len > 0 ? bsearch(key, buf->data, buf->len / size, size, order) : NULL;
}

/* ---- hashes --------------------------------------------------------------------- */

static void hash_begin(struct scan *scan)
{
	scan->has_failed |= EVP_DigestInit_ex(scan->hash, scan->sha256, NULL) != 1;
}

static void hash_bytes(struct scan *scan, const void *bytes, size_t len)
{
	scan->has_failed = scan->has_failed || EVP_DigestUpdate(scan->hash, bytes, len) != 1;
}

static void hash_number(struct scan *scan, uint64_t number)
{
	uint64_t bytes = htole64(number);

	hash_bytes(scan, &bytes, sizeof bytes);
}

static void hash_end(struct scan *scan, uint8_t ret_digest[DIGEST_SIZE])
{
	memset(ret_digest, 0, DIGEST_SIZE);
	scan->has_failed =
		scan->has_failed || EVP_DigestFinal_ex(scan->hash, ret_digest, NULL) != 1;
}

/* Combines the digests of distinct things that have no common order on two hosts. */
static void combine(uint8_t sum[DIGEST_SIZE], const uint8_t digest[DIGEST_SIZE])
{
	for (size_t i = 0; i < DIGEST_SIZE; i++) {
		sum[i] ^= digest[i];
	}
}

/* ---- one file ------------------------------------------------------------------- */

/* Blocks of zeros are left out, so a hole equals them. The first seek also waits for a write that
 * has set the file's ctime, and is still in progress. */
static int hash_blocks(struct tree_walk *walk, int fd, uint64_t size)
{
	static const uint8_t zeros[BLOCK_SIZE];
	static uint8_t block[BLOCK_SIZE];
	struct scan *scan = walk->data;
	int rv = 0;

	for (off_t at = 0; rv == 0 && (uint64_t)at < size; at += BLOCK_SIZE) {
		ssize_t len;

		at = lseek(fd, at, SEEK_DATA);
		if (at < 0) {
			return errno == ENXIO ? 0 : tree_walk_fail(walk, "read");
		}
		at -= at % BLOCK_SIZE;
		len = pread(fd, block, sizeof block, at);
		if (len < 0) {
			return tree_walk_fail(walk, "read");
		}
		if (memcmp(block, zeros, (size_t)len) != 0) {
			hash_number(scan, (uint64_t)at);
			hash_bytes(scan, block, (size_t)len);
		}
		scan->digest->read += len;
		rv = tree_walk_check(walk);
	}
	return rv;
}

/* A file that was replaced after its status was read is neither read nor remembered. */
static int read_content(
	struct tree_walk *walk, const char *name, struct content *content, bool *ret_is_read)
{
	int fd = open(name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	struct stat status;
	int rv = 0;

	*ret_is_read = false;
	if (fd < 0) {
		return tree_walk_fail(walk, "open");
	}
	if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_ino == content->inode) {
		hash_begin(walk->data);
		rv = hash_blocks(walk, fd, content->size);
		hash_end(walk->data, content->digest);
		*ret_is_read = rv == 0;
	}
	(void)close(fd);
	return rv;
}

static int digest_content(struct tree_walk *walk, const char *name, const struct statx *status,
	uint8_t ret_digest[DIGEST_SIZE])
{
	struct scan *scan = walk->data;
	struct content content = {.inode = status->stx_ino,
		.device = (uint64_t)status->stx_dev_major << 32 | status->stx_dev_minor,
		.size = status->stx_size,
		.changed_s = status->stx_ctime.tv_sec,
		.changed_ns = status->stx_ctime.tv_nsec};
	const struct content *known =
		search(&scan->digest->known, &content, sizeof content, by_key);
	bool is_read = true;
	int rv = known == NULL ? read_content(walk, name, &content, &is_read) : 0;

	content = known != NULL ? *known : content;
	if (is_read && content.changed_s < scan->settled_s) {
		blx__buf_append(&scan->known, &content, sizeof content);
	}
	memcpy(ret_digest, content.digest, DIGEST_SIZE);
	return rv;
}

static int by_acl_entry(const void *a, const void *b)
{
	return memcmp(a, b, ACL_ENTRY_SIZE);
}

/* Gives an ACL the target's numbers, which may be in another order. */
static void map_acl(const json_t *numbers, uint8_t *entries, size_t count)
{
	for (uint8_t *entry = entries; entry < entries + count * ACL_ENTRY_SIZE;
		entry += ACL_ENTRY_SIZE) {
		uint32_t id;
		char kind = acl_entry_owner(entry, &id);

		id = kind != '\0' ? htole32(owners_map(numbers, kind, id)) : 0;
		memcpy(entry + ACL_ENTRY_SIZE - sizeof id, &id, sizeof id);
	}
	qsort(entries, count, ACL_ENTRY_SIZE, by_acl_entry);
}

static int digest_xattr(struct tree_walk *walk, const char *key, uint8_t *value, size_t len)
{
	struct scan *scan = walk->data;
	uint8_t digest[DIGEST_SIZE];

	if (xattr_is_acl(key) && len > ACL_HEADER_SIZE) {
		map_acl(scan->digest->numbers, value + ACL_HEADER_SIZE,
			(len - ACL_HEADER_SIZE) / ACL_ENTRY_SIZE);
	}
	hash_begin(scan);
	hash_bytes(scan, key, strlen(key) + 1);
	hash_bytes(scan, value, len);
	hash_end(scan, digest);
	combine(scan->xattrs, digest);
	return 0;
}

static void hash_of_type(
	struct scan *scan, const char *name, const struct statx *status, const uint8_t *content)
{
	char target[PATH_MAX];

	if (S_ISREG(status->stx_mode)) {
		hash_number(scan, status->stx_size);
		hash_number(scan, (uint64_t)status->stx_mtime.tv_sec);
		hash_bytes(scan, content, DIGEST_SIZE);
	} else if (S_ISLNK(status->stx_mode)) {
		ssize_t len = readlink(name, target, sizeof target);

		hash_bytes(scan, target, len > 0 ? (size_t)len : 0);
	} else if (S_ISCHR(status->stx_mode) || S_ISBLK(status->stx_mode)) {
		hash_number(scan, (uint64_t)status->stx_rdev_major << 32 | status->stx_rdev_minor);
	}
}

static int digest_file(struct tree_walk *walk, const char *name, const struct statx *status)
{
	struct scan *scan = walk->data;
	struct inode inode = {.number = status->stx_ino};
	uint8_t content[DIGEST_SIZE] = {0};
	int rv = S_ISREG(status->stx_mode) ? digest_content(walk, name, status, content) : 0;

	memset(scan->xattrs, 0, sizeof scan->xattrs);
	if (rv == 0) {
		rv = tree_walk_xattrs(walk, name, digest_xattr);
	}
	hash_begin(scan);
	hash_bytes(scan, walk->path, strlen(walk->path) + 1);
	hash_number(scan, status->stx_mode);
	hash_number(scan, owners_map(scan->digest->numbers, 'u', status->stx_uid));
	hash_number(scan, owners_map(scan->digest->numbers, 'g', status->stx_gid));
	hash_bytes(scan, scan->xattrs, sizeof scan->xattrs);
	hash_of_type(scan, name, status, content);
	hash_end(scan, inode.digest);
	blx__buf_append(&scan->digest->inodes, &inode, sizeof inode);
	return rv;
}

/* ---- the directory -------------------------------------------------------------- */

/* Makes one entry of the names of an inode, so that hard links count. */
static void merge_links(struct blx__buf *buf)
{
	struct inode *inodes = (struct inode *)(void *)buf->data;
	size_t count = 0;

	sort(buf, sizeof *inodes, by_number);
	for (size_t i = 0; i < buf->len / sizeof *inodes; i++) {
		if (count > 0 && inodes[count - 1].number == inodes[i].number) {
			combine(inodes[count - 1].digest, inodes[i].digest);
		} else {
			inodes[count++] = inodes[i];
		}
	}
	buf->len = count * sizeof *inodes;
	sort(buf, sizeof *inodes, by_digest);
}

/* A write to a mapped page sets the ctime only if the page was clean. So the time is taken before
 * the sync, and nothing is remembered on a file system in memory, whose pages never get clean. */
static int sync_and_settle(struct scan *scan, struct tree_walk *walk, int dir_fd)
{
	struct statfs system;

	scan->settled_s = scan->digest->is_in_use ? time(NULL) - RESOLUTION_S : INT64_MAX;
	if (syncfs(dir_fd) != 0 || fstatfs(dir_fd, &system) != 0) {
		return request_fail(
			walk->request, BLX_EIO, "sync %.100s: %s", walk->root, strerror(errno));
	}
	if (scan->digest->is_in_use &&
		(system.f_type == TMPFS_MAGIC || (uint32_t)system.f_type == RAMFS_MAGIC)) {
		scan->settled_s = INT64_MIN;
	}
	return 0;
}

int tree_digest_scan(struct tree_digest *digest, struct tree_walk *walk, int dir_fd)
{
	struct scan scan = {.digest = digest,
		.sha256 = EVP_MD_fetch(NULL, "SHA256", NULL),
		.hash = EVP_MD_CTX_new()};
	int rv = scan.sha256 != NULL && scan.hash != NULL ? sync_and_settle(&scan, walk, dir_fd)
							  : BLX_ENOMEM;

	blx__buf_init(&scan.known);
	blx__buf_reset(&digest->inodes);
	walk->visit = digest_file;
	walk->data = &scan;
	if (rv == 0) {
		rv = tree_walk(walk, dir_fd);
	}
	if (rv == 0 &&
		(scan.has_failed || !blx__buf_ok(&scan.known) || !blx__buf_ok(&digest->inodes))) {
		rv = BLX_ENOMEM;
	}
	if (rv == 0) {
		struct blx__buf former = digest->known;

		merge_links(&digest->inodes);
		sort(&scan.known, sizeof(struct content), by_key);
		digest->known = scan.known;
		scan.known = former;
	}
	walk->data = NULL;
	blx__buf_finish(&scan.known);
	EVP_MD_CTX_free(scan.hash);
	EVP_MD_free(scan.sha256);
	return rv;
}

void tree_digest_list(const struct tree_digest *digest, struct blx__buf *list)
{
	for (size_t at = 0; at < digest->inodes.len; at += sizeof(struct inode)) {
		blx__buf_append(list, digest->inodes.data + at, DIGEST_SIZE);
	}
}

/* ---- differences ---------------------------------------------------------------- */

struct differences {
	struct blx__buf inodes; /* by number */
	char first[BLX_NAME_SIZE];
};

static int outdate(struct tree_walk *walk, const char *name, const struct statx *status)
{
	struct differences *differences = walk->data;
	const struct inode inode = {.number = status->stx_ino};
	const struct timespec times[] = {
		{.tv_nsec = UTIME_OMIT}, {.tv_sec = status->stx_mtime.tv_sec - RESOLUTION_S}};

	if (search(&differences->inodes, &inode, sizeof inode, by_number) == NULL) {
		return 0;
	}
	if (differences->first[0] == '\0') {
		(void)snprintf(differences->first, sizeof differences->first, "%.63s",
			walk->path[0] != '\0' ? walk->path : "/");
		make_printable(differences->first);
	}
	return !S_ISREG(status->stx_mode) ||
			       utimensat(AT_FDCWD, name, times, AT_SYMLINK_NOFOLLOW) == 0
		       ? 0
		       : tree_walk_fail(walk, "set the time of");
}

int tree_digest_compare(const struct tree_digest *digest, struct tree_walk *walk, int dir_fd,
	const struct blx__buf *list, bool *ret_is_same, char ret_first[BLX_NAME_SIZE])
{
	struct differences differences = {.first = ""};
	int rv;

	blx__buf_init(&differences.inodes);
	for (size_t at = 0; at < digest->inodes.len; at += sizeof(struct inode)) {
		if (search(list, digest->inodes.data + at, DIGEST_SIZE, by_digest) == NULL) {
			blx__buf_append(&differences.inodes, digest->inodes.data + at,
				sizeof(struct inode));
		}
	}
	rv = blx__buf_ok(&differences.inodes) ? 0 : BLX_ENOMEM;
	if (rv == 0 && differences.inodes.len > 0) {
		sort(&differences.inodes, sizeof(struct inode), by_number);
		walk->visit = outdate;
		walk->data = &differences;
		rv = tree_walk(walk, dir_fd);
		walk->data = NULL;
	}
	*ret_is_same = rv == 0 && differences.inodes.len == 0 &&
		       list->len == digest->inodes.len / sizeof(struct inode) * DIGEST_SIZE;
	memcpy(ret_first, differences.first, sizeof differences.first);
	blx__buf_finish(&differences.inodes);
	return rv;
}

/* ---- between two helpers -------------------------------------------------------- */

/* Each entry is true by itself, and a part of the file is still sorted. */
void tree_digest_save(const struct tree_digest *digest, int dir_fd, const char *name)
{
	int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd >= 0) {
		(void)write_all(fd, digest->known.data, digest->known.len);
		(void)close(fd);
	}
}

void tree_digest_load(struct tree_digest *digest, int dir_fd, const char *name)
{
	static uint8_t block[BLOCK_SIZE];
	int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	ssize_t len;

	if (fd < 0) {
		return;
	}
	while ((len = read(fd, block, sizeof block)) > 0) {
		blx__buf_append(&digest->known, block, (size_t)len);
	}
	if (!blx__buf_ok(&digest->known)) {
		blx__buf_reset(&digest->known);
	}
	(void)close(fd);
	(void)unlinkat(dir_fd, name, 0);
}
