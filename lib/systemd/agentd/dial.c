/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/agentd/dial.h"

#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/log.h"
#include "systemd/agentd/message.h"

#include <stdio.h>

#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 5000

static void on_open(struct blx__conn *conn, const struct blx__hello *peer, void *data)
{
	struct blx__agentd_dial *dial = data;

	(void)conn;
	dial->has_gates = (peer->features & BLX__AGENTD_GATES) != 0;
	dial->has_inputs = (peer->features & BLX__AGENTD_INPUTS) != 0;
	dial->has_files = (peer->features & BLX__AGENTD_FILES) != 0;
	dial->has_rules = (peer->features & BLX__AGENTD_RULES) != 0;
	dial->has_lists = (peer->features & BLX__AGENTD_LISTS) != 0;
	dial->has_audits = (peer->features & BLX__AGENTD_AUDITS) != 0;
	dial->has_limits = (peer->features & BLX__AGENTD_LIMITS) != 0;
	dial->has_parts = (peer->features & BLX__AGENTD_PARTS) != 0;
	dial->has_fence_agents = (peer->features & BLX__AGENTD_FENCE_AGENTS) != 0;
	dial->has_long_commands = (peer->features & BLX__AGENTD_LONG_COMMANDS) != 0;
	dial->has_binds = (peer->features & BLX__AGENTD_BINDS) != 0;
	dial->has_copies = (peer->features & BLX__AGENTD_COPIES) != 0;
	dial->has_stops = (peer->features & BLX__AGENTD_STOPS) != 0;
	dial->has_privileges = (peer->features & BLX__AGENTD_PRIVILEGES) != 0;
	dial->has_disks = (peer->features & BLX__AGENTD_DISKS) != 0;
	dial->has_users = (peer->features & BLX__AGENTD_USERS) != 0;
	dial->has_holders = (peer->features & BLX__AGENTD_HOLDERS) != 0;
	if (!dial->has_gates) {
		blx__log(BLX__LOG_WARN, "agentd",
			"blixard-agentd is older than the member and cannot confirm gates, so "
			"first "
			"starts wait for this host: restart blixard-agentd");
	}
	dial->is_open = true;
	dial->retry_ms = RETRY_MIN_MS;
	dial->refused = (blx_error)BLX_ERROR_INIT;
	dial->cbs->on_open(dial->data);
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct blx__agentd_dial *dial = data;

	if (!dial->closing && dial->cbs->on_frame(frame, dial->data) != 0) {
		blx__log(BLX__LOG_ERROR, "agentd", "%s: malformed message of kind %u",
			dial->address, (unsigned)frame->kind);
		blx__conn_close(conn);
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct blx__agentd_dial *dial = data;
	bool was_refused = dial->refused.code != 0;
	bool was_open = dial->is_open;

	PRE(dial->conn == conn);
	dial->conn = NULL;
	dial->is_open = false;
	if (dial->closing) {
		dial->cbs->on_closed(dial->data);
		return;
	}
	if (was_open || dial->retry_ms == RETRY_MIN_MS) { /* the first failure in a row */
		blx__log(BLX__LOG_WARN, "agentd", "%s", why->message);
	}
	if (blx__conn_was_refused(conn) && why->code == BLX_EPERM) {
		dial->refused = *why;
	}
	(void)blx__timer_start_ms(
		dial->env, &dial->retry, blx__backoff_next(&dial->retry_ms, RETRY_MAX_MS));
	if (was_open || (dial->refused.code != 0 && !was_refused)) {
		dial->cbs->on_lost(why, dial->data);
	}
}

static const struct blx__conn_cbs conn_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_close = on_close};

static void on_retry(struct blx__timer *timer)
{
	static const struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_HOST,
		.format = BLX__AGENTD_VERSION,
		.features = BLX__AGENTD_AUDITS | BLX__AGENTD_GATES | BLX__AGENTD_LISTS |
			    BLX__AGENTD_LACKS | BLX__AGENTD_LIMITS | BLX__AGENTD_RULES |
			    BLX__AGENTD_COPIES | BLX__AGENTD_HANGS | BLX__AGENTD_STOPS |
			    BLX__AGENTD_USERS,
		.name = "member"};
	struct blx__agentd_dial *dial = timer->data;
	struct blx__dial to = {.address = dial->address, .hello = &hello};

	PRE(dial->conn == NULL);
	PRE(!dial->closing);

	if (blx__conn_connect(dial->env, &to, &conn_cbs, dial, &dial->conn, NULL) != 0) {
		(void)blx__timer_start_ms(dial->env, &dial->retry, RETRY_MAX_MS);
	}
}

int blx__agentd_dial_begin(struct blx__agentd_dial *dial, struct blx__env *env, const char *socket,
	const struct blx__agentd_dial_cbs *cbs, void *data, blx_error *error)
{
	*dial = (struct blx__agentd_dial){.env = env,
		.cbs = cbs,
		.data = data,
		.refused = BLX_ERROR_INIT,
		.retry_ms = RETRY_MIN_MS};
	if ((size_t)snprintf(dial->address, sizeof dial->address, "unix:%s", socket) >=
		sizeof dial->address) {
		return blx__error_set(
			error, BLX_EINVAL, "connect to %.200s: the path is too long", socket);
	}
	blx__timer_init(&dial->retry, on_retry, dial);
	(void)blx__timer_start_ms(env, &dial->retry, 0);
	return 0;
}

void blx__agentd_dial_send(
	struct blx__agentd_dial *dial, uint16_t kind, uint64_t id, const struct blx__buf *payload)
{
	struct blx__frame frame = {
		.kind = kind, .id = id, .payload = payload->data, .len = payload->len};

	if (dial->is_open && (!blx__buf_ok(payload) || blx__conn_send(dial->conn, &frame) != 0)) {
		blx__conn_close(dial->conn);
	}
}

void blx__agentd_dial_close(struct blx__agentd_dial *dial)
{
	PRE(!dial->closing);

	dial->closing = true;
	blx__timer_stop(dial->env, &dial->retry);
	if (dial->conn != NULL) {
		blx__conn_close(dial->conn);
	} else {
		dial->cbs->on_closed(dial->data);
	}
}
