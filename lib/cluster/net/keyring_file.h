/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys of the members, in the file BLX__KEYS_FILE of a data directory. A member that has just
 * joined has no configuration yet, and trusts the members in this file. Each line has the id of a
 * member and the pins of its keys. Calls block.
 */
#ifndef BLX_NET_KEYRING_FILE_H
#define BLX_NET_KEYRING_FILE_H

#include "cluster/net/keyring.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/os/files.h"

#define BLX__KEYS_FILE "keys"

/* Writes what blx__keyring_put() has made, for a member that joins. BLX_EPROTO: malformed. */
int blx__keyring_write(const struct blx__files *files, const char *dir, struct blx__reader *keys,
	blx_error *error);

/* Adds what the file has. A missing file counts as empty. BLX_ECORRUPT. */
int blx__keyring_read(const struct blx__files *files, const char *dir, struct blx__keyring *keyring,
	blx_error *error);

#endif
