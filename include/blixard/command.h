/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs another program for the cluster: under a lock, or for an event. These functions are in
 * libblixard-ops.
 *
 * argv ends with NULL. The program is searched in PATH, and no shell is involved. It inherits the
 * environment, but no blocked signals.
 */
#ifndef BLIXARD_COMMAND_H
#define BLIXARD_COMMAND_H

#include <blixard/error.h>
#include <blixard/lease.h>
#include <blixard/watch.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum blx_command_flags {
	/* This process has no other work: it starts no other child during the call, and does not
	 * ignore SIGCHLD. It becomes a subreaper (prctl(2)), and kills all processes of the command
	 * if the supervisor is killed. Without the flag, only the command's group is killed then.
	 */
	BLX_COMMAND_SUBREAPER = 1
};

/*
 * Runs a command such that none of its processes outlives the lock, and returns when all have
 * ended. The command finds the fencing token in BLX_FENCE, and the lock's path in BLX_LOCK_PATH.
 * ttl_ms is that of the lock's options. The call needs no privileges. *ret_status is the exit code,
 * or 128 plus the number of the signal that ended the command.
 *
 * The call forks a supervisor. If the lease is not renewed, the supervisor sends SIGTERM and then
 * SIGKILL before the lease ends, also if this process is paused or dead.
 *
 * signal_fd is the reading end of a pipe, or -1. Each byte in it is the number of a signal for the
 * command's first process. The byte 0 is ignored.
 *
 * BLX_ECANCELED: the lock was lost, or the supervisor was killed. BLX_EIO: the command cannot run.
 */
BLX_API int blx_command_run_locked(blx_lock *lock, uint32_t ttl_ms, const char *const *argv,
	uint32_t flags, int signal_fd, int *ret_status, blx_error *error);

/*
 * Runs a command for an event of a watch or a trigger, and waits for its end. The command has the
 * value on its standard input, and the variables BLX_EVENT, BLX_PATH, BLX_REVISION,
 * BLX_PREV_REVISION and BLX_POSITION. position is that of blx_watch_position(), or NULL. The
 * process must not ignore SIGCHLD. *ret_status is as for blx_command_run_locked().
 * BLX_EIO: the command cannot run.
 */
BLX_API int blx_command_run_event(const blx_event *event, const char *position,
	const char *const *argv, int *ret_status, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
