/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests and answers above the frames: u8 which, then the bytes of one of the formats below.
 * What can be read is written again; reading and writing that must give the same bytes.
 */
#include "targets.h"

#include "cluster/group/io/io_meta.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/subject.h"
#include "core/rpc/hello.h"
#include "vm/host/vmm_wire.h"
#include "store/kv/txn.h"
#include "store/request/channel.h"
#include "store/request/list.h"
#include "store/request/locate.h"
#include "store/request/protocol.h"
#include "store/request/query.h"
#include "store/request/update.h"
#include "store/watch/arrivals.h"
#include "store/watch/position.h"
#include "store/watch/stream_wire.h"
#include "store/watch/views_wire.h"

#include <blixard/call.h>
#include <string.h>

/* Reads the bytes and appends them to again. Returns 0 or an error code. */
typedef int pass_fn(const uint8_t *data, size_t len, struct blx__buf *again);

/* ---- requests ---- */

static int pass_call(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__subject subject;
	struct blx__call_head head;
	int rv = blx__call_head_get(&reader, &head);

	if (rv == 0) {
		(void)blx__op_may_be_asked(head.op, BLX__ROLE_MEMBER, head.flags);
		(void)blx__op_is_write(head.op);
		(void)blx__call_subject_get(&head.ext, &subject);
		(void)blx__call_parts_get(&head.ext);
		blx__call_head_put(again, &head);
	}
	return rv;
}

static int pass_get(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__get get;
	int rv = blx__get_get(data, len, &get);

	if (rv == 0) {
		blx__get_put(again, &get);
	}
	return rv;
}

static int pass_list(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__list_spec spec;
	int rv = blx__list_spec_get(data, len, &spec);

	if (rv == 0) {
		blx__list_spec_put(again, &spec);
	}
	return rv;
}

static int pass_channel(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__channel_ask ask;
	int rv = blx__channel_ask_get(data, len, &ask);

	if (rv == 0) {
		blx__channel_ask_put(again, &ask);
	}
	return rv;
}

static int pass_helper_line(const uint8_t *data, size_t len, struct blx__buf *again)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__vmm_result result = {.copied = 0};
	uint64_t size = 0;
	int rv = blx__channel_answer_get(data, len, &size, &error);

	(void)again;
	FUZZ_HOLDS(rv <= 1 && size <= INT64_MAX && error.code == (rv < 0 ? rv : 0));
	error.code = 0;
	FUZZ_HOLDS(blx__vmm_get_line(data, len, &result, &error) || error.code == 0);
	FUZZ_HOLDS(result.copied >= 0 && result.cold[sizeof result.cold - 1] == '\0');
	return rv;
}

static int pass_query(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__query query;
	int rv = blx__query_get(data, len, &query);

	if (rv == 0) {
		blx__query_put(again, &query);
	}
	return rv;
}

/* These only have to survive any bytes. */
static void try_groups(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	char text[BLX_WATCH_POSITION_SIZE] = "";
	struct blx__position position;
	struct blx__watch_tail tail;

	(void)blx__watch_tail_take(&reader, &tail);
	(void)blx__arrivals_decode(&reader, &(struct blx__arrivals){.lost = 0});
	if (len > 0 && len < sizeof text) {
		memcpy(text, data, len);
	}
	if (blx__position_parse(text, &position)) {
		blx__position_format(&position, text);
	}
}

static int pass_watch(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__watch_spec spec;
	int rv = blx__watch_spec_get(data, len, &spec);

	try_groups(data, len);
	if (rv == 0) {
		blx__watch_spec_put(again, &spec);
	}
	return rv;
}

static int pass_view(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__views_spec spec;
	int rv = blx__views_spec_get(data, len, &spec);

	if (rv == 0) {
		blx__views_spec_put(again, &spec);
	}
	return rv;
}

static int pass_subject(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__subject subject = blx__subject_get(&reader);
	char text[BLX__SUBJECT_TEXT_SIZE];

	if (!blx__reader_ok(&reader)) {
		return BLX_EPROTO;
	}
	FUZZ_HOLDS(strlen(blx__subject_text(&subject, text)) < sizeof text);
	FUZZ_HOLDS(blx__subject_identical(&subject, &subject));
	blx__subject_put(again, &subject);
	return 0;
}

