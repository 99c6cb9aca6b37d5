/* SPDX-License-Identifier: Apache-2.0 */
#include "unit/cluster/wal/fake.h"

#include "core/base/assert.h"
#include "sim/world/inode.h"
#include "sim/world/memory.h"

#include <stdlib.h>

static const struct blx__files_ops *sim_ops; /* borrowed; the same for all disks */

static struct fake *fake_of(const struct blx__files *files)
{
	return blx__container_of(files->impl, struct fake, disk);
}

static struct sim_inode *inode_of(const struct fake *fake, const char *path)
{
	return sim_inode_find(fake->disk.root, path);
}

/* ---- faults -------------------------------------------------------------- */

/* Turns the result of a call into an error if the power has failed. */
static int end_call(const struct blx__files *files, int rv, const char *path, blx_error *error)
{
	return fake_of(files)->crashed ? blx__error_set(error, BLX_EIO, "%s: power lost", path)
				       : rv;
}

/* Returns 0 if the call reaches the disk. That includes the call in which the power fails. */
static int begin_call(
	const struct blx__files *files, bool changes, const char *path, blx_error *error)
{
	struct fake *fake = fake_of(files);

	if (fake->crashed || (!changes && !fake->counts_reads)) {
		return end_call(files, 0, path, error);
	}
	if (++fake->ops == fake->fail_at) {
		return blx__error_set(error, fake->fail_code, "%s: injected", path);
	}
	fake->crashed = fake->ops == fake->crash_at;
	return 0;
}

/* The call in which the power fails takes effect, but a sync does not. */
#define CHANGE(files, path, call)                                                                  \
	int rv = begin_call(files, true, path, error);                                             \
	return rv != 0 ? rv : end_call(files, sim_ops->call, path, error)
#define SYNC(files, path, call)                                                                    \
	int rv = end_call(files, begin_call(files, true, path, error), path, error);               \
	return rv != 0 ? rv : sim_ops->call
#define READ(files, path, call)                                                                    \
	int rv = begin_call(files, false, path, error);                                            \
	return rv != 0 ? rv : sim_ops->call

static int on_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	bool creates = (flags & BLX__OPEN_CREATE) != 0 && inode_of(fake_of(files), path) == NULL;
	struct blx__file *file = NULL;
	int rv = begin_call(files, false, path, error);

	if (rv == 0 && creates) {
		rv = begin_call(files, true, path, error);
	}
	if (rv == 0) {
		rv = end_call(files, sim_ops->open(files, path, flags, &file, error), path, error);
	}
	if (rv == 0) {
		*ret_file = file;
	} else if (file != NULL) {
		sim_ops->close(file);
	}
	return rv;
}

static int on_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	struct fake *fake = fake_of(file->files);
	uint64_t syncs = fake->disk.syncs;
	int rv = begin_call(file->files, true, file->path, error);

	if (rv != 0) {
		return rv;
	}
	fake->disk.lying = fake->crashed;
	rv = sim_ops->write(file, data, len, offset, error);
	POST(!fake->world.failed); /* the write was not aligned */
	fake->writes += fake->disk.syncs - syncs;
	return end_call(file->files, rv, file->path, error);
}

static int on_allocate(struct blx__file *file, uint64_t size, blx_error *error)
{
	CHANGE(file->files, file->path, allocate(file, size, error));
}

static int on_truncate(struct blx__file *file, uint64_t size, blx_error *error)
{
	CHANGE(file->files, file->path, truncate(file, size, error));
}

static int on_rename(
	const struct blx__files *files, const char *from, const char *to, blx_error *error)
{
	CHANGE(files, from, rename(files, from, to, error));
}

static int on_remove(const struct blx__files *files, const char *path, blx_error *error)
{
	CHANGE(files, path, remove(files, path, error));
}

static int on_sync(struct blx__file *file, blx_error *error)
{
	SYNC(file->files, file->path, sync(file, error));
}

static int on_sync_dir(const struct blx__files *files, const char *path, blx_error *error)
{
	SYNC(files, path, sync_dir(files, path, error));
}

