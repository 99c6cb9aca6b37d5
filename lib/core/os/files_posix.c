/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/array.h"
#include "core/os/files.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/unshared_fd.h"
#include "core/os/data_path.h"
#include "core/os/fd.h"
#include "core/os/fiber.h"
#include "core/os/files_fail.h"
#include "core/os/umask.h"
#include "core/os/unlink.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* What a function that runs in slices allocates at a time. */
#define ALLOCATE_STEP (UINT64_C(256) << 10)

/* Maximum size of one transfer. Linux would cut one of 2 GiB or more short. */
#define TRANSFER_MAX ((size_t)1 << 30)

#define ZEROS_SIZE   ((size_t)1 << 20)

/* Alignment of buffers that bypass the page cache. */
#define DIRECT_ALIGN ((size_t)4096)

/* The free space of a file system that reports no size, such as ramfs. */
#define FREE_UNLIMITED ((uint64_t)1 << 40)

struct posix_file {
	struct blx__file file;
	int fd;
	bool is_locked;
	bool is_shared; /* a fork came while it was opened, so a child may have a copy */
};

static int fd_of(const struct blx__file *file)
{
	return ((const struct posix_file *)file)->fd;
}

/* ---- one file ------------------------------------------------------------------ */

static int open_flags(unsigned flags)
{
	int result = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK; /* a fifo in the way must not block */

	result |= (flags & BLX__OPEN_WRITE) != 0 ? O_RDWR : O_RDONLY;
	result |= (flags & BLX__OPEN_CREATE) != 0 ? O_CREAT : 0;
	result |= (flags & BLX__OPEN_EXCLUSIVE) != 0 ? O_EXCL : 0;
	result |= (flags & BLX__OPEN_DSYNC) != 0 ? O_DSYNC : 0;
	return result;
}

/* Sets is_shared. Returns the descriptor, or -1 with errno. */
static int open_unshared(struct posix_file *file, struct blx__at at, int flags)
{
	unsigned forks = blx__unshared_forks();
	int fd;

	do {
		fd = blx__fd_openat(at.fd, at.path, flags, 0600);
	} while (fd < 0 && errno == EINTR);
	if (fd >= 0) {
		blx__unshared_add(fd);
		file->is_shared = forks != blx__unshared_forks();
	}
	return fd;
}

static void close_unshared(int fd)
{
	blx__unshared_remove(fd);
	(void)close(fd);
}

static int open_or_create(struct posix_file *file, struct blx__at at, unsigned flags)
{
	int fd = open_unshared(file, at, open_flags(flags));

	if (fd >= 0 && (flags & BLX__OPEN_CREATE) != 0) {
		blx__umask_undo_file(fd);
	}
	return fd;
}

/* Only a file that this call has made may be made again: another one may be locked. */
static int open_and_give(struct posix_file *file, const struct blx__data_path *path, unsigned flags)
{
	struct blx__at at = path->at;
	bool gives = (flags & BLX__OPEN_CREATE) != 0 && path->owner.uid != 0;
	struct stat info;
	bool is_new = gives && fstatat(at.fd, at.path, &info, AT_SYMLINK_NOFOLLOW) != 0;
	int fd = open_or_create(file, at, flags);

	if (fd >= 0 && gives && !blx__owner_give(path->owner, at, S_IFREG) && is_new &&
		unlinkat(at.fd, at.path, 0) == 0) {
		close_unshared(fd);
		fd = open_or_create(file, at, flags);
	}
	return fd;
}

static int open_fd(struct posix_file *file, unsigned flags)
{
	BLX__CLEANUP_DATA_PATH struct blx__data_path found;
	int fd = blx__data_path_resolve(file->file.files->data_dir, file->file.path, false, &found)
			 ? open_and_give(file, &found, flags)
			 : -1;

	if (fd >= 0 && (flags & BLX__OPEN_DIRECT) != 0) {
		/* Some file systems do not support O_DIRECT. If open() asks for it, they
		 * refuse only after they have made the file, and a retry with O_EXCL then
		 * fails. */
		(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_DIRECT);
	}
	return fd;
}

/* O_DIRECT fails with EINVAL on sectors larger than DIRECT_ALIGN. Returns whether the file had the
 * flag, and goes through the page cache from now on. Keeps errno. */
static bool drop_direct(int fd)
{
	int errnum = errno;
	int flags = errnum == EINVAL ? fcntl(fd, F_GETFL) : -1;
	bool is_dropped =
		flags >= 0 && (flags & O_DIRECT) != 0 && fcntl(fd, F_SETFL, flags & ~O_DIRECT) == 0;

	errno = errnum;
	return is_dropped;
}

