/* SPDX-License-Identifier: Apache-2.0 */
/* The saved sources of units, with a real directory. */
#include "workload/host/run/sources_file.h"

#include "core/os/files.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME "unit-sources"

static struct scratch scratch;
static struct blx__work *waiting;

static void submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	cr_assert_null(waiting);
	waiting = work;
}

static const struct blx__env_ops env_ops = {.submit = submit};
static struct blx__env env = {.ops = &env_ops, .files = &blx__files_posix};

static void begin(void)
{
	scratch_init(&scratch);
}

static void end(void)
{
	scratch_finish(&scratch);
}

TestSuite(sources_file, .init = begin, .fini = end);

static void put(struct blx__sources_file *file, const char *service, const char *text)
{
	blx__saved_sources_put(&file->saved, service, text, strlen(text));
	blx__sources_file_update(file);
}

static bool has(const struct blx__sources_file *file, const char *service, const char *text)
{
	struct blx__reader got = blx__saved_sources_get(&file->saved, service);

	return got.len == strlen(text) && memcmp(got.data, text, got.len) == 0;
}

/* Ends one process, and begins the next. */
static struct blx__sources_file *reopen(struct blx__sources_file *file, int64_t boot)
{
	blx__sources_file_update(file);
	while (!blx__sources_file_is_idle(file)) {
		struct blx__work *work = waiting;

		waiting = NULL;
		work->run(work);
		work->done(work);
	}
	blx__sources_file_destroy(file);
	file = blx__sources_file_open(&env, scratch.dir, boot);
	cr_assert_not_null(file);
	return file;
}

Test(sources_file, the_next_process_has_the_last_sources_of_each_service)
{
	struct blx__sources_file *file = reopen(NULL, 1);
	char name[16];

	for (int i = 0; i < 200; i++) {
		(void)snprintf(name, sizeof name, "web.%d", i);
		put(file, name, name);
	}
	put(file, "web.0", "other");
	put(file, "web.1", "");
	file = reopen(file, 1);
	cr_assert(has(file, "web.0", "other") && has(file, "web.1", ""));
	for (int i = 2; i < 200; i++) {
		(void)snprintf(name, sizeof name, "web.%d", i);
		cr_assert(has(file, name, name), "%s", name);
	}
	put(file, "web.0", "other");
	cr_assert(blx__sources_file_is_idle(file), "equal sources are written again");
	blx__sources_file_destroy(file);
}

Test(sources_file, the_file_goes_with_the_last_service_and_with_its_boot)
{
	struct blx__sources_file *file = reopen(NULL, 1);

	put(file, "web", "one");
	file = reopen(file, 1);
	put(file, "web", "");
	file = reopen(file, 1);
	cr_assert_eq(scratch_count(&scratch), 0);

	put(file, "web", "two");
	file = reopen(file, 2);
	cr_assert(has(file, "web", ""));
	blx__sources_file_destroy(reopen(file, 2));
	cr_assert_eq(scratch_count(&scratch), 0);
}

Test(sources_file, a_cut_or_damaged_file_gives_nothing)
{
	struct blx__sources_file *file = reopen(NULL, 1);
	uint8_t *bytes;
	size_t len;

	put(file, "web", "one");
	blx__sources_file_destroy(reopen(file, 1));
	bytes = scratch_read(&scratch, NAME, &len);
	for (size_t i = 0; i < 2 * len; i++) {
		bytes[i / 2] ^= i % 2;
		scratch_write(&scratch, NAME, bytes, i % 2 != 0 ? len : i / 2);
		bytes[i / 2] ^= i % 2;
		file = reopen(NULL, 1);
		cr_assert(has(file, "web", ""), "%zu", i);
		blx__sources_file_destroy(file);
	}
	free(bytes);
}
