/* SPDX-License-Identifier: Apache-2.0 */
/* examples DIR ADDRESS OTHER_ADDRESS: runs the examples of the reference against a member, and some
 * small functions that have no other test. functions.py compares the output with examples.txt. */
#include "reference.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static blx_error error = BLX_ERROR_INIT;
static atomic_long allocations;

/* Prints the name of the function and its result, after the function's own output. */
#define RUN(function, ...)                                                                         \
	printf("- %s: %s\n", #function, blx_err_name(function(__VA_ARGS__, &error)))

static void *count_malloc(size_t size, void *data)
{
	allocations++;
	return malloc(size);
}

static void *plain_realloc(void *pointer, size_t size, void *data)
{
	return realloc(pointer, size);
}

static void plain_free(void *pointer, void *data)
{
	free(pointer);
}

static void put(blx_client *client, const char *path, const char *text)
{
	if (blx_put(client, path, text, strlen(text), NULL, NULL, &error) != 0) {
		puts(error.message);
	}
}

static void show(blx_client *client, const char *path)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(client, path, NULL, &value, NULL, &error);

	if (rv != 0) {
		printf("%s: %s\n", path, blx_err_name(rv));
		return;
	}
	blx_value_free(blx_value_ref(value)); /* the first reference stays */
	printf("%s: version %d\n", path, (int)blx_value_version(value));
	blx_value_free(value);
}

static void run_store(blx_client *client)
{
	uint64_t before = blx_client_written(client);
	blx_cache *cache = NULL;
	blx_value *port = NULL;

	RUN(set_address, client);
	RUN(print_port, client);
	RUN(print_address, client);
	RUN(print_children, client);
	RUN(print_change, client, before);
	RUN(open_cache, client, &cache, &port);
	blx_value_free(port);
	blx_cache_free(cache);
	RUN(increment, client);
	RUN(increment, client);
	show(client, "/count");
	RUN(claim_job, client);
	RUN(claim_job, client);
	RUN(note_progress, client);
	show(client, "/jobs/7/progress");
	RUN(blx_delete, client, "/jobs/7/owner", NULL, NULL);
	show(client, "/jobs/7/progress");
}

static void run_leases_and_calls(blx_node *node, blx_client *client, sem_t *done)
{
	blx_lease *lease = NULL;
	blx_op *op = NULL;

	RUN(announce, client, &lease);
	show(client, "/alive/web1");
	blx_lease_free(lease);
	show(client, "/alive/web1");
	RUN(ship_parcels, client);
	put(client, "/parcels/1", "");
	RUN(ship_parcels, client);
	RUN(write_locked, client);
	show(client, "/report");
	RUN(campaign, client);
	RUN(lead_in_turn, client, -1, 1);
	RUN(print_present, client);
	RUN(serve_greet, node);
	RUN(call_greet, client);
	if (put_later(client, done, &error) == 0) {
		sem_wait(done);
	}
	if (tell_when_ready(client, done, &op, &error) == 0) {
		sem_wait(done);
	}
	blx_op_free(op);
}

static void run_queries(blx_client *client)
{
	RUN(declare_totals, client);
	put(client, "/orders/1", "{\"user\": \"ada\", \"sum\": 3}");
	put(client, "/orders/2", "{\"user\": \"ada\", \"sum\": 4}");
	put(client, "/orders/3", "{\"user\": \"bob\", \"sum\": 5}");
	RUN(print_orders, client, "ada");
	while (print_totals(client, &error) == BLX_EBUSY) {
	}
	RUN(print_group, client, "bob");
}

