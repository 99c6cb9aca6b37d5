/* SPDX-License-Identifier: Apache-2.0 */
/* node label, set, rebuild; health. */
#include "cli.h"

/* The number of attempts if others change the record at the same time. */
#define TRIES_MAX 16

/* ---- changing a node ------------------------------------------------------------ */

/* Changes the record in memory. Returns 0, or the exit code after printing the error. */
typedef int (*node_change)(const struct ctx *ctx, blx_record *node);

/* Reads, changes and writes the record once. *ret_code is BLX_ECONFLICT if the record changed
 * meanwhile. */
static int change_once(struct ctx *ctx, node_change change, int *ret_code)
{
	const char *name = ctx->args.words[0];
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_write_opts write = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_record *node = NULL;
	int rv;

	read.timeout_ms = ctx_left_ms(ctx);
	read.consistency = BLX_READ_LINEARIZABLE;
	if (blx_record_get(ctx->client, BLX_RECORD_HOST, name, &read, &node, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = change(ctx, node);
	if (rv == EXIT_OK) {
		write.timeout_ms = ctx_left_ms(ctx);
		*ret_code = blx_record_cas(ctx->client, name, NULL, node, &write, &error);
		rv = *ret_code == 0 || *ret_code == BLX_ECONFLICT ? EXIT_OK : fail(ctx, &error);
	}
	blx_record_free(node);
	return rv;
}

static int change_node(struct ctx *ctx, node_change change)
{
	int code = BLX_ECONFLICT;
	int rv = ctx->client != NULL ? EXIT_OK : ctx_connect(ctx);
	int tries;

	for (tries = 0; rv == EXIT_OK && code == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = change_once(ctx, change, &code);
	}
	if (rv == EXIT_OK && code == BLX_ECONFLICT) {
		return fail_with(ctx, code,
			"%s: too many concurrent changes; nothing was changed, try again",
			ctx->args.words[0]);
	}
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

/* Returns a field of the record as JSON. NULL: out of memory. */
static json_t *field_json(const blx_record *node, const char *field)
{
	char *text = NULL;
	json_t *value = NULL;

	if (blx_record_json(node, field, &text, NULL) == 0) {
		value = json_loads(text, 0, NULL);
		blx_free(text);
	}
	return value;
}

/* Sets a field. Takes ownership of value. NULL counts as out of memory. */
static int set_json(const struct ctx *ctx, blx_record *node, const char *field, json_t *value)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = json_dumps(value, JSON_COMPACT);
	int rv = text == NULL ? fail_with(ctx, BLX_ENOMEM, "change the node")
		 : blx_record_set_json(node, field, text, &error) == 0 ? EXIT_OK
								       : fail(ctx, &error);

	free(text);
	json_decref(value);
	return rv;
}

/* ---- labels --------------------------------------------------------------------- */

/* Sets or, without a value, removes a label. */
static int label_set(const struct ctx *ctx, json_t *labels, const char *word)
{
	const char *equals = strchr(word, '=');
	char key[BLX_NAME_SIZE];

	if (equals == NULL || equals == word || (size_t)(equals - word) >= sizeof key) {
		return fail_usage(ctx, "\"%.80s\": must be KEY=VALUE, of at most %d bytes each",
			word, BLX_NAME_SIZE - 1);
	}
	memcpy(key, word, (size_t)(equals - word));
	key[equals - word] = '\0';
	if (equals[1] == '\0') {
		(void)json_object_del(labels, key);
		return EXIT_OK;
	}
	return json_object_set_new(labels, key, json_string(equals + 1)) == 0
		       ? EXIT_OK
		       : fail_usage(ctx, "\"%.80s\": must be text in UTF-8", word);
}

static int set_labels(const struct ctx *ctx, blx_record *node)
{
	json_t *labels = field_json(node, "labels");
	size_t i;
	int rv = EXIT_OK;

	for (i = 1; rv == EXIT_OK && i < ctx->args.words_count; i++) {
		rv = label_set(ctx, labels, ctx->args.words[i]);
	}
	if (rv != EXIT_OK) {
		json_decref(labels);
		return rv;
	}
	return set_json(ctx, node, "labels", labels);
}

static int node_label(struct ctx *ctx)
{
	return change_node(ctx, set_labels);
}

const struct verb verb_node_label = {"node", "label", "NAME KEY=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_MEMBER,
	.summary = "set labels of a node, or remove them with KEY=", .run = node_label};

/* ---- set ------------------------------------------------------------------------ */

/* Marks the field as set by an operator, or returns it to the member. */
static int fix(const struct ctx *ctx, blx_record *node, const char *field, bool is_fixed)
{
	json_t *fixed = field_json(node, "fixed");
	size_t i = 0;

	while (i < json_array_size(fixed) &&
		strcmp(json_string_value(json_array_get(fixed, i)), field) != 0) {
		i++;
	}
	if (i < json_array_size(fixed)) {
		(void)json_array_remove(fixed, i);
	}
	if (is_fixed) {
		(void)json_array_append_new(fixed, json_string(field));
	}
	return set_json(ctx, node, "fixed", fixed);
}

/* An empty text keeps the old value until the member reports that of its host. */
static int set_amount(const struct ctx *ctx, blx_record *node, const char *field, const char *text)
{
	uint64_t amount;

	if (text[0] == '\0') {
		return fix(ctx, node, field, false);
	}
	if (!opt_parse_number(text, 0, INT32_MAX, &amount)) {
		return fail_usage(
			ctx, "%s=%.40s: must be a number up to %d", field, text, INT32_MAX);
	}
	return blx_record_set_integer(node, field, (int64_t)amount, NULL) == 0
		       ? fix(ctx, node, field, true)
		       : fail_with(ctx, BLX_ENOMEM, "change the node");
}

static int set_names(const struct ctx *ctx, blx_record *node, const char *field, const char *text)
{
	json_t *names = opt_parse_names(text);

	return names != NULL ? set_json(ctx, node, field, names)
			     : fail_usage(ctx, "%s: must be comma-separated names", field);
}

static int set_zone(const struct ctx *ctx, blx_record *node, const char *text)
{
	blx_error error = BLX_ERROR_INIT;

	return blx_record_set_text(node, "zone", text, &error) == 0 ? EXIT_OK : fail(ctx, &error);
}

static int set_field(const struct ctx *ctx, blx_record *node, const char *word)
{
	const char *equals = strchr(word, '=');
	const char *text = equals != NULL ? equals + 1 : "";
	int rv;

	if (strncmp(word, "cpu=", 4) == 0) {
		return set_amount(ctx, node, "cpu", text);
	}
	if (strncmp(word, "memory=", 7) == 0) {
		return set_amount(ctx, node, "memory", text);
	}
	if (strncmp(word, "capabilities=", 13) == 0) {
		rv = set_names(ctx, node, "capabilities", text);
		return rv == EXIT_OK ? fix(ctx, node, "capabilities", text[0] != '\0') : rv;
	}
	if (strncmp(word, "taints=", 7) == 0) {
		return set_names(ctx, node, "taints", text);
	}
	if (strncmp(word, "zone=", 5) == 0) {
		return set_zone(ctx, node, text);
	}
	return fail_usage(ctx,
		"\"%.80s\": must be FIELD=VALUE; the fields are cpu, memory, capabilities, "
		"taints and zone",
		word);
}

static int set_fields(const struct ctx *ctx, blx_record *node)
{
	size_t i;
	int rv = EXIT_OK;

	for (i = 1; rv == EXIT_OK && i < ctx->args.words_count; i++) {
		rv = set_field(ctx, node, ctx->args.words[i]);
	}
	return rv;
}

/* Returns the value of the last word "zone=". NULL: there is none. */
static const char *zone_given(const struct ctx *ctx)
{
	const char *zone = NULL;
	size_t i;

	for (i = 1; i < ctx->args.words_count; i++) {
		if (strncmp(ctx->args.words[i], "zone=", 5) == 0) {
			zone = ctx->args.words[i] + 5;
		}
	}
	return zone;
}

static int find_member(struct ctx *ctx, bool *ret_is_member)
{
	json_t *status = NULL;
	const json_t *member;
	int rv = ctx_connect(ctx);
	size_t i;

	if (rv == EXIT_OK) {
		rv = status_get(ctx, &status);
	}
	*ret_is_member = false;
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		*ret_is_member = *ret_is_member ||
				 strcmp(status_text(member, "name"), ctx->args.words[0]) == 0;
	}
	json_decref(status);
	return rv;
}

/* Writes the zone that applies to a member without a node. Returns a code of the library. */
static int write_zone(const struct ctx *ctx, const char *zone, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX_PATH_LEN_MAX + 1];
	int rv;

	(void)snprintf(path, sizeof path, "/:zones/%s", ctx->args.words[0]);
	opts.timeout_ms = ctx_left_ms(ctx);
	if (zone[0] != '\0') {
		return blx_put(ctx->client, path, zone, strlen(zone), &opts, NULL, error);
	}
	rv = blx_delete(ctx->client, path, &opts, NULL, error);
	return rv == BLX_ENOENT ? 0 : rv;
}

