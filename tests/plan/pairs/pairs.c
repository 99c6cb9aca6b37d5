/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a second verb at each phase of a first one, to a VM, a service with local data, a
 * colocation and a job. A phase begins with each write. Each stored outcome must be true, every
 * request must end, and the cluster must come to rest as it is wanted. tests/testing/overlap does
 * the same with the public calls, for what the drivers of a program can run.
 *
 * usage: plan-pairs [--sharded] SUBJECT:FIRST:SECOND...
 *
 * SUBJECT is vm, data, colocation or job. The others are verbs of verbs.c. "*" stands for all.
 */
#include "verbs.h"

#include "plan/cluster_impl.h"
#include "plan/story.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define QUIET_NS (2 * CLUSTER_S)
/* A run of the job takes this long. */
#define RUN_NS CLUSTER_S
/* After an abort or the loss of its target, a drain pauses for 30 s. A fence may follow. */
#define LIMIT_NS (90 * CLUSTER_S)
/* The exit status of a process counts the pairs that it has found faulty, up to this. */
#define FAULTS_MAX 100

static const char *const subject_names[SUBJECTS] = {"vm", "data", "colocation", "job"};
static const char *const hosts[] = {"a", "b", "c"};
#define HOSTS (sizeof hosts / sizeof hosts[0])

static struct {
	const struct verb *earlier; /* that has come before the first one; NULL: none */
	struct request requests[2];
	unsigned phase; /* at which the second verb came */
	uint64_t revision;
	uint64_t written_ns;
	uint64_t idle_ns; /* when the job last had no process */
} pair;

/* For jobs.c. */
json_t *record_of(const char *dir, const char *name)
{
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	return cluster_get(path);
}

static void say_pair(const char *fault)
{
	const struct verb *first = pair.requests[0].verb;
	const struct verb *second = pair.requests[1].verb;

	(void)printf("%s:%s:%s at phase %u: %s\n", subject_names[site_subject],
		first != NULL ? first->name : "", second != NULL ? second->name : "", pair.phase,
		fault);
}

static void say_record(const char *dir, const char *name)
{
	json_t *record = record_of(dir, name);

	if (json_dumpf(record, stdout, JSON_COMPACT) == 0) {
		(void)printf("\n");
	}
	json_decref(record);
}

static void require(bool holds, const char *fault)
{
	if (!holds) {
		say_pair(fault);
		say_record("services", "web");
		say_record("services", "side");
		say_record("nodes", "a");
		_exit(1);
	}
}

/* ---- the judge ------------------------------------------------------------------- */

static bool has_kind(enum verb_kind kind)
{
	const struct verb *second = pair.requests[1].verb;

	return pair.requests[0].verb->kind == kind || (second != NULL && second->kind == kind) ||
	       (pair.earlier != NULL && pair.earlier->kind == kind);
}

/* The step that stores Done may also undo it, for the other verb. */
static void judge_request(struct request *request)
{
	bool is_true;

	if (request->result != BLX__RESULT_PENDING) {
		return;
	}
	is_true = request->verb->is_true(request);
	request->result = request->verb->read(request);
	require(request->result != BLX__RESULT_DONE || is_true || request->was_true,
		"a request is Done, but its claim is not true");
	request->was_true = is_true;
}

static uint64_t writes_on(size_t host)
{
	return fake_data_dir(&world.data, (unsigned)host, "/d")->writes;
}

static void judge_step(void)
{
	bool is_side_up = copies_of("side") > 0;

	require(cluster_ran_twice() == NULL, "it runs twice");
	for (size_t i = 0; i < HOSTS; i++) {
		bool runs = cluster_runs_on("web", hosts[i]);

		require(!runs || !is_side_up || cluster_runs_on("side", hosts[i]),
			"the colocation is apart");
		for (size_t k = 0; runs && site_subject == OF_DATA && k < HOSTS; k++) {
			require(writes_on(i) >= writes_on(k), "it runs on an old copy of its data");
		}
	}
}

/* Returns whether only an operator can start or stop the service, and its record says why. */
static bool awaits_operator(const char *name)
{
	const char *other = strcmp(name, "web") == 0 ? "side" : "web";
	const struct blx__host *node;

	switch (service_of(name)->reason) {
	case BLX_REASON_NO_DATA:
		node = node_of(service_of(name)->data_nodes[0]);
		return node->evicted || node->draining || node->maintenance;
	case BLX_REASON_NO_PLACE: /* a colocation stays with a service that is in maintenance */
		return blx__service_is_suspended(service_of(other));
	case BLX_REASON_DEPENDENCY_PENDING:
		return service_of(other)->wanted == BLX_SERVICE_STOPPED;
	case BLX_REASON_NODE_SILENT: /* what is in maintenance does not fail over */
		return has_kind(VERB_MAINTENANCE) && has_kind(VERB_EVICT);
	default:
		return false;
	}
}

