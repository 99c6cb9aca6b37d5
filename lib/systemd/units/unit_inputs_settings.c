/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_inputs.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/os/as_user.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/record/input/file_options.h"
#include "store/record/table/names.h"
#include "systemd/units/secret_env.h"
#include "systemd/units/unit_check.h"
#include "systemd/units/unit_gate_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* It sorts after override.conf, and before the gate's drop-in with the fencing token. */
#define DROP_IN_PREFIX "zz-blixard-inputs-"
#define DROP_IN_FORMAT DROP_IN_PREFIX "%08" PRIx32 ".conf"
#define DROP_IN_SIZE   sizeof(DROP_IN_PREFIX "01234567.conf")

#define PERCENT_MAX    UINT64_C(10000000) /* systemd keeps hundredths of a percent in an int */

/* Rounds up. systemd 252 rounds the quota of a transient unit down to this at each reload. */
static uint64_t cpu_percent(const struct blx__delivery *delivery)
{
	uint64_t percent = (delivery->cpu + 9) / 10;

	return percent < PERCENT_MAX ? percent : PERCENT_MAX;
}

/* ---- privileges and secret variables -------------------------------------------- */

/* Other services can read the directory only if they have the user's group. */
#define STATE_DIRECTORY_MODE 0750

static int append_rights(sd_bus_message *m, const struct blx__privileges *privileges)
{
	int rv = 0;

	for (size_t i = 0; rv >= 0 && i < privileges->groups_count; i++) {
		rv = sd_bus_message_append(
			m, "(sv)", "SupplementaryGroups", "as", 1, privileges->groups[i]);
	}
	return rv < 0 || !privileges->privileged_ports
		       ? rv
		       : sd_bus_message_append(m, "(sv)", "AmbientCapabilities", "t",
				 UINT64_C(1) << CAP_NET_BIND_SERVICE);
}

static int append_secret_env(sd_bus_message *m, const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	uint64_t limit = BLX__SECRET_ENV_CORE_LIMIT;

	return path != NULL
		       ? sd_bus_message_append(m, "(sv)(sv)(sv)", "EnvironmentFiles", "a(sb)", 1,
				 path, 0, "LimitCORE", "t", limit, "LimitCORESoft", "t", limit)
		       : -ENOMEM;
}

/* dir has the unit's inputs. */
static int append_privileges(
	sd_bus_message *m, const struct blx__delivery *delivery, const char *dir, bool is_launched)
{
	const struct blx__privileges *privileges = &delivery->privileges;
	int rv = append_rights(m, privileges);

	if (rv >= 0 && privileges->state_directory[0] != '\0') {
		rv = sd_bus_message_append(m, "(sv)(sv)", "StateDirectory", "as", 1,
			privileges->state_directory, "StateDirectoryMode", "u",
			STATE_DIRECTORY_MODE);
	}
	return rv < 0 || !delivery->has_secret_env
		       ? rv
		       : append_secret_env(m, dir,
				 is_launched ? BLX__SECRET_ENV_LAUNCHED_FILE
					     : BLX__SECRET_ENV_FILE);
}

/* With StateDirectory=, each probe would take back a directory that was given to another user. */
int blx__check_privileges_append(sd_bus_message *m, const struct blx__check_run *run)
{
	char variable[sizeof "STATE_DIRECTORY=" + sizeof BLX__STATE_DIR "/" + BLX_NAME_SIZE];
	char dir[BLX__INPUTS_PATH_SIZE];
	int rv = append_rights(m, &run->privileges);

	if (rv >= 0 && run->privileges.state_directory[0] != '\0') {
		(void)snprintf(variable, sizeof variable, "STATE_DIRECTORY=" BLX__STATE_DIR "/%s",
			run->privileges.state_directory);
		rv = sd_bus_message_append(m, "(sv)", "Environment", "as", 1, variable);
	}
	if (rv < 0 || run->secret_env_of == NULL) {
		return rv;
	}
	blx__unit_inputs_dir(run->manager, run->secret_env_of, dir);
	return append_secret_env(m, dir, BLX__SECRET_ENV_FILE);
}

/* ---- transient units ------------------------------------------------------------ */

static int append_variable(sd_bus_message *m, const char *name, const char *value)
{
	BLX__CLEANUP_FREE char *text = value != NULL ? blx__strjoin(name, "=", value) : NULL;

	return text != NULL ? sd_bus_message_append(m, "(sv)", "Environment", "as", 1, text)
			    : -ENOMEM;
}

static int append_credential(sd_bus_message *m, const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);

	return path != NULL
		       ? sd_bus_message_append(m, "(sv)", "LoadCredential", "a(ss)", 1, name, path)
		       : -ENOMEM;
}

