/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions that the host program serves at this member. Each call has an id. If its caller repeats
 * it, that waits for the same answer, or gets the answer that was already given.
 *
 *                      function                after a minute, or too many
 *   (unknown) -> RUNNING -----> DONE, remembered -----------------------> (unknown)
 *
 * The program holds a blx_incoming, which may outlive the member. Both hold a reference to the
 * hub, through which they communicate. Loop thread only, except where stated otherwise.
 */
#ifndef BLX_SERVE_FUNCTIONS_H
#define BLX_SERVE_FUNCTIONS_H

#include "core/base/list.h"
#include "store/request/request.h"

#include <blixard/serve.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of calls under way. */
#define BLX__FUNCTIONS_RUNNING_MAX 1024

/* Limits for remembered answers: number, total bytes, age. */
#define BLX__FUNCTIONS_DONE_MAX  4096
#define BLX__FUNCTIONS_BYTES_MAX (16 * 1024 * 1024)
#define BLX__FUNCTIONS_DONE_MS   60000

/* The share of the number and the bytes that one caller may use. Does not apply to
 * administrators. */
#define BLX__FUNCTIONS_SHARE 4

struct blx__hub;

struct blx__functions {
	struct blx__group *group; /* borrowed */
	struct blx__hub *hub;     /* a reference; NULL: out of memory */
	struct blx__list asked;   /* RUNNING */
	struct blx__list ended;   /* DONE, oldest first */
	struct blx__list served;  /* ANY THREAD, under the hub's lock */
	size_t running;
	size_t done;
	size_t bytes; /* total size of the remembered answers */
	struct blx__post post;
};

int blx__functions_init(struct blx__functions *functions, struct blx__group *group);

/* Call when no request waits any more. Calls that the program is still working on stay valid;
 * the program must finish them. */
void blx__functions_finish(struct blx__functions *functions);

/* ANY THREAD. Registers a function, replacing any previous one. function NULL unregisters it. */
int blx__functions_serve(
	struct blx__functions *functions, const char *name, blx_serve_cb function, void *data);

/* Takes over a BLX__OP_CALL request, which names the member, the function, the id and the
 * arguments. */
void blx__functions_add(struct blx__functions *functions, struct blx__request *request);

/* ---- blx_incoming, which the program holds: ANY THREAD ---------------------------- */

const void *blx__function_args(const blx_incoming *request, size_t *ret_len);
const char *blx__function_id(const blx_incoming *request);

/* Finishes the call and frees the request. code 0: answer is the result. Negative code:
 * answer is the text of a message. */
void blx__function_end(blx_incoming *request, int code, const void *answer, size_t len);

#endif
