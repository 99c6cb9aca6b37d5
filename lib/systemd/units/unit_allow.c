/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which units this host lets the cluster touch, by the host's list (units/allow_list.h).
 *
 * A command line comes from the store. It runs only if a line of the list allows its program and
 * its user (units/allow_user.h),
 * and if the unit that it runs as is allowed too. Units of another user's service manager are
 * allowed only if a line names that user. A floating address must be in the network of a line.
 * The unit of a deployment's address (deployment/vip.h) runs nothing, and needs only that line.
 * A variable or a credential can make an allowed unit run other code, so each name needs a line.
 */
#include "systemd/units/unit_allow.h"

#include "core/os/text_file.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/run_user.h"
#include "store/record/table/names.h"
#include "systemd/units/allow_user.h"
#include "systemd/units/guard/note.h"
#include "systemd/units/parts.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_list.h"
#include "systemd/units/unit_prepare_stop.h"
#include "systemd/units/unit_privileges.h"

#include <blixard/text.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-login.h>
#include <unistd.h>

int blx__unit_allow_read(struct blx__unit_bus *bus, blx_error *error)
{
	int rv = bus->allow != NULL ? blx__allow_list_update(bus->allow, error) : 0;

	blx__unit_allow_save(bus);
	return rv;
}

/* ---- units that are never touched ----------------------------------------------- */

/* Without these units there is no host, or no manager to ask. */
static bool is_protected(const char *unit)
{
	static const char *const patterns[] = {BLX__GUARD_UNIT, BLX__FENCE_UNIT, "blixard.service",
		"blixard@*.service", "blixard-agentd.*", "blixard-data.socket", "blixard-data@*",
		"blixard-exec.socket", "blixard-exec@*", BLX__ADDRESS_UNITS "*",
		BLX__PROBER_UNITS "*", BLX__DELAY_UNITS "*", BLX__ORDER_UNITS "*", "dbus.*",
		"dbus-broker.*", "dbus-org.freedesktop.*", "systemd-*", "init.scope",
		"session-*.scope", "session.slice", "-.slice", "-.mount", "system.slice",
		"user.slice", "user-*.slice", "machine.slice", "user@*.service",
		"user-runtime-dir@*.service", "basic.target", "sysinit.target", "default.target",
		"multi-user.target", "graphical.target", "local-fs*.target", "sockets.target",
		"timers.target", "paths.target", "slices.target", "network*.target",
		"shutdown.target", "umount.target", "final.target", "reboot.target",
		"soft-reboot.target", "poweroff.target", "halt.target", "kexec.target",
		"exit.target", "rescue.*", "emergency.*", "runlevel[0-6].target", "suspend*.target",
		"hibernate.target", "hybrid-sleep.target", "sleep.target", "ctrl-alt-del.target",
		"initrd*", "factory-reset.target"};
	size_t i;

	for (i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
		if (blx__allow_matches(patterns[i], unit, 0)) {
			return true;
		}
	}
	return false;
}

bool blx__unit_is_above(const char *unit, const char *slice)
{
	size_t len = strlen(unit);
	size_t end = strlen(".slice");

	if (len <= end || strcmp(unit + len - end, ".slice") != 0) {
		return false;
	}
	len -= end;
	return strncmp(unit, slice, len) == 0 && (slice[len] == '-' || slice[len] == '.');
}

/* A cheap test for most units: libsystemd reads and parses two files for each of its answers. */
static bool may_be_own(const char *unit)
{
	char cgroups[8192];

	blx__kernel_file_read("/proc/self/cgroup", cgroups, sizeof cgroups);
	return cgroups[0] == '\0' || strlen(cgroups) == sizeof cgroups - 1 ||
	       strstr(cgroups, unit) != NULL || strstr(unit, ".slice") != NULL;
}

/* Returns whether unit is the unit of this process or a slice that contains it. Stopping
 * that would stop the member. */
static bool is_own(const char *unit)
{
	static int (*const gets[])(pid_t pid, char **ret) = {
		sd_pid_get_unit, sd_pid_get_user_unit, sd_pid_get_slice, sd_pid_get_user_slice};
	bool is = false;
	size_t i;

	if (!may_be_own(unit)) {
		return false;
	}
	for (i = 0; !is && i < sizeof gets / sizeof gets[0]; i++) {
		char *own = NULL;

		if (gets[i](0, &own) >= 0) {
			is = strcmp(unit, own) == 0 || blx__unit_is_above(unit, own);
		}
		free(own);
	}
	return is;
}