int blx__unit_inputs_append(sd_bus_message *m, const struct blx__unit_manager *manager,
	const char *unit, const struct blx__unit_setup *setup, const char *prefix)
{
	struct blx__delivery delivery = {.problem = ""};
	char dir[BLX__INPUTS_PATH_SIZE];
	struct blx__files_dir files;
	struct blx__input input;
	int rv = blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) == 0 ? 0
											: -EINVAL;

	blx__unit_inputs_dir(manager, unit, dir);
	blx__files_dir_init(&files, manager->owner->run_dir, manager->name, unit);
	if (rv >= 0 && delivery.has_files) {
		rv = append_variable(m, BLX__FILES_VARIABLE, files.path);
	}
	while (rv >= 0 && blx__delivery_next(&delivery.inputs, &input)) {
		BLX__CLEANUP_FREE char *value = NULL;

		if (input.kind == BLX__INPUT_ENV) {
			BLX__CLEANUP_FREE char *name = blx__strjoin(prefix, input.name, "");

			value = blx__unit_input_value(&delivery, &files, &input);
			rv = name != NULL ? append_variable(m, name, value) : -ENOMEM;
		} else if (blx__input_is_credential(&input)) {
			rv = append_credential(m, dir, input.name);
		}
	}
	if (rv >= 0 && delivery.memory > 0) {
		rv = sd_bus_message_append(m, "(sv)", "MemoryMax", "t", delivery.memory << 20);
	}
	if (rv >= 0 && delivery.cpu > 0) {
		rv = sd_bus_message_append(
			m, "(sv)", "CPUQuotaPerSecUSec", "t", cpu_percent(&delivery) * 10000);
	}
	return rv < 0 ? rv : append_privileges(m, &delivery, dir, prefix[0] != '\0');
}

/* ---- installed units ------------------------------------------------------------ */

static void add(struct blx__buf *text, const char *words)
{
	blx__buf_append(text, words, strlen(words));
}

static void add_inputs(const char *dir, const struct blx__delivery *delivery, struct blx__buf *text)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	char line[64];

	add(text, "[Service]\n"
		  "EnvironmentFile=-");
	blx__unit_add_escaped(text, dir, "\\*?[", "\\");
	add(text, "/" BLX__INPUTS_ENV_FILE "\n");
	if (delivery->has_secret_env) {
		(void)snprintf(line, sizeof line, "LimitCORE=%d\n", BLX__SECRET_ENV_CORE_LIMIT);
		add(text, line);
		add(text, "EnvironmentFile=");
		blx__unit_add_escaped(text, dir, "\\*?[", "\\");
		add(text, "/" BLX__SECRET_ENV_FILE "\n");
	}
	while (blx__delivery_next(&inputs, &input)) {
		if (blx__input_is_credential(&input)) {
			add(text, "LoadCredential=");
			add(text, input.name);
			add(text, ":");
			blx__unit_add_escaped(text, dir, "", "");
			add(text, "/");
			add(text, input.name);
			add(text, "\n");
		}
	}
	(void)snprintf(line, sizeof line, "MemoryMax=%" PRIu64 "M\n", delivery->memory);
	add(text, delivery->memory > 0 ? line : "");
	(void)snprintf(line, sizeof line, "CPUQuota=%" PRIu64 "%%\n", cpu_percent(delivery));
	add(text, delivery->cpu > 0 ? line : "");
}

static void drop_in_text(const char *dir, const struct blx__delivery *delivery, const char *before,
	struct blx__buf *text)
{
	add(text, "# Written by blixard for the service that has this unit.\n");
	if (before[0] != '\0') {
		add(text, "[Unit]\nBefore=");
		add(text, before);
		add(text, "\n");
	}
	if (delivery != NULL) {
		add_inputs(dir, delivery, text);
	}
}

uint32_t blx__unit_inputs_sum_of(const char *name)
{
	return strncmp(name, DROP_IN_PREFIX, strlen(DROP_IN_PREFIX)) == 0 &&
			       strlen(name) == DROP_IN_SIZE - 1
		       ? (uint32_t)strtoul(name + strlen(DROP_IN_PREFIX), NULL, 16)
		       : 0;
}

/* The drop-in must not outlast a reboot, because the files that it names do not. False: the manager
 * is another user's. */
static bool find_unit_dir(
	const struct blx__unit_manager *manager, char ret_dir[BLX__INPUTS_PATH_SIZE])
{
	const struct blx__unit_bus *bus = manager->owner;
	const char *name =
		manager->name[0] == '\0' && bus->manager != NULL ? bus->manager : manager->name;

	if (manager->name[0] == '\0' && bus->unit_dir != NULL) {
		(void)snprintf(ret_dir, BLX__INPUTS_PATH_SIZE, "%s", bus->unit_dir);
	} else if (strcmp(name, "user") == 0) {
		(void)snprintf(ret_dir, BLX__INPUTS_PATH_SIZE, BLX__USER_DIR "/systemd/user",
			(long)geteuid());
	} else {
		(void)snprintf(ret_dir, BLX__INPUTS_PATH_SIZE, "/run/systemd/system");
	}
	return blx__manager_uid(name) < 0;
}

