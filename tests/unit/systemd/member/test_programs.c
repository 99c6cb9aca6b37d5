/* SPDX-License-Identifier: Apache-2.0 */
/* A host's store of programs in virtual time. The test plays the helper and the other members. */
#include "systemd/member/programs/store.h"

#include "core/base/codec.h"
#include "store/request/channel.h"
#include "support/pipe_net.h"
#include "support/test.h"
#include "systemd/member/programs/source.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>

#define A       "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B       "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

#define PACKAGE "0123456789abcdefghij" /* of both programs */
#define SIZE    (sizeof PACKAGE - 1)
#define PIECE   4

#define TICK_MS 100
#define PEERS   3

static struct pipe_net net;
static struct blx__host_programs programs;
static uint64_t uploads;
static unsigned changes;
static char events[1024]; /* what was asked of the helper and of the peers */

__attribute__((format(printf, 1, 2))) static void note(const char *format, ...)
{
	size_t len = strlen(events);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(events + len, sizeof events - len, format, args);
	va_end(args);
}

#define EXPECT(text)                                                                               \
	do {                                                                                       \
		cr_assert_str_eq(events, text);                                                    \
		events[0] = '\0';                                                                  \
	} while (0)

/* ---- the helper ------------------------------------------------------------------------ */

static struct blx__listener *listener;
static struct stored {
	bool is_whole;
	char bytes[SIZE + 1];
	char names[32];
} disk[2];
static const char *download_code;
static const char *receive_code; /* NULL: it takes the bytes */
static const char *remove_code;
static unsigned retry_after;
static bool was_unpack_asked;
static char token_record[32]; /* of the last request that had one */

struct talk {
	struct blx__buf in;
	struct stored *stored; /* that it receives */
	bool has_size;
	char out[2][512];
	size_t writes;
};

/* The store sends the next bytes only after it has read an answer, so no write overlaps. */
__attribute__((format(printf, 3, 4))) static void say(
	struct blx__stream *stream, struct talk *talk, const char *format, ...)
{
	char *out = talk->out[talk->writes++];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(out, sizeof talk->out[0], format, args);
	va_end(args);
	net.net.ops->write(stream, (const uint8_t *)out, strlen(out));
}

static void answer(struct blx__stream *stream, struct talk *talk, const char *code, size_t size)
{
	say(stream, talk,
		"{\"code\":\"BLX_%s\",\"message\":\"%s\",\"size\":%zu,\"retry_after\":%u}\n", code,
		code, size, retry_after);
}

static void list(struct blx__stream *stream, struct talk *talk)
{
	char lines[2][200] = {"", ""};

	for (size_t i = 0; i < 2; i++) {
		if (disk[i].is_whole || disk[i].bytes[0] != '\0') {
			(void)snprintf(lines[i], sizeof lines[i],
				"{\"progress\":{\"sha256\":\"%s\",\"whole\":%s,\"size\":20,\"%s\":"
				"\"%s\"}}\n",
				i == 0 ? A : B, disk[i].is_whole ? "true" : "false",
				disk[i].names[0] != '\0' ? "names" : "unused", disk[i].names);
		}
	}
	say(stream, talk, "%s%s{\"code\":\"BLX_OK\"}\n", lines[0], lines[1]);
}

static void serve(struct blx__stream *stream, struct talk *talk, const json_t *request)
{
	const char *verb = json_string_value(json_object_get(request, "verb"));
	const char *digest = json_string_value(json_object_get(request, "sha256"));
	const char *names = json_string_value(json_object_get(request, "names"));
	struct stored *stored = &disk[digest != NULL && digest[0] == 'b'];

	note("%s%.1s ", verb, digest == NULL ? "" : digest[0] == 'a' ? "A" : "B");
	was_unpack_asked = was_unpack_asked || json_is_true(json_object_get(request, "unpack"));
	if (json_object_get(request, "record") != NULL) {
		(void)snprintf(token_record, sizeof token_record, "%s",
			json_string_value(json_object_get(request, "record")));
	}
	if (names != NULL) {
		(void)snprintf(stored->names, sizeof stored->names, "%s", names);
	}
	if (strcmp(verb, "list") == 0) {
		list(stream, talk);
	} else if (strcmp(verb, "remove") == 0) {
		*stored = strcmp(remove_code, "OK") == 0 ? (struct stored){false} : *stored;
		answer(stream, talk, remove_code, 0);
	} else if (stored->is_whole) {
		answer(stream, talk, "EEXIST", SIZE);
	} else if (strcmp(verb, "download") == 0) {
		stored->is_whole = strcmp(download_code, "OK") == 0;
		answer(stream, talk, download_code, SIZE);
	} else {
		talk->stored = stored;
		answer(stream, talk, receive_code != NULL ? receive_code : "OK",
			strlen(stored->bytes));
	}
}

