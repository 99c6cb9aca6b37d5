/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verbs disk-read and disk-write: the two ends of the copy of an image (request/disk_copy.h).
 * disk-write only writes to a part file beside the image, and renames it at the end. A share is
 * copied as the image of an archive.
 */
#include "blocks.h"
#include "disks.h"
#include "files.h"
#include "formats.h"
#include "shares.h"
#include "stale.h"
#include "storage.h"
#include "verbs.h"

#include "core/base/codec.h"
#include "core/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PART_SUFFIX ".blixard-part"

/* The helper of an interrupted copy may still be syncing. */
#define LOCK_WAIT_MS 25000

enum use {
	SOURCE,  /* has the image open */
	COMPARE, /* has the target's image open, which may stay only if it is the same */
	TARGET   /* has the part file open */
};

struct end {
	struct vm *vm;
	enum use use;
	struct runner runner;
	struct disk disk;
	int dir; /* of the image and the part file; -1 for the source */
	char part[PATH_MAX + sizeof PART_SUFFIX];
	bool may_replace;
	struct blocks blocks;
};

static int fail(const struct end *end, const char *what)
{
	const char *path = end->use == TARGET ? end->part : end->disk.path;

	if (errno == EROFS) {
		return request_fail(end->vm->request, BLX_EIO,
			"%s %.90s: %s; see ReadWritePaths= in blixard-helper(8)", what, path,
			strerror(errno));
	}
	return disk_fail(end->vm, what, path);
}

static bool look_at(const struct end *end, const char *path, struct stat *ret_status)
{
	return fstatat(end->dir, base_name(path), ret_status, AT_SYMLINK_NOFOLLOW) == 0;
}

static int refuse_image(const struct end *end)
{
	return request_fail(end->vm->request, BLX_EEXIST,
		"%.100s exists with other content; move it away, or use --replace", end->disk.path);
}

/* ---- commands ---------------------------------------------------------------------- */

static int receive(const struct end *end, void *bytes, size_t len)
{
	for (size_t at = 0; at < len;) {
		ssize_t count = read(end->vm->request->in, (char *)bytes + at, len - at);

		if (count <= 0) {
			return BLX_ECANCELED;
		}
		at += (size_t)count;
	}
	return 0;
}

static int answer(const struct end *end, int code, const void *bytes, size_t len)
{
	struct request *request = end->vm->request;
	int rv;

	request->is_answered = false; /* each command has its own answer */
	rv = request_answer(request, code);
	return rv != 0 || write_all(request->out, bytes, len) ? rv : BLX_ECANCELED;
}

static int send_sums(struct end *end, uint64_t first)
{
	size_t count = blx__copy_batch_len(end->blocks.size, first);
	uint8_t sums[BLX__COPY_BATCH][BLX__COPY_SUM_LEN];
	int rv = 0;

	/* A sync for each batch keeps the last one short. */
	if (end->use == TARGET && fdatasync(end->blocks.fd) != 0) {
		return fail(end, "sync");
	}
	for (size_t i = 0; i < count; i++) {
		if (!blocks_sum(&end->blocks, first + i, sums[i])) {
			return fail(end, "read");
		}
	}
	/* No copy completes without the last sums. */
	if (end->use == SOURCE && first + count == blx__copy_blocks(end->blocks.size)) {
		rv = stale_set(end->vm, end->disk.path, STALE_SENT);
	}
	return rv != 0 ? rv : answer(end, 0, sums, count * BLX__COPY_SUM_LEN);
}

static int send_block(struct end *end, uint64_t block)
{
	if (!blocks_read(&end->blocks, block)) {
		return fail(end, "read");
	}
	return answer(end, 0, end->blocks.bytes, blx__copy_block_len(end->blocks.size, block));
}

static int take_block(struct end *end, uint64_t block)
{
	int rv = end->use == COMPARE ? refuse_image(end)
				     : receive(end, end->blocks.bytes,
					       blx__copy_block_len(end->blocks.size, block));

	return rv != 0 || blocks_write(&end->blocks, block) ? rv : fail(end, "write");
}

