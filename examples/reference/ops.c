/* SPDX-License-Identifier: Apache-2.0 */
#include "reference.h"

#include <stdio.h>
#include <string.h>

/* Prints what is wrong with the nodes of the cluster. */
int print_findings(blx_client *client, blx_error *error)
{
	blx_finding finding = BLX_FINDING_INIT;
	blx_report *report = NULL;
	int rv = blx_doctor_run(client, NULL, &report, error);

	for (size_t i = 0; blx_report_at(report, i, &finding) == 0; i++) {
		if (strcmp(finding.check, "node") == 0 ||
			strcmp(finding.check, "constraint") == 0) {
			printf("%s: %s\n", finding.check, finding.text);
		}
	}
	blx_report_free(report);
	return rv;
}

/* Lets the doctor check the unit files of this host. Free the agent after the member. */
int serve_doctor(blx_node *node, blx_doctor_agent **ret_agent, blx_error *error)
{
	blx_units_opts opts = {.size = sizeof opts, .manager = "system"};

	return blx_doctor_agent_create(node, &opts, ret_agent, error);
}

/* Writes what "blixard top" shows, as JSON. */
int write_dashboard(blx_client *client, FILE *to, blx_error *error)
{
	blx_dashboard *dashboard = NULL;
	const char *json = NULL;
	int rv = blx_dashboard_create(&dashboard, error);

	rv = rv != 0 ? rv : blx_dashboard_update(dashboard, client, 2000, &json, error);
	if (rv == 0) {
		(void)fputs(json, to);
	}
	blx_dashboard_free(dashboard);
	return rv;
}

/* Gives a member a black box with one event. Free the box after the member. */
int record_note(blx_node *node, const char *data_dir, blx_blackbox **ret_box, blx_error *error)
{
	int rv = blx_blackbox_open(data_dir, ret_box, error);

	if (rv != 0) {
		return rv;
	}
	blx_blackbox_add(*ret_box, BLX_LOG_INFO, "app", "the import begins", NULL, 0);
	return blx_blackbox_start(*ret_box, node, error);
}

/* Draws the latest events of all members as a web page. */
int write_timeline(blx_client *client, FILE *to, blx_error *error)
{
	blx_timeline *timeline = NULL;
	const char *html = NULL;
	int rv = blx_timeline_create(NULL, &timeline, error);

	rv = rv != 0 ? rv : blx_timeline_add_cluster(timeline, client, error);
	rv = rv != 0 ? rv : blx_timeline_render(timeline, BLX_TIMELINE_HTML, &html, error);
	if (rv == 0) {
		(void)fputs(html, to);
	}
	blx_timeline_free(timeline);
	return rv;
}

/* Makes the services of the cluster those of a file, and prints the plan. */
int apply_file(blx_client *client, const char *text, blx_error *error)
{
	blx_apply *apply = NULL;
	int rv = blx_apply_create(text, strlen(text), &apply, error);

	for (size_t i = 0; blx_apply_setting(apply, i) != NULL; i++) {
		printf("sets %s\n", blx_apply_setting(apply, i));
	}
	if (rv == 0) {
		rv = blx_apply_run(client, apply, NULL, error);
	}
	if (blx_apply_result(apply) != NULL) {
		puts(strstr(blx_apply_result(apply), "\"changes\""));
	}
	if (rv == 0) {
		rv = blx_apply_wait(client, apply, 60000, error);
	}
	blx_apply_free(apply);
	return rv;
}

/* Checks the files of a directory without a cluster, and prints their errors and warnings. */
int check_files(const char *directory, blx_error *error)
{
	blx_apply *apply = NULL;
	int rv = blx_apply_create("{}", 2, &apply, error);

	if (rv == 0) {
		(void)blx_apply_add_path(apply, directory, NULL); /* the check repeats its error */
		rv = blx_apply_check(apply, error);
		puts(blx_apply_problems(apply));
	}
	blx_apply_free(apply);
	return rv;
}