/* No host runs units here, so the examples that need one must fail with the documented code. */
static void run_services(blx_client *client, sem_t *done)
{
	blx_units_opts no_bus = BLX_UNITS_OPTS_INIT;
	blx_unit_files files = BLX_UNIT_FILES_INIT;
	int rv;

	put(client, "/:nodes/h1", "{\"cpu\": 1000, \"memory\": 256}");
	RUN(print_place, client);
	RUN(set_memory, client, "h1", 1024);
	RUN(print_place, client);
	put(client, "/:reservations/db", "{\"node\": \"h1\", \"memory\": 1, \"state\": \"Bound\"}");
	RUN(print_free, client);
	RUN(print_moves, client, "h1");
	RUN(start_web, client);
	RUN(tune_web, client);
	RUN(give_back, client, "absent");
	RUN(move_guest, client);
	RUN(print_logs, client, "absent", 0);
	RUN(print_logs, client, "absent", 1);
	RUN(follow_logs, client, "absent", -1, stdout);
	RUN(save_job_logs, client, "absent", stdout);
	RUN(run_member, "/nonexistent", -1);
	RUN(migrate_schema, client, &(int){0});
	RUN(press_return, client);
	RUN(blx_allow_list_ask, client, "absent", NULL, 0, &(char *){NULL});
	RUN(blx_service_obstacles, client, "[]", 0, &(char *){NULL});
	no_bus.bus_address = "unix:path=/nonexistent";
	rv = blx_unit_files_get(&no_bus, "web.service", &files, &error);
	printf("blx_unit_files_get fails: %d\n", rv == BLX_ECONNECT || rv == BLX_ENOSYS);
	rv = blx_unit_usage_get(
		&no_bus, "web.service", &(blx_unit_usage)BLX_UNIT_USAGE_INIT, &error);
	printf("blx_unit_usage_get fails: %d\n", rv == BLX_ECONNECT || rv == BLX_ENOSYS);
	RUN(blx_allow_list_check, "/nonexistent", NULL, &(char *){NULL});
	no_bus.allow_file = "/nonexistent"; /* refused at once, without a wait for the bus */
	rv = restart_unit(&no_bus, "web.service", done, &error);
	printf("restart_unit fails: %d\n", rv == BLX_EPERM || rv == BLX_ENOSYS);
	RUN(blx_gate_check, "/nonexistent", NULL, "web.service", NULL);
	puts(blx_unit_load_text(BLX_UNIT_MASKED));
}

static void run_others(blx_node *node, blx_client *client)
{
	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;
	blx_sql *rows = NULL;
	char *text = NULL;

	put(client, "/:acl/app",
		"{\"subject\": \"uid:7\", \"pattern\": \"/app/**\", \"rights\": [\"read\"]}");
	RUN(blx_acl_test, client, "uid:7", "read", "/app/port", NULL, &verdict);
	printf("allowed %d by \"%s\"\n", verdict.allowed, verdict.rule);
	RUN(blx_acl_test, client, "uid:7", "write", "/app/port", NULL, &verdict);
	printf("allowed %d by \"%s\"\n", verdict.allowed, verdict.rule);
	RUN(blx_metrics_text, client, NULL, 0, &text);
	printf("has metrics: %d\n", text != NULL && strstr(text, "# TYPE blixard_") != NULL);
	blx_free(text);
	RUN(blx_sql_query, client, "SELECT 1", NULL, &rows);
	printf("age at the leader: %d\n", (int)blx_sql_age_ms(rows));
	blx_sql_free(rows);
	RUN(blx_node_failure, node);
	printf("the loop was busy: %d\n", blx_node_loop_busy_max_ns(node) > 0);
	printf("the allocator was used: %d\n", allocations > 0);
}

static void has(const char *text, const char *part)
{
	printf("has %s: %d\n", part, text != NULL && strstr(text, part) != NULL);
}

static void run_blackbox(
	blx_node *node, blx_client *client, const char *dir, blx_blackbox **ret_box)
{
	blx_timeline *timeline = NULL;
	const char *json = NULL;
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);

	RUN(write_timeline, client, to);
	RUN(record_note, node, dir, ret_box);
	RUN(write_timeline, client, to);
	RUN(write_dashboard, client, to);
	(void)fclose(to);
	has(text, ">the import begins<");
	has(text, "{\"text\":\"the import begins\"");
	free(text);
	blx_blackbox_stop(*ret_box);
	RUN(blx_timeline_create, NULL, &timeline);
	RUN(blx_timeline_add_dir, timeline, "/nonexistent");
	RUN(blx_timeline_add_dir, timeline, dir);
	RUN(blx_timeline_render, timeline, 9, &json);
	RUN(blx_timeline_render, timeline, BLX_TIMELINE_JSON, &json);
	has(json, "the import begins");
	blx_timeline_free(timeline);
}

static void run_doctor(blx_client *client)
{
	blx_doctor_opts opts = {.size = sizeof opts, .flags = UINT32_C(1) << 31};
	blx_report *report = NULL;
	blx_http *http = NULL;
	char *json = NULL;

	put(client, "/:services/lost",
		"{\"constraints\": [{\"kind\": \"node\", \"values\": [\"x\"]}]}");
	RUN(print_findings, client);
	RUN(blx_doctor_run, client, &opts, &report);
	opts.flags = BLX_DOCTOR_UNIT_FILES;
	RUN(blx_doctor_run, client, &opts, &report);
	printf("has findings: %d\n", blx_report_count(report) > 0);
	has(blx_report_json(report), "\"check\":\"constraint\"");
	has(blx_report_members_json(report), "{\"text\":\"leader\"");
	blx_report_free(report);
	RUN(blx_metrics_json, client, NULL, 0, &json);
	has(json, "\"blixard_has_leader\":[{\"labels\":{},\"value\":1.0}]");
	blx_free(json);
	printf("HTTP needs an address: %d\n", blx_http_start(client, NULL, &http, &error) != 0);
	blx_http_free(http);
}

