/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/timeout.h"
#include "ops/command/supervisor.h"

#include <blixard/command.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

/* If the lease is not renewed, the command gets SIGTERM and SIGKILL while these parts of the time
 * to live are left, so that it is gone when the lock passes on. */
#define TERM_PART        10
#define KILL_PART        40
#define KILL_LEAD_MAX_MS 1000

#define REFRESH_MIN_MS   2

#define VAR_SIZE         (BLX_PATH_LEN_MAX + 32)

struct held {
	blx_lock *lock;
	uint32_t ttl_ms;
	int signal_fd;
	int lost_fd; /* borrowed from the lock */
};

static int64_t min_of(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

/* Returns how long before the end of the lease the signals are due. */
static struct supervisor_deadline lead_of(const struct held *held)
{
	int64_t ttl_ms = held->ttl_ms != 0 ? held->ttl_ms : BLX_LEASE_TTL_DEFAULT_MS;
	int64_t kill_ms = min_of(ttl_ms / KILL_PART, KILL_LEAD_MAX_MS);

	return (struct supervisor_deadline){
		.term_ms = min_of(ttl_ms / TERM_PART, kill_ms + SUPERVISOR_GRACE_MS),
		.kill_ms = kill_ms};
}

/* Reads the clock first, so that a pause in between makes the deadline early and not late. */
static struct supervisor_deadline deadline_of(const struct held *held)
{
	struct supervisor_deadline lead = lead_of(held);
	int64_t now_ms = blx__timeout_clock_ms();
	int64_t end_ms = now_ms + blx_lock_left_ms(held->lock);

	return (struct supervisor_deadline){
		.term_ms = end_ms - lead.term_ms, .kill_ms = end_ms - lead.kill_ms};
}

/* A revoked lease or a deleted lock ends without warning. The command gets the same time between
 * the signals. */
static struct supervisor_deadline deadline_after_loss(
	const struct held *held, struct supervisor_deadline before)
{
	struct supervisor_deadline lead = lead_of(held);
	int64_t now_ms = blx__timeout_clock_ms();

	return (struct supervisor_deadline){.term_ms = now_ms,
		.kill_ms = min_of(before.kill_ms, now_ms + lead.term_ms - lead.kill_ms)};
}

/* Passes one signal on. Returns false at the end of the pipe. */
static bool forward_signal(int fd, const struct supervisor *supervisor)
{
	unsigned char number = 0;
	ssize_t len = read(fd, &number, 1);

	if (number != 0) {
		blx__supervisor_forward(supervisor, number);
	}
	return len > 0 || (len < 0 && (errno == EINTR || errno == EAGAIN));
}

/* Waits until all processes of the command have ended. Passes signals and renewals of the lease to
 * the supervisor meanwhile. Returns whether the lease was lost. */
static bool wait_for_end(const struct held *held, const struct supervisor *supervisor,
	struct supervisor_deadline deadline)
{
	struct pollfd fds[] = {{.fd = supervisor->fd, .events = POLLIN},
		{.fd = held->signal_fd, .events = POLLIN}, {.fd = held->lost_fd, .events = POLLIN}};
	bool is_lost = false;

	while (fds[0].revents == 0) {
		int64_t wait_ms = (deadline.term_ms - blx__timeout_clock_ms()) / 2;

		wait_ms = wait_ms > REFRESH_MIN_MS ? wait_ms : REFRESH_MIN_MS;
		if (poll(fds, is_lost ? 2 : 3, is_lost ? -1 : (int)wait_ms) > 0 &&
			fds[1].revents != 0 && !forward_signal(held->signal_fd, supervisor)) {
			fds[1].fd = -1;
		}
		if (!is_lost) {
			struct supervisor_deadline next = deadline_of(held);

			is_lost = blx_lock_left_ms(held->lock) == 0;
			deadline = is_lost ? deadline_after_loss(held, deadline) : next;
			blx__supervisor_set_deadline(supervisor, deadline);
		}
	}
	return is_lost;
}

static int fail_lost(const blx_lock *lock, blx_error *error)
{
	return blx__error_set(error, BLX_ECANCELED,
		"%s: the lease was lost, or the value was deleted or overwritten",
		blx_lock_path(lock));
}

static int fail_start(const char *program, int errnum, blx_error *error)
{
	return blx__error_set(error, BLX_EIO, "run %s: %s", program, strerror(errnum));
}

static int run_held(const struct held *held, const char *const *argv, bool adopts, int *ret_status,
	blx_error *error)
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
	if (deadline.term_ms <= blx__timeout_clock_ms()) {
		return fail_lost(held->lock, error);
	}
	rv = blx__supervisor_start(&supervisor, &spec, deadline, adopts);
	if (rv != 0) {
		return fail_start(argv[0], -rv, error);
	}
	is_lost = wait_for_end(held, &supervisor, deadline);
	end = blx__supervisor_finish(&supervisor, &status);
	if (end == SUPERVISOR_KILLED) {
		return blx__error_set(error, BLX_ECANCELED,
			"%s: the command was ended, because its supervisor was killed",
			blx_lock_path(held->lock));
	}
	if (is_lost || end == SUPERVISOR_EXPIRED) {
		return fail_lost(held->lock, error);
	}
	*ret_status = status;
	return 0;
}

