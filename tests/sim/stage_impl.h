/* SPDX-License-Identifier: Apache-2.0 */
/* What the files with the verbs of stories share. */
#ifndef SIM_STAGE_IMPL_H
#define SIM_STAGE_IMPL_H

#include "stage.h"

#include <stdarg.h>
#include <stdio.h>

/* A row of a table that ends with {0}. */
struct sim_stage_verb {
	const char *verb;
	unsigned words; /* with the verb */
	bool (*cb)(struct sim_stage *stage, char **words);
};

extern const struct sim_stage_verb sim_stage_faults[];

__attribute__((format(printf, 2, 3))) static inline bool answer(
	struct sim_stage *stage, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(stage->answer, stage->answer_size, format, args);
	va_end(args);
	return true;
}

static inline void run(struct sim_stage *stage, uint64_t for_ns)
{
	uint64_t until = stage->world.now_ns + for_ns;

	while (sim_world_step(&stage->world, until)) {
	}
}

static inline struct sim_member *member_of(struct sim_stage *stage, const char *name)
{
	if (name == NULL || name[0] < 'A' || name[0] >= 'A' + SIM_HOSTS_MAX || name[1] != '\0') {
		return NULL;
	}
	return &stage->cluster.members[name[0] - 'A'];
}

#endif
