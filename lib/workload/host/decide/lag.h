/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a host lags in a group of sharded services. Pure.
 *
 * The agent reports on a service only from its current record. While the host's replica of the
 * service's group lags, the record therefore stays as it is, whatever happens to the unit. The host
 * lease does not end that, because it depends on the system group alone. So the host says in its
 * node's record that it lags, and its services then do not count as ready (service/verdict.h).
 */
#ifndef BLX_HOST_LAG_H
#define BLX_HOST_LAG_H

#include "core/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/* A replica lags if it needs this long for a committed entry. It must then keep up for as long, in
 * which time the agent reports what has happened meanwhile. */
#define BLX__LAG_NS BLX__NS_PER_S

struct blx__lag_facts {
	bool has_leader;   /* false during an election */
	bool is_confirmed; /* the host has a replica, and the catalog has confirmed it */
	uint64_t applied;  /* by that replica */
	uint64_t commit;   /* as a leader has last reported it */
};

/* Zeroed: the host does not lag. */
struct blx__lag {
	uint64_t commit;    /* the replica is timed until it has applied this index */
	uint64_t commit_ns; /* since when; 0: it is not timed */
	uint64_t until_ns;  /* the host counts as lagging until then */
};

/* Call on each tick. Returns whether the host lags. */
bool blx__lag_note(struct blx__lag *lag, const struct blx__lag_facts *facts, uint64_t now_ns);

#endif
