/* SPDX-License-Identifier: Apache-2.0 */
/* All public functions, as states_table.py writes them for test_states.c. */
#ifndef BLX_TESTS_STATES_H
#define BLX_TESTS_STATES_H

#include <blixard/blixard.h>
#include <stdatomic.h>
#include <stddef.h>

/* Of every call that takes one; each test has its own. */
extern const uint32_t timeout_ms_of_calls;

/* What a call is made with; a handle that the state does not have is NULL. */
struct env {
	blx_node *node;
	blx_client *client;
	blx_error *error;
	blx_list *list;
	blx_sql *sql;
	blx_value *value;
	blx_txn *txn;
	blx_txn_result *txn_result;
	blx_watch *watch;
	blx_lease *lease;
	blx_lock *lock;
	blx_cache *cache;
	blx_place_model *model;
	blx_place_plan *plan;
	blx_place_moves *moves;
	blx_units *units;
	blx_unit_watch *unit_watch;
	blx_incoming *request;
	blx_op *op; /* of a call that has ended */
	blx_record *record;
	blx_record *vm;
	blx_channel *channel; /* always NULL: test_channel.c has a helper to open one */

	int consistency; /* of reads */
	int null;        /* the handle that is given as NULL; -1: none */
	int odd_struct;  /* the struct whose size is wrong; -1: none */
	size_t odd_size;
	const char *odd_init; /* set by the call: what a message must name */
	atomic_int taken;     /* asynchronous calls that were taken, and were told */
	atomic_int told;
};

struct call {
	const char *name;
	int (*make)(struct env *env); /* 0 where it returns no int */
	int handles;
	int structs; /* with a size in front */
	int has_error;
	int has_code;
	int is_ender;     /* ends its handle: called with NULL alone */
	int is_of_owner;  /* takes a node or a client */
	int writes;       /* what fails says whether it was applied */
	int calls_back;   /* its callback fires once if it returns 0 */
	int is_of_client; /* makes a blocking request of a client, or several */
	int needs_quorum; /* and waits if there is none */
};

extern const struct call calls[];
extern const size_t calls_count;

void on_write(int code, const blx_error *error, uint64_t revision, void *data);
void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data);
void on_txn(int code, const blx_error *error, blx_txn_result *result, void *data);
void on_list(int code, const blx_error *error, blx_list *list, void *data);
void on_sql(int code, const blx_error *error, blx_sql *sql, void *data);
void on_json(int code, const blx_error *error, const char *json, void *data);
void on_answer(int code, const blx_error *error, const void *answer, size_t len, void *data);
void on_call(blx_incoming *request, void *data);
int on_run(blx_client *client, void *data, blx_error *error);
void on_ran(int code, const blx_error *error, void *data);

#endif
