/* SPDX-License-Identifier: Apache-2.0 */
/* lock, elect: hold a lock or an election while a command runs, or until a signal. */
#include "child.h"
#include "cli.h"
#include "leases.h"
#include "supervisor.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* If the lease is not renewed, the command gets SIGTERM and SIGKILL while these parts of the time
 * to live are left, so that it is gone when the lock passes on. */
#define TERM_PART        10
#define KILL_PART        40
#define KILL_LEAD_MAX_MS 1000

#define REFRESH_MIN_MS   2

#define VAR_SIZE         (BLX_PATH_LEN_MAX + 32)

struct held {
	struct ctx *ctx;
	struct lease_options options;
	uint32_t wait_ms;
	int stop_fd; /* a signal came */
	int lost_fd; /* the lease is lost */
	blx_lock *lock;
};

static void wake(int event_fd)
{
	uint64_t one = 1;

	while (write(event_fd, &one, sizeof one) < 0 && errno == EINTR) {
	}
}

static void on_lost(void *data)
{
	const struct held *held = data;

	wake(held->lost_fd);
}

static int open_fds(struct held *held)
{
	held->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	held->lost_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (held->stop_fd < 0 || held->lost_fd < 0) {
		return fail_with(held->ctx, BLX_EIO, "create an eventfd: %s", strerror(errno));
	}
	return 0;
}

static int held_begin(struct held *held)
{
	const char *wait = opt_text(&held->ctx->args, "wait");
	int rv = lease_options(held->ctx, &held->options);

	held->wait_ms = BLX_FOREVER;
	if (rv == 0 && wait != NULL && !ctx_parse_duration(held->ctx, "wait", &held->wait_ms)) {
		return fail_usage(held->ctx, "--wait \"%.40s\": must be a time like 5s", wait);
	}
	if (rv == 0) {
		rv = open_fds(held);
	}
	return rv != 0 ? rv : ctx_connect(held->ctx);
}

static void held_end(struct held *held)
{
	blx_lock_free(held->lock);
	if (held->stop_fd >= 0) {
		(void)close(held->stop_fd);
	}
	if (held->lost_fd >= 0) {
		(void)close(held->lost_fd);
	}
}

/* ---- getting it ----------------------------------------------------------------- */

/* Waits until a descriptor is readable or the timeout expires (-1: no timeout). */
static void wait_any(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	while (poll(fds, count, timeout_ms) < 0 && errno == EINTR) {
	}
}

struct getting {
	struct held *held;
	const char *name;
	const char *value; /* NULL: a lock */
	int end_fd;        /* the call has ended */
	int code;
	blx_error error;
};

static int get_it(blx_client *client, void *data, blx_error *error)
{
	struct getting *getting = data;
	struct held *held = getting->held;
	const char *value = getting->value;
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;

	opts.ttl_ms = held->options.ttl_ms;
	opts.holder = held->options.holder;
	opts.timeout_ms = held->wait_ms;
	opts.on_lost = on_lost;
	opts.data = held;
	return value == NULL ? blx_lock_acquire(client, getting->name, &opts, &held->lock, error)
			     : blx_elect(client, getting->name, value, strlen(value), &opts,
				       &held->lock, error);
}

static void on_got(int code, const blx_error *error, void *data)
{
	struct getting *getting = data;

	getting->code = code;
	getting->error = *error;
	wake(getting->end_fd);
}

/* Acquires the lock, or with a value wins the election. A signal ends the attempt, and leaves no
 * lease behind. */
