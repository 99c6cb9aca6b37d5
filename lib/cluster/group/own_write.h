/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions that the member itself writes. They are handled like any other request, but
 * have no session. If the outcome of one is unknown, the next leader may decide it again, so
 * the transaction must check the values it relies on. Loop thread only.
 */
#ifndef BLX_GROUP_OWN_WRITE_H
#define BLX_GROUP_OWN_WRITE_H

#include "store/kv/txn.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Called at the end of the write, never from inside blx__own_write(). */
typedef void (*blx__own_write_cb)(int code, void *data, uint64_t number);

struct blx__own_write_opts {
	bool here_only; /* fail instead of forwarding to another leader, which has its own view */
	/* A write of the deciders, whose keys may be in any groups, with any leaders. Without
	 * shards it is the same as here_only. */
	bool over_groups;
	blx__own_write_cb cb;
	void *data;
	uint64_t number; /* passed back to cb */
};

/* Encodes and submits the transaction. Without options it goes to the one group of its keys.
 * BLX_ENOMEM: cb is not called. */
int blx__own_write(struct blx__group *group, const struct blx__txn *txn,
	const struct blx__own_write_opts *opts);

#endif
