/* SPDX-License-Identifier: Apache-2.0 */
/* The context of one run of a verb: its arguments, output format and connection. The fail
 * functions print the error and return the exit code, so that a verb ends with "return
 * fail(...)". The ctx and arg functions print their errors and quit, and the run owns their
 * results: see run.h. */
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
	/* These three belong to run_protected(). */
	struct run *run;  /* NULL in a callback */
	blx_error *error; /* for the public calls of the verb's thread */
	char **answer;    /* for must_answer() */
};

#define CTX_DAY_MS 86400000U

/* Reads --output, --socket, --credentials and --timeout. */
void ctx_settle(struct ctx *ctx);
/* Restarts the timeout, after a wait that it does not cover. */
void ctx_restart(struct ctx *ctx);
/* Connects to the member, unless it is connected. */
void ctx_connect(struct ctx *ctx);
/* Also returns what is then left of the timeout. */
uint32_t ctx_connect_left_ms(struct ctx *ctx);
/* Connects for a line that is not run, within a timeout of its own. Prints nothing. The client
 * stays NULL if that fails. */
void ctx_connect_briefly(struct ctx *ctx, uint32_t timeout_ms);
/* ctx_connect() for a verb that cleans up after a signal (run.h). */
void ctx_connect_stoppable(struct ctx *ctx);

/* Returns BLX_READ_LINEARIZABLE with --consistent, and otherwise BLX_READ_LOCAL. */
int ctx_consistency(const struct ctx *ctx);
/* Pointers to options with the time left. They last until the end of the block. */
#define READ_AS(ctx, how)                                                                          \
	(&(blx_read_opts){                                                                         \
		sizeof(blx_read_opts), .timeout_ms = ctx_left_ms(ctx), .consistency = (how)})
#define READ_OPTS(ctx)   READ_AS(ctx, ctx_consistency(ctx))
#define READ_LATEST(ctx) READ_AS(ctx, BLX_READ_LINEARIZABLE)
#define WRITE_OPTS(ctx)  (&(blx_write_opts){sizeof(blx_write_opts), .timeout_ms = ctx_left_ms(ctx)})

/* These connect, write or delete a value, and return the revision. */
uint64_t ctx_put(struct ctx *ctx, const char *path, const void *value, size_t len);
uint64_t ctx_delete(struct ctx *ctx, const char *path);
/* Connects, and makes the call with the first argument, or NULL. */
void ctx_call(struct ctx *ctx, verb_call call);
/* Connects and lists the children of a path; with --consistent by a linearizable read. */
blx_list *ctx_list(struct ctx *ctx, const char *path);
/* Returns these children as JSON objects, each with its name under that key. A value that is no
 * object counts as an empty one. For a table they also have "revision". NULL: out of memory. */
json_t *ctx_objects(struct ctx *ctx, const char *path, const char *key);
/* Returns the code of blx_get(), and does not quit. */
int ctx_probe(const struct ctx *ctx, const char *path, const blx_read_opts *opts);
/* Reads a record. NULL: ctx->error says why. */
blx_record *ctx_record(
	const struct ctx *ctx, int kind, const char *name, const blx_read_opts *opts);
void ctx_finish(struct ctx *ctx);

/* Returns the time of the monotonic clock. */
int64_t ctx_now_ms(void);
/* Returns the rest of the timeout. It is at least 1, because 0 means the default. */
uint32_t ctx_left_ms(const struct ctx *ctx);
/* The same if --timeout is given, and otherwise usual_ms. */
uint32_t ctx_left_or(const struct ctx *ctx, uint32_t usual_ms);
/* Without --timeout, restarts the timeout with this one. */
void ctx_default_timeout(struct ctx *ctx, uint32_t timeout_ms);
/* Returns --data-dir, else BLIXARD_DATA_DIR, else the default. */
const char *ctx_data_dir(const struct ctx *ctx);

/* Returns argument number i, or usual if there are fewer. */
const char *arg_word(const struct ctx *ctx, size_t i, const char *usual);
/* Returns the value of an option that must be given. argument follows its name in the message. */
const char *arg_needed(const struct ctx *ctx, const struct opt_name *option, const char *argument);
/* Returns the child of a directory that the first argument names. rule says what a name is. */
const char *arg_path(const struct ctx *ctx, const char *directory, const char *rule);
/* Refuses the two options together. */
void arg_exclude(const struct ctx *ctx, const struct opt_name *one, const struct opt_name *other);

/* These read values by blixard/parse.h, and print its warnings. label names the value in messages,
 * and may be empty. usual is the result for an option that is not given. */
uint64_t arg_parse(const struct ctx *ctx, const char *label, const char *text, int kind,
	uint64_t min, uint64_t max);
uint64_t arg_quantity(const struct ctx *ctx, const struct opt_name *option, int kind, uint64_t min,
	uint64_t max, uint64_t usual);
uint64_t arg_number(const struct ctx *ctx, const struct opt_name *option, uint64_t min,
	uint64_t max, uint64_t usual);
/* Up to a day. The unit is required: people would mean seconds without it, programs milliseconds.
 */
uint32_t arg_duration(
	const struct ctx *ctx, const struct opt_name *option, uint32_t min_ms, uint32_t usual);
/* For the options that also take milliseconds without a unit, as scripts for 2efc159 give them. */
uint32_t arg_duration_or_ms(
	const struct ctx *ctx, const struct opt_name *option, uint32_t min_ms, uint32_t usual);
/* Returns the index among the names. text NULL: the first. */
int arg_name(const struct ctx *ctx, const char *label, const char *text, const char *const *names);
/* "a, b" as a list, and "a=1, b=2" as an object of strings. */
json_t *arg_items(const struct ctx *ctx, const char *label, const char *text);
json_t *arg_pairs(const struct ctx *ctx, const char *label, const char *text);
/* The value of a field of that kind of record. */
json_t *arg_field(
	const struct ctx *ctx, const char *label, int kind, const char *field, const char *text);
void arg_set_field(const struct ctx *ctx, const char *label, blx_record *record, const char *field,
	const char *text);
/* must() and must_answer() for a parser that the caller has called. warning may be NULL. */
void arg_parsed(const struct ctx *ctx, const char *label, const char *warning, int code);
json_t *arg_parsed_json(const struct ctx *ctx, const char *label, const char *warning, int code);

/* Prints an error of the library. */
int fail(const struct ctx *ctx, const blx_error *error);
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
/* The same from a template (text.h), unless that gives no text. */
void hint_fill(const struct ctx *ctx, const json_t *value, const char *template);
/* Warns if the age of an answer is unknown. */
void hint_age(const struct ctx *ctx, uint64_t age_ms);

/* ---- input.c ---- */

/* The input of a verb: any bytes, from an argument, a file or standard input. */

struct input {
	const char *bytes; /* of the run, or of the arguments */
	size_t len;
};

/* Refuses "-" if the shell has made standard input unreadable. */
void input_check(const struct ctx *ctx, const char *name);
/* Reads the text of a file, or of standard input ("-"), of at most max bytes. The result is UTF-8
 * with LF, and ends with a NUL. */
struct input input_text(const struct ctx *ctx, const char *name, size_t max);
/* Returns the name of that input for messages. */
const char *input_name(const char *name);
/* Returns the argument itself, or the bytes of standard input if the argument is "-" or NULL. Then
 * restarts the timeout, because typing may take longer. */
struct input input_value(struct ctx *ctx, const char *word);
/* Likewise, the bytes of a file, or of standard input if name is "-". Quits if there are more than
 * max. */
struct input input_bytes(struct ctx *ctx, const char *name, size_t max);

#endif
