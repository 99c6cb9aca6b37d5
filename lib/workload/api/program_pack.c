/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The package of a directory is a tar archive in GNU's format, with its entries sorted by their
 * bytes, without owners and times. These bytes are a stored format: a change would give every
 * program a new digest, and so restart it. That is why libarchive, which promises no fixed bytes,
 * does not write them.
 */
#include "workload/api/program_pack.h"

#include "core/base/array.h"
#include "core/os/cancel.h"
#include "core/os/fd.h"
#include "core/base/package.h"
#include "store/request/channel.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK 512

struct header {
	char name[100];
	char mode[8];
	char uid[8];
	char gid[8];
	char size[12];
	char time[12];
	char checksum[8];
	char type;
	char target[100];
	char magic[8];
	char unused[247];
};

_Static_assert(sizeof(struct header) == BLOCK, "a header is one block");

enum type {
	TYPE_FILE = '0',
	TYPE_LINK = '2',
	TYPE_DIRECTORY = '5',
	TYPE_LONG_TARGET = 'K', /* its content replaces that field of the next entry */
	TYPE_LONG_NAME = 'L'
};

struct pack {
	blx__pack_cb take;
	void *data;
	blx_error *error;
	struct blx__package_totals totals;
	bool has_file;
	uint64_t size;
	/* Of the current entry. It can exceed the limit by one name. */
	char path[BLX__PACKAGE_PATH_SIZE + BLX__PACKAGE_NAME_SIZE + 1];
	char scratch[BLX__PACKAGE_PATH_SIZE + 1];
	size_t len;
	uint8_t bytes[BLX__CHANNEL_PIECE_MAX];
};

static int fail(const struct pack *pack, int errnum)
{
	return blx__error_set(pack->error, blx__code_of_errno(errnum), "%.100s%s%s", pack->path,
		pack->path[0] != '\0' ? ": " : "", strerror(errnum));
}

/* ---- the stream -------------------------------------------------------------------- */

static int flush(struct pack *pack)
{
	size_t len = pack->len;

	pack->len = 0;
	if (blx__cancel_take()) {
		return blx__error_set(pack->error, BLX_ECANCELED, "the call was canceled");
	}
	return len > 0 && pack->take != NULL ? pack->take(pack->bytes, len, pack->data, pack->error)
					     : 0;
}

/* Accounts for bytes that were written behind the others. */
static int advance(struct pack *pack, size_t len)
{
	pack->len += len;
	pack->size += len;
	return pack->len == sizeof pack->bytes ? flush(pack) : 0;
}

/* bytes NULL: zeros. */
static int put(struct pack *pack, const void *bytes, size_t len)
{
	int rv = 0;

	for (size_t at = 0, part; rv == 0 && at < len; at += part) {
		part = sizeof pack->bytes - pack->len;
		part = len - at < part ? len - at : part;
		if (bytes != NULL) {
			memcpy(pack->bytes + pack->len, (const char *)bytes + at, part);
		} else {
			memset(pack->bytes + pack->len, 0, part);
		}
		rv = advance(pack, part);
	}
	return rv;
}

static int put_content(struct pack *pack, int fd, uint64_t size)
{
	int rv = blx__package_check_size(pack->size + size, pack->error);

	if (rv != 0 || pack->take == NULL) {
		pack->size += size;
		return rv;
	}
	while (rv == 0 && size > 0) {
		size_t part = sizeof pack->bytes - pack->len;
		ssize_t count =
			read(fd, pack->bytes + pack->len, size < part ? (size_t)size : part);

		if (count > 0) {
			size -= (uint64_t)count;
			rv = advance(pack, (size_t)count);
		} else if (count == 0) {
			rv = blx__error_set(pack->error, BLX_ECONFLICT,
				"a file has become shorter while it was read");
		} else if (errno != EINTR) {
			rv = fail(pack, errno);
		}
	}
	return rv;
}

