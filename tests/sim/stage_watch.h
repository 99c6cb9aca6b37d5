/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The watch of a story, in a program that embeds a member. That member must run until the end. The
 * functions that return a bool write the answer of their line. False: the line has failed.
 */
#ifndef SIM_STAGE_WATCH_H
#define SIM_STAGE_WATCH_H

#include "stage.h"

/* Opens it from the revision, or with 0 from now, in place of the previous one. */
bool sim_stage_watch_open(
	struct sim_stage *stage, struct sim_member *member, const char *pattern, uint64_t revision);

/* Resumes it at the member, from the position that it had when its keys had just left the system
 * group. It then still had to seek its start in the other groups. */
bool sim_stage_watch_seek(struct sim_stage *stage, struct sim_member *member);

/* Tells the events since the last call. */
bool sim_stage_watch_tell(struct sim_stage *stage);

/* Call the first before the members end, and the second after that. */
void sim_stage_watch_close(struct sim_stage *stage);
void sim_stage_watch_finish(struct sim_stage *stage);

#endif
