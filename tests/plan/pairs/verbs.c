/* SPDX-License-Identifier: Apache-2.0 */
#include "verbs.h"

#include "core/base/mem.h"
#include "store/record/job/job.h"
#include "store/record/service/data_move.h"
#include "store/record/service/on_node.h"
#include "store/record/service/outcome.h"
#include "store/record/table/fields.h"
#include "store/record/vm/vm.h"
#include "workload/define/service.h"
#include "workload/leader/decide/hand.h"

#include <stdio.h>
#include <string.h>

#define PATH_SIZE 96

enum subject site_subject;

/* ---- records --------------------------------------------------------------------- */

static void *record_read(const struct blx__record *of, const char *name, void *record)
{
	char path[PATH_SIZE];
	json_t *json;

	(void)snprintf(path, sizeof path, "/%s/%s", of->dir, name);
	json = cluster_get(path);
	(void)blx__record_read(of, json, record, NULL);
	json_decref(json);
	return record;
}

/* Under the rules for clients. */
static bool record_write(const struct blx__record *of, const char *name, const void *record)
{
	BLX__CLEANUP_FREE char *text = blx__record_encode(of, record, NULL);
	char path[PATH_SIZE];

	(void)snprintf(path, sizeof path, "/%s/%s", of->dir, name);
	return cluster_write(path, text) == 0;
}

struct blx__service *service_of(const char *name)
{
	static struct blx__service service;

	return record_read(blx__record_of(BLX_RECORD_SERVICE), name, &service);
}

struct blx__vm *vm_of(const char *name)
{
	static struct blx__vm vm;

	return record_read(blx__record_of(BLX_RECORD_VM), name, &vm);
}

struct blx__host *node_of(const char *name)
{
	static struct blx__host node;

	return record_read(blx__record_of(BLX_RECORD_HOST), name, &node);
}

static struct blx__job *job_of(const char *name)
{
	static struct blx__job job;

	return record_read(&blx__job_record, name, &job);
}

static struct blx__migration *migration_of(int kind, int64_t number)
{
	static struct blx__migration migration;
	char id[24];

	(void)snprintf(id, sizeof id, "m%d", (int)number);
	return record_read(blx__record_of(kind), id, &migration);
}

unsigned copies_of(const char *name)
{
	const char *host;

	return cluster_copies(name, &host);
}

bool is_empty(const char *node)
{
	return !cluster_runs_on("web", node) && !cluster_runs_on("side", node);
}

/* ---- starts, stops and restarts -------------------------------------------------- */

static bool want_vm(struct request *request, int wanted, bool restarts)
{
	struct blx__vm *vm = vm_of("web");

	if (restarts != (vm->wanted == wanted) ||
		(wanted == BLX_SERVICE_RUNNING && !restarts && !blx__vm_is_at_rest(vm))) {
		return false;
	}
	vm->wanted = wanted;
	vm->restart += restarts;
	request->number = blx__requests_add(&vm->requests, wanted);
	return record_write(blx__record_of(BLX_RECORD_VM), "web", vm);
}

static bool want(struct request *request, int wanted, bool restarts)
{
	const char *name = request->verb->target;
	struct blx__service *service = service_of(name);

	request->boots = cluster_boots(name);
	if (site_subject == OF_VM) {
		return want_vm(request, wanted, restarts);
	}
	if (restarts != (service->wanted == wanted)) {
		return false;
	}
	if (restarts) {
		blx__service_forgive(service);
		service->restart++;
		(void)blx__service_add_request(service);
	} else {
		blx__service_set_wanted(service, wanted);
	}
	request->number = blx__requests_last(&service->requests);
	return record_write(blx__record_of(BLX_RECORD_SERVICE), name, service);
}

static bool start(struct request *request)
{
	return want(request, BLX_SERVICE_RUNNING, false);
}

static bool stop(struct request *request)
{
	return want(request, BLX_SERVICE_STOPPED, false);
}

static bool restart(struct request *request)
{
	return want(request, BLX_SERVICE_RUNNING, true);
}

static int read_request(const struct request *request)
{
	const char *name = request->verb->target;
	const struct blx__outcome *outcome = blx__requests_find(
		site_subject == OF_VM ? &vm_of(name)->requests : &service_of(name)->requests,
		request->number);

	return outcome != NULL ? outcome->result : BLX__RESULT_PENDING;
}

static bool is_up(const struct request *request)
{
	return copies_of(request->verb->target) == 1;
}

