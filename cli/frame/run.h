/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first error ends a verb: quit() jumps back to run_protected(), which frees what the run owns.
 * The process goes on, because a shell runs many verbs over one connection.
 *
 * So a verb passes what it allocates to KEEP() before its next call that may quit. A callback of
 * the library and a second thread must not quit: they get ctx_for_callback(), and use only the
 * fail and hint functions, and those of out.h that do not say "run".
 */
#ifndef BLX_CLI_RUN_H
#define BLX_CLI_RUN_H

#include "ctx.h"

/* Returns the result of fn, or the exit code with which it has quit. Runs may be nested. */
int run_protected(struct ctx *ctx, int (*fn)(struct ctx *ctx));
_Noreturn void quit(const struct ctx *ctx, int exit_code);

/* Returns a copy of the context as it is now, without the run. Each function
 * that may quit asserts that it has a run, also if it would not quit this time. */
struct ctx *ctx_for_callback(const struct ctx *ctx);
void run_assert(const struct ctx *ctx);

/* Quits with fail_usage() if the condition holds. Only then evaluates the message. */
#define REFUSE_IF(ctx, condition, ...)                                                             \
	((condition) ? quit(ctx, fail_usage(ctx, __VA_ARGS__)) : run_assert(ctx))

/* These take the result of a public call that got ctx->error. Unless it is 0, they quit with
 * fail() and fail_with(). */
void must(const struct ctx *ctx, int code);
void must_locally(const struct ctx *ctx, int code);
/* must() for a call that also got ctx->answer. The caller owns the parsed answer. */
json_t *must_answer(const struct ctx *ctx, int code);
/* Connects, and returns the result of a public call. The client precedes its arguments, and
 * ctx->error follows them. */
#define TRY(ctx, function, ...)                                                                    \
	(ctx_connect(ctx), (function)((ctx)->client, __VA_ARGS__, (ctx)->error))
/* The same with must(); with a progress bar too; and with ctx->answer and must_answer(). */
#define CALL(ctx, ...) must(ctx, TRY(ctx, __VA_ARGS__))
#define CALL_SLOW(ctx, ...)                                                                        \
	(ctx_connect(ctx), progress_begin(ctx), CALL(ctx, __VA_ARGS__), progress_end())
#define CALL_JSON(ctx, ...) must_answer(ctx, TRY(ctx, __VA_ARGS__, (ctx)->answer))

/* Quits unless the operation has got its memory. */
void must_have_memory(const struct ctx *ctx, bool has_memory, const char *operation);

/* The types that KEEP() takes, and what frees them. A string must be from the library. */
/* clang-format off */
#define RUN_TYPES(X) \
	X(char, blx_free) \
	X(json_t, json_decref) \
	X(blx_apply, blx_apply_free) \
	X(blx_daemon, blx_daemon_free) \
	X(blx_dashboard, blx_dashboard_free) \
	X(blx_endpoints, blx_endpoints_free) \
	X(blx_export, blx_export_free) \
	X(blx_import, blx_import_free) \
	X(blx_list, blx_list_free) \
	X(blx_lock, blx_lock_free) \
	X(blx_place_model, blx_place_model_free) \
	X(blx_place_plan, blx_place_plan_free) \
	X(blx_reader, blx_reader_free) \
	X(blx_record, blx_record_free) \
	X(blx_replay, blx_replay_free) \
	X(blx_report, blx_report_free) \
	X(blx_timeline, blx_timeline_free) \
	X(blx_txnfile, blx_txnfile_free) \
	X(blx_value, blx_value_free) \
	X(blx_watch, blx_watch_free)
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type */
#define RUN_DECLARE(type, release) type *run_keep_##type(const struct ctx *ctx, type *object);
#define RUN_SELECT(type, release) , type *: run_keep_##type
/* NOLINTEND(bugprone-macro-parentheses) */
RUN_TYPES(RUN_DECLARE)

/* Makes the run the owner of the object, which may be NULL. Returns the object. */
#define KEEP(ctx, object) _Generic((object) RUN_TYPES(RUN_SELECT))(ctx, object)
/* clang-format on */

/* Frees now what the run owns, the latest object first. */
void run_release(const struct ctx *ctx);

/* These return memory that the run owns: zeros, a formatted string, a filled template
 * (text.h), and compact JSON. */
void *ctx_alloc(const struct ctx *ctx, size_t size);
__attribute__((format(printf, 2, 3))) char *ctx_format(
	const struct ctx *ctx, const char *format, ...);
const char *ctx_fill(const struct ctx *ctx, const json_t *value, const char *template);
const char *ctx_dump(const struct ctx *ctx, const json_t *json);

/* json_object_set() and json_array_append_new(), which quit if out of memory. */
void ctx_set(const struct ctx *ctx, json_t *object, const char *key, json_t *value);
void ctx_append_new(const struct ctx *ctx, json_t *array, json_t *value);

/* ---- stopper.c ---- */

/* Handles SIGTERM and SIGINT. The first signal asks the process to stop; the second ends it at
 * once, even if other threads are blocked. A thread receives the signals. Start it before any
 * other thread, so that all others inherit the blocked signals. */

/* The exit code of a process that a signal ended, without the number of the signal. */
#define EXIT_BY_SIGNAL 128

/* Starts the thread. */
void stopper_start(const struct ctx *ctx);
/* Returns the signal that asked the process to stop, or 0. */
int stopper_signal(void);
/* Returns the reading end of a pipe, which gets the number of the first signal as one byte. */
int stopper_fd(void);
/* Runs fn by blx_async(), and returns its result. A signal cancels it. */
int stopper_run(blx_client *client, blx_async_fn fn, void *data, blx_error *error);

#endif
