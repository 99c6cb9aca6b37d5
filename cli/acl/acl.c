/* SPDX-License-Identifier: Apache-2.0 */
/* acl set, ls, rm, test: the access rules below /:acl. */
#include "cli.h"

#define DIRECTORY "/:acl"

/* Returns the path of a rule. */
static const char *path_of(const struct ctx *ctx)
{
	const char *name = ctx->args.words[0];

	REFUSE_IF(ctx,
		name[0] == '\0' || strchr(name, '/') != NULL || strlen(name) >= BLX_NAME_SIZE,
		"rule \"%.80s\": the name must have 1 to %d bytes and no \"/\"", name,
		BLX_NAME_SIZE - 1);
	return ctx_format(ctx, DIRECTORY "/%s", name);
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

VERB(acl_set, VERB_MEMBER)
{
	const char *path = path_of(ctx);
	json_t *rights = arg_items(ctx, "the rights", ctx->args.words[3]);
	json_t *rule = KEEP(ctx, json_pack("{s:s, s:s, s:O, s:o*}", "subject", ctx->args.words[1],
					 "pattern", ctx->args.words[2], "rights", rights, "deny",
					 opt_flag(&ctx->args, "deny") ? json_true() : NULL));
	const char *text;

	FOREACH_ITEM (right, rights) {
		must_have_memory(ctx,
			json_string_set(right, right_of(json_string_value(right))) == 0,
			"read the rights");
	}
	ctx_connect(ctx);
	if (rule == NULL) {
		return fail_with(ctx, BLX_EINVAL, "a rule must be UTF-8 text");
	}
	text = ctx_dump(ctx, rule);
	return out_revision(ctx, path, ctx_put(ctx, path, text, strlen(text)));
}

VERB(acl_rm, VERB_MEMBER)
{
	const char *path = path_of(ctx);

	return out_revision(ctx, path, ctx_delete(ctx, path));
}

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

VERB(acl_ls, VERB_MEMBER)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"DOES", "deny", add_effect}, {"SUBJECT", "subject"},
		{"RIGHTS", "rights", status_add_names}, {"PATTERN", "pattern"}, {0}};
	const blx_list *list = ctx_list(ctx, DIRECTORY);
	json_t *rules = json_array();

	FOREACH_ENTRY (entry, list) {
		rules = out_json_append(rules, rule_json(&entry));
	}
	return status_show_rows(ctx, rules, NULL, columns);
}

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

VERB(acl_test, VERB_CONNECTED)
{
	const char *const *words = ctx->args.words;
	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;

	must(ctx, blx_acl_test(ctx->client, words[0], right_of(words[1]), words[2], READ_OPTS(ctx),
			  &verdict, ctx->error));
	return exit_unless(print_verdict(ctx, &verdict), verdict.allowed);
}