/* Saves the services, VMs and settings of the cluster as a file. */
int dump_cluster(blx_client *client, FILE *to, blx_error *error)
{
	blx_apply *apply = NULL;
	const char *text = NULL;
	int rv = blx_apply_create("{}", 2, &apply, error);

	rv = rv != 0 ? rv : blx_apply_add_cluster(apply, client, 0, error);
	rv = rv != 0 ? rv : blx_apply_format(apply, BLX_APPLY_JSON, &text, error);
	if (rv == 0) {
		(void)fputs(text, to);
	}
	blx_apply_free(apply);
	return rv;
}

/* Finds out whether members would take a second service for the unit of a first. */
int try_same_unit(blx_error *error)
{
	static const char web[] = "{\"unit\": \"web.service\"}";
	blx_checker *checker = NULL;
	blx_txn *txn = NULL;
	int rv = blx_checker_create(0, 0, &checker, error);

	rv = rv != 0 ? rv : blx_checker_load(checker, "/:services/web", web, strlen(web), error);
	rv = rv != 0 ? rv : blx_txn_create(&txn);
	rv = rv != 0 ? rv : blx_txn_define(txn, BLX_RECORD_SERVICE, "www", web, NULL, NULL, error);
	rv = rv != 0 ? rv : blx_checker_try(checker, txn, error);
	blx_txn_free(txn);
	blx_checker_free(checker);
	return rv;
}

/* Writes the values at and below a path to a file. */
int export_values(blx_client *client, const char *path, FILE *to, blx_error *error)
{
	blx_export *values = NULL;
	const char *line = "";
	int rv = blx_export_open(client, path, 0, &values, error);

	while (rv == 0 && line != NULL) {
		rv = blx_export_next(values, &line, error);
		if (line != NULL) {
			(void)fprintf(to, "%s\n", line);
		}
	}
	printf("at most %zu values, of %s\n", blx_export_total(values),
		blx_export_revision(values) > 0 ? "one revision" : "a snapshot");
	blx_export_free(values);
	return rv;
}

/* Writes the values of an export below /copy. */
int import_values(blx_client *client, const char *text, blx_error *error)
{
	blx_import_status status = BLX_IMPORT_STATUS_INIT;
	blx_import *values = NULL;
	const char *cause;
	int code;
	int rv = blx_import_create(text, strlen(text), "/copy", &values, error);

	while (rv == 0 && blx_import_skip(values, &cause, &code) == 0) {
		printf("skipped %s\n", cause);
	}
	while (rv == 0 && blx_import_status_get(values, &status, error) == 0 &&
		status.written < status.entries) {
		rv = blx_import_write(client, values, 0, error);
	}
	blx_import_free(values);
	return rv;
}

/* Replays lost writes, and prints those that conflict with the new primary. */
int replay_lost(blx_client *client, const char *text, blx_error *error)
{
	blx_replay *replay = NULL;
	const char *path = "";
	int result = 0;
	int rv = blx_replay_create(text, strlen(text), 0, &replay, error);

	while (rv == 0 && path != NULL) {
		rv = blx_replay_next(client, replay, 0, &path, &result, error);
		if (path != NULL && result == BLX_REPLAY_CONFLICT) {
			printf("conflict at %s\n", path);
		}
	}
	blx_replay_free(replay);
	return rv;
}

/* Commits a transaction from a text, and prints the operations that were applied. */
int commit_text(blx_client *client, const char *text, blx_error *error)
{
	blx_txn_result *result = NULL;
	blx_txnfile *file = NULL;
	const char *keyword;
	const char *path;
	int rv = blx_txnfile_create(text, strlen(text), &file, error);

	if (rv == 0) {
		rv = blx_txnfile_commit(client, file, NULL, &result, error);
	}
	for (size_t i = 0; rv == 0 && blx_txnfile_op(file, result, i, &keyword, &path) == 0; i++) {
		printf("%s %s\n", keyword, path);
	}
	blx_txn_result_free(result);
	blx_txnfile_free(file);
	return rv;
}

