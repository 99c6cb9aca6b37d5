/* SPDX-License-Identifier: Apache-2.0 */
/* The members and their connections, shared by peers.c, peer.c and the files peers_*.c. */
#ifndef BLX_NET_PEERS_IMPL_H
#define BLX_NET_PEERS_IMPL_H

#include "cluster/net/calls.h"
#include "cluster/net/echoes.h"
#include "cluster/net/keyring.h"
#include "cluster/net/peers.h"
#include "cluster/net/quality.h"
#include "cluster/net/refusals.h"
#include "cluster/net/trips.h"
#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/base/table.h"
#include "core/os/env.h"
#include "core/rpc/conn.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Delays between dials: short after a loss, then longer and longer. */
#define BLX__REDIAL_MIN_MS  50
#define BLX__REDIAL_MAX_MS  1000
#define BLX__REDIAL_IDLE_MS 60000 /* delay if this member was removed */

/* Another run of a member that has come while the connected run answered. */
struct peer_twin {
	uint64_t incarnation; /* 0: none */
	uint64_t since_ns;    /* its first refusal */
	bool is_copy;         /* both have run side by side for long enough to be sure */
};

#define PEER_TWINS_MAX 4

struct peer {
	struct blx__list link;
	struct blx__table_link by_id;
	struct blx__peers *peers;
	uint64_t id;
	uint64_t instance;    /* of its data directory when first known; 0: unknown */
	uint64_t incarnation; /* identifies the member's run that conn leads to */
	uint32_t format;      /* newest format version of that run */
	bool is_starting;     /* said its last hello */
	bool lacks_scheduler; /* by its last hello */
	bool encrypts;        /* it can encrypt, by its hello or because a plain attempt failed */
	char name[BLX__NAME_LEN_MAX + 1];
	char address[BLX__ADDRESS_LEN_MAX + 1]; /* empty: unknown */
	bool is_member;                         /* in the configuration; otherwise only admitted */
	bool is_voter;                          /* by the latest configuration that has it */
	/* removed from the configuration; destroyed when the timer fires */
	bool leaving;
	bool is_certified;             /* by a CA, on its latest connection, */
	struct blx__pin certified_key; /* for this key */
	bool has_stopped;              /* a dial has found nobody since the last connection */
	bool refuses;                  /* it refuses this member as a non-member */
	/* its instance is not durable here yet, so its frames are not read */
	bool unproven;
	bool is_forked;         /* a voter has recorded another instance, so none is admitted */
	struct blx__conn *conn; /* open; NULL: not connected */
	uint64_t asked_ns;      /* when conn was pinged, because another run connected; 0: never */
	struct blx__conn *dial; /* our connection attempt under way */
	struct peer_twin twins[PEER_TWINS_MAX]; /* the latest first */
	bool dials_plain;                       /* that attempt is not encrypted */
	bool lacks_key;                         /* it does not know the key of this member yet */
	struct blx__timer timer;
	uint32_t backoff_ms;
	int dial_code; /* code of the last failed dial, so that each kind is logged once */
	char dial_error[BLX_ERROR_MESSAGE_SIZE]; /* its message, until a connection succeeds */
	uint64_t made_ns;                        /* when conn was made */
	uint64_t heard_ns;
	struct blx__list calls; /* calls over conn, managed by peers->calls */
	struct blx__pins told;  /* this member's keys that the peer says it accepts */
	struct blx__echo echo;
	struct blx__trip trip; /* of conn */
	struct blx__quality quality;
};

