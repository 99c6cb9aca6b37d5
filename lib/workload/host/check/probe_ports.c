/* SPDX-License-Identifier: Apache-2.0 */
/* Judges the declared ports of a service by their sockets, without a connection. A port at which
 * nobody listens is no fault: it may be for UDP, or a firewall may forward it. */
#include "workload/host/check/probe.h"

#include <stdio.h>

/* Clients try each published address, so one that is the unit's is enough. */
static struct blx__listening port_inspect(
	struct blx__probe_host *host, struct blx__probe *probe, uint16_t port)
{
	struct blx__owner_memory *owners = &probe->result.memory.owners;
	struct blx__listening worst = {.is_own = false};

	for (unsigned i = 0; i < probe->published_count; i++) {
		union blx__endpoint at = blx__endpoint_with_port(probe->targets[i], port);
		struct blx__listening found =
			blx__listeners_find(&host->listeners, &at, probe->request.unit, owners);

		if (!found.is_taken && !found.is_own_elsewhere) {
			return found;
		}
		worst = worst.is_taken ? worst : found;
	}
	if (probe->published_count > 0 &&
		blx__listeners_may_use_udp(&host->listeners, port, probe->request.unit, owners)) {
		return (struct blx__listening){.is_own = true};
	}
	return worst;
}

bool blx__probe_inspect(struct blx__probe_host *host, struct blx__probe *probe,
	char ret_cause[BLX__PROBE_TEXT_SIZE])
{
	const struct blx__probe_request *request = &probe->request;
	bool has_own = false;
	bool has_taken = false;

	for (size_t i = 0; i < request->ports_count; i++) {
		struct blx__listening found;

		if (request->ports[i] == request->port) {
			continue;
		}
		found = port_inspect(host, probe, request->ports[i]);
		has_own = has_own || found.is_own || found.is_own_elsewhere;
		if (found.is_taken || found.is_own_elsewhere) {
			probe->result.unreachable_ports |= (uint8_t)(1U << i);
		}
		if (found.is_taken && !has_taken) {
			has_taken = true;
			(void)snprintf(ret_cause, BLX__PROBE_TEXT_SIZE,
				"port %u: " BLX__PROBE_TAKEN_FORMAT, (unsigned)request->ports[i],
				found.taker);
		}
	}
	return has_own || !has_taken;
}