static bool lacks_node(const struct ctx *ctx)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_record *node = NULL;
	int rv;

	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_record_get(ctx->client, BLX_RECORD_HOST, ctx->args.words[0], &opts, &node, NULL);
	blx_record_free(node);
	return rv == BLX_ENOENT;
}

/* A member's zone goes to /:zones and to the record of its node, if it has one. */
static int node_set(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	const char *zone = zone_given(ctx);
	bool is_member = false;
	int rv = zone != NULL ? find_member(ctx, &is_member) : ctx_connect(ctx);
	bool is_zone_only = is_member && lacks_node(ctx);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (is_zone_only && ctx->args.words_count > 2) {
		return fail_with(ctx, BLX_ENOENT, "%s runs no services, so it only has a zone",
			ctx->args.words[0]);
	}
	if (is_member && write_zone(ctx, zone, &error) != 0) {
		return fail(ctx, &error);
	}
	return is_zone_only ? out_done(ctx) : change_node(ctx, set_fields);
}

const struct verb verb_node_set = {"node", "set", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_MEMBER, .summary = "set cpu, memory, capabilities, taints or zone of a node",
	.notes = "cpu, memory and capabilities override the values of the host until they are set\n"
		 "to nothing (cpu=). Lists are comma-separated: taints=gpu,old.\n"
		 "Any member can have a zone, also one that is no node: zone=REGION/ZONE. A "
		 "member\n"
		 "that runs with --zone restores that one.\n",
	.run = node_set};