/* ---- queries -------------------------------------------------------------------- */

static bool allows(const struct blx__unit_bus *bus, enum blx__allow_kind kind, const char *name,
	const char *wanted_by)
{
	return bus->allow == NULL ||
	       blx__allow_list_find(bus->allow, kind, name, wanted_by) != NULL;
}

/* A manager that is not the default one belongs to a user, or is the system's. */
static int check_manager(
	const struct blx__unit_bus *bus, const char *manager, const char *unit, blx_error *error)
{
	const char *name = blx__unit_manager_name(bus, manager);
	long uid = strcmp(name, "user") == 0 ? (long)geteuid() : blx__manager_uid(name);
	char text[32];

	(void)snprintf(text, sizeof text, "%ld", uid);
	if (uid < 0 || allows(bus, BLX__ALLOW_USER, text, unit)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow units of user %ld; allow them by a line \"user\" in "
		"%s",
		unit, uid, bus->allow->path);
}

int blx__unit_allowed(
	struct blx__unit_bus *bus, const char *manager, const char *unit, blx_error *error)
{
	int rv = blx__unit_name_check(unit, error);

	if (rv == 0) {
		rv = blx__unit_allow_read(bus, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (strcmp(unit, BLX__GUARD_UNIT) == 0 ||
		(bus->is_strict && (is_protected(unit) || is_own(unit)))) {
		return blx__error_set(error, BLX_EINVAL,
			"%s belongs to the host itself and cannot be a service, whatever the list "
			"allows",
			unit);
	}
	if (bus->allow == NULL) {
		return 0;
	}
	if (allows(bus, BLX__ALLOW_UNIT, unit, NULL) || blx__unit_is_vip(unit, NULL)) {
		return check_manager(bus, manager, unit, error);
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow it; the allowed units are in %s", unit,
		bus->allow->path);
}

int blx__unit_service_allowed(
	const struct blx__unit_bus *bus, const char *unit, const char *service, blx_error *error)
{
	return allows(bus, BLX__ALLOW_UNIT, unit, service) || blx__unit_is_vip(unit, service)
		       ? 0
		       : blx__error_set(error, BLX_EPERM,
				 "%s: this host allows it only for other services than %s; see "
				 "service= in %s",
				 unit, service, bus->allow->path);
}

/* Returns whether the manager can run a command as user. A user's manager runs it as its own
 * user, whom a line can only name by number. */
static bool may_be(const struct blx__unit_bus *bus, const char *manager, const char *user)
{
	const char *name = manager[0] == '\0' && bus->manager != NULL ? bus->manager : manager;
	long uid = blx__manager_uid(name);

	return user[0] == '\0' || name[0] == '\0' || strcmp(name, "system") == 0 ||
	       (uid >= 0 && strtol(user, NULL, 10) == uid && isdigit((unsigned char)user[0]));
}

bool blx__unit_runs_nothing(const char *unit, const char *program)
{
	return blx__unit_is_vip(unit, NULL) && strcmp(program, BLX__VIP_PROGRAM) == 0;
}

static bool is_system(const struct blx__unit_bus *bus, const char *manager)
{
	const char *name = blx__unit_manager_name(bus, manager);

	return blx__manager_uid(name) < 0 && strcmp(name, "user") != 0 &&
	       (bus->manager == NULL || strcmp(bus->manager, "system") == 0);
}

/* The rules of both versions count while a changed file settles. */
static enum blx__grant list_grant(const struct blx__allow_list *list, enum blx__allow_kind kind,
	const char *unit, const char *user)
{
	enum blx__grant kept = list->choice != BLX__LIST_NONE
				       ? blx__allow_rules_grant(&list->kept.rules, kind, unit, user)
				       : BLX__GRANT_NONE;
	enum blx__grant file = list->choice == BLX__LIST_BOTH
				       ? blx__allow_rules_grant(&list->file.rules, kind, unit, user)
				       : BLX__GRANT_NONE;

	return file > kept ? file : kept;
}

static void run_as_asked(const struct blx__unit_run *run, struct blx__unit_run_as *ret_as)
{
	(void)snprintf(ret_as->user, sizeof ret_as->user, "%s", run->user);
	ret_as->is_asked = true;
}

static int delivered_allowed(const struct blx__unit_bus *bus, const struct blx__unit_run *run,
	struct blx__unit_run_as *ret_as, blx_error *error)
{
	enum blx__grant grant = bus->allow != NULL ? list_grant(bus->allow, BLX__ALLOW_PROGRAM,
							     run->unit, run->user)
						   : BLX__GRANT_NAMED;

	if (grant == BLX__GRANT_NONE) {
		return blx__error_set(error, BLX_EPERM,
			"%s: this host does not allow a delivered program as the user %s; allow it "
			"by a line \"program\" in %s",
			run->unit, run->user, bus->allow->path);
	}
	run_as_asked(run, ret_as);
	ret_as->must_be_made = grant == BLX__GRANT_PATTERN;
	return 0;
}

/* A check runs as root only if its line says so. */
static int installed_allowed(const struct blx__unit_bus *bus, const struct blx__unit_run *run,
	struct blx__unit_run_as *ret_as, blx_error *error)
{
	static const struct blx__allow_rule any = {.user = ""};
	const struct blx__allow_rule *rule =
		bus->allow != NULL ? blx__allow_list_find(bus->allow, BLX__ALLOW_COMMAND,
					     run->program, run->unit)
				   : &any;
	char user[BLX__USER_NAME_SIZE] = "";

	if (rule != NULL) {
		blx__allow_rule_default_user(rule, user);
	}
	if (rule == NULL || !may_be(bus, blx__unit_manager_name(bus, run->manager), user)) {
		return blx__error_set(error, BLX_EPERM,
			"%s: this host does not allow the command %.80s; allow it by a line "
			"\"command\" in %s",
			run->unit, run->program, bus->allow->path);
	}
	if (run->user != NULL && blx__allow_rule_allows_user(rule, run->user) &&
		!(run->is_check && strcmp(run->user, "root") == 0)) {
		run_as_asked(run, ret_as);
	} else if (run->user != NULL && !run->is_check) {
		return blx__error_set(error, BLX_EPERM,
			"%s: this host does not allow the user %s for the command %.80s; see user= "
			"on line %zu of %s",
			run->unit, run->user, run->program, rule->line, bus->allow->path);
	} else if (is_system(bus, run->manager)) {
		memcpy(ret_as->user, user, sizeof user);
	}
	return 0;
}

static int program_allowed(const struct blx__unit_bus *bus, const struct blx__unit_run *run,
	struct blx__unit_run_as *ret_as, blx_error *error)
{
	if (blx__unit_runs_nothing(run->unit, run->program) && !run->is_delivered) {
		return 0;
	}
	if (run->user != NULL && !blx__rule_user.ok(run->user)) {
		return blx__error_set(error, BLX_EINVAL, "%s: invalid name of a user", run->unit);
	}
	if ((run->user != NULL && !is_system(bus, run->manager)) ||
		(run->is_delivered && run->user == NULL)) {
		return blx__error_set(error, BLX_EPERM,
			"%s: a user and a delivered program need the system's service manager",
			run->unit);
	}
	return run->is_delivered ? delivered_allowed(bus, run, ret_as, error)
				 : installed_allowed(bus, run, ret_as, error);
}

int blx__unit_command_allowed(struct blx__unit_bus *bus, struct blx__unit_run run,
	struct blx__unit_run_as *ret_as, blx_error *error)
{
	int rv = blx__unit_allowed(bus, run.manager, run.unit, error);

	*ret_as = (struct blx__unit_run_as){.user = ""};
	if (rv == 0 && bus->allow != NULL &&
		(run.is_delivered || !blx__unit_runs_nothing(run.unit, run.program)) &&
		!allows(bus, BLX__ALLOW_UNIT, run.unit, NULL)) {
		return blx__error_set(error, BLX_EPERM,
			"%s is reserved for the address of a deployment, and runs no program",
			run.unit);
	}
	return rv != 0 ? rv : program_allowed(bus, &run, ret_as, error);
}

int blx__unit_fence_agent_allowed(struct blx__unit_bus *bus, const struct blx__unit_call *call,
	char ret_user[BLX__USER_NAME_SIZE], blx_error *error)
{
	const struct blx__unit_setup *setup = call->setup;
	const struct blx__unit_run run = {
		.manager = "", .unit = BLX__FENCE_UNIT, .program = setup->argv[0]};
	struct blx__unit_run_as as = {.user = ""};
	int rv = blx__unit_allow_read(bus, error);

	if (rv == 0 && call->manager[0] != '\0') {
		rv = blx__error_set(error, BLX_EINVAL, "a fence agent needs the default manager");
	} else if (rv == 0 && (setup->user != NULL || setup->program_sha256 != NULL)) {
		rv = blx__error_set(error, BLX_EINVAL, "a fence agent runs only as its line says");
	} else if (rv == 0 && program_allowed(bus, &run, &as, NULL) != 0) {
		rv = blx__error_set(error, BLX_EPERM,
			"add the line \"command %.80s unit=" BLX__FENCE_UNIT "\" to %s",
			run.program, bus->allow->path);
	}
	memcpy(ret_user, as.user, sizeof as.user);
	return rv;
}

int blx__unit_address_allowed(
	const struct blx__unit_bus *bus, const char *unit, const char *address, blx_error *error)
{
	if (address == NULL || allows(bus, BLX__ALLOW_ADDRESS, address, unit)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow the address %s; allow it by a line \"address\" in %s",
		unit, address, bus->allow->path);
}

static int part_allowed(struct blx__unit_bus *bus, const char *unit, const char *service,
	const char *part, blx_error *error)
{
	int rv = blx__unit_allowed(bus, "", part, error);

	if (rv != 0) {
		return rv;
	}
	if (strcmp(part, unit) == 0 || (strcmp(strrchr(part, '.'), ".service") != 0 &&
					       strcmp(strrchr(part, '.'), ".mount") != 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: its part %s must be a mount or another service", unit, part);
	}
	return service != NULL ? blx__unit_service_allowed(bus, part, service, error) : 0;
}

/* The name becomes a part of paths and of drop-ins. */
static bool is_resource(const char *drbd)
{
	char unit[BLX_UNIT_NAME_SIZE];

	(void)snprintf(unit, sizeof unit, "%s.service", drbd);
	return blx__unit_name_ok(unit);
}

int blx__unit_parts_allowed(struct blx__unit_bus *bus, const char *manager, const char *unit,
	const char *service, const struct blx__unit_parts *parts, blx_error *error)
{
	int rv = 0;

	if (!blx__unit_parts_any(parts)) {
		return 0;
	}
	if (bus->holds_nothing || blx__unit_manager_name(bus, manager)[0] != '\0' ||
		(bus->manager != NULL && strcmp(bus->manager, "system") != 0)) {
		return blx__error_set(error, BLX_EPERM,
			"%s: data and parts need the system's service manager", unit);
	}
	for (size_t i = 0; rv == 0 && i < parts->count; i++) {
		rv = part_allowed(bus, unit, service, parts->units[i], error);
	}
	if (rv == 0 && parts->drbd != NULL && !is_resource(parts->drbd)) {
		rv = blx__error_set(error, BLX_EINVAL, "%s: invalid name of a DRBD resource", unit);
	}
	return rv != 0 || parts->data_path == NULL || bus->allow == NULL
		       ? rv
		       : blx__allow_list_check_data(
				 bus->allow, parts->data_path, parts->drbd, unit, error);
}

/* Returns the name, and sets what it is. NULL: the list allows all of them. */
static const char *first_forbidden(
	const struct blx__unit_bus *bus, const struct blx__unit_watch *watch, const char **ret_what)
{
	const struct blx__unit_parts *parts = &watch->parts;
	const struct blx__unit_run run = blx__unit_run_of_watch(watch);
	struct blx__unit_run_as as = {.user = ""};
	const char *unit = watch->unit;

	*ret_what = "the unit";
	if (!allows(bus, BLX__ALLOW_UNIT, unit, NULL) && !blx__unit_is_vip(unit, NULL)) {
		return unit;
	}
	for (size_t i = 0; i < parts->count; i++) {
		if (!allows(bus, BLX__ALLOW_UNIT, parts->units[i], NULL)) {
			return parts->units[i];
		}
	}
	*ret_what = "the manager";
	if (check_manager(bus, watch->manager, unit, NULL) != 0) {
		return watch->manager;
	}
	*ret_what = "the command";
	if (watch->program != NULL && !watch->is_delivered &&
		!blx__unit_runs_nothing(unit, watch->program) &&
		!allows(bus, BLX__ALLOW_COMMAND, watch->program, unit)) {
		return watch->program;
	}
	*ret_what = watch->is_delivered ? "a delivered program as" : "the user";
	if (watch->program != NULL && watch->user != NULL && is_system(bus, watch->manager) &&
		program_allowed(bus, &run, &as, NULL) != 0) {
		return watch->user;
	}
	*ret_what = "the data";
	if (parts->data_path != NULL && blx__allow_list_check_data(bus->allow, parts->data_path,
						parts->drbd, unit, NULL) != 0) {
		return parts->data_path;
	}
	*ret_what = "the address";
	return blx__unit_address_allowed(bus, unit, watch->address, NULL) != 0 ? watch->address
									       : NULL;
}

void blx__unit_refusal_explain(const struct blx__unit_bus *bus, const struct blx__unit_watch *watch,
	char ret_text[BLX__UNIT_LACK_TEXT_SIZE])
{
	const struct blx__allow_list *list = bus->allow;
	const char *what = NULL;
	const char *name = list != NULL ? first_forbidden(bus, watch, &what) : NULL;
	const char *verb =
		name != NULL && list->fault.code != 0 && !list->is_missing ? "check-list" : "allow";
	char shown[64];

	ret_text[0] = '\0';
	if (name == NULL) {
		return;
	}
	name = list->choice == BLX__LIST_NONE ? list->path : name;
	(void)blx_text_escape(name, strlen(name), shown, sizeof shown);
	blx__text_cut_whole(shown);
	if (list->choice == BLX__LIST_NONE) {
		what = list->is_missing ? "has no list of allowed units:"
					: "cannot use its list of allowed units,";
	}
	(void)snprintf(ret_text, BLX__UNIT_LACK_TEXT_SIZE,
		"%s%.40s %s%s (run \"blixard node %s\" there)",
		list->choice != BLX__LIST_NONE ? "does not allow " : "", what, shown,
		list->choice == BLX__LIST_NONE && list->is_missing ? " is missing" : "", verb);
}

/* In a list that separates units, a line without unit= would allow the name to all of them. */
static bool separates_units(const struct blx__allow_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++) {
		if (rules->list[i].scope[0] != '\0') {
			return true;
		}
	}
	return false;
}

int blx__unit_input_allowed(const struct blx__unit_bus *bus, const char *unit, bool is_env,
	const char *name, blx_error *error)
{
	bool is_tied;

	if (blx__unit_is_vip(unit, NULL)) {
		return blx__error_set(error, BLX_EPERM, "%s takes no variable or credential", unit);
	}
	if (allows(bus, is_env ? BLX__ALLOW_ENV : BLX__ALLOW_CREDENTIAL, name, unit)) {
		return 0;
	}
	is_tied = separates_units(&bus->allow->kept.rules);
	return blx__error_set(error, BLX_EPERM,
		"this host does not allow the %s %.64s; add the line \"%s %.64s%s%.64s\" to %s",
		is_env ? "variable" : "credential", name, is_env ? "env" : "credential", name,
		is_tied ? " unit=" : "", is_tied ? unit : "", bus->allow->path);
}

/* keyword begins the line of that kind. */
static int privilege_allowed(const struct blx__unit_bus *bus, const char *unit,
	enum blx__allow_kind kind, const char *keyword, const char *name, blx_error *error)
{
	if (blx__unit_is_vip(unit, NULL)) {
		return blx__error_set(error, BLX_EPERM, "%s takes no %s", unit, keyword);
	}
	return allows(bus, kind, name, unit)
		       ? 0
		       : blx__error_set(error, BLX_EPERM,
				 "this host does not allow the %s; add the line \"%s %s "
				 "unit=%.64s\" to %s",
				 keyword, keyword, name, unit, bus->allow->path);
}

int blx__unit_privileges_allowed(const struct blx__unit_bus *bus, const char *unit,
	const struct blx__privileges *privileges, blx_error *error)
{
	char path[sizeof BLX__STATE_DIR "/" + sizeof privileges->state_directory];
	int rv = 0;

	if (privileges->state_directory[0] != '\0') {
		(void)snprintf(
			path, sizeof path, BLX__STATE_DIR "/%s", privileges->state_directory);
		rv = privilege_allowed(bus, unit, BLX__ALLOW_DIRECTORY, "directory", path, error);
	}
	for (size_t i = 0; rv == 0 && i < privileges->groups_count; i++) {
		rv = privilege_allowed(
			bus, unit, BLX__ALLOW_GROUP, "group", privileges->groups[i], error);
	}
	return rv != 0 || !privileges->privileged_ports
		       ? rv
		       : privilege_allowed(bus, unit, BLX__ALLOW_CAPABILITY, "capability",
				 BLX__PORTS_CAPABILITY, error);
}

static bool has_secrets(const struct blx__delivery *delivery)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;

	while (blx__delivery_next(&inputs, &input)) {
		if (input.kind == BLX__INPUT_SECRET) {
			return true;
		}
	}
	return false;
}

/* The member chooses the owner and the mode, and must not get to read a secret by them. A filled
 * template has a NUL where it takes a secret. */
static int readers_allowed(const struct blx__allow_list *list, const char *unit,
	const struct blx__delivery *delivery, const struct blx__input *input, blx_error *error)
{
	bool is_secret = input->kind == BLX__INPUT_SECRET;
	char options[BLX__FILE_FORM_SIZE];
	struct blx__file_form form;

	(void)blx__file_form_parse(input->options, &form); /* the decoder has checked them */
	if (!is_secret && form.is_template && (form.mode & 0004) != 0 && input->len > 0 &&
		memchr(input->data, '\0', input->len) != NULL) {
		return blx__error_set(error, BLX_EPERM,
			"everybody can read the file %.64s, so it cannot take a secret",
			input->name);
	}
	if (list == NULL ||
		!blx__allow_form_needs_consent(&form, is_secret, has_secrets(delivery), options) ||
		blx__allow_rules_allow_readers(&list->kept.rules, input->name, unit, options) ||
		(list->choice == BLX__LIST_BOTH && blx__allow_rules_allow_readers(&list->file.rules,
							   input->name, unit, options))) {
		return 0;
	}
	options[strcspn(options, ",")] = strchr(options, ',') != NULL ? ' ' : '\0';
	return blx__error_set(error, BLX_EPERM,
		"this host does not allow these readers of a secret; add the line "
		"\"credential %.64s %s unit=%.64s\" to %s",
		input->name, options, unit, list->path);
}

int blx__unit_inputs_allowed(struct blx__unit_bus *bus, const char *unit,
	const struct blx__delivery *delivery, blx_error *error)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	int rv = blx__unit_allow_read(bus, error);

	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		if (input.kind != BLX__INPUT_ENV ||
			!blx__variable_is_port(input.name, input.text)) {
			rv = blx__unit_input_allowed(
				bus, unit, input.kind == BLX__INPUT_ENV, input.name, error);
		}
		if (rv == 0 && input.is_variable) {
			rv = blx__unit_input_allowed(bus, unit, true, input.name, error);
		}
		if (rv == 0 && input.options != NULL) {
			rv = readers_allowed(bus->allow, unit, delivery, &input, error);
		}
	}
	return rv;
}

