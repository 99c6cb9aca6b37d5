/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/secret.h"

#include "core/base/base64.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/label.h"

#include <string.h>

#define KEY_LEN 32

#define FIELD(field, type_, ...)                                                                   \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_##type_,                                        \
		.at = offsetof(struct blx__secret, field),                                         \
		.size = sizeof(((struct blx__secret *)0)->field), .always = true, __VA_ARGS__      \
	}

static const struct blx__field fields[] = {
	FIELD(version, INTEGER, .min = 1, .max = INT64_C(1) << 53),
	FIELD(updated_at, TIME, ),
	FIELD(key, TEXT, ),
	FIELD(sealed, TEXT, ),
	{.name = "is_binary",
		.type = BLX__FIELD_BOOL,
		.at = offsetof(struct blx__secret, is_binary),
		.size = sizeof(int),
		.since = BLX__FORMAT_PRIVILEGES},
};

const struct blx__record blx__secret_record = {.what = "a secret",
	.dir = BLX__SECRETS_DIR,
	.size = sizeof(struct blx__secret),
	.extra_at = offsetof(struct blx__secret, extra),
	.fields = fields,
	.count = sizeof fields / sizeof fields[0]};

bool blx__secret_name_ok(const char *name)
{
	size_t len =
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./");

	return len > 0 && len < BLX__SECRET_NAME_SIZE && name[len] == '\0' &&
	       strchr("./-", name[0]) == NULL && name[len - 1] != '/' &&
	       strstr(name, "//") == NULL && strstr(name, "/.") == NULL;
}

static bool is_at_or_below(const uint8_t *key, size_t key_len, const char *dir)
{
	return blx__key_is_within(key, key_len, dir, strlen(dir));
}

bool blx__secret_key_is(const uint8_t *key, size_t key_len)
{
	return is_at_or_below(key, key_len, BLX__SECRETS_DIR) ||
	       is_at_or_below(key, key_len, BLX__SECRET_KEY);
}

static bool is_public_key(const void *text, size_t len)
{
	uint8_t key[KEY_LEN];

	return len == BLX__SECRET_KEY_SIZE - 1 && blx__base64_get(text, sizeof key, key);
}

int blx__secret_decode(
	const void *value, size_t len, struct blx__secret **ret_secret, blx_error *error)
{
	struct blx__secret *secret = blx__malloc(sizeof *secret);
	int rv = secret != NULL ? blx__record_decode(&blx__secret_record, value, len, secret, NULL)
				: BLX_ENOMEM;

	if (rv == 0) {
		blx__free(secret->extra);
		secret->extra = NULL;
		if (secret->version > 0 && secret->sealed[0] != '\0' &&
			is_public_key(secret->key, strlen(secret->key))) {
			*ret_secret = secret;
			return 0;
		}
	}
	blx__free(secret);
	return rv == BLX_ENOMEM ? blx__error_set(error, rv, "a secret: out of memory")
				: blx__error_set(error, BLX_EINVAL,
					  "the value is not an encrypted secret; use \"blixard "
					  "secret put\"");
}

int blx__secret_put_check(const struct blx__txn_line *put, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	char path[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	const char *name;
	int rv;

	if (!blx__secret_key_is(put->key, put->key_len)) {
		return 0;
	}
	(void)blx__path_format(put->key, put->key_len, path);
	if (is_at_or_below(put->key, put->key_len, BLX__SECRET_KEY)) {
		return is_public_key(put->value, put->value_len)
			       ? 0
			       : blx__error_set(error, BLX_EINVAL,
					 "%.80s: the value is not a public key; use \"blixard "
					 "secret use-key\"",
					 path);
	}
	name = path + strlen("/" BLX__SECRETS_DIR);
	rv = name[0] == '/' && blx__secret_name_ok(name + 1)
		     ? blx__secret_decode(put->value, put->value_len, &secret, &why)
		     : blx__error_set(&why, BLX_EINVAL, "needs " BLX__SECRET_NAME_MUST_BE);
	return rv == 0 ? 0
		       : blx__error_set(error, rv, "%.80s: %.200s",
				 blx__key_label(put->key, put->key_len, path), why.message);
}
