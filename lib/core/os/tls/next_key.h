/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key that will replace the one in BLX__KEY_FILE. It waits in a file of its own until the other
 * members accept it. Calls block.
 */
#ifndef BLX_SYS_NEXT_KEY_H
#define BLX_SYS_NEXT_KEY_H

#include "core/base/error.h"
#include "core/base/pin.h"
#include "core/os/files.h"

#define BLX__NEXT_KEY_FILE "key.next"

/* Makes and writes the next key, replacing an existing one, and returns its pin. */
int blx__next_key_make(const struct blx__files *files, const char *dir, struct blx__pin *ret_pin,
	blx_error *error);

/* BLX_ENOENT: there is none. BLX_ECORRUPT: it is damaged, and may be removed. */
int blx__next_key_pin(const struct blx__files *files, const char *dir, struct blx__pin *ret_pin,
	blx_error *error);

/* Copies the next key to BLX__KEY_FILE, durably and at once. After a crash the file has either the
 * previous key or this one, so the call can be repeated. */
int blx__next_key_install(const struct blx__files *files, const char *dir, blx_error *error);

/* A missing file counts as removed. */
int blx__next_key_remove(const struct blx__files *files, const char *dir, blx_error *error);

#endif
