/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates the files of a program from the records of the child, once the listing has accepted them.
 * It follows no link, and takes neither owners, times nor attributes. Of a mode it takes only
 * whether the file is executable.
 */
#include "child.h"

#include "../files.h"
#include "core/archive/listing.h"
#include "core/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Far beyond the limit of a path, so that the helper sees that a longer one exceeds it. */
#define PATH_CUT 16384

_Static_assert(BLX__ARCHIVE_CHUNK <= PROGRAM_CHUNK, "a record has a whole chunk");

struct unpack {
	struct program *program;
	blx_error *error; /* of the request */
	int top_fd;       /* borrowed */
	struct blx__listing listing;
	struct blx__listing_step step; /* of the current entry */
	int file_fd;                   /* of that, if it is a file; otherwise -1 */
	struct record record;
};

/* ---- in the child ------------------------------------------------------------------ */

static int send_entry(void *data, const struct blx__archive_entry *entry, blx_error *error)
{
	static char body[2 * PATH_CUT + 2];
	int len = snprintf(body, sizeof body, "%.*s%c%.*s", PATH_CUT, entry->path, '\0', PATH_CUT,
		entry->target);

	child_send((struct record_head){.type = (uint16_t)(RECORD_ENTRY + (int)entry->type),
			   .mode = (uint16_t)entry->mode,
			   .size = entry->size,
			   .len = (uint32_t)len},
		body);
	return 0;
}

static int send_content(void *data, const void *bytes, size_t len, blx_error *error)
{
	child_send((struct record_head){.type = RECORD_DATA, .len = (uint32_t)len}, bytes);
	return 0;
}

/* The helper discards the entries unless RECORD_END follows. */
static void send_archive(const void *unused)
{
	const struct blx__archive_visitor visitor = {send_entry, send_content, NULL};
	blx_error error = BLX_ERROR_INIT;
	struct blx__archive *archive = NULL;
	int rv = blx__archive_create(&archive, &error);

	child_confine();
	rv = rv != 0 ? rv : blx__archive_read(archive, STDIN_FILENO, &visitor, &error);
	if (rv != 0) {
		child_fail(rv == BLX_ENOSYS ? RECORD_MISSING : RECORD_FAILURE, "%s", error.message);
	}
}

/* ---- entries ----------------------------------------------------------------------- */

static int fail_create(const struct unpack *unpack)
{
	return program_fail(unpack->program, "create", unpack->step.path);
}

static int open_dir(int dir_fd, const char *name)
{
	return openat(dir_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Opens the directory of a clean path, and creates the missing ones. */
static int open_parent(const struct unpack *unpack, const char *path, int *ret_fd)
{
	char name[BLX__PACKAGE_NAME_SIZE];
	const char *slash;
	int fd = open_dir(unpack->top_fd, ".");
	int rv = fd >= 0 ? 0 : fail_create(unpack);

	for (const char *at = path; rv == 0 && (slash = strchr(at, '/')) != NULL; at = slash + 1) {
		int above_fd = fd;

		memcpy(name, at, (size_t)(slash - at));
		name[slash - at] = '\0';
		fd = open_dir(above_fd, name);
		if (fd < 0 && errno == ENOENT && mkdirat(above_fd, name, 0755) == 0) {
			fd = open_dir(above_fd, name);
		}
		rv = fd >= 0 ? 0 : fail_create(unpack);
		(void)close(above_fd);
	}
	*ret_fd = fd;
	return rv;
}

static int create_hardlink(const struct unpack *unpack, int dir_fd)
{
	const struct blx__listing_step *step = &unpack->step;
	int from_fd = -1;
	int rv = open_parent(unpack, step->source, &from_fd);

	if (rv != 0) {
		return rv;
	}
	if (linkat(from_fd, base_name(step->source), dir_fd, base_name(step->path), 0) != 0) {
		rv = fail_create(unpack);
	}
	(void)close(from_fd);
	return rv;
}

static int create_entry(struct unpack *unpack, const struct blx__archive_entry *entry, int dir_fd)
{
	const char *name = base_name(unpack->step.path);

	if (unpack->step.replaces && unlinkat(dir_fd, name, 0) != 0) {
		return fail_create(unpack);
	}
	switch (entry->type) {
	case BLX__ARCHIVE_FILE:
		unpack->file_fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			(entry->mode & S_IXUSR) != 0 ? 0555 : 0444);
		return unpack->file_fd >= 0 ? 0 : fail_create(unpack);
	case BLX__ARCHIVE_DIRECTORY:
		return mkdirat(dir_fd, name, 0755) == 0 || errno == EEXIST ? 0
									   : fail_create(unpack);
	case BLX__ARCHIVE_SYMLINK:
		return symlinkat(entry->target, dir_fd, name) == 0 ? 0 : fail_create(unpack);
	default:
		return create_hardlink(unpack, dir_fd);
	}
}

static int add_entry(struct unpack *unpack)
{
	const struct record *record = &unpack->record;
	const struct blx__archive_entry entry = {
		.type = (enum blx__archive_type)(record->head.type - RECORD_ENTRY),
		.mode = record->head.mode,
		.size = record->head.size,
		.path = record->body,
		.target = record->body + strlen(record->body) + 1};
	int dir_fd = -1;
	int rv = blx__listing_add(&unpack->listing, &entry, &unpack->step, unpack->error);

	if (rv != 0 || unpack->step.path[0] == '\0') {
		return rv;
	}
	rv = program_check_space(unpack->program, entry.type == BLX__ARCHIVE_FILE ? entry.size : 0);
	rv = rv != 0 ? rv : open_parent(unpack, unpack->step.path, &dir_fd);
	if (rv == 0) {
		rv = create_entry(unpack, &entry, dir_fd);
		(void)close(dir_fd);
	}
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
	rv = blx__listing_add_content(
		&unpack->listing, record->body, record->head.len, unpack->error);
	return rv != 0 ? rv
		       : program_write(unpack->program, unpack->file_fd, unpack->step.path,
				 record->body, record->head.len);
}

static int take_records(struct unpack *unpack, struct child *child)
{
	int rv = child_receive(child, &unpack->record);

	while (rv == 0 && unpack->record.head.type != RECORD_END) {
		rv = take_record(unpack);
		rv = rv != 0 ? rv : child_receive(child, &unpack->record);
	}
	close_file(unpack);
	return rv != 0 ? rv : blx__listing_check_end(&unpack->listing, unpack->error);
}

int program_unpack(struct program *program, int package_fd, int dir_fd)
{
	BLX__CLEANUP_FREE struct unpack *unpack = blx__calloc(1, sizeof *unpack);
	struct child child = {.program = program, .failure_code = BLX_EINVAL};
	int rv;

	if (unpack == NULL) {
		return BLX_ENOMEM;
	}
	unpack->program = program;
	unpack->error = &program->request->error;
	unpack->top_fd = dir_fd;
	unpack->file_fd = -1;
	rv = child_start(&child, send_archive, NULL, package_fd);
	rv = rv != 0 ? rv : take_records(unpack, &child);
	child_finish(&child);
	program->entries = unpack->listing.totals.entries;
	blx__listing_finish(&unpack->listing);
	return rv;
}
