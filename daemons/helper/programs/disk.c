/* SPDX-License-Identifier: Apache-2.0 */
/* Writes programs without taking the space or the time that the Raft log needs on the same disk. */
#include "program.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define MIB (UINT64_C(1) << 20)

/* What stays free, but at most a quarter of the file system. */
#define RESERVE_BYTES  (1024 * MIB)
#define RESERVE_INODES 10000

/* A sync of the log may have to wait for this many bytes of a program. */
#define DIRTY_MAX (4 * MIB)

/* A program with more entries is synced with its whole file system. */
#define SYNCS_MAX 500

#define WALK_FDS  16

static uint64_t reserve_of(uint64_t total, uint64_t reserve)
{
	return total / 4 < reserve ? total / 4 : reserve;
}

int program_check_space(const struct program *program, uint64_t bytes)
{
	struct statvfs disk;
	uint64_t reserve;

	if (statvfs(".", &disk) != 0) {
		return program_fail(program, "find", "the free space");
	}
	reserve = reserve_of((uint64_t)disk.f_blocks * disk.f_frsize, RESERVE_BYTES);
	/* A file system without a limit reports a total of 0. */
	if (disk.f_blocks > 0 && (uint64_t)disk.f_bavail * disk.f_frsize < reserve + bytes) {
		return request_fail(program->request, BLX_ENOSPC,
			"the disk of " BLX__PROGRAMS_DIR
			" is too full: the program would leave less "
			"than %llu MiB free; free some space there",
			(unsigned long long)((reserve + MIB - 1) / MIB));
	}
	if (disk.f_favail < reserve_of(disk.f_files, RESERVE_INODES)) {
		return request_fail(program->request, BLX_ENOSPC,
			"the disk of " BLX__PROGRAMS_DIR
			" has too few free inodes for the program; "
			"remove some files there");
	}
	return 0;
}

int program_write(struct program *program, int fd, const char *path, const void *bytes, size_t len)
{
	int rv = program_check_space(program, len);

	if (rv != 0) {
		return rv;
	}
	if (!write_all(fd, bytes, len)) {
		return program_fail(program, "write", path);
	}
	program->dirty += len;
	if (program->dirty >= DIRTY_MAX) {
		program->dirty = 0;
		return fdatasync(fd) == 0 ? 0 : program_fail(program, "sync", path);
	}
	return 0;
}

static bool sync_path(const char *path)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	bool is_synced = fd >= 0 && fsync(fd) == 0;
	int saved = errno;

	if (fd >= 0) {
		(void)close(fd);
	}
	errno = saved;
	return is_synced;
}

int program_sync_dir(const struct program *program, const char *path)
{
	return sync_path(path) ? 0 : program_fail(program, "sync", path);
}

/* ---- whole trees ------------------------------------------------------------------- */

static struct program *syncing; /* nftw() passes no pointer on */

/* Returns a negated code, because -1 is a failure of nftw() itself. */
static int sync_entry(const char *path, const struct stat *status, int type, struct FTW *where)
{
	return type == FTW_SL || sync_path(path)
		       ? -program_tell(syncing)
		       : -program_fail(syncing, "sync", path + where->base);
}

/* syncfs() also waits for the data of all services, but each fsync() flushes the disk's cache. */
int program_sync_part(struct program *program)
{
	int rv;

	if (program->entries > SYNCS_MAX) {
		return syncfs(program->part_fd) == 0 ? 0
						     : program_fail(program, "sync", program->part);
	}
	syncing = program;
	rv = nftw(program->part, sync_entry, WALK_FDS, FTW_PHYS | FTW_DEPTH);
	syncing = NULL;
	return rv >= 0 ? -rv : program_fail(program, "read", program->part);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *where)
{
	return remove(path);
}

int program_remove_tree(const struct program *program, const char *path)
{
	if (nftw(path, remove_entry, WALK_FDS, FTW_PHYS | FTW_DEPTH) != 0 && errno != ENOENT) {
		return program_fail(program, "remove", path);
	}
	return 0;
}
