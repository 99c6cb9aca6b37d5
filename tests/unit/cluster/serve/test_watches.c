/* SPDX-License-Identifier: Apache-2.0 */
/* Watches that wait at a member, and what wakes them. */
#include "cluster/serve/watches.h"

#include "cluster/group/impl.h"
#include "store.h"
#include "store/machine/access/rights_log.h"
#include "store/request/op.h"
#include "store/watch/stream_wire.h"
#include "support/pipe_net.h"
#include "support/test.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define WATCHES_COUNT 64
#define WAIT_MS       10000
#define LARGE         (1024 * 1024 - 100)

static const struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};

static struct pipe_net net;
static struct blx__group group;
static struct blx__identity identity = {.name = "n1"};
static struct blx__desk desk;
static struct blx__watches watches;
static struct blx__backlog backlog; /* of who asks for all but the last watch */
static uint32_t room;               /* for answers after which the next watches go on */
static unsigned parts_max;          /* how many of them a watch wants */

/* A watch, and what it was answered. */
static struct asked {
	struct blx__request request;
	struct blx__buf body;
	bool answered;
	unsigned parts;
	int code;
	struct blx__watch_head head;
} asked[WATCHES_COUNT];

static void begin(void)
{
	static const uint8_t cluster_id[16] = {1};
	unsigned i;

	pipe_net_init(&net, 1);
	backlog = (struct blx__backlog){0};
	room = 0;
	parts_max = UINT_MAX;
	desk = (struct blx__desk){.env = &net.env};
	memset(&group, 0, sizeof group);
	group.info.env = &net.env;
	group.info.identity = &identity;
	atomic_store(&group.is_leader, true);
	cr_assert_eq(blx__machine_create(cluster_id, &group.info.machine), 0);
	blx__watches_init(&watches, &group);
	cr_assert_eq(blx__watches_begin(&watches, group.info.machine), 0);
	for (i = 0; i < WATCHES_COUNT; i++) {
		asked[i] = (struct asked){0};
		blx__buf_init(&asked[i].body);
	}
}

static void end(void)
{
	unsigned i;

	blx__watches_stop(&watches);
	for (i = 0; i < WATCHES_COUNT; i++) {
		if (asked[i].request.state == BLX__REQUEST_WATCHING) {
			blx__request_cancel(&asked[i].request, "the test has ended");
		}
		blx__buf_finish(&asked[i].body);
	}
	blx__machine_destroy(group.info.machine);
	blx__watches_finish(&watches);
	pipe_net_finish(&net);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct asked *of = request->data;
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);

	cr_assert(!of->answered, "once");
	of->answered = true;
	of->code = response->code;
	if (response->code == 0) {
		cr_assert_eq(blx__watch_head_get(&reader, &of->head), 0);
	}
}

static bool on_part(struct blx__request *request, const struct blx__response *response)
{
	struct asked *of = request->data;
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);

	cr_assert(!of->answered);
	cr_assert_eq(response->code, 0);
	cr_assert_eq(blx__watch_head_get(&reader, &of->head), 0);
	of->parts++;
	return of->parts < parts_max;
}

static void watch_from(unsigned i, const struct blx__subject *subject, const char *pattern,
	uint8_t flags, uint64_t revision)
{
	struct blx__watch_spec spec = {.text = pattern,
		.text_len = strlen(pattern),
		.flags = flags,
		.from.revision = revision,
		.wait_ms = WAIT_MS};
	struct asked *of = &asked[i];

	blx__buf_reset(&of->body);
	blx__watch_spec_put(&of->body, &spec);
	of->answered = false;
	of->parts = 0;
	of->request = (struct blx__request){.op = BLX__OP_WATCH,
		.subject = *subject,
		.desk = &desk,
		.done = on_done,
		.part = room > 0 ? on_part : NULL,
		.part_bytes = room,
		.data = of,
		.backlog = i < WATCHES_COUNT - 1 ? &backlog : NULL,
		.body = of->body.data,
		.body_len = of->body.len};
	blx__list_init(&of->request.link);
	blx__watches_add(&watches, &of->request);
}

static void watch(unsigned i, const char *pattern)
{
	watch_from(i, &root, pattern, 0, 0);
	cr_assert(!asked[i].answered);
}

