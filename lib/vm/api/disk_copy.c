/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the local disks of a VM from one channel to another (request/disk_copy.h). */
#include "store/request/disk_copy.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/api/channel.h"
#include "store/record/vm/vm_storage.h"

#include <string.h>

#define STEP_MS 60000

struct copy {
	blx_client *client; /* borrowed, like name and to */
	const char *name;
	const char *to;
	blx_copy_disks_opts opts;
	struct blx__vm vm; /* at the start */
	uint64_t revision; /* of vm */

	/* Of the current disk. */
	const char *path;    /* borrowed from vm */
	blx_channel *source; /* owned, like target */
	blx_channel *target;
	uint64_t size;
	uint64_t sent;
	uint8_t wanted[BLX__COPY_BATCH][BLX__COPY_SUM_LEN];
	uint8_t found[BLX__COPY_BATCH][BLX__COPY_SUM_LEN];
	uint8_t block[BLX__COPY_BLOCK_LEN];
};

void blx_copy_disks_opts_init(blx_copy_disks_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_copy_disks_opts)BLX_COPY_DISKS_OPTS_INIT;
	}
}

/* ---- one disk ---------------------------------------------------------------------- */

static uint64_t step_until_ns(const struct copy *copy)
{
	return blx__until_ns(copy->opts.timeout_ms);
}

static int send_command(const struct copy *copy, blx_channel *channel,
	enum blx__copy_command command, uint64_t block, blx_error *error)
{
	uint8_t bytes[BLX__COPY_COMMAND_LEN] = {(uint8_t)command};

	blx__store_u64(bytes + 1, block);
	return blx_channel_write(channel, bytes, sizeof bytes, copy->opts.timeout_ms, error);
}

/* Reads an answer, and the bytes that follow it. */
static int receive(
	const struct copy *copy, blx_channel *channel, void *bytes, size_t len, blx_error *error)
{
	uint64_t until_ns = step_until_ns(copy);
	int rv = blx__channel_answer(channel, until_ns, NULL, NULL, error);

	return rv != 0 ? rv : blx__channel_read_all(channel, bytes, len, until_ns, error);
}

static int ask(const struct copy *copy, blx_channel *channel, enum blx__copy_command command,
	uint64_t block, void *ret_bytes, size_t len, blx_error *error)
{
	int rv = send_command(copy, channel, command, block, error);

	return rv != 0 ? rv : receive(copy, channel, ret_bytes, len, error);
}

/* blocks: how many are complete. */
static void report(const struct copy *copy, uint64_t blocks)
{
	uint64_t done = blocks * BLX__COPY_BLOCK_LEN;

	if (copy->opts.progress != NULL) {
		copy->opts.progress(copy->path, done < copy->size ? done : copy->size, copy->size,
			copy->sent, copy->opts.data);
	}
}

static int copy_block(struct copy *copy, uint64_t block, blx_error *error)
{
	size_t len = blx__copy_block_len(copy->size, block);
	int rv = ask(copy, copy->source, BLX__COPY_GET, block, copy->block, len, error);

	if (rv == 0) {
		rv = send_command(copy, copy->target, BLX__COPY_PUT, block, error);
	}
	if (rv == 0) {
		rv = blx_channel_write(
			copy->target, copy->block, len, copy->opts.timeout_ms, error);
	}
	if (rv == 0) {
		copy->sent += len;
		report(copy, block);
	}
	return rv;
}

/* Copies the blocks that differ, and has the target read them again. */
static int mend_batch(struct copy *copy, uint64_t first, size_t count, blx_error *error)
{
	size_t len = count * BLX__COPY_SUM_LEN;
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < count; i++) {
		if (memcmp(copy->wanted[i], copy->found[i], BLX__COPY_SUM_LEN) != 0) {
			rv = copy_block(copy, first + i, error);
		}
	}
	if (rv == 0) {
		rv = ask(copy, copy->target, BLX__COPY_SUMS, first, copy->found, len, error);
	}
	if (rv == 0 && memcmp(copy->wanted, copy->found, len) != 0) {
		rv = blx__error_set(error, BLX_ECORRUPT,
			"copy %.80s of %s: the checksums differ; check that no program writes to "
			"the "
			"image, and the disk of %s",
			copy->path, copy->name, copy->to);
	}
	return rv;
}

static int copy_batch(struct copy *copy, uint64_t first, blx_error *error)
{
	size_t count = blx__copy_batch_len(copy->size, first);
	size_t len = count * BLX__COPY_SUM_LEN;
	int rv = send_command(copy, copy->target, BLX__COPY_SUMS, first, error); /* both read now */

	if (rv == 0) {
		rv = ask(copy, copy->source, BLX__COPY_SUMS, first, copy->wanted, len, error);
	}
	if (rv == 0) {
		rv = receive(copy, copy->target, copy->found, len, error);
	}
	if (rv == 0 && memcmp(copy->wanted, copy->found, len) != 0) {
		rv = mend_batch(copy, first, count, error);
	}
	if (rv == 0 && first + count < blx__copy_blocks(copy->size)) {
		report(copy, first + count);
	}
	return rv;
}

