/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A resource of DRBD 8.4 with the data of a service. docs/design/drbd.md has the protocol.
 *
 * No function here ends the process, because DRBD takes the exit codes 3 to 7 of its handler as
 * permission to write. A function that returns false has left the cause in drbd.why.
 */
#ifndef BLX_DRBD_H
#define BLX_DRBD_H

#include <blixard/blixard.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define DRBD_WORD_SIZE 24
#define DRBD_WHY_SIZE  512

/* One line of /proc/drbd, in DRBD's words. All empty: the resource is down. */
struct drbd_state {
	char connection[DRBD_WORD_SIZE];
	char role[DRBD_WORD_SIZE];
	char peer_role[DRBD_WORD_SIZE];
	char disk[DRBD_WORD_SIZE];
	char peer_disk[DRBD_WORD_SIZE];
	bool is_suspended;
	bool has_differences; /* a verify has found blocks that differ, and no resync has followed
			       */
};

/* How a service is tied to the resource on this node. The service with the greatest is chosen. */
enum drbd_tie { DRBD_TIE_NONE, DRBD_TIE_EXCLUDED, DRBD_TIE_ALLOWED, DRBD_TIE_OWNED };

struct drbd {
	/* The caller sets the fields of this block, and zeroes the others. */
	const char *resource;
	const char *proc_file;
	uint32_t timeout_ms; /* of each request to the member */
	bool uses_syslog;
	bool (*connect)(struct drbd *drbd); /* sets drbd.client, or calls drbd_fail() */
	void (*print)(const struct drbd *drbd, const char *line);
	void *data;

	blx_client *client;         /* borrowed */
	char minor[DRBD_WORD_SIZE]; /* empty: unknown, or the kernel does not have the resource */
	struct drbd_state state;
	char node[BLX_NAME_SIZE];    /* of this host; empty until the member has answered */
	char service[BLX_NAME_SIZE]; /* empty until one is found */
	enum drbd_tie tie;
	blx_record *record; /* of the service; owned; NULL until it is read */
	char *output;       /* of the last program; owned */
	char why[DRBD_WHY_SIZE];
	char logged[DRBD_WHY_SIZE];
};

static inline bool drbd_is(const char *word, const char *other)
{
	return strcmp(word, other) == 0;
}

/* ---- host.c: the kernel, DRBD's programs and the log ---- */

void drbd_finish(struct drbd *drbd);
/* Returns the time of the monotonic clock. */
int64_t drbd_now_ms(void);

/* Sets drbd.why, and returns false. */
__attribute__((format(printf, 2, 3))) bool drbd_fail(struct drbd *drbd, const char *format, ...);
/* Logs a line, unless it repeats the last one. Returns whether it did. */
__attribute__((format(printf, 2, 3))) bool drbd_log(struct drbd *drbd, const char *format, ...);
/* Logs drbd.why, and makes it the status text of the unit, of which "svc status" shows the
 * first 127 bytes. */
void drbd_report(struct drbd *drbd);

/* Runs a program of PATH. Both of its outputs go to drbd.output. */
bool drbd_run(struct drbd *drbd, const char *const *argv);
#define DRBD_RUN(drbd, ...) drbd_run(drbd, (const char *const[]){__VA_ARGS__, NULL})

/* Asks the kernel for the minor, and reads the state. A resource that is down is no failure. */
bool drbd_find(struct drbd *drbd);
/* Reads the state of the known minor. It starts no program. */
bool drbd_read_state(struct drbd *drbd);
/* Reads the current UUID. Two copies have the same one while they are in sync. */
bool drbd_read_uuid(struct drbd *drbd, uint64_t *ret_uuid);

bool drbd_is_up(const struct drbd_state *state);
/* Down, or not trying to connect. */
bool drbd_needs_adjust(const struct drbd_state *state);
bool drbd_is_primary(const struct drbd_state *state);
bool drbd_is_connected(const struct drbd_state *state);
/* Connected, UpToDate/UpToDate, and without differences. */
bool drbd_is_in_sync(const struct drbd_state *state);
/* A Primary that has lost its peer, and whose writes wait. */
bool drbd_awaits_fencing(const struct drbd_state *state);

/* ---- config.c ---- */

/* Takes drbd.minor from the output of "drbdsetup show all". */
bool drbd_parse_minor(struct drbd *drbd);
/* These refuse options with which DRBD could lose acknowledged writes. The second needs a disk. */
bool drbd_check_files(struct drbd *drbd);
bool drbd_check_kernel(struct drbd *drbd);

/* ---- copies.c: the service's record ---- */

/* Finds the resource's service, and reads drbd.record with that enum blx_consistency. */
bool drbd_load(struct drbd *drbd, int consistency);
bool drbd_has_stamp(const struct drbd *drbd);
bool drbd_is_owner(const struct drbd *drbd);
bool drbd_is_accepted(const struct drbd *drbd);
bool drbd_is_listed(const struct drbd *drbd, const char *node);
/* Returns a node of data_nodes that is not this one, or NULL. Borrowed from the record. */
const char *drbd_other_node(const struct drbd *drbd);
/* Returns whether this copy was attached again as a Secondary, and has not met the peer since. It
 * may then lack the peer's last writes. */
bool drbd_is_unconfirmed(const struct drbd *drbd);
/* Checks by the record that this node may become Primary. */
bool drbd_check_owner(struct drbd *drbd);
/* Checks by the record and the state that the copy has all acknowledged writes, or is accepted. */
bool drbd_check_disk(struct drbd *drbd);

/* Records through the quorum that no other node has a current copy, if this node has the service
 * and a current copy. It always writes, so that no earlier drbd_confirm() can take effect later. */
bool drbd_fence(struct drbd *drbd);
/* These two fail if the record has changed since drbd_load(). */
bool drbd_confirm(struct drbd *drbd, const char *node);
bool drbd_keep_only(struct drbd *drbd, const char *node);

/* ---- role.c ---- */

/* These two retry for patience_ms. A promotion also waits for a resync of its copy. */
bool drbd_role_promote(struct drbd *drbd, uint32_t patience_ms);
bool drbd_role_demote(struct drbd *drbd, uint32_t patience_ms);
/* DRBD's handler "fence-peer". Retries while writes are suspended. True: writes may go on. */
bool drbd_handler_run(struct drbd *drbd, const char *minor);

/* ---- monitor.c ---- */

/* Runs until stop_fd is readable. Then takes the resource down, if it is Secondary. */
bool drbd_monitor_run(struct drbd *drbd, int stop_fd);

#endif
