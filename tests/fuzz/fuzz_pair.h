/* SPDX-License-Identifier: Apache-2.0 */
/* Two replicas of a group that apply the same commands, and must stay equal. */
#ifndef BLX_TESTS_FUZZ_PAIR_H
#define BLX_TESTS_FUZZ_PAIR_H

#include "core/base/codec.h"
#include "store/kv/txn_split.h"
#include "store/machine/machine.h"

#define FUZZ_TIME_MS INT64_C(1700000000000)

struct fuzz_pair {
	struct blx__machine *machines[2]; /* owned */
	struct blx__history *history;     /* owned; of the first one */
	struct blx__buf replies[2];       /* to the last command */
	int answer;                       /* the code of these replies */
	unsigned group;
	uint64_t index;
	int64_t time_ms;
	int code;             /* why the run has ended */
	struct blx__buf *raw; /* borrowed; for a seed: takes the steps as raw bytes. May be NULL */
};

/* The pair must be zeroed, apart from raw. Its code says whether this has worked. */
void fuzz_pair_begin(struct fuzz_pair *pair, unsigned group);
void fuzz_pair_end(struct fuzz_pair *pair);

/* seq 0: the command has no session. */
void fuzz_pair_apply(struct fuzz_pair *pair, uint8_t kind, uint8_t seq, struct blx__span body);

/* Restarts the second replica from the image of the first. With an item (bytes key, bytes value),
 * both restart from a file that has this in its ledger. */
void fuzz_pair_restart(struct fuzz_pair *pair, struct blx__reader *item);

/* Appends what the transaction puts into an empty tree. An empty value stands for a removal. */
void fuzz_cargo_put(const struct blx__buf *txn, struct blx__buf *cargo);

#endif
