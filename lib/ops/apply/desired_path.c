/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and reads the files of "apply". */
#include "ops/apply/desired.h"

#include "core/base/error.h"

#include <blixard/apply.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* Also ends a loop of symbolic links. */
#define DIRECTORY_DEPTH_MAX 16

static void file_read(struct desired *desired, const char *path)
{
	blx_error why = BLX_ERROR_INIT;
	blx_reader *reader = NULL;

	if (blx_reader_load(path, BLX_APPLY_FILE_MAX, &reader, &why) != 0) {
		(void)blx__problems_add(
			&desired->problems, (struct place){0}, why.code, "%s", why.message);
		return;
	}
	blx__desired_read(desired, strcmp(path, "-") == 0 ? "standard input" : path, reader);
	blx_reader_free(reader);
}

static bool is_directory(const char *path)
{
	struct stat info;

	return stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

static bool has_suffix(const char *name)
{
	static const char *const suffixes[] = {".yaml", ".yml", ".json", ".jsonc"};
	const char *dot = strrchr(name, '.');

	for (size_t i = 0; dot != NULL && i < sizeof suffixes / sizeof suffixes[0]; i++) {
		if (strcasecmp(dot, suffixes[i]) == 0) {
			return true;
		}
	}
	return false;
}

/* Hidden files are those of editors, of git, and macOS's "._NAME". */
static int is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static int compare_entries(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* Adds the number of its files to *count. Returns a code if the search must end. */
static int directory_read(struct desired *desired, const char *path, unsigned depth, size_t *count)
{
	const char *slash = path[strlen(path) - 1] == '/' ? "" : "/";
	struct dirent **entries = NULL;
	int found;
	int rv = 0;

	if (depth > DIRECTORY_DEPTH_MAX) {
		return blx__problems_add(&desired->problems, (struct place){path, 0}, BLX_EINVAL,
			"more than %d directories deep; do symbolic links form a loop?",
			DIRECTORY_DEPTH_MAX);
	}
	found = scandir(path, &entries, is_visible, compare_entries);
	if (found < 0) {
		return blx__problems_add(&desired->problems, (struct place){path, 0},
			blx__code_of_errno(errno), "%s", strerror(errno));
	}
	for (int i = 0; i < found; i++) {
		char *child = NULL;

		if (rv == 0 && asprintf(&child, "%s%s%s", path, slash, entries[i]->d_name) < 0) {
			child = NULL;
			rv = blx__problems_no_memory(&desired->problems);
		}
		if (child != NULL && is_directory(child)) {
			rv = directory_read(desired, child, depth + 1, count);
		} else if (child != NULL && has_suffix(entries[i]->d_name)) {
			file_read(desired, child);
			(*count)++;
		}
		free(child);
		free(entries[i]);
	}
	free(entries);
	return rv;
}

void blx__desired_read_path(struct desired *desired, const char *path)
{
	size_t count = 0;

	if (strcmp(path, "-") == 0 || !is_directory(path)) {
		file_read(desired, path);
	} else if (directory_read(desired, path, 0, &count) == 0 && count == 0) {
		(void)blx__problems_add(&desired->problems, (struct place){path, 0}, BLX_ENOENT,
			"the directory has no file that ends in .yaml, .yml, .json or .jsonc");
	}
}
