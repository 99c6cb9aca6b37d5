/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Accepts connections: members, joiners and clients of other hosts at the TCP address, clients
 * of this host at the unix socket. With a key (os/tls/tls.h), the TCP address asks everybody for a
 * key before anything else. Every connection then says hello and is admitted, or refused with a
 * reason. Its calls become requests. Loop thread only.
 */
#ifndef BLX_NET_SERVER_H
#define BLX_NET_SERVER_H

#include "cluster/net/clients.h"
#include "cluster/net/identity.h"
#include "cluster/net/peers.h"
#include "core/base/error.h"
#include "core/base/metric.h"
#include "core/rpc/conn.h"
#include "store/request/request.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__meet;
struct blx__server;

struct blx__server_cbs {
	/* Returns whether this member has stopped by itself. It then refuses all connections. */
	bool (*has_failed)(void *data);
	/* Identifies a client on another host. BLX_EPERM: the cluster does not know it.
	 * BLX_EUNAVAILABLE: this member has just started, and may not know all clients yet.
	 * BLX_EREMOVED: this member was removed from the cluster, so the client must use another
	 * one. */
	int (*client)(const struct blx__far_end *far_end, struct blx__client_known *ret_client,
		void *data);
	/* Returns whether this member hears its leader, but lacks changes of some seconds ago. */
	bool (*lags)(void *data);
	/* Returns whether access rules are enabled. The unix socket then admits all users. */
	bool (*has_rules)(void *data);
	/* Returns the member by the latest configuration; NULL: none. */
	const struct blx__member *(*member)(uint64_t id, void *data);
	/* Reports an answer to a request of a client, whether it came directly or through another
	 * member. */
	void (*on_asked)(const struct blx__request *request, const struct blx__response *response,
		void *data);
	/* Handles a joiner's frame of BLX__KIND_MEET. meet lasts as long as the connection. NULL:
	 * such frames are ignored. */
	void (*on_meet)(struct blx__conn *conn, struct blx__meet *meet,
		const struct blx__frame *frame, void *data);
};

/* All pointers are borrowed. */
struct blx__server_opts {
	struct blx__env *env;
	const struct blx__identity *identity;
	struct blx__desk *desk; /* receives the calls as requests */
	struct blx__peers *peers;
	const char *listen;      /* HOST:PORT */
	bool accepts_plain;      /* also connections there that are not encrypted */
	const uint8_t *secret;   /* as for the peers */
	const char *socket_path; /* NULL: none */
	const struct blx__server_cbs *cbs;
	void *data;
};

/* Maximum number of connections of clients: from other hosts, and at the unix socket. Further ones
 * are refused with BLX_EBUSY. */
#define BLX__SERVER_CLIENTS_MAX 1024
#define BLX__SERVER_LOCALS_MAX  4096

/* With this many connections, the unix socket accepts only administrators. Root can thus always
 * connect. */
#define BLX__SERVER_USERS_MAX 768

/* Maximum number of calls under way on a connection: the writes of a handle, and some others.
 * Further ones are answered with BLX_EBUSY. Watches do not count, because the member limits them
 * itself. */
#define BLX__SERVER_CALLS_MAX (BLX_WRITES_MAX + 1024)

/* Frames that one turn of the loop reads of a user or client, and of all joiners together. Beyond
 * them, each of its connections waits for a later turn after one more frame. */
#define BLX__SERVER_TURN_FRAMES 512

int blx__server_create(const struct blx__server_opts *opts, struct blx__server **ret_server);

/* Listens at the address and the socket. BLX_EINUSE: error names the one in use. */
int blx__server_listen(struct blx__server *server, blx_error *error);

/* Returns the TCP address that it listens at; empty: its name does not resolve yet. */
const char *blx__server_address(const struct blx__server *server);

/* Refuses new connections and closes the existing ones. Calls cb when none is left. */
void blx__server_close(struct blx__server *server, void (*cb)(void *data), void *data);
/* Closes the remaining connections without waiting for clients to read their answers. Call
 * only after blx__server_close(). */
void blx__server_cut(struct blx__server *server);

void blx__server_destroy(struct blx__server *server);

/* Disconnects clients that have lost their admission: the client's record was removed, or the
 * client was admitted only because of access rules, which are now disabled. */
void blx__server_check_clients(struct blx__server *server);

/* Interval at which clients learn up to which revision their waiting watches have seen
 * everything. */
#define BLX__SERVER_SEEN_MS 5000

/* Reports to clients, at that interval, that their waiting watches have seen the revision. Without
 * this, a watch that has waited for a long time would have to read all changes again after a lost
 * connection, and some might be discarded by then. Reports at once if the turnover of the history
 * differs from that of the last report. */
void blx__server_tell_seen(struct blx__server *server, uint64_t revision, uint64_t turnover);

/* Returns how many calls of clients were refused for a limit, before they became requests. */
uint64_t blx__server_limited(const struct blx__server *server);
void blx__server_metrics(const struct blx__server *server, struct blx__metrics *out);

/* Ends the calls of a member whose connection is lost. */
void blx__server_on_peer_gone(struct blx__server *server, uint64_t id);

/* Handles a call that a member sent on its connection. */
void blx__server_on_peer_call(
	struct blx__server *server, uint64_t from, const struct blx__frame *frame);

#endif
