/* SPDX-License-Identifier: Apache-2.0 */
/* The stamp file in the directory of a service's data. Only the directory's owner touches it. */
#include "data.h"

#include "core/base/assert.h"
#include "core/base/data_path.h"
#include "core/base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* One name for all hosts: the next owner removes the draft of a helper that hangs. */
#define DRAFT BLX__STAMP_FILE ".new"

/* A fifo or a device in its place must not block. */
#define FLAGS (O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)

int data_read_stamp(struct data *data)
{
	char text[BLX__STAMP_FILE_SIZE];
	struct stat status;
	ssize_t len = -1;
	int errnum;
	int fd;

	data_act_as_owner(data);
	fd = openat(data->fd, BLX__STAMP_FILE, O_RDONLY | FLAGS);
	if (fd >= 0 && fstat(fd, &status) == 0) {
		len = S_ISREG(status.st_mode) ? read(fd, text, sizeof text) : 0;
	}
	errnum = len < 0 ? errno : 0;
	data_act_as_root();
	if (fd >= 0) {
		(void)close(fd);
	}
	if (errnum == 0) {
		return blx__stamp_file_decode(text, (size_t)len, &data->dir.file);
	}
	data->dir.file = (struct blx__stamp_file){
		.state = errnum == ENOENT ? BLX__STAMP_ABSENT : BLX__STAMP_DAMAGED};
	if (errnum == ENOENT || errnum == ELOOP || errnum == ENXIO || errnum == EACCES) {
		return 0; /* an acceptance replaces such a file */
	}
	return request_fail(data->request, BLX_EIO, "read %.120s/" BLX__STAMP_FILE ": %s",
		data->claim.path, strerror(errnum));
}

/* These return 0 or an errno. */
static int write_synced(int fd, const char *text, size_t len)
{
	int errnum = write_all(fd, text, len) && fsync(fd) == 0 ? 0 : errno;

	return close(fd) != 0 && errnum == 0 ? errno : errnum;
}

static int replace_file(const struct data *data, const char *text, size_t len)
{
	int errnum;
	int fd;

	(void)unlinkat(data->fd, DRAFT, 0);
	fd = openat(data->fd, DRAFT, O_WRONLY | O_CREAT | O_EXCL | FLAGS, 0644);
	if (fd < 0) {
		return errno;
	}
	(void)fchmod(fd, 0644); /* the directory may get another owner */
	errnum = write_synced(fd, text, len);
	/* After a long hang, another host may have the data. */
	if (errnum == 0 && request_wait(data->request, 0) != 0) {
		return ECANCELED;
	}
	if (errnum == 0 && renameat(data->fd, DRAFT, data->fd, BLX__STAMP_FILE) == 0) {
		return fsync(data->fd) == 0 ? 0 : errno;
	}
	errnum = errnum != 0 ? errnum : errno;
	(void)unlinkat(data->fd, DRAFT, 0);
	return errnum;
}

/* A service may have to start to make room on its disk. A torn write leaves a damaged stamp, which
 * is refused. Spaces cover the rest of a longer stamp. */
static int overwrite_file(const struct data *data, char text[BLX__STAMP_FILE_SIZE], size_t len)
{
	int fd = openat(data->fd, BLX__STAMP_FILE, O_WRONLY | FLAGS);
	struct stat status;

	if (fd < 0) {
		return ENOSPC;
	}
	if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) ||
		status.st_size >= BLX__STAMP_FILE_SIZE) {
		(void)close(fd);
		return ENOSPC;
	}
	while (len < (size_t)status.st_size) {
		text[len++] = ' ';
	}
	return write_synced(fd, text, len);
}

static int remove_file(const struct data *data)
{
	if (data->dir.file.state == BLX__STAMP_ABSENT) {
		return 0;
	}
	return unlinkat(data->fd, BLX__STAMP_FILE, 0) == 0 && fsync(data->fd) == 0 ? 0 : errno;
}

static const char *remedy_of(const struct data *data, int errnum)
{
	if (errnum == EROFS && blx__data_path_is_protected(data->claim.path)) {
		return "; add ReadWritePaths= for it to blixard-data@.service there";
	}
	return errnum == ENOSPC || errnum == EDQUOT  ? "; make room there"
	       : errnum == EROFS                     ? "; mount it for writing"
	       : errnum == EACCES || errnum == EPERM ? "; its owner must be able to write to it"
						     : "";
}

int data_write_stamp(struct data *data, const struct blx__stamp_file *file)
{
	char text[BLX__STAMP_FILE_SIZE];
	size_t len = file->state != BLX__STAMP_ABSENT ? blx__stamp_file_encode(file, text) : 0;
	int errnum = request_wait(data->request, 0) != 0 ? ECANCELED : 0;

	PRE(data->lock_fd >= 0);
	PRE(data->fd >= 0 || file->state == BLX__STAMP_ABSENT);

	if (len == 0 && file->state != BLX__STAMP_ABSENT) {
		return BLX_ENOMEM;
	}
	data_act_as_owner(data);
	if (errnum == 0) {
		errnum = len == 0 ? remove_file(data) : replace_file(data, text, len);
	}
	if ((errnum == ENOSPC || errnum == EDQUOT) && len > 0) {
		errnum = overwrite_file(data, text, len);
	}
	data_act_as_root();
	if (errnum != 0) {
		return request_fail(data->request, errnum == ECANCELED ? BLX_ECANCELED : BLX_EIO,
			"write the stamp into %.100s: %s%s", data->claim.path, strerror(errnum),
			remedy_of(data, errnum));
	}
	data->dir.file = *file;
	return 0;
}
