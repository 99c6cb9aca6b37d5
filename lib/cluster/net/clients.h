/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index of the clients on other hosts by their keys, made from the records below /:clients. It
 * follows the machine: a client is known from the moment at which its record is applied here until
 * the record is removed. Loop thread only.
 */
#ifndef BLX_NET_CLIENTS_H
#define BLX_NET_CLIENTS_H

#include "core/base/hash.h"
#include "core/base/subject.h"
#include "core/base/table.h"
#include "core/os/stream.h"
#include "store/machine/machine.h"

#include <stdbool.h>

/* The identity of a client. */
struct blx__client_known {
	char name[BLX__SUBJECT_NAME_SIZE];
	bool is_trusted; /* may do everything while access rules are disabled */
};

struct blx__clients {
	struct blx__table names; /* struct known; owned */
	struct blx__table pins;  /* struct pinned: the same, by each key */
	struct blx__hash_key hash_key;
	bool changed; /* clients or access rules have changed since the owner cleared this */
	bool written; /* likewise, but by an entry and not by a snapshot */
};

/* Starts to follow the machine. Call before any entry is applied. */
void blx__clients_begin(struct blx__clients *clients, const struct blx__hash_key *hash_key,
	struct blx__machine *machine);

/* These identify the client at the other end: by its key, or by the name that a CA has signed. They
 * return false if it is not such a client. */
bool blx__clients_find_key(const struct blx__clients *clients, const struct blx__far_end *far_end,
	struct blx__client_known *ret_client);
bool blx__clients_find_name(
	const struct blx__far_end *far_end, struct blx__client_known *ret_client);

/* Call after the machine was destroyed. Zeroed memory is allowed. */
void blx__clients_finish(struct blx__clients *clients);

#endif
