/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ledger: what a group stores about shards and about transactions over several groups. It is a
 * second tree beside the store. So it is in images, snapshots and the hash, but has no revisions,
 * and no client reads or writes it. It also has the role of a cluster among regions. Without both
 * it is empty. Pure.
 */
#ifndef BLX_MACHINE_LEDGER_H
#define BLX_MACHINE_LEDGER_H

#include "core/base/subject.h"
#include "store/kv/tree.h"
#include "store/kv/txn_split.h"
#include "store/machine/shard/holdings.h"

/* The first byte of each key. These are stored on disk: never reuse one. */
enum blx__ledger_kind {
	BLX__LEDGER_DECISION = 'd', /* deadline, id */
	BLX__LEDGER_GATE = 'g',     /* id; its ticket */
	BLX__LEDGER_HOLDINGS = 'h', /* machine/shard/holdings.h */
	BLX__LEDGER_LOCK = 'l',     /* hash of <prefix>/<x>, id */
	BLX__LEDGER_MAP = 'm',      /* machine/shard/shard_map.h, in the system group */
	BLX__LEDGER_PREPARED = 'p', /* id */
	BLX__LEDGER_REGION = 'r',   /* machine/region/region.h, in the system group */
	BLX__LEDGER_STAGED = 's'    /* number of a piece; machine/shard/cargo.h */
};

/* The kind, and up to two numbers that sort as numbers. */
struct blx__ledger_key {
	uint8_t bytes[17];
	size_t len;
};

struct blx__ledger_key blx__ledger_key(enum blx__ledger_kind kind);
struct blx__ledger_key blx__ledger_key1(enum blx__ledger_kind kind, uint64_t first);
struct blx__ledger_key blx__ledger_key2(
	enum blx__ledger_kind kind, uint64_t first, uint64_t second);

/* Returns number i of the item's key. */
uint64_t blx__ledger_number(const struct blx__item *item, unsigned i);

/* These return a borrowed item, or NULL: that with this key, and those whose keys begin with it. */
struct blx__item *blx__ledger_get(const struct blx__tree *ledger, struct blx__ledger_key key);
struct blx__item *blx__ledger_first(
	struct blx__cursor *cursor, const struct blx__tree *ledger, struct blx__ledger_key key);
struct blx__item *blx__ledger_next(struct blx__cursor *cursor, struct blx__ledger_key key);

/* Frees value. BLX_ENOMEM, also if the buffer has failed. */
int blx__ledger_put(struct blx__tree **ledger, struct blx__ledger_key key, struct blx__buf *value);
int blx__ledger_delete(struct blx__tree **ledger, struct blx__ledger_key key);

/* Checks an item from a file. The functions below rely on it. BLX_ECORRUPT, BLX_ENOMEM. */
int blx__ledger_item_check(const struct blx__item *item);

void blx__ledger_holdings(const struct blx__tree *ledger, struct blx__holdings *ret_holdings);
void blx__ledger_map(const struct blx__tree *ledger, struct blx__shard_map *ret_map);

/* A ticket names the command that made a record. A later command has a greater one. */
static inline uint64_t blx__ticket_of(uint64_t index, uint32_t position)
{
	return index << 16 | (position & 0xffff);
}

static inline uint64_t blx__ticket_index(uint64_t ticket)
{
	return ticket >> 16;
}

/* ---- transactions over groups ---- */

/* One attempt to commit a transaction. A retry is another attempt. */
struct blx__attempt {
	uint64_t id;          /* random */
	uint64_t deadline_ms; /* by the time of its home, which commits nothing after it */
	uint8_t home;         /* the group that decides */

	/* These are zero before cluster version BLX__FORMAT_CONTENTION. */
	uint8_t position; /* in its batch (shard/commit.h); less than id */
	/* These two only tell shard/wait_queue.h how a step waits. From BLX__FORMAT_INTENTS on,
	 * retries is the age of an ordered step's transaction (shard/intent.h), and otherwise 0. */
	uint8_t retries;
	bool is_ordered; /* it has no lock in a higher group, so it may wait */
};

#define BLX__FORMAT_CONTENTION 4
#define BLX__FORMAT_INTENTS    5

/* Returns the id of the first attempt of its batch. */
static inline uint64_t blx__attempt_first_id(const struct blx__attempt *attempt)
{
	return attempt->id - attempt->position;
}

/* Returns the next attempt of its batch. */
static inline struct blx__attempt blx__attempt_after(const struct blx__attempt *attempt)
{
	struct blx__attempt next = *attempt;

	next.id++;
	next.position++;
	return next;
}

void blx__attempt_put(struct blx__buf *buf, const struct blx__attempt *attempt);
struct blx__attempt blx__attempt_get(struct blx__reader *reader);

/* These numbers are stored on disk. */
enum blx__verdict { BLX__VERDICT_ABORT = 0, BLX__VERDICT_THEN = 1, BLX__VERDICT_ELSE = 2 };

/* A part that waits for its verdict. All bytes are borrowed. */
struct blx__prepared {
	struct blx__attempt attempt;
	uint64_t ticket;
	struct blx__subject subject; /* with the next two for the audit */
	uint64_t session;
	uint64_t seq;
	struct blx__span part; /* kv/txn_split.h */
	uint32_t more_bytes; /* with the next one: the most that either branch adds to the store */
	uint32_t more_keys;
};

void blx__prepared_put(struct blx__buf *buf, const struct blx__prepared *prepared);
struct blx__prepared blx__prepared_of(const struct blx__item *item);

/* The verdict of an attempt, in its home. */
struct blx__decision {
	uint8_t verdict;
	/* For each prepared part: u8 group, u64 ticket. The verdict holds only for these. A late
	 * copy of the request to prepare makes another part, which is aborted. Borrowed. */
	struct blx__span tickets;
};

#define BLX__DECISION_TICKET_LEN 9

void blx__decision_put(struct blx__buf *buf, const struct blx__decision *decision);
struct blx__decision blx__decision_get(struct blx__reader *reader);
struct blx__decision blx__decision_of(const struct blx__item *item);

/* Returns the verdict for the part of that group with that ticket. */
uint8_t blx__decision_for(const struct blx__decision *decision, unsigned group, uint64_t ticket);

/* A lock covers <prefix>/<x> and all below it. Two of these may share a lock, which only makes
 * them wait for each other. */
struct blx__lock {
	uint64_t ticket;
	bool is_exclusive;
};

void blx__lock_put(struct blx__buf *buf, const struct blx__lock *lock);

/* Returns whether a lock with a ticket up to this one keeps a reader from <prefix>/<x>, or a
 * writer. The locks of attempt own, and of the earlier ones of its batch, do not count. */
struct blx__lock_question {
	uint64_t hash; /* blx__prefix_lock() */
	bool is_writer;
	uint64_t ticket_max;
	const struct blx__attempt *own; /* borrowed; NULL: none */
};
bool blx__ledger_is_locked(
	const struct blx__tree *ledger, const struct blx__lock_question *question);

/* Returns whether any key is locked. Most writes then need not hash theirs. */
bool blx__ledger_has_locks(const struct blx__tree *ledger);

/* Returns whether a part is prepared whose ticket is not greater. */
bool blx__ledger_has_prepared(const struct blx__tree *ledger, uint64_t ticket_max);

/* Returns whether a prepared part has a key in the slice. */
bool blx__ledger_has_prepared_in(const struct blx__tree *ledger, const struct blx__slice *slice);

/* While a gate is closed, the group commits no attempt, and no slot changes its state there. */
bool blx__ledger_is_gated(const struct blx__tree *ledger);

#endif
