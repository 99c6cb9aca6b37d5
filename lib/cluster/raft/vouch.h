/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether to believe a member that acts as a leader or candidate, although it is no voter
 * by the configuration here. It may be a learner that forges messages. It may also have been
 * promoted by an entry that has not arrived (dissertation 4.1).
 *
 * This member finds out in rounds. It asks the voters that it knows for their voters and the end of
 * their logs. An answer with a newer log replaces the list, and the voters in it are asked as well.
 * The sender is believed if it is in the newest list.
 *
 * Otherwise it is refused as long as a majority of that list answers. This keeps raft live: no
 * log in that majority is newer than the one of the list, so it can elect a leader by itself.
 *
 * Without such a majority the sender may be needed. Let voters A and B promote D, with the entry
 * on A and D only, and let A fail. Only D can be elected, and nobody is left to vouch for it. B
 * cannot tell this from a forgery, so it believes the sender after BLX__VOUCH_ROUNDS such rounds.
 *
 * Pure. Times are in any one unit.
 */
#ifndef BLX_RAFT_VOUCH_H
#define BLX_RAFT_VOUCH_H
#include "cluster/raft/voters.h"

#include <stdbool.h>
#include <stdint.h>

/* Rounds in a row without a majority, after which every member is believed. */
#define BLX__VOUCH_ROUNDS 8

/* What a round has found out is forgotten after the time of this many rounds. */
#define BLX__VOUCH_MEMORY 10

/* The voters by the latest configuration of a member, and the last entry of its log. */
struct blx__testimony {
	uint64_t term;
	uint64_t index;
	struct blx__voters voters;
};

/* Zeroed: no round so far. */
struct blx__vouch {
	uint64_t began; /* of the round; 0: there is none */
	struct blx__testimony newest;
	struct blx__voters answered;
	bool is_led;                /* a known voter has led during this round */
	unsigned unconfirmed;       /* rounds in a row before it without that, or a majority */
	struct blx__voters vouched; /* the latest list of another member */
	uint64_t vouched_at;
};

/* Returns whether the time of the round is over. */
bool blx__vouch_is_due(const struct blx__vouch *vouch, uint64_t now, uint64_t round);

/* Begins a round. The caller then asks the voters in newest. */
void blx__vouch_begin(
	struct blx__vouch *vouch, const struct blx__testimony *own, uint64_t now, uint64_t round);

/* Takes an answer. Returns whether it has replaced newest, whose voters the caller then asks. */
bool blx__vouch_hear(struct blx__vouch *vouch, uint64_t from,
	const struct blx__testimony *testimony, uint64_t now);

/* Notes that a known voter leads, so that the sender is not needed. */
void blx__vouch_confirm(struct blx__vouch *vouch);

/* Returns whether a voter has vouched for the member. */
bool blx__vouch_has(const struct blx__vouch *vouch, uint64_t id, uint64_t now, uint64_t round);

/* Returns whether too few voters answer to refuse anybody. */
bool blx__vouch_is_helpless(const struct blx__vouch *vouch);

#endif
