/* SPDX-License-Identifier: Apache-2.0 */
/* acl set, ls, rm, test: the access rules below /:acl. */
#include "cli.h"

#define DIRECTORY "/:acl"

/* Writes the path of a rule. Returns 0 or the exit code. */
static int path_of(const struct ctx *ctx, char *ret_path, size_t size)
{
	const char *name = ctx->args.words[0];

	if (name[0] == '\0' || strchr(name, '/') != NULL || strlen(name) >= BLX_NAME_SIZE) {
		return fail_usage(ctx,
			"rule \"%.80s\": the name must have 1 to %d bytes and no \"/\"", name,
			BLX_NAME_SIZE - 1);
	}
	(void)snprintf(ret_path, size, DIRECTORY "/%s", name);
	return 0;
}

/* ---- set, rm ------------------------------------------------------------------------ */

/* Returns the name of the right in lower case. The member judges other words. */
static const char *right_of(const char *word)
{
	static const char *const rights[] = {
		"read", "list", "write", "watch", "svc", "vm", "node", "admin", NULL};
	size_t i;

	return blx_parse_name(word, rights, &i, NULL) == 0 ? rights[i] : word;
}

static json_t *rights_json(const json_t *words)
{
	json_t *rights = json_array();

	for (size_t i = 0; i < json_array_size(words); i++) {
		rights = out_json_append(
			rights, json_string(right_of(json_string_value(json_array_get(words, i)))));
	}
	return rights;
}

static char *rule_text(const struct ctx *ctx, const json_t *rights)
{
	json_t *rule = json_pack("{s:s, s:s, s:o}", "subject", ctx->args.words[1], "pattern",
		ctx->args.words[2], "rights", rights_json(rights));
	char *text;

	if (rule != NULL && opt_flag(&ctx->args, "deny")) {
		(void)json_object_set_new(rule, "deny", json_true());
	}
	text = json_dumps(rule, JSON_COMPACT);
	json_decref(rule);
	return text;
}

static int acl_set(struct ctx *ctx)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char path[BLX_PATH_LEN_MAX + 1];
	uint64_t revision = 0;
	json_t *rights = NULL;
	char *text;
	int rv = path_of(ctx, path, sizeof path);

	rv = rv != 0 ? rv : ctx_items(ctx, "the rights", ctx->args.words[3], &rights);
	rv = rv != 0 ? rv : ctx_connect(ctx);
	text = rv == 0 ? rule_text(ctx, rights) : NULL;
	json_decref(rights);
	if (rv != 0) {
		return rv;
	}
	if (text == NULL) {
		return fail_with(ctx, BLX_EINVAL, "a rule must be UTF-8 text");
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	rv = blx_put(ctx->client, path, text, strlen(text), &opts, &revision, &error);
	free(text);
	return rv == 0 ? out_revision(ctx, path, revision) : fail(ctx, &error);
}

static const struct opt opts_acl_set[] = {
	{"deny", 0, NULL, "forbid the rights, whatever other rules allow"},
	{0},
};

const struct verb verb_acl_set = {"acl", "set", "NAME SUBJECT PATTERN RIGHT[,...]", 4, 4,
	VERB_MEMBER, .summary = "create or replace an access rule",
	.notes = "SUBJECT is uid:NUMBER, client:NAME or member:NAME, one of these with * for all,\n"
		 "or just *. The rights are read, list, write, watch, svc, vm, node and admin.\n"
		 "Rules apply after \"blixard config set acl.enabled 1\". What no rule allows is\n"
		 "denied then. Root and the user of the member are never bound.\n",
	.opts = opts_acl_set, .run = acl_set};

static int acl_rm(struct ctx *ctx)
{
	char path[BLX_PATH_LEN_MAX + 1];
	uint64_t revision = 0;
	int rv = path_of(ctx, path, sizeof path);

	rv = rv != 0 ? rv : ctx_delete(ctx, path, &revision);
	return rv != 0 ? rv : out_revision(ctx, path, revision);
}

const struct verb verb_acl_rm = {
	"acl", "rm", "NAME", 1, 1, VERB_MEMBER, .summary = "remove an access rule", .run = acl_rm};

/* ---- ls ----------------------------------------------------------------------------- */

/* Returns the rule with its name; NULL: out of memory. */
static json_t *rule_json(const blx_list_entry *entry)
{
	json_t *rule = json_loadb(entry->value, entry->value_len, 0, NULL);

	if (!json_is_object(rule)) {
		json_decref(rule);
		rule = json_object(); /* written by an older member, which did not check it */
	}
	(void)json_object_set_new(rule, "name", out_json_text(entry->name));
	return rule;
}

static void add_effect(struct out_table *table, const json_t *deny)
{
	out_table_add(table, json_is_true(deny) ? "deny" : "allow");
}

static int print_rules(const struct ctx *ctx, const json_t *rules)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"DOES", "deny", add_effect}, {"SUBJECT", "subject"},
		{"RIGHTS", "rights", status_add_names}, {"PATTERN", "pattern"}, {0}};

	return status_print_rows(ctx, rules, columns);
}

static int acl_ls(struct ctx *ctx)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	json_t *rules;
	int rv = ctx_list(ctx, DIRECTORY, &list);

	if (rv != 0) {
		return rv;
	}
	rules = json_array();
	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		rules = out_json_append(rules, rule_json(&entry));
	}
	blx_list_free(list);
	return out_show(ctx, rules, print_rules);
}

const struct verb verb_acl_ls = {"acl", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the access rules", .opts = opts_consistent, .run = acl_ls};

/* ---- test --------------------------------------------------------------------------- */

static int print_verdict(const struct ctx *ctx, const blx_acl_verdict *verdict)
{
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:b, s:s, s:o, s:b}", "allowed", verdict->allowed,
					     "right", verdict->right, "rule",
					     verdict->rule[0] != '\0' ? out_json_text(verdict->rule)
								      : json_null(),
					     "enabled", verdict->enabled));
	}
	printf("%s: ", verdict->allowed ? "allowed" : "denied");
	if (verdict->rule[0] != '\0') {
		out_printf("by rule %s", verdict->rule);
	} else {
		printf(verdict->allowed ? "administrators may do everything"
					: "no rule allows \"%s\" there",
			verdict->right);
	}
	printf("%s\n", verdict->enabled ? "" : " (the rules are not enabled: acl.enabled)");
	return out_finish(ctx, EXIT_OK);
}

static int acl_test(struct ctx *ctx)
{
	const char *const *words = ctx->args.words;
	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_read_opts opts;
	int rv;

	opts = ctx_read_opts(ctx);
	if (blx_acl_test(ctx->client, words[0], right_of(words[1]), words[2], &opts, &verdict,
		    &error) != 0) {
		return fail(ctx, &error);
	}
	rv = print_verdict(ctx, &verdict);
	return rv == EXIT_OK && !verdict.allowed ? EXIT_FAILED : rv;
}

const struct verb verb_acl_test = {"acl", "test", "SUBJECT RIGHT PATH", 3, 3, VERB_CONNECTED,
	.summary = "say whether the rules allow it, and which one decides",
	.notes = "Exit 1: it is denied. Also works before the rules are enabled.\n",
	.opts = opts_consistent, .run = acl_test};
