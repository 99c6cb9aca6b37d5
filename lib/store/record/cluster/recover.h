/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adapts records for a cluster that was recovered from what was left of an old one. The old
 * cluster may have moved services and changed host leases in the meantime. Its hosts run
 * their services until their leases expire. Recovered services therefore have no owner, and
 * no host lease is known. All hosts in the records are former ones (service/host_id.h). No run of a
 * job that waited will start. Pure.
 */
#ifndef BLX_RECORD_RECOVER_H
#define BLX_RECORD_RECOVER_H

#include "store/kv/tree.h"

/* While this key exists, a host of the old cluster may still run any service that is not
 * shared. The leader removes the key when that is over (leader/decide/recovery.h). */
#define BLX__RECOVER_FENCE_KEY  ":config\0recovered.fence"
#define BLX__RECOVER_FENCE_LEN  (sizeof BLX__RECOVER_FENCE_KEY - 1)
#define BLX__RECOVER_FENCE_TEXT "services start when no host of the old cluster can run them"

/* After a restore from a backup, the value begins with this instead. No time then proves that a
 * unit has ended, so services also wait for each host (service/leftovers.h). */
#define BLX__RESTORE_FENCE_TEXT "the cluster was restored"

/* An operator who confirms that no host of the former cluster runs anything makes the value begin
 * with one of these: after a restore, and otherwise. That ends the wait for the old leases. */
#define BLX__RECOVER_CONFIRMED_TEXT "the former hosts are off"
#define BLX__RESTORE_CONFIRMED_TEXT BLX__RESTORE_FENCE_TEXT ", and " BLX__RECOVER_CONFIRMED_TEXT

/* The cluster version from which a leader knows that confirmation, and waits for a host of the
 * backup whose member runs no units. */
#define BLX__FORMAT_FORMER_HOSTS 7

/* Returns the item of the key; NULL: there is none. */
const struct blx__item *blx__recover_fence(const struct blx__tree *tree);

/* These judge a value of the key. */
bool blx__fence_is_of_restore(const void *value, size_t len);
bool blx__fence_is_confirmed(const void *value, size_t len);

/* Returns whether the tree has the key with the value of a restore. */
bool blx__restore_is_waiting(const struct blx__tree *tree);

/* Sets *ret_text to the new value of the item, to be freed with blx__free(). NULL: the item
 * does not change. BLX_ENOMEM. */
int blx__record_recover(const struct blx__item *item, char **ret_text);

#endif
