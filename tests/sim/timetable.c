/* SPDX-License-Identifier: Apache-2.0 */
#include "timetable.h"

#include "meddler.h"
#include "workload/host/decide/lifecycle_poll.h"
#include "mutate.h"
#include "operators.h"
#include "store/kv/path.h"
#include "store/machine/machine.h"
#include "store/record/job/job.h"
#include "store/record/rule/rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One with an installed unit, and one with a command. */
#define JOBS 2

static unsigned unit_of(const struct sim_cluster *cluster, unsigned number)
{
	return number + (cluster->plan->site ? SIM_JOB_UNITS : 0);
}

static const char *name_of(const struct sim_cluster *cluster, unsigned number)
{
	static const char *const names[] = {"u0", "u1", [SIM_JOB_UNITS] = "u6", "u7"};

	return names[unit_of(cluster, number)];
}

/* A job as a replica has it. A revision of 0: there is no such record. */
struct both {
	unsigned number;
	const char *name;
	struct blx__job job;
	uint64_t job_revision;
	struct blx__service service;
};

void sim_timetable_begin(struct sim_timetable *timetable, struct sim_cluster *cluster)
{
	*timetable = (struct sim_timetable){.cluster = cluster};
	if (cluster->plan->calendar) {
		cluster->copies.of_jobs = ((1U << JOBS) - 1) << unit_of(cluster, 0);
	}
}

/* ---- the records ---------------------------------------------------------------- */

static struct blx__key key_of(const char *dir, const char *name)
{
	struct blx__key key;

	(void)blx__key_child("a job", dir, name, &key, NULL);
	return key;
}

/* Free the result with free(). */
static struct both *read_both(const struct sim_member *member, unsigned number)
{
	struct both *both = calloc(1, sizeof *both);
	struct blx__key key = key_of(BLX__JOBS_DIR, name_of(member->cluster, number));
	struct blx__image *image = sim_catalog_pin(member);
	const struct blx__item *item = blx__tree_get(blx__image_tree(image), key.bytes, key.len);

	both->number = number;
	both->name = name_of(member->cluster, number);
	if (item != NULL && blx__record_decode(&blx__job_record, blx__item_value(item),
				    item->value_len, &both->job, NULL) == 0) {
		both->job_revision = item->mod_revision;
	}
	blx__image_unref(image);
	(void)sim_record_read(member, BLX_RECORD_SERVICE, both->name, &both->service);
	return both;
}

/* ---- the operators -------------------------------------------------------------- */

/* fields are those of the job itself, as JSON. */
static bool define(const struct both *both, const char *fields, struct sim_call *call)
{
	char command[32] = "";

	if (sim_unit_is_transient((unsigned)sim_unit_number(both->name))) {
		(void)snprintf(command, sizeof command, "\"/bin/%s\"", both->name);
	}
	return sim_call_with_json(call, SIM_JOB_DEFINE, both->name,
		"{\"command\": [%s], \"stop_timeout\": 100, \"history\": 2, %s}", command, fields);
}

static bool schedule(struct blx__rng *rng, const struct sim_plan *plan, const struct both *both,
	struct sim_call *call)
{
	static const char *const overlaps[] = {"skip", "queue", "replace"};
	int seconds = 1 + (int)blx__rng_below(rng, 2);
	const char *overlap = overlaps[blx__rng_below(rng, 3)];
	const char *missed = sim_chance(rng, 500) ? "run" : "skip";
	int timeout_ms = sim_chance(rng, 300) ? (int)sim_spread(rng, 200, 3000) : 0;
	int retries = !plan->upgrade && seconds == 2 ? 2 : 0;
	char fields[128];

	(void)snprintf(fields, sizeof fields,
		"\"calendar\": \"*:*:0/%d\", \"overlap\": \"%s\", \"missed\": \"%s\", \"timeout\": "
		"%d, \"retries\": %d",
		seconds, overlap, missed, timeout_ms, retries);
	return define(both, fields, call);
}

