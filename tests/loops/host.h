/* SPDX-License-Identifier: Apache-2.0 */
/* Members that share the loop of a test program. Criterion would start processes and threads, which
 * these tests must rule out. */
#ifndef BLX_LOOPS_HOST_H
#define BLX_LOOPS_HOST_H
#include <blixard/blixard.h>

#include <stdbool.h>
#include <stdint.h>

#define HOST_MEMBERS_MAX 5
#define HOST_LONG_MS     60000 /* what no test waits for unless it fails */

/* Ends the program unless it holds. */
#define CHECK(condition) ((condition) ? (void)0 : host_fail(__FILE__, __LINE__, #condition))
_Noreturn void host_fail(const char *file, int line, const char *condition);

struct host {
	blx_node *nodes[HOST_MEMBERS_MAX]; /* owned; NULL: does not run */
	char dirs[HOST_MEMBERS_MAX][256];
	int count;
	/* Borrowed; may be NULL. host_turn() also runs it, but asks for its timeout only after it
	 * has processed it, as a loop without a hook before its wait does. */
	blx_client *client;
	uint64_t client_due_ns;
	blx_node_opts opts; /* for the next start */
	/* Of one blx_node_process(). */
	uint64_t longest_cpu_ns;
	uint64_t longest_ns;
	uint64_t free_cpu_ns; /* of the last blx_node_free() */
};

/* For the calls of the tests. host_fail() prints it. */
extern blx_error host_error;

uint64_t host_now_ns(void);
uint64_t host_cpu_ns(void); /* of this thread */

/* Founds a cluster below dir. Its addresses have that host. Starts no member. */
void host_found(struct host *host, const char *dir, int count, const char *address_host);
void host_start(struct host *host, int i);
void host_start_all(struct host *host);

/* Waits for the next event, and processes all members. Frees those that have ended. */
void host_turn(struct host *host);

/* Stop in the loop. */
void host_stop(struct host *host, int i);
void host_stop_all(struct host *host);

blx_node_state host_state(struct host *host, int i);

/* Runs the loop until a member leads, and returns it. */
int host_leader(struct host *host);

/* Writes through member i, and runs the loop until that has succeeded. */
void host_put(struct host *host, int i, const char *path);
void host_commit(struct host *host, int i, const blx_txn *txn);

/* Returns a number from the environment. */
unsigned host_setting(const char *name, unsigned fallback);

#endif
