/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/package.h"

#include "core/base/c_locale.h"
#include "core/base/hex.h"

#include <string.h>

#define MODE_SET_ID  06000

#define TAR_MAGIC_AT 257

/* Of a component with this length. */
static bool is_here(const char *name, size_t len)
{
	return len == 0 || (len == 1 && name[0] == '.');
}

static bool is_up(const char *name, size_t len)
{
	return len == 2 && name[0] == '.' && name[1] == '.';
}

/* ---- forms ------------------------------------------------------------------------- */

enum blx__package_kind blx__package_kind_of(const void *head, size_t len)
{
	static const struct {
		const char *magic;
		size_t at;
		enum blx__package_kind kind;
	} kinds[] = {{"ustar", TAR_MAGIC_AT, BLX__PACKAGE_TAR},
		{"\x1f\x8b", 0, BLX__PACKAGE_COMPRESSED}, {"BZh", 0, BLX__PACKAGE_COMPRESSED},
		{"\3757zXZ", 0, BLX__PACKAGE_COMPRESSED},
		{"\x28\xb5\x2f\xfd", 0, BLX__PACKAGE_COMPRESSED}, {"PK\3\4", 0, BLX__PACKAGE_ZIP},
		{"7z\xbc\xaf", 0, BLX__PACKAGE_FOREIGN}, {"Rar!\x1a", 0, BLX__PACKAGE_FOREIGN},
		{"\x04\x22\x4d\x18", 0, BLX__PACKAGE_FOREIGN}, {"LZIP", 0, BLX__PACKAGE_FOREIGN},
		{"\x1f\x9d", 0, BLX__PACKAGE_FOREIGN}, {"!<arch>", 0, BLX__PACKAGE_FOREIGN},
		{"\xed\xab\xee\xdb", 0, BLX__PACKAGE_FOREIGN}, {"<!DOCTYPE", 0, BLX__PACKAGE_PAGE},
		{"<!doctype", 0, BLX__PACKAGE_PAGE}, {"<html", 0, BLX__PACKAGE_PAGE},
		{"<?xml", 0, BLX__PACKAGE_PAGE}, {"version https://git-lfs", 0, BLX__PACKAGE_LFS}};

	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		size_t magic_len = strlen(kinds[i].magic);

		if (len >= kinds[i].at + magic_len &&
			memcmp((const char *)head + kinds[i].at, kinds[i].magic, magic_len) == 0) {
			return kinds[i].kind;
		}
	}
	return BLX__PACKAGE_OTHER;
}

/* An interpreter such as perl tolerates the carriage return behind an option. */
bool blx__package_has_dos_interpreter(const void *head, size_t len)
{
	const char *line = head;
	const char *end =
		memchr(line, '\n', len < BLX__PACKAGE_HEAD_SIZE ? len : BLX__PACKAGE_HEAD_SIZE);

	return end != NULL && end - line > 2 && line[0] == '#' && line[1] == '!' &&
	       end[-1] == '\r' && memmem(line, (size_t)(end - line), " -", 2) == NULL;
}

void blx__package_interpreter(const void *head, size_t len, char ret_path[BLX__INTERPRETER_SIZE])
{
	const unsigned char *line = head;
	size_t start = 2;
	size_t end;

	ret_path[0] = '\0';
	if (len < 2 || memcmp(line, "#!", 2) != 0) {
		return;
	}
	len = len < BLX__INTERPRETER_SIZE ? len : BLX__INTERPRETER_SIZE;
	while (start < len && (line[start] == ' ' || line[start] == '\t')) {
		start++;
	}
	end = start;
	while (end < len && line[end] > ' ' && line[end] <= '~') {
		end++;
	}
	if (end < len && line[start] == '/' &&
		(line[end] == ' ' || line[end] == '\t' || line[end] == '\n')) {
		memcpy(ret_path, line + start, end - start);
		ret_path[end - start] = '\0';
	}
}

static bool ends_like_archive(const char *name, size_t len, bool in_any_case)
{
	static const char *const endings[] = {".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz",
		".tar.bz2", ".tbz2", ".tar.zst", ".zip"};

	for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
		size_t ending_len = strlen(endings[i]);

		if (len >= ending_len &&
			(in_any_case ? blx__ascii_equal_nocase(
					       name + len - ending_len, endings[i], ending_len)
				     : memcmp(name + len - ending_len, endings[i], ending_len) ==
						0)) {
			return true;
		}
	}
	return false;
}

bool blx__package_is_archive(const char *name)
{
	return ends_like_archive(name, strlen(name), false);
}

bool blx__package_url_names_archive(const char *url)
{
	char name[BLX__PACKAGE_NAME_SIZE];

	blx__package_name_of_url(url, name);
	for (size_t len; *url != '\0'; url += len + (url[len] != '\0')) {
		len = strcspn(url, "?&#");
		if (ends_like_archive(url, len, true)) {
			return true;
		}
	}
	return name[0] == '\0';
}

bool blx__package_name_decode(const char *name, char ret_name[BLX__PACKAGE_NAME_SIZE])
{
	size_t len = 0;

	for (const char *at = name; *at != '\0' && len + 1 < BLX__PACKAGE_NAME_SIZE; len++) {
		int high = *at == '%' ? blx__hex_digit_any_case(at[1]) : -1;
		int low = high >= 0 ? blx__hex_digit_any_case(at[2]) : -1;
		int c = low >= 0 ? high << 4 | low : *at;

		if (c < ' ' || c > '~' || c == '/') {
			return false;
		}
		ret_name[len] = (char)c;
		at += low >= 0 ? 3 : 1;
	}
	ret_name[len] = '\0';
	return len < strlen(name) && !is_here(ret_name, len) && !is_up(ret_name, len);
}

