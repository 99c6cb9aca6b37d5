/* SPDX-License-Identifier: Apache-2.0 */
/* What story.c and facts.c share. */
#ifndef BLX_TESTS_PLAN_STORY_H
#define BLX_TESTS_PLAN_STORY_H

#include "cluster.h"

#define TEXT_SIZE 256

struct story {
	const char *path;
	unsigned line;
	unsigned checks;
	unsigned migrations;
};

struct fact {
	const char *words;
	bool (*is_so)(char **args);
};

extern struct story story;
extern const struct fact facts[];
extern const size_t facts_count;

__attribute__((noreturn, format(printf, 1, 2))) void fail(const char *format, ...);
json_t *record_of(const char *dir, const char *name);
bool runs_on(char **args);

#endif