static void receive(struct blx__stream *stream, struct talk *talk)
{
	struct stored *stored = talk->stored;
	size_t len = strlen(stored->bytes);

	if (!talk->has_size && talk->in.len >= sizeof(uint64_t)) {
		cr_assert_eq(blx__load_u64(talk->in.data), SIZE);
		blx__buf_consume(&talk->in, sizeof(uint64_t));
		talk->has_size = true;
	}
	if (!talk->has_size) {
		return;
	}
	cr_assert(len + talk->in.len <= SIZE);
	memcpy(stored->bytes + len, talk->in.data, talk->in.len);
	blx__buf_reset(&talk->in);
	if (strlen(stored->bytes) == SIZE) {
		stored->is_whole = strcmp(stored->bytes, PACKAGE) == 0;
		memset(stored->bytes, 0, sizeof stored->bytes);
		answer(stream, talk, stored->is_whole ? "OK" : "ECORRUPT", SIZE);
	}
}

static void on_heard(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct talk *talk = data;

	blx__buf_append(&talk->in, bytes, len);
	if (talk->stored != NULL) {
		receive(stream, talk);
	} else if (bytes[len - 1] == '\n') {
		json_t *request = json_loadb((const char *)talk->in.data, talk->in.len, 0, NULL);

		blx__buf_reset(&talk->in);
		serve(stream, talk, request);
		json_decref(request);
	}
}

static void on_said(struct blx__stream *stream, void *data)
{
}

static void on_gone(struct blx__stream *stream, int status, const char *text, void *data)
{
	blx__buf_finish(&((struct talk *)data)->in);
	blx__free(data);
}

static void on_accept(struct blx__listener *from, struct blx__stream *stream, void *data)
{
	static const struct blx__stream_cbs cbs = {
		.on_read = on_heard, .on_written = on_said, .on_close = on_gone};

	net.net.ops->accept(stream, &cbs, blx__calloc(1, sizeof(struct talk)));
}

/* ---- the other members ----------------------------------------------------------------- */

static struct peer {
	const char *package; /* NULL: it lacks the program */
	size_t dies_at;      /* offset in the package from which it does not answer; 0: never */
	bool stalls;         /* from there on it answers without bytes instead */
	bool is_busy;
	bool is_away;
	size_t offset; /* of its channel */
} peers[PEERS];
static const char *const peer_names[PEERS] = {"p0", "p1", "p2"};
static unsigned open_channels;

static struct pending {
	struct blx__request *request;
	struct blx__timer timer;
	int code;
	uint8_t body[PIECE + 1];
	size_t len;
} pendings[8];
static unsigned in_flight;

static void on_answer_due(struct blx__timer *timer)
{
	struct pending pending = *(struct pending *)timer->data;

	((struct pending *)timer->data)->request = NULL;
	pending.request->done(pending.request,
		&(struct blx__response){
			.code = pending.code, .body = pending.body, .body_len = pending.len});
}