static bool is_down(const struct request *request)
{
	return copies_of(request->verb->target) == 0;
}

static bool is_new(const struct request *request)
{
	return is_up(request) && cluster_boots(request->verb->target) > request->boots;
}

static bool suspend(struct request *request)
{
	struct blx__service *service = service_of("web");

	service->maintenance = 1;
	return record_write(blx__record_of(BLX_RECORD_SERVICE), "web", service);
}

/* ---- the runs of a job ----------------------------------------------------------- */

static bool run(struct request *request)
{
	struct blx__job *job = job_of("web");

	if (blx__job_queued(job) != NULL) {
		return false;
	}
	(void)blx__job_queue(job, BLX__RUN_BY_OPERATOR, (int64_t)cluster_now_ns());
	request->number = job->last_run;
	request->boots = cluster_boots("web");
	return record_write(&blx__job_record, "web", job);
}

static int read_run(const struct request *request)
{
	const struct blx__job *job = job_of("web");

	for (size_t i = 0; i < job->runs_count; i++) {
		if (job->runs[i].number == request->number && blx__run_has_ended(&job->runs[i])) {
			return job->runs[i].state == BLX__RUN_SUCCEEDED ? BLX__RESULT_DONE
									: BLX__RESULT_FAILED;
		}
	}
	return BLX__RESULT_PENDING;
}

static bool has_run(const struct request *request)
{
	return cluster_boots("web") > request->boots && copies_of("web") == 0;
}

/* ---- migrations ------------------------------------------------------------------ */

static bool migrate_in(struct request *request, int mode)
{
	static struct blx__migration migration;
	static int64_t last;
	const struct blx__service *service = service_of("web");
	bool is_at_rest = site_subject == OF_DATA && blx__service_has_ended(service);
	const char *from = is_at_rest ? service->data_nodes[0] : service->owner;
	char why[BLX__DETAIL_MAX];
	char id[24];

	if (from[0] == '\0' || strcmp(from, request->verb->target) == 0 ||
		!(is_at_rest || service->state == BLX_SERVICE_RUNNING) ||
		(site_subject == OF_DATA &&
			(service->migration[0] != '\0' ||
				!blx__data_may_move("web", service, from, why)))) {
		return false;
	}
	migration = (struct blx__migration){.service = "web",
		.reason = "operator",
		.mode = mode,
		.copy_disks = site_subject == OF_DATA,
		.started_at = (int64_t)cluster_now_ns(),
		.state_at = (int64_t)cluster_now_ns()};
	memcpy(migration.from, from, sizeof migration.from);
	(void)snprintf(migration.to, sizeof migration.to, "%s", request->verb->target);
	request->number = ++last;
	(void)snprintf(id, sizeof id, "m%d", (int)last);
	return record_write(blx__record_of(BLX_RECORD_MIGRATION), id, &migration);
}

static bool migrate(struct request *request)
{
	return migrate_in(request, BLX_MIGRATION_AUTO);
}

static bool migrate_cold(struct request *request)
{
	return migrate_in(request, BLX_MIGRATION_COLD);
}

static int read_migration(const struct request *request)
{
	int result = migration_of(BLX_RECORD_MIGRATED, request->number)->result;

	return result != BLX__RESULT_NONE ? result : BLX__RESULT_PENDING;
}

/* A stop or a restart may come between the arrival and the end of the migration. */
static bool has_arrived(const struct request *request)
{
	const struct blx__service *service = service_of("web");
	const char *to = request->verb->target;

	if (site_subject == OF_DATA) {
		return blx__data_is_current(service, to);
	}
	return cluster_runs_on("web", to) ||
	       (copies_of("web") == 0 && strcmp(service->seen_node, to) == 0 &&
		       (service->wanted != BLX_SERVICE_RUNNING ||
			       service->restart > service->restarted));
}

static bool abort_migration(struct request *request)
{
	static struct blx__migration migration;
	const struct blx__record *of = blx__record_of(BLX_RECORD_MIGRATION);
	const char *id = service_of("web")->migration;

	if (id[0] == '\0') {
		return false;
	}
	(void)record_read(of, id, &migration);
	migration.abort = 1;
	return record_write(of, id, &migration);
}

/* ---- nodes ----------------------------------------------------------------------- */

static bool node_write(const struct request *request, const struct blx__host *node)
{
	return record_write(blx__record_of(BLX_RECORD_HOST), request->verb->target, node);
}

