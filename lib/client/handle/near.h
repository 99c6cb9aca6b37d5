/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a remote handle at a member near its zone. Loop thread only.
 *
 * The handle tries the addresses from the nearest to the farthest. While it uses one that is not
 * the nearest, a second connection probes the nearer ones. The handle moves when a member has
 * answered twice that it is current. The move is a lost connection at a good moment, so requests
 * and watches continue as after any other.
 */
#ifndef BLX_CLIENT_NEAR_H
#define BLX_CLIENT_NEAR_H
#include "client/handle/hosts.h"
#include "core/rpc/conn.h"

struct remote;

struct blx__near {
	char zone[BLX_NAME_SIZE];
	struct blx__hosts hosts; /* for their zones */
	struct blx__timer timer;
	bool is_looking;                      /* the timer runs */
	uint32_t pause_ms;                    /* after the next failed probe */
	struct blx__conn *probe;              /* NULL: none */
	char address[BLX__JOIN_ADDRESS_SIZE]; /* of the last probe; empty: none */
	bool is_asking;
	unsigned good;  /* answers in a row */
	bool is_moving; /* to the address */
};

/* Call before the loop runs, when the addresses are known. Chooses the first one. BLX_EINVAL: not a
 * zone. BLX_ENOMEM. */
int blx__near_begin(struct remote *remote, const char *zone, blx_error *error);

/* Takes the zones from the members of a status. */
void blx__near_learn(struct remote *remote, const json_t *members);

/* Call when the handle's connection is open. */
void blx__near_look(struct remote *remote);

/* Makes the next address the current one. Each address has its turn. */
void blx__near_next(struct remote *remote);

void blx__near_stop(struct remote *remote);

/* Returns whether no probe is open. */
bool blx__near_idle(const struct remote *remote);

#endif
