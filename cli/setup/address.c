/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the name and the address of a new member. */
#include "setup.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <linux/if_addr.h>
#include <linux/in6.h>

#define PORT       "7400"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

struct endpoint {
	struct sockaddr_storage address;
	socklen_t len; /* 0: the text is not an address, or its name does not resolve */
};

static struct endpoint endpoint_of(struct setup *setup, const char *text)
{
	struct addrinfo hints = {.ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
	struct endpoint endpoint = {.len = 0};
	char *host = ctx_format(setup->ctx, "%s", text + (text[0] == '['));
	char *colon = strrchr(host, ':');
	struct addrinfo *found = NULL;

	if (colon == NULL) {
		return endpoint;
	}
	*colon = '\0';
	host[strcspn(host, "]")] = '\0';
	if (getaddrinfo(host, colon + 1, &hints, &found) == 0) {
		endpoint.len = found->ai_addrlen;
		memcpy(&endpoint.address, found->ai_addr, found->ai_addrlen);
		freeaddrinfo(found);
	}
	return endpoint;
}

/* Returns 0, or the errno of an attempt to bind there. */
static int bind_error(const struct endpoint *endpoint, int type)
{
	int fd = socket(endpoint->address.ss_family, type | SOCK_CLOEXEC, 0);
	int reuses = type == SOCK_STREAM; /* closed connections are no obstacle */
	int why = 0;

	if (fd < 0) {
		return errno;
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
	if (bind(fd, (const struct sockaddr *)&endpoint->address, endpoint->len) != 0) {
		why = errno;
	}
	(void)close(fd);
	return why;
}

bool address_is_taken(struct setup *setup, const char *address, int type)
{
	struct endpoint endpoint = endpoint_of(setup, address);

	return endpoint.len > 0 && bind_error(&endpoint, type) == EADDRINUSE;
}

/* Returns the IP address as a string. NULL: other hosts cannot reach it. */
static const char *ip_of(struct setup *setup, const struct sockaddr *address)
{
	bool is_v4 = address->sa_family == AF_INET;
	char ip[NI_MAXHOST];

	if ((!is_v4 && address->sa_family != AF_INET6) ||
		getnameinfo(address,
			is_v4 ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6), ip,
			sizeof ip, NULL, 0, NI_NUMERICHOST) != 0 ||
		setup_begins(ip, "127.") || setup_begins(ip, "169.254.") || setup_is(ip, "::1") ||
		setup_begins(ip, "fe80:")) {
		return NULL;
	}
	return ctx_format(setup->ctx, "%s", ip);
}

/* Returns whether the host has it as a temporary IPv6 address (RFC 8981), which ends within days or
 * with its link. A line of the file has the address in 32 digits, three numbers, and the flags. */
static bool is_temporary(const struct sockaddr *address)
{
	FILE *file = address->sa_family == AF_INET6 ? fopen("/proc/self/net/if_inet6", "re") : NULL;
	unsigned long flags = 0;
	struct sockaddr_in6 own;
	char digits[33];
	char line[128];

	if (file == NULL) {
		return false;
	}
	memcpy(&own, address, sizeof own);
	for (size_t i = 0; i < sizeof own.sin6_addr; i++) {
		(void)snprintf(digits + 2 * i, 3, "%02x", own.sin6_addr.s6_addr[i]);
	}
	while (fgets(line, sizeof line, file) != NULL) {
		char *rest = line + strlen(digits);

		for (int i = 0; i < 4 && setup_begins(line, digits); i++) {
			flags = strtoul(rest, &rest, 16);
		}
	}
	(void)fclose(file);
	return (flags & IFA_F_TEMPORARY) != 0;
}

/* Returns the lasting address from which this host would reach the other. It sends nothing. */
static const char *ip_towards(struct setup *setup, const char *other)
{
	struct endpoint endpoint = endpoint_of(setup, other);
	struct sockaddr *address = (struct sockaddr *)&endpoint.address;
	int fd = endpoint.len > 0 ? socket(address->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
	int preference = IPV6_PREFER_SRC_PUBLIC;
	bool is_routed;

	if (fd < 0) {
		return NULL;
	}
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &preference, sizeof preference);
	is_routed = connect(fd, address, endpoint.len) == 0 &&
		    getsockname(fd, address, &endpoint.len) == 0;
	(void)close(fd);
	return is_routed && !is_temporary(address) ? ip_of(setup, address) : NULL;
}

/* Returns the only lasting address of a link with a carrier. IPv6 counts only on a host without
 * IPv4. */
static const char *ip_of_host(struct setup *setup)
{
	static const int families[] = {AF_INET, AF_INET6};
	struct ifaddrs *all = NULL;
	const char *list = "";
	const char *last = NULL;
	size_t count = 0;

	setup_must(setup, getifaddrs(&all) == 0, "list", "the addresses of this host");
	for (size_t i = 0; i < COUNT(families) && count == 0; i++) {
		for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
			bool counts = one->ifa_addr != NULL &&
				      one->ifa_addr->sa_family == families[i] &&
				      (one->ifa_flags & IFF_RUNNING) != 0 &&
				      !setup_is(one->ifa_name, SETUP_LINK) &&
				      !is_temporary(one->ifa_addr);
			const char *ip = counts ? ip_of(setup, one->ifa_addr) : NULL;

			if (ip != NULL) {
				list = ctx_format(setup->ctx, "%s%s%s on %s", list,
					count++ > 0 ? ", " : "", ip, one->ifa_name);
				last = ip;
			}
		}
	}
	freeifaddrs(all);
	REFUSE_IF(setup->ctx, count == 0,
		"this host has no address that other hosts can reach; give one with --address");
	REFUSE_IF(setup->ctx, count > 1,
		"this host has several addresses (%s); choose with --address where the other hosts "
		"reach it",
		list);
	return last;
}

