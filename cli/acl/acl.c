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
					 opt_flag(&ctx->args, OPT_DENY) ? json_true() : NULL));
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

static void add_effect(struct out_table *table, const json_t *rule)
{
	out_table_add(table, status_flag(rule, "deny") ? "deny" : "allow");
}

VERB(acl_ls, VERB_MEMBER)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"DOES", .add = add_effect}, {"SUBJECT", "subject"},
		{"RIGHTS", "{rights}", .if_empty = "-"}, {"PATTERN", "pattern"}, {0}};

	return status_show_rows(ctx, ctx_objects(ctx, DIRECTORY, "name"), NULL, columns);
}

static void print_verdict(const struct ctx *ctx, const json_t *verdict)
{
	bool is_allowed = status_flag(verdict, "allowed");

	printf("%s: ", is_allowed ? "allowed" : "denied");
	if (status_has_text(verdict, "rule")) {
		out_fill(verdict, "by rule {rule}");
	} else if (is_allowed) {
		printf("administrators may do everything");
	} else {
		out_fill(verdict, "no rule allows \"{right}\" there");
	}
	printf("%s\n",
		status_flag(verdict, "enabled") ? "" : " (the rules are not enabled: acl.enabled)");
}

VERB(acl_test, VERB_MEMBER)
{
	const char *const *words = ctx->args.words;
	blx_acl_verdict verdict = BLX_ACL_VERDICT_INIT;
	json_t *root;

	CALL(ctx, blx_acl_test, words[0], right_of(words[1]), words[2], READ_OPTS(ctx), &verdict);
	root = json_pack("{s:b, s:s, s:n, s:b}", "allowed", verdict.allowed, "right", verdict.right,
		"rule", "enabled", verdict.enabled);
	root = out_add_text(ctx, root, "rule", verdict.rule[0] != '\0' ? verdict.rule : NULL);
	return exit_unless(out_show(ctx, root, print_verdict), verdict.allowed);
}
