/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/stack.h"

#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/fiber.h"
#include "core/os/thread.h"

#include <stdint.h>

#define STACK_NEEDED ((size_t)1 << 20)

struct bounds {
	bool is_asked;
	uintptr_t low;
	size_t size; /* 0: unknown */
};

struct call {
	void (*run)(void *data);
	void *data;
};

static struct bounds ask_bounds(void)
{
	BLX__RESERVE_STDIO; /* for the main thread, glibc reads a file */
	pthread_attr_t attr;
	void *low = NULL;
	size_t size = 0;

	if (pthread_getattr_np(pthread_self(), &attr) == 0) {
		(void)pthread_attr_getstack(&attr, &low, &size);
		(void)pthread_attr_destroy(&attr);
	}
	return (struct bounds){.is_asked = true, .low = (uintptr_t)low, .size = size};
}

/* A coroutine of the host runs outside the stack of its thread, and counts as small. */
static bool has_enough_stack(void)
{
	static _Thread_local struct bounds bounds;
	uintptr_t left;

	if (!bounds.is_asked) {
		bounds = ask_bounds();
	}
	left = (uintptr_t)__builtin_frame_address(0) - bounds.low;
	return left >= STACK_NEEDED && left < bounds.size;
}

static void *call_main(void *data)
{
	struct call *call = data;

	call->run(call->data);
	return NULL;
}

static bool run_on_thread(struct call *call)
{
	pthread_t thread;

	if (blx__thread_start(&thread, "blixard-stack", call_main, call) != 0) {
		return false;
	}
	(void)pthread_join(thread, NULL);
	return true;
}

bool blx__stack_run(void (*run)(void *data), void *data)
{
	struct blx__fiber *fiber;

	if (has_enough_stack()) {
		run(data);
		return true;
	}
	fiber = blx__fiber_create();
	if (fiber == NULL) {
		return run_on_thread(&(struct call){.run = run, .data = data});
	}
	while (!blx__fiber_run(fiber, run, data, 10 * BLX__NS_PER_MS)) {
		/* The host's signals arrive between two slices. */
	}
	blx__fiber_destroy(fiber);
	return true;
}
