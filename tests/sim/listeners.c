/* SPDX-License-Identifier: Apache-2.0 */
#include "listeners.h"

#include "address.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "member.h"
#include "store/record/input/delivery.h"
#include "workload/host/check/prober.h"
#include "workload/host/run/agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool sim_unit_lacks_port(const struct sim_unit *unit)
{
	return unit->port == 0 && unit->manager->foreign_port == SIM_FIRST_PORT + unit->number;
}

uint16_t sim_port_of_setup(const struct blx__unit_setup *setup)
{
	struct blx__delivery delivery;
	struct blx__input input;

	if (setup == NULL || setup->inputs == NULL ||
		blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return 0;
	}
	while (blx__delivery_next(&delivery.inputs, &input)) {
		if (strcmp(input.name, "BLIXARD_PORT_MAIN") == 0) {
			return (uint16_t)strtoul(input.text, NULL, 10);
		}
	}
	return 0;
}

/* NULL: no process of the host has that assigned port. */
static struct sim_unit *holder_of(
	struct sim_manager *manager, uint16_t port, const struct sim_unit *but)
{
	for (unsigned i = 0; port != 0 && i < manager->copies->count; i++) {
		struct sim_unit *unit = &manager->list[i];

		if (unit != but && unit->has_process && unit->port == port) {
			return unit;
		}
	}
	return NULL;
}

void sim_unit_judge_port(const struct sim_unit *unit)
{
	const struct sim_unit *other = holder_of(unit->manager, unit->port, unit);

	if (other != NULL) {
		sim_fail(sim_manager_world(unit->manager), "u%u and u%u run with the port %u on %s",
			other->number, unit->number, (unsigned)unit->port,
			unit->manager->env->host.name);
	}
}

static bool is_working(const struct sim_unit *unit)
{
	const struct sim_manager *manager = unit->manager;

	return unit->has_process && !unit->is_hung && !sim_unit_lacks_port(unit) &&
	       (manager->copies->failing_on[unit->number] >> manager->env->host.number & 1) == 0;
}

bool sim_unit_answers(const struct sim_unit *unit, const char *address)
{
	const struct sim_manager *manager = unit->manager;

	return unit->active == BLX_UNIT_ACTIVE && is_working(unit) &&
	       manager->suspension.rate_ppm == 0 &&
	       (address[0] == '\0' ||
		       (!manager->lacks_carrier && strcmp(sim_address_of(unit), address) == 0));
}

bool sim_unit_passes_probe(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	bool passes = unit->has_process && (manager->calm || !sim_chance(&manager->hangs, 30));

	if (unit->has_process && !unit->is_hung && !manager->calm &&
		sim_chance(&manager->hangs, 20)) {
		sim_tell(sim_manager_world(manager), manager->env->host.name, "  u%u hangs",
			unit->number);
		unit->is_hung = true;
	}
	passes = passes && is_working(unit);
	if (!passes) {
		unit->probe_failed_ns = sim_manager_world(manager)->now_ns;
	}
	return passes;
}

/* ---- the prober ----------------------------------------------------------------- */

struct blx__prober {
	struct sim_manager *manager; /* borrowed */
};

struct blx__probe {
	struct blx__probe_result result;
};

__typeof__(blx__prober_create) __wrap_blx__prober_create;
__typeof__(blx__prober_destroy) __wrap_blx__prober_destroy;
__typeof__(blx__probe_begin) __wrap_blx__probe_begin;
__typeof__(blx__probe_result) __wrap_blx__probe_result;
__typeof__(blx__probe_release) __wrap_blx__probe_release;

struct blx__prober *__wrap_blx__prober_create(const char *own_address)
{
	struct blx__prober *prober = blx__calloc(1, sizeof *prober);

	prober->manager = &blx__container_of(sim_env_current(), struct sim_member, env)->manager;
	return prober;
}

void __wrap_blx__prober_destroy(struct blx__prober *prober)
{
	blx__free(prober);
}

