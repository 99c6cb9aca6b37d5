/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/secret_env.h"

#include "core/base/launcher.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/seal.h"
#include "store/record/service/unit_strings.h"
#include "systemd/units/input_secret.h"

#include <string.h>

/* In double quotes, systemd takes everything but these four characters literally. */
void blx__env_file_append(struct blx__buf *text, const char *name, const char *value)
{
	blx__buf_append(text, name, strlen(name));
	blx__buf_append(text, "=\"", 2);
	for (const char *at = value; *at != '\0'; at++) {
		blx__buf_append(text, "\\", strchr("\"\\`$", *at) != NULL ? 1 : 0);
		blx__buf_append(text, at, 1);
	}
	blx__buf_append(text, "\"\n", 2);
}

/* A buffer that grows would leave copies of the values. No secret is longer than its record. */
static void reserve(struct blx__secret_env *env, const struct blx__delivery *delivery)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	size_t size = 0;

	while (blx__delivery_next(&inputs, &input)) {
		if (input.is_variable) {
			size += sizeof BLX__LAUNCHER_PREFIX "=\"\"\n" + strlen(input.name) +
				2 * input.len;
		}
	}
	(void)blx__buf_reserve(&env->plain, size);
	(void)blx__buf_reserve(&env->launched, size);
}

/* systemd would log a value that it does not take, so it must never see one. */
static int add_value(struct blx__secret_env *env, const struct blx__input *input,
	const uint8_t *value, size_t len, blx_error *error)
{
	char *string = blx__calloc(1, len + 1);
	int rv = 0;

	if (string == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "set %s: out of memory", input->name);
	}
	if (len > 0) {
		memcpy(string, value, len);
	}
	if (strlen(string) == len && blx__unit_string_check("", string, NULL) == 0) {
		blx__env_file_append(&env->plain, input->name, string);
		blx__buf_append(&env->launched, BLX__LAUNCHER_PREFIX, strlen(BLX__LAUNCHER_PREFIX));
		blx__env_file_append(&env->launched, input->name, string);
	} else {
		rv = blx__error_set(error, BLX_EINVAL,
			"the secret %.64s cannot be the variable %s, because it is not UTF-8 text; "
			"encode it, or read it as a file",
			input->text, input->name);
	}
	blx__wipe(string, len);
	blx__free(string);
	return rv;
}

int blx__secret_env_init(
	struct blx__secret_env *env, const struct blx__delivery *delivery, blx_error *error)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	int rv = 0;

	blx__buf_init(&env->plain);
	blx__buf_init(&env->launched);
	if (delivery->has_secret_env) {
		reserve(env, delivery);
	}
	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		uint8_t *value = NULL;
		size_t len = 0;

		if (input.is_variable) {
			rv = blx__unit_input_decrypt(&input, &value, &len, error);
			rv = rv != 0 ? rv : add_value(env, &input, value, len, error);
			blx__unsealed_free(value, len);
		}
	}
	return rv != 0 || (blx__buf_ok(&env->plain) && blx__buf_ok(&env->launched))
		       ? rv
		       : blx__error_set(error, BLX_ENOMEM, "set the variables: out of memory");
}

int blx__secret_env_write(const struct blx__secret_env *env, int dir_fd)
{
	int rv;

	if (env->plain.len == 0) {
		return 0;
	}
	rv = blx__file_put_at(
		dir_fd, BLX__SECRET_ENV_FILE, (const char *)env->plain.data, env->plain.len);
	return rv != 0 ? rv
		       : blx__file_put_at(dir_fd, BLX__SECRET_ENV_LAUNCHED_FILE,
				 (const char *)env->launched.data, env->launched.len);
}

static void wipe(struct blx__buf *text)
{
	if (text->len > 0) {
		blx__wipe(text->data, text->len);
	}
	blx__buf_finish(text);
}

void blx__secret_env_finish(struct blx__secret_env *env)
{
	wipe(&env->plain);
	wipe(&env->launched);
}
