/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client's part of exactly-once writes (Raft thesis 6.3). Each write carries the
 * session's id and its own number. It also carries the number up to which all writes have
 * been answered. Safe from any thread.
 *
 * A handle has as many sessions as its writes may need. The first one with room takes the next
 * write, so the cluster learns of the others only when they are needed.
 */
#ifndef BLX_CLIENT_SESSION_H
#define BLX_CLIENT_SESSION_H

#include <blixard/client.h>
#include "core/base/mutex.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Maximum number of writes under way in a session. The machine keeps as many replies. */
#define BLX__SESSION_CALLS_MAX 1024

/* A session that was idle for this long is replaced by a new one. The machine forgets idle
 * sessions after an hour. */
#define BLX__SESSION_IDLE_MS (20 * 60 * 1000)

/* So is a session of this age. A group refuses to begin a session that is an hour old, and it may
 * see this one for the first time. */
#define BLX__SESSION_AGE_MS (30 * 60 * 1000)

struct blx__session {
	struct blx__mutex lock; /* for all fields */
	uint64_t seed;
	uint64_t id; /* 0: none yet */
	int64_t born_ms;
	uint64_t next;  /* number of the next write */
	uint64_t first; /* lowest unanswered number; equal to next if all are answered */
	uint64_t used_ns;
	uint8_t ended[BLX__SESSION_CALLS_MAX]; /* indexed by number modulo the size */
};

/* The part of the session that a write carries. */
struct blx__session_slot {
	struct blx__session *session; /* borrowed; set by blx__sessions_begin() */
	uint64_t id;
	int64_t born_ms;
	uint64_t seq;
	uint64_t acked; /* all writes below this number are answered */
};

void blx__session_init(struct blx__session *session, uint64_t seed);

/* Starts a write. Returns false if too many are under way. now_ns is monotonic time, time_ms
 * cluster time. */
bool blx__session_begin(struct blx__session *session, uint64_t now_ns, int64_t time_ms,
	struct blx__session_slot *ret_slot);

/* Ends a write that was answered or given up. */
void blx__session_end(struct blx__session *session, const struct blx__session_slot *slot);

/* Drops a session that the machine does not know. The next write opens a new one. */
void blx__session_renew(struct blx__session *session, uint64_t id);

/* The sessions of a handle. */
struct blx__sessions {
	struct blx__session *all; /* owned */
	unsigned count;
	unsigned writes_max;
	atomic_uint writes; /* under way */
};

/* BLX_ENOMEM. */
int blx__sessions_init(struct blx__sessions *sessions, unsigned writes_max, uint64_t seed);
void blx__sessions_finish(struct blx__sessions *sessions);

/* These do the same for the session that has room, or that the slot names. Each slot must be
 * ended once, and may then be used to renew its session. */
bool blx__sessions_begin(struct blx__sessions *sessions, uint64_t now_ns, int64_t time_ms,
	struct blx__session_slot *ret_slot);
void blx__sessions_end(struct blx__sessions *sessions, const struct blx__session_slot *slot);

#endif