bool sim_timetable_choose(
	struct blx__rng *rng, const struct sim_member *member, struct sim_call *call)
{
	static const enum sim_verb verbs[] = {SIM_JOB_RUN, SIM_JOB_RUN, SIM_JOB_STOP,
		SIM_JOB_SUSPEND, SIM_JOB_REMOVE, SIM_SERVICE_STOP};
	char node[2] = {(char)('A' + blx__rng_below(rng, member->cluster->count)), '\0'};
	struct both *both = read_both(member, (unsigned)blx__rng_below(rng, JOBS));
	uint64_t choice = blx__rng_below(rng, 40);
	bool asks;

	if (both->job_revision == 0 || choice < 2) {
		asks = schedule(rng, member->cluster->plan, both, call);
	} else if (choice < 6) {
		asks = sim_call_on(call, verbs[blx__rng_below(rng, sizeof verbs / sizeof verbs[0])],
			both->name);
	} else if (choice < 9) {
		asks = sim_change_node(rng, member, node, call);
	} else {
		asks = both->job.suspended && choice < 20 &&
		       sim_call_on(call, SIM_JOB_RESUME, both->name);
	}
	free(both);
	return asks;
}

/* A job has no calendar only after the faults. */
static bool has_succeeded(const struct sim_timetable *timetable, const struct both *both)
{
	const struct blx__job *job = &both->job;

	return job->calendar[0] == '\0' && job->last_run > timetable->scheduled_run[both->number] &&
	       job->runs_count > 0 && job->runs[job->runs_count - 1].state == BLX__RUN_SUCCEEDED;
}

/* A last run may still meet the effects of a fault, and is then repeated. */
bool sim_timetable_conclude(const struct sim_timetable *timetable, const struct sim_member *member,
	struct sim_call *call)
{
	bool asks = false;

	for (unsigned i = 0; i < JOBS && !asks; i++) {
		struct both *both = read_both(member, i);
		struct blx__job *job = &both->job;

		if (job->calendar[0] != '\0') {
			asks = define(both, "\"suspended\": true", call);
		} else if (both->job_revision != 0 && !has_succeeded(timetable, both) &&
			   blx__job_active(job) == NULL && blx__job_queued(job) == NULL) {
			asks = sim_call_on(call, SIM_JOB_RUN, both->name);
		}
		free(both);
	}
	return asks;
}

/* ---- the judges ----------------------------------------------------------------- */

/* A leader whose clock is behind a due time cannot know that this time has passed. */
static int64_t passed_everywhere(struct sim_cluster *cluster, int64_t time_ns)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		int64_t wall_ns = blx__wall_ms(&cluster->members[i].env.env) * (int64_t)SIM_MS;

		time_ns = wall_ns < time_ns ? wall_ns : time_ns;
	}
	return time_ns;
}

/* A record that appears with handled due times is a restored one. */
static void judge_due_times(
	struct sim_timetable *timetable, unsigned number, const struct blx__job *job, bool is_new)
{
	int64_t *claimed = &timetable->claimed_due[number];
	int64_t *restored = &timetable->restored_run[number];

	if (is_new) {
		*restored = job->handled_until != 0 ? job->last_run : -1;
		*claimed = *restored >= 0 ? passed_everywhere(timetable->cluster, *claimed) : 0;
	}
	for (const struct blx__run *run = job->runs; run < job->runs + job->runs_count; run++) {
		if (run->cause != BLX__RUN_BY_CALENDAR) {
			continue;
		}
		if (*restored < 0 && run->token != 0 && run->due_at > *claimed) {
			*claimed = run->due_at;
		} else if (*restored >= 0 && run->number > *restored && !blx__run_has_ended(run) &&
			   run->due_at <= *claimed) {
			sim_fail(timetable->cluster->world,
				"run %lld of %s is for a due time that the old cluster has passed",
				(long long)run->number, name_of(timetable->cluster, number));
		}
	}
}

