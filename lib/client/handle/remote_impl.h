/* SPDX-License-Identifier: Apache-2.0 */
/* A remote handle, shared by the files remote*.c and near.c. */
#ifndef BLX_CLIENT_REMOTE_IMPL_H
#define BLX_CLIENT_REMOTE_IMPL_H

#include "client/handle/addresses.h"
#include "client/handle/client.h"
#include "client/handle/near.h"
#include "client/handle/opening.h"
#include "client/handle/remote.h"
#include "client/handle/remote_probe.h"
#include "client/handle/remote_search.h"
#include "client/handle/role_check.h"
#include "client/handle/secure.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* The first pause after all addresses have failed. */
#define BLX__REMOTE_REDIAL_MIN_MS 20

struct remote {
	blx_client client;
	struct blx__env *env;
	/* Requests wait in its list "waiting" for a connection, then in "forwarded" for an
	 * answer. */
	struct blx__desk desk;
	struct blx__remote_loop *loop; /* borrowed; NULL: env and thread are its own */
	pthread_t thread;              /* only if neither that nor the host runs the loop */
	_Atomic uintptr_t host_thread; /* the thread of the host's loop */
	struct blx__post dial_post;    /* of the first dial */
	char *address;                 /* owned; as the caller gave it, or the credentials */
	struct blx__addresses addresses;
	bool only_given;           /* the addresses are those of the caller */
	struct blx__secure secure; /* zeroed: the members are of this host */
	struct blx__near *near;    /* owned; NULL: all members are equally near */
	struct blx__remote_probe probe;
	struct blx__remote_search search;
	unsigned failed; /* addresses that failed since the last connection, or the last pause */
	struct blx__conn *conn; /* NULL: not connected and not dialing */
	bool open;
	bool was_open; /* ever */
	bool closing;
	bool has_cluster;       /* has been connected before */
	bool is_foreign;        /* another cluster has answered at the address since */
	uint8_t cluster_id[16]; /* of the first connection */
	bool may_be_crowded;    /* one of the failed addresses may only have had no place or no time
				   for a handshake */
	uint64_t patient_ns;    /* until then, such a failure does not end the opening */
	uint32_t backoff_ms;
	struct blx__timer redial;
	uint64_t bound_ns; /* when a request last ended whose next step needs this connection */
	uint64_t left_ns;  /* when it last left a member that did not serve it; 0: never */
	unsigned hops;     /* such moves, since the last pause between two */
	bool was_session_refused;  /* of the last write */
	uint64_t call_id;          /* of the last call */
	struct blx__table calls;   /* requests in "forwarded", by the id of their call */
	struct blx__holder holder; /* of the same */
	uint64_t seen_call;        /* of the last BLX__KIND_SEEN: the calls that it is about, */
	uint64_t seen;             /* and the revision. 0: none */
	struct blx__buf scratch;
	blx_error why; /* why the last connections failed */
	struct blx__post close_post;
	struct blx__remote_mover mover; /* zeroed: the handle stays with its cluster */
	struct blx__post move_post;
	_Atomic(const char *) move_to; /* the credentials for the next connection; NULL: the same */
	struct blx__role_check role_check;

	struct blx__opening opening; /* has a lock of its own */

	/* The cluster's time minus the local monotonic time, at the last hello. Before the
	 * first, the local wall clock stands in for the cluster's time. */
	_Atomic int64_t time_offset_ms;
};

/* Returns the address of the connection, or of the next one. */
static inline const char *blx__remote_address(const struct remote *remote)
{
	return blx__addresses_current(&remote->addresses);
}

/* Callback of the timer redial: connects to the current address, or sends the waiting requests if
 * there is a connection. */
void blx__remote_dial(struct blx__timer *timer);
/* Starts a connection to the address, as this client. Errors of blx__conn_connect(). */
int blx__remote_connect(struct remote *remote, const char *address, const struct blx__conn_cbs *cbs,
	struct blx__conn **ret_conn, blx_error *error);
/* Closes the connection, which must exist. Requests wait for the next one. */
void blx__remote_drop(struct remote *remote);
/* The same, for a member that does not serve the handle. */
void blx__remote_leave(struct remote *remote);
/* Returns whether the request can be sent again safely. */
bool blx__remote_may_repeat(const struct blx__request *request);
/* Answers a watch whose member is lost or stops as the member would have: nothing more has matched
 * up to the revision that it has seen. Returns false if the request must be sent again. */
bool blx__remote_answer_seen(struct remote *remote, struct blx__request *request);
/* Takes the last answer to a request that was sent. Ends the request, or sends it again. */
void blx__remote_on_reply(
	struct remote *remote, struct blx__request *request, const struct blx__response *response);
/* Returns whether all requests can continue at another member. */
bool blx__remote_may_move(const struct remote *remote);
/* Sends a forwarded request over any connection of the handle. Errors of blx__conn_send2(). */
int blx__remote_send_call(
	struct remote *remote, struct blx__conn *conn, const struct blx__request *request);
/* Sends the waiting requests, if there is a connection. */
void blx__remote_send_waiting(struct remote *remote);
/* Forgets the call of a request that has ended. */
void blx__remote_forget(const struct blx__holder *holder, struct blx__request *request);
/* Fails all requests. */
void blx__remote_fail_all(struct remote *remote, int code, const char *why);
/* Ends the loop if the handle is being closed and nothing is left to wait for. */
void blx__remote_stop_if_done(struct remote *remote);

#endif