static const char *unrest_of_service(const char *name)
{
	bool is_held = awaits_operator(name);
	const struct blx__service *service = service_of(name);
	bool is_wanted = service->wanted == BLX_SERVICE_RUNNING;

	if (service->migration[0] != '\0') {
		return "a migration does not end";
	}
	if (is_held) {
		return NULL;
	}
	if (service->owner[0] != '\0' && node_of(service->owner)->evicted) {
		return "a service stays on a node that was given up";
	}
	if (copies_of(name) != is_wanted || (site_subject == OF_JOB && is_wanted) ||
		service->state != (is_wanted ? BLX_SERVICE_RUNNING : BLX_SERVICE_STOPPED)) {
		return "a service is not as it is wanted";
	}
	return is_wanted && (service->waiver == BLX_WAIVER_IN_EFFECT) !=
				       blx__waiver_is_asked(service)
		       ? "the waiver does not follow the maintenance"
		       : NULL;
}

static const char *unrest_of_node(const char *name)
{
	const struct blx__host *node = node_of(name);
	int result = node->drain_result;

	if (!node->draining) {
		return result == BLX__RESULT_PENDING || result == BLX__RESULT_FAILED
			       ? "an ended drain stays open"
			       : NULL;
	}
	if (result == BLX__RESULT_FAILED) {
		return has_kind(VERB_MAINTENANCE) ? NULL : "a drain stays Failed";
	}
	return result != BLX__RESULT_DONE ? "a drain does not end"
	       : is_empty(name)           ? NULL
					  : "a drained node is not empty";
}

/* Returns what keeps the cluster from its rest; NULL: nothing. */
static const char *find_unrest(void)
{
	const char *unrest = unrest_of_service("web");

	if (unrest == NULL && site_subject == OF_COLOCATION) {
		unrest = unrest_of_service("side");
	}
	for (size_t i = 0; unrest == NULL && i < HOSTS; i++) {
		unrest = unrest_of_node(hosts[i]);
	}
	for (size_t i = 0; unrest == NULL && i < 2; i++) {
		const struct request *request = &pair.requests[i];

		if (request->result == BLX__RESULT_PENDING &&
			!awaits_operator(request->verb->target)) {
			unrest = "a request does not end";
		}
	}
	return unrest;
}

/* ---- time ------------------------------------------------------------------------ */

/* Returns whether something was written. */
static bool step(void)
{
	uint64_t before = pair.revision;

	if (site_subject != OF_JOB || copies_of("web") == 0) {
		pair.idle_ns = cluster_now_ns();
	} else if (cluster_now_ns() - pair.idle_ns >= RUN_NS) {
		job_exit((char *[]){(char[]){"web"}, (char[]){"0"}});
	}
	cluster_step();
	judge_step();
	pair.revision = blx__machine_revision(fleet.feed.machine);
	if (pair.revision != before) {
		pair.written_ns = cluster_now_ns();
		judge_request(&pair.requests[0]);
		judge_request(&pair.requests[1]);
	}
	return pair.revision != before;
}

/* The records are judged once for each quiet time. */
static bool is_at_rest(uint64_t begun_ns)
{
	uint64_t now_ns = cluster_now_ns();
	bool is_late = now_ns - begun_ns > LIMIT_NS;
	const char *unrest;

	if (!is_late && now_ns - pair.written_ns < QUIET_NS) {
		return false;
	}
	unrest = find_unrest();
	require(!is_late, unrest != NULL ? unrest : "the writes do not end");
	pair.written_ns = now_ns;
	return unrest == NULL;
}

static void settle(void)
{
	uint64_t begun_ns = pair.written_ns = cluster_now_ns();

	do {
		(void)step();
	} while (!is_at_rest(begun_ns));
}

/* Returns false if the verb has written nothing. */
static bool request_begin(struct request *request, const struct verb *verb)
{
	*request = (struct request){.verb = verb};
	if (!verb->write(request)) {
		return false;
	}
	request->result = verb->read != NULL ? BLX__RESULT_PENDING : BLX__RESULT_NONE;
	return true;
}

/* ---- the site -------------------------------------------------------------------- */

static const struct verb *find_verb(const char *name)
{
	size_t i = 0;

	while (strcmp(verbs[i].name, name) != 0) {
		i++;
	}
	return &verbs[i];
}

static void define(const char *path, const char *fields)
{
	char text[TEXT_SIZE];

	(void)snprintf(text, sizeof text, "{\"stop_timeout\":500,\"prefer\":\"%s\",%s}",
		site_subject == OF_JOB ? "" : "a", fields);
	require(cluster_write(path, text) == 0, "the store refuses a definition");
}