static int open_ends(struct copy *copy, uint32_t index, blx_error *error)
{
	struct blx__channel_to to = {"read a disk of", copy->name, copy->vm.home, copy->revision,
		BLX__CHANNEL_DISK_READ, .number = index};
	uint64_t until_ns = step_until_ns(copy);
	int rv = blx__channel_open(copy->client, &to, until_ns, &copy->source, error);

	if (rv == 0) {
		rv = blx__channel_answer(copy->source, until_ns, &copy->size, NULL, error);
	}
	if (rv != 0) {
		return rv;
	}
	to.what = "write a disk of";
	to.node = copy->to;
	to.kind = BLX__CHANNEL_DISK_WRITE;
	to.flags = (copy->opts.flags & BLX_COPY_DISKS_REPLACE) != 0 ? BLX__CHANNEL_REPLACE : 0;
	to.amount = copy->size;
	rv = blx__channel_open(copy->client, &to, until_ns, &copy->target, error);
	return rv != 0 ? rv : blx__channel_answer(copy->target, until_ns, NULL, NULL, error);
}

static int copy_disk(struct copy *copy, uint32_t index, blx_error *error)
{
	uint64_t first;
	int rv;

	copy->path = copy->vm.disks[index].path;
	copy->source = NULL;
	copy->target = NULL;
	copy->sent = 0;
	rv = open_ends(copy, index, error);
	for (first = 0; rv == 0 && first < blx__copy_blocks(copy->size); first += BLX__COPY_BATCH) {
		rv = copy_batch(copy, first, error);
	}
	if (rv == 0) {
		rv = ask(copy, copy->target, BLX__COPY_COMMIT, 0, NULL, 0, error);
	}
	if (rv == 0) {
		report(copy, blx__copy_blocks(copy->size));
	}
	blx_channel_free(copy->source);
	blx_channel_free(copy->target);
	return rv;
}

/* ---- the record -------------------------------------------------------------------- */

static bool has_same_disks(const struct blx__vm *a, const struct blx__vm *b)
{
	bool is_same = a->disks_count == b->disks_count;
	size_t i;

	for (i = 0; is_same && i < a->disks_count; i++) {
		is_same = strcmp(a->disks[i].path, b->disks[i].path) == 0 &&
			  a->disks[i].shared == b->disks[i].shared;
	}
	return is_same;
}

static int move_home(void *record, int exists, void *data, blx_error *error)
{
	const struct copy *copy = data;
	struct blx__vm *vm = record;

	if (!exists || vm->epoch != copy->vm.epoch || !blx__copy_is_allowed(vm) ||
		strcmp(vm->home, copy->vm.home) != 0 || !has_same_disks(vm, &copy->vm)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"copy the disks of %s: the VM was started or changed meanwhile, so its "
			"home "
			"was not moved; stop it, and copy again with --replace",
			copy->name);
	}
	blx__vm_move_home(vm, copy->to); /* a channel has accepted the name */
	return 0;
}

static int check(const struct copy *copy, blx_error *error)
{
	const struct blx__vm *vm = &copy->vm;
	size_t local = 0;
	size_t i;

	for (i = 0; i < vm->disks_count; i++) {
		local += !vm->disks[i].shared;
		if (!vm->disks[i].shared && strcmp(vm->disks[i].path, BLX__VM_DISK_REST) == 0) {
			return blx__error_set(error, BLX_ECONFLICT,
				"copy the disks of %s: its runner is not understood; if its other "
				"disks are "
				"all its state, say so (vm import --disk .,scratch)",
				copy->name);
		}
	}
	if (vm->storage.tie[0] != '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"copy the disks of %s: %.120s; declare its disks first (vm import)",
			copy->name, vm->storage.tie);
	}
	if (local == 0 || vm->home[0] == '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"copy the disks of %s: it has no %s, so there is nothing to copy",
			copy->name, local == 0 ? "local disk" : "home");
	}
	if (!blx__copy_is_allowed(vm)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"copy the disks of %s: the VM is not stopped; stop it first", copy->name);
	}
	return 0;
}

static int copy_all(struct copy *copy, blx_error *error)
{
	uint32_t i;
	int rv = blx__record_load_consistent(copy->client, BLX_RECORD_VM, copy->name,
		copy->opts.timeout_ms, &copy->vm, &copy->revision, error);

	if (rv == BLX_ENOENT) {
		return blx__error_set(
			error, rv, "copy the disks of %s: it is not defined", copy->name);
	}
	if (rv != 0 || strcmp(copy->vm.home, copy->to) == 0) {
		return rv;
	}
	rv = check(copy, error);
	for (i = 0; rv == 0 && i < copy->vm.disks_count; i++) {
		rv = copy->vm.disks[i].shared ? 0 : copy_disk(copy, i, error);
	}
	return rv != 0 ? rv
		       : blx__record_change(copy->client, BLX_RECORD_VM, copy->name,
				 step_until_ns(copy), move_home, copy, error);
}

int blx_vm_copy_disks(blx_client *client, const char *name, const char *node,
	const blx_copy_disks_opts *user_opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE struct copy *copy = NULL;
	blx_copy_disks_opts opts;
	int rv;

	if (BLX__WRITE_OPTS(&opts, user_opts, BLX_COPY_DISKS_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_COPY_DISKS_REPLACE, "blx_copy_disks_opts",
			BLX_OUTCOME_NOT_APPLIED, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || name == NULL || node == NULL || node[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL,
			"copy disks: client, name and node must not be NULL, nor node empty");
	}
	copy = blx__calloc(1, sizeof *copy);
	if (copy == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "copy the disks of %s: out of memory", name);
	}
	copy->client = client;
	copy->name = name;
	copy->to = node;
	copy->opts = opts;
	copy->opts.timeout_ms = opts.timeout_ms != 0 ? opts.timeout_ms : STEP_MS;
	rv = copy_all(copy, error);
	blx__record_clear(BLX_RECORD_VM, &copy->vm);
	return rv;
}
