/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Encodes the member that a promotion, demotion, removal or transfer concerns: its name. A 0 byte
 * behind the name forces the change (group/membership/majority.h). Members before version 4 take
 * that byte for the end of the name, and treat every change as forced. Pure.
 */
#ifndef BLX_REQUEST_TARGET_H
#define BLX_REQUEST_TARGET_H

#include <stdbool.h>
#include <stddef.h>

/* With the NUL. */
#define BLX__TARGET_NAME_SIZE 64

struct blx__target {
	char name[BLX__TARGET_NAME_SIZE];
	bool is_forced;
};

/* Returns how many bytes, from the start of name, form the body of the request. */
size_t blx__target_len(const char *name, bool is_forced);

/* BLX_EINVAL: too long, or more follows the 0 byte. Does not check that the name is valid. */
int blx__target_decode(const void *data, size_t len, struct blx__target *ret_target);

#endif
