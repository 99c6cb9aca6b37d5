/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/board.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"
#include "core/base/error.h"
#include "ops/doctor/overview.h"
#include "ops/dashboard/panels.h"
#include "ops/doctor/scrape.h"
#include "ops/doctor/survey.h"
#include "ops/blackbox/timeline.h"
#include "ops/base/utc.h"

static struct board_counts counts_of(const json_t *survey)
{
	const json_t *status = json_object_get(survey, "status");
	const json_t *own = json_object_get(
		json_object_get(survey, "metrics"), blx__field_string(status, "name"));
	const json_t *samples = blx__scrape_samples(own, "requests_total");
	struct board_counts counts = {.revision = blx__field_number(status, "revision")};
	size_t i;

	for (i = 0; i < json_array_size(samples); i++) {
		counts.requests += blx__field_number(json_array_get(samples, i), "value");
	}
	return counts;
}

/* Leaves the text empty if the counter was unknown, or has started again. */
static void rate_text(
	char *text, size_t size, double before, double now, int64_t ms, const char *what)
{
	if (before > 0 && now >= before && ms > 0) {
		(void)snprintf(text, size, ", %.0f %s", (now - before) * 1000 / (double)ms, what);
	}
}

static json_t *summary_of(
	const json_t *overview, const struct board_counts *before, const struct board_counts *now)
{
	const char *leader = blx__field_string(overview, "leader");
	int64_t ms = now->time_ms - before->time_ms;
	char requests[64] = "";
	char writes[64] = "";

	rate_text(writes, sizeof writes, before->revision, now->revision, ms, "writes/s");
	rate_text(
		requests, sizeof requests, before->requests, now->requests, ms, "requests/s here");
	return json_sprintf("%s%s, term %.0f, revision %.0f%s%s",
		leader[0] != '\0' ? "Leader " : "No leader", leader,
		blx__field_number(overview, "term"), now->revision, writes, requests);
}

/* Asks only members that have just answered. Only an administrator gets the number of keys; asking
 * for other users would fill the audit with refusals. */
static json_t *timeline_of(blx_client *client, const json_t *survey)
{
	json_t *metrics = json_object_get(survey, "metrics");
	json_t *timeline;
	void *at;

	if (!json_is_number(json_object_get(json_object_get(survey, "status"), "keys"))) {
		return NULL;
	}
	timeline = blx__timeline_create();
	for (at = json_object_iter(metrics); at != NULL; at = json_object_iter_next(metrics, at)) {
		(void)blx__timeline_ask(
			timeline, client, json_object_iter_key(at), PANEL_EVENTS_MAX, 0, NULL);
	}
	blx__timeline_drop_echoes(timeline);
	return timeline;
}

/* Returns a copy of a service's summary, with the age of its state and with is_job. Most summaries
 * lack these, so that services can share them. */
static json_t *with_age(const json_t *summary, const blx_list_entry *entry)
{
	json_t *service = json_copy((json_t *)summary);
	blx_record *record = NULL;

	if (entry->value == NULL || blx_record_create(BLX_RECORD_SERVICE, entry->value,
					    entry->value_len, &record, NULL) != 0) {
		return service;
	}
	if (blx_record_integer(record, "job_state") != 0) {
		(void)json_object_set_new(service, "is_job", json_true());
	}
	if (blx_record_integer(record, "timestamp") != 0) {
		(void)json_object_set_new(service, "state_ms",
			json_integer(blx__utc_now_ms() -
				     blx_record_integer(record, "timestamp") / 1000000));
	}
	blx_record_free(record);
	return service;
}

/* Without an answer, the panel shows no ages. */
static void add_ages(blx_client *client, json_t *services)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = BOARD_PAUSE_MS};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	const char *paths[PANEL_ROWS_MAX + 1];
	json_t *strings = json_array();
	blx_list *list = NULL;
	size_t count = 0;
	const char *name;
	json_t *summary;

	json_object_foreach(services, name, summary)
	{
		(void)json_array_append_new(strings, json_sprintf("/:services/%s", name));
		paths[count] = json_string_value(json_array_get(strings, count));
		count++;
	}
	if (count > 0 && count == json_array_size(strings) &&
		blx_get_many(client, paths, count, &opts, &list, NULL) == 0) {
		void *at = json_object_iter(services);

		for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
			(void)json_object_iter_set_new(
				services, at, with_age(json_object_iter_value(at), &entry));
			at = json_object_iter_next(services, at);
		}
	}
	blx_list_free(list);
	json_decref(strings);
}