/* The answer of the peer's helper comes in pieces, too. Returns the delay. */
static uint32_t read_peer(const struct peer *peer, uint64_t at, struct pending *pending)
{
	char stream[128];
	size_t head =
		(size_t)snprintf(stream, sizeof stream, "{\"code\":\"BLX_%s\",\"size\":%zu}\n",
			peer->package != NULL ? "OK" : "ENOENT", SIZE);
	size_t end = peer->dies_at != 0 ? peer->dies_at : SIZE;
	size_t left;

	(void)snprintf(stream + head, sizeof stream - head, "%.*s",
		peer->package != NULL && end > peer->offset ? (int)(end - peer->offset) : 0,
		peer->package != NULL ? peer->package + peer->offset : "");
	left = strlen(stream) - (size_t)at;
	pending->len = 1 + (left < PIECE ? left : PIECE);
	memcpy(pending->body + 1, stream + at, pending->len - 1);
	pending->code = left == 0 && !peer->stalls ? BLX_ETIMEOUT : 0;
	return left > 0 ? 1 : peer->stalls ? 1000 : BLX__SOURCE_ANSWER_MS;
}

static bool submit(void *data, struct blx__request *request)
{
	struct pending *pending = pendings;
	struct blx__channel_ask ask;
	uint32_t delay_ms = 1;
	struct peer *peer;

	cr_assert_eq(blx__channel_ask_get(request->body, request->body_len, &ask), 0);
	peer = &peers[ask.node[1] - '0'];
	while (pending->request != NULL) {
		pending++;
	}
	*pending = (struct pending){.request = request};
	if (ask.step == BLX__CHANNEL_OPEN) {
		note("%s@%u ", ask.node, (unsigned)ask.spec.amount);
		peer->offset = (size_t)ask.spec.amount;
		pending->code = peer->is_busy ? BLX_EBUSY : 0;
		open_channels++;
	} else if (ask.step == BLX__CHANNEL_READ) {
		delay_ms = read_peer(peer, ask.offset, pending);
	} else {
		open_channels--;
	}
	in_flight++;
	blx__timer_init(&pending->timer, on_answer_due, pending);
	return blx__timer_start_ms(&net.env, &pending->timer, delay_ms) == 0;
}

static void ended(void *data)
{
	in_flight--;
}

static const char *get_peer(void *data, size_t index)
{
	return index >= PEERS ? NULL : peers[index].is_away ? "" : peer_names[index];
}

/* ---- the agent ------------------------------------------------------------------------- */

static void on_changed(void *data)
{
	changes++;
}

static void pass(uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += TICK_MS) {
		pipe_net_pass(&net, TICK_MS);
		blx__host_programs_tick(&programs, uploads);
	}
}

/* Wants A. node and url may be NULL. */
static void want(const char *node, const char *url)
{
	const struct blx__program_want one = {A, .url = url, .nodes = &node, node != NULL};
	unsigned before = changes;

	cr_assert_eq(programs.store.ops->want(&programs.store, &one, 1, true), 0);
	cr_assert_eq(changes, before);
}

static struct blx__program_state state(void)
{
	struct blx__program_state found;

	programs.store.ops->state(&programs.store, A, &found);
	return found;
}

static void only_connected(size_t first, size_t last)
{
	for (size_t i = 0; i < PEERS; i++) {
		peers[i].is_away = i < first || i > last;
	}
}

static void begin(void)
{
	static const struct blx__program_member member = {submit, ended, get_peer};

	pipe_net_init(&net, 1);
	memset(disk, 0, sizeof disk);
	memset(peers, 0, sizeof peers);
	events[0] = '\0';
	uploads = 0;
	retry_after = 0;
	was_unpack_asked = false;
	changes = 0;
	open_channels = 0;
	download_code = remove_code = "OK";
	receive_code = NULL;
	cr_assert_eq(net.net.ops->listen(&net.net, "unix:" BLX__PROGRAMS_SOCKET, on_accept, NULL,
			     &listener, NULL),
		0);
	blx__host_programs_init(&programs, &net.env, "n1", &member, NULL);
	programs.store.changed = on_changed;
}

static void end(void)
{
	blx__host_programs_stop(&programs);
	pass(BLX__SOURCE_ANSWER_MS + TICK_MS);
	cr_assert(in_flight == 0 && blx__host_programs_idle(&programs));
	blx__host_programs_finish(&programs);
	if (listener != NULL) {
		net.net.ops->listener_close(listener);
	}
	pipe_net_finish(&net);
}

