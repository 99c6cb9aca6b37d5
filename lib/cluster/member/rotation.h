/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces the key of this member while it runs. On each tick, group/membership/rotate_step.h
 * decides the next step, and this file carries it out. The request for a new key waits until the
 * other members no longer accept the previous key. After a restart, the member continues an
 * unfinished rotation.
 *
 * A member does not replace a key that a CA has signed. Loop thread only.
 */
#ifndef BLX_NODE_ROTATION_H
#define BLX_NODE_ROTATION_H

#include "cluster/group/membership/rotate_step.h"
#include "core/base/error.h"
#include "core/base/pin.h"
#include "core/os/tls/tls_files.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__rotation {
	struct blx__group *group;     /* borrowed */
	struct blx__tls_watch *watch; /* borrowed; loads the key */
	struct blx__holder holder;    /* of the waiting requests */
	bool is_wanted;               /* MAKE is due */
	bool has_next;                /* the directory has a file with the next key */
	struct blx__pin next;
	enum blx__rotate_step step; /* the last step that was begun */
	uint64_t step_ns;
	blx_error why; /* why that step failed */

	/* MAKE, INSTALL and CLEAN run on another thread, which writes the result. */
	struct blx__work work;
	bool is_working;
	int status;
	blx_error failure;
	struct blx__pin made;

	/* ADD and DROP are requests to the leader. */
	struct blx__request ask;
	struct blx__buf ask_body;
	bool is_asking;
};

void blx__rotation_init(
	struct blx__rotation *rotation, struct blx__group *group, struct blx__tls_watch *watch);
void blx__rotation_finish(struct blx__rotation *rotation);

/* Finds an unfinished rotation of an earlier run. Blocks; call before the loop runs. */
void blx__rotation_begin(struct blx__rotation *rotation);

/* Takes over a BLX__OP_ROTATE. */
void blx__rotation_add(struct blx__rotation *rotation, struct blx__request *request);

/* Fails a request whose time is over. The message says what the rotation is waiting for. The
 * rotation continues. */
void blx__rotation_late(struct blx__rotation *rotation, struct blx__request *request);

/* Takes the next step. */
void blx__rotation_tick(struct blx__rotation *rotation);

/* Returns whether no work is under way. */
bool blx__rotation_idle(const struct blx__rotation *rotation);

#endif
