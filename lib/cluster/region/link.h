/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member's connection to another cluster, as a client of that. It tries the addresses in turn.
 * An open connection takes several calls at a time, whose answers must come in order. Loop thread
 * only.
 *
 * The addresses are a list of unix:PATH or tls://HOST:PORT, or cluster:ID for all voters of a
 * paired cluster. By TLS, the member shows its own key, and accepts only those of paired clusters.
 */
#ifndef BLX_REGION_LINK_H
#define BLX_REGION_LINK_H

#include "core/rpc/conn.h"
#include "store/machine/region/region.h"
#include "store/request/protocol.h"

/* The most calls in flight. */
#define BLX__LINK_CALLS_MAX 4

struct blx__group;
struct blx__link;

/* Gets the answer, or the reason why there is none. Never called inside blx__link_call(). */
typedef void (*blx__link_cb)(struct blx__link *link, const struct blx__response *response);

struct blx__link {
	struct blx__env *env;      /* borrowed */
	struct blx__group *system; /* borrowed; has the pairs */
	blx__link_cb cb;
	char list[BLX__REGION_ADDRESSES_SIZE];    /* addresses, with commas between them */
	size_t at;                                /* where the current one begins */
	unsigned turn;                            /* the same among the voters of a pair */
	char address[BLX__REGION_ADDRESSES_SIZE]; /* of the last connection */
	struct blx__conn *conn;                   /* NULL: none */
	bool is_open;
	bool is_closing;
	uint32_t format;      /* the newest that the member of the open connection knows */
	uint64_t calls;       /* the number of the last call */
	uint64_t call;        /* the first that waits for its answer; 0: none */
	struct blx__buf body; /* of the last call, with its head, until it is sent */
	uint64_t began_ns[BLX__LINK_CALLS_MAX]; /* of the calls in flight, by their numbers */
	uint64_t sent_ns;                       /* for cb: when the call that it answers began */
};

void blx__link_init(struct blx__link *link, struct blx__group *system, blx__link_cb cb);

/* Call when there is no connection. */
void blx__link_finish(struct blx__link *link);

/* Returns whether the link can use this list of addresses. BLX_EINVAL. */
int blx__link_check(struct blx__group *system, const char *addresses, blx_error *error);

/* Returns whether a call may begin. */
static inline bool blx__link_is_free(const struct blx__link *link)
{
	return link->call == 0 && !link->is_closing;
}

/* Returns whether a call may begin behind others that are in flight. */
static inline bool blx__link_may_pipeline(const struct blx__link *link)
{
	return link->call != 0 && link->is_open &&
	       link->calls - link->call + 1 < BLX__LINK_CALLS_MAX;
}

/* Ignores the answers to the calls in flight, and keeps the connection. */
static inline void blx__link_forget(struct blx__link *link)
{
	link->call = 0;
}

/* Sends a request to one of the addresses. After an error cb is not called. */
int blx__link_call(struct blx__link *link, const char *addresses, uint8_t op,
	const struct blx__buf *body, blx_error *error);

/* Forgets the calls, and closes the connection. With go_on, the next call uses the next address. */
void blx__link_hang_up(struct blx__link *link, bool go_on);

/* Gives up a member that has become silent. */
void blx__link_tick(struct blx__link *link);

#endif
