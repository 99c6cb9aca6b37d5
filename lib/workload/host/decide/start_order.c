/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/start_order.h"

bool blx__agent_start_may_wait(const struct blx__agent_wish *wish, const blx_unit_status *status)
{
	return wish->has_after && !wish->migrating && status != NULL &&
	       (wish->vm ? !blx__unit_is_up(status) : blx__unit_is_down(status));
}
