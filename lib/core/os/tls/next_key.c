/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/next_key.h"

#include "core/os/private_file.h"
#include "core/os/tls/keys.h"

#include <blixard/error.h>

int blx__next_key_make(
	const struct blx__files *files, const char *dir, struct blx__pin *ret_pin, blx_error *error)
{
	struct blx__keypair key;
	int rv = blx__keypair_make(&key, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__private_write(files, dir, BLX__NEXT_KEY_FILE, key.text, error);
	if (rv == 0) {
		*ret_pin = key.pin;
	}
	blx__keypair_finish(&key);
	return rv;
}

static int next_read(const struct blx__files *files, const char *dir, struct blx__keypair *ret_key,
	blx_error *error)
{
	char *text;
	int rv = blx__private_read(files, dir, BLX__NEXT_KEY_FILE, &text, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__keypair_parse(text, ret_key, error);
	blx__private_free(text);
	return rv;
}

int blx__next_key_pin(
	const struct blx__files *files, const char *dir, struct blx__pin *ret_pin, blx_error *error)
{
	struct blx__keypair key;
	int rv = next_read(files, dir, &key, error);

	if (rv == 0) {
		*ret_pin = key.pin;
		blx__keypair_finish(&key);
	}
	return rv;
}

int blx__next_key_install(const struct blx__files *files, const char *dir, blx_error *error)
{
	struct blx__keypair key;
	int rv = next_read(files, dir, &key, error);

	if (rv == 0) {
		rv = blx__keypair_write(files, dir, &key, error);
		blx__keypair_finish(&key);
	}
	return rv;
}

int blx__next_key_remove(const struct blx__files *files, const char *dir, blx_error *error)
{
	return blx__private_remove(files, dir, BLX__NEXT_KEY_FILE, error);
}
