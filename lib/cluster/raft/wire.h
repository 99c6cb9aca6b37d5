/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Encodes raft messages in a format of our own, which does not depend on the version of
 * libraft. Decoding checks every field. Sender and receiver are known from the connection and
 * are not encoded.
 */
#ifndef BLX_RAFT_WIRE_H
#define BLX_RAFT_WIRE_H

#include "cluster/raft/libraft.h"
#include "core/base/buf.h"

#include <stddef.h>

/* The limit for the entries in one AppendEntries frame, which always carries at least one
 * entry. A lagging member receives the log in pieces, not in one message. */
#define BLX__WIRE_ENTRIES_BYTES (1024 * 1024)

/* Returns how many entries, counted from first, fit into one frame: at least 1 if there is any. */
unsigned blx__wire_fit(const struct raft_append_entries *args, unsigned first);

/* Returns the length of an encoded AppendEntries with count entries from first on. */
size_t blx__wire_entries_len(
	const struct raft_append_entries *args, unsigned first, unsigned count);

/* Appends the encoded message to buf. For an AppendEntries, encodes only count entries from
 * first on, and adjusts the previous index and term. */
int blx__wire_put(
	struct blx__buf *buf, const struct raft_message *message, unsigned first, unsigned count);

/* The same for an AppendEntries. Returns the CRC-32C of what it has appended. The buffer shows a
 * failure. */
uint32_t blx__wire_put_entries(struct blx__buf *buf, const struct raft_append_entries *args,
	unsigned first, unsigned count);

/*
 * Decodes a message. Allocates with raft_malloc, as libraft expects of a received message; the
 * entries of an AppendEntries are one array and one batch. Fails with BLX_EPROTO if the message
 * is malformed, or BLX_ENOMEM.
 */
int blx__wire_get(const void *data, size_t len, struct raft_message *ret_message);

/* The same for a message that raft gets while data is valid, unless it is an InstallSnapshot. If
 * libraft copies entries anyway, the commands borrow from data. */
int blx__wire_borrow(const void *data, size_t len, struct raft_message *ret_message);

/* Returns whether a decoded message refuses a pre-vote. */
bool blx__wire_refuses_pre_vote(const struct raft_message *message);

/* Returns whether the bytes begin like a request for a vote or a pre-vote. */
bool blx__wire_asks_vote(const uint8_t *data, size_t len);

/* Frees what blx__wire_get() allocated. Only for messages that were not passed to raft. */
void blx__wire_free(struct raft_message *message);

#endif