/* Returns 0 or a negative errno. */
static int remove_drop_ins(const char *path, uint32_t kept)
{
	DIR *dir = blx__fd_opendir(AT_FDCWD, path, O_NOFOLLOW);
	const struct dirent *at;
	bool has_removed = false;
	int rv = 0;

	if (dir == NULL) {
		return errno == ENOMEM ? -ENOMEM : 0;
	}
	while (rv == 0 && (at = readdir(dir)) != NULL) {
		uint32_t sum = blx__unit_inputs_sum_of(at->d_name);

		if (sum != 0 && sum != kept) {
			rv = unlinkat(dirfd(dir), at->d_name, 0) == 0 ? 0 : -errno;
			has_removed = true;
		}
	}
	(void)closedir(dir);
	if (has_removed) {
		(void)rmdir(path); /* if it is empty */
	}
	return rv;
}

/* Returns 0 or a negative errno. */
static int write_drop_in(
	const char *dir, const char *unit_d, const char *name, const char *text, size_t len)
{
	int dir_fd = blx__dir_make(dir, NULL) == 0
			     ? blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0)
			     : -1;
	int fd = dir_fd >= 0 ? blx__dir_open_at(dir_fd, unit_d, true) : -errno;
	int rv = fd < 0 ? fd : 0;

	if (fd >= 0 && !blx__file_is_at(fd, name, text, len)) {
		rv = blx__file_put_at(fd, name, text, len);
		blx__unit_dir_stamp(dir_fd);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	if (dir_fd >= 0) {
		(void)close(dir_fd);
	}
	return rv;
}

int blx__unit_inputs_drop_in(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__delivery *delivery, const char *before, uint32_t *ret_sum,
	blx_error *error)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	char unit_d[BLX_UNIT_NAME_SIZE + 2];
	char path[sizeof dir + sizeof unit_d];
	char name[DROP_IN_SIZE];
	struct blx__buf text;
	int rv = 0;

	*ret_sum = 0;
	if (!find_unit_dir(manager, dir)) {
		return 0;
	}
	(void)snprintf(unit_d, sizeof unit_d, "%s.d", unit);
	if (delivery != NULL || before[0] != '\0') {
		blx__buf_init(&text);
		blx__unit_inputs_dir(manager, unit, path);
		drop_in_text(path, delivery, before, &text);
		*ret_sum = blx__crc32c(0, text.data, text.len) | 1;
		(void)snprintf(name, sizeof name, DROP_IN_FORMAT, *ret_sum);
		rv = blx__buf_ok(&text)
			     ? write_drop_in(dir, unit_d, name, (const char *)text.data, text.len)
			     : -ENOMEM;
		blx__buf_finish(&text);
	}
	(void)snprintf(path, sizeof path, "%s/%s", dir, unit_d);
	rv = rv != 0 ? rv : remove_drop_ins(path, *ret_sum);
	return rv == 0 ? 0
		       : blx__error_set(error, blx__code_of_errno(-rv),
				 "write a drop-in in %.120s: %s", path, strerror(-rv));
}

bool blx__unit_runtime_drop_in_path(const struct blx__unit_manager *manager, const char *unit,
	const char *name, char ret_path[BLX__INPUTS_PATH_SIZE])
{
	char dir[BLX__INPUTS_PATH_SIZE];

	return find_unit_dir(manager, dir) &&
	       snprintf(ret_path, BLX__INPUTS_PATH_SIZE, "%s/%s.d/%s", dir, unit, name) <
		       BLX__INPUTS_PATH_SIZE;
}

int blx__unit_runtime_drop_in_put(const struct blx__unit_manager *manager, const char *unit,
	const char *name, const char *text, blx_error *error)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	char unit_d[BLX_UNIT_NAME_SIZE + 2];
	char path[BLX__INPUTS_PATH_SIZE];
	int rv;

	if (!find_unit_dir(manager, dir) ||
		!blx__unit_runtime_drop_in_path(manager, unit, name, path)) {
		return 0;
	}
	(void)snprintf(unit_d, sizeof unit_d, "%s.d", unit);
	if (text != NULL) {
		rv = write_drop_in(dir, unit_d, name, text, strlen(text));
	} else {
		rv = unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
		*strrchr(path, '/') = '\0';
		(void)rmdir(path); /* if it is empty */
	}
	return rv == 0 ? 0
		       : blx__error_set(error, blx__code_of_errno(-rv), "change %.160s: %s", path,
				 strerror(-rv));
}
