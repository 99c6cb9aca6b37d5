/* SPDX-License-Identifier: Apache-2.0 */
/* One service, VM, node or the like: its record, where it fits, and its journal. */
#include "core/base/error.h"
#include "ops/base/verdicts.h"
#include "ops/dashboard/page_kind.h"

#include <blixard/logs.h>
#include <stdlib.h>

#define LOG_LINES_DEFAULT 100
#define LOG_LINES_MAX     1000
#define LOG_BYTES_MAX     (1024 * 1024)
#define LOG_MS            5000

int blx__page_record(
	blx_client *client, int kind, const char *name, blx_record **ret_record, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};

	return blx_record_get(client, kind, name, &opts, ret_record, error);
}

static void add_verdict(blx_client *client, const char *name, const blx_record *record, json_t *to)
{
	struct verdicts verdicts;
	struct verdict verdict;

	(void)blx__verdicts_begin(&verdicts, client);
	blx__verdicts_ask(&verdicts, name, record, &verdict);
	(void)blx__verdicts_put(to, &verdict);
	blx__verdicts_finish(&verdicts);
}

static int describe_record(
	blx_client *client, int kind, const char *name, json_t **ret_json, blx_error *error)
{
	blx_record *record = NULL;
	char *text = NULL;
	int rv = blx__page_record(client, kind, name, &record, error);

	if (rv == 0) {
		rv = blx_record_json(record, NULL, &text, error);
	}
	if (rv == 0) {
		*ret_json = blx__page_parse(text);
	}
	if (rv == 0 && (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM)) {
		add_verdict(client, name, record, *ret_json);
	}
	blx_record_free(record);
	return rv;
}

/* The migration may have ended meanwhile, or be hidden by access rules. */
static void add_migration(blx_client *client, json_t *service)
{
	const char *id = blx__field_string(service, "migration");
	json_t *migration;

	if (id[0] != '\0' &&
		describe_record(client, BLX_RECORD_MIGRATION, id, &migration, NULL) == 0) {
		(void)json_object_set_new(service, "migrating", migration);
	}
}

int blx__page_show(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};
	const struct page_kind *kind = blx__page_kind_of(query, error);
	const char *name = blx__field_string(query, "name");
	char *text = NULL;
	int rv;

	if (kind == NULL) {
		return BLX_EINVAL;
	}
	rv = kind->status == NULL ? describe_record(client, kind->record, name, ret_json, error)
				  : kind->status(client, name, &opts, &text, error);
	if (rv == 0 && kind->status != NULL) {
		*ret_json = blx__page_parse(text);
	}
	if (rv == 0) {
		add_migration(client, *ret_json);
	}
	return rv;
}

/* Returns the enum blx_record_kind of a service or a VM, or BLX_EINVAL. */
static int workload_kind_of(const json_t *query, blx_error *error)
{
	if (blx__field_is(query, "kind", "services")) {
		return BLX_RECORD_SERVICE;
	}
	return blx__field_is(query, "kind", "vms")
		       ? BLX_RECORD_VM
		       : blx__error_set(error, BLX_EINVAL, "kind must be services or vms");
}

static json_t *verdicts_of(const blx_place_plan *plan)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	char reason[BLX_PLACE_REASON_SIZE];
	json_t *verdicts = json_array();

	for (size_t i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		json_t *reasons = json_array();

		for (size_t k = 0; blx_place_plan_reason(plan, i, k, reason) == 0; k++) {
			(void)json_array_append_new(reasons, blx__json_escaped(reason));
		}
		(void)json_array_append_new(verdicts,
			json_pack("{s:o, s:b, s:o}", "node", blx__json_escaped(verdict.node),
				"fits", verdict.fits, "reasons", reasons));
	}
	return verdicts;
}

static int place_record(blx_client *client, const char *name, const blx_record *record,
	json_t **ret_verdicts, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = BLX_TIMEOUT_DEFAULT_MS};
	blx_place_request request = {.size = sizeof request,
		.name = name,
		.group = blx_record_text(record, "group"),
		.cpu = blx_record_integer(record, "cpu"),
		.memory = blx_record_integer(record, "memory")};
	blx_place_model *model = NULL;
	blx_place_plan *plan = NULL;
	char *constraints = NULL;
	int rv = blx_record_json(record, "constraints", &constraints, error);

	request.constraints = constraints;
	if (rv == 0) {
		rv = blx_place_model_read_for(client, &request, &opts, &model, error);
	}
	if (rv == 0) {
		rv = blx_place(model, &request, &plan, error);
	}
	if (plan != NULL) { /* also if no node fits */
		*ret_verdicts = verdicts_of(plan);
		rv = 0;
	}
	blx_place_plan_free(plan);
	blx_place_model_free(model);
	blx_free(constraints);
	return rv;
}

int blx__page_placement(
	blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	const char *name = blx__field_string(query, "name");
	int kind = workload_kind_of(query, error);
	blx_record *record = NULL;
	int rv = kind < 0 ? kind : blx__page_record(client, kind, name, &record, error);

	if (rv == 0) {
		rv = place_record(client, name, record, ret_json, error);
	}
	blx_record_free(record);
	return rv;
}

struct log_buffer {
	char *text; /* owned; LOG_BYTES_MAX and a NUL */
	size_t len;
};

static int on_log(const void *bytes, size_t len, int is_note, void *data)
{
	struct log_buffer *buffer = data;

	for (size_t i = 0; !is_note && i < len && buffer->len < LOG_BYTES_MAX; i++) {
		char byte = ((const char *)bytes)[i];

		buffer->text[buffer->len++] = byte != '\0' ? byte : ' ';
	}
	return buffer->len == LOG_BYTES_MAX;
}

int blx__page_logs(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	const char *node = blx__field_string(query, "node");
	blx_logs_opts opts = {
		.size = sizeof opts, .node = node[0] != '\0' ? node : NULL, .timeout_ms = LOG_MS};
	int kind = workload_kind_of(query, error);
	uint64_t lines = LOG_LINES_DEFAULT;
	struct log_buffer buffer = {0};
	int rv;

	if (kind < 0 || blx__page_number(query, "lines", LOG_LINES_MAX, &lines, error) != 0) {
		return BLX_EINVAL;
	}
	opts.lines = (uint32_t)lines;
	buffer.text = calloc(1, LOG_BYTES_MAX + 1);
	if (buffer.text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read a journal: out of memory");
	}
	rv = blx_logs_read(
		client, kind, blx__field_string(query, "name"), &opts, -1, on_log, &buffer, error);
	if (rv == 0) {
		*ret_json = json_pack("{s:o, s:b}", "text", blx__json_escaped(buffer.text), "cut",
			buffer.len == LOG_BYTES_MAX);
	}
	free(buffer.text);
	return rv;
}