int blx_command_run_locked(blx_lock *lock, uint32_t ttl_ms, const char *const *argv, uint32_t flags,
	int signal_fd, int *ret_status, blx_error *error)
{
	struct held held = {.lock = lock, .ttl_ms = ttl_ms, .signal_fd = signal_fd};

	BLX__ENTER(error);
	if (lock == NULL || argv == NULL || argv[0] == NULL || ret_status == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"run a command: lock, the program or ret_status is NULL");
	}
	if (blx__flags_check(flags, BLX_COMMAND_SUBREAPER, "run a command", 0, error) != 0) {
		return BLX_EINVAL;
	}
	held.lost_fd = blx_lock_fd(lock);
	if (held.lost_fd < 0) {
		return blx__error_set(error, held.lost_fd, "run %s: poll the lock: %s", argv[0],
			blx_strerror(held.lost_fd));
	}
	return run_held(&held, argv, flags != 0, ret_status, error);
}

static int run_for_event(
	const blx_event *event, const char *position, const char *const *argv, int *ret_status)
{
	bool is_change = event->kind == BLX_EVENT_PUT || event->kind == BLX_EVENT_DELETE;
	char place[BLX_WATCH_POSITION_SIZE + 32];
	char path[VAR_SIZE];
	char revision[64];
	char prev[64];
	const char *vars[] = {event->kind == BLX_EVENT_PUT         ? "BLX_EVENT=put"
			      : event->kind == BLX_EVENT_DELETE    ? "BLX_EVENT=delete"
			      : event->kind == BLX_EVENT_COMPACTED ? "BLX_EVENT=compacted"
								   : "BLX_EVENT=progress",
		path, revision, prev, place, NULL};
	struct child_spec spec = {
		.argv = argv, .vars = vars, .input = event->value, .input_len = event->value_len};

	(void)snprintf(path, sizeof path, "BLX_PATH=%s", is_change ? event->path : "");
	(void)snprintf(revision, sizeof revision, "BLX_REVISION=%" PRIu64, event->revision);
	(void)snprintf(prev, sizeof prev, "BLX_PREV_REVISION=%" PRIu64, event->prev_revision);
	(void)snprintf(place, sizeof place, "BLX_POSITION=%s", position != NULL ? position : "");
	return blx__child_run(&spec, ret_status);
}

int blx_command_run_event(const blx_event *event, const char *position, const char *const *argv,
	int *ret_status, blx_error *error)
{
	blx_event known;
	int rv;

	BLX__ENTER(error);
	if (event == NULL || argv == NULL || argv[0] == NULL || ret_status == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"run a command: event, the program or ret_status is NULL");
	}
	if (BLX__OPTS(&known, event, BLX_EVENT_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = run_for_event(&known, position, argv, ret_status);
	return rv == 0 ? 0 : fail_start(argv[0], -rv, error);
}
