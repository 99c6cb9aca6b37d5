/* SPDX-License-Identifier: Apache-2.0 */
#include "secrets.h"

#include "mutate.h"
#include "store/record/input/secret.h"

#include <stdio.h>
#include <string.h>

#define PLAIN_TEXT "correct-horse"
#define PUBLIC_KEY "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

static const struct blx__files_ops *disk_ops;

/* memmem() is slow on the zeros that fill most writes. */
static bool has_plain_text(const char *data, size_t len)
{
	const char *end = data + len;

	for (; (data = memchr(data, PLAIN_TEXT[0], (size_t)(end - data))) != NULL; data++) {
		if ((size_t)(end - data) >= strlen(PLAIN_TEXT) &&
			memcmp(data, PLAIN_TEXT, strlen(PLAIN_TEXT)) == 0) {
			return true;
		}
	}
	return false;
}

static int on_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	struct sim_disk *disk = file->files->impl;

	if (has_plain_text(data, len)) {
		sim_fail(disk->world, "%s writes the plain text of a secret to %s", disk->who,
			file->path);
	}
	return disk_ops->write(file, data, len, offset, error);
}

void sim_secrets_begin(struct sim_cluster *cluster)
{
	static struct blx__files_ops ops;

	disk_ops = cluster->members[0].env.disk.files.ops;
	ops = *disk_ops;
	ops.write = on_write;
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		cluster->members[i].env.disk.files.ops = &ops;
	}
}

void sim_secrets_put(struct blx__rng *rng, struct blx__txn *txn)
{
	static const char key[] = BLX__SECRETS_DIR "\0" SIM_SECRET;
	char value[128] = PLAIN_TEXT;
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = sizeof key - 1,
		.value = (const uint8_t *)value};

	if (sim_chance(rng, 700)) {
		(void)snprintf(value, sizeof value,
			"{\"version\":%u,\"key\":\"" PUBLIC_KEY "\",\"sealed\":\"AAAA\"}",
			(unsigned)sim_between(rng, 1, 1000));
	}
	line.value_len = strlen(value);
	(void)blx__txn_add(txn, &line);
}

/* ---- the planted fault ---------------------------------------------------------- */

blx__put_check __real_blx__secret_put_check;
blx__put_check __wrap_blx__secret_put_check;

int __wrap_blx__secret_put_check(const struct blx__txn_line *put, blx_error *error)
{
	return sim_mutations.which == SIM_MUTATE_PLAIN_SECRET
		       ? 0
		       : __real_blx__secret_put_check(put, error);
}