void blx__package_name_of_url(const char *url, char ret_name[BLX__PACKAGE_NAME_SIZE])
{
	const char *scheme_end = strstr(url, "://");
	const char *host = scheme_end != NULL ? scheme_end + 3 : url;
	const char *end = host + strcspn(host, "?#");
	const char *name = end;
	size_t len;

	while (name > host && name[-1] != '/' && name[-1] > ' ' && name[-1] <= '~') {
		name--;
	}
	len = (size_t)(end - name);
	if (name == host || name[-1] != '/' || len >= BLX__PACKAGE_NAME_SIZE ||
		is_here(name, len) || is_up(name, len)) {
		len = 0;
	}
	memcpy(ret_name, name, len);
	ret_name[len] = '\0';
	if (blx__package_is_archive(ret_name)) {
		ret_name[0] = '\0';
	}
}

/* ---- entries ----------------------------------------------------------------------- */

/* Returns the component behind the one with this length. */
static const char *next_component(const char *name, size_t len)
{
	return name + len + (name[len] == '/');
}

int blx__package_clean_path(
	const char *path, char ret_path[BLX__PACKAGE_PATH_SIZE], blx_error *error)
{
	unsigned depth = 0;
	size_t used = 0;
	size_t len;

	for (const char *name = path; *name != '\0'; name = next_component(name, len)) {
		len = strcspn(name, "/");
		if (path[0] == '/' || is_up(name, len)) {
			return blx__error_set(error, BLX_EINVAL,
				"the path \"%.100s\" leaves the program's directory; pack it from "
				"its top, as by \"tar -C DIR .\"",
				path);
		}
		if (is_here(name, len)) {
			continue;
		}
		if (++depth > BLX__PACKAGE_DEPTH_MAX) {
			return blx__error_set(error, BLX_ETOOBIG,
				"the path \"%.100s\" is more than %d levels deep", path,
				BLX__PACKAGE_DEPTH_MAX);
		}
		if (len >= BLX__PACKAGE_NAME_SIZE ||
			used + (used > 0) + len >= BLX__PACKAGE_PATH_SIZE) {
			return blx__error_set(error, BLX_ETOOBIG,
				"the path \"%.80s\" has more than %d bytes, or a name with more "
				"than "
				"%d",
				path, BLX__PACKAGE_PATH_SIZE - 1, BLX__PACKAGE_NAME_SIZE - 1);
		}
		if (used > 0) {
			ret_path[used++] = '/';
		}
		memcpy(ret_path + used, name, len);
		used += len;
	}
	ret_path[used] = '\0';
	return 0;
}

/* A target may first ascend through the real directories above the link, and then only descend. So
 * it stays inside, whatever other links it passes: a ".." behind one of them could not be judged.
 */
int blx__package_check_link(const char *path, const char *target, blx_error *error)
{
	bool has_descended = false;
	size_t parents = 0;
	size_t len;

	if (target[0] == '\0' || strlen(target) >= BLX__PACKAGE_PATH_SIZE) {
		return blx__error_set(error, target[0] == '\0' ? BLX_EINVAL : BLX_ETOOBIG,
			"the target of the link \"%.100s\" must have 1 to %d bytes", path,
			BLX__PACKAGE_PATH_SIZE - 1);
	}
	for (const char *at = path; *at != '\0'; at++) {
		parents += *at == '/';
	}
	for (const char *name = target; *name != '\0'; name = next_component(name, len)) {
		len = strcspn(name, "/");
		if (is_up(name, len) && has_descended) {
			return blx__error_set(error, BLX_EINVAL,
				"the link \"%.50s\" to \"%.50s\" may leave the program's "
				"directory; "
				"use \"..\" only at the start of a target",
				path, target);
		}
		if (target[0] == '/' || (is_up(name, len) && parents == 0)) {
			return blx__error_set(error, BLX_EINVAL,
				"the link \"%.44s\" to \"%.44s\" leaves the program's directory; "
				"pack the file itself, as by \"tar -h\" or \"venv --copies\"",
				path, target);
		}
		parents -= is_up(name, len);
		has_descended = has_descended || (!is_up(name, len) && !is_here(name, len));
	}
	return 0;
}

int blx__package_check_mode(const char *path, unsigned mode, blx_error *error)
{
	if ((mode & MODE_SET_ID) != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"\"%.100s\" is set-user-ID or set-group-ID; clear that by \"chmod ug-s\"",
			path);
	}
	return 0;
}

int blx__package_refuse_special(const char *path, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL,
		"\"%.100s\" is a device, a pipe or a socket; a program has only files, directories "
		"and links",
		path);
}

/* ---- limits ------------------------------------------------------------------------ */

int blx__package_count(
	struct blx__package_totals *totals, uint64_t entries, uint64_t bytes, blx_error *error)
{
	if (entries > BLX__PACKAGE_ENTRIES_MAX - totals->entries) {
		return blx__error_set(error, BLX_ETOOBIG,
			"the program has more than %d files, directories and links",
			BLX__PACKAGE_ENTRIES_MAX);
	}
	if (bytes > BLX__PACKAGE_UNPACKED_MAX - totals->bytes) {
		return blx__error_set(error, BLX_ETOOBIG,
			"the files of the program have more than %d GiB",
			(int)(BLX__PACKAGE_UNPACKED_MAX >> 30));
	}
	totals->entries += entries;
	totals->bytes += bytes;
	return 0;
}

int blx__package_check_size(uint64_t size, blx_error *error)
{
	if (size > BLX__PACKAGE_BYTES_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"the package of the program has more than %d GiB",
			(int)(BLX__PACKAGE_BYTES_MAX >> 30));
	}
	return 0;
}
