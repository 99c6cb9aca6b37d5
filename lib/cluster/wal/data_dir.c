/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/data_dir.h"

#include "cluster/wal/mark.h"
#include "core/base/mem.h"

bool blx__data_dir_is_lost(
	struct blx__dir_files *known, const struct blx__files *files, const char *dir)
{
	/* Both stay open while the member runs, so no other file gets their numbers. */
	static const char *const names[] = {"LOCK", "wal/" BLX__WAL_MARK_NAME};
	unsigned i;

	for (i = 0; files->ops->identify != NULL && i < sizeof names / sizeof names[0]; i++) {
		BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", names[i]);
		struct blx__file_id id = {0};
		int rv = path != NULL ? files->ops->identify(files, path, &id) : BLX_ENOMEM;

		if (rv == 0 && !known->is_known[i]) {
			known->ids[i] = id;
			known->is_known[i] = true;
		}
		if (rv == BLX_ENOENT || (rv == 0 && (id.device != known->ids[i].device ||
							    id.inode != known->ids[i].inode))) {
			return true;
		}
	}
	return false;
}
