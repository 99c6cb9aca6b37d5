/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/stream.h"

#include "feed.h"
#include "support/rules.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_SIZE 8192

static struct feed feed;
static struct blx__denials denials;
static uint64_t denial; /* number of the next one that the watcher asks for */
static struct blx__watch_at at;
static struct blx__buf events;
static uint32_t count;
static uint64_t work;
static const struct blx__pass *pass; /* of the watcher */
static char text[TEXT_SIZE];

static void begin(void)
{
	feed_init(&feed, BLX__HISTORY_BYTES);
	at = (struct blx__watch_at){.revision = 1};
	blx__denials_init(&denials, 1000);
	denial = 0;
	pass = NULL;
	blx__buf_init(&events);
}

static void end(void)
{
	blx__buf_finish(&events);
	feed_finish(&feed);
}

static int fill(const char *pattern_text, uint8_t flags)
{
	struct blx__pattern pattern;
	struct blx__watch_look look = {.pattern = &pattern,
		.flags = flags,
		.denials = &denials,
		.denial = denial,
		.pass = pass};

	cr_assert_eq(blx__pattern_parse(pattern_text, strlen(pattern_text), &pattern, NULL), 0);
	blx__buf_reset(&events);
	work = 0;
	return blx__watch_fill(feed.history, &look, &at, &events, &count, &work);
}

static void event_text(const struct blx__watch_event *event)
{
	char path[BLX__PATH_TEXT_SIZE];
	size_t len = strlen(text);

	(void)blx__path_format(event->key, event->key_len, path);
	len += (size_t)snprintf(text + len, TEXT_SIZE - len, "%s%u:%s%s", len > 0 ? " " : "",
		(unsigned)event->revision, path, event->is_delete ? "-" : "");
	if (event->value != NULL) {
		len += (size_t)snprintf(text + len, TEXT_SIZE - len, "=%.*s", (int)event->value_len,
			(const char *)event->value);
	}
	if (event->prev != NULL) {
		len += (size_t)snprintf(text + len, TEXT_SIZE - len, "<%.*s", (int)event->prev_len,
			(const char *)event->prev);
	}
	(void)snprintf(text + len, TEXT_SIZE - len, "%s", event->more ? "+" : "");
}

/* "1:/a=1 2:/a-<1+": revision, path, "-" for a removal, value, the one before, "+" for
 * more of the same transaction. */
static const char *watch(const char *pattern, uint8_t flags)
{
	struct blx__watch_event event;
	struct blx__reader reader;
	uint32_t i;

	cr_assert_eq(fill(pattern, flags), 0);
	reader = blx__reader_of(events.data, events.len);
	text[0] = '\0';
	for (i = 0; i < count; i++) {
		cr_assert_eq(blx__watch_event_get(&reader, &event), 0);
		event_text(&event);
	}
	cr_assert(blx__reader_done(&reader));
	return text;
}

Test(stream, what_matches_and_nothing_else, .init = begin, .fini = end)
{
	feed_put(&feed, "/a/1/x", "1");
	feed_put(&feed, "/b", "2");
	feed_put(&feed, "/a/2/x", "3");
	feed_put(&feed, "/a/2/y", "4");
	feed_delete_tree(&feed, "/a");

	cr_assert_str_eq(watch("/a/*/x", 0), "1:/a/1/x=1 3:/a/2/x=3 5:/a/1/x-+ 5:/a/2/x-");
	cr_assert_eq(at.revision, 6);
	cr_assert_eq(at.skip, 0);
	cr_assert_str_eq(watch("/a/*/x", 0), "");
}

Test(stream, with_the_value_before_or_without_values, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/a", "2");
	feed_delete_tree(&feed, "/a");
	feed_put(&feed, "/a", "");

	cr_assert_str_eq(watch("/**", BLX__WATCH_PREV), "1:/a=1 2:/a=2<1 3:/a-<2 4:/a=");
	at.revision = 1;
	cr_assert_str_eq(watch("/a", BLX__WATCH_NO_VALUES), "1:/a 2:/a 3:/a- 4:/a");
}

static const struct blx__subject alice = {
	.kind = BLX__SUBJECT_CLIENT, .name = "alice", .member = "n2", .address = "192.0.2.7:40000"};

static struct blx__watch_event next_event(struct blx__reader *reader)
{
	struct blx__watch_event event;

	cr_assert_eq(blx__watch_event_get(reader, &event), 0);
	return event;
}

