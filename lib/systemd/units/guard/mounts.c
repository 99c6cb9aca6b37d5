/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/mounts.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Replaces each prefix and the count digits after it by the byte that they stand for. */
static void unescape(char *text, const char *prefix, size_t count, int base)
{
	size_t len = strlen(prefix);
	char *to = text;

	while (*text != '\0') {
		char digits[4] = "";

		if (strncmp(text, prefix, len) == 0 && strnlen(text + len, count) == count) {
			memcpy(digits, text + len, count);
			*to++ = (char)strtol(digits, NULL, base);
			text += len + count;
		} else {
			*to++ = *text++;
		}
	}
	*to = '\0';
}

/* ID PARENT DEVICE ROOT POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS; see proc(5). */
static bool line_visit(char *line, blx__mount_cb *cb, void *data)
{
	char *tail = strstr(line, " - ");
	char *words[5] = {NULL};
	const char *type;
	char *source;

	if (tail == NULL) {
		return false;
	}
	*tail = '\0';
	tail += strlen(" - ");
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		words[i] = strsep(&line, " ");
	}
	type = strsep(&tail, " ");
	source = strsep(&tail, " ");
	if (words[4] == NULL || source == NULL) {
		return false;
	}
	unescape(words[4], "\\", 3, 8);
	unescape(source, "\\", 3, 8);
	if (strcmp(type, "autofs") != 0) {
		cb(data, &(struct blx__mount){.device = words[2],
				 .point = words[4],
				 .type = type,
				 .source = source});
	}
	return true;
}

bool blx__mounts_each(const char *path, blx__mount_cb *cb, void *data)
{
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t size = 0;
	bool ok = true;

	if (file == NULL) {
		return false;
	}
	while (ok && getline(&line, &size, file) > 0) {
		ok = line_visit(line, cb, data);
	}
	ok = ok && feof(file);
	free(line); /* allocated by libc */
	(void)fclose(file);
	return ok;
}

/* As systemd-escape --path does. */
bool blx__mount_unit_of(const char *path, size_t len, char ret_name[BLX_UNIT_NAME_SIZE])
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:_.";
	size_t at = 0;

	PRE(path[0] == '/' && len > 1);

	for (size_t i = 1; i < len; i++) {
		if (at + sizeof "\\x2d.mount" > BLX_UNIT_NAME_SIZE) {
			return false;
		}
		if (path[i] == '/') {
			ret_name[at++] = '-';
		} else if (strchr(plain, path[i]) != NULL && (i > 1 || path[i] != '.')) {
			ret_name[at++] = path[i];
		} else {
			at += (size_t)snprintf(
				ret_name + at, sizeof "\\x2d", "\\x%02x", (unsigned char)path[i]);
		}
	}
	memcpy(ret_name + at, ".mount", sizeof ".mount");
	return true;
}

bool blx__mount_point_of(const char *unit, char ret_point[PATH_MAX])
{
	const char *suffix = strrchr(unit, '.');

	if (suffix == NULL || strcmp(suffix, ".mount") != 0) {
		return false;
	}
	(void)snprintf(ret_point, PATH_MAX, "/%.*s", (int)(suffix - unit), unit);
	for (char *at = strchr(ret_point, '-'); at != NULL; at = strchr(at, '-')) {
		*at = '/';
	}
	unescape(ret_point, "\\x", 2, 16);
	return true;
}

bool blx__mount_covers(const char *point, const char *path)
{
	size_t len = strcmp(point, "/") == 0 ? 0 : strlen(point);

	return strncmp(path, point, len) == 0 && (path[len] == '/' || path[len] == '\0');
}
