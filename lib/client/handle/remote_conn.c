/* SPDX-License-Identifier: Apache-2.0 */
/* The connection of a remote handle, and the requests that are sent over it. */
#include "core/base/backoff.h"
#include "core/base/format.h"
#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/time.h"
#include "client/handle/reasons.h"
#include "client/handle/remote_impl.h"
#include "store/machine/command.h"
#include "store/request/op.h"
#include "core/os/uv_env.h"
#include "store/watch/stream_wire.h"

#include <stddef.h>
#include <string.h>

#define REDIAL_MAX_MS 500

/* The member gets a deadline slightly before this one. Its answer, which knows the reason,
 * then arrives first. */
#define MARGIN_PART 10
#define MARGIN_MS   100

/* For this long after the last step of a series, the handle does not leave its member by choice. */
#define BOUND_NS (10 * BLX__NS_PER_S)

static struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

/* ---- sending ---- */

static void head_put(struct blx__buf *bytes, const struct blx__request *request)
{
	uint32_t left = blx__request_left_ms(request);
	uint32_t margin = left / MARGIN_PART < MARGIN_MS ? left / MARGIN_PART : MARGIN_MS;
	struct blx__call_head head = {
		.op = request->op, .timeout_ms = left - margin, .group = request->group};
	struct blx__buf items;

	if (head.timeout_ms == 0) {
		head.timeout_ms = 1; /* 0 would mean the default */
	}
	blx__buf_init(&items);
	if (request->part != NULL) {
		blx__call_parts_put(&items, request->part_bytes);
	}
	if (blx__buf_ok(&items)) { /* otherwise the first answer ends the watch's request */
		head.ext = (struct blx__ext){.data = items.data, .len = items.len};
	}
	blx__buf_reset(bytes);
	blx__call_head_put(bytes, &head);
	blx__buf_finish(&items);
}

/* Returns whether the request is a step of a series that ends with its connection. */
static bool is_bound(const struct blx__request *request)
{
	return request->op == BLX__OP_SNAP_MAKE || request->op == BLX__OP_SNAP_PIECE ||
	       request->op == BLX__OP_CHANNEL;
}

int blx__remote_send_call(
	struct remote *remote, struct blx__conn *conn, const struct blx__request *request)
{
	struct blx__buf *bytes = &remote->scratch;

	head_put(bytes, request);
	return blx__buf_ok(bytes)
		       ? blx__conn_send2(conn, BLX__KIND_CALL, request->call.hash, bytes->data,
				 bytes->len, request->body, request->body_len)
		       : BLX_ENOMEM;
}

static void send_one(struct remote *remote, struct blx__request *request)
{
	int rv;

	PRE(remote->open);

	rv = blx__table_add(&remote->calls, &request->call, ++remote->call_id);
	if (rv == 0) {
		blx__request_hold(request, BLX__REQUEST_FORWARDED, &remote->desk.forwarded,
			&remote->holder, remote);
		rv = blx__remote_send_call(remote, remote->conn, request);
	}
	if (rv != 0) {
		blx__request_fail(request, rv, "send to %s: %s", blx__remote_address(remote),
			rv == BLX_EBUSY ? "the queue of the connection is full; wait for the calls "
					  "under way, and retry"
					: blx_strerror(rv));
		return;
	}
	request->sent_before = request->maybe_applied;
	request->maybe_applied = true;
}

void blx__remote_forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct remote *remote = blx__container_of(holder, struct remote, holder);

	blx__table_remove(&remote->calls, &request->call);
	if (is_bound(request)) {
		remote->bound_ns = blx__mono_ns(remote->env);
	}
}

void blx__remote_send_waiting(struct remote *remote)
{
	struct blx__list *link;
	struct blx__list *tmp;

	if (!remote->open) {
		return;
	}
	blx__list_foreach_safe (link, tmp, &remote->desk.waiting) {
		send_one(remote, request_of(link));
	}
	blx__remote_probe_start(remote);
}

bool blx__remote_may_repeat(const struct blx__request *request)
{
	return !blx__request_is_write(request) || !request->maybe_applied ||
	       (request->op == BLX__OP_WRITE &&
		       blx__command_may_repeat(request->body, request->body_len));
}

bool blx__remote_may_move(const struct remote *remote)
{
	const struct blx__list *sent = &remote->desk.forwarded;
	struct blx__list *link;

	for (link = sent->next; link != sent; link = link->next) {
		if (is_bound(request_of(link)) || !blx__remote_may_repeat(request_of(link))) {
			return false;
		}
	}
	return remote->bound_ns == 0 || blx__mono_ns(remote->env) - remote->bound_ns >= BOUND_NS;
}

