/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The internals of the guard, for guard*.c only. Every entry from outside (a message, a tick, a
 * callback of the inner raft_io) is bracketed by enter and leave. The outermost leave does the
 * work that became due in between.
 */
#ifndef BLX_RAFT_GUARD_IMPL_H
#define BLX_RAFT_GUARD_IMPL_H

#include "cluster/raft/conf.h"
#include "cluster/raft/guard.h"
#include "cluster/raft/inner.h"
#include "core/base/list.h"

#include <stdbool.h>

/* As many as a configuration can have, so that every majority fits. */
#define BLX__ANSWERED_MAX BLX__MEMBERS_MAX

enum blx__guard_op_kind { BLX__GUARD_APPEND, BLX__GUARD_TRUNCATE, BLX__GUARD_PUT };

struct blx__guard_put;

/* A disk request, queued in raft's order. */
struct blx__guard_op {
	struct blx__list link;
	enum blx__guard_op_kind kind;
	struct raft_io_append *append;    /* borrowed from raft until called back */
	const struct raft_entry *entries; /* borrowed likewise */
	unsigned n;
	size_t bytes;     /* of their data */
	raft_term term;   /* raft's term when it made the request */
	raft_index index; /* truncate from here */
	struct blx__guard_put *put;
};

struct blx__guard {
	struct raft_io io; /* impl is this struct; data is raft's */
	struct raft *raft;
	struct raft_io *inner;
	struct blx__guard_opts opts;
	raft_io_tick_cb tick_cb;
	raft_io_recv_cb recv_cb;
	raft_io_close_cb close_cb;

	unsigned depth; /* of nested enter calls */
	bool notifying; /* on_change is running */
	bool started;   /* raft accepts messages */
	bool stopping;
	bool closed; /* raft must not be called any more */
	bool failed;
	bool has_diverged;
	bool failure_told;
	int fail_status;
	const char *fail_what; /* static */
	raft_time started_ms;
	raft_time silent_until_ms; /* guard_vote.c; 0: no promise of silence */
	raft_time muted_until_ms;  /* guard_vote.c; 0: never muted */
	raft_term told_term;       /* of the leader that last asked for an election */

	/* guard_vote.c: a TimeoutNow that waits for the disk */
	struct {
		raft_id from; /* 0: none */
		struct raft_timeout_now args;
		raft_time until_ms; /* its leader gives up the transfer by then */
	} order;

	/* guard_turn.c */
	struct {
		raft_id leader; /* that was heard in this term */
		raft_term term;
		raft_time pace_ms; /* about how often it sends */
		raft_time gap_ms;  /* between its last two messages */
		raft_time late_ms; /* how late heartbeats have lately been, as of late_at_ms */
		raft_time late_at_ms;
		raft_time ticked_ms;
		bool is_gone; /* the leader's process has ended */
		raft_time gone_ms;
		raft_term restart_term; /* in which all voters were found to have restarted; 0: none
					 */
		raft_time restart_ms;
		raft_time busy_ms;   /* when this member last waited for its disk */
		raft_term seen_term; /* at the last tick, and since when */
		raft_time seen_ms;
		bool has_led;      /* at the last tick */
		raft_time trip_ms; /* to the farthest voter; 0: all are near */
	} turn;

	/* guard_append.c, guard_snapshot.c */
	struct blx__list ops;    /* struct blx__guard_op, not started */
	struct blx__list kept;   /* ops that raft gets back when it is closed */
	struct blx__list writes; /* struct write: appends of the inner raft_io */
	size_t queued_bytes;     /* of the entries among the ops */
	unsigned queued_count;
	unsigned appends;           /* requests of raft that are not answered */
	struct blx__guard_put *put; /* passed to the inner raft_io; owned */
	bool installing;            /* from raft's snapshot_put (trailing 0) to its end */

	/* guard_send.c */
	struct blx__list sends;  /* struct send: passed to the inner raft_io */
	struct blx__list unsent; /* struct send: to be called back with a failure */
	unsigned entry_sends;    /* AppendEntries with entries among the sends */

	/* guard_snapshot.c: the snapshot that raft is sending */
	raft_index got_index;
	raft_term got_term;

	/* guard_ack.c */
	raft_term match_term; /* match belongs to the leader of this term */
	raft_index match;     /* the local log equals the leader's up to here */
	bool stale_write;     /* the write being answered was requested in an older term */
	bool refusing;        /* raft is answering the leader of an older term */

