/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leases, and the locks and elections built on them.
 *
 * A lease lives as long as its holder renews it. If it is not renewed within its time to
 * live, the cluster revokes it. Values bound to the lease are removed in the same
 * transaction. Each lease is visible at /:leases/<id in 16 hexadecimal digits>.
 *
 * Only the leader counts the time, on its monotonic clock, and only while it is in contact
 * with a majority. Time during which its process was stopped does not count. If a lease is not
 * renewed for 2/5 of its time to live, the leader writes a checkpoint below /:waits, from which
 * later leaders continue. The next renewal removes it. Without a checkpoint, a new leader gives
 * the lease its full time to live again.
 *
 * A lease therefore never expires early. When a grant or a renewal returns BLX_OK, the
 * lease lives for its full time to live from the moment the holder sent the request,
 * measured on the holder's clock. This holds as long as neither clock runs more than
 * BLX_LEASE_DRIFT_PERCENT faster than the other. After an election a lease may expire late.
 */
#ifndef BLIXARD_LEASE_H
#define BLIXARD_LEASE_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>
#include <blixard/txn.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_LEASE_TTL_DEFAULT_MS 10000
#define BLX_LEASE_TTL_MIN_MS     100
#define BLX_LEASE_TTL_MAX_MS     86400000
#define BLX_LEASE_DRIFT_PERCENT  12
#define BLX_LEASE_RECORD_MAX     1024 /* bytes of the value at /:leases/<id> */
#define BLX_LEASE_HOLDER_LEN_MAX 128

/* ---- by id ------------------------------------------------------------------------- */

/*
 * Grants a lease. holder is a description for people, in UTF-8; it may be NULL. ttl_ms 0
 * means the default. The lease has its full time to live when this returns. timeout_ms 0
 * means BLX_TIMEOUT_DEFAULT_MS, here and below. Fails with BLX_EINVAL and the codes of
 * blx_put().
 *
 * The caller must renew the lease. Use blx_lease_hold() to have the library do that.
 */
BLX_API int blx_lease_grant(blx_client *client, uint32_t ttl_ms, const char *holder,
	uint32_t timeout_ms, uint64_t *ret_id, blx_error *error);

/* Renews the lease for its time to live, counted from the start of this call. BLX_ENOENT:
 * the lease has expired or was revoked. After any other error the state of the lease is
 * unknown. BLX_ENOSPC: the lease has a checkpoint, and full disks prevent its removal. */
BLX_API int blx_lease_renew(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error);

/* Revokes the lease and removes the values bound to it. BLX_ENOENT: the lease has already
 * ended. */
BLX_API int blx_lease_revoke(
	blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error);

/* code and error are those of the blocking form. error is never NULL. id is that of the lease. */
typedef void (*blx_lease_cb)(int code, const blx_error *error, uint64_t id, void *data);

/* The asynchronous forms of these three calls, which need no thread. They copy their arguments.
 * They return 0, or a negative code as blx_put_async() does; cb then never fires. ret_op may be
 * NULL. If a grant fails with an unknown outcome, its lease may exist until it expires. */
