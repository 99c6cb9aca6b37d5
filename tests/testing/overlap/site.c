/* SPDX-License-Identifier: Apache-2.0 */
#include "site.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RUNS_MAX 16
#define STEP_MS  150 /* of a start or a stop */

#define APP                                                                                        \
	"{\"manager\":\"driver:d\",\"copies\":2,\"command\":[\"v1\"],\"stop_timeout\":500,"        \
	"\"update\":{\"healthy_for\":\"100ms\",\"shutdown_delay\":0,\"deadline\":\"8s\"}}"

static struct run {
	const blx_workload *workload; /* NULL: the slot is free */
	unsigned node;
	uint64_t started_ms;
	uint64_t stopped_ms; /* when its stop began; 0: not yet */
} runs[RUNS_MAX];

struct site site;

void site_must(int code, const blx_error *error)
{
	if (code != 0) {
		(void)fprintf(stderr, "setup: %s\n", error->message);
		exit(2);
	}
}

void site_fail(const char *format, ...)
{
	va_list args;

	if (site.fault[0] == '\0') {
		va_start(args, format);
		(void)vsnprintf(site.fault, sizeof site.fault, format, args);
		va_end(args);
	}
}

/* ---- the driver ------------------------------------------------------------------ */

static bool is_up(const struct run *run)
{
	return run->stopped_ms == 0 && site.now_ms >= run->started_ms + STEP_MS;
}

unsigned site_count(struct site_filter filter)
{
	unsigned count = 0;

	for (const struct run *run = runs; run < runs + RUNS_MAX; run++) {
		const blx_workload *workload = run->workload;

		count += workload != NULL && (filter.node == 0 || filter.node == run->node) &&
			 (filter.prefix == NULL || strncmp(workload->name, filter.prefix,
							   strlen(filter.prefix)) == 0) &&
			 (filter.argument == NULL ||
				 strcmp(workload->args[0], filter.argument) == 0) &&
			 run->started_ms >= filter.since_ms && (!filter.is_up || is_up(run));
	}
	return count;
}

static struct run *run_of(const blx_workload *workload)
{
	for (struct run *run = runs; run < runs + RUNS_MAX; run++) {
		if (run->workload == workload) {
			return run;
		}
	}
	return NULL;
}

static int on_start(const blx_workload *workload, blx_error *why, void *data)
{
	unsigned node = (unsigned)(workload->node[1] - '0');
	struct run *run = run_of(NULL);

	if (run == NULL) {
		abort();
	}
	if (site_count((struct site_filter){.prefix = workload->name}) > 0 &&
		strchr(workload->name, '.') == NULL) {
		site_fail("%s runs twice", workload->name);
	}
	*run = (struct run){.workload = workload, .node = node, .started_ms = site.now_ms};
	site.started_ms[node] = site.now_ms;
	return 0;
}

static void on_stop(const blx_workload *workload, void *data)
{
	struct run *run = run_of(workload);

	if (run != NULL) {
		run->stopped_ms = site.now_ms;
	}
}

static void on_end(const blx_workload *workload, void *data)
{
	struct run *run = run_of(workload);

	if (run != NULL) {
		run->workload = NULL;
	}
}

static int on_observe(const blx_workload *workload, blx_error *why, void *data)
{
	const struct run *run = run_of(workload);

	if (run == NULL || (run->stopped_ms != 0 && site.now_ms >= run->stopped_ms + STEP_MS)) {
		on_end(workload, data);
		return BLX_WORKLOAD_STOPPED;
	}
	return run->stopped_ms != 0 || is_up(run) ? BLX_WORKLOAD_RUNNING : BLX_WORKLOAD_STARTING;
}

/* ---- the records ----------------------------------------------------------------- */

const char *site_field(const char *dir, const char *name, const char *field)
{
	static char text[256];
	blx_value *value = NULL;
	json_t *record = NULL;
	const json_t *found;
	char path[128];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	if (blx_get(site.client, path, NULL, &value, NULL, NULL) == 0) {
		record = json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL);
	}
	found = json_object_get(record, field);
	(void)snprintf(text, sizeof text, "%s",
		json_is_string(found) ? json_string_value(found)
		: json_is_true(found) ? "true"
				      : "");
	json_decref(record);
	blx_value_free(value);
	return text;
}

