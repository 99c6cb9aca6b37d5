/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a written value is bound to: a lease, or a time to live.
 *
 * A value with a time to live has a lease of its own. The id of this lease follows from the
 * path, so the next put with a time to live renews the same lease. The value and its lease
 * live only while the other one exists (kv/keep.h). Deleting the value therefore ends the
 * lease in the same transaction, and the end of the lease removes the value.
 */
#ifndef BLX_API_BIND_H
#define BLX_API_BIND_H

#include "store/kv/txn.h"

#include <blixard/store.h>
#include <stdbool.h>
#include <stdint.h>

/* At most one of the two is set. */
struct blx__binding {
	uint64_t lease_id; /* 0: none */
	uint32_t ttl_ms;   /* 0: none */
};

/* Reads the binding from the options. what starts the error message. puts: the call writes one
 * value. Other calls must not have a binding. BLX_EINVAL. */
int blx__binding_get(const blx_write_opts *opts, const char *what, bool puts,
	struct blx__binding *ret_binding, blx_error *error);

/* Adds the guard that the lease exists, if the binding has one. */
int blx__binding_add_guard(struct blx__txn *txn, const struct blx__binding *binding);

/* Adds the put. Its kind may change. */
int blx__binding_add_put(
	struct blx__txn *txn, const struct blx__txn_line *put, const struct blx__binding *binding);

/* Adds a read of the lease, if the binding has one. */
int blx__binding_add_look(struct blx__txn *txn, const struct blx__binding *binding);

#endif
