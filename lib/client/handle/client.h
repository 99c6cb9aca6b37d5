/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internals of blx_client: one handle for two ways to reach a member. remote.c reaches one
 * behind a socket, embed/local.c one in this process. The code in api/ does not depend on which
 * one it uses, and a program that has no member does not need the code of one.
 */
#ifndef BLX_CLIENT_CLIENT_H
#define BLX_CLIENT_CLIENT_H

#include "core/os/process.h"
#include "client/handle/session.h"
#include "client/handle/task.h"
#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/freelist.h"
#include "store/kv/path.h"
#include "store/request/protocol.h"
#include "store/request/request.h"

#include <blixard/client.h>
#include <blixard/store.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__client_ops {
	/* Submits the request. Its done callback fires once, on the loop thread. If this
	 * returns an error, done never fires. ANY THREAD. */
	int (*submit)(blx_client *client, struct blx__request *request, blx_error *error);
	/* Withdraws a request that the loop has not taken yet. Returns false if it is too
	 * late. ANY THREAD. */
	bool (*withdraw)(blx_client *client, struct blx__request *request);
	/* Returns whether this is the loop thread, which must not block. ANY THREAD. */
	bool (*on_loop)(blx_client *client);
	/* Returns the cluster's time, for a new session. ANY THREAD. */
	int64_t (*time_ms)(blx_client *client);
	/* Closes the handle. Nothing is pending afterwards. */
	void (*close)(blx_client *client);
};

struct blx__item;
struct blx__list_head;
struct blx__list_spec;
struct blx__pattern;
struct blx__position;
struct blx__query;
struct blx__query_head;
struct blx__txn_line;
struct blx__views_head;
struct blx__views_spec;

struct blx__replica_get {
	const uint8_t *key; /* borrowed */
	size_t key_len;
	bool is_local; /* any replica is current enough */
	bool has_age;  /* the age is needed even if there is a value */
};

/*
 * Reads the replica in this process, without a request and on the calling thread. ANY THREAD,
 * but query() may take long. The heads include the age of the replica.
 */
struct blx__replica_ops {
	/* Returns the time since a leader was last heard. 0 on the leader; UINT64_MAX: never. */
	uint64_t (*age_ms)(blx_client *client);
	/* Returns whether the replica holds all writes acknowledged up to max_age_ms ago. */
	bool (*current_within)(blx_client *client, uint64_t max_age_ms);
	/* Returns whether the replica is known to hold all writes acknowledged until now. */
	bool (*lease_holds)(blx_client *client);
	uint64_t (*revision)(blx_client *client);
	/* Returns whether there are other groups, of which the functions above know nothing. */
	bool (*has_shards)(blx_client *client);
	/* Returns the position for a watch that starts now. BLX__EMOVED: that needs requests. */
	int (*position)(blx_client *client, const struct blx__pattern *pattern, bool is_audit,
		struct blx__position *ret_position);
	/* Like blx__machine_get(). BLX__EMOVED: the read needs a request. */
	int (*get)(blx_client *client, const struct blx__replica_get *get,
		struct blx__item **ret_item, blx_read_info *ret_info);
	/* Appends all entries to buf. BLX_ENOMEM; BLX__EMOVED. */
	int (*list)(blx_client *client, const struct blx__list_spec *spec,
		struct blx__list_head *ret_head, struct blx__buf *buf);
	/* Like blx__views_read(). Also BLX__EMOVED. */
	int (*view)(blx_client *client, const struct blx__views_spec *spec,
		struct blx__views_head *ret_head, struct blx__buf *buf);
	/* Like blx__query_run(). BLX_ECANCELED: not finished at until_ns of the monotonic
	 * clock, or the call was canceled. */
	int (*query)(blx_client *client, const struct blx__query *query, uint64_t until_ns,
		struct blx__query_head *ret_head, struct blx__buf *buf, blx_error *error);
};

