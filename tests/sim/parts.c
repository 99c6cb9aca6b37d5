/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a simulated unit, which come up and go down as one, and its second permit. */
#include "manager.h"

static void parts_set(struct sim_unit *unit, bool is_up)
{
	if (unit->has_parts_up != is_up) {
		unit->has_parts_up = is_up;
		sim_tell(sim_manager_world(unit->manager), unit->manager->env->host.name,
			"  the parts of u%u are %s", unit->number, is_up ? "up" : "down");
		sim_unit_tell_soon(unit);
	}
}

int sim_parts_raise(struct sim_unit *unit, const struct sim_message *message)
{
	unit->needs_parts = message->has_parts;
	unit->needs_data_permit = message->has_data;
	if (!message->has_parts) {
		return 0;
	}
	if (!sim_unit_may_start(unit)) {
		return BLX_ESKIPPED;
	}
	unit->are_parts_ending = false;
	unit->has_data_permit = message->verb != BLX__UNIT_PREPARE;
	parts_set(unit, true);
	return 0;
}

void sim_parts_lower(struct sim_unit *unit)
{
	unit->has_data_permit = false;
	unit->are_parts_ending = unit->has_parts_up && sim_unit_is_active(unit);
	parts_set(unit, unit->are_parts_ending);
}

bool sim_parts_allow_start(const struct sim_unit *unit)
{
	return (!unit->needs_parts || unit->has_parts_up) &&
	       (!unit->needs_data_permit || unit->has_data_permit);
}
