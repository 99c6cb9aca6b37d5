/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/measures.h"

#include "cluster/group/group.h"
#include "workload/member/measures_serving.h"
#include "workload/host/run/steward.h"
#include "workload/leader/decide/place/vip.h"

static void add_units(const struct blx__agent_measures *measures, struct blx__metrics *out)
{
	blx__metric_counter(out, "service_starts_total", measures->started,
		"Starts and restarts of services on this host.");
	blx__metric_counter(out, "service_migration_starts_total", measures->migrated,
		"Those of them that were part of a migration.");
	blx__metric_counter(out, "service_starts_denied_total", measures->denied,
		"Starts by the cluster that the gate or a condition of the unit refused.");
	blx__metric_counter(out, "service_failures_total", measures->failures,
		"Failures of services that this host reported.");
	blx__metric_counter(out, "service_kills_total", measures->kills,
		"Times that this member killed a unit which did not stop.");
	blx__metric_begin(out, BLX__HISTOGRAM, "unit_job_duration_seconds",
		"Time that the service manager took, by verb: start or stop.");
	blx__metric_buckets(out, BLX__LABELS("verb", "start"), &measures->starts);
	blx__metric_buckets(out, BLX__LABELS("verb", "stop"), &measures->stops);
}

static void add_checks(const struct blx__steward *steward, struct blx__metrics *out)
{
	static const char *const results[] = {[BLX__PROBE_PASSED] = "passed",
		[BLX__PROBE_FAILED] = "failed",
		[BLX__PROBE_LOST] = "lost",
		[BLX__PROBE_IMPOSSIBLE] = "impossible"};

	blx__metric_begin(out, BLX__COUNTER, "check_probes_total",
		"Probes of health checks on this host, by result: passed, failed, lost or "
		"impossible.");
	for (size_t i = 0; i < sizeof results / sizeof results[0]; i++) {
		blx__metric_value(out, BLX__LABELS("result", results[i]),
			(int64_t)steward->agent.measures.probes[i]);
	}
	blx__metric_gauge(out, "host_services_not_ready",
		steward->units != NULL ? blx__agent_count_unready(&steward->agent) : 0,
		"Services that run on this host and fail their check.");
	blx__metric_gauge(out, "host_services_fenced_slowly",
		steward->units != NULL ? blx__agent_count_slow_fences(&steward->agent) : 0,
		"Services that run on this host and whose fence timeout its guard cannot keep.");
}

/* Only the leader of the system group decides for deployments. */
static void add_deployments(const struct blx__reconcile *reconcile, struct blx__metrics *out)
{
	const struct blx__scene *scene = &reconcile->scene;
	bool leads = reconcile->term != 0 && reconcile->term != BLX__RECONCILE_REMOTE;
	size_t missing = 0;
	size_t failed = 0;

	for (size_t i = 0; i < scene->deployments_count; i++) {
		missing += leads ? blx__serving_count_missing(scene, scene->deployments[i]) : 0;
		failed += scene->deployments[i]->notes->has_failed;
	}
	blx__metric_begin(out, BLX__GAUGE, "deployment_copies_missing",
		"Copies of deployments that are to run, but are not ready. Only on the leader.");
	if (leads) {
		blx__metric_value(out, NULL, (int64_t)missing);
	}
	blx__metric_begin(out, BLX__GAUGE, "deployment_versions_failed",
		"Deployments whose last version has failed, also if it was reverted. Only on the "
		"leader.");
	if (leads) {
		blx__metric_value(out, NULL, (int64_t)failed);
	}
}

static bool is_failing(const struct blx__scene *scene, const struct blx__scene_job *job)
{
	const struct blx__scene_service *service = blx__scene_service_of(scene, job->name);
	int64_t present = service != NULL ? service->job_definition : 0;

	for (size_t i = 0; i < job->failures_count; i++) {
		if (job->failures[i] == 0 || present == 0 || job->failures[i] == present) {
			return true;
		}
	}
	return false;
}

/* The scene is current only on the leader. */
static void add_jobs(const struct blx__reconcile *reconcile, struct blx__metrics *out)
{
	const struct blx__scene_job *const *jobs = reconcile->scene.jobs;
	bool leads = reconcile->term != 0 && reconcile->term != BLX__RECONCILE_REMOTE;
	size_t count = leads && reconcile->is_prepared ? reconcile->scene.jobs_count : 0;

	blx__metric_begin(out, BLX__GAUGE, "job_is_failing",
		"1: a run of the job of that name has failed, has timed out or was lost, and no "
		"later one has succeeded, unless another definition has superseded it. Only on the "
		"leader.");
	for (size_t i = 0; i < count; i++) {
		blx__metric_value(out, BLX__LABELS("name", jobs[i]->name),
			is_failing(&reconcile->scene, jobs[i]));
	}
	blx__metric_begin(out, BLX__GAUGE, "job_last_success_timestamp_seconds",
		"When a run of the job of that name last succeeded; 0: never. Only on the leader.");
	for (size_t i = 0; i < count; i++) {
		blx__metric_value(out, BLX__LABELS("name", jobs[i]->name), jobs[i]->succeeded_at);
	}
}

enum tally { UNSERVED_NAMES, UNSERVED_ADDRESSES, OUTDATED, SUSPENDED, DISPLACED, TALLIES };

