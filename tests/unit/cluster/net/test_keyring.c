/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/keyring.h"

#include "cluster/net/keyring_file.h"
#include "core/os/private_file.h"
#include "support/dirs.h"
#include "support/test.h"

#include <string.h>

static struct blx__keyring ring;
static struct blx__members latest;
static struct blx__members committed;

static struct blx__pin pin_of(uint8_t number)
{
	struct blx__pin pin;

	memset(pin.bytes, number, sizeof pin.bytes);
	return pin;
}

/* second 0: only one */
static struct blx__pins pins_of(uint8_t first, uint8_t second)
{
	return (struct blx__pins){
		.count = second != 0 ? 2 : 1, .list = {pin_of(first), pin_of(second)}};
}

static void member_add(struct blx__members *members, uint64_t id, uint8_t first, uint8_t second)
{
	blx__members_add(members, id, BLX__VOTER, "n", "h:1")->pins = pins_of(first, second);
}

static bool has(uint64_t id, uint8_t number)
{
	struct blx__pin pin = pin_of(number);

	return blx__keyring_has(&ring, id, &pin);
}

static bool knows(uint8_t number)
{
	struct blx__pin pin = pin_of(number);

	return blx__keyring_knows(&ring, &pin);
}

static void begin(void)
{
	memset(&ring, 0, sizeof ring);
	memset(&latest, 0, sizeof latest);
	memset(&committed, 0, sizeof committed);
}

#define RING_TEST(name) Test(keyring, name, .init = begin)

RING_TEST(key_belongs_to_one_member)
{
	member_add(&latest, 1, 11, 0);
	member_add(&latest, 2, 22, 23);
	blx__keyring_configure(&ring, &latest, &latest, 2);

	cr_assert(has(1, 11));
	cr_assert(has(2, 22));
	cr_assert(has(2, 23));
	cr_assert_not(has(1, 22));
	cr_assert_not(has(3, 11));
	cr_assert(knows(23));
	cr_assert_not(knows(24));
}

RING_TEST(keys_of_a_change_that_may_be_undone_hold_together_with_the_previous_ones)
{
	struct blx__pins pins;

	member_add(&committed, 1, 11, 0);
	member_add(&latest, 1, 12, 0);
	blx__keyring_configure(&ring, &latest, &committed, 1);
	cr_assert(has(1, 11));
	cr_assert(has(1, 12));
	pins = blx__keyring_of(&ring, 1);
	cr_assert_eq(pins.count, 2);

	blx__keyring_configure(&ring, &latest, &latest, 1);
	cr_assert_not(has(1, 11));
	pins = blx__keyring_of(&ring, 1);
	cr_assert_eq(pins.count, 1);
}

RING_TEST(member_without_keys_has_none)
{
	blx__members_add(&latest, 1, BLX__VOTER, "n", "h:1");
	blx__keyring_configure(&ring, &latest, &latest, 1);

	cr_assert_eq(ring.count, 0);
	cr_assert_eq(blx__keyring_of(&ring, 1).count, 0);
}

RING_TEST(newer_member_is_known_by_word_of_others_until_the_configuration_has_it)
{
	static struct blx__keyring other;
	struct blx__reader reader;
	struct blx__buf buf;

	blx__buf_init(&buf);
	member_add(&latest, 1, 11, 0);
	blx__keyring_configure(&ring, &latest, &latest, 1);
	member_add(&latest, 7, 77, 78);
	member_add(&committed, 1, 99, 0); /* is not newer, so nothing is learned of it */
	blx__keyring_configure(&other, &latest, &committed, 7);
	blx__keyring_put(&buf, &other);
	reader = blx__reader_of(buf.data, buf.len);
	blx__keyring_hear(&ring, &reader, 1);

	cr_assert(blx__reader_done(&reader));
	cr_assert(has(7, 77));
	cr_assert(has(7, 78));
	cr_assert_not(knows(99));
	blx__keyring_configure(&ring, &committed, &committed, 7); /* removed since */
	cr_assert_not(knows(77));
	blx__buf_finish(&buf);
}

RING_TEST(sender_accepts_the_keys_that_all_its_configurations_have)
{
	struct blx__reader reader;
	struct blx__pins told;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	member_add(&latest, 1, 11, 12);
	member_add(&latest, 7, 78, 77);
	member_add(&committed, 7, 77, 0);
	blx__keyring_configure(&ring, &latest, &committed, 7);
	blx__keyring_put(&buf, &ring);

	reader = blx__reader_of(buf.data, buf.len);
	told = blx__keyring_told(&reader, 7);
	cr_assert_eq(told.count, 1);
	cr_assert(blx__pin_equal(&told.list[0], &latest.list[1].pins.list[1]));
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__keyring_told(&reader, 1).count, 2);
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__keyring_told(&reader, 2).count, 0);
	for (len = 0; len < 20; len++) {
		reader = blx__reader_of(buf.data, len);
		cr_assert_eq(blx__keyring_told(&reader, 7).count, 0);
	}
	blx__buf_finish(&buf);
}

