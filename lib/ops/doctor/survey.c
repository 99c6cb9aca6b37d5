/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/survey.h"

#include "core/base/error.h"
#include "ops/base/pager.h"
#include "ops/doctor/findings_links.h"
#include "ops/doctor/confined.h"
#include "ops/doctor/findings_record.h"
#include "ops/doctor/findings_modules.h"
#include "ops/doctor/findings_recovery.h"
#include "ops/doctor/scrape.h"
#include "ops/base/status.h"
#include "ops/doctor/sieve.h"
#include "ops/doctor/sources.h"
#include "ops/doctor/survey_site.h"
#include "ops/doctor/unmet.h"
#include "ops/base/utc.h"
#include "ops/base/vip.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS   1000
#define UNITS_MS 5000
#define VMS_PAGE 128

/* The wait for the clocks of other members, which the first scrape asks for. */
#define ECHO_US 100000

static void add_unseen(json_t *survey, const char *what, const char *name, const char *why)
{
	char text[2 * BLX_ERROR_MESSAGE_SIZE];

	(void)snprintf(text, sizeof text, "%s%s: %s", what, name, why);
	(void)json_array_append_new(json_object_get(survey, "unseen"), blx__json_escaped(text));
}

static void add_metrics(blx_client *client, const char *name, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = blx_metrics_text(client, name, ASK_MS, &text, &error);
	json_t *scrape = rv == 0 ? blx__scrape_parse(text) : NULL;

	blx_free(text);
	if (scrape != NULL) {
		(void)json_object_set_new(json_object_get(survey, "metrics"), name, scrape);
	} else if (rv == BLX_ECONNECT || rv == BLX_ETIMEOUT || rv == BLX_ENOQUORUM ||
		   rv == BLX_EUNAVAILABLE) {
		(void)json_object_set_new(json_object_get(survey, "silent"), name,
			blx__json_escaped(rv == BLX_ECONNECT || rv == BLX_EUNAVAILABLE
						  ? error.message
						  : "it is connected, but silent"));
	} else {
		add_unseen(survey, "the metrics of ", name,
			rv != 0 ? error.message : "they are malformed");
	}
}

/* A scrape makes a member ask all others, and the next one shows their answers: the clocks, and
 * which members hear one that is silent here. */
static void add_members(blx_client *client, const json_t *status, json_t *survey)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *silent = json_object_get(survey, "silent");
	const char *own = blx__field_string(status, "name");
	int64_t began_ms = blx__utc_now_ms();
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		const char *name = blx__field_string(json_array_get(members, i), "name");

		/* The long answer would block such a link. Its other direction may not be tested
		 * yet. */
		if (!blx__link_drops_large(status, name, own)) {
			add_metrics(client, name, survey);
		}
	}
	if (json_array_size(members) < 2) {
		return;
	}
	(void)usleep(ECHO_US);
	for (i = 0; i < json_array_size(members); i++) {
		const char *name = blx__field_string(json_array_get(members, i), "name");

		if (json_object_get(json_object_get(survey, "metrics"), name) != NULL &&
			(strcmp(name, own) == 0 || json_object_size(silent) > 0)) {
			add_metrics(client, name, survey);
			/* After the answer and rounded up, or an echo may seem too old. */
			(void)json_object_set_new(json_object_get(survey, "listened_ms"), name,
				json_integer(blx__utc_now_ms() - began_ms + 1));
		}
	}
}

/* Returns the record with all its fields; NULL if it is none. */
static json_t *record_json(struct verdicts *verdicts, int kind, const blx_list_entry *entry)
{
	blx_record *record;
	json_t *root = NULL;
	int64_t since_ns;
	char *text;

	if (entry->value == NULL ||
		blx_record_create(kind, entry->value, entry->value_len, &record, NULL) != 0) {
		return NULL;
	}
	if (blx_record_json(record, NULL, &text, NULL) == 0) {
		root = json_loads(text, 0, NULL);
		blx_free(text);
	}
	if (kind == BLX_RECORD_SERVICE) {
		blx__summary_add_verdicts(verdicts, root, entry->name, record);
	}
	since_ns = blx_record_integer(record, kind == BLX_RECORD_MIGRATION  ? "state_at"
					      : kind == BLX_RECORD_MIGRATED ? "ended_at"
									    : "timestamp");
	if (since_ns != 0) {
		(void)json_object_set_new(
			root, "state_ms", json_integer(blx__utc_now_ms() - since_ns / 1000000));
	}
	blx_record_free(record);
	return root;
}

