/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the cluster can keep the time that failover.time asks for. */
#ifndef BLX_OPS_FINDINGS_FAILOVER_H
#define BLX_OPS_FINDINGS_FAILOVER_H

#include "ops/doctor/exam.h"

/* Checks the settings that do not follow failover.time. */
void blx__findings_check_failover_settings(struct exam *exam);

/* Checks whether the guard of a member's host keeps the fence timeouts. */
void blx__findings_check_failover_guard(struct exam *exam, const char *name, const json_t *scrape);

/* Checks the elections and the disk of a voter. trip_s is the round trip to the farthest other
 * voter, whose name is farthest; NULL: all are near. Returns whether it has reported that round
 * trip. */
bool blx__findings_check_failover_voter(struct exam *exam, const char *name, const json_t *scrape,
	const char *farthest, double trip_s);

#endif
