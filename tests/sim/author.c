/* SPDX-License-Identifier: Apache-2.0 */
#include "author.h"

#include "store/machine/region/region_timeline.h"

struct sim_author sim_author_of(const struct blx__machine *machine)
{
	return (struct sim_author){machine, blx__machine_inside(machine).meta->revision};
}

bool sim_author_take(struct sim_author *author, const struct blx__reply *reply)
{
	struct blx__machine_inside inside = blx__machine_inside(author->machine);
	uint64_t before = author->revision;

	/* A refused command may make a revision too, by removing values whose conditions are due.
	 */
	author->revision = inside.meta->revision;
	if (reply->code != 0 || reply->revision <= before) {
		return false;
	}
	/* The first entry of a leader extends the timeline, in a revision before its commands. */
	return reply->revision != blx__timeline_last(inside.tree).start;
}
