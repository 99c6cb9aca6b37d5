/* SPDX-License-Identifier: Apache-2.0 */
/* The choice of the means, and the countdown's reset. The reset is a fake, which only counts. */
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/guard/countdown.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/note.h"

#include <stdio.h>
#include <string.h>

#define S       UINT64_C(1000000000)
#define FROM    (1000 * S)
#define STOP_MS 4000

static char dir[SCRATCH_SIZE];
static struct blx__guard_scope scope;
static struct blx__countdown countdown;
static struct blx__note_dir note;
static unsigned resets;
static char logged[1024];

static void fake_now(const struct blx__reset *reset)
{
	resets++;
}

static void fake_log(const struct blx__reset *reset, const char *text)
{
	(void)snprintf(logged + strlen(logged), sizeof logged - strlen(logged), "%s\n", text);
}

static const struct blx__reset fake = {.now = fake_now, .log = fake_log};

static void begin(void)
{
	static const struct blx__note empty;

	scratch_make(dir);
	(void)snprintf(scope.cgroup_dir, sizeof scope.cgroup_dir, "%s", dir);
	scope.notes_run_dir = dir;
	cr_assert(blx__fence_list_dir(dir, "", scope.list_dir, sizeof scope.list_dir));
	cr_assert_eq(blx__note_open(blx__note_dir(&note, dir, "db.service"), &empty, NULL), 0);
	cr_assert_eq(blx__fence_list_set(note.path, BLX__NOTE_RESET, STOP_MS, NULL), 0);
	countdown = (struct blx__countdown){
		.scope = &scope, .from_ns = FROM, .reset = &fake, .arrivals_fd = -1};
}

static void end(void)
{
	scratch_remove(dir);
}

Test(reset, only_the_guard_of_a_machine_resets_the_kernel)
{
	static const char *const settings[] = {NULL, "", "namespace", "off", "kernel"};

	for (unsigned i = 0; i < 3 * 4 * 5; i++) {
		struct blx__reset_facts facts = {.is_machine = i % 3 == 0,
			.is_container = i % 3 == 1,
			.is_guard = i / 3 % 2,
			.may_boot = i / 6 % 2,
			.setting = settings[i / 12]};
		enum blx__reset_means means = blx__reset_choose(&facts);

		cr_assert_eq(means == BLX__RESET_KERNEL,
			facts.is_guard && facts.is_machine && i / 12 < 2);
		cr_assert_eq(means == BLX__RESET_NAMESPACE,
			facts.is_guard && facts.is_container && facts.may_boot && i / 12 == 2);
	}
}

Test(reset, a_note_resets_the_host_at_twice_the_stop_timeout, .init = begin, .fini = end)
{
	cr_assert_eq(blx__note_put(&note, BLX__NOTE_CAUSE, "/srv is still mounted", NULL), 0);
	blx__countdown_scan(&countdown, FROM);
	cr_assert(blx__note_is_closed(dir, "db.service"));
	blx__countdown_scan(&countdown, FROM + 7 * S - 1);
	cr_assert_str_eq(logged, "");
	blx__countdown_scan(&countdown, FROM + 7 * S);
	blx__countdown_scan(&countdown, FROM + 8 * S - 1);
	cr_assert_str_eq(logged, "about to reset this host, which may still write to the data of "
				 "db.service: /srv is still mounted\n");
	cr_assert_eq(resets, 0);
	cr_assert_eq(countdown.next_ns, FROM + 8 * S);
	cr_assert_eq(countdown.reset_ns, FROM + 8 * S); /* a watchdog is not fed beyond it */
	blx__countdown_scan(&countdown, FROM + 8 * S);
	cr_assert_eq(resets, 1);
}

Test(reset, the_killer_never_gives_up_on_a_note, .init = begin, .fini = end)
{
	countdown.noticed_ns = FROM;
	blx__countdown_scan(&countdown, FROM + 3600 * S);
	cr_assert(!blx__countdown_is_stale(&countdown));
	cr_assert_eq(countdown.running, 1);
}

Test(reset, a_proof_in_time_spares_the_host_and_keeps_the_gate_closed, .init = begin, .fini = end)
{
	blx__countdown_scan(&countdown, FROM + 8 * S - 1);
	blx__note_remove(&note);
	blx__countdown_scan(&countdown, FROM + 8 * S);
	cr_assert_eq(resets, 0);
	cr_assert_eq(countdown.present, 0);
	cr_assert_eq(countdown.reset_ns, UINT64_MAX);
	cr_assert(blx__note_is_closed(dir, "db.service"));
	blx__note_forget(&note);
	cr_assert(!blx__note_has(&note, ""));
}

Test(reset, a_note_without_the_entry_resets_nothing, .init = begin, .fini = end)
{
	blx__note_unset(&note, BLX__NOTE_RESET);
	blx__countdown_scan(&countdown, FROM + 3600 * S);
	cr_assert_eq(resets, 0);
	cr_assert_eq(countdown.present, 0);
}

Test(reset, a_unit_with_a_note_is_killed_early, .init = begin, .fini = end)
{
	char path[SCRATCH_SIZE + 64];
	char flag[4];

	(void)snprintf(path, sizeof path, "%s/db.service", dir);
	cr_assert_eq(blx__dir_make(path, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/db.service/cgroup.freeze", dir);
	cr_assert_eq(blx__file_replace(path, "0", 1, NULL), 0);
	cr_assert_eq(blx__fence_list_set(scope.list_dir, "db.service", STOP_MS, NULL), 0);
	blx__countdown_scan(&countdown, FROM + 6 * S - 1);
	blx__kernel_file_read(path, flag, sizeof flag);
	cr_assert_str_eq(flag, "0");
	blx__countdown_scan(&countdown, FROM + 6 * S);
	blx__kernel_file_read(path, flag, sizeof flag);
	cr_assert_str_eq(flag, "1");
}

Test(reset, a_guard_tells_its_state, .init = begin, .fini = end)
{
	cr_assert_eq(blx__reset_state_get(dir), BLX__RESET_UNKNOWN);
	blx__reset_state_set(dir, BLX__RESET_ARMED);
	cr_assert_eq(blx__reset_state_get(dir), BLX__RESET_ARMED);
	blx__reset_state_set(dir, BLX__RESET_ENDED);
	cr_assert_eq(blx__reset_state_get(dir), BLX__RESET_ENDED);
}