static void site_begin(bool is_sharded)
{
#define RUNS "\"state\":\"Stopped\",\"wanted\":\"Running\""
	cluster_init();
	cluster_shard(is_sharded);
	for (size_t i = 0; i < HOSTS; i++) {
		require(cluster_add_host(hosts[i], NULL), "no host");
	}
	if (site_subject == OF_VM) {
		define("/:vms/web", "\"wanted\":\"Running\"");
	} else if (site_subject == OF_DATA) {
		fake_data_write(&world.data, fake_data_dir(&world.data, 0, "/d"));
		define("/:services/web", RUNS ",\"data\":{\"path\":\"/d\"}");
	} else if (site_subject == OF_COLOCATION) {
		define("/:services/web", RUNS ",\"colocation\":\"both\"");
		define("/:services/side", RUNS ",\"colocation\":\"both\",\"after\":[\"web\"]");
	} else {
		define("/:services/web",
			"\"state\":\"Stopped\",\"wanted\":\"Stopped\",\"job_state\":\"Idle\"");
		require(cluster_write("/:jobs/web", "{}") == 0, "the store refuses the job");
	}
	/* A first start waits for all hosts, so the job has had a run. The abort writes nothing. */
	(void)request_begin(&pair.requests[0], find_verb(site_subject == OF_JOB ? "run" : "abort"));
	settle();
#undef RUNS
}

/* ---- pairs ----------------------------------------------------------------------- */

struct search {
	char *patterns[3];
	bool is_sharded;
	const struct verb *first;
	const struct verb *second;
};

static bool matches(const char *pattern, const char *name)
{
	return strcmp(pattern, "*") == 0 || strcmp(pattern, name) == 0;
}

static bool is_chosen(const char *pattern, const struct verb *verb)
{
	return (verb->subjects >> site_subject & 1) != 0 && matches(pattern, verb->name);
}

/* Each case goes on from a copy of the cluster, so none repeats the steps before it. Returns the
 * number of faults. */
static unsigned try_in_copy(unsigned (*try)(struct search *search), struct search *search)
{
	pid_t pid = fork();
	int status = 0;

	if (pid == 0) {
		unsigned faults = try(search);

		_exit(faults < FAULTS_MAX ? (int)faults : FAULTS_MAX);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFEXITED(status)) {
		(void)printf("%s:%s:%s at phase %u: it has crashed\n", subject_names[site_subject],
			search->first->name, search->second != NULL ? search->second->name : "",
			pair.phase);
		return 1;
	}
	return (unsigned)WEXITSTATUS(status);
}

static unsigned try_second(struct search *search)
{
	if (request_begin(&pair.requests[1], search->second)) {
		settle();
	}
	return 0;
}

static unsigned try_phase(struct search *search)
{
	unsigned faults = 0;

	for (size_t i = 0; i < verbs_count; i++) {
		search->second = &verbs[i];
		faults += is_chosen(search->patterns[2], search->second)
				  ? try_in_copy(try_second, search)
				  : 0;
	}
	pair.phase++;
	return faults;
}

/* A job has nothing that a verb could concern unless a run is in flight. */
static unsigned try_first(struct search *search)
{
	const struct verb *first = search->first;
	uint64_t begun_ns;
	unsigned faults;

	if (first->after != NULL) {
		pair.earlier = find_verb(first->after);
		(void)request_begin(&pair.requests[0], pair.earlier);
		settle();
	}
	if (site_subject == OF_JOB && first != find_verb("run")) {
		(void)request_begin(&pair.requests[0], find_verb("run"));
		while (copies_of("web") == 0) {
			(void)step();
		}
	}
	(void)request_begin(&pair.requests[0], first);
	begun_ns = pair.written_ns = cluster_now_ns();
	pair.revision = blx__machine_revision(fleet.feed.machine);
	faults = try_phase(search);
	do {
		faults += step() ? try_phase(search) : 0;
	} while (!is_at_rest(begun_ns));
	(void)printf("%s:%s:%s: %u phases, %u faults\n", subject_names[site_subject], first->name,
		search->patterns[2], pair.phase, faults);
	return faults;
}

static unsigned try_subject(struct search *search)
{
	unsigned faults = 0;
	bool has_match = false;

	site_begin(search->is_sharded);
	for (size_t i = 0; i < verbs_count; i++) {
		for (size_t k = 0; is_chosen(search->patterns[1], &verbs[i]) && k < verbs_count;
			k++) {
			if (is_chosen(search->patterns[2], &verbs[k])) {
				search->first = &verbs[i];
				faults += try_in_copy(try_first, search);
				has_match = true;
				break;
			}
		}
	}
	return has_match || strcmp(search->patterns[0], "*") == 0 ? faults : 1;
}

int main(int argc, char **argv)
{
	struct search search = {.is_sharded = argc > 1 && strcmp(argv[1], "--sharded") == 0};
	unsigned faults = 0;
	unsigned subjects = 0;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	for (int i = 1 + search.is_sharded; i < argc; i++) {
		for (size_t k = 0; k < 3; k++) {
			search.patterns[k] = strsep(&argv[i], ":");
		}
		for (site_subject = 0; search.patterns[2] != NULL && site_subject < SUBJECTS;
			site_subject++) {
			if (matches(search.patterns[0], subject_names[site_subject])) {
				search.first = &verbs[0];
				faults += try_in_copy(try_subject, &search);
				subjects++;
			}
		}
	}
	if (subjects == 0) {
		(void)fprintf(stderr, "usage: %s [--sharded] SUBJECT:FIRST:SECOND...\n", argv[0]);
		return 2;
	}
	return faults > 0;
}