struct blx__peers {
	struct blx__peers_opts opts;
	struct blx__list list;   /* struct peer */
	struct blx__table by_id; /* the same; the hash is the id */
	struct blx__keyring keyring;
	struct blx__calls calls;
	unsigned conns; /* connections that are not closed yet */
	struct blx__buf scratch;
	struct blx__refusals broken; /* limits the log lines about broken connections */
	/* a configuration has been applied, so the members are known */
	bool configured;
	/* largest id in all configurations so far; a member with a greater id is newer */
	uint64_t id_max;
	bool has_initial_keys;  /* see blx__peers_read_keys() */
	uint32_t redial_max_ms; /* the longest pause between two dials */
	bool idle;              /* this member was removed */
	bool closing;
	void (*closed_cb)(void *data);
	void *closed_data;
	struct blx__post closed_post;
};

static inline struct peer *peer_of(struct blx__list *link)
{
	return blx__container_of(link, struct peer, link);
}

/* Returns whether what it says of other members counts. Only a voter's word does, once the members
 * are known. */
static inline bool blx__peer_is_believed(const struct peer *peer)
{
	return !peer->peers->configured || (peer->is_member && peer->is_voter);
}

/* NULL: none has this id. */
static inline struct peer *blx__peer_find(const struct blx__peers *peers, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&peers->by_id, id);

	return link != NULL ? blx__container_of(link, struct peer, by_id) : NULL;
}

/* Ends the closing of the peers when no connection is left. */
static inline void blx__peers_check_closed(struct blx__peers *peers)
{
	if (peers->closing && peers->conns == 0) {
		blx__env_post(peers->opts.env, &peers->closed_post);
	}
}

/* ---- peer.c ---- */

/* NULL: out of memory. */
struct peer *blx__peer_create(struct blx__peers *peers, uint64_t id);
/* Also closes its connection. */
void blx__peer_destroy(struct peer *peer);
/* The member was removed. Destroys it a moment later. */
void blx__peer_farewell(struct peer *peer);

/* Dials a member that is new in the configuration, or waits first for it to dial. */
void blx__peer_dial_first(struct peer *peer);
/* Takes over an open connection. It replaces any other. */
void blx__peer_adopt(struct peer *peer, struct blx__conn *conn, const struct blx__hello *hello);

/* Closes a connection that does not belong to a member any more, and sets *conn to NULL. *conn may
 * be NULL. */
void blx__peers_drop(struct blx__peers *peers, struct blx__conn **conn);

/* ---- peers_admit.c ---- */

/* Checks that this is the member known by this id. A member whose directory was wiped has
 * forgotten its votes and entries. Accepting it under the old id would break raft. */
int blx__peer_check_identity(struct peer *peer, const struct blx__hello *hello, blx_error *error);

/* ---- peers_known.c ---- */

/* For a new connection: exchanges the records, and reads no frames of the member until its data
 * directory's instance is durable here. */
void blx__peer_prove(struct peer *peer);

/* Handles BLX__KIND_KNOWN. The payload is borrowed. */
void blx__peer_hear_known(struct peer *peer, const void *payload, size_t len);

/* Returns the instance that the member must have, even if no configuration here has that member.
 * 0: any. */
uint64_t blx__peers_instance(const struct blx__peers *peers, uint64_t id);

/* ---- peers_keys.c ---- */

/* Sends the keys of all members to this member. */
void blx__peer_tell_keys(struct peer *peer);

/* Handles the keys that the member has sent. The payload is borrowed. */
void blx__peer_hear_keys(struct peer *peer, const void *payload, size_t len);

/* Returns whether the member with that id must prove its identity by its key. That is so if it has
 * a key and the cluster has no secret, because a plain connection then proves nothing. A member
 * without a key cannot check the keys of others. */
bool blx__peer_needs_key(const struct blx__peers *peers, uint64_t id);

/* Returns whether the other end has proved that it is the member with that id and name. */
bool blx__peer_is_proved(const struct blx__peers *peers, uint64_t id, const char *name,
	const struct blx__far_end *far_end);

/* Closes the connection if the member may no longer use the key by which it was made. */
void blx__peer_check_key(struct peer *peer);
/* Notes the key of a new connection, for blx__peers_certified_key(). */
void blx__peer_note_key(struct peer *peer);

#endif
