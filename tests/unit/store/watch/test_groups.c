/* SPDX-License-Identifier: Apache-2.0 */
/* What watches know of groups: the reach of patterns, moves in the history, and positions. */
#include "store/watch/custody.h"
#include "store/watch/position.h"
#include "store/watch/stream_wire.h"
#include "support/test.h"

#include <string.h>

static const struct blx__prefix prefix = {.slots = 4, .len = 3, .key = "a\0b"};

static struct blx__pattern pattern_of(const char *text)
{
	struct blx__pattern pattern;

	cr_assert_eq(blx__pattern_parse(text, strlen(text), &pattern, NULL), 0);
	return pattern;
}

Test(reach, a_pattern_reaches_no_slot_one_or_all)
{
	static const struct {
		const char *text;
		enum blx__reach reach;
	} cases[] = {{"/a/b", BLX__REACH_NONE}, {"/a/*", BLX__REACH_NONE},
		{"/*/*", BLX__REACH_NONE}, {"/a/c/**", BLX__REACH_NONE},
		{"/:*/**", BLX__REACH_NONE}, {"/a/b/x", BLX__REACH_NARROW},
		{"/a/b/x/**", BLX__REACH_NARROW}, {"/a/b/x*", BLX__REACH_WIDE},
		{"/a/b/**", BLX__REACH_WIDE}, {"/**", BLX__REACH_WIDE}, {"/**/y", BLX__REACH_WIDE},
		{"/*/b/x", BLX__REACH_WIDE}};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct blx__pattern pattern = pattern_of(cases[i].text);

		cr_assert_eq(blx__reach_of(&pattern, &prefix), cases[i].reach, "%s", cases[i].text);
	}
}

static void move_all(struct blx__history *history, uint64_t revision, uint8_t from, uint8_t to)
{
	struct blx__machine_observer observer = blx__history_observer(history);
	struct blx__slot_move move = {
		.id = revision, .from = from, .to = to, .slice = {prefix, blx__slots_all(&prefix)}};

	observer.moved(observer.data, revision, &move, 0);
	observer.committed(observer.data, revision, NULL);
}

Test(custody, moves_lead_back_from_the_holdings)
{
	static struct blx__holdings holdings;
	struct blx__pattern pattern = pattern_of("/a/b/*");
	struct blx__custody_question question = {.holdings = &holdings, .pattern = &pattern};
	struct blx__history *history;

	cr_assert_eq(blx__history_create(1024, &history), 0);
	question.history = history;
	move_all(history, 3, 0, 1);
	move_all(history, 7, 1, 0);

	for (question.revision = 1; question.revision <= 8; question.revision++) {
		cr_assert_eq(blx__custody_at(&question).is_whole,
			question.revision <= 3 || question.revision == 8);
	}
	blx__history_destroy(history);
}

Test(custody, the_floor_rises_to_a_move_that_is_dropped)
{
	struct blx__history *history;
	uint64_t i;

	cr_assert_eq(blx__history_create(1024, &history), 0);
	for (i = 1; i <= BLX__HISTORY_MOVES_MAX; i++) {
		move_all(history, 10 * i, 0, 1);
	}
	cr_assert_eq(blx__history_floor(history), 0);

	move_all(history, 10 * i, 0, 1);

	cr_assert_eq(blx__history_floor(history), 10);
	cr_assert_eq(blx__history_lost_move(history), 10);
	blx__history_destroy(history);
}

Test(position, the_longest_one_fits_and_is_read_back)
{
	struct blx__position position = {.kind = BLX__POSITION_WIDE,
		.check = UINT16_MAX,
		.move = UINT64_MAX,
		.rules = UINT64_MAX};
	char text[BLX_WATCH_POSITION_SIZE];
	struct blx__position read;

	memset(position.revisions, 0xff, sizeof position.revisions);
	blx__position_format(&position, text);

	cr_assert(blx__position_parse(text, &read));
	cr_assert(read.kind == position.kind && read.check == position.check);
	cr_assert(read.move == position.move && read.rules == position.rules);
	cr_assert_eq(memcmp(read.revisions, position.revisions, sizeof read.revisions), 0);
}

Test(position, a_malformed_text_is_refused)
{
	static const char *const texts[] = {"", "p", "12", "p1.0.0.0", "x1.0.0.0,0:1",
		"p1.0.0.0,1:1", "p1.0.0.0,0:0", "p1.0.0.0,0:1 ", "p65536.0.0.0,0:1",
		"n1.0.0.0,128:1", "n1.0.0.0,1:1,2:1", "n1.0.0.0,1:18446744073709551616",
		"w0.0.1.0,1:1", "w0.0.0.0,0:1", "w0.0.1.0,0:1,0:2", "w0.0.1.0,0:1,"};
	struct blx__position position;
	size_t i;

	cr_assert(blx__position_parse("w0.0.1.0,0:1,127:2", &position));
	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_not(blx__position_parse(texts[i], &position), "%s", texts[i]);
	}
}

Test(tail, is_taken_off_the_end_unless_it_is_malformed)
{
	struct blx__watch_tail tail = {
		.turn = BLX__TURN_LEFT, .group = 3, .move = 4, .other = 5, .founded = {0, 2}};
	struct blx__watch_tail read;
	struct blx__reader reader;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, 0);
	blx__watch_tail_put(&buf, &tail);

	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__watch_tail_take(&reader, &read), 0);
	cr_assert_eq(blx__reader_left(&reader), 1);
	cr_assert(read.group == 3 && read.other == 5 && blx__watch_tail_has(&read, 9));
	cr_assert_eq(blx__watch_tail_take(&reader, &read), BLX_EPROTO);
	buf.data[3] = BLX__GROUPS_MAX;
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert_eq(blx__watch_tail_take(&reader, &read), BLX_EPROTO);
	blx__buf_finish(&buf);
}
