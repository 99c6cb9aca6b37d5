/* SPDX-License-Identifier: Apache-2.0 */
#include "story.h"

#include "core/base/log.h"
#include "mutate.h"
#include "sim/world/memory.h"
#include "stage.h"
#include "../support/script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_SIZE 512

static struct {
	struct sim_stage *stage; /* owned; NULL: no members yet */
	FILE *read;              /* what the file is */
	FILE *told;              /* what the file would be if all were as it is */
	FILE *trace;             /* NULL: none */
	bool is_old;
} story;

static void on_log(int level, const char *component, const char *message, void *data)
{
	if (story.stage != NULL) {
		sim_tell(&story.stage->world, NULL, "  %s", message);
	}
}

/* A judge or an answer has shown the planted fault, if there is one. A faulty member need not end
 * cleanly, so nothing is cleaned up or checked for leaks. */
static void succeed_if_planted(const char *how)
{
	if (sim_mutations.text != NULL) {
		printf("the planted fault %s is found: %s\n", sim_mutations.text, how);
		(void)fflush(stdout);
		_exit(0);
	}
}

static void run_command(char *line)
{
	char answer[LINE_SIZE] = "";
	bool ok;

	if (story.stage == NULL) {
		story.stage = sim_alloc(sizeof *story.stage);
		ok = strncmp(line, "members ", 8) == 0 &&
		     sim_stage_create(story.stage, (unsigned)atoi(line + 8),
			     strstr(line, " leases") != NULL,
			     strstr(line, " failover.time") != NULL, story.is_old);
		story.stage->world.story = story.trace;
	} else {
		sim_tell(&story.stage->world, ">", "%s", line);
		ok = sim_stage_do(story.stage, line, answer, sizeof answer);
	}
	if (!ok) {
		if (story.stage->world.failed) {
			succeed_if_planted(story.stage->world.failure);
		} else if (answer[0] != '\0' && strcmp(answer, "not understood") != 0) {
			succeed_if_planted(answer);
		}
		script_fail("the command fails: %s. %s", answer,
			story.stage->world.failed ? story.stage->world.failure : "");
	}
	if (answer[0] != '\0') {
		(void)fprintf(story.told, "%s\n", answer);
		sim_tell(&story.stage->world, "<", "%s", answer);
	}
}

/* Comments, empty lines and commands stay, answers are told anew. */
static void run_line(char *line)
{
	bool is_command = strncmp(line, "> ", 2) == 0;

	(void)fprintf(story.read, "%s\n", line);
	if (is_command || line[0] == '#' || line[0] == '\0') {
		(void)fprintf(story.told, "%s\n", line);
	}
	if (is_command) {
		run_command(line + 2);
	}
}

/* Where the two part. */
static void tell_difference(const char *path, const char *should, const char *is)
{
	unsigned line = 1;
	size_t begin = 0;
	size_t i;

	for (i = 0; should[i] != '\0' && should[i] == is[i]; i++) {
		if (is[i] == '\n') {
			line++;
			begin = i + 1;
		}
	}
	(void)fprintf(stderr, "%s:%u: it tells \"%.*s\", and should tell \"%.*s\"\n", path, line,
		(int)strcspn(is + begin, "\n"), is + begin, (int)strcspn(should + begin, "\n"),
		should + begin);
}

static bool write_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");
	bool ok = file != NULL && fputs(text, file) >= 0;

	return file != NULL && fclose(file) == 0 && ok;
}

static int compare(const char *path, bool update, const char *should, const char *is)
{
	if (strcmp(should, is) == 0 && sim_mutations.text != NULL) {
		printf("the planted fault %s was not found\n", sim_mutations.text);
		return 1;
	}
	if (strcmp(should, is) == 0) {
		return 0;
	}
	if (update) {
		return write_file(path, is) ? 0 : 2;
	}
	tell_difference(path, should, is);
	succeed_if_planted("an answer differs");
	return 1;
}

int sim_story_run(const char *path, bool update, bool trace, bool is_old)
{
	char *should = NULL;
	char *is = NULL;
	size_t lens[2];
	int rv;

	story.is_old = is_old;
	story.read = open_memstream(&should, &lens[0]);
	story.told = open_memstream(&is, &lens[1]);
	if (story.read == NULL || story.told == NULL) {
		sim_memory_exhausted();
	}
	if (trace) {
		story.trace = stdout;
		blx__log_set(on_log, BLX__LOG_INFO, NULL);
	}
	script_read(path, run_line);
	(void)fclose(story.read);
	(void)fclose(story.told);
	rv = compare(path, update, should, is);
	if (story.stage != NULL) {
		sim_stage_finish(story.stage);
		free(story.stage);
	}
	free(should);
	free(is);
	return rv;
}
