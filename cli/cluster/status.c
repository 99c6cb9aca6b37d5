/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

/* Shorter stalls are not printed, because every member has some when its machine is busy. */
#define STALL_LONG_MS 20.0

/* A long turn often consists of shorter parts, which name its cause. */
#define STALL_PART_MS 5.0

json_t *status_parse(const struct ctx *ctx, const char *text)
{
	json_t *json = KEEP(ctx, json_loads(text, 0, NULL));

	must_have_memory(ctx, json != NULL, "read the answer");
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

/* Prints the disks and links that half work. */
static void print_faults(const json_t *status)
{
	const char *gap = "\n";

	FOREACH_ITEM (member, json_object_get(status, "members")) {
		if (status_is(member, "disk_speed", "hung") ||
			status_is(member, "disk_speed", "slow")) {
			printf("%sthe disk of %s %s\n", gap, status_text(member, "name"),
				status_is(member, "disk_speed", "hung")
					? "hangs"
					: "is much slower than those of a majority");
			gap = "";
		}
	}
	FOREACH_ITEM (fault, json_object_get(status, "link_faults")) {
		printf("%s", gap);
		out_fill(fault, "the link from {from} to {to} ");
		out_fill(
			fault, status_is(fault, "fault", "mtu")
				       ? "drops packets of {packet_bytes} bytes, and carries small "
					 "ones\n"
				       : "loses about {loss_percent} % of its packets\n");
		gap = "";
	}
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
		bool leads = status_is(status, "leader", status_text(member, "name"));

		out_table_fill(&table, member, leads ? "{name}*" : "{name}");
		for (size_t i = 0; i < COUNT(keys); i++) {
			out_table_fill(&table, member, keys[i]);
		}
		if (status_number(member, "round_trip_us") != 0) {
			out_table_fill(&table, member, "{round_trip_us:ms1} ms");
		} else {
			out_table_add(&table, "-");
		}
		table.hides_last &= status_number(member, "round_trip_us") < FAR_US;
	}
	out_table_print(&table);
	print_faults(status);
}

void status_print_stalls(const struct ctx *ctx, const json_t *status)
{
	const struct status_column columns[] = {
		{ctx_format(ctx, "%s EVENT LOOP STALLS", status_text(status, "name")), "{doing}"},
		{"OVER 1 MS", "count"}, {"LONGEST", "{longest_ms:f1} ms"},
		{"AT", "{longest_at_ms:utc}"}, {"LONGEST CPU", "{longest_cpu_ms:f1} ms"}, {0}};
	json_t *shown = KEEP(ctx, json_array());
	bool any = false;

	FOREACH_ITEM (stall, json_object_get(status, "loop_stalls")) {
		any = any || status_number(stall, "longest_ms") >= STALL_LONG_MS;
		if (status_number(stall, "longest_ms") >= STALL_PART_MS) {
			ctx_append_new(ctx, shown, json_incref(stall));
		}
	}
	status_print_more(any ? shown : NULL, columns);
}
