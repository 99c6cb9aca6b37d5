/* SPDX-License-Identifier: Apache-2.0 */
/* The list of allowed units of a simulated host. The library decides which list is in force. The
 * host has kept a good one since its first boot. */
#include "manager.h"

#include "systemd/units/list_choice.h"

bool sim_list_is_in_force(const struct sim_manager *manager)
{
	return blx__list_choose(manager->has_broken_list ? BLX__LIST_BROKEN : BLX__LIST_GOOD,
		       true) != BLX__LIST_NONE;
}

const char *sim_list_fault(struct blx__units *units)
{
	return ((struct sim_manager *)units)->has_broken_list ? "/list, line 1: unknown word" : "";
}