static void run_discovery(blx_client *client)
{
	blx_dns *dns = NULL;

	(void)blx_service_set(client, "lost", "{\"ports\":{\"http\":80}}", 0, NULL, &error);
	RUN(print_endpoints, client, "lost");
	RUN(print_endpoints, client, "unknown");
	RUN(await_endpoints, client, "unknown", 0);
	RUN(render_once, client, "/dev/null", "/nonexistent/file");
	printf("DNS needs a port: %d\n", serve_dns(client, "127.0.0.1", &dns, &error) != 0);
	blx_dns_free(dns);
}

static void run_text(void)
{
	static const char pairs[] = "zone = eu/a # rack 4\r\n";
	char path[64];
	int fds[2];

	RUN(print_decoded, "\xff\xfeo\0k\0\r\0", 8);
	for (int i = 0; i < 2; i++) {
		if (pipe(fds) != 0 || write(fds[1], pairs, strlen(pairs)) < 0) {
			exit(1);
		}
		(void)close(fds[1]);
		(void)snprintf(path, sizeof path, "/proc/self/fd/%d", fds[0]);
		if (i == 0) {
			RUN(print_pairs, path);
		} else {
			RUN(count_lines, fds[0]);
		}
		(void)close(fds[0]);
	}
}

static void run_files(blx_client *client, const char *dir)
{
	blx_runner_opts opts = {.size = sizeof opts, .dir = dir, .kernel = "/dev/null"};
	blx_runner runner = BLX_RUNNER_INIT;
	char current[sizeof runner.home + 16];
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);
	FILE *null = fopen("/dev/null", "w");

	RUN(apply_file, client, "{\"settings\": {\"note\": \"x\"}}");
	RUN(check_files, "/nonexistent");
	RUN(dump_cluster, client, null);
	(void)fclose(null);
	printf("- try_same_unit: %s\n", blx_err_name(try_same_unit(&error)));
	run_text();
	RUN(commit_text, client, "if-exists /moved\nrm /moved\nelse\nput /moved/a 1\n");
	RUN(export_values, client, "/moved", to);
	(void)fclose(to);
	RUN(import_values, client, text);
	free(text);
	show(client, "/copy/moved/a");
	RUN(replay_lost, client,
		"{\"path\": \"/moved/a\", \"value\": \"2\", \"source_revision\": 0}");
	RUN(blx_runner_create, "guest", &opts, &runner);
	opts.initrd = "/dev/null";
	RUN(blx_runner_create, "guest", &opts, &runner);
	(void)snprintf(current, sizeof current, "%s/current", runner.home);
	RUN(blx_runner_check, dir, &runner);
	RUN(blx_runner_import, "twin", current, dir, &runner);
}

int main(int argc, char **argv)
{
	blx_allocator allocator = {sizeof allocator, count_malloc, plain_realloc, plain_free, NULL};
	blx_client *client = NULL;
	blx_doctor_agent *agent = NULL;
	blx_blackbox *box = NULL;
	blx_node *node = NULL;
	char dirs[2][512];
	char address[512];
	sem_t done;

	if (argc != 4 || blx_allocator_set(&allocator) != 0 || sem_init(&done, 0, 0) != 0) {
		return 2;
	}
	(void)snprintf(dirs[0], sizeof dirs[0], "%s/n1", argv[1]);
	(void)snprintf(dirs[1], sizeof dirs[1], "%s/n2", argv[1]);
	(void)snprintf(address, sizeof address, "unix:%s/socket", argv[1]);
	log_to_stderr();
	RUN(run_alone, dirs[0], argv[2], address + strlen("unix:"), &node);
	RUN(connect_ready, address, &client);
	put(client, "/first", "");
	run_store(client);
	run_leases_and_calls(node, client, &done);
	run_queries(client);
	run_services(client, &done);
	run_others(node, client);
	run_doctor(client);
	run_discovery(client);
	RUN(serve_doctor, node, &agent);
	run_blackbox(node, client, dirs[0], &box);
	run_files(client, argv[1]);
	RUN(add_learner, client, dirs[1], argv[3]);
	blx_client_free(client);
	blx_node_free(node);
	blx_blackbox_free(box);
	blx_doctor_agent_free(agent);
	node = NULL;
	RUN(create_as, "voter",
		&(blx_node_opts){.size = sizeof(blx_node_opts), .data_dir = dirs[0]}, &node);
	blx_node_free(node);
	return 0;
}