static int get(struct held *held, const char *name, const char *value)
{
	struct getting getting = {.held = held,
		.name = name,
		.value = value,
		.end_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	struct pollfd fds[] = {
		{.fd = getting.end_fd, .events = POLLIN}, {.fd = held->stop_fd, .events = POLLIN}};
	blx_error error = BLX_ERROR_INIT;
	blx_op *op = NULL;

	if (getting.end_fd < 0) {
		return fail_with(held->ctx, BLX_EIO, "create an eventfd: %s", strerror(errno));
	}
	if (blx_async(held->ctx->client, get_it, on_got, &getting, &op, &error) != 0) {
		(void)close(getting.end_fd);
		return fail(held->ctx, &error);
	}
	wait_any(fds, 2, -1);
	if (fds[0].revents == 0) {
		blx_op_cancel(op);
		wait_any(fds, 1, -1);
	}
	blx_op_free(op);
	(void)close(getting.end_fd);
	if (stopper_signal() != 0) {
		return EXIT_BY_SIGNAL + stopper_signal();
	}
	return getting.code == 0 ? EXIT_OK : fail(held->ctx, &getting.error);
}

/* ---- while a command runs ------------------------------------------------------- */

static int lost(const struct held *held)
{
	return fail_with(
		held->ctx, BLX_ECANCELED, "%s: the lease was lost", blx_lock_path(held->lock));
}

static int64_t min_of(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

/* Returns how long before the end of the lease the signals are due. */
static struct supervisor_deadline lead_of(const struct held *held)
{
	int64_t ttl_ms =
		held->options.ttl_ms != 0 ? held->options.ttl_ms : BLX_LEASE_TTL_DEFAULT_MS;
	int64_t kill_ms = min_of(ttl_ms / KILL_PART, KILL_LEAD_MAX_MS);

	return (struct supervisor_deadline){
		.term_ms = min_of(ttl_ms / TERM_PART, kill_ms + SUPERVISOR_GRACE_MS),
		.kill_ms = kill_ms};
}

/* Reads the clock first, so that a pause in between makes the deadline early and not late. */
static struct supervisor_deadline deadline_of(const struct held *held)
{
	struct supervisor_deadline lead = lead_of(held);
	int64_t now_ms = ctx_now_ms();
	int64_t end_ms = now_ms + blx_lock_left_ms(held->lock);

	return (struct supervisor_deadline){
		.term_ms = end_ms - lead.term_ms, .kill_ms = end_ms - lead.kill_ms};
}

/* A revoked lease ends without warning. The command gets the same time between the signals. */
static struct supervisor_deadline deadline_after_loss(
	const struct held *held, struct supervisor_deadline before)
{
	struct supervisor_deadline lead = lead_of(held);
	int64_t now_ms = ctx_now_ms();

	return (struct supervisor_deadline){.term_ms = now_ms,
		.kill_ms = min_of(before.kill_ms, now_ms + lead.term_ms - lead.kill_ms)};
}

/* Waits until all processes of the command have ended. Passes signals and renewals of the lease to
 * the supervisor meanwhile. Returns whether the lease was lost. */
static bool look_after(const struct held *held, const struct supervisor *supervisor,
	struct supervisor_deadline deadline)
{
	struct pollfd fds[] = {{.fd = supervisor->fd, .events = POLLIN},
		{.fd = held->stop_fd, .events = POLLIN}, {.fd = held->lost_fd, .events = POLLIN}};
	bool is_lost = false;

	while (fds[0].revents == 0) {
		int64_t wait_ms = (deadline.term_ms - ctx_now_ms()) / 2;

		wait_any(fds, 3,
			is_lost                    ? -1
			: wait_ms > REFRESH_MIN_MS ? (int)wait_ms
						   : REFRESH_MIN_MS);
		if (fds[1].revents != 0) {
			supervisor_forward(supervisor, stopper_signal());
			fds[1].fd =
				-1; /* only the first signal; the second one ends this process */
		}
		if (!is_lost) {
			struct supervisor_deadline next = deadline_of(held);

			is_lost = blx_lock_left_ms(held->lock) == 0;
			deadline = is_lost ? deadline_after_loss(held, deadline) : next;
			supervisor_set_deadline(supervisor, deadline);
			fds[2].fd = is_lost ? -1 : fds[2].fd;
		}
	}
	return is_lost;
}

static int run(const struct held *held, const char *const *argv)
{
	char fence[64];
	char path[VAR_SIZE];
	const char *vars[] = {fence, path, NULL};
	struct child_spec spec = {.argv = argv, .vars = vars, .own_input = true};
	struct supervisor_deadline deadline = deadline_of(held);
	struct supervisor supervisor;
	enum supervisor_end end;
	int status = 0;
	bool is_lost;
	int rv;

	(void)snprintf(fence, sizeof fence, "BLX_FENCE=%" PRIu64, blx_lock_fence(held->lock));
	(void)snprintf(path, sizeof path, "BLX_LOCK_PATH=%s", blx_lock_path(held->lock));
	(void)fflush(stdout);
	if (deadline.term_ms <= ctx_now_ms()) {
		return lost(held);
	}
	rv = supervisor_start(&supervisor, &spec, deadline);
	if (rv != 0) {
		return fail_with(held->ctx, BLX_EIO, "run %s: %s", argv[0], strerror(-rv));
	}
	is_lost = look_after(held, &supervisor, deadline);
	end = supervisor_finish(&supervisor, &status);
	if (end == SUPERVISOR_KILLED) {
		return fail_with(held->ctx, BLX_ECANCELED,
			"%s: the command was ended, because its supervisor was killed",
			blx_lock_path(held->lock));
	}
	return is_lost || end == SUPERVISOR_EXPIRED ? lost(held) : status;
}

/* From now on a signal no longer ends this process, but releases the lock. */
static int take_signals(const struct held *held)
{
	int rv = stopper_start(held->stop_fd);

	return rv == 0 ? EXIT_OK
		       : fail_with(held->ctx, BLX_EIO, "start a thread for signals: %s",
				 strerror(-rv));
}

static int lock(struct ctx *ctx)
{
	struct held held = {.ctx = ctx, .stop_fd = -1, .lost_fd = -1};
	int rv = held_begin(&held);

	if (rv == EXIT_OK) {
		rv = take_signals(&held);
	}
	if (rv == EXIT_OK) {
		rv = get(&held, ctx->args.words[0], NULL);
	}
	if (rv == EXIT_OK) {
		rv = run(&held, ctx->args.words + 1);
	}
	held_end(&held);
	return rv;
}

static const struct opt opts_held[] = {
	OPT_TTL,
	OPT_HOLDER,
	{"wait", 0, "TIME", "wait at most this long, then exit 6 (no limit)"},
	{0},
};

const struct verb verb_lock = {"lock", NULL, "NAME COMMAND [ARGUMENT ...]", 2, VERB_WORDS_ANY,
	VERB_MEMBER | VERB_LONG, .summary = "run a command while holding a lock",
	.notes = "Write -- before a command with options of its own. The command finds the "
		 "fencing\n"
		 "token in BLX_FENCE and the path of the lock in BLX_LOCK_PATH. In a transaction,\n"
		 "\"if-rev $BLX_LOCK_PATH $BLX_FENCE\" refuses writes that come too late. If the\n"
		 "lease is lost, the command receives SIGTERM, and SIGKILL 5 s later. The exit "
		 "code\n"
		 "is that of the command. --timeout applies to the connection only.\n",
	.opts = opts_held, .run = lock};

/* ---- elections ------------------------------------------------------------------ */

static int print_elected(const struct ctx *ctx, const char *name)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value;
	json_t *root;
	int rv;

	opts.timeout_ms = ctx_left_ms(ctx);
	if (blx_elected(ctx->client, name, &opts, &value, &error) != 0) {
		return fail(ctx, &error);
	}
	if (ctx->json) {
		root = json_pack("{s:I}", "fence", (json_int_t)blx_value_create_revision(value));
		rv = out_json(
			ctx, out_json_add_value(root, blx_value_data(value), blx_value_len(value)));
	} else {
		out_printable(stdout, blx_value_data(value), blx_value_len(value));
		printf("\n");
		rv = EXIT_OK;
	}
	blx_value_free(value);
	return rv;
}

/* Stays elected, without a command, until a signal or until the lease is lost. */
static int stay(const struct held *held)
{
	struct pollfd fds[] = {
		{.fd = held->stop_fd, .events = POLLIN}, {.fd = held->lost_fd, .events = POLLIN}};
	uint64_t fence = blx_lock_fence(held->lock);

	(void)out_result(
		held->ctx, json_pack("{s:I}", "fence", (json_int_t)fence), "%" PRIu64 "\n", fence);
	(void)fflush(stdout); /* out_finish() reports a failure */
	wait_any(fds, 2, -1);
	return fds[1].revents != 0 ? lost(held) : EXIT_OK;
}

static int be_elected(struct held *held)
{
	const struct opt_args *args = &held->ctx->args;
	int rv = take_signals(held);

	if (rv == EXIT_OK) {
		rv = get(held, args->words[0], args->words[1]);
	}
	if (rv != EXIT_OK) {
		return rv;
	}
	return args->words_count > 2 ? run(held, args->words + 2) : stay(held);
}

static int elect(struct ctx *ctx)
{
	struct held held = {.ctx = ctx, .stop_fd = -1, .lost_fd = -1};
	int rv = held_begin(&held);

	if (rv == EXIT_OK) {
		rv = ctx->args.words_count == 1 ? print_elected(ctx, ctx->args.words[0])
						: be_elected(&held);
	}
	held_end(&held);
	return rv;
}

const struct verb verb_elect = {"elect", NULL, "NAME [VALUE [COMMAND [ARGUMENT ...]]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER | VERB_LONG,
	.summary = "take part in an election, or print the winner",
	.notes = "With VALUE it waits until it is elected, then runs the command like \"lock\".\n"
		 "Without a command it prints the fencing token and stays elected until SIGTERM.\n"
		 "Without VALUE it prints the value of the current winner. Exit 4: no winner.\n",
	.opts = opts_held, .run = elect};
