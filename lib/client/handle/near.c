/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/near.h"

#include "client/handle/remote_impl.h"
#include "core/base/backoff.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/cluster/zone.h"
#include "store/request/currency.h"

#include <stdio.h>
#include <string.h>

/* The pause between two steps of a probe, and the longest one after failed probes. */
#define STEP_MS      1000
#define PAUSE_MAX_MS 4000

/* A member that has just installed a snapshot lacks the changes before it. The handle's watches
 * pass that revision between two answers. */
#define GOOD_MIN 2

/* How much older than the last message of its leader a replica may be. */
#define LAG_MAX_MS 1000

/* ---- the order of the addresses ------------------------------------------------- */

static const char *text_at(const struct remote *remote, size_t at)
{
	return (const char *)remote->addresses.texts.data + at;
}

static size_t behind(const struct remote *remote, size_t at)
{
	return at + strlen(text_at(remote, at)) + 1;
}

static enum blx__distance distance_at(const struct remote *remote, size_t at)
{
	const struct blx__near *near = remote->near;
	unsigned i;

	for (i = 0; i < near->hosts.count; i++) {
		if (strcmp(near->hosts.list[i].address, text_at(remote, at)) == 0) {
			return blx__zone_distance(near->zone, near->hosts.zones[i]);
		}
	}
	return BLX__FAR;
}

/* Orders by distance, and then by position. */
static uint64_t order_at(const struct remote *remote, size_t at)
{
	return (uint64_t)distance_at(remote, at) << 32 | at;
}

/* Returns the position of the first address with at least this order that is nearer than the limit.
 * SIZE_MAX: none. */
static size_t first_from(const struct remote *remote, uint64_t order, unsigned limit)
{
	uint64_t best = (uint64_t)limit << 32;
	size_t found = SIZE_MAX;
	size_t at;

	for (at = 0; at < remote->addresses.texts.len; at = behind(remote, at)) {
		uint64_t own = order_at(remote, at);

		if (own >= order && own < best) {
			best = own;
			found = at;
		}
	}
	return found;
}

/* After the last comes the first. at may be SIZE_MAX. */
static size_t next_after(const struct remote *remote, size_t at, unsigned limit)
{
	size_t next = at != SIZE_MAX ? first_from(remote, order_at(remote, at) + 1, limit) : at;

	return next != SIZE_MAX ? next : first_from(remote, 0, limit);
}

/* Returns the position of the last probe's address. SIZE_MAX: it is not there. */
static size_t probed_at(const struct remote *remote)
{
	size_t at;

	for (at = 0; at < remote->addresses.texts.len; at = behind(remote, at)) {
		if (strcmp(text_at(remote, at), remote->near->address) == 0) {
			return at;
		}
	}
	return SIZE_MAX;
}

void blx__near_next(struct remote *remote)
{
	struct blx__near *near = remote->near;
	size_t goal;

	if (near == NULL) {
		blx__addresses_next(&remote->addresses);
		return;
	}
	goal = near->is_moving ? probed_at(remote) : SIZE_MAX;
	near->is_moving = false;
	remote->addresses.at =
		goal != SIZE_MAX ? goal : next_after(remote, remote->addresses.at, BLX__FAR + 1);
}

/* Addresses that the caller gave come first. Among equally near ones the search starts at the
 * current address, which spreads the clients. */
static void choose_first(struct remote *remote)
{
	struct blx__addresses *addresses = &remote->addresses;
	size_t end = addresses->given_len != 0 ? addresses->given_len : addresses->texts.len;
	size_t best = addresses->at;
	unsigned i;

	for (i = 0; i < addresses->count; i++) {
		blx__addresses_next(addresses);
		if (addresses->at < end &&
			distance_at(remote, addresses->at) < distance_at(remote, best)) {
			best = addresses->at;
		}
	}
	addresses->at = best;
}

/* ---- probes --------------------------------------------------------------------- */

static void step_in(struct remote *remote, uint32_t ms)
{
	/* Without memory for the timer, the next list of members starts it. */
	remote->near->is_looking = blx__timer_start_ms(remote->env, &remote->near->timer, ms) == 0;
}

static void ask(struct remote *remote)
{
	struct blx__call_head head = {.op = BLX__OP_STATUS, .timeout_ms = STEP_MS};
	struct blx__near *near = remote->near;
	struct blx__buf *bytes = &remote->scratch;

	blx__buf_reset(bytes);
	blx__call_head_put(bytes, &head);
	near->is_asking = true;
	if (blx__buf_ok(bytes)) { /* otherwise the next step finds no answer */
		(void)blx__conn_send2(
			near->probe, BLX__KIND_CALL, 1, bytes->data, bytes->len, NULL, 0);
	}
	step_in(remote, STEP_MS);
}

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct remote *remote = data;

	if (memcmp(remote->cluster_id, hello->cluster_id, sizeof remote->cluster_id) != 0) {
		blx__conn_close(conn);
	} else {
		ask(remote);
	}
}

