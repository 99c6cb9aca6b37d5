/* SPDX-License-Identifier: Apache-2.0 */
#include "backup_file.h"

#include "cluster/snapshot/pieces.h"
#include "core/base/codec.h"
#include "sim/world/inode.h"

void sim_backup_file_begin(struct sim_backup_file *file)
{
	sim_backup_file_drop(file);
	file->inode = sim_inode_create(false);
}

void sim_backup_file_drop(struct sim_backup_file *file)
{
	if (file->inode != NULL) {
		sim_inode_unref(file->inode);
	}
	*file = (struct sim_backup_file){.inode = NULL};
}

void sim_backup_file_encode(const struct sim_backup_file *file, struct blx__buf *body)
{
	blx__put_u64(body, file->token);
	blx__put_u64(body, file->offset);
}

bool sim_backup_file_take(struct sim_backup_file *file, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	const uint8_t *bytes;
	size_t len = 0;

	if (file->token == 0) {
		file->token = blx__get_u64(&reader);
		file->size = blx__get_u64(&reader);
		return blx__reader_ok(&reader);
	}
	(void)blx__get_u32(&reader);
	bytes = blx__get_bytes(&reader, BLX__SNAPSHOT_PIECE_SIZE, &len);
	if (!blx__reader_done(&reader) || len == 0) {
		return false;
	}
	sim_inode_write(file->inode, bytes, len, file->offset);
	file->offset += len;
	return true;
}
