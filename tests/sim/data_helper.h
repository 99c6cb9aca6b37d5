/* SPDX-License-Identifier: Apache-2.0 */
/* "blixard-helper data" of one host, behind run/data_dirs.h, on the directories of datasets.h. */
#ifndef SIM_DATA_HELPER_H
#define SIM_DATA_HELPER_H

#include "core/base/list.h"
#include "core/base/rng.h"
#include "sim/world/env.h"
#include "../support/fake_data.h"

struct sim_member;
struct sim_unit;

struct sim_data_helper {
	struct blx__data_dirs dirs; /* first */
	struct sim_member *member;  /* borrowed */
	struct blx__rng rng;
	unsigned failure_chance; /* per mille: the helper dies, before or after a step */
	struct blx__list orders; /* owned */
};

void sim_data_helper_init(struct sim_data_helper *helper, struct sim_member *member);
void sim_data_helper_finish(struct sim_data_helper *helper);

/* The member's process has ended. Each helper may still take one step. */
void sim_data_helper_on_end(struct sim_data_helper *helper);

/* The check that systemd runs before each start of a unit (systemd/units/data_gate.h). */
bool sim_data_helper_admits(const struct sim_unit *unit);

/* ---- for data_transfer.c ---- */

/* One process of the helper. */
struct sim_data_order {
	struct blx__list link;
	struct sim_data_helper *helper;
	struct sim_dataset *set;     /* borrowed */
	struct blx__data_call *call; /* the member's */
	struct sim_event event;
	uint64_t until_ns;
	unsigned step;     /* of a copy */
	unsigned covers;   /* as in its dataset, when the copy began */
	int64_t serial;    /* likewise, of the source's stamp */
	bool has_progress; /* that the member does not know */
	bool has_ended;
	blx_error error;
};

/* Takes the next step of a call for a migration. Returns whether the call has ended. */
bool sim_data_transfer_step(struct sim_data_order *order);

#endif
