/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From the end of the lease to the death of the listed units. Each scan finds their control groups
 * by name, so it does not matter when, by whom or in which slice a unit was started. A scan
 * allocates nothing and asks only the kernel. Times are of blx__hold_boot_ns().
 *
 * With T for a unit's time in the list, counted from the end of the lease:
 *
 *	T/4	SIGTERM, if the manager has not noticed the end of the guard
 *	T	otherwise SIGTERM now: the manager has had its turn, with ExecStop= and ordering
 *	2T	the control group is frozen and killed; with a hardware watchdog at 3T/2
 *	2T	a hardware watchdog has reset the host, unless the control group is empty
 *
 * For a unit whose note resets the host (guard/note.h), which the first scan closes:
 *
 *	3T/2	the control group is frozen and killed, so that the prober has time for its proof
 *	7T/4	the log says why the host will be reset
 *	2T	the host is reset, unless the note is gone
 *
 * A delayed manager may still spawn a command in the group. The group stays frozen, but systemd 252
 * thaws it with each job of the unit. So each process that arrives there causes an immediate scan.
 */
#ifndef BLX_SYS_GUARD_COUNTDOWN_H
#define BLX_SYS_GUARD_COUNTDOWN_H

#include "systemd/units/guard/reset.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A process that SIGKILL does not end within this time hangs in the kernel. */
#define BLX__COUNTDOWN_GIVE_UP_NS UINT64_C(10000000000)

/* The units that a guard is responsible for. */
struct blx__guard_scope {
	char cgroup_dir[PATH_MAX]; /* of their manager */
	char list_dir[PATH_MAX];
	bool is_system;
	const char *notes_run_dir; /* borrowed; NULL: their manager has no notes */
};

/* Returns false if this process is not in the guard's unit. It then kills no control group. */
bool blx__guard_scope_find(const char *run_dir, struct blx__guard_scope *scope);

struct blx__countdown {
	const struct blx__guard_scope *scope; /* borrowed */
	uint64_t from_ns;                     /* when the lease or the guard ended */
	uint64_t noticed_ns;                  /* when the manager noticed that; 0: not yet */
	uint64_t watchdog_ns;                 /* timeout of the hardware watchdog; 0: none */
	const struct blx__reset *reset;       /* borrowed; needed if the scope has notes */
	int arrivals_fd; /* inotify, for the groups that are past their deadline; -1: none */
	/* The rest is the result of the last scan. */
	uint64_t scanned_ns; /* when it began */
	uint64_t next_ns;    /* when the next one is due */
	uint64_t reset_ns; /* when the host must be reset if no more units die; UINT64_MAX: never */
	uint64_t waited_ns;     /* the last scan at which a unit ran and had time left */
	uint64_t note_reset_ns; /* the same for the notes alone; 0: before the first scan */
	size_t present;         /* listed units with a control group */
	size_t running;         /* those with processes */
};

/* Sends the signals that are due, or resets the host. A scan that may have missed a unit counts one
 * as running. So does a note that resets the host. */
void blx__countdown_scan(struct blx__countdown *countdown, uint64_t now_ns);

/* Returns whether to give up on the control groups that are left. */
bool blx__countdown_is_stale(const struct blx__countdown *countdown);

/* Returns when the next scan is due, or when a process arrives in a group past its deadline. */
void blx__countdown_wait(const struct blx__countdown *countdown);

/* Thaws the control groups, so that the units can start again. */
void blx__countdown_finish(struct blx__countdown *countdown);

void blx__countdown_sleep(uint64_t until_ns);

#endif