static bool is_open_to_all(int fd)
{
	struct stat info;

	return fstat(fd, &info) == 0 && (info.st_mode & S_IROTH) != 0;
}

/* musl has a posix_close() of its own. */
static void posix_close_file(struct blx__file *file)
{
	struct flock unlock = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

	/* A new child of the host may have a copy of the descriptor, which would keep the lock. */
	if (((struct posix_file *)file)->is_locked) {
		(void)fcntl(fd_of(file), F_OFD_SETLK, &unlock);
	}
	/* Whatever had to be durable was synced before, so a failure here does not matter. */
	close_unshared(fd_of(file));
	blx__free(file->path);
	blx__free(file);
}

static int posix_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	struct posix_file *file = blx__calloc(1, sizeof *file);

	if (file != NULL) {
		file->file.path = blx__strdup(path);
	}
	if (file == NULL || file->file.path == NULL) {
		blx__free(file);
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", path);
	}
	file->file.files = files;
	file->fd = open_fd(file, flags);
	if (file->fd < 0) {
		int errnum = errno;

		blx__free(file->file.path);
		blx__free(file);
		return blx__files_fail(error, "open", path, errnum);
	}
	if ((flags & BLX__OPEN_SECRET) != 0 && is_open_to_all(file->fd)) {
		posix_close_file(&file->file);
		return blx__error_set(error, BLX_EPERM,
			"open %s: the file holds a secret, but every user may read it. If no other "
			"user has read it, run \"chmod 600\"; otherwise replace the key",
			path);
	}
	*ret_file = &file->file;
	return 0;
}

static int posix_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	const uint8_t *bytes = data;

	while (len > 0) {
		ssize_t n = pwrite(
			fd_of(file), bytes, len < TRANSFER_MAX ? len : TRANSFER_MAX, (off_t)offset);

		if (n < 0 && (errno == EINTR || drop_direct(fd_of(file)))) {
			continue;
		}
		if (n <= 0) {
			return blx__files_fail(error, "write", file->path, n < 0 ? errno : EIO);
		}
		bytes += n;
		len -= (size_t)n;
		offset += (uint64_t)n;
	}
	return 0;
}

static int posix_read(struct blx__file *file, void *data, size_t len, uint64_t offset,
	size_t *ret_len, blx_error *error)
{
	size_t done = 0;

	while (done < len) {
		size_t left = len - done;
		ssize_t n = pread(fd_of(file), (uint8_t *)data + done,
			left < TRANSFER_MAX ? left : TRANSFER_MAX, (off_t)(offset + done));

		if (n < 0 && (errno == EINTR || drop_direct(fd_of(file)))) {
			continue;
		}
		if (n < 0) {
			return blx__files_fail(error, "read", file->path, errno);
		}
		if (n == 0) {
			break;
		}
		done += (size_t)n;
	}
	*ret_len = done;
	return 0;
}

static int posix_sync(struct blx__file *file, blx_error *error)
{
	int rv;

	do {
		rv = fdatasync(fd_of(file));
	} while (rv != 0 && errno == EINTR);
	return rv == 0 ? 0 : blx__files_fail(error, "sync", file->path, errno);
}

static int write_zeros(struct blx__file *file, uint64_t from, uint64_t to, blx_error *error)
{
	BLX__CLEANUP_FREE uint8_t *memory = blx__calloc(1, ZEROS_SIZE + DIRECT_ALIGN);
	const uint8_t *zeros;
	int rv = 0;

	if (memory == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "allocate %s: out of memory", file->path);
	}
	zeros = memory + DIRECT_ALIGN - (uintptr_t)memory % DIRECT_ALIGN;
	while (rv == 0 && from < to) {
		size_t len = to - from < ZEROS_SIZE ? (size_t)(to - from) : ZEROS_SIZE;

		rv = posix_write(file, zeros, len, from, error);
		from += len;
	}
	return rv;
}

static int allocate_range(struct blx__file *file, uint64_t from, uint64_t to, blx_error *error)
{
	struct stat info;

	while (fallocate(fd_of(file), 0, (off_t)from, (off_t)(to - from)) != 0) {
		if (errno == EINTR) {
			continue;
		}
		if (errno != EOPNOTSUPP && errno != ENOSYS) {
			return blx__files_fail(error, "allocate", file->path, errno);
		}
		if (fstat(fd_of(file), &info) != 0) {
			return blx__files_fail(error, "allocate", file->path, errno);
		}
		return write_zeros(file, (uint64_t)info.st_size, to, error);
	}
	return 0;
}

