/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backups on a schedule, what a restore must know first, and the recovery of one group of shards.
 *
 * On a schedule, a member saves a backup like blx_snapshot_save(), verifies the file,
 * removes the oldest ones, and runs a command that ships the new one. It repeats what has failed.
 *
 * The log tells of each backup and each failure. The metrics that begin with blixard_backup_ have
 * the age of the newest backup, and the doctor reports a schedule that fails.
 */
#ifndef BLIXARD_BACKUP_H
#define BLIXARD_BACKUP_H

#include <blixard/error.h>
#include <blixard/node.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_backup_opts {
	size_t size;
	/* For the files; created if absent, but not its parents. Several members and clusters may
	 * share it, because each removes only its own files. */
	const char *dir;
	/* A command for /bin/sh that gets the path of each new backup as $1, and exits with 0 once
	 * it has shipped the file. It must be idempotent. Its end raises SIGCHLD in this process,
	 * which may ignore or reap it. NULL: none. */
	const char *command;
	uint32_t every_ms; /* at least 100; default one hour */
	uint32_t keep;     /* the number of files that stay; default 24 */
	uint32_t
		limit_ms; /* for making one backup, and again for the command; default 10 minutes */
} blx_backup_opts;

#define BLX_BACKUP_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_backup_opts), NULL, NULL, 0, 0, 0                                       \
	}
BLX_API void blx_backup_opts_init(blx_backup_opts *opts);

/*
 * Makes a running member take backups until it stops, on a thread of blx_async(). The first one is
 * due every_ms after the newest one in the directory, or at once. opts is borrowed until return.
 *
 * BLX_EEXIST: the member has a schedule. BLX_EINVAL: dir is NULL, every_ms is too small, or the
 * member has no threads. BLX_ENOENT, BLX_EPERM: the directory cannot be created or read.
 */
BLX_API int blx_node_schedule_backups(
	blx_node *node, const blx_backup_opts *opts, blx_error *error);

/*
 * A flag of blx_cluster_recover(): *ret_plan is JSON, which has the plan for people and these facts
 * of the source. Later versions may add fields.
 *
 *	{"plan": "...", "cluster_id": "...", "index": 71, "lacks_data": false, "nodes": ["n1"],
 *	 "secret_key": "...", "secrets": {"app/db": "..."}}
 *
 * lacks_data: the recovery needs accept_loss. secret_key is the cluster's public key, or null, and
 * secrets has the public key that each secret is encrypted for.
 */
#define BLX_RECOVER_JSON 512

/*
 * Finds out which voters of a member's cluster run, also if that member is stopped or damaged. It
 * takes the voters from the log in data_dir, and connects to each. A voter runs if it answers with
 * the key that the log has for it, so a member of another cluster at its address does not count.
 * Changes nothing, and blocks for at most timeout_ms for each voter; 0 means 2 s.
 *
 * *ret_json is {"voters": ["n1", "n2", "n3"], "running": ["n3"]}; free it with blx_free(). There
 * are no voters if the log names none. BLX_ENOENT: the directory has no member. BLX_ECORRUPT:
 * neither its identity nor its log can be read.
 */
BLX_API int blx_cluster_probe(
	const char *data_dir, uint32_t timeout_ms, char **ret_json, blx_error *error);

/*
 * Recovers one group of shards that has lost its majority for good, while the other groups run:
 * makes the stopped member in data_dir its only voter. group is its number, from 1. Remove the lost
 * voters first, with blx_member_force_remove(). Acknowledged writes that this member lacks are
 * lost. Blocks.
 *
 * *ret_plan describes, for people, what was done. If confirmed is 0, nothing is done, and it
 * describes what would be. Free it with blx_free().
 *
 * BLX_EPERM: it is another user's member. BLX_EINUSE: the member runs. BLX_ENOENT: it has no
 * replica of the group. BLX_ECONFLICT: the group may still have a majority, or only
 * blx_cluster_recover() is safe: the group has services, the replica may have missed a move of
 * slots, or the cluster is not the primary.
 */
BLX_API int blx_shard_recover(
	const char *data_dir, uint32_t group, int confirmed, char **ret_plan, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
