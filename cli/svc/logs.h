/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs for logs share. logs_sources.c finds the journals of a name, and logs_merge.c
 * reads them side by side. */
#ifndef BLX_CLI_LOGS_H
#define BLX_CLI_LOGS_H

#include "ctx.h"

struct logs_query {
	const char *name;
	int kind;           /* an index of name_kinds */
	blx_logs_opts opts; /* age_ms is that of --since when the command began */
	int64_t since_ms;   /* --since as a time since 1970; 0: it is not given */
	bool is_since_time; /* it was given as a time, and not as a duration */
};

/*
 * Adds a source to the array for each journal: an object with "name", of a service or a VM, and
 * "node", and "vm" for a VM. With with_former it also adds the nodes that these have left. Those
 * have "former", "guess" if that is not known, and "failed" if the node has failed. Never quits.
 */
int logs_sources(const struct ctx *ctx, const struct logs_query *query, bool with_former,
	json_t *sources, blx_error *error);

/* Not an exit code: no node has a helper for logs, and nothing is printed. ctx->error says so. */
#define LOGS_NO_HELPER (-1)

/* Prints the entries of the sources in the order of their times. Needs the stopper. Returns the
 * exit code, or LOGS_NO_HELPER. */
int logs_merge(struct ctx *ctx, const struct logs_query *query, const json_t *sources);

#endif
