/* SPDX-License-Identifier: Apache-2.0 */
#include "doors.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct pipe_net net;
struct played node;
struct owner own;
struct owner guest;
bool is_client_known;
struct blx__client_known known_client;
struct blx__list asked;
unsigned asked_count;
unsigned canceled_count;
bool closed;

/* ---- the member ---- */

void blx__request_submit(struct blx__desk *to, struct blx__request *request)
{
	cr_assert_eq(to, &node.desk);
	blx__list_push_back(&asked, &request->link);
	asked_count++;
}

void blx__request_cancel(struct blx__request *request, const char *why)
{
	struct blx__response response = {
		.code = BLX_ECANCELED, .message = why, .message_len = strlen(why)};

	blx__list_remove(&request->link);
	canceled_count++;
	request->done(request, &response);
}

static void on_peer_frame(uint64_t id, const struct blx__frame *frame, void *data)
{
	if (frame->kind == BLX__KIND_CALL) {
		blx__server_on_peer_call(node.server, id, frame);
	}
}

static void on_peer_link(uint64_t id, bool connected, void *data)
{
	if (!connected) {
		blx__server_on_peer_gone(node.server, id);
	}
}

static int64_t time_ms(void *data)
{
	return 1767225600000;
}

static bool has_failed(void *data)
{
	return node.failed;
}

static bool has_rules(void *data)
{
	return node.rules;
}

static bool lags(void *data)
{
	return false;
}

static void on_asked(
	const struct blx__request *request, const struct blx__response *response, void *data)
{
}

static const struct blx__member *member(uint64_t id, void *data)
{
	static const struct blx__member peer = {.id = 2, .role = BLX__VOTER, .name = "m2"};

	return id == peer.id && !node.lacks_peer ? &peer : NULL;
}

static int client_of(
	const struct blx__far_end *far_end, struct blx__client_known *ret_client, void *data)
{
	if (node.client_code != 0) {
		return node.client_code;
	}
	*ret_client = known_client;
	return is_client_known && blx__pin_equal(&far_end->pin, &guest.key.pin) ? 0 : BLX_EPERM;
}

static const struct blx__server_cbs server_cbs = {.has_failed = has_failed,
	.lags = lags,
	.has_rules = has_rules,
	.member = member,
	.client = client_of,
	.on_asked = on_asked};

int server_create(struct blx__server **ret_server)
{
	struct blx__server_opts opts = {.env = &own.env,
		.identity = &node.identity,
		.desk = &node.desk,
		.peers = node.peers,
		.listen = REMOTE,
		.socket_path = "/m.sock",
		.cbs = &server_cbs};

	return blx__server_create(&opts, ret_server);
}

static void on_peer_gone(uint64_t id, void *data)
{
}

static const struct blx__peers_cbs peers_cbs = {.on_frame = on_peer_frame,
	.on_link = on_peer_link,
	.on_gone = on_peer_gone,
	.time_ms = time_ms};

static void on_closed(void *data)
{
	closed = true;
}

void server_close(void)
{
	blx__server_close(node.server, on_closed, NULL);
	cr_assert_not(closed, "never inside the call");
}

static void owner_begin(struct owner *owner, bool has_key)
{
	struct blx__tls_texts texts;

	*owner = (struct owner){.env = net.env};
	if (has_key) {
		cr_assert_eq(blx__keypair_make(&owner->key, NULL), 0);
		texts = (struct blx__tls_texts){.key = owner->key.text};
		cr_assert_eq(blx__tls_create(&owner->env, &texts, &owner->tls, NULL), 0);
	}
}

static void owner_finish(struct owner *owner)
{
	blx__tls_destroy(owner->tls);
	blx__keypair_finish(&owner->key);
}

static void begin_with(bool keys)
{
	struct blx__peers_opts opts = {
		.env = &own.env, .identity = &node.identity, .incarnation = 111, .cbs = &peers_cbs};

	pipe_net_init(&net, 3);
	owner_begin(&own, keys);
	owner_begin(&guest, keys);
	is_client_known = false;
	known_client = (struct blx__client_known){.name = "alice", .is_trusted = true};
	net.uid = (uint32_t)geteuid();
	closed = false;
	asked_count = 0;
	canceled_count = 0;
	blx__list_init(&asked);
	memset(&node, 0, sizeof node);
	node.identity = (struct blx__identity){
		.cluster_id = "0123456789abcde", .id = 1, .instance = 11, .name = "m1"};
	cr_assert_eq(blx__peers_create(&opts, &node.peers), 0);
	cr_assert_eq(server_create(&node.server), 0);
	cr_assert_eq(blx__server_listen(node.server, NULL), 0);
}

