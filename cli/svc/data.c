/* SPDX-License-Identifier: Apache-2.0 */
/* svc data. */
#include "svc/data.h"

#include "cli.h"

static const char *kind_of(const json_t *data)
{
	if (!status_has_text(data, "path")) {
		return status_flag(data, "none") ? "none" : "undeclared";
	}
	if (status_flag(data, "shared")) {
		return "shared";
	}
	if (status_has_text(data, "drbd")) {
		return "drbd";
	}
	return status_flag(data, "replicated") ? "replicated" : "local";
}

/* The list may have the current copy: after its acceptance, or before an accepted one starts. */
static json_t *left_of(const struct ctx *ctx, const json_t *service)
{
	const json_t *all = json_object_get(service, "data_left");
	const json_t *current = json_array_get(json_object_get(service, "data_nodes"), 0);
	json_t *left = KEEP(ctx, json_array());

	for (size_t i = 0; i < json_array_size(all); i++) {
		if (!json_equal(json_array_get(all, i), current)) {
			(void)json_array_append(left, json_array_get(all, i));
		}
	}
	return left;
}

const char *data_summary(const struct ctx *ctx, const json_t *service)
{
	const json_t *data = json_object_get(service, "data");
	const char *resource = status_text(data, "drbd");
	const json_t *left = KEEP(ctx, json_pack("{s:O}", "left", left_of(ctx, service)));

	if (!status_has_text(data, "path")) {
		return status_flag(data, "none") ? "none" : "";
	}
	return ctx_format(ctx, "%s, %s%s%s%s%s%s", status_text(data, "path"), kind_of(data),
		resource[0] != '\0' ? "=" : "", resource,
		status_count(service, "data_nodes") > 0
			? ctx_fill(ctx, service, ", current on {data_nodes:list}")
			: "",
		status_count(left, "left") > 0 ? ctx_fill(ctx, left, ", outdated on {left:list}")
					       : "",
		status_has_text(service, "data_accepted")
			? ctx_fill(ctx, service, ", accepted on {data_accepted}")
			: "");
}

static bool is_blank(const json_t *stamp)
{
	return strncmp(status_text(stamp, "identity"), BLX_DATA_STAMP_EMPTY,
		       strlen(BLX_DATA_STAMP_EMPTY)) == 0;
}

const char *data_doubt(const struct ctx *ctx, const char *name, const json_t *service)
{
	const json_t *stamp = json_object_get(service, "data_stamp");

	if (!is_blank(stamp) || !status_has_text(stamp, "node")) {
		return "";
	}
	return ctx_format(ctx,
		"%s has found no file in %s yet; if the program keeps its files elsewhere, stop "
		"it, and run \"blixard svc set %s --data PATH\"",
		status_text(stamp, "node"), status_text(json_object_get(service, "data"), "path"),
		name);
}

/* Returns whether local data has a stamp in the record, but no node. */
static bool lacks_node(const json_t *service)
{
	return is_among(kind_of(json_object_get(service, "data")), "local") &&
	       status_integer(json_object_get(service, "data_stamp"), "id") != 0 &&
	       status_count(service, "data_nodes") == 0;
}

static const char *advice_of(
	const struct ctx *ctx, const char *name, const json_t *service, const json_t *copies)
{
	const json_t *data = json_object_get(service, "data");
	bool is_replicated = is_among(kind_of(data), "drbd replicated");
	bool is_stamped = status_integer(json_object_get(service, "data_stamp"), "id") != 0;
	bool waits =
		status_is(service, "reason", "NoData") && status_is(service, "wanted", "Running");
	const char *accepted = status_text(service, "data_accepted");

	if (is_among(kind_of(data), "undeclared")) {
		return ctx_format(ctx,
			"it may move without its files: run \"blixard svc set %s --data PATH\", or "
			"--data none",
			name);
	}
	if (accepted[0] != '\0') {
		/* Right after --accept, the record still has the refusal that asked for it. */
		return ctx_format(ctx,
			"%s; \"blixard svc data %s --outdated %s\" takes the acceptance back",
			waits && opt_text(&ctx->args, OPT_ACCEPT) == NULL
				? status_text(service, "detail")
				: ctx_format(ctx,
					  "the next start takes the directory of %s as it is",
					  accepted),
			name, accepted);
	}
	if (lacks_node(service) && data_copies_lack_stamp(copies, NULL)) {
		return ctx_format(ctx,
			"no host has a copy with a stamp; restore the data on a host, and run: "
			"blixard svc data %s --accept NODE",
			name);
	}
	if (waits) {
		return status_text(service, "detail");
	}
	if (lacks_node(service)) {
		return ctx_format(ctx,
			"it cannot start until you name the node that ran it last: blixard svc "
			"data %s %s NODE",
			name,
			is_blank(json_object_get(service, "data_stamp")) ? "--accept"
									 : "--current");
	}
	if (is_among(kind_of(data), "drbd") && is_stamped &&
		status_count(service, "data_nodes") == 1) {
		return "it cannot fail over until DRBD has resynced the other copy, which then "
		       "counts by itself; see \"cat /proc/drbd\" and \"journalctl -t "
		       "blixard-drbd\" on both hosts";
	}
	if (is_replicated && is_stamped && status_count(service, "data_nodes") < 2) {
		return ctx_format(ctx,
			"it cannot %s; when a copy is in sync, run \"blixard svc data %s --current "
			"NODE\"",
			status_count(service, "data_nodes") == 0 ? "start" : "fail over", name);
	}
	return data_doubt(ctx, name, service);
}

