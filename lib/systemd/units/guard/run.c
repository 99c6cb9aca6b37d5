/* SPDX-License-Identifier: Apache-2.0 */
/* The main process of the guard's unit. Its end makes the manager stop the bound units. */
#include "core/base/log.h"
#include "core/base/time.h"
#include "systemd/units/guard/killer.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "core/base/notify.h"
#include "systemd/units/start_permit.h"

#include <dirent.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/stat.h>

/* How often the guard checks whether the time was extended. */
#define POLL_MS 100

struct guard {
	struct blx__hold_term term;
	struct blx__killer killer; /* fd -1: this process is not in the guard's unit */
	struct timespec checked;   /* when the list had last changed at check_timeouts() */
};

/* Sets systemd's watchdog to the end of the lease, so that systemd ends a guard that hangs beyond
 * it. This blocks while the manager does not read. */
static void notify(uint64_t left_ns)
{
	(void)blx__notify("READY=1\nWATCHDOG_USEC=%" PRIu64 "\nWATCHDOG=1", left_ns / 1000 + 1);
}

/* Warns of a unit for which the hardware watchdog is too slow, whenever the list has changed. */
static void check_timeouts(struct guard *guard)
{
	const char *path = guard->killer.scope.list_dir;
	uint64_t timeout_ns = guard->killer.watchdog.timeout_ns;
	const struct dirent *entry;
	struct stat status;
	uint64_t stop_ns;
	DIR *dir;

	if (timeout_ns == 0 || stat(path, &status) != 0 ||
		(status.st_mtim.tv_sec == guard->checked.tv_sec &&
			status.st_mtim.tv_nsec == guard->checked.tv_nsec) ||
		(dir = opendir(path)) == NULL) {
		return;
	}
	guard->checked = status.st_mtim;
	while ((entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] != '.' && blx__fence_list_get(path, entry->d_name, &stop_ns) &&
			stop_ns < timeout_ns) {
			blx__log(BLX__LOG_WARN, "guard",
				"the watchdog may reset this host too late for %s: raise its stop "
				"timeout to %" PRIu64 " s, or lower BLIXARD_WATCHDOG_SEC",
				entry->d_name, timeout_ns / BLX__NS_PER_S);
			break;
		}
	}
	(void)closedir(dir);
}

static int follow(struct guard *guard, int stop_fd, blx_error *error)
{
	uint64_t notified_ns = 0;

	do {
		struct pollfd fds[] = {{.fd = stop_fd, .events = POLLIN},
			{.fd = guard->killer.fd, .events = POLLIN}};
		uint64_t until = guard->term.until_ns;
		uint64_t now = blx__hold_boot_ns();
		uint64_t left_ns = until > now ? until - now : 0;
		uint64_t left_ms = left_ns / BLX__NS_PER_MS + 1;
		int rv;

		/* A file without the offset of the clocks gives a slightly different time at each
		 * read. */
		if (left_ns > 0 && until / BLX__NS_PER_MS != notified_ns / BLX__NS_PER_MS) {
			notify(left_ns);
			notified_ns = until;
		}
		check_timeouts(guard);
		if (poll(fds, 2, (int)(left_ms < POLL_MS ? left_ms : POLL_MS)) > 0 &&
			fds[0].revents != 0) {
			return 0;
		}
		rv = guard->killer.fd >= 0 ? blx__killer_tend(&guard->killer, guard->term, error)
					   : 0;
		if (rv != 0) {
			return rv < 0 ? rv : 0;
		}
	} while (blx__hold_follow(guard->killer.run_dir, &guard->term));
	return 0;
}

static int arm(struct guard *guard, blx_error *error)
{
	struct blx__killer *killer = &guard->killer;
	int rv = killer->scope.is_system ? blx__watchdog_open(&killer->watchdog, error) : 0;

	if (rv != 0) {
		return rv;
	}
	if (killer->scope.is_system) {
		uint64_t watchdog_ms = killer->watchdog.timeout_ns / BLX__NS_PER_MS;

		blx__limit_floor_set(killer->scope.list_dir,
			watchdog_ms != 0 ? (uint32_t)watchdog_ms : BLX__LIMIT_MIN_MS);
		blx__reset_open(&killer->reset);
		blx__reset_state_set(killer->run_dir,
			killer->reset.now != NULL || killer->watchdog.fd >= 0 ? BLX__RESET_ARMED
									      : BLX__RESET_UNABLE);
	}
	blx__killer_harden();
	rv = blx__killer_start(killer, guard->term, error);
	if (rv != 0) {
		blx__watchdog_disarm(&killer->watchdog);
	}
	return rv;
}

int blx__guard_wait(const char *run_dir, int stop_fd, blx_error *error)
{
	struct guard guard = {.killer = {.run_dir = run_dir, .watchdog = {.fd = -1}, .fd = -1}};
	int rv = 0;

	if (!blx__hold_follow(run_dir, &guard.term)) {
		return blx__error_set(error, BLX_EPERM,
			"guard: no unit may run: there is no valid hold in %s", run_dir);
	}
	if (blx__guard_scope_find(run_dir, &guard.killer.scope)) {
		rv = arm(&guard, error);
	}
	if (rv == 0) {
		rv = follow(&guard, stop_fd, error);
	}
	blx__killer_release(&guard.killer);
	if (guard.killer.scope.is_system) {
		blx__permits_lapse(run_dir);
	}
	blx__watchdog_close(&guard.killer.watchdog);
	return rv;
}
