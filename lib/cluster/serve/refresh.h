/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the views of a member follow its store, in portions between the other work of the loop.
 * Loop thread only.
 */
#ifndef BLX_SERVE_REFRESH_H
#define BLX_SERVE_REFRESH_H

#include "core/os/env.h"
#include "store/machine/machine.h"
#include "store/watch/views.h"

#include <stdbool.h>

struct blx__group;

struct blx__refresh {
	struct blx__group *group; /* borrowed */
	struct blx__views *views; /* owned; NULL until blx__refresh_begin() */
	struct blx__timer timer;  /* for the next portion */
	bool is_busy;             /* until it fires */
};

void blx__refresh_init(struct blx__refresh *refresh, struct blx__group *group);

/* Creates the views, which observe the machine. Call before any entry is applied. system: that of
 * the system group, which may be the same. Returns 0 or BLX_ENOMEM. */
int blx__refresh_begin(struct blx__refresh *refresh, struct blx__machine *machine,
	const struct blx__refresh *system);

/* Call after the machine was destroyed. */
void blx__refresh_finish(struct blx__refresh *refresh);

/* Continues, once in each turn of the loop. */
void blx__refresh_poll(struct blx__refresh *refresh);

/* Takes over the declarations of the system group, if they have changed. Each poll does that, too.
 */
void blx__refresh_follow(struct blx__refresh *refresh);

/* Stops the work, because the member is closing. */
void blx__refresh_stop(struct blx__refresh *refresh);

#endif
