/* SPDX-License-Identifier: Apache-2.0 */
#include "board.h"

#include "out.h"
#include "overview.h"
#include "panels.h"
#include "scrape.h"
#include "survey.h"
#include "timeline.h"
#include "utc.h"

#define BAR_WIDTH 10

static struct board_counts counts_of(const json_t *survey)
{
	const json_t *status = json_object_get(survey, "status");
	const json_t *own =
		json_object_get(json_object_get(survey, "metrics"), survey_text(status, "name"));
	const json_t *samples = scrape_samples(own, "requests_total");
	struct board_counts counts = {.revision = survey_number(status, "revision")};
	size_t i;

	for (i = 0; i < json_array_size(samples); i++) {
		counts.requests += survey_number(json_array_get(samples, i), "value");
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
	const char *leader = survey_text(overview, "leader");
	int64_t ms = now->time_ms - before->time_ms;
	char requests[64] = "";
	char writes[64] = "";

	rate_text(writes, sizeof writes, before->revision, now->revision, ms, "writes/s");
	rate_text(
		requests, sizeof requests, before->requests, now->requests, ms, "requests/s here");
	return json_sprintf("%s%s, term %.0f, revision %.0f%s%s",
		leader[0] != '\0' ? "Leader " : "No leader", leader,
		survey_number(overview, "term"), now->revision, writes, requests);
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
	timeline = timeline_create();
	for (at = json_object_iter(metrics); at != NULL; at = json_object_iter_next(metrics, at)) {
		(void)timeline_ask(
			timeline, client, json_object_iter_key(at), PANEL_EVENTS_MAX, 0, NULL);
	}
	timeline_drop_echoes(timeline);
	return timeline;
}

static json_t *panels_of(blx_client *client, const json_t *survey, const json_t *overview)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = BOARD_PAUSE_MS};
	json_t *timeline = timeline_of(client, survey);
	blx_place_model *model = NULL;
	json_t *panels;

	if (timeline != NULL) { /* other users may see only a part of what is reserved */
		(void)blx_place_model_read(client, &opts, &model, NULL);
	}
	panels = json_pack("[oooooo]", panel_problems(overview), panel_members(overview),
		panel_nodes(survey, model), panel_migrations(survey), panel_services(survey),
		panel_events(timeline));
	blx_place_model_free(model);
	json_decref(timeline);
	return panels;
}

int board_take(blx_client *client, uint32_t timeout_ms, struct board_counts *counts,
	json_t **ret_board, blx_error *error)
{
	struct board_counts before = *counts;
	int64_t now_ms = utc_now_ms();
	json_t *overview;
	json_t *survey;
	int rv = survey_take(client, timeout_ms, &survey, error);

	if (rv != 0) {
		return rv;
	}
	*counts = counts_of(survey);
	counts->time_ms = now_ms;
	overview = overview_of(survey);
	*ret_board = overview == NULL ? NULL
				      : json_pack("{s:s++, s:o, s:o}", "title",
						survey_text(overview, "cluster"), ", as seen by ",
						survey_text(overview, "name"), "summary",
						summary_of(overview, &before, counts), "panels",
						panels_of(client, survey, overview));
	json_decref(overview);
	json_decref(survey);
	if (*ret_board == NULL) {
		*error = (blx_error){.size = sizeof *error,
			.code = BLX_ENOMEM,
			.message = "examine the cluster"};
		return error->code;
	}
	return 0;
}

/* ---- as text ---- */

static void add_cell(struct out_table *table, const json_t *cell)
{
	double part = survey_number(cell, "part");
	int filled = part >= 1 ? BAR_WIDTH : part > 0 ? (int)(part * BAR_WIDTH + 0.5) : 0;
	char bar[128];

	(void)snprintf(bar, sizeof bar, "[%-*.*s] %s", BAR_WIDTH, filled, "##########",
		survey_text(cell, "text"));
	out_table_add(
		table, json_object_get(cell, "part") != NULL ? bar : survey_text(cell, "text"));
}

bool board_print_rows(FILE *to, const json_t *panel)
{
	const json_t *heads = json_object_get(panel, "heads");
	const json_t *rows = json_object_get(panel, "rows");
	size_t columns = json_array_size(heads);
	struct out_table table;
	size_t i;

	if (json_array_size(rows) == 0) {
		return panel != NULL;
	}
	out_table_init(&table, columns);
	for (i = 0; i < columns; i++) {
		out_table_add(&table, json_string_value(json_array_get(heads, i)));
	}
	for (i = 0; i < json_array_size(rows) * columns; i++) {
		add_cell(&table, json_array_get(json_array_get(rows, i / columns), i % columns));
	}
	return out_table_write(to, &table);
}

bool board_print(FILE *to, const json_t *board, size_t only)
{
	const json_t *panels = json_object_get(board, "panels");
	bool is_printed = true;
	size_t i;

	out_text(to, survey_text(board, "title"));
	fprintf(to, "\n");
	out_text(to, survey_text(board, "summary"));
	fprintf(to, "\n");
	for (i = 0; is_printed && i < json_array_size(panels); i++) {
		const json_t *panel = json_array_get(panels, i);
		const char *note = survey_text(panel, "note");

		if (only == 0 || only == i + 1) {
			fprintf(to, "\n%zu %s%s%s\n", i + 1, survey_text(panel, "title"),
				note[0] != '\0' ? ": " : "", note);
			is_printed = board_print_rows(to, panel);
		}
	}
	return is_printed;
}
