/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/dir.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The digits of a number in a name. UINT64_MAX has 20, so names sort like their numbers. */
#define NUMBER_DIGITS 20
#define CRC_DIGITS    8

char *blx__snapshot_dir_path(const char *data_dir, unsigned group)
{
	char below[sizeof BLX__SNAPSHOT_GROUPS_DIR + 16] = "snapshots";

	if (group != 0) {
		(void)snprintf(below, sizeof below, BLX__SNAPSHOT_GROUPS_DIR "/%u", group);
	}
	return blx__strjoin(data_dir, "/", below);
}

void blx__snapshot_name(uint64_t index, uint64_t term, char ret_name[BLX__SNAPSHOT_NAME_SIZE])
{
	int len = snprintf(ret_name, BLX__SNAPSHOT_NAME_SIZE,
		"snapshot-%020" PRIu64 "-%020" PRIu64 ".db", index, term);

	POST(len > 0 && len + (int)sizeof BLX__SNAPSHOT_TMP_SUFFIX <= BLX__SNAPSHOT_NAME_SIZE);
	POST(blx__snapshot_name_parse(ret_name, NULL, NULL));
}

void blx__snapshot_part_name(
	uint64_t index, uint64_t term, uint32_t crc, char ret_name[BLX__SNAPSHOT_NAME_SIZE])
{
	int len = snprintf(ret_name, BLX__SNAPSHOT_NAME_SIZE,
		"incoming-%020" PRIu64 "-%020" PRIu64 "-%08" PRIx32 ".part", index, term, crc);

	POST(len > 0 && len < BLX__SNAPSHOT_NAME_SIZE);
}

/* Skips the text at *at. False: *at does not begin with it. */
static bool take_text(const char **at, const char *text)
{
	size_t len = strlen(text);

	if (strncmp(*at, text, len) != 0) {
		return false;
	}
	*at += len;
	return true;
}

/* Reads a number of exactly NUMBER_DIGITS decimal digits at *at, and skips it. False: there is
 * none, or it does not fit into 64 bits. */
static bool take_number(const char **at, uint64_t *ret_number)
{
	uint64_t number = 0;
	unsigned i;

	for (i = 0; i < NUMBER_DIGITS; i++) {
		char c = (*at)[i];

		if (c < '0' || c > '9' || __builtin_mul_overflow(number, 10, &number) ||
			__builtin_add_overflow(number, (uint64_t)(c - '0'), &number)) {
			return false;
		}
	}
	*at += NUMBER_DIGITS;
	*ret_number = number;
	return true;
}

bool blx__snapshot_name_parse(const char *name, uint64_t *ret_index, uint64_t *ret_term)
{
	uint64_t index;
	uint64_t term;

	if (!take_text(&name, "snapshot-") || !take_number(&name, &index) ||
		!take_text(&name, "-") || !take_number(&name, &term) || strcmp(name, ".db") != 0) {
		return false;
	}
	if (ret_index != NULL) {
		*ret_index = index;
	}
	if (ret_term != NULL) {
		*ret_term = term;
	}
	return true;
}

/* True if it is the name of a part file. Returns the snapshot's index and term. */
static bool part_name_parse(const char *name, uint64_t *ret_index, uint64_t *ret_term)
{
	if (!take_text(&name, "incoming-") || !take_number(&name, ret_index) ||
		!take_text(&name, "-") || !take_number(&name, ret_term) || !take_text(&name, "-")) {
		return false;
	}
	return strspn(name, "0123456789abcdef") == CRC_DIGITS &&
	       strcmp(name + CRC_DIGITS, ".part") == 0;
}

/* True if it is the name of a snapshot that is being written. */
static bool tmp_name_parse(const char *name)
{
	char base[BLX__SNAPSHOT_NAME_SIZE];
	size_t len = strlen(name);
	size_t suffix = strlen(BLX__SNAPSHOT_TMP_SUFFIX);

	if (len <= suffix || len >= sizeof base ||
		strcmp(name + len - suffix, BLX__SNAPSHOT_TMP_SUFFIX) != 0) {
		return false;
	}
	memcpy(base, name, len - suffix);
	base[len - suffix] = '\0';
	return blx__snapshot_name_parse(base, NULL, NULL);
}

/* The names in a directory that belong to us. They are collected first and processed later,
 * because a directory must not change while it is being read. */