static int pass_text(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	BLX__CLEANUP_FREE char *text = blx__get_text(&reader, BLX_CALL_NAME_SIZE - 1);

	FUZZ_ALWAYS((text != NULL) == blx__reader_ok(&reader));
	if (text == NULL) {
		return BLX_EPROTO;
	}
	blx__put_text(again, text);
	return 0;
}

static int pass_update(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__update update;
	int rv = blx__update_get(data, len, &update);

	if (rv == 0) {
		blx__update_put(again, &update);
	}
	return rv;
}

/* ---- answers ---- */

static int pass_response(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__response response;
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__response_get(data, len, &response);

	if (rv == 0) {
		blx__response_put(again, &response);
		if (response.code != 0) {
			FUZZ_HOLDS(blx__response_error(&response, &error) == response.code);
			FUZZ_HOLDS(strlen(error.message) <= response.message_len);
		}
	}
	return rv;
}

static int pass_location(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__location location;

	if (!blx__location_get(data, len, &location)) {
		return BLX_EPROTO;
	}
	blx__location_put(again, &location);
	return 0;
}

static int pass_got(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__got got;
	int rv = blx__got_get(data, len, &got);

	/* An honest member sends revisions in this order. */
	if (rv == 0 && got.create_revision <= got.mod_revision &&
		got.mod_revision <= got.revision) {
		blx__got_put(again, &got);
	}
	return rv;
}

static int pass_listed(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__list_entry entry;
	struct blx__list_head head;
	int rv = blx__list_head_get(&reader, &head);

	if (rv == 0) {
		blx__list_head_put(again, &head);
	}
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = blx__list_entry_get(&reader, &entry);
		if (rv == 0) {
			blx__list_entry_put(again, &entry);
		}
	}
	return rv;
}

/* Rows have no function that writes them: sql/query.c does it. */
static int pass_rows(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__query_value value;
	struct blx__query_head head;
	int rv = blx__query_head_get(&reader, &head);

	if (rv == 0) {
		blx__query_head_put(again, &head);
	}
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = blx__query_value_get(&reader, &value);
		if (rv == 0 && value.type == BLX_SQL_TEXT) {
			FUZZ_HOLDS(value.bytes[value.len] == 0);
		}
	}
	return rv;
}

static int pass_events(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__watch_event event;
	struct blx__watch_head head;
	int rv = blx__watch_head_get(&reader, &head);

	if (rv == 0) {
		blx__watch_head_put(again, &head);
	}
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = blx__watch_event_get(&reader, &event);
		if (rv == 0) {
			blx__watch_event_put(again, &event);
		}
	}
	return rv;
}

static int pass_viewed(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__views_entry entry;
	struct blx__views_head head;
	int rv = blx__views_head_get(&reader, &head);

	if (rv == 0) {
		blx__views_head_put(again, &head);
	}
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = blx__views_entry_get(&reader, &head, head.more, &entry);
		if (rv == 0) {
			blx__views_entry_put(again, &head, head.more, &entry);
		}
	}
	return rv;
}

/* Results have no function that writes them: kv/txn_apply.c does it. */
static int pass_result(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__txn_op_result result;
	struct blx__txn_result_head head;
	int rv = blx__txn_result_head_get(&reader, &head);

	(void)again;
	while (rv == 0 && head.count-- > 0) {
		rv = blx__txn_op_result_get(&reader, &result);
	}
	return rv;
}

/* The record of a snapshot in the log. */
static int pass_snapshot(const uint8_t *data, size_t len, struct blx__buf *again)
{
	struct blx__io_snapshot_meta meta;
	int rv = blx__io_snapshot_meta_get(data, len, &meta);

	if (rv == 0) {
		blx__io_snapshot_meta_put(again, &meta);
	}
	return rv;
}

