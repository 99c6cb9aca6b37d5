/* SPDX-License-Identifier: Apache-2.0 */
/* What story.c and facts.c share. */
#ifndef BLX_TESTS_PLAN_STORY_H
#define BLX_TESTS_PLAN_STORY_H

#include "cluster.h"
#include "support/script.h"

#define TEXT_SIZE 256

struct story {
	unsigned checks;
	unsigned migrations;
	uint64_t revision; /* when the present check began */
};

struct fact {
	const char *words;
	bool (*is_so)(char **args);
};

extern struct story story;
extern const struct fact facts[];
extern const size_t facts_count;

json_t *record_of(const char *dir, const char *name);
bool runs_on(char **args);

/* colocation.c. Notes the starts and stops of the services that the story has named. */
void colocation_watch(char **args);
void colocation_observe(void);
bool colocation_steps_are(char **args);

/* plans.c. The first argument is a node, and the others are the expected "NAME:NODE". */
bool plan_of_failover_is(char **args);
bool plan_of_restore_is(char **args);
bool plan_of_fill_is(char **args);

/* data_phrases.c */
void data_dir_change(char **args);
void data_dir_copy(char **args);
void data_storage_set(char **args);
bool data_dir_has_writes(char **args);
bool data_dir_has_state(char **args);
bool data_dir_has_serial(char **args);

/* hypervisors.c */
void vmm_set_kvm(const char *name, bool is_usable);
void vmm_allow_emulation(char **args);

/* jobs.c */
void job_define(char **args);
void job_run(char **args);
void job_stop_queued(char **args);
void job_stop_active(char **args);
void job_exit(char **args);
void job_lose_leader(char **args);
bool job_runs_are(char **args);
bool job_says(char **args);
bool job_has_skipped(char **args);

#endif
