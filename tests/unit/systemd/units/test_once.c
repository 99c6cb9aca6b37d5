/* SPDX-License-Identifier: Apache-2.0 */
/* The notes of jobs that start at the same moment. Link with --wrap=renameat. */
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/once.h"

#define EPOCH_A 7
#define EPOCH_B 8

static char dir[SCRATCH_SIZE];
static const struct blx__once a = {dir, "", "a.service"};
static const struct blx__once b = {dir, "", "b.service"};

/* What another process does between the next write of a file and its rename. */
static void (*meanwhile)(void);

int __real_renameat(int from_fd, const char *from, int to_fd, const char *to);
int __wrap_renameat(int from_fd, const char *from, int to_fd, const char *to);

int __wrap_renameat(int from_fd, const char *from, int to_fd, const char *to)
{
	void (*other)(void) = meanwhile;

	meanwhile = NULL;
	if (other != NULL) {
		other();
	}
	return __real_renameat(from_fd, from, to_fd, to);
}

static void begin(void)
{
	scratch_make(dir);
	cr_assert_eq(blx__once_set(b, EPOCH_B, NULL), 0);
}

static void end(void)
{
	scratch_remove(dir);
}

static void start_b(void)
{
	cr_assert(blx__once_take(b, EPOCH_B, "b1"));
}

static void assert_restarts_are_refused(void)
{
	cr_assert_null(meanwhile, "b has not started");
	cr_assert_not(blx__once_take(a, EPOCH_A, "a2"));
	cr_assert_not(blx__once_take(b, EPOCH_B, "b2"));
	cr_assert(blx__once_was_refused(a) && blx__once_was_refused(b));
}

Test(once, two_gates_at_the_same_time_use_up_both_notes, .init = begin, .fini = end)
{
	cr_assert_eq(blx__once_set(a, EPOCH_A, NULL), 0);
	meanwhile = start_b;
	cr_assert(blx__once_take(a, EPOCH_A, "a1"));
	assert_restarts_are_refused();
}

Test(once, a_gate_does_not_fail_the_start_of_another_job, .init = begin, .fini = end)
{
	meanwhile = start_b;
	cr_assert_eq(blx__once_set(a, EPOCH_A, NULL), 0);
	cr_assert(blx__once_take(a, EPOCH_A, "a1"));
	assert_restarts_are_refused();
}
