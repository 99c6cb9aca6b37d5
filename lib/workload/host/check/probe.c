/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A probe tries the published addresses first. A definition may rely on a check that passes only on
 * loopback, because the server binds only that, or answers the path only there. So the other
 * addresses of the host come next, and the result says where the probe has passed.
 */
#include "workload/host/check/probe.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/fd.h"
#include "core/os/spare_fds.h"
#include "workload/host/check/redirect.h"
#include "store/record/service/health_check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ARRIVALS_KEPT_MS 1000

/* ---- targets -------------------------------------------------------------------- */

static void probe_add_target(struct blx__probe *probe, const union blx__endpoint *target)
{
	for (unsigned i = 0; i < probe->targets_count; i++) {
		if (blx__endpoint_is_same(&probe->targets[i], target)) {
			return;
		}
	}
	INVARIANT(probe->targets_count < BLX__PROBE_TARGETS_MAX);
	probe->targets[probe->targets_count++] =
		blx__endpoint_with_port(*target, probe->request.port);
}

static void probe_add_address(struct blx__probe *probe, const char *address)
{
	union blx__endpoint target;

	if (blx__endpoint_parse(address, &target)) {
		probe_add_target(probe, &target);
	}
}

/* An address that this host does not have leads here through NAT or a proxy. The member's address
 * stands for it then, unless that is such an address too. */
static void host_find_arrivals(struct blx__probe_host *host, const char *address)
{
	struct blx__endpoints *arrivals = &host->arrivals;

	if (host->now_ms < host->arrivals_until_ms && strcmp(host->arrivals_of, address) == 0) {
		return;
	}
	*arrivals = blx__published_find(&host->published, address, host->now_ms);
	if (arrivals->count == 0 && host->member.any.sa_family != AF_UNSPEC &&
		blx__endpoint_is_local(&host->member)) {
		arrivals->list[arrivals->count++] = host->member;
	}
	(void)snprintf(host->arrivals_of, sizeof host->arrivals_of, "%s", address);
	host->arrivals_until_ms = host->now_ms + ARRIVALS_KEPT_MS;
}

static void probe_aim_at_node(struct blx__probe_host *host, struct blx__probe *probe)
{
	host_find_arrivals(host, probe->request.address);
	for (unsigned i = 0; i < host->arrivals.count; i++) {
		probe_add_target(probe, &host->arrivals.list[i]);
	}
}

static void probe_aim(struct blx__probe_host *host, struct blx__probe *probe)
{
	enum blx__probe_place place = probe->request.place;

	if (place == BLX__PROBE_AT_NODE) {
		probe_aim_at_node(host, probe);
	} else if (place != BLX__PROBE_AT_LOOPBACK) {
		probe_add_address(probe, probe->request.address);
	}
	probe->published_count = probe->targets_count;
	if (place == BLX__PROBE_AT_NODE || place == BLX__PROBE_AT_LOOPBACK) {
		probe_add_address(probe, "127.0.0.1");
		probe_add_address(probe, "::1");
	}
	if (place == BLX__PROBE_AT_NODE && host->member.any.sa_family != AF_UNSPEC) {
		probe_add_target(probe, &host->member);
	}
}

static const union blx__endpoint *probe_target(const struct blx__probe *probe)
{
	PRE(probe->tries > 0 && probe->tries <= probe->targets_count);

	return &probe->targets[probe->tries - 1];
}

static bool probe_is_at_published(const struct blx__probe *probe)
{
	return probe->tries <= probe->published_count;
}

/* ---- the end -------------------------------------------------------------------- */

static void probe_close(struct blx__probe_host *host, struct blx__probe *probe)
{
	if (probe->get.easy != NULL) {
		blx__http_get_end(host->http, &probe->get);
		host->gets_count--;
	}
	if (probe->get.fd >= 0) {
		(void)close(probe->get.fd);
	}
	probe->get = (struct blx__http_get){.fd = -1};
	probe->is_connected = false;
}

void blx__probe_end(struct blx__probe_host *host, struct blx__probe *probe,
	enum blx__probe_outcome outcome, const char *text)
{
	const struct blx__probe_request *request = &probe->request;
	bool is_get = request->kind == BLX__PROBE_HTTP || request->kind == BLX__PROBE_HTTPS;
	char redirect[64] = "";