/* ---- fetching -------------------------------------------------------------------------- */

Test(programs, a_program_on_the_disk_is_not_fetched, .init = begin, .fini = end)
{
	disk[0].is_whole = true;
	want("p0", "http://x/a.tar");
	cr_assert_eq(state().phase, BLX__PROGRAM_UNKNOWN);

	pass(1000);
	EXPECT("list ");
	cr_assert(state().phase == BLX__PROGRAM_PRESENT && state().size == SIZE && changes > 0);
}

Test(programs, a_known_node_comes_before_the_url, .init = begin, .fini = end)
{
	peers[1].package = PACKAGE;
	net.piece_max = 3;
	want("p1", "http://x/a.tar");

	pass(1000);
	EXPECT("list receiveA p1@0 ");
	cr_assert(state().phase == BLX__PROGRAM_PRESENT && open_channels == 0);
}

Test(programs, another_node_continues_where_a_source_has_died, .init = begin, .fini = end)
{
	only_connected(0, 1);
	peers[0] = (struct peer){PACKAGE, .dies_at = 7};
	peers[1].package = PACKAGE;
	want("p0", NULL);

	pass(1000);
	cr_assert(state().phase == BLX__PROGRAM_FETCHING && state().done == 7 &&
		  state().size == SIZE);
	pass(BLX__SOURCE_ANSWER_MS);
	EXPECT("list receiveA p0@0 p1@7 ");
	cr_assert(state().phase == BLX__PROGRAM_PRESENT && open_channels == 0);
}

Test(programs, a_stalled_transfer_fails_and_is_resumed_later, .init = begin, .fini = end)
{
	only_connected(0, 0);
	peers[0] = (struct peer){PACKAGE, .dies_at = 7, .stalls = true};
	want("p0", NULL);

	pass(2 * BLX__SOURCE_SILENCE_MS + 500);
	EXPECT("list receiveA p0@0 p0@7 ");
	cr_assert_str_eq(state().cause, "from p0: the transfer has stalled");

	pass(2000);
	cr_assert_eq(state().phase, BLX__PROGRAM_FAILED); /* also during the next attempt */
	peers[0].dies_at = 0;
	pass(2000);
	EXPECT("receiveA p0@7 ");
	cr_assert(state().phase == BLX__PROGRAM_PRESENT && state().cause[0] == '\0');
}

Test(programs, a_retry_that_receives_bytes_is_no_failure, .init = begin, .fini = end)
{
	only_connected(0, 0);
	want(NULL, NULL);
	pass(500);
	cr_assert_eq(state().phase, BLX__PROGRAM_FAILED);

	peers[0] = (struct peer){PACKAGE, .dies_at = 7};
	want("p0", NULL);
	pass(500);
	cr_assert(state().phase == BLX__PROGRAM_FETCHING && state().cause[0] == '\0');
	pass(2 * BLX__SOURCE_ANSWER_MS);
	cr_assert_eq(state().phase, BLX__PROGRAM_FAILED);
}

Test(programs, a_node_with_damaged_bytes_is_passed_over, .init = begin, .fini = end)
{
	only_connected(0, 1);
	strcpy(disk[0].bytes, "old");
	peers[0].package = "0123456789abcdefghiX";
	peers[1].package = PACKAGE;
	want("p0", NULL);

	pass(1000);
	EXPECT("list receiveA p0@3 receiveA p0@0 receiveA p1@0 ");
	cr_assert_eq(state().phase, BLX__PROGRAM_PRESENT);
}

