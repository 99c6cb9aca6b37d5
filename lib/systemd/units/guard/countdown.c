/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/countdown.h"

#include "core/base/time.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/note.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>

/* The manager removes an empty control group unless it is stuck, or fails to. A stuck manager may
 * still spawn a command there, so the group stays frozen this long. */
#define EMPTY_GIVE_UP_NS ((uint64_t)(300 * BLX__NS_PER_S))

#define SCAN_INTERVAL_NS ((uint64_t)(10 * BLX__NS_PER_MS))

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

bool blx__guard_scope_find(const char *run_dir, struct blx__guard_scope *scope)
{
	const char *manager_pid = getenv("MANAGERPID"); /* set by a user's manager */
	int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
	char text[4 * PATH_MAX];
	size_t len = 0;
	ssize_t n;

	if (fd < 0) {
		return false;
	}
	while ((n = read(fd, text + len, sizeof text - 1 - len)) > 0) {
		len += (size_t)n;
	}
	(void)close(fd);
	text[len] = '\0';
	scope->is_system = manager_pid == NULL || strcmp(manager_pid, "1") == 0;
	scope->notes_run_dir = scope->is_system ? run_dir : NULL;
	return blx__cgroup_manager_dir(
		       text, "/sys/fs/cgroup", BLX__GUARD_UNIT, scope->cgroup_dir) &&
	       blx__fence_list_dir(run_dir, scope->is_system ? "system" : "user", scope->list_dir,
		       sizeof scope->list_dir);
}

/* ---- the times of a unit -------------------------------------------------------- */

static uint64_t term_time(const struct blx__countdown *countdown, uint64_t stop_ns)
{
	uint64_t early_ns = countdown->from_ns + stop_ns / 4;

	return countdown->noticed_ns != 0 && countdown->noticed_ns < early_ns
		       ? countdown->from_ns + stop_ns
		       : early_ns;
}

/* Returns whether the unit has a note that resets the host. */
static bool note_resets(const struct blx__countdown *countdown, const char *unit,
	struct blx__note_dir *dir, uint64_t *ret_stop_ns)
{
	const char *run_dir = countdown->scope->notes_run_dir;

	return run_dir != NULL && blx__fence_list_get(blx__note_dir(dir, run_dir, unit)->path,
					  BLX__NOTE_RESET, ret_stop_ns);
}

/* A reset must leave the processes time to die. */
static uint64_t kill_time(
	const struct blx__countdown *countdown, const char *unit, uint64_t stop_ns)
{
	struct blx__note_dir dir;
	uint64_t note_ns;
	bool resets = countdown->watchdog_ns != 0 || note_resets(countdown, unit, &dir, &note_ns);

	return countdown->from_ns + stop_ns + (resets ? stop_ns / 2 : stop_ns);
}

/* A watchdog cannot keep the time of a unit whose stop timeout is shorter than its own. */
static uint64_t reset_time(const struct blx__countdown *countdown, uint64_t stop_ns)
{
	return countdown->from_ns + 2 * later(stop_ns, countdown->watchdog_ns);
}

/* ---- a scan --------------------------------------------------------------------- */

struct scan {
	struct blx__countdown *countdown;
	uint64_t before_ns; /* when the previous scan began */
	bool has_missed;
	uint64_t note_reset_ns;
};

static void note_warn(
	const struct blx__countdown *countdown, const struct blx__note_dir *dir, const char *unit)
{
	char cause[BLX__NOTE_CAUSE_SIZE];
	char text[400];

	blx__note_get(dir, BLX__NOTE_CAUSE, cause, sizeof cause);
	(void)snprintf(text, sizeof text,
		"about to reset this host, which may still write to the data of %.100s: %s", unit,
		cause[0] != '\0' ? cause : "its prober does not answer");
	if (countdown->reset->log != NULL) {
		countdown->reset->log(countdown->reset, text);
	}
}

