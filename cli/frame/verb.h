/* SPDX-License-Identifier: Apache-2.0 */
/* The table of verbs, used by parsing, help and completion. A verb is a function that takes the
 * context of its run and returns the exit code. */
#ifndef BLX_CLI_VERB_H
#define BLX_CLI_VERB_H

#include "opt.h"

struct ctx;

enum verb_flags {
	VERB_MEMBER = 1,  /* talks to a member: takes --socket and --timeout */
	VERB_TIMEOUT = 2, /* takes --timeout only */
	VERB_SAME = 4,    /* its arguments are things of one kind; a message names a single one */
	VERB_HERE = 8,    /* changes the member that it talks to, which must therefore be named */
	VERB_DRAWS = 16,  /* --output may also be svg or html */
	VERB_LONG = 32 /* may outlast its timeout, or handles signals: a shell starts a process */
};

struct verb {
	const char *noun;  /* NULL ends the table */
	const char *name;  /* NULL: the noun is the verb */
	const char *words; /* the arguments, as the usage line shows them */
	size_t words_min;
	size_t words_max;
	unsigned flags; /* enum verb_flags */
	const char *summary;
	const char *notes;      /* more text for its help; may be NULL */
	const struct opt *opts; /* its own options; may be NULL */
	int (*run)(struct ctx *ctx);
};

#define VERB_WORDS_ANY ((size_t)-1)

extern const struct verb verbs[];

/* The options of all verbs, and those for verbs with VERB_MEMBER or VERB_TIMEOUT. */
extern const struct opt verb_opts_common[];

/* Finds a verb. For a noun without verbs, name is ignored. Returns NULL if there is no such
 * verb. */
const struct verb *verb_find(const char *noun, const char *name);
/* Returns the first verb of a noun, or NULL if there is no such noun. */
const struct verb *verb_first(const char *noun);
/* Returns whether the verb takes this option of the common table. */
bool verb_takes(const struct verb *verb, const struct opt *opt);

