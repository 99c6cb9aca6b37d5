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
	bool is_removed;    /* the name is that of a copy without a record */
	bool is_by_copy;    /* of a deployment: no node is asked for all its copies at once */
};

/*
 * Adds a source to the array for each journal: an object with "name", of a service or a VM, and
 * "node", and "vm" for a VM. With with_former it also adds the nodes that these have left. Those
 * have "former", "guess" if that is not known, and "failed" if the node has failed. Never quits.
 *
 * The past of a deployment has one source for each node, with "whole". Such a source cannot be
 * followed. "numbered" says that its units have the numbers of their copies. Otherwise "copy" may
 * name the node's only copy.
 */
int logs_sources(const struct ctx *ctx, const struct logs_query *query, bool with_former,
	json_t *sources, blx_error *error);

/* Not an exit code: no node has a helper for logs, and nothing is printed. ctx->error says so. */
#define LOGS_NO_HELPER (-1)

/* Likewise: there is no source, or only removed copies were looked for and no entry was found, or a
 * node has refused a whole source. Its member may be of release 0.3, or the subject may have the
 * right only for some services. */
#define LOGS_NOTHING (-2)

/* Returns the deployment of which a copy could have that name; false: it is no name of a copy. */
bool logs_deployment_of(const char *name, char ret_deployment[BLX_NAME_SIZE]);

/* Prints the entries of the sources in the order of their times. Needs the stopper. Returns the
 * exit code, LOGS_NO_HELPER or LOGS_NOTHING. */
int logs_merge(struct ctx *ctx, const struct logs_query *query, const json_t *sources);

#endif