static void count_service(const struct blx__scene *scene, const struct blx__scene_service *service,
	int64_t counts[TALLIES])
{
	bool is_missed = service->wanted == BLX_SERVICE_RUNNING &&
			 blx__serving_cause(scene, service) != BLX__BECAUSE_READY;
	bool is_plain = (service->obstacles & BLX__OBSTACLES_LASTING) == 0;

	if (service->is_vip) {
		counts[UNSERVED_ADDRESSES] +=
			is_missed || (service->wanted == BLX_SERVICE_RUNNING &&
					     !blx__vip_has_ready_copy(scene, service));
		return;
	}
	counts[UNSERVED_NAMES] += is_missed && is_plain && service->has_ports;
	counts[UNSERVED_ADDRESSES] += is_missed && service->has_address;
	counts[OUTDATED] += service->outdated_inputs != 0 && service->owner[0] != '\0';
	counts[SUSPENDED] += service->is_suspended;
	counts[DISPLACED] += service->is_displaced && is_plain && service->owner[0] != '\0';
}

static void add_services(const struct blx__reconcile *reconcile, struct blx__metrics *out)
{
	static const char *const gauges[TALLIES][2] = {
		{"services_without_endpoints", "Services with ports that are to run, but are not "
					       "ready; copies do not count. Only on the leader."},
		{"floating_addresses_unserved", "Floating addresses whose services are to run, but "
						"are not ready. Only on the leader."},
		{"services_inputs_outdated",
			"Services that run with an older secret or file. Only on the leader."},
		{"services_in_maintenance",
			"Services in maintenance, also by that of their node. Only on the leader."},
		{"services_displaced", "Services that a restore of their former node would bring "
				       "back. Only on the leader."}};
	static const struct {
		int reason;
		const char *label;
	} causes[] = {{BLX_REASON_NO_PLACE, "place"}, {BLX_REASON_DEPENDENCY_PENDING, "dependency"},
		{BLX_REASON_GATE_PENDING, "gate"}, {BLX_REASON_NODE_SILENT, "silent_host"},
		{BLX_REASON_NO_DATA, "data"}, {BLX_REASON_PROGRAM_PENDING, "program"}};
	const struct blx__scene *scene = &reconcile->scene;
	bool leads = reconcile->term != 0 && reconcile->term != BLX__RECONCILE_REMOTE &&
		     reconcile->is_prepared;
	int64_t waiting[sizeof causes / sizeof causes[0]] = {0};
	int64_t counts[TALLIES] = {0};

	for (size_t i = 0; leads && i < scene->services_count; i++) {
		count_service(scene, scene->services[i], counts);
		for (size_t k = 0; k < sizeof causes / sizeof causes[0]; k++) {
			waiting[k] += scene->services[i]->reason == causes[k].reason &&
				      !scene->services[i]->is_vip &&
				      scene->services[i]->wanted == BLX_SERVICE_RUNNING;
		}
	}
	blx__metric_begin(out, BLX__GAUGE, "services_waiting",
		"Services and VMs that wait, by cause: place, dependency, gate, silent_host, "
		"program or "
		"data. Only on the leader.");
	for (size_t k = 0; leads && k < sizeof causes / sizeof causes[0]; k++) {
		blx__metric_value(out, BLX__LABELS("cause", causes[k].label), waiting[k]);
	}
	for (size_t k = 0; k < TALLIES; k++) {
		blx__metric_begin(out, BLX__GAUGE, gauges[k][0], gauges[k][1]);
		if (leads) {
			blx__metric_value(out, NULL, counts[k]);
		}
	}
	blx__serving_metrics(leads ? scene : NULL, out);
}

void blx__host_metrics(const struct blx__overseer *overseer, struct blx__metrics *out)
{
	const struct blx__agent *agent = &overseer->steward->agent;
	uint64_t now = blx__group_now_ns(overseer->group);

	blx__metric_begin(out, BLX__GAUGE, "host_lease_left_seconds",
		"Time until the guard stops the exclusive services here. Only on hosts of "
		"services.");
	if (overseer->steward->units != NULL) {
		blx__metric_value(out, NULL,
			agent->hold_code == 0 && agent->lease_until_ns > now
				? (int64_t)(agent->lease_until_ns - now)
				: 0);
	}
	blx__metric_counter(out, "guard_stops_total", agent->lapses + blx__agent_is_in_lapse(agent),
		"Times that the host lease expired here, so that the guard stopped all exclusive "
		"services.");
	blx__metric_counter(out, "fenced_moves_total", overseer->takings,
		"Moves that this member made as the leader because a host lease had expired, as in "
		"a failover.");
	blx__metric_begin(out, BLX__GAUGE, "host_services_left_out",
		"1: this host has no room to gate all exclusive services of other hosts. 2: nor to "
		"run all of its own. Only on hosts of services.");
	if (overseer->steward->units != NULL) {
		blx__metric_value(out, NULL, agent->lacks_own ? 2 : agent->lacks_foreign);
	}
	add_units(&agent->measures, out);
	add_deployments(&overseer->reconcile, out);
	add_checks(overseer->steward, out);
	add_jobs(&overseer->reconcile, out);
	add_services(&overseer->reconcile, out);
}
