/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Verifies a copy without rsync. Each side makes one SHA-256 digest for each inode, of its names,
 * type, mode, owners, attributes and content. The copy is right if both have the same digests.
 *
 * A file is not read again while its inode and its time of change (ctime) stay the same, which no
 * program can set. As in the index of Git, a file that changed just before it was read is not
 * remembered: a second change within the resolution of the clock would not show.
 */
#ifndef BLX_HELPER_TREE_DIGEST_H
#define BLX_HELPER_TREE_DIGEST_H

#include "tree_walk.h"

#include <blixard/client.h>

#define DIGEST_SIZE 32

struct tree_digest {
	bool is_in_use;         /* other programs than rsync may write to the directory */
	const json_t *numbers;  /* borrowed; for owners_map() */
	struct blx__buf inodes; /* of the last scan, in the order of their digests */
	struct blx__buf known;  /* the contents that the last scan has remembered */
	int64_t read;           /* bytes of all scans */
};

void tree_digest_init(struct tree_digest *digest, bool is_in_use);
void tree_digest_finish(struct tree_digest *digest);

/* Syncs the file system, and makes the digests. walk needs request, tunnel and root. */
int tree_digest_scan(struct tree_digest *digest, struct tree_walk *walk, int dir_fd);

/* Appends the digests of the last scan, sorted. */
void tree_digest_list(const struct tree_digest *digest, struct blx__buf *list);

/* On the target: compares the last scan with the source's list. Sets back the mtime of each file
 * that differs, so that the next pass of rsync sends it. ret_first gets a path that differs below
 * the directory, or "" if none of the own does. */
int tree_digest_compare(const struct tree_digest *digest, struct tree_walk *walk, int dir_fd,
	const struct blx__buf *list, bool *ret_is_same, char ret_first[BLX_NAME_SIZE]);

/* These pass what is remembered to the next helper. A failure only costs time. Loading removes the
 * file. */
void tree_digest_save(const struct tree_digest *digest, int dir_fd, const char *name);
void tree_digest_load(struct tree_digest *digest, int dir_fd, const char *name);

#endif
