/* SPDX-License-Identifier: Apache-2.0 */
/* The file of a backup, which a guest fetches from a member as "blixard snapshot save" does. */
#ifndef SIM_BACKUP_FILE_H
#define SIM_BACKUP_FILE_H

#include "core/base/buf.h"
#include "store/request/request.h"

struct sim_backup_file {
	struct sim_inode *inode; /* owned; NULL: no backup has begun */
	uint64_t token;          /* of the file at the member; 0: there is none */
	uint64_t size;
	uint64_t offset;
};

/* Call before the request BLX__OP_SNAP_MAKE. */
void sim_backup_file_begin(struct sim_backup_file *file);
void sim_backup_file_drop(struct sim_backup_file *file);

static inline bool sim_backup_file_is_whole(const struct sim_backup_file *file)
{
	return file->token != 0 && file->offset == file->size;
}

/* Encodes the next request BLX__OP_SNAP_PIECE. */
void sim_backup_file_encode(const struct sim_backup_file *file, struct blx__buf *body);

/* Takes the answer to either request, which has succeeded. Returns false if it is malformed. */
bool sim_backup_file_take(struct sim_backup_file *file, const struct blx__response *response);

#endif
