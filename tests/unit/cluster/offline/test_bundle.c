/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/offline/bundle.h"
#include "core/os/private_file.h"
#include "support/dirs.h"

#include <stdio.h>
#include <string.h>

static const struct blx__founder two[] = {{"a", "127.0.0.1:1"}, {"b", "127.0.0.1:2"}};

static struct dirs dirs;
static blx_error error;

static void begin(void)
{
	dirs_init(&dirs);
	blx_error_init(&error);
}

static void end(void)
{
	dirs_finish(&dirs);
}

static int write_bundles(const struct blx__founder *founders, size_t count, bool plain)
{
	struct blx__bundles_opts opts = {.dir = dirs.root,
		.cluster = "c",
		.founders = founders,
		.count = count,
		.plain = plain};

	return blx__bundles_write(dirs.env.files, &opts, &error);
}

static int write_two(void)
{
	return write_bundles(two, 2, false);
}

static int read_one(const char *name, struct blx__bundle *ret_bundle)
{
	return blx__bundle_read(dirs.env.files, dirs_path(&dirs, name), ret_bundle, &error);
}

Test(bundle, each_founder_gets_its_key_and_the_pins_of_all, .init = begin, .fini = end)
{
	struct blx__bundle a;
	struct blx__bundle b;

	cr_assert_eq(write_two(), 0, "%s", error.message);
	cr_assert_eq(read_one("a.bundle", &a), 0, "%s", error.message);
	cr_assert_eq(read_one("b.bundle", &b), 0, "%s", error.message);
	cr_assert_str_eq(a.cluster, "c");
	cr_assert_str_eq(b.name, "b");
	cr_assert_eq(a.count, 2);
	cr_assert_str_eq(a.founders[1].address, "127.0.0.1:2");
	cr_assert(blx__pin_equal(&a.founders[0].pins.list[0], &a.key.pin));
	cr_assert(blx__pin_equal(&a.founders[1].pins.list[0], &b.key.pin));
	cr_assert_not(blx__pin_equal(&a.key.pin, &b.key.pin));
	cr_assert_arr_eq(a.secret, b.secret, sizeof a.secret);
	blx__bundle_finish(&a);
	blx__bundle_finish(&b);
}

Test(bundle, founders_that_do_not_encrypt_share_a_secret, .init = begin, .fini = end)
{
	static const uint8_t none[BLX__SECRET_LEN];
	struct blx__bundle a;
	struct blx__bundle b;

	cr_assert_eq(write_bundles(two, 2, true), 0, "%s", error.message);
	cr_assert_eq(read_one("a.bundle", &a), 0, "%s", error.message);
	cr_assert_eq(read_one("b.bundle", &b), 0, "%s", error.message);
	cr_assert_null(a.key.text);
	cr_assert_eq(a.founders[1].pins.count, 0);
	cr_assert_arr_eq(a.secret, b.secret, sizeof a.secret);
	cr_assert_neq(memcmp(a.secret, none, sizeof none), 0);
	blx__bundle_finish(&a);
	blx__bundle_finish(&b);
}

Test(bundle, one_that_exists_is_not_replaced, .init = begin, .fini = end)
{
	struct blx__bundle a;
	struct blx__pin pin;

	cr_assert_eq(write_two(), 0);
	cr_assert_eq(read_one("a.bundle", &a), 0);
	pin = a.key.pin;
	blx__bundle_finish(&a);
	cr_assert_eq(write_two(), BLX_EEXIST);
	cr_assert_eq(read_one("a.bundle", &a), 0);
	cr_assert(blx__pin_equal(&a.key.pin, &pin));
	blx__bundle_finish(&a);
}

Test(bundle, founders_are_checked_before_anything_is_written, .init = begin, .fini = end)
{
	static const struct blx__founder same[] = {{"a", "127.0.0.1:1"}, {"a", "127.0.0.1:2"}};
	struct blx__founder pinned = {"a", "127.0.0.1:1", {.count = 1}};
	struct blx__bundle a;

	cr_assert_eq(write_bundles(same, 2, false), BLX_EINVAL);
	cr_assert_eq(write_bundles(&pinned, 1, false), BLX_EINVAL);
	cr_assert_eq(read_one("a.bundle", &a), BLX_ENOENT);
}

Test(bundle, another_file_is_not_taken_for_one, .init = begin, .fini = end)
{
	static const char *const texts[] = {"", "x", "{}",
		"{\"format\":1,\"cluster\":\"c\",\"name\":\"a\",\"members\":[],\"secret\":\"\","
		"\"key\":\"\"}",
		/* one of them has a key */
		"{\"format\":1,\"cluster\":\"c\",\"name\":\"a\",\"members\":[{\"name\":"
		"\"a\",\"address\":\"127.0.0.1:1\",\"pin\":"
		"\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}],\"secret\":"
		"\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}"};
	struct blx__bundle bundle;
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(blx__private_write(dirs.env.files, dirs.root, "x", texts[i], NULL), 0);
		cr_assert_eq(read_one("x", &bundle), BLX_ECORRUPT, "%s", texts[i]);
		cr_assert_eq(strstr(error.message, "it is not JSON") != NULL, i < 2, "%s",
			error.message);
	}
}
