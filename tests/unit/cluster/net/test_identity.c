/* SPDX-License-Identifier: Apache-2.0 */
#include "support/faulty_files.h"
#include "support/test.h"

#include "cluster/net/identity.h"
#include "core/os/small_file.h"
#include "sim/world/disk.h"
#include "sim/world/inode.h"

#include <stdio.h>
#include <string.h>

static struct sim_world world;
static struct sim_disk disk;
static struct faulty_files faulty;
static const struct blx__files *const files = &faulty.files;
static unsigned failing; /* the enum file_call that fails; 0: none does */
static char synced[64];  /* what was made durable, in order */

static int on_call(enum file_call call, const char *path, void *data)
{
	strcat(synced, call == CALL_SYNC ? "file " : call == CALL_SYNC_DIR ? "dir " : "");
	return call == failing ? BLX_EIO : 0;
}

static void begin(void)
{
	sim_world_init(&world, 1, NULL);
	sim_disk_init(&disk, &world, "the test", 0);
	disk.open = true;
	faulty_files_init(&faulty, &disk.files, on_call, NULL);
	cr_assert_eq(files->ops->make_dir(files, "/d", NULL), 0);
}

static void end(void)
{
	sim_disk_finish(&disk);
	sim_world_finish(&world);
}

#define IDENTITY_TEST(name) Test(identity, name, .init = begin, .fini = end)

static struct sim_inode *stored(void)
{
	return sim_inode_find(disk.root, "/d/member.json");
}

static void flip(size_t bit)
{
	uint8_t byte;

	cr_assert_eq(sim_inode_read(stored(), &byte, 1, bit / 8), 1);
	byte ^= (uint8_t)(1 << bit % 8);
	sim_inode_write(stored(), &byte, 1, bit / 8);
}

static struct blx__identity identity(void)
{
	struct blx__identity id = {.id = 300,
		.instance = UINT64_C(0xfedcba9876543210),
		.cluster = "prod",
		.name = "node-1",
		.address = "10.0.0.1:7000"};
	unsigned i;

	for (i = 0; i < sizeof id.cluster_id; i++) {
		id.cluster_id[i] = (uint8_t)(i * 17);
	}
	return id;
}

/* ---- the file ------------------------------------------------------------- */

IDENTITY_TEST(what_is_written_is_read)
{
	struct blx__identity out = identity();
	struct blx__identity in;

	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
	cr_assert_str_eq(synced, "file dir ", "the file, then its name");
	cr_assert_eq(blx__identity_read(files, "/d", &in, NULL), 0);
	cr_assert_arr_eq(in.cluster_id, out.cluster_id, sizeof in.cluster_id);
	cr_assert_eq(in.id, 300);
	cr_assert_eq(in.instance, out.instance);
	cr_assert_str_eq(in.cluster, "prod");
	cr_assert_str_eq(in.name, "node-1");
	cr_assert_str_eq(in.address, "10.0.0.1:7000");
	cr_assert_null(disk.handles);
}

IDENTITY_TEST(a_directory_holds_one_member_only)
{
	struct blx__identity out = identity();
	blx_error error = BLX_ERROR_INIT;

	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
	cr_assert_eq(blx__identity_write(files, "/d", &out, &error), BLX_EINUSE);
	cr_assert_not_null(strstr(error.message, "/d/member.json"));
	cr_assert_not_null(stored(), "the one that was there stays");
}

IDENTITY_TEST(an_empty_directory_is_told_with_what_to_do)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__identity in;

	cr_assert_eq(blx__identity_read(files, "/d", &in, &error), BLX_ENOENT);
	cr_assert_not_null(strstr(error.message, "cluster init"));
}

IDENTITY_TEST(a_write_that_fails_leaves_nothing)
{
	static const unsigned operations[] = {CALL_CREATE, CALL_WRITE, CALL_SYNC, CALL_SYNC_DIR};
	struct blx__identity out = identity();
	size_t i;

	for (i = 0; i < sizeof operations / sizeof operations[0]; i++) {
		blx_error error = BLX_ERROR_INIT;

		failing = operations[i];
		cr_assert_eq(blx__identity_write(files, "/d", &out, &error), BLX_EIO);
		cr_assert_null(stored(), "after call %u", failing);
		cr_assert_null(disk.handles);
	}
	failing = 0;
	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
}

