/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_cause.h"

#include "systemd/units/gate_exit.h"
#include "systemd/units/once.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

/* ---- one process ---------------------------------------------------------------- */

/* Exit codes that systemd itself uses if it cannot run the program, with their names. */
static const struct {
	int status;
	const char *name;
	const char *hint; /* NULL: the name is enough */
} statuses[] = {
	{200, "CHDIR", "its WorkingDirectory= cannot be entered"},
	{201, "NICE", NULL},
	{202, "FDS", NULL},
	{203, "EXEC", "the program is not found, or cannot be executed"},
	{204, "MEMORY", NULL},
	{205, "LIMITS", NULL},
	{206, "OOM_ADJUST", NULL},
	{207, "SIGNAL_MASK", NULL},
	{208, "STDIN", NULL},
	{209, "STDOUT", NULL},
	{210, "CHROOT", "its RootDirectory= cannot be entered"},
	{211, "IOPRIO", NULL},
	{212, "TIMERSLACK", NULL},
	{213, "SECUREBITS", NULL},
	{214, "SETSCHEDULER", NULL},
	{215, "CPUAFFINITY", NULL},
	{216, "GROUP", "there is no such group, or it may not be taken"},
	{217, "USER", "there is no such user, or it may not be taken"},
	{218, "CAPABILITIES", NULL},
	{219, "CGROUP", NULL},
	{220, "SETSID", NULL},
	{221, "CONFIRM", NULL},
	{222, "STDERR", NULL},
	{224, "PAM", NULL},
	{225, "NETWORK", NULL},
	{226, "NAMESPACE", "its file system namespace cannot be made"},
	{227, "NO_NEW_PRIVILEGES", NULL},
	{228, "SECCOMP", NULL},
	{229, "SELINUX_CONTEXT", NULL},
	{230, "PERSONALITY", NULL},
	{231, "APPARMOR_PROFILE", NULL},
	{232, "ADDRESS_FAMILIES", NULL},
	{233, "RUNTIME_DIRECTORY", NULL},
	{235, "CHOWN", NULL},
	{236, "SMACK_PROCESS_LABEL", NULL},
	{237, "KEYRING", NULL},
	{238, "STATE_DIRECTORY", NULL},
	{239, "CACHE_DIRECTORY", NULL},
	{240, "LOGS_DIRECTORY", NULL},
	{241, "CONFIGURATION_DIRECTORY", NULL},
	{242, "NUMA_POLICY", NULL},
	{243, "CREDENTIALS", NULL},
	{245, "BPF", NULL},
};

static void exit_status_text(int status, char *ret_text, size_t size)
{
	size_t i;

	(void)snprintf(ret_text, size, "exit status %d", status);
	for (i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
		if (statuses[i].status == status) {
			(void)snprintf(ret_text, size, "exit status %d/%s%s%s", status,
				statuses[i].name, statuses[i].hint != NULL ? ": " : "",
				statuses[i].hint != NULL ? statuses[i].hint : "");
		}
	}
}

/* Such as "KILL". NULL if the signal has no name, or the C library does not tell it. */
static const char *signal_name(int number)
{
#ifdef __GLIBC__
	return sigabbrev_np(number);
#else
	return NULL;
#endif
}

void blx__unit_exit_text(const struct blx__unit_exit *ended, char *ret_text, size_t size)
{
	const char *name;

	ret_text[0] = '\0';
	if (ended->code == CLD_EXITED) {
		exit_status_text(ended->status, ret_text, size);
	} else if (ended->code == CLD_KILLED || ended->code == CLD_DUMPED) {
		name = signal_name(ended->status);
		if (name != NULL) {
			(void)snprintf(ret_text, size, "signal %s", name);
		} else {
			(void)snprintf(ret_text, size, "signal %d", ended->status);
		}
	}
}

bool blx__unit_exit_is_clean(const struct blx__unit_exit *ended)
{
	return ended->code == 0 || (ended->code == CLD_EXITED && ended->status == 0);
}

/* ---- the unit ------------------------------------------------------------------- */

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* Writes, for example, "ExecStartPre=/bin/x: exit status 1". */
static void helper_text(const struct blx__unit_facts *facts, char *ret_text, size_t size)
{
	char text[96];

	blx__unit_exit_text(&facts->helper_exit, text, sizeof text);
	(void)snprintf(ret_text, size, "%s=%s: %s", facts->helper, facts->helper_path, text);
}

