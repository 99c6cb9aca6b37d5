/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run whose cluster is recovered from an image of an earlier run: a backup, or what the
 * directories had. The accounts begin with the values of the image. The rules in it shard them
 * again, under new faults, and with all judges of a run with shards.
 */
#ifndef BLX_SIM_ORIGIN_H
#define BLX_SIM_ORIGIN_H

#include "cluster/offline/found.h"
#include "groups.h"

/* Turns the plan of the earlier run into that of this one. The image is borrowed. */
void sim_plan_origin(struct sim_plan *plan, const struct blx__image *image);

/* Creates the directory of a founder as "blixard recover" does. */
int sim_origin_found(const struct blx__image *image, struct blx__found_opts opts, blx_error *error);

/* Enters the accounts of the image into empty books. */
void sim_origin_open_books(const struct blx__image *image, struct sim_groups *groups);

#endif
