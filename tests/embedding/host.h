/* SPDX-License-Identifier: Apache-2.0 */
/* A host program with habits. Each case runs in a process and a directory of its own. */
#ifndef BLX_TESTS_EMBEDDING_HOST_H
#define BLX_TESTS_EMBEDDING_HOST_H

#include <blixard/blixard.h>

#include <stdbool.h>
#include <sys/types.h>

/* The exit status of a case that cannot run here. */
#define EXIT_SKIPPED 77

struct host_case {
	const char *name;
	void (*run)(void);
};

/* Each list ends with an empty case. */
extern const struct host_case confined_cases[];
extern const struct host_case fork_cases[];
extern const struct host_case lease_cases[];
extern const struct host_case library_cases[];
extern const struct host_case process_cases[];
extern const struct host_case setting_cases[];
extern const struct host_case thread_cases[];

extern _Thread_local blx_error last_error;

/* Reports through a copy of stderr, because cases close the original. */
_Noreturn void fail(const char *file, int line, const char *what);

#define CHECK(condition) ((condition) ? (void)0 : fail(__FILE__, __LINE__, #condition))
#define OK(call)         CHECK((call) == 0)

/* Creates the directory "d" of a sole member, and returns its port. */
unsigned bootstrap_one(void);

/* Creates the directories "n1", "n2" and "n3" of a cluster whose addresses have this host. */
void bootstrap_three(const char *host);

/* Returns options with a small log, so that a few puts cause a snapshot. */
blx_node_opts small_opts(const char *dir);

blx_node *start_with(const blx_node_opts *opts);
blx_node *start(const char *dir);

/* Returns a handle for the socket of this name in the working directory. */
blx_client *open_socket(const char *name);

/* Puts values at /k/0, /k/1 and so on until the member has written several snapshots. */
void fill(blx_node *node);

/* Starts the member again, and checks that it has all values of fill(). */
void check_filled(const char *dir);

/* Takes three members at this host, and their clients, from the bootstrap to the end. */
void live_whole_life(const char *host);

/* Like a unit with SystemCallFilter=, MemoryDenyWriteExecute= and RestrictAddressFamilies=.
 * filter.py passes the numbers of the documented calls. */
void allow_only(char *numbers);

/* Returns the code of the statement. */
int query(blx_client *client, const char *sql);

/* Returns the result of a statement that selects one integer. */
long long query_number(blx_client *client, const char *sql);

/* Returns a connection to the port on loopback. */
int connect_to(unsigned port);

/* Waits for the child, and returns whether it has exited with 0. */
bool has_succeeded(pid_t pid);

#endif