/* What the board keeps of all services. */
struct tally {
	size_t first_max;
	json_t *first; /* owned, like the next; NULL: out of memory */
	json_t *owned;
};

static void tally_page(json_t *page, void *data)
{
	struct tally *tally = data;
	json_t *candidates = tally->first;

	tally->owned = blx__overview_count_owned(tally->owned, page);
	tally->first = json_object_update(candidates, page) == 0
			       ? blx__panel_first_services(candidates, tally->first_max)
			       : NULL;
	json_decref(candidates);
}

/* Gives the survey "owned", and "first" for the panel of services. */
static int take_survey(blx_client *client, uint32_t timeout_ms, size_t first_max,
	json_t **ret_survey, blx_error *error)
{
	struct tally tally = {
		.first_max = first_max, .first = json_object(), .owned = json_object()};
	int rv;

	PRE(first_max <= PANEL_ROWS_MAX + 1);

	rv = blx__survey_take_brief(client, timeout_ms, tally_page, &tally, ret_survey, error);
	if (rv == 0 && (json_object_set(*ret_survey, "first", tally.first) != 0 ||
			       json_object_set(*ret_survey, "owned", tally.owned) != 0)) {
		json_decref(*ret_survey);
		(void)blx__error_set(error, BLX_ENOMEM, "examine the cluster");
		rv = BLX_ENOMEM;
	}
	json_decref(tally.first);
	json_decref(tally.owned);
	return rv;
}

static void keep_first_services(blx_client *client, json_t *survey)
{
	if (json_is_object(json_object_get(survey, "services"))) {
		add_ages(client, json_object_get(survey, "first"));
		(void)json_object_set(survey, "services", json_object_get(survey, "first"));
	}
}

/* Takes problems. */
static json_t *panels_of(
	blx_client *client, const json_t *survey, const json_t *overview, json_t *problems)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = BLX_TIMEOUT_DEFAULT_MS};
	blx_place_request nothing = BLX_PLACE_REQUEST_INIT;
	json_t *timeline = timeline_of(client, survey);
	blx_place_model *model = NULL;
	json_t *panels;

	if (timeline != NULL) { /* other users may see only a part of what is reserved */
		(void)blx_place_model_read_for(client, &nothing, &opts, &model, NULL);
	}
	panels = json_pack("[oooooo]", problems, blx__panel_members(overview),
		blx__panel_nodes(survey, model), blx__panel_migrations(survey),
		blx__panel_services(survey), blx__panel_events(timeline));
	blx_place_model_free(model);
	json_decref(timeline);
	return panels;
}

int blx__board_take(blx_client *client, uint32_t timeout_ms, size_t services_max, bool has_links,
	struct board_counts *counts, json_t **ret_board, blx_error *error)
{
	BLX__C_LOCALE;
	struct board_counts before = *counts;
	int64_t now_ms = blx__utc_now_ms();
	json_t *overview;
	json_t *problems;
	json_t *survey;
	int rv = take_survey(client, timeout_ms, services_max + 1, &survey, error);

	if (rv != 0) {
		return rv;
	}
	*counts = counts_of(survey);
	counts->time_ms = now_ms;
	overview = blx__overview_of(survey);
	problems = overview != NULL ? blx__panel_problems(overview) : NULL;
	if (has_links) {
		blx__panel_link_problems(problems, survey);
	}
	keep_first_services(client, survey);
	*ret_board = overview == NULL
			     ? NULL
			     : json_pack("{s:s++, s:o, s:o}", "title",
				       blx__field_string(overview, "cluster"), ", as seen by ",
				       blx__field_string(overview, "name"), "summary",
				       summary_of(overview, &before, counts), "panels",
				       panels_of(client, survey, overview, problems));
	json_decref(overview);
	json_decref(survey);
	return *ret_board != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "examine the cluster");
}
