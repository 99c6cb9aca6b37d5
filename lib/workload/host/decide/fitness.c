/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/fitness.h"

#include "core/base/assert.h"
#include "store/record/service/unit_report.h"

void blx__fitness_note(struct blx__fitness *fitness, unsigned lacks, uint64_t now_ns)
{
	PRE((lacks & ~(unsigned)BLX__UNIT_LACKS_ALL) == 0);

	if (fitness->is_known && ((fitness->lacks ^ lacks) & BLX__UNIT_LACKS_CARRIER) != 0) {
		uint64_t age_ns = now_ns - fitness->carrier_ns;

		if ((lacks & BLX__UNIT_LACKS_CARRIER) == 0) {
			fitness->lost_ns += fitness->carrier_ns != 0 ? age_ns : 0;
		} else if (age_ns >= BLX__CARRIER_BACK_NS) {
			fitness->lost_ns = 0;
		}
		fitness->carrier_ns = now_ns;
	}
	fitness->is_known = true;
	fitness->lacks = lacks;
}

/* The carrier comes first, because only it concerns a unit that runs. */
int blx__fitness_fault_of(unsigned lacks, const struct blx__agent_wish *wish)
{
	if ((lacks & BLX__UNIT_LACKS_CARRIER) != 0) {
		return BLX__UNIT_FAULT_NO_CARRIER;
	}
	if ((lacks & BLX__UNIT_LACKS_PROGRAM) != 0) {
		return BLX__UNIT_FAULT_NO_PROGRAM;
	}
	if ((lacks & BLX__UNIT_LACKS_USER) != 0) {
		return BLX__UNIT_FAULT_NO_USER;
	}
	if ((lacks & (BLX__UNIT_LACKS_PART | BLX__UNIT_LACKS_GUARD)) == BLX__UNIT_LACKS_PART) {
		return BLX__UNIT_FAULT_NO_PART;
	}
	if ((lacks & (BLX__UNIT_LACKS_RESET | BLX__UNIT_LACKS_GUARD)) == BLX__UNIT_LACKS_RESET) {
		return BLX__UNIT_FAULT_NO_RESET;
	}
	return (lacks & BLX__UNIT_LACKS_GUARD) != 0 && !wish->shared ? BLX__UNIT_FAULT_NO_GUARD
								     : BLX__UNIT_FAULT_NONE;
}

int blx__fitness_fault(
	const struct blx__fitness *fitness, const struct blx__agent_wish *wish, uint64_t now_ns)
{
	uint64_t age_ns = fitness->carrier_ns != 0 ? now_ns - fitness->carrier_ns : UINT64_MAX;
	unsigned lacks = fitness->lacks;

	if (wish->owned && age_ns < BLX__CARRIER_LOST_NS &&
		age_ns + fitness->lost_ns < BLX__CARRIER_LOST_NS) {
		lacks &= ~(unsigned)BLX__UNIT_LACKS_CARRIER;
	} else if (!wish->owned && age_ns < BLX__CARRIER_BACK_NS) {
		lacks |= BLX__UNIT_LACKS_CARRIER;
	}
	return blx__fitness_fault_of(lacks, wish);
}
