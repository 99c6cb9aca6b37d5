/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key by which a member or a client proves who it is: a P-256 key with a certificate that
 * it has signed itself. Both are one text (PEM) and one file, so that they change together.
 * Only the pin of the key counts. The certificate does not expire, and does not name the owner,
 * because every stranger that connects gets it. Calls block for some milliseconds. Any thread.
 */
#ifndef BLX_SYS_KEYS_H
#define BLX_SYS_KEYS_H

#include "core/base/error.h"
#include "core/base/pin.h"
#include "core/os/files.h"

#include <stdint.h>

#define BLX__KEY_FILE    "key.pem"
#define BLX__SECRET_FILE "secret"

#define BLX__SECRET_LEN  32

struct blx__keypair {
	char *text; /* owned; secret; the private key, then the certificate */
	struct blx__pin pin;
};

/* BLX_ENOMEM. */
int blx__keypair_make(struct blx__keypair *ret_key, blx_error *error);

/* Copies the text. BLX_ECORRUPT: it is not a key with its certificate. */
int blx__keypair_parse(const char *text, struct blx__keypair *ret_key, blx_error *error);

/* Wipes and frees the text. */
void blx__keypair_finish(struct blx__keypair *key);

/* ---- the file BLX__KEY_FILE in a directory ---- */

/* Replaces the key durably. After a crash the file has either the old key or the new one. */
int blx__keypair_write(const struct blx__files *files, const char *dir,
	const struct blx__keypair *key, blx_error *error);

/* BLX_ENOENT: the directory has no key. BLX_ECORRUPT: the file is damaged. */
int blx__keypair_read(const struct blx__files *files, const char *dir, struct blx__keypair *ret_key,
	blx_error *error);

/* Makes and writes a key, and returns its pin. BLX_EINUSE: the directory has one already. */
int blx__keypair_create(const struct blx__files *files, const char *dir, struct blx__pin *ret_pin,
	blx_error *error);

/* Returns the pin of the key in the directory. Errors as for blx__keypair_read(). */
int blx__keypair_pin(const struct blx__files *files, const char *dir, struct blx__pin *ret_pin,
	blx_error *error);

/* ---- the file BLX__SECRET_FILE ---- */

/* Writes the secret with which members that do not encrypt identify each other (rpc/proof.h). */
int blx__secret_write(const struct blx__files *files, const char *dir,
	const uint8_t secret[BLX__SECRET_LEN], blx_error *error);

/* BLX_ENOENT: the directory has none. BLX_ECORRUPT. */
int blx__secret_read(const struct blx__files *files, const char *dir,
	uint8_t ret_secret[BLX__SECRET_LEN], blx_error *error);

#endif