static void print_data(const struct ctx *ctx, const json_t *root)
{
	static const struct status_column fields[] = {{"kind", "{kind}"}, {"path", "{path}"},
		{"DRBD resource", "{drbd}"}, {"parts", "{parts:list}"},
		{"current on", "{current:list}"}, {"accepted on", "{accepted}"},
		{"old or partial copy on", "{left:list}"}, {"owner", "{owner}"}, {0}};
	const json_t *stamp = json_object_get(root, "stamp");
	struct out_table table = {.columns = 2};

	out_table_add_fields(&table, root, fields);
	if (status_has_text(root, "path")) {
		out_table_add_field(&table, "stamp",
			status_has_text(stamp, "node")
				? ctx_fill(ctx, stamp, "serial {serial}, by {node}")
				: "none yet");
	}
	out_table_add_field(
		&table, "late writes", status_flag(root, "allow_late_writes") ? "allowed" : "");
	out_table_add_field(&table, "advice", status_text(root, "advice"));
	out_table_print(&table);
	if (status_count(root, "copies") > 0) {
		(void)putchar('\n');
		data_copies_print(
			ctx, stdout, json_object_get(root, "copies"), status_text(root, "name"));
	}
}

static const blx_record *read_service(const struct ctx *ctx, const char *name)
{
	const blx_record *record = ctx_record(ctx, BLX_RECORD_SERVICE, name, READ_LATEST(ctx));

	if (record == NULL) {
		quit(ctx, ctx->error->code == BLX_ENOENT
				  ? fail_with(ctx, BLX_ENOENT, "Service not found: %.64s", name)
				  : fail(ctx, ctx->error));
	}
	return record;
}

static json_t *list_copies(struct ctx *ctx, const char *name, const json_t *service)
{
	json_t *copies = status_has_text(json_object_get(service, "data"), "path")
				 ? data_copies_ask(ctx, name)
				 : KEEP(ctx, json_array());

	FOREACH_ITEM (copy, copies) {
		const char *newer =
			data_copies_newer(copies, name, service, status_text(copy, "node"));

		ctx_set(ctx, copy, "older_than",
			KEEP(ctx, out_json_text(newer != NULL ? newer : "")));
	}
	return copies;
}

/* copies is NULL if the hosts were not asked. */
static int show_data(struct ctx *ctx, const char *name, json_t *copies, const char *warning)
{
	const blx_record *record = read_service(ctx, name);
	json_t *service = record_get(ctx, record, NULL);
	json_t *data = record_get(ctx, record, "data");

	return out_show(ctx,
		json_pack("{s:o, s:s, s:s, s:s, s:b, s:O, s:O, s:O, s:s, s:O, s:s, s:I, s:I, s:o, "
			  "s:O*, s:s*}",
			"name", out_json_text(name), "kind", kind_of(data), "path",
			status_text(data, "path"), "drbd", status_text(data, "drbd"),
			"allow_late_writes", status_flag(data, "allow_late_writes"), "parts",
			record_get(ctx, record, "parts"), "current",
			record_get(ctx, record, "data_nodes"), "left", left_of(ctx, service),
			"accepted", blx_record_text(record, "data_accepted"), "stamp",
			record_get(ctx, record, "data_stamp"), "owner",
			blx_record_text(record, "owner"), "epoch",
			(json_int_t)blx_record_integer(record, "epoch"), "revision",
			(json_int_t)blx_record_revision(record), "advice",
			out_json_text(advice_of(ctx, name, service, copies)), "copies", copies,
			"warning", warning),
		print_data);
}

/* ---- a choice ---------------------------------------------------------------------- */

/* Returns NULL unless the copy of the node is known to be older than another. */
static const char *warning_of(const struct ctx *ctx, const json_t *copies, const char *name,
	const json_t *service, const char *node)
{
	const char *newer = data_copies_newer(copies, name, service, node);
	bool is_node = false;

	FOREACH_ITEM (copy, copies) {
		is_node = is_node || status_is(copy, "node", node);
	}
	/* The call itself refuses a name that is no node's. */
	if (newer == NULL || (!is_node && json_array_size(copies) > 0)) {
		return NULL;
	}
	return ctx_format(ctx,
		"%s has a newer copy (%s) than %s (%s); a start on %s gives up the later writes",
		newer, data_copies_describe(ctx, copies, name, newer), node,
		data_copies_describe(ctx, copies, name, node), node);
}

/* Asks on a terminal, and quits unless the operator agrees. Returns whether it has asked. */
static bool confirm_choice(
	struct ctx *ctx, const json_t *copies, const char *name, const char *warning)
{
	char answer[8] = "";