bool blx__unit_refusal(const struct blx__unit_facts *facts, char *ret_text, size_t size)
{
	char text[192];

	if (!facts->was_tried) {
		return false;
	}
	if (facts->unmet && facts->lacked_permit) {
		(void)snprintf(ret_text, size, "%s", BLX__GATE_REFUSED);
		return true;
	}
	if (facts->unmet) {
		(void)snprintf(ret_text, size, "a condition of the unit does not hold%s%s",
			facts->condition[0] != '\0' ? ": " : "", facts->condition);
		return true;
	}
	if (!is(facts->result, "exec-condition")) {
		return false;
	}
	if (facts->helper_is_gate && facts->helper_exit.code == CLD_EXITED &&
		facts->helper_exit.status == 1) {
		(void)snprintf(ret_text, size, "%s", BLX__GATE_REFUSED);
		return true;
	}
	helper_text(facts, text, sizeof text);
	if (facts->helper_is_gate) {
		blx__unit_exit_text(&facts->helper_exit, text, sizeof text);
		(void)snprintf(ret_text, size, "the gate cannot be run: %s", text);
	} else {
		(void)snprintf(ret_text, size, "a condition of the unit does not hold: %s",
			facts->helper[0] != '\0' ? text : "ExecCondition=");
	}
	return true;
}

static const char *advice(const struct blx__unit_facts *facts)
{
	return is(facts->type, "oneshot") ? "; a unit of Type=oneshot needs RemainAfterExit=yes"
					  : "";
}

void blx__unit_cause(const struct blx__unit_facts *facts, char *ret_text, size_t size)
{
	bool failed = !is(facts->result, "success");
	char text[192];

	ret_text[0] = '\0';
	if (facts->result[0] == '\0' || blx__unit_refusal(facts, ret_text, size)) {
		return;
	}
	if (!failed && !facts->was_tried) {
		(void)snprintf(
			ret_text, size, "exit status 0, or stopped by hand%s", advice(facts));
		return;
	}
	if (failed && facts->helper_is_gate && facts->helper_exit.code == CLD_EXITED &&
		facts->helper_exit.status == BLX__GATE_EXIT_REPEATED) {
		(void)snprintf(ret_text, size, BLX__ONCE_CAUSE);
		return;
	}
	if (failed && facts->helper[0] != '\0' && blx__unit_exit_is_clean(&facts->main)) {
		helper_text(facts, text, sizeof text);
	} else {
		blx__unit_exit_text(&facts->main, text, sizeof text);
	}
	if (failed) {
		(void)snprintf(
			ret_text, size, "%s%s%s", facts->result, text[0] != '\0' ? ": " : "", text);
	} else if (text[0] != '\0') {
		(void)snprintf(ret_text, size, "%s%s", text, advice(facts));
	}
}

/* Other failures, such as a timeout, are those in which systemd or the kernel ends the unit. */
static bool has_failed_itself(const struct blx__unit_facts *facts)
{
	if (facts->main_exited == 0 ||
		!(is(facts->result, "exit-code") || is(facts->result, "signal") ||
			is(facts->result, "core-dump"))) {
		return false;
	}
	if (facts->up_from < facts->tried_at) { /* during its start */
		return facts->main.code != CLD_KILLED || facts->main.status != SIGTERM;
	}
	return facts->main_exited <= facts->up_to;
}

/* A short program can exit before systemd has seen it start, so that its unit is never up. With
 * the other types, such an exit is a failure unless the unit was stopped. A transient unit that is
 * gone has no type. */
static bool has_exited_during_start(const struct blx__unit_facts *facts)
{
	return facts->up_from < facts->tried_at && facts->main.code == CLD_EXITED &&
	       (is(facts->type, "") || is(facts->type, "exec") || is(facts->type, "simple"));
}

bool blx__unit_ended_itself(const struct blx__unit_facts *facts)
{
	if (!is(facts->result, "success")) {
		return has_failed_itself(facts);
	}
	if (!facts->was_tried) {
		return true;
	}
	if (is(facts->type, "forking") && facts->main_exited == 0) {
		return true; /* the process is unknown, so it has ended */
	}
	if (facts->main_exited == 0 || facts->main_exited < facts->up_from) {
		return false;
	}
	if (has_exited_during_start(facts)) {
		return true;
	}
	/* If a unit is stopped, it leaves "active" before its main process ends. */
	return facts->main_exited <= facts->up_to ||
	       (is(facts->type, "oneshot") && facts->up_to < facts->main_exited);
}