/* ---- the connection ---- */

/* A connection that is closing refuses frames, and its requests would fail. */
void blx__remote_drop(struct remote *remote)
{
	remote->open = false;
	blx__conn_close(remote->conn);
}

void blx__remote_fail_all(struct remote *remote, int code, const char *why)
{
	struct blx__list *lists[] = {&remote->desk.forwarded, &remote->desk.waiting};
	unsigned i;

	for (i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		while (!blx__list_empty(lists[i])) {
			blx__request_fail(request_of(lists[i]->next), code, "%s", why);
		}
	}
}

/* Fails all requests because another cluster answers, for example after a recovery from a
 * snapshot. The revisions, sessions, leases and locks of this handle's callers mean nothing
 * there, and must not appear to continue. */
static void foreign_begin(struct remote *remote)
{
	remote->is_foreign = true;
	atomic_fetch_add(&remote->client.moves, 1);
	(void)blx__error_set(&remote->why, BLX_ECLUSTER,
		"%.120s now belongs to another cluster than when this handle was opened; open a "
		"new handle, and read all data again",
		blx__remote_address(remote));
	blx__remote_fail_all(remote, BLX_ECLUSTER, remote->why.message);
}

static bool is_of_another(const struct remote *remote, const struct blx__hello *hello)
{
	return remote->has_cluster &&
	       memcmp(remote->cluster_id, hello->cluster_id, sizeof remote->cluster_id) != 0;
}

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	static const blx_error none = BLX_ERROR_INIT;
	struct remote *remote = data;

	if (is_of_another(remote, hello)) {
		foreign_begin(remote);
		blx__conn_close(conn);
		return;
	}
	memcpy(remote->cluster_id, hello->cluster_id, sizeof remote->cluster_id);
	remote->has_cluster = true;
	remote->is_foreign = false;
	remote->open = true;
	remote->was_open = true;
	remote->seen = 0;
	atomic_store(&remote->client.keeps_seen, (hello->features & BLX__FEATURE_SEEN) != 0);
	remote->backoff_ms = BLX__REMOTE_REDIAL_MIN_MS;
	remote->failed = 0;
	atomic_store(&remote->time_offset_ms, hello->time_ms - (int64_t)blx__mono_ms(remote->env));
	blx__opening_end(&remote->opening, &none);
	if (remote->secure.tls != NULL) {
		blx__secure_ask(&remote->secure);
	}
	blx__remote_send_waiting(remote);
}

static void take_seen(struct remote *remote, const struct blx__frame *frame)
{
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	uint64_t seen = blx__get_u64(&reader);

	if (blx__reader_ok(&reader) && seen < UINT64_MAX) { /* a revision follows it */
		remote->seen = seen;
		remote->seen_call = frame->id;
	}
}

/* Asks the member to end a watch that goes on. If the queue is full, its next answer is a reason to
 * ask again. */
static void tell_unwanted(struct remote *remote, uint64_t call)
{
	(void)blx__conn_send2(remote->conn, BLX__KIND_UNWANTED, call, NULL, 0, NULL, 0);
}

/* Passes on an answer after which the watch goes on. Returns false if it is malformed, or longer
 * than the member was allowed. */
static bool take_part(
	struct remote *remote, struct blx__request *request, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__watch_head head;

	if (request->part == NULL || response->code != 0 ||
		response->body_len >= request->part_bytes ||
		blx__watch_head_get(&reader, &head) != 0 || head.next.skip != 0) {
		return false;
	}
	request->part_bytes -= (uint32_t)response->body_len;
	request->reached = head.next.revision;
	if (!request->part(request, response)) {
		tell_unwanted(remote, request->call.hash);
		blx__request_fail(request, BLX_ECANCELED, "the watch was closed");
	}
	return true;
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct remote *remote = data;
	bool is_part = frame->kind == BLX__KIND_PART;
	struct blx__table_link *call = is_part || frame->kind == BLX__KIND_REPLY
					       ? blx__table_find(&remote->calls, frame->id)
					       : NULL;
	struct blx__request *request;
	struct blx__response response;

	if (frame->kind == BLX__KIND_SEEN) {
		take_seen(remote, frame);
	}
	if (frame->kind == BLX__KIND_REPLY && frame->id == remote->probe.call && frame->id != 0) {
		blx__remote_probe_on_reply(remote, frame);
	}
	if (is_part && call == NULL) {
		tell_unwanted(remote, frame->id);
	}
	if (call == NULL) {
		return; /* of a later version, or the request has ended */
	}
	if (blx__response_get(frame->payload, frame->len, &response) != 0) {
		blx__conn_close(conn);
		return;
	}
	request = blx__container_of(call, struct blx__request, call);
	if (is_part) {
		if (!take_part(remote, request, &response)) {
			blx__conn_close(conn);
		}
		return;
	}
	blx__remote_on_reply(remote, request, &response);
}

