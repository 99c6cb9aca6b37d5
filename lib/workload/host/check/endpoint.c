/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/endpoint.h"

#include "core/os/address.h"
#include "core/os/fd.h"
#include "store/record/table/net.h"

#include <string.h>
#include <unistd.h>

bool blx__endpoint_parse(const char *address, union blx__endpoint *ret_endpoint)
{
	struct blx__ip_net net = {0};

	if (!blx__net_parse(address, &net)) {
		return false;
	}
	memset(ret_endpoint, 0, sizeof *ret_endpoint);
	ret_endpoint->any.sa_family = net.is_v4 ? AF_INET : AF_INET6;
	if (net.is_v4) {
		memcpy(&ret_endpoint->v4.sin_addr, net.ip + 12, sizeof ret_endpoint->v4.sin_addr);
	} else {
		memcpy(&ret_endpoint->v6.sin6_addr, net.ip, sizeof ret_endpoint->v6.sin6_addr);
	}
	return true;
}

socklen_t blx__endpoint_len(const union blx__endpoint *endpoint)
{
	return endpoint->any.sa_family == AF_INET ? sizeof endpoint->v4 : sizeof endpoint->v6;
}

uint16_t blx__endpoint_port(const union blx__endpoint *endpoint)
{
	return ntohs(endpoint->any.sa_family == AF_INET ? endpoint->v4.sin_port
							: endpoint->v6.sin6_port);
}

union blx__endpoint blx__endpoint_with_port(union blx__endpoint endpoint, uint16_t port)
{
	if (endpoint.any.sa_family == AF_INET) {
		endpoint.v4.sin_port = htons(port);
	} else {
		endpoint.v6.sin6_port = htons(port);
	}
	return endpoint;
}

bool blx__endpoint_is_same(const union blx__endpoint *a, const union blx__endpoint *b)
{
	if (a->any.sa_family != b->any.sa_family) {
		return false;
	}
	return a->any.sa_family == AF_INET ? a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr
					   : IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &b->v6.sin6_addr);
}

bool blx__endpoint_is_wildcard(const union blx__endpoint *endpoint)
{
	return endpoint->any.sa_family == AF_INET
		       ? endpoint->v4.sin_addr.s_addr == htonl(INADDR_ANY)
		       : IN6_IS_ADDR_UNSPECIFIED(&endpoint->v6.sin6_addr);
}

/* With ip_nonlocal_bind any address can be bound, but IPv4 has no route from a foreign one. */
bool blx__endpoint_is_local(const union blx__endpoint *endpoint)
{
	union blx__endpoint from = blx__endpoint_with_port(*endpoint, 0);
	union blx__endpoint to = blx__endpoint_with_port(*endpoint, 1);
	bool is_local;
	int fd;

	if (blx__address_on_loopback(&endpoint->any)) {
		return true;
	}
	fd = blx__fd_socket(endpoint->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	is_local = bind(fd, &from.any, blx__endpoint_len(&from)) == 0 &&
		   connect(fd, &to.any, blx__endpoint_len(&to)) == 0;
	(void)close(fd);
	return is_local;
}