int blx__survey_records(
	blx_client *client, int kind, const char *dir, json_t *records, blx_error *error)
{
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	struct verdicts verdicts = {.client = client};
	blx_list *list;
	size_t i;
	int rv = blx_list_children(client, dir, &opts, &list, error);

	if (rv != 0) {
		return rv;
	}
	if (kind == BLX_RECORD_SERVICE) {
		(void)blx__verdicts_begin(&verdicts, client);
	}
	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (!blx__entry_is_vip(&entry)) {
			(void)blx__field_set(
				records, entry.name, record_json(&verdicts, kind, &entry));
		}
	}
	blx__verdicts_finish(&verdicts);
	blx_list_free(list);
	return 0;
}

/* dir: "/:" and the name of the field. */
static void mark_unread(json_t *survey, const char *dir, const blx_error *error)
{
	add_unseen(survey, "", dir, error->message);
	(void)json_object_set_new(survey, dir + 2, json_null());
}

static void add_records(blx_client *client, int kind, const char *dir, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;

	if (blx__survey_records(client, kind, dir, json_object_get(survey, dir + 2), &error) != 0) {
		mark_unread(survey, dir, &error);
	}
}

/* Keeps the first VM, which shows that there are some, and those with a finding. */
static void add_vms_briefly(blx_client *client, json_t *survey)
{
	struct pager pager = {.client = client,
		.dir = "/:vms",
		.opts = {.size = sizeof pager.opts, .timeout_ms = ASK_MS, .limit = VMS_PAGE}};
	json_t *vms = json_object_get(survey, "vms");
	blx_error error = BLX_ERROR_INIT;

	while (blx__pager_next(&pager, &error)) {
		json_t *vm = record_json(NULL, BLX_RECORD_VM, &pager.entry);

		if (json_object_size(vms) == 0 ||
			blx__findings_concern(survey, "vms", pager.entry.name, vm)) {
			(void)blx__field_set(vms, pager.entry.name, json_incref(vm));
		}
		json_decref(vm);
	}
	if (blx__pager_finish(&pager, 0) != 0) {
		mark_unread(survey, pager.dir, &error);
	}
}

/* on_page NULL: keeps all. */
static int read_services(struct verdicts *verdicts, json_t *services, blx_error *error)
{
	struct confined_search search = {.client = verdicts->client};
	int rv = blx__summaries_read(verdicts, SUMMARY_FOR_FINDINGS, services, error);

	blx__confined_mark(&search, services);
	blx__confined_finish(&search);
	return rv;
}

static void add_services(blx_client *client, summary_page_cb *on_page, void *data, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;
	struct verdicts verdicts;
	blx_staleness staleness = blx__verdicts_begin(&verdicts, client);
	int rv;

	if (staleness.is_stale) {
		(void)json_object_set_new(survey, "outdated_ms",
			staleness.age_ms != UINT64_MAX ? json_integer((json_int_t)staleness.age_ms)
						       : json_null());
	}
	rv = on_page != NULL
		     ? blx__sieve_services(&verdicts, on_page, data, survey, &error)
		     : read_services(&verdicts, json_object_get(survey, "services"), &error);
	if (rv != 0) {
		mark_unread(survey, "/:services", &error);
	}
	blx__verdicts_finish(&verdicts);
}

static void add_settings(blx_client *client, json_t *survey)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_config config = {.size = sizeof config};
	blx_error error = BLX_ERROR_INIT;

	if (blx_config_get(client, &opts, &config, &error) != 0) {
		add_unseen(survey, "", "the settings", error.message);
		return;
	}
	(void)json_object_set_new(
		survey, "host_lease_ms", json_integer((json_int_t)config.host_lease_ms));
}

static void add_shards(blx_client *client, json_t *survey)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_error error = BLX_ERROR_INIT;
	char *text;

	if (json_object_get(json_object_get(survey, "status"), "shards") == NULL) {
		return;
	}
	if (blx_shard_status(client, &opts, &text, &error) != 0) {
		add_unseen(survey, "", "the shards", error.message);
		return;
	}
	(void)json_object_set_new(survey, "shards", json_loads(text, 0, NULL));
	blx_free(text);
}

static void add_region(blx_client *client, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;
	char *text;

	if (json_object_get(json_object_get(survey, "status"), "region") == NULL) {
		return;
	}
	if (blx_region_status(client, ASK_MS, &text, &error) != 0) {
		add_unseen(survey, "", "the region", error.message);
		return;
	}
	(void)json_object_set_new(survey, "region", json_loads(text, 0, NULL));
	blx_free(text);
}

/* Only a member with an agent has the function, and only administrators may call it. */
static void add_units(blx_client *client, const char *name, json_t *survey)
{
	blx_call_opts opts = {.size = sizeof opts, .timeout_ms = UNITS_MS};
	blx_error error = BLX_ERROR_INIT;
	void *text = NULL;
	size_t len = 0;
	int rv = blx_call(client, name, EXAMINER_FUNCTION, "", 0, &opts, &text, &len, &error);

	/* The checks look up each service in each answer, so an empty one is left out. */
	if (rv == 0 && len > strlen("{}")) {
		(void)json_object_set_new(
			json_object_get(survey, "units"), name, json_loadb(text, len, 0, NULL));
	} else if (rv != 0 && rv != BLX_ENOSYS && rv != BLX_EPERM) {
		add_unseen(survey, "the unit files of ", name, error.message);
	}
	blx_free(text);
}

