/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "store/record/service/command_escape.h"
#include "systemd/units/gate_exit.h"
#include "systemd/units/parts/list.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/unit_absent.h"
#include "systemd/units/unit_command.h"
#include "systemd/units/unit_ends.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_pulled.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void blx__unit_read_drop(struct blx__unit_read *read)
{
	read->slot = sd_bus_slot_unref(read->slot);
	blx__bus_texts_free(read->triggers);
	read->triggers = NULL;
}

/* For a unit that is not up. */
static void describe_end(struct blx__unit_read *read, blx_unit_status *status)
{
	struct blx__unit_facts *facts = &read->facts;

	if (read->ends != NULL && status->active == BLX_UNIT_INACTIVE && !facts->was_tried) {
		blx__unit_ends_recall(read->ends, status->id, facts);
		memcpy(status->result, facts->result, sizeof status->result);
	}
	blx__unit_cause(facts, status->cause, sizeof status->cause);
	status->ended =
		(status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED) &&
		blx__unit_ended_itself(facts);
}

/* Copies the results first, because cb may free or reuse read. */
void blx__unit_read_end(struct blx__unit_read *read, bool ok)
{
	blx_unit_status status = read->status;
	char **triggers = read->triggers;

	read->slot = sd_bus_slot_unref(read->slot);
	if (ok && status.active != BLX_UNIT_ACTIVE && status.active != BLX_UNIT_RELOADING) {
		describe_end(read, &status);
	} else if (ok && strcmp(status.sub, "exited") == 0 && read->facts.main.code == CLD_KILLED) {
		/* To systemd, SIGTERM is a clean end. */
		blx__unit_exit_text(&read->facts.main, status.cause, sizeof status.cause);
	}
	if (status.cause[0] != '\0') {
		*(read->facts.main.code == CLD_EXITED ? &status.exit_status : &status.exit_signal) =
			read->facts.main.status;
	}
	read->status = ok ? status : (blx_unit_status){.size = sizeof status};
	read->cb(read, ok ? &status : NULL);
	blx__bus_texts_free(triggers);
}

/* ---- properties ----------------------------------------------------------------- */

static int index_of(const char *const *texts, const char *text)
{
	int i;

	for (i = 0; texts[i] != NULL; i++) {
		if (strcmp(texts[i], text) == 0) {
			return i;
		}
	}
	return -1;
}

int blx__unit_load_of(const char *state)
{
	static const char *const loads[] = {
		"", "loaded", "not-found", "masked", "bad-setting", "error", NULL};
	int i = index_of(loads, state);

	return i > BLX_UNIT_BAD ? BLX_UNIT_BAD : i > 0 ? i : 0;
}

/* A state of a later systemd may have processes, so it never counts as down. "refreshing" is a
 * running unit whose mounts are being changed. */
int blx__unit_active_of(const char *state)
{
	static const char *const actives[] = {"", "inactive", "activating", "active", "reloading",
		"deactivating", "failed", "maintenance", NULL};
	int i = index_of(actives, state);

	return i >= 0                             ? i
	       : strcmp(state, "refreshing") == 0 ? BLX_UNIT_RELOADING
						  : BLX_UNIT_MAINTENANCE;
}

