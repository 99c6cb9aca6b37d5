/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Membership changes and leadership transfers. The leader runs one at a time. guard_member.h
 * decides whether a change is safe; this file carries it out.
 *
 * To change itself, the leader first transfers leadership, and the new leader makes the
 * change. Raft thesis 4.2.2 would allow more, but libraft does not survive it.
 */
#ifndef BLX_GROUP_CHANGES_H
#define BLX_GROUP_CHANGES_H

#include "cluster/net/identity.h"
#include "cluster/raft/members.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__changes {
	struct blx__group *group; /* borrowed */
	struct blx__holder holder;
	bool running; /* raft has a change */
	/* the request behind the change; NULL once it has timed out */
	struct blx__request *request;
	struct blx__request *transfer; /* waits until another member leads */
	uint64_t transfer_to;          /* 0: any voter */
	uint64_t transfer_ns;          /* when it began */
	/* When the latest demotion or removal arrived, and the commit index then (majority.h). */
	uint64_t asked_ns;
	uint64_t asked_index;
};

void blx__changes_init(struct blx__changes *changes, struct blx__group *group);

/* Takes over a membership or transfer request. Leader only. */
void blx__changes_add(struct blx__changes *changes, struct blx__request *request);

/* Changes that the cluster makes for itself. */
enum blx__own_change {
	BLX__CHANGE_ADD,       /* a spare with this name, address and keys */
	BLX__CHANGE_ADD_KNOWN, /* the same for a member that has its id */
	BLX__CHANGE_LEARN,     /* it becomes a learner */
	BLX__CHANGE_PROMOTE,
	BLX__CHANGE_DEMOTE,
	BLX__CHANGE_REMOVE,
	BLX__CHANGE_UPDATE /* it gets this address and these keys */
};

/* Starts a change, unless another one is under way or the change is not safe now. The result
 * appears only in the list of members. Leader only. */
void blx__changes_make(
	struct blx__group *group, enum blx__own_change change, const struct blx__member *member);

/* The next four are in state.c. Returns whether this leader carries out a change. */
bool blx__changes_is_running(const struct blx__group *group);

/* Returns whether the latest configuration is committed. */
bool blx__changes_are_committed(const struct blx__group *group);

/* Returns whether raft would let this leader change the members (raft/guard.h). */
bool blx__changes_are_settled(const struct blx__group *group);

/* Returns whether this member leads, and could start a change or a transfer now. */
bool blx__changes_may_start(const struct blx__group *group);

/* Returns BLX_EPERM if members would send plain text to this address, and nobody allowed that. */
int blx__changes_address_check(
	const struct blx__group *group, const char *address, blx_error *error);

/* Call after role or leader changed, and on each tick. */
void blx__changes_poll(struct blx__changes *changes);

/* Starts to transfer leadership to the voter id, or to the best voter if id is 0. Returns 0
 * or a BLX_E… code. */
int blx__changes_transfer_begin(struct blx__group *group, uint64_t id);

/* Returns the connected voter with the longest log; 0: none. libraft would also choose a voter that
 * is down, and choose it again after each timeout. is_unfit may be NULL.
 */
uint64_t blx__changes_best_voter(
	struct blx__group *group, bool (*is_unfit)(struct blx__group *group, uint64_t id));

#endif
