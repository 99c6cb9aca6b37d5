/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"
#include "quote.h"

#include <poll.h>
#include <sys/eventfd.h>

#define POLL_MS   2000 /* before and between the polls, so that a short wait has none */
#define ASK_MS    1000 /* for the short call */
#define SIGNAL_MS 100  /* between two checks for a signal */

struct watcher {
	struct ctx *ctx; /* for callbacks; its deadline is that of a poll */
	const struct wait *wait;
	int64_t begun_ms;
	uint32_t timeout_ms;
	int ended_fd;     /* owned; readable when the call has ended */
	blx_error result; /* of the call, once it has ended */

	bool has_answered;      /* the cluster has answered during this command */
	enum patience patience; /* with the state of the last poll */
	bool is_silent;         /* that poll got no answer */
	int64_t since_ms;       /* the first poll that had both */
	blx_error why;          /* the cause, with the code for giving up */
};

static int on_run(blx_client *client, void *data, blx_error *error)
{
	const struct watcher *watcher = data;

	return watcher->wait->call(client, watcher->wait, watcher->timeout_ms, error);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	struct watcher *watcher = data;

	watcher->result = *error;
	watcher->result.code = code;
	(void)eventfd_write(watcher->ended_fd, 1);
}

static bool has_ended(const struct watcher *watcher, int wait_ms)
{
	return poll(&(struct pollfd){.fd = watcher->ended_fd, .events = POLLIN}, 1, wait_ms) == 1;
}

/* A refusal is an answer, too. */
static bool is_answered(const struct ctx *ctx, blx_error *error)
{
	blx_value *value = NULL;
	int code = blx_get(ctx->client, "/:config/version", READ_LATEST(ctx), &value, NULL, error);

	blx_value_free(value);
	return !blx_err_is_temporary(code);
}

static enum patience ask_state(struct watcher *watcher)
{
	const struct wait *wait = watcher->wait;
	const struct ctx *ctx = watcher->ctx;
	blx_error *why = &watcher->why;
	enum patience patience = PATIENCE_ALL;

	*why = (blx_error)BLX_ERROR_INIT;
	if (wait->only_waits && (ctx_left_ms(ctx) < ASK_MS || wait->call(ctx->client, wait, ASK_MS,
								      why) != BLX_ETIMEOUT)) {
		*why = (blx_error)BLX_ERROR_INIT;
	}
	if (wait->judge != NULL) {
		patience = wait->judge(ctx, wait, why->message);
	}
	why->code = BLX_ETIMEOUT;
	/* The call may not have written yet, and it reports a failure itself. */
	return patience > PATIENCE_SHORT ? patience : PATIENCE_SHORT;
}

/* Returns whether the state has lasted too long. */
static bool watch(struct watcher *watcher, int64_t end_ms)
{
	const struct ctx *ctx = watcher->ctx;
	uint64_t lines = progress_lines();
	bool is_silent = !is_answered(ctx, &watcher->why);
	enum patience patience;

	watcher->has_answered |= !is_silent || blx_client_written(ctx->client) > 0;
	patience = !is_silent              ? ask_state(watcher)
		   : watcher->has_answered ? PATIENCE_LONG
					   : PATIENCE_SHORT;
	if (patience != watcher->patience || is_silent != watcher->is_silent) {
		watcher->patience = patience;
		watcher->is_silent = is_silent;
		watcher->since_ms = watcher->has_answered ? ctx_now_ms() : watcher->begun_ms;
	}
	if (watcher->has_answered && !has_ended(watcher, 0) && ctx_now_ms() < end_ms) {
		progress_cause(ctx, lines,
			is_silent ? "the cluster does not answer; still waiting"
				  : watcher->why.message);
	}
	return ctx_now_ms() - watcher->since_ms >= patience;
}