/* On tmpfs, and on a file system without fallocate(), the time grows with the size. */
static int posix_allocate(struct blx__file *file, uint64_t size, blx_error *error)
{
	uint64_t from = 0;

	for (; blx__fiber_is_running() && size - from > ALLOCATE_STEP; from += ALLOCATE_STEP) {
		int rv = allocate_range(file, from, from + ALLOCATE_STEP, error);

		if (rv != 0) {
			return rv;
		}
		blx__fiber_yield();
	}
	return allocate_range(file, from, size, error);
}

static int posix_truncate(struct blx__file *file, uint64_t size, blx_error *error)
{
	int rv;

	do {
		rv = ftruncate(fd_of(file), (off_t)size);
	} while (rv != 0 && errno == EINTR);
	return rv == 0 ? 0 : blx__files_fail(error, "truncate", file->path, errno);
}

static int posix_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	struct stat info;

	if (fstat(fd_of(file), &info) != 0) {
		return blx__files_fail(error, "look at", file->path, errno);
	}
	*ret_size = (uint64_t)info.st_size;
	return 0;
}

/* A child with a copy of the descriptor would share the lock, and keep it after a crash. */
static bool reopen_if_shared(struct posix_file *file)
{
	while (file->is_shared) {
		BLX__CLEANUP_DATA_PATH struct blx__data_path found;
		int flags = fcntl(file->fd, F_GETFL) | O_CLOEXEC | O_NOFOLLOW;
		int fd = blx__data_path_resolve(
				 file->file.files->data_dir, file->file.path, false, &found)
				 ? open_unshared(file, found.at, flags)
				 : -1;

		if (fd < 0) {
			return false;
		}
		close_unshared(file->fd);
		file->fd = fd;
	}
	return true;
}

static int posix_lock(struct blx__file *file, blx_error *error)
{
	/* The lock belongs to the open file, not to the process. It therefore also keeps out
	 * a second member in this process, and closing another descriptor of the file does
	 * not release it. */
	bool is_shared = (fcntl(fd_of(file), F_GETFL) & O_ACCMODE) == O_RDONLY;
	struct flock lock = {.l_type = is_shared ? F_RDLCK : F_WRLCK, .l_whence = SEEK_SET};

	if (!reopen_if_shared((struct posix_file *)file)) {
		return blx__files_fail(error, "lock", file->path, errno);
	}
	if (fcntl(fd_of(file), F_OFD_SETLK, &lock) == 0) {
		((struct posix_file *)file)->is_locked = true;
		return 0;
	}
	if (errno == EAGAIN || errno == EACCES) {
		return blx__error_set(
			error, BLX_EINUSE, "lock %s: another process has it", file->path);
	}
	return blx__files_fail(error, "lock", file->path, errno);
}

/* ---- names --------------------------------------------------------------------- */

static int posix_rename(
	const struct blx__files *files, const char *from, const char *to, blx_error *error)
{
	BLX__CLEANUP_DATA_PATH struct blx__data_path old = {.owns_fd = false};
	BLX__CLEANUP_DATA_PATH struct blx__data_path new = {.owns_fd = false};
	bool is_renamed = blx__data_path_resolve(files->data_dir, from, false, &old) &&
			  blx__data_path_resolve(files->data_dir, to, false, &new) &&
			  renameat(old.at.fd, old.at.path, new.at.fd, new.at.path) == 0;

	return is_renamed ? 0 : blx__files_fail(error, "rename", from, errno);
}

static int posix_remove(const struct blx__files *files, const char *path, blx_error *error)
{
	return blx__unlink_gradually(files, path) == 0
		       ? 0
		       : blx__files_fail(error, "remove", path, errno);
}

static bool make_dir_at(struct blx__at at)
{
	if (mkdirat(at.fd, at.path, 0700) != 0) {
		return false;
	}
	blx__umask_undo_dir(at.fd, at.path);
	return true;
}

static int posix_make_dir(const struct blx__files *files, const char *path, blx_error *error)
{
	BLX__CLEANUP_DATA_PATH struct blx__data_path found;
	bool is_made = blx__data_path_resolve(files->data_dir, path, false, &found) &&
		       make_dir_at(found.at);
	struct blx__at at = found.at;
	struct stat info;

	if (is_made && !blx__owner_give(found.owner, at, S_IFDIR) &&
		unlinkat(at.fd, at.path, AT_REMOVEDIR) == 0) {
		is_made = make_dir_at(at);
	}
	if (is_made) {
		return 0;
	}
	if (errno == EEXIST && fstatat(at.fd, at.path, &info, 0) == 0) {
		return S_ISDIR(info.st_mode)
			       ? 0
			       : blx__files_fail(error, "make directory", path, ENOTDIR);
	}
	return blx__files_fail(error, "make directory", path, errno);
}