BLX_API int blx_lease_grant_async(blx_client *client, uint32_t ttl_ms, const char *holder,
	uint32_t timeout_ms, blx_lease_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_lease_renew_async(blx_client *client, uint64_t id, uint32_t timeout_ms,
	blx_lease_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_lease_revoke_async(blx_client *client, uint64_t id, uint32_t timeout_ms,
	blx_lease_cb cb, void *data, blx_op **ret_op, blx_error *error);

/* Adds a put of a value that is removed when the lease ends. It combines a guard that the
 * lease exists with blx_txn_put_while(). Not after blx_txn_else(), nor in a group of guards. */
BLX_API int blx_txn_put_leased(
	blx_txn *txn, const char *path, const void *value, size_t len, uint64_t lease_id);

/* ---- held ---------------------------------------------------------------------------- */

/* A lease that the client's loop renews, so it needs no thread of its own. All functions are safe
 * from any thread; call blx_lease_free() only once. The client must outlive the lease. */
typedef struct blx_lease blx_lease;

enum blx_lock_flags {
	/* Wait in a queue: first come, first served. See "locks and elections" below. */
	BLX_LOCK_FAIR = 1,
	/* Needs on_change. Retry after temporary errors, and begin again with a new lease after
	 * each loss. The wait has no limit, so timeout_ms must be 0 or BLX_FOREVER. */
	BLX_LEASE_RESUME = 2
};

typedef struct blx_lease_opts {
	size_t size;
	uint32_t ttl_ms; /* default BLX_LEASE_TTL_DEFAULT_MS */
	/* For granting the lease; for a lock or an election, for acquiring it. Default
	 * BLX_TIMEOUT_DEFAULT_MS. BLX_FOREVER is for locks and elections only. */
	uint32_t timeout_ms;
	const char *holder; /* as in blx_lease_grant() */
	/* Called once when the lease can no longer be relied on: it has ended, or could not
	 * be renewed in time. For a lock or an election also when its value was deleted or
	 * overwritten. Runs on a thread of the library, and may block without delaying any
	 * renewal. Must not release the lease. BLX_EINVAL with BLX_NODE_NO_THREADS, like stop_fd.
	 */
	void (*on_lost)(void *data);
	void *data;
	uint32_t flags; /* enum blx_lock_flags */
	/*
	 * For a lock or an election: a descriptor that ends the wait when it is readable, such as
	 * a signalfd, or an eventfd or a pipe to which a signal handler writes. The call then
	 * revokes its lease and fails with BLX_ECANCELED. The library never reads or closes the
	 * descriptor, and ignores it after the call. 0 or less: none.
	 */
	int stop_fd;
	/*
	 * Not NULL: the call returns its handle at once, and works in callbacks and in the host's
	 * loop. Not with on_lost or stop_fd. on_change runs on the loop thread, after the handle is
	 * stored and never after it is freed. It may free the handle, which also ends a wait.
	 *
	 * BLX_OK: the lease or lock is held now. Any other code: it is not held. BLX_ENOENT: it was
	 * lost; with BLX_LEASE_RESUME the next attempt has begun, and only then do further calls
	 * follow. BLX_ECANCELED: the member was stopped. Other codes as for the blocking form.
	 *
	 * A loop that is blocked neither renews nor calls on_change. So after a pause, check the
	 * time left before you rely on the lease.
	 */
	blx_async_cb on_change;
} blx_lease_opts;

#define BLX_LEASE_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_lease_opts), 0, 0, NULL, NULL, NULL, 0, 0, NULL                         \
	}
BLX_API void blx_lease_opts_init(blx_lease_opts *opts);
#define blx_lease_opts_init(opts) BLX_GROWN_INIT(blx_lease_opts, BLX_LEASE_OPTS_INIT, opts)

/* Grants a lease and renews it in the background until blx_lease_free(). opts may be
 * NULL. Waits for the grant, unless opts->on_change is set. */
BLX_API int blx_lease_hold(
	blx_client *client, const blx_lease_opts *opts, blx_lease **ret_lease, blx_error *error);

/* Returns the id of the lease, for blx_write_opts.lease_id and blx_txn_put_leased(). With on_change
 * it is that of the latest grant, and 0 before the first. */
BLX_API uint64_t blx_lease_id(const blx_lease *lease);

/* Returns how long the lease can still be relied on without a renewal, by this process's
 * clock. 0: the lease is not held, or was acquired by the parent of this forked child. */
BLX_API uint32_t blx_lease_left_ms(blx_lease *lease);

/* Returns a descriptor for poll(). It becomes readable when the lease is lost, before on_lost is
 * called, and stays so. The lease owns the descriptor: neither read nor close it. BLX_EBUSY: out of
 * file descriptors or threads. BLX_EFORK: the lease was granted before a fork(). BLX_EINVAL: the
 * lease has on_change. */
BLX_API int blx_lease_fd(blx_lease *lease);

/* Revokes the lease and frees the handle. NULL is allowed. On the loop thread the call only begins
 * the revocation. It waits for on_lost or on_change if that runs on another thread. If the cluster
 * is unreachable, or the member stops first, the lease expires after its time to live, and the
 * library logs a warning with the lease's id (blx_log_set()). */
BLX_API void blx_lease_free(blx_lease *lease);

/* ---- locks and elections ---------------------------------------------------------------- */

/*
 * A lock is a value at /:locks/<name> that is bound to its holder's lease. An election is a
 * value at /:elections/<name> that the winner chooses. When the value is removed, the
 * waiters race to put their own. The holder watches its value, and has lost the lock as soon as
 * anybody deletes or overwrites it.
 *
 * Waiters with BLX_LOCK_FAIR get the lock in the order of their arrival, and a release wakes only
 * the first of them. Each has a value below the lock's path that is bound to its lease, so a dead
 * waiter leaves the queue when that lease expires. So does one whose member was stopped in its
 * process. A waiter without the flag may overtake the queue, but the lock still has one holder at a
 * time.
 *
 * A holder may be paused for longer than its lease and not notice that another holder has
 * the lock. Everything it does under the lock must therefore carry the fencing token. The
 * token is the revision at which the lock was acquired, which is greater than the tokens of
 * all previous holders. In a transaction, blx_txn_if_held() checks it.
 */
typedef struct blx_lock blx_lock;

/* Waits for the lock and holds it until blx_lock_free(). The value of the lock is opts->holder.
 * name must not contain "/". opts may be NULL. BLX_ETIMEOUT: another holder has the lock; the
 * message names it. BLX_ENOENT: the lease was revoked while waiting. BLX_ECANCELED: opts->stop_fd
 * is readable. With opts->on_change, the call does not wait.
 *
 * The wait outlasts an outage of the cluster, with a new lease if necessary. With BLX_FOREVER it
 * may also begin during one. Otherwise it then fails as blx_lease_grant() does. */
BLX_API int blx_lock_acquire(blx_client *client, const char *name, const blx_lease_opts *opts,
	blx_lock **ret_lock, blx_error *error);

/* Waits to win the election and stays elected until blx_lock_free(). blx_elected()
 * returns value to everyone. Use blx_lock_acquire() if nobody needs to read such a value. */
BLX_API int blx_elect(blx_client *client, const char *name, const void *value, size_t len,
	const blx_lease_opts *opts, blx_lock **ret_lock, blx_error *error);

/* Reads the value of the current winner, like blx_get_consistent(). Its create revision is
 * the fencing token. BLX_ENOENT: nobody is elected. In a loop, watch /:elections/<name>. */
BLX_API int blx_elected(blx_client *client, const char *name, const blx_read_opts *opts,
	blx_value **ret_value, blx_error *error);

/* Returns the fencing token: the revision at which the lock was acquired. With on_change it is that
 * of the latest acquisition, and 0 before the first. */
BLX_API uint64_t blx_lock_fence(const blx_lock *lock);
/* Returns the path of the lock's value, borrowed from the lock. */
BLX_API const char *blx_lock_path(const blx_lock *lock);
/* Returns how long the lock can still be relied on, as blx_lease_left_ms() does. */
BLX_API uint32_t blx_lock_left_ms(blx_lock *lock);
/* Returns a descriptor that becomes readable when the lock is lost, as blx_lease_fd() does. */
BLX_API int blx_lock_fd(blx_lock *lock);

/* Adds a guard that this holder still has the lock. It never holds before the first acquisition. */
BLX_API int blx_txn_if_held(blx_txn *txn, const blx_lock *lock);

/* Releases the lock and frees the handle, as blx_lease_free() does. NULL is allowed. Call it before
 * the client is freed. */
BLX_API void blx_lock_free(blx_lock *lock);

#ifdef __cplusplus
}
#endif

#endif