/* A client with the right to the services need not have that to the reports. */
static void add_reports(blx_client *client, json_t *survey)
{
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *reports;
	blx_list *list;
	size_t i;

	if (blx_list_children(client, "/:units", &opts, &list, NULL) != 0) {
		return;
	}
	reports = json_object();
	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.value != NULL) {
			(void)blx__field_set(reports, entry.name,
				json_loadb(entry.value, entry.value_len, 0, NULL));
		}
	}
	blx_list_free(list);
	(void)json_object_set_new(survey, "reports", reports);
}

void blx__survey_add_units(blx_client *client, json_t *survey)
{
	json_t *answered = json_object_get(survey, "metrics");
	void *at;

	if (json_object_size(json_object_get(survey, "services")) == 0) {
		return;
	}
	(void)json_object_set_new(survey, "units", json_object());
	for (at = json_object_iter(answered); at != NULL;
		at = json_object_iter_next(answered, at)) {
		add_units(client, json_object_iter_key(at), survey);
	}
}

/* Only the check of a drain needs them. */
static void add_migrated(blx_client *client, json_t *survey)
{
	const char *name;
	json_t *node;

	json_object_foreach(json_object_get(survey, "nodes"), name, node)
	{
		if (json_is_true(json_object_get(node, "draining"))) {
			(void)json_object_set_new(survey, "migrated", json_object());
			add_records(client, BLX_RECORD_MIGRATED, "/:migrated", survey);
			return;
		}
	}
}

/* A client with the right to the services need not have that to the deployments. */
static void add_deployments(
	blx_client *client, const blx_read_opts *opts, bool is_brief, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__survey_add_deployments(client, opts, is_brief, survey, &error);

	if (rv != 0 && rv != BLX_EPERM && json_is_object(json_object_get(survey, "services"))) {
		add_unseen(survey, "", "/:deployments", error.message);
	}
}

/* Likewise. */
static void add_jobs(blx_client *client, const blx_read_opts *opts, json_t *survey)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__survey_add_jobs(client, opts, survey, &error);

	if (rv != 0 && rv != BLX_EPERM && json_is_object(json_object_get(survey, "services"))) {
		add_unseen(survey, "", "/:jobs", error.message);
	}
}

static bool has_vms(const json_t *survey)
{
	const char *name;
	json_t *service;

	json_object_foreach(json_object_get(survey, "services"), name, service)
	{
		if (json_is_true(json_object_get(service, "vm"))) {
			return true;
		}
	}
	return false;
}

/* on_page NULL: the survey is whole. */
int blx__survey_take_brief(blx_client *client, uint32_t timeout_ms, summary_page_cb *on_page,
	void *data, json_t **ret_survey, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	json_t *survey;
	json_t *status;
	int rv = blx__status_read(client, timeout_ms, &status, error);

	if (rv != 0) {
		return rv;
	}
	survey = json_pack("{s:o, s:{}, s:{}, s:{}, s:[], s:{}, s:{}, s:{}}", "status", status,
		"metrics", "silent", "listened_ms", "unseen", "nodes", "services", "migrations");
	if (survey == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "survey the cluster: out of memory");
	}
	add_members(client, json_object_get(survey, "status"), survey);
	add_records(client, BLX_RECORD_HOST, "/:nodes", survey);
	add_reports(client, survey);
	add_services(client, on_page, data, survey);
	add_records(client, BLX_RECORD_MIGRATION, "/:migrations", survey);
	blx__survey_mark_unmet(client, &opts, survey);
	blx__survey_add_served(survey);
	add_migrated(client, survey);
	add_deployments(client, &opts, on_page != NULL, survey);
	blx__survey_mark_sources(client, &opts, survey);
	add_jobs(client, &opts, survey);
	if (has_vms(survey) || blx__survey_lacks_scheduler(survey)) {
		(void)json_object_set_new(survey, "vms", json_object());
		if (on_page != NULL) {
			add_vms_briefly(client, survey);
		} else {
			add_records(client, BLX_RECORD_VM, "/:vms", survey);
		}
	}
	add_settings(client, survey);
	add_shards(client, survey);
	add_region(client, survey);
	blx__survey_add_recovery(client, survey);
	*ret_survey = survey;
	return 0;
}

int blx__survey_take(blx_client *client, uint32_t timeout_ms, json_t **ret_survey, blx_error *error)
{
	return blx__survey_take_brief(client, timeout_ms, NULL, NULL, ret_survey, error);
}
