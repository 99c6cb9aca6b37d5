/* SPDX-License-Identifier: Apache-2.0 */
/* For a build without libarchive. */
#include "core/archive/archive.h"

#include "core/base/assert.h"

int blx__archive_create(struct blx__archive **ret_archive, blx_error *error)
{
	return blx__error_set(error, BLX_ENOSYS, "blixard was built without libarchive");
}

void blx__archive_destroy(struct blx__archive *archive)
{
	PRE(archive == NULL);
}

int blx__archive_read(struct blx__archive *archive, int fd,
	const struct blx__archive_visitor *visitor, blx_error *error)
{
	return blx__archive_create(&archive, error);
}