/* Returns the revision up to which a watch on the lost connection has seen everything. 0: unknown,
 * so the watch starts from its old position. */
static uint64_t seen_by(const struct remote *remote, const struct blx__request *request)
{
	uint64_t seen = request->reached != 0 ? request->reached - 1 : 0;
	struct blx__watch_spec spec;

	if (request->op != BLX__OP_WATCH ||
		blx__watch_spec_get(request->body, request->body_len, &spec) != 0 ||
		(spec.flags & BLX__WATCH_GROUPS) != 0) {
		return 0;
	}
	if (request->call.hash <= remote->seen_call && remote->seen > seen) {
		seen = remote->seen;
	}
	return spec.from.revision <= seen ? seen : 0;
}

bool blx__remote_answer_seen(struct remote *remote, struct blx__request *request)
{
	uint64_t seen = seen_by(remote, request);
	struct blx__watch_head head = {.next.revision = seen + 1, .revision = seen};
	struct blx__response response = {.revision = seen};

	if (seen == 0) {
		return false;
	}
	blx__buf_reset(&remote->scratch);
	blx__watch_head_put(&remote->scratch, &head);
	if (!blx__buf_ok(&remote->scratch)) {
		return false;
	}
	response.body = remote->scratch.data;
	response.body_len = remote->scratch.len;
	blx__request_finish(request, &response);
	return true;
}

/* Puts unanswered requests back at the front of the waiting ones, in their order. Fails those
 * that must not be repeated. */
static void sent_take_back(struct remote *remote)
{
	struct blx__list *sent = &remote->desk.forwarded;
	struct blx__list again;

	PRE(!remote->open);

	blx__list_init(&again);
	while (!blx__list_empty(sent)) {
		struct blx__request *request = request_of(sent->next);

		if (blx__remote_answer_seen(remote, request)) {
			continue;
		}
		if (blx__remote_may_repeat(request)) {
			blx__table_remove(&remote->calls, &request->call);
			blx__request_move(request, BLX__REQUEST_WAITING, &again);
		} else {
			blx__request_fail(request, BLX_ECONNECT,
				"the connection to %s was lost during this operation; check "
				"whether it took effect",
				blx__remote_address(remote));
		}
	}
	INVARIANT(remote->calls.count == 0); /* the next connection has other calls */
	blx__list_splice(&again, &remote->desk.waiting);
	blx__list_splice(&remote->desk.waiting, &again);
}

void blx__remote_stop_if_done(struct remote *remote)
{
	if (remote->closing && remote->conn == NULL && blx__secure_idle(&remote->secure) &&
		remote->search.conn == NULL) {
		if (remote->loop != NULL) {
			remote->loop->stop(remote->loop);
		} else {
			blx__uv_env_stop(remote->env);
		}
	}
}

/* Records why the current address failed. */
static void reason_add(struct remote *remote, const blx_error *reason)
{
	blx__reasons_add(&remote->why, reason, remote->failed, remote->addresses.count);
}

/* Explains the lost connection. The text of a refusal comes from the member and does not name
 * its address, so add it. */
static void explain(struct remote *remote, const struct blx__conn *conn, const blx_error *why)
{
	blx_error reason = *why;

	if (blx__conn_was_refused(conn)) {
		(void)blx__error_set(&reason, why->code, "connect %.120s: %.120s",
			blx__remote_address(remote), why->message);
	} else if (why->code == BLX_OK) {
		reason.code = BLX_ECONNECT;
	}
	if (remote->secure.tls != NULL && !blx__conn_found_nobody(conn) &&
		(reason.code == BLX_ECONNECT || reason.code == BLX_ETIMEOUT)) {
		remote->may_be_crowded = true;
	}
	/* The credentials have worked, and another address may work again: a new member has only
	 * taken this one. So a retry is worthwhile. */
	if (blx__conn_found_stranger(conn) && remote->was_open && remote->addresses.count > 1) {
		reason.code = BLX_ECONNECT;
	}
	reason_add(remote, &reason);
}

/* All addresses have failed. Returns the pause before the next attempt. A member drops handshakes
 * without a word if too many come at once, and a busy one answers late, so opening then goes on.
 * The pause is partly random, or the same clients would meet again. */
