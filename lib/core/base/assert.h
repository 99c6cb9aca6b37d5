/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Assertions. They stay enabled in release builds. They check what this code itself
 * guarantees, never input from users, peers or disk.
 */
#ifndef BLX_BASE_ASSERT_H
#define BLX_BASE_ASSERT_H

/* Reports the failed assertion and aborts. The program has a bug, and continuing could do
 * damage. */
__attribute__((noreturn, cold)) void blx__assert_fail(
	const char *kind, const char *text, const char *file, int line);

#define BLX__CHECK(kind, x)                                                                        \
	do {                                                                                       \
		if (__builtin_expect(!(x), 0)) {                                                   \
			blx__assert_fail(kind, #x, __FILE__, __LINE__);                            \
		}                                                                                  \
	} while (0)

#define PRE(x)         BLX__CHECK("precondition", x)
#define POST(x)        BLX__CHECK("postcondition", x)
#define INVARIANT(x)   BLX__CHECK("invariant", x)
#define IMPOSSIBLE(x)  blx__assert_fail("impossible", x, __FILE__, __LINE__)

#define BLX__UNUSED(x) ((void)(x))

/* Returns the struct of the given type whose member is at ptr. */
#define blx__container_of(ptr, type, member)                                                       \
	((type *)(void *)((char *)(ptr)-offsetof(type, member)))

#endif
