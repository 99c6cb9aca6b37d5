/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the seeds of the targets as files. */
#include "core/base/codec.h"
#include "fuzz.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATH_SIZE 4096

static const char *seeds_dir; /* of the target whose seeds are being written */

__attribute__((noreturn)) static void fail(const char *path)
{
	(void)fprintf(stderr, "write the seed %s: %s\n", path, strerror(errno));
	exit(1);
}

void fuzz_seed(const char *name, const void *data, size_t len)
{
	char path[PATH_SIZE];
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/%s", seeds_dir, name);
	file = fopen(path, "wbe");
	if (file == NULL || fwrite(data, 1, len, file) != len || fclose(file) != 0) {
		fail(path);
	}
}

void fuzz_seed_buf(const char *name, struct blx__buf *buf)
{
	if (!blx__buf_ok(buf)) {
		errno = ENOMEM;
		fail(name);
	}
	fuzz_seed(name, buf->data, buf->len);
	blx__buf_finish(buf);
	blx__buf_init(buf);
}

void fuzz_seeds_write(const char *root)
{
	size_t i;

	for (i = 0; fuzz_targets[i] != NULL; i++) {
		char dir[PATH_SIZE];

		(void)snprintf(dir, sizeof dir, "%s/%s", root, fuzz_targets[i]->name);
		if (mkdir(dir, 0777) != 0 && errno != EEXIST) {
			fail(dir);
		}
		seeds_dir = dir;
		fuzz_targets[i]->seed();
	}
}

void fuzz_seed_kind(const char *name, unsigned kind, const char *text)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, (uint8_t)kind);
	blx__buf_append(&buf, text, strlen(text));
	fuzz_seed_buf(name, &buf);
}

void fuzz_seed_text(const char *name, const char *text)
{
	fuzz_seed(name, text, strlen(text));
}
