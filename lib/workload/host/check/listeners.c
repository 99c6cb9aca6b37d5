/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/listeners.h"

#include "core/base/mem.h"
#include "core/os/fd.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

/* INET_DIAG_CGROUP_ID, which the headers before Linux 5.8 lack. */
#define ATTRIBUTE_CGROUP_ID 21

/* Netlink aligns messages and attributes alike. */
#define ALIGNED(len) (((size_t)(len) + 3) & ~(size_t)3)

/* Counts the sockets of one port by their owners. */
struct tally {
	struct blx__listeners *listeners;
	union blx__endpoint at;
	const char *unit;
	struct blx__owner_memory *memory;
	unsigned here[BLX__OWNER_OTHER + 1]; /* that get what is sent to the address */
	unsigned elsewhere[BLX__OWNER_OTHER + 1];
	char taker[BLX__OWNER_NAME_SIZE];
	struct blx__servers *servers; /* gets the sockets instead; NULL: they are counted */
};

/* ---- one socket ----------------------------------------------------------------- */

static struct blx__server listener_decode(const uint8_t *bytes, size_t len)
{
	struct blx__server listener = {.cgroup_id = 0};
	struct inet_diag_msg message;
	struct in6_addr six;
	struct nlattr attribute;

	memcpy(&message, bytes, sizeof message);
	memcpy(&six, message.id.idiag_src, sizeof six);
	if (message.idiag_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&six)) {
		listener.bound.v4 = (struct sockaddr_in){.sin_family = AF_INET,
			.sin_addr = {
				message.id.idiag_src[message.idiag_family == AF_INET ? 0 : 3]}};
	} else {
		listener.bound.v6 =
			(struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = six};
	}
	listener.bound = blx__endpoint_with_port(listener.bound, ntohs(message.id.idiag_sport));
	for (size_t at = ALIGNED(sizeof message); at + sizeof attribute <= len;
		at += ALIGNED(attribute.nla_len)) {
		const uint8_t *value = bytes + at + sizeof attribute;

		memcpy(&attribute, bytes + at, sizeof attribute);
		if (attribute.nla_len < sizeof attribute || attribute.nla_len > len - at) {
			break;
		}
		if (attribute.nla_type == INET_DIAG_SKV6ONLY &&
			attribute.nla_len > sizeof attribute) {
			listener.is_v6_only = *value != 0;
		} else if (attribute.nla_type == ATTRIBUTE_CGROUP_ID &&
			   attribute.nla_len == sizeof attribute + sizeof listener.cgroup_id) {
			memcpy(&listener.cgroup_id, value, sizeof listener.cgroup_id);
		}
	}
	return listener;
}

static enum blx__owner tally_owner(struct tally *tally, uint64_t id)
{
	struct blx__owner_memory *memory = tally->memory;
	enum blx__owner owner;

	if (id == 0 || id == memory->unit_id) {
		return id == 0 ? BLX__OWNER_UNKNOWN : BLX__OWNER_UNIT;
	}
	if (id == memory->other_id) {
		return memory->other;
	}
	owner = blx__owner_find(tally->listeners->mount, id, tally->unit, memory->other_name);
	if (owner == BLX__OWNER_UNIT) {
		memory->unit_id = id;
	} else {
		memory->other_id = id;
		memory->other = owner;
	}
	return owner;
}

static void tally_add(struct tally *tally, struct blx__server listener)
{
	enum blx__owner owner;

	if (tally->servers != NULL) {
		if (tally->servers->count < BLX__SERVERS_MAX) {
			tally->servers->list[tally->servers->count++] = listener;
		}
		return;
	}
	owner = tally_owner(tally, listener.cgroup_id);
	if (!blx__server_covers(&listener, &tally->at)) {
		tally->elsewhere[owner]++;
		return;
	}
	tally->here[owner]++;
	if (owner == BLX__OWNER_OTHER) {
		memcpy(tally->taker, tally->memory->other_name, sizeof tally->taker);
	}
}