static void see_job(
	struct sim_timetable *timetable, unsigned number, const struct blx__change *change)
{
	const struct blx__item *item = change->new_item;
	struct blx__job *job = calloc(1, sizeof *job);

	sim_tell(timetable->cluster->world, NULL, "  job %s: %.*s",
		name_of(timetable->cluster, number), (int)item->value_len,
		(const char *)blx__item_value(item));
	(void)blx__record_decode(
		&blx__job_record, blx__item_value(item), item->value_len, job, NULL);
	if (job->calendar[0] != '\0') {
		timetable->scheduled_run[number] = job->last_run;
	}
	judge_due_times(timetable, number, job, change->old_item == NULL);
	free(job);
}

/* service_unit.c counts the processes since the start of the run. */
static void see_service(
	struct sim_timetable *timetable, unsigned number, const struct blx__item *item)
{
	struct sim_copies *copies = &timetable->cluster->copies;
	unsigned unit = unit_of(timetable->cluster, number);
	struct blx__service *service = calloc(1, sizeof *service);

	(void)blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);
	/* A run that was stopped before its start leaves the state Pending behind. */
	if (service->job_state == BLX__JOB_PENDING && service->wanted != BLX_SERVICE_RUNNING) {
		service->job_state = BLX__JOB_IDLE;
	}
	if (service->job_state == BLX__JOB_PENDING &&
		timetable->job_state[number] != BLX__JOB_PENDING) {
		copies->run_starts[unit] = 0;
		copies->run_has_succeeded[unit] = false;
	}
	if (service->job_state == BLX__JOB_SUCCEEDED && !copies->run_has_succeeded[unit]) {
		sim_fail(copies->world, "a run of %s counts as succeeded, but its process has not",
			name_of(timetable->cluster, number));
	}
	timetable->job_state[number] = service->job_state;
	free(service);
}

static bool has_key(const struct blx__item *item, struct blx__key key)
{
	return item->key_len == key.len && blx__item_begins(item, key.bytes, key.len);
}

void sim_timetable_see(struct sim_timetable *timetable, const struct blx__change *change)
{
	const struct blx__item *item = change->new_item;

	if (item == NULL || !timetable->cluster->plan->calendar) {
		return;
	}
	for (unsigned i = 0; i < JOBS; i++) {
		if (has_key(item, key_of(BLX__JOBS_DIR, name_of(timetable->cluster, i)))) {
			see_job(timetable, i, change);
		} else if (has_key(item, key_of(":services", name_of(timetable->cluster, i)))) {
			see_service(timetable, i, item);
		}
	}
}

bool sim_timetable_done(const struct sim_timetable *timetable, const struct sim_member *leader,
	char *ret_why, size_t size)
{
	bool is_done = true;

	for (unsigned i = 0; i < JOBS && is_done; i++) {
		struct both *both = read_both(leader, i);

		is_done =
			both->job_revision == 0 ||
			(has_succeeded(timetable, both) && blx__service_is_at_rest(&both->service));
		(void)snprintf(ret_why, size, "job %s has not succeeded: job_state %d, %.150s",
			both->name, both->service.job_state, both->service.detail);
		free(both);
	}
	return is_done;
}

/* ---- the planted fault ---------------------------------------------------------- */

uint32_t __real_blx__run_observe(const struct blx__poll *poll, struct blx__run_memory *memory);
uint32_t __wrap_blx__run_observe(const struct blx__poll *poll, struct blx__run_memory *memory);

uint32_t __wrap_blx__run_observe(const struct blx__poll *poll, struct blx__run_memory *memory)
{
	if (sim_mutations.which == SIM_MUTATE_ANY_CLAIM &&
		poll->wish->job_state == BLX__JOB_CLAIMED && poll->state->set_up == 0 &&
		!blx__poll_is_calling(poll) && memory->outcome == 0) {
		memory->epoch = poll->wish->epoch;
		memory->claims = 1;
	}
	return __real_blx__run_observe(poll, memory);
}
