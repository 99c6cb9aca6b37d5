/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/servers.h"

#include <stdlib.h>

bool blx__server_covers(const struct blx__server *server, const union blx__endpoint *at)
{
	if (!blx__endpoint_is_wildcard(&server->bound)) {
		return blx__endpoint_is_same(&server->bound, at);
	}
	return server->bound.any.sa_family == at->any.sa_family ||
	       (server->bound.any.sa_family == AF_INET6 && !server->is_v6_only);
}

static int port_of(const struct blx__server *server)
{
	return blx__endpoint_port(&server->bound);
}

static int by_port(const void *left, const void *right)
{
	return port_of(left) - port_of(right);
}

void blx__servers_sort(struct blx__servers *servers)
{
	qsort(servers->list, servers->count, sizeof servers->list[0], by_port);
}

size_t blx__servers_find(const struct blx__servers *servers, uint16_t port, size_t *ret_first)
{
	size_t low = 0;
	size_t high = servers->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (port_of(&servers->list[middle]) < port) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	while (high < servers->count && port_of(&servers->list[high]) == port) {
		high++;
	}
	*ret_first = low;
	return high - low;
}

bool blx__servers_have(const struct blx__servers *servers, const struct blx__server *server)
{
	size_t first;
	size_t count = blx__servers_find(servers, blx__endpoint_port(&server->bound), &first);

	for (size_t i = first; i < first + count; i++) {
		if (servers->list[i].cgroup_id == server->cgroup_id &&
			blx__endpoint_is_same(&servers->list[i].bound, &server->bound)) {
			return true;
		}
	}
	return false;
}
