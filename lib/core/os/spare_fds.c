/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/spare_fds.h"

#include "core/base/log.h"
#include "core/os/fd.h"
#include "core/os/fiber.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#define PAUSE_MS 5

/* Without worker threads the wait blocks the host, which may be the one to close descriptors. */
#define LOOP_PAUSES_MAX 1000

/* Clients leave this many descriptors free, or a quarter of a small limit. */
#define HEADROOM      64
#define HEADROOM_PART 4

bool blx__fd_is_scarce(int fd)
{
	struct rlimit limit;
	rlim_t headroom;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
		return false;
	}
	headroom = limit.rlim_cur / HEADROOM_PART;
	/* A new descriptor is the lowest free one, so all below it are in use. */
	return (rlim_t)fd >= limit.rlim_cur - (headroom < HEADROOM ? headroom : HEADROOM);
}

static int spare_create(void)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(eventfd(0, EFD_CLOEXEC));
}

static void refill(struct blx__spare_fds *spare)
{
	int fd;

	(void)pthread_mutex_lock(&spare->lock);
	while (spare->is_active && spare->count < BLX__SPARE_FDS && (fd = spare_create()) >= 0) {
		spare->fds[spare->count++] = fd;
	}
	(void)pthread_mutex_unlock(&spare->lock);
}

/* Returns whether the call that has returned rv is to be repeated. */
static bool should_retry(struct blx__spare_fds *spare, int rv, const char *path, unsigned *pauses)
{
	bool has_spare;
	bool is_active;

	if (rv != BLX_EBUSY) {
		refill(spare);
		return false;
	}
	(void)pthread_mutex_lock(&spare->lock);
	has_spare = spare->count > 0;
	is_active = spare->is_active;
	if (has_spare) {
		(void)close(spare->fds[--spare->count]);
	}
	(void)pthread_mutex_unlock(&spare->lock);
	if (has_spare) {
		return true;
	}
	if (!is_active || (*pauses >= LOOP_PAUSES_MAX && spare->on_loop(spare->env))) {
		return false;
	}
	if ((*pauses)++ == 0) {
		blx__log(BLX__LOG_WARN, "node",
			"open %s: no file descriptor is free, so the member waits; raise the limit "
			"(LimitNOFILE, ulimit -n)",
			path);
	}
	blx__fiber_yield();
	(void)poll(NULL, 0, PAUSE_MS);
	return true;
}

/* A call that has succeeded in the end must leave no error. */
static int result(int rv, const blx_error *why, blx_error *error)
{
	if (rv != 0) {
		blx__error_copy(error, why);
	}
	return rv;
}

static int spare_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	unsigned pauses = 0;
	int rv;

	do {
		rv = blx__files_posix.ops->open(files, path, flags, ret_file, &why);
	} while (should_retry(files->impl, rv, path, &pauses));
	return result(rv, &why, error);
}

static void spare_close(struct blx__file *file)
{
	struct blx__spare_fds *spare = file->files->impl;

	blx__files_posix.ops->close(file);
	refill(spare);
}

static int spare_sync_dir(const struct blx__files *files, const char *path, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	unsigned pauses = 0;
	int rv;

	do {
		rv = blx__files_posix.ops->sync_dir(files, path, &why);
	} while (should_retry(files->impl, rv, path, &pauses));
	return result(rv, &why, error);
}

static int spare_list(const struct blx__files *files, const char *path,
	void (*cb)(const char *name, void *data), void *data, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	unsigned pauses = 0;
	int rv;

	do {
		rv = blx__files_posix.ops->list(files, path, cb, data, &why);
	} while (should_retry(files->impl, rv, path, &pauses));
	return result(rv, &why, error);
}

void blx__spare_fds_init(
	struct blx__spare_fds *spare, struct blx__env *env, bool (*on_loop)(struct blx__env *env))
{
	*spare = (struct blx__spare_fds){.files = {.ops = &spare->ops, .impl = spare},
		.ops = *blx__files_posix.ops,
		.env = env,
		.on_loop = on_loop};
	spare->ops.open = spare_open;
	spare->ops.close = spare_close;
	spare->ops.sync_dir = spare_sync_dir;
	spare->ops.list = spare_list;
	(void)pthread_mutex_init(&spare->lock, NULL);
}

void blx__spare_fds_finish(struct blx__spare_fds *spare)
{
	while (spare->count > 0) {
		(void)close(spare->fds[--spare->count]);
	}
	(void)pthread_mutex_destroy(&spare->lock);
}

void blx__spare_fds_activate(struct blx__spare_fds *spare, bool is_active)
{
	(void)pthread_mutex_lock(&spare->lock);
	spare->is_active = is_active;
	(void)pthread_mutex_unlock(&spare->lock);
	refill(spare);
}
