/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shards: the keys below a prefix, spread over several raft groups. docs/operate/shards.md is the
 * guide.
 *
 * A rule names a prefix, a number of slots and some groups. The component below the prefix is
 * hashed to a slot, and each slot belongs to one group. All other keys are in group 0. Reads,
 * writes and transactions find their groups themselves, so a program needs this header only to
 * manage the rules.
 *
 * A rule is a value at /:shards/<name>, and says what is wanted. The functions that change one
 * return when it is written. The cluster then moves the slots while they stay in use; see
 * blx_shard_wait(). With access rules, a change needs the rights "read" and "admin" at the rule.
 *
 * blx_member_remove() first moves the member's replicas to others. BLX_ECHANGING: that takes longer
 * than its timeout; call it again. After blx_member_demote() they move, too, unless groups.learners
 * is 1.
 *
 * All functions block, and are safe from any thread.
 */
#ifndef BLIXARD_SHARD_H
#define BLIXARD_SHARD_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_SHARD_RULES_MAX 16   /* rules of a cluster */
#define BLX_SHARD_SLOTS_MAX 1024 /* slots of a rule */
#define BLX_SHARD_GROUP_MAX 127  /* the greatest number of a group */

/* The groups of a rule. Rules may share groups. The cluster founds those that do not exist. */
typedef struct blx_shard_opts {
	size_t size;
	uint32_t timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
	uint32_t groups;     /* how many */
	/* Their numbers, from 1; borrowed until return. NULL: the rule keeps its lowest numbers,
	 * and takes the lowest others that it needs. */
	const uint32_t *numbers;
} blx_shard_opts;

#define BLX_SHARD_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_shard_opts), 0, 0, NULL                                                 \
	}
BLX_API void blx_shard_opts_init(blx_shard_opts *opts);

/*
 * Adds a rule. Existing keys below the prefix move to its groups. slots 0 means 256; prefix and
 * slots cannot be changed later. opts->groups is required. Succeeds if the same rule exists. The
 * prefix "/:services" shards services and VMs by name, with their placements and migrations.
 *
 * BLX_EEXIST: another rule has this name. BLX_EINVAL: the prefix is "/", is below "/:" and not
 * "/:services", or overlaps that of another rule; or the cluster has BLX_SHARD_RULES_MAX rules.
 */
BLX_API int blx_shard_add(blx_client *client, const char *name, const char *prefix, uint32_t slots,
	const blx_shard_opts *opts, blx_error *error);

/*
 * Spreads the slots of a rule evenly over the groups of opts, or over its present ones if
 * opts->groups is 0. As few slots move as possible. Ends all pins of blx_shard_move().
 * BLX_ENOENT: there is no such rule.
 */
BLX_API int blx_shard_rebalance(
	blx_client *client, const char *name, const blx_shard_opts *opts, blx_error *error);

/*
 * Pins a slot to one of the rule's groups. Another slot may leave that group in exchange, because
 * the groups keep equally many. BLX_ENOENT: there is no such rule. BLX_EINVAL: it has no such slot
 * or group.
 */
BLX_API int blx_shard_move(blx_client *client, const char *name, uint32_t slot, uint32_t group,
	uint32_t timeout_ms, blx_error *error);

/* Removes a rule. No key is lost: its slots move back to group 0. BLX_ENOENT: there is none. */
BLX_API int blx_shard_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Waits until the cluster has done all that the rules and the settings ask for: each slot is in its
 * group, and each group has a leader and its voters. BLX_ETIMEOUT: the message names the first
 * thing that is pending; the cluster continues. BLX_ENOQUORUM: group 0 has no leader.
 */
BLX_API int blx_shard_wait(blx_client *client, uint32_t timeout_ms, blx_error *error);

/*
 * Returns the rules, the map and all groups as JSON text:
 *
 *	{"member": "a", "map_version": 7, "settled": false,
 *	 "pending": [{"reason": "no-quorum", "group": 2, "text": "..."}], "warnings": [],
 *	 "move": {"prefix": "/acct", "from": 1, "to": 2, "slots": [3]},
 *	 "rules": [{"name": "acct", "prefix": "/acct", "slots": 4, "groups": [1, 2],
 *		    "pinned": [], "owners": [1, 2, 1, 1]}],
 *	 "groups": [{"group": 1, "slots": 3, "leader": "b", "voters": ["a", "b", "c"], ...}]}
 *
 * docs/schema/shard-status.json describes each field. opts (may be NULL) apply to rules and map; a
 * local read works without a quorum. The figures of a group are those that its leader last
 * reported. Needs the right to read /:shards and all below it. Free the text with blx_free().
 */
BLX_API int blx_shard_status(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error);

/* Where a path lives, whether it has a value or not. */
typedef struct blx_shard_location {
	size_t size;
	uint64_t map_version; /* 0: the cluster has never had shards */
	uint32_t slots;       /* of its prefix; 0: the path is in no slot */
	uint32_t slot;
	uint32_t group;
	uint32_t next_group;        /* differs from group while the slot moves */
	char leader[BLX_NAME_SIZE]; /* the member that leads the group; empty: none is known */
} blx_shard_location;

#define BLX_SHARD_LOCATION_INIT                                                                    \
	{                                                                                          \
		sizeof(blx_shard_location), 0, 0, 0, 0, 0, ""                                      \
	}
BLX_API void blx_shard_location_init(blx_shard_location *location);

/* Finds the slot and the group of a path. Needs the right to read the path. opts may be NULL. */
BLX_API int blx_shard_locate(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_shard_location *ret_location, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