void begin(void)
{
	begin_with(false);
}

void answer(int code, const void *body, size_t len)
{
	struct blx__list *link = blx__list_pop_front(&asked);
	struct blx__request *request = blx__container_of(link, struct blx__request, link);
	struct blx__response response = {
		.code = code, .revision = 42, .body = body, .body_len = len};

	cr_assert_not_null(link);
	request->done(request, &response);
}

static void end(void)
{
	bool peers_closed = false;

	net.stalled = false;
	if (!closed) {
		server_close();
	}
	while (!blx__list_empty(&asked)) {
		answer(BLX_ECANCELED, NULL, 0);
	}
	pipe_net_run(&net);
	cr_assert(closed);
	closed = false;
	blx__peers_close(node.peers, on_closed, NULL);
	pipe_net_run(&net);
	peers_closed = closed;
	cr_assert(peers_closed);
	blx__server_destroy(node.server);
	blx__peers_destroy(node.peers);
	owner_finish(&own);
	owner_finish(&guest);
	pipe_net_finish(&net);
}

struct blx__request *first_asked(void)
{
	cr_assert_not(blx__list_empty(&asked));
	return blx__container_of(asked.next, struct blx__request, link);
}

/* ---- somebody who connects ---- */

struct caller caller;

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct caller *to = data;

	to->open = true;
	to->hello = *hello;
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct caller *to = data;
	struct blx__response response;

	if (frame->kind == BLX__KIND_SEEN) {
		struct blx__reader reader = blx__reader_of(frame->payload, frame->len);

		to->seen_call = frame->id;
		to->seen = blx__get_u64(&reader);
		cr_assert(blx__reader_done(&reader));
		return;
	}
	cr_assert_eq(frame->kind, BLX__KIND_REPLY);
	cr_assert_eq(blx__response_get(frame->payload, frame->len, &response), 0);
	to->replies++;
	to->reply_id = frame->id;
	to->code = response.code;
	to->outcome = response.outcome;
	to->revision = response.revision;
	if (response.body_len < sizeof to->body) {
		memcpy(to->body, response.body, response.body_len);
		to->body[response.body_len] = '\0';
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct caller *to = data;

	to->conn = NULL;
	to->open = false;
	to->why = *why;
}

static const struct blx__conn_cbs caller_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_close = on_close};

static void dial_by(
	struct caller *from, const char *address, uint8_t role, const struct blx__channel *channel)
{
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR, .role = role};
	struct blx__dial dialled = {.address = address, .hello = &hello, .channel = channel};

	if (role == BLX__ROLE_MEMBER) {
		hello.id = 2;
		hello.instance = 22;
		(void)snprintf(hello.name, sizeof hello.name, "m2");
		memcpy(hello.cluster_id, node.identity.cluster_id, sizeof hello.cluster_id);
	}
	memset(from, 0, sizeof *from);
	cr_assert_eq(
		blx__conn_connect(&guest.env, &dialled, &caller_cbs, from, &from->conn, NULL), 0);
	pipe_net_run(&net);
}

void dial(struct caller *from, const char *address, uint8_t role)
{
	dial_by(from, address, role, NULL);
}

void ask_body(const struct blx__call_head *head, uint64_t id, const void *body, size_t body_len)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__call_head_put(&buf, head);
	cr_assert_eq(
		blx__conn_send2(caller.conn, BLX__KIND_CALL, id, buf.data, buf.len, body, body_len),
		0);
	blx__buf_finish(&buf);
}

void ask_head(const struct blx__call_head *head, uint64_t id)
{
	ask_body(head, id, "body", 4);
}

void ask_with(uint8_t op, uint8_t flags, uint32_t timeout_ms, uint64_t id)
{
	struct blx__call_head head = {.op = op, .flags = flags, .timeout_ms = timeout_ms};

	ask_head(&head, id);
}

void ask(uint8_t op, uint64_t id)
{
	ask_with(op, 0, 1000, id);
	pipe_net_run(&net);
}

void ask_as(uint8_t op, uint8_t flags, uint64_t id)
{
	ask_with(op, flags, 1000, id);
	pipe_net_run(&net);
}

void hang_up(struct caller *who)
{
	if (who->conn != NULL) {
		blx__conn_close(who->conn);
	}
	pipe_net_run(&net);
}

void end_with_caller(void)
{
	hang_up(&caller);
	end();
}

void begin_with_keys(void)
{
	begin_with(true);
}

void dial_for(enum blx__protocol protocol, uint8_t role)
{
	struct blx__channel channel = {
		.protocol = protocol, .pins = {.count = 1, .list = {own.key.pin}}};

	dial_by(&caller, REMOTE, role, &channel);
}