static int posix_sync_dir(const struct blx__files *files, const char *path, blx_error *error)
{
	BLX__CLEANUP_DATA_PATH struct blx__data_path found;
	int fd = blx__data_path_resolve(files->data_dir, path, true, &found)
			 ? blx__fd_openat(found.at.fd, found.at.path,
				   O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0)
			 : -1;
	int rv = 0;

	if (fd < 0) {
		return blx__files_fail(error, "open", path, errno);
	}
	if (fsync(fd) != 0) {
		rv = blx__files_fail(error, "sync", path, errno);
	}
	(void)close(fd);
	return rv;
}

/* ---- listing --------------------------------------------------------------------- */

struct names {
	char **list; /* owned, each owned */
	size_t count;
	size_t cap;
};

static void names_finish(struct names *names)
{
	size_t i;

	for (i = 0; i < names->count; i++) {
		blx__free(names->list[i]);
	}
	blx__free(names->list);
}

static int names_add(struct names *names, const char *name)
{
	if (!BLX__ARRAY_RESERVE(names->list, names->count, names->cap, 32)) {
		return BLX_ENOMEM;
	}
	names->list[names->count] = blx__strdup(name);
	if (names->list[names->count] == NULL) {
		return BLX_ENOMEM;
	}
	names->count++;
	return 0;
}

static int names_read(struct names *names, struct blx__at at, const char *path, blx_error *error)
{
	DIR *dir = blx__fd_opendir(at.fd, at.path, 0);
	struct dirent *entry;
	int rv = 0;

	if (dir == NULL) {
		return blx__files_fail(error, "list", path, errno);
	}
	errno = 0;
	while (rv == 0 && (entry = readdir(dir)) != NULL) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
			rv = names_add(names, entry->d_name);
		}
		errno = 0;
	}
	if (rv != 0) {
		(void)blx__error_set(error, rv, "list %s: out of memory", path);
	} else if (errno != 0) {
		rv = blx__files_fail(error, "list", path, errno);
	}
	(void)closedir(dir);
	return rv;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static int posix_list(const struct blx__files *files, const char *path,
	void (*cb)(const char *name, void *data), void *data, blx_error *error)
{
	struct names names = {NULL, 0, 0};
	BLX__CLEANUP_DATA_PATH struct blx__data_path found;
	int rv = blx__data_path_resolve(files->data_dir, path, true, &found)
			 ? names_read(&names, found.at, path, error)
			 : blx__files_fail(error, "list", path, errno);
	size_t i;

	if (rv == 0 && names.count > 0) {
		qsort(names.list, names.count, sizeof *names.list, compare_names);
	}
	for (i = 0; rv == 0 && i < names.count; i++) {
		cb(names.list[i], data);
	}
	names_finish(&names);
	return rv;
}

static int posix_free_space(
	const struct blx__files *files, const char *path, uint64_t *ret_bytes, blx_error *error)
{
	struct statvfs info;

	if (blx__data_dir_statvfs(files->data_dir, path, &info) != 0) {
		return blx__files_fail(error, "look at the free space of", path, errno);
	}
	*ret_bytes = info.f_blocks == 0 ? FREE_UNLIMITED : (uint64_t)info.f_bavail * info.f_frsize;
	return 0;
}

static int posix_identify(
	const struct blx__files *files, const char *path, struct blx__file_id *ret_id)
{
	struct stat info;

	if (blx__data_dir_stat(files->data_dir, path, &info) != 0) {
		return blx__code_of_errno(errno);
	}
	*ret_id = (struct blx__file_id){.device = info.st_dev, .inode = info.st_ino};
	return 0;
}

static const struct blx__files_ops posix_ops = {
	.open = posix_open,
	.close = posix_close_file,
	.write = posix_write,
	.read = posix_read,
	.sync = posix_sync,
	.allocate = posix_allocate,
	.truncate = posix_truncate,
	.size = posix_size,
	.rename = posix_rename,
	.remove = posix_remove,
	.make_dir = posix_make_dir,
	.sync_dir = posix_sync_dir,
	.list = posix_list,
	.free_space = posix_free_space,
	.lock = posix_lock,
	.identify = posix_identify,
};

const struct blx__files blx__files_posix = {.ops = &posix_ops};
