/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The commands of an entry in parsed form. A member must know that it understands the whole entry
 * before it applies any command. It parses and checks each command once for that, and applies the
 * result. Pure.
 */
#ifndef BLX_MACHINE_PARSED_H
#define BLX_MACHINE_PARSED_H

#include "store/machine/command.h"

/* The most commands that are parsed at a time. A leader puts no more into an entry. A longer entry
 * is parsed in parts, so that its size does not decide how much memory is needed. */
#define BLX__PARSED_MAX 128

struct blx__parsed_txn {
	int code;                      /* of blx__txn_read() */
	struct blx__txn_reader reader; /* if the code is 0 */
};

static inline void blx__parse_txn(const struct blx__command *command, struct blx__parsed_txn *txn)
{
	txn->code = blx__txn_read(command->body, command->body_len, true, &txn->reader, NULL);
}

struct blx__parsed_command {
	int code;                    /* of blx__command_decode() */
	struct blx__command command; /* if the code is 0; borrows from the entry */
	struct blx__parsed_txn txn;  /* likewise, unless it is a command of the ledger */
};

/* Zeroed: empty. The memory serves all entries of a machine. */
struct blx__parsed {
	struct blx__parsed_command *commands; /* owned */
	size_t count;
	size_t capacity;
	struct blx__entry rest; /* what follows these commands, but for its subjects */
};

void blx__parsed_finish(struct blx__parsed *parsed);

/* Parses the first commands of the entry. BLX_EVERSION: any command of the entry has something
 * that only a later version knows. BLX_ENOMEM. */
int blx__parsed_begin(struct blx__parsed *parsed, const struct blx__entry *entry);

/* Replaces the commands by the next ones. Their count is 0 at the end. BLX_ENOMEM. */
int blx__parsed_next(struct blx__parsed *parsed);

/* Loads the keys of the commands into the cache (kv/preload.h). */
void blx__parsed_preload(const struct blx__parsed *parsed, const struct blx__tree *tree);

#endif
