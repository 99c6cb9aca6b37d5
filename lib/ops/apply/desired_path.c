/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and reads the files of "apply". */
#include "ops/apply/desired.h"

#include "core/base/error.h"
#include "ops/apply/files.h"
#include "ops/apply/programs.h"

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

#define IDENTITY_SIZE       48

/* Returns the directory of a file with its slash, for free(). Nothing is beside a pipe, so that has
 * the working directory. NULL: out of memory. */
static char *base_of(const char *path)
{
	const char *slash = strrchr(path, '/');
	bool is_descriptor = strcmp(path, "/dev/stdin") == 0 || strncmp(path, "/dev/fd/", 8) == 0 ||
			     strncmp(path, "/proc/self/fd/", 14) == 0;

	return strndup(path, slash != NULL && !is_descriptor ? (size_t)(slash - path) + 1 : 0);
}

static void file_read(struct desired *desired, const char *path)
{
	blx_error why = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	char *base = base_of(path);

	if (base == NULL) {
		(void)blx__problems_no_memory(&desired->problems);
	} else if (blx_reader_load(path, BLX_APPLY_FILE_MAX, &reader, &why) != 0) {
		(void)blx__problems_add(
			&desired->problems, (struct place){0}, why.code, "%s", why.message);
	} else {
		blx__desired_read(
			desired, strcmp(path, "-") == 0 ? "standard input" : path, base, reader);
	}
	blx_reader_free(reader);
	free(base);
}

/* ---- the files that are contents -------------------------------------------------- */

/* It is the same for all paths of a file, and empty if there is no such file. */
static const char *identity_of(const char *path, char identity[IDENTITY_SIZE])
{
	struct stat info;

	identity[0] = '\0';
	if (path != NULL && stat(path, &info) == 0) {
		(void)snprintf(identity, IDENTITY_SIZE, "%llx:%llx",
			(unsigned long long)info.st_dev, (unsigned long long)info.st_ino);
	}
	return identity;
}

/* Adds what the entries of a section name: contents, or else programs. */
static void sources_add(
	json_t *sources, const char *path, const struct node *files, bool has_contents)
{
	char *base = base_of(path);
	char own[IDENTITY_SIZE];

	(void)identity_of(path, own);
	for (size_t i = 1; base != NULL && files->kind == NODE_MAP && i < files->count; i += 2) {
		char *source = (has_contents ? blx__file_source : blx__program_source)(
			base, files->items[i]);
		char identity[IDENTITY_SIZE];

		if (identity_of(source, identity)[0] != '\0' && strcmp(identity, own) != 0) {
			(void)json_object_set_new(sources, identity, json_true());
		}
		free(source);
	}
	free(base);
}

/* Adds the identity of each file that this one names as a content or a program. The real reading
 * reports its errors. */
static void sources_find(json_t *sources, const char *path)
{
	struct problems ignored = {0};
	struct syntax syntax = {.problems = &ignored};
	blx_reader *reader = NULL;
	const char *text = NULL;
	size_t len = 0;
	bool is_read = blx_reader_load(path, BLX_APPLY_FILE_MAX, &reader, NULL) == 0 &&
		       blx_reader_all(reader, &text, &len, NULL) == 0 &&
		       (strstr(text, "program") != NULL ||
			       (strstr(text, "files") != NULL && strstr(text, "path") != NULL)) &&
		       blx__syntax_read(&syntax, text, len) == 0;

	for (size_t i = 0; is_read && i < syntax.documents->count; i++) {
		const struct node *root = syntax.documents->items[i];

		for (size_t k = 0; root->kind == NODE_MAP && k < root->count; k += 2) {
			const char *section = root->items[k]->text;
			bool has_contents = strcmp(section, "files") == 0;

			if (has_contents || strcmp(section, "services") == 0 ||
				strcmp(section, "jobs") == 0) {
				sources_add(sources, path, root->items[k + 1], has_contents);
			}
		}
	}
	blx__syntax_finish(&syntax);
	blx__problems_finish(&ignored);
	blx_reader_free(reader);
}

/* ---- directories ------------------------------------------------------------------ */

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

/* Appends the paths of its files. Returns a code if the search must end. */
static int directory_list(struct desired *desired, const char *path, unsigned depth, json_t *paths)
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
			rv = directory_list(desired, child, depth + 1, paths);
		} else if (child != NULL && has_suffix(entries[i]->d_name) &&
			   json_array_append_new(paths, json_string_nocheck(child)) != 0) {
			rv = blx__problems_no_memory(&desired->problems);
		}
		free(child);
		free(entries[i]);
	}
	free(entries);
	return rv;
}

/* Returns whether the file is one of the sources, or lies in one below the first skip bytes. */
static bool is_source(const json_t *sources, const char *path, size_t skip)
{
	char *part = json_object_size(sources) > 0 ? strdup(path) : NULL;
	char identity[IDENTITY_SIZE];
	char *end = part != NULL ? part + strlen(part) : NULL;
	bool is = false;

	for (; !is && end != NULL && end > part + skip; end = strrchr(part, '/')) {
		*end = '\0';
		is = json_object_get(sources, identity_of(part, identity)) != NULL;
	}
	free(part);
	return is;
}

/* The configuration of a program may be YAML or JSON too, and lie beside the file that names it. */
static void directory_read(struct desired *desired, const char *path)
{
	json_t *paths = json_array();
	json_t *sources = json_object();
	int rv = directory_list(desired, path, 0, paths);
	size_t count = json_array_size(paths);

	if (rv == 0 && count == 0) {
		(void)blx__problems_add(&desired->problems, (struct place){path, 0}, BLX_ENOENT,
			"the directory has no file that ends in .yaml, .yml, .json or .jsonc");
	}
	for (size_t i = 0; count > 1 && i < count; i++) {
		sources_find(sources, json_string_value(json_array_get(paths, i)));
	}
	for (size_t i = 0; i < count; i++) {
		const char *one = json_string_value(json_array_get(paths, i));

		if (!is_source(sources, one, strlen(path))) {
			file_read(desired, one);
		}
	}
	json_decref(sources);
	json_decref(paths);
}

void blx__desired_read_path(struct desired *desired, const char *path)
{
	if (strcmp(path, "-") == 0 || !is_directory(path)) {
		file_read(desired, path);
	} else {
		directory_read(desired, path);
	}
}
