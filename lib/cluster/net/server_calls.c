/* SPDX-License-Identifier: Apache-2.0 */
/* Calls from guests and from other members. */
#include "cluster/net/on_behalf.h"
#include "cluster/net/server_impl.h"
#include "cluster/net/trips.h"
#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "store/machine/command.h"
#include "store/machine/shard/ledger_command.h"
#include "store/request/join.h"
#include "store/request/op.h"
#include "store/request/pair.h"

#include <string.h>

/* Upper limit for the timeout of a call. */
#define TIMEOUT_MAX_MS (10u * 60 * 1000)

/* Limit for the bytes of calls under way on a connection. Beyond it the connection is not
 * read until half of them are answered. */
#define CALLS_BYTES_MAX ((size_t)32 * 1024 * 1024)

/* Limits for the calls of all members together. A member has clients of its own, and its
 * connection carries other traffic too. It is therefore still read, and further calls are
 * answered with BLX_EBUSY. */
#define PEER_CALLS_MAX       32768
#define PEER_CALLS_BYTES_MAX ((size_t)128 * 1024 * 1024)

/* Maximum number of calls of a connection to check for the progress of its watches. */
#define LOOK_BACK_MAX 1000

#define LATER_CALL    "the call is of a later version: upgrade the member that was asked"

void blx__server_check_closed(struct blx__server *server)
{
	if (server->closing && server->guests_count == 0 && server->peer_calls_count == 0) {
		blx__env_post(server->opts.env, &server->closed_post);
	}
}

void blx__guest_check(struct guest *guest)
{
	struct blx__server *server = guest->server;

	if (guest->conn == NULL && guest->calls_count == 0) {
		INVARIANT(blx__list_empty(&guest->calls) && guest->calls_bytes == 0);
		INVARIANT(guest->account == NULL); /* it would stay for ever */
		INVARIANT(guest->going_on.count == 0);
		blx__table_finish(&guest->going_on);
		blx__timer_stop(server->opts.env, &guest->life);
		blx__list_remove(&guest->link);
		INVARIANT(server->guests_count > 0);
		server->guests_count--;
		blx__free(guest);
		blx__server_check_closed(server);
	}
}

/* ---- calls of guests ---- */

void blx__guest_count_unread(struct guest *guest)
{
	size_t before = guest->backlog.unread;

	guest->backlog.unread = blx__conn_queued(guest->conn);
	if (!blx__account_buffer(guest->account, BLX__USE_ANSWERS, before, guest->backlog.unread)) {
		blx__conn_close(guest->conn);
	}
}

/* kind: BLX__KIND_REPLY or BLX__KIND_PART */
static void tell(
	struct guest *guest, uint16_t kind, uint64_t id, const struct blx__response *response)
{
	struct blx__server *server = guest->server;
	int rv;

	if (guest->conn == NULL) {
		return; /* the connection is gone */
	}
	blx__buf_reset(&server->scratch);
	blx__response_put(&server->scratch, response);
	rv = blx__buf_ok(&server->scratch)
		     ? blx__conn_send2(guest->conn, kind, id, server->scratch.data,
			       server->scratch.len, NULL, 0)
		     : BLX_ENOMEM;
	if (rv != 0 && rv != BLX_ECONNECT) {
		blx__conn_close(guest->conn); /* otherwise the caller would wait in vain */
	}
	blx__guest_count_unread(guest);
}

void blx__guest_reply(struct guest *guest, uint64_t id, const struct blx__response *response)
{
	tell(guest, BLX__KIND_REPLY, id, response);
}

/* The call goes on, until the client says that it is unwanted. */
static bool on_call_part(struct blx__request *request, const struct blx__response *response)
{
	const struct call *call = request->data;

	tell(call->guest, BLX__KIND_PART, call->id, response);
	return true;
}

/* Clients choose the ids. */
static uint64_t hash_of(const struct guest *guest, uint64_t id)
{
	return blx__hash(&guest->server->opts.env->hash_key, &id, sizeof id);
}

/* Lets a watch go on after an answer, if the client takes that. */
static void let_go_on(struct guest *guest, struct call *call)
{
	uint64_t hash;

	if (call->request.part_bytes == 0) {
		return;
	}
	/* The first answer ends a call that is not in the table. With one id for many calls, a
	 * client could fill a single bucket. */
	hash = hash_of(guest, call->id);
	if (blx__table_find(&guest->going_on, hash) == NULL &&
		blx__table_add(&guest->going_on, &call->going_on, hash) == 0) {
		call->request.part = on_call_part;
	}
}