static void set_text(struct blx__unit_read *read, const char *key, const char *value)
{
	blx_unit_status *status = &read->status;
	struct blx__unit_facts *facts = &read->facts;

	if (strcmp(key, "LoadState") == 0) {
		status->load = blx__unit_load_of(value);
	} else if (strcmp(key, "ActiveState") == 0) {
		status->active = blx__unit_active_of(value);
	} else if (strcmp(key, "SubState") == 0) {
		(void)snprintf(status->sub, sizeof status->sub, "%s", value);
	} else if (strcmp(key, "Id") == 0) {
		(void)snprintf(status->id, sizeof status->id, "%s", value);
	} else if (strcmp(key, "Type") == 0) {
		(void)snprintf(facts->type, sizeof facts->type, "%s", value);
	} else if (strcmp(key, "RootDirectory") == 0) {
		facts->walled = facts->walled || (value[0] != '\0' && strcmp(value, "/") != 0);
	} else if (strcmp(key, "User") == 0) {
		facts->walled = facts->walled || value[0] != '\0';
		(void)snprintf(facts->user, sizeof facts->user, "%s", value);
	} else if (strcmp(key, "WorkingDirectory") == 0) { /* "!": it may be missing */
		facts->walled = facts->walled || value[0] != '\0';
		(void)snprintf(
			facts->directory, sizeof facts->directory, "%s", value + (value[0] == '!'));
	} else if (strcmp(key, "RootImage") == 0 || strcmp(key, "Group") == 0) {
		facts->walled = facts->walled || value[0] != '\0';
	} else if (strcmp(key, "KillMode") == 0) {
		facts->leaves = strcmp(value, "process") == 0 || strcmp(value, "none") == 0;
	} else if (strcmp(key, "FragmentPath") == 0) {
		facts->loaded.has_file = value[0] != '\0';
	} else if (strcmp(key, "ControlGroup") == 0) {
		facts->has_cgroup = value[0] != '\0';
		(void)snprintf(facts->cgroup, sizeof facts->cgroup, "%s", value);
	} else if (strcmp(key, "DevicePolicy") == 0) {
		facts->walled = facts->walled || strcmp(value, "strict") == 0;
	} else if (strcmp(key, "Restart") == 0) {
		facts->restarts_itself = strcmp(value, "no") != 0;
	} else if (strcmp(key, "Result") == 0) {
		(void)snprintf(status->result, sizeof status->result, "%s", value);
		(void)snprintf(facts->result, sizeof facts->result, "%s", value);
	} else if (strcmp(key, "StatusText") == 0) {
		(void)snprintf(status->text, sizeof status->text, "%s", value);
	}
}

static int take_text(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	const char *text;
	int rv = sd_bus_message_read(m, "v", "s", &text);

	if (rv >= 0) {
		set_text(read, key, text);
	}
	return rv;
}

static int take_number(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	uint32_t number;
	int rv = sd_bus_message_read(m, "v", "u", &number);

	if (rv >= 0 && strcmp(key, "MainPID") == 0) {
		read->status.main_pid = number;
	} else if (rv >= 0 && strcmp(key, "NRestarts") == 0) {
		read->status.restarts = number;
	} else if (rv >= 0 && strcmp(key, "UID") == 0) {
		read->facts.has_user = true;
		read->facts.uid = number;
	}
	return rv;
}

static int take_int(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	int number;
	int rv = sd_bus_message_read(m, "v", "i", &number);

	if (rv >= 0 && strcmp(key, "ExecMainCode") == 0) {
		read->facts.main.code = number;
	} else if (rv >= 0 && strcmp(key, "ExecMainStatus") == 0) {
		read->facts.main.status = number;
	} else if (rv >= 0 && strcmp(key, "StatusErrno") == 0) {
		read->facts.status_errno = number;
	}
	return rv;
}

static int take_time(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	uint64_t time;
	int rv = sd_bus_message_read(m, "v", "t", &time);

	if (rv >= 0 && strcmp(key, "ConditionTimestampMonotonic") == 0) {
		read->facts.was_tried = time != 0;
		read->facts.tried_at = time;
	} else if (rv >= 0 && strcmp(key, "ExecMainExitTimestampMonotonic") == 0) {
		read->facts.main_exited = time;
	} else if (rv >= 0 && strcmp(key, "ActiveEnterTimestampMonotonic") == 0) {
		read->facts.up_from = time;
	} else if (rv >= 0 && strcmp(key, "ActiveExitTimestampMonotonic") == 0) {
		read->facts.up_to = time;
	} else if (rv >= 0 && strcmp(key, "TimeoutStopUSec") == 0) {
		read->facts.loaded.stop_us = time;
	}
	return rv;
}

