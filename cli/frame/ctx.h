/* SPDX-License-Identifier: Apache-2.0 */
/* The context of one run of a verb: its arguments, output format and connection. The fail
 * functions print the error and return the exit code, so that a verb ends with "return
 * fail(...)". */
#ifndef BLX_CLI_CTX_H
#define BLX_CLI_CTX_H

#include "exit.h"
#include "opt.h"
#include "verb.h"

#include <blixard/blixard-ops.h>
#include <stdbool.h>
#include <stdint.h>

struct ctx {
	const struct verb *verb; /* NULL until it is known */
	const char *noun;        /* likewise */
	struct opt_args args;
	bool json;
	const char *socket; /* path or address of the member, or the credentials; for messages */
	const char *credentials; /* NULL: the member is on this host */
	uint32_t timeout_ms;
	uint32_t writes_max; /* of the connection; 0: the default */
	int64_t deadline_ms; /* of the monotonic clock */
	blx_client *client;  /* owned, unless it is shared; NULL until ctx_connect() */
	blx_client
		*shared; /* borrowed: the connection of the shell that runs the verb; NULL: none */
	bool is_quiet;   /* print no errors of the command line */
};

#define CTX_DAY_MS 86400000U

/* Reads --output, --socket, --credentials and --timeout. Returns 0 or the exit code. */
int ctx_settle(struct ctx *ctx);
/* Restarts the timeout, after a wait that it does not cover. */
void ctx_restart(struct ctx *ctx);
/* Returns the options for a connection, with the time left. */
blx_client_opts ctx_client_opts(const struct ctx *ctx);
/* Connects to the member. Returns 0, or the exit code after printing the error. */
int ctx_connect(struct ctx *ctx);
/* Connects for a line that is not run, within a timeout of its own. Prints nothing. The client
 * stays NULL if that fails. */
void ctx_connect_briefly(struct ctx *ctx, uint32_t timeout_ms);
/* ctx_connect() for a verb that cleans up after a signal (stopper.h). */
int ctx_connect_stoppable(struct ctx *ctx);
/* Returns the options for a read: with the time left, and linearizable with --consistent. */
blx_read_opts ctx_read_opts(const struct ctx *ctx);
/* Returns the options for a write, with the time left. */
blx_write_opts ctx_write_opts(const struct ctx *ctx);

/* Connects, and deletes a value. ret_revision may be NULL. Returns 0 or the exit code. */
int ctx_delete(struct ctx *ctx, const char *path, uint64_t *ret_revision);
/* Connects, and makes the call with the first argument, or NULL. Returns 0 or the exit code. */
int ctx_call(struct ctx *ctx, verb_call call);
/* Connects and lists the children of a path; with --consistent by a linearizable read. Returns 0
 * and a list, or the exit code after printing the error. */
int ctx_list(struct ctx *ctx, const char *path, blx_list **ret_list);
void ctx_finish(struct ctx *ctx);

/* Returns the time of the monotonic clock. */
int64_t ctx_now_ms(void);
/* Returns the rest of the timeout. It is at least 1, because 0 means the default. */
uint32_t ctx_left_ms(const struct ctx *ctx);
/* Returns --data-dir, else BLIXARD_DATA_DIR, else the default. */
const char *ctx_data_dir(const struct ctx *ctx);

/*
 * These read values by blixard/parse.h. Each prints the error or the warning, and returns 0 or the
 * exit code. label names the value in messages, and may be empty. Those with an option leave the
 * result as it is if the option was not given. The caller owns the JSON that it gets.
 */
int ctx_parse(const struct ctx *ctx, const char *label, const char *text, int kind, uint64_t min,
	uint64_t max, uint64_t *ret_value);
int ctx_quantity(const struct ctx *ctx, const char *option, int kind, uint64_t min, uint64_t max,
	uint64_t *ret_value);
int ctx_number(const struct ctx *ctx, const char *option, uint64_t min, uint64_t max,
	uint64_t *ret_number);
/* Up to a day. The unit is required: people would mean seconds without it, programs milliseconds.
 */
int ctx_duration(const struct ctx *ctx, const char *option, uint32_t min_ms, uint32_t *ms);
/* For the options that also take milliseconds without a unit, as scripts for 2efc159 give them. */
int ctx_duration_or_ms(const struct ctx *ctx, const char *option, uint32_t min_ms, uint32_t *ms);
/* The first of the names is the default. */
int ctx_name(const struct ctx *ctx, const char *option, const char *const *names, int *ret_index);
/* "a, b" as a list, and "a=1, b=2" as an object of strings. */
int ctx_items(const struct ctx *ctx, const char *label, const char *text, json_t **ret_list);
int ctx_pairs(const struct ctx *ctx, const char *label, const char *text, json_t **ret_object);
/* The value of a field of that kind of record. */
int ctx_field(const struct ctx *ctx, const char *label, int kind, const char *field,
	const char *text, json_t **ret_value);
int ctx_set_field(const struct ctx *ctx, const char *label, blx_record *record, const char *field,
	const char *text);
/* Report the result of a parser that the caller has called. warning may be NULL. json is freed. */
int ctx_parsed(
	const struct ctx *ctx, const char *label, const char *warning, const blx_error *error);
int ctx_parsed_json(const struct ctx *ctx, const char *label, char *json, const char *warning,
	const blx_error *error, json_t **ret_value);

/* Prints an error of the library. Returns the exit code. */
int fail(const struct ctx *ctx, const blx_error *error);
/* fail() for a verb with --wait. Names --timeout if its default has ended the wait. */
int fail_wait(const struct ctx *ctx, const blx_error *error);
/* fail(), with the current value after a failed comparison (NULL: no value). */
int fail_met(const struct ctx *ctx, const blx_error *error, const blx_value *met);
/* Prints an error of the command line and the command for its help. */
__attribute__((format(printf, 2, 3))) int fail_usage(
	const struct ctx *ctx, const char *format, ...);
/* Prints an error of the command itself, with an error code of the library. */
__attribute__((format(printf, 3, 4))) int fail_with(
	const struct ctx *ctx, int code, const char *format, ...);
/* Prints a line on standard error. Prints nothing with JSON. */
__attribute__((format(printf, 2, 3))) void hint(const struct ctx *ctx, const char *format, ...);
/* Warns if the age of an answer is unknown. */
void hint_age(const struct ctx *ctx, uint64_t age_ms);

#endif
