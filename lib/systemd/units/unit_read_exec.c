/* SPDX-License-Identifier: Apache-2.0 */
/* Reads what a start of a unit needs from its host, from the answer to GetAll. */
#include "systemd/units/unit_impl.h"

#include <stdio.h>
#include <string.h>

static bool is_among(const char *key, const char *const *keys)
{
	while (*keys != NULL && strcmp(*keys, key) != 0) {
		keys++;
	}
	return *keys != NULL;
}

static void copy_whole(char *to, size_t size, const char *from)
{
	(void)snprintf(to, size, "%s", strlen(from) < size ? from : "");
}

/* systemd adds two of the mounts by itself. */
static bool may_prepare(const char *unit)
{
	const char *type = strrchr(unit, '.');

	return type != NULL && (strcmp(type, ".service") == 0 || strcmp(type, ".mount") == 0) &&
	       strcmp(unit, "-.mount") != 0 && strcmp(unit, "tmp.mount") != 0 &&
	       strncmp(unit, "blixard-", strlen("blixard-")) != 0;
}

static void take_units(struct blx__unit_exec *exec, sd_bus_message *m)
{
	const char *unit;

	while (sd_bus_message_read(m, "s", &unit) > 0) {
		exec->is_prepared = exec->is_prepared || may_prepare(unit);
	}
}

static void take_program(struct blx__unit_exec *exec, sd_bus_message *m)
{
	const char *path;
	int may_fail;

	if (sd_bus_message_enter_container(m, 'r', NULL) > 0) {
		if (sd_bus_message_read(m, "s", &path) > 0 && sd_bus_message_skip(m, "as") >= 0 &&
			sd_bus_message_read(m, "b", &may_fail) > 0 && !may_fail) {
			copy_whole(exec->program, sizeof exec->program, path);
		}
		(void)sd_bus_message_skip(m, "ttttuii");
		(void)sd_bus_message_exit_container(m);
	}
}

static void take_list(struct blx__unit_exec *exec, sd_bus_message *m, const char *key)
{
	static const char *const units[] = {"Requires", "Wants", "BindsTo", NULL};
	static const char *const mounts[] = {"TemporaryFileSystem", "BindPaths",
		"BindReadOnlyPaths", "MountImages", "ExtensionImages", "ExtensionDirectories",
		NULL};
	bool is_unit = is_among(key, units);
	bool is_mount = is_among(key, mounts);
	bool is_pre = strcmp(key, "ExecStartPre") == 0;

	if ((!is_unit && !is_mount && !is_pre && strcmp(key, "ExecStart") != 0) ||
		sd_bus_message_enter_container(m, 'a', NULL) <= 0) {
		return;
	}
	if (is_unit) {
		take_units(exec, m);
	} else if (!is_mount && !is_pre) {
		take_program(exec, m);
	} else if (sd_bus_message_at_end(m, 0) == 0) {
		*(is_pre ? &exec->is_prepared : &exec->has_own_files) = true;
	}
	while (sd_bus_message_at_end(m, 0) == 0 && sd_bus_message_skip(m, NULL) > 0) {
	}
	(void)sd_bus_message_exit_container(m);
}

static void take_value(
	struct blx__unit_exec *exec, sd_bus_message *m, const char *key, const char *type)
{
	const char *text;
	int flag;

	if (type[0] == 'a') {
		take_list(exec, m, key);
	} else if (strcmp(key, "DynamicUser") == 0 && sd_bus_message_read(m, "b", &flag) > 0) {
		exec->is_user_dynamic = flag;
	} else if (strcmp(key, "User") == 0 && sd_bus_message_read(m, "s", &text) > 0) {
		copy_whole(exec->user, sizeof exec->user, text);
	} else if ((strcmp(key, "RootDirectory") == 0 || strcmp(key, "RootImage") == 0) &&
		   sd_bus_message_read(m, "s", &text) > 0) {
		exec->has_own_files = exec->has_own_files || text[0] != '\0';
	}
}

static bool is_wanted(const char *key)
{
	static const char *const keys[] = {"Requires", "Wants", "BindsTo", "ExecStart",
		"ExecStartPre", "User", "DynamicUser", "RootDirectory", "RootImage",
		"TemporaryFileSystem", "BindPaths", "BindReadOnlyPaths", "MountImages",
		"ExtensionImages", "ExtensionDirectories", NULL};

	return is_among(key, keys);
}

void blx__unit_read_exec(struct blx__unit_exec *exec, sd_bus_message *m)
{
	int rv = sd_bus_message_rewind(m, 1);
	const char *key;
	const char *type;

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "{sv}");
	while (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
		rv = sd_bus_message_read(m, "s", &key);
		rv = rv < 0 ? rv : sd_bus_message_peek_type(m, NULL, &type);
		if (rv >= 0 && !is_wanted(key)) {
			rv = sd_bus_message_skip(m, "v");
		} else if (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'v', type)) >= 0) {
			take_value(exec, m, key, type);
			rv = sd_bus_message_exit_container(m);
		}
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	}
	if (rv < 0) {
		*exec = (struct blx__unit_exec){.program = ""};
	}
}