	PRE(!probe->has_ended);

	probe_close(host, probe);
	probe->has_ended = true;
	probe->result.outcome = outcome;
	if (request->kind == BLX__PROBE_SOCKETS || request->kind == BLX__PROBE_SERVERS) {
		(void)snprintf(probe->result.text, sizeof probe->result.text, "%s", text);
		return;
	}
	if (probe->redirects > 0) {
		(void)snprintf(redirect, sizeof redirect, "redirected to %.40s: ", probe->path);
	}
	if (snprintf(probe->result.text, sizeof probe->result.text, "%s%.60s%sport %u: %s%.100s",
		    is_get ? "GET " : "", request->path, is_get ? " at " : "",
		    (unsigned)request->port, redirect, text) < 0) {
		probe->result.text[0] = '\0';
	}
}

static void probe_pass(struct blx__probe_host *host, struct blx__probe *probe, const char *text)
{
	const struct blx__probe_request *request = &probe->request;
	struct blx__probe_result *result = &probe->result;
	char unused[BLX__PROBE_TEXT_SIZE];

	result->is_taken = false;
	result->loopback_only = probe->published_count > 0 && !probe_is_at_published(probe);
	result->memory.was_closed = result->loopback_only && !probe->is_open;
	for (size_t i = 0; result->memory.was_closed && i < request->ports_count; i++) {
		result->unreachable_ports |= (uint8_t)((request->ports[i] == request->port) << i);
	}
	(void)blx__probe_inspect(host, probe, unused);
	blx__probe_end(host, probe, BLX__PROBE_PASSED, text);
}

/* ---- connections ---------------------------------------------------------------- */

/* The definition of a VM chooses the address, so the probe must not reach beyond the link. */
static int limit_to_link(int fd, int family)
{
	static const int hops = 1;

	return family == AF_INET
		       ? setsockopt(fd, IPPROTO_IP, IP_TTL, &hops, sizeof hops)
		       : setsockopt(fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, &hops, sizeof hops);
}

/* Returns 0 or a value of errno. The binding fails unless the address is one of this host. */
static int probe_open(struct blx__probe *probe)
{
	const union blx__endpoint *to = probe_target(probe);
	union blx__endpoint from = blx__endpoint_with_port(*to, 0);
	socklen_t len = blx__endpoint_len(to);
	int fd = blx__fd_socket(to->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC);

	probe->get.fd = fd;
	if (fd < 0 || blx__fd_is_scarce(fd)) {
		return fd < 0 ? errno : EMFILE;
	}
	if (probe->request.place == BLX__PROBE_AT_GUEST
			? limit_to_link(fd, to->any.sa_family) != 0
			: !blx__address_on_loopback(&to->any) && bind(fd, &from.any, len) != 0) {
		return errno;
	}
	return connect(fd, &to->any, len) == 0 || errno == EINPROGRESS ? 0 : errno;
}

/* Connects to the current target. False: it has refused at once. */
static bool probe_dial(struct blx__probe_host *host, struct blx__probe *probe)
{
	int rv;

	probe_close(host, probe);
	probe->deadline_ms = host->now_ms + probe->request.timeout_ms;
	rv = probe_open(probe);
	if (rv == EMFILE || rv == ENFILE || rv == ENOMEM || rv == ENOBUFS) {
		blx__probe_end(host, probe, BLX__PROBE_LOST, "no socket is available");
	}
	return rv == 0 || probe->has_ended;
}

/* Gives the current target up, and tries the next. cause NULL: it has refused the connection. */
static void probe_retry(struct blx__probe_host *host, struct blx__probe *probe, const char *cause)
{
	if (cause != NULL && probe->cause[0] == '\0') {
		(void)snprintf(probe->cause, sizeof probe->cause, "%s", cause);
	}
	while (probe->redirects == 0 && probe->tries < probe->targets_count) {
		probe->tries++;
		if (probe_dial(host, probe)) {
			return;
		}
	}
	blx__probe_end(host, probe, BLX__PROBE_FAILED,
		probe->cause[0] != '\0' ? probe->cause : "connection refused");
}

