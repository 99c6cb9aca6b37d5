/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a host what a service, or the whole host, uses now. Nothing of it is stored. */
#include "core/base/error.h"
#include "ops/dashboard/page.h"
#include "ops/doctor/survey.h"

#include <stdlib.h>

#define USAGE_MS 3000

/* Takes args. */
static int ask_host(
	blx_client *own, const char *node, json_t *args, json_t **ret_json, blx_error *error)
{
	blx_call_opts opts = {.size = sizeof opts, .timeout_ms = USAGE_MS};
	char *text = json_dumps(args, JSON_COMPACT);
	void *answer = NULL;
	size_t len = 0;
	int rv;

	json_decref(args);
	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the usage: out of memory");
	}
	rv = blx_call(own, node, USAGE_FUNCTION, text, strlen(text), &opts, &answer, &len, error);
	free(text);
	if (rv == BLX_ENOSYS) {
		return blx__error_set(error, BLX_EVERSION,
			"%s does not report usage: its member is older, or runs no services", node);
	}
	if (rv == 0) {
		*ret_json = blx__page_parse(answer);
		(void)json_object_set_new(*ret_json, "node", blx__json_escaped(node));
	}
	return rv;
}

static int ask_owner(blx_client *own, const char *name, const blx_record *service,
	json_t **ret_json, blx_error *error)
{
	const char *manager = blx_record_text(service, "manager");
	const char *owner = blx_record_text(service, "owner");
	const char *unit = blx_record_text(service, "unit");

	if (owner[0] == '\0' || strncmp(manager, "driver:", strlen("driver:")) == 0) {
		*ret_json = json_pack("{s:s, s:i, s:i, s:i}", "node", owner, "cpu_ns", -1,
			"memory_bytes", -1, "clock_ms", 0); /* it has no unit */
		return 0;
	}
	return ask_host(own, owner,
		json_pack("{s:s, s:s+}", "manager", manager, "unit", unit[0] != '\0' ? unit : name,
			unit[0] != '\0' ? "" : ".service"),
		ret_json, error);
}

int blx__page_usage(blx_client *client, blx_client *own, const json_t *query, json_t **ret_json,
	blx_error *error)
{
	const char *name = blx__field_string(query, "name");
	bool is_node = blx__field_is(query, "kind", "nodes");
	blx_record *record = NULL;
	int rv;

	if (!is_node && !blx__field_is(query, "kind", "services")) {
		return blx__error_set(error, BLX_EINVAL, "kind must be services or nodes");
	}
	rv = blx__page_record(
		client, is_node ? BLX_RECORD_HOST : BLX_RECORD_SERVICE, name, &record, error);
	if (rv == 0) {
		rv = is_node ? ask_host(own, name, json_pack("{s:s}", "unit", "-.slice"), ret_json,
				       error)
			     : ask_owner(own, name, record, ret_json, error);
	}
	blx_record_free(record);
	return rv;
}
