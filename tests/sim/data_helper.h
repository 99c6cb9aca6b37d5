/* SPDX-License-Identifier: Apache-2.0 */
/* "blixard-helper data" of one host, behind run/data_dirs.h, on the cluster's fake directories. */
#ifndef SIM_DATA_HELPER_H
#define SIM_DATA_HELPER_H

#include "core/base/list.h"
#include "core/base/rng.h"
#include "sim/world/env.h"
#include "../support/fake_data.h"

struct sim_data_helper {
	struct blx__data_dirs dirs; /* first */
	struct sim_env *env;        /* borrowed, like the next */
	struct fake_data *all;
	unsigned host;
	struct blx__rng rng;
	unsigned failure_chance; /* per mille: the helper dies, before or after its work */
	struct blx__list orders; /* owned */
};

void sim_data_helper_init(
	struct sim_data_helper *helper, struct sim_env *env, struct fake_data *all, unsigned host);
void sim_data_helper_finish(struct sim_data_helper *helper);

/* The member's process has ended. Each helper may still do its work. */
void sim_data_helper_on_end(struct sim_data_helper *helper);

#endif
