/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/link.h"

#include "cluster/group/group.h"
#include "cluster/group/membership/pairs.h"
#include "core/base/format.h"
#include "core/os/address.h"

#include <stdio.h>

/* The other member answers within this time, if only with an error. */
#define CALL_MS 30000

/* After this much silence it gets pings, and after the second time it counts as lost. */
#define PING_NS BLX__NS_PER_S
#define LOST_NS (4 * BLX__NS_PER_S)

/* A member that answers pings, but not its call, is given up after this time. The answer may be
 * large, and the link slow. */
#define OVERDUE_NS (4 * BLX__NS_PER_MS * CALL_MS)

#define LOCAL      "unix:"
#define FAR        "tls://"

#define NO_PAIR    "its key is not that of a paired cluster"

void blx__link_init(struct blx__link *link, struct blx__group *system, blx__link_cb cb)
{
	*link = (struct blx__link){.env = blx__group_env(system), .system = system, .cb = cb};
}

void blx__link_finish(struct blx__link *link)
{
	blx__buf_finish(&link->body);
}

static bool begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

static int refuse_unpaired(const char *what, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL,
		"this cluster is not paired with %.100s; follow a token of \"blixard region "
		"token\"",
		what);
}

static bool is_address(const char *text, size_t len)
{
	char host[BLX__JOIN_ADDRESS_SIZE];
	struct blx__address address;

	if (!begins(text, FAR)) {
		return len > strlen(LOCAL) && begins(text, LOCAL);
	}
	len -= strlen(FAR);
	(void)snprintf(host, sizeof host, "%.*s", (int)len, text + strlen(FAR));
	return len < sizeof host && blx__address_parse(host, &address, NULL) == 0 &&
	       !address.is_unix;
}

int blx__link_check(struct blx__group *system, const char *addresses, blx_error *error)
{
	uint8_t id[BLX__CLUSTER_ID_LEN];
	const char *at = addresses;
	struct blx__pair pair;

	if (blx__pair_source_parse(addresses, id)) {
		return blx__pairs_find(system, id, &pair) != 0 ? 0
							       : refuse_unpaired(addresses, error);
	}
	do {
		size_t len = strcspn(at, ",");

		if (!is_address(at, len)) {
			return blx__error_set(error, BLX_EINVAL,
				"\"%.120s\" is neither a token, nor cluster:ID, nor a list of "
				"tls://HOST:PORT or unix:PATH",
				addresses);
		}
		if (begins(at, FAR) && !blx__pairs_at(system, 0, &pair)) {
			return refuse_unpaired("any other", error);
		}
		at += len;
	} while (*at++ != '\0');
	return 0;
}

static bool is_trusted(const struct blx__far_end *far_end, void *data)
{
	const struct blx__link *link = data;
	uint8_t id[BLX__CLUSTER_ID_LEN];
	struct blx__pair pair;

	if (!blx__pair_source_parse(link->list, id)) {
		return blx__pairs_find_key(link->system, &far_end->pin, &pair);
	}
	return blx__pairs_find(link->system, id, &pair) != 0 && blx__pair_has(&pair, &far_end->pin);
}

/* The handshake also accepts what the CA of this cluster has signed, and a pairing may end later.
 */
static bool is_still_trusted(struct blx__link *link)
{
	struct blx__far_end far_end;

	if (!begins(link->address, FAR)) {
		return true;
	}
	blx__conn_far_end(link->conn, &far_end);
	return far_end.kind == BLX__FAR_KEY && is_trusted(&far_end, link);
}

void blx__link_hang_up(struct blx__link *link, bool go_on)
{
	link->call = 0;
	link->is_open = false;
	if (link->conn != NULL && !link->is_closing) {
		link->is_closing = true;
		blx__conn_close(link->conn);
	}
	if (go_on) {
		const char *comma = strchr(link->list + link->at, ',');

		link->at = comma != NULL ? (size_t)(comma + 1 - link->list) : 0;
		link->turn++;
	}
}

/* A connection that was open is tried again first, because its member may have pinned an image. */
static void fail(struct blx__link *link, int code, const char *why)
{
	struct blx__response response = {.code = code};
	char message[BLX_ERROR_MESSAGE_SIZE];
	bool had_call = link->call != 0;

	(void)snprintf(message, sizeof message, "%.100s: %.150s", link->address, why);
	response.message = message;
	response.message_len = strlen(message);
	blx__link_hang_up(link, !link->is_open);
	if (had_call) {
		link->cb(link, &response);
	}
}