/* ---- requests ------------------------------------------------------------------- */

/* Returns 0 at the end of a dump, 1 if more may follow, and -1 after an error. */
static int tally_take(struct tally *tally, const uint8_t *bytes, size_t len)
{
	struct nlmsghdr header;
	int code;

	for (size_t at = 0; at + sizeof header <= len; at += ALIGNED(header.nlmsg_len)) {
		memcpy(&header, bytes + at, sizeof header);
		if (header.nlmsg_type == NLMSG_DONE && at + sizeof header + sizeof code <= len) {
			memcpy(&code, bytes + at + sizeof header, sizeof code);
			return code == 0 ? 0 : -1;
		}
		if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY || header.nlmsg_len > len - at ||
			header.nlmsg_len < sizeof header + sizeof(struct inet_diag_msg)) {
			return -1;
		}
		tally_add(tally, listener_decode(bytes + at + sizeof header,
					 header.nlmsg_len - sizeof header));
	}
	return 1;
}

/* The kernel answers within the calls, so they never wait. False: the answer is incomplete. */
static bool tally_ask(struct tally *tally, const struct inet_diag_req_v2 *request, bool is_dump)
{
	struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} message = {{.nlmsg_len = sizeof message,
			     .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			     .nlmsg_flags = (uint16_t)(NLM_F_REQUEST | (is_dump ? NLM_F_DUMP : 0))},
		*request};
	int fd = tally->listeners->fd;
	uint8_t bytes[8192];
	int rv = send(fd, &message, sizeof message, 0) == (ssize_t)sizeof message ? 1 : -1;

	do {
		ssize_t len = rv > 0 ? recv(fd, bytes, sizeof bytes, 0) : -1;

		rv = len > 0 ? tally_take(tally, bytes, (size_t)len) : -1;
	} while (is_dump && rv > 0);
	while (is_dump && rv < 0 && recv(fd, bytes, sizeof bytes, 0) > 0) {
		/* The rest would seem to answer the next request. */
	}
	return rv >= 0;
}

/* No connection has the remote port 0, so the kernel finds the listener that would accept one. */
static bool tally_look_up(struct tally *tally)
{
	const union blx__endpoint *at = &tally->at;
	struct inet_diag_req_v2 request = {.sdiag_family = (uint8_t)at->any.sa_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id = {.idiag_sport = htons(blx__endpoint_port(at)),
			.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};

	if (at->any.sa_family == AF_INET) {
		request.id.idiag_src[0] = at->v4.sin_addr.s_addr;
	} else {
		memcpy(request.id.idiag_src, &at->v6.sin6_addr, sizeof request.id.idiag_src);
	}
	return tally_ask(tally, &request, false);
}

/* Visits each socket of the port, or all if that is 0. That scans a hash table of the kernel. */
static bool tally_dump(struct tally *tally, uint8_t protocol)
{
	struct inet_diag_req_v2 request = {.sdiag_family = AF_INET,
		.sdiag_protocol = protocol,
		.idiag_states = 1U << (protocol == IPPROTO_TCP ? TCP_LISTEN : TCP_CLOSE),
		.id = {.idiag_sport = htons(blx__endpoint_port(&tally->at))}};

	if (!tally_ask(tally, &request, true)) {
		return false;
	}
	request.sdiag_family = AF_INET6;
	return tally_ask(tally, &request, true);
}

/* ---- ports ---------------------------------------------------------------------- */

void blx__listeners_init(struct blx__listeners *listeners)
{
	BLX__RESERVE_STDIO;

	*listeners = (struct blx__listeners){.mount = blx__owner_mount()};
	listeners->fd =
		listeners->mount != NULL
			? blx__fd_raise(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
				  NETLINK_SOCK_DIAG))
			: -1;
}