static pass_fn *const formats[] = {pass_call, pass_get, pass_list, pass_query, pass_watch,
	pass_view, pass_subject, pass_response, pass_got, pass_listed, pass_rows, pass_events,
	pass_viewed, pass_result, pass_snapshot, pass_update, pass_channel, pass_helper_line,
	pass_text, pass_location};

#define FORMATS (sizeof formats / sizeof formats[0])

static void run(const uint8_t *data, size_t len)
{
	struct blx__buf first;
	struct blx__buf second;
	pass_fn *pass;

	if (len == 0) {
		return;
	}
	pass = formats[data[0] % FORMATS];
	blx__buf_init(&first);
	blx__buf_init(&second);
	if (pass(data + 1, len - 1, &first) == 0 && first.len > 0 && blx__buf_ok(&first)) {
		FUZZ_HOLDS(pass(first.data, first.len, &second) == 0);
		FUZZ_HOLDS(
			first.len == second.len && memcmp(first.data, second.data, first.len) == 0);
	}
	blx__buf_finish(&first);
	blx__buf_finish(&second);
}

/* ---- seeds ---- */

static void begin(struct blx__buf *buf, pass_fn *format)
{
	uint8_t i;

	for (i = 0; formats[i] != format; i++) {
	}
	blx__put_u8(buf, i);
}

#define KEY     ((const uint8_t *)"a\0b")
#define KEY_LEN 3

static void seed_requests(struct blx__buf *buf)
{
	struct blx__fresh fresh = {
		.mode = BLX__FRESH_MAX_AGE, .min_revision = 300, .max_age_ms = 7};
	struct blx__call_head call = {.op = BLX__OP_GET, .timeout_ms = 5000};
	struct blx__get get = {.fresh = fresh, .key = KEY, .key_len = KEY_LEN};
	struct blx__list_spec list = {.fresh = fresh,
		.flags = BLX__LIST_KEYS,
		.limit = 10,
		.key = KEY,
		.key_len = 1,
		.keys = (const uint8_t *)"\003a\0b\001c",
		.keys_len = 6};
	struct blx__query query = {
		.fresh = fresh, .sql = "SELECT 1", .sql_len = 8, .params_count = 2};
	struct blx__watch_spec watch = {.flags = BLX__WATCH_PREV,
		.from = {.revision = 5, .skip = 1},
		.wait_ms = 100,
		.text = "/a/**",
		.text_len = 5};
	struct blx__views_spec view = {.fresh = fresh,
		.flags = BLX__VIEWS_GROUP,
		.name = KEY,
		.name_len = 1,
		.after = KEY,
		.after_len = KEY_LEN};
	struct blx__subject subject = {
		.kind = BLX__SUBJECT_CLIENT, .name = "alice", .member = "n2"};
	struct blx__update update = {
		.name = "n1", .address = "127.0.0.1:7001", .pins = {.count = 1, .list = {{{7}}}}};
	struct blx__buf items;

	query.params[0].text = "x";
	query.params[0].len = 1;
	begin(buf, pass_call);
	blx__call_head_put(buf, &call);
	fuzz_seed_buf("call", buf);
	blx__buf_init(&items);
	blx__call_subject_put(&items, &subject);
	blx__call_parts_put(&items, 65536);
	call.ext = (struct blx__ext){.data = items.data, .len = items.len};
	call.flags = BLX__CALL_FORWARDED;
	begin(buf, pass_call);
	blx__call_head_put(buf, &call);
	fuzz_seed_buf("call-forwarded", buf);
	blx__buf_finish(&items);
	begin(buf, pass_get);
	blx__get_put(buf, &get);
	fuzz_seed_buf("get", buf);
	begin(buf, pass_list);
	blx__list_spec_put(buf, &list);
	fuzz_seed_buf("list", buf);
	begin(buf, pass_query);
	blx__query_put(buf, &query);
	fuzz_seed_buf("query", buf);
	begin(buf, pass_watch);
	blx__watch_spec_put(buf, &watch);
	fuzz_seed_buf("watch", buf);
	begin(buf, pass_view);
	blx__views_spec_put(buf, &view);
	fuzz_seed_buf("view", buf);
	begin(buf, pass_update);
	blx__update_put(buf, &update);
	fuzz_seed_buf("update", buf);
	begin(buf, pass_subject);
	blx__subject_put(buf, &subject);
	fuzz_seed_buf("subject", buf);
}