/* ---- rebuild -------------------------------------------------------------------- */

static int node_rebuild(struct ctx *ctx)
{
	const char *dir = ctx_data_dir(ctx);
	uint32_t flags = opt_flag(&ctx->args, "force") ? BLX_REBUILD_FORCE : 0;
	blx_error error = BLX_ERROR_INIT;

	if (blx_node_rebuild(dir, flags, &error) != 0) {
		return fail(ctx, &error);
	}
	return out_result(ctx, json_pack("{s:o}", "data_dir", out_json_text(dir)),
		"emptied: start the member, and it fetches its data from the others\n");
}

static const struct opt opts_rebuild[] = {
	OPT_DATA_DIR,
	{"force", 0, NULL, "empty all its replicas, also if none has diverged"},
	{0},
};

const struct verb verb_node_rebuild = {"node", "rebuild", "", 0, 0, 0,
	.summary = "empty the diverged replica of a stopped member",
	.notes = "At its next start, the member fetches the data from the others. It keeps its\n"
		 "name and its keys. Copy its data directory first if you want the old data.\n",
	.opts = opts_rebuild, .run = node_rebuild};

/* ---- health --------------------------------------------------------------------- */

static int print_health(const struct ctx *ctx, const json_t *root)
{
	static const struct status_column columns[] = {{"MEMBER", "name"}, {"HEALTH", "health"},
		{"VOTER", "voter"}, {"HEARD-MS-AGO", "heard_ms_ago"}, {0}};
	int rv = status_print_rows(ctx, json_object_get(root, "members"), columns);

	out_printf("%s; voters that may still fail: %d\n", status_text(root, "health"),
		(int)status_number(root, "quorum_margin"));
	return rv;
}

static int health(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	json_t *root;
	bool healthy;
	int rv;

	if (blx_health_get(ctx->client, ctx_left_ms(ctx), &text, &error) != 0) {
		return fail(ctx, &error);
	}
	root = json_loads(text, 0, NULL);
	blx_free(text);
	healthy = strcmp(status_text(root, "health"), "Healthy") == 0;
	rv = out_show(ctx, root, print_health);
	return rv == EXIT_OK && !healthy ? EXIT_FAILED : rv;
}

const struct verb verb_health = {"health", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "show the health of the members",
	.notes = "Exit 1: the worst voter is not Healthy.\n", .run = health};
