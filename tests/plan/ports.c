/* SPDX-License-Identifier: Apache-2.0 */
#include "ports.h"

#include "core/base/assert.h"
#include "store/record/input/delivery.h"
#include "store/record/service/port_variables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct story_ports story_ports;

static bool is_bound(uint16_t port)
{
	unsigned index = (unsigned)port - BLX__ASSIGN_FIRST;

	return index < 32 && (story_ports.occupied >> index & 1) != 0;
}

/* The processes of units have bound nothing yet, so only the agent can keep them apart. */
void ports_init_host(struct host *host)
{
	host->base.agent.assign.is_bound = is_bound;
	if (story_ports.count != 0) {
		host->base.agent.assign.count = story_ports.count;
	}
}

int ports_check_start(const struct unit *unit, const struct blx__unit_call *call, blx_error *error)
{
	const struct blx__unit_setup *setup = call->setup;
	struct blx__delivery delivery = {.problem = ""};

	if (setup != NULL && setup->inputs != NULL &&
		(call->verb == BLX_UNIT_RESTART || !blx__unit_is_up(&unit->status))) {
		(void)blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery);
	}
	return strstr(delivery.problem, "free number") != NULL
		       ? blx__error_set(error, BLX_EDEPENDENCY, "%s", delivery.problem)
		       : 0;
}

static uint16_t port_of(const struct blx__unit_setup *setup)
{
	struct blx__delivery delivery;
	struct blx__input input;

	if (setup->inputs == NULL ||
		blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return 0;
	}
	while (blx__delivery_next(&delivery.inputs, &input)) {
		if (blx__variable_is_port(input.name, input.text)) {
			return (uint16_t)strtoul(input.text, NULL, 10);
		}
	}
	return 0;
}

void ports_note_start(
	const struct host *host, struct unit *unit, const struct blx__unit_setup *setup)
{
	size_t len = 0;

	unit->port = setup != NULL ? port_of(setup) : 0;
	unit->args[0] = '\0';
	for (size_t i = 1; setup != NULL && setup->argv != NULL && setup->argv[i] != NULL; i++) {
		(void)snprintf(unit->args + len, sizeof unit->args - len, " %s", setup->argv[i]);
		len = strlen(unit->args);
	}
	for (unsigned i = 0; unit->port != 0 && i < host->count; i++) {
		const struct unit *other = &host->list[i];

		INVARIANT(other == unit || other->port != unit->port ||
			  blx__unit_is_inactive(&other->status));
	}
}
