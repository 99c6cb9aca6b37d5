/* SPDX-License-Identifier: Apache-2.0 */
/* What this host lacks for the unit of one watch: enum blx__unit_lack. Loop thread only. */
#ifndef BLX_SYS_UNIT_LACKS_H
#define BLX_SYS_UNIT_LACKS_H

#include "systemd/units/carrier.h"
#include "systemd/units/unit_needs.h"

/* Zeroed: it lacks nothing. */
struct blx__unit_lacks {
	struct blx__unit_manager *manager; /* borrowed, like the next */
	const char *of_parts; /* the owner may lend it: the part that the host lacks; empty: none */
	struct blx__unit_watch *watch;
	struct blx__unit_need *program; /* NULL: none is known; likewise the next two */
	struct blx__unit_need *user;
	struct blx__unit_need *privileges;
	bool user_must_be_made; /* the host's list allows no local account */
	struct blx__carrier carrier;
	/* Runs while the first report waits for the worker, and when a report is due. */
	struct blx__timer timer;
	struct blx__timer reset_poll; /* runs if the unit needs a host that can reset itself */
	bool is_waiting;
	bool has_waited;
	void (*due)(void *data);
	void *data;
};

/* due is called, never inside these functions, when the watch may have to be told again. */
void blx__unit_lacks_begin(struct blx__unit_lacks *lacks, struct blx__unit_manager *manager,
	struct blx__unit_watch *watch, void (*due)(void *data), void *data);
void blx__unit_lacks_end(struct blx__unit_lacks *lacks);

/* Takes the program and the user from a read of an installed unit. For a command line they come
 * from the watch and the host's list, and facts may be NULL. */
void blx__unit_lacks_follow(struct blx__unit_lacks *lacks, const struct blx__unit_facts *facts);

/* Returns whether the first report should wait for due, because the worker has not answered yet. */
bool blx__unit_lacks_are_pending(struct blx__unit_lacks *lacks);

/* Schedules due, if a report would differ from the last one or has waited. */
void blx__unit_lacks_recheck(struct blx__unit_lacks *lacks);

/* Sets the results of the watch. Returns whether they have changed. */
bool blx__unit_lacks_tell(const struct blx__unit_lacks *lacks);

#endif
