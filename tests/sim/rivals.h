/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The judge of progress under contention. When a run with shards has become quiet, clients write
 * and read random sets of a few keys without a pause. Each must get its share: the time that
 * docs/embed/shards.md allows it behind all the others.
 */
#ifndef BLX_SIM_RIVALS_H
#define BLX_SIM_RIVALS_H

#include "guest.h"
#include "store/kv/path.h"

#define SIM_RIVALS     8
#define SIM_RIVAL_KEYS 5

enum sim_rival_kind {
	SIM_RIVAL_UPDATE,    /* gets and puts its keys in a transaction */
	SIM_RIVAL_OVERWRITE, /* only puts them, so its transactions form batches */
	SIM_RIVAL_AUDIT,     /* only gets them in a transaction */
	SIM_RIVAL_READ       /* gets them by a linearizable read */
};

struct sim_rival {
	struct sim_guest guest;
	struct sim_rivals *rivals; /* borrowed */
	enum sim_rival_kind kind;
	unsigned keys; /* bits */
	uint64_t session;
	int64_t born_ms;
	uint64_t seq;
	unsigned successes;
};

struct sim_rivals {
	struct sim_rival list[SIM_RIVALS];
	struct blx__key keys[SIM_RIVAL_KEYS];
	bool is_stopping;
};

/* Lets time pass until each rival has had its share, or fails the run. Returns whether it has
 * written anything. rivals must be zeroed, and outlive the guests. */
bool sim_rivals_run(struct sim_rivals *rivals, struct sim_guests *guests);

#endif
