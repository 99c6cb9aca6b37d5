/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tests are written for Criterion. Criterion's arena cannot be mapped under
 * the thread sanitizer, nor in an emulator, so those builds use the small
 * stand-in below: the same macros, each test in a process of its own, one
 * after the other. scripts/test-cross defines BLX_TEST_STANDIN.
 *
 * The address sanitizer uses the stand-in too. Criterion executes the program
 * again for each test, which takes longer there than most tests do.
 */
#ifndef BLX_TESTS_TEST_H
#define BLX_TESTS_TEST_H

#if defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define BLX_TEST_STANDIN 1
#endif
#endif
#if defined(__SANITIZE_THREAD__) || defined(__SANITIZE_ADDRESS__)
#define BLX_TEST_STANDIN 1
#endif

#ifndef BLX_TEST_STANDIN

#include <criterion/criterion.h>

/* Criterion expands each assertion to a dozen calls, which take half the time of compiling a test.
 * Those below fail through one call. */
#undef cr_assert
#undef cr_assert_not
#undef cr_assert_eq
#undef cr_assert_neq
#undef cr_assert_lt
#undef cr_assert_leq
#undef cr_assert_gt
#undef cr_assert_geq
#undef cr_assert_null
#undef cr_assert_not_null

#else

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct blx_test_opts {
	void (*init)(void);
	void (*fini)(void);
	double timeout;
	int signal; /* that must end the test; 0: none */
	bool disabled;
};

struct blx_test {
	const char *suite;
	const char *name;
	void (*fn)(void); /* NULL: the options are those of the whole suite */
	struct blx_test_opts opts;
	struct blx_test *next;
};

void blx_test_register(struct blx_test *test);
__attribute__((noreturn)) void blx_test_skip(void);

#define Test(s, n, ...)                                                                            \
	static void s##_##n##_fn(void);                                                            \
	static struct blx_test s##_##n##_test = {#s, #n, s##_##n##_fn, {__VA_ARGS__}, NULL};       \
	__attribute__((constructor)) static void s##_##n##_register(void)                          \
	{                                                                                          \
		blx_test_register(&s##_##n##_test);                                                \
	}                                                                                          \
	static void s##_##n##_fn(void)

#define TestSuite(s, ...)                                                                          \
	__attribute__((constructor)) static void s##_register(void)                                \
	{                                                                                          \
		static struct blx_test suite = {#s, NULL, NULL, {__VA_ARGS__}, NULL};              \
		blx_test_register(&suite);                                                         \
	}                                                                                          \
	struct blx_test

#define cr_assert_str_eq(a, b, ...) BLX_ASSERT(strcmp((a), (b)) == 0, #a " is " #b, __VA_ARGS__)
#define cr_assert_str_neq(a, b, ...)                                                               \
	BLX_ASSERT(strcmp((a), (b)) != 0, #a " is not " #b, __VA_ARGS__)
#define cr_assert_arr_eq(a, b, n, ...)                                                             \
	BLX_ASSERT(memcmp((a), (b), (n)) == 0, #a " equals " #b, __VA_ARGS__)
#define cr_assert_fail(...) BLX_ASSERT(0, "fail", __VA_ARGS__)
#define cr_log_info(...)    ((void)(printf(__VA_ARGS__), putchar('\n')))
#define cr_skip_test(...)                                                                          \
	do {                                                                                       \
		printf("skipped: " __VA_ARGS__);                                                   \
		putchar('\n');                                                                     \
		blx_test_skip();                                                                   \
	} while (0)

#endif

__attribute__((noreturn, format(printf, 4, 5))) void blx_test_fail(
	const char *file, int line, const char *what, const char *format, ...);

#define BLX_ASSERT(ok, text, ...)                                                                  \
	do {                                                                                       \
		if (!(ok)) {                                                                       \
			blx_test_fail(__FILE__, __LINE__, text, "" __VA_ARGS__);                   \
		}                                                                                  \
	} while (0)
#define cr_assert(x, ...)          BLX_ASSERT((x), #x, __VA_ARGS__)
#define cr_assert_not(x, ...)      BLX_ASSERT(!(x), "not " #x, __VA_ARGS__)
#define cr_assert_eq(a, b, ...)    BLX_ASSERT((a) == (b), #a " == " #b, __VA_ARGS__)
#define cr_assert_neq(a, b, ...)   BLX_ASSERT((a) != (b), #a " != " #b, __VA_ARGS__)
#define cr_assert_lt(a, b, ...)    BLX_ASSERT((a) < (b), #a " < " #b, __VA_ARGS__)
#define cr_assert_leq(a, b, ...)   BLX_ASSERT((a) <= (b), #a " <= " #b, __VA_ARGS__)
#define cr_assert_gt(a, b, ...)    BLX_ASSERT((a) > (b), #a " > " #b, __VA_ARGS__)
#define cr_assert_geq(a, b, ...)   BLX_ASSERT((a) >= (b), #a " >= " #b, __VA_ARGS__)
#define cr_assert_null(a, ...)     BLX_ASSERT((a) == NULL, #a " is NULL", __VA_ARGS__)
#define cr_assert_not_null(a, ...) BLX_ASSERT((a) != NULL, #a " is not NULL", __VA_ARGS__)

/* An emulator of the processor does not have all of the kernel. Meson names the one that it uses.
 */
#define BLX_TEST_IS_EMULATED (getenv("MESON_EXE_WRAPPER") != NULL)

/* Times that a test allows are multiplied by this: a sanitizer or an emulator makes each step
 * longer. */
#ifdef BLX_TEST_STANDIN
#define BLX_TEST_SLOWER 40
#else
#define BLX_TEST_SLOWER 1
#endif

#endif