static bool is_current(const struct blx__response *response)
{
	json_t *status = blx__json_loadb((const char *)response->body, response->body_len, 0);
	struct blx__currency currency = blx__currency_decode(status);
	bool is = json_is_string(json_object_get(status, "leader")) &&
		  !blx__currency_is_outdated(currency) &&
		  blx__currency_lag_ms(currency) <= LAG_MAX_MS;

	json_decref(status);
	return is;
}

static bool is_nearer(const struct remote *remote)
{
	size_t at = probed_at(remote);

	return at != SIZE_MAX &&
	       distance_at(remote, at) < distance_at(remote, remote->addresses.at);
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct remote *remote = data;
	struct blx__near *near = remote->near;
	struct blx__response response;

	if (frame->kind != BLX__KIND_REPLY || !near->is_asking) {
		return;
	}
	near->is_asking = false;
	if (blx__response_get(frame->payload, frame->len, &response) != 0 || response.code != 0 ||
		!is_current(&response) || !remote->open || !is_nearer(remote)) {
		blx__conn_close(conn);
	} else if (++near->good >= GOOD_MIN && blx__remote_may_move(remote)) {
		near->is_moving = true;
		blx__conn_close(conn);
		blx__remote_drop(remote);
	}
}

static void pause_longer(struct remote *remote)
{
	step_in(remote, blx__backoff_next(&remote->near->pause_ms, PAUSE_MAX_MS));
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct remote *remote = data;

	(void)conn;
	(void)why;
	remote->near->probe = NULL;
	if (remote->closing) {
		blx__remote_stop_if_done(remote);
	} else {
		pause_longer(remote);
	}
}

static const struct blx__conn_cbs probe_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_close = on_close};

static void probe_begin(struct remote *remote)
{
	struct blx__near *near = remote->near;
	size_t at =
		next_after(remote, probed_at(remote), distance_at(remote, remote->addresses.at));
	blx_error why = BLX_ERROR_INIT;

	if (at == SIZE_MAX) {
		return;
	}
	(void)snprintf(near->address, sizeof near->address, "%s", text_at(remote, at));
	near->good = 0;
	near->is_asking = false;
	if (blx__remote_connect(remote, near->address, &probe_cbs, &near->probe, &why) != 0) {
		pause_longer(remote);
	}
}

static void on_time(struct blx__timer *timer)
{
	struct remote *remote = timer->data;
	struct blx__near *near = remote->near;

	near->is_looking = false;
	if (near->probe == NULL) {
		if (remote->open) {
			probe_begin(remote);
		}
	} else if (near->is_asking) {
		blx__conn_close(near->probe);
	} else {
		ask(remote);
	}
}

/* ---- the handle ----------------------------------------------------------------- */

void blx__near_look(struct remote *remote)
{
	struct blx__near *near = remote->near;

	if (near != NULL && !near->is_looking && near->probe == NULL && !remote->closing) {
		near->pause_ms = STEP_MS;
		step_in(remote, STEP_MS);
	}
}

void blx__near_learn(struct remote *remote, const json_t *members)
{
	if (remote->near != NULL) {
		blx__hosts_read(members, &remote->near->hosts);
		blx__near_look(remote);
	}
}

int blx__near_begin(struct remote *remote, const char *zone, blx_error *error)
{
	int rv = blx__zone_check(zone, strlen(zone), error);
	struct blx__near *near;

	if (rv != 0 || remote->secure.tls == NULL) {
		return rv;
	}
	near = blx__calloc(1, sizeof *near);
	if (near == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", remote->address);
	}
	(void)snprintf(near->zone, sizeof near->zone, "%s", zone);
	near->hosts = remote->secure.client.hosts;
	blx__timer_init(&near->timer, on_time, remote);
	remote->near = near;
	remote->secure.wants_members = true;
	choose_first(remote);
	return 0;
}

void blx__near_stop(struct remote *remote)
{
	if (remote->near == NULL) {
		return;
	}
	blx__timer_stop(remote->env, &remote->near->timer);
	if (remote->near->probe != NULL) {
		blx__conn_close(remote->near->probe);
	}
}

bool blx__near_idle(const struct remote *remote)
{
	return remote->near == NULL || remote->near->probe == NULL;
}
