/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the directory of a service's data, for an operator who has to choose a copy. */
#include "data.h"

#include "qmp.h"
#include "tree_walk.h"

#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The walk has the lock, for which a start or a stop may be waiting. */
#define WALK_MS 2000

struct tally {
	int64_t until_ms;
	int64_t files;
	int64_t bytes;
	int64_t changed_ms; /* since 1970 */
};

static int64_t ms_of(int64_t seconds, int64_t ns)
{
	return seconds <= 0                 ? 0
	       : seconds > INT64_C(1) << 37 ? (INT64_C(1) << 37) * 1000
					    : seconds * 1000 + ns / 1000000;
}

/* The directory's own time says nothing, because each stamp changes it. */
static int count_file(struct tree_walk *walk, const char *name, const struct statx *status)
{
	struct tally *tally = walk->data;
	int64_t changed_ms = ms_of(status->stx_mtime.tv_sec, status->stx_mtime.tv_nsec);
	uint64_t bytes =
		S_ISREG(status->stx_mode)
			? status->stx_size / (status->stx_nlink > 0 ? status->stx_nlink : 1)
			: 0;

	if (strcmp(name, ".") == 0) {
		return 0;
	}
	tally->files += !S_ISDIR(status->stx_mode);
	tally->bytes = bytes < (uint64_t)(BLX__STAMP_NUMBER_MAX - tally->bytes)
			       ? tally->bytes + (int64_t)bytes
			       : BLX__STAMP_NUMBER_MAX;
	tally->changed_ms = changed_ms > tally->changed_ms ? changed_ms : tally->changed_ms;
	return now_ms() < tally->until_ms ? 0 : BLX_ETIMEOUT;
}

/* A walk that ends early, as at a mount, still gives lower bounds. */
static int add_tally(struct data *data)
{
	struct tally tally = {.until_ms = now_ms() + WALK_MS};
	struct tree_walk walk = {.request = data->request,
		.root = data->claim.path,
		.visit = count_file,
		.data = &tally};
	int rv;

	if (data->claim.kind == BLX__DATA_SHARED) { /* root_squash */
		data_act_as_owner(data);
	}
	rv = tree_walk(&walk, data->fd);
	data_act_as_root();
	data->request->error = (blx_error)BLX_ERROR_INIT;
	return request_results(
		data->request, json_pack("{s:I, s:I, s:I, s:b}", "files", (json_int_t)tally.files,
				       "bytes", (json_int_t)tally.bytes, "changed_ms",
				       (json_int_t)tally.changed_ms, "complete", rv == 0));
}

static int add_stamp(struct data *data)
{
	static const char *const states[] = {"", "current", "sent", "partial", "damaged"};
	const struct blx__stamp_file *file = &data->dir.file;
	struct stat status = {.st_size = 0};

	if (file->state == BLX__STAMP_ABSENT) {
		return 0;
	}
	data_act_as_owner(data);
	(void)fstatat(data->fd, BLX__STAMP_FILE, &status, AT_SYMLINK_NOFOLLOW);
	data_act_as_root();
	return request_result(data->request, "stamp",
		json_pack("{s:s, s:I, s:I, s:s, s:s, s:I}", "state", states[file->state], "id",
			(json_int_t)file->id, "serial", (json_int_t)file->serial, "service",
			file->service, "node", file->node, "written_ms",
			(json_int_t)ms_of(status.st_mtim.tv_sec, status.st_mtim.tv_nsec)));
}

static bool has_option(const struct mntent *mount, const char *name, const char *value)
{
	const char *option = hasmntopt(mount, name);
	size_t len = strlen(name);

	return option != NULL && option[len] == '=' &&
	       strncmp(option + len + 1, value, strlen(value)) == 0;
}

/* The server of NFS 3 keeps the locks of a dead client until that boots: sm-notify(8). The working
 * directory is that of the data. */
static bool has_lasting_locks(const struct data *data)
{
	const struct mntent *mount;
	char path[PATH_MAX];
	char own[PATH_MAX];
	size_t longest = 0;
	bool has = false;
	FILE *mounts;

	(void)snprintf(path, sizeof path, "%s/mtab", data->etc);
	mounts = getcwd(own, sizeof own) != NULL ? setmntent(path, "re") : NULL;
	while (mounts != NULL && (mount = getmntent(mounts)) != NULL) {
		size_t len = strlen(mount->mnt_dir);

		if (len >= longest && strncmp(own, mount->mnt_dir, len) == 0 &&
			(own[len] == '/' || own[len] == '\0')) {
			longest = len;
			has = strcmp(mount->mnt_type, "nfs") == 0 &&
			      has_option(mount, "vers", "3") &&
			      !has_option(mount, "local_lock", "all");
		}
	}
	if (mounts != NULL) {
		(void)endmntent(mounts);
	}
	return has;
}

static const char *content_of(const struct blx__data_dir *dir)
{
	if (dir->is_unmounted) {
		return "unmounted";
	}
	return !dir->exists ? "missing" : dir->is_empty ? "empty" : "files";
}

int data_inspect(struct data *data)
{
	int rv = data_lock(data);

	rv = rv != 0 ? rv : data_open(data);
	rv = rv != 0 ? rv
		     : request_result(
			       data->request, "content", json_string(content_of(&data->dir)));
	if (rv != 0 || data->fd < 0 || data->dir.is_unmounted) {
		return rv;
	}
	rv = add_stamp(data);
	if (rv == 0 && data->claim.kind == BLX__DATA_SHARED && has_lasting_locks(data)) {
		rv = request_result(data->request, "lasting_locks", json_true());
	}
	/* An open directory would keep a fenced host from proving that it has released the data. */
	if (rv != 0 || (data->claim.has_run && blx__data_risks_late_writes(data->claim.kind))) {
		return rv;
	}
	return add_tally(data);
}
