/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Three members' peers over one net in memory. With keys, each member encrypts (os/tls/tls.h), and
 * the configuration has the pins of all.
 */
#ifndef BLX_TESTS_NET_TRIO_H
#define BLX_TESTS_NET_TRIO_H

#include "cluster/net/peers.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls.h"
#include "support/pipe_net.h"

#define MEMBERS 3

/* How long it takes at most until all have found each other. */
#define SETTLE_MS 3000

struct member {
	struct blx__env env; /* that of the net, or encrypts above it */
	struct blx__tls *tls;
	struct blx__keypair key;
	struct blx__identity identity;
	struct blx__peers *peers; /* NULL: not running */
	struct blx__known *known; /* borrowed, from its next start on; may be NULL */
	struct blx__listener *listener;
	struct blx__conn *guest; /* came in, has not said hello or is refused */
	uint64_t incarnation;
	unsigned links[MEMBERS + 1];
	unsigned lost[MEMBERS + 1];
	unsigned gone[MEMBERS + 1];
	unsigned raft_frames;
	uint64_t call_from;
	uint64_t call_id;
	unsigned calls;
	/* also gets each frame; may be NULL */
	void (*on_frame)(struct member *member, uint64_t from, const struct blx__frame *frame);
	unsigned guests_failed; /* connections that the server would log as refused */
	blx_error refused;      /* whom it refused last, and why */
	bool closed;
	bool is_lost;      /* knows no leader */
	bool allows_plain; /* from its next start on */
	bool lacks_secret; /* likewise; the others need it for plain connections */
};

extern struct pipe_net net;
extern struct member members[MEMBERS + 1]; /* by id */
extern struct blx__members conf;
extern struct blx__members two; /* without the third */

/* A connection that is not encrypted. */
extern const struct blx__far_end plain;

extern const struct blx__peers_cbs trio_cbs; /* data: the member */

void trio_begin(void);
void trio_begin_with_keys(void);
void trio_end(void);

/* Gives the member another key, from its next start on. */
void key_make(unsigned id);
void start(unsigned id);
void stop(unsigned id);
void configure(struct blx__peers *peers, const struct blx__members *latest);
void configure_all(void);
void settle(void);
bool connected(unsigned a, unsigned b);

#endif
