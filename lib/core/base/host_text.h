/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a string can stand for a host in another program's configuration. Pure. */
#ifndef BLX_BASE_HOST_TEXT_H
#define BLX_BASE_HOST_TEXT_H

#include "core/base/endpoint_text.h"

#include <arpa/inet.h>

/* Takes an IP address without a port, a prefix or brackets, and a host name. The last label of a
 * name is no number (RFC 1123, section 2.1), so 10.0.0.999 is neither. */
static inline bool blx__is_host(const char *host)
{
	size_t end = strlen(host);
	struct in6_addr ip;
	size_t start;

	if (inet_pton(AF_INET, host, &ip) == 1 || inet_pton(AF_INET6, host, &ip) == 1) {
		return true;
	}
	end -= end > 0 && host[end - 1] == '.';
	for (start = end; start > 0 && host[start - 1] != '.'; start--) {
	}
	return blx__is_plain_host(host) && strchr(host, ':') == NULL && host[0] != '.' &&
	       strstr(host, "..") == NULL && strspn(host + start, "0123456789") < end - start;
}

#endif
