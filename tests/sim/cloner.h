/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who takes an image of a host that runs services: the member's directory, the gates of
 * its units, and its local data. The image then boots on another machine, beside the original or in
 * its place, and the original may return. Or the host's own disk goes back to the image.
 *
 * The member has then forgotten votes and writes, which is safe only while the others have them all
 * (docs/operate/recovery.md). So this happens in a quiet cluster with three voters in each group.
 */
#ifndef SIM_CLONER_H
#define SIM_CLONER_H

#include "datasets.h"

struct sim_cloner {
	struct sim_cluster *cluster; /* borrowed, like the next two */
	struct sim_member *original;
	struct sim_member *replaced; /* whose units may still run; NULL: none */
	struct blx__rng rng;
	struct fake_dir dirs[SIM_DATASETS]; /* in the image */
};

/* Call when the run is quiet. Lets time pass, and returns whether it has done anything. */
bool sim_cloner_run(struct sim_cloner *cloner, struct sim_cluster *cluster);

#endif