/* The service has accepted the connection, but has not answered as it should. */
static void probe_reject(struct blx__probe_host *host, struct blx__probe *probe, const char *cause)
{
	probe->result.is_taken = false;
	if (probe_is_at_published(probe)) {
		probe->tries = probe->published_count;
		probe->cause[0] = '\0';
		probe_retry(host, probe, cause);
	} else {
		blx__probe_end(host, probe, BLX__PROBE_FAILED, cause);
	}
}

/* A socket that draws the very port that it dials connects to itself. A reset frees that port at
 * once for the service. */
static bool probe_has_connected(const struct blx__probe *probe)
{
	static const struct linger reset = {.l_onoff = 1};
	union blx__endpoint own = {.v6 = {0}};
	socklen_t own_len = sizeof own;
	int cause = 0;
	socklen_t len = sizeof cause;

	if (getsockopt(probe->get.fd, SOL_SOCKET, SO_ERROR, &cause, &len) != 0 ||
		(cause != 0 && cause != ECONNRESET && cause != EPIPE) ||
		getsockname(probe->get.fd, &own.any, &own_len) != 0) {
		return false;
	}
	if (blx__endpoint_port(&own) == probe->request.port) {
		(void)setsockopt(probe->get.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
		return false;
	}
	return true;
}

static void probe_send(struct blx__probe_host *host, struct blx__probe *probe)
{
	probe->is_connected = true;
	probe->is_open = probe->is_open || probe_is_at_published(probe);
	if (probe->request.kind == BLX__PROBE_TCP) {
		(void)shutdown(probe->get.fd, SHUT_WR);
		return;
	}
	blx__address_of_peer(probe->get.fd, probe->get.address);
	if (probe->get.address[0] == '\0') {
		probe_reject(host, probe, "connection reset");
	} else if (blx__http_get_begin(host->http, &probe->get, probe->path, &probe->request)) {
		host->gets_count++;
	} else {
		blx__probe_end(host, probe, BLX__PROBE_LOST, "out of memory");
	}
}

static void probe_on_connected(struct blx__probe_host *host, struct blx__probe *probe)
{
	struct blx__listening found = blx__listeners_find(&host->listeners, probe_target(probe),
		probe->request.unit, &probe->result.memory.owners);
	char cause[BLX__PROBE_TEXT_SIZE];

	if (found.is_taken) {
		(void)snprintf(cause, sizeof cause, BLX__PROBE_TAKEN_FORMAT, found.taker);
		probe->result.is_taken = probe->result.is_taken || probe->cause[0] == '\0';
		probe_retry(host, probe, cause);
	} else if (!probe_is_at_published(probe) && probe->published_count > 0 && !probe->is_open &&
		   !probe->request.memory.was_closed && !probe->has_restarted) {
		/* The server may have begun to listen at all addresses between two tries. */
		probe->has_restarted = true;
		probe->tries = 0;
		probe_retry(host, probe, NULL);
	} else {
		probe_send(host, probe);
	}
}

/* Checks whether the links of all published addresses of the node are dead. Without the link of
 * its member's address a host can report nothing, and that of a floating address is followed by
 * decide/fitness.h. */
static bool probe_is_cut_off(struct blx__probe_host *host, const struct blx__probe *probe,
	char ret_cause[BLX__PROBE_TEXT_SIZE])
{
	const char *link = NULL;

	for (unsigned i = 0;
		probe->request.place == BLX__PROBE_AT_NODE && i < probe->published_count; i++) {
		link = blx__endpoint_is_same(&probe->targets[i], &host->member)
			       ? NULL
			       : blx__dead_links_find(
					 &host->dead_links, &probe->targets[i], host->now_ms);
		if (link == NULL) {
			break;
		}
	}
	if (link != NULL) {
		(void)snprintf(ret_cause, BLX__PROBE_TEXT_SIZE,
			"%.15s, the link for %.50s, has no carrier", link, probe->request.address);
	}
	return link != NULL;
}

/* ---- events --------------------------------------------------------------------- */

static void probe_list_servers(
	struct blx__probe_host *host, struct blx__probe *probe, const char *cause)
{
	struct blx__servers *servers = blx__malloc(sizeof *servers);

	if (servers != NULL) {
		servers->published = host->arrivals;
		blx__listeners_list(&host->listeners, servers);
	}
	probe->result.servers = servers;
	blx__probe_end(host, probe, servers != NULL ? BLX__PROBE_PASSED : BLX__PROBE_LOST, cause);
}

void blx__probe_start(struct blx__probe_host *host, struct blx__probe *probe)
{
	enum blx__probe_kind kind = probe->request.kind;
	char cause[BLX__PROBE_TEXT_SIZE] = "";
	const char *why = NULL;

	probe_aim(host, probe);
	probe->result.is_cut_off = probe_is_cut_off(host, probe, cause);
	if (kind == BLX__PROBE_SERVERS) {
		probe_list_servers(host, probe, cause);
		return;
	}
	if (probe->result.is_cut_off) {
		blx__probe_end(host, probe, BLX__PROBE_FAILED, cause);
		return;
	}
	if (kind == BLX__PROBE_SOCKETS) {
		probe->result.is_taken = !blx__probe_inspect(host, probe, cause);
		blx__probe_end(host, probe,
			probe->result.is_taken ? BLX__PROBE_FAILED : BLX__PROBE_PASSED, cause);
		return;
	}
	if (kind != BLX__PROBE_TCP && host->http == NULL) {
		host->http = blx__http_client_create(&why);
		if (host->http == NULL) {
			blx__probe_end(host, probe, BLX__PROBE_IMPOSSIBLE, why);
			return;
		}
	}
	memcpy(probe->path, probe->request.path, sizeof probe->path);
	probe_retry(host, probe, NULL);
}

void blx__probe_continue(struct blx__probe_host *host, struct blx__probe *probe)
{
	char greeting[1024];

	if (!probe->is_connected && probe_has_connected(probe)) {
		probe_on_connected(host, probe);
	} else if (!probe->is_connected) {
		probe_retry(host, probe, NULL);
	} else if (probe->request.kind == BLX__PROBE_TCP) {
		(void)recv(
			probe->get.fd, greeting, sizeof greeting, 0); /* or close() would reset */
		probe->result.memory.has_reacted = true;
		probe_pass(host, probe, "");
	}
}

void blx__probe_expire(struct blx__probe_host *host, struct blx__probe *probe)
{
	char text[64];

	(void)snprintf(text, sizeof text, "no %s within %u ms",
		probe->is_connected ? "answer" : "connection", (unsigned)probe->request.timeout_ms);
	if (!probe->is_connected && probe_is_at_published(probe)) {
		probe_retry(host, probe, text); /* a firewall may drop only what goes there */
	} else if (probe->is_connected && probe->request.kind == BLX__PROBE_TCP &&
		   !probe->request.memory.has_reacted) {
		probe_pass(host, probe, text);
	} else {
		blx__probe_end(host, probe, BLX__PROBE_FAILED, text);
	}
}

/* False: the answer is no local redirect. */
static bool probe_follow(struct blx__probe_host *host, struct blx__probe *probe,
	const struct blx__http_answer *answer)
{
	struct blx__origin origin = {.is_https = probe->request.kind == BLX__PROBE_HTTPS,
		.address = probe->get.address,
		.host = blx__check_host(probe->request.headers)};

	if (answer->location == NULL ||
		!blx__redirect_is_local(&origin, answer->location, probe->path)) {
		return false;
	}
	probe->result.is_alive = true;
	probe->cause[0] = '\0';
	if (++probe->redirects > BLX__PROBE_REDIRECTS_MAX) {
		blx__probe_end(host, probe, BLX__PROBE_FAILED, "too many redirects");
	} else if (!probe_dial(host, probe)) {
		probe_retry(host, probe, NULL);
	}
	return true;
}

void blx__probe_take_answer(struct blx__probe_host *host, struct blx__probe *probe,
	const struct blx__http_answer *answer)
{
	long status = answer->status;
	/* A redirect to a login shows that the server works. */
	bool is_login = probe->redirects > 0 && (status == 401 || status == 403);

	probe->result.has_answered |= status > 0;
	if (answer->is_lost) {
		blx__probe_end(host, probe, BLX__PROBE_LOST, answer->text);
	} else if (probe_follow(host, probe, answer)) {
		return;
	} else if ((status >= 200 && status < 400) || is_login) {
		probe_pass(host, probe, answer->text);
	} else if (status >= 500) {
		probe->result.is_alive = false;
		probe->result.is_taken = false;
		blx__probe_end(host, probe, BLX__PROBE_FAILED, answer->text);
	} else {
		probe_reject(host, probe, answer->text);
	}
}
