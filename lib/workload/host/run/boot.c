/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/boot.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/os/boot_id.h"
#include "core/os/private_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FILE_NAME "boot-ended"

/* Containers may share the kernel's boot id, and take turns at one directory. */
#define NAMESPACE_PATH "/proc/self/ns/net"

#define ID_MASK        ((UINT64_C(1) << 52) - 1)

/* A damaged file ends no boot. */
static int read_ended(struct blx__boot *boot)
{
	char *text = NULL;
	char *end = NULL;
	int rv = blx__public_read(boot->env->files, boot->data_dir, FILE_NAME, &text, NULL);

	if (rv == 0) {
		long long id = strtoll(text, &end, 10);

		boot->ended = *end == '\n' && id > 0 ? id : 0;
	}
	blx__private_free(text);
	return rv == BLX_ENOENT || rv == BLX_ECORRUPT ? 0 : rv;
}

/* ret_ids: the directory and the namespace. A simulated host has only one of each. */
static int identify_host(
	const struct blx__boot *boot, bool has_units, struct blx__file_id ret_ids[2])
{
	const struct blx__files *files = boot->env->files;

	if (files->ops->identify == NULL) {
		return 0;
	}
	if (has_units) { /* it fails without /proc, which is then so at each start */
		(void)files->ops->identify(files, NAMESPACE_PATH, &ret_ids[1]);
	}
	return files->ops->identify(files, boot->data_dir, &ret_ids[0]);
}

bool blx__boot_open(
	struct blx__boot *boot, struct blx__env *env, const char *data_dir, bool has_units)
{
	struct blx__file_id ids[2] = {{0}};
	struct blx__hash_key key;
	bool is_known;

	*boot = (struct blx__boot){
		.kernel = boot->kernel != 0 ? boot->kernel : blx__boot_id_read(env->files),
		.env = env,
		.data_dir = data_dir};
	is_known = read_ended(boot) == 0 && identify_host(boot, has_units, ids) == 0 &&
		   boot->kernel != 0;
	key.words[0] = is_known ? boot->kernel : blx__random_u64(env);
	key.words[1] = (uint64_t)boot->ended;
	boot->id = (int64_t)(blx__hash(&key, ids, sizeof ids) & ID_MASK) + 1;
	return is_known;
}

static void write_ended(struct blx__boot *boot)
{
	char text[32];

	(void)snprintf(text, sizeof text, "%" PRId64 "\n", boot->id);
	(void)blx__private_write(boot->env->files, boot->data_dir, FILE_NAME, text, &boot->error);
}

static void note_ended(struct blx__boot *boot)
{
	boot->state = BLX__BOOT_ENDED;
	if (boot->error.code != 0) {
		blx__log(BLX__LOG_WARN, "agent",
			"cannot record the clean shutdown, so the next boot may wait for its host "
			"lease: %s",
			boot->error.message);
	}
}

static void on_work(struct blx__work *work)
{
	write_ended(work->data);
}

static void on_ended(struct blx__work *work)
{
	struct blx__boot *boot = work->data;

	INVARIANT(boot->state == BLX__BOOT_ENDING);
	note_ended(boot);
	blx__env_post(boot->env, boot->wake);
}

void blx__boot_end(struct blx__boot *boot, struct blx__post *wake)
{
	PRE(boot->id > 0 && boot->state == BLX__BOOT_RUNNING);

	boot->state = BLX__BOOT_ENDING;
	boot->wake = wake;
	blx_error_init(&boot->error);
	boot->work = (struct blx__work){.run = on_work, .done = on_ended, .data = boot};
	blx__list_init(&boot->work.link);
	blx__env_submit(boot->env, BLX__QUEUE_DISK, &boot->work);
}

void blx__boot_end_now(struct blx__boot *boot)
{
	PRE(boot->id > 0 && boot->state == BLX__BOOT_RUNNING);

	blx_error_init(&boot->error);
	write_ended(boot);
	note_ended(boot);
}
