/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_inputs.h"

#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "core/os/tls/seal.h"
#include "store/record/input/secret.h"

#include <blixard/secret.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/vfs.h>
#include <unistd.h>

struct secrets {
	struct blx__seal_keys *keys; /* owned; NULL: not read yet */
	char key_file[BLX__INPUTS_PATH_SIZE];
	struct {
		uint8_t *value; /* owned */
		size_t len;
	} plain[BLX__SOURCES_MAX];
	size_t count;
};

void blx__unit_inputs_dir(const struct blx__unit_manager *manager, const char *unit,
	char ret_dir[BLX__INPUTS_PATH_SIZE])
{
	(void)snprintf(ret_dir, BLX__INPUTS_PATH_SIZE, "%s/" BLX__INPUTS_DIR "/%s%s%s",
		manager->owner->run_dir, manager->name, manager->name[0] != '\0' ? "/" : "", unit);
}

bool blx__unit_inputs_exist(const struct blx__unit_manager *manager, const char *unit)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	char path[sizeof dir + sizeof "/" BLX__INPUTS_ENV_FILE];

	blx__unit_inputs_dir(manager, unit, dir);
	(void)snprintf(path, sizeof path, "%s/" BLX__INPUTS_ENV_FILE, dir);
	return access(path, F_OK) == 0;
}

/* ---- secrets -------------------------------------------------------------------- */

/* A credential of this process comes first, so that systemd can decrypt the file or fetch it from
 * elsewhere. The file is read at each start, so a new key needs no restart. */
static int read_keys(struct secrets *secrets, blx_error *error)
{
	const char *dir = secure_getenv("CREDENTIALS_DIRECTORY");
	char *path = secrets->key_file;
	blx_error why = BLX_ERROR_INIT;
	int rv;

	(void)snprintf(path, sizeof secrets->key_file, "%s/blixard.key", dir != NULL ? dir : "");
	if (dir == NULL || access(path, F_OK) != 0) {
		(void)snprintf(path, sizeof secrets->key_file, BLX_SECRET_KEY_FILE);
	}
	rv = blx__seal_keys_read(path, &secrets->keys, &why);
	return rv == 0 ? 0
		       : blx__error_set(error, rv,
				 "this host has no usable key for secrets: %.200s", why.message);
}

static int decrypt(struct secrets *secrets, const struct blx__input *input, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	const struct blx__seal_key *key;
	int rv = secrets->keys != NULL ? 0 : read_keys(secrets, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__secret_decode(input->data, input->len, &secret, NULL);
	key = rv == 0 ? blx__seal_keys_find(secrets->keys, secret->key) : NULL;
	if (rv == 0 && key == NULL) {
		return blx__error_set(error, BLX_EPERM,
			"%.80s lacks the key of the secret %.64s; copy the current file to this "
			"host",
			secrets->key_file, input->text);
	}
	rv = rv != 0 ? rv
		     : blx__unseal(key, input->text, secret->sealed,
			       &secrets->plain[secrets->count].value,
			       &secrets->plain[secrets->count].len);
	if (rv != 0) {
		return blx__error_set(error, rv == BLX_ENOMEM ? rv : BLX_ECORRUPT,
			"decrypt the secret %.64s: %s", input->text,
			rv == BLX_ENOMEM ? "out of memory"
					 : "its record was changed; put it again");
	}
	secrets->count++;
	return 0;
}

int blx__unit_input_decrypt(
	const struct blx__input *input, uint8_t **ret_value, size_t *ret_len, blx_error *error)
{
	struct secrets secrets = {.keys = NULL};
	int rv = decrypt(&secrets, input, error);

	blx__seal_keys_free(secrets.keys);
	if (rv == 0) {
		*ret_value = secrets.plain[0].value;
		*ret_len = secrets.plain[0].len;
	}
	return rv;
}

static int check_volatile(int dir_fd, const char *dir, blx_error *error)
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

/* ---- files ---------------------------------------------------------------------- */

/* In double quotes, systemd takes everything but these four characters literally. */
static void append_variable(struct blx__buf *text, const struct blx__input *input)
{
	blx__buf_append(text, input->name, strlen(input->name));
	blx__buf_append(text, "=\"", 2);
	for (const char *at = input->text; *at != '\0'; at++) {
		blx__buf_append(text, "\\", strchr("\"\\`$", *at) != NULL ? 1 : 0);
		blx__buf_append(text, at, 1);
	}
	blx__buf_append(text, "\"\n", 2);
}

/* Returns 0 or a negative errno. The environment comes last, and marks the files as complete. */
static int write_files(
	int dir_fd, const struct blx__delivery *delivery, const struct secrets *secrets)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	struct blx__buf env;
	size_t i = 0;
	int rv = 0;

	blx__buf_init(&env);
	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		if (input.kind == BLX__INPUT_ENV) {
			append_variable(&env, &input);
		} else if (input.kind == BLX__INPUT_FILE) {
			rv = blx__file_put_at(
				dir_fd, input.name, (const char *)input.data, input.len);
		} else {
			rv = blx__file_put_at(dir_fd, input.name,
				(const char *)secrets->plain[i].value, secrets->plain[i].len);
			i++;
		}
	}
	if (rv == 0) {
		rv = blx__buf_ok(&env) ? blx__file_put_at(dir_fd, BLX__INPUTS_ENV_FILE,
						 (const char *)env.data, env.len)
				       : -ENOMEM;
	}
	blx__buf_finish(&env);
	return rv;
}