/* Ends a watch for which nobody waits any more. */
static void end_unwanted(struct guest *guest, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&guest->going_on, hash_of(guest, id));

	if (link != NULL) {
		blx__request_cancel(&blx__container_of(link, struct call, going_on)->request,
			"the watch was closed");
	}
}

static void guest_call_ended(struct guest *guest, struct call *call)
{
	INVARIANT(guest->calls_count > 0);
	INVARIANT(guest->calls_bytes >= call->request.body_len);
	if (call->request.part != NULL) {
		blx__table_remove(&guest->going_on, &call->going_on);
	}
	guest->calls_count--;
	guest->watches_count -= call->request.op == BLX__OP_WATCH;
	guest->calls_bytes -= call->request.body_len;
	INVARIANT(guest->watches_count <= guest->calls_count);
	if (guest->has_large_calls && guest->conn != NULL &&
		guest->calls_bytes < CALLS_BYTES_MAX / 2) {
		guest->has_large_calls = false;
		blx__guest_update_pause(guest);
	}
	blx__guest_check(guest); /* may free it */
}

static void guest_call_began(struct guest *guest, struct call *call)
{
	blx__list_push_back(&guest->calls, &call->link);
	let_go_on(guest, call);
	call->request.backlog = &guest->backlog;
	guest->last_call = call->id;
	guest->calls_count++;
	guest->watches_count += call->request.op == BLX__OP_WATCH;
	guest->has_asked = true;
	guest->calls_bytes += call->request.body_len;
	if (!guest->has_large_calls && guest->calls_bytes > CALLS_BYTES_MAX) {
		guest->has_large_calls = true;
		blx__guest_update_pause(guest);
	}
}

static void on_call_done(struct blx__request *request, const struct blx__response *response)
{
	struct call *call = request->data;
	struct blx__server *server = call->server;
	struct guest *guest = call->guest;

	blx__list_remove(&call->link);
	blx__account_end(request);
	server->opts.cbs->on_asked(request, response, server->opts.data);
	if (guest != NULL) {
		blx__guest_reply(guest, call->id, response);
		guest_call_ended(guest, call);
	} else {
		/* If the member is not connected, it repeats the call or has given up. */
		(void)blx__peers_reply(server->opts.peers, call->from, call->id, response);
		INVARIANT(server->peer_calls_count > 0);
		INVARIANT(server->peer_calls_bytes >= request->body_len);
		server->peer_calls_count--;
		server->peer_calls_bytes -= request->body_len;
		blx__server_check_closed(server);
	}
	blx__freelist_free(&server->freelist, call, call->size);
}

void blx__guest_calls_end(struct guest *guest)
{
	struct blx__list *link;

	guest->calls_count++; /* keeps the guest alive until the last call has ended */
	while (!blx__list_empty(&guest->calls)) {
		link = guest->calls.next;
		blx__request_cancel(&blx__container_of(link, struct call, link)->request,
			"the connection was closed");
		INVARIANT(guest->calls.next != link);
	}
	guest->calls_count--;
	blx__guest_check(guest); /* may free it */
}

void blx__server_on_peer_gone(struct blx__server *server, uint64_t id)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &server->peer_calls) {
		struct call *call = blx__container_of(link, struct call, link);

		if (call->from == id) {
			blx__request_cancel(&call->request, "the connection was closed");
		}
	}
}

/* Returns the highest id up to which all watches of the guest are waiting and have seen everything.
 * 0: unknown. Watches that are not waiting are usually the latest ones. */
static uint64_t last_waiting(const struct guest *guest)
{
	unsigned others = guest->watches_count - guest->backlog.watching;
	const struct blx__list *link = guest->calls.prev;
	uint64_t id = guest->last_call;
	unsigned steps;

	PRE(guest->backlog.watching <= guest->watches_count);

	for (steps = 0; others > 0 && steps < LOOK_BACK_MAX && link != &guest->calls; steps++) {
		const struct call *call = blx__container_of(link, const struct call, link);

		if (call->request.op == BLX__OP_WATCH &&
			call->request.state != BLX__REQUEST_WATCHING) {
			others--;
			id = call->id - 1;
		}
		link = link->prev;
	}
	return others == 0 ? id : 0;
}

