/* SPDX-License-Identifier: Apache-2.0 */
#include "disks.h"

#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The names with which the runner's and the helper's own files begin. */
static const char *const reserved[] = {
	"current/", "booted/", "toplevel/", "flake/", "runner-", "blixard-"};

static bool is_below(const struct vm *vm, const char *path)
{
	size_t len = strlen(vm->dir);
	char rest[PATH_MAX + 2];

	if (strncmp(path, vm->dir, len) == 0 && path[len] == '/') {
		path += len + 1;
	}
	(void)snprintf(rest, sizeof rest, "/%s/", path);
	for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
		if (strncmp(rest + 1, reserved[i], strlen(reserved[i])) == 0) {
			return false;
		}
	}
	return strlen(path) < PATH_MAX && strstr(rest, "//") == NULL &&
	       strstr(rest, "/./") == NULL && strstr(rest, "/../") == NULL;
}

static bool is_named(const struct runner *runner, const char *path)
{
	json_t *writable = runner_drives(runner, true);
	json_t *read_only = runner_drives(runner, false);
	bool is = list_has(writable, path) || list_has(read_only, path);

	json_decref(writable);
	json_decref(read_only);
	return is;
}

int disks_read(struct vm *vm, const struct runner *runner, struct disks *ret_disks)
{
	const json_t *list = json_object_get(vm->request->body, "disks");
	struct disks disks = {.count = json_array_size(list)};

	if ((list != NULL && !json_is_array(list)) || disks.count > DISKS_MAX) {
		return request_fail(vm->request, BLX_EINVAL,
			"read request: \"disks\" must be a list of at most %d", DISKS_MAX);
	}
	for (size_t i = 0; i < disks.count; i++) {
		const char *path;
		int shared = 0;

		if (json_unpack(json_array_get(list, i), "{s:s,s?b}", "path", &path, "shared",
			    &shared) != 0) {
			return request_fail(vm->request, BLX_EINVAL,
				"read request: a disk must be {\"path\": text, \"shared\": bool}");
		}
		if (!is_below(vm, path) && !is_named(runner, path)) {
			return request_fail(vm->request, BLX_EPERM,
				"disk %.90s: neither an image below the VM's directory nor a drive "
				"of its runner; write the path as the runner does",
				path);
		}
		disks.at[i] = (struct disk){.path = path, .is_shared = shared};
		disks.local_count += !shared;
	}
	*ret_disks = disks;
	return 0;
}

bool disk_is(const struct disk *disk, const char *path)
{
	struct stat a;
	struct stat b;

	return strcmp(disk->path, path) == 0 ||
	       (stat(disk->path, &a) == 0 && stat(path, &b) == 0 && a.st_dev == b.st_dev &&
		       a.st_ino == b.st_ino);
}

bool disks_have(const struct disks *disks, const char *path)
{
	for (size_t i = 0; i < disks->count; i++) {
		if (disk_is(&disks->at[i], path)) {
			return true;
		}
	}
	return false;
}

const char *disks_missing(const struct disks *disks)
{
	for (size_t i = 0; i < disks->count; i++) {
		if (access(disks->at[i].path, F_OK) != 0) {
			return disks->at[i].path;
		}
	}
	return "";
}

/* Also for block devices. Returns -1 and errno on failure. */
static int64_t size_of(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	int64_t size;

	if (fd < 0) {
		return -1;
	}
	size = lseek(fd, 0, SEEK_END);
	(void)close(fd);
	return size;
}

bool disks_sizes(const struct disks *disks, char ret_sizes[DISKS_SIZES_MAX + 1])
{
	char sizes[DISKS_MAX * 24] = "";
	size_t len = 0;

	for (size_t i = 0; i < disks->count; i++) {
		int64_t size;

		if (disks->at[i].is_shared) {
			continue;
		}
		size = size_of(disks->at[i].path);
		if (size < 0) {
			return false;
		}
		len += (size_t)snprintf(sizes + len, sizeof sizes - len, "%" PRIx64 ",", size);
	}
	if (len > DISKS_SIZES_MAX) {
		return false;
	}
	memcpy(ret_sizes, sizes, len + 1);
	return true;
}

/* The image gets its name when it has its size, so a crash leaves none of another size. */
static bool create_image(const char *path, int64_t size)
{
	char draft[PATH_MAX + 16];
	bool is_made;
	int cause;
	int fd;

	(void)snprintf(draft, sizeof draft, "%s.XXXXXX", path);
	fd = mkostemp(draft, O_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	is_made = ftruncate(fd, size) == 0 && fsync(fd) == 0 && link(draft, path) == 0;
	cause = errno;
	(void)close(fd);
	(void)unlink(draft);
	errno = cause;
	return is_made;
}

static int make_image(struct vm *vm, const char *path, int64_t size)
{
	int64_t found = size_of(path);

	if (found < 0 && (errno != ENOENT || !create_image(path, size))) {
		return request_fail(vm->request, blx__code_of_errno(errno),
			"make image %.100s: %s; see ReadWritePaths= in blixard-helper(8)", path,
			strerror(errno));
	}
	if (found >= 0 && found != size) {
		return request_fail(vm->request, BLX_ECONFLICT,
			"make image %.80s: it exists with %" PRId64 " bytes instead of %" PRId64
			"; move it away",
			path, found, size);
	}
	return 0;
}

int disks_make(struct vm *vm, const struct disks *disks, const char *sizes)
{
	int64_t parsed[DISKS_MAX];
	size_t count = 0;
	int rv = 0;

	while (count < DISKS_MAX && strspn(sizes, "0123456789abcdef") - 1 < 15) {
		char *end;

		parsed[count++] = strtoll(sizes, &end, 16);
		sizes = *end == ',' ? end + 1 : "?";
	}
	if (*sizes != 0 || count != disks->local_count) {
		return request_fail(vm->request, BLX_EINVAL,
			"prepare %s: \"sizes\" does not describe its local disks; check that they "
			"exist on the source",
			vm->name);
	}
	count = 0;
	for (size_t i = 0; i < disks->count && rv == 0; i++) {
		if (!disks->at[i].is_shared) {
			rv = make_image(vm, disks->at[i].path, parsed[count++]);
		}
	}
	return rv;
}
