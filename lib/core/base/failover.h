/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of a failover that the members and the doctor share. */
#ifndef BLX_BASE_FAILOVER_H
#define BLX_BASE_FAILOVER_H

/* failover.time is this many election timeouts, but these never exceed their default. */
#define BLX__FAILOVER_ELECTIONS       12
#define BLX__FAILOVER_ELECTION_MAX_MS 1000

/* How long the leader waits for a host that needs this time by its own clock, as blx__fence_ns()
 * explains. For any unit and type. */
#define BLX__FENCE_WAIT(host, margin) ((host) / 4 * 5 + (margin))

#endif
