/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blx_client: the handle for all requests to a cluster.
 *
 * blx_node_client() returns the handle of the member in this process. blx_client_open()
 * connects to a member in another process over its unix socket, or to one of another host over TLS.
 * Both kinds of handle support the same functions and return the same errors.
 *
 * Words: a member takes part in the cluster's decisions and has the whole store; blx_node is
 * the member in this process. A node, in service.h, placement.h and record.h, is a host whose
 * member runs services (BLX_NODE_SERVICES). Functions that change nodes begin with blx_host_.
 * Both have the member's name.
 *
 * A blx_client may be used by any number of threads at once.
 *
 * Blocking calls wait in the calling thread. They fail with BLX_EINVAL in a callback of the same
 * handle, and on the thread of the host's loop if the handle or its member runs there. In a
 * callback of another handle, they block that handle's loop. Local reads are allowed everywhere.
 *
 * Asynchronous calls return at once. Their callback fires exactly once, on the library's
 * loop thread, and never inside the call. It also fires when the handle is closed, with
 * BLX_ECANCELED. blx_op_cancel() cancels a call.
 */
#ifndef BLIXARD_CLIENT_H
#define BLIXARD_CLIENT_H

#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_client blx_client;

/* The timeout of every call that gets a timeout of 0, or no options: 5 s. Calls with another
 * default say so. */
#define BLX_TIMEOUT_DEFAULT_MS 5000

/* A timeout without limit. Only some calls accept it, and say so. */
#define BLX_FOREVER   UINT32_MAX

#define BLX_NAME_SIZE 64 /* size of a short text, including its NUL */

/* How many writes may be in progress on one handle, blocking and asynchronous together. One
 * more fails with BLX_EBUSY. The limit is writes_max of blx_client_opts or blx_node_opts. The
 * cluster keeps the results of writes in progress: one session for each 1024 of them. */
#define BLX_WRITES_DEFAULT 1024
#define BLX_WRITES_MAX     16384 /* the largest writes_max */

enum blx_client_flags {
	/*
	 * Run in the host's loop: see blx_client_process(). Implies BLX_CLIENT_NO_WAIT. The handle
	 * starts a thread only to resolve a host name, and for a function of blx_async(). on_lost
	 * and stop_fd of blx_lease_opts fail with BLX_EINVAL; use on_change.
	 */
	BLX_CLIENT_HOST_LOOP = 1,
	/*
	 * Let blx_client_open() return at once, also if no member listens. The handle connects
	 * when one does, as after a lost connection. Each call waits for that until its own
	 * timeout, and then fails with the reason, such as BLX_ECONNECT or BLX_EPERM.
	 */
	BLX_CLIENT_NO_WAIT = 2
};

/* Options of blx_client_open(). Zero means the default. */
typedef struct blx_client_opts {
	size_t size;
	uint32_t connect_timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
	uint32_t writes_max;         /* default BLX_WRITES_DEFAULT */
	/* The root of the handle. The handle sees only what is below it: with the root
	 * "/:tenants/a", the path "/x" is "/:tenants/a/x". Locks and elections are below it, too.
	 * Leases belong to the whole cluster, and keep the path "/:leases/ID". Other paths below
	 * "/:", SQL, views, calls and membership fail with BLX_EPERM. This separates programs that
	 * trust each other; for others, use access rules (blixard/acl.h). NULL: "/". */
	const char *root;
	/* The file of blx_client_enroll(), for members of other hosts. The handle keeps the list
	 * of members in it current, if it may write there. Or a directory with the files key.pem
	 * and ca.pem, and perhaps crl.pem, if the members have certificates of a CA; then pass an
	 * address. NULL: none. */
	const char *credentials;
	/* Not 0: connect only to the members in address, for requests about a certain member. 0: a
	 * handle with credentials also tries the other members that it knows. */
	int32_t only_address;
	/* Where this program runs, such as "eu/a". A handle with credentials prefers members of
	 * this zone, and then those of its region, "eu". If they are lost, it uses another member,
	 * and returns when one of them has caught up. Requests and watches continue. Members of
	 * this host are all equally near. NULL: none. */
	const char *zone;
	/* The file of blx_client_enroll() for a second cluster, if one of the two follows the other
	 * (region.h). Needs such a file in credentials too, and no address. The handle uses the
	 * primary of the highest epoch that it or an earlier one has seen, and moves after a
	 * promotion. Writes that it has sent then fail with BLX_ECLUSTER and BLX_OUTCOME_UNKNOWN.
	 * Watches end with BLX_EVENT_COMPACTED. Held leases and locks are lost. A linearizable
	 * read first asks whether its cluster is the primary, and waits for one. NULL: none. */
	const char *other_credentials;
	uint32_t flags; /* enum blx_client_flags; must be 0 with other_credentials */
} blx_client_opts;

