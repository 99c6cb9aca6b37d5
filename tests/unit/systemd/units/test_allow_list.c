/* SPDX-License-Identifier: Apache-2.0 */
/* Which list is in force after each kind of mistake in the file, also for the next process. */
#include "systemd/units/allow_list.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define GOOD "unit db.service\ncommand /opt/db user=db\n"

static char dir[SCRATCH_SIZE];
static char path[SCRATCH_SIZE + 32];
static char kept_path[SCRATCH_SIZE + 32];
static struct blx__allow_list *list;

static void write_list(const char *text)
{
	cr_assert_eq(blx__file_replace(path, text, strlen(text), NULL), 0);
}

/* As the table of units does. */
static int update(void)
{
	int rv = blx__allow_list_update(list, NULL);

	if (list->is_unsaved) {
		cr_assert_eq(blx__allow_copy_save(kept_path, list->kept.text, list->kept.len,
				     list->at.st_mode, NULL),
			0);
		list->is_unsaved = false;
	}
	return rv;
}

static void restart(void)
{
	blx__allow_list_destroy(list);
	list = blx__allow_list_create(path, kept_path);
	cr_assert_not_null(list);
}

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/list", dir);
	(void)snprintf(kept_path, sizeof kept_path, "%s/kept", dir);
	list = NULL;
	restart();
	write_list(GOOD);
	cr_assert_eq(update(), 0);
}

static void end(void)
{
	blx__allow_list_destroy(list);
	scratch_remove(dir);
}

static bool allows(const char *unit)
{
	return update() == 0 && blx__allow_list_find(list, BLX__ALLOW_UNIT, unit, NULL) != NULL;
}

static void settle(void)
{
	while (update() == 0 && list->choice == BLX__LIST_BOTH) {
		(void)usleep(20000); /* between two polls */
	}
}

/* Then repairs the file. */
static void check_kept(const char *fault)
{
	for (int run = 0; run < 2; run++) {
		const struct blx__allow_rule *rule;

		cr_assert(allows("db.service"), "%s", fault);
		cr_assert_not(allows("new.service"), "%s", fault);
		rule = blx__allow_list_find(list, BLX__ALLOW_COMMAND, "/opt/db", "db.service");
		cr_assert(rule != NULL && strcmp(rule->user, "db") == 0, "%s", fault);
		cr_assert_not_null(strstr(list->fault.message, fault), "%s", list->fault.message);
		cr_assert_not_null(strstr(list->fault.message, path), "%s", list->fault.message);
		restart();
	}
	write_list(GOOD);
	cr_assert(allows("db.service"));
	cr_assert_eq(list->fault.code, 0, "%s", list->fault.message);
}

Test(allow_list, the_last_good_list_outlasts_each_mistake, .init = begin, .fini = end)
{
	static const char *const mistakes[][2] = {
		{GOOD "unit new.service\ncredentials smtp\n", "list:4: "},
		{GOOD "credentials smtp\n", "did you mean credential?"},
		{GOOD "unit \"new.service\n", "list:3: "},
		{"", "is empty"},
		{"\xef\xbb\xbf\r\n", "is empty"},
		{"unit db.serv", "ends in the middle of a line"},
		{"unit new.service\nunit db.service\ncommand /opt/db", "ends in the middle"},
		{"unit db.service\ncommand /opt/db user=", "list:2: "},
	};

	for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
		write_list(mistakes[i][0]);
		check_kept(mistakes[i][1]);
	}
	cr_assert_eq(truncate(path, 4096), 0); /* as some file systems leave it after a crash */
	check_kept("NUL byte");
	cr_assert_eq(unlink(path), 0);
	check_kept("is missing");
	cr_assert_eq(unlink(path), 0);
	cr_assert_eq(mkfifo(path, 0600), 0);
	check_kept("regular file");
	write_list("*\n");
	cr_assert_eq(chmod(path, 0664), 0);
	check_kept("mode 0664");
}

Test(allow_list, line_ends_and_marks_are_no_mistake, .init = begin, .fini = end)
{
	write_list("\xef\xbb\xbfunit db.service\r\ncommand /opt/db user=db\r\nunit new.service");
	cr_assert(allows("new.service"));
	cr_assert_eq(list->choice, BLX__LIST_FILE);
}

Test(allow_list, a_new_line_is_kept_at_once, .init = begin, .fini = end)
{
	write_list("unit web.service\n" GOOD);
	cr_assert(allows("web.service"));
	write_list("unti web.service\n");
	restart();
	cr_assert(allows("web.service"));
}

/* A process that stands still for a second finds the file settled. */
Test(allow_list, a_dropped_line_counts_until_the_file_has_settled, .init = begin, .fini = end)
{
	bool is_fresh = false;

	while (!is_fresh) {
		write_list(GOOD);
		settle();
		write_list("unit new.service\n");
		cr_assert(allows("new.service"));
		is_fresh = list->state == BLX__LIST_FRESH;
	}
	cr_assert_not_null(blx__allow_list_find(list, BLX__ALLOW_UNIT, "db.service", NULL));
	cr_assert_eq(list->fault.code, 0);
	settle();
	cr_assert_not(allows("db.service"));

	write_list("unti db.service\n");
	restart();
	cr_assert(allows("new.service"));
	cr_assert_not(allows("db.service"), "a mistake brings back nothing that was revoked");
}

Test(allow_list, a_comment_alone_revokes_everything, .init = begin, .fini = end)
{
	write_list("# nothing may run here\n");
	settle();
	cr_assert_not(allows("db.service"));
	cr_assert_eq(list->fault.code, 0);
	write_list("");
	cr_assert_not(allows("db.service"));
	cr_assert_eq(list->fault.code, 0);
}

Test(allow_list, a_copy_that_others_could_write_is_not_used, .init = begin, .fini = end)
{
	cr_assert_eq(chmod(kept_path, 0666), 0);
	cr_assert_eq(unlink(path), 0);
	restart();
	cr_assert_eq(update(), BLX_EPERM);
	cr_assert_not_null(strstr(list->fault.message, "is missing; nothing is allowed"));
}

Test(allow_list, the_copy_is_as_private_as_the_file, .init = begin, .fini = end)
{
	struct stat at;

	write_list(GOOD "env A\n");
	cr_assert_eq(chmod(path, 0600), 0);
	cr_assert_eq(update(), 0);
	cr_assert_eq(stat(kept_path, &at), 0);
	cr_assert_eq(at.st_mode & 0777, 0600);
}

Test(allow_list, a_copy_that_cannot_be_replaced_is_removed, .init = begin, .fini = end)
{
	char next[sizeof kept_path + 8];

	(void)snprintf(next, sizeof next, "%s.next", kept_path);
	cr_assert_eq(mkdir(next, 0700), 0);
	cr_assert_neq(blx__allow_copy_save(kept_path, "#\n", 2, 0644, NULL), 0);
	cr_assert_neq(access(kept_path, F_OK), 0);
}

Test(allow_list, what_is_in_force_is_told_without_comments, .init = begin, .fini = end)
{
	char *text;

	write_list(GOOD
		"# private\nweb-*\ndata '/srv/a b' 'unit=a b*' copy=yes\ntrust cluster # ours\n");
	cr_assert_eq(update(), 0);
	text = blx__allow_list_format(list);
	cr_assert_str_eq(
		text, GOOD "unit web-*\ndata '/srv/a b' copy=yes 'unit=a b*'\ntrust cluster\n");
	blx__free(text);
}