struct blx_client {
	const struct blx__client_ops *ops;
	const struct blx__replica_ops *replica; /* NULL: the member is in another process */
	struct blx__desk *desk;                 /* borrowed; its loop thread calls all callbacks */
	struct blx__tasks tasks;                /* of blx_async(); has a lock of its own */
	struct blx__sessions sessions;          /* have locks of their own */
	struct blx__freelist freelist;          /* for asynchronous calls */
	struct blx__alarms *_Atomic alarms;     /* owned; handle/alarm.h. NULL: not needed so far */
	/* value of blx__forks() at creation; if it has changed, the handle is unusable */
	unsigned forks;
	bool is_in_host_loop;     /* BLX_CLIENT_HOST_LOOP; never for the handle of a member */
	struct blx__key root;     /* see handle/root.h; its length is 0 without one */
	_Atomic bool closing;     /* callers must not retry requests that end now */
	_Atomic uint64_t written; /* highest revision written through this handle */
	_Atomic unsigned moves;   /* to another cluster: handle/both.h */
	/* The member reports how far each watch has got, so no watch starts from its old position
	 * after a lost connection. */
	_Atomic bool keeps_seen;
};

/* writes_max is that of blx_client_opts. BLX_EINVAL: it is too large. BLX_ENOMEM. */
int blx__client_init(blx_client *client, const struct blx__client_ops *ops, struct blx__desk *desk,
	uint32_t writes_max, blx_error *error);
void blx__client_finish(blx_client *client);

/* A copy of a response, for blocking calls. */
struct blx__answer {
	int code;
	int outcome;
	uint64_t revision;
	uint8_t *body; /* owned */
	size_t body_len;
	char message[BLX_ERROR_MESSAGE_SIZE];
};
void blx__answer_finish(struct blx__answer *answer);

/* A request. */
struct blx__ask {
	uint8_t op;
	uint8_t group;       /* only for watches */
	uint32_t timeout_ms; /* 0: the default */
	uint32_t after_ms;   /* asynchronous calls: send the request this much later */
	const void *body;    /* borrowed until return; asynchronous calls copy it */
	size_t body_len;
	/* Instead of body: a buffer with the encoded request. The call frees it, also after an
	 * error. If it ran out of memory, nothing is sent, and the error is BLX_ENOMEM, "what
	 * object: out of memory". what and object may be NULL. */
	struct blx__buf *encoded;
	const char *what;
	const char *object;
	/* For asynchronous calls: where to put the handle, before cb can be called; unchanged
	 * after an error. NULL: the caller wants none. */
	blx_op **ret_op;
	/* For asynchronous calls that take several requests: gets each answer. If it returns
	 * true, *ret_body is the next request of the same call. Otherwise cb gets the answer.
	 * NULL: one request. */
	bool (*next)(const struct blx__response *response, void *data, struct blx__buf *ret_body);
	/* For watches: takes the answers after which the watch goes on, as many bytes of them as
	 * part_bytes. cb gets the last answer, or BLX_ECANCELED after part has returned false.
	 * NULL: there is only the last answer. */
	bool (*part)(const struct blx__response *response, void *data);
	uint32_t part_bytes;
	/* For writes: BLX_WRITE_TRACE, and blx_write_opts.ret_request. */
	bool is_traced;
	char *ret_request;
	/* For writes, instead of body: the only operation of the transaction. Borrowed until
	 * return. */
	const struct blx__txn_line *only_op;
	/* For asynchronous calls: the call has this many bytes for the caller, until cb returns.
	 * fill gets them and data before the call begins, and cb gets them in the place of data. */
	size_t state_size;
	void (*fill)(void *state, const void *data);
};

/* Sends the request and waits. Returns the code of the answer: 0 or negative. *ret_answer is
 * filled in both cases. */
int blx__client_call(blx_client *client, const struct blx__ask *ask, struct blx__answer *ret_answer,
	blx_error *error);

/* Like blx__client_call(), for a string as the answer. what begins the message of BLX_ENOMEM. */
int blx__client_call_text(blx_client *client, const struct blx__ask *ask, const char *what,
	char **ret_text, blx_error *error);

/* Sends the request. Calls cb once, later. If this returns an error, cb is never called. */
typedef void (*blx__client_cb)(const struct blx__response *response, void *data);
int blx__client_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb, void *data,
	blx_error *error);

/*
 * Writes; body is a transaction of kv/txn.h. The write becomes a command of this client's
 * session, so it is applied only once however often it is sent.
 */
int blx__client_write(blx_client *client, const struct blx__ask *ask,
	struct blx__answer *ret_answer, blx_error *error);
int blx__client_write_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb,
	void *data, blx_error *error);

bool blx__client_forked(const blx_client *client);

/* Checks whether this thread may block on the client. Returns 0, BLX_EINVAL on the loop
 * thread, or BLX_EFORK. */
int blx__client_may_wait(blx_client *client, blx_error *error);

#endif