Test(programs, the_url_comes_after_two_nodes_and_before_the_others, .init = begin, .fini = end)
{
	download_code = "EFAILED";
	want(NULL, "http://x/a.tar");

	pass(500);
	for (char *at = events; (at = strstr(at, " p")) != NULL; at++) {
		at[2] = 'N'; /* their order is random */
	}
	EXPECT("list receiveA pN@0 pN@0 downloadA receiveA pN@0 ");
	cr_assert(state().phase == BLX__PROGRAM_FAILED);
	cr_assert_str_eq(state().cause, "download: EFAILED");

	download_code = "OK";
	only_connected(1, 0);
	want(NULL, "http://y/a.tar");
	cr_assert_eq(state().phase, BLX__PROGRAM_ABSENT);
	pass(TICK_MS);
	EXPECT("downloadA ");
	cr_assert_eq(state().phase, BLX__PROGRAM_PRESENT);
}

static unsigned count(const char *word)
{
	unsigned found = 0;

	for (const char *at = events; (at = strstr(at, word)) != NULL; at++) {
		found++;
	}
	events[0] = '\0';
	return found;
}

Test(programs, a_wrong_download_is_repeated_ever_more_rarely, .init = begin, .fini = end)
{
	only_connected(1, 0);
	download_code = "ECORRUPT";
	want(NULL, "http://x/a.tar");

	pass(600000);
	cr_assert_eq(count("download"), 10);
}

Test(programs, an_upload_or_a_new_node_ends_the_pause, .init = begin, .fini = end)
{
	want(NULL, NULL);
	pass(100000);
	cr_assert_str_eq(
		state().cause, "no connected node has the program; apply its site file again");

	disk[0].is_whole = true;
	uploads++;
	pass(2 * TICK_MS);
	cr_assert_eq(state().phase, BLX__PROGRAM_PRESENT);

	disk[0].is_whole = false; /* an operator has deleted it */
	pass(BLX__PROGRAM_SCAN_MS + 100000);
	cr_assert_eq(state().phase, BLX__PROGRAM_FAILED);
	peers[2].package = PACKAGE;
	want("p2", NULL);
	pass(2 * TICK_MS);
	cr_assert_eq(state().phase, BLX__PROGRAM_PRESENT);
}

Test(programs, a_busy_node_is_no_failure, .init = begin, .fini = end)
{
	peers[0] = (struct peer){PACKAGE, .is_busy = true};
	only_connected(0, 1);
	want("p0", NULL);

	pass(500);
	EXPECT("list receiveA p0@0 p1@0 ");
	cr_assert_eq(state().phase, BLX__PROGRAM_ABSENT);
	peers[0].is_busy = false;
	pass(1000);
	cr_assert_eq(state().phase, BLX__PROGRAM_PRESENT);
}

Test(programs, a_fault_of_this_host_asks_no_node, .init = begin, .fini = end)
{
	receive_code = "ENOSPC";
	want("p0", NULL);
	pass(500);
	EXPECT("list receiveA ");
	cr_assert_str_eq(state().cause, "ENOSPC");

	net.net.ops->listener_close(listener);
	listener = NULL;
	pass(2000);
	cr_assert_not_null(strstr(state().cause, "systemctl status blixard-programs.socket"));
}

Test(programs, a_file_gets_the_name_that_a_new_url_gives_it, .init = begin, .fini = end)
{
	only_connected(1, 0);
	want(NULL, "http://x/old?a=b");
	pass(500);
	cr_assert_str_eq(disk[0].names, "old");

	want(NULL, "http://x/new");
	cr_assert_eq(state().phase, BLX__PROGRAM_ABSENT);
	pass(500);
	cr_assert(strcmp(disk[0].names, "new") == 0 && state().phase == BLX__PROGRAM_PRESENT);
}

/* ---- removing -------------------------------------------------------------------------- */

Test(programs, a_file_is_unpacked_when_a_new_url_names_an_archive, .init = begin, .fini = end)
{
	only_connected(1, 0);
	want(NULL, "http://x/app%2B1");
	pass(500);
	cr_assert_str_eq(disk[0].names, "app%2B1/app+1");
	cr_assert(!was_unpack_asked && state().phase == BLX__PROGRAM_PRESENT);

	want(NULL, "http://x/app%2B1?file=App.ZIP&v=1");
	cr_assert_eq(state().phase, BLX__PROGRAM_ABSENT);
	pass(500);
	cr_assert(was_unpack_asked && state().phase == BLX__PROGRAM_PRESENT);
}

