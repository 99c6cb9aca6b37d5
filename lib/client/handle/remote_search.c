/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/remote_search.h"

#include "client/handle/remote_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"

#include <string.h>

/* A candidate that has not answered its probe for this long has failed. */
#define ANSWER_NS (1500 * BLX__NS_PER_MS)

/* The handle's member must still fail this long after a candidate has passed. The members of a
 * cluster do not all learn of a new leader at the same moment. */
#define LEAD_NS (500 * BLX__NS_PER_MS)

/* Calls that end with their connection keep the handle at its member, unless that is silent for
 * this long. A lease of the default time to live then has 2.6 s left at least. */
#define SILENT_NS (4 * BLX__NS_PER_S)

/* After this many misses, which outlast an election, the search pauses between two. */
#define QUICK_MISSES 5
#define PAUSE_NS     (4 * BLX__NS_PER_S)

/* The probes that a nearer member must pass. One that has just installed a snapshot lacks the
 * changes before it, and the handle's watches pass that revision between two probes. */
#define PASSED_MIN 2

/* The probation grows by this factor whenever a return lasts less than RETURN_NS. */
#define PROBATION_FACTOR 4
#define PROBATION_MAX    256
#define RETURN_NS        (600 * BLX__NS_PER_S)

/* The call of each probe of a candidate. No request has it. */
#define PROBE_CALL UINT64_MAX

/* ---- candidates ----------------------------------------------------------------- */

static uint64_t hash_at(const struct remote *remote, size_t at)
{
	const char *address = blx__addresses_text(&remote->addresses, at);

	return blx__table_hash(address, strlen(address)) | 1;
}

/* Returns the position of the last candidate. SIZE_MAX: the addresses no longer have it. */
static size_t candidate_find(const struct remote *remote)
{
	const struct blx__addresses *addresses = &remote->addresses;

	for (size_t at = 0; at < addresses->texts.len; at = blx__addresses_after(addresses, at)) {
		if (hash_at(remote, at) == remote->search.candidate) {
			return at;
		}
	}
	return SIZE_MAX;
}

/* SIZE_MAX: no member would be better. */
static size_t candidate_next(const struct remote *remote)
{
	size_t own = remote->addresses.at;
	size_t at = candidate_find(remote);

	if (!remote->probe.has_failed) {
		return blx__near_next_nearer(remote, at);
	}
	at = blx__near_next(remote, at != SIZE_MAX || remote->near != NULL ? at : own);
	at = at != own ? at : blx__near_next(remote, at);
	return at != own ? at : SIZE_MAX;
}

static bool candidate_is_nearer(const struct remote *remote)
{
	size_t at = candidate_find(remote);

	return at != SIZE_MAX && blx__near_is_nearer(remote, at);
}

/* ---- renewals ------------------------------------------------------------------- */

/* A candidate gets a copy of each open renewal of a lease, which may not outlast the move. A
 * renewal is idempotent, and its holder counts from before the first copy. */
static void renewals_copy(struct remote *remote)
{
	const struct blx__list *sent = &remote->desk.forwarded;

	for (struct blx__list *link = sent->next; link != sent; link = link->next) {
		const struct blx__request *request =
			blx__container_of(link, struct blx__request, link);

		if (request->op == BLX__OP_LEASE_KEEP &&
			blx__remote_send_call(remote, remote->search.conn, request) != 0) {
			return;
		}
	}
}

/* Only a success counts. Each refusal is left to the handle's member. */
static void renewal_on_reply(struct remote *remote, const struct blx__frame *frame)
{
	struct blx__table_link *call = blx__table_find(&remote->calls, frame->id);
	struct blx__request *request =
		call != NULL ? blx__container_of(call, struct blx__request, call) : NULL;
	struct blx__response response;

	if (request != NULL && request->op == BLX__OP_LEASE_KEEP &&
		blx__response_get(frame->payload, frame->len, &response) == 0 &&
		response.code == 0) {
		blx__request_finish(request, &response);
	}
}

/* ---- the connection ------------------------------------------------------------- */

static void search_dial(struct remote *remote);

static void search_close(struct blx__remote_search *search)
{
	search->passed = 0;
	search->asked_ns = 0;
	if (search->conn != NULL) {
		blx__conn_close(search->conn);
	}
}

static void search_ask(struct remote *remote)
{
	if (remote->probe.has_failed) {
		renewals_copy(remote);
	}
	remote->search.asked_ns = blx__mono_ns(remote->env);
	if (!blx__remote_probe_send(remote, remote->search.conn, PROBE_CALL)) {
		search_close(&remote->search);
	}
}

static void search_on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct remote *remote = data;

	remote->search.was_reached = true;
	if (memcmp(remote->cluster_id, hello->cluster_id, sizeof remote->cluster_id) != 0) {
		blx__conn_close(conn);
	} else {
		search_ask(remote);
	}
}

