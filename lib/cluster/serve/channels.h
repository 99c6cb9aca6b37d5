/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The channels of a member (request/channel.h). A channel belongs to the subject that opened it,
 * and is known by that subject and its id. Loop thread only.
 *
 *        open         lost right, changed record, newer channel
 *   (none) ---> OPEN -------------------------------------------> CUT, tells its client why
 *                 |                                                |
 *                 +------ close, idle, stop of the member ---------+--> CLOSING ---> (none)
 */
#ifndef BLX_SERVE_CHANNELS_H
#define BLX_SERVE_CHANNELS_H

#include "core/base/list.h"
#include "store/request/request.h"

#include <stdbool.h>

/* Maximum number of channels. Each costs a process on the host, and up to 1 MiB here. */
#define BLX__CHANNELS_MAX 64

/* Maximum for one subject that is no administrator, and for all of those together. */
#define BLX__CHANNELS_SUBJECT_MAX 16
#define BLX__CHANNELS_USERS_MAX   48

/* A channel ends when it has had no request for this time. */
#define BLX__CHANNELS_IDLE_MS 60000

struct blx__group;

struct blx__channels {
	struct blx__group *group; /* borrowed */
	/* The sockets of blixard-helper. Owned. NULL: this member offers none. */
	char *vm_socket;
	char *logs_socket;
	struct blx__list all;
	uint64_t uploads;          /* channels that have ended, and may have brought a program */
	uint64_t checked_revision; /* of the replica, when all channels were last checked */
};

void blx__channels_init(struct blx__channels *channels, struct blx__group *group);

/* Copies the paths, which may be NULL. BLX_ENOMEM. */
int blx__channels_sockets(struct blx__channels *channels, const char *vm, const char *logs);

/* Takes over a BLX__OP_CHANNEL request. Forwards it if it names another member. */
void blx__channels_add(struct blx__channels *channels, struct blx__request *request);

/* Cuts the channels that the replica no longer allows. Call after entries were applied. */
void blx__channels_poll(struct blx__channels *channels);

/* The same after a change of sharded services. */
void blx__channels_check(struct blx__channels *channels);

/* Ends idle channels. */
void blx__channels_tick(struct blx__channels *channels);

/* Starts to end all channels. Repeat it until it returns true: then none is left. */
bool blx__channels_stop(struct blx__channels *channels);

void blx__channels_finish(struct blx__channels *channels);

#endif