Test(programs, a_server_is_not_asked_before_its_time_but_at_once_with_a_new_token, .init = begin,
	.fini = end)
{
	struct blx__program_want one = {A, .url = "http://x/a.tar", .secret = "git",
		.secret_record = "old", .secret_record_len = 3, .unit = "a.service"};

	only_connected(1, 0);
	download_code = "EFAILED";
	retry_after = 120;
	cr_assert_eq(programs.store.ops->want(&programs.store, &one, 1, true), 0);
	pass(119000);
	cr_assert_eq(count("download"), 1);
	pass(2000);
	cr_assert_eq(count("download"), 1);

	one.secret_record = "new";
	cr_assert_eq(programs.store.ops->want(&programs.store, &one, 1, true), 0);
	pass(500);
	cr_assert_str_eq(token_record, "new");
}

Test(programs, what_is_not_wanted_is_removed_after_the_grace_period, .init = begin, .fini = end)
{
	const struct blx__program_want kept = {B, .is_only_kept = true};

	disk[0].is_whole = disk[1].is_whole = true;
	cr_assert_eq(programs.store.ops->want(&programs.store, &kept, 1, false), 0);
	pass(2 * BLX__PROGRAM_GRACE_MS);
	cr_assert_eq(programs.store.ops->want(&programs.store, &kept, 1, true), 0);
	pass(BLX__PROGRAM_GRACE_MS - 1000);
	EXPECT("list ");
	pass(2000);
	EXPECT("removeA ");

	remove_code = "EINUSE";
	cr_assert_eq(programs.store.ops->want(&programs.store, NULL, 0, true), 0);
	pass(BLX__PROGRAM_GRACE_MS + 1000);
	EXPECT("removeB ");
	remove_code = "OK";
	pass(BLX__PROGRAM_SCAN_MS);
	EXPECT("list removeB ");
}

Test(programs, a_transfer_that_is_no_longer_wanted_ends, .init = begin, .fini = end)
{
	peers[0] = (struct peer){PACKAGE, .dies_at = 7, .stalls = true};
	want("p0", NULL);
	pass(500);

	cr_assert_eq(programs.store.ops->want(&programs.store, NULL, 0, true), 0);
	pass(BLX__PROGRAM_GRACE_MS + 1000);
	EXPECT("list receiveA p0@0 removeA ");
	cr_assert_eq(open_channels, 0);
}

Test(programs, a_host_without_programs_starts_no_helper_and_fetches_none_that_it_only_keeps,
	.init = begin, .fini = end)
{
	const struct blx__program_want kept = {A, .url = "http://x/a", .is_only_kept = true};

	cr_assert_eq(programs.store.ops->want(&programs.store, NULL, 0, true), 0);
	pass(10000);
	EXPECT("");

	cr_assert_eq(programs.store.ops->want(&programs.store, &kept, 1, true), 0);
	pass(10000);
	EXPECT("list ");
	cr_assert_eq(state().phase, BLX__PROGRAM_ABSENT);
}

Test(programs, an_empty_store_is_not_scanned_until_an_upload_or_a_want, .init = begin, .fini = end)
{
	const struct blx__program_want kept = {A, .is_only_kept = true};

	cr_assert_eq(programs.store.ops->want(&programs.store, NULL, 0, true), 0);
	pass(3 * BLX__PROGRAM_SCAN_MS);
	EXPECT("list ");

	disk[1].is_whole = true;
	uploads++;
	pass(3 * BLX__PROGRAM_SCAN_MS);
	EXPECT("list removeB list ");

	cr_assert_eq(programs.store.ops->want(&programs.store, &kept, 1, true), 0);
	pass(BLX__PROGRAM_SCAN_MS + 1000);
	EXPECT("list ");
}

Test(programs, the_member_can_stop_during_a_transfer, .init = begin, .fini = end)
{
	peers[0] = (struct peer){PACKAGE, .dies_at = 7};
	want("p0", NULL);
	pass(500);

	cr_assert_eq(in_flight, 1);
}
