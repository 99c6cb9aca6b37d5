/* SPDX-License-Identifier: Apache-2.0 */
/* The delivered programs of one host, behind run/program_store.h. Until the run calms down, a fetch
 * may be slow or fail for a while, and the host may lose a program. Each transient unit has a few.
 */
#ifndef SIM_PROGRAMS_H
#define SIM_PROGRAMS_H

#include "manager.h"
#include "store/record/table/structs.h"
#include "workload/host/run/program_store.h"

#define SIM_PROGRAMS_OF_UNIT 3

struct sim_member;

struct sim_delivery {
	enum blx__program_phase phase;
	bool is_wanted;
	bool is_only_kept;
	uint64_t due_ns; /* the end of its fetch, or of its grace; 0: none */
	bool fails;      /* then */
};

struct sim_programs {
	struct blx__program_store store; /* first */
	struct sim_member *member;       /* borrowed */
	struct blx__rng rng;
	struct sim_event tick;
	struct sim_event tell;
	bool is_whole;
	struct sim_delivery list[SIM_UNITS][SIM_PROGRAMS_OF_UNIT];
};

void sim_programs_init(struct sim_programs *programs, struct sim_member *member);
void sim_programs_finish(struct sim_programs *programs);

/* The member's process has ended, and so have its fetches. */
void sim_programs_on_end(struct sim_programs *programs);

/* Returns the field of a definition. */
struct blx__program sim_program_of(unsigned unit, unsigned number);

/* Returns whether the unit's host has been told to fetch one of its programs, and lacks that. */
bool sim_programs_lack(const struct sim_unit *unit);

/* Returns whether it is fetching each of those, and no try has failed. */
bool sim_programs_are_on_their_way(const struct sim_unit *unit);

/* Fails the run if the call needs a program that the host lacks. */
void sim_programs_judge_call(const struct sim_unit *unit, const struct blx__unit_call *call);

#endif
