/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connections to the other members. Each pair of members shares one connection for all its
 * traffic.
 *
 * The member with the larger id dials at once; ids grow, so it is the newer one. The other
 * member dials too if no connection arrives for a while, because a member that has just
 * joined does not know the others yet. After a restart it waits only for a moment. If both have
 * dialed, the connection of the larger id is kept.
 *
 * A lost connection is made again at once. If the other process has ended, its host refuses the
 * connection, and this member knows that in milliseconds.
 *
 * On an encrypted connection, a member is the one whose key it shows (net/keyring.h). The hello
 * must say the same. Loop thread only.
 */
#ifndef BLX_NET_PEERS_H
#define BLX_NET_PEERS_H

#include "cluster/net/calls.h"
#include "cluster/net/identity.h"
#include "cluster/net/known.h"
#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"
#include "store/request/protocol.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__peers;

struct blx__peers_cbs {
	/* A member sent a frame. The payload is borrowed until return. */
	void (*on_frame)(uint64_t id, const struct blx__frame *frame, void *data);
	/* The connection to a member was made or lost. */
	void (*on_link)(uint64_t id, bool connected, void *data);
	/* The member's process has ended since it was last connected: nobody listens at its
	 * address, or another run of the member answers. Called again at each failed dial. */
	void (*on_gone)(uint64_t id, void *data);
	/* A process with a copy of a connected member's data directory was refused. May be NULL. */
	void (*on_copy)(void *data);
	/* Returns the cluster's time, for the handshake. */
	int64_t (*time_ms)(void *data);
	/* Returns whether this member knows no leader. It then admits an unknown member whose
	 * id is greater than all ids it knows, because that may be the leader. NULL: never. */
	bool (*is_lost)(void *data);
	/* Returns whether this member has known no leader since its start. NULL: it has. */
	bool (*is_starting)(void *data);
	/* Returns the cluster version (group/version.h). Members that do not support it are
	 * refused. NULL: none are refused. */
	uint32_t (*version)(void *data);
	/* Returns the address at which to dial the member. NULL: that of the configuration. */
	const char *(*address)(const struct blx__member *member, void *data);
};

struct blx__peers_opts {
	struct blx__env *env;
	const struct blx__identity *identity; /* borrowed */
	struct blx__known *known; /* borrowed; NULL in tests: remember only during this run */
	uint64_t incarnation;
	bool lacks_scheduler;
	/* refuse to connect without encryption, except to loopback addresses */
	bool loopback_only;
	/* of the cluster, for connections that are not encrypted (rpc/proof.h); borrowed; NULL:
	 * none */
	const uint8_t *secret;
	const struct blx__peers_cbs *cbs; /* borrowed */
	void *data;
};

int blx__peers_create(const struct blx__peers_opts *opts, struct blx__peers **ret_peers);

/* Closes all connections. Calls under way end with BLX_ECANCELED. Calls cb when everything is
 * closed. */
void blx__peers_close(struct blx__peers *peers, void (*cb)(void *data), void *data);
void blx__peers_destroy(struct blx__peers *peers);

/* Shortens the pauses between dials, which are at most a second by default, down to a quarter. */
void blx__peers_set_redial(struct blx__peers *peers, uint32_t max_ms);

/* Applies the latest configuration: dials new members, and drops those that were removed. If it
 * is not committed, it may be undone, so the members of the committed one also stay. */
void blx__peers_configure(struct blx__peers *peers, const struct blx__members *latest,
	const struct blx__members *committed);

/* Returns whether the other end may be a member, by its key or by a name that a CA has signed. In
 * the second case, the hello shows whether it still is a member. */
bool blx__peers_trust(const struct blx__peers *peers, const struct blx__far_end *far_end);

/* Reads the initial keys: those of the time when this member joined or was rebuilt
 * (net/keyring_file.h). They are trusted beside those of the configuration until they are
 * forgotten. Blocks. */
int blx__peers_read_keys(struct blx__peers *peers, const char *dir, blx_error *error);
bool blx__peers_has_initial_keys(const struct blx__peers *peers);
void blx__peers_forget_initial_keys(struct blx__peers *peers);

/* Appends the members' keys for a joining member. Appends nothing if none has a key. */
void blx__peers_put_keys(const struct blx__peers *peers, struct blx__buf *buf);

/* While the key of this member changes: returns a member that is not connected, or has not said
 * that it accepts this key. 0: none. */
