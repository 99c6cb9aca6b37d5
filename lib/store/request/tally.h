/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the requests that a member has answered. A forwarded request counts only at the member
 * that accepted it, so that sums over members are right. Loop thread only. */
#ifndef BLX_REQUEST_TALLY_H
#define BLX_REQUEST_TALLY_H

#include "core/base/metric.h"
#include "store/request/request.h"
#include "store/request/surge.h"

/* Room for operations and error codes. Further ones count as the last, which has no name. */
#define BLX__TALLY_OPS      48
#define BLX__TALLY_CODES    48
#define BLX__TALLY_SUBJECTS (BLX__SUBJECT_CLIENT + 1)

/* All zero is an empty one. */
struct blx__tally {
	struct blx__tally_op {
		struct blx__histogram times;
		uint64_t ended[BLX__TALLY_CODES][BLX__TALLY_SUBJECTS];
	} ops[BLX__TALLY_OPS];
	uint64_t writes[BLX_OUTCOME_UNKNOWN + 1][BLX__TALLY_CODES];
	uint64_t request_bytes;
	uint64_t answer_bytes;
	uint64_t busy; /* refused for a limit */
	struct blx__surge surge;
};

void blx__tally_add(struct blx__tally *tally, const struct blx__request *request,
	const struct blx__response *response);
void blx__tally_metrics(const struct blx__tally *tally, struct blx__metrics *out);

#endif
