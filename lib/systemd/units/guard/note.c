/* SPDX-License-Identifier: Apache-2.0 */
/* The file "note" has a line for the first shared path, one for DRBD, one for each part, and one
 * for each further shared path. */
#include "systemd/units/guard/note.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_PATH_SIZE (PATH_MAX + 16)

/* Each string has room for its line's end, in the place of its 0. */
#define TEXT_SIZE (sizeof(struct blx__note) + 1)

static const char *path_of(
	const struct blx__note_dir *dir, const char *name, char ret_path[FILE_PATH_SIZE])
{
	(void)snprintf(ret_path, FILE_PATH_SIZE, "%s/%.14s", dir->path, name);
	return ret_path;
}

/* blx__unit_gate_check() limits the length of run_dir. */
struct blx__note_dir *blx__note_dir(
	struct blx__note_dir *dir, const char *run_dir, const char *unit)
{
	(void)snprintf(
		dir->path, sizeof dir->path, "%.3000s/" BLX__NOTES_DIR "/%.300s", run_dir, unit);
	return dir;
}

bool blx__note_has(const struct blx__note_dir *dir, const char *name)
{
	char path[FILE_PATH_SIZE];
	struct stat status;

	return lstat(path_of(dir, name, path), &status) == 0 || errno == ENOMEM;
}

/* mknod(2) needs no descriptor. */
bool blx__note_set(const struct blx__note_dir *dir, const char *name)
{
	char path[FILE_PATH_SIZE];

	return mknod(path_of(dir, name, path), S_IFREG | 0644, 0) == 0 || errno == EEXIST;
}

void blx__note_unset(const struct blx__note_dir *dir, const char *name)
{
	char path[FILE_PATH_SIZE];

	(void)unlink(path_of(dir, name, path));
}

