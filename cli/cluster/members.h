/* SPDX-License-Identifier: Apache-2.0 */
/* The members of a new cluster, from --member and the arguments. */
#ifndef BLX_CLI_MEMBERS_H
#define BLX_CLI_MEMBERS_H

#include <blixard/blixard.h>

struct ctx;

struct members {
	blx_member *members; /* owned, with their texts */
	size_t count;
};

/* Returns 0, or the exit code after printing the error. */
int members_read(const struct ctx *ctx, struct members *ret_members);
void members_finish(struct members *members);

#endif
