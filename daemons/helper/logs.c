/* SPDX-License-Identifier: Apache-2.0 */
#include "logs.h"

#include "core/base/clock.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/names.h"
#include "systemd/units/unit_list.h"

#include <blixard/unit.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#define URGENT_LINES_MAX 1000

/* The command line of journalctl. */
struct command {
	char **argv; /* owned, with its words; ends with NULL */
	size_t count;
	size_t units;
	bool lacked_memory;
};

/* Appends the word prefix + value. */
static void add(struct command *command, const char *prefix, const char *value)
{
	char **argv = (char **)realloc((void *)command->argv, (command->count + 2) * sizeof *argv);

	command->argv = argv != NULL ? argv : command->argv;
	if (argv == NULL || asprintf(&argv[command->count], "%s%s", prefix, value) < 0) {
		command->lacked_memory = true;
		return;
	}
	argv[++command->count] = NULL;
}

static void command_finish(struct command *command)
{
	for (size_t i = 0; i < command->count; i++) {
		free(command->argv[i]);
	}
	free((void *)command->argv);
}

/* ---- units ---------------------------------------------------------------------- */

/* "user" is the manager of the member's own user. */
static int read_manager(struct request *request, char ret_manager[32])
{
	const char *manager = request_text(request, "manager");
	struct ucred peer;
	socklen_t len = sizeof peer;

	if (manager == NULL || manager[0] == '\0') {
		manager = "system";
	}
	if (!blx__manager_name_ok(manager)) {
		return request_fail(request, BLX_EINVAL, "read request: no such service manager");
	}
	if (strcmp(manager, "user") != 0) {
		(void)snprintf(ret_manager, 32, "%s", manager);
	} else if (getsockopt(request->in, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0) {
		(void)snprintf(ret_manager, 32, "user:%u", (unsigned)peer.uid);
	} else {
		return request_fail(
			request, BLX_EINVAL, "find the member's user: %s", strerror(errno));
	}
	return 0;
}

/* A valid name has no pattern, so it selects one unit. The entries with OBJECT_ are those about its
 * check (units/unit_check.h), which --unit includes. */
static int add_unit(struct request *request, const char *dir, const char *manager, const char *unit,
	struct command *command)
{
	blx_error why = BLX_ERROR_INIT;
	char list[PATH_MAX];
	const char *uid;
	int rv;

	(void)snprintf(list, sizeof list, "%s/blixard.units", dir);
	rv = blx__unit_list_allows(
		list, strcmp(dir, "/etc") == 0 ? BLX__KEPT_LIST : NULL, manager, unit, &why);
	if (rv != 0) {
		return request_fail(request, rv, "%s", why.message);
	}
	command->units++;
	if (strcmp(manager, "system") == 0) {
		add(command, "--unit=", unit);
		return 0;
	}
	uid = manager + strlen("user:");
	if (command->units > 1) {
		add(command, "+", "");
	}
	add(command, "_SYSTEMD_USER_UNIT=", unit);
	add(command, "_UID=", uid);
	add(command, "+", "");
	add(command, "OBJECT_SYSTEMD_USER_UNIT=", unit);
	add(command, "OBJECT_UID=", uid);
	add(command, "_UID=", uid);
	add(command, "_UID=", "0");
	return 0;
}

static bool is_of_families(const json_t *families, const char *unit)
{
	char family[BLX_UNIT_NAME_SIZE];

	(void)blx__unit_family(unit, family);
	for (size_t i = 0; i < json_array_size(families); i++) {
		const char *wanted = json_string_value(json_array_get(families, i));

		if (wanted != NULL && (strcmp(wanted, unit) == 0 || strcmp(wanted, family) == 0)) {
			return true;
		}
	}
	return false;
}

/* Adds the values of the field that are units of the families to the keys of found. Returns 0 or a
 * negative errno. */
static int find_units(sd_journal *journal, const char *field, const json_t *families, json_t *found)
{
	size_t skip = strlen(field) + 1;
	char unit[BLX_UNIT_NAME_SIZE];
	const void *data;
	size_t len;
	int rv = sd_journal_query_unique(journal, field);

	while (rv >= 0 && (rv = sd_journal_enumerate_available_unique(journal, &data, &len)) > 0) {
		if (len > skip && len - skip < sizeof unit) {
			(void)snprintf(unit, sizeof unit, "%.*s", (int)(len - skip),
				(const char *)data + skip);
			if (blx__unit_name_ok(unit) && is_of_families(families, unit) &&
				json_object_set_new(found, unit, json_true()) != 0) {
				rv = -ENOMEM;
			}
		}
	}
	return rv;
}

/* Adds the units of the families that the journal knows and the list allows. Fails if the list
 * allows none of them. UNIT= is in systemd's own entries, and is all that a silent program has. */
static int add_families(struct request *request, const char *dir, const char *manager,
	const json_t *families, struct command *command)
{
	bool is_system = strcmp(manager, "system") == 0;
	const char *fields[] = {is_system ? "_SYSTEMD_UNIT" : "_SYSTEMD_USER_UNIT",
		is_system ? "OBJECT_SYSTEMD_UNIT" : "OBJECT_SYSTEMD_USER_UNIT", "UNIT"};
	json_t *found = json_object();
	sd_journal *journal = NULL;
	int rv = sd_journal_open(&journal, SD_JOURNAL_LOCAL_ONLY);
	int refusal = 0;

	for (size_t i = 0; rv >= 0 && i < sizeof fields / sizeof fields[0]; i++) {
		rv = find_units(journal, fields[i], families, found);
	}
	sd_journal_close(journal);
	for (void *at = json_object_iter(found); at != NULL;
		at = json_object_iter_next(found, at)) {
		refusal = add_unit(request, dir, manager, json_object_iter_key(at), command);
	}
	json_decref(found);
	if (rv < 0) {
		return request_fail(request, BLX_EFAILED, "search the journal: %s", strerror(-rv));
	}
	if (command->units == 0) {
		return refusal;
	}
	request->error = (blx_error)BLX_ERROR_INIT;
	return 0;
}

static int add_units(struct request *request, const char *dir, struct command *command)
{
	const json_t *families = json_object_get(request->body, "families");
	const char *unit = request_text(request, "unit");
	char manager[32];
	int rv = read_manager(request, manager);

	if (rv == 0 && (unit != NULL || !json_is_array(families))) {
		rv = add_unit(request, dir, manager, unit != NULL ? unit : "", command);
	}
	return rv == 0 && json_is_array(families)
		       ? add_families(request, dir, manager, families, command)
		       : rv;
}

/* ---- the request ---------------------------------------------------------------- */

/* The request has an age and no time, because the clocks of hosts differ. */
static void add_since(struct command *command, int64_t age_ms)
{
	int64_t ms = blx__read_clock_ms(CLOCK_REALTIME);
	char text[32];

	ms = ms > age_ms ? ms - age_ms : 0;
	(void)snprintf(text, sizeof text, "%" PRId64 ".%03d", ms / 1000, (int)(ms % 1000));
	add(command, "--since=@", text);
}

static int add_range(struct request *request, struct command *command)
{
	char text[24];
	int64_t lines = 0;
	int64_t age_ms = 0;
	int rv = request_number(request, "lines", INT32_MAX, &lines);

	if (rv == 0) {
		rv = request_number(request, "age_ms", INT64_MAX, &age_ms);
	}
	(void)snprintf(text, sizeof text, "%" PRId64, lines);
	add(command, "--lines=", age_ms != 0 ? "all" : text);
	/* A few lines are urgent, but a long range must not take the CPU from the services. */
	if (age_ms != 0 || lines > URGENT_LINES_MAX) {
		(void)setpriority(PRIO_PROCESS, 0, 10);
	}
	if (age_ms != 0) {
		add_since(command, age_ms);
	}
	if (json_is_true(json_object_get(request->body, "follow"))) {
		add(command, "--follow", "");
	}
	return rv;
}

/* A stream cannot report a failure, so this finds out before whether journalctl works. */
bool logs_try_journalctl(void)
{
	static bool has_worked; /* the children of a listener inherit this */
	int status = -1;
	pid_t pid;

	if (has_worked) {
		return true;
	}
	pid = fork();
	if (pid == 0) {
		(void)dup2(STDERR_FILENO, STDOUT_FILENO);
		(void)execlp("journalctl", "journalctl", "--quiet", "--lines=0", (char *)NULL);
		_exit(127);
	}
	has_worked = pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
	return has_worked;
}

int logs_serve(struct request *request, const char *dir)
{
	const char *verb = request_text(request, "verb");
	struct command command = {.count = 0};
	int rv;

	if (verb == NULL || strcmp(verb, "logs") != 0) {
		return request_fail(
			request, BLX_ENOSYS, "this helper only knows the verb \"logs\"");
	}
	add(&command, "journalctl", "");
	add(&command, "--quiet", "");
	add(&command, "--no-pager", "");
	add(&command, "--output=",
		json_is_true(json_object_get(request->body, "json")) ? "json" : "short");
	rv = add_range(request, &command);
	if (rv == 0) {
		rv = add_units(request, dir, &command);
	}
	if (rv == 0 && command.lacked_memory) {
		rv = request_fail(request, BLX_ENOMEM, "read the journal: out of memory");
	}
	if (rv == 0 && !logs_try_journalctl()) {
		rv = request_fail(request, BLX_EFAILED,
			"journalctl cannot read the journal; see \"journalctl -u "
			"'blixard-logs@*'\" there");
	}
	/* Without a unit, journalctl would print the entries of all units. */
	if (rv == 0 && command.units > 0 && request_answer(request, 0) == 0) {
		/* journalctl ends when the member closes the connection, also while it waits. */
		(void)signal(SIGPIPE, SIG_DFL);
		(void)execvp(command.argv[0], command.argv);
	}
	command_finish(&command);
	return rv;
}
