/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of regions share with those of the cluster. */
#ifndef BLX_REGIONS_H
#define BLX_REGIONS_H

#include <jansson.h>
#include <stdint.h>

struct ctx;

/* Prints a line about the region, if the status of the member has one. */
void regions_print_summary(const struct ctx *ctx, const json_t *status);

/* Calls blx_region_follow() with the first word; "-" reads it. */
void regions_follow_source(struct ctx *ctx, uint32_t flags);

#endif
