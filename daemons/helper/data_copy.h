/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verbs that copy local data to another host. The target's "receive" lasts for the whole
 * migration. The source's "send" makes one connection while the service runs, and one after its
 * stop. On each, the source asks and the target answers, with "error" if it gives up:
 *
 *	source                     target
 *	                           puts a probe file into its directory, and greets
 *	begin: is the probe here?  checks the directory, the owners and the space; flags it partial
 *	pass                       both run rsync
 *	scan, then its digests     compares them with its own; a difference needs another pass
 *	flags its directory sent   (only after the stop, and when all digests are the same)
 *	seal                       flags its directory sent, and ends
 *
 * Both directories are then whole, and neither passes a check by itself. The service's record says
 * which one counts (data_move.h).
 */
#ifndef BLX_HELPER_DATA_COPY_H
#define BLX_HELPER_DATA_COPY_H

#include "data.h"
#include "tree_digest.h"

#define PROBE_SIZE (sizeof BLX__STAMP_FILE ".probe-" + BLX_NAME_SIZE)

int data_can_send(struct data *data);
int data_send(struct data *data);
int data_can_receive(struct data *data);
int data_receive(struct data *data);

/* ---- data_copy.c: what both sides need ---- */

struct data_copy {
	bool keeps_numbers; /* of owners: data_owners.h */
	struct data *data;  /* borrowed */
	uint8_t psk[PSK_SIZE];
	char probe[PROBE_SIZE]; /* a name that only this migration uses */
	struct tunnel tunnel;
	struct tree_walk walk;
	struct tree_digest digest;
};

/* Checks that this host can copy at all, and adds its "key" to the answer. */
int data_copy_offer(struct data *data);

/* Reads the "migration" and the "key" of the request. Call data_copy_finish() also after a failure.
 */
int data_copy_init(struct data_copy *copy, struct data *data, bool is_source);
void data_copy_finish(struct data_copy *copy);

/* Writes a stamp of this data with that state. Needs the lock. */
int data_copy_flag(struct data *data, enum blx__stamp_state state, int64_t serial);

#endif
