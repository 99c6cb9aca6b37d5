/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions: guards, operations and an else-branch, applied as one change at one
 * revision or not at all. Every write is a transaction; blx_put() and similar functions
 * commit one with a single operation.
 *
 * One thread builds a blx_txn. It may be committed more than once. It holds at most 1024
 * guards and operations and 4 MiB; a function that would exceed this returns BLX_ETOOBIG.
 * The transaction remembers the first error while building, including a lack of memory, and
 * the commit returns it. The caller therefore need not check each call.
 */
#ifndef BLIXARD_TXN_H
#define BLIXARD_TXN_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_TXN_OPS_MAX   1024
#define BLX_TXN_BYTES_MAX (4 * 1024 * 1024)

/* Maximum bytes of values that one transaction puts below "/:...", where members parse and
 * validate every value. Beyond it the commit fails with BLX_ETOOBIG. */
#define BLX_TXN_RECORDS_MAX (64 * 1024)

/* Maximum number of keys in all subtrees that one transaction deletes: BLX_ETOOBIG. */
#define BLX_TXN_REMOVED_MAX 8192

typedef struct blx_txn blx_txn;
typedef struct blx_txn_result blx_txn_result;

/* Creates an empty transaction. Free it with blx_txn_free(). BLX_ENOMEM. */
BLX_API int blx_txn_create(blx_txn **ret_txn);
BLX_API void blx_txn_free(blx_txn *txn); /* Frees the transaction. NULL is allowed. */

/* Add a guard. The operations are applied only if all guards hold. Arguments are copied. */
BLX_API int blx_txn_if_absent(blx_txn *txn, const char *path);
BLX_API int blx_txn_if_exists(blx_txn *txn, const char *path);
BLX_API int blx_txn_if_value(blx_txn *txn, const char *path, const void *value, size_t len);
BLX_API int blx_txn_if_revision(blx_txn *txn, const char *path, uint64_t revision);

/* Guards on how often the value was written, as blx_value_version() counts; 0: the path has
 * no value. */
BLX_API int blx_txn_if_version(blx_txn *txn, const char *path, uint64_t version);

/*
 * Guards on fields of a JSON object. fields is a JSON object; the value must have each of
 * its fields, with an equal value. Nested objects are compared the same way, so additional
 * fields do not matter. Arrays are compared as a whole. 1 and 1.0 are different.
 *
 * The guard does not hold if the value is not a JSON object, is nested more than 64 levels
 * deep, is longer than BLX_TXN_FIELDS_VALUE_MAX, or contains a requested field twice.
 *
 * fields may be nested BLX_TXN_FIELDS_DEPTH_MAX levels deep, with names of up to 255 bytes.
 * One transaction may have BLX_TXN_FIELDS_MAX such guards, with BLX_TXN_FIELDS_BYTES_MAX of
 * fields in total. Otherwise: BLX_EINVAL. These guards may read at most
 * BLX_TXN_FIELDS_READ_MAX of values in total, counting a value each time it is read.
 * Otherwise the commit fails with BLX_ETOOBIG.
 */
#define BLX_TXN_FIELDS_VALUE_MAX (64 * 1024)
#define BLX_TXN_FIELDS_DEPTH_MAX 16
#define BLX_TXN_FIELDS_MAX       64
#define BLX_TXN_FIELDS_BYTES_MAX (8 * 1024)
#define BLX_TXN_FIELDS_READ_MAX  (256 * 1024)
BLX_API int blx_txn_if_fields(blx_txn *txn, const char *path, const char *fields);

/* Guards on the number of children, as blx_list_children() would list them. The counts in
 * the guards of one transaction may add up to BLX_TXN_CHILDREN_MAX. Otherwise: BLX_EINVAL. */
#define BLX_TXN_CHILDREN_MAX 10000
enum blx_compare { BLX_COMPARE_EQUAL = 0, BLX_COMPARE_FEWER = 1, BLX_COMPARE_MORE = 2 };
BLX_API int blx_txn_if_children(blx_txn *txn, const char *path, int compare, uint64_t count);

/*
 * Groups of guards. The guards added between one of these calls and its blx_txn_end() count
 * as one guard, which holds if all, any or none of them hold. An empty group holds, except
 * for any. Groups may be nested BLX_TXN_GROUPS_MAX deep. An unclosed group gives
 * BLX_EINVAL. If a group does not hold, error->revision is 0.
 */
#define BLX_TXN_GROUPS_MAX 8
BLX_API int blx_txn_if_all(blx_txn *txn);
BLX_API int blx_txn_if_any(blx_txn *txn);
BLX_API int blx_txn_if_none(blx_txn *txn);
BLX_API int blx_txn_end(blx_txn *txn);

/* Add an operation. Each one sees the effects of the previous ones. Arguments are copied. */
BLX_API int blx_txn_put(blx_txn *txn, const char *path, const void *value, size_t len);
BLX_API int blx_txn_delete(blx_txn *txn, const char *path);
BLX_API int blx_txn_delete_tree(blx_txn *txn, const char *path);
BLX_API int blx_txn_get(blx_txn *txn, const char *path);