static int sync_dir(const struct end *end)
{
	int fd = openat(end->dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rv;

	if (fd < 0) {
		return fail(end, "open the directory of");
	}
	rv = fsync(fd) == 0 ? 0 : fail(end, "sync the directory of");
	(void)close(fd);
	return rv;
}

/* The lock also checks that the member has not cut the channel, as it does at a start of the VM. */
static int rename_part(struct end *end)
{
	struct stat image;
	int lock;
	int rv = vm_try_lock(end->vm, &lock);

	if (rv != 0) {
		return rv;
	}
	if (!end->may_replace && look_at(end, end->disk.path, &image)) {
		rv = refuse_image(end);
	} else if (renameat(end->dir, base_name(end->part), end->dir, base_name(end->disk.path)) !=
		   0) {
		rv = fail(end, "rename");
	} else {
		end->use = COMPARE; /* the open file is the image now */
	}
	(void)close(lock);
	return rv;
}

static int unpack_part(struct end *end)
{
	int rv = share_unpack(end->vm, &end->disk, end->blocks.fd, end->may_replace);

	if (rv == 0) {
		end->use = COMPARE;
		(void)unlinkat(
			end->dir, base_name(end->part), 0); /* the next copy would reuse it */
	}
	return rv;
}

static int commit(struct end *end)
{
	int rv = fsync(end->blocks.fd) == 0 ? 0 : fail(end, "sync");

	if (rv == 0 && end->use == TARGET) {
		rv = disk_is_share(&end->disk) ? unpack_part(end) : rename_part(end);
	}
	if (rv == 0) {
		rv = sync_dir(end);
	}
	if (rv == 0) {
		rv = stale_clear(end->vm, end->disk.path);
	}
	return rv != 0 ? rv : answer(end, 0, NULL, 0);
}

static int obey(struct end *end, uint8_t command, uint64_t block)
{
	bool exists = block < blx__copy_blocks(end->blocks.size);

	if (command == BLX__COPY_SUMS && exists) {
		return send_sums(end, block);
	}
	if (command == BLX__COPY_GET && exists && end->use == SOURCE) {
		return send_block(end, block);
	}
	if (command == BLX__COPY_PUT && exists && end->use != SOURCE) {
		return take_block(end, block);
	}
	if (command == BLX__COPY_COMMIT && end->use != SOURCE) {
		return commit(end);
	}
	return request_fail(end->vm->request, BLX_EPROTO, "copy %.120s: the command is malformed",
		end->disk.path);
}

static void serve_commands(struct end *end)
{
	uint8_t command[BLX__COPY_COMMAND_LEN];
	int rv = request_result(
		end->vm->request, "size", json_integer((json_int_t)end->blocks.size));

	if (rv == 0) {
		rv = answer(end, 0, NULL, 0);
	}
	while (rv == 0 && (rv = receive(end, command, sizeof command)) == 0) {
		rv = obey(end, command[0], blx__load_u64(command + 1));
	}
	/* A client that is still sending must get to read the failure. */
	rv = answer(end, rv, NULL, 0);
	while (rv == 0) {
		rv = receive(end, end->blocks.bytes, sizeof end->blocks.bytes);
	}
}

/* ---- opening ----------------------------------------------------------------------- */

/* The image may be a block device. */
static int open_image(struct end *end, uint64_t *ret_size)
{
	int rv = disk_is_share(&end->disk) ? share_pack(end->vm, &end->disk, &end->blocks.fd) : 0;
	off_t size;

	if (rv != 0) {
		return rv;
	}
	if (!disk_is_share(&end->disk)) {
		end->blocks.fd = disk_open(&end->disk);
	}
	size = end->blocks.fd >= 0 ? lseek(end->blocks.fd, 0, SEEK_END) : -1;
	if (size < 0) {
		return fail(end, "open");
	}
	*ret_size = (uint64_t)size;
	return 0;
}

static int lock_part(const struct end *end)
{
	struct stat opened;
	struct stat named;
	int rv = request_lock(end->vm->request, end->blocks.fd, end->part, LOCK_WAIT_MS);

	if (rv != 0 && rv != BLX_EBUSY) {
		return rv;
	}
	/* The previous owner of the lock may have made this file the image. */
	if (rv == BLX_EBUSY || fstat(end->blocks.fd, &opened) != 0 ||
		!look_at(end, end->part, &named) || opened.st_ino != named.st_ino) {
		return request_fail(end->vm->request, BLX_EBUSY,
			"another copy uses %.120s; try again", end->part);
	}
	return 0;
}

static int open_part(struct end *end)
{
	int rv;

	end->use = TARGET;
	end->blocks.fd = openat(
		end->dir, base_name(end->part), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	rv = end->blocks.fd >= 0 ? lock_part(end) : fail(end, "open");
	if (rv == 0 && ftruncate(end->blocks.fd, (off_t)end->blocks.size) != 0) {
		rv = fail(end, "set the size of");
	}
	return rv;
}

static int open_target(struct end *end)
{
	struct request *request = end->vm->request;
	struct stat image;
	uint64_t found = 0;
	int64_t size;
	int rv = request_number(request, "size", INT64_MAX - BLX__COPY_BLOCK_LEN, &size);

	if (rv != 0) {
		return rv;
	}
	end->blocks.size = (uint64_t)size;
	end->may_replace = json_is_true(json_object_get(request->body, "replace"));
	(void)snprintf(end->part, sizeof end->part, "%s" PART_SUFFIX, end->disk.path);
	end->dir = disk_open_dir(&end->disk);
	if (end->dir < 0) {
		return fail(end, "open");
	}
	if (disk_is_share(&end->disk)) {
		rv = share_check_target(end->vm, &end->disk, end->may_replace);
		return rv != 0 ? rv : open_part(end);
	}
	if (!look_at(end, end->disk.path, &image)) {
		return open_part(end);
	}
	if (end->may_replace) {
		return S_ISREG(image.st_mode)
			       ? open_part(end)
			       : request_fail(request, BLX_ECONFLICT,
					 "%.120s is not a regular file; copy it by other means",
					 end->disk.path);
	}
	rv = open_image(end, &found);
	return rv == 0 && found != end->blocks.size ? refuse_image(end) : rv;
}

/* The target writes only a drive that it attaches as raw. */
static int check_source(const struct end *end)
{
	const char *format = format_of(&end->disk);

	return format == NULL
		       ? 0
		       : request_fail(end->vm->request, BLX_ECONFLICT,
				 "copy %.100s: a %s image, but only raw images are copied; copy it "
				 "by other means",
				 end->disk.path, format);
}

static int find_disk(struct end *end)
{
	struct disks disks = {.count = 0};
	int rv = runner_read(end->vm, "current", &end->runner);

	if (rv == 0) {
		rv = disks_read(end->vm, &end->runner, &disks);
	}
	if (rv == 0 && (disks.count != 1 || disks.local_count != 1)) {
		rv = request_fail(
			end->vm->request, BLX_EINVAL, "read request: a copy needs one local disk");
	}
	if (rv == 0) {
		end->disk = disks.at[0];
		rv = end->use == SOURCE ? storage_check_source(end->vm, &end->disk) : 0;
	}
	if (rv == 0 && !disk_is_share(&end->disk)) {
		rv = end->use == SOURCE ? check_source(end)
					: disk_check_writable(end->vm, &end->runner, &end->disk);
	}
	runner_finish(&end->runner); /* its facts stay */
	return rv;
}

static int serve_end(struct vm *vm, enum use use)
{
	BLX__CLEANUP_FREE struct end *end = blx__calloc(1, sizeof *end);
	int rv;

	if (end == NULL) {
		return BLX_ENOMEM;
	}
	end->vm = vm;
	end->use = use;
	end->dir = -1;
	end->blocks.fd = -1;
	rv = find_disk(end);
	if (rv == 0) {
		rv = use == SOURCE ? open_image(end, &end->blocks.size) : open_target(end);
	}
	if (rv == 0) {
		serve_commands(end);
	}
	if (end->blocks.fd >= 0) {
		(void)close(end->blocks.fd);
	}
	if (end->dir >= 0) {
		(void)close(end->dir);
	}
	return rv;
}

int vm_disk_read(struct vm *vm)
{
	return serve_end(vm, SOURCE);
}

int vm_disk_write(struct vm *vm)
{
	return serve_end(vm, COMPARE);
}
