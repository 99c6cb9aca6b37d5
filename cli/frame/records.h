/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the records of the system's namespace. */
#ifndef BLX_CLI_RECORDS_H
#define BLX_CLI_RECORDS_H

#include "ctx.h"

/* Returns a record with all its fields as JSON. NULL: out of memory. */
json_t *record_whole(const blx_record *record);
/* The same for a service, with the computed field "restart_pending". */
json_t *record_service_json(const blx_record *service);

/* Connects, and returns the options of a service call: the rest of the timeout, --wait, and a
 * progress callback. */
blx_service_opts svc_opts_of(struct ctx *ctx);

/* Migrates the service or VM of the first argument to --to. how may be NULL. */
int migrate_by(struct ctx *ctx, const blx_vm_migrate_opts *how);

/* Returns the path of the record that the first argument names. */
const char *record_path(const struct ctx *ctx, int kind);
/* Returns a field of a record, or with NULL all of them. The run owns the result. */
json_t *record_get(const struct ctx *ctx, const blx_record *record, const char *field);
/* Sets a field of a record, or quits. */
void record_set(const struct ctx *ctx, blx_record *record, const char *field, const json_t *value);

/* Adds computed fields to records: begin reads their data once, fill adds them to each record. For
 * record_show(), begin may be NULL. */
struct record_more {
	void (*begin)(struct ctx *ctx, void *data);
	void (*fill)(const char *name, json_t *root, void *data);
	void *data;
};

/* List all records of a kind, or show the record named by the first argument. more may be NULL. */
int record_ls(struct ctx *ctx, int kind, const struct record_more *more);
int record_show(struct ctx *ctx, int kind, const struct record_more *more);
/* The same as functions of verbs, for the kind in their field "record". */
int record_verb_ls(struct ctx *ctx);
int record_verb_show(struct ctx *ctx);

/* Returns whether the cluster is not the primary, so that its records of services do not say what
 * runs here. Then also prints that. Needs a connection. */
bool record_warn_elsewhere(struct ctx *ctx);

/* Connects, and prints where the workloads of the nodes in the arguments would go; with all, also
 * those that the leader does not move by itself. Returns EXIT_CONFLICT if one fits on no node. */
int place_without(struct ctx *ctx, int strategy, bool all);

/* ---- stale.c ---- */

/* Tells the operator that the member's records may not say what runs. */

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
