/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The guard: a raft_io that wraps another one and makes the distribution's libraft keep Raft's
 * promises, without changing libraft. It knows libraft 0.15 and 0.22.
 *
 *   raft -> blx__guard_io() -> guard -> opts.inner -> log, peers, timers
 *
 * The guard lowers, delays or drops only what a bad network might have lost as well. It puts
 * the disk's work in order and stops the member at the first disk error. enum blx__guard_cure
 * names each fault that it cures; the file that cures it explains it. Every member of a cluster
 * must run behind a guard.
 *
 * The node owns the guard. Loop thread only. The inner raft_io and the struct raft must outlive
 * it. The guard uses inner->data.
 *
 * The guard promises the inner raft_io:
 *  - at most one append is in flight;
 *  - truncate and snapshot_put are called only while no append is in flight;
 *  - append is not called while a snapshot is being installed (trailing 0).
 *
 * The inner raft_io must call back every request exactly once, and never inside the call that
 * made the request. After its close callback it may still call back appends, snapshot_puts and
 * sends, which then only frees their memory; it must not call back snapshot_gets. Once close
 * has called back, raft may free the entries and snapshots that it gave to the inner raft_io.
 *
 * append, truncate, set_term, set_vote, snapshot_put and send never return an error to raft,
 * because libraft's error paths free memory twice, read freed unions and lose entries. If one
 * of them fails, the member ends: the guard reports nothing more to raft, sends nothing to
 * other members, and calls on_fail once.
 */
#ifndef BLX_RAFT_GUARD_H
#define BLX_RAFT_GUARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct raft;
struct raft_configuration;
struct raft_io;

struct blx__guard;

/* The faults of libraft that the guard cures. Each comment describes the fault. Each version has
 * some of them (blx__guard_faults). Tests switch the cures off one by one to show the fault. */
enum blx__guard_cure {
	/* guard_lead.c */
	BLX__CURE_OWN_TERM = 1 << 0,    /* commits entries of older terms by counting copies */
	BLX__CURE_QUORUM = 1 << 1,      /* commits nothing while new entries keep coming */
	BLX__CURE_SOLE_VOTER = 1 << 2,  /* the only voter elects itself without a new term */
	BLX__CURE_CONTACT = 1 << 25,    /* a leader that is cut off leads for two timeouts */
	BLX__CURE_PAUSE = 1LL << 31,    /* a write after a pause waits for a heartbeat */
	BLX__CURE_OWN_DISK = 1LL << 34, /* commits nothing before the leader's own disk has it */
	/* guard_ack.c */
	BLX__CURE_ACK = 1 << 3,        /* acknowledges entries that were never compared */
	BLX__CURE_ACK_STORED = 1 << 4, /* acknowledges entries that are not on disk */
	BLX__CURE_ACK_STALE = 1 << 5,  /* reports a write for an older leader to a newer one */
	BLX__CURE_HINT = 1 << 23,      /* compares conflicting logs one entry a heartbeat */
	/* guard_append.c */
	BLX__CURE_ONE_APPEND = 1 << 6, /* continues to write after a failed write */
	BLX__CURE_FAIL_STOP = 1 << 7,  /* continues wrongly after disk errors */
	BLX__CURE_DRAIN = 1 << 8,      /* closes wrongly with writes in flight */
	/* guard_recv.c */
	BLX__CURE_TRIM = 1 << 9,          /* refuses an AppendEntries from below its snapshot */
	BLX__CURE_COMMIT_LIMIT = 1 << 10, /* commits entries that the request did not cover */
	BLX__CURE_COMMIT_BACK = 1 << 29,  /* takes back commits that the request did not cover */
	BLX__CURE_REWRITE = 1 << 11,      /* confuses a resent entry with its old copy in use */
	BLX__CURE_INSTALL = 1 << 12,      /* ignores a snapshot because of a conflicting entry */
	BLX__CURE_ORDER = 1 << 13,        /* installs a snapshot during other disk work */
	/* guard_conf.c */
	BLX__CURE_CONF = 1 << 14,       /* does not roll back configurations */
	BLX__CURE_CONF_MIXED = 1 << 28, /* confuses configurations that arrive together */
	/* guard_vote.c */
	BLX__CURE_CANDIDACY = 1 << 15,  /* starts elections with entries that are not on disk */
	BLX__CURE_TRANSFEREE = 1 << 16, /* votes twice in one term */
	BLX__CURE_NON_VOTER = 1 << 17,  /* refuses to vote until its own log makes it a voter */
	BLX__CURE_PRE_VOTE = 1 << 22,   /* does not tell a candidate that its term is old */
	BLX__CURE_UNVOTE = 1 << 26,     /* sends entries too early to those without a vote */
	BLX__CURE_EARLY_TRANSFER = 1LL << 33, /* loses a transfer to a member that lags */
	/* guard_send.c */
	BLX__CURE_SEND = 1 << 18,       /* frees memory twice when a send fails */
	BLX__CURE_TRANSFER = 1 << 19,   /* uses a transfer's memory after its callback */
	BLX__CURE_AWAY = 1 << 24,       /* sends a snapshot to a member that missed an election */
	BLX__CURE_OFFER = 1 << 27,      /* offers a snapshot again at each heartbeat */
	BLX__CURE_OFFER_TERM = 1 << 30, /* offers a snapshot with the term of an older one */
	BLX__CURE_UNSENT = 1LL << 32,   /* continues behind entries that were not sent */
	/* guard_check.c */
	BLX__CURE_CHECK = 1 << 20, /* libraft's own assertions are compiled out */
	/* guard_load.c */
	BLX__CURE_BATCH = 1 << 21 /* frees loaded entries while they are being sent */
};

