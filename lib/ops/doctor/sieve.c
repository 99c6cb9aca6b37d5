/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The findings of the kept services must be those of all. The checks of one service decide for
 * themselves. Each check that compares services, or looks one up, has a rule here.
 * tests/cost/doctor.py compares both lists of findings.
 */
#include "ops/doctor/sieve.h"

#include "core/base/error.h"
#include "core/base/vip_name.h"
#include "ops/base/json.h"
#include "ops/discovery/dns_names.h"
#include "ops/doctor/confined.h"
#include "ops/doctor/findings_record.h"
#include "ops/doctor/findings_dns.h"
#include "ops/doctor/findings_ports.h"
#include "ops/doctor/findings_serving.h"
#include "ops/doctor/findings_users.h"
#include "ops/doctor/sources.h"
#include "ops/doctor/survey_site.h"
#include "ops/doctor/unmet.h"

#define READ_MS 1000

/* The copies of one deployment, which are neighbours in the list. */
struct copies {
	char deployment[BLX_NAME_SIZE];
	bool is_any_kept;
	json_t *serving;    /* owned; one that has an endpoint, by its name */
	json_t *first_user; /* owned; likewise the first that has a user */
};

struct sieve {
	blx_client *client; /* borrowed, like the next two */
	json_t *survey;
	json_t *kept;
	json_t *addressed; /* owned, like the next two */
	json_t *reported;  /* the names in the hosts' reports */
	json_t *folded;    /* the kept names that have capitals, in lower case */
	struct copies copies;
	struct confined_search confined;
	bool has_vm;
	bool has_failed;
	summary_page_cb *on_page; /* NULL in the second pass */
	void *data;
};

static bool has(const json_t *object, const char *key)
{
	return json_object_get(object, key) != NULL;
}

static void sieve_add(struct sieve *sieve, json_t *object, const char *name, json_t *value)
{
	sieve->has_failed = json_object_set_nocheck(object, name, value) != 0 || sieve->has_failed;
}

/* A row is a name, or an object with one. */
static void sieve_note_rows(struct sieve *sieve, const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		sieve_add(sieve, sieve->reported,
			json_is_string(row) ? json_string_value(row)
					    : blx__field_string(row, "service"),
			json_true());
	}
}

static void sieve_note_reports(struct sieve *sieve)
{
	const char *node;
	json_t *report;

	sieve_note_rows(
		sieve, json_object_get(json_object_get(sieve->survey, "status"), "unfenceable"));
	json_object_foreach(json_object_get(sieve->survey, "reports"), node, report)
	{
		sieve_note_rows(sieve, json_object_get(report, "units"));
		sieve_note_rows(sieve, json_object_get(report, "unchecked"));
	}
}

/* For findings_pending.c. */
static bool is_drained(const struct sieve *sieve, const json_t *service, const char *field)
{
	const json_t *nodes = json_object_get(sieve->survey, "nodes");

	return json_is_true(json_object_get(
		json_object_get(nodes, blx__field_string(service, field)), "draining"));
}

/* For findings_site.c. */
static bool lacks_endpoint(const struct sieve *sieve, const json_t *service)
{
	if (has(service, "is_ready")) {
		return has(service, "has_ports") &&
		       !blx__summary_has_address(service, sieve->addressed);
	}
	return has(service, "is_copy") && blx__field_is(service, "wanted", "Running") &&
	       !blx__findings_is_only_outdated(&(struct exam){.survey = sieve->survey}, service);
}

/* For findings_dns.c. A name with a capital comes before its twin in lower case. */
static bool sieve_note_spelling(struct sieve *sieve, const char *name, const char *served)
{
	char folded[BLX_NAME_SIZE];

	if (blx__findings_is_plain_name(name)) {
		return has(sieve->folded, served);
	}
	if (blx__dns_name_fold(served, folded)) {
		sieve_add(sieve, sieve->folded, folded, json_true());
	}
	return true;
}

/* For findings_copies.c. */
static bool takes_name_of_vip(const char *name, const json_t *service)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL && strcmp(dot, BLX__VIP_SUFFIX) == 0 && !blx__summary_is_vip(service);
}

/* The first service and the first VM show that there are some. */
static bool is_needed(const struct sieve *sieve, const char *name, const json_t *service)
{
	return json_object_size(sieve->kept) == 0 || (has(service, "vm") && !sieve->has_vm) ||
	       has(service, "colocation") || has(sieve->reported, name) ||
	       is_drained(sieve, service, "node") || is_drained(sieve, service, "owner") ||
	       blx__field_string(service, "migration")[0] != '\0' ||
	       lacks_endpoint(sieve, service) || takes_name_of_vip(name, service) ||
	       blx__findings_concern(sieve->survey, "services", name, service);
}

