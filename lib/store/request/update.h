/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Encodes BLX__OP_UPDATE, which changes the address, the keys, or both of a member in the
 * configuration. The request is idempotent, because the new value replaces the old one. Pure.
 */
#ifndef BLX_REQUEST_UPDATE_H
#define BLX_REQUEST_UPDATE_H

#include "core/base/buf.h"
#include "core/base/pin.h"

#include <stddef.h>

/* With the NUL. */
#define BLX__UPDATE_NAME_SIZE    64
#define BLX__UPDATE_ADDRESS_SIZE 256

struct blx__update {
	char name[BLX__UPDATE_NAME_SIZE];
	char address[BLX__UPDATE_ADDRESS_SIZE]; /* empty: it stays */
	struct blx__pins pins;                  /* none: they stay */
};

void blx__update_put(struct blx__buf *buf, const struct blx__update *update);

/* BLX_EPROTO: malformed. Does not check that the texts are a valid name and address. */
int blx__update_get(const void *data, size_t len, struct blx__update *ret_update);

#endif
