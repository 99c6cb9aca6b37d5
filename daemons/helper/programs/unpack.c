/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates the files of a program from the records of the child. It follows no link, replaces
 * nothing, and takes neither owners, times nor attributes. Of a mode it takes only whether the file
 * is executable.
 */
#include "child.h"

#include "../files.h"
#include "core/base/mem.h"
#include "core/base/package.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

struct unpack {
	struct program *program;
	blx_error *error; /* of the request */
	int top_fd;       /* borrowed */
	struct blx__package_totals totals;
	bool has_file;
	char path[BLX__PACKAGE_PATH_SIZE]; /* of the current entry */
	int file_fd;                       /* of that, if it is a file; otherwise -1 */
	struct record record;
};

static int fail_create(const struct unpack *unpack)
{
	if (errno == EEXIST) {
		return request_fail(unpack->program->request, BLX_EINVAL,
			"the archive has \"%.100s\" twice", unpack->path);
	}
	return program_fail(unpack->program, "create", unpack->path);
}

static int open_dir(int dir_fd, const char *name)
{
	return openat(dir_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Opens the directory with this name, and creates it if it is missing. path is for messages. */
static int enter(struct unpack *unpack, int dir_fd, const char *name, const char *path, int *ret_fd)
{
	int fd = open_dir(dir_fd, name);

	if (fd < 0 && errno == ENOENT) {
		/* The entry of a directory was counted already. */
		int rv = blx__package_count(&unpack->totals,
			unpack->record.head.type != RECORD_DIRECTORY || name != base_name(path), 0,
			unpack->error);

		if (rv != 0) {
			return rv;
		}
		fd = mkdirat(dir_fd, name, 0755) == 0 ? open_dir(dir_fd, name) : -1;
	}
	if (fd < 0 && (errno == ENOTDIR || errno == ELOOP)) {
		return request_fail(unpack->program->request, BLX_EINVAL,
			"the path \"%.100s\" leads through \"%.40s\", which is a link or a file",
			path, name);
	}
	*ret_fd = fd;
	return fd >= 0 ? 0 : fail_create(unpack);
}

/* Opens the directory of a clean path. */
static int open_parent(struct unpack *unpack, const char *path, int *ret_fd)
{
	char name[BLX__PACKAGE_NAME_SIZE];
	const char *slash;
	int fd = open_dir(unpack->top_fd, ".");
	int rv = fd >= 0 ? 0 : fail_create(unpack);

	for (const char *at = path; rv == 0 && (slash = strchr(at, '/')) != NULL; at = slash + 1) {
		int above_fd = fd;

		memcpy(name, at, (size_t)(slash - at));
		name[slash - at] = '\0';
		rv = enter(unpack, above_fd, name, path, &fd);
		(void)close(above_fd);
	}
	*ret_fd = rv == 0 ? fd : -1;
	return rv;
}

/* ---- the kinds of entries ---------------------------------------------------------- */

static int add_file(struct unpack *unpack, int dir_fd)
{
	const struct record_head *head = &unpack->record.head;
	struct blx__package_totals claimed = unpack->totals;
	int rv = blx__package_check_mode(unpack->path, head->mode, unpack->error);

	rv = rv != 0 ? rv : blx__package_count(&claimed, 0, head->size, unpack->error);
	rv = rv != 0 ? rv : program_check_space(unpack->program, head->size);
	if (rv != 0) {
		return rv;
	}
	unpack->has_file = true;
	unpack->file_fd = openat(dir_fd, base_name(unpack->path),
		O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, (head->mode & S_IXUSR) != 0 ? 0555 : 0444);
	return unpack->file_fd >= 0 ? 0 : fail_create(unpack);
}

static int add_directory(struct unpack *unpack, int dir_fd)
{
	int fd = -1;
	int rv = enter(unpack, dir_fd, base_name(unpack->path), unpack->path, &fd);

	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

static int add_symlink(struct unpack *unpack, int dir_fd, const char *target)
{
	int rv = blx__package_check_link(unpack->path, target, unpack->error);

	if (rv == 0 && symlinkat(target, dir_fd, base_name(unpack->path)) != 0) {
		rv = fail_create(unpack);
	}
	return rv;
}

/* A symbolic link would lead elsewhere from its second place. */
static int add_hardlink(struct unpack *unpack, int dir_fd, const char *target)
{
	char path[BLX__PACKAGE_PATH_SIZE];
	struct stat status;
	int from_fd = -1;
	int rv = blx__package_clean_path(target, path, unpack->error);

	rv = rv != 0 ? rv : open_parent(unpack, path, &from_fd);
	if (rv != 0) {
		return rv;
	}
	if (fstatat(from_fd, base_name(path), &status, AT_SYMLINK_NOFOLLOW) != 0 ||
		!S_ISREG(status.st_mode)) {
		rv = request_fail(unpack->program->request, BLX_EINVAL,
			"the hard link \"%.60s\" names \"%.60s\", which is no earlier file of the "
			"archive",
			unpack->path, target);
	} else if (linkat(from_fd, base_name(path), dir_fd, base_name(unpack->path), 0) != 0) {
		rv = fail_create(unpack);
	}
	(void)close(from_fd);
	return rv;
}

static int add_entry(struct unpack *unpack)
{
	const char *path = unpack->record.body;
	const char *target = path + strlen(path) + 1;
	unsigned type = unpack->record.head.type;
	int dir_fd = -1;
	int rv = blx__package_count(&unpack->totals, 1, 0, unpack->error);

	rv = rv != 0 ? rv : blx__package_clean_path(path, unpack->path, unpack->error);
	if (rv == 0 && unpack->path[0] == '\0') {
		return type == RECORD_DIRECTORY ? 0
						: request_fail(unpack->program->request, BLX_EINVAL,
							  "the archive has a file without a name");
	}
	rv = rv != 0 ? rv : program_check_space(unpack->program, 0);
	rv = rv != 0 ? rv : open_parent(unpack, unpack->path, &dir_fd);
	if (rv != 0) {
		return rv;
	}
	rv = type == RECORD_FILE        ? add_file(unpack, dir_fd)
	     : type == RECORD_DIRECTORY ? add_directory(unpack, dir_fd)
	     : type == RECORD_SYMLINK   ? add_symlink(unpack, dir_fd, target)
	     : type == RECORD_HARDLINK  ? add_hardlink(unpack, dir_fd, target)
					: blx__package_refuse_special(unpack->path, unpack->error);
	(void)close(dir_fd);
	return rv;
}

/* ---- records ----------------------------------------------------------------------- */

/* The disk starts to write now, so that the later sync of each file has little to wait for. */
static void close_file(struct unpack *unpack)
{
	if (unpack->file_fd >= 0) {
		(void)sync_file_range(unpack->file_fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		(void)close(unpack->file_fd);
		unpack->file_fd = -1;
	}
}

static int take_record(struct unpack *unpack)
{
	const struct record *record = &unpack->record;
	int rv;

	if (record->head.type != RECORD_DATA) {
		close_file(unpack);
		return add_entry(unpack);
	}
	rv = blx__package_count(&unpack->totals, 0, record->head.len, unpack->error);
	return rv != 0 ? rv
		       : program_write(unpack->program, unpack->file_fd, unpack->path, record->body,
				 record->head.len);
}

static int take_records(struct unpack *unpack, struct child *child)
{
	int rv = child_receive(child, &unpack->record);

	while (rv == 0 && unpack->record.head.type != RECORD_END) {
		rv = take_record(unpack);
		rv = rv != 0 ? rv : child_receive(child, &unpack->record);
	}
	close_file(unpack);
	if (rv == 0 && !unpack->has_file) {
		rv = request_fail(unpack->program->request, BLX_EINVAL, "the archive has no file");
	}
	return rv;
}

int program_unpack(struct program *program, int dir_fd)
{
	BLX__CLEANUP_FREE struct unpack *unpack = blx__calloc(1, sizeof *unpack);
	struct child child = {.program = program, .failure_code = BLX_EINVAL};
	int package_fd;
	int rv;

	if (unpack == NULL) {
		return BLX_ENOMEM;
	}
	unpack->program = program;
	unpack->error = &program->request->error;
	unpack->top_fd = dir_fd;
	unpack->file_fd = -1;
	package_fd = openat(program->part_fd, PROGRAM_PACKAGE, O_RDONLY | O_CLOEXEC);
	if (package_fd < 0) {
		return program_fail(program, "open", PROGRAM_PACKAGE);
	}
	rv = child_start(&child, child_read_archive, NULL, package_fd);
	(void)close(package_fd);
	rv = rv != 0 ? rv : take_records(unpack, &child);
	child_finish(&child);
	program->entries = unpack->totals.entries;
	return rv;
}
