/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_gate_files.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

/* For a unit that leaves processes behind when it stops. Its main process gets the signal as
 * before, and the other processes end with it. This is a file of its own, because systemd
 * does not report the value that it replaces. */
static const char kill_mode_text[] = "# Written by blixard: nothing of this unit outlives it.\n"
				     "[Service]\n"
				     "KillMode=mixed\n";

static int sync_fd(int fd)
{
	return fsync(fd) == 0 ? 0 : -errno;
}

static int sync_file(int dir_fd, const char *name)
{
	int fd = blx__fd_openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0);
	int rv = fd >= 0 ? sync_fd(fd) : -errno;

	if (fd >= 0) {
		(void)close(fd);
	}
	return rv != 0 ? rv : sync_fd(dir_fd);
}

static int write_file(int fd, const char *name, const void *text, size_t len, bool is_dry)
{
	int rv = 0;

	if (blx__file_is_at(fd, name, text, len)) {
		return 0;
	}
	if (!is_dry) {
		rv = blx__file_put_at(fd, name, text, len);
		rv = rv != 0 ? rv : sync_file(fd, name);
	}
	return blx__gate_results(rv, BLX__GATE_CHANGED);
}

static int write_gate_unit(int dir_fd, const struct blx__buf *text, bool is_dry)
{
	bool existed = faccessat(dir_fd, BLX__GATE_UNIT, F_OK, 0) == 0;
	int rv = text->len > 0 ? write_file(dir_fd, BLX__GATE_UNIT, text->data, text->len, is_dry)
			       : 0;

	return rv > 0 && existed ? rv | BLX__GATE_RELOAD : rv;
}

/* systemd looks for new directories of drop-ins when this time changes. The kernel's own
 * timestamps are too coarse: two changes within a tick have the same one. */
void blx__unit_dir_stamp(int dir_fd)
{
	struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}};

	if (clock_gettime(CLOCK_REALTIME, &times[1]) == 0) {
		(void)futimens(dir_fd, times);
	}
}

static const char *name_of(const struct blx__gate_files *files)
{
	return files->name[0] != '\0' ? files->name : BLX__DROP_IN;
}

/* Writes the gate's unit first, so that it exists when the drop-in requires it. */
int blx__gate_files_write(int dir_fd, const struct blx__gate_files *files, bool is_dry)
{
	const struct blx__unit_gate_form *form = &files->form;
	const struct blx__buf *text = &files->text;
	int rv = write_gate_unit(dir_fd, &files->gate_unit, is_dry);
	int fd = rv < 0 ? rv
			: blx__dir_open_at(dir_fd, files->unit_d, !form->is_optional && !is_dry);

	if (fd < 0) {
		return fd;
	}
	if (form->leaves) {
		rv = blx__gate_results(rv, write_file(fd, BLX__KILL_DROP_IN, kill_mode_text,
						   sizeof kill_mode_text - 1, is_dry));
	}
	if (rv >= 0 && (!form->is_optional || faccessat(fd, BLX__DROP_IN, F_OK, 0) == 0)) {
		rv = blx__gate_results(
			rv, write_file(fd, name_of(files), text->data, text->len, is_dry));
	}
	(void)close(fd);
	if (rv != 0 && !is_dry) {
		blx__unit_dir_stamp(dir_fd);
		rv = blx__gate_results(rv, sync_fd(dir_fd));
	}
	return rv;
}

/* A read-only file system reports EROFS even for a file that does not exist. */
int blx__gate_file_remove(int dir_fd, const char *name, bool is_dry)
{
	struct stat stat;

	if (fstatat(dir_fd, name, &stat, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT) {
		return 0;
	}
	return is_dry || unlinkat(dir_fd, name, 0) == 0 ? BLX__GATE_CHANGED : -errno;
}

int blx__gate_files_remove(int dir_fd, const struct blx__gate_files *files, bool is_dry)
{
	int fd = blx__dir_open_at(dir_fd, files->unit_d, false);
	int rv;

	if (fd < 0) {
		return fd == -ENOTDIR || fd == -ELOOP ? 0 : fd; /* no file was written there */
	}
	rv = blx__gate_file_remove(fd, name_of(files), is_dry);
	if (files->name[0] == '\0') {
		rv = blx__gate_results(rv, blx__gate_file_remove(fd, BLX__KILL_DROP_IN, is_dry));
	}
	if (rv > 0 && !is_dry) {
		rv = blx__gate_results(rv, sync_fd(fd));
		(void)unlinkat(dir_fd, files->unit_d, AT_REMOVEDIR); /* if it is empty */
	}
	(void)close(fd);
	return rv;
}
