/* SPDX-License-Identifier: Apache-2.0 */
/* Reads all services, and keeps only those that a finding needs. */
#ifndef BLX_OPS_SIEVE_H
#define BLX_OPS_SIEVE_H

#include "ops/doctor/summary.h"

/* Fills "services" of a survey that has its status, nodes and reports. on_page sees each service
 * once. */
int blx__sieve_services(struct verdicts *verdicts, summary_page_cb *on_page, void *data,
	json_t *survey, blx_error *error);

#endif
