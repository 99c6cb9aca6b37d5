/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The forms of a package in its directory. A tar archive is always unpacked, and most other files
 * have only names. A zip archive may be a jar, so it gets the forms that the requests ask for: its
 * entries, names, or both. A form is never removed, because a unit may use it. An entry displaces a
 * name.
 */
#include "program.h"

#include "core/base/package.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAMES_LEN_MAX 4096
#define ZIP_END_SIZE  22
#define PATH_SIZE     (PROGRAM_PATH_SIZE + sizeof PROGRAM_UNPACKED + NAME_MAX + 1)

struct package {
	bool is_tar; /* whatever its name: a URL such as /tarball/v1 does not say it */
	bool is_zip;
	bool is_unpacked;
	ino_t inode;
};

static const char *path_of(const char *dir, const char *name, char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "%s/%s", dir, name);
	return ret_path;
}

/* A script may precede a zip archive, as in the zipapps of Python. */
static struct package package_of(const char *dir)
{
	struct package package = {.is_tar = false};
	char bytes[BLX__PACKAGE_HEAD_SIZE];
	char path[PATH_SIZE];
	struct stat status;
	int fd = open(path_of(dir, PROGRAM_PACKAGE, path), O_RDONLY | O_CLOEXEC);
	ssize_t len = fd >= 0 && fstat(fd, &status) == 0 ? pread(fd, bytes, sizeof bytes, 0) : -1;

