/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#ifdef BLX_TEST_STANDIN

#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

static struct blx_test *first;

enum { PASSED = 0, FAILED = 1, SKIPPED = 77 };

void blx_test_register(struct blx_test *test)
{
	struct blx_test **at = &first;

	while (*at != NULL) {
		at = &(*at)->next;
	}
	*at = test;
}

void blx_test_fail(const char *file, int line, const char *what, const char *format, ...)
{
	va_list args;

	fprintf(stderr, "%s:%d: failed: %s ", file, line, what);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fputc('\n', stderr);
	fflush(NULL);
	_exit(FAILED);
}

void blx_test_skip(void)
{
	fflush(NULL);
	_exit(SKIPPED);
}

static struct blx_test_opts suite_opts_of(const struct blx_test *test)
{
	const struct blx_test *other;

	for (other = first; other != NULL; other = other->next) {
		if (other->fn == NULL && strcmp(other->suite, test->suite) == 0) {
			return other->opts;
		}
	}
	return (struct blx_test_opts){0};
}

static void call_if_set(void (*fn)(void))
{
	if (fn != NULL) {
		fn();
	}
}

/* In a process of its own, as Criterion does it: what a test leaves behind is gone with it. */
static int run_one(const struct blx_test *test)
{
	int status = 0;
	pid_t pid;

	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		struct blx_test_opts suite = suite_opts_of(test);

		call_if_set(suite.init);
		call_if_set(test->opts.init);
		test->fn();
		call_if_set(test->opts.fini);
		call_if_set(suite.fini);
		exit(PASSED); /* the sanitizer has its say */
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid) {
		return FAILED;
	}
	if (test->opts.signal != 0) {
		return WIFSIGNALED(status) && WTERMSIG(status) == test->opts.signal ? PASSED
										    : FAILED;
	}
	if (!WIFEXITED(status)) {
		fprintf(stderr, "%s::%s ended by signal %d\n", test->suite, test->name,
			WTERMSIG(status));
		return FAILED;
	}
	return WEXITSTATUS(status);
}

/* Weak, because a program with its own may use the assertions, too. */
__attribute__((weak)) int main(void)
{
	unsigned passed = 0;
	unsigned failed = 0;
	struct blx_test *test;

	if (first == NULL) {
		fprintf(stderr, "no test is registered: include support/test.h, not Criterion\n");
		return 1;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	for (test = first; test != NULL; test = test->next) {
		int outcome;

		if (test->fn == NULL || test->opts.disabled) {
			continue;
		}
		outcome = run_one(test);
		passed += outcome == PASSED;
		failed += outcome != PASSED && outcome != SKIPPED;
		if (outcome != PASSED && outcome != SKIPPED) {
			printf("FAILED %s::%s\n", test->suite, test->name);
		}
	}
	printf("%u passed, %u failed\n", passed, failed);
	return failed > 0;
}

#else

/* Criterion brings its own main(). */

#include <stdarg.h>
#include <stdio.h>

void blx_test_fail(const char *file, int line, const char *what, const char *format, ...)
{
	char message[8192];
	struct criterion_assert_stats failure = {
		.message = message, .file = file, .line = (unsigned)line};
	int length = snprintf(message, sizeof(message), "failed: %.4000s ", what);
	va_list args;

	va_start(args, format);
	vsnprintf(message + length, sizeof(message) - (size_t)length, format, args);
	va_end(args);
	criterion_send_assert(&failure);
	criterion_abort_test();
}

/* The process of each test would start libgit2, which reads all certificates of the system.
 * Criterion needs it only for the differences that <criterion/new/assert.h> prints, and no test
 * includes that. */
__attribute__((visibility("default"))) int git_libgit2_init(void);
__attribute__((visibility("default"))) int git_libgit2_shutdown(void);

int git_libgit2_init(void)
{
	return 1;
}

int git_libgit2_shutdown(void)
{
	return 0;
}

#endif