/* Returns the faults that this version of libraft has, as a set of enum blx__guard_cure. The guard
 * switches the other cures off. */
uint64_t blx__guard_faults(void);

/* The syncs of an election: at the candidate and at a voter, a pending one, the term and the vote.
 */
#define BLX__ELECTION_SYNCS 6

/* What the guards of all groups of a member have in common. */
struct blx__guard_shared {
	size_t unstored_bytes; /* the guards count the memory of entries that wait for the disk */
	bool stands_last;      /* in an election, this member lets all other voters try first */
};

struct blx__guard_opts {
	struct raft *raft;                /* borrowed; call raft_init() after blx__guard_create() */
	struct raft_io *inner;            /* borrowed */
	struct blx__guard_shared *shared; /* borrowed; may be NULL */

	/* Elections of followers (guard_turn.c): how long a leader may be late before the first
	 * voter stands, and the time from one voter to the next, which is that between two
	 * heartbeats. 0: at libraft's random times. */
	unsigned patience_ms;
	unsigned turn_ms;

	/* The member gives no vote for this long after its start. A leader's lease relies on
	 * this member's silence and must survive its restart. 0: leases are not in use. */
	unsigned vote_guard_ms;

	/* The guard treats an append that takes longer than this as a disk failure. 0: never. */
	unsigned stall_ms;

	/* The member must end. status is a status of raft.h, what a static text. Called once,
	 * never inside raft or a call of the inner raft_io. May be NULL. */
	void (*on_fail)(void *data, int status, const char *what);

	/* Returns whether the log has room for n more entries of bytes in total. commands: at
	 * least one is a command for the state machine. frees: all commands only free space.
	 * NULL: the log always has room. */
	bool (*admit)(void *data, unsigned n, size_t bytes, bool commands, bool frees);
	/* Returns whether the entry only frees space. NULL: no entry does. */
	bool (*frees)(const void *entry, size_t len);

	/* Returns how long a majority of the voters needs for a sync. NULL: no time worth counting.
	 */
	unsigned (*sync_ms)(void *data);

	/* Called after every call into raft: its role, term, leader, commit index or
	 * configuration may have changed. May call raft_apply() and the like. May be NULL. */
	void (*on_change)(void *data);

	void *data;
	uint64_t without; /* TESTS ONLY: the enum blx__guard_cure to switch off */
};

/* Copies opts. Fails with BLX_ENOMEM. */
int blx__guard_create(const struct blx__guard_opts *opts, struct blx__guard **ret_guard);

/* Call this after raft_close() has called back, or if raft was never started. NULL is allowed. */
void blx__guard_destroy(struct blx__guard *guard);

/* Returns the raft_io for raft_init(). */
struct raft_io *blx__guard_io(struct blx__guard *guard);

/* Does the work that became due, as after a message. The node calls this after its own calls
 * into raft (raft_start, raft_apply, raft_add ...), outside of raft's callbacks. */
void blx__guard_poll(struct blx__guard *guard);

