/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether an answer ends the request of a remote handle, or another attempt follows. */
#include "client/handle/remote_impl.h"
#include "core/base/time.h"
#include "store/request/op.h"

/* The pause before a request is sent again to a member that is stopping. */
#define RESEND_MS 20

/* Between two changes of the connection that may not help. */
#define STAY_NS (10 * BLX__NS_PER_S)

static bool has_stayed(const struct remote *remote)
{
	return remote->left_ns == 0 || blx__mono_ns(remote->env) - remote->left_ns >= STAY_NS;
}

void blx__remote_leave(struct remote *remote)
{
	remote->hops = has_stayed(remote) ? 1 : remote->hops + 1;
	remote->left_ns = blx__mono_ns(remote->env);
	blx__remote_search_on_leave(remote);
	blx__remote_drop(remote);
}

/* Probes cover only the system group, so a watch reports that the replica of another group gets no
 * changes. That may be so at every member, and the calls to other groups must have time to end. */
static bool may_watch_elsewhere(const struct remote *remote, const struct blx__request *request)
{
	return request->group != BLX__SYSTEM_GROUP && !remote->probe.has_failed &&
	       has_stayed(remote) && blx__remote_may_move(remote);
}

/* A call does not wait for the probes, but tries each member once. After a failed probe the search
 * knows better, so the handle does not go round while no member has a quorum. */
static bool may_ask_elsewhere(const struct remote *remote)
{
	if (remote->secure.tls == NULL) {
		return false;
	}
	return remote->probe.has_failed
		       ? remote->search.passed > 0
		       : has_stayed(remote) || remote->hops + 1 < remote->addresses.count;
}

/* Returns whether the refusal concerns only the member that was asked, and lasts. */
static bool is_for_another(
	const struct remote *remote, const struct blx__request *request, int code)
{
	bool is_watch = request->op == BLX__OP_WATCH;

	switch (code) {
	case BLX_EREMOVED:
		return true;
	case BLX_EUNAVAILABLE:
		return !blx__request_is_of_a_member(request);
	case BLX_EBUSY:
		return is_watch && may_watch_elsewhere(remote, request);
	case BLX_ENOQUORUM:
		return is_watch ? may_watch_elsewhere(remote, request) : may_ask_elsewhere(remote);
	default:
		return false;
	}
}

/* Each member gets the request once; the caller gets the refusal of the last one. */
static bool may_pass_on(const struct remote *remote, const struct blx__request *request, int code)
{
	return is_for_another(remote, request, code) && blx__remote_may_repeat(request) &&
	       request->passed_on + 1 < remote->addresses.count;
}

/* A function is never called again without its caller, and a key is that of one member. */
static bool may_resend(const struct blx__request *request)
{
	return request->op != BLX__OP_CALL && request->op != BLX__OP_ROTATE &&
	       blx__remote_may_repeat(request);
}

/* The member closes the connection soon, and may still answer other requests until then. If there
 * is no memory for the timer, the next connection takes the request. */
static void resend(struct remote *remote, struct blx__request *request)
{
	if (blx__remote_answer_seen(remote, request)) {
		return;
	}
	blx__remote_forget(&remote->holder, request);
	blx__request_move(request, BLX__REQUEST_WAITING, &remote->desk.waiting);
	(void)blx__timer_start_ms(remote->env, &remote->redial, RESEND_MS);
}

/* A new session bears the cluster's time, as the last hello gave it. If the session that replaces
 * a refused one is refused too, that time may be wrong, and only another hello corrects it. */
static void check_time(struct remote *remote, int write_code)
{
	bool is_again = remote->was_session_refused && write_code == BLX_ESESSION;

	remote->was_session_refused = write_code == BLX_ESESSION;
	if (is_again && remote->open && has_stayed(remote) && blx__remote_may_move(remote)) {
		blx__remote_leave(remote);
	}
}

void blx__remote_on_reply(
	struct remote *remote, struct blx__request *request, const struct blx__response *response)
{
	bool is_of_stop = blx__response_is_of_stop(response);
	struct blx__response told = *response;

	if (response->outcome == BLX_OUTCOME_NOT_APPLIED &&
		(is_of_stop || may_pass_on(remote, request, response->code))) {
		request->maybe_applied = request->sent_before; /* this copy did nothing */
	}
	if (is_of_stop && may_resend(request)) {
		resend(remote, request);
	} else if (may_pass_on(remote, request, response->code)) {
		request->passed_on++;
		blx__remote_leave(remote);
	} else {
		bool is_write = request->op == BLX__OP_WRITE;

		told.code = is_of_stop ? BLX_ECONNECT : response->code;
		told.outcome = blx__response_outcome(response, request->sent_before);
		blx__request_finish(request, &told);
		if (is_write) {
			check_time(remote, told.code);
		}
	}
}