uint64_t blx__peers_unaware(const struct blx__peers *peers, const struct blx__pin *own);

/* Returns a member whose connection was made with another key than this. 0: none. */
uint64_t blx__peers_shown_other(const struct blx__peers *peers, const struct blx__pin *own);

/* Closes the connection to the member and connects again. */
void blx__peers_renew(struct blx__peers *peers, uint64_t id);

/* Makes the hello that this member sends to other members and to clients. */
void blx__peers_own_hello(const struct blx__peers *peers, struct blx__hello *ret_hello);

/* Checks whether to admit the sender of a hello. Returns 0, or a negative code with the
 * reason in refusal. */
int blx__peers_admit(struct blx__peers *peers, const struct blx__hello *hello,
	const struct blx__far_end *far_end, blx_error *refusal);

/* Refuses a member or joiner that does not read the formats of the cluster: BLX_EVERSION. */
int blx__peers_check_format(
	const struct blx__peers *peers, const struct blx__hello *hello, blx_error *refusal);

/* Takes over a connection whose hello was admitted. */
void blx__peers_adopt(
	struct blx__peers *peers, struct blx__conn *conn, const struct blx__hello *hello);

bool blx__peers_connected(const struct blx__peers *peers, uint64_t id);

/* Finds the key that a member has shown last, if a CA has certified it for that member. */
bool blx__peers_certified_key(
	const struct blx__peers *peers, uint64_t id, struct blx__pin *ret_pin);

/* Returns the newest format version that the connected member reads and writes; 0: it is not
 * connected. */
uint32_t blx__peers_format(const struct blx__peers *peers, uint64_t id);

/* Returns whether the member, which may be this one, is known to have no scheduler. */
bool blx__peers_lacks_scheduler(const struct blx__peers *peers, uint64_t id);

/* Returns whether the member is connected, and had known no leader since its start when it
 * connected. */
bool blx__peers_is_starting(const struct blx__peers *peers, uint64_t id);

/* Returns when the member's last frame arrived. 0: never. */
uint64_t blx__peers_heard_ns(const struct blx__peers *peers, uint64_t id);

/* Returns how many bytes wait to be sent to the member. */
size_t blx__peers_queued(const struct blx__peers *peers, uint64_t id);

/* Returns why the last attempt to connect has failed; empty: none has. Borrowed. */
const char *blx__peers_dial_error(const struct blx__peers *peers, uint64_t id);

/* Returns whether the member's host has said that nobody listens there, since the last connection.
 */
bool blx__peers_has_stopped(const struct blx__peers *peers, uint64_t id);

/* Returns whether a process that is not the member has answered the last dial of its address. */
bool blx__peers_is_displaced(const struct blx__peers *peers, uint64_t id);

/* Returns whether the member refused this one as a non-member and has not been connected
 * since. */
bool blx__peers_refused_by(const struct blx__peers *peers, uint64_t id);
/* Notes such a refusal that arrived in an answer. */
void blx__peers_note_refusal(struct blx__peers *peers, uint64_t id);

/* Returns whether the member was removed and its connection is about to close. */
bool blx__peers_is_leaving(const struct blx__peers *peers, uint64_t id);

/* While idle, dials unconnected members only once a minute. */
void blx__peers_idle(struct blx__peers *peers, bool idle);

/* Sends a copy of the payload. BLX_ECONNECT: not connected. BLX_EBUSY: the queue is full. */
int blx__peers_send(
	struct blx__peers *peers, uint64_t id, uint16_t kind, const void *payload, size_t len);

/* Like blx__peers_send(). The frame's id is the number of the group that it concerns. */
int blx__peers_send_frame(struct blx__peers *peers, uint64_t id, const struct blx__frame *frame);

/* Logs that the member refused a frame because it does not have that group. */
void blx__peers_note_no_group(struct blx__peers *peers, uint64_t id, uint64_t group);

/* Answers a call of the member. Errors as for blx__peers_send(). */
int blx__peers_reply(struct blx__peers *peers, uint64_t id, uint64_t call_id,
	const struct blx__response *response);

/* Calls a member. If this fails, cb does not fire. */
int blx__peers_call(struct blx__peers *peers, uint64_t id, const struct blx__call_head *head,
	const void *body, size_t len, blx__peer_call_cb cb, void *data);

/* Closes the connection to a member after an invalid raft message. why completes "its message
 * ...". The member is dialed again, as after any loss. */
void blx__peers_break(struct blx__peers *peers, uint64_t id, const char *why);

#endif