void blx__listeners_finish(struct blx__listeners *listeners)
{
	if (listeners->fd >= 0) {
		(void)close(listeners->fd);
	}
	blx__free(listeners->named);
}

struct blx__listening blx__listeners_find(struct blx__listeners *listeners,
	const union blx__endpoint *at, const char *unit, struct blx__owner_memory *memory)
{
	const struct tally empty = {
		.listeners = listeners, .at = *at, .unit = unit, .memory = memory};
	struct blx__listening found = {.is_own = false};
	struct tally tally = empty;

	if (listeners->fd < 0 || unit[0] == '\0') {
		return found;
	}
	/* The lookup misses a socket that is bound to a device, and the others of SO_REUSEPORT. */
	if (!tally_look_up(&tally) || tally.here[BLX__OWNER_OTHER] > 0) {
		tally = empty;
		if (!tally_dump(&tally, IPPROTO_TCP)) {
			return found;
		}
	}
	found.is_own = tally.here[BLX__OWNER_UNIT] > 0;
	if (!found.is_own && tally.here[BLX__OWNER_UNKNOWN] == 0) {
		found.is_taken = tally.here[BLX__OWNER_OTHER] > 0;
		found.is_own_elsewhere = tally.elsewhere[BLX__OWNER_UNIT] > 0;
		memcpy(found.taker, tally.taker, sizeof found.taker);
	}
	return found;
}

bool blx__listeners_may_use_udp(struct blx__listeners *listeners, uint16_t port, const char *unit,
	struct blx__owner_memory *memory)
{
	struct tally tally = {.listeners = listeners,
		.at.v4 = {.sin_family = AF_INET, .sin_port = htons(port)},
		.unit = unit,
		.memory = memory};

	return !tally_dump(&tally, IPPROTO_UDP) ||
	       tally.here[BLX__OWNER_UNIT] + tally.elsewhere[BLX__OWNER_UNIT] +
			       tally.here[BLX__OWNER_UNKNOWN] +
			       tally.elsewhere[BLX__OWNER_UNKNOWN] >
		       0;
}

/* ---- all sockets ---------------------------------------------------------------- */

static const struct blx__server *find_cgroup(
	const struct blx__server *list, size_t count, uint64_t cgroup_id)
{
	for (size_t i = 0; i < count; i++) {
		if (list[i].cgroup_id == cgroup_id) {
			return &list[i];
		}
	}
	return NULL;
}

/* Every systemd has an init.scope in the hierarchy in which it tracks its units. */
static void name_owners(const struct blx__listeners *listeners, struct blx__servers *servers)
{
	for (size_t i = 0; i < servers->count; i++) {
		struct blx__server *server = &servers->list[i];
		const struct blx__server *known =
			find_cgroup(listeners->named, listeners->named_count, server->cgroup_id);

		known = known != NULL ? known : find_cgroup(servers->list, i, server->cgroup_id);
		if (known != NULL) {
			memcpy(server->name, known->name, sizeof server->name);
		} else if (server->cgroup_id != 0) {
			(void)blx__owner_find(
				listeners->mount, server->cgroup_id, "init.scope", server->name);
		}
	}
}

void blx__listeners_list(struct blx__listeners *listeners, struct blx__servers *servers)
{
	struct tally tally = {
		.listeners = listeners, .at.v4.sin_family = AF_INET, .servers = servers};

	servers->count = 0;
	if (listeners->fd < 0 || !tally_dump(&tally, IPPROTO_TCP)) {
		servers->count = 0;
		return;
	}
	blx__servers_sort(servers);
	name_owners(listeners, servers);
	blx__free(listeners->named);
	listeners->named = blx__calloc(servers->count + 1, sizeof *listeners->named);
	listeners->named_count = listeners->named != NULL ? servers->count : 0;
	if (listeners->named != NULL) {
		memcpy(listeners->named, servers->list, servers->count * sizeof servers->list[0]);
	}
}
