/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster of one member in this process, asked by the handle of that or by its socket. */
#ifndef BLX_TESTS_API_ONE_H
#define BLX_TESTS_API_ONE_H

#include "store/kv/txn.h"
#include "support/dirs.h"

#include <blixard/blixard.h>
#include <stdbool.h>

/* What no test waits for unless it fails. */
#define ONE_LONG_MS 60000

struct one {
	struct dirs dirs;
	char data_dir[160];
	char socket_path[160];
	char address[32];      /* for members, and for clients of other hosts */
	char helper_path[160]; /* where the member looks for both helpers; empty: nowhere */
	blx_node *node;        /* owned; NULL: stopped */
	blx_client *client;    /* that is asked */
	blx_client *remote;    /* owned; NULL: in process */
	uint32_t election_timeout_ms;
	blx_error error;
};

/* The revision at which the store is then. The member has written the cluster version. */
#define ONE_START 1

void one_init(struct one *one, bool remote);

/* The member has another, which never runs: whatever needs a quorum waits for its own deadline,
 * because the member has not given up hope of a leader yet. */
void one_init_lonely(struct one *one, bool remote);
void one_finish(struct one *one);

/* Makes the directory of the member "a", one of several that do not encrypt. */
void one_found_plain(struct one *one, const blx_member *members, size_t count);

/* Starts the member again after it was stopped. */
void one_start(struct one *one);
void one_stop(struct one *one);

/* Takes one turn of a member that has no thread of its own. Returns blx_node_process(). */
int one_process(struct one *one);

/* Enrolls a client of that name, and opens its handle, which the caller frees. */
blx_client *one_open_client(struct one *one, const char *name);

uint64_t one_put(struct one *one, const char *path, const char *value);

/* Writes an access rule for the client "alice". rights: as in JSON, without the brackets. */
void one_allow(struct one *one, const char *path, const char *pattern, const char *rights);

/* Watches the path until its value contains the text. Counts values of before, too. */
void one_wait_for(struct one *one, const char *path, const char *text);

/* Until the cluster has the version of this build. */
void one_wait_for_version(struct one *one);

/* Asserts that rv is the code, and that the error of a failure contains the string. */
void one_says(const struct one *one, int rv, int code, const char *text);

/* ---- shards ---- */

#define ONE_SLOTS     16
#define ONE_PATH_SIZE 128

/* Spreads the children of the prefix over groups, such as "1,2,3", or with NULL takes them back.
 * Waits until all slots have moved. */
void one_shard(struct one *one, const char *prefix, const char *groups);

/* The same in two steps. The second one returns whether all slots have moved. */
void one_shard_begin(struct one *one, const char *prefix, const char *groups);
bool one_shard_is_done(struct one *one, const char *prefix);

/* Returns the group that the map has for the path. */
unsigned one_group_of(struct one *one, const char *path);

/* Finds child number i of the prefix among those that the map has in the group. Returns ret_path.
 */
const char *one_path_in(struct one *one, const char *prefix, unsigned group, unsigned i,
	char ret_path[ONE_PATH_SIZE]);

/* ---- the member's own writes ---- */

/* As the member itself does, whatever rules there are for clients. */
void one_own_put(struct one *one, const char *path, const char *value);
/* Adds a node that no agent keeps alive. The leader relies on it for longer than any test runs.
 * fields: as in JSON, without the braces and the lease. */
void one_add_node(struct one *one, const char *name, const char *fields);
/* Sends a transaction as a member's own. Returns its code. */
int one_own_txn(struct one *one, blx_client *client, const struct blx__txn *txn);
/* Asks for that by a handle; its code. */
int one_own_ask(struct one *one, blx_client *client, const char *path, const char *value);

#endif
