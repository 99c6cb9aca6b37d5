/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a member as "blixard node run" does, in a daemon of your own: with the configuration file of
 * blixard-member(8), the notify and watchdog protocols of systemd, the log, the black box, backups,
 * HTTP, and the handover of services at a shutdown. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_DAEMON_H
#define BLIXARD_DAEMON_H

#include <blixard/error.h>
#include <blixard/node.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The defaults of the keys data-dir and socket. */
#define BLX_DAEMON_DATA_DIR "/var/lib/blixard"
#define BLX_DAEMON_SOCKET   "/run/blixard/blixard.sock"

typedef struct blx_daemon blx_daemon;

enum blx_daemon_flags {
	BLX_DAEMON_NO_ENVIRONMENT = 1, /* ignore BLIXARD_CONFIG and the variables of the keys */
	/* Return freed memory to the system when writing has paused. That locks the allocator of
	 * the whole process for about 0.2 s per GB. */
	BLX_DAEMON_TRIM = 2
};

typedef struct blx_daemon_opts {
	size_t size;
	const char *config_file; /* NULL: that of BLIXARD_CONFIG, if any */
	/* Keys and values in turn, such as {"zone", "eu/a", NULL}. They override the environment,
	 * which overrides the file. Of equal keys the last one counts. Messages name them as
	 * options,
	 * "--zone". NULL: none. */
	const char *const *settings;
	const char *guard_command; /* the default of the key guard; see blx_node_opts */
	uint32_t flags;            /* enum blx_daemon_flags */

	/* These run inside blx_daemon_run(), and may be NULL. They must not block, because the
	 * watchdog is not fed meanwhile. on_open runs before the member starts: add drivers there.
	 * It returns 0, or a code that ends the run. After 0, node is valid until on_stop returns.
	 */
	int (*on_open)(blx_node *node, void *data, blx_error *error);
	void (*on_ready)(blx_node *node, void *data); /* the member has caught up; at most once */
	void (*on_stop)(blx_node *node, void *data);  /* the member has stopped, or did not start */
	void *data;
	/* For trying things out: blx_daemon_create() bootstraps a cluster of one in this directory,
	 * and blx_daemon_free() removes it with all its data. The member listens on loopback, and
	 * at the socket "socket" in the directory. NULL: data-dir has the member. */
	const char *temporary_dir;
} blx_daemon_opts;

#define BLX_DAEMON_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_daemon_opts), NULL, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL         \
	}
BLX_API void blx_daemon_opts_init(blx_daemon_opts *opts);

/* Reads and checks the configuration, and starts nothing. opts may be NULL, and is borrowed until
 * return. BLX_EINVAL: the message names the line, the variable or the setting that is wrong. With a
 * temporary_dir, BLX_EPERM: it is not private to this user; BLX_EINUSE: another daemon has it. */
BLX_API int blx_daemon_create(
	const blx_daemon_opts *opts, blx_daemon **ret_daemon, blx_error *error);

/*
 * Runs the member until stop_fd is readable, and then stops it. If the descriptor has a byte with
 * the number of a signal, the call reads it for the log. It also returns 0 when the member is
 * removed and exit-when-removed is set.
 *
 * With NOTIFY_SOCKET it first waits, without limit, until the data directory has a member and can
 * be written, and the host has the addresses to listen at. A start that lacks disk space is
 * repeated, with on_open and on_stop. Without NOTIFY_SOCKET it waits only for the member's own
 * address, and only if standard error is no terminal.
 *
 * The call takes over the log of the process, and logs its own failure. So call it before any other
 * member or client exists. It installs no signal handler.
 *
 * BLX_EUNAVAILABLE: the member has failed, or did not stop in time. BLX_EINUSE also: this process
 * has run a daemon before. Other codes are those of blx_node_create(), blx_node_start(),
 * blx_node_schedule_backups() and blx_http_start().
 */
BLX_API int blx_daemon_run(blx_daemon *daemon, int stop_fd, blx_error *error);
BLX_API void blx_daemon_free(blx_daemon *daemon); /* Frees the daemon. NULL is allowed. */

/* Writes the library's log to standard error, as blx_daemon_run() does: with times, or with
 * priorities and fields if that is the journal. Call it in place of blx_log_set(). */
BLX_API void blx_daemon_log_start(int level_max);

#ifdef __cplusplus
}
#endif

#endif
