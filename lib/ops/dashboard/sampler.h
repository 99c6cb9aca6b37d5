/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a few metrics of the member's last minutes, so that the page has graphs as soon as it is
 * opened. It has a thread of its own. Any thread. */
#ifndef BLX_OPS_DASHBOARD_SAMPLER_H
#define BLX_OPS_DASHBOARD_SAMPLER_H

#include <blixard/blixard.h>
#include <jansson.h>

#define SAMPLER_EVERY_MS    5000
#define SAMPLER_SAMPLES_MAX 180

struct sampler;

/* own is borrowed; its member need not run yet. NULL: out of memory or threads. */
struct sampler *blx__sampler_create(blx_client *own);
void blx__sampler_destroy(struct sampler *sampler); /* NULL is allowed */

/* Returns [{"time_ms", METRIC: sum over its labels, ...}], oldest first. The client takes the last
 * sample itself, so the call fails if the client has no right to the metrics. */
int blx__sampler_read(
	struct sampler *sampler, blx_client *client, json_t **ret_samples, blx_error *error);

#endif
