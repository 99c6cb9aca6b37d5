/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_inputs.h"

#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "core/os/tls/seal.h"
#include "store/record/input/file_options.h"
#include "store/record/service/state_variable.h"
#include "systemd/units/files_dir.h"
#include "systemd/units/input_secret.h"
#include "systemd/units/secret_env.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct secrets {
	struct {
		uint8_t *value; /* owned */
		size_t len;
	} plain[BLX__SOURCES_MAX];
	size_t count;
	struct blx__secret_env env;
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

char *blx__unit_input_value(const struct blx__delivery *delivery, const struct blx__files_dir *dir,
	const struct blx__input *variable)
{
	BLX__CLEANUP_FREE char *value =
		blx__state_expand(delivery->privileges.state_directory, variable->text);

	if (value == NULL) {
		return NULL;
	}
	return delivery->has_files ? blx__files_dir_expand(dir, value) : blx__strdup(value);
}

/* ---- files ---------------------------------------------------------------------- */

static void append_variables(struct blx__buf *text, const struct blx__delivery *delivery,
	const struct blx__files_dir *dir)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;

	if (delivery->has_files) {
		blx__env_file_append(text, BLX__FILES_VARIABLE, dir->path);
	}
	while (blx__buf_ok(text) && blx__delivery_next(&inputs, &input)) {
		BLX__CLEANUP_FREE char *value = NULL;

		if (input.kind == BLX__INPUT_ENV) {
			value = blx__unit_input_value(delivery, dir, &input);
			blx__env_file_append(text, input.name, value != NULL ? value : "");
			text->failed |= value == NULL;
		}
	}
}

/* Returns 0 or a negative errno. The environment comes last, and marks the files as complete. */
static int write_files(int dir_fd, const struct blx__delivery *delivery,
	const struct secrets *secrets, const struct blx__files_dir *files)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	struct blx__buf env;
	size_t i = 0;
	int rv = blx__secret_env_write(&secrets->env, dir_fd);

	blx__buf_init(&env);
	append_variables(&env, delivery, files);
	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		if (!blx__input_is_credential(&input)) {
			continue;
		}
		if (input.kind == BLX__INPUT_FILE) {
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
		if (blx__input_is_credential(&input) && strcmp(input.name, name) == 0) {
			return true;
		}
	}
	return strcmp(name, BLX__INPUTS_ENV_FILE) == 0 ||
	       (delivery->has_secret_env &&
		       (strcmp(name, BLX__SECRET_ENV_FILE) == 0 ||
			       strcmp(name, BLX__SECRET_ENV_LAUNCHED_FILE) == 0));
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

static int write_dir(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__delivery *delivery, const struct secrets *secrets, blx_error *error)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	struct blx__files_dir files;
	int refused;
	int fd;
	int rv;

	blx__unit_inputs_dir(manager, unit, dir);
	blx__files_dir_init(&files, manager->owner->run_dir, manager->name, unit);
	fd = open_dir(manager, dir);
	refused = fd >= 0 && (secrets->count > 0 || delivery->has_secret_env)
			  ? blx__secret_dir_check(fd, dir, error)
			  : 0;
	rv = fd >= 0 && refused == 0 ? write_files(fd, delivery, secrets, &files) : fd;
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
	struct secrets secrets = {.count = 0};
	struct blx__input input;
	int rv = blx__secret_env_init(&secrets.env, delivery, error);

	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		if (input.kind == BLX__INPUT_SECRET && blx__input_is_credential(&input)) {
			rv = blx__unit_input_decrypt(&input, &secrets.plain[secrets.count].value,
				&secrets.plain[secrets.count].len, error);
			secrets.count += rv == 0;
		}
	}
	rv = rv != 0 ? rv : write_dir(manager, unit, delivery, &secrets, error);
	blx__secret_env_finish(&secrets.env);
	for (size_t i = 0; i < secrets.count; i++) {
		blx__unsealed_free(secrets.plain[i].value, secrets.plain[i].len);
	}
	return rv;
}

void blx__unit_inputs_remove(const struct blx__unit_manager *manager, const char *unit)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	struct blx__files_dir files;

	blx__files_dir_init(&files, manager->owner->run_dir, manager->name, unit);
	blx__files_dir_remove(&files);
	blx__unit_inputs_dir(manager, unit, dir);
	remove_others(dir, NULL);
	(void)rmdir(dir);
}
