/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A function that runs in slices, on a stack of its own. An env without threads runs long works
 * this way, so they need no second form. SQLite could not be paused within a statement otherwise.
 *
 * The function runs with all signals blocked, as on a thread of the library. If the C library has
 * no makecontext(), or there is no memory for the stack, the function runs in one piece.
 */
#ifndef BLX_SYS_FIBER_H
#define BLX_SYS_FIBER_H
#include <stdbool.h>
#include <stdint.h>

struct blx__fiber;

/* NULL: see above. The other functions accept that. */
struct blx__fiber *blx__fiber_create(void);

/* No function may be paused. */
void blx__fiber_destroy(struct blx__fiber *fiber);

/* Begins run(data), or continues it if it is paused. It pauses at the first blx__fiber_yield()
 * after slice_ns. Returns whether it has ended. */
bool blx__fiber_run(
	struct blx__fiber *fiber, void (*run)(void *data), void *data, uint64_t slice_ns);

/* ANY THREAD. Pauses the calling function if it runs in slices and its slice is over. The loop runs
 * meanwhile, so the caller must hold no lock. The function may continue on another thread. */
void blx__fiber_yield(void);

/* ANY THREAD. Returns whether the calling function runs in slices. */
bool blx__fiber_is_running(void);

#endif