	if (len >= 0) {
		enum blx__package_kind kind = blx__package_kind_of(bytes, (size_t)len);

		package.is_tar = kind == BLX__PACKAGE_TAR || kind == BLX__PACKAGE_COMPRESSED;
		package.is_zip = !package.is_tar &&
				 (kind == BLX__PACKAGE_ZIP ||
					 (pread(fd, bytes, 4, status.st_size - ZIP_END_SIZE) == 4 &&
						 memcmp(bytes, "PK\5\6", 4) == 0));
		package.is_unpacked = (status.st_mode & S_IXUSR) == 0 ||
				      access(path_of(dir, PROGRAM_UNPACKED, path), F_OK) == 0;
		package.inode = status.st_ino;
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return package;
}

static bool takes_names(const struct package *package)
{
	return package->is_zip || !package->is_unpacked;
}

static bool is_dot(const char *name, size_t len)
{
	return len <= 2 && strspn(name, ".") == len;
}

/* ---- the list ---------------------------------------------------------------------- */

/* The entries of an archive count too, because they displace names. They come last, in case the
 * list is cut. */
static json_t *read_names(const char *digest, ino_t inode)
{
	char names[NAMES_LEN_MAX + NAME_MAX + 2] = "";
	char path[PATH_SIZE];
	DIR *dir = opendir(path_of(digest, PROGRAM_FILES, path));
	size_t len = 0;

	for (int pass = 0; dir != NULL && pass < 2; pass++) {
		const struct dirent *entry;

		rewinddir(dir);
		while (len < NAMES_LEN_MAX && (entry = readdir(dir)) != NULL) {
			if (!is_dot(entry->d_name, strlen(entry->d_name)) &&
				(entry->d_ino == inode) == (pass == 0)) {
				len += (size_t)snprintf(names + len, sizeof names - len, "%s%s",
					len > 0 ? "/" : "", entry->d_name);
			}
		}
	}
	if (dir != NULL) {
		(void)closedir(dir);
	}
	make_printable(names);
	return json_string(names);
}

json_t *program_describe_forms(const char *digest)
{
	struct package package = package_of(digest);

	return !takes_names(&package)
		       ? json_object()
		       : json_pack("{s:o, s:o*}", "names", read_names(digest, package.inode),
				 "packed",
				 package.is_zip && !package.is_unpacked ? json_true() : NULL);
}

/* ---- names ------------------------------------------------------------------------- */

/* Returns the names that the request asks for, with a slash between them. */
static const char *names_of(const struct program *program)
{
	const char *names = request_text(program->request, "names");

	return names != NULL ? names : "";
}

/* Makes each name in the directory of a program a hard link to its package. */
static int add_names(const struct program *program, const char *dir)
{
	char package[PATH_SIZE];
	char path[PATH_SIZE];
	size_t len;

	if (chmod(path_of(dir, PROGRAM_PACKAGE, package), 0555) != 0) {
		return program_fail(program, "change", package);
	}
	for (const char *name = names_of(program); *name != '\0';
		name += len + (name[len] == '/')) {
		len = strcspn(name, "/");
		if (len >= BLX__PACKAGE_NAME_SIZE || is_dot(name, len)) {
			return request_fail(program->request, BLX_EINVAL,
				"read request: \"names\" has an invalid name");
		}
		(void)snprintf(path, sizeof path, "%s/" PROGRAM_FILES "/%.*s", dir, (int)len, name);
		if (link(package, path) != 0 && errno != EEXIST) {
			return program_fail(program, "create", path);
		}
	}
	return program_sync_dir(program, path_of(dir, PROGRAM_FILES, path));
}

/* ---- entries ----------------------------------------------------------------------- */

static bool asks_for_entries(const struct program *program)
{
	return names_of(program)[0] == '\0' ||
	       json_is_true(json_object_get(program->request->body, "unpack"));
}

static int note_unpacked(const struct program *program, const char *dir)
{
	char path[PATH_SIZE];
	int fd = open(path_of(dir, PROGRAM_UNPACKED, path), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0) {
		return program_fail(program, "create", path);
	}
	(void)close(fd);
	return program_sync_dir(program, dir);
}

static int create_dir(const struct program *program)
{
	char path[PATH_SIZE];
	int rv = program_remove_tree(program, path_of(program->part, PROGRAM_FILES, path));

	return rv != 0 || mkdir(path, 0755) == 0 ? rv : program_fail(program, "create", path);
}

/* Unpacks the package in that directory into DIGEST.part/files. */
static int unpack_from(struct program *program, const char *dir)
{
	char path[PATH_SIZE];
	int rv = create_dir(program);
	int package_fd = open(path_of(dir, PROGRAM_PACKAGE, path), O_RDONLY | O_CLOEXEC);
	int dir_fd =
		open(path_of(program->part, PROGRAM_FILES, path), O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (rv == 0) {
		rv = package_fd >= 0 && dir_fd >= 0 ? program_unpack(program, package_fd, dir_fd)
						    : program_fail(program, "open", dir);
	}
	(void)close(package_fd);
	(void)close(dir_fd);
	return rv;
}

/* A definition that runs the file by its name must not fail for one that wants its entries. */
static bool may_stay_packed(const struct program *program, int code)
{
	return names_of(program)[0] != '\0' &&
	       (code == BLX_EINVAL || code == BLX_ETOOBIG || code == BLX_ENOSYS);
}

/* Each entry at the top is whole and synced, so one that an earlier process has moved stays. */
static int move_entry(const struct program *program, int from_fd, const char *name, ino_t inode)
{
	char path[PATH_SIZE];
	struct stat status;

	(void)snprintf(path, sizeof path, "%s/" PROGRAM_FILES "/%s", program->digest, name);
	if (lstat(path, &status) == 0 && status.st_ino != inode) {
		return 0;
	}
	(void)unlink(path);
	return renameat(from_fd, name, AT_FDCWD, path) == 0 ? 0
							    : program_fail(program, "create", name);
}

static int move_entries(const struct program *program, ino_t inode)
{
	const struct dirent *entry;
	char path[PATH_SIZE];
	DIR *dir = opendir(path_of(program->part, PROGRAM_FILES, path));
	int rv = 0;

	if (dir == NULL) {
		return program_fail(program, "read", path);
	}
	for (errno = 0; rv == 0 && (entry = readdir(dir)) != NULL; errno = 0) {
		if (!is_dot(entry->d_name, strlen(entry->d_name))) {
			rv = move_entry(program, dirfd(dir), entry->d_name, inode);
		}
	}
	rv = rv != 0 || errno == 0 ? rv : program_fail(program, "read", path);
	(void)closedir(dir);
	return rv != 0 ? rv
		       : program_sync_dir(program, path_of(program->digest, PROGRAM_FILES, path));
}

/* Units may run in the directory, so it stays in place. */
static int add_entries(struct program *program, ino_t inode)
{
	int rv = program_remove_tree(program, program->part);
	blx_error why;

	if (rv == 0 && mkdir(program->part, 0700) == 0) {
		program->part_fd = open(program->part, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	}
	if (rv == 0 && program->part_fd < 0) {
		rv = program_fail(program, "create", program->part);
	}
	rv = rv != 0 ? rv : unpack_from(program, program->digest);
	rv = rv != 0 ? rv : program_sync_part(program);
	rv = rv != 0 ? rv : move_entries(program, inode);
	rv = rv != 0 ? rv : note_unpacked(program, program->digest);
	why = program->request->error;
	(void)program_remove_tree(program, program->part);
	program->request->error = why;
	return may_stay_packed(program, rv) ? 0 : rv;
}

/* ---- requests ---------------------------------------------------------------------- */

int program_create_forms(struct program *program)
{
	struct package package = package_of(program->part);
	bool has_names = names_of(program)[0] != '\0' && !package.is_tar;
	int rv;

	if (fchmod(program->package_fd, 0444) != 0) {
		return program_fail(program, "change", PROGRAM_PACKAGE);
	}
	/* The kernel executes no file that is open for writing. */
	(void)close(program->package_fd);
	program->package_fd = -1;
	if (!has_names) {
		return unpack_from(program, program->part);
	}
	if (package.is_zip && asks_for_entries(program)) {
		rv = unpack_from(program, program->part);
		rv = rv == 0                        ? note_unpacked(program, program->part)
		     : may_stay_packed(program, rv) ? create_dir(program)
						    : rv;
	} else {
		rv = create_dir(program);
	}
	return rv != 0 ? rv : add_names(program, program->part);
}

int program_add_forms(struct program *program)
{
	struct package package = package_of(program->digest);
	int rv = 0;

	if (package.is_zip && !package.is_unpacked && asks_for_entries(program)) {
		rv = add_entries(program, package.inode);
	}
	if (rv != 0 || names_of(program)[0] == '\0' || !takes_names(&package)) {
		return rv;
	}
	rv = package.is_unpacked ? note_unpacked(program, program->digest) : 0;
	return rv != 0 ? rv : add_names(program, program->digest);
}
