/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides what a running member does next to replace its key. The progress is stored on its disk
 * and in the configuration, so a member that was killed continues with the same step:
 *
 *	1. MAKE     the next key waits in a file of its own
 *	2. ADD      the configuration accepts both keys
 *	3. INSTALL  all members know that: the next key replaces the previous one on the disk, and
 *	            new connections use it
 *	4. CLEAN    the file of the next key is removed
 *	5. RENEW    each connection is made again, one after the other
 *	6. DROP     the configuration accepts the new key only
 *
 * In each step the configuration accepts the key with which the member would start. Pure.
 */
#ifndef BLX_GROUP_ROTATE_STEP_H
#define BLX_GROUP_ROTATE_STEP_H

#include "core/base/pin.h"

#include <stdbool.h>

enum blx__rotate_step {
	BLX__ROTATE_NONE, /* there is nothing to do */
	BLX__ROTATE_WAIT, /* for another member, or until the configuration is committed */
	BLX__ROTATE_MAKE,
	BLX__ROTATE_ADD,
	BLX__ROTATE_INSTALL,
	BLX__ROTATE_CLEAN,
	BLX__ROTATE_RENEW,
	BLX__ROTATE_DROP
};

struct blx__rotate_facts {
	bool is_wanted; /* an operator requested a new key */
	bool has_key;   /* new connections use a key */
	struct blx__pin key;
	bool has_next; /* the file of the next key exists */
	struct blx__pin next;
	struct blx__pins accepted; /* of this member, by the latest configuration */
	bool is_committed;         /* that configuration is committed */
	/* all other members are connected, and accept the newest key by their committed
	 * configurations */
	bool is_known;
	bool has_old_links; /* connections that were made with another key */
};

/* Returns whether the member has not finished replacing its key. */
bool blx__rotate_has_begun(const struct blx__rotate_facts *facts);

enum blx__rotate_step blx__rotate_step_of(const struct blx__rotate_facts *facts);

/* Returns which keys the configuration is to accept after ADD or DROP. */
struct blx__pins blx__rotate_pins(const struct blx__rotate_facts *facts);

#endif
