/* SPDX-License-Identifier: Apache-2.0 */
/* Limits the number of connections, and closes old ones to make room. */
#include "cluster/net/server_impl.h"
#include "core/base/assert.h"
#include "core/os/address.h"

#include <netinet/in.h>
#include <string.h>

/* Maximum number of TCP connections that have not said hello. Members say hello at once, so silent
 * connections cannot keep them out. */
#define STRANGERS_MAX 64

/* Joiners prove nothing, so they get few places. */
#define JOINERS_MAX 16

/* Maximum number of these connections from one host. Beyond it, only connections of this host are
 * closed. */
#define STRANGERS_OF_HOST_MAX 32
#define JOINERS_OF_HOST_MAX   4

/* Number of clients beyond the limit that get the reason. Further ones are closed at once. */
#define TOLD_MAX 32

/* ---- at the unix socket ---- */

static bool is_place_left(const struct guest *guest)
{
	unsigned max = guest->subject.is_admin ? BLX__SERVER_LOCALS_MAX : BLX__SERVER_USERS_MAX;

	return guest->server->locals_count < max;
}

bool blx__guest_take_place(struct guest *guest)
{
	struct blx__server *server = guest->server;

	PRE(guest->is_local && guest->subject.kind == BLX__SUBJECT_USER);
	PRE(guest->account == NULL);

	if (is_place_left(guest) && blx__account_connect(&server->accounts, &guest->subject,
					    &guest->account, NULL) == 0) {
		server->locals_count++;
		INVARIANT(server->locals_count <= BLX__SERVER_LOCALS_MAX);
		return true;
	}
	if (server->told_count == TOLD_MAX) {
		return false;
	}
	server->told_count++;
	guest->is_too_many = true;
	return true;
}

void blx__guest_give_place(struct guest *guest)
{
	struct blx__server *server = guest->server;
	unsigned *count = guest->is_too_many ? &server->told_count : &server->locals_count;

	if (guest->is_local) {
		INVARIANT(*count > 0);
		--*count;
	}
	(void)blx__account_buffer(guest->account, BLX__USE_ANSWERS, guest->backlog.unread, 0);
	blx__account_disconnect(guest->account);
	guest->account = NULL;
}

/* ---- at the TCP address ---- */

/* Returns a number that identifies the host: its IPv4 address, or the first half of its IPv6
 * address, because a host can choose the second half freely. 0: unknown. */
static uint64_t host_of(const struct guest *guest)
{
	struct blx__address address;
	const struct in6_addr *in6;
	uint64_t half;

	if (blx__address_parse(guest->far_end.address, &address, NULL) != 0) {
		return 0;
	}
	if (address.storage.ss_family == AF_INET) {
		return ((const struct sockaddr_in *)&address.storage)->sin_addr.s_addr;
	}
	if (address.storage.ss_family != AF_INET6) {
		return 0;
	}
	in6 = &((const struct sockaddr_in6 *)&address.storage)->sin6_addr;
	memcpy(&half, IN6_IS_ADDR_V4MAPPED(in6) ? &in6->s6_addr[8] : in6->s6_addr, sizeof half);
	return half;
}

/* Returns whether the guest has this role and belongs to the host; host 0: any host. */
static bool is_counted(const struct guest *guest, uint8_t role, uint64_t host)
{
	return guest->conn != NULL && !guest->is_local && !guest->gives_way &&
	       guest->role == role && (host == 0 || guest->host == host);
}

static unsigned count(const struct blx__server *server, uint8_t role, uint64_t host)
{
	struct blx__list *link;
	unsigned found = 0;

	blx__list_foreach (link, &server->guests) {
		found += is_counted(blx__container_of(link, struct guest, link), role, host);
	}
	return found;
}

unsigned blx__server_count(const struct blx__server *server, uint8_t role)
{
	return count(server, role, 0);
}

/* Closes the oldest connection that waits for no answer. Returns false if all of them wait. */
static bool close_oldest(struct blx__server *server, uint8_t role, uint64_t host)
{
	struct blx__list *link;

	blx__list_foreach (link, &server->guests) {
		struct guest *guest = blx__container_of(link, struct guest, link);

		if (is_counted(guest, role, host) && guest->calls_count == 0) {
			guest->gives_way = true;
			blx__conn_close(guest->conn);
			return true;
		}
	}
	return false;
}

bool blx__guest_make_room(struct guest *guest, uint8_t role)
{
	struct blx__server *server = guest->server;
	bool joins = role == BLX__ROLE_JOINER;

	PRE(joins || role == 0);
	PRE(!guest->is_local);

	guest->host = host_of(guest);
	if (guest->host != 0 && count(server, role, guest->host) >=
					(joins ? JOINERS_OF_HOST_MAX : STRANGERS_OF_HOST_MAX)) {
		return close_oldest(server, role, guest->host);
	}
	return count(server, role, 0) < (joins ? JOINERS_MAX : STRANGERS_MAX) ||
	       close_oldest(server, role, 0);
}
