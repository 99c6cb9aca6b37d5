/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/blackbox.h"
#include "ops/doctor/survey.h"
#include "ops/blackbox/timeline.h"

#include "core/base/assert.h"
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static char dir[] = "/tmp/blixard-box.XXXXXX";
static char path[64];
static json_t *timeline;

static void begin(void)
{
	cr_assert_not_null(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/" BLACKBOX_FILE, dir);
}

static void end(void)
{
	json_decref(timeline);
	(void)unlink(path);
	(void)rmdir(dir);
}

/* One run of a member. */
static void record(unsigned count, const char *message)
{
	static const blx_log_field fields[] = {{"BLX_TERM", "7"}, {"BLX_MEMBER", "a"}};
	int errnum;
	blx_blackbox *box = blx__blackbox_read(dir, &errnum);

	blx__blackbox_add(box, BLX_LOG_INFO, message, fields, 2); /* before there is a file */
	cr_assert_eq(blx__blackbox_keep(box), 0);
	while (--count > 0) {
		blx__blackbox_add(box, BLX_LOG_INFO, message, fields, 2);
	}
	blx_blackbox_free(box);
}

static const json_t *latest(size_t count)
{
	int errnum;
	blx_blackbox *box = blx__blackbox_read(dir, &errnum);
	char *lines = blx__blackbox_lines(box, count);

	cr_assert_eq(errnum, 0);
	json_decref(timeline);
	timeline = blx__timeline_create();
	blx__timeline_add(timeline, "?", lines, 0);
	free(lines);
	blx_blackbox_free(box);
	return json_object_get(timeline, "events");
}

static json_int_t integer_at(const json_t *events, size_t i, const char *field)
{
	return json_integer_value(json_object_get(json_array_get(events, i), field));
}

Test(blackbox, the_ring_continues_over_restarts_and_forgets_the_oldest, .init = begin, .fini = end)
{
	const json_t *events;
	size_t i;

	for (i = 0; i < 10; i++) {
		record(BLACKBOX_SLOTS / 8, "text");
	}
	events = latest(SIZE_MAX);
	cr_assert_eq(json_array_size(events), BLACKBOX_SLOTS);
	for (i = 0; i < BLACKBOX_SLOTS; i++) {
		cr_assert_eq(
			integer_at(events, i, "number"), (json_int_t)(BLACKBOX_SLOTS / 4 + 1 + i));
	}
	cr_assert_eq(integer_at(latest(1), 0, "number"), BLACKBOX_SLOTS / 8 * 10);
	cr_assert_eq(integer_at(latest(1), 0, "term"), 7);
}

Test(blackbox, a_long_message_of_any_bytes_is_cut, .init = begin, .fini = end)
{
	char message[2000] = "x\n\xff";

	memset(message + 3, '"', sizeof message - 4);
	record(1, message);
	cr_assert_eq(
		strncmp(blx__field_string(json_array_get(latest(1), 0), "text"), "x??\"\"", 5), 0);
}

Test(blackbox, damage_costs_only_its_slots, .init = begin, .fini = end)
{
	static const char huge[] = "{\"number\":18446744073709543427"; /* belongs in slot 2 */
	int fd;

	record(6, "text");
	fd = open(path, O_WRONLY);
	cr_assert_gt(pwrite(fd, "", 1, BLACKBOX_SLOT_SIZE + 40), 0);
	cr_assert_gt(pwrite(fd, huge, strlen(huge), 2 * BLACKBOX_SLOT_SIZE), 0);
	cr_assert_eq(ftruncate(fd, 6 * BLACKBOX_SLOT_SIZE - 1), 0);
	(void)close(fd);
	cr_assert_eq(json_array_size(latest(SIZE_MAX)), 3);
	record(1, "text");
	cr_assert_eq(integer_at(latest(SIZE_MAX), 3, "number"), 6);
}

Test(blackbox, a_link_is_not_followed, .init = begin, .fini = end)
{
	blx_blackbox *box;
	int errnum;

	cr_assert_eq(symlink("/dev/null", path), 0);
	box = blx__blackbox_read(dir, &errnum);
	cr_assert_eq(errnum, ELOOP);
	cr_assert_eq(blx__blackbox_keep(box), ELOOP);
	blx_blackbox_free(box);
}

/* ---- a broken invariant ---- */

static void ignore_plain(int level, const char *component, const char *message, void *box)
{
}

static void add_to_box(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *box)
{
	blx_blackbox_add(box, level, component, message, fields, count);
}

static void fail_again(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *box)
{
	IMPOSSIBLE("the callback fails too");
}

static void never_return(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *box)
{
	for (;;) {
		(void)pause();
	}
}

/* As on a thread of the library, all signals are blocked. */
static void break_invariant(blx_log_fields_cb cb)
{
	pid_t child = fork();
	int status = 0;

	if (child == 0) {
		blx_blackbox *box = NULL;
		sigset_t all;

		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
		(void)signal(SIGABRT, SIG_DFL);
		(void)sigfillset(&all);
		(void)sigprocmask(SIG_SETMASK, &all, NULL);
		(void)blx_blackbox_open(dir, &box, NULL);
		blx_log_set(BLX_LOG_ERROR, ignore_plain, box);
		blx_log_fields_set(cb);
		INVARIANT(child != 0);
	}
	cr_assert_eq(waitpid(child, &status, 0), child);
	cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT, "%d", status);
}

Test(blackbox, has_a_broken_invariant_although_no_thread_writes_it, .init = begin, .fini = end)
{
	char *text;

	record(1, "an earlier run");
	break_invariant(add_to_box);
	text = json_dumps(latest(1), 0);
	cr_assert_not_null(strstr(text, "invariant failed: child != 0"), "%s", text);
	cr_assert_not_null(strstr(text, "\"abort\""), "%s", text);
	free(text);
}

Test(blackbox, a_callback_that_fails_or_hangs_does_not_prevent_the_abort, .init = begin,
	.fini = end)
{
	break_invariant(fail_again);
	break_invariant(never_return);
}