static void seed_answers(struct blx__buf *buf)
{
	struct blx__response response = {.code = BLX_ECONFLICT,
		.revision = 9,
		.message = "put /a: conflict",
		.message_len = 16,
		.body = KEY,
		.body_len = KEY_LEN};
	struct blx__got got = {.revision = 9,
		.create_revision = 3,
		.mod_revision = 8,
		.version = 2,
		.value = KEY,
		.value_len = KEY_LEN};
	struct blx__list_head list = {.revision = 9, .cursor = 4, .count = 2};
	struct blx__list_entry entry = {.name = KEY,
		.name_len = KEY_LEN,
		.has_value = true,
		.create_revision = 3,
		.mod_revision = 8,
		.version = 2,
		.value = KEY,
		.value_len = KEY_LEN};
	struct blx__query_head rows = {.revision = 9, .columns = 1, .rows = 1};

	begin(buf, pass_location);
	blx__location_put(buf, &(struct blx__location){7, 256, 92, 1, 2, "n1"});
	fuzz_seed_buf("location", buf);
	begin(buf, pass_response);
	blx__response_put(buf, &response);
	fuzz_seed_buf("response", buf);
	response.for_all_copies = true;
	begin(buf, pass_response);
	blx__response_put(buf, &response);
	fuzz_seed_buf("response-for-all", buf);
	begin(buf, pass_text);
	blx__put_text(buf, "text");
	fuzz_seed_buf("text", buf);
	begin(buf, pass_got);
	blx__got_put(buf, &got);
	fuzz_seed_buf("got", buf);
	begin(buf, pass_listed);
	blx__list_head_put(buf, &list);
	blx__list_entry_put(buf, &entry);
	entry = (struct blx__list_entry){.name = KEY, .name_len = 1, .has_children = true};
	blx__list_entry_put(buf, &entry);
	fuzz_seed_buf("listed", buf);
	begin(buf, pass_rows);
	blx__query_head_put(buf, &rows);
	blx__put_u8(buf, BLX_SQL_INTEGER);
	blx__put_u64(buf, 5);
	blx__put_u8(buf, BLX_SQL_TEXT);
	blx__put_text(buf, "text");
	blx__put_u8(buf, 0);
	fuzz_seed_buf("rows", buf);
}

static void seed_audit(struct blx__buf *buf)
{
	struct blx__watch_spec spec = {.flags = BLX__WATCH_AUDIT,
		.from = {.revision = 5},
		.denial = 1000,
		.text = "/**",
		.text_len = 3};
	struct blx__watch_head head = {.next = {.revision = 10}, .revision = 9, .count = 2};
	struct blx__watch_event event = {.revision = 9,
		.key = KEY,
		.key_len = KEY_LEN,
		.has_subject = true,
		.subject = {.kind = BLX__SUBJECT_USER, .pid = 7, .member = "n1"},
		.session = 5,
		.seq = 2,
		.time_ms = 1000};

	begin(buf, pass_watch);
	blx__watch_spec_put(buf, &spec);
	fuzz_seed_buf("watch-audit", buf);
	begin(buf, pass_events);
	blx__watch_head_put(buf, &head);
	blx__watch_event_put(buf, &event);
	event = (struct blx__watch_event){.revision = 10,
		.has_subject = true,
		.subject = event.subject,
		.denial = 1000,
		.operation = "write",
		.operation_len = 5,
		.why = "no",
		.why_len = 2};
	blx__watch_event_put(buf, &event);
	fuzz_seed_buf("events-audit", buf);
}

