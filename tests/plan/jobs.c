/* SPDX-License-Identifier: Apache-2.0 */
/* What stories do to jobs, and say of them. */
#include "story.h"

#include "cluster_impl.h"
#include "store/record/job/args.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct blx__job job;

static void read_job(const char *name)
{
	json_t *record = record_of("jobs", name);

	if (blx__record_read(&blx__job_record, record, &job, NULL) != 0) {
		script_fail("%s is no job", name);
	}
	json_decref(record);
}

/* Writes as a client. Takes the record. */
static void write_record(const char *dir, const char *name, json_t *record)
{
	char *text = json_dumps(record, JSON_COMPACT);
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	if (cluster_write(path, text) != 0) {
		script_fail("%s: the store refuses %s", path, text);
	}
	free(text);
	json_decref(record);
}

/* Fields that a job lacks go to a new service. Other fields of an existing job stay. */
void job_define(char **args)
{
	json_t *old = record_of("jobs", args[0]);
	json_t *record = old != NULL ? old : json_object();
	json_t *service = json_pack(
		"{s:s, s:s, s:s}", "state", "Stopped", "wanted", "Stopped", "job_state", "Idle");

	for (char **word = args + 1; word[0] != NULL && word[1] != NULL; word += 2) {
		json_t *value = word[1][0] == '@' ? programs_field(word[1])
						  : json_loads(word[1], JSON_DECODE_ANY, NULL);

		(void)json_object_set_new(
			blx__field_find(&blx__job_record, word[0]) != NULL ? record : service,
			word[0], value != NULL ? value : json_string(word[1]));
	}
	if (old == NULL) {
		write_record("services", args[0], json_incref(service));
	}
	json_decref(service);
	write_record("jobs", args[0], record);
}

void job_run(char **args)
{
	struct blx__run *run;

	read_job(args[0]);
	run = blx__job_queue(&job, BLX__RUN_BY_OPERATOR, (int64_t)cluster_now_ns());
	if (blx__run_set_args(run, (const char *const *)args + 1, NULL) != 0) {
		script_fail("the arguments are invalid");
	}
	write_record("jobs", args[0], blx__record_write(&blx__job_record, &job, NULL));
}

void job_stop_queued(char **args)
{
	read_job(args[0]);
	if (blx__job_queued(&job) == NULL) {
		script_fail("%s has no queued run", args[0]);
	}
	blx__run_stop(blx__job_queued(&job), BLX__RUN_STOPPED, "", (int64_t)cluster_now_ns());
	write_record("jobs", args[0], blx__record_write(&blx__job_record, &job, NULL));
}

void job_stop_active(char **args)
{
	read_job(args[0]);
	if (blx__job_active(&job) == NULL) {
		script_fail("%s has no active run", args[0]);
	}
	blx__run_stop(blx__job_active(&job), BLX__RUN_STOPPED, "", (int64_t)cluster_now_ns());
	write_record("jobs", args[0], blx__record_write(&blx__job_record, &job, NULL));
}

/* The unit of a command remains after a success. An installed one becomes inactive. */
static void end_process(struct unit *unit, const char *status)
{
	unit->changed = true;
	if (strcmp(status, "0") != 0) {
		unit->status.active = BLX_UNIT_HAS_FAILED;
		(void)snprintf(unit->status.cause, sizeof unit->status.cause,
			"exit-code: exit status %s", status);
	} else if (unit->started_with[0] == '/') {
		(void)snprintf(unit->status.sub, sizeof unit->status.sub, "exited");
	} else {
		unit->status.active = BLX_UNIT_INACTIVE;
	}
}

void job_exit(char **args)
{
	char name[BLX_UNIT_NAME_SIZE];

	(void)snprintf(name, sizeof name, "%s.service", args[0]);
	for (unsigned i = 0; i < world.count; i++) {
		for (unsigned k = 0; k < world.hosts[i].count; k++) {
			struct unit *unit = &world.hosts[i].list[k];

			if (strcmp(unit->name, name) == 0 &&
				unit->status.active == BLX_UNIT_ACTIVE) {
				end_process(unit, args[1]);
				return;
			}
		}
	}
	script_fail("%s has no process", args[0]);
}

/* Nobody acts for that long, as if all members were paused. */
void job_lose_leader(char **args)
{
	fleet.now_ns += strtoull(args[0], NULL, 10) * CLUSTER_S;
	cluster_elect();
}

bool job_runs_are(char **args)
{
	char **word = args + 1;

	read_job(args[0]);
	for (size_t i = 0; i < job.runs_count; i++, word++) {
		char text[32];

		(void)snprintf(text, sizeof text, "%s/%d", blx__run_states[job.runs[i].state],
			(int)job.runs[i].exit_status);
		if (job.runs[i].exit_status == 0) {
			*strchr(text, '/') = '\0';
		}
		if (*word == NULL || strcmp(*word, text) != 0) {
			return false;
		}
	}
	return *word == NULL || strcmp(*word, "none") == 0;
}

bool job_says(char **args)
{
	const char *at;

	read_job(args[0]);
	at = job.runs_count > 0 ? job.runs[job.runs_count - 1].detail : NULL;
	for (char **word = args + 1; at != NULL && *word != NULL; word++) {
		at = strstr(at, *word);
	}
	return at != NULL;
}

bool job_has_skipped(char **args)
{
	read_job(args[0]);
	return job.skipped == strtoll(args[1], NULL, 10);
}