struct names {
	struct blx__snapshot_entry *entries; /* owned */
	size_t count;
	size_t cap;
	bool (*want)(const char *name, uint64_t *ret_index, uint64_t *ret_term);
	bool failed;
};

static void on_name(const char *name, void *data)
{
	struct names *names = data;
	struct blx__snapshot_entry *entry;
	uint64_t index = 0;
	uint64_t term = 0;

	if (names->failed || !names->want(name, &index, &term)) {
		return;
	}
	if (!BLX__ARRAY_RESERVE(names->entries, names->count, names->cap, 8)) {
		names->failed = true;
		return;
	}
	INVARIANT(strlen(name) < sizeof entry->name);
	entry = &names->entries[names->count++];
	*entry = (struct blx__snapshot_entry){.index = index, .term = term};
	memcpy(entry->name, name, strlen(name) + 1);
}

static int names_list(
	struct names *names, const struct blx__files *files, const char *dir, blx_error *error)
{
	int rv = files->ops->list(files, dir, on_name, names, error);

	if (rv == BLX_OK && names->failed) {
		rv = blx__error_set(error, BLX_ENOMEM, "listing %s: out of memory", dir);
	}
	if (rv != BLX_OK) {
		blx__free(names->entries);
		names->entries = NULL;
	}
	return rv;
}

static int compare_newest_first(const void *a, const void *b)
{
	const struct blx__snapshot_entry *x = a;
	const struct blx__snapshot_entry *y = b;

	if (x->index != y->index) {
		return x->index > y->index ? -1 : 1;
	}
	if (x->term != y->term) {
		return x->term > y->term ? -1 : 1;
	}
	return strcmp(x->name, y->name);
}

int blx__snapshot_dir_list(const struct blx__files *files, const char *dir,
	struct blx__snapshot_dir *ret_dir, blx_error *error)
{
	struct names names = {.want = blx__snapshot_name_parse};
	int rv = names_list(&names, files, dir, error);

	if (rv != BLX_OK) {
		return rv;
	}
	if (names.count > 1) {
		qsort(names.entries, names.count, sizeof *names.entries, compare_newest_first);
	}
	*ret_dir = (struct blx__snapshot_dir){.entries = names.entries, .count = names.count};
	return BLX_OK;
}

void blx__snapshot_dir_finish(struct blx__snapshot_dir *dir)
{
	blx__free(dir->entries);
	*dir = (struct blx__snapshot_dir){0};
}

static int remove_name(
	const struct blx__files *files, const char *dir, const char *name, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "removing %s: out of memory", name);
	}
	return files->ops->remove(files, path, error);
}

static bool leftover_name_parse(const char *name, uint64_t *ret_index, uint64_t *ret_term)
{
	return tmp_name_parse(name) || part_name_parse(name, ret_index, ret_term);
}

/* True if the part can still become the newest snapshot. */
static bool part_is_wanted(
	const struct blx__snapshot_entry *part, const struct blx__snapshot_dir *complete)
{
	return !tmp_name_parse(part->name) &&
	       (complete->count == 0 || part->index > complete->entries[0].index);
}

int blx__snapshot_dir_clean(const struct blx__files *files, const char *dir, blx_error *error)
{
	struct names names = {.want = leftover_name_parse};
	struct blx__snapshot_dir complete;
	size_t i;
	int rv = blx__snapshot_dir_list(files, dir, &complete, error);

	if (rv != BLX_OK) {
		return rv;
	}
	rv = names_list(&names, files, dir, error);
	for (i = 0; rv == BLX_OK && i < names.count; i++) {
		if (!part_is_wanted(&names.entries[i], &complete)) {
			rv = remove_name(files, dir, names.entries[i].name, error);
		}
	}
	if (rv == BLX_OK) {
		rv = files->ops->sync_dir(files, dir, error);
	}
	blx__free(names.entries);
	blx__snapshot_dir_finish(&complete);
	return rv;
}

void blx__snapshot_dir_remove_parts(
	const struct blx__files *files, const char *dir, const char *kept)
{
	struct names names = {.want = part_name_parse};

	if (names_list(&names, files, dir, NULL) != BLX_OK) {
		return;
	}
	for (size_t i = 0; i < names.count; i++) {
		if (kept == NULL || strcmp(names.entries[i].name, kept) != 0) {
			(void)remove_name(files, dir, names.entries[i].name, NULL);
		}
	}
	blx__free(names.entries);
}
