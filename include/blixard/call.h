/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remote calls. A program registers functions at its member (serve.h); any client in the
 * cluster calls them by the member's name. Use calls for work that belongs to one machine, such as
 * listing its disks. Calls are not written to the log: data that must not be lost belongs
 * in the store.
 *
 * A call runs at most once. If its answer is lost, the call fails and error.outcome is
 * BLX_OUTCOME_UNKNOWN: the function may have run. The caller may then repeat the call with the same
 * id. The member keeps answers for one minute, up to 16 MiB of them and 4 MiB for each user or
 * client that is not an administrator, and returns the kept answer instead of running the function
 * again. Only the same user or client gets it, from the same function. A member that has restarted
 * in between has lost its answers and runs the function again.
 *
 * Calls are accepted from everyone who may use the member's socket, and from the other
 * members.
 */
#ifndef BLIXARD_CALL_H
#define BLIXARD_CALL_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Maximum size of the arguments, and of an answer, in bytes. */
#define BLX_CALL_MAX 1048576

/* Maximum size of a function name, and of an id, including the terminating NUL. */
#define BLX_CALL_NAME_SIZE 64

/* Size of an id of blx_id_make(), including the terminating NUL. */
#define BLX_ID_SIZE 40

/* Creates a unique id. Ids that are created on one host sort by creation time. */
BLX_API void blx_id_make(char ret_id[BLX_ID_SIZE]);

typedef struct blx_call_opts {
	size_t size;
	uint32_t timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
	/* To be able to repeat the call, choose a unique id, for example with blx_id_make().
	 * NULL: the library chooses one that only this call uses. */
	const char *id;
} blx_call_opts;

#define BLX_CALL_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_call_opts), 0, NULL                                                     \
	}
BLX_API void blx_call_opts_init(blx_call_opts *opts);

/*
 * Calls a function of the named member and waits for the answer. Free *ret_answer with
 * blx_free(); it is followed by a zero byte that ret_len does not count. opts may be
 * NULL.
 *
 * BLX_ENOTMEMBER: no member has that name. BLX_ENOSYS: the member serves no such function.
 * BLX_ECONNECT: the member is not connected, or the connection was lost during the call;
 * see error.outcome. BLX_ETIMEOUT. BLX_ETOOBIG: more than BLX_CALL_MAX bytes. Any other
 * code: the function refused the call with it.
 *
 * Every member serves "ping", which answers with its arguments.
 */
BLX_API int blx_call(blx_client *client, const char *member, const char *function, const void *args,
	size_t args_len, const blx_call_opts *opts, void **ret_answer, size_t *ret_len,
	blx_error *error);

/* answer is borrowed until return, and NULL unless code is BLX_OK. A zero byte follows it, as
 * for blx_call(). error is never NULL. */
typedef void (*blx_call_cb)(
	int code, const blx_error *error, const void *answer, size_t len, void *data);

/* The asynchronous form of blx_call(). It copies its arguments. Returns 0, or a negative code; cb
 * then never fires. ret_op may be NULL. */
BLX_API int blx_call_async(blx_client *client, const char *member, const char *function,
	const void *args, size_t args_len, const blx_call_opts *opts, blx_call_cb cb, void *data,
	blx_op **ret_op, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
