/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The raft_io below the guard. libraft's entries, terms and votes go to the log of wal/, its
 * messages to the peers, and its snapshots to files of snapshot/.
 *
 * set_term and set_vote return before the record is durable. Until it is, io_hold.c holds back
 * the group's frames. Entries follow the record in the same log, so they never become durable
 * before it. Nothing else that leaves the member depends on a term or a vote. Answers to clients
 * depend on entries that a majority has. To become leader, the member must have sent vote
 * requests, which leave only after the hold.
 */
#ifndef BLX_GROUP_IO_H
#define BLX_GROUP_IO_H

#include "core/base/error.h"
#include "core/rpc/conn.h"
#include "store/request/protocol.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__io;
struct raft_buffer;
struct raft_io;

int blx__io_create(struct blx__group *group, struct blx__io **ret_io);
void blx__io_destroy(struct blx__io *io);

/* The raft_io for the guard to wrap. */
struct raft_io *blx__io_raft(struct blx__io *io);

/* Sends a frame of the group, as soon as its term and vote are durable. Errors as
 * blx__peers_send(). */
int blx__io_send_frame(struct blx__io *io, uint64_t to, const struct blx__frame *frame);

/* Handles a raft message from a member. */
void blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame);

/* Returns whether a frame of raft asks for a vote. */
bool blx__io_asks_vote(const struct blx__frame *frame);

/* Handle BLX__KIND_WHO_VOTES and BLX__KIND_VOTERS. */
struct blx__reader;
void blx__io_on_who_votes(struct blx__io *io, uint64_t from);
void blx__io_on_voters(struct blx__io *io, uint64_t from, struct blx__reader *reader);

/* Returns whether the member may lead the group by what this member has stored. */
bool blx__io_knows_voter(struct blx__io *io, uint64_t id);

/* The process of that member has ended. If it led, the others elect the next leader at once. */
void blx__io_leader_gone(struct blx__io *io, uint64_t id);

/* As blx__guard_all_restarted(). */
void blx__io_all_restarted(struct blx__io *io);

/* Changes the interval of raft's ticks. */
void blx__io_set_tick(struct blx__io *io, unsigned tick_ms);

/* While a group sleeps, raft gets no ticks and its clock stands still. So a leader sends no
 * heartbeats, and a follower misses none. The safety of Raft depends on no clock
 * (dissertation 3.9). A message wakes the group, except for an answer that changes nothing. */
void blx__io_sleep(struct blx__io *io);
void blx__io_wake(struct blx__io *io);
bool blx__io_is_asleep(const struct blx__io *io);

/* Stands in for the heartbeat of a leader that sleeps in this replica's term, with that commit
 * index. Does nothing unless the log is known to match the leader's up to there. */
void blx__io_sleeping_leader(struct blx__io *io, uint64_t id, uint64_t commit);

/* Returns how often any replica of the member was woken. */
uint64_t blx__io_wakes(const struct blx__io *system_io);

/* Returns whether the log is behind the group's floor (group/io/io_meta.h), or behind entries that
 * its disk has lost (group/rollback.h). */
bool blx__io_is_below_floor(const struct blx__io *io);

/* Returns the term and the vote as the log will have them. */
void blx__io_hard_state(const struct blx__io *io, uint64_t *ret_term, uint64_t *ret_vote);

/* Returns the image that a snapshot's data refers to, either the one just fetched or the one
 * loaded from its file. The caller owns it. Blocks only at start. */
struct blx__image;
int blx__io_image_take(struct blx__io *io, const struct raft_buffer *data,
	struct blx__image **ret_image, blx_error *error);

/* Call once for each command that raft applies. Older ones then leave the memory (raft/shed.h). */
void blx__io_applies(struct blx__io *io, const struct raft_buffer *buf);

/* Returns up to which index the log was known to be committed at the start. The start must apply
 * these entries, because their data may be only on disk. It then calls blx__io_replayed(). */
uint64_t blx__io_known_commit(const struct blx__io *io);
void blx__io_replayed(struct blx__io *io);

/* Returns the command of an entry that was not applied yet, borrowed until the next call. Blocks
 * only at the start. */
int blx__io_command(struct blx__io *io, uint64_t index, const struct raft_buffer *buf,
	struct raft_buffer *ret_command, blx_error *error);

/* Keeps the image for raft's next snapshot_put. Takes ownership. */
void blx__io_image_give(struct blx__io *io, struct blx__image *image);

/* Reports a new commit index to the followers without waiting for the next heartbeat.
 * Call after the index moved without an append that carries it. */
void blx__io_commit_notice(struct blx__io *io);

/* A follower has forwarded a request, so its callers may wait for a notice (notices.h). */
void blx__io_hurry_notices(struct blx__io *io);

/* Returns why the last load failed. Code 0: it did not fail. */
const blx_error *blx__io_load_error(const struct blx__io *io);
void blx__io_load_failed(struct blx__io *io, const blx_error *why);

/* Cancels a snapshot that is being written or fetched. */
void blx__io_cancel(struct blx__io *io);

/* Returns the path of a snapshot file. The caller frees it with blx__free(). NULL: out of
 * memory. */
char *blx__io_snapshot_file(const struct blx__io *io, const char *name);

/* Returns the index in the name of the snapshot file that the log continues from. 0: none. */
uint64_t blx__io_recorded_file(const struct blx__io *io);

/* Returns whether a worker gives a fetched file the name with this index. */
bool blx__io_is_naming(const struct blx__io *io, uint64_t index);

/* Returns the size of the recorded file. 0: none. */
uint64_t blx__io_recorded_size(const struct blx__io *io);

/* If the disk is tight, removes the snapshots before that file, once. */
void blx__io_prune(struct blx__io *io);

/* Removes snapshots older than the file with index recorded, except the newest `kept` of
 * them. Call from a worker. */
void blx__io_remove_older(const struct blx__io *io, uint64_t recorded, unsigned kept);

/* Returns whether no snapshot work is under way. */
bool blx__io_idle(const struct blx__io *io);

/* Returns the index of the newest durable snapshot. 0: none. */
uint64_t blx__io_snapshot_index(const struct blx__io *io);

#endif
