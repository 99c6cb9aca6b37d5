/* SPDX-License-Identifier: Apache-2.0 */
/* The host's own copy of each service's last stamp (store/record/service/leftovers.h). */
#include "data.h"

#include "core/os/text_file.h"
#include "store/kv/slots.h"
#include "store/record/service/leftovers.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The member reads the files, and need not be root. Returns a descriptor, or -1. */
static int open_dir(const char *path)
{
	if (mkdir(path, 0755) == 0) {
		(void)chmod(path, 0755);
	}
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* Returns 0 or an errno. */
static int replace_file(int dir_fd, const char *name, const char *text, size_t len)
{
	char draft[32];
	int errnum;
	int fd;

	(void)snprintf(draft, sizeof draft, ".%s", name);
	fd = openat(dir_fd, draft, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	if (fd < 0) {
		return errno;
	}
	errnum = fchmod(fd, 0644) == 0 && write_all(fd, text, len) && fsync(fd) == 0 &&
				 renameat(dir_fd, draft, dir_fd, name) == 0 && fsync(dir_fd) == 0
			 ? 0
			 : errno;
	(void)close(fd);
	return errnum;
}

void data_keep_stamp(const struct data *data, int64_t id)
{
	const struct blx__data_claim *claim = &data->claim;
	struct blx__kept_stamp stamp = {.id = id, .epoch = claim->epoch};
	char text[BLX__KEPT_STAMP_SIZE];
	char path[PATH_MAX] = BLX__KEPT_STAMPS_DIR;
	char name[17];
	size_t len;
	int errnum;
	int dir_fd;

	(void)snprintf(stamp.service, sizeof stamp.service, "%s", claim->service);
	(void)snprintf(stamp.cluster, sizeof stamp.cluster, "%s",
		claim->cluster != NULL ? claim->cluster : "");
	(void)snprintf(stamp.path, sizeof stamp.path, "%s", claim->path);
	(void)snprintf(name, sizeof name, "%016" PRIx64,
		blx__shard_hash(claim->service, strlen(claim->service)));
	if (strcmp(data->etc, "/etc") != 0) {
		(void)snprintf(path, sizeof path, "%s/stamps", data->etc);
	}
	len = blx__kept_stamp_encode(&stamp, text);
	dir_fd = len > 0 ? open_dir(path) : -1;
	if (dir_fd < 0) {
		errnum = len > 0 ? errno : ENOMEM;
	} else {
		errnum = blx__file_is_at(dir_fd, name, text, len)
				 ? 0
				 : replace_file(dir_fd, name, text, len);
		(void)close(dir_fd);
	}
	if (errnum != 0) {
		(void)fprintf(stderr,
			"keep the stamp of %s in %s: %s; a restored cluster will not learn of it\n",
			claim->service, path, strerror(errnum));
	}
}
