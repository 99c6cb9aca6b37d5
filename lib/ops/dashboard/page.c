/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/page.h"

#include "core/base/error.h"
#include "ops/dashboard/board.h"

#include <blixard/apply.h>
#include <inttypes.h>
#include <stdlib.h>

#define BOARD_ROWS_MAX 20

int blx__page_number(
	const json_t *query, const char *key, uint64_t max, uint64_t *number, blx_error *error)
{
	const char *text = blx__field_string(query, key);
	uint64_t value = strtoull(text, NULL, 10);

	if (text[0] == '\0') {
		return 0;
	}
	if (text[strspn(text, "0123456789")] != '\0' || value > max) {
		return blx__error_set(
			error, BLX_EINVAL, "%s must be a number from 0 to %" PRIu64, key, max);
	}
	*number = value;
	return 0;
}

json_t *blx__page_parse(char *text)
{
	json_t *root = json_loads(text, 0, NULL);

	blx_free(text);
	return root;
}

/* Problems, members and nodes stay whole. Services have a list of their own. */
static void shorten_panel(json_t *panel)
{
	json_t *rows = json_object_get(panel, "rows");

	if (!blx__field_is(panel, "title", "Services") &&
		!blx__field_is(panel, "title", "Events")) {
		return;
	}
	while (json_array_size(rows) > BOARD_ROWS_MAX) {
		(void)json_array_remove(rows, json_array_size(rows) - 1);
		(void)json_object_set_new(panel, "note", json_string("There are more."));
	}
}

int blx__page_board(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	struct board_counts counts = {0};
	int rv = blx__board_take(
		client, PAGE_READ_MS, BOARD_ROWS_MAX, true, &counts, ret_json, error);
	json_t *panels = rv == 0 ? json_object_get(*ret_json, "panels") : NULL;

	for (size_t i = 0; i < json_array_size(panels); i++) {
		shorten_panel(json_array_get(panels, i));
	}
	return rv;
}

int blx__page_shards(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};
	char *text;
	int rv = blx_shard_status(client, &opts, &text, error);

	if (rv == 0) {
		*ret_json = blx__page_parse(text);
	}
	return rv;
}

int blx__page_releases(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};
	char *text;
	int rv = blx_release_list(client, &opts, &text, error);

	if (rv == 0) {
		*ret_json = blx__page_parse(text);
	}
	return rv;
}