/* Without a copy that serves, the kept ones would seem to be all that the deployment has. */
static void sieve_end_copies(struct sieve *sieve)
{
	struct copies *copies = &sieve->copies;

	if (copies->is_any_kept && json_object_update(sieve->kept, copies->serving) != 0) {
		sieve->has_failed = true;
	}
	(void)json_object_clear(copies->serving);
	(void)json_object_clear(copies->first_user);
	*copies = (struct copies){.serving = copies->serving, .first_user = copies->first_user};
}

/* For findings_users.c. Returns whether the copy has another user than the first, and keeps that.
 */
static bool sieve_note_user(struct sieve *sieve, const char *name, json_t *copy)
{
	void *first = json_object_iter(sieve->copies.first_user);

	if (first == NULL) {
		sieve_add(sieve, sieve->copies.first_user, name, copy);
		return false;
	}
	if (!blx__findings_users_differ(json_object_iter_value(first), copy)) {
		return false;
	}
	sieve_add(sieve, sieve->kept, json_object_iter_key(first), json_object_iter_value(first));
	return true;
}

static void sieve_service(struct sieve *sieve, const char *name, json_t *service)
{
	struct copies *copies = &sieve->copies;
	char buffer[BLX_NAME_SIZE];
	const char *served = blx__summary_served_name(name, service, buffer);
	bool is_kept = sieve_note_spelling(sieve, name, served) || is_needed(sieve, name, service);

	if (served != name && strcmp(served, copies->deployment) != 0) {
		sieve_end_copies(sieve);
		memcpy(copies->deployment, served, strlen(served) + 1);
	}
	if ((has(service, "user") && sieve_note_user(sieve, name, service)) || is_kept) {
		sieve_add(sieve, sieve->kept, name, service);
		sieve->has_vm = sieve->has_vm || has(service, "vm");
		copies->is_any_kept = copies->is_any_kept || served != name;
	} else if (served != name && has(service, "is_ready") &&
		   json_object_size(copies->serving) == 0) {
		sieve_add(sieve, copies->serving, name, service);
	}
}

/* A deployment may keep a missing source, so the survey marks the kept services again. */
static void sieve_page(json_t *page, void *data)
{
	struct sieve *sieve = data;
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	json_t *part = json_pack(
		"{s:O, s:O}", "nodes", json_object_get(sieve->survey, "nodes"), "services", page);
	const char *name;
	json_t *service;

	sieve->has_failed = sieve->has_failed || part == NULL;
	blx__survey_mark_unmet(sieve->client, &opts, part);
	blx__survey_mark_sources(sieve->client, &opts, part);
	json_decref(part);
	blx__confined_mark(&sieve->confined, page);
	json_object_foreach(page, name, service)
	{
		sieve_service(sieve, name, service);
	}
	json_object_foreach(page, name, service)
	{
		(void)json_object_del(service, "missing_source");
	}
	if (sieve->on_page != NULL) {
		sieve->on_page(page, sieve->data);
	}
}

static int sieve_pass(
	struct sieve *sieve, struct verdicts *verdicts, struct taken_ports *ports, blx_error *error)
{
	int rv;

	(void)json_object_clear(sieve->kept);
	sieve->has_vm = false;
	rv = blx__summaries_scan(verdicts, ports, sieve_page, sieve, error);
	sieve_end_copies(sieve);
	sieve->on_page = NULL;
	return rv == 0 && sieve->has_failed
		       ? blx__error_set(error, BLX_ENOMEM, "read the services: out of memory")
		       : rv;
}

int blx__sieve_services(struct verdicts *verdicts, summary_page_cb *on_page, void *data,
	json_t *survey, blx_error *error)
{
	struct sieve sieve = {.client = verdicts->client,
		.survey = survey,
		.kept = json_object_get(survey, "services"),
		.addressed = blx__survey_addressed(survey),
		.reported = json_object(),
		.folded = json_object(),
		.copies.serving = json_object(),
		.copies.first_user = json_object(),
		.confined.client = verdicts->client,
		.on_page = on_page,
		.data = data};
	struct taken_ports ports = {0};
	int rv;

	sieve_note_reports(&sieve);
	rv = sieve_pass(&sieve, verdicts, &ports, error);
	if (rv == 0 && blx__taken_ports_repeat(&ports)) {
		rv = sieve_pass(&sieve, verdicts, &ports, error);
	}
	blx__taken_ports_finish(&ports);
	blx__confined_finish(&sieve.confined);
	json_decref(sieve.addressed);
	json_decref(sieve.reported);
	json_decref(sieve.folded);
	json_decref(sieve.copies.serving);
	json_decref(sieve.copies.first_user);
	return rv;
}
