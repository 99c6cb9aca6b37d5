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

static int take_label(const struct ctx *ctx, json_t *changes, const char *word)
{
	size_t len = strcspn(word, "=");
	char key[BLX_NAME_SIZE];

	if (word[len] != '=' || len == 0 || len >= sizeof key) {
		return fail_usage(ctx, "\"%.80s\": must be KEY=VALUE, of at most %d bytes each",
			word, BLX_NAME_SIZE - 1);
	}
	(void)snprintf(key, sizeof key, "%.*s", (int)len, word);
	return json_object_set_new(json_object_get(changes, "labels"), key,
		       word[len + 1] != '\0' ? json_string(word + len + 1) : json_null()) == 0
		       ? EXIT_OK
		       : fail_usage(ctx, "\"%.80s\": must be text in UTF-8", word);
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
	size_t len = strcspn(word, "=");
	const char *text = word + len + (word[len] == '=');
	const char *must = "comma-separated names";
	char field[16];
	uint64_t amount;
	json_t *value;

	(void)snprintf(field, sizeof field, "%.*s", word[len] == '=' ? (int)len : 0, word);
	if (strcmp(field, "cpu") == 0 || strcmp(field, "memory") == 0) {
		if (text[0] != '\0' && !opt_parse_number(text, 0, INT32_MAX, &amount)) {
			return fail_usage(
				ctx, "%s=%.40s: must be a number up to %d", field, text, INT32_MAX);
		}
		value = text[0] != '\0' ? json_integer((json_int_t)amount) : json_null();
	} else if (strcmp(field, "capabilities") == 0) {
		value = text[0] != '\0' ? opt_parse_names(text) : json_null();
	} else if (strcmp(field, "taints") == 0) {
		value = opt_parse_names(text);
	} else if (strcmp(field, "zone") == 0) {
		value = json_string(text);
		must = "text in UTF-8";
	} else {
		return fail_usage(ctx,
			"\"%.80s\": must be FIELD=VALUE; the fields are cpu, memory, capabilities, "
			"taints and zone",
			word);
	}
	return json_object_set_new(changes, field, value) == 0
		       ? EXIT_OK
		       : fail_usage(ctx, "%s: must be %s", field, must);
}

static int node_set(struct ctx *ctx)
{
	return change_node(ctx, json_object(), take_field);
}

const struct verb verb_node_set = {"node", "set", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_CONNECTED, .summary = "set cpu, memory, capabilities, taints or zone of a node",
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