static int take_flag(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	int flag;
	int rv = sd_bus_message_read(m, "v", "b", &flag);

	if (rv >= 0 && strcmp(key, "ConditionResult") == 0) {
		read->facts.unmet = !flag;
	} else if (rv >= 0 && strcmp(key, "Transient") == 0) {
		read->facts.loaded.is_transient = flag;
	} else if (rv >= 0 && strcmp(key, "NeedDaemonReload") == 0) {
		read->facts.loaded.needs_reload = flag;
	}
	return rv;
}

static int take_job(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	const char *path;
	uint32_t id;
	int rv = sd_bus_message_read(m, "v", "(uo)", &id, &path);

	if (rv >= 0 && strcmp(key, "Job") == 0) {
		read->status.job = id != 0;
	}
	return rv;
}

static void set_entry(struct blx__unit_loaded *loaded, const char *key, const char *entry)
{
	const char *name = strrchr(entry, '/');

	if (strcmp(key, "DropInPaths") != 0 && blx__pulled_is_candidate(entry)) {
		loaded->pulls_in = true;
	}
	if (strcmp(key, "BindsTo") == 0) {
		loaded->is_bound |= strcmp(entry, BLX__GUARD_UNIT) == 0;
	} else if (strcmp(key, "Requires") == 0) {
		loaded->requires_gate |=
			strncmp(entry, BLX__GATE_UNITS, strlen(BLX__GATE_UNITS)) == 0;
	} else if (name != NULL) {
		loaded->inputs_sum ^= blx__unit_inputs_sum_of(name + 1);
		loaded->has_drop_in |= strcmp(name + 1, BLX__DROP_IN) == 0;
		loaded->has_kill_drop_in |= strcmp(name + 1, BLX__KILL_DROP_IN) == 0;
		loaded->has_parts_drop_in |= strcmp(name + 1, BLX__PARTS_DROP_IN) == 0;
	}
}

static void set_part_entry(struct blx__unit_loaded *loaded, const char *key, const char *entry)
{
	const char *type = strrchr(entry, '.');

	if (strcmp(key, "Before") == 0) {
		loaded->is_early |= strcmp(entry, "local-fs.target") == 0 ||
				    strcmp(entry, "sysinit.target") == 0;
	} else if (strcmp(key, "StopPropagatedFrom") == 0) {
		loaded->follows_guard |= strcmp(entry, BLX__GUARD_UNIT) == 0;
	} else {
		loaded->is_of_host |= strcmp(key, "TriggeredBy") == 0 ||
				      (type != NULL && strcmp(type, ".target") == 0);
	}
}

