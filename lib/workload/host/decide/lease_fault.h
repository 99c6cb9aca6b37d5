/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a host can use a lease, and why not. Pure.
 *
 * The leader relies on a host for as long as renewals arrive. So a host asks for a renewal only
 * when the last one has taken effect: its replica has the leader's revision, and the guard has the
 * new time. Otherwise a host that runs nothing would keep its services for ever. Fewer renewals
 * never endanger the fence.
 */
#ifndef BLX_HOST_LEASE_FAULT_H
#define BLX_HOST_LEASE_FAULT_H

#include "core/base/time.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

/* The interval at which a host without a lease tells the leader why. */
#define BLX__LEASE_FAULT_EVERY_NS BLX__NS_PER_S

struct blx__lease_facts {
	bool has_lapsed;      /* no lease covers this host's services, not even an earlier run's */
	bool awaits_revision; /* a granted renewal waits for the replica */
	bool is_outdated;     /* the replica has lacked committed entries for a lease or longer */
	bool is_disk_full;    /* the log accepts no entries */
	bool owes_hold;       /* the last lease has not reached the guard */
	bool is_resuming;     /* it has, but after a suspension the guard needs further ones */
	bool awaits_fence; /* the lease belongs to another boot, until the leader has fenced it */
	bool may_be_clone; /* below cluster version 6: another host may still have the lease */
	const char *hold_error; /* why the last hold has failed; empty: it has not */
};

/* Returns whether the host may ask for a renewal. */
bool blx__lease_may_renew(const struct blx__lease_facts *facts);

/* Writes why the host has no lease, to follow its name and a colon. Returns false if it has one, or
 * if nothing on this host keeps it from getting one. */
bool blx__lease_fault(const struct blx__lease_facts *facts, char ret_text[BLX__LEASE_FAULT_SIZE]);

#endif
