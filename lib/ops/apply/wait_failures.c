/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/wait_failures.h"

#include "ops/base/json.h"

#include <blixard/blixard.h>

/* The wait may have used up its time. */
#define READ_MS 1000

static void add_notes(const json_t *status, json_t *result)
{
	const json_t *nodes = json_object_get(status, "failed_nodes");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *failed = json_array_get(nodes, i);
		const char *detail = blx__field_string(failed, "detail");

		if (json_object_get(result, "notes") == NULL) {
			(void)json_object_set_new(result, "notes", json_array());
		}
		(void)json_array_append_new(json_object_get(result, "notes"),
			json_sprintf("deployment %s: it has no copy on %s, because it kept failing "
				     "there%s%s",
				blx__field_string(status, "name"),
				blx__field_string(failed, "node"), detail[0] != '\0' ? ": " : "",
				detail));
	}
}

void blx__wait_note_failures(blx_client *client, const json_t *awaited, json_t *result)
{
	/* The last pass of the wait has brought the replica up to date. */
	const blx_read_opts opts = {
		sizeof opts, .timeout_ms = READ_MS, .consistency = BLX_READ_LOCAL};
	int rv = 0;

	for (size_t i = 0; rv != BLX_ETIMEOUT && i < json_array_size(awaited); i++) {
		const json_t *item = json_array_get(awaited, i);
		char *text = NULL;
		json_t *status;

		if (!blx__field_is(item, "kind", "deployment")) {
			continue;
		}
		rv = blx_deployment_status(
			client, blx__field_string(item, "name"), &opts, &text, NULL);
		status = rv == 0 ? json_loads(text, 0, NULL) : NULL;
		add_notes(status, result);
		json_decref(status);
		blx_free(text);
	}
}
