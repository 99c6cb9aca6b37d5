/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/reload_log.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

/* Workers log to the same file meanwhile. */
#define TAIL_BYTES 32768

static bool appends(uint32_t pid)
{
	char text[256];
	char path[40];
	const char *at;

	(void)snprintf(path, sizeof path, "/proc/%u/fdinfo/2", (unsigned)pid);
	blx__kernel_file_read(path, text, sizeof text);
	at = strstr(text, "flags:");
	return at != NULL && (strtoul(at + strlen("flags:"), NULL, 8) & (O_ACCMODE | O_APPEND)) ==
				     (O_WRONLY | O_APPEND);
}

/* Returns a descriptor with O_PATH; negative: it is no such file. A process must not get the lines
 * of a file that it could only name. */
static int find_file(uint32_t pid, struct stat *ret_status)
{
	char path[40];
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%u/fd/2", (unsigned)pid);
	fd = blx__fd_open(path, O_PATH | O_CLOEXEC, 0);
	if (fd >= 0 &&
		(fstat(fd, ret_status) != 0 || !S_ISREG(ret_status->st_mode) || !appends(pid))) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

/* blixard-agentd cannot override a file's mode, and Debian's log belongs to www-data. */
static int open_as_owner(int path_fd, uid_t owner)
{
	char path[40];
	int fd;

	(void)snprintf(path, sizeof path, "/proc/self/fd/%d", path_fd);
	fd = blx__fd_open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC, 0);
	if (fd < 0) {
		(void)setfsuid(owner);
		fd = blx__fd_open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC, 0);
		(void)setfsuid(geteuid());
	}
	return fd;
}

struct blx__reload_log blx__reload_log_end(uint32_t pid)
{
	struct stat status;
	int fd = find_file(pid, &status);

	if (fd < 0) {
		return (struct blx__reload_log){.pid = 0};
	}
	(void)close(fd);
	return (struct blx__reload_log){pid, status.st_dev, status.st_ino, status.st_size};
}

static void read_news(const struct blx__reload_log *log, char ret_text[TAIL_BYTES + 1])
{
	struct stat status;
	int path_fd = log->pid != 0 ? find_file(log->pid, &status) : -1;
	ssize_t len = 0;
	int fd = -1;

	if (path_fd >= 0) {
		if (status.st_dev == log->device && status.st_ino == log->inode) {
			fd = open_as_owner(path_fd, status.st_uid);
		}
		(void)close(path_fd);
	}
	if (fd >= 0) {
		len = pread(fd, ret_text, TAIL_BYTES,
			status.st_size - log->size > TAIL_BYTES ? status.st_size - TAIL_BYTES
								: log->size);
		(void)close(fd);
	}
	ret_text[len > 0 ? len : 0] = '\0';
}

bool blx__reload_log_find_error(
	const struct blx__reload_log *log, char ret_line[BLX__RELOAD_LOG_LINE_SIZE])
{
	char text[TAIL_BYTES + 1];
	const char *last = NULL;
	char mark[32];

	read_news(log, text);
	(void)snprintf(mark, sizeof mark, "[emerg] %u#", (unsigned)log->pid);
	for (const char *at = strstr(text, mark); at != NULL; at = strstr(at + 1, mark)) {
		last = at;
	}
	if (last != NULL) {
		(void)snprintf(ret_line, BLX__RELOAD_LOG_LINE_SIZE, "%.*s",
			(int)strcspn(last, "\n"), last);
	}
	return last != NULL;
}