/* The kernel delivers to an address that the host has, also without a carrier. */
static bool has_address(const struct sim_manager *manager, const struct blx__probe_request *request)
{
	size_t len = strcspn(request->address, "/");
	bool has = request->place != BLX__PROBE_AT_FLOATING;

	for (unsigned i = 0; !has && i < manager->copies->count; i++) {
		const char *up = sim_address_of(&manager->list[i]);

		has = strncmp(up, request->address, len) == 0 && up[len] == '/';
	}
	return has;
}

/* The sockets of the units are left out, as those of owners that are not known would be. */
static struct blx__probe *list_servers(const struct sim_manager *manager)
{
	struct blx__probe *probe = blx__calloc(1, sizeof *probe);
	struct blx__servers *servers = blx__malloc(sizeof *servers);

	servers->published = (struct blx__endpoints){
		.list[0].v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}},
		.count = 1};
	servers->count = manager->foreign_port != 0;
	servers->list[0] =
		(struct blx__server){.bound.v4 = {.sin_family = AF_INET,
					     .sin_port = htons((uint16_t)manager->foreign_port)},
			.cgroup_id = 2,
			.name = "foreign.service"};
	probe->result =
		(struct blx__probe_result){.outcome = BLX__PROBE_PASSED, .servers = servers};
	return probe;
}

/* Returns the probed unit if it runs without its assigned port, as after a start by hand. */
static struct sim_unit *without_port(
	struct sim_manager *manager, const struct blx__probe_request *request)
{
	int number = request->unit[0] != '\0' ? manager->copies->kind->number(request->unit) : -1;

	return number >= 0 && manager->list[number].has_process && manager->list[number].port == 0
		       ? &manager->list[number]
		       : NULL;
}

/* Another server passes the probe, unless the request names the unit that must own the socket. */
static struct blx__probe *probe_port(
	struct sim_manager *manager, const struct blx__probe_request *request)
{
	struct blx__probe *probe = blx__calloc(1, sizeof *probe);
	struct blx__probe_result *result = &probe->result;
	uint16_t port = request->ports[0];
	bool is_fixed = port >= SIM_FIRST_PORT && port < BLX__ASSIGN_FIRST;
	struct sim_unit *unit =
		is_fixed ? &manager->list[port - SIM_FIRST_PORT] : holder_of(manager, port, NULL);
	bool is_foreign = unit != NULL && sim_unit_lacks_port(unit);
	bool passes;

	PRE(request->ports_count == 1);

	result->is_taken = is_foreign && request->unit[0] != '\0';
	passes = !result->is_taken;
	if (passes && request->kind != BLX__PROBE_SOCKETS) {
		passes = has_address(manager, request) &&
			 (is_foreign || (unit != NULL && sim_unit_passes_probe(unit)));
	}
	if (!is_fixed && unit == NULL) {
		unit = without_port(manager, request);
	}
	if (!passes && unit != NULL) {
		unit->probe_failed_ns = sim_manager_world(manager)->now_ns;
	}
	result->outcome = passes ? BLX__PROBE_PASSED : BLX__PROBE_FAILED;
	result->memory = request->memory;
	(void)snprintf(result->text, sizeof result->text, "port %u: %s", (unsigned)port,
		result->is_taken ? "another server listens there" : "no answer");
	return probe;
}

struct blx__probe *__wrap_blx__probe_begin(
	struct blx__prober *prober, const struct blx__probe_request *request)
{
	return request->kind == BLX__PROBE_SERVERS ? list_servers(prober->manager)
						   : probe_port(prober->manager, request);
}

const struct blx__probe_result *__wrap_blx__probe_result(const struct blx__probe *probe)
{
	return &probe->result;
}

void __wrap_blx__probe_release(struct blx__probe *probe)
{
	if (probe != NULL) {
		blx__free(probe->result.servers);
	}
	blx__free(probe);
}