#define BLX_CLIENT_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_client_opts), 0, 0, NULL, NULL, 0, NULL, NULL, 0                        \
	}
BLX_API void blx_client_opts_init(blx_client_opts *opts);
#define blx_client_opts_init(opts) BLX_GROWN_INIT(blx_client_opts, BLX_CLIENT_OPTS_INIT, opts)

/*
 * Connects to a member. opts may be NULL. All arguments are borrowed until return. address is one
 * of these:
 *
 * - "unix:PATH" for a member of this host, or several of these with commas between them, such as
 *   "unix:/run/a.sock,unix:/run/b.sock". Each PATH is absolute and has no comma.
 * - "tls://HOST:PORT" for a member of another host, or several of these. Needs credentials. The
 *   handle also tries the other members that it knows.
 * - NULL: all members that the credentials name.
 *
 * The handle uses the first member that answers. After a lost connection it tries the next
 * address, and after the last the first. Within about 4 s it also leaves a member that is silent,
 * has no leader or lags, if another one works. All members must be of one cluster. The
 * handle retries a write under the same key, so the write is applied once. A local read may be
 * older than one before, if another member answers it; BLX_READ_OWN_WRITES still holds. Close
 * the handle with blx_client_free().
 *
 * BLX_ECONNECT: no member answers at any address; the message has the reason for each. BLX_EPERM:
 * this user or client may not connect, or a member has another key than the credentials say.
 * BLX_EINVAL: the address is malformed, needs credentials or takes none, the zone is malformed,
 * or writes_max is too large. BLX_ENOENT, BLX_ECORRUPT: the credentials are missing or damaged.
 * BLX_ETIMEOUT.
 */
BLX_API int blx_client_open(const char *address, const blx_client_opts *opts,
	blx_client **ret_client, blx_error *error);

/* Closes and frees the handle. Pending calls end with BLX_ECANCELED before this returns.
 * NULL is allowed. Must not be called from a callback, nor for the handle of
 * blx_node_client(), which its node frees. With BLX_CLIENT_HOST_LOOP, first remove the descriptor
 * from your loop; the last callbacks run inside this call. */
BLX_API void blx_client_free(blx_client *client);

/*
 * Runs a handle with BLX_CLIENT_HOST_LOOP: poll blx_client_fd() for reading for at most
 * blx_client_timeout_ms(), then call blx_client_process(), which never waits for a member. All
 * callbacks of the handle run inside it. The thread that opened the handle counts as the loop's
 * thread until another thread calls blx_client_process().
 *
 * The descriptor stays the same until blx_client_free(), whatever happens to the connection. Watch
 * it level-triggered, and do not read or close it. Each call on the handle makes it readable, so it
 * is enough to ask for the timeout after the opening and after each blx_client_process().
 *
 * blx_client_process() returns 0. It and blx_client_fd() return BLX_EINVAL for a handle without the
 * flag, and BLX_EFORK. blx_client_process() also returns BLX_EINVAL in a callback.
 */
BLX_API int blx_client_fd(blx_client *client);         /* Returns the descriptor; negative: none. */
BLX_API int blx_client_timeout_ms(blx_client *client); /* Returns the timeout; -1: none. */
BLX_API int blx_client_process(blx_client *client);

/* Returns the highest revision that was written through this handle. 0: none. A read
 * through another handle sees these writes if its min_revision is at least this. */
BLX_API uint64_t blx_client_written(const blx_client *client);

/*
 * An asynchronous call. blx_async() and the functions that end in _async put it into *ret_op
 * before their callback can fire, and leave *ret_op unchanged if they fail. ret_op may be NULL.
 *
 * Both functions below are safe from any thread and in callbacks. They may be used after
 * the call has ended, and after its client was closed. NULL is allowed.
 */
typedef struct blx_op blx_op;

/* Cancels the call. Its callback fires soon, with BLX_ECANCELED. error->outcome says whether
 * a canceled write may have been applied. If the call ended before, its callback fires with
 * the result, and this does nothing. */
BLX_API void blx_op_cancel(blx_op *op);

/* Releases the handle. The call continues, and its callback still fires. */
BLX_API void blx_op_free(blx_op *op);

