/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the workloads of a member that stays save their state, before other members stop and end the
 * majority. The runs would lose their leases soon afterwards, and could save nothing then.
 *
 * The agent stops each run and reports that. The workloads rest: they keep their node, and start
 * there again when a majority is back. So this moves no ownership, and a wrong guess costs only a
 * restart. Loop thread only.
 */
#ifndef BLX_HOST_REST_H
#define BLX_HOST_REST_H

#include <stdint.h>

struct blx__steward;

struct blx__rest {
	uint64_t since_ns; /* the majority has been about to end since then; 0: it is not */
	uint64_t until_ns; /* the voters that hand over wait no longer; 0: not known yet */
	uint64_t due_ns;   /* when the workloads last had to rest */
};

/* Call on each tick of a member with a driver that has BLX_DRIVER_HANDS_OVER. */
void blx__rest_tick(struct blx__steward *steward);

#endif