static uint64_t round_end(struct remote *remote)
{
	uint32_t backoff_ms = blx__backoff_next(&remote->backoff_ms, REDIAL_MAX_MS);
	bool is_patient = remote->may_be_crowded && blx__mono_ns(remote->env) < remote->patient_ns;
	bool is_spread = is_patient || (remote->may_be_crowded && backoff_ms < REDIAL_MAX_MS);

	if (remote->why.code == BLX_ECONNECT) {
		blx_error before = remote->why;

		(void)blx__error_set(&remote->why, before.code, "%.230s; is the member running?",
			before.message);
	}
	if (!is_patient) {
		blx__opening_end(&remote->opening, &remote->why);
	}
	remote->failed = 0;
	remote->may_be_crowded = false;
	return backoff_ms + (is_spread ? blx__random_u64(remote->env) % (2 * backoff_ms) : 0);
}

/* Goes on with the next address: at once, or after a pause if all have failed. */
static void go_on(struct remote *remote)
{
	uint64_t pause_ms = 0;

	blx__remote_search_choose(remote);
	blx__remote_probe_stop(remote);
	if (++remote->failed >= remote->addresses.count) {
		pause_ms = round_end(remote);
	}
	(void)blx__timer_start_ms(remote->env, &remote->redial, pause_ms);
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct remote *remote = data;

	PRE(remote->conn == conn);

	remote->conn = NULL;
	remote->open = false;
	if (remote->closing) {
		blx__remote_stop_if_done(remote);
		return;
	}
	if (!remote->is_foreign) {
		explain(remote, conn, why);
	}
	sent_take_back(remote);
	go_on(remote);
}

static const struct blx__conn_cbs conn_cbs = {
	.on_open = on_open,
	.on_frame = on_frame,
	.on_close = on_close,
};

int blx__remote_connect(struct remote *remote, const char *address, const struct blx__conn_cbs *cbs,
	struct blx__conn **ret_conn, blx_error *error)
{
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_CLIENT,
		.format = blx__format()};
	struct blx__dial dial = {.address = address, .hello = &hello};

	if (remote->secure.tls != NULL) {
		dial.channel = &remote->secure.channel;
		memcpy(hello.name, remote->secure.client.name, sizeof hello.name);
	}
	return blx__conn_connect(remote->env, &dial, cbs, remote, ret_conn, error);
}

/* Returns a write that the former cluster may have applied. NULL: there is none. */
static struct blx__request *find_sent_write(struct remote *remote)
{
	struct blx__list *link;

	blx__list_foreach (link, &remote->desk.waiting) {
		if (blx__request_is_write(request_of(link)) && request_of(link)->maybe_applied) {
			return request_of(link);
		}
	}
	return NULL;
}

/* Changes over to the cluster of these credentials. Returns false if that must be tried again. */
static bool move(struct remote *remote, const char *credentials)
{
	struct blx__addresses addresses;
	struct blx__request *request;

	PRE(remote->conn == NULL);

	if (!blx__secure_idle(&remote->secure) ||
		blx__secure_change(&remote->secure, credentials, &remote->why) != 0 ||
		blx__addresses_init(&addresses, NULL, &remote->why) != 0) {
		return false;
	}
	if (blx__addresses_know(&addresses, &remote->secure.client.hosts) != 0 ||
		addresses.count == 0) {
		blx__addresses_finish(&addresses);
		return false;
	}
	blx__addresses_finish(&remote->addresses);
	remote->addresses = addresses;
	memcpy(remote->cluster_id, remote->secure.client.cluster_id, sizeof remote->cluster_id);
	remote->is_foreign = false;
	remote->failed = 0;
	atomic_fetch_add(&remote->client.moves, 1);
	while ((request = find_sent_write(remote)) != NULL) {
		blx__request_fail(request, BLX_ECLUSTER,
			"another cluster was promoted during this write; check there whether it "
			"took "
			"effect");
	}
	/* If it has changed again, its post closes the next connection. */
	(void)atomic_compare_exchange_strong(&remote->move_to, &credentials, NULL);
	return true;
}

void blx__remote_dial(struct blx__timer *timer)
{
	struct remote *remote = timer->data;
	const char *move_to = atomic_load(&remote->move_to);
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (remote->closing) {
		return;
	}
	if (remote->conn != NULL) {
		blx__remote_send_waiting(remote);
		return;
	}
	if (move_to != NULL && !move(remote, move_to)) {
		(void)blx__timer_start_ms(remote->env, &remote->redial, BLX__REMOTE_REDIAL_MIN_MS);
		return;
	}
	rv = blx__remote_connect(
		remote, blx__remote_address(remote), &conn_cbs, &remote->conn, &why);
	if (rv != 0) {
		if (!remote->is_foreign) {
			reason_add(remote, &why);
		}
		go_on(remote);
	}
}
