/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions as text, with one guard or operation in each line. blixard-kv(1) describes the
 * lines. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_TXNFILE_H
#define BLIXARD_TXNFILE_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/txn.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_txnfile blx_txnfile;

/* Parses len bytes of text (text.h). Free *ret_file with blx_txnfile_free(). BLX_EINVAL: the
 * message names the line. An invalid path, or too many lines, fails only the commit, likewise. */
BLX_API int blx_txnfile_create(
	const void *text, size_t len, blx_txnfile **ret_file, blx_error *error);
BLX_API void blx_txnfile_free(blx_txnfile *file); /* Frees the file. NULL is allowed. */

/* Commits the transaction, as blx_txn_commit() does. opts may be NULL, and so may ret_result.
 * BLX_ECONFLICT: a guard did not hold, and there is no else. */
BLX_API int blx_txnfile_commit(blx_client *client, const blx_txnfile *file,
	const blx_write_opts *opts, blx_txn_result **ret_result, blx_error *error);

/* Names operation number i of a result of the commit by its keyword, such as "put", and its path.
 * Both are borrowed from file. BLX_ENOENT: the result has no such operation. */
BLX_API int blx_txnfile_op(const blx_txnfile *file, const blx_txn_result *result, size_t i,
	const char **ret_keyword, const char **ret_path);

#ifdef __cplusplus
}
#endif

#endif
