/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

/* Shorter stalls are not printed, because every member has some when its machine is busy. */
#define STALL_LONG_MS 20.0

/* A long turn often consists of shorter parts, which name its cause. */
#define STALL_PART_MS 5.0

int status_parse(const struct ctx *ctx, const char *text, json_t **ret_json)
{
	json_error_t error;
	json_t *json = json_loads(text, 0, &error);

	if (!json_is_object(json)) {
		json_decref(json);
		return fail_with(
			ctx, BLX_EPROTO, "the answer is not a JSON object: %s", error.text);
	}
	*ret_json = json;
	return 0;
}

json_t *status_take(char *text)
{
	json_t *json = text != NULL ? json_loads(text, 0, NULL) : NULL;

	blx_free(text);
	return json;
}

int status_read(blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_status(client, timeout_ms, &text, error);

	*ret_status = status_take(text);
	if (rv == 0 && *ret_status == NULL && error != NULL) {
		*error = (blx_error){
			sizeof *error, BLX_EPROTO, .message = "the status cannot be read as JSON"};
	}
	return rv == 0 && *ret_status == NULL ? BLX_EPROTO : rv;
}

int status_get(const struct ctx *ctx, json_t **ret_status)
{
	blx_error error = BLX_ERROR_INIT;

	return status_read(ctx->client, ctx_left_ms(ctx), ret_status, &error) == 0
		       ? 0
		       : fail(ctx, &error);
}

const char *status_text(const json_t *status, const char *key)
{
	const char *text = json_string_value(json_object_get(status, key));

	return text != NULL ? text : "";
}

void status_add_cell(struct out_table *table, const json_t *value)
{
	if (json_is_string(value)) {
		out_table_add_bytes(table, json_string_value(value), json_string_length(value));
	} else if (json_is_integer(value)) {
		out_table_add_number(table, (uint64_t)json_integer_value(value));
	} else if (json_is_boolean(value)) {
		out_table_add(table, json_is_true(value) ? "yes" : "no");
	} else {
		out_table_add(table, "-");
	}
}

int status_print_fields(const struct ctx *ctx, const json_t *status)
{
	struct out_table table;
	const char *key;
	json_t *value;

	out_table_init(&table, 2);
	json_object_foreach((json_t *)(uintptr_t)status, key, value)
	{
		if (!json_is_object(value) && !json_is_array(value)) {
			out_table_add(&table, key);
			status_add_cell(&table, value);
		}
	}
	return out_table_finish(ctx, &table);
}

void status_add_names(struct out_table *table, const json_t *names)
{
	char text[4096] = "";
	size_t i;

	for (i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "," : "",
			name != NULL ? name : "?");
	}
	out_table_add(table, i > 0 ? text : "-");
}

int status_print_rows(
	const struct ctx *ctx, const json_t *rows, const struct status_column *columns)
{
	struct out_table table;

	out_table_init(&table, 0);
	for (; columns[table.columns].head != NULL; table.columns++) {
		out_table_add(&table, columns[table.columns].head);
	}
	for (size_t i = 0; i < json_array_size(rows); i++) {
		for (const struct status_column *at = columns; at->head != NULL; at++) {
			(at->add != NULL ? at->add : status_add_cell)(
				&table, json_object_get(json_array_get(rows, i), at->key));
		}
	}
	return out_table_finish(ctx, &table);
}

static void add_member(struct out_table *table, const json_t *member, const char *leader)
{
	static const char *const keys[] = {
		"id", "address", "role", "connected", "match_index", "format", "zone"};
	const char *name = status_text(member, "name");

	out_table_addf(
		table, "%s%s", name, name[0] != '\0' && strcmp(name, leader) == 0 ? "*" : "");
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		status_add_cell(table, json_object_get(member, keys[i]));
	}
}

static json_int_t trip_us(const json_t *member)
{
	return json_integer_value(json_object_get(member, "round_trip_us"));
}

static bool has_far_member(const json_t *members)
{
	enum { FAR_US = 5000 }; /* as in lib/cluster/net/trips.h */
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		if (trip_us(json_array_get(members, i)) >= FAR_US) {
			return true;
		}
	}
	return false;
}

static void add_trip(struct out_table *table, const json_t *member)
{
	char text[32];

	(void)snprintf(text, sizeof text, "%.1f ms", (double)trip_us(member) / 1000);
	out_table_add(table, trip_us(member) != 0 ? text : "-");
}

int status_print_members(const struct ctx *ctx, const json_t *status)
{
	static const char *const heads[] = {"NAME", "ID", "ADDRESS", "ROLE", "CONNECTED", "MATCH",
		"VERSION", "ZONE", "ROUND TRIP"};
	const json_t *members = json_object_get(status, "members");
	struct out_table table;
	bool has_trips = has_far_member(members);
	size_t i;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0] - !has_trips);
	for (i = 0; i < json_array_size(members); i++) {
		add_member(&table, json_array_get(members, i), status_text(status, "leader"));
		if (has_trips) {
			add_trip(&table, json_array_get(members, i));
		}
	}
	return out_table_finish(ctx, &table);
}

static void add_stall(struct out_table *table, const json_t *stall)
{
	char text[UTC_SIZE];

	out_table_add(table, status_text(stall, "doing"));
	status_add_cell(table, json_object_get(stall, "count"));
	out_table_addf(table, "%.1f ms", status_number(stall, "longest_ms"));
	out_table_add(table, blx__utc_text((int64_t)status_number(stall, "longest_at_ms"), text));
	out_table_addf(table, "%.1f ms", status_number(stall, "longest_cpu_ms"));
}

static double longest_ms_of(const json_t *stall)
{
	return status_number(stall, "longest_ms");
}

int status_print_stalls(const struct ctx *ctx, const json_t *status)
{
	char first[BLX_NAME_SIZE + sizeof " EVENT LOOP STALLS"];
	const char *const heads[] = {first, "OVER 1 MS", "LONGEST", "AT", "LONGEST CPU"};
	const json_t *stalls = json_object_get(status, "loop_stalls");
	struct out_table table;
	bool any = false;
	size_t i;

	for (i = 0; i < json_array_size(stalls); i++) {
		any = any || longest_ms_of(json_array_get(stalls, i)) >= STALL_LONG_MS;
	}
	if (!any) {
		return EXIT_OK;
	}
	(void)snprintf(first, sizeof first, "%s EVENT LOOP STALLS", status_text(status, "name"));
	printf("\n");
	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < json_array_size(stalls); i++) {
		if (longest_ms_of(json_array_get(stalls, i)) >= STALL_PART_MS) {
			add_stall(&table, json_array_get(stalls, i));
		}
	}
	return out_table_finish(ctx, &table);
}
