/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/journal.h"

#include "ops/base/utc.h"

#include <blixard/blixard.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define LINE_SIZE 1024

/* Set once, before a second thread starts. */
static bool to_journal;
static int level_limit;
static blx_log_fields_cb copy_cb;

/* Returns whether standard error is the journal: JOURNAL_STREAM names its device and inode. */
static bool is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	unsigned long long device;
	unsigned long long inode;
	struct stat st;

	return stream != NULL && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
	       fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

static int prefix(char *line, size_t size, int level)
{
	static const char *const names[] = {"error", "warn", "info", "debug"};
	static const int priorities[] = {3, 4, 6, 7};
	size_t i = level < 0 ? 0 : (level > BLX_LOG_DEBUG ? BLX_LOG_DEBUG : (size_t)level);
	char now[UTC_SIZE];

	if (to_journal) {
		return snprintf(line, size, "<%d>", priorities[i]);
	}
	return snprintf(line, size, "%s %s ", blx__utc_text(blx__utc_now_ms(), now), names[i]);
}

/* Writes exactly one line. Control bytes are escaped, so that a peer's text cannot forge a line. */
static void write_line(int level, const char *component, const char *message)
{
	char line[LINE_SIZE];
	int len = prefix(line, sizeof line - 1, level);

	len += snprintf(line + len, sizeof line - 1 - (size_t)len, "%.64s: ", component);
	len += (int)blx_text_escape(
		message, strlen(message), line + len, sizeof line - 1 - (size_t)len);
	len = (int)strnlen(line, (size_t)len); /* a long one is cut */
	line[len++] = '\n';
	/* A failure to write the log cannot be reported anywhere. */
	if (write(STDERR_FILENO, line, (size_t)len) < 0) {
		return;
	}
}

/* ---- messages with fields ------------------------------------------------------------ */

/* The socket of the journal for messages with fields; -1: there is none. */
static int journal_fd = -1;

static void journal_open(void)
{
	static const struct sockaddr_un address = {
		.sun_family = AF_UNIX, .sun_path = "/run/systemd/journal/socket"};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
		(void)close(fd);
		fd = -1;
	}
	journal_fd = fd;
}

/* Appends a line NAME=VALUE. Control bytes would end it early, or start another field. */
static void add_field(char *to, size_t size, const char *name, const char *value)
{
	size_t len = strlen(to);
	char escaped[LINE_SIZE];

	(void)blx_text_escape(value, strlen(value), escaped, sizeof escaped);
	(void)snprintf(to + len, size - len, "%s=%s\n", name, escaped);
}

/* Sends the message to the journal with its fields. Never waits: the library's loop calls it. */
static bool send_fields(int level, const char *message, const blx_log_field *fields, size_t count)
{
	static const char *const priorities[] = {"3", "4", "6", "7"};
	char text[4 * LINE_SIZE] = "";
	size_t i;

	if (journal_fd < 0 || level < 0 || level > BLX_LOG_DEBUG) {
		return false;
	}
	add_field(text, sizeof text - 1, "PRIORITY", priorities[level]);
	add_field(text, sizeof text - 1, "SYSLOG_IDENTIFIER", "blixard");
	add_field(text, sizeof text - 1, "MESSAGE", message);
	for (i = 0; i < count; i++) {
		add_field(text, sizeof text - 1, fields[i].name, fields[i].value);
	}
	return send(journal_fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

static void on_log_fields(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *data)
{
	if (copy_cb != NULL) {
		copy_cb(level, component, message, fields, count, data);
	}
	if (level <= level_limit && (count == 0 || !send_fields(level, message, fields, count))) {
		write_line(level, component, message);
	}
}

static void on_log(int level, const char *component, const char *message, void *data)
{
	on_log_fields(level, component, message, NULL, 0, data);
}

void blx__journal_start(int level_max)
{
	to_journal = is_journal();
	level_limit = level_max;
	blx_log_set(level_max, on_log, NULL);
	if (to_journal) {
		journal_open();
	}
	blx_log_fields_set(on_log_fields);
}

void blx__journal_copy_to(blx_log_fields_cb copy)
{
	copy_cb = copy;
	blx_log_set(level_limit > BLX_LOG_INFO ? level_limit : BLX_LOG_INFO, on_log, NULL);
}

void blx__journal(int level, const char *format, ...)
{
	char message[LINE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	on_log(level, "blixard", message, NULL);
}