/* ---- tar --------------------------------------------------------------------------- */

static int put_padding(struct pack *pack)
{
	return put(pack, NULL, (size_t)(-pack->size % BLOCK));
}

static int put_header(struct pack *pack, enum type type, unsigned mode, uint64_t size,
	const char *name, const char *target)
{
	struct header header = {.uid = "0000000",
		.gid = "0000000",
		.time = "00000000000",
		.type = (char)type,
		.magic = "ustar  "};
	unsigned sum = 0;

	memcpy(header.name, name, strnlen(name, sizeof header.name));
	memcpy(header.target, target, strnlen(target, sizeof header.target));
	(void)snprintf(header.mode, sizeof header.mode, "%07o", mode);
	(void)snprintf(header.size, sizeof header.size, "%011llo", (unsigned long long)size);
	memset(header.checksum, ' ', sizeof header.checksum);
	for (size_t i = 0; i < sizeof header; i++) {
		sum += ((const uint8_t *)&header)[i];
	}
	(void)snprintf(header.checksum, sizeof header.checksum - 1, "%06o", sum);
	return put(pack, &header, sizeof header);
}

static int put_if_long(struct pack *pack, enum type type, const char *string)
{
	size_t size = strlen(string) + 1;
	int rv;

	if (size <= sizeof((struct header *)NULL)->name) {
		return 0;
	}
	rv = put_header(pack, type, 0644, size, "././@LongLink", "");
	rv = rv != 0 ? rv : put(pack, string, size);
	return rv != 0 ? rv : put_padding(pack);
}

static int put_entry(
	struct pack *pack, enum type type, unsigned mode, uint64_t size, const char *target)
{
	int rv = blx__package_count(&pack->totals, 1, size, pack->error);

	rv = rv != 0 ? rv : put_if_long(pack, TYPE_LONG_TARGET, target);
	rv = rv != 0 ? rv : put_if_long(pack, TYPE_LONG_NAME, pack->path);
	return rv != 0 ? rv : put_header(pack, type, mode, size, pack->path, target);
}

static int put_file(struct pack *pack, int fd, mode_t mode, off_t size)
{
	int rv = blx__package_check_mode(pack->path, mode, pack->error);

	pack->has_file = true;
	if (rv == 0) {
		rv = put_entry(
			pack, TYPE_FILE, (mode & S_IXUSR) != 0 ? 0755 : 0644, (uint64_t)size, "");
	}
	rv = rv != 0 ? rv : put_content(pack, fd, (uint64_t)size);
	return rv != 0 ? rv : put_padding(pack);
}

/* ---- directories ------------------------------------------------------------------- */

struct names {
	char **list; /* owned, like each name */
	size_t count;
	size_t cap;
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static int read_names(struct pack *pack, int dir_fd, struct names *names)
{
	DIR *dir = blx__fd_opendir(dir_fd, ".", 0);
	int errnum = 0;

	if (dir == NULL) {
		return fail(pack, errno);
	}
	/* One name beyond the limit of entries is enough for its error. */
	while (errnum == 0 && names->count <= BLX__PACKAGE_ENTRIES_MAX) {
		const struct dirent *entry;

		errno = 0;
		entry = readdir(dir);
		if (entry == NULL) {
			errnum = errno;
			break;
		}
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) {
			continue;
		}
		if (BLX__ARRAY_RESERVE(names->list, names->count, names->cap, 16) &&
			(names->list[names->count] = blx__strdup(entry->d_name)) != NULL) {
			names->count++;
		} else {
			errnum = ENOMEM;
		}
	}
	(void)closedir(dir);
	if (names->count > 0) {
		qsort((void *)names->list, names->count, sizeof *names->list, compare_names);
	}
	return errnum != 0 ? fail(pack, errnum) : 0;
}