	/* guard_lead.c */
	raft_term lead_term; /* the term whose first own entry is at lead_index */
	raft_index lead_index;
	struct raft_barrier barrier;
	bool barrier_out; /* raft holds the barrier request */
	/* guard_015.c */
	raft_id answered[BLX__ANSWERED_MAX]; /* members that answered since the last majority did */
	unsigned answered_count;
	raft_term answered_term;

	/* guard_022.c */
	raft_term led_term; /* led_ms belongs to this term */
	raft_time led_ms;   /* when this member became the leader, or went on after a pause */

	/* guard_conf.c */
	struct blx__conf_history history;

	/* guard_install.c */
	struct raft_message held; /* an InstallSnapshot that waits for the disk; owned */
	char *held_address;       /* owned; NULL: no message is held */
	raft_term true_term;      /* of the snapshot passed to raft; 0: as raft sees it */

	/* guard_check.c: values that must not decrease, and the next expected entry */
	raft_term seen_term;
	raft_index seen_commit;
	raft_index seen_applied;
	raft_index known_commit; /* blx__guard_know_commit() */
	raft_index next_index;   /* of the next entry to append */
	raft_term last_term;     /* of the entry before it */

	struct blx__guard_stats stats;
};

static inline struct blx__guard *blx__guard_of(struct raft_io *io)
{
	return io->impl;
}

static inline bool blx__guard_cures(const struct blx__guard *guard, enum blx__guard_cure cure)
{
	return (guard->opts.without & (uint64_t)cure) == 0;
}

/* ---- guard.c ---- */
void blx__guard_enter(struct blx__guard *guard);
void blx__guard_leave(struct blx__guard *guard);

/* Ends the member. Only the first reason counts. what is a static text. */
void blx__guard_fail(struct blx__guard *guard, int status, const char *what);

/* Frees the memory that the message owns. */
void blx__guard_message_free(struct raft_message *message);

/* Passes the message to raft, which takes ownership. */
void blx__guard_deliver(struct blx__guard *guard, struct raft_message *message);

/* The same for a message of a leader of an older term, which raft refuses. */
void blx__guard_refuse(struct blx__guard *guard, struct raft_message *message);

/* Frees the message and counts it as dropped. */
void blx__guard_drop(struct blx__guard *guard, struct raft_message *message);

/* ---- guard_load.c ---- */
int blx__guard_load(struct raft_io *io, raft_term *term, raft_id *vote,
	struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	size_t *n);

/* ---- guard_append.c ---- */
int blx__guard_append(struct raft_io *io, struct raft_io_append *req,
	const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
int blx__guard_truncate(struct raft_io *io, raft_index index);
void blx__guard_disk_pump(struct blx__guard *guard);
bool blx__guard_disk_idle(const struct blx__guard *guard);
bool blx__guard_stalled(const struct blx__guard *guard);

/* Returns raft's requests to raft after it was closed, so that raft frees them. */
void blx__guard_disk_release(struct blx__guard *guard);

/* ---- guard_snapshot.c ---- */
int blx__guard_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
	const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);
int blx__guard_snapshot_get(
	struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb);
bool blx__guard_put_installs(const struct blx__guard_put *put);
bool blx__guard_put_ended(const struct blx__guard_put *put);
void blx__guard_put_begin(struct blx__guard *guard, struct blx__guard_put *put);
void blx__guard_put_pump(struct blx__guard *guard);
void blx__guard_put_release(struct blx__guard *guard, struct blx__guard_put *put);

/* ---- guard_send.c ---- */
int blx__guard_send(struct raft_io *io, struct raft_io_send *req,
	const struct raft_message *message, raft_io_send_cb cb);
void blx__guard_unsent_pump(struct blx__guard *guard);
void blx__guard_sends_orphan(struct blx__guard *guard);

/* ---- guard_ack.c ---- */
/* Records that the local log equals that of the term's leader up to index. */
void blx__guard_ack_note(struct blx__guard *guard, raft_term term, raft_index index);
/* Lowers the acknowledged index to what is true. False: the answer must not be sent. */
bool blx__guard_ack_lower(struct blx__guard *guard, struct raft_append_entries_result *result);

