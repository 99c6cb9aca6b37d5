/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether a daemon has taken its files. A signal has no answer, and most ExecReload=
 * commands only send one. Two kinds of daemons answer in another way:
 *
 * - The master process of nginx or HAProxy (base/reload_daemons.h) blocks SIGHUP while it loads,
 *   and starts new workers only if that succeeds. /proc shows both, so no timeout is needed.
 * - A unit with Type=notify or notify-reload sends RELOADING=1, and READY=1 when it is done. With
 *   ERRNO= it reports a failure; see sd_notify(3).
 *
 * Any other daemon counts as having taken its files.
 */
#ifndef BLX_SYS_RELOAD_PROOF_H
#define BLX_SYS_RELOAD_PROOF_H

#include "core/base/reload_daemons.h"
#include "systemd/units/unit_cause.h"

#include <blixard/error.h>
#include <blixard/unit.h>

/* How long a unit with Type=notify may take to send RELOADING=1. Many never do. */
#define BLX__RELOAD_NOTICE_MS 500

#define BLX__RELOAD_PENDING   1

/* What /proc shows of a main process. Zeroed: it does not exist. */
struct blx__reload_process {
	char name[16];
	bool is_asleep;
	bool is_loading;       /* SIGHUP is blocked, or a signal for a reload is pending */
	uint64_t newest_start; /* of its newest child with its name, in clock ticks; 0: none */
};

struct blx__reload_proof {
	/* The unit before the reload. */
	uint32_t main_pid;
	uint32_t restarts;
	bool notifies;
	bool job_waits;  /* systemd itself waits for READY=1 */
	int known_errno; /* an ERRNO= that says nothing about these files; 0: none */
	const struct blx__reload_daemon *daemon; /* NULL: its workers prove nothing */
	uint64_t newest_start;

	bool was_reloading;
	bool was_without_workers; /* at the last poll */
};

void blx__reload_process_read(uint32_t pid, struct blx__reload_process *ret_process);

/* Call before the reload. signal is empty for ExecReload=. systemd keeps an ERRNO= until the daemon
 * sends another, so the current one is ignored, unless follows_failure. */
void blx__reload_proof_init(struct blx__reload_proof *proof, const blx_unit_status *status,
	const struct blx__unit_facts *facts, const char *signal, bool follows_failure);

/* Call just before the reload. is_young: the program may still be starting. False: the reload has
 * to wait, because the workers of a start or of an earlier reload would pass for those of this one.
 */
bool blx__reload_proof_begin(struct blx__reload_proof *proof,
	const struct blx__reload_process *process, const char *signal, bool is_young);

/* Returns whether the daemon can answer, so that the next function is to be polled. */
bool blx__reload_proof_is_possible(const struct blx__reload_proof *proof);

/* process must have been read before the unit. elapsed_ms counts from the signal or the end of the
 * job. Returns 0 if the daemon has taken its files, or BLX__RELOAD_PENDING. BLX_EFAILED: it has
 * rejected them, or has crashed. BLX_ECANCELED: it was stopped. */
int blx__reload_proof_poll(struct blx__reload_proof *proof,
	const struct blx__reload_process *process, const blx_unit_status *status,
	const struct blx__unit_facts *facts, uint64_t elapsed_ms, blx_error *error);

#endif
