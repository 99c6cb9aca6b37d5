/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the records of the system's namespace. */
#ifndef BLX_CLI_RECORDS_H
#define BLX_CLI_RECORDS_H

#include "ctx.h"

struct stale;
struct verdict;
struct verdicts;

/* Returns all fields of a record. NULL: out of memory. */
json_t *record_whole(const blx_record *record);
/* Returns all fields of a service, with "verdict", "cause", "ready" and "restart_pending". NULL:
 * out of memory. */
json_t *record_service_json(const blx_record *service, const struct verdict *verdict);

/* Connects, and returns the options of a service call: the rest of the timeout, --wait, and a
 * progress callback. */
blx_service_opts svc_opts_of(struct ctx *ctx);

/* Returns --bandwidth in bytes a second; 0: it is not given. */
uint64_t take_bandwidth(const struct ctx *ctx);
/* Warns if the last stop of the service or VM of the first argument was a kill. Returns the record
 * of that service; NULL: there is none. */
const blx_record *warn_if_killed(const struct ctx *ctx);
/* Migrates the service or VM of the first argument to --to. how may be NULL. */
int migrate_by(struct ctx *ctx, const blx_vm_migrate_opts *how);

/* Returns whether a service with this manager is the workload of a driver, and has no unit. */
bool record_is_driven(const char *manager);
/* Returns the "detail" of a service or VM with its verdict; "" if the cause of the verdict takes
 * its place. */
const char *record_detail(const json_t *record);
/* Returns the NOTE that "svc ls" and "vm ls" print for a record. The run owns it. */
const char *record_note(const struct ctx *ctx, const blx_list_entry *entry,
	const blx_record *record, const struct verdict *verdict);
/* The cell with the verdict for people. */
void record_add_verdict(struct out_table *table, const json_t *record);
/* Returns whether the guest of a running VM is paused. */
bool record_is_paused(const json_t *record);
/* Returns the state of a service or a VM for people. The record on a lost host stays "Running". */
const char *record_state(const json_t *record);
/* Returns the path of the record that the first argument names. */
const char *record_path(const struct ctx *ctx, int kind);
/* Returns a field of a record, or with NULL all of them. The run owns the result. */
json_t *record_get(const struct ctx *ctx, const blx_record *record, const char *field);
/* Sets a field of a record, or quits. */
void record_set(const struct ctx *ctx, blx_record *record, const char *field, const json_t *value);

/* Adds computed fields to records: begin, which may be NULL, reads their data once, and fill adds
 * them to each record. */
struct record_more {
	const void *(*begin)(struct ctx *ctx);
	void (*fill)(const struct ctx *ctx, const char *name, json_t *root, const void *data);
};

/* Functions of verbs that list all records, or show that of the first argument. The verb's field
 * "record" is the kind, and its "data" is a struct record_more or NULL. */
int record_verb_ls(struct ctx *ctx);
int record_verb_show(struct ctx *ctx);

/* Returns whether the cluster is not the primary, so that its records of services do not say what
 * runs here. Then also prints that. Needs a connection. */
bool record_warn_elsewhere(struct ctx *ctx);
/* Prepares to judge many records. Finish the result with blx__verdicts_finish(). */
struct verdicts record_begin_verdicts(struct ctx *ctx, const struct stale *stale);
/* Frees them, and warns if a sharded service was read from an outdated replica. */
void record_end_verdicts(const struct ctx *ctx, struct verdicts *verdicts);
/* Judges the service or VM of the first argument. Warns likewise, and returns whether it is as
 * wanted in this cluster. */
bool record_judge(struct ctx *ctx, const blx_record *record, const struct stale *stale,
	struct verdict *ret_verdict);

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
struct stale stale_check(const struct ctx *ctx, const char *path);
/* The same, followed by stale_warn(). */
struct stale stale_report(const struct ctx *ctx, const char *path);
/* Prints the text on standard error. */
void stale_warn(const struct ctx *ctx, const struct stale *stale);
/* Adds the key "stale" to the JSON output for a stale record. Returns the record. */
json_t *stale_add(const struct ctx *ctx, const struct stale *stale, json_t *record);

/* exit_unless() for a verb that shows a state, but EXIT_NOQUORUM if that state is stale. */
int stale_exit_code(const struct stale *stale, int exit_code, bool is_well);

#endif
