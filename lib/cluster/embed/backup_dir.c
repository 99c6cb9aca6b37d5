/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/backup_dir.h"

#include "core/os/small_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* What follows the stem. Each 0 stands for a digit. */
static const char shape[] = "00000000-00000000T000000Z.db";

static void path_of(const struct blx__backup_dir *dir, const char *end, char ret_path[PATH_MAX])
{
	(void)snprintf(ret_path, PATH_MAX, "%s/%s%s", dir->path, dir->stem, end);
}

void blx__backup_dir_path(const struct blx__backup_dir *dir, const struct blx__backup_file *file,
	char ret_path[PATH_MAX])
{
	path_of(dir, file->name + strlen(dir->stem), ret_path);
}

static int digits(const char *text, size_t count)
{
	int number = 0;
	size_t i;

	for (i = 0; i < count; i++) {
		number = 10 * number + (text[i] - '0');
	}
	return number;
}

static bool parse_name(
	const struct blx__backup_dir *dir, const char *name, struct blx__backup_file *ret_file)
{
	size_t stem_len = strlen(dir->stem);
	const char *end;
	size_t i;

	if (strncmp(name, dir->stem, stem_len) != 0) {
		return false;
	}
	end = name + stem_len;
	for (i = 0; i < sizeof shape; i++) {
		if (shape[i] == '0' ? end[i] < '0' || end[i] > '9' : end[i] != shape[i]) {
			return false;
		}
	}
	ret_file->number = (uint32_t)digits(end, 8);
	ret_file->time_s = timegm(&(struct tm){.tm_year = digits(end + 9, 4) - 1900,
		.tm_mon = digits(end + 13, 2) - 1,
		.tm_mday = digits(end + 15, 2),
		.tm_hour = digits(end + 18, 2),
		.tm_min = digits(end + 20, 2),
		.tm_sec = digits(end + 22, 2)});
	(void)snprintf(ret_file->name, sizeof ret_file->name, "%s", name);
	return true;
}

struct listing {
	const struct blx__backup_dir *dir;
	uint32_t spared; /* the number of a backup that does not count while it is the oldest */
	size_t count;
	struct blx__backup_file oldest;
	struct blx__backup_file newest;
};

/* Names come in ascending order, and so do their numbers. */
static void on_name(const char *name, void *data)
{
	struct listing *listing = data;

	if (!parse_name(listing->dir, name, &listing->newest)) {
		return;
	}
	if (listing->count > 0) {
		listing->count++;
	} else if (listing->spared == 0 || listing->newest.number != listing->spared) {
		listing->count = 1;
		listing->oldest = listing->newest;
	}
}

static int list(const struct blx__backup_dir *dir, uint32_t spared, struct listing *ret_listing,
	blx_error *error)
{
	*ret_listing = (struct listing){.dir = dir, .spared = spared};
	return dir->files->ops->list(dir->files, dir->path, on_name, ret_listing, error);
}

static int remove_if_there(const struct blx__backup_dir *dir, const char *path, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = dir->files->ops->remove(dir->files, path, &why);

	if (rv == 0 || rv == BLX_ENOENT) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

int blx__backup_dir_init(struct blx__backup_dir *dir, const char *path,
	const struct blx__identity *identity, blx_error *error)
{
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char absolute[PATH_MAX];
	int rv = blx__files_posix.ops->make_dir(&blx__files_posix, path, error);

	if (rv != 0) {
		return rv;
	}
	dir->files = &blx__files_posix;
	if (realpath(path, absolute) == NULL) { /* the host may change its directory */
		return blx__error_set(
			error, blx__code_of_errno(errno), "open %s: %s", path, strerror(errno));
	}
	if (strlen(absolute) >= sizeof dir->path) {
		return blx__error_set(error, BLX_EINVAL, "open %.80s: the path is too long", path);
	}
	memcpy(dir->path, absolute, strlen(absolute) + 1);
	blx__cluster_id_text(identity->cluster_id, cluster_id);
	(void)snprintf(dir->stem, sizeof dir->stem, "backup-%.8s-%s-", cluster_id, identity->name);
	return 0;
}

int blx__backup_dir_newest(
	const struct blx__backup_dir *dir, struct blx__backup_file *ret_file, blx_error *error)
{
	struct listing listing;
	int rv = list(dir, 0, &listing, error);

	if (rv == 0) {
		*ret_file = listing.newest;
	}
	return rv;
}

int blx__backup_dir_begin(
	const struct blx__backup_dir *dir, char ret_path[PATH_MAX], blx_error *error)
{
	int rv = dir->files->ops->make_dir(dir->files, dir->path, error);

	path_of(dir, "new", ret_path);
	return rv != 0 ? rv : remove_if_there(dir, ret_path, error);
}

int blx__backup_dir_publish(const struct blx__backup_dir *dir, int64_t time_s,
	struct blx__backup_file *ret_file, blx_error *error)
{
	struct blx__backup_file file;
	time_t seconds = (time_t)time_s;
	char from[PATH_MAX];
	char to[PATH_MAX];
	struct tm utc = {0};
	int rv = blx__backup_dir_newest(dir, &file, error);

	if (rv != 0) {
		return rv;
	}
	(void)gmtime_r(&seconds, &utc);
	file.number++;
	file.time_s = time_s;
	(void)snprintf(file.name, sizeof file.name, "%s%08u-%04d%02d%02dT%02d%02d%02dZ.db",
		dir->stem, file.number, utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
		utc.tm_hour, utc.tm_min, utc.tm_sec);
	path_of(dir, "new", from);
	blx__backup_dir_path(dir, &file, to);
	rv = dir->files->ops->rename(dir->files, from, to, error);
	rv = rv != 0 ? rv : dir->files->ops->sync_dir(dir->files, dir->path, error);
	if (rv == 0) {
		*ret_file = file;
	}
	return rv;
}

int blx__backup_dir_prune(
	const struct blx__backup_dir *dir, uint32_t keep, uint32_t spared, blx_error *error)
{
	struct listing listing;
	char path[PATH_MAX];
	int rv = list(dir, spared, &listing, error);

	while (rv == 0 && listing.count > keep) {
		blx__backup_dir_path(dir, &listing.oldest, path);
		rv = remove_if_there(dir, path, error);
		rv = rv != 0 ? rv : list(dir, spared, &listing, error);
	}
	return rv;
}

bool blx__backup_dir_is_unshipped(const struct blx__backup_dir *dir)
{
	char path[PATH_MAX];
	char text[2];

	path_of(dir, "unshipped", path);
	return blx__small_file_read(dir->files, path, BLX__OPEN_READ, text, sizeof text, NULL) !=
	       BLX_ENOENT;
}

int blx__backup_dir_set_unshipped(const struct blx__backup_dir *dir, bool is, blx_error *error)
{
	char path[PATH_MAX];

	path_of(dir, "unshipped", path);
	if (!is) {
		return remove_if_there(dir, path, error);
	}
	return blx__backup_dir_is_unshipped(dir)
		       ? 0
		       : blx__small_file_make(dir->files, path, "", error);
}