static struct dirs dirs;

static void begin_dirs(void)
{
	begin();
	dirs_init(&dirs);
}

static void end_dirs(void)
{
	dirs_finish(&dirs);
}

Test(keyring, file_of_a_new_member_has_the_keys_of_all, .init = begin_dirs, .fini = end_dirs)
{
	static struct blx__keyring read;
	const struct blx__files *files = &blx__files_posix;
	blx_error error = BLX_ERROR_INIT;
	struct blx__reader reader;
	struct blx__pin pin = pin_of(78);
	struct blx__buf buf;

	blx__buf_init(&buf);
	member_add(&latest, 1, 11, 0);
	member_add(&latest, 7, 77, 78);
	blx__keyring_configure(&ring, &latest, &committed, 7);
	blx__keyring_put(&buf, &ring);
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__keyring_read(files, dirs.root, &read, &error), 0, "no file is no key");
	cr_assert_eq(read.newer_count, 0);

	cr_assert_eq(blx__keyring_write(files, dirs.root, &reader, &error), 0, "%s", error.message);
	cr_assert_eq(blx__keyring_read(files, dirs.root, &read, &error), 0, "%s", error.message);
	cr_assert_eq(read.newer_count, 2);
	cr_assert(blx__keyring_has(&read, 7, &pin));

	cr_assert_eq(blx__private_write(files, dirs.root, BLX__KEYS_FILE, "7 x\n", &error), 0);
	cr_assert_eq(blx__keyring_read(files, dirs.root, &read, &error), BLX_ECORRUPT);
	blx__buf_finish(&buf);
}

RING_TEST(what_is_cut_off_or_endless_does_no_harm)
{
	static struct blx__keyring other;
	struct blx__reader reader;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	member_add(&latest, 7, 77, 0);
	blx__keyring_configure(&other, &latest, &committed, 7);
	blx__keyring_put(&buf, &other);
	for (len = 0; len < buf.len; len++) {
		reader = blx__reader_of(buf.data, len);
		blx__keyring_hear(&ring, &reader, 0);
		cr_assert_eq(ring.newer_count, 0);
	}
	buf.data[0] = 0xff; /* more members than follow */
	reader = blx__reader_of(buf.data, buf.len);
	blx__keyring_hear(&ring, &reader, 0);
	cr_assert_eq(ring.newer_count, 1);
	blx__buf_finish(&buf);
}

RING_TEST(number_of_newer_members_is_bounded_and_the_last_ones_stay)
{
	struct blx__pins pins = pins_of(1, 0);
	uint64_t id;

	for (id = 1; id <= BLX__KEYRING_NEWER_MAX + 5; id++) {
		blx__keyring_add(&ring, id, &pins);
		blx__keyring_add(&ring, id, &pins);
	}
	cr_assert_eq(ring.newer_count, BLX__KEYRING_NEWER_MAX);
	cr_assert_not(has(5, 1));
	cr_assert(has(6, 1));
	cr_assert(has(BLX__KEYRING_NEWER_MAX + 5, 1));
}

static void hear_rumor(uint64_t id, uint8_t number)
{
	struct blx__pin pin = pin_of(number);
	struct blx__buf buf = {0};
	struct blx__reader reader;

	blx__put_u32(&buf, 1);
	blx__put_u64(&buf, id);
	blx__put_u8(&buf, 1);
	blx__buf_append(&buf, pin.bytes, sizeof pin.bytes);
	reader = blx__reader_of(buf.data, buf.len);
	blx__keyring_hear_rumors(&ring, &reader, 0);
	blx__buf_finish(&buf);
}

RING_TEST(rumor_neither_replaces_nor_displaces_the_word_of_a_voter)
{
	struct blx__pins pins = pins_of(1, 0);
	uint64_t id;

	hear_rumor(7, 66);
	cr_assert(has(7, 66));
	blx__keyring_add(&ring, 7, &pins);
	for (id = 7; id < 7 + 2 * BLX__KEYRING_NEWER_MAX; id++) {
		hear_rumor(id, 66);
	}
	cr_assert(has(7, 1));
	cr_assert_not(has(7, 66));
	cr_assert(has(id - 1, 66));
}