/* Maximum number of functions that blx_async() runs at once for one handle. Each of them has a
 * thread of its own. */
#define BLX_ASYNC_MAX 64

/* Returns 0 or a negative code, like the functions of this library. error describes the
 * failure and is never NULL. */
typedef int (*blx_async_fn)(blx_client *client, void *data, blx_error *error);

/* code and error are those of the function. error is never NULL. */
typedef void (*blx_async_cb)(int code, const blx_error *error, void *data);

/*
 * Runs fn on a thread of the library, and then calls cb on the loop thread. This is the
 * asynchronous form of all calls that have no other: fn may make any blocking call of this
 * library, and any number of them. Both functions get data, which must stay valid until cb has
 * returned. ret_op may be NULL. Safe from any thread and in callbacks.
 *
 * blx_op_cancel() ends the blocking call that fn is in, or the next one, with BLX_ECANCELED.
 * Later calls work as usual, so that fn can clean up, and another cancel has no effect. A cancel
 * does not end calls that start or stop a member or free something. What the library itself
 * cleans up, such as the lease of a lock that was not acquired, is not canceled either.
 *
 * Closing the client, or stopping its member, ends all blocking calls of fn. blx_client_free()
 * and blx_node_stop() then wait until fn has returned, the latter until its timeout. fn must
 * not call them for this client.
 *
 * If this returns a negative code, neither function is ever called. BLX_EBUSY: BLX_ASYNC_MAX
 * functions are running, or the system has no more threads. BLX_EUNAVAILABLE: the member does not
 * run. BLX_ECANCELED: the client is being closed. BLX_EINVAL, BLX_ENOMEM, BLX_EFORK.
 */
BLX_API int blx_async(blx_client *client, blx_async_fn fn, blx_async_cb cb, void *data,
	blx_op **ret_op, blx_error *error);

/* Frees text or data returned by a function of this library. NULL is allowed. */
BLX_API void blx_free(void *data);

/*
 * Waits until consistent reads can succeed: the member has a leader that a majority confirms, and
 * has caught up with it. Needs no right. Call this after a start, before the first request. After
 * a timeout, the error is that of the last attempt, such as BLX_ENOQUORUM. For the member in this
 * process, use blx_node_ready_wait(), which also waits until it can take workloads.
 */
BLX_API int blx_ready_wait(blx_client *client, uint32_t timeout_ms, blx_error *error);

/*
 * Returns the state of the member that answers, and what it knows of its cluster, as JSON
 * text:
 *
 *   {"name","id","cluster_id","role","state","leader","term","commit_index",
 *    "applied_index","revision","keys","bytes","hash","leader_age_ms",
 *    "insecure_transport","version","members":[{"name","id","address","role",
 *    "connected","match_index"}],"counters":{...}}
 *
 * role is "voter", "learner" or "spare". state is "leader", "follower", "candidate",
 * "read-only" (a follower without a leader) or "stopped". hash is 16 hex digits over the
 * content of the store: members at the same revision have the same hash. keys, bytes and hash are
 * null for users and clients that have no "admin" right at everything, and their status may be 100
 * ms old.
 *
 * Free the text with blx_free(). Works without a quorum.
 */
BLX_API int blx_status(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error);

/*
 * Returns the health of the members, as the leader sees it, as JSON text:
 *
 *   {"leader","health","quorum_margin",
 *    "members":[{"name","health","voter","heard_ms_ago","can_leave"}]}
 *
 * A member is "Healthy" if the leader heard from it less than 5 s ago, "Degraded" if less
 * than 30 s ago, and "Failed" otherwise. /:config/health.degraded_after and
 * health.failed_after change these limits. A member whose disk is full, or that lacks the writes
 * of 5 to 10 s ago, is "Degraded" at best. The top-level health is that of the worst voter.
 * quorum_margin is the number of voters that may still fail, whichever they are. It counts the
 * links among all voters, and is the least of all raft groups. It is negative if a group cannot
 * write. Free the text with blx_free(). Needs a quorum.
 */
BLX_API int blx_health_get(
	blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error);

/*
 * Returns the metrics of a member, in the text format of Prometheus. Serve them with the content
 * type "text/plain; version=0.0.4". docs/reference/metrics.md lists them. member: a name; NULL: the
 * member of this handle, which also passes on requests for the others. Free the text with
 * blx_free(). Works without a quorum.
 *
 * BLX_ENOTMEMBER: no such member. BLX_ECONNECT: the member of this handle does not reach it.
 * BLX_EPERM: access rules do not allow to read "/:metrics".
 */
