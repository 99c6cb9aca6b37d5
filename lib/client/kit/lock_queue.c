/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/lock_queue.h"

#include "client/kit/lease.h"
#include "core/base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The operations of the else-branch. */
enum { OP_GET_LEASE, OP_PUT_WAITER };

void blx__lock_queue_init(
	struct blx__lock_queue *queue, const char *lock_path, uint64_t lease_id, const char *holder)
{
	queue->lock_path = lock_path;
	queue->holder = holder != NULL ? holder : "";
	queue->lease_id = lease_id;
	(void)snprintf(queue->name, sizeof queue->name, "%016" PRIx64, lease_id);
	(void)snprintf(queue->path, sizeof queue->path, "%s/%s", lock_path, queue->name);
}

void blx__lock_queue_join(const struct blx__lock_queue *queue, blx_txn *txn)
{
	(void)blx_txn_if_children(txn, queue->lock_path, BLX_COMPARE_EQUAL, 0);
	(void)blx_txn_else(txn);
	(void)blx__txn_get_lease(txn, queue->lease_id);
	(void)blx__txn_put_bound(
		txn, queue->path, queue->holder, strlen(queue->holder), queue->lease_id);
}

static bool has_existed(const blx_txn_result *result, size_t i)
{
	blx_txn_op_result op = BLX_TXN_OP_RESULT_INIT;

	return blx_txn_result_at(result, i, &op) == 0 && op.existed == 1;
}

int blx__lock_queue_check_joined(
	const struct blx__lock_queue *queue, const blx_txn_result *result, blx_error *error)
{
	if (!has_existed(result, OP_GET_LEASE)) {
		return BLX_ENOENT;
	}
	if (has_existed(result, OP_PUT_WAITER)) {
		return blx__error_set(error, BLX_EPERM,
			"%.80s: a fair waiter needs the right \"list\" below this path",
			queue->lock_path);
	}
	return 0;
}

void blx__lock_queue_leave(const struct blx__lock_queue *queue, blx_txn *txn)
{
	(void)blx_txn_delete(txn, queue->path);
}

/* Other values below the lock may have no lease, and would block the queue for ever. */
static bool is_waiter(const blx_list_entry *entry)
{
	return entry->has_value && strlen(entry->name) == BLX__LOCK_WAITER_NAME_LEN &&
	       strspn(entry->name, "0123456789abcdef") == BLX__LOCK_WAITER_NAME_LEN;
}

/* Returns the revision at which the waiter has joined. 0: it is not in the list. */
static uint64_t arrival_of(const blx_list *list, const char *name)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (strcmp(entry.name, name) == 0) {
			return entry.create_revision;
		}
	}
	return 0;
}

/* Returns the name of the last waiter that has joined before the revision. NULL: there is none. */
static const char *last_before(const blx_list *list, uint64_t revision)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	const char *name = NULL;
	uint64_t latest = 0;

	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (is_waiter(&entry) && entry.create_revision < revision &&
			entry.create_revision > latest) {
			latest = entry.create_revision;
			name = entry.name;
		}
	}
	return name;
}

bool blx__lock_queue_find_ahead(const struct blx__lock_queue *queue, const blx_list *list,
	struct blx__lock_ahead *ret_ahead)
{
	uint64_t arrival = arrival_of(list, queue->name);
	const char *name = last_before(list, arrival);

	*ret_ahead = (struct blx__lock_ahead){.revision = blx_list_revision(list)};
	if (name != NULL) {
		(void)snprintf(
			ret_ahead->path, sizeof ret_ahead->path, "%s/%s", queue->lock_path, name);
	}
	return arrival != 0;
}
