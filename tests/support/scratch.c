/* SPDX-License-Identifier: Apache-2.0 */
#include "support/scratch.h"

#include "support/test.h"

#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void scratch_make(char ret_path[SCRATCH_SIZE])
{
	const char *base = getenv("TMPDIR");

	if (base == NULL || strlen(base) + sizeof "/blx-XXXXXX" > SCRATCH_SIZE) {
		base = "/tmp";
	}
	(void)snprintf(ret_path, SCRATCH_SIZE, "%s/blx-XXXXXX", base);
	cr_assert_not_null(mkdtemp(ret_path));
}

static int remove_one(const char *path, const struct stat *info, int type, struct FTW *at)
{
	return remove(path);
}

int scratch_remove(const char *path)
{
	return nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

void scratch_init(struct scratch *scratch)
{
	scratch_make(scratch->dir);
}

void scratch_finish(struct scratch *scratch)
{
	(void)scratch_remove(scratch->dir);
}

const char *scratch_path(struct scratch *scratch, const char *name)
{
	(void)snprintf(scratch->path, sizeof scratch->path, "%s/%s", scratch->dir, name);
	return scratch->path;
}

bool scratch_has(struct scratch *scratch, const char *name)
{
	return access(scratch_path(scratch, name), F_OK) == 0;
}

void scratch_write(struct scratch *scratch, const char *name, const void *data, size_t len)
{
	FILE *file = fopen(scratch_path(scratch, name), "wb");

	cr_assert_not_null(file);
	cr_assert_eq(fwrite(data, 1, len, file), len);
	cr_assert_eq(fclose(file), 0);
}

uint8_t *scratch_read(struct scratch *scratch, const char *name, size_t *ret_len)
{
	FILE *file = fopen(scratch_path(scratch, name), "rb");
	struct stat st;
	uint8_t *data;

	cr_assert_not_null(file);
	cr_assert_eq(fstat(fileno(file), &st), 0);
	data = malloc((size_t)st.st_size + 1);
	cr_assert_not_null(data);
	cr_assert_eq(fread(data, 1, (size_t)st.st_size, file), (size_t)st.st_size);
	(void)fclose(file);
	*ret_len = (size_t)st.st_size;
	return data;
}

size_t scratch_count(struct scratch *scratch)
{
	DIR *dir = opendir(scratch->dir);
	struct dirent *entry;
	size_t count = 0;

	cr_assert_not_null(dir);
	while ((entry = readdir(dir)) != NULL) {
		count += entry->d_name[0] != '.';
	}
	(void)closedir(dir);
	return count;
}

unsigned scratch_scale(void)
{
	const char *text = getenv("BLX_TEST_SCALE");
	unsigned long scale = text != NULL ? strtoul(text, NULL, 10) : 1;

	return scale >= 1 && scale <= 10000 ? (unsigned)scale : 1;
}
