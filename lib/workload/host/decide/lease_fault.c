/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lease_fault.h"

#include "store/record/table/names.h"

#include <stdio.h>

/* A replica that always lags by more than a lease reaches each revision, but too late. */
static bool is_behind(const struct blx__lease_facts *facts)
{
	return facts->awaits_revision || (facts->has_lapsed && facts->is_outdated);
}

bool blx__lease_may_renew(const struct blx__lease_facts *facts)
{
	return !facts->may_be_clone && !is_behind(facts) &&
	       (!facts->owes_hold || facts->is_resuming);
}

bool blx__lease_fault(const struct blx__lease_facts *facts, char ret_text[BLX__LEASE_FAULT_SIZE])
{
	if (!facts->has_lapsed || (!is_behind(facts) && !facts->owes_hold && !facts->awaits_fence &&
					  !facts->may_be_clone)) {
		return false;
	}
	if (is_behind(facts)) {
		(void)snprintf(ret_text, BLX__LEASE_FAULT_SIZE, "%s",
			facts->is_disk_full ? "its disk is full" : "its replica does not catch up");
	} else if (facts->awaits_fence) {
		(void)snprintf(ret_text, BLX__LEASE_FAULT_SIZE,
			"it has crashed, or it is a clone; it waits until its previous boot can "
			"run no service");
	} else if (facts->may_be_clone) {
		(void)snprintf(ret_text, BLX__LEASE_FAULT_SIZE,
			"its disk went back, or it is a clone; it waits until no other host can "
			"run its services");
	} else {
		(void)snprintf(ret_text, BLX__LEASE_FAULT_SIZE,
			"its lease does not reach its guard%s%.120s",
			facts->hold_error[0] != '\0' ? ": " : "", facts->hold_error);
		blx__text_cut_whole(ret_text);
	}
	return true;
}
