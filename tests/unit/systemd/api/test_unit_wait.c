/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on units that wait, over a table of units that the test plays. */
#include "support/test.h"

#include "core/os/cancel.h"
#include "systemd/api/unit.h"

#include <string.h>

static struct {
	blx_unit_cb cb;
	void *data;
	const struct blx__unit_setup *setup;
	bool answers; /* at once */
	int code;
	int verb;
} table;

int blx__unit_begin(blx_units *units, int verb, const char *unit,
	const struct blx__unit_setup *setup, uint32_t timeout_ms, blx_unit_cb cb, void *data,
	blx_error *error)
{
	blx_error result = BLX_ERROR_INIT;

	(void)units;
	(void)timeout_ms;
	table.verb = verb;
	table.cb = cb;
	table.data = data;
	table.setup = setup;
	if (table.code != 0 && !table.answers) {
		return blx__error_set(error, table.code, "refused");
	}
	if (table.answers) {
		result.code = table.code;
		cb(result.code, &result, unit, data);
	}
	return 0;
}

Test(unit_wait, operation_returns_what_became_of_the_unit)
{
	blx_error error = BLX_ERROR_INIT;

	table.answers = true;
	cr_assert_eq(blx_unit_start(NULL, "a.service", 0, &error), 0);
	table.code = BLX_EFAILED;
	cr_assert_eq(blx_unit_stop(NULL, "a.service", 0, &error), BLX_EFAILED);
	cr_assert_eq(error.code, BLX_EFAILED);
	table.answers = false;
	cr_assert_eq(blx_unit_reload(NULL, "a.service", 0, &error), BLX_EFAILED);
	cr_assert_str_eq(error.message, "refused");
}

Test(unit_wait, kill_sends_its_own_verb)
{
	blx_error error = BLX_ERROR_INIT;

	table.answers = true;
	cr_assert_eq(blx_unit_kill(NULL, "a.service", 0, &error), 0);
	cr_assert_eq(table.verb, BLX_UNIT_KILL);
}

Test(unit_wait, cancel_ends_the_wait_and_leaves_the_operation_alone)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__cancel cancel;

	blx__cancel_init(&cancel);
	blx__cancel_use(&cancel);
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);

	cr_assert_eq(blx_unit_start(NULL, "a.service", 0, &error), BLX_ECANCELED);

	cr_assert_not_null(strstr(error.message, "a.service"));
	table.cb(error.code, &error, "a.service", table.data); /* it ends in the end */
	table.answers = true;
	cr_assert_eq(blx_unit_start(NULL, "a.service", 0, &error), 0);
	blx__cancel_use(NULL);
	blx__cancel_finish(&cancel);
}

Test(unit_wait, canceled_run_no_longer_uses_the_memory_of_its_caller)
{
	char program[] = "/bin/true";
	char variable[] = "A=1";
	const char *argv[] = {program, "x", NULL};
	const char *env[] = {variable, NULL};
	blx_unit_command command = BLX_UNIT_COMMAND_INIT;
	blx_error error = BLX_ERROR_INIT;
	struct blx__cancel cancel;

	command.unit = "a.service";
	command.argv = argv;
	command.env = env;
	blx__cancel_init(&cancel);
	blx__cancel_use(&cancel);
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);

	cr_assert_eq(blx_unit_run(NULL, &command, 0, &error), BLX_ECANCELED);

	memset(program, 'y', sizeof program - 1);
	memset(variable, 'y', sizeof variable - 1);
	argv[1] = NULL;
	cr_assert_str_eq(table.setup->argv[0], "/bin/true");
	cr_assert_str_eq(table.setup->argv[1], "x");
	cr_assert_null(table.setup->argv[2]);
	cr_assert_str_eq(table.setup->env[0], "A=1");
	cr_assert_str_eq(table.setup->service, "a.service");
	table.cb(error.code, &error, "a.service", table.data);
	blx__cancel_use(NULL);
	blx__cancel_finish(&cancel);
}
