/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_origin.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* host: "NAME", "NAME:PORT" or "[IPv6]:PORT". */
static bool needs_dns(const char *host)
{
	bool is_v6 = host[0] == '[';
	size_t len = strcspn(host + is_v6, is_v6 ? "]" : ":");
	char name[INET6_ADDRSTRLEN];
	struct in6_addr address;

	if (len >= sizeof name) {
		return true;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, host + is_v6);
	return strcasecmp(name, "localhost") != 0 &&
	       inet_pton(is_v6 ? AF_INET6 : AF_INET, name, &address) != 1;
}

/* A request with neither header is not a browser's write. Origin only serves old browsers, because
 * a proxy may have changed Host. */
static bool is_cross_site(const struct http_origin *from)
{
	const char *authority;

	if (from->fetch_site != NULL) {
		return strcmp(from->fetch_site, "same-origin") != 0;
	}
	if (from->origin == NULL) {
		return false;
	}
	authority = strstr(from->origin, "://");
	return authority == NULL || from->host == NULL ||
	       strcasecmp(authority + 3, from->host) != 0;
}

const char *blx__http_origin_fault(const struct http_origin *from, bool is_plain)
{
	if (is_cross_site(from)) {
		return "the request comes from another site";
	}
	if (is_plain && (from->host == NULL || needs_dns(from->host))) {
		return "without TLS, open the page as localhost or by an IP address";
	}
	return NULL;
}