/* ---- guard_lead.c ---- */
/* Appends an entry of the leader's own term, once a term. */
void blx__guard_lead_poll(struct blx__guard *guard);
void blx__guard_lead_tick(struct blx__guard *guard);
bool blx__guard_own_term_committed(const struct blx__guard *guard);

/* ---- guard_015.c or guard_022.c ---- */
/* Passes an answer from a follower to raft, which may commit entries. */
void blx__guard_lead_result(struct blx__guard *guard, struct raft_message *message);
/* raft is about to check whether a majority has answered it. */
void blx__guard_contact_tick(struct blx__guard *guard);

/* ---- guard_vote.c ---- */
void blx__guard_vote_tick(struct blx__guard *guard);
void blx__guard_vote_request(struct blx__guard *guard, struct raft_message *message);
void blx__guard_vote_result_raise(
	struct blx__guard *guard, struct raft_request_vote_result *result);
void blx__guard_vote_timeout_now(struct blx__guard *guard, struct raft_message *message);
/* Passes on a TimeoutNow that has waited for the disk. */
void blx__guard_vote_pump(struct blx__guard *guard);
/* is_muted: messages of a leader or candidate are dropped (blx__guard_mute). is_silent: this
 * member has promised neither to vote nor to ask for votes (blx__guard_be_silent). */
bool blx__guard_is_muted(const struct blx__guard *guard);
bool blx__guard_is_silent(const struct blx__guard *guard);
/* Corrects this member's own vote request. False: the request must not be sent. */
bool blx__guard_vote_ask(const struct blx__guard *guard, struct raft_request_vote *args);

/* Returns whether the log of this member is not on disk yet, so that it must not be a candidate. */
bool blx__guard_disk_behind(const struct blx__guard *guard);

/* ---- guard_turn.c ---- */
/* Sets the time at which a follower stands for election. */
void blx__guard_turn_tick(struct blx__guard *guard);
/* A message of a leader has come in. */
void blx__guard_turn_hear(struct blx__guard *guard, raft_id leader, raft_term term);
/* For a follower: returns whether it may vote, although its leader has not stepped down. */
bool blx__guard_misses_leader(const struct blx__guard *guard);

/* ---- guard_recv.c ---- */
void blx__guard_recv(struct blx__guard *guard, struct raft_message *message);

/* ---- guard_install.c ---- */
void blx__guard_install_recv(struct blx__guard *guard, struct raft_message *message);
void blx__guard_install_pump(struct blx__guard *guard);
void blx__guard_install_forget(struct blx__guard *guard);

/* ---- guard_conf.c ---- */
struct blx__guard_loaded {
	raft_term *term;
	raft_id *vote;
	struct raft_snapshot *snapshot; /* may be NULL */
	raft_index start_index;
	struct raft_entry *entries;
	size_t n;
};

/* True if the guard tells raft which configurations are committed. */
bool blx__guard_owns_conf(const struct blx__guard *guard);
/* Returns 0 or a status of raft.h. */
int blx__guard_conf_load(struct blx__guard *guard, const struct blx__guard_loaded *loaded);
void blx__guard_conf_start(struct blx__guard *guard);
/* Records the configurations among entries that raft has just appended to its log. */
void blx__guard_conf_append(struct blx__guard *guard, const struct raft_entry *entries, unsigned n);
void blx__guard_conf_rollback(struct blx__guard *guard, raft_index conflict);
/* Cuts the entries from the message that a receiver without a vote must not have before voters. */
void blx__guard_conf_withhold(const struct blx__guard *guard, struct raft_message *message);
/* Returns 0 or a status of raft.h. */
int blx__guard_conf_install(
	struct blx__guard *guard, raft_index index, const struct raft_configuration *conf);

/* ---- guard_check.c ---- */
int blx__guard_check_loaded(const struct blx__guard_loaded *loaded);
bool blx__guard_check_entries(const struct raft_entry *entries, size_t n, raft_term term_max);
void blx__guard_check_append(
	struct blx__guard *guard, const struct raft_entry *entries, unsigned n);
void blx__guard_check_truncate(struct blx__guard *guard, raft_index index);
void blx__guard_check_state(struct blx__guard *guard);
/* Returns whether raft or the log knows that the entry is committed. */
bool blx__guard_is_committed(const struct blx__guard *guard, raft_index index);

/* Ends the member, because the leader contradicts what is committed here. what is static. */
void blx__guard_diverge(struct blx__guard *guard, const char *what);

#endif
