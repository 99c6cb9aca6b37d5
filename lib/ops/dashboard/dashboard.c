/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json_text.h"
#include "ops/dashboard/board.h"
#include "ops/dashboard/panels.h"
#include "ops/doctor/scrape.h"

#include <blixard/dashboard.h>
#include <stdlib.h>

struct blx_dashboard {
	struct board_counts counts;
	char *json; /* owned */
};

int blx_dashboard_create(blx_dashboard **ret_dashboard, blx_error *error)
{
	BLX__ENTER(error);
	if (ret_dashboard == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "create a dashboard: ret_dashboard is NULL");
	}
	*ret_dashboard = calloc(1, sizeof **ret_dashboard);
	return *ret_dashboard != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "create a dashboard");
}

void blx_dashboard_free(blx_dashboard *dashboard)
{
	if (dashboard != NULL) {
		free(dashboard->json);
		free(dashboard);
	}
}

int blx_dashboard_update(blx_dashboard *dashboard, blx_client *client, uint32_t timeout_ms,
	const char **ret_json, blx_error *error)
{
	json_t *board = NULL;
	int rv;

	BLX__ENTER(error);
	if (dashboard == NULL || client == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL, "update a dashboard: an argument is NULL");
	}
	rv = blx__board_take(
		client, timeout_ms, PANEL_ROWS_MAX, false, &dashboard->counts, &board, error);
	if (rv != 0) {
		return rv;
	}
	free(dashboard->json);
	*ret_json = dashboard->json = json_dumps(board, JSON_COMPACT);
	json_decref(board);
	return *ret_json != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "update a dashboard");
}

int blx_metrics_json(blx_client *client, const char *member, uint32_t timeout_ms, char **ret_json,
	blx_error *error)
{
	char *text = NULL;
	json_t *scrape;
	int rv;

	BLX__ENTER(error);
	if (ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL, "read the metrics: ret_json is NULL");
	}
	rv = blx_metrics_text(client, member, timeout_ms, &text, error);
	if (rv != 0) {
		return rv;
	}
	scrape = blx__scrape_parse(text);
	blx_free(text);
	*ret_json = blx__json_text_result(scrape);
	json_decref(scrape);
	return *ret_json != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "convert the metrics");
}