static const struct blx__denial denied = {.subject = {.kind = BLX__SUBJECT_CLIENT, .name = "bob"},
	.operation = "write",
	.session = 8,
	.seq = 3,
	.time_ms = 7000,
	.revision = 1,
	.why = "no"};

/* The refused requests come after the changes, and only to who asks for them. */
Test(stream, an_audit_has_who_did_it_when_and_what_was_refused, .init = begin, .fini = end)
{
	struct blx__watch_event event;
	struct blx__reader reader;

	feed.subject = &alice;
	feed.time_ms = 5000;
	feed_put(&feed, "/a", "1");
	blx__denials_add(&denials, &denied);
	cr_assert_str_eq(watch("/**", 0), "1:/a=1");
	at.revision = 1;
	cr_assert_eq(fill("/**", BLX__WATCH_AUDIT), 0);
	cr_assert_eq(count, 2);

	reader = blx__reader_of(events.data, events.len);
	event = next_event(&reader);
	cr_assert(event.has_subject);
	cr_assert(blx__subject_identical(&event.subject, &alice));
	cr_assert_eq(event.denial, 0);
	cr_assert_eq(event.time_ms, 5000);
	event = next_event(&reader);
	cr_assert(blx__subject_identical(&event.subject, &denied.subject));
	cr_assert_eq(event.denial, 1000);
	cr_assert_eq(event.revision, 2, "not before what came already");
	cr_assert_eq(event.prev_revision, 1);
	cr_assert_eq(event.time_ms, 7000);
	cr_assert_eq(event.session, 8);
	cr_assert_eq(event.seq, 3);
	cr_assert_eq(event.operation_len, strlen("write"));
	cr_assert_eq(event.why_len, strlen("no"));
	denial = event.denial + 1;
	cr_assert_str_eq(watch("/**", BLX__WATCH_AUDIT), "");
}

/* What a watcher may not see is not there, but the position goes on. */
Test(stream, leaves_out_what_the_watcher_may_not_see, .init = begin, .fini = end)
{
	static const char *const rules[] = {
		"\"watch\" /a/**", "\"read\" /a/x", "-\"watch\" /a/z", NULL};

	feed_put(&feed, "/a/x", "1");
	feed_put(&feed, "/a/y", "2");
	feed_put(&feed, "/a/z", "3");
	feed_put(&feed, "/b", "4");
	pass = rules_pass(rules);

	cr_assert_str_eq(watch("/**", 0), "1:/a/x=1", "a value needs the right to read it");
	cr_assert_eq(at.revision, 5);
	at.revision = 1;
	cr_assert_str_eq(watch("/**", BLX__WATCH_NO_VALUES), "1:/a/x 2:/a/y");
	at.revision = 1;
	cr_assert_str_eq(watch("/**", BLX__WATCH_NO_VALUES | BLX__WATCH_PREV), "1:/a/x");
	rules_free();
}

Test(stream, revisions_and_versions_are_of_the_value, .init = begin, .fini = end)
{
	struct blx__watch_event event;
	struct blx__reader reader;

	feed_put(&feed, "/b", "1");
	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/a", "2");
	feed_delete_tree(&feed, "/a");
	at.revision = 3;
	cr_assert_eq(fill("/a", 0), 0);
	reader = blx__reader_of(events.data, events.len);

	cr_assert_eq(count, 2);
	cr_assert_eq(blx__watch_event_get(&reader, &event), 0);
	cr_assert_eq(event.create_revision, 2);
	cr_assert_eq(event.version, 2);
	cr_assert_eq(event.prev_revision, 2);
	cr_assert_eq(blx__watch_event_get(&reader, &event), 0);
	cr_assert(event.is_delete);
	cr_assert_eq(event.revision, 4);
	cr_assert_eq(event.create_revision, 2);
	cr_assert_eq(event.version, 2);
	cr_assert_eq(event.prev_revision, 3);
}

Test(stream, from_now_on_is_behind_the_latest, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "1");
	at = (struct blx__watch_at){0};
	cr_assert_str_eq(watch("/a", 0), "");
	cr_assert_eq(at.revision, 2);
	feed_put(&feed, "/a", "2");
	cr_assert_str_eq(watch("/a", 0), "2:/a=2");
}

