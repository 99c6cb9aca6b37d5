/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The commands that change the ledger: the bodies of BLX__COMMAND_LEDGER. Only members send them.
 * Each may be repeated, and may arrive late. Pure.
 */
#ifndef BLX_MACHINE_LEDGER_COMMAND_H
#define BLX_MACHINE_LEDGER_COMMAND_H

#include "store/machine/shard/ledger.h"

/* These numbers are stored on disk: never reuse one. */
enum blx__ledger_verb {
	BLX__VERB_NOTHING = 0, /* lets libraft look whether a snapshot is due */
	BLX__VERB_MAP = 1,     /* bytes: the map that follows the current one */
	BLX__VERB_LIMIT = 2,   /* limit */

	/* Transactions over groups: shard/commit.h. The first two have the session of the write.
	 * Without one, it is a write of the deciders. */
	BLX__VERB_PREPARE = 3, /* attempt, digest, version, txn; answer: struct blx__vote */
	BLX__VERB_DECIDE = 4,  /* the same, tickets, foreign, and bytes: those of
				  blx__txn_home_keys(); answer: struct blx__ruling */
	BLX__VERB_ASK = 5,     /* attempt: aborts it unless it is decided; answer: its decision */
	BLX__VERB_FINISH = 6,  /* bytes: for each part u64 id, u64 ticket (0: any), u8 verdict */
	BLX__VERB_FORGET = 7,  /* bytes: for each decision u64 deadline, u64 id */
	BLX__VERB_CLOSE = 8,   /* id of a gate; answer: u64 its ticket */
	BLX__VERB_OPEN = 9,    /* the same; answer: u64 the ticket that it had, or 0 */

	/* Moves of slots: shard/mover.h. Answer: u64, the revision of the arrival, or 0. */
	BLX__VERB_BEGIN = 10,   /* move, run */
	BLX__VERB_IMPORT = 11,  /* move, run, part, revision, bytes: machine/shard/cargo.h */
	BLX__VERB_ARRIVE = 12,  /* the same for the last part, floor_ms and time_ms */
	BLX__VERB_FREEZE = 13,  /* move, run: BLX__RUN_SEALED, or any other with no meaning */
	BLX__VERB_RELEASE = 14, /* move, revision: that of the arrival */
	BLX__VERB_PURGE = 15,
	BLX__VERB_REGION = 16, /* bytes: a command of machine/region/region.h */
	BLX__VERB_FLOOR = 17,  /* id: raises map_floor of the holdings; from cluster version 6 */
	BLX__VERBS = 18
};

/* After a FREEZE with this run, the source refuses each BEGIN until the release. Only the source's
 * leader can send it, and does so from cluster version 4. The command has to say so, because the
 * state of a group with shards does not have the cluster version. */
#define BLX__RUN_SEALED 0

#define BLX__FINISH_LEN 17
#define BLX__FORGET_LEN 16

/* The most parts or decisions in one command. */
#define BLX__LEDGER_LIST_MAX 1024

/* The most bytes of results that other groups add to a transaction. */
#define BLX__FOREIGN_MAX (2 * 1024 * 1024)

/* The reply that a write has got, or would get. All bytes are borrowed. */
struct blx__write_reply {
	int code;
	uint64_t revision;
	struct blx__span why;
	struct blx__span body;
};

static inline bool blx__vetoes_any(const struct blx__write_reply vetoes[2])
{
	return vetoes[BLX__THEN].code != 0 || vetoes[BLX__ELSE].code != 0;
}

/* Each verb has only some of the fields. All bytes are borrowed. */
struct blx__ledger_command {
	uint8_t verb;
	uint64_t id;
	struct blx__span bytes;
	struct blx__quota limit;

	struct blx__attempt attempt;
	uint64_t digest;  /* of the whole transaction, as its session knows it */
	uint64_t version; /* of the map by which the transaction was divided */
	struct blx__span txn;
	struct blx__span tickets; /* as in struct blx__decision */
	struct blx__span foreign[2];
	struct blx__write_reply vetoes[2]; /* of the votes, for each branch */

	struct blx__slot_move move;
	uint64_t run;
	uint64_t part;
	uint64_t revision; /* of the source */
	int64_t floor_ms;  /* of the source's sessions */
	int64_t time_ms;   /* of the source */
};

void blx__ledger_command_put(struct blx__buf *buf, const struct blx__ledger_command *command);

/* BLX_EPROTO. BLX_EVERSION: an unknown verb. */
int blx__ledger_command_get(const void *data, size_t len, struct blx__ledger_command *ret_command);

/* Who may send a verb. */
enum blx__sender {
	BLX__SENDER_LEADER = 0, /* of the group itself */
	BLX__SENDER_HOLDER,     /* a member that may hold replicas */
	BLX__SENDER_MEMBER
};

enum blx__sender blx__ledger_verb_sender(uint8_t verb);

/* Returns whether the verb has a transaction. */
bool blx__ledger_verb_has_txn(uint8_t verb);

/* Returns whether a full disk must take the verb, because it ends what blocks others. */
bool blx__ledger_verb_frees(uint8_t verb);

/* Returns the time to apply the command, besides that of its transaction. */
uint64_t blx__ledger_command_ns(const struct blx__ledger_command *command);

/* The answer to BLX__VERB_PREPARE. */
struct blx__vote {
	uint64_t ticket; /* 0: the write was applied before, and nothing is prepared */
	struct blx__findings findings; /* with a ticket */
	/* For each branch, the code and the reason if it violates a rule for records. That counts
	 * only if the transaction takes the branch, which the home decides. */
	struct blx__write_reply vetoes[2];
	struct blx__write_reply reply; /* without a ticket */
};

void blx__vote_put(struct blx__buf *buf, const struct blx__vote *vote);
bool blx__vote_get(const void *data, size_t len, struct blx__vote *ret_vote);

/* The answer to BLX__VERB_DECIDE. An attempt may be aborted although its write has a good reply:
 * then another attempt has committed it. */
struct blx__ruling {
	uint8_t verdict;
	int64_t time_ms; /* of the home */
	struct blx__write_reply reply;
};

void blx__ruling_put(struct blx__buf *buf, const struct blx__ruling *ruling);
bool blx__ruling_get(const void *data, size_t len, struct blx__ruling *ret_ruling);

#endif
