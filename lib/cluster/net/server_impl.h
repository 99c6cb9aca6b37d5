/* SPDX-License-Identifier: Apache-2.0 */
/* Incoming connections and their calls, shared by server.c and the files server_*.c. */
#ifndef BLX_NET_SERVER_IMPL_H
#define BLX_NET_SERVER_IMPL_H

#include "cluster/net/meet.h"
#include "cluster/net/refusals.h"
#include "cluster/net/server.h"
#include "core/base/freelist.h"
#include "core/base/list.h"
#include "core/base/table.h"
#include "store/request/account.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An incoming connection. Its calls end with it. */
struct guest {
	struct blx__list link;
	struct blx__server *server;
	struct blx__conn *conn;          /* NULL: closed, or taken over by the peers */
	bool is_local;                   /* connected at the unix socket */
	uint64_t host;                   /* number of a remote guest's host; 0: unknown */
	struct blx__far_end far_end;     /* the other end; its key is known after the hello */
	struct blx__client_known client; /* if it is a client of another host */
	struct blx__subject subject;     /* the same, for its requests */
	struct blx__account *account;    /* counts this connection; NULL: no limits */
	bool is_too_many;                /* beyond the limit; admitted only to get the reason */
	bool is_refused;                 /* the refusal was sent and logged */
	bool gives_way;                  /* being closed, to make room or because it was removed */
	bool has_asked;                  /* it has made a call before */
	bool is_fed;                     /* it has asked for the changes as a follower cluster */
	bool has_large_calls;            /* it is not read until some are answered */
	struct blx__list waiting;        /* link, while it waits for its turn to be read */
	size_t input_bytes;              /* in its connection's buffer, as its account has them */
	uint8_t role;                    /* 0: no hello yet, or refused */
	struct blx__list calls;          /* struct call: under way */
	unsigned calls_count;
	unsigned watches_count;     /* how many of these are watches, */
	uint64_t last_call;         /* id of the latest call */
	uint64_t seen_told;         /* by BLX__KIND_SEEN */
	struct blx__table going_on; /* those that go on after an answer, by a hash of their id */
	size_t calls_bytes;
	struct blx__backlog backlog; /* the same, for its requests */
	struct blx__timer life;      /* limits a joiner's time */
	struct blx__meet meet;       /* with a joiner that is a member of a related cluster */
};

struct call {
	struct blx__list link;           /* in the guest's list, or in peer_calls */
	struct blx__table_link going_on; /* in the guest's table, if more answers may follow */
	struct blx__request request;
	struct blx__server *server;
	struct guest *guest; /* NULL: from a member */
	uint64_t from;       /* the member's id */
	uint64_t id;
	size_t size; /* with the body */
	uint8_t body[];
};

struct blx__server {
	struct blx__server_opts opts;
	struct blx__listener *tcp;
	struct blx__listener *local;
	struct blx__freelist freelist; /* for calls */
	struct blx__list guests;
	unsigned guests_count;
	unsigned locals_count;       /* number of guests that have a place at the unix socket */
	unsigned told_count;         /* guests beyond the limit there that get the reason */
	struct blx__list peer_calls; /* struct call */
	unsigned peer_calls_count;
	size_t peer_calls_bytes;
	struct blx__accounts accounts; /* of the subjects */
	uint64_t seen_told_ns;         /* time of the last BLX__KIND_SEEN */
	uint64_t seen_turnover;        /* of the history at that time */
	struct blx__list waiting;      /* guests, for their turn to be read */
	uint64_t turn;                 /* grows after each turn of the loop with much input */
	struct blx__timer turn_timer;
	bool is_turn_ending;             /* the timer runs; it does while guests wait */
	struct blx__share joiners_share; /* of all joiners together */
	uint64_t limited;                /* counter: blx__server_limited() */
	struct blx__refusals refusals;
	struct blx__buf scratch;
	bool closing;
	void (*closed_cb)(void *data);
	void *closed_data;
	struct blx__post closed_post;
};

/* ---- server_admit.c ---- */

/* Decides whether to admit a guest with this hello. Returns 0 or the code in refusal. */
int blx__guest_admit(struct guest *guest, const struct blx__hello *hello, blx_error *refusal);
/* Returns the subject for the requests of a connection with this role. */
struct blx__subject blx__guest_subject(const struct guest *guest, uint8_t role);
/* Returns whether the guest was admitted only because access rules bind it, and they are no longer
 * enabled. Without them it could do everything. */
bool blx__guest_has_lost_rules(const struct guest *guest);

/* The hello for strangers, which contains little more than the protocol version. Members
 * recognize each other by the cluster's id, the instance and the incarnation, so those stay
 * secret. */
void blx__server_plain_hello(const struct blx__server_opts *opts, struct blx__hello *ret_hello);

/* ---- server_places.c ---- */

/* Counts a guest at the unix socket for its user, which must be its subject. If the limit is
 * reached, sets is_too_many, so that the guest gets the reason. Returns false if there are too many
 * such guests as well. */
bool blx__guest_take_place(struct guest *guest);
/* Stops counting a guest. Call for every guest when its connection has ended. */
void blx__guest_give_place(struct guest *guest);

/* Returns the number of TCP connections with this role; 0: without a hello. */
unsigned blx__server_count(const struct blx__server *server, uint8_t role);

/* Closes the oldest idle connection if there are too many with this role: joiners, or 0 for
 * connections without a hello. Returns false if all of them wait for answers. */
bool blx__guest_make_room(struct guest *guest, uint8_t role);

/* ---- server_input.c ---- */

/* Counts what the guest has sent. May pause or close its connection. */
void blx__guest_count_input(struct guest *guest, unsigned frames, size_t bytes);
void blx__server_on_turn(struct blx__timer *timer);
/* Stops or resumes reading, after has_large_calls has changed. */
void blx__guest_update_pause(struct guest *guest);
/* Call when the connection has ended, while the guest still has its account. */
void blx__guest_input_end(struct guest *guest);

/* ---- server_calls.c ---- */

void blx__guest_on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data);
void blx__guest_reply(struct guest *guest, uint64_t id, const struct blx__response *response);
/* Counts the answers that the guest has not read yet. */
void blx__guest_count_unread(struct guest *guest);
/* Cancels the calls of a closed connection. Entries already passed to raft continue, as after
 * a timeout. */
void blx__guest_calls_end(struct guest *guest);
/* Frees the guest if it has neither a connection nor calls. */
void blx__guest_check(struct guest *guest);
/* Ends the closing of the server if neither guests nor calls are left. */
void blx__server_check_closed(struct blx__server *server);

#endif