json_t *site_migrations(blx_client *client)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *ids = json_array();
	blx_list *list = NULL;

	if (blx_list_children(client, "/:migrations", NULL, &list, NULL) == 0) {
		for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
			(void)json_array_append_new(ids, json_string(entry.name));
		}
	}
	blx_list_free(list);
	return ids;
}

/* ---- the cluster ----------------------------------------------------------------- */

void site_tick(void)
{
	blx_error error = BLX_ERROR_INIT;

	site_must(blx_testcluster_sleep(site.cluster, SITE_TICK_MS, &error), &error);
	site_must(blx_testcluster_now_ms(site.cluster, &site.now_ms, &error), &error);
}

static void on_called(int code, const blx_error *error, void *data)
{
	site_must(code, error);
	*(bool *)data = true;
}

struct step {
	bool has_ended; /* first */
	int (*call)(blx_client *client, void *data, blx_error *error);
	void *data;
};

static int run_step(blx_client *client, void *data, blx_error *error)
{
	const struct step *step = data;

	return step->call(client, step->data, error);
}

void site_run(int (*call)(blx_client *client, void *data, blx_error *error), void *data)
{
	struct step step = {.call = call, .data = data};
	blx_error error = BLX_ERROR_INIT;
	blx_op *op = NULL;

	site_must(blx_async(site.client, run_step, on_called, &step, &op, &error), &error);
	while (!step.has_ended) {
		site_tick();
	}
	blx_op_free(op);
}

static int define_all(blx_client *client, void *data, blx_error *error)
{
	static const char web[] = "{\"stop_timeout\":500}";
	static const char *const args[] = {"v1", NULL};
	blx_service_opts opts = {sizeof opts, .wait = 1, .timeout_ms = SITE_WAIT_MS, .node = "n1"};
	blx_record *record = NULL;
	int rv = blx_record_create(BLX_RECORD_SERVICE, web, strlen(web), &record, error);

	rv = rv != 0 ? rv : blx_workload_define(client, "web", "d", args, record, 0, error);
	blx_record_free(record);
	rv = rv != 0 ? rv : blx_deployment_define(client, "app", APP, 0, NULL, NULL, error);
	rv = rv != 0 ? rv : blx_service_start(client, "web", &opts, error);
	return rv != 0 ? rv : blx_deployment_wait(client, "app", 0, SITE_WAIT_MS, error);
}

static void configure(bool is_sharded)
{
	static const char *const settings[][2] = {{"host.lease", "2s"}, {"fence.margin", "50ms"},
		{"health.degraded_after", "1500ms"}, {"health.failed_after", "2s"}};
	blx_shard_opts shards = {.size = sizeof shards, .groups = 2};
	blx_error error = BLX_ERROR_INIT;

	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
		site_must(blx_config_set(
				  site.client, settings[i][0], settings[i][1], 0, NULL, &error),
			&error);
	}
	if (is_sharded) {
		site_must(blx_shard_add(site.client, "svc", "/:services", 4, &shards, &error),
			&error);
		site_must(blx_shard_wait(site.client, SITE_WAIT_MS, &error), &error);
	}
}

void site_begin(bool is_sharded)
{
	blx_testcluster_opts opts = {.size = sizeof opts, .flags = BLX_TESTCLUSTER_VIRTUAL_TIME};
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "d",
		.start = on_start,
		.stop = on_stop,
		.observe = on_observe,
		.lease_lost = on_end,
		.finish = on_end};
	blx_error error = BLX_ERROR_INIT;

	memset(&site, 0, sizeof site);
	memset(runs, 0, sizeof runs);
	site.wait_ms = SITE_WAIT_MS;
	site_must(blx_testcluster_create(&opts, &site.cluster, &error), &error);
	site_must(blx_testcluster_client(site.cluster, 3, NULL, &site.client, &error), &error);
	site_must(blx_testcluster_sleep(site.cluster, 1000, &error), &error);
	configure(is_sharded);
	for (uint32_t i = 1; i <= SITE_NODES; i++) {
		site_must(blx_testcluster_add_driver(site.cluster, i, &driver, &error), &error);
	}
	site_must(blx_testcluster_sleep(site.cluster, 2000, &error), &error);
	site_tick();
	site_run(define_all, NULL);
}

void site_end(void)
{
	blx_testcluster_free(site.cluster);
}