BLX_API int blx_metrics_text(blx_client *client, const char *member, uint32_t timeout_ms,
	char **ret_text, blx_error *error);

/* json is borrowed until return, and NULL unless code is BLX_OK. error is never NULL. */
typedef void (*blx_json_cb)(int code, const blx_error *error, const char *json, void *data);

/* The asynchronous forms of blx_status() and blx_health_get(). They return 0, or a negative code;
 * cb then never fires. ret_op may be NULL. */
BLX_API int blx_status_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb, void *data,
	blx_op **ret_op, blx_error *error);
BLX_API int blx_health_get_async(blx_client *client, uint32_t timeout_ms, blx_json_cb cb,
	void *data, blx_op **ret_op, blx_error *error);

/*
 * Membership changes. Each call makes one change to the replicated configuration and
 * returns once it is committed. The leader makes the change; followers forward the request.
 * Servers change one at a time, after an entry of the leader's own term is committed (Raft
 * thesis 4.1; Ongaro 2015).
 *
 * BLX_ENOTMEMBER: no member has that name. BLX_ECHANGING: another change is in progress.
 * BLX_EINVAL: the change is not safe; the message gives the reason. After BLX_ETIMEOUT the
 * change may still be made.
 */

/* Makes a learner a voter once it has caught up. This also adds the second voter to a
 * cluster founded with one. With two voters, every change needs both.
 * BLX_ECONNECT: the learner is not connected, or did not catch up in time. */
BLX_API int blx_member_promote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Makes a voter a learner: it keeps replicating but no longer counts for a majority.
 * BLX_ENOQUORUM: too few of the remaining voters are available; nothing was changed. */
BLX_API int blx_member_demote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Removes a member permanently. Its id and its data directory are never used again. Use it for a
 * member that is lost. A member that runs calls blx_node_leave(), which first moves its work away.
 *
 * The removed member finds out when the others refuse it, or at its next start. From then
 * on its status says "removed", calls that need the cluster fail with BLX_EREMOVED, and
 * local reads return the data it has. It contacts the others only once a minute. The
 * program decides whether to exit: see blx_node_state.is_removed, which on_change reports. It takes
 * the refusal of a majority, so one of only two voters may never find out, and just has no leader.
 *
 * BLX_ENOQUORUM: too few of the remaining voters are available; nothing was changed.
 */
BLX_API int blx_member_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Like blx_member_demote(), but also if no majority of the remaining voters is available. The
 * cluster then takes no writes until enough of them are back. */
BLX_API int blx_member_force_demote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Like blx_member_remove(), but also if no majority of the remaining voters is available. The
 * cluster then takes no writes until enough of them are back. */
BLX_API int blx_member_force_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Changes the "HOST:PORT" at which the other members reach a member. They connect to the new
 * address when they have lost the connection to the old one. The member itself listens where its
 * options say: see blx_node_opts.listen. BLX_EEXIST: another member has the address. */
BLX_API int blx_member_set_address(blx_client *client, const char *name, const char *address,
	uint32_t timeout_ms, blx_error *error);

enum blx_member_change {
	BLX_MEMBER_PROMOTE = 1,
	BLX_MEMBER_DEMOTE = 2,
	BLX_MEMBER_REMOVE = 3,
	BLX_MEMBER_FORCE_DEMOTE = 4,
	BLX_MEMBER_FORCE_REMOVE = 5,
	BLX_MEMBER_SET_ADDRESS = 6,
	BLX_MEMBER_TRANSFER = 7 /* blx_leader_transfer() */
};

/* Changes a member without waiting. change is an enum blx_member_change, which names the blocking
 * form. address must be NULL, except for BLX_MEMBER_SET_ADDRESS. The call copies its arguments.
 * Returns 0, or a negative code; cb then never fires. ret_op may be NULL. */
BLX_API int blx_member_change_async(blx_client *client, int change, const char *name,
	const char *address, uint32_t timeout_ms, blx_async_cb cb, void *data, blx_op **ret_op,
	blx_error *error);

/* Space for the text of a pin, which identifies a key, and its NUL. */
#define BLX_PIN_SIZE 44

/*
 * Replaces the key of the member to which the client is connected, and returns the pin of the new
 * one. The member keeps running. It makes its connections again, one after the other, so writes
 * and watches continue. In the end the previous key is refused.
 *
 * All members must be connected, because one that does not know the new key would refuse it. After
 * BLX_ETIMEOUT the message names the member that is missing, and the rotation continues by itself,
 * also after a restart; the next call waits for its end. timeout_ms 0: 30 s. BLX_EINVAL: the key
 * comes from a CA, or the member has none and the others would not accept one.
 */