/* Driver and prober write at the same time, so each file has its own temporary name. */
int blx__note_put(
	const struct blx__note_dir *dir, const char *name, const char *text, blx_error *error)
{
	char path[FILE_PATH_SIZE];
	char tmp[FILE_PATH_SIZE + 4];
	size_t len = strlen(text);
	bool ok;
	int fd;

	(void)snprintf(tmp, sizeof tmp, "%s.new", path_of(dir, name, path));
	fd = blx__fd_open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	errno = fd >= 0 ? ENOSPC : errno; /* of a short write */
	ok = fd >= 0 && write(fd, text, len) == (ssize_t)len && rename(tmp, path) == 0;
	if (!ok) {
		(void)blx__error_set(error, BLX_EIO, "write %.200s: %s", path, strerror(errno));
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return ok ? 0 : BLX_EIO;
}

void blx__note_get(const struct blx__note_dir *dir, const char *name, char *ret_text, size_t size)
{
	char path[FILE_PATH_SIZE];

	blx__kernel_file_read(path_of(dir, name, path), ret_text, size);
}

/* Any user could lock the directory, which the gate of any user must be able to read. */
int blx__note_lock(const struct blx__note_dir *dir, bool waits)
{
	char path[FILE_PATH_SIZE];
	int fd = blx__fd_open(path_of(dir, "lock", path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0 && flock(fd, waits ? LOCK_EX : LOCK_EX | LOCK_NB) != 0) {
		int errnum = errno;

		(void)close(fd);
		errno = errnum;
		return -1;
	}
	return fd;
}

int blx__note_closed_fd(const struct blx__note_dir *dir)
{
	char path[FILE_PATH_SIZE];

	return blx__fd_open(path_of(dir, BLX__NOTE_CLOSED, path), O_RDONLY | O_CLOEXEC, 0);
}

static void note_encode(const struct blx__note *note, char ret_text[TEXT_SIZE])
{
	char *at = stpcpy(stpcpy(ret_text, note->shared_count > 0 ? note->shared[0] : ""), "\n");

	at = stpcpy(stpcpy(at, note->drbd), "\n");
	for (size_t i = 0; i < note->count; i++) {
		at = stpcpy(stpcpy(at, note->parts[i]), "\n");
	}
	for (size_t i = 1; i < note->shared_count; i++) {
		at = stpcpy(stpcpy(at, note->shared[i]), "\n");
	}
}

int blx__note_open(const struct blx__note_dir *dir, const struct blx__note *note, blx_error *error)
{
	char text[TEXT_SIZE];
	int rv = blx__dir_make(dir->path, error);
	int fd;

	if (rv != 0) {
		return rv;
	}
	fd = blx__note_lock(dir, false);
	if (fd < 0) {
		return errno == EWOULDBLOCK
			       ? BLX_EBUSY
			       : blx__error_set(error, blx__code_of_errno(errno), "lock %.200s: %s",
					 dir->path, strerror(errno));
	}
	note_encode(note, text);
	rv = blx__note_put(dir, BLX__NOTE_ITSELF, text, error);
	if (rv == 0) {
		blx__note_unset(dir, BLX__NOTE_STOPPED);
		blx__note_unset(dir, BLX__NOTE_CAUSE);
		blx__note_unset(dir, BLX__NOTE_CLOSED);
	}
	(void)close(fd);
	return rv;
}

/* A note that is closed during the write may come back without a prober. It stays closed then, and
 * the next stop starts one. */
int blx__note_amend(const struct blx__note_dir *dir, const struct blx__note *note, blx_error *error)
{
	char text[TEXT_SIZE];
	int rv = 0;

	note_encode(note, text);
	if (!blx__note_has(dir, BLX__NOTE_CLOSED)) {
		rv = blx__note_put(dir, BLX__NOTE_ITSELF, text, error);
	}
	return rv == 0 && blx__note_has(dir, BLX__NOTE_CLOSED)
		       ? blx__error_set(error, BLX_ESKIPPED,
				 "start %.200s: the host lease has ended meanwhile",
				 strrchr(dir->path, '/') + 1)
		       : rv;
}

static bool line_take(const char **at, char *ret_line, size_t size)
{
	size_t len = strcspn(*at, "\n");

	if ((*at)[len] != '\n' || len >= size) {
		return false;
	}
	memcpy(ret_line, *at, len);
	ret_line[len] = '\0';
	*at += len + 1;
	return true;
}

bool blx__note_read(const struct blx__note_dir *dir, struct blx__note *ret_note)
{
	const size_t parts_max = sizeof ret_note->parts / sizeof ret_note->parts[0];
	char text[TEXT_SIZE];
	const char *at = text;

	blx__note_get(dir, BLX__NOTE_ITSELF, text, sizeof text);
	if (!line_take(&at, ret_note->shared[0], sizeof ret_note->shared[0]) ||
		!line_take(&at, ret_note->drbd, sizeof ret_note->drbd)) {
		return false;
	}
	ret_note->count = 0;
	while (ret_note->count < parts_max && *at != '/' &&
		line_take(&at, ret_note->parts[ret_note->count], sizeof ret_note->parts[0])) {
		ret_note->count++;
	}
	ret_note->shared_count = ret_note->shared[0][0] != '\0';
	while (ret_note->shared_count < BLX__DISKS_MAX && *at == '/' &&
		line_take(&at, ret_note->shared[ret_note->shared_count],
			sizeof ret_note->shared[0])) {
		ret_note->shared_count++;
	}
	return *at == '\0';
}

/* The note goes last, so that a prober that dies here leaves work for the next one. */
void blx__note_remove(const struct blx__note_dir *dir)
{
	static const char *const names[] = {BLX__NOTE_RESET, BLX__NOTE_EXPOSED, BLX__NOTE_RAISED,
		BLX__NOTE_MOUNTS, BLX__NOTE_CAUSE, BLX__NOTE_PROBED, BLX__NOTE_ITSELF};

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		blx__note_unset(dir, names[i]);
	}
}

void blx__note_forget(const struct blx__note_dir *dir)
{
	if (blx__note_has(dir, "") && !blx__note_has(dir, BLX__NOTE_ITSELF)) {
		blx__note_remove(dir);
		blx__note_unset(dir, BLX__NOTE_STOPPED);
		blx__note_unset(dir, BLX__NOTE_CLOSED);
		blx__note_unset(dir, "lock");
		(void)rmdir(dir->path);
	}
}

bool blx__note_is_closed(const char *run_dir, const char *unit)
{
	struct blx__note_dir dir;

	return blx__note_has(blx__note_dir(&dir, run_dir, unit), BLX__NOTE_CLOSED);
}
