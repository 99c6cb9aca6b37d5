/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Raft configurations: decode, copy, compare, and keep the history of configurations in a log.
 * libraft has no public decoder, and its own reader trusts the bytes; this one checks every
 * bound. Configurations are allocated with libraft's allocator; close them with
 * raft_configuration_close(). Loop thread only.
 */
#ifndef BLX_RAFT_CONF_H
#define BLX_RAFT_CONF_H

#include "cluster/raft/libraft.h"
#include "cluster/raft/members.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Longer than the longest name and address joined. */
#define BLX__CONF_ADDRESS_LEN_MAX 1023

/* Decodes libraft's format: u8 1, u64 n, n times (u64 id, text and NUL, u8 role), padding to a
 * multiple of 8. ret_conf need not be initialised. Fails with BLX_ECORRUPT, BLX_ETOOBIG or
 * BLX_ENOMEM. */
int blx__conf_decode(const void *data, size_t len, struct raft_configuration *ret_conf);

/* Zeroes the end of a configuration that libraft has encoded. libraft leaves old memory there,
 * which would go to disks and peers. */
void blx__conf_clear_padding(const struct raft_buffer *buf);

/* Fails with BLX_ENOMEM. ret_conf need not be initialised. */
int blx__conf_copy(const struct raft_configuration *conf, struct raft_configuration *ret_conf);

/* True if both have the same servers in the same order. */
bool blx__conf_equal(const struct raft_configuration *a, const struct raft_configuration *b);

unsigned blx__conf_voters(const struct raft_configuration *conf);

/* Returns NULL if no server has that id. */
const struct raft_server *blx__conf_find(const struct raft_configuration *conf, raft_id id);
bool blx__conf_is_voter(const struct raft_configuration *conf, raft_id id);

/* True if the server is the only voter. */
bool blx__conf_sole_voter(const struct raft_configuration *conf, raft_id id);

/* The configurations in a log, oldest first. */
struct blx__conf_version {
	raft_index index;               /* of the entry that holds it */
	struct raft_configuration conf; /* owned */
};

struct blx__conf_history {
	struct blx__conf_version *versions; /* owned */
	size_t count;
	size_t cap;
};

void blx__conf_history_init(struct blx__conf_history *history);
void blx__conf_history_finish(struct blx__conf_history *history);

/* Copies the configuration of the entry at index into the history, and removes all versions at
 * or after index. Fails with BLX_ENOMEM or a code of blx__conf_decode(), and then changes
 * nothing. */
int blx__conf_history_push(
	struct blx__conf_history *history, raft_index index, const struct raft_configuration *conf);
int blx__conf_history_push_encoded(
	struct blx__conf_history *history, raft_index index, const struct raft_buffer *buf);

/* Removes the versions of the entries from index on, which the log has truncated. */
void blx__conf_history_truncate(struct blx__conf_history *history, raft_index index);

/* Everything up to index is committed. Removes the versions that a truncation can no longer
 * bring back. */
void blx__conf_history_commit(struct blx__conf_history *history, raft_index index);

/* Returns the newest version at or below index, or NULL. */
const struct blx__conf_version *blx__conf_history_at(
	const struct blx__conf_history *history, raft_index index);

/* Returns the newest version, or NULL. */
const struct blx__conf_version *blx__conf_history_last(const struct blx__conf_history *history);

#endif