static int send_call(struct blx__link *link)
{
	return blx__conn_send2(
		link->conn, BLX__KIND_CALL, link->calls, link->body.data, link->body.len, NULL, 0);
}

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct blx__link *link = data;
	int rv;

	(void)conn;
	if (!is_still_trusted(link)) {
		fail(link, BLX_EPERM, NO_PAIR);
		return;
	}
	link->is_open = true;
	link->format = hello->format;
	rv = link->call != 0 ? send_call(link) : 0;
	if (rv != 0) {
		fail(link, rv, blx_strerror(rv));
	}
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct blx__link *link = data;
	struct blx__response response;

	(void)conn;
	if (frame->kind != BLX__KIND_REPLY || link->call == 0 || frame->id < link->call ||
		frame->id > link->calls) {
		return;
	}
	if (blx__response_get(frame->payload, frame->len, &response) != 0) {
		fail(link, BLX_EPROTO, "malformed answer");
		return;
	}
	if (!is_still_trusted(link)) {
		fail(link, BLX_EPERM, NO_PAIR);
		return;
	}
	if (frame->id != link->call) {
		fail(link, response.code != 0 ? response.code : BLX_EPROTO,
			response.code != 0 ? blx_strerror(response.code)
					   : "an answer is out of order");
		return;
	}
	link->sent_ns = link->began_ns[link->call % BLX__LINK_CALLS_MAX];
	link->call = link->call < link->calls ? link->call + 1 : 0;
	link->cb(link, &response);
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct blx__link *link = data;
	bool was_closing = link->is_closing;

	PRE(link->conn == conn);

	link->conn = NULL;
	link->is_closing = false;
	if (!was_closing) {
		fail(link, why->code != 0 ? why->code : BLX_ECONNECT,
			why->code != 0 ? why->message : "the member has closed the connection");
	}
}

static int choose_address(struct blx__link *link, const char *addresses, blx_error *error)
{
	uint8_t id[BLX__CLUSTER_ID_LEN];
	struct blx__pair pair;
	const char *current;

	if (strcmp(addresses, link->list) != 0) {
		(void)snprintf(link->list, sizeof link->list, "%s", addresses);
		link->at = 0;
	}
	current = link->list + link->at;
	if (!blx__pair_source_parse(addresses, id)) {
		(void)snprintf(link->address, sizeof link->address, "%.*s",
			(int)strcspn(current, ","), current);
	} else if (blx__pairs_find(link->system, id, &pair) != 0) {
		(void)snprintf(link->address, sizeof link->address, FAR "%s",
			pair.hosts[link->turn % pair.count].address);
	} else {
		return refuse_unpaired(addresses, error);
	}
	return 0;
}

static int dial(struct blx__link *link, const char *addresses, blx_error *error)
{
	static const struct blx__conn_cbs cbs = {
		.on_open = on_open, .on_frame = on_frame, .on_close = on_close};
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_CLIENT,
		.format = blx__format()};
	struct blx__dial how = {.address = link->address, .hello = &hello};
	struct blx__channel channel = {
		.protocol = BLX__PROTOCOL_CLIENT, .is_trusted = is_trusted, .data = link};
	int rv = choose_address(link, addresses, error);

	if (rv != 0) {
		return rv;
	}
	if (begins(link->address, FAR)) {
		how.address += strlen(FAR);
		how.channel = &channel;
	}
	return blx__conn_connect(link->env, &how, &cbs, link, &link->conn, error);
}

int blx__link_call(struct blx__link *link, const char *addresses, uint8_t op,
	const struct blx__buf *body, blx_error *error)
{
	int rv;

	PRE(blx__link_is_free(link) || blx__link_may_pipeline(link));

	blx__buf_reset(&link->body);
	blx__call_head_put(&link->body, &(struct blx__call_head){.op = op, .timeout_ms = CALL_MS});
	blx__buf_append(&link->body, body->data, body->len);
	if (!blx__buf_ok(&link->body) || !blx__buf_ok(body)) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	link->calls++;
	link->call = link->call != 0 ? link->call : link->calls;
	link->began_ns[link->calls % BLX__LINK_CALLS_MAX] = blx__mono_ns(link->env);
	if (link->conn == NULL) {
		rv = dial(link, addresses, error);
	} else {
		rv = link->is_open ? send_call(link) : 0;
		rv = rv != 0 ? blx__error_set(error, rv, "send: %s", blx_strerror(rv)) : 0;
	}
	if (rv != 0) {
		blx__link_hang_up(link, true);
	}
	return rv;
}

void blx__link_tick(struct blx__link *link)
{
	uint64_t now = blx__mono_ns(link->env);
	uint64_t sent_ns = link->began_ns[link->call % BLX__LINK_CALLS_MAX];
	uint64_t heard_ns;

	if (link->call == 0 || !link->is_open) {
		return;
	}
	heard_ns = blx__conn_heard_ns(link->conn);
	heard_ns = heard_ns > sent_ns ? heard_ns : sent_ns;
	if (now - heard_ns > LOST_NS || now - sent_ns > OVERDUE_NS) {
		fail(link, BLX_ETIMEOUT, "the member does not answer");
	} else if (now - heard_ns > PING_NS) {
		blx__conn_ping(link->conn);
	}
}
