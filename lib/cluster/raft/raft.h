/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One instance of libraft, behind the functions that the layers above need. They use no field
 * of struct raft, so another libraft needs another lib/cluster/raft/ and little else.
 * lib/cluster/group also implements libraft's raft_io and raft_fsm, and passes its requests and
 * buffers.
 *
 * A status is 0 or a code of <raft.h>; raft/text.h explains it. Loop thread only.
 */
#ifndef BLX_RAFT_RAFT_H
#define BLX_RAFT_RAFT_H

#include "cluster/raft/members.h"

#include <stdbool.h>
#include <stdint.h>

struct raft;
struct raft_apply;
struct raft_buffer;
struct raft_fsm;
struct raft_io;

struct blx__raft;

enum blx__raft_state {
	BLX__RAFT_STOPPED, /* not started, or closed */
	BLX__RAFT_FOLLOWER,
	BLX__RAFT_CANDIDATE,
	BLX__RAFT_LEADER
};

/* Types of entries, as the log on disk has them. */
#define BLX__RAFT_ENTRY_COMMAND 1
#define BLX__RAFT_ENTRY_CHANGE  3 /* a configuration */

/* ---- life ---- */

struct blx__raft_opts {
	struct raft_io *io;         /* borrowed */
	const struct raft_fsm *fsm; /* copied */
	uint64_t id;
	const char *name;
	const char *address;
	unsigned election_timeout_ms;
	unsigned heartbeat_ms;
	unsigned install_timeout_ms;  /* for a member to answer the offer of a snapshot */
	unsigned catch_up_timeout_ms; /* for a round of a learner that is to vote */
};

/* BLX_ENOMEM. The guard needs the instance before it is opened. */
int blx__raft_create(struct blx__raft **ret_raft);

/* Returns a status. */
int blx__raft_open(struct blx__raft *raft, const struct blx__raft_opts *opts);

/* Loads the log, blocking, and starts. Returns a status. */
int blx__raft_start(struct blx__raft *raft);

/* Only after blx__raft_open(). Calls cb when everything has ended. */
void blx__raft_close(struct blx__raft *raft, void (*cb)(void *data), void *data);

/* Call when it is closed, or was never opened. NULL is allowed. */
void blx__raft_destroy(struct blx__raft *raft);

/* Returns libraft's own struct, for the guard and for tests. */
struct raft *blx__raft_inner(struct blx__raft *raft);

/* ---- state ---- */

enum blx__raft_state blx__raft_state(const struct blx__raft *raft);
uint64_t blx__raft_term(const struct blx__raft *raft);

/* Returns the id of the leader as libraft last heard of it. 0: none is known. */
uint64_t blx__raft_leader(struct blx__raft *raft);

unsigned blx__raft_election_timeout_ms(const struct blx__raft *raft);
/* Changes those times of the options. */
void blx__raft_set_timeouts(
	struct blx__raft *raft, unsigned election_ms, unsigned heartbeat_ms, unsigned catch_up_ms);

/* Indexes: of the last entry, the last one on this disk, the last one known to be committed,
 * the last one applied, and the last one in the newest snapshot (0: none). */
uint64_t blx__raft_last(struct blx__raft *raft);
uint64_t blx__raft_stored(const struct blx__raft *raft);
uint64_t blx__raft_committed(const struct blx__raft *raft);
uint64_t blx__raft_applied(const struct blx__raft *raft);
uint64_t blx__raft_snapshot_index(const struct blx__raft *raft);

/* Returns the index of the latest configuration, committed or not. */
uint64_t blx__raft_conf_index(const struct blx__raft *raft);

/* Copies the latest configuration. */
void blx__raft_members(const struct blx__raft *raft, struct blx__members *ret_members);

/* Leader only: returns the index up to which the member's log is known to be this one's.
 * 0: unknown, or no member. */
uint64_t blx__raft_match(const struct blx__raft *raft, uint64_t id);

/* ---- entries ---- */

/* Appends an entry. Takes the buffer's data on success. cb fires right after the entry was
 * applied, or when leadership is lost. Returns a status. */
int blx__raft_propose(struct blx__raft *raft, struct raft_apply *req, const struct raft_buffer *buf,
	void (*cb)(struct raft_apply *req, int status, void *result));

/* ---- membership and leadership ---- */

/* Membership changes, one at a time. cb gets a status. Each returns a status; cb does not fire
 * if it is not 0. A new member is a spare. */
typedef void (*blx__raft_change_cb)(int status, void *data);
int blx__raft_add(struct blx__raft *raft, uint64_t id, const char *server, blx__raft_change_cb cb,
	void *data);
int blx__raft_assign(struct blx__raft *raft, uint64_t id, enum blx__member_role role,
	blx__raft_change_cb cb, void *data);
int blx__raft_remove(struct blx__raft *raft, uint64_t id, blx__raft_change_cb cb, void *data);

/* Changes the text of a member, with its address and keys (raft/names.h). */
int blx__raft_update(struct blx__raft *raft, uint64_t id, const char *server,
	blx__raft_change_cb cb, void *data);

/* Starts to transfer leadership to the voter id, or to the best voter if id is 0. Only while no
 * transfer is under way. Returns a status. */
int blx__raft_transfer(struct blx__raft *raft, uint64_t id);
bool blx__raft_transferring(const struct blx__raft *raft);

/* ---- snapshots ---- */

/* Decides whether libraft takes a snapshot after the entry that is being applied. */
void blx__raft_set_snapshot_due(struct blx__raft *raft, bool due);

/* Sets how many entries stay in the log behind the next snapshot. */
void blx__raft_set_trailing(struct blx__raft *raft, unsigned entries);

/* Leader only: returns the index by which libraft knows the snapshot that it last offered to
 * the member. 0: no offer waits for its answer. */
uint64_t blx__raft_offered(const struct blx__raft *raft, uint64_t id);

/* Leader only: forgets such an offer, so that the next heartbeat checks again what the member
 * needs. */
void blx__raft_offer_again(struct blx__raft *raft, uint64_t id);

/* Leader only: forgets which entries the member has acknowledged, and probes its log again. */
void blx__raft_forget_match(struct blx__raft *raft, uint64_t id);

#endif