static void search_on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct remote *remote = data;
	struct blx__remote_search *search = &remote->search;
	struct blx__response response;

	(void)conn;
	if (frame->kind == BLX__KIND_REPLY && frame->id != PROBE_CALL) {
		renewal_on_reply(remote, frame);
		return;
	}
	if (frame->kind != BLX__KIND_REPLY || search->asked_ns == 0) {
		return;
	}
	search->asked_ns = 0;
	if (blx__response_get(frame->payload, frame->len, &response) != 0 || response.code != 0) {
		search_close(search);
		return;
	}
	if (search->passed++ == 0) {
		search->passed_ns = blx__mono_ns(remote->env);
	}
	if (remote->open && search->passed >= PASSED_MIN + search->probation &&
		candidate_is_nearer(remote) && blx__remote_may_move(remote)) {
		search->returned_ns = blx__mono_ns(remote->env);
		blx__remote_drop(remote);
	}
}

/* An urgent search tries each member once without waiting for a tick. The pauses spare members that
 * run, so an address where nobody listens is passed over. Only a whole round of those is a miss. */
static void search_miss(struct remote *remote)
{
	struct blx__remote_search *search = &remote->search;
	bool is_urgent = remote->probe.has_failed;
	size_t others = remote->addresses.count - 1;

	search->tried++;
	if (is_urgent && !search->was_reached && ++search->absent < others) {
		search_dial(remote);
		return;
	}
	search->absent = 0;
	search->misses++;
	if (is_urgent && search->tried < others) {
		search_dial(remote);
	} else if (search->misses >= QUICK_MISSES) {
		search->next_ns = blx__mono_ns(remote->env) + PAUSE_NS;
	}
}

static void search_on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct remote *remote = data;

	PRE(remote->search.conn == conn);

	(void)why;
	remote->search.conn = NULL;
	search_close(&remote->search);
	if (remote->closing) {
		blx__remote_stop_if_done(remote);
	} else if (remote->open) {
		search_miss(remote);
	}
}

/* A dial that fails at once leaves the next candidate to the next tick. */
static void search_dial(struct remote *remote)
{
	static const struct blx__conn_cbs cbs = {.on_open = search_on_open,
		.on_frame = search_on_frame,
		.on_close = search_on_close};
	struct blx__remote_search *search = &remote->search;
	size_t at = candidate_next(remote);
	blx_error why = BLX_ERROR_INIT;

	PRE(search->conn == NULL);

	if (at != SIZE_MAX && blx__mono_ns(remote->env) >= search->next_ns) {
		search->candidate = hash_at(remote, at);
		search->was_reached = false;
		(void)blx__remote_connect(remote, blx__addresses_text(&remote->addresses, at), &cbs,
			&search->conn, &why);
	}
}

/* ---- the handle ----------------------------------------------------------------- */

static void search_begin(struct blx__remote_search *search, bool is_urgent)
{
	search->is_urgent = is_urgent;
	search->tried = 0;
	search->absent = 0;
	search->misses = 0;
	search->next_ns = 0;
}

bool blx__remote_search_tick(struct remote *remote)
{
	struct blx__remote_search *search = &remote->search;
	bool is_wanted = remote->probe.has_failed || candidate_is_nearer(remote);

	PRE(remote->open);

	search->is_urgent = remote->probe.has_failed;
	if (search->conn == NULL) {
		search_dial(remote);
	} else if (!is_wanted ||
		   (search->asked_ns != 0 &&
			   blx__mono_ns(remote->env) - search->asked_ns >= ANSWER_NS)) {
		search_close(search);
	} else if (search->asked_ns == 0 && search->passed > 0) {
		search_ask(remote);
	}
	return search->conn != NULL || candidate_next(remote) != SIZE_MAX;
}

void blx__remote_search_on_failure(struct remote *remote)
{
	struct blx__remote_search *search = &remote->search;
	uint64_t now_ns = blx__mono_ns(remote->env);

	PRE(remote->probe.has_failed);

	if (!remote->open) {
		return;
	}
	if (!search->is_urgent) {
		search_begin(search, true);
		search->passed_ns = now_ns; /* of a nearer candidate: one failure is not enough */
		if (search->conn == NULL) {
			search_dial(remote);
		}
	} else if (search->passed > 0 && now_ns - search->passed_ns >= LEAD_NS &&
		   (blx__remote_may_move(remote) ||
			   now_ns - blx__conn_heard_ns(remote->conn) >= SILENT_NS)) {
		blx__log(BLX__LOG_INFO, "client",
			"leaving %s, which does not answer or does not keep up with its cluster",
			blx__remote_address(remote));
		blx__remote_leave(remote);
	}
}

void blx__remote_search_on_leave(struct remote *remote)
{
	struct blx__remote_search *search = &remote->search;
	bool was_brief = search->returned_ns != 0 &&
			 blx__mono_ns(remote->env) - search->returned_ns < RETURN_NS;

	if (search->probation == 0 || (search->returned_ns != 0 && !was_brief)) {
		search->probation = PROBATION_FACTOR;
	} else if (was_brief && search->probation < PROBATION_MAX) {
		search->probation *= PROBATION_FACTOR;
	}
	search->returned_ns = 0;
}

void blx__remote_search_choose(struct remote *remote)
{
	size_t at = remote->search.passed > 0 ? candidate_find(remote) : SIZE_MAX;

	remote->addresses.at = at != SIZE_MAX ? at : blx__near_next(remote, remote->addresses.at);
}

void blx__remote_search_stop(struct remote *remote)
{
	search_close(&remote->search);
	search_begin(&remote->search, false);
	remote->search.candidate = 0;
}