static void assert_reads(const char *text, int code)
{
	struct blx__identity in;

	(void)files->ops->remove(files, "/d/member.json", NULL);
	cr_assert_eq(blx__small_file_make(&disk.files, "/d/member.json", text, NULL), 0);
	cr_assert_eq(blx__identity_read(files, "/d", &in, NULL), code, "%s", text);
	cr_assert_null(disk.handles);
}

#define BEFORE_ID "\"cluster_id\": \"00112233445566778899aabbccddeeff\", \"cluster\": \"c\", "
#define AFTER_ID  "\"name\": \"n\", \"address\": \"h:1\", \"instance\": \"1f\"}"

IDENTITY_TEST(damaged_files_are_refused)
{
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": 5, " AFTER_ID, 0);
	assert_reads("{\"format\": 2, " BEFORE_ID "\"id\": 5, " AFTER_ID, BLX_EVERSION);
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": 0, " AFTER_ID, BLX_ECORRUPT);
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": \"5\", " AFTER_ID, BLX_ECORRUPT);
	assert_reads("{\"format\": 1, " BEFORE_ID AFTER_ID, BLX_ECORRUPT);
	assert_reads("{\"format\": 1, \"cluster_id\": \"0011\", \"cluster\": \"c\", "
		     "\"id\": 5, " AFTER_ID,
		BLX_ECORRUPT);
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": 5, \"name\": \"../n\", "
		     "\"address\": \"h:1\", \"instance\": \"1f\"}",
		BLX_ECORRUPT);
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": 5, \"name\": \"n\", "
		     "\"address\": \"h\", \"instance\": \"1f\"}",
		BLX_ECORRUPT);
	assert_reads("{\"format\": 1, " BEFORE_ID "\"id\": 5, \"name\": \"n\", "
		     "\"address\": \"h:1\", \"instance\": \"x\"}",
		BLX_ECORRUPT);
	assert_reads("", BLX_ECORRUPT);
	assert_reads("[]", BLX_ECORRUPT);
}

IDENTITY_TEST(a_file_cut_anywhere_is_refused)
{
	struct blx__identity out = identity();
	struct blx__identity in;
	size_t len;

	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
	for (len = (size_t)stored()->size - 1; len-- > 0;) {
		sim_inode_truncate(stored(), len);
		cr_assert_eq(blx__identity_read(files, "/d", &in, NULL), BLX_ECORRUPT, "cut at %zu",
			len);
	}
}

IDENTITY_TEST(no_flipped_bit_gives_another_identity)
{
	struct blx__identity out = identity();
	struct blx__identity in;
	size_t bit;

	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
	for (bit = 0; bit < 8 * stored()->size; bit++) {
		flip(bit);
		if (blx__identity_read(files, "/d", &in, NULL) == 0) {
			cr_assert(in.id == out.id && in.instance == out.instance &&
					  memcmp(in.cluster_id, out.cluster_id,
						  sizeof in.cluster_id) == 0 &&
					  strcmp(in.cluster, out.cluster) == 0 &&
					  strcmp(in.name, out.name) == 0 &&
					  strcmp(in.address, out.address) == 0,
				"bit %zu", bit);
		}
		flip(bit);
	}
}

IDENTITY_TEST(a_file_that_cannot_be_read_is_not_called_damaged)
{
	struct blx__identity out = identity();
	struct blx__identity in;

	cr_assert_eq(blx__identity_write(files, "/d", &out, NULL), 0);
	failing = CALL_READ;
	cr_assert_eq(blx__identity_read(files, "/d", &in, NULL), BLX_EIO);
	cr_assert_null(disk.handles);
}

IDENTITY_TEST(a_directory_is_locked_until_the_file_is_closed)
{
	struct blx__file *first;
	struct blx__file *second;
	blx_error error = BLX_ERROR_INIT;

	cr_assert_eq(blx__identity_lock(files, "/d", &first, NULL), 0);
	cr_assert_eq(blx__identity_lock(files, "/d", &second, &error), BLX_EINUSE);
	cr_assert_not_null(strstr(error.message, "/d"));
	files->ops->close(first);
	cr_assert_eq(blx__identity_lock(files, "/d", &first, NULL), 0);
	files->ops->close(first);
	cr_assert_null(disk.handles);
}
