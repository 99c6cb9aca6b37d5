/* SPDX-License-Identifier: Apache-2.0 */
/* Decrypts the secrets among the inputs of a unit, with the host's key file. */
#ifndef BLX_SYS_INPUT_SECRET_H
#define BLX_SYS_INPUT_SECRET_H

#include "store/record/input/delivery.h"

/* Decrypts one secret. Free *ret_value with blx__unsealed_free(). */
int blx__unit_input_decrypt(
	const struct blx__input *input, uint8_t **ret_value, size_t *ret_len, blx_error *error);

/* Appends the line with the public keys of this host (BLX__RULES_KEYS_LINE). */
void blx__unit_keys_format(struct blx__buf *buf);

/* Checks that a secret may be written to the open directory, whose path is dir. BLX_EPERM. */
int blx__secret_dir_check(int dir_fd, const char *dir, blx_error *error);

#endif
