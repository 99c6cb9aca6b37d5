/* SPDX-License-Identifier: Apache-2.0 */
#include "unit/cluster/wal/fake.h"

#include "core/base/assert.h"
#include "sim/world/inode.h"
#include "sim/world/memory.h"

#include <stdlib.h>

#define READS (CALL_READ | CALL_SIZE | CALL_LIST)

static struct sim_inode *inode_of(const struct fake *fake, const char *path)
{
	return sim_inode_find(fake->disk.root, path);
}

/* ---- faults -------------------------------------------------------------- */

/* Returns 0 if the call reaches the disk. That includes the call in which the power fails. */
static int count_call(struct fake *fake, bool changes)
{
	if (fake->crashed || (!changes && !fake->counts_reads)) {
		return fake->crashed ? BLX_EIO : 0;
	}
	if (++fake->ops == fake->fail_at) {
		return fake->fail_code;
	}
	fake->crashed = fake->ops == fake->crash_at;
	return 0;
}

/* The call in which the power fails takes effect, but makes nothing durable. */
static int before_call(enum file_call call, const char *path, void *data)
{
	struct fake *fake = data;
	int rv = count_call(fake, (call & (READS | CALL_OPEN | CALL_CREATE)) == 0);

	if (rv == 0 && call == CALL_CREATE && inode_of(fake, path) == NULL) {
		rv = count_call(fake, true);
	}
	fake->disk.lying = fake->crashed;
	fake->syncs = fake->disk.syncs;
	return fake->crashed && (call == CALL_SYNC || call == CALL_SYNC_DIR) ? BLX_EIO : rv;
}

static int after_call(enum file_call call, const char *path, void *data)
{
	struct fake *fake = data;

	POST(!fake->world.failed); /* a write was not aligned */
	if (call == CALL_WRITE) {
		fake->writes += fake->disk.syncs - fake->syncs;
	}
	return fake->crashed && (call & READS) == 0 ? BLX_EIO : 0;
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
	return fake->disk.files.ops->remove(&fake->disk.files, path, NULL) == 0;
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
	*fake = (struct fake){0};
	manual_loop_init(&fake->loop, seed, &fake->env);
	sim_world_init(&fake->world, seed, NULL);
	sim_disk_init(&fake->disk, &fake->world, "the test", 0);
	fake->disk.open = true;
	fake->disk.varies_tears = true;
	(void)fake->disk.files.ops->make_dir(&fake->disk.files, FAKE_DIR, NULL);
	sim_inode_sync_names(fake->disk.root);
	faulty_files_init(&fake->faulty, &fake->disk.files, before_call, fake);
	fake->faulty.after = after_call;
	fake->env.files = &fake->faulty.files;
}

void fake_finish(struct fake *fake)
{
	PRE(fake->disk.handles == NULL && !fake->world.failed);
	sim_disk_finish(&fake->disk);
	sim_world_finish(&fake->world);
	manual_loop_finish(&fake->loop);
}
