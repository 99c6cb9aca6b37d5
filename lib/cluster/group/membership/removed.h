/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects that this member was removed from the cluster. libraft does not notify a removed
 * server; its leader just stops sending.
 *
 * A member counts as removed in two cases. Either the committed configuration that it has no
 * longer contains it, or a majority of the voters that it knows refuses it as a non-member.
 * The second is proof because a majority commits each membership change, and a voter that has
 * the entry of this member's addition does not refuse it. A member that has lost its key is
 * refused as well, and does not count as removed (lost_key.h).
 *
 * So one voter never decides about the only other one. It may have been restored from an old copy,
 * or distrust a certificate, and the cluster still needs the refused member. Its refusal is enough
 * only if this member has asked for its own removal since its start.
 *
 * A connection to a voter clears its refusal, but does not end the removal: a voter that restarts
 * connects until it learns again that the removal is committed. Only a leader ends it, by sending
 * to this member. That happens if the cause was a certificate that the others did not trust.
 *
 * A removed member idles. It reports the removal in its status, refuses requests that need
 * the cluster, answers local reads from its replica, and dials the others only once a minute.
 * Loop thread only.
 */
#ifndef BLX_GROUP_REMOVED_H
#define BLX_GROUP_REMOVED_H

#include <stdbool.h>

struct blx__group;
struct blx__request;

/* Call on each tick and after each new configuration. Returns true if the result changed. */
bool blx__removed_check(struct blx__group *group);

/* Call before a request is forwarded to the leader. */
void blx__removed_note_forward(struct blx__group *group, const struct blx__request *request);

/* Fails a request that needs the cluster. */
void blx__removed_refuse(struct blx__group *group, struct blx__request *request);

#endif