static void put(const char *path, const char *value)
{
	store_put(group.info.machine, path, value, NULL);
}

/* ---- what wakes a watch ------------------------------------------------------------- */

Test(watches, only_a_matching_change_answers_a_watch, .init = begin, .fini = end)
{
	uint64_t seen;

	watch(0, "/a/**");
	watch(1, "/b/*");

	put("/b/x", "1");
	put("/b/y", "1");
	cr_assert(!asked[1].answered, "in its turn");
	cr_assert(!blx__watches_have_seen(&watches, &seen));
	blx__watches_poll(&watches);
	cr_assert(blx__watches_have_seen(&watches, &seen));
	cr_assert_eq(seen, 2);

	cr_assert(!asked[0].answered);
	cr_assert(asked[1].answered);
	cr_assert_eq(asked[1].head.count, 2);
	cr_assert_eq(asked[1].head.next.revision, 3);
	cr_assert_eq(watches.count, 1);
}

Test(watches, a_watch_that_merely_waited_has_seen_everything, .init = begin, .fini = end)
{
	static char large[LARGE + 1];
	uint64_t last;
	unsigned i;

	memset(large, 'x', LARGE);
	watch(0, "/a");
	for (i = 0; i < 2 * BLX__HISTORY_BYTES / LARGE; i++) {
		put("/b", large);
		blx__watches_poll(&watches);
	}
	last = blx__machine_revision(group.info.machine);
	cr_assert_gt(blx__history_floor(watches.history), 1, "changes were discarded");

	pipe_net_pass(&net, WAIT_MS);
	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].head.count, 0);
	cr_assert_eq(asked[0].head.next.revision, last + 1);

	watch_from(0, &root, "/a", 0, last + 1);
	put("/b", large);
	put("/a", "1");
	blx__watches_poll(&watches);
	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].code, 0);
	cr_assert_eq(asked[0].head.count, 1);
}

Test(watches, one_that_waits_for_a_later_revision_skips_those_before, .init = begin, .fini = end)
{
	watch_from(0, &root, "/a", 0, 3);

	put("/a", "1");
	put("/a", "2");
	blx__watches_poll(&watches);
	cr_assert(!asked[0].answered);

	put("/a", "3");
	blx__watches_poll(&watches);
	cr_assert_eq(asked[0].head.count, 1);
	cr_assert_eq(asked[0].head.next.revision, 4);
}

/* As by a snapshot of the leader, when the log does not reach back far enough. */
static void restore(unsigned revision)
{
	static const uint8_t cluster_id[16] = {1};
	struct blx__machine *leader;
	struct blx__image *image;

	cr_assert_eq(blx__machine_create(cluster_id, &leader), 0);
	while (blx__machine_revision(leader) < revision) {
		store_put(leader, "/a", "1", NULL);
	}
	image = blx__machine_pin(leader);
	cr_assert_eq(blx__machine_restore(group.info.machine, image), 0);
	blx__image_unref(image);
	blx__machine_destroy(leader);
}

Test(watches, another_state_ends_those_that_could_miss_something, .init = begin, .fini = end)
{
	restore(4);
	watch(0, "/b");
	watch_from(1, &root, "/b", 0, 10);

	restore(4);
	blx__watches_poll(&watches);
	cr_assert(!asked[0].answered, "it is the same state");

	restore(6);
	blx__watches_poll(&watches);
	cr_assert_eq(asked[0].code, BLX_ECOMPACTED);
	cr_assert(!asked[1].answered);
}

/* ---- watches that go on ------------------------------------------------------------------ */

Test(watches, one_goes_on_while_its_asker_has_room, .init = begin, .fini = end)
{
	unsigned i;

	room = 200;
	watch(0, "/a");
	for (i = 1; !asked[0].answered; i++) {
		cr_assert_leq(i, 10);
		put("/a", "1");
		put("/b", "1");
		blx__watches_poll(&watches);
		cr_assert_eq(asked[0].head.count, 1);
		cr_assert_eq(asked[0].head.next.revision, 2 * i + 1);
		cr_assert_eq(asked[0].parts, asked[0].answered ? i - 1 : i);
	}
	cr_assert_gt(asked[0].parts, 1);
	cr_assert_eq(watches.count, 0);
	cr_assert_eq(backlog.watching, 0);
}

