/* SPDX-License-Identifier: Apache-2.0 */
#include "identity.h"

#include "qmp.h"
#include "statx.h"

#include "core/base/crc32c.h"
#include "core/base/time.h"
#include "store/record/vm/volume_id.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#define SEARCH_MS 1000

/* Clients of these file systems may number the files by themselves: FUSE, CIFS, SMB2 and 9p. */
static bool has_stable_inodes(const char *path)
{
	static const uint32_t unstable[] = {0x65735546, 0xff534d42, 0xfe534d42, 0x01021997};
	struct statfs system = {0};

	(void)statfs(path, &system);
	for (size_t i = 0; i < sizeof unstable / sizeof unstable[0]; i++) {
		if ((uint32_t)system.f_type == unstable[i]) {
			return false;
		}
	}
	return true;
}

static bool is_empty_dir(const char *path)
{
	DIR *dir = opendir(path);
	int entries = 0;

	if (dir == NULL) {
		return false;
	}
	while (entries <= 2 && readdir(dir) != NULL) { /* "." and ".." */
		entries++;
	}
	(void)closedir(dir);
	return entries <= 2;
}

static uint64_t ns_of(const struct statx_timestamp *time)
{
	return (uint64_t)time->tv_sec * BLX__NS_PER_S + time->tv_nsec;
}

bool identity_read(const char *path, struct identity *ret_identity)
{
	struct identity identity = {.kind = 'b'};
	struct statx status;

	/* The cache of an NFS client may not know what another host has just written. */
	if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS | STATX_BTIME, &status) !=
		0) {
		return false;
	}
	if (S_ISREG(status.stx_mode) || S_ISDIR(status.stx_mode)) {
		identity.kind = S_ISDIR(status.stx_mode) ? 'd' : 'f';
		identity.changed_ns = ns_of(&status.stx_ctime);
		/* ZFS counts one block for a file without data. */
		identity.is_empty =
			identity.kind == 'd' ? is_empty_dir(path) : status.stx_blocks <= 1;
		if (has_stable_inodes(path)) {
			identity.inode = status.stx_ino;
			identity.born_ns =
				(status.stx_mask & STATX_BTIME) != 0 ? ns_of(&status.stx_btime) : 0;
		}
	}
	*ret_identity = identity;
	return true;
}

/* An NFS server knows the time of birth, and its clients may not. */
bool identity_is_same_file(const struct identity *a, const struct identity *b)
{
	return a->kind == b->kind && a->inode == b->inode &&
	       (a->born_ns == b->born_ns || a->born_ns == 0 || b->born_ns == 0);
}

/* nftw() passes no data to its callback. */
static struct {
	uint64_t since_ns;
	int64_t until_ms;
} search;

static bool is_written(const char *path, int flags, uint64_t since_ns)
{
	struct statx status;

	return statx(AT_FDCWD, path, flags, STATX_MTIME | STATX_BTIME, &status) == 0 &&
	       (ns_of(&status.stx_mtime) >= since_ns ||
		       ((status.stx_mask & STATX_BTIME) != 0 &&
			       ns_of(&status.stx_btime) >= since_ns));
}

static int search_entry(const char *path, const struct stat *status, int type, struct FTW *at)
{
	if (is_written(path, AT_SYMLINK_NOFOLLOW, search.since_ns)) {
		return 1;
	}
	return now_ms() < search.until_ms ? 0 : -1;
}

bool identity_is_written_since(const char *path, uint64_t since_ns)
{
	char top[PATH_MAX];

	(void)snprintf(top, sizeof top, "%s/.", path);
	search.since_ns = since_ns;
	search.until_ms = now_ms() + SEARCH_MS;
	return is_written(path, 0, since_ns) || nftw(top, search_entry, 16, FTW_PHYS) == 1;
}

uint32_t identity_key(const char *path)
{
	return blx__crc32c(0, path, strlen(path));
}

json_t *identity_encode(const char *path, const struct identity *identity)
{
	return json_sprintf("%" PRIx32 ":%c:%" PRIx64 ":%" PRIx64 ":%" PRIx64, identity_key(path),
		identity->kind, identity->inode, identity->born_ns, identity->changed_ns);
}

bool identity_decode(const char *text, const char *path, struct identity *ret_identity)
{
	struct blx__volume_id id;

	if (!blx__volume_id_decode(text, &id) || id.key != identity_key(path)) {
		return false;
	}
	*ret_identity = (struct identity){.kind = id.kind,
		.inode = id.inode,
		.born_ns = id.born_ns,
		.changed_ns = id.changed_ns};
	return true;
}

bool identity_find(const json_t *list, const char *path, struct identity *ret_identity)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (identity_decode(
			    json_string_value(json_array_get(list, i)), path, ret_identity)) {
			return true;
		}
	}
	return false;
}