/* The outcome stays that of the canceled call. */
static void explain_end(const struct watcher *watcher, blx_error *error)
{
	char time[BLX_QUANTITY_SIZE];

	error->code = watcher->why.code;
	(void)blx_format_quantity(watcher->patience, BLX_QUANTITY_DURATION, time);
	if (watcher->is_silent) {
		memcpy(error->message, watcher->why.message, sizeof error->message);
	} else {
		(void)snprintf(error->message, sizeof error->message,
			"%.400s; no progress for %s, but the cluster goes on; --timeout waits "
			"longer",
			watcher->why.message[0] != '\0' ? watcher->why.message : "not finished",
			time);
	}
}

/* Returns whether it has given up. */
static bool watch_until_end(struct watcher *watcher, blx_op *op, bool may_give_up)
{
	int64_t end_ms = watcher->begun_ms + watcher->timeout_ms;
	int64_t due_ms = watcher->begun_ms + POLL_MS;
	bool gives_up = false;

	while (!has_ended(watcher, SIGNAL_MS)) {
		int64_t now_ms = ctx_now_ms();

		if (gives_up || stopper_signal() != 0) {
			blx_op_cancel(op);
		} else if (now_ms >= due_ms && now_ms + ASK_MS < end_ms) {
			watcher->ctx->deadline_ms = end_ms - now_ms < BLX_TIMEOUT_DEFAULT_MS
							    ? end_ms
							    : now_ms + BLX_TIMEOUT_DEFAULT_MS;
			gives_up = watch(watcher, end_ms) && may_give_up;
			due_ms = ctx_now_ms() + POLL_MS;
		}
	}
	/* Unlike poll(), this orders the other thread's write of the result before our read. */
	(void)eventfd_read(watcher->ended_fd, &(eventfd_t){0});
	return gives_up;
}

int wait_run(struct ctx *ctx, const struct wait *wait, blx_error *error)
{
	bool has_timeout = opt_flag(&ctx->args, OPT_TIMEOUT);
	struct watcher watcher = {.wait = wait,
		.has_answered = wait->only_waits,
		.patience = PATIENCE_ALL,
		.why = BLX_ERROR_INIT};
	bool gave_up = false;
	blx_op *op = NULL;

	ctx_connect(ctx);
	watcher.ctx = ctx_for_callback(ctx);
	watcher.begun_ms = watcher.since_ms = ctx_now_ms();
	watcher.timeout_ms = ctx_left_or(ctx, wait->limit_ms);
	watcher.ended_fd = eventfd(0, EFD_CLOEXEC);
	if (watcher.ended_fd < 0) {
		quit(ctx, fail_with(ctx, BLX_EBUSY, "wait: %s", strerror(errno)));
	}
	progress_begin(ctx);
	if (blx_async(ctx->client, on_run, on_ended, &watcher, &op, error) == 0) {
		gave_up = watch_until_end(&watcher, op, !has_timeout && !wait->ends_by_itself);
		blx_op_free(op);
		*error = watcher.result;
	}
	progress_end();
	(void)close(watcher.ended_fd);
	if (gave_up && error->code == BLX_ECANCELED) {
		explain_end(&watcher, error);
	}
	if (!has_timeout) {
		ctx_restart(ctx);
	}
	return error->code;
}

void wait_if_wanted(struct ctx *ctx, const struct wait *wait)
{
	ctx_connect(ctx);
	must(ctx, opt_flag(&ctx->args, OPT_WAIT)
			  ? quote_after_wait(ctx, wait->name, wait_run(ctx, wait, ctx->error))
			  : wait->call(ctx->client, wait, ctx_left_ms(ctx), ctx->error));
}

void wait_must_be_confirmed(const struct ctx *ctx, const char *name, const json_t *record)
{
	if (status_count(record, "left") > 0) {
		quit(ctx, fail_with(ctx, BLX_ETIMEOUT,
				  "%s may still run on %s: its stop there is not confirmed", name,
				  ctx_fill(ctx, record, "{left:list}")));
	}
}
