/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the reasons against a node that outlast a change of what runs there. Pure. */
#ifndef BLX_PLAN_LASTING_H
#define BLX_PLAN_LASTING_H

#include "placement/place.h"

/* Returns them as bits of enum blx__plan_reason. */
static inline uint64_t blx__lasting_reasons(const struct blx__place_request *request)
{
	uint64_t lasting = UINT64_C(1) << BLX__REASON_TAINT | UINT64_C(1) << BLX__REASON_UNMANNED;

	for (size_t i = 0; i < request->constraints_count; i++) {
		int kind = request->constraints[i].kind;

		if (kind != BLX__CONSTRAINT_APART_FROM && kind != BLX__CONSTRAINT_TOGETHER_WITH &&
			kind != BLX__CONSTRAINT_MAX_PER_NODE && kind != BLX__CONSTRAINT_SPREAD) {
			lasting |= UINT64_C(1) << (BLX__REASON_CONSTRAINT + i);
		}
	}
	return lasting;
}

#endif
