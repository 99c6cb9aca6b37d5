/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"
#include "systemd/units/unit_cause.h"

#include <signal.h>
#include <string.h>

static struct blx__unit_facts facts;
static char text[128];

static void given(const char *result, int code, int status)
{
	memset(&facts, 0, sizeof facts);
	facts.was_tried = true;
	(void)strcpy(facts.result, result);
	(void)strcpy(facts.type, "simple");
	facts.main = (struct blx__unit_exit){.code = code, .status = status};
}

static const char *cause(void)
{
	blx__unit_cause(&facts, text, sizeof text);
	return text;
}

Test(unit_cause, each_end_has_the_name_that_systemd_has_for_it)
{
	static const struct {
		const char *result;
		int code;
		int status;
		const char *text;
	} ends[] = {
		{"exit-code", CLD_EXITED, 3, "exit-code: exit status 3"},
		{"exit-code", CLD_EXITED, 203,
			"exit-code: exit status 203/EXEC: the program is not found, or cannot be "
			"executed"},
		{"exit-code", CLD_EXITED, 217,
			"exit-code: exit status 217/USER: there is no such user, or it may not be "
			"taken"},
		{"exit-code", CLD_EXITED, 228, "exit-code: exit status 228/SECCOMP"},
		{"signal", CLD_KILLED, SIGKILL, "signal: signal KILL"},
		{"core-dump", CLD_DUMPED, SIGSEGV, "core-dump: signal SEGV"},
		{"signal", CLD_KILLED, 60, "signal: signal 60"},
		{"watchdog", CLD_KILLED, SIGABRT, "watchdog: signal ABRT"},
		{"oom-kill", CLD_KILLED, SIGKILL, "oom-kill: signal KILL"},
		{"timeout", 0, 0, "timeout"},
		{"start-limit-hit", 0, 0, "start-limit-hit"},
		{"protocol", CLD_EXITED, 0, "protocol: exit status 0"},
		{"success", CLD_EXITED, 0, "exit status 0"},
		{"", 0, 0, ""},
	};
	size_t i;

	for (i = 0; i < sizeof ends / sizeof ends[0]; i++) {
		given(ends[i].result, ends[i].code, ends[i].status);
		cr_assert_str_eq(cause(), ends[i].text, "%s", cause());
	}
}

Test(unit_cause, it_is_the_command_that_failed_that_is_named)
{
	given("exit-code", 0, 0);
	(void)strcpy(facts.helper, "ExecStartPre");
	(void)strcpy(facts.helper_path, "/bin/false");
	facts.helper_exit = (struct blx__unit_exit){CLD_EXITED, 1};
	cr_assert_str_eq(cause(), "exit-code: ExecStartPre=/bin/false: exit status 1");
	facts.main = (struct blx__unit_exit){CLD_EXITED, 4};
	cr_assert_str_eq(cause(), "exit-code: exit status 4");
}

Test(unit_cause, the_gate_is_told_apart_from_a_condition_of_the_units_own)
{
	given("success", 0, 0);
	cr_assert(!blx__unit_refusal(&facts, text, sizeof text));
	given("exec-condition", 0, 0);
	(void)strcpy(facts.helper, "ExecCondition");
	(void)strcpy(facts.helper_path, "/usr/bin/test");
	facts.helper_exit = (struct blx__unit_exit){CLD_EXITED, 1};
	cr_assert_str_eq(cause(), "a condition of the unit does not hold: "
				  "ExecCondition=/usr/bin/test: exit status 1");
	facts.helper_is_gate = true;
	cr_assert_str_eq(cause(), "the gate refused: it may not run on this host now");
	facts.helper_exit.status = 203;
	cr_assert_not_null(strstr(cause(), "the gate cannot be run: exit status 203/EXEC"));
	given("success", 0, 0);
	facts.unmet = true;
	(void)strcpy(facts.condition, "ConditionPathExists=/x");
	cr_assert_str_eq(cause(), "a condition of the unit does not hold: ConditionPathExists=/x");
}

Test(unit_cause, who_ended_by_itself_left_before_the_unit_was_down)
{
	given("success", CLD_EXITED, 0);
	facts.up_from = 100;
	facts.main_exited = 200;
	facts.up_to = 201;
	cr_assert(blx__unit_ended_itself(&facts));
	facts.up_to = 150; /* it was told to stop, and then it did */
	cr_assert(!blx__unit_ended_itself(&facts));
	(void)strcpy(facts.type, "oneshot"); /* was done, counted as up, and was stopped */
	facts.main_exited = 90;
	facts.up_to = 500;
	cr_assert(!blx__unit_ended_itself(&facts));
	facts.up_from = facts.up_to = 0; /* was never up */
	cr_assert(blx__unit_ended_itself(&facts));
	cr_assert_not_null(strstr(cause(), "RemainAfterExit=yes"));
	given("exit-code", CLD_EXITED, 1);
	cr_assert(!blx__unit_ended_itself(&facts));
}

Test(unit_cause, a_program_that_exits_before_its_unit_is_up_has_ended_by_itself)
{
	given("success", CLD_EXITED, 0);
	facts.tried_at = 90;
	facts.main_exited = 100;
	facts.type[0] = '\0'; /* a transient unit, which is gone */
	cr_assert(blx__unit_ended_itself(&facts));
	(void)strcpy(facts.type, "exec");
	cr_assert(blx__unit_ended_itself(&facts));
	(void)strcpy(facts.type, "notify"); /* by itself, that would have been a failure */
	cr_assert(!blx__unit_ended_itself(&facts));
	(void)strcpy(facts.type, "exec");
	facts.main = (struct blx__unit_exit){CLD_KILLED, SIGTERM};
	cr_assert(!blx__unit_ended_itself(&facts));
}

Test(unit_cause, a_failure_is_an_end_by_itself_unless_a_stop_came_first)
{
	given("core-dump", CLD_DUMPED, SIGSEGV);
	facts.tried_at = 90;
	facts.up_from = 100;
	facts.main_exited = 200;
	facts.up_to = 201;
	cr_assert(blx__unit_ended_itself(&facts));
	facts.up_to = 150;
	cr_assert(!blx__unit_ended_itself(&facts));
	facts.tried_at = 160; /* those times are of an earlier run */
	cr_assert(blx__unit_ended_itself(&facts));
	(void)strcpy(facts.result, "signal");
	facts.main = (struct blx__unit_exit){CLD_KILLED, SIGTERM};
	cr_assert(!blx__unit_ended_itself(&facts));
}

Test(unit_cause, of_one_that_was_unloaded_it_is_said_what_may_have_been)
{
	given("success", 0, 0);
	facts.was_tried = false;
	facts.unmet = true; /* as systemd has it of one that never was started */
	cr_assert(!blx__unit_refusal(&facts, text, sizeof text));
	cr_assert(blx__unit_ended_itself(&facts));
	cr_assert_str_eq(cause(), "exit status 0, or stopped by hand");
}
