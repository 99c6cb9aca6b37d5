/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the operator that the member's records may not say what runs. */
#ifndef BLX_CLI_STALE_H
#define BLX_CLI_STALE_H

#include "ctx.h"

struct stale {
	blx_staleness state;
	char text[200]; /* empty: the replica is current */
};

/* Call on a connection, before a local read of the path; NULL: of a list. After an error the
 * replica counts as current, because the read reports that error itself. */
void stale_check(struct ctx *ctx, const char *path, struct stale *ret_stale);
/* Prints the text on standard error. */
void stale_warn(const struct ctx *ctx, const struct stale *stale);
/* Adds the key "stale" to the JSON output for a stale record. Returns the record. */
json_t *stale_add(const struct ctx *ctx, const struct stale *stale, json_t *record);

/* exit_unless() for a verb that shows a state, but EXIT_NOQUORUM if that state is stale. */
int stale_exit_code(const struct stale *stale, int exit_code, bool is_well);

#endif