/* Reads a list that may show a part of the gate. */
static int take_entries(struct blx__unit_loaded *loaded, sd_bus_message *m, const char *key,
	void (*set)(struct blx__unit_loaded *loaded, const char *key, const char *entry))
{
	const char *entry;
	int rv = sd_bus_message_enter_container(m, 'v', "as");

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "s");
	while (rv > 0 && (rv = sd_bus_message_read(m, "s", &entry)) > 0) {
		set(loaded, key, entry);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

static int take_list(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	static const char *const keys[] = {
		"BindsTo", "Requires", "Wants", "Upholds", "DropInPaths", NULL};
	static const char *const part_keys[] = {
		"Before", "StopPropagatedFrom", "RequiredBy", "WantedBy", "TriggeredBy", NULL};
	int rv;

	if (index_of(keys, key) >= 0) {
		return take_entries(&read->facts.loaded, m, key, set_entry);
	}
	if (read->part_of != NULL && index_of(part_keys, key) >= 0) {
		return take_entries(&read->facts.loaded, m, key, set_part_entry);
	}
	if (strcmp(key, "TriggeredBy") != 0 || read->triggers != NULL) {
		return sd_bus_message_skip(m, "v");
	}
	rv = sd_bus_message_enter_container(m, 'v', "as");
	rv = rv < 0 ? rv : sd_bus_message_read_strv(m, &read->triggers);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

/* Returns whether the path of a condition is a permit. "Id" precedes "Conditions". */
static bool take_permit(struct blx__unit_read *read, const char *path)
{
	struct blx__unit_loaded *loaded = &read->facts.loaded;
	const char *owner = blx__permit_unit_of(path, BLX__PERMIT_PARTS);

	if (blx__start_permit_is_path(path, read->status.id)) {
		loaded->needs_permit = true;
	} else if (blx__permit_unit_of(path, BLX__PERMIT_DATA) != NULL) {
		loaded->needs_data_permit = true;
	} else if (owner == NULL || read->part_of == NULL) {
		return false;
	} else if (strcmp(owner, read->part_of) == 0) {
		loaded->needs_parts_permit = true;
	} else {
		(void)snprintf(loaded->part_of, sizeof loaded->part_of, "%s", owner);
	}
	return true;
}

/* Reads one entry of "Conditions": its type, whether it is one of several, whether it is
 * negated, its parameter and its result. */
static int take_condition(struct blx__unit_read *read, sd_bus_message *m)
{
	struct blx__unit_facts *facts = &read->facts;
	const char *what;
	const char *of;
	char text[sizeof facts->condition];
	int trigger;
	int negated;
	int came_to;
	int rv = sd_bus_message_read(m, "(sbbsi)", &what, &trigger, &negated, &of, &came_to);

	if (rv <= 0) {
		return rv;
	}
	if (strcmp(what, "ConditionPathExists") == 0 && !trigger && !negated &&
		take_permit(read, of)) {
		facts->lacked_permit = facts->lacked_permit || came_to < 0;
		return rv;
	}
	(void)snprintf(
		text, sizeof text, "%s=%s%s%s", what, trigger ? "|" : "", negated ? "!" : "", of);
	if (facts->has_condition[0] == '\0') {
		memcpy(facts->has_condition, text, sizeof text);
	}
	if (came_to < 0 && facts->condition[0] == '\0') {
		memcpy(facts->condition, text, sizeof text);
	}
	return rv;
}

/* Keeps the first command that failed. There is one at most. */
static void set_helper(struct blx__unit_facts *facts, const char *key, const char *path,
	bool is_gate, const struct blx__unit_exit *ended)
{
	if (facts->helper[0] == '\0' && !blx__unit_exit_is_clean(ended)) {
		(void)snprintf(facts->helper, sizeof facts->helper, "%s", key);
		(void)snprintf(facts->helper_path, sizeof facts->helper_path, "%s", path);
		facts->helper_is_gate = is_gate;
		facts->helper_exit = *ended;
	}
}

/* Reads one entry of "ExecStartPre" and the like. The second word of the command tells
 * whether it is the gate, and the fourth is then the run directory. */
static int take_command(struct blx__unit_facts *facts, sd_bus_message *m, const char *key)
{
	struct blx__unit_exit ended;
	const char *path = "";
	const char *word;
	bool is_gate = false;
	bool is_finder = false;
	uint32_t pid;
	int i;
	int rv = sd_bus_message_enter_container(m, 'r', "sasbttttuii");

	if (rv <= 0) {
		return rv;
	}
	rv = sd_bus_message_read(m, "s", &path);
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "s");
	for (i = 0; rv > 0 && (rv = sd_bus_message_read(m, "s", &word)) > 0; i++) {
		is_gate = is_gate || (i == 1 && strcmp(word, "gate") == 0 &&
					     strcmp(key, "ExecCondition") == 0);
		is_finder = is_finder || (i == 2 && strcmp(word, BLX__LAUNCHER_FIND) == 0 &&
						 strcmp(key, "ExecStartPre") == 0);
		if (is_gate && i == 3) {
			facts->loaded.gate_sum = blx__unit_gate_sum(path, word);
		}
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	rv = rv < 0 ? rv : sd_bus_message_skip(m, "btttt");
	rv = rv < 0 ? rv : sd_bus_message_read(m, "uii", &pid, &ended.code, &ended.status);
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	if (rv < 0) {
		return rv;
	}
	set_helper(facts, key, path, is_gate, &ended);
	if (is_finder && !blx__unit_exit_is_clean(&ended)) {
		facts->main = ended; /* it speaks for the program: units/unit_command.h */
	}
	return 1;
}

static int take_conditions(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	int rv = sd_bus_message_enter_container(m, 'v', "a(sbbsi)");

	(void)key;
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "(sbbsi)");
	while (rv > 0) {
		rv = take_condition(read, m);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

static int take_commands(struct blx__unit_read *read, sd_bus_message *m, const char *key)
{
	static const char *const keys[] = {
		"ExecCondition", "ExecStartPre", "ExecStartPost", "ExecStop", "ExecStopPost", NULL};
	int rv;

	if (index_of(keys, key) < 0) {
		return sd_bus_message_skip(m, "v");
	}
	rv = sd_bus_message_enter_container(m, 'v', "a(sasbttttuii)");
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "(sasbttttuii)");
	while (rv > 0) {
		rv = take_command(&read->facts, m, key);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

/* Reads a list of mounts that replace the host's own files. The unit is walled if the list
 * is not empty. */
static int take_mounts(struct blx__unit_read *read, sd_bus_message *m, const char *type)
{
	int rv = sd_bus_message_enter_container(m, 'v', type);

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', type + 1);
	while (rv >= 0 && sd_bus_message_at_end(m, 0) == 0) {
		read->facts.walled = true;
		rv = sd_bus_message_skip(m, type + 1);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

/* The gate refuses by 1, and a second run by its own code. The loader exits with 127 if a library
 * is missing, and systemd with 203 if the program is, as blixard-gate is after a downgrade. */
static bool is_code_of_gate(int code)
{
	return code == 1 || code == BLX__GATE_EXIT_REPEATED || code == 127 || code == 203;
}

/* Reads "SuccessExitStatus": exit codes, then signals. It also applies to ExecCondition=. The
 * permit does not cover that: from version 254 on, systemd tests no conditions at an automatic
 * restart. */
static int take_successes(struct blx__unit_read *read, sd_bus_message *m)
{
	int code;
	int rv = sd_bus_message_enter_container(m, 'v', "(aiai)");

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'r', "aiai");
	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "i");
	while (rv > 0 && (rv = sd_bus_message_read(m, "i", &code)) > 0) {
		read->facts.walled = read->facts.walled || is_code_of_gate(code);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	rv = rv < 0 ? rv : sd_bus_message_skip(m, "ai");
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

/* Reads "ExecStartEx". */
static int take_escapes(struct blx__unit_read *read, sd_bus_message *m)
{
	int rv = sd_bus_message_enter_container(m, 'v', "a(sasasttttuii)");

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "(sasasttttuii)");
	while (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'r', "sasasttttuii")) > 0) {
		char **words = NULL;

		rv = sd_bus_message_skip(m, "s");
		rv = rv < 0 ? rv : sd_bus_message_read_strv(m, &words);
		if (words != NULL && read->facts.escape == NULL) {
			read->facts.escape = blx__command_escape((const char *const *)words);
		}
		blx__bus_texts_free(words);
		rv = rv < 0 ? rv : sd_bus_message_skip(m, "asttttuii");
		rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	}
	rv = rv < 0 ? rv : sd_bus_message_exit_container(m);
	return rv < 0 ? rv : sd_bus_message_exit_container(m);
}

static int take_value(
	struct blx__unit_read *read, sd_bus_message *m, const char *key, const char *type)
{
	static const struct {
		const char *type;
		int (*take)(struct blx__unit_read *read, sd_bus_message *m, const char *key);
	} takes[] = {
		{"s", take_text},
		{"u", take_number},
		{"i", take_int},
		{"t", take_time},
		{"b", take_flag},
		{"(uo)", take_job},
		{"as", take_list},
		{"a(sbbsi)", take_conditions},
		{"a(sasbttttuii)", take_commands},
	};
	static const char *const mounts[] = {"TemporaryFileSystem", "BindPaths",
		"BindReadOnlyPaths", "MountImages", "ExtensionImages", "ExtensionDirectories",
		NULL};
	size_t i;

	if (type[0] == 'a' && index_of(mounts, key) >= 0) {
		return take_mounts(read, m, type);
	}
	if (strcmp(type, "a(sasasttttuii)") == 0 && strcmp(key, "ExecStartEx") == 0) {
		return take_escapes(read, m);
	}
	if (strcmp(type, "(aiai)") == 0 && strcmp(key, "SuccessExitStatus") == 0) {
		return take_successes(read, m);
	}
	for (i = 0; i < sizeof takes / sizeof takes[0]; i++) {
		if (strcmp(takes[i].type, type) == 0) {
			return takes[i].take(read, m, key);
		}
	}
	return sd_bus_message_skip(m, "v");
}

static bool take_all(struct blx__unit_read *read, sd_bus_message *m)
{
	const char *key;
	const char *type;
	int rv = sd_bus_message_enter_container(m, 'a', "{sv}");

	while (rv >= 0 && (rv = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
		rv = sd_bus_message_read(m, "s", &key);
		if (rv >= 0) {
			rv = sd_bus_message_peek_type(m, NULL, &type);
		}
		if (rv >= 0) {
			rv = take_value(read, m, key, type);
		}
		if (rv >= 0) {
			rv = sd_bus_message_exit_container(m);
		}
	}
	return rv >= 0;
}

bool blx__unit_read_changes(struct blx__unit_read *read, sd_bus_message *signal)
{
	bool ok = take_all(read, signal);

	blx__unit_read_drop(read);
	return ok;
}

/* ---- the query ------------------------------------------------------------------ */

static int on_properties(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_read *read = data;
	bool ok = !sd_bus_message_is_method_error(m, NULL) && take_all(read, m) &&
		  read->status.active != BLX_UNIT_LOST;

	(void)error;
	if (ok && read->wants_exec && read->status.load == BLX_UNIT_LOADED) {
		blx__unit_read_exec(&read->facts.exec, m);
	}
	blx__unit_read_end(read, ok);
	return 0;
}

/* "" asks for all interfaces. Other types of units use the names of a service's properties for
 * other things. */
static const char *interface_of(const char *unit)
{
	const char *type = strrchr(unit, '.');

	return type != NULL && strcmp(type, ".service") == 0 ? "" : BLX__SD_UNIT;
}

/* systemd parses the files of an inactive unit for each query, and then unloads it again. */
void blx__unit_read_begin(struct blx__unit_read *read, sd_bus *bus, const char *unit)
{
	char *path = NULL;

	PRE(read->slot == NULL);
	PRE(read->cb != NULL); /* it is called much later */

	read->bus = bus;
	read->status = (blx_unit_status){.size = sizeof read->status};
	read->facts = (struct blx__unit_facts){.type = ""};
	read->triggers = NULL;
	if (sd_bus_path_encode(BLX__SD_PATH "/unit", unit, &path) < 0 ||
		sd_bus_call_method_async(bus, &read->slot, BLX__SD_DEST, path,
			"org.freedesktop.DBus.Properties", "GetAll", on_properties, read, "s",
			interface_of(unit)) < 0) {
		read->slot = NULL; /* the connection is being lost, which ends the operation */
	}
	free(path); /* allocated by libsystemd */
}