static bool is_delivered(const struct blx__delivery *delivery, const char *name)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;

	while (blx__delivery_next(&inputs, &input)) {
		if (input.kind != BLX__INPUT_ENV && strcmp(input.name, name) == 0) {
			return true;
		}
	}
	return strcmp(name, BLX__INPUTS_ENV_FILE) == 0;
}

/* kept NULL: removes all files. */
static void remove_others(const char *path, const struct blx__delivery *kept)
{
	DIR *dir = blx__fd_opendir(AT_FDCWD, path, O_NOFOLLOW);
	int fd = dir != NULL ? dirfd(dir) : -1;
	const struct dirent *at;

	if (fd < 0) {
		return;
	}
	while ((at = readdir(dir)) != NULL) {
		if (kept == NULL || !is_delivered(kept, at->d_name)) {
			(void)unlinkat(fd, at->d_name, 0);
		}
	}
	(void)closedir(dir);
}

/* The topmost directory keeps other users out. Returns a descriptor, or a negative errno. */
static int open_dir(const struct blx__unit_manager *manager, const char *dir)
{
	char top[BLX__INPUTS_PATH_SIZE];
	int fd;

	(void)snprintf(top, sizeof top, "%s/" BLX__INPUTS_DIR, manager->owner->run_dir);
	if ((mkdir(top, 0700) != 0 && errno != EEXIST) || chmod(top, 0700) != 0 ||
		blx__dir_make(dir, NULL) != 0) {
		return -errno;
	}
	fd = blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	return fd >= 0 ? fd : -errno;
}

static int write_dir(const struct blx__unit_manager *manager, const char *dir,
	const struct blx__delivery *delivery, const struct secrets *secrets, blx_error *error)
{
	int fd = open_dir(manager, dir);
	int refused = fd >= 0 && secrets->count > 0 ? check_volatile(fd, dir, error) : 0;
	int rv = fd >= 0 && refused == 0 ? write_files(fd, delivery, secrets) : fd;

	if (fd >= 0) {
		(void)close(fd);
	}
	if (refused != 0) {
		return refused;
	}
	if (rv != 0) {
		return blx__error_set(
			error, blx__code_of_errno(-rv), "write %.120s: %s", dir, strerror(-rv));
	}
	remove_others(dir, delivery);
	return 0;
}

int blx__unit_inputs_write(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__delivery *delivery, blx_error *error)
{
	struct blx__reader inputs = delivery->inputs;
	struct secrets secrets = {.keys = NULL};
	char dir[BLX__INPUTS_PATH_SIZE];
	struct blx__input input;
	int rv = 0;

	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		rv = input.kind == BLX__INPUT_SECRET ? decrypt(&secrets, &input, error) : 0;
	}
	blx__seal_keys_free(secrets.keys);
	blx__unit_inputs_dir(manager, unit, dir);
	rv = rv != 0 ? rv : write_dir(manager, dir, delivery, &secrets, error);
	for (size_t i = 0; i < secrets.count; i++) {
		blx__unsealed_free(secrets.plain[i].value, secrets.plain[i].len);
	}
	return rv;
}

void blx__unit_inputs_remove(const struct blx__unit_manager *manager, const char *unit)
{
	char dir[BLX__INPUTS_PATH_SIZE];

	blx__unit_inputs_dir(manager, unit, dir);
	remove_others(dir, NULL);
	(void)rmdir(dir);
}
