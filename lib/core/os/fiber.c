/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/fiber.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/process.h"

#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>

#ifdef __GLIBC__

#include <ucontext.h>

/* As much as a thread has. Only the pages that are used take memory. */
#define STACK_SIZE ((size_t)8 << 20)

/* The lowest part of the stack, which faults. A multiple of every page size. */
#define GUARD_SIZE ((size_t)64 << 10)

struct blx__fiber {
	ucontext_t own;
	ucontext_t caller;
	char *stack;             /* owned; mapped */
	void (*run)(void *data); /* NULL: no function has begun */
	void *data;
	uint64_t until_ns; /* the end of this slice */
};

static _Thread_local struct blx__fiber *running;

/* Never returns, so that one context serves all functions. */
static void fiber_main(void)
{
	struct blx__fiber *fiber = running;

	for (;;) {
		fiber->run(fiber->data);
		fiber->run = NULL;
		(void)swapcontext(&fiber->own, &fiber->caller);
	}
}

static bool context_init(struct blx__fiber *fiber)
{
	if (mprotect(fiber->stack, GUARD_SIZE, PROT_NONE) != 0 || getcontext(&fiber->own) != 0) {
		return false;
	}
	fiber->own.uc_stack =
		(stack_t){.ss_sp = fiber->stack + GUARD_SIZE, .ss_size = STACK_SIZE - GUARD_SIZE};
	fiber->own.uc_link = NULL;
	/* A context has a mask of its own. Today's mask would later let in a signal that the host
	 * has blocked meanwhile. */
	(void)sigfillset(&fiber->own.uc_sigmask);
	makecontext(&fiber->own, fiber_main, 0);
	return true;
}

struct blx__fiber *blx__fiber_create(void)
{
	struct blx__fiber *fiber = blx__calloc(1, sizeof *fiber);

	if (fiber == NULL) {
		return NULL;
	}
	fiber->stack = mmap(NULL, STACK_SIZE, PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
	if (fiber->stack == MAP_FAILED) {
		blx__free(fiber);
		return NULL;
	}
	if (!context_init(fiber)) {
		blx__fiber_destroy(fiber);
		return NULL;
	}
	return fiber;
}

void blx__fiber_destroy(struct blx__fiber *fiber)
{
	if (fiber != NULL) {
		PRE(fiber->run == NULL);
		(void)munmap(fiber->stack, STACK_SIZE);
		blx__free(fiber);
	}
}

bool blx__fiber_run(
	struct blx__fiber *fiber, void (*run)(void *data), void *data, uint64_t slice_ns)
{
	struct blx__fiber *before = running;

	if (fiber == NULL) {
		run(data);
		return true;
	}
	PRE(fiber->run == NULL || (fiber->run == run && fiber->data == data));

	fiber->run = run;
	fiber->data = data;
	fiber->until_ns = blx__client_now_ns() + slice_ns;
	running = fiber;
	(void)swapcontext(&fiber->caller, &fiber->own);
	running = before;
	return fiber->run == NULL;
}

void blx__fiber_yield(void)
{
	struct blx__fiber *fiber = running;

	if (fiber != NULL && blx__client_now_ns() >= fiber->until_ns) {
		(void)swapcontext(&fiber->own, &fiber->caller);
	}
}

bool blx__fiber_is_running(void)
{
	return running != NULL;
}

#else

struct blx__fiber *blx__fiber_create(void)
{
	return NULL;
}

void blx__fiber_destroy(struct blx__fiber *fiber)
{
	PRE(fiber == NULL);
}

bool blx__fiber_run(
	struct blx__fiber *fiber, void (*run)(void *data), void *data, uint64_t slice_ns)
{
	run(data);
	return true;
}

void blx__fiber_yield(void)
{
}

bool blx__fiber_is_running(void)
{
	return false;
}

#endif
