/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches of a member: the requests that wait for a matching change, and the history that answers
 * them. A request gets several answers, until the buffer of its client may be full. The client then
 * sends another request with its position, to this member or to another. Between requests the
 * member keeps no state of a watch. A slow watcher therefore delays no other, and a lost one leaves
 * nothing behind. Watches report only applied changes, which are always committed. A replica that
 * gets no changes ends their waits with an error. Loop thread only.
 */
#ifndef BLX_SERVE_WATCHES_H
#define BLX_SERVE_WATCHES_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "store/machine/machine.h"
#include "store/request/request.h"
#include "store/watch/denials.h"
#include "store/watch/history.h"
#include "store/watch/index.h"

#include <stdint.h>

/* Maximum number of waiting watches. Each takes about 1 KiB with its request, and up to 4 KiB if
 * its pattern is long. */
#define BLX__WATCHES_MAX (128 * 1024)

/* Limit for the work of all watches in one turn of the loop, as counted by blx__watch_fill().
 * It takes at most a millisecond. The rest follows in later turns. */
#define BLX__WATCHES_WORK_MAX (512 * 1024)

/* Watches pause while their client has more unread bytes of answers than this. Otherwise the
 * answers to many watches could fill the queue of the connection, which would close, and again
 * after each reconnect. */
#define BLX__WATCHES_UNREAD_MAX (4 * 1024 * 1024)

struct blx__watches {
	struct blx__group *group; /* borrowed */
	struct blx__holder holder;
	struct blx__history *history;
	const struct blx__holdings *holdings; /* borrowed from the machine */
	struct blx__shard_map *const *map;    /* borrowed; the member's, which may be NULL */
	struct blx__denials denials;
	struct blx__list waiting;      /* requests in BLX__REQUEST_WATCHING */
	unsigned count;                /* number of waiting requests */
	struct blx__watch_index index; /* of these requests, by the keys that they wait for */
	uint64_t seen;                 /* latest revision in the index */
	struct blx__timer rest;        /* timer for the next part of the work */
	bool resting;                  /* until it fires */
	struct blx__list held;         /* waiting watches of clients with too many unread answers */
	struct blx__timer held_timer;  /* runs while held is not empty */
	bool is_stalled;               /* the replica got no changes at the last poll */
	/* Quarters of the history and snapshots, when the watchers last got their positions. */
	uint64_t turnover;
	struct blx__timer turnover_timer; /* the pause after that */
	bool is_turnover_paused;
	struct blx__buf events; /* scratch */
	uint64_t events_told;   /* counters: events sent, BLX_ECOMPACTED answers */
	uint64_t compacted_told;
};

/* Initializes the lists. blx__watches_begin() creates the history. */
void blx__watches_init(struct blx__watches *watches, struct blx__group *group);

/* Starts to observe the machine. Call before any entry is applied. Returns 0 or BLX_ENOMEM. */
int blx__watches_begin(struct blx__watches *watches, struct blx__machine *machine);

/* Call after the machine was destroyed. */
void blx__watches_finish(struct blx__watches *watches);

/* Takes over a BLX__OP_WATCH request. Answers it at once, or when there is a matching change. */
void blx__watches_add(struct blx__watches *watches, struct blx__request *request);

/* Answers the watches that match what was applied. Some are answered now, the rest in later turns
 * of the loop. */
void blx__watches_poll(struct blx__watches *watches);

/* Stores a request that was refused because its subject lacks a right, and reports it to audits. */
void blx__watches_denied(
	struct blx__watches *watches, const struct blx__request *request, const char *why);

/* Returns whether all waiting watches have seen the latest revision, except for those of slow
 * readers. */
bool blx__watches_have_seen(const struct blx__watches *watches, uint64_t *ret_revision);

/* Stops all checks, because the member is closing. */
void blx__watches_stop(struct blx__watches *watches);

#endif
