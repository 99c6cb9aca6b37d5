/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The machines of three groups, and the commands of a coordinator and a mover, one by one.
 *
 * Each group has two replicas. One restarts from its own snapshot before every entry, and must
 * answer and hold the same as the other. So each test also covers a restart at each of its steps.
 *
 * The prefix "/s" has four slots. A transaction is a text of words: "?b" the key exists, "?b=1" it
 * has that value, "b=1" put, "b=1@c" put while c exists, "b" get, "-b" delete the tree, "|" else. A
 * key is below the prefix, unless it begins with '/'.
 */
#ifndef BLX_UNIT_MACHINE_GROUPS_H
#define BLX_UNIT_MACHINE_GROUPS_H

#include "entries.h"
#include "store/machine/shard/ledger_command.h"

#define GROUPS 3

/* The slots of the keys a, b, c and e, as bits. */
enum { SLOT_A = 1, SLOT_B = 2, SLOT_C = 4, SLOT_E = 8 };

struct group {
	struct entries steady;
	struct entries restarted;
	struct blx__buf answer; /* owned; the body of the last reply */
	uint64_t revision;      /* of the last reply */
	struct blx__buf log;    /* owned; the bytes of each entry, after their length */
};

extern struct group groups[GROUPS];

/* The prefix of later maps and moves. Without slots, a map has none. */
extern struct blx__prefix groups_prefix;

/* Begins without shards. */
void groups_init(void);
/* Begins with a in group 0, b and e in group 1, and c in group 2. */
void groups_init_sharded(void);
void groups_finish(void);

void groups_pass(int64_t ms);
struct blx__machine_inside group_inside(unsigned group);

/* These return the code of the reply. seq: in the session of the tests; 0: without a session. */
int group_write(unsigned group, uint64_t seq, const char *txn);
int group_command(unsigned group, const struct blx__ledger_command *command);
int group_gate(unsigned group, uint8_t verb, uint64_t id);

/* Applies a map of this version that has the prefix. */
int group_map(unsigned group, uint64_t version);

/* Applies the entry of the group's log that the machine lacks first. Returns false if it has all.
 */
bool group_replay(unsigned group, struct blx__machine *machine);

/* Returns the last answer as a number. */
uint64_t group_number(unsigned group);

/* Returns "value/version", "absent" or "moved". Valid until the next call. */
const char *group_get(unsigned group, const char *name);

/* Returns how many records of that kind the ledger has. */
unsigned group_count(unsigned group, enum blx__ledger_kind kind);

/* ---- moves ---- */

/* Returns the command with which all steps of a new move begin. */
struct blx__ledger_command move_of(unsigned from, unsigned to, uint8_t slots);

/* Sends a step to the group that it is for. IMPORT and ARRIVE carry the slots and the sessions, as
 * the source has them now. A part that is taken counts up move->part. */
int move_step(struct blx__ledger_command *move, uint8_t verb);

void move_all(unsigned from, unsigned to, uint8_t slots);

/* ---- attempts ---- */

#define ATTEMPT_MS 3000

/* Freed by groups_finish(). */
struct attempt {
	struct blx__attempt attempt;
	uint64_t seq;
	uint64_t version;
	struct blx__buf txn;
	uint8_t groups[16];
	struct blx__buf bytes[GROUPS]; /* of each vote */
	struct blx__vote votes[GROUPS];
	struct blx__ruling ruling; /* borrows from the answer of the home */
};

/* Divides the transaction by what the groups hold now. The first key is that of the home. */
struct attempt *attempt_of(uint64_t seq, const char *txn);

int attempt_prepare(struct attempt *attempt, unsigned group);
/* Returns the verdict. */
uint8_t attempt_decide(struct attempt *attempt);
/* Returns the verdict for the part with that ticket. */
uint8_t attempt_ask(const struct attempt *attempt, unsigned group, uint64_t ticket);
void attempt_finish(
	const struct attempt *attempt, unsigned group, uint64_t ticket, uint8_t verdict);
int attempt_forget(const struct attempt *attempt);

/* Decides, and finishes each part that has voted. Returns the code of the write. */
int attempt_end(struct attempt *attempt);

#endif
