/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of a noun offer to those in other files. */
#ifndef BLX_CLI_NOUNS_H
#define BLX_CLI_NOUNS_H

#include "ctx.h"

/* ---- frame/kinds.c ---- */

/* Services, deployments, jobs and VMs share one set of names. A copy of a deployment is a service
 * or a VM. */
struct kind {
	const char *noun; /* of its verbs, such as "deploy" */
	const char *directory;
	const char *title; /* for people, such as "deployment" */
};

/* Services come last, because VMs and jobs run as services of the same name. */
enum { KIND_DEPLOYMENT, KIND_JOB, KIND_VM, KIND_SERVICE, KINDS };
extern const struct kind name_kinds[KINDS];

/* Connects, and returns the kind of the first argument. Quits if nothing has that name, and then
 * suggests near names. */
const struct kind *kind_of_argument(struct ctx *ctx);
/* Returns the verb of a kind that does what "start", "status" and so on say; NULL: it has none. */
const struct verb *kind_verb(const struct kind *kind, const char *name);

/* ---- kv ---- */

int kv_get(struct ctx *ctx);
int kv_ls(struct ctx *ctx);
int kv_rm(struct ctx *ctx);
/* Reads the options of "kv get" and connects. */
blx_read_opts kv_get_begin(struct ctx *ctx);
/* Returns the value with its path and revisions. NULL: out of memory. */
json_t *kv_value_json(const char *path, const blx_value *value, const blx_read_info *info);
/* With --rev-info, prints the revisions of such a value, if it has them. */
void kv_hint_rev_info(const struct ctx *ctx, const json_t *value);
/* Connects, and returns the options of --limit, --after and --consistent. */
blx_list_opts kv_list_begin(struct ctx *ctx);

/* ---- lease ---- */

/* Reads --ttl and --holder. */
blx_lease_opts lease_options(const struct ctx *ctx);
/* Parses a lease id: 16 hexadecimal digits, not all 0. */
bool lease_parse_id(const char *text, uint64_t *ret_id);

/* ---- node/allow.c ---- */

#define LIST_INSTALLED "/etc/blixard.units"
#define LIST_KEPT      "/var/lib/blixard-agentd/last-good.units"

/* Call it before lines are added to the installed list. Returns the text of the last good list if
 * that is in force instead, because the file is missing or empty: a new file without its lines
 * would revoke them. Otherwise NULL. Quits if the file was cut off. */
const char *list_kept_instead(const struct ctx *ctx);

/* ---- node/dev.c ---- */

/* The development member of "node run --dev": a cluster of one in a temporary directory. The name
 * of the directory depends only on the user and on TMPDIR, so other commands with --dev find it. */
#define DEV_PATH_SIZE 128

/* Returns the socket of this user's development member. The string is static. */
const char *dev_socket(void);
/* Returns whether the directory of that socket exists, and another user could have made it. */
bool dev_is_foreign(void);
/* For a client with --dev: refuses options that select another member, and a directory that another
 * user could have made. */
void dev_check_client(const struct ctx *ctx);
/* For the member: checks the options, finds its directory, and defers signals. */
void dev_prepare(const struct ctx *ctx, char ret_dir[DEV_PATH_SIZE]);
/* Prints the commands to type next. */
void dev_greet(const struct ctx *ctx);

/* ---- region ---- */

/* Prints a line about the region, if the status of the member has one. */
void regions_print_summary(const struct ctx *ctx, const json_t *status);
/* Calls blx_region_follow() with the first word; "-" reads it. */
void regions_follow_source(struct ctx *ctx, uint32_t flags);

/* ---- release ---- */

/* Returns blx_release_list(), which the run owns. NULL: it cannot be read, which fails no verb. */
const json_t *releases_read(struct ctx *ctx);
/* Returns one of these releases. NULL: there is none of that number. */
json_t *release_find(const json_t *releases, long long number);
/* Likewise for the release of an entry. */
json_t *release_of(const json_t *releases, const char *name);
/* Returns the template of its title, for out_table_fill(). */
const char *release_template(const json_t *release);
/* These set "release" in a status, unless there is none: to this one, and to that of an entry. */
void release_add(const struct ctx *ctx, json_t *status, const json_t *release);
void release_add_of(struct ctx *ctx, json_t *status, const char *name);
/* Returns "7 (as 5) LABEL", or "" for NULL. */
const char *release_title(const struct ctx *ctx, const json_t *release);
/* Returns the title, author and time of the release in a status; "": it has none. */
const char *release_line(const struct ctx *ctx, const json_t *status);

/* ---- shard ---- */

/* With --wait, waits until the shards are settled. */
void shards_wait(struct ctx *ctx);

/* ---- status/named.c ---- */

/* For a verb without a noun, such as "start NAME": runs that verb of the name's kind. */
int named_forward(struct ctx *ctx);

/* ---- token ---- */

/* Returns --token. "-" reads it from standard input, because other users of the host can see the
 * arguments. */
const char *token_take(const struct ctx *ctx);
/* Reads it from standard input. */
const char *token_read(const struct ctx *ctx);
/* Makes a token with this name and role, and with the option --ttl, and prints it. */
int token_make(struct ctx *ctx, blx_token_opts *opts);
/* Deletes the child that the first word names. The data of the verb is the directory. */
int tokens_remove_below(struct ctx *ctx);

/* ---- vm ---- */

/* Asks the hosts whether they could boot the VMs among the moves of "place what-if", and corrects
 * the moves. The model is as those have left it. */
void vm_check_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves);
/* These print what ties the VM of the first argument, unless to the asked node; and what ties each
 * VM on a node. */
void vm_hint_tie(struct ctx *ctx, const char *asked);
void vm_hint_ties_at(struct ctx *ctx, const char *node);

/* ---- watch ---- */

/* Reads --from, connects, and opens a watch, which the run owns. */
blx_watch *watch_open(struct ctx *ctx, const char *pattern, uint32_t flags);
/* Waits for the next event without a limit. Flushes standard output before it waits. */
void watch_next(const struct ctx *ctx, blx_watch *watch, blx_event *event);
/* Adds the group unless it is 0, and with --position that of the watch. Returns root. */
json_t *watch_json_place(
	const struct ctx *ctx, json_t *root, blx_watch *watch, const blx_event *event);
/* Continues a line: ": FIELD FROM -> TO, ...". A new record has no FROM. */
void changes_print(const json_t *changes, bool is_new);

/* ---- cluster/cluster_make.c ---- */

/* Appends the path to the sources of a recovery if it has a watermark, and returns their number.
 * The array has space for BLX_RECOVER_MORE_MAX + 1. */
size_t sources_add_watermark(const char **sources, size_t count, const char *path);

#endif