/* The note is closed here too, because the guard may have ended under a valid lease. */
static bool note_scan(void *data, int notes_fd, const char *unit)
{
	struct scan *scan = data;
	struct blx__countdown *countdown = scan->countdown;
	struct blx__note_dir dir;
	uint64_t stop_ns;
	uint64_t warn_ns;

	if (!note_resets(countdown, unit, &dir, &stop_ns)) {
		return true;
	}
	(void)blx__note_set(&dir, BLX__NOTE_CLOSED);
	warn_ns = countdown->from_ns + 2 * stop_ns - stop_ns / 4;
	if (scan->before_ns < warn_ns && warn_ns <= countdown->scanned_ns) {
		note_warn(countdown, &dir, unit);
	}
	scan->note_reset_ns = earlier(scan->note_reset_ns, countdown->from_ns + 2 * stop_ns);
	countdown->reset_ns = earlier(countdown->reset_ns, reset_time(countdown, stop_ns));
	return true;
}

/* If the notes cannot be listed, the time of the last scan still holds. */
static void notes_scan(struct scan *scan)
{
	struct blx__countdown *countdown = scan->countdown;
	struct blx__note_dir all;
	int fd = open(blx__note_dir(&all, countdown->scope->notes_run_dir, "")->path,
		O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_complete = fd >= 0 ? blx__each_subdir(fd, note_scan, scan) : errno == ENOENT;

	if (fd >= 0) {
		(void)close(fd);
	}
	if (!is_complete && countdown->note_reset_ns != 0) {
		scan->note_reset_ns = earlier(scan->note_reset_ns, countdown->note_reset_ns);
	}
	countdown->note_reset_ns = scan->note_reset_ns;
	scan->has_missed = !is_complete;
	if (scan->note_reset_ns == UINT64_MAX) {
		return;
	}
	countdown->present++;
	countdown->running++;
	countdown->waited_ns = countdown->scanned_ns;
	if (countdown->scanned_ns < scan->note_reset_ns) {
		countdown->next_ns = scan->note_reset_ns;
	} else if (countdown->reset->now != NULL) {
		countdown->reset->now(countdown->reset);
	}
}

/* Lets nothing run in the group. Without inotify, the next regular scan finds a new process.
 *
 * A write to a control group waits for the kernel's one lock, which each move of a process holds
 * for milliseconds. A process that has just arrived would run meanwhile. So the signal goes first,
 * and the scan of a closed group writes nothing. */
static void group_close(struct blx__countdown *countdown, int fd)
{
	if (countdown->arrivals_fd < 0) {
		countdown->arrivals_fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	}
	blx__cgroup_watch_arrivals(fd, countdown->arrivals_fd);
	if (blx__cgroup_is_populated(fd)) {
		blx__cgroup_signal(fd, SIGKILL);
	}
	if (!blx__cgroup_is_frozen(fd)) {
		blx__cgroup_freeze(fd, true);
	}
}

static void unit_advance(struct scan *scan, const char *unit, int fd, uint64_t stop_ns)
{
	struct blx__countdown *countdown = scan->countdown;
	uint64_t now_ns = countdown->scanned_ns;
	uint64_t term_ns = term_time(countdown, stop_ns);
	uint64_t kill_ns = kill_time(countdown, unit, stop_ns);

	countdown->present++;
	if (now_ns >= kill_ns) {
		group_close(countdown, fd);
	} else {
		countdown->next_ns =
			earlier(countdown->next_ns, now_ns < term_ns ? term_ns : kill_ns);
	}
	if (!blx__cgroup_is_populated(fd)) {
		return;
	}
	countdown->running++;
	countdown->reset_ns = earlier(countdown->reset_ns, reset_time(countdown, stop_ns));
	if (now_ns >= kill_ns) {
		blx__cgroup_kill(fd);
		return;
	}
	countdown->waited_ns = now_ns;
	if (scan->before_ns < term_ns && term_ns <= now_ns) {
		blx__cgroup_signal(fd, SIGTERM);
		blx__cgroup_signal(fd, SIGCONT);
	}
}

static void unit_scan(void *data, const char *unit, int slice_fd, const char *name)
{
	struct scan *scan = data;
	uint64_t stop_ns;
	int fd;

	if (!blx__fence_list_get(scan->countdown->scope->list_dir, unit, &stop_ns)) {
		return;
	}
	fd = openat(slice_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		scan->has_missed = scan->has_missed || (errno != ENOENT && errno != ENODEV);
		return;
	}
	unit_advance(scan, unit, fd, stop_ns);
	(void)close(fd);
}

/* Scans take at most half of a CPU, and none is in progress when a signal becomes due. */
static uint64_t next_scan(uint64_t due_ns, uint64_t now_ns, uint64_t took_ns)
{
	uint64_t next_ns = now_ns + took_ns + later(took_ns, SCAN_INTERVAL_NS);

	return next_ns + took_ns < due_ns ? next_ns : due_ns;
}

void blx__countdown_scan(struct blx__countdown *countdown, uint64_t now_ns)
{
	struct scan scan = {.countdown = countdown,
		.before_ns = countdown->scanned_ns,
		.note_reset_ns = UINT64_MAX};
	uint64_t began_ns = blx__hold_boot_ns();

	countdown->scanned_ns = now_ns;
	countdown->next_ns = UINT64_MAX;
	countdown->reset_ns = UINT64_MAX;
	countdown->present = 0;
	countdown->running = 0;
	if (countdown->scope->notes_run_dir != NULL) {
		notes_scan(&scan);
	}
	if (!blx__cgroup_each_service(countdown->scope->cgroup_dir, unit_scan, &scan) ||
		scan.has_missed) {
		countdown->present++;
		countdown->running++;
		countdown->waited_ns = now_ns;
		countdown->reset_ns = reset_time(countdown, 0);
	}
	countdown->next_ns = next_scan(countdown->next_ns, now_ns, blx__hold_boot_ns() - began_ns);
}

bool blx__countdown_is_stale(const struct blx__countdown *countdown)
{
	uint64_t since_ns = later(countdown->noticed_ns, countdown->waited_ns);
	uint64_t wait_ns = countdown->running > 0 ? BLX__COUNTDOWN_GIVE_UP_NS : EMPTY_GIVE_UP_NS;

	return countdown->noticed_ns != 0 && countdown->scanned_ns > since_ns + wait_ns;
}

static void unit_thaw(void *data, const char *unit, int slice_fd, const char *name)
{
	const struct blx__countdown *countdown = data;
	uint64_t stop_ns;
	int fd;

	if (!blx__fence_list_get(countdown->scope->list_dir, unit, &stop_ns)) {
		return;
	}
	fd = openat(slice_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd >= 0) {
		blx__cgroup_freeze(fd, false);
		(void)close(fd);
	}
}

void blx__countdown_finish(struct blx__countdown *countdown)
{
	(void)blx__cgroup_each_service(countdown->scope->cgroup_dir, unit_thaw, countdown);
	if (countdown->arrivals_fd >= 0) {
		(void)close(countdown->arrivals_fd);
		countdown->arrivals_fd = -1;
	}
}

static struct timespec timespec_of(uint64_t ns)
{
	return (struct timespec){
		.tv_sec = (time_t)(ns / BLX__NS_PER_S), .tv_nsec = (long)(ns % BLX__NS_PER_S)};
}

void blx__countdown_wait(const struct blx__countdown *countdown)
{
	struct pollfd arrivals = {.fd = countdown->arrivals_fd, .events = POLLIN};
	uint64_t now_ns = blx__hold_boot_ns();
	struct timespec left = timespec_of(later(countdown->next_ns, now_ns) - now_ns);
	char events[4096];

	if (arrivals.fd < 0 || ppoll(&arrivals, 1, &left, NULL) < 0) {
		blx__countdown_sleep(countdown->next_ns);
	} else if (arrivals.revents != 0) {
		(void)!read(arrivals.fd, events, sizeof events);
	}
}

void blx__countdown_sleep(uint64_t until_ns)
{
	struct timespec until = timespec_of(until_ns);

	(void)clock_nanosleep(CLOCK_BOOTTIME, TIMER_ABSTIME, &until, NULL);
}