static bool could_learn(const struct guest *guest, uint64_t revision)
{
	return guest->conn != NULL && guest->backlog.watching > 0 && guest->seen_told < revision;
}

void blx__server_tell_seen(struct blx__server *server, uint64_t revision, uint64_t turnover)
{
	uint64_t now = blx__mono_ns(server->opts.env);
	struct blx__buf *bytes = &server->scratch;
	struct blx__list *link;

	if (now - server->seen_told_ns < BLX__SERVER_SEEN_MS * BLX__NS_PER_MS &&
		turnover == server->seen_turnover) {
		return;
	}
	server->seen_turnover = turnover;
	server->seen_told_ns = now;
	blx__buf_reset(bytes);
	blx__put_u64(bytes, revision);
	if (!blx__buf_ok(bytes)) {
		return;
	}
	blx__list_foreach (link, &server->guests) {
		struct guest *guest = blx__container_of(link, struct guest, link);
		uint64_t id = could_learn(guest, revision) ? last_waiting(guest) : 0;

		/* If its queue is full, the client does not read, so the report would be
		 * useless. */
		if (id != 0 && blx__conn_send2(guest->conn, BLX__KIND_SEEN, id, bytes->data,
				       bytes->len, NULL, 0) == 0) {
			guest->seen_told = revision;
			blx__guest_count_unread(guest);
		}
	}
}

/* A member judges a request that names it at once. Any other may wait for the log, which can have
 * access rules that are not applied yet. */
static bool may_meet_rules(const struct blx__server *server, uint8_t op)
{
	const struct blx__op_row *row = blx__op_row(op);

	return server->opts.cbs->has_rules(server->opts.data) ||
	       (row != NULL && row->performer != BLX__PERFORMER_NAMED);
}

/*
 * BLX_EPROTO: the member's call is malformed. BLX_ENOTLEADER: the sender is just being removed, or
 * has joined unknown to this member, so it cannot vouch for its client. The rules would deny that
 * client everything, although it has the rights. With this code the sender tries again instead.
 */
static int subject_of_peer(struct blx__server *server, uint64_t from,
	const struct blx__call_head *head, struct blx__subject *ret_subject)
{
	const struct blx__member *member = server->opts.cbs->member(from, server->opts.data);

	if (member == NULL && may_meet_rules(server, head->op) &&
		blx__on_behalf_names_client(&head->ext)) {
		return BLX_ENOTLEADER;
	}
	return blx__on_behalf(member, &head->ext, ret_subject) ? 0 : BLX_EPROTO;
}

/* from: the member that sent the frame; 0: the guest did. */
static struct call *call_create(struct blx__server *server, struct guest *guest, uint64_t from,
	const struct blx__frame *frame, int *ret_code)
{
	struct blx__subject of_peer;
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	struct blx__call_head head;
	struct call *call;
	size_t len;

	*ret_code = blx__call_head_get(&reader, &head);
	if (*ret_code == 0 && head.group >= BLX__GROUPS_MAX) {
		*ret_code = BLX_EVERSION;
	}
	if (guest == NULL && *ret_code == 0) {
		of_peer = (struct blx__subject){0};
		*ret_code = subject_of_peer(server, from, &head, &of_peer);
	}
	if (*ret_code != 0) {
		return NULL;
	}
	len = blx__reader_left(&reader);
	call = blx__freelist_alloc(&server->freelist, sizeof *call + len);
	if (call == NULL) {
		*ret_code = BLX_ENOMEM;
		return NULL;
	}
	call->going_on = (struct blx__table_link){.at = NULL};
	memcpy(call->body, frame->payload + reader.at, len);
	call->size = sizeof *call + len;
	call->server = server;
	call->guest = guest;
	call->from = from;
	call->id = frame->id;
	call->request = (struct blx__request){.op = head.op,
		.flags = head.flags,
		.group = (uint8_t)head.group,
		.is_direct = head.group != BLX__SYSTEM_GROUP,
		.timeout_ms = head.timeout_ms < TIMEOUT_MAX_MS ? head.timeout_ms : TIMEOUT_MAX_MS,
		.body = call->body,
		.body_len = len,
		.done = on_call_done,
		.data = call};
	call->request.subject = *(guest != NULL ? &guest->subject : &of_peer);
	if (guest != NULL && head.op == BLX__OP_WATCH) {
		call->request.part_bytes = blx__call_parts_get(&head.ext);
	}
	blx__list_init(&call->request.link);
	blx__list_init(&call->link);
	return call;
}