/* Stops passing messages and ticks to raft. Requests in flight still complete. */
void blx__guard_stop(struct blx__guard *guard);

/* The process of that member has ended. If it was the leader, the voters stand at once. Call
 * blx__guard_next_tick_ms() then. */
void blx__guard_leader_gone(struct blx__guard *guard, uint64_t id);

/* No voter has known a leader since its start, and all are connected to this one. Returns true if
 * this member now stands without waiting for a leader. Call blx__guard_next_tick_ms() then. */
bool blx__guard_all_restarted(struct blx__guard *guard);

/* The entries up to index are committed, although raft does not know it yet. A leader that has
 * other entries there ends this member. */
void blx__guard_know_commit(struct blx__guard *guard, uint64_t index);

/* Call at the end of a start that took so long. */
void blx__guard_count_start(struct blx__guard *guard, uint64_t took_ms);

/* Changes these two options. Call it when raft's own timeouts have changed. */
void blx__guard_set_times(struct blx__guard *guard, unsigned patience_ms, unsigned turn_ms);

/* Sets the round trip to the farthest voter. 0: all are near. */
void blx__guard_set_trip(struct blx__guard *guard, unsigned trip_ms);

/* Leader only: appends an entry without content. libraft looks whether a snapshot is due only after
 * it has applied an entry. */
void blx__guard_nudge(struct blx__guard *guard);

/* Returns after which time the inner raft_io should tick next: tick_ms, or less if this member
 * stands for election before. */
unsigned blx__guard_next_tick_ms(const struct blx__guard *guard, unsigned tick_ms);

/* For for_ms from now this member neither votes nor asks for votes, because a leader's lease
 * relies on it (read_lease.h). The one exception is an election that a leader tells it to
 * start. */
void blx__guard_be_silent(struct blx__guard *guard, unsigned for_ms);

/* For for_ms the guard drops everything that a leader or candidate sends, as a broken network
 * would, so that another member can lead. */
void blx__guard_mute(struct blx__guard *guard, unsigned for_ms);

/* True if nothing is in flight, so that raft_close() has nothing to cancel. */
bool blx__guard_drained(const struct blx__guard *guard);

/* Returns the bytes, and in *ret_n the number, of the entries that wait for the write in flight. */
size_t blx__guard_queued(const struct blx__guard *guard, unsigned *ret_n);

/* True if a failure has ended this member. on_fail has been called or will be. */
bool blx__guard_failed(const struct blx__guard *guard);

/* True if that failure is a leader with other entries than those that are committed here. */
bool blx__guard_has_diverged(const struct blx__guard *guard);

/* True if a membership change may start: this member leads, an entry of its own term is
 * committed, and no change or transfer is in progress (Ongaro, raft-dev 2015). */
bool blx__guard_may_change(const struct blx__guard *guard);

/* Returns the commit index from which a ReadIndex round may start. Sets *ret_ok to false and
 * returns 0 unless this member leads and an entry of its own term is committed (dissertation
 * 6.4). */
uint64_t blx__guard_read_index(const struct blx__guard *guard, bool *ret_ok);

/* While this is false, fsm->snapshot() must return RAFT_BUSY: the configuration is not
 * committed, and libraft would write it into the snapshot. */
bool blx__guard_snapshot_ok(const struct blx__guard *guard);

/* Returns the newest configuration that is certainly committed, and its index. After a restart
 * that index may be beyond the known commit index. NULL: there is none yet. Borrowed until the
 * next call into raft. */
const struct raft_configuration *blx__guard_committed_conf(
	const struct blx__guard *guard, uint64_t *ret_index);

/* Returns the newest configuration in the log if it is not known to be committed, else NULL. */
const struct raft_configuration *blx__guard_uncommitted_conf(
	const struct blx__guard *guard, uint64_t *ret_index);

/* Returns the term of the entry at index, or 0 if the entry is neither in the log nor the last
 * one of the snapshot. */
uint64_t blx__guard_term_of(const struct blx__guard *guard, uint64_t index);

/* Counters for status and tests. */
struct blx__guard_stats {
	uint64_t appends; /* requested by raft */
	uint64_t writes;  /* passed to the inner raft_io, after merging */
	uint64_t acks_lowered;
	uint64_t dropped; /* messages that raft did not see */
};

void blx__guard_stats_get(const struct blx__guard *guard, struct blx__guard_stats *ret_stats);

#endif
