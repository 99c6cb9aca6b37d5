/* SPDX-License-Identifier: Apache-2.0 */
/* The schedule of backups in a host program. tests/live/backup_schedule.sh has the rest. */
#include "support/test.h"

#include "one.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define POLL_MS 10

static struct one one;
static blx_backup_opts opts = BLX_BACKUP_OPTS_INIT;
static char dir[200];

static void begin(void)
{
	one_init(&one, false);
	(void)snprintf(dir, sizeof dir, "%s", dirs_path(&one.dirs, "backups"));
	opts.dir = dir;
}

static void end(void)
{
	one_finish(&one);
}

static bool has_metric(const char *line)
{
	char *text;
	bool has;

	cr_assert_eq(blx_metrics_text(one.client, NULL, ONE_LONG_MS, &text, NULL), 0);
	has = strstr(text, line) != NULL;
	blx_free(text);
	return has;
}

static void await_metric(const char *line)
{
	unsigned waited_ms;

	for (waited_ms = 0; !has_metric(line); waited_ms += POLL_MS) {
		cr_assert_lt(waited_ms, ONE_LONG_MS, "%s", line);
		(void)poll(NULL, 0, POLL_MS);
	}
}

Test(backup, a_member_has_one_schedule_and_a_refused_one_does_not_count, .init = begin, .fini = end)
{
	cr_assert_eq(blx_node_schedule_backups(one.node, NULL, NULL), BLX_EINVAL);
	opts.every_ms = 99;
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), BLX_EINVAL);
	opts.every_ms = 0;
	opts.dir = "/dev/null/backups";
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), BLX_ENOENT);
	cr_assert_not(has_metric("\nblixard_backup_interval_seconds "));
	opts.dir = dir;
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), 0);
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), BLX_EEXIST);
	await_metric("\nblixard_backup_age_seconds ");
}

Test(backup, a_host_that_ignores_its_children_learns_how_the_command_ended, .init = begin,
	.fini = end)
{
	FILE *flag;

	(void)signal(SIGCHLD, SIG_IGN);
	opts.command = "test -s \"$1\" && test -e \"${1%/*}/flag\"";
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), 0);
	await_metric("\nblixard_backup_is_unshipped 1");
	flag = fopen(dirs_path(&one.dirs, "backups/flag"), "we");
	cr_assert_not_null(flag);
	cr_assert_eq(fclose(flag), 0);
	await_metric("\nblixard_backup_is_unshipped 0");
}

Test(backup, only_a_group_of_a_stopped_member_is_recovered, .init = begin, .fini = end)
{
	char *plan = NULL;

	cr_assert_eq(blx_shard_recover(one.data_dir, 0, 1, &plan, NULL), BLX_EINVAL);
	cr_assert_eq(blx_shard_recover(one.data_dir, 1, 1, &plan, NULL), BLX_EINUSE);
	one_stop(&one);
	cr_assert_eq(blx_shard_recover(one.data_dir, 1, 1, &plan, NULL), BLX_ENOENT);
	cr_assert_null(plan);
}

Test(backup, a_command_that_hangs_is_killed_at_the_limit, .init = begin, .fini = end)
{
	opts.command = "sleep 600";
	opts.limit_ms = 1000;
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), 0);
	await_metric("\nblixard_backup_is_unshipped 1");
}

static bool has_file(const char *stem, const char *number)
{
	char pattern[sizeof dir + 48];
	glob_t found;
	int rv;

	(void)snprintf(pattern, sizeof pattern, "%s/%s-*-%s-*Z.db", dir, stem, number);
	rv = glob(pattern, 0, NULL, &found);
	globfree(&found);
	return rv == 0;
}

Test(backup, a_command_that_hangs_stops_no_backup_and_shows, .init = begin, .fini = end)
{
	opts.command = "sleep 600";
	opts.every_ms = 100;
	opts.keep = 1000;
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), 0);
	for (unsigned waited_ms = 0; !has_file("backup", "00000003"); waited_ms += POLL_MS) {
		cr_assert_lt(waited_ms, ONE_LONG_MS);
		(void)poll(NULL, 0, POLL_MS);
	}
	cr_assert(has_metric("\nblixard_backup_is_unshipped 1"));
}

/* The command reads its file only after two further backups. */
Test(backup, a_slow_command_keeps_its_file_until_it_ends, .init = begin, .fini = end)
{
	opts.command = "cd \"${1%/*}\"; "
		       "until ls backup-*Z.db | grep -qv -e -00000001- -e -00000002-; do "
		       "sleep 0.1; done; cp \"$1\" \"shipped-${1##*/}\"";
	opts.every_ms = 100;
	opts.keep = 1;
	cr_assert_eq(blx_node_schedule_backups(one.node, &opts, NULL), 0);
	for (unsigned waited_ms = 0; !has_file("backup", "00000001") && !has_file("shipped", "*");
		waited_ms += POLL_MS) {
		cr_assert_lt(waited_ms, ONE_LONG_MS);
		(void)poll(NULL, 0, POLL_MS);
	}
	for (unsigned waited_ms = 0; has_file("backup", "00000001"); waited_ms += POLL_MS) {
		cr_assert_lt(waited_ms, ONE_LONG_MS);
		(void)poll(NULL, 0, POLL_MS);
	}
	cr_assert(has_file("shipped", "00000001"));
	cr_assert_not(has_file("backup", "00000002"));
}
