/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/net.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

bool blx__net_parse(const char *text, struct blx__ip_net *ret_net)
{
	size_t len = strcspn(text, "/");
	struct blx__ip_net net = {.ip = {[10] = 0xff, 0xff}, .bits = 128};
	const char *prefix = text + len + 1;
	char ip[INET6_ADDRSTRLEN] = "";

	if (len >= sizeof ip) {
		return false;
	}
	memcpy(ip, text, len);
	net.is_v4 = strchr(ip, ':') == NULL;
	if (inet_pton(net.is_v4 ? AF_INET : AF_INET6, ip, net.is_v4 ? net.ip + 12 : net.ip) != 1) {
		return false;
	}
	if (text[len] == '/') {
		len = strspn(prefix, "0123456789");
		if (len == 0 || len > 3 || prefix[len] != '\0') {
			return false;
		}
		net.bits = (unsigned)strtoul(prefix, NULL, 10) + (net.is_v4 ? 96 : 0);
	}
	*ret_net = net;
	return net.bits <= 128;
}

bool blx__net_contains(const struct blx__ip_net *net, const struct blx__ip_net *address)
{
	size_t whole = net->bits / 8;
	unsigned rest = net->bits % 8;

	return net->is_v4 == address->is_v4 && memcmp(net->ip, address->ip, whole) == 0 &&
	       (rest == 0 || (net->ip[whole] ^ address->ip[whole]) >> (8 - rest) == 0);
}
