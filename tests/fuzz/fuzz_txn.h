/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions made from few bytes, so that a mutation gives another valid transaction. */
#ifndef BLX_TESTS_FUZZ_TXN_H
#define BLX_TESTS_FUZZ_TXN_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "store/machine/machine.h"

/* Reads lines up to their end, and appends the encoded transaction to body. */
void fuzz_txn_get(struct blx__reader *reader, struct blx__buf *body);

/* Writes seeds: transactions of each kind. Before each is the byte txn, or own if a member makes
 * it. Between some of them is the byte pin. */
void fuzz_txn_seeds(struct blx__buf *buf, uint8_t txn, uint8_t own, uint8_t pin);

/* Writes a seed that enables access rules and changes them. txn: as above, for client:alice. */
void fuzz_txn_seed_rights(struct blx__buf *buf, uint8_t txn, uint8_t own);

/* Returns the image of a machine that has applied some of them: with values, one of them with
 * conditions, and a session. The caller owns it. NULL: out of memory. */
struct blx__image *fuzz_image_create(void);

/* Applies an entry without any change, so that the machine does what is due. */
void fuzz_machine_continue(struct blx__machine *machine, uint64_t index);

#endif