static int on_read(struct blx__file *file, void *data, size_t len, uint64_t offset, size_t *ret_len,
	blx_error *error)
{
	READ(file->files, file->path, read(file, data, len, offset, ret_len, error));
}

static int on_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	READ(file->files, file->path, size(file, ret_size, error));
}

static int on_list(const struct blx__files *files, const char *path,
	void (*cb)(const char *name, void *data), void *data, blx_error *error)
{
	READ(files, path, list(files, path, cb, data, error));
}

void fake_fail_any(struct fake *fake, unsigned k)
{
	fake->counts_reads = true;
	fake->fail_at = k != 0 ? fake->ops + k : 0;
	fake->fail_code = BLX_EIO;
}

void fake_crash(struct fake *fake, struct blx__rng *rng)
{
	blx__rng_init(&fake->disk.rng, blx__rng_u64(rng));
	sim_disk_lose_power(&fake->disk);
	fake->crashed = false;
	fake->crash_at = 0;
}

/* ---- the test's own access ----------------------------------------------- */

uint8_t *fake_read(struct fake *fake, const char *path, size_t *ret_len)
{
	const struct sim_inode *inode = inode_of(fake, path);
	uint8_t *bytes;

	if (inode == NULL) {
		return NULL;
	}
	bytes = sim_resize(NULL, (size_t)inode->size + 1);
	*ret_len = sim_inode_read(inode, bytes, (size_t)inode->size, 0);
	return bytes;
}

void fake_write(struct fake *fake, const char *path, const void *bytes, size_t len, size_t offset)
{
	if (len > 0) {
		sim_inode_write(inode_of(fake, path), bytes, len, offset);
		sim_inode_sync_range(inode_of(fake, path), offset, len);
	}
}

void fake_flip(struct fake *fake, const char *path, size_t offset, unsigned bits)
{
	uint8_t byte = 0;
	size_t len = sim_inode_read(inode_of(fake, path), &byte, 1, offset);

	PRE(len == 1);
	byte ^= (uint8_t)bits;
	fake_write(fake, path, &byte, 1, offset);
}

bool fake_remove(struct fake *fake, const char *path)
{
	return sim_ops->remove(&fake->disk.files, path, NULL) == 0;
}

uint64_t fake_used(const struct fake *fake)
{
	return sim_inode_space(fake->disk.root);
}

/* ---- the whole ----------------------------------------------------------- */

bool fake_step(struct fake *fake)
{
	return manual_loop_step(&fake->loop);
}

void fake_run(struct fake *fake)
{
	while (fake_step(fake)) {
	}
}

void fake_advance_ms(struct fake *fake, uint64_t ms)
{
	fake->loop.now_ns += ms * SIM_MS;
	while (manual_loop_fire(&fake->loop, fake->loop.now_ns)) {
	}
}

void fake_init(struct fake *fake, uint64_t seed)
{
	static struct blx__files_ops ops;

	*fake = (struct fake){0};
	manual_loop_init(&fake->loop, seed, &fake->env);
	sim_world_init(&fake->world, seed, NULL);
	sim_disk_init(&fake->disk, &fake->world, "the test", 0);
	fake->disk.open = true;
	fake->disk.varies_tears = true;
	sim_ops = fake->disk.files.ops;
	(void)sim_ops->make_dir(&fake->disk.files, FAKE_DIR, NULL);
	sim_inode_sync_names(fake->disk.root);
	ops = *sim_ops;
	ops.open = on_open;
	ops.write = on_write;
	ops.allocate = on_allocate;
	ops.truncate = on_truncate;
	ops.rename = on_rename;
	ops.remove = on_remove;
	ops.sync = on_sync;
	ops.sync_dir = on_sync_dir;
	ops.read = on_read;
	ops.size = on_size;
	ops.list = on_list;
	fake->disk.files.ops = &ops;
	fake->env.files = &fake->disk.files;
}

void fake_finish(struct fake *fake)
{
	PRE(fake->disk.handles == NULL && !fake->world.failed);
	sim_disk_finish(&fake->disk);
	sim_world_finish(&fake->world);
	manual_loop_finish(&fake->loop);
}
