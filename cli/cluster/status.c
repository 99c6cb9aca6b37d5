/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

/* Shorter stalls are not printed, because every member has some when its machine is busy. */
#define STALL_LONG_MS 20.0

/* A long turn often consists of shorter parts, which name its cause. */
#define STALL_PART_MS 5.0

json_t *status_parse(const struct ctx *ctx, const char *text)
{
	json_error_t error;
	json_t *json = KEEP(ctx, json_loads(text, 0, &error));

	if (!json_is_object(json)) {
		quit(ctx, fail_with(ctx, BLX_EPROTO, "the answer is not a JSON object: %s",
				  error.text));
	}
	return json;
}

json_t *status_take(char *text)
{
	json_t *json = text != NULL ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;

	blx_free(text);
	return json;
}

json_t *status_try(const struct ctx *ctx)
{
	char *text = NULL;
	int code = blx_status(ctx->client, ctx_left_ms(ctx), &text, ctx->error);
	json_t *status = status_take(text);

	if (code == 0 && status == NULL) {
		*ctx->error = (blx_error){sizeof(blx_error), BLX_EPROTO,
			.message = "the status cannot be read as JSON"};
	}
	return KEEP(ctx, status);
}

json_t *status_get(const struct ctx *ctx)
{
	json_t *status = status_try(ctx);

	must(ctx, status == NULL);
	return status;
}

const char *status_text(const json_t *status, const char *key)
{
	const char *text = json_string_value(json_object_get(status, key));

	return text != NULL ? text : "";
}

void status_print_members(const struct ctx *ctx, const json_t *status)
{
	static const char *const keys[] = {
		"id", "address", "role", "connected", "match_index", "format", "zone"};
	enum { FAR_US = 5000 }; /* as in lib/cluster/net/trips.h */
	struct out_table table = out_table_of("NAME", "ID", "ADDRESS", "ROLE", "CONNECTED", "MATCH",
		"VERSION", "ZONE", "ROUND TRIP", NULL);

	table.hides_last = true;
	FOREACH_ITEM (member, json_object_get(status, "members")) {
		const char *name = status_text(member, "name");
		bool leads = name[0] != '\0' && status_is(status, "leader", name);
		double trip_us = status_number(member, "round_trip_us");

		out_table_addf(&table, "%s%s", name, leads ? "*" : "");
		for (size_t i = 0; i < COUNT(keys); i++) {
			status_add_cell(&table, json_object_get(member, keys[i]));
		}
		out_table_addf(&table, trip_us != 0 ? "%.1f ms" : "-", trip_us / 1000);
		table.hides_last = table.hides_last && trip_us < FAR_US;
	}
	out_table_print(&table);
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

void status_print_stalls(const struct ctx *ctx, const json_t *status)
{
	const char *first = ctx_format(ctx, "%s EVENT LOOP STALLS", status_text(status, "name"));
	struct out_table table =
		out_table_of(first, "OVER 1 MS", "LONGEST", "AT", "LONGEST CPU", NULL);
	bool any = false;

	FOREACH_ITEM (stall, json_object_get(status, "loop_stalls")) {
		any = any || status_number(stall, "longest_ms") >= STALL_LONG_MS;
		if (status_number(stall, "longest_ms") >= STALL_PART_MS) {
			add_stall(&table, stall);
		}
	}
	if (any) {
		printf("\n");
		out_table_print(&table);
	}
	out_table_discard(&table);
}