static int put_link(struct pack *pack, int dir_fd, const char *name)
{
	ssize_t len = readlinkat(dir_fd, name, pack->scratch, sizeof pack->scratch - 1);
	int rv;

	if (len < 0) {
		return fail(pack, errno);
	}
	pack->scratch[len] = '\0';
	rv = blx__package_check_link(pack->path, pack->scratch, pack->error);
	return rv != 0 ? rv : put_entry(pack, TYPE_LINK, 0777, 0, pack->scratch);
}

static int put_children(struct pack *pack, int dir_fd);

/* NOLINTNEXTLINE(misc-no-recursion): the depth of a path is limited */
static int put_child(struct pack *pack, int dir_fd, const char *name)
{
	struct stat status;
	int rv = blx__package_clean_path(pack->path, pack->scratch, pack->error);
	int fd;

	if (rv != 0 || fstatat(dir_fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
		return rv != 0 ? rv : fail(pack, errno);
	}
	if (S_ISLNK(status.st_mode)) {
		return put_link(pack, dir_fd, name);
	}
	if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) {
		return blx__package_refuse_special(pack->path, pack->error);
	}
	fd = blx__fd_openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0);
	if (fd < 0) {
		return fail(pack, errno);
	}
	if (S_ISREG(status.st_mode)) {
		rv = put_file(pack, fd, status.st_mode, status.st_size);
	} else {
		rv = put_entry(pack, TYPE_DIRECTORY, 0755, 0, "");
		rv = rv != 0 ? rv : put_children(pack, fd);
	}
	(void)close(fd);
	return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static int put_children(struct pack *pack, int dir_fd)
{
	struct names names = {.list = NULL};
	size_t len = strlen(pack->path);
	int rv = read_names(pack, dir_fd, &names);

	for (size_t i = 0; i < names.count; i++) {
		(void)snprintf(pack->path + len, sizeof pack->path - len, "%s%s",
			len > 0 ? "/" : "", names.list[i]);
		rv = rv != 0 ? rv : put_child(pack, dir_fd, names.list[i]);
		blx__free(names.list[i]);
	}
	pack->path[len] = '\0';
	blx__free((void *)names.list);
	return rv;
}

/* ---- the whole package ------------------------------------------------------------- */

static int put_package(struct pack *pack, int fd, const char *path)
{
	const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
	struct stat status;
	int rv;

	if (fstat(fd, &status) != 0) {
		return fail(pack, errno);
	}
	if (S_ISREG(status.st_mode) && blx__package_is_archive(name)) {
		return put_content(pack, fd, (uint64_t)status.st_size);
	}
	if (S_ISREG(status.st_mode)) {
		(void)snprintf(pack->path, sizeof pack->path, "%s", name);
		rv = put_file(pack, fd, status.st_mode | S_IXUSR, status.st_size);
	} else {
		rv = S_ISDIR(status.st_mode) ? put_children(pack, fd)
					     : blx__package_refuse_special(name, pack->error);
	}
	if (rv == 0 && !pack->has_file) {
		rv = blx__error_set(pack->error, BLX_EINVAL, "the directory has no file");
	}
	return rv != 0 ? rv : put(pack, NULL, (size_t)2 * BLOCK);
}

int blx__program_pack(
	const char *path, blx__pack_cb take, void *data, uint64_t *ret_size, blx_error *error)
{
	BLX__CLEANUP_FREE struct pack *pack = blx__calloc(1, sizeof *pack);
	int rv;
	int fd;

	if (pack == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	pack->take = take;
	pack->data = data;
	pack->error = error;
	fd = blx__fd_open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, 0);
	if (fd < 0) {
		return fail(pack, errno);
	}
	rv = put_package(pack, fd, path);
	(void)close(fd);
	rv = rv != 0 ? rv : blx__package_check_size(pack->size, error);
	rv = rv != 0 ? rv : flush(pack);
	if (rv == 0) {
		*ret_size = pack->size;
	}
	return rv;
}
