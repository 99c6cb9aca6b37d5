/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <assert.h>
#include <pthread.h>
#include <setjmp.h>

struct kept {
	void *object; /* owned */
	void (*release)(void *object);
	struct kept *next; /* owned */
};

struct run {
	jmp_buf start;
	pthread_t thread;
	int exit_code;
	struct kept *kept; /* owned */
	blx_error error;
	char *answer;
};

/* A function of its own, because a jump leaves the variables of its target undefined. */
__attribute__((noinline)) static void enter(struct ctx *ctx, int (*fn)(struct ctx *ctx))
{
	if (setjmp(ctx->run->start) == 0) {
		ctx->run->exit_code = fn(ctx);
	}
}

int run_protected(struct ctx *ctx, int (*fn)(struct ctx *ctx))
{
	struct run run = {.thread = pthread_self(), .error = BLX_ERROR_INIT};
	const char *first = ctx->args.words[0]; /* fn may replace it by a string of the run */
	struct ctx outer = *ctx;

	ctx->run = &run;
	ctx->error = &run.error;
	ctx->answer = &run.answer;
	enter(ctx, fn);
	run_release(ctx);
	ctx->args = outer.args;
	ctx->args.words[0] = first;
	ctx->run = outer.run;
	ctx->error = outer.error;
	ctx->answer = outer.answer;
	return run.exit_code;
}

struct ctx *ctx_for_callback(const struct ctx *ctx)
{
	struct ctx *copy = ctx_alloc(ctx, sizeof *copy);

	*copy = *ctx;
	copy->run = NULL;
	return copy;
}

void run_assert(const struct ctx *ctx)
{
	assert(ctx->run != NULL && pthread_equal(ctx->run->thread, pthread_self()));
}

void quit(const struct ctx *ctx, int exit_code)
{
	run_assert(ctx);
	ctx->run->exit_code = exit_code;
	longjmp(ctx->run->start, 1);
}

void must(const struct ctx *ctx, int code)
{
	run_assert(ctx);
	if (code != 0) {
		quit(ctx, fail(ctx, ctx->error));
	}
}

void must_locally(const struct ctx *ctx, int code)
{
	run_assert(ctx);
	if (code != 0) {
		quit(ctx, fail_with(ctx, ctx->error->code, "%s", ctx->error->message));
	}
}

json_t *must_answer(const struct ctx *ctx, int code)
{
	json_t *json;

	must(ctx, code);
	json = status_take(*ctx->answer);
	*ctx->answer = NULL;
	if (json == NULL) {
		quit(ctx, fail_with(ctx, BLX_EPROTO, "the answer is not JSON"));
	}
	return json;
}

void must_have_memory(const struct ctx *ctx, bool has_memory, const char *operation)
{
	run_assert(ctx);
	if (!has_memory) {
		quit(ctx, fail_with(ctx, BLX_ENOMEM, "%s", operation));
	}
}

static void *keep(const struct ctx *ctx, void *object, void (*release)(void *object))
{
	struct kept *kept = malloc(sizeof *kept);

	run_assert(ctx);
	if (kept == NULL) {
		release(object);
		quit(ctx, fail_with(ctx, BLX_ENOMEM, "out of memory"));
	}
	*kept = (struct kept){object, release, ctx->run->kept};
	ctx->run->kept = kept;
	return object;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type */
#define RUN_DEFINE(type, release)                                                                  \
	static void release_##type(void *object)                                                   \
	{                                                                                          \
		release(object);                                                                   \
	}                                                                                          \
	type *run_keep_##type(const struct ctx *ctx, type *object)                                 \
	{                                                                                          \
		return object != NULL ? keep(ctx, object, release_##type) : NULL;                  \
	}
/* NOLINTEND(bugprone-macro-parentheses) */
RUN_TYPES(RUN_DEFINE)

void run_release(const struct ctx *ctx)
{
	while (ctx->run->kept != NULL) {
		struct kept *kept = ctx->run->kept;

		ctx->run->kept = kept->next;
		kept->release(kept->object);
		free(kept);
	}
}

static void *keep_allocated(const struct ctx *ctx, void *memory)
{
	must_have_memory(ctx, memory != NULL, "out of memory");
	return keep(ctx, memory, free);
}

void *ctx_alloc(const struct ctx *ctx, size_t size)
{
	return keep_allocated(ctx, calloc(1, size));
}

char *ctx_format(const struct ctx *ctx, const char *format, ...)
{
	va_list args;
	char *text;
	int len;

	va_start(args, format);
	len = vasprintf(&text, format, args);
	va_end(args);
	return keep_allocated(ctx, len >= 0 ? text : NULL);
}

const char *ctx_fill(const struct ctx *ctx, const json_t *value, const char *template)
{
	return keep_allocated(ctx, out_filled(value, template));
}

const char *ctx_dump(const struct ctx *ctx, const json_t *json)
{
	char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

	must_have_memory(ctx, text != NULL, "read the options");
	return keep(ctx, text, free);
}

void ctx_set(const struct ctx *ctx, json_t *object, const char *key, json_t *value)
{
	must_have_memory(ctx, json_object_set(object, key, value) == 0, "read the options");
}

void ctx_append_new(const struct ctx *ctx, json_t *array, json_t *value)
{
	must_have_memory(ctx, json_array_append_new(array, value) == 0, "read the options");
}
