/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions that a program serves at its member. Clients call them with blx_call(); see call.h
 * for what a call guarantees.
 */
#ifndef BLIXARD_SERVE_H
#define BLIXARD_SERVE_H

#include <blixard/call.h>
#include <blixard/error.h>
#include <blixard/node.h>

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* An incoming call. The handler owns it and must finish it exactly once, with
 * blx_incoming_answer() or blx_incoming_refuse(). */
typedef struct blx_incoming blx_incoming;

/* Runs on the loop thread and must not block. Hand long work to another thread, which
 * answers later. */
typedef void (*blx_serve_cb)(blx_incoming *request, void *data);

/* Registers a handler under a name, replacing any previous one; function NULL unregisters
 * it. A call that is already being dispatched may still reach the old handler. Names that begin
 * with "blixard." are those of the command; only administrators may call them. */
BLX_API int blx_node_serve(
	blx_node *node, const char *name, blx_serve_cb function, void *data, blx_error *error);

/* Return the arguments and the id of the call. Both are borrowed until it is finished. ret_len may
 * be NULL. */
BLX_API const void *blx_incoming_args(const blx_incoming *request, size_t *ret_len);
BLX_API const char *blx_incoming_id(const blx_incoming *request);

/* Finish the call. Safe from any thread, even after the member was stopped or destroyed;
 * the answer is then discarded. code is a negative enum blx_code. message may be NULL. */
BLX_API void blx_incoming_answer(blx_incoming *request, const void *answer, size_t len);
BLX_API void blx_incoming_refuse(blx_incoming *request, int code, const char *message);

#ifdef __cplusplus
}
#endif

#endif
