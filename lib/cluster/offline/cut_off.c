/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/cut_off.h"

#include "cluster/net/keyring_file.h"
#include "cluster/offline/ancestors_file.h"
#include "cluster/snapshot/dir.h"
#include "core/base/mem.h"
#include "core/os/tls/keys.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Exists from before the log is made until the identity is written. */
#define MARKER "member.json.tmp"

struct look {
	bool (*ours)(const char *name);
	char first[64];   /* the first name that belongs to the remains; "": none */
	char strange[64]; /* the first other name */
	bool has_member;  /* the directory holds a complete member */
};

static bool is_of_dir(const char *name)
{
	static const char *const names[] = {"LOCK", "wal", "snapshots", MARKER, BLX__KEY_FILE,
		BLX__KEY_FILE ".new", BLX__SECRET_FILE, BLX__SECRET_FILE ".new", BLX__KEYS_FILE,
		BLX__KEYS_FILE ".new", BLX__EARLIER_FILE, BLX__ANCESTORS_FILE,
		BLX__ANCESTORS_FILE ".new"};
	const char *suffix = strrchr(name, '.');
	size_t i;

	/* The data directory may be the only one that the member's user owns. */
	if (suffix != NULL && strcmp(suffix, ".bundle") == 0) {
		return true;
	}
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(name, names[i]) == 0) {
			return true;
		}
	}
	return false;
}

/* A second segment may be that of a member that has run. If only its identity was lost, the log
 * contains data and must not be removed. */
static bool is_of_log(const char *name)
{
	return strcmp(name, "wal-00000000000000000001.seg") == 0 || strcmp(name, "wal.mark") == 0 ||
	       strcmp(name, "next.tmp") == 0;
}

/* Beside the marker, the second segment is the spare one of a new log. */
static bool is_of_new_log(const char *name)
{
	return is_of_log(name) || strcmp(name, "wal-00000000000000000002.seg") == 0;
}

/* Accepts only unfinished snapshots. */
static bool is_of_snapshots(const char *name)
{
	return strncmp(name, "snapshot-", 9) == 0 && !blx__snapshot_name_parse(name, NULL, NULL);
}

static void on_name(const char *name, void *data)
{
	struct look *look = data;
	char *to = look->ours(name) ? look->first : look->strange;

	look->has_member = look->has_member || strcmp(name, "member.json") == 0;
	if (to[0] == '\0') {
		(void)snprintf(to, sizeof look->first, "%s", name);
	}
}

static int strange(const char *dir, const struct look *look, blx_error *error)
{
	if (look->has_member) {
		return blx__error_set(error, BLX_EINUSE,
			"make a member in %s: the directory has a member already; run it with "
			"blixard node run, or choose an empty directory",
			dir);
	}
	return blx__error_set(error, BLX_EINUSE,
		"make a member in %s: the directory is not empty, it holds %s; choose an empty one",
		dir, look->strange);
}

int blx__cut_off_check(const struct blx__files *files, const char *dir, blx_error *error)
{
	struct look look = {.ours = is_of_dir};
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (dir == NULL || dir[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL, "make a member: no data directory given");
	}
	rv = files->ops->list(files, dir, on_name, &look, &why);
	if (rv == BLX_ENOENT) {
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	return look.strange[0] != '\0' ? strange(dir, &look, error) : 0;
}

static int check(const struct blx__files *files, const char *dir, bool (*ours)(const char *name),
	blx_error *error)
{
	struct look look = {.ours = ours};
	int rv = files->ops->list(files, dir, on_name, &look, error);

	return rv == 0 && look.strange[0] != '\0' ? strange(dir, &look, error) : rv;
}

/* Removes one file per listing, because removing files during a listing may change its
 * result. */
static int clear(const struct blx__files *files, const char *dir, bool (*ours)(const char *name),
	blx_error *error)
{
	int rv = 0;

	while (rv == 0) {
		struct look look = {.ours = ours};
		BLX__CLEANUP_FREE char *path = NULL;

		rv = files->ops->list(files, dir, on_name, &look, error);
		if (rv != 0 || look.first[0] == '\0') {
			return rv;
		}
		path = blx__strjoin(dir, "/", look.first);
		rv = path != NULL
			     ? files->ops->remove(files, path, error)
			     : blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", dir);
	}
	return rv;
}

static int marker_open(
	const struct blx__files *files, const char *path, unsigned flags, blx_error *error)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path, flags, &file, error);

	if (rv == 0) {
		files->ops->close(file);
	}
	return rv;
}

int blx__cut_off_clear(const struct blx__files *files, const char *dir, blx_error *error)
{
	BLX__CLEANUP_FREE char *log = blx__strjoin(dir, "/", "wal");
	BLX__CLEANUP_FREE char *snapshots = blx__strjoin(dir, "/", "snapshots");
	BLX__CLEANUP_FREE char *marker = blx__strjoin(dir, "/", MARKER);
	bool (*is_ours)(const char *name);
	bool is_marked;
	int rv;

	if (log == NULL || snapshots == NULL || marker == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", dir);
	}
	is_marked = marker_open(files, marker, 0, NULL) == 0;
	is_ours = is_marked ? is_of_new_log : is_of_log;
	/* Check both before removing anything. */
	rv = check(files, log, is_ours, error);
	if (rv == 0) {
		rv = check(files, snapshots, is_of_snapshots, error);
	}
	if (rv == 0) {
		rv = clear(files, log, is_ours, error);
	}
	if (rv == 0) {
		rv = clear(files, snapshots, is_of_snapshots, error);
	}
	return rv != 0 || is_marked
		       ? rv
		       : marker_open(files, marker, BLX__OPEN_WRITE | BLX__OPEN_CREATE, error);
}

void blx__cut_off_unmark(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *marker = blx__strjoin(dir, "/", MARKER);

	if (marker != NULL) {
		/* The member is complete: beside an identity, the marker has no effect. */
		(void)files->ops->remove(files, marker, NULL);
	}
}
