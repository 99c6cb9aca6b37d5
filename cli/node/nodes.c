/* SPDX-License-Identifier: Apache-2.0 */
/* node label, set, rebuild; health. */
#include "cli.h"
#include "svc/obstacles.h"
#include "former.h"

/* ---- label, set ----------------------------------------------------------------- */

/* Adds one word to the changes of blx_host_set(). */
typedef void (*take_word)(const struct ctx *ctx, json_t *changes, const char *word);

/* Takes ownership of changes. */
static int change_node(struct ctx *ctx, json_t *changes, take_word take)
{
	KEEP(ctx, changes);
	for (size_t i = 1; i < ctx->args.words_count; i++) {
		take(ctx, changes, ctx->args.words[i]);
	}
	CALL(ctx, blx_host_set, ctx->args.words[0], ctx_dump(ctx, changes), ctx_left_ms(ctx));
	obstacles_warn_of_node(
		ctx, "fence_secret", json_string_value(json_object_get(changes, "fence_secret")));
	obstacles_warn_of_node(ctx, "service-address",
		json_string_value(
			json_object_get(json_object_get(changes, "labels"), "service-address")));
	return out_done(ctx);
}

/* "KEY=" removes a label, and so does "KEY-". */
static void take_label(const struct ctx *ctx, json_t *changes, const char *word)
{
	json_t *labels = json_object_get(changes, "labels");
	size_t len = strlen(word);
	json_t *pairs;

	if (len > 1 && len <= BLX_NAME_SIZE && word[len - 1] == '-' && strchr(word, '=') == NULL) {
		word = ctx_format(ctx, "%.*s=", (int)len - 1, word);
	}
	pairs = arg_pairs(ctx, "", word);
	REFUSE_IF(ctx, json_object_size(pairs) == 0, "\"%.80s\": must be KEY=VALUE", word);
	former_warn_labels(ctx, word, pairs);
	FOREACH_FIELD (key, value, pairs) {
		bool is_empty = json_is_string(value) && json_string_length(value) == 0;

		ctx_set(ctx, labels, key, is_empty ? json_null() : value);
	}
}

VERB(node_label, VERB_CONNECTED)
{
	return change_node(ctx, json_pack("{s:{}}", "labels"), take_label);
}

static void take_field(const struct ctx *ctx, json_t *changes, const char *word)
{
	enum { CPU, MEMORY, CAPABILITIES };
	static const char *const fields[] = {"cpu", "memory", "capabilities", "taints", "zone",
		"fence_agent", "fence_secret", "fence_options", NULL};
	const char *equals = strchr(word, '=');
	json_t *value = json_null();
	char name[BLX_NAME_SIZE];
	int i;

	REFUSE_IF(ctx, equals == NULL, "\"%.80s\": must be FIELD=VALUE", word);
	(void)snprintf(name, sizeof name, "%.*s", (int)(equals - word), word);
	i = arg_name(ctx, "the field", name, fields);
	if (i <= MEMORY && equals[1] != '\0') {
		uint64_t amount = arg_parse(ctx, fields[i], equals + 1,
			i == CPU ? BLX_QUANTITY_MILLICPUS : BLX_QUANTITY_MIB, 0, INT32_MAX);

		value = KEEP(ctx, json_integer((json_int_t)amount));
	} else if (strcmp(name, "fence_options") == 0 && equals[1] != '{') {
		value = equals[1] != '\0' ? arg_pairs(ctx, name, equals + 1)
					  : KEEP(ctx, json_object());
	} else if (i > CAPABILITIES || equals[1] != '\0') {
		value = arg_field(ctx, fields[i], BLX_RECORD_HOST, fields[i], equals + 1);
	}
	if (json_is_array(value)) {
		former_warn_list(ctx, fields[i], equals + 1, value);
	}
	ctx_set(ctx, changes, fields[i], value);
}

VERB(node_set, VERB_CONNECTED)
{
	return change_node(ctx, json_object(), take_field);
}

VERB(node_rebuild, 0)
{
	const char *dir = ctx_data_dir(ctx);
	uint32_t flags = opt_flag(&ctx->args, OPT_FORCE) ? BLX_REBUILD_FORCE : 0;

	must(ctx, blx_node_rebuild(dir, flags, ctx->error));
	return out_result(ctx, json_pack("{s:o}", "data_dir", out_json_text(dir)),
		"emptied: start the member, and it fetches its data from the others\n");
}

/* ---- health --------------------------------------------------------------------- */

static void print_health(const struct ctx *ctx, const json_t *root)
{
	static const struct status_column columns[] = {{"MEMBER", "name"}, {"HEALTH", "health"},
		{"VOTER", "voter"}, {"HEARD-MS-AGO", "heard_ms_ago"}, {"DISK", "disk_speed"}, {0}};
	const json_t *members = json_object_get(root, "members");
	json_int_t voters = 0;
	json_int_t healthy = 0;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);
		bool is_voter = json_is_true(json_object_get(member, "voter"));

		voters += is_voter;
		healthy += is_voter && status_is(member, "health", "Healthy");
	}
	status_print_rows(members, columns);
	out_fill(root, "{health}; voters that may still fail: {quorum_margin:f0}\n");
	if (json_integer_value(json_object_get(root, "quorum_margin")) < healthy - voters / 2 - 1) {
		hint(ctx, "blixard: a missing link or a group of shards lowers that number; see "
			  "\"blixard doctor\" and \"blixard shard status\"");
	}
}

VERB(health, VERB_CONNECTED)
{
	json_t *root = CALL_JSON(ctx, blx_health_get, ctx_left_ms(ctx));

	return exit_unless(out_show(ctx, root, print_health), status_is(root, "health", "Healthy"));
}