static void refuse_call(struct guest *guest, uint64_t id, int code, const char *text)
{
	struct blx__response response = {.code = code,
		.outcome = BLX_OUTCOME_NOT_APPLIED,
		.message = text,
		.message_len = strlen(text)};

	PRE(code < 0);

	guest->server->limited += code == BLX_EBUSY;
	blx__guest_reply(guest, id, &response);
}

static bool has_too_many_calls(const struct guest *guest)
{
	return guest->role == BLX__ROLE_JOINER
		       ? guest->has_asked /* it repeats the call over another connection */
		       : guest->calls_count - guest->watches_count >= BLX__SERVER_CALLS_MAX;
}

static bool may_be_asked(const struct blx__request *request, uint8_t role)
{
	return (request->is_direct ? blx__op_may_be_asked_of_group : blx__op_may_be_asked)(
		request->op, role, request->flags);
}

/* Members write with commands of their own, and a joiner speaks only for itself. */
static bool may_ask(const struct guest *guest, const struct call *call)
{
	struct blx__join join;

	if (!may_be_asked(&call->request, guest->role) ||
		(blx__subject_is_pair(&guest->subject) &&
			blx__op_row(call->request.op)->needs != BLX__NEEDS_PAIR)) {
		return false;
	}
	switch (call->request.op) {
	case BLX__OP_WRITE:
		return !blx__command_is_own(call->body, call->request.body_len);
	case BLX__OP_JOIN:
		return blx__join_get(call->body, call->request.body_len, &join) == 0 &&
		       blx__join_is_from(&join, &guest->far_end);
	default:
		return true;
	}
}

/* Only this member checks the key of a remote client. The member that performs the call believes
 * it, and would serve a client that was removed after this replica had stalled. */
static int check_vouching(const struct guest *guest, const struct call *call, blx_error *error)
{
	const struct blx__server_opts *opts = &guest->server->opts;
	const struct blx__op_row *row = blx__op_row(call->request.op);

	if (guest->subject.kind != BLX__SUBJECT_CLIENT ||
		(row->askers & BLX__ASKER_FORWARDS) == 0 || row->needs == BLX__NEEDS_NOTHING ||
		row->needs == BLX__NEEDS_PAIR || !opts->cbs->lags(opts->data)) {
		return 0;
	}
	return blx__error_set(error, BLX_EUNAVAILABLE,
		"%s lags behind its leader, so it cannot check this client; ask another member",
		opts->identity->name);
}

/* The answers to a follower cluster are large, and cross a long link. */
static void tune_for_feed(struct guest *guest)
{
	if (!guest->is_fed && blx__conn_trip_ns(guest->conn) >= BLX__FAR_NS) {
		blx__conn_tune_far(guest->conn);
	}
	guest->is_fed = true;
}

void blx__guest_on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct guest *guest = data;
	struct blx__server *server = guest->server;
	blx_error why;
	struct call *call;
	int code;

	PRE(guest->role != 0); /* it has said hello and was admitted */

	if (frame->kind == BLX__KIND_UNWANTED) {
		end_unwanted(guest, frame->id);
	}
	if (frame->kind == BLX__KIND_MEET && guest->role == BLX__ROLE_JOINER &&
		server->opts.cbs->on_meet != NULL) {
		server->opts.cbs->on_meet(conn, &guest->meet, frame, server->opts.data);
	}
	if (frame->kind != BLX__KIND_CALL) {
		return; /* or from a later version */
	}
	if (server->closing) {
		refuse_call(guest, frame->id, BLX_ECANCELED, "the member is stopping");
		return;
	}
	if (blx__guest_has_lost_rules(guest)) {
		refuse_call(guest, frame->id, BLX_EPERM, "the access rules were disabled");
		return;
	}
	if (has_too_many_calls(guest)) {
		refuse_call(guest, frame->id, BLX_EBUSY,
			"too many calls are under way on this connection");
		return;
	}
	call = call_create(server, guest, 0, frame, &code);
	if (call == NULL && code == BLX_EVERSION) {
		refuse_call(guest, frame->id, code, LATER_CALL);
		return;
	}
	if (call == NULL) {
		blx__conn_close(conn); /* malformed, or out of memory */
		return;
	}
	if (!may_ask(guest, call)) {
		refuse_call(guest, frame->id, BLX_EPERM, "not allowed on this connection");
		blx__free(call);
		return;
	}
	blx__error_clear(&why);
	if (check_vouching(guest, call, &why) != 0 ||
		blx__account_begin(&server->accounts, &call->request, &why) != 0) {
		refuse_call(guest, frame->id, why.code, why.message);
		blx__free(call);
		return;
	}
	if (call->request.op == BLX__OP_REGION_FEED) {
		tune_for_feed(guest);
	}
	guest_call_began(guest, call);
	blx__request_submit(server->opts.desk, &call->request);
}

