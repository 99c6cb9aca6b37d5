/* SPDX-License-Identifier: Apache-2.0 */
/* Delivered programs in a story. "@1" is the program whose checksum has only that digit. */
#ifndef BLX_TESTS_PLAN_PROGRAMS_H
#define BLX_TESTS_PLAN_PROGRAMS_H

#include "workload/host/run/program_store.h"

#include <jansson.h>

#define PROGRAMS 10

struct blx__unit_setup;

enum download { DOWNLOAD_WORKS = 0, DOWNLOAD_STALLS, DOWNLOAD_FAILS };

/* The programs of a host. A download takes half a second, and nothing unwanted is spared. */
struct programs {
	struct blx__program_store store; /* first */
	struct {
		enum download download;
		enum blx__program_phase phase;
		bool is_wanted;
		bool is_only_kept;
		bool has_source; /* it is wanted without a URL, or with one that lacks "dead" */
		unsigned steps;  /* of its download */
	} list[PROGRAMS];
	bool is_whole;
};

/* Call for each start of the member. Returns the table for its agent. */
struct blx__program_store *programs_open(struct programs *programs);
void programs_step(struct programs *programs);

/* Returns what a start runs: "/1/run" for ./run in @1. Exits if the host lacks the program. The
 * result lasts until the next call. */
const char *programs_resolve(const struct programs *programs, const struct blx__unit_setup *setup);

/* Returns the field for a word such as "@1". */
json_t *programs_field(const char *word);

/* Phrases and facts. The host may be "all". */
void programs_set_download(char **args);
void programs_lose(char **args);
bool programs_are(char **args);

#endif
