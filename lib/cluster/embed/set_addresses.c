/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a stopped member the new addresses of its cluster. */
#include <blixard/node.h>

#include "cluster/net/addresses.h"
#include "cluster/net/identity.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <string.h>

static int write_locked(const char *dir, const struct blx__members *list,
	struct blx__identity *identity, blx_error *error)
{
	const struct blx__member *own = blx__members_find_name(list, identity->name);
	int rv;

	if (own == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"set addresses: %s holds the member %s, which is not in the list; give the "
			"addresses of all members",
			dir, identity->name);
	}
	memcpy(identity->address, own->address, sizeof identity->address);
	rv = blx__addresses_write(&blx__files_posix, dir, list, error);
	return rv != 0 ? rv : blx__identity_replace(&blx__files_posix, dir, identity, error);
}

int blx_cluster_set_addresses(
	const char *data_dir, const blx_member *members, size_t members_count, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__members *list = blx__calloc(1, sizeof *list);
	struct blx__identity identity;
	struct blx__file *lock;
	size_t i;
	int rv = 0;

	if (data_dir == NULL || members == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "set addresses: data_dir and members must not be NULL");
	}
	if (list == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "set addresses: out of memory");
	}
	for (i = 0; rv == 0 && i < members_count; i++) {
		rv = blx__addresses_add(list, members[i].name, members[i].address, error);
	}
	rv = rv != 0 ? rv : blx__identity_read(&blx__files_posix, data_dir, &identity, error);
	rv = rv != 0 ? rv : blx__identity_lock(&blx__files_posix, data_dir, &lock, error);
	if (rv != 0) {
		return rv;
	}
	rv = write_locked(data_dir, list, &identity, error);
	blx__files_posix.ops->close(lock);
	return blx__error_leave(rv, error);
}
