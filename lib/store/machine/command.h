/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The format of a log entry: a header and the commands of many callers. Integers are little
 * endian. The entry is padded with zeros to a multiple of 8 bytes, because libraft misreads
 * other lengths. Pure.
 */
#ifndef BLX_MACHINE_COMMAND_H
#define BLX_MACHINE_COMMAND_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/ext.h"
#include "store/kv/txn.h"
#include "store/machine/access/subjects.h"

#include <blixard/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Increase this when older members cannot apply the new bytes and an extension does not suffice.
 * An older member then stops; it never skips an entry. The format of each release keeps its
 * reader: tests/releases/. */
#define BLX__ENTRY_FORMAT 2

/* The format of the first release. It is only read: machine/machine_v1.c. */
#define BLX__ENTRY_FORMAT_V1 1

/* These numbers are stored on disk: never reuse one. */
enum blx__command_kind {
	BLX__COMMAND_TXN = 1,   /* a client's transaction; body: kv/txn.h */
	BLX__COMMAND_OWN = 2,   /* a member's own transaction, exempt from rule/rule.h; same body */
	BLX__COMMAND_LEDGER = 3 /* body: machine/shard/ledger_command.h */
};

struct blx__command {
	uint8_t kind;
	uint64_t session;         /* 0: none; a retry is applied again */
	uint64_t session_born_ms; /* cluster time when the session was opened */
	uint64_t seq;             /* number of this write in the session, from 1 */
	uint64_t acked;           /* the caller has received all replies below this number */
	struct blx__ext ext;      /* borrowed */
	const uint8_t *body;      /* borrowed */
	size_t body_len;
	uint64_t digest; /* not encoded; if the body is a part: that of the whole; otherwise 0 */
};

/* Returns the number by which a session tells a retry from another command. */
uint64_t blx__command_digest(const struct blx__command *command);

/* Returns the write that a command of the ledger has a part of. Borrows from both. */
struct blx__ledger_command;
struct blx__command blx__command_within(
	const struct blx__command *outer, const struct blx__ledger_command *ledger);

/* An optional item of the extension, without bytes: members log the steps of this write
 * (group/trace.h). It has no effect on the state, so any version may write it. */
#define BLX__COMMAND_TRACED 1

static inline bool blx__command_is_traced(const struct blx__command *command)
{
	struct blx__ext_item item;

	return command->ext.len > 0 && blx__ext_find(&command->ext, BLX__COMMAND_TRACED, &item);
}

/* Formats the id of a write, which its retries share. A write without a session has none. */
void blx__command_id(uint64_t session, uint64_t seq, char ret_id[BLX_REQUEST_SIZE]);

/* The capacity that blx__command_encode() reserves in addition to the body. It suffices for all
 * that is before the body, unless the extension is large. */
#define BLX__COMMAND_HEAD_GUESS 64

void blx__command_encode(const struct blx__command *command, struct blx__buf *buf);

/* Encodes the transaction as a command without a session: a client's, or a member's own. */
void blx__command_of_txn(const struct blx__txn *txn, struct blx__buf *buf);
void blx__command_of_own(const struct blx__txn *txn, struct blx__buf *buf);

/* BLX_EPROTO: malformed. BLX_EVERSION: unknown kind or required item. The result borrows from
 * data. */
int blx__command_decode(const void *data, size_t len, struct blx__command *ret_command);

/* Checks everything, including the body, that can be refused before the command is logged.
 * error has the reason. */
int blx__command_check(const void *data, size_t len, blx_error *error);

/* What the leader must know about a command before logging it. */
struct blx__command_first {
	struct blx__effort effort; /* effort of applying it */
	const void *together;      /* borrowed: the transaction, if rule/together.h must check
				    * it; otherwise NULL */
	size_t together_len;
	bool is_system; /* it has operations on the system's own keys */
	struct blx__command
		command; /* borrowed; for a part of a write, that of blx__command_within() */
	int verb;        /* of a command of the ledger; -1: it is none */
};

/* Like blx__command_check(). first has no meaning after a failure. */
int blx__command_check_first(
	const void *data, size_t len, struct blx__command_first *first, blx_error *error);

/* Like blx__effort_of_reads(), for the command's transaction. */
uint64_t blx__command_effort_of_reads(const void *data, size_t len, const struct blx__tree *tree,
	const struct blx__effort *ahead);

/* Returns whether a retry of the command is applied only once. False for malformed bytes. */
bool blx__command_may_repeat(const void *data, size_t len);

/* Returns whether only members may send the command. False for malformed bytes. */
bool blx__command_is_own(const void *data, size_t len);

/* Returns whether the command puts nothing, so that the store cannot grow. False for
 * malformed bytes. */
bool blx__command_frees(const void *data, size_t len);

struct blx__entry_header {
	uint64_t origin;      /* id of the leader that created the entry */
	uint64_t incarnation; /* identifies the run of that member */
	uint64_t token;       /* identifies the batch in that run */
	int64_t time_ms;      /* proposed cluster time; ignored if it would go back */
	uint32_t count;       /* number of commands */
	struct blx__ext ext;  /* borrowed */
};

/* Writes an entry: begin, add each command, end. blx__entry_add() counts the commands;
 * header.count is ignored. Check blx__buf_ok() afterwards. */
void blx__entry_begin(struct blx__buf *buf, const struct blx__entry_header *header);
void blx__entry_add(struct blx__buf *buf, const void *command, size_t len);
void blx__entry_end(struct blx__buf *buf);

/* An entry being read. blx__entry_read() starts; blx__entry_next() returns the commands.
 * BLX_EPROTO, BLX_EVERSION. */
struct blx__entry {
	struct blx__entry_header header;
	struct blx__subjects subjects; /* subjects.now: of the command returned last */
	const uint8_t *at;
	const uint8_t *end;
	uint32_t left;
	bool is_v1; /* of format 1: blx__command_decode() cannot read its commands */
};
int blx__entry_read(const void *data, size_t len, struct blx__entry *ret_entry);

/* Returns 1 if the test is true for a command of the entry, otherwise 0. Negative: the entry is
 * malformed, or of format 1. */
int blx__entry_has(const void *data, size_t len, bool (*test)(const uint8_t *command, size_t len));

/* Returns whether blx__command_frees() is true for all commands of the entry. */
bool blx__entry_frees(const void *data, size_t len);

/* Returns the next command's bytes, borrowed. False: no more commands, or malformed. */
bool blx__entry_next(struct blx__entry *entry, const uint8_t **ret_command, size_t *ret_len);

#endif
