/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects that this member does not have the key by which the others know it, because its key.pem
 * was lost or replaced. They refuse this member as if it had been removed. It could continue with
 * its former key, so it does not idle, and its errors name the remedy.
 */
#ifndef BLX_GROUP_LOST_KEY_H
#define BLX_GROUP_LOST_KEY_H

#include "cluster/raft/members.h"
#include "core/os/stream.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__request;

/* Returns whether the net uses another key than the configuration has for the member. is_plain: the
 * others may accept a member without a key. Pure. */
bool blx__lost_key(const struct blx__members *members, uint64_t own_id, const struct blx__net *net,
	bool is_plain);

/* Call often. Detects a lost key, and logs it once. A member that has a leader has not lost its
 * key. */
void blx__lost_key_check(struct blx__group *group);

/* Fails a request that needs the other members, with the remedy in the message. */
void blx__lost_key_refuse(const struct blx__group *group, struct blx__request *request);

#endif