int kv_get(struct ctx *ctx);
int kv_ls(struct ctx *ctx);
int kv_put(struct ctx *ctx);
int kv_cas(struct ctx *ctx);
int kv_rm(struct ctx *ctx);
int kv_txn(struct ctx *ctx);
int kv_locate(struct ctx *ctx);
int kv_export(struct ctx *ctx);
int kv_import(struct ctx *ctx);
int apply_run(struct ctx *ctx);
int shard_add(struct ctx *ctx);
int shard_rebalance(struct ctx *ctx);
int shard_move(struct ctx *ctx);
int shard_rm(struct ctx *ctx);
int shard_map(struct ctx *ctx);
int shard_status(struct ctx *ctx);
int region_token(struct ctx *ctx);
int region_pair(struct ctx *ctx);
int region_pairs(struct ctx *ctx);
int region_unpair(struct ctx *ctx);
int region_follow(struct ctx *ctx);
int region_status(struct ctx *ctx);
int region_pause(struct ctx *ctx);
int region_resume(struct ctx *ctx);
int region_promote(struct ctx *ctx);
int region_demote(struct ctx *ctx);
int region_diff(struct ctx *ctx);
int region_accept(struct ctx *ctx);
int region_replay(struct ctx *ctx);
int acl_set(struct ctx *ctx);
int acl_ls(struct ctx *ctx);
int acl_rm(struct ctx *ctx);
int acl_test(struct ctx *ctx);
int config_get(struct ctx *ctx);
int config_set(struct ctx *ctx);
int config_unset(struct ctx *ctx);
int config_ls(struct ctx *ctx);
int status_show(struct ctx *ctx);
int doctor(struct ctx *ctx);
int top_show(struct ctx *ctx);
int metrics_show(struct ctx *ctx);
int cluster_init(struct ctx *ctx);
int cluster_join(struct ctx *ctx);
int cluster_leave(struct ctx *ctx);
int cluster_status(struct ctx *ctx);
int cluster_wait(struct ctx *ctx);
int cluster_members(struct ctx *ctx);
int cluster_transfer(struct ctx *ctx);
int cluster_promote(struct ctx *ctx);
int cluster_demote(struct ctx *ctx);
int cluster_remove(struct ctx *ctx);
int snapshot_save(struct ctx *ctx);
int snapshot_verify(struct ctx *ctx);
int snapshot_inspect(struct ctx *ctx);
int recover(struct ctx *ctx);
int token_create(struct ctx *ctx);
int token_ls(struct ctx *ctx);
int token_rm(struct ctx *ctx);
int client_enroll(struct ctx *ctx);
int client_ls(struct ctx *ctx);
int client_rm(struct ctx *ctx);
int node_run(struct ctx *ctx);
int node_key(struct ctx *ctx);
int cluster_set_addresses(struct ctx *ctx);
int node_rebuild(struct ctx *ctx);
int node_rotate_key(struct ctx *ctx);
int lease_grant(struct ctx *ctx);
int lease_keep(struct ctx *ctx);
int lease_revoke(struct ctx *ctx);
int lease_ls(struct ctx *ctx);
int lock(struct ctx *ctx);
int elect(struct ctx *ctx);
int view_declare(struct ctx *ctx);
int view_get(struct ctx *ctx);
int view_ls(struct ctx *ctx);
int view_rm(struct ctx *ctx);
int node_drain(struct ctx *ctx);
int node_undrain(struct ctx *ctx);
int node_label(struct ctx *ctx);
int node_set(struct ctx *ctx);
int node_set_address(struct ctx *ctx);
int bench(struct ctx *ctx);
int check_perf(struct ctx *ctx);
int health(struct ctx *ctx);
int events(struct ctx *ctx);
int why_show(struct ctx *ctx);
int node_ls(struct ctx *ctx);
int node_show(struct ctx *ctx);
int svc_ls(struct ctx *ctx);
int svc_show(struct ctx *ctx);
int svc_cas(struct ctx *ctx);
int svc_define(struct ctx *ctx);
int svc_adopt(struct ctx *ctx);
int svc_set(struct ctx *ctx);
int svc_rm(struct ctx *ctx);
int svc_release(struct ctx *ctx);
int svc_start(struct ctx *ctx);
int svc_stop(struct ctx *ctx);
int svc_restart(struct ctx *ctx);
int svc_status(struct ctx *ctx);
int svc_owner(struct ctx *ctx);
int svc_can_run(struct ctx *ctx);
int svc_logs(struct ctx *ctx);
int vm_logs(struct ctx *ctx);
int vm_console(struct ctx *ctx);
int vm_balloon(struct ctx *ctx);
int vm_copy_disks(struct ctx *ctx);
int debug_rpc(struct ctx *ctx);
int debug_timeline(struct ctx *ctx);
int debug_trace(struct ctx *ctx);
int svc_migrate(struct ctx *ctx);
int svc_reassign(struct ctx *ctx);
int migrate_abort(struct ctx *ctx);
int migrate_history(struct ctx *ctx);
int failover(struct ctx *ctx);
int guard(struct ctx *ctx);
int gate(struct ctx *ctx);
int place_plan(struct ctx *ctx);
int place_explain(struct ctx *ctx);
int place_why_not(struct ctx *ctx);
int place_what_if(struct ctx *ctx);
int place_ls(struct ctx *ctx);
int place_show(struct ctx *ctx);
int reservation_ls(struct ctx *ctx);
int reservation_show(struct ctx *ctx);
int reservation_rm(struct ctx *ctx);
int pool_ls(struct ctx *ctx);
int pool_rm(struct ctx *ctx);
int pool_set(struct ctx *ctx);
int vm_define(struct ctx *ctx);
int vm_import(struct ctx *ctx);
int vm_migrate(struct ctx *ctx);
int vm_restart(struct ctx *ctx);
int vm_rm(struct ctx *ctx);
int vm_start(struct ctx *ctx);
int vm_status(struct ctx *ctx);
int vm_stop(struct ctx *ctx);
int vm_ls(struct ctx *ctx);
int vm_show(struct ctx *ctx);
int vm_create(struct ctx *ctx);
int vm_import_runner(struct ctx *ctx);
int migrate_ls(struct ctx *ctx);
int migrate_show(struct ctx *ctx);
int sql(struct ctx *ctx);
int watch(struct ctx *ctx);

/* triggers.c */
int trigger_ls(struct ctx *ctx);
int trigger_rm(struct ctx *ctx);
int version(struct ctx *ctx);
int completion_bash(struct ctx *ctx);
int completion_zsh(struct ctx *ctx);
int completion_fish(struct ctx *ctx);
int completion_line(struct ctx *ctx);
int shell_run(struct ctx *ctx);

#endif
