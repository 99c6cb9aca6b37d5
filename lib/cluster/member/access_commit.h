/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a change of clients or access rules outlast a restart without a quorum. Loop thread only.
 *
 * A member starts from the entries that its log knows to be committed, and only a later entry tells
 * that. So a member that has applied such a change asks the leader for an empty entry. If it stops
 * before that arrives, it serves only administrators until it has caught up (serve/permit.c).
 */
#ifndef BLX_NODE_ACCESS_COMMIT_H
#define BLX_NODE_ACCESS_COMMIT_H

#include <stdbool.h>
#include <stdint.h>

struct blx__clients;
struct blx__group;

/* Zeroed: nothing is due. */
struct blx__access_commit {
	bool is_due;
	bool is_writing;
	uint64_t retry_ns; /* a write that fails is not repeated before */
};

/* Call after entries were applied, and regularly. Clears clients->written. */
void blx__access_commit_poll(
	struct blx__access_commit *commit, struct blx__group *group, struct blx__clients *clients);

#endif
