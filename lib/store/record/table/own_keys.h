/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Until the cluster has the version that adds a field, a key of that name is a user's own. It must
 * never take on the meaning of the field. So hosts ignore it, the leader accepts
 * no new one (table/added.h), and the cluster version does not rise while one is stored. Releases
 * before version 6 have not done this, so their fields are exempt. Pure.
 */
#ifndef BLX_RECORD_OWN_KEYS_H
#define BLX_RECORD_OWN_KEYS_H

#include "store/kv/path.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <stdint.h>

struct blx__service;

struct blx__own_key {
	char path[BLX__PATH_TEXT_SIZE]; /* of the record */
	const char *name;               /* static; NULL: none was found */
};

/* Returns the highest version to which the records in the tree let the cluster rise from that
 * version, and sets the key that bars the next one. UINT32_MAX: no key bars any. Without memory,
 * returns the version itself. */
uint32_t blx__own_keys_limit(
	const struct blx__tree *tree, uint32_t version, struct blx__own_key *ret_key);

/* Clears the own keys in a decoded record. Since they bar the next version, the result stays right
 * when the version rises. */
void blx__own_keys_hide(struct blx__service *service, uint32_t version);

/* Like blx__added_check_put(), but passes the own keys that the stored record has already. */
int blx__own_keys_check_put(const struct blx__txn_line *put, const void *stored, size_t stored_len,
	uint32_t version, blx_error *error);

#endif