/* Prints the "key = value" lines of a file. */
int print_pairs(const char *path, blx_error *error)
{
	blx_reader *reader = NULL;
	const char *line;
	int rv = blx_reader_load(path, 1 << 20, &reader, error);

	while (rv == 0 && (rv = blx_reader_line(reader, &line, NULL, error)) == 0 && line != NULL) {
		const char *value = NULL;
		const char *key = NULL;

		rv = blx_reader_word(reader, BLX_TEXT_KEY, &key, NULL, error);
		if (rv == 0 && key != NULL) {
			rv = blx_reader_word(reader, BLX_TEXT_VALUE, &value, NULL, error);
		}
		if (value != NULL) {
			printf("%s is %s\n", key, value);
		}
	}
	blx_reader_free(reader);
	return rv;
}

/* Prints text of any encoding as UTF-8. */
int print_decoded(const void *bytes, size_t len, blx_error *error)
{
	blx_reader *reader = NULL;
	const char *data;
	int rv = blx_reader_create(bytes, len, "message", &reader, error);

	if (rv == 0 && (rv = blx_reader_all(reader, &data, &len, error)) == 0) {
		printf("%s", data);
	}
	blx_reader_free(reader);
	return rv;
}

/* Counts the lines of a pipe. */
int count_lines(int fd, blx_error *error)
{
	blx_reader *reader = NULL;
	const char *line = "";
	size_t number = 0;
	int rv = blx_reader_open(fd, "pipe", 4096, &reader, error);

	while (rv == 0 && line != NULL) {
		rv = blx_reader_line(reader, &line, &number, error);
	}
	printf("%zu lines\n", number);
	blx_reader_free(reader);
	return rv;
}

/* Copies the journal of a service to a file, wherever it runs, until stop_fd is readable. */
static int write_entries(const void *bytes, size_t len, int is_note, void *data)
{
	return !is_note && fwrite(bytes, 1, len, data) != len;
}

int follow_logs(blx_client *client, const char *name, int stop_fd, FILE *to, blx_error *error)
{
	blx_logs_opts opts = {.size = sizeof opts, .flags = BLX_LOGS_FOLLOW};

	return blx_logs_read(
		client, BLX_RECORD_SERVICE, name, &opts, stop_fd, write_entries, to, error);
}

/* Copies the output of the latest run of a job to a file. */
int save_job_logs(blx_client *client, const char *name, FILE *to, blx_error *error)
{
	return blx_job_logs_read(client, name, 0, 0, 0, -1, write_entries, to, error);
}

/* Prints where the ready instances of a service listen for HTTP. */
int print_endpoints(blx_client *client, const char *name, blx_error *error)
{
	blx_endpoint one = BLX_ENDPOINT_INIT;
	blx_endpoints *all = NULL;
	int rv = blx_endpoints_get(client, name, "http", NULL, &all, error);

	for (size_t i = 0; rv == 0 && blx_endpoints_at(all, i, &one) == 0; i++) {
		printf("%s at %s, port %u\n", one.instance, one.address, (unsigned)one.port);
	}
	blx_endpoints_free(all);
	return rv;
}

/* Waits until a service has the wanted number of endpoints. */
static int has_enough(const blx_endpoints *all, void *data)
{
	return blx_endpoints_count(all) >= *(size_t *)data;
}

int await_endpoints(blx_client *client, const char *name, size_t wanted, blx_error *error)
{
	return blx_endpoints_watch(client, name, NULL, -1, has_enough, &wanted, error);
}

/* Writes a file from a template once. */
int render_once(blx_client *client, const char *template_file, const char *file, blx_error *error)
{
	blx_render_opts opts = {.size = sizeof opts, .template_file = template_file, .file = file};

	return blx_endpoints_render(client, &opts, -1, error);
}

/* Answers DNS queries until blx_dns_free(). */
int serve_dns(blx_client *client, const char *address, blx_dns **ret_dns, blx_error *error)
{
	blx_dns_opts opts = {.size = sizeof opts, .address = address};

	return blx_dns_start(client, &opts, ret_dns, error);
}

/* Runs the member of a configuration file under systemd, until stop_fd is readable. */
int run_member(const char *config_file, int stop_fd, blx_error *error)
{
	blx_daemon_opts opts = {.size = sizeof opts, .config_file = config_file};
	blx_daemon *daemon = NULL;
	int rv = blx_daemon_create(&opts, &daemon, error);

	rv = rv != 0 ? rv : blx_daemon_run(daemon, stop_fd, error);
	blx_daemon_free(daemon);
	return rv;
}