Test(stream, what_is_yet_to_come_delivers_nothing_older, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "1");
	at.revision = 3;
	cr_assert_str_eq(watch("/a", 0), "");
	cr_assert_eq(at.revision, 3);
	feed_put(&feed, "/a", "2");
	cr_assert_str_eq(watch("/a", 0), "");
	feed_put(&feed, "/a", "3");
	cr_assert_str_eq(watch("/a", 0), "3:/a=3");
}

Test(stream, what_is_forgotten_is_said_to_be, .fini = end)
{
	begin();
	end();
	feed_init(&feed, 600);
	blx__buf_init(&events);
	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/b", "2");
	cr_assert_str_eq(watch("/a", 0), "1:/a=1");
	while (blx__history_floor(feed.history) < 3) {
		feed_put(&feed, "/c", "3");
	}

	cr_assert_eq(fill("/c", 0), BLX_ECOMPACTED);
	at.revision = blx__history_floor(feed.history);
	cr_assert_eq(fill("/c", 0), BLX_ECOMPACTED);
	at.revision = blx__history_floor(feed.history) + 1;
	cr_assert_eq(fill("/c", 0), 0);
}

static int fill_from(uint64_t revision, const char *pattern, uint8_t flags)
{
	at = (struct blx__watch_at){.revision = revision};
	return fill(pattern, flags);
}

Test(stream, only_forgotten_changes_that_may_match_end_a_watch, .fini = end)
{
	static const char *const matching[] = {"/**", "/*/b/**", "/a/**", "/a/b*/**", "/a/b/**",
		"/a/b/c/**", "/a/b/c/d", "/e", "/e/**", "/f/g"};
	static const char *const others[] = {"/a/x/**", "/a/b/x", "/e/x", "/x/**"};

	begin();
	end();
	feed_init(&feed, 2000);
	blx__buf_init(&events);
	feed_put(&feed, "/a/b/c/d", "1");
	feed_line(&feed, BLX__TXN_PUT, "/e", "2");
	feed_line(&feed, BLX__TXN_PUT, "/f/g", "2");
	cr_assert_eq(feed_commit(&feed), 0);
	while (blx__history_floor(feed.history) < 3) {
		feed_put(&feed, "/z", "3");
	}

	for (size_t i = 0; i < sizeof matching / sizeof matching[0]; i++) {
		cr_assert_eq(fill_from(1, matching[i], 0), BLX_ECOMPACTED, "%s", matching[i]);
	}
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		cr_assert_eq(fill_from(1, others[i], 0), 0, "%s", others[i]);
		cr_assert_eq(at.revision, blx__history_last(feed.history) + 1);
	}
	cr_assert_eq(fill_from(2, "/a/**", 0), 0, "it has seen that change");
	cr_assert_eq(fill_from(2, "/a/**", BLX__WATCH_AUDIT), BLX_ECOMPACTED);
}

/* One transaction of so many puts below /t, of values of so many bytes. */
static void put_many(unsigned many, size_t value_len)
{
	char *value = calloc(1, value_len + 1);
	char path[32];
	unsigned i;

	memset(value, 'v', value_len);
	for (i = 0; i < many; i++) {
		(void)snprintf(path, sizeof path, "/t/%04u", i);
		feed_line(&feed, BLX__TXN_PUT, path, value);
	}
	cr_assert_eq(feed_commit(&feed), 0);
	free(value);
}

/* Takes all events of a pattern in batches; gives the number of batches. */
static unsigned take_all(const char *pattern, unsigned *ret_events)
{
	struct blx__watch_event event;
	unsigned batches = 0;
	unsigned taken = 0;
	uint32_t i;

	do {
		struct blx__reader reader;

		cr_assert_eq(fill(pattern, 0), 0);
		reader = blx__reader_of(events.data, events.len);
		for (i = 0; i < count; i++) {
			char path[BLX__PATH_TEXT_SIZE];
			char expected[32];

			cr_assert_eq(blx__watch_event_get(&reader, &event), 0);
			(void)blx__path_format(event.key, event.key_len, path);
			(void)snprintf(expected, sizeof expected, "/t/%04u", taken % 1000);
			cr_assert_str_eq(path, expected);
			cr_assert_eq(event.more, taken % 1000 != 999);
			taken++;
		}
		cr_assert(blx__reader_done(&reader));
		batches++;
	} while (at.revision <= blx__history_last(feed.history));
	*ret_events = taken;
	return batches;
}