static void refuse_peer_call(
	struct blx__server *server, uint64_t from, uint64_t id, int code, const char *text)
{
	struct blx__response response = {.code = code,
		.outcome = BLX_OUTCOME_NOT_APPLIED,
		.message = text,
		.message_len = strlen(text)};

	PRE(code < 0);

	/* If the member is not connected, it knows that the call has failed. */
	(void)blx__peers_reply(server->opts.peers, from, id, &response);
}

/* Only voters coordinate transactions over groups (shard/commit.h). A part names its home, and a
 * decision names parts. With false ones, a learner could lock keys for ever, or commit half. */
static bool is_step_of_learner(const struct blx__server *server, const struct call *call)
{
	const struct blx__member *member;
	struct blx__command command;

	if (call->request.op != BLX__OP_INTENT &&
		(call->request.op != BLX__OP_WRITE ||
			blx__command_decode(call->body, call->request.body_len, &command) != 0 ||
			command.kind != BLX__COMMAND_LEDGER || command.body_len == 0 ||
			!blx__ledger_verb_has_txn(command.body[0]))) {
		return false;
	}
	member = server->opts.cbs->member(call->from, server->opts.data);
	return member == NULL || member->role != BLX__VOTER;
}

void blx__server_on_peer_call(
	struct blx__server *server, uint64_t from, const struct blx__frame *frame)
{
	blx_error why = BLX_ERROR_INIT;
	struct call *call;
	int code;

	if (server->closing) {
		/* The call was not started, so the next leader may perform it. */
		refuse_peer_call(server, from, frame->id, BLX_ENOTLEADER, "the member is stopping");
		return;
	}
	if (blx__peers_is_leaving(server->opts.peers, from)) {
		refuse_peer_call(server, from, frame->id, BLX_EREMOVED,
			"this member was removed from the cluster; ask another");
		return;
	}
	if (server->peer_calls_count >= PEER_CALLS_MAX ||
		server->peer_calls_bytes + frame->len > PEER_CALLS_BYTES_MAX) {
		refuse_peer_call(server, from, frame->id, BLX_EBUSY,
			"too many calls of members are under way");
		return;
	}
	call = call_create(server, NULL, from, frame, &code);
	if (code == BLX_ENOTLEADER) {
		refuse_peer_call(server, from, frame->id, code,
			"this member is just joining or leaving the cluster; ask again, or ask "
			"another");
		return;
	}
	if (call == NULL) {
		refuse_peer_call(server, from, frame->id, code,
			code == BLX_EVERSION ? LATER_CALL : blx_strerror(code));
		return;
	}
	if (!may_be_asked(&call->request, BLX__ROLE_MEMBER)) {
		refuse_peer_call(server, from, frame->id, BLX_EPERM,
			"members do not send this request to each other");
		blx__free(call);
		return;
	}
	if (is_step_of_learner(server, call)) {
		/* Its role may just have changed, so it tries again. */
		refuse_peer_call(server, from, frame->id, BLX__ELOCKED,
			"only voters coordinate transactions over groups");
		blx__free(call);
		return;
	}
	if (blx__account_begin(&server->accounts, &call->request, &why) != 0) {
		refuse_peer_call(server, from, frame->id, why.code, why.message);
		blx__free(call);
		return;
	}
	blx__list_push_back(&server->peer_calls, &call->link);
	server->peer_calls_count++;
	server->peer_calls_bytes += call->request.body_len;
	blx__request_submit(server->opts.desk, &call->request);
}
