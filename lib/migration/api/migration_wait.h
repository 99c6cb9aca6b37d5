/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the stored outcome of a migration. */
#ifndef BLX_MIGRATION_WAIT_H
#define BLX_MIGRATION_WAIT_H

#include <blixard/service.h>

struct blx__migration_wait {
	const char *id;
	const char *name; /* of the service; NULL: not known */
	uint64_t until_ns;
	const blx_service_opts *opts; /* borrowed */
};

/* Returns like blx_service_migrate(). */
int blx__migration_wait(
	blx_client *client, const struct blx__migration_wait *wait, blx_error *error);

#endif