/*
 * Puts a value that lives while conditions hold. The conditions are the guards of another
 * transaction; its operations are ignored. They are copied.
 *
 * Every change to something that the conditions read triggers a new check. If they no
 * longer hold, the transaction that made the change also removes the value. This includes
 * the transaction that puts the value; add the guards to that transaction to make it fail
 * instead. Removing a value may in turn invalidate the conditions of other values. A watch
 * reports the path that caused a removal.
 *
 * Transactions that are committed in one entry of the log check about a thousand values in
 * total, which takes a millisecond or two. Later transactions continue, at their revisions.
 * Conditions that read more than BLX_TXN_FIELDS_READ_MAX do not hold.
 *
 * Later puts to the path keep the conditions. To drop them, call this function with
 * conditions that have no guards. A value has at most BLX_KEEP_GUARDS_MAX guards, with
 * BLX_KEEP_BYTES_MAX in total: BLX_ETOOBIG.
 */
#define BLX_KEEP_GUARDS_MAX 16
#define BLX_KEEP_BYTES_MAX  4096
BLX_API int blx_txn_put_while(
	blx_txn *txn, const char *path, const void *value, size_t len, const blx_txn *conditions);

/* Starts the else-branch: operations added after this call are applied if a guard does not
 * hold. */
BLX_API int blx_txn_else(blx_txn *txn);

/*
 * Commits the transaction. opts may be NULL, and so may ret_result.
 *
 * BLX_OK: one of the branches was applied; the result says which. Free it with
 * blx_txn_result_free(). BLX_ECONFLICT: a guard did not hold and there is no else-branch.
 * Nothing was changed, and error->revision is the current revision of the guard's path.
 * Over several raft groups it may be 0 (docs/operate/shards.md). Other errors as in store.h.
 */
BLX_API int blx_txn_commit(blx_client *client, const blx_txn *txn, const blx_write_opts *opts,
	blx_txn_result **ret_result, blx_error *error);

/* The callback owns result and must free it. result is NULL unless code is BLX_OK. */
typedef void (*blx_txn_cb)(int code, const blx_error *error, blx_txn_result *result, void *data);

/* The asynchronous form of blx_txn_commit(). It copies txn. Returns 0, or a negative code; cb
 * then never fires. ret_op may be NULL. */
BLX_API int blx_txn_commit_async(blx_client *client, const blx_txn *txn, const blx_write_opts *opts,
	blx_txn_cb cb, void *data, blx_op **ret_op, blx_error *error);

/* Returns 1 if the guards held, and 0 if the else-branch was applied. */
BLX_API int blx_txn_result_succeeded(const blx_txn_result *result);
/* Returns the revision of the store after the transaction. */
BLX_API uint64_t blx_txn_result_revision(const blx_txn_result *result);
/* Returns the number of operations applied. Their results follow in the same order. */
BLX_API size_t blx_txn_result_count(const blx_txn_result *result);

typedef struct blx_txn_op_result {
	size_t size;
	int existed;       /* put, delete, get: 1 if the path had a value. get: 2 if it has only
			    * children */
	uint64_t count;    /* delete_tree: number of values removed */
	const void *value; /* get: borrowed from the result; NULL: no value */
	size_t value_len;
	uint64_t revision; /* get: revision of the last change */
	uint64_t create_revision;
	uint64_t version;
} blx_txn_op_result;

#define BLX_TXN_OP_RESULT_INIT                                                                     \
	{                                                                                          \
		sizeof(blx_txn_op_result), 0, 0, NULL, 0, 0, 0, 0                                  \
	}
BLX_API void blx_txn_op_result_init(blx_txn_op_result *op);

/* Returns the result of operation i. Set ret_op->size first. BLX_EINVAL: i is out of range. */
BLX_API int blx_txn_result_at(const blx_txn_result *result, size_t i, blx_txn_op_result *ret_op);
BLX_API void blx_txn_result_free(blx_txn_result *result); /* Frees the result. NULL is allowed. */

/* A batch is a transaction without guards: many writes in one round of consensus, applied
 * together or not at all. */
typedef blx_txn blx_batch;

/* Creates an empty batch. Free it with blx_batch_free(). BLX_ENOMEM. New programs use
 * blx_txn_create(), which does the same and also takes guards. */
BLX_API int blx_batch_create(blx_batch **ret_batch);
/* Add a write to the batch. Arguments are copied. BLX_ETOOBIG: as for a transaction. */
BLX_API int blx_batch_put(blx_batch *batch, const char *path, const void *value, size_t len);
BLX_API int blx_batch_delete(blx_batch *batch, const char *path);
/* Applies all writes at one revision. opts and ret_revision may be NULL. Errors as in store.h. */
BLX_API int blx_batch_commit(blx_client *client, const blx_batch *batch, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error);
BLX_API void blx_batch_free(blx_batch *batch); /* Frees the batch. NULL is allowed. */

#ifdef __cplusplus
}
#endif

#endif
