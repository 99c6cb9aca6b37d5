/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/preflight.h"

#include "store/record/service/driver_name.h"
#include "store/record/service/program.h"
#include "store/record/service/run_user.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

bool blx__preflight_applies(const struct blx__service *service)
{
	return !service->vm && blx__manager_driver(service->manager) == NULL;
}

static bool may_mount(const struct blx__service *service)
{
	bool may = service->parts_count > 0 || service->colocation[0] != '\0' ||
		   service->data.drbd[0] != '\0';

	for (size_t i = 0; i < service->constraints_count; i++) {
		may = may || service->constraints[i].kind == BLX__CONSTRAINT_TOGETHER_WITH;
	}
	return may;
}

/* The first copy stands for all. */
static void name_unit(const char *name, const struct blx__service *service, char ret_unit[256])
{
	const char *instance = strstr(service->unit, "@.");
	bool is_template = strcmp(service->copy_of, name) == 0;
	char unit[BLX_UNIT_NAME_SIZE];

	if (is_template && instance != NULL) {
		(void)snprintf(ret_unit, 256, "%.*s@1%.16s", (int)(instance - service->unit),
			service->unit, instance + 1);
	} else if (is_template && service->unit[0] == '\0') {
		(void)snprintf(ret_unit, 256, "%.63s.1.service", name);
	} else {
		blx__unit_of(name, service, unit);
		(void)snprintf(ret_unit, 256, "%.255s", unit);
	}
}

void blx__preflight_run_of(
	const char *name, const struct blx__service *service, struct blx__preflight_run *ret_run)
{
	char user[BLX__RUN_USER_SIZE];

	memset(ret_run, 0, sizeof *ret_run);
	blx__service_run_user(name, service, user);
	name_unit(name, service, ret_run->unit);
	(void)snprintf(ret_run->manager, sizeof ret_run->manager, "%s", service->manager);
	(void)snprintf(ret_run->program, sizeof ret_run->program, "%.255s", service->command);
	(void)snprintf(ret_run->user, sizeof ret_run->user, "%s", user);
	(void)snprintf(ret_run->sha256, sizeof ret_run->sha256, "%s", service->program.sha256);
	ret_run->may_mount = may_mount(service);
	blx__privileges_valid_of(service, &ret_run->privileges);
}

json_t *blx__preflight_run_encode(const struct blx__preflight_run *run)
{
	const struct blx__privileges *privileges = &run->privileges;
	json_t *groups = json_array();

	for (size_t i = 0; i < privileges->groups_count; i++) {
		if (json_array_append_new(groups, json_string(privileges->groups[i])) != 0) {
			json_decref(groups);
			return NULL;
		}
	}
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:s, s:o}", "manager", run->manager,
		"unit", run->unit, "program", run->program, "user", run->user, "sha256",
		run->sha256, "may_mount", run->may_mount, "state_directory",
		privileges->state_directory, "groups", groups);
}

static bool take_string(const json_t *json, const char *key, char *to, size_t size)
{
	const char *string = json_string_value(json_object_get(json, key));

	if (string == NULL || strlen(string) >= size) {
		return false;
	}
	memcpy(to, string, strlen(string) + 1);
	return true;
}

/* An earlier client sends none. No host can lack "privileged_ports". */
static bool take_privileges(const json_t *json, struct blx__privileges *to)
{
	const json_t *groups = json_object_get(json, "groups");

	if (json_array_size(groups) > BLX__UNIX_GROUPS_MAX) {
		return false;
	}
	for (; to->groups_count < json_array_size(groups); to->groups_count++) {
		const char *group = json_string_value(json_array_get(groups, to->groups_count));

		if (group == NULL || !blx__rule_unix_group.ok(group)) {
			return false;
		}
		memcpy(to->groups[to->groups_count], group, strlen(group));
	}
	return json_string_length(json_object_get(json, "state_directory")) == 0 ||
	       (take_string(
			json, "state_directory", to->state_directory, sizeof to->state_directory) &&
		       blx__rule_state_directory.ok(to->state_directory));
}

bool blx__preflight_run_decode(json_t *json, struct blx__preflight_run *ret_run)
{
	memset(ret_run, 0, sizeof *ret_run);
	ret_run->may_mount = json_is_true(json_object_get(json, "may_mount"));
	return take_string(json, "manager", ret_run->manager, sizeof ret_run->manager) &&
	       take_string(json, "unit", ret_run->unit, sizeof ret_run->unit) &&
	       take_string(json, "program", ret_run->program, sizeof ret_run->program) &&
	       take_string(json, "user", ret_run->user, sizeof ret_run->user) &&
	       take_string(json, "sha256", ret_run->sha256, sizeof ret_run->sha256) &&
	       take_privileges(json, &ret_run->privileges) &&
	       blx__manager_driver(ret_run->manager) == NULL &&
	       (ret_run->sha256[0] == '\0' || blx__rule_sha256.ok(ret_run->sha256));
}

#define DIFFERS(field) (memcmp(target->field, stable->field, sizeof target->field) != 0)

/* Of a command, only the first word counts. */
bool blx__preflight_is_due(const struct blx__service *target, const struct blx__service *stable)
{
	return blx__preflight_applies(target) &&
	       (DIFFERS(unit) || DIFFERS(manager) || DIFFERS(user) || DIFFERS(program.sha256) ||
		       DIFFERS(env) || DIFFERS(secrets) || DIFFERS(files) ||
		       DIFFERS(file_options) || DIFFERS(secret_env) || DIFFERS(groups) ||
		       DIFFERS(state_directory) ||
		       target->privileged_ports != stable->privileged_ports ||
		       strcmp(target->command, stable->command) != 0 ||
		       strcmp(target->check.command, stable->check.command) != 0 ||
		       strcmp(target->reload_test, stable->reload_test) != 0);
}

void blx__preflight_row_name(const char *deployment, char ret_name[BLX_NAME_SIZE])
{
	memset(ret_name, 0, BLX_NAME_SIZE);
	(void)snprintf(ret_name, BLX_NAME_SIZE, "%.56s/next", deployment);
}
