/* SPDX-License-Identifier: Apache-2.0 */
/* The jobs in the "after" of a deployment, as a client sees them. */
#ifndef BLX_API_DEPLOYMENT_JOBS_H
#define BLX_API_DEPLOYMENT_JOBS_H

#include "store/record/deployment/deployment.h"

#include <blixard/client.h>

/* BLX_EFAILED: a job holds the last version back until an operator runs that job again. Otherwise
 * returns 0, and leaves *error alone. A job that cannot be read holds nothing back. */
int blx__deployment_check_jobs(const struct blx__deployment *record, const char *name,
	blx_client *client, uint64_t until_ns, blx_error *error);

#endif