BLX_API int blx_member_rotate_key(
	blx_client *client, char ret_pin[BLX_PIN_SIZE], uint32_t timeout_ms, blx_error *error);

typedef struct blx_token_opts {
	size_t size;
	const char *name;    /* of the new member or client */
	int role;            /* enum blx_token_role of record.h; default: a voter */
	uint32_t ttl_ms;     /* time until it expires; default 15 minutes, at most a week */
	uint32_t timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
} blx_token_opts;

#define BLX_TOKEN_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_token_opts), NULL, 0, 0, 0                                              \
	}
BLX_API void blx_token_opts_init(blx_token_opts *opts);

/*
 * Makes a token. With it, one process can join the cluster as a member (blx_node_create()) or as a
 * client (blx_client_enroll()). *ret_token is a text without spaces; free it with blx_free(). Keep
 * it secret until it is used: it works once, through any member, and only for that name. To
 * withdraw it, delete "/:tokens/<name>".
 *
 * A name that begins with "@" makes a reusable token. Until it expires, any number of members can
 * join with it, each under a name of its own. It needs cluster version 5; otherwise BLX_EVERSION.
 *
 * BLX_EEXIST: there is a member or a token of that name.
 */
BLX_API int blx_token_create(
	blx_client *client, const blx_token_opts *opts, char **ret_token, blx_error *error);

/* token is borrowed until return, and NULL unless code is BLX_OK. error is never NULL. */
typedef void (*blx_token_cb)(int code, const blx_error *error, const char *token, void *data);

/* The asynchronous form of blx_token_create(). It copies its arguments. Returns 0, or a negative
 * code; cb then never fires. ret_op may be NULL. */
BLX_API int blx_token_create_async(blx_client *client, const blx_token_opts *opts, blx_token_cb cb,
	void *data, blx_op **ret_op, blx_error *error);

/* Options of blx_client_enroll(). */
typedef struct blx_enroll_opts {
	size_t size;
	const char *token;       /* of blx_token_create(), for a client */
	const char *credentials; /* the file to make */
	uint32_t timeout_ms;     /* default BLX_TIMEOUT_DEFAULT_MS */
} blx_enroll_opts;

#define BLX_ENROLL_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_enroll_opts), NULL, NULL, 0                                             \
	}
BLX_API void blx_enroll_opts_init(blx_enroll_opts *opts);

/*
 * Uses a token to make this host's program a client of the cluster, and writes its credentials: a
 * private file with its key and the members that it knows. Pass the file to blx_client_open().
 * Anyone who can read the file can act as this client.
 *
 * After a failure or a crash, call again with the same arguments: the cluster recognizes the key.
 * To lock the client out, delete "/:clients/<name>".
 *
 * BLX_EPERM: the token is not valid, or was used. BLX_EEXIST: the file belongs to another client.
 * BLX_EINVAL: the token is for a member, or incomplete. BLX_ECONNECT, BLX_ETIMEOUT.
 */
BLX_API int blx_client_enroll(const blx_enroll_opts *opts, blx_error *error);

/* Transfers leadership to the named voter, or to the best one if name is NULL. If
 * /:config/leader.prefer puts another zone first, leadership returns there after
 * leader.stable_after. */
BLX_API int blx_leader_transfer(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Saves a backup: makes the member write a snapshot, an SQLite file, and copies the file to path.
 * The file appears there complete or not at all. A majority confirms that it has each write that
 * was acknowledged before the call. With shards it is a consistent cut of all groups, without half
 * transactions. timeout_ms 0: 60 s.
 *
 * BLX_EEXIST: path exists. BLX_ENOQUORUM: no majority; with shards the message names the group.
 * BLX_EREMOVED: the member was removed. BLX_EBUSY: the cluster is a follower that has no copy of
 * its source yet, or too many saves are running. */
BLX_API int blx_snapshot_save(
	blx_client *client, const char *path, uint32_t timeout_ms, blx_error *error);

/* Like blx_snapshot_save(), but needs no quorum: saves the member's replicas as they are, however
 * old. The file records that it is stale; see "consistency" of blx_snapshot_inspect().
 * BLX_ENOQUORUM: the cluster has shards, and this member does not have all of them. */
BLX_API int blx_snapshot_save_stale(
	blx_client *client, const char *path, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