Test(stream, a_large_transaction_comes_in_parts_and_whole, .init = begin, .fini = end)
{
	unsigned taken;

	put_many(1000, 3000);
	put_many(1000, 3000);
	cr_assert_geq(take_all("/t/*", &taken), 20);
	cr_assert_eq(taken, 2000);
}

Test(stream, a_batch_has_an_event_however_large, .init = begin, .fini = end)
{
	put_many(2, 700000);
	cr_assert_eq(fill("/t/*", 0), 0);
	cr_assert_eq(count, 1);
	cr_assert_eq(at.revision, 1);
	cr_assert_eq(at.skip, 1);
	cr_assert_eq(fill("/t/*", 0), 0);
	cr_assert_eq(count, 1);
	cr_assert_eq(at.revision, 2);
}

Test(stream, a_long_history_is_looked_through_in_steps, .init = begin, .fini = end)
{
	unsigned taken;
	unsigned i;

	for (i = 0; i < 40; i++) {
		put_many(1000, 1);
	}
	cr_assert_geq(take_all("/none", &taken), 3);
	cr_assert_eq(taken, 0);
	cr_assert_eq(at.revision, 41);
}

/* ---- bytes ----------------------------------------------------------------------- */

Test(stream, what_is_asked_comes_through_and_not_in_part)
{
	struct blx__watch_spec spec = {.flags = BLX__WATCH_PREV | BLX__WATCH_AUDIT,
		.denial = 99,
		.from = {.revision = UINT64_MAX, .skip = 7},
		.wait_ms = 1234,
		.text = "/a/*",
		.text_len = 4};
	struct blx__watch_spec got;
	struct blx__buf buf;
	size_t len;

	blx__buf_init(&buf);
	blx__watch_spec_put(&buf, &spec);
	cr_assert_eq(blx__watch_spec_get(buf.data, buf.len, &got), 0);
	cr_assert_eq(got.flags, spec.flags);
	cr_assert_eq(blx__watch_at_compare(&got.from, &spec.from), 0);
	cr_assert_eq(got.denial, 99);
	cr_assert_eq(got.wait_ms, 1234);
	cr_assert_eq(got.text_len, 4);
	cr_assert_arr_eq(got.text, "/a/*", 4);
	for (len = 0; len < buf.len; len++) {
		cr_assert_eq(blx__watch_spec_get(buf.data, len, &got), BLX_EPROTO);
	}
	buf.data[0] = 0x80;
	cr_assert_eq(blx__watch_spec_get(buf.data, buf.len, &got), BLX_EPROTO);
	blx__buf_finish(&buf);
}

Test(stream, an_event_does_not_come_in_part, .init = begin, .fini = end)
{
	struct blx__watch_event event;
	size_t len;

	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/a", "2");
	at.revision = 2;
	cr_assert_eq(fill("/a", BLX__WATCH_PREV | BLX__WATCH_AUDIT), 0);
	for (len = 0; len < events.len; len++) {
		struct blx__reader reader = blx__reader_of(events.data, len);

		cr_assert_eq(blx__watch_event_get(&reader, &event), BLX_EPROTO);
	}
	blx__denials_add(&denials, &denied);
	cr_assert_eq(fill("/a", BLX__WATCH_AUDIT), 0);
	cr_assert_eq(count, 1);
	for (len = 0; len < events.len; len++) {
		struct blx__reader reader = blx__reader_of(events.data, len);

		cr_assert_eq(blx__watch_event_get(&reader, &event), BLX_EPROTO);
	}
}

/* Who waits for others must know what each look takes: the bytes compared and written. */
Test(stream, tells_how_much_it_compared_and_wrote, .init = begin, .fini = end)
{
	uint64_t nothing;
	uint64_t one;

	feed_put(&feed, "/a/b", "1");
	at = (struct blx__watch_at){.revision = 1};
	cr_assert_eq(fill("/z/**", 0), 0);
	nothing = work;
	cr_assert_geq(nothing, BLX__WATCH_LOOK_WORK + strlen("a/b"));
	cr_assert_leq(nothing, 4 * BLX__WATCH_LOOK_WORK);

	at = (struct blx__watch_at){.revision = 1};
	cr_assert_eq(fill("/a/**", 0), 0);
	one = work;
	cr_assert_gt(one, nothing);

	at = (struct blx__watch_at){.revision = 2};
	cr_assert_eq(fill("/a/**", 0), 0);
	cr_assert_lt(work, nothing, "there was nothing to look at");
}