int blx__unit_list_allows(const char *file, const char *kept_file, const char *manager,
	const char *unit, blx_error *error)
{
	struct blx__unit_bus bus = {
		.allow = blx__allow_list_create(file, kept_file), .is_strict = true};
	int rv = bus.allow != NULL
			 ? blx__unit_allowed(&bus, manager, unit, error)
			 : blx__error_set(error, BLX_ENOMEM, "read %.200s: out of memory", file);

	blx__allow_list_destroy(bus.allow);
	return rv;
}

/* The next rollout gives the copies other numbers, so the line is for all of them. */
static int refuse_exec(
	const char *file, const char *unit, const char *service, const char *user, blx_error *error)
{
	const char *dot = strrchr(service, '.');
	size_t len = strlen(service);
	bool is_copy = dot != NULL && dot[1] != '\0' &&
		       dot[1 + strspn(dot + 1, "0123456789")] == '\0' &&
		       strncmp(unit, service, len) == 0;

	return blx__error_set(error, BLX_EPERM,
		"the host does not consent; add the line \"exec %.*s%s%.16s user=%.32s\" to %.60s "
		"there",
		is_copy ? (int)(dot + 1 - service) : 80, unit, is_copy ? "[0-9]*" : "",
		is_copy ? unit + len : "", user, file);
}

int blx__unit_list_allows_exec(const char *file, const char *kept_file, const char *unit,
	const char *service, const char *user, blx_error *error)
{
	struct blx__unit_bus bus = {
		.allow = blx__allow_list_create(file, kept_file), .is_strict = true};
	int rv = bus.allow != NULL
			 ? blx__unit_allowed(&bus, "", unit, error)
			 : blx__error_set(error, BLX_ENOMEM, "read %.200s: out of memory", file);

	rv = rv != 0 ? rv : blx__unit_service_allowed(&bus, unit, service, error);
	if (rv == 0 && list_grant(bus.allow, BLX__ALLOW_EXEC, unit, user) == BLX__GRANT_NONE) {
		rv = refuse_exec(file, unit, service, user, error);
	}
	blx__allow_list_destroy(bus.allow);
	return rv;
}