static void seed_changes(struct blx__buf *buf)
{
	struct blx__watch_head watch = {.next = {.revision = 10}, .revision = 9, .count = 2};
	struct blx__watch_event event = {.more = true,
		.revision = 9,
		.create_revision = 3,
		.version = 2,
		.prev_revision = 8,
		.key = KEY,
		.key_len = KEY_LEN,
		.value = KEY,
		.value_len = 1,
		.prev = KEY,
		.prev_len = 2};
	struct blx__views_head view = {
		.revision = 9, .total = 4, .sums = {-1, 2}, .sums_count = 2, .count = 1};
	struct blx__views_entry viewed = {
		.name = KEY, .name_len = 1, .totals = {.count = 4, .sums = {-1, 2}}};
	struct blx__io_snapshot_meta snapshot = {.conf_index = 3,
		.conf = KEY,
		.conf_len = KEY_LEN,
		.manifest = KEY,
		.manifest_len = KEY_LEN};

	begin(buf, pass_events);
	blx__watch_head_put(buf, &watch);
	blx__watch_event_put(buf, &event);
	event = (struct blx__watch_event){.is_delete = true,
		.revision = 9,
		.key = KEY,
		.key_len = KEY_LEN,
		.cause = KEY,
		.cause_len = 1};
	blx__watch_event_put(buf, &event);
	fuzz_seed_buf("events", buf);
	begin(buf, pass_viewed);
	blx__views_head_put(buf, &view);
	blx__views_entry_put(buf, &view, false, &viewed);
	fuzz_seed_buf("viewed-groups", buf);
	view.more = true;
	viewed.value = KEY;
	viewed.value_len = KEY_LEN;
	begin(buf, pass_viewed);
	blx__views_head_put(buf, &view);
	blx__views_entry_put(buf, &view, true, &viewed);
	fuzz_seed_buf("viewed-values", buf);
	begin(buf, pass_snapshot);
	blx__io_snapshot_meta_put(buf, &snapshot);
	fuzz_seed_buf("snapshot", buf);
}

static void seed_result(struct blx__buf *buf)
{
	begin(buf, pass_result);
	blx__put_u8(buf, 1);
	blx__put_varint(buf, 3);
	blx__put_u8(buf, BLX__TXN_PUT);
	blx__put_u8(buf, 0);
	blx__put_u8(buf, BLX__TXN_DELETE_TREE);
	blx__put_u8(buf, 1);
	blx__put_varint(buf, 300);
	blx__put_u8(buf, BLX__TXN_GET);
	blx__put_u8(buf, 1);
	blx__put_varint(buf, 3);
	blx__put_varint(buf, 8);
	blx__put_varint(buf, 2);
	blx__put_text(buf, "value");
	fuzz_seed_buf("result", buf);
}

static void seed_line(struct blx__buf *buf, const char *name, const char *line)
{
	begin(buf, pass_helper_line);
	blx__buf_append(buf, line, strlen(line));
	fuzz_seed_buf(name, buf);
}

static void seed_channel(struct blx__buf *buf)
{
	static const char *const steps[] = {
		"channel-open", "channel-read", "channel-write", "channel-close"};
	struct blx__channel_ask ask = {
		.node = "n1", .spec = {BLX__CHANNEL_CONSOLE, .name = "v"}, .bytes = KEY, .len = 2};

	for (ask.step = BLX__CHANNEL_OPEN; ask.step <= BLX__CHANNEL_CLOSE; ask.step++) {
		begin(buf, pass_channel);
		blx__channel_ask_put(buf, &ask);
		fuzz_seed_buf(steps[ask.step - BLX__CHANNEL_OPEN], buf);
	}
	seed_line(buf, "helper-line", "{\"code\":\"BLX_ENOENT\",\"message\":\"x\",\"size\":1}");
	seed_line(buf, "helper-ok", "{\"code\":\"BLX_OK\",\"cold\":\"\\t\\u007f\",\"size\":1}");
	seed_line(buf, "helper-progress", "{\"progress\":{\"copied\":1,\"total\":-1}}");
}

static void seed(void)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	seed_requests(&buf);
	seed_answers(&buf);
	seed_changes(&buf);
	seed_audit(&buf);
	seed_result(&buf);
	seed_channel(&buf);
	blx__buf_finish(&buf);
}

const struct fuzz_target fuzz_request = {
	.name = "request", .run = run, .seed = seed, .len_max = 4096};
