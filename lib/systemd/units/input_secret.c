/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/input_secret.h"

#include "core/base/mem.h"
#include "core/os/tls/seal.h"
#include "store/record/input/secret.h"
#include "systemd/units/unit.h"

#include <blixard/secret.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

/* A credential of this process comes first, so that systemd can decrypt the file or fetch it from
 * elsewhere. The file is read at each start, so a new key needs no restart. */
static int read_keys(char ret_path[PATH_MAX], struct blx__seal_keys **ret_keys, blx_error *error)
{
	const char *dir = secure_getenv("CREDENTIALS_DIRECTORY");
	blx_error why = BLX_ERROR_INIT;
	int rv;

	(void)snprintf(ret_path, PATH_MAX, "%s/blixard.key", dir != NULL ? dir : "");
	if (dir == NULL || access(ret_path, F_OK) != 0) {
		(void)snprintf(ret_path, PATH_MAX, BLX_SECRET_KEY_FILE);
	}
	rv = blx__seal_keys_read(ret_path, ret_keys, &why);
	return rv == 0 ? 0
		       : blx__error_set(error, rv,
				 "this host has no usable key for secrets: %.200s", why.message);
}

int blx__unit_input_decrypt(
	const struct blx__input *input, uint8_t **ret_value, size_t *ret_len, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	struct blx__seal_keys *keys = NULL;
	const struct blx__seal_key *key;
	char key_file[PATH_MAX];
	int rv = read_keys(key_file, &keys, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__secret_decode(input->data, input->len, &secret, NULL);
	key = rv == 0 ? blx__seal_keys_find(keys, secret->key) : NULL;
	if (rv == 0 && key == NULL) {
		blx__seal_keys_free(keys);
		return blx__error_set(error, BLX_EPERM,
			"%.80s lacks the key of the secret %.64s; copy the current file to this "
			"host",
			key_file, input->text);
	}
	rv = rv != 0 ? rv : blx__unseal(key, input->text, secret->sealed, ret_value, ret_len);
	blx__seal_keys_free(keys);
	return rv == 0 ? 0
		       : blx__error_set(error, rv == BLX_ENOMEM ? rv : BLX_ECORRUPT,
				 "decrypt the secret %.64s: %s", input->text,
				 rv == BLX_ENOMEM ? "out of memory"
						  : "its record was changed; put it again");
}

void blx__unit_keys_format(struct blx__buf *buf)
{
	struct blx__seal_keys *keys = NULL;
	char key_file[PATH_MAX];
	int rv = read_keys(key_file, &keys, NULL);

	if (rv == BLX_ENOMEM) {
		return;
	}
	blx__buf_append(buf, BLX__RULES_KEYS_LINE, strlen(BLX__RULES_KEYS_LINE));
	for (size_t i = 0; rv == 0 && i < keys->count; i++) {
		blx__buf_append(buf, " ", 1);
		blx__buf_append(buf, keys->keys[i].public, strlen(keys->keys[i].public));
	}
	blx__buf_append(buf, "\n", 1);
	blx__seal_keys_free(keys);
}

int blx__secret_dir_check(int dir_fd, const char *dir, blx_error *error)
{
	struct statfs fs;

	return fstatfs(dir_fd, &fs) == 0 &&
			       (fs.f_type == TMPFS_MAGIC || (uint32_t)fs.f_type == RAMFS_MAGIC)
		       ? 0
		       : blx__error_set(error, BLX_EPERM,
				 "%.120s is not on a tmpfs, and secrets are never written to a "
				 "disk",
				 dir);
}
