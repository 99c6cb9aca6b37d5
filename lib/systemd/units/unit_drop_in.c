/* SPDX-License-Identifier: Apache-2.0 */
/* The text of the drop-in that binds a unit to the guard and has the gate asked at each start. */
#include "core/base/buf.h"
#include "core/base/crc32c.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_impl.h"

#include <stdio.h>
#include <string.h>

#define PATH_SIZE 4096

/* ---- systemd's syntax ----------------------------------------------------------- */

static void add(struct blx__buf *buf, const char *text)
{
	blx__buf_append(buf, text, strlen(text));
}

void blx__unit_add_escaped(
	struct blx__buf *buf, const char *text, const char *chars, const char *escape)
{
	for (; *text != '\0'; text++) {
		add(buf, *text == '%' ? "%" : strchr(chars, *text) != NULL ? escape : "");
		blx__buf_append(buf, text, 1);
	}
}

/* Adds a word of a command line. The ":" before the command keeps systemd from expanding
 * variables. */
static void add_word(struct blx__buf *buf, const char *word)
{
	add(buf, " \"");
	blx__unit_add_escaped(buf, word, "\\\"", "\\");
	add(buf, "\"");
}

/* name: 'n' or 'i', for the specifier that gives the name of the unit to ask about. */
static void add_command(struct blx__buf *buf, const struct blx__unit_manager *manager,
	const char *prefix, char name)
{
	const struct blx__unit_bus *bus = manager->owner;
	const char words[] = {' ', '%', name, '\n', '\0'};

	add(buf, prefix);
	blx__unit_add_escaped(buf, bus->gate_command, "", "");
	add(buf, "\" gate --run-dir");
	add_word(buf, bus->run_dir);
	if (manager->name[0] != '\0') {
		add(buf, " --manager");
		add_word(buf, manager->name);
	}
	add(buf, words);
}

/* systemd reads the path as a pattern, so its special characters are escaped. */
static void add_env_file(
	struct blx__buf *buf, const struct blx__unit_manager *manager, const char *unit)
{
	add(buf, "EnvironmentFile=-");
	blx__unit_add_escaped(buf, manager->owner->run_dir, "\\*?[", "\\");
	add(buf, "/env/");
	add(buf, manager->name);
	add(buf, manager->name[0] != '\0' ? "/" : "");
	blx__unit_add_escaped(buf, unit, "\\*?[", "\\");
	add(buf, "\n");
}

/* The text of the gate as a unit of its own, for units that require it. If it refuses a
 * start, the unit that requires it has not failed. */
void blx__unit_gate_unit_text(const struct blx__unit_manager *manager, struct blx__buf *text)
{
	add(text, "# Written by blixard: may the unit of that name run here?\n"
		  "[Unit]\n"
		  "Description=Whether %i may run on this host\n"
		  "DefaultDependencies=no\n"
		  "StartLimitIntervalSec=0\n"
		  "CollectMode=inactive-or-failed\n"
		  "[Service]\n"
		  "Type=oneshot\n");
	add_command(text, manager, "ExecStart=\":", 'i');
}

static void add_condition(struct blx__buf *text, const char *path)
{
	add(text, "ConditionPathExists=");
	blx__unit_add_escaped(text, path, "", "");
	add(text, "\n");
}

void blx__unit_stay_text(
	const struct blx__unit_manager *manager, const char *unit, struct blx__buf *text)
{
	char path[BLX__STAY_PATH_SIZE];

	blx__stay_path(manager->owner->run_dir, manager->name, unit, path);
	add_condition(text, path);
}

void blx__unit_drop_in_text(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_gate_form *form, struct blx__buf *text)
{
	char permit[BLX__START_PERMIT_PATH_SIZE];
	char timeout[64];

	add(text, "# Written by blixard: this unit runs where the cluster says, and nowhere else.\n"
		  "[Unit]\n");
	blx__start_permit_path(manager->owner->run_dir, manager->name, unit, permit);
	add_condition(text, permit);
	if (form->stays) {
		blx__unit_stay_text(manager, unit, text);
	} else {
		add(text, "BindsTo=" BLX__GUARD_UNIT "\n");
	}
	add(text, "After=" BLX__GUARD_UNIT "\n");
	if (form->walled) {
		add(text, "Requires=blixard-gate@%n.service\nAfter=blixard-gate@%n.service\n");
	}
	add(text, "[Service]\n");
	if (!form->walled) {
		/* "+": runs without the unit's confinement, and not as its user. */
		add_command(text, manager, "ExecCondition=\"+:", 'n');
	}
	add_env_file(text, manager, unit);
	(void)snprintf(timeout, sizeof timeout, "TimeoutStopSec=%ums\n", form->stop_timeout_ms);
	add(text, timeout);
	/* No phase of a stop takes longer than that, and the last signal cannot be ignored. */
	add(text, "TimeoutAbortSec=");
	add(text, strchr(timeout, '=') + 1);
	add(text, "TimeoutStopFailureMode=terminate\n"
		  "SendSIGKILL=yes\n"
		  "FinalKillSignal=SIGKILL\n");
	if (form->once) {
		add(text, "Restart=no\nRestartForceExitStatus=\n");
	}
}

uint32_t blx__unit_gate_sum(const char *program, const char *run_dir)
{
	uint32_t sum = blx__crc32c(0, program, strlen(program) + 1);

	sum = blx__crc32c(sum, run_dir, strlen(run_dir));
	return sum != 0 ? sum : 1;
}

/* Returns whether text is UTF-8 without control characters. systemd accepts no other lines. */
static bool is_printable(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;

	while (*at != '\0') {
		size_t more = *at < 0x80 ? 0 : *at < 0xe0 ? 1 : *at < 0xf0 ? 2 : 3;

		if (*at < ' ' || *at == 0x7f || (*at >= 0x80 && *at < 0xc2) || *at > 0xf4) {
			return false;
		}
		for (at++; more > 0; more--, at++) {
			if ((*at & 0xc0) != 0x80) {
				return false;
			}
		}
	}
	return true;
}

int blx__unit_gate_check(const struct blx__unit_bus *bus, blx_error *error)
{
	const char *guard = bus->guard_command;

	if (bus->run_dir[0] != '/' || !is_printable(bus->run_dir) ||
		strlen(bus->run_dir) >= PATH_SIZE / 2) {
		return blx__error_set(error, BLX_EINVAL,
			"run directory \"%.200s\": must be an absolute path, in UTF-8 and without "
			"control characters",
			bus->run_dir);
	}
	if (guard != NULL &&
		(guard[0] != '/' || !is_printable(guard) || strpbrk(guard, "\"'\\") != NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"guard command \"%.200s\": must be an absolute path, in UTF-8 and without "
			"quotes, backslashes and control characters, or systemd does not run it",
			guard);
	}
	return 0;
}