static bool drain_until(struct request *request, int64_t deadline)
{
	struct blx__host *node = node_of(request->verb->target);

	if (!node->draining) {
		node->drain_result = BLX__RESULT_NONE;
		memset(node->drain_cause, 0, sizeof node->drain_cause);
	}
	node->draining = 1;
	node->copy_data = site_subject == OF_DATA;
	node->drain_deadline = deadline;
	node->status = node->status == BLX_HOST_ACTIVE ? BLX_HOST_DRAINING : node->status;
	return node_write(request, node);
}

static bool drain(struct request *request)
{
	return drain_until(request, 0);
}

static bool drain_now(struct request *request)
{
	return drain_until(request, (int64_t)(cluster_now_ns() + CLUSTER_S / 2));
}

/* The leader stores nothing for a drain that has ended before its next pass. */
static int read_drain(const struct request *request)
{
	const struct blx__host *node = node_of(request->verb->target);

	if (node->drain_result != BLX__RESULT_NONE) {
		return node->drain_result;
	}
	return node->draining ? BLX__RESULT_PENDING : BLX__RESULT_OVERRULED;
}

static bool is_drained(const struct request *request)
{
	return is_empty(request->verb->target);
}

static bool undrain(struct request *request)
{
	struct blx__host *node = node_of(request->verb->target);

	cluster_cut(request->verb->target, false);
	node->draining = node->copy_data = node->evicted = 0;
	node->drain_deadline = 0;
	node->status = node->health == BLX_HEALTH_FAILED ? BLX_HOST_FAILED : BLX_HOST_ACTIVE;
	return node_write(request, node);
}

static bool maintain(struct request *request)
{
	struct blx__host *node = node_of(request->verb->target);

	node->maintenance = request->verb->kind == VERB_MAINTENANCE;
	return node_write(request, node);
}

/* The fleet renews the lease of any host that it hears. */
static bool evict(struct request *request)
{
	struct blx__host *node = node_of(request->verb->target);

	cluster_cut(request->verb->target, true);
	node->evicted = 1;
	node->status = BLX_HOST_FAILED;
	return node_write(request, node);
}

#define OF(subject) (1U << OF_##subject)
#define ALL         ((1U << SUBJECTS) - 1)
#define NO_JOB      (ALL & ~OF(JOB))

const struct verb verbs[] = {
	{"start", NO_JOB, VERB_OTHER, "web", start, read_request, is_up, "stop"},
	{"stop", ALL, VERB_OTHER, "web", stop, read_request, is_down},
	{"restart", NO_JOB, VERB_OTHER, "web", restart, read_request, is_new},
	{"start-side", OF(COLOCATION), VERB_OTHER, "side", start, read_request, is_up, "stop-side"},
	{"stop-side", OF(COLOCATION), VERB_OTHER, "side", stop, read_request, is_down},
	{"restart-side", OF(COLOCATION), VERB_OTHER, "side", restart, read_request, is_new},
	{"run", OF(JOB), VERB_OTHER, "web", run, read_run, has_run},
	{"suspend", NO_JOB, VERB_MAINTENANCE, "web", suspend},
	{"migrate-b", NO_JOB, VERB_OTHER, "b", migrate, read_migration, has_arrived},
	{"migrate-c", OF(DATA) | OF(COLOCATION), VERB_OTHER, "c", migrate, read_migration,
		has_arrived},
	{"migrate-cold-c", OF(VM), VERB_OTHER, "c", migrate_cold, read_migration, has_arrived},
	{"abort", NO_JOB, VERB_OTHER, "web", abort_migration},
	{"drain-a", ALL, VERB_OTHER, "a", drain, read_drain, is_drained},
	{"drain-b", ALL, VERB_OTHER, "b", drain, read_drain, is_drained},
	{"drain-now-a", ALL, VERB_OTHER, "a", drain_now, read_drain, is_drained},
	{"undrain-a", ALL, VERB_OTHER, "a", undrain, NULL, NULL, "drain-a"},
	{"maintain-a", ALL, VERB_MAINTENANCE, "a", maintain},
	{"maintain-b", ALL, VERB_MAINTENANCE, "b", maintain},
	{"resume-a", ALL, VERB_OTHER, "a", maintain, NULL, NULL, "maintain-a"},
	{"evict-a", ALL, VERB_EVICT, "a", evict},
	{"evict-b", ALL, VERB_EVICT, "b", evict},
};

const size_t verbs_count = sizeof verbs / sizeof verbs[0];
