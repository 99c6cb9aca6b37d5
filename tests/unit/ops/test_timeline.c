/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/survey.h"
#include "ops/blackbox/timeline.h"
#include "ops/blackbox/timeline_draw.h"

#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define LINE(time, text, more) "{\"time_us\":" #time ",\"text\":\"" text "\"" more "}\n"
#define KIND(kind, peer, term) ",\"event\":\"" kind "\",\"peer\":\"" peer "\",\"term\":" #term
#define MOVE(time)             LINE(time, "m", ",\"event\":\"service\"")

static json_t *timeline;

static void begin(void)
{
	timeline = blx__timeline_create();
}

static void end(void)
{
	json_decref(timeline);
}

/* Member and text of each event. */
static void order_is(const char *expected)
{
	const json_t *events = json_object_get(timeline, "events");
	char all[256] = "";
	size_t len = 0;
	size_t i;

	for (i = 0; i < json_array_size(events); i++) {
		len += (size_t)snprintf(all + len, sizeof all - len, "%s%s ",
			blx__field_string(json_array_get(events, i), "member"),
			blx__field_string(json_array_get(events, i), "text"));
	}
	cr_assert_str_eq(all, expected);
}

static unsigned drawn(const char *part)
{
	unsigned count = 0;
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);
	const char *at;

	blx__timeline_draw_html(to, timeline);
	(void)fclose(to);
	for (at = text; (at = strstr(at, part)) != NULL; at++) {
		count++;
	}
	free(text);
	return count;
}

Test(timeline, a_member_keeps_its_order_if_its_clock_is_set_back, .init = begin, .fini = end)
{
	blx__timeline_add(timeline, "a", LINE(10, "1", "") LINE(30, "2", ""), 0);
	blx__timeline_add(timeline, "b", LINE(20, "1", "") LINE(5, "2", "") LINE(40, "3", ""), 0);
	order_is("a1 b1 b2 a2 b3 ");
}

Test(timeline, an_old_event_is_left_out_but_names_the_member, .init = begin, .fini = end)
{
	blx__timeline_add(
		timeline, "dir", LINE(1, "1", ",\"member\":\"a\"") LINE(9, "a: 2", ""), 5);
	order_is("a2 ");
}

Test(timeline, malformed_lines_are_left_out, .init = begin, .fini = end)
{
	blx__timeline_add(timeline, "a",
		"\n[]\n{\n" LINE(9223372036854775807, "1", "") LINE(1, "2", "") "{", 0);
	order_is("a2 ");
}

Test(timeline, a_change_is_shown_once_unless_it_happens_again_or_late, .init = begin, .fini = end)
{
	blx__timeline_add(timeline, "a", MOVE(1) MOVE(3) LINE(5, "x", ""), 0);
	blx__timeline_add(timeline, "b", MOVE(2) MOVE(4) LINE(6, "x", ""), 0);
	blx__timeline_add(timeline, "c", MOVE(9000000), 0);
	blx__timeline_drop_echoes(timeline);
	order_is("am am ax bx cm ");
}

Test(timeline, a_leader_is_drawn_until_the_next_term, .init = begin, .fini = end)
{
	blx__timeline_add(timeline, "a", LINE(1, "", KIND("leader", "a", 1)), 0);
	blx__timeline_add(timeline, "b", LINE(2, "", KIND("disconnected", "a", 0)), 0);
	blx__timeline_add(timeline, "c", LINE(3, "", KIND("vote", "b", 2)), 0);
	blx__timeline_add(timeline, "d", LINE(4, "", KIND("leader", "a", 1)), 0);
	cr_assert_eq(drawn("'leads'"), 2);
	cr_assert_eq(drawn("'lost'"), 1);
	cr_assert_eq(drawn("'vote'"), 1);
}

Test(timeline, a_text_cannot_add_markup, .init = begin, .fini = end)
{
	blx__timeline_add(timeline, "<script>", LINE(1, "<script>", ""), 0);
	cr_assert_eq(drawn("<script"), 0);
	cr_assert_eq(drawn("&#60;script"), 2);
}
