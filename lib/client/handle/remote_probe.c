/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/remote_probe.h"

#include "client/handle/remote_impl.h"
#include "core/base/assert.h"
#include "core/base/time.h"

/* The time that a member has for a probe. Its refusal arrives before the next tick. */
#define TIMEOUT_MS (BLX__REMOTE_PROBE_INTERVAL_MS * 9 / 10)

/* The probes of all clients of a member share a read index of this age. */
#define MAX_AGE_MS 500

bool blx__remote_probe_send(struct remote *remote, struct blx__conn *conn, uint64_t call)
{
	static const struct blx__call_head head = {.op = BLX__OP_BARRIER, .timeout_ms = TIMEOUT_MS};
	static const struct blx__fresh fresh = {
		.mode = BLX__FRESH_MAX_AGE, .max_age_ms = MAX_AGE_MS};
	struct blx__buf *bytes = &remote->scratch;

	blx__buf_reset(bytes);
	blx__call_head_put(bytes, &head);
	blx__fresh_put(bytes, &fresh);
	return blx__buf_ok(bytes) &&
	       blx__conn_send2(conn, BLX__KIND_CALL, call, bytes->data, bytes->len, NULL, 0) == 0;
}

static void probe_fail(struct remote *remote)
{
	remote->probe.has_failed = true;
	blx__remote_search_on_failure(remote);
}

/* Other refusals, such as that of a client with too many calls, say nothing against the member. */
static bool is_failure(int code)
{
	return code == BLX_ETIMEOUT || code == BLX_ENOQUORUM || code == BLX_EUNAVAILABLE ||
	       code == BLX_EREMOVED;
}

void blx__remote_probe_on_reply(struct remote *remote, const struct blx__frame *frame)
{
	struct blx__response response;

	PRE(frame->id == remote->probe.call);

	remote->probe.call = 0;
	if (blx__response_get(frame->payload, frame->len, &response) != 0) {
		blx__conn_close(remote->conn);
	} else if (is_failure(response.code)) {
		probe_fail(remote);
	} else {
		remote->probe.has_failed = false;
	}
}

static bool probe_is_unheard(const struct remote *remote)
{
	uint64_t heard_ns = blx__conn_heard_ns(remote->conn);
	uint64_t since_ns = heard_ns > remote->probe.sent_ns ? heard_ns : remote->probe.sent_ns;

	return blx__mono_ns(remote->env) - since_ns >= TIMEOUT_MS * BLX__NS_PER_MS;
}

static bool probe_is_needed(const struct remote *remote)
{
	const struct blx__remote_probe *probe = &remote->probe;

	return remote->call_id != probe->last_call || !blx__list_empty(&remote->desk.forwarded) ||
	       probe->call != 0 || probe->has_failed;
}

static void probe_on_tick(struct blx__timer *timer)
{
	struct remote *remote = timer->data;
	struct blx__remote_probe *probe = &remote->probe;
	bool is_needed = probe_is_needed(remote);

	probe->is_running = false;
	if (!remote->open) {
		return;
	}
	if (is_needed && probe->call == 0 &&
		blx__remote_probe_send(remote, remote->conn, remote->call_id + 1)) {
		probe->call = ++remote->call_id;
		probe->sent_ns = blx__mono_ns(remote->env);
	} else if (is_needed && probe_is_unheard(remote)) {
		probe_fail(remote);
	}
	probe->last_call = remote->call_id;
	if (remote->open && (blx__remote_search_tick(remote) || is_needed)) {
		blx__remote_probe_start(remote);
	}
}

void blx__remote_probe_init(struct remote *remote)
{
	blx__timer_init(&remote->probe.timer, probe_on_tick, remote);
}

/* Without memory for the timer, the next request starts it. */
void blx__remote_probe_start(struct remote *remote)
{
	struct blx__remote_probe *probe = &remote->probe;

	if (!probe->is_running && remote->addresses.count > 1 && !remote->closing) {
		probe->is_running = blx__timer_start_ms(remote->env, &probe->timer,
					    BLX__REMOTE_PROBE_INTERVAL_MS) == 0;
	}
}

void blx__remote_probe_stop(struct remote *remote)
{
	struct blx__remote_probe *probe = &remote->probe;

	blx__timer_stop(remote->env, &probe->timer);
	probe->is_running = false;
	probe->call = 0;
	probe->has_failed = false;
	blx__remote_search_stop(remote);
}