Test(watches, one_that_went_on_ends_in_its_time, .init = begin, .fini = end)
{
	room = LARGE;
	watch(0, "/a");
	put("/a", "1");
	blx__watches_poll(&watches);
	cr_assert_eq(asked[0].parts, 1);
	cr_assert_eq(backlog.watching, 1);
	put("/b", "1");
	blx__watches_poll(&watches);

	pipe_net_pass(&net, WAIT_MS);
	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].parts, 1);
	cr_assert_eq(asked[0].head.count, 0);
	cr_assert_eq(asked[0].head.next.revision, 3);
}

Test(watches, one_that_is_no_longer_wanted_ends, .init = begin, .fini = end)
{
	room = LARGE;
	parts_max = 2;
	watch(0, "/a");
	put("/a", "1");
	blx__watches_poll(&watches);
	cr_assert(!asked[0].answered);
	put("/a", "2");
	blx__watches_poll(&watches);
	cr_assert_eq(asked[0].parts, 2);
	cr_assert_eq(asked[0].code, BLX_ECANCELED);

	watch_from(1, &root, "/a", 0, 1);
	parts_max = 1;
	watch_from(2, &root, "/a", 0, 1); /* it did not wait yet */
	cr_assert(!asked[1].answered);
	cr_assert_eq(asked[2].code, BLX_ECANCELED);
	cr_assert_eq(watches.count, 1);
	cr_assert_eq(backlog.watching, 1);
}

Test(watches, one_goes_on_from_the_past, .init = begin, .fini = end)
{
	put("/a", "1");
	put("/a", "2");
	room = LARGE;
	watch_from(0, &root, "/a", 0, 1);
	cr_assert_eq(asked[0].parts, 1);
	cr_assert_eq(asked[0].head.count, 2);

	put("/a", "3");
	blx__watches_poll(&watches);
	cr_assert_eq(asked[0].parts, 2);
	cr_assert_eq(asked[0].head.count, 1);
	cr_assert(!asked[0].answered);
}

Test(watches, one_that_has_not_seen_everything_asks_again, .init = begin, .fini = end)
{
	static char large[LARGE + 1];
	unsigned i;

	memset(large, 'x', LARGE);
	for (i = 0; i < 4; i++) {
		put("/a", large);
	}
	room = UINT32_MAX;
	watch_from(0, &root, "/a", 0, 1);
	cr_assert(asked[0].answered);
	cr_assert_lt(asked[0].head.next.revision, 5);
}

Test(watches, an_audit_asks_by_another_position_too, .init = begin, .fini = end)
{
	room = LARGE;
	watch_from(0, &root, "/a", BLX__WATCH_AUDIT, 0);
	put("/a", "1");
	blx__watches_poll(&watches);
	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].parts, 0);
}

/* ---- slow readers ------------------------------------------------------------------------ */

Test(watches, who_has_much_to_read_gets_no_more, .init = begin, .fini = end)
{
	watch(0, "/a");
	watch(WATCHES_COUNT - 1, "/a");
	cr_assert_eq(backlog.watching, 1);

	backlog.unread = BLX__WATCHES_UNREAD_MAX + 1;
	put("/a", "1");
	put("/a", "2");
	blx__watches_poll(&watches);
	cr_assert(asked[WATCHES_COUNT - 1].answered, "another reader");
	pipe_net_pass(&net, 100);
	cr_assert(!asked[0].answered);
	cr_assert_eq(backlog.watching, 0);

	backlog.unread = 0;
	pipe_net_pass(&net, 10);
	cr_assert_eq(asked[0].head.count, 2);
	cr_assert_eq(backlog.watching, 0);
}

Test(watches, a_slow_reader_may_ask_and_keeps_its_position, .init = begin, .fini = end)
{
	put("/a", "1");
	put("/a", "2");
	backlog.unread = BLX__WATCHES_UNREAD_MAX + 1;
	watch_from(0, &root, "/a", 0, 1);
	watch_from(1, &root, "/a", 0, 2);
	cr_assert(!asked[0].answered);
	put("/a", "3");
	blx__watches_poll(&watches);

	backlog.unread = 0;
	pipe_net_pass(&net, 10);
	cr_assert_eq(asked[0].head.count, 3);
	cr_assert_eq(asked[1].head.count, 2);

	backlog.unread = BLX__WATCHES_UNREAD_MAX + 1;
	watch_from(0, &root, "/a", 0, 2);
	pipe_net_pass(&net, WAIT_MS);
	cr_assert_eq(asked[0].head.count, 0);
	cr_assert_eq(asked[0].head.next.revision, 2);
}

