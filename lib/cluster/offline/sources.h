/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sources of a recovery: the data directories of stopped members, and at most one snapshot
 * file. Each group is taken from the directory with its newest log, as an election would choose it.
 * A log that has missed a change of the voters is passed over, and one that lacks what another has
 * committed is a loss (offline/history.h).
 * Watermarks may be among the sources, and reveal directories that are old copies.
 * A file alone is the system group. Beside directories it is a backup, for slots that they lack.
 * A replica that a rebuild has set aside counts if it is newer than all others of its group.
 * The order of the sources does not change the result. Offline and blocking.
 */
#ifndef BLX_OFFLINE_SOURCES_H
#define BLX_OFFLINE_SOURCES_H

#include "cluster/offline/salvage.h"

struct blx__buf;
struct blx__sources;

/* Reads and folds them (offline/fold.h). The paths are borrowed until the end. BLX_ECLUSTER: they
 * are of different clusters. BLX_EINVAL: a member is given twice, or there are two files.
 * BLX_ENOENT: they lack the system group. The codes of blx__salvage_open().
 * skips_damage: a group that no directory has whole also gets the entries after its lost ones. */
int blx__sources_read(struct blx__env *env, const char *const *paths, size_t count,
	bool skips_damage, struct blx__sources **ret_sources, blx_error *error);
void blx__sources_destroy(struct blx__sources *sources); /* NULL is allowed */

/* Returns the content of all groups, borrowed. */
struct blx__image *blx__sources_image(const struct blx__sources *sources);

/* Returns the list of former members for the new cluster (group/ancestry.h). A member whose port is
 * unknown gets that of like_address. Free the list with blx__free(). NULL: out of memory. */
char *blx__sources_former(const struct blx__sources *sources, const char *like_address);

bool blx__sources_are_a_file(const struct blx__sources *sources);

/* Returns false if the cluster was demoted or a follower. */
bool blx__sources_are_of_a_primary(const struct blx__sources *sources);

/* Returns a line for each loss that the sources show, borrowed and without a NUL.  */
const struct blx__buf *blx__sources_losses(const struct blx__sources *sources);

/* Appends what was read, and from where. */
void blx__sources_describe(const struct blx__sources *sources, struct blx__buf *buf);

#endif
