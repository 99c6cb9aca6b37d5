/* SPDX-License-Identifier: Apache-2.0 */
/* node label, set, rebuild; health. */
#include "cli.h"

/* ---- label, set ----------------------------------------------------------------- */

/* Adds one word to the changes of blx_host_set(). Returns 0 or the exit code. */
typedef int (*take_word)(const struct ctx *ctx, json_t *changes, const char *word);

/* Takes ownership of changes. */
static int change_node(struct ctx *ctx, json_t *changes, take_word take)
{
	blx_error error = BLX_ERROR_INIT;
	char *text;
	int rv = EXIT_OK;

	for (size_t i = 1; rv == EXIT_OK && i < ctx->args.words_count; i++) {
		rv = take(ctx, changes, ctx->args.words[i]);
	}
	text = json_dumps(changes, JSON_COMPACT);
	json_decref(changes);
	if (rv == EXIT_OK && text == NULL) {
		rv = fail_with(ctx, BLX_ENOMEM, "change the node");
	} else if (rv == EXIT_OK) {
		rv = blx_host_set(
			     ctx->client, ctx->args.words[0], text, ctx_left_ms(ctx), &error) == 0
			     ? out_done(ctx)
			     : fail(ctx, &error);
	}
	free(text);
	return rv;
}

/* "KEY=" removes a label, and so does "KEY-". */
static int take_label(const struct ctx *ctx, json_t *changes, const char *word)
{
	char removal[BLX_NAME_SIZE + 1];
	size_t len = strlen(word);
	json_t *pairs = NULL;
	const char *key;
	json_t *value;
	int rv;

	if (len > 1 && len < sizeof removal && word[len - 1] == '-' && strchr(word, '=') == NULL) {
		(void)snprintf(removal, sizeof removal, "%.*s=", (int)len - 1, word);
		word = removal;
	}
	rv = ctx_pairs(ctx, "", word, &pairs);
	if (rv == EXIT_OK && json_object_size(pairs) == 0) {
		rv = fail_usage(ctx, "\"%.80s\": must be KEY=VALUE", word);
	}
	json_object_foreach(pairs, key, value)
	{
		bool is_empty = json_is_string(value) && json_string_length(value) == 0;

		if (json_object_set(json_object_get(changes, "labels"), key,
			    is_empty ? json_null() : value) != 0) {
			rv = fail_with(ctx, BLX_ENOMEM, "change the node");
		}
	}
	json_decref(pairs);
	return rv;
}

static int node_label(struct ctx *ctx)
{
	return change_node(ctx, json_pack("{s:{}}", "labels"), take_label);
}

const struct verb verb_node_label = {"node", "label", "NAME KEY=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_CONNECTED,
	.summary = "set labels of a node, or remove them with KEY=", .run = node_label};

static int take_field(const struct ctx *ctx, json_t *changes, const char *word)
{
	enum { CPU, MEMORY, CAPABILITIES };
	static const char *const fields[] = {
		"cpu", "memory", "capabilities", "taints", "zone", NULL};
	const char *equals = strchr(word, '=');
	blx_error error = BLX_ERROR_INIT;
	json_t *value = json_null();
	char name[BLX_NAME_SIZE];
	uint64_t amount = 0;
	size_t i;
	int rv = EXIT_OK;

	if (equals == NULL) {
		return fail_usage(ctx, "\"%.80s\": must be FIELD=VALUE", word);
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)(equals - word), word);
	if (blx_parse_name(name, fields, &i, &error) != 0) {
		return ctx_parsed(ctx, "the field", NULL, &error);
	}
	if (i <= MEMORY && equals[1] != '\0') {
		rv = ctx_parse(ctx, fields[i], equals + 1,
			i == CPU ? BLX_QUANTITY_MILLICPUS : BLX_QUANTITY_MIB, 0, INT32_MAX,
			&amount);
		value = json_integer((json_int_t)amount);
	} else if (i > CAPABILITIES || equals[1] != '\0') {
		rv = ctx_field(ctx, fields[i], BLX_RECORD_HOST, fields[i], equals + 1, &value);
	}
	return json_object_set_new(changes, fields[i], value) == 0 || rv != EXIT_OK
		       ? rv
		       : fail_with(ctx, BLX_ENOMEM, "change the node");
}

static int node_set(struct ctx *ctx)
{
	return change_node(ctx, json_object(), take_field);
}

const struct verb verb_node_set = {"node", "set", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_CONNECTED, .summary = "set cpu, memory, capabilities, taints or zone of a node",
	.notes = "cpu, memory and capabilities override the values of the host until they are set\n"
		 "to nothing (cpu=). For example: cpu=2.0 memory=16GiB taints=gpu,old.\n"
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
	root = status_take(text);
	healthy = status_is(root, "health", "Healthy");
	rv = out_show(ctx, root, print_health);
	return rv == EXIT_OK && !healthy ? EXIT_FAILED : rv;
}

const struct verb verb_health = {"health", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "show the health of the members",
	.notes = "Exit 1: the worst voter is not Healthy.\n", .run = health};