static const char *with_port(struct setup *setup, const char *text)
{
	const char *colon = strrchr(text, ':');

	if (text[0] != '[' && colon != strchr(text, ':')) {
		return ctx_format(setup->ctx, "[%s]:" PORT, text);
	}
	return colon == NULL || strchr(colon, ']') != NULL
		       ? ctx_format(setup->ctx, "%s:" PORT, text)
		       : text;
}

/* A member would wait for such an address without an end, and a join cannot be taken back. */
static void check_address(struct setup *setup)
{
	const char *listen = config_get(setup, "listen");
	const char *address = listen != NULL ? listen : setup->address;
	struct endpoint endpoint = endpoint_of(setup, address);
	int why = endpoint.len > 0 ? bind_error(&endpoint, SOCK_STREAM) : 0;

	/* The member that is replaced may have it. */
	if (why == EADDRINUSE && setup->replaces && unit_main_pid(setup, SETUP_UNIT) != 0) {
		why = 0;
	}
	REFUSE_IF(setup->ctx, endpoint.len == 0,
		"address \"%s\": must be HOST or HOST:PORT, with an IP address or a name that "
		"resolves",
		address);
	REFUSE_IF(setup->ctx,
		listen == NULL && ip_of(setup, (struct sockaddr *)&endpoint.address) == NULL,
		"address %s: other hosts cannot reach it; give another with --address", address);
	REFUSE_IF(setup->ctx, why != 0, "cannot listen at %s: %s; give another with --address",
		address, why == EADDRNOTAVAIL ? "this host lacks that address" : strerror(why));
}

static void warn_if_temporary(struct setup *setup)
{
	struct endpoint endpoint = endpoint_of(setup, setup->address);

	if (endpoint.len > 0 && is_temporary((struct sockaddr *)&endpoint.address)) {
		setup_note(setup,
			"%s is a TEMPORARY address, which this host loses within days. Give the "
			"member "
			"a lasting one with \"blixard node set-address\".",
			setup->address);
	}
}

static const char *name_of_host(struct setup *setup)
{
	char name[HOST_NAME_MAX + 1] = "";

	setup_must(setup, gethostname(name, sizeof name - 1) == 0, "read", "the name of this host");
	name[strcspn(name, ".")] = '\0';
	REFUSE_IF(setup->ctx, setup_is(name, "localhost"),
		"this host is called localhost; give the member a name with --name");
	return ctx_format(setup->ctx, "%s", name);
}

bool name_is_plain(const char *text)
{
	return text[0] != '\0' && strlen(text) < BLX_NAME_SIZE &&
	       text[strspn(text, NAME_BYTES)] == '\0';
}

bool address_is_plain(const char *text)
{
	return text[strspn(text, NAME_BYTES ":[]%")] == '\0';
}

void address_choose(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	const char *name = opt_text(&ctx->args, OPT_NAME);
	const char *address = opt_text(&ctx->args, OPT_ADDRESS);

	if (setup->had_member && !setup->replaces) {
		REFUSE_IF(ctx, name != NULL && !setup_is(name, setup->name),
			"this host is the member %s already; another name takes \"blixard setup "
			"--undo\" first",
			setup->name);
		REFUSE_IF(ctx,
			address != NULL && !setup_is(with_port(setup, address), setup->address),
			"this host is a member at %s already; \"blixard node set-address\" changes "
			"that",
			setup->address);
		warn_if_temporary(setup);
		return;
	}
	/* A new member takes those of the member that it replaces. */
	name = name == NULL && setup->name[0] != '\0' ? setup->name : name;
	address = address == NULL && setup->address[0] != '\0' ? setup->address : address;
	setup->name = name != NULL ? name : name_of_host(setup);
	REFUSE_IF(ctx, !name_is_plain(setup->name),
		"name \"%s\": must be 1 to 63 of a-z A-Z 0-9 - _ .; give another with --name",
		setup->name);
	if (address == NULL && setup->invitation.address != NULL) {
		address = ip_towards(setup, setup->invitation.address);
	}
	setup->address = with_port(setup, address != NULL ? address : ip_of_host(setup));
	check_address(setup);
	warn_if_temporary(setup);
}
