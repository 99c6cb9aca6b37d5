/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers the data directory of each other member, in the file <data>/known. A member that
 * lost its disk has forgotten its votes and the entries that it acknowledged. If it were
 * re-founded under its old name and id and admitted again, two majorities could disagree. The
 * random instance in its identity reveals the new directory.
 *
 * Loading blocks; do it before the loop runs. An addition is durable when its callback fires;
 * until then, messages of the new member must not be processed. Loop thread only.
 */
#ifndef BLX_NET_KNOWN_H
#define BLX_NET_KNOWN_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

/* Ids are never reused, so the entries of removed members stay. */
#define BLX__KNOWN_MAX 4096

struct blx__known;

/* Loads the file. A missing file counts as empty. On BLX_ECORRUPT, error says what to do. */
int blx__known_load(
	struct blx__env *env, const char *dir, struct blx__known **ret_known, blx_error *error);

/* Call when nothing is being written. NULL is allowed. */
void blx__known_destroy(struct blx__known *known);

/* Returns the instance of the member. 0: never seen. */
uint64_t blx__known_instance(const struct blx__known *known, uint64_t id);

/* Returns whether the member has an instance, and its addition has ended. */
bool blx__known_is_durable(const struct blx__known *known, uint64_t id);

/* Remembers a member that was never seen before. Later calls cb once, with 0 or the error of
 * the disk. If this returns BLX_ENOMEM or BLX_ETOOBIG, cb does not fire. */
typedef void (*blx__known_cb)(uint64_t id, int status, void *data);
int blx__known_add(
	struct blx__known *known, uint64_t id, uint64_t instance, blx__known_cb cb, void *data);

bool blx__known_idle(const struct blx__known *known);

#endif