/* ---- rights and audits ---------------------------------------------------------------- */

#define RULE "{\"subject\":\"client:alice\",\"pattern\":\"/%s/**\",\"rights\":[\"read\",\"watch\"]}"

static void allow(const char *name)
{
	char path[64];
	char rule[256];

	(void)snprintf(path, sizeof path, "/:acl/%s", name);
	(void)snprintf(rule, sizeof rule, RULE, name);
	put(path, rule);
}

Test(watches, a_watch_ends_when_its_subject_loses_the_right, .init = begin, .fini = end)
{
	put("/:config/version", "2");
	put("/:config/acl.enabled", "1");
	allow("a");
	allow("b");
	watch_from(0, &alice, "/a/x", 0, 0);
	watch_from(1, &alice, "/b/x", 0, 0);
	put("/c", "1");
	blx__watches_poll(&watches);
	cr_assert(!asked[0].answered);

	put("/:acl/a", "{\"subject\":\"client:bob\",\"pattern\":\"/a/**\",\"rights\":[\"read\"]}");
	put("/c", "2");
	blx__watches_poll(&watches);

	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].code, BLX_EPERM);
	cr_assert(!asked[1].answered);
}

Test(watches, many_changed_rules_are_compared_in_several_turns, .init = begin, .fini = end)
{
	uint64_t seen;
	char name[16];
	unsigned i;

	put("/:config/version", "2");
	put("/:config/acl.enabled", "1");
	allow("a");
	for (i = 0; i < BLX__RIGHTS_LOG_MAX; i++) {
		(void)snprintf(name, sizeof name, "%u", i);
		allow(name);
	}
	for (i = 0; i < WATCHES_COUNT; i++) {
		watch_from(i, &alice, "/a/x", 0, 0);
	}

	for (i = 0; i < BLX__RIGHTS_LOG_MAX; i++) {
		(void)snprintf(name, sizeof name, "/:acl/%u", i);
		put(name,
			"{\"subject\":\"client:alice\",\"pattern\":\"/b\",\"rights\":[\"read\"]}");
	}
	blx__watches_poll(&watches);
	cr_assert(!blx__watches_have_seen(&watches, &seen));
	pipe_net_pass(&net, 100);

	cr_assert(blx__watches_have_seen(&watches, &seen));
	cr_assert_eq(watches.count, WATCHES_COUNT, "they have lost nothing");
}

Test(watches, a_refused_request_is_told_to_audits_only, .init = begin, .fini = end)
{
	const struct blx__request refused = {.op = BLX__OP_GET, .subject = alice};

	watch_from(0, &root, "/a", BLX__WATCH_AUDIT, 0);
	watch(1, "/**");

	blx__watches_denied(&watches, &refused, "not for alice");
	cr_assert(!asked[0].answered, "in its turn");
	pipe_net_pass(&net, 10);

	cr_assert(asked[0].answered);
	cr_assert_eq(asked[0].head.count, 1);
	cr_assert(!asked[1].answered);
}

Test(watches, a_refused_write_is_noted_with_its_number_and_time, .init = begin, .fini = end)
{
	struct blx__command command = {.kind = BLX__COMMAND_TXN, .session = 8, .seq = 3};
	struct blx__request refused = {.op = BLX__OP_WRITE, .subject = alice};
	const struct blx__denial *denial;
	struct blx__buf body;

	put("/a", "1");
	blx__buf_init(&body);
	blx__command_encode(&command, &body);
	refused.body = body.data;
	refused.body_len = body.len;
	blx__watches_denied(&watches, &refused, "not for alice");
	blx__buf_finish(&body);

	denial = blx__denials_at(&watches.denials, watches.denials.first);
	cr_assert_eq(denial->session, 8);
	cr_assert_eq(denial->seq, 3);
	cr_assert_eq(denial->revision, 1);
	cr_assert_eq(denial->time_ms, blx__group_time_ms(&group));
	cr_assert_str_eq(denial->subject.member, "n1");
}
