/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deletes the replicas that a rebuild has set aside (snapshot/set_aside.h), once no group needs
 * them: the member has refilled each of these replicas, or its group works without the member.
 */
#ifndef BLX_MEMBER_REFILL_H
#define BLX_MEMBER_REFILL_H

struct blx__node;

/* Looks for such files, and adds a module if there are any. Blocks. Call before the member begins.
 * After a failure the files stay until the next start. */
void blx__refill_open(struct blx__node *node);

#endif