	if (ctx->json || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
		return false;
	}
	data_copies_print(ctx, stderr, copies, name);
	out_text(stderr, warning);
	(void)fputs(".\nTake the older copy? [y/N] ", stderr);
	if (fgets(answer, sizeof answer, stdin) == NULL ||
		(strcasecmp(answer, "y\n") != 0 && strcasecmp(answer, "yes\n") != 0)) {
		hint(ctx, "nothing was changed");
		quit(ctx, EXIT_FAILED);
	}
	ctx_restart(ctx);
	return true;
}

/* Returns the node whose copy will be the only one that counts; NULL: the request chooses none. A
 * tool that replicates waits for the other requests, so they ask no host. */
static const char *chosen_node(const char *const nodes[], const json_t *service)
{
	return nodes[BLX_DATA_ACCEPTED] != NULL ? nodes[BLX_DATA_ACCEPTED]
	       : status_count(service, "data_nodes") == 0 &&
			       status_integer(json_object_get(service, "data_stamp"), "id") != 0
		       ? nodes[BLX_DATA_CURRENT]
		       : NULL;
}

/* A Secondary that is cut off still calls its disk UpToDate, so a person easily takes it for
 * current. Only the monitor of a current copy knows. */
static bool is_left_to_drbd(const struct ctx *ctx, const char *name, const char *node)
{
	const blx_record *record = ctx_record(ctx, BLX_RECORD_SERVICE, name, READ_LATEST(ctx));
	size_t count;

	if (record == NULL || !status_has_text(record_get(ctx, record, "data"), "drbd")) {
		return false;
	}
	count = blx_record_count(record, "data_nodes");
	for (size_t i = 0; i < count; i++) {
		if (strcmp(blx_record_item(record, "data_nodes", i), node) == 0) {
			return false;
		}
	}
	return count > 0 && ctx_record(ctx, BLX_RECORD_NODE, node, READ_LATEST(ctx)) != NULL;
}

VERB(svc_data, VERB_MEMBER)
{
	const char *const nodes[] = {[BLX_DATA_OUTDATED] = opt_text(&ctx->args, OPT_OUTDATED),
		[BLX_DATA_CURRENT] = opt_text(&ctx->args, OPT_CURRENT),
		[BLX_DATA_ACCEPTED] = opt_text(&ctx->args, OPT_ACCEPT)};
	const char *owner = opt_text(&ctx->args, OPT_EXPECT_NODE);
	uint64_t epoch = arg_number(ctx, OPT_EXPECT_EPOCH, 1, INT64_MAX, 0);
	uint64_t revision = arg_number(ctx, OPT_REV, 1, INT64_MAX, 0);
	const char *name = ctx->args.words[0];
	const char *current = nodes[BLX_DATA_CURRENT];
	bool is_conditional = owner != NULL || epoch != 0 || revision != 0;
	const char *warning = NULL;
	bool is_in_vain = false;
	json_t *copies = NULL;
	bool has_asked;
	const char *given[2];
	size_t count = opt_values(&ctx->args, OPT_OUTDATED, given, 2) +
		       opt_values(&ctx->args, OPT_CURRENT, given, 2) +
		       opt_values(&ctx->args, OPT_ACCEPT, given, 2);

	REFUSE_IF(ctx, count > 1, "give only one of --outdated, --current and --accept, once");
	REFUSE_IF(ctx, count == 0 && is_conditional,
		"--expect-node, --expect-epoch and --rev require --outdated, --current or "
		"--accept");
	ctx_connect(ctx);
	if (current != NULL && !is_conditional && is_left_to_drbd(ctx, name, current)) {
		return fail_with(ctx, BLX_ECONFLICT,
			"the copy on %s may lack writes, even if DRBD calls it UpToDate there; it "
			"counts again after its resync, or give those writes up with --accept",
			current);
	}
	if (nodes[BLX_DATA_OUTDATED] == NULL) {
		const json_t *service = record_get(ctx, read_service(ctx, name), NULL);
		const char *chosen = chosen_node(nodes, service);

		copies = count == 0 || chosen != NULL ? list_copies(ctx, name, service) : NULL;
		warning = chosen != NULL ? warning_of(ctx, copies, name, service, chosen) : NULL;
		is_in_vain = current != NULL && lacks_node(service) &&
			     data_copies_lack_stamp(copies, current);
	}
	has_asked = warning != NULL && confirm_choice(ctx, copies, name, warning);
	for (int state = BLX_DATA_OUTDATED; state <= BLX_DATA_ACCEPTED; state++) {
		if (nodes[state] != NULL) {
			CALL(ctx, blx_service_set_data_state, name, nodes[state], state, owner,
				epoch, revision, ctx_left_ms(ctx));
		}
	}
	if (warning != NULL && !has_asked) {
		hint(ctx, "blixard: warning: %s", warning);
	}
	if (is_in_vain) {
		hint(ctx,
			"blixard: warning: the directory on %s has no stamp, so a start there "
			"fails; restore the data there, and only then: blixard svc data %s "
			"--accept %s",
			current, name, current);
	}
	return show_data(ctx, name, copies, warning);
}
