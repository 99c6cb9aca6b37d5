/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The root of a handle: all its paths are below it, so it names nothing outside. Keys are moved
 * below the root before they are sent, and back when they arrive. Leases belong to the cluster:
 * "/:leases/ID" names the lease itself.
 *
 * A root separates programs that trust each other. It grants and denies no rights; access rules do.
 */
#ifndef BLX_CLIENT_ROOT_H
#define BLX_CLIENT_ROOT_H

#include "core/base/error.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__ask;

/* path may be NULL, as "/": no root. BLX_EINVAL. */
int blx__root_parse(const char *path, struct blx__key *ret_root, blx_error *error);

/* Returns 0, or BLX_EPERM if the operation reaches beyond the paths below the root. */
int blx__root_allows(const blx_client *client, uint8_t op, blx_error *error);

/* Moves the key below the root. BLX_EPERM: it is of the cluster. BLX_ETOOBIG. */
int blx__root_enter(
	const blx_client *client, uint8_t key[BLX__KEY_LEN_MAX], size_t *len, blx_error *error);

/* Like blx__path_parse(), and moves the key below the root. */
int blx__root_path(const blx_client *client, const char *path, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_len, blx_error *error);

/* Writes a pattern below the root as text. The pattern must be valid. BLX_EPERM, BLX_ETOOBIG. */
int blx__root_pattern(const blx_client *client, const char *pattern,
	char ret_text[BLX__PATTERN_LEN_MAX + 1], blx_error *error);

/* Copies the transaction with all keys below the root, to an empty one. */
int blx__root_txn(const blx_client *client, const struct blx__txn *txn, struct blx__txn *ret_txn,
	blx_error *error);

/* Writes the path of a key from a member as this handle names it. Returns false if the key is
 * neither below the root nor a lease. */
bool blx__root_format(const struct blx__key *root, const uint8_t *key, size_t len,
	char ret_path[BLX__PATH_TEXT_SIZE]);

/* Returns whether the key is the root or below it. */
bool blx__root_has(const struct blx__key *root, const uint8_t *key, size_t len);

#endif
