/* SPDX-License-Identifier: Apache-2.0 */
/* svc set: turns its options into the changes of blx_service_set(). */
#include "definition.h"
#include "cli.h"
#include "svc/obstacles.h"
#include "svc/data.h"

/* given has the options, as "svc define" reads them. */
static void take_fields(const struct ctx *ctx, json_t *given, json_t *changes)
{
	FOREACH_FIELD (field, row, definition_rows(ctx, BLX_RECORD_SERVICE)) {
		if (opt_flag(&ctx->args, definition_option(ctx, field, row))) {
			ctx_set(ctx, changes, field, json_object_get(given, field));
		}
	}
	if (ctx->args.words_count > 1) {
		ctx_set(ctx, changes, "command", json_object_get(given, "command"));
	}
}

/* key NULL: all constraints of the kind. */
static void remove_kind(const struct ctx *ctx, json_t *remove, const char *kind, json_t *key)
{
	ctx_append_new(ctx, remove, json_pack("{s:s, s:O*}", "kind", kind, "key", key));
}

/* Without --add and --remove, a constraint replaces those of its kind and key. */
static void take_constraints(const struct ctx *ctx, json_t *given, json_t *add, json_t *remove)
{
	bool adds = opt_flag(&ctx->args, OPT_ADD);
	bool removes = opt_flag(&ctx->args, OPT_REMOVE);

	arg_exclude(ctx, OPT_ADD, OPT_REMOVE);
	REFUSE_IF(ctx, (adds || removes) && json_array_size(given) == 0,
		"--%s needs a constraint, such as --not-on NODE", adds ? "add" : "remove");
	FOREACH_ITEM (constraint, given) {
		const char *kind = status_text(constraint, "kind");
		const char *opposite = constraints_opposite(kind);
		json_t *key = json_object_get(constraint, "key");

		ctx_append_new(ctx, removes ? remove : add, json_incref(constraint));
		if (!adds && !removes) {
			remove_kind(ctx, remove, kind, key);
		}
		/* No node could both have and lack a label. */
		if (!adds && !removes && opposite != NULL &&
			json_array_size(json_object_get(constraint, "values")) == 0) {
			remove_kind(ctx, remove, opposite, key);
		}
	}
}

static void reset_entry(const struct ctx *ctx, const char *field, const char *name, json_t *changes)
{
	json_t *entries = json_object_get(changes, field);

	if (entries == NULL) {
		entries = KEEP(ctx, json_object());
		ctx_set(ctx, changes, field, entries);
	}
	REFUSE_IF(ctx, json_is_string(json_object_get(entries, name)),
		"--reset %s.%.64s: that entry also gets a value", field, name);
	if (!json_is_null(entries)) {
		ctx_set(ctx, entries, name, json_null());
	}
}

/* Returns the field if name begins with it, or with its option, and then ends or has a dot. */
static const char *dict_of(const struct ctx *ctx, const char *name)
{
	size_t len = strcspn(name, ".");

	FOREACH_FIELD (field, row, definition_rows(ctx, BLX_RECORD_SERVICE)) {
		if (is_among(status_text(row, "type"), "map") &&
			len >= strlen(definition_option(ctx, field, row)->text) &&
			strncmp(name, field, len) == 0) {
			return field;
		}
	}
	return NULL;
}

/* Returns whether the field is one of a deployment's "update", and the verb has its option. */
static bool is_of_update(const struct ctx *ctx, const char *field)
{
	const json_t *update =
		json_object_get(definition_rows(ctx, BLX_DEFINITION_DEPLOYMENT), "update");
	const json_t *row = json_object_get(json_object_get(update, "fields"), field);
	const char *option = definition_option(ctx, field, row)->text;

	return row != NULL && opt_find(ctx->verb->opts, option, strlen(option)) != NULL;
}

/* Returns the object of the changes that has the field. */
static json_t *holder_of(
	const struct ctx *ctx, const char *name, const char *field, json_t *changes)
{
	if (json_object_get(definition_rows(ctx, BLX_RECORD_SERVICE), field) != NULL) {
		return changes;
	}
	REFUSE_IF(ctx, !is_of_update(ctx, field),
		"--reset \"%.40s\": must be command, constraints, or an option that has a default, "
		"without its dashes",
		name);
	if (json_object_get(changes, "update") == NULL) {
		ctx_set(ctx, changes, "update", KEEP(ctx, json_object()));
	}
	return json_object_get(changes, "update");
}

static void reset_one(const struct ctx *ctx, const char *name, json_t *changes, json_t *remove)
{
	const char *kind = constraints_kind_of(name);
	const char *dict = dict_of(ctx, name);
	char *field = ctx_format(ctx, "%s", dict != NULL ? dict : name);
	json_t *holder;

	if (kind != NULL) {
		remove_kind(ctx, remove, kind, NULL);
		if (constraints_opposite(kind) != NULL) {
			kind = strcmp(name, "label") == 0 ? "label-exists" : "label-absent";
			remove_kind(ctx, remove, kind, NULL);
		}
		return;
	}
	if (dict != NULL && strchr(name, '.') != NULL) {
		reset_entry(ctx, dict, strchr(name, '.') + 1, changes);
		return;
	}
	for (char *at = strchr(field, '-'); at != NULL; at = strchr(at, '-')) {
		*at = '_';
	}
	holder = holder_of(ctx, name, field, changes);
	REFUSE_IF(ctx,
		json_object_get(holder, field) != NULL &&
			!json_is_null(json_object_get(holder, field)),
		"--reset %s: that field also gets a value", name);
	ctx_set(ctx, holder, field, json_null());
}

static void take_resets(const struct ctx *ctx, json_t *changes, json_t *remove)
{
	FOREACH_VALUE (text, ctx, OPT_RESET) {
		const json_t *names = arg_items(ctx, "--reset", text);

		REFUSE_IF(ctx, json_array_size(names) == 0,
			"--reset \"%.60s\": must be FIELD[,FIELD ...]", text);
		FOREACH_ITEM (name, names) {
			reset_one(ctx, json_string_value(name), changes, remove);
		}
	}
}

json_t *definition_changes(const struct ctx *ctx, const blx_record *service, json_t *others)
{
	json_t *given = record_get(ctx, service, NULL);
	json_t *changes =
		KEEP(ctx, json_pack("{s:[], s:[]}", "add_constraints", "remove_constraints"));
	json_t *add = json_object_get(changes, "add_constraints");
	json_t *remove = json_object_get(changes, "remove_constraints");

	must_have_memory(ctx, json_object_update_new(changes, others) == 0, "read the options");
	take_fields(ctx, given, changes);
	take_constraints(ctx, json_object_get(given, "constraints"), add, remove);
	take_resets(ctx, changes, remove);
	REFUSE_IF(ctx,
		json_object_size(changes) == 2 &&
			json_array_size(add) + json_array_size(remove) == 0,
		"needs an option or a command to set");
	return changes;
}

/* A flag takes a value only if it stands for a boolean field. */
static const struct opt *option_of_word(const struct ctx *ctx, const char *word)
{
	char *name = ctx_format(ctx, "%.*s", (int)strcspn(word, "="), word);
	const json_t *row = json_object_get(definition_rows(ctx, BLX_RECORD_SERVICE), name);
	const char *text = definition_option(ctx, name, row)->text;
	const struct opt *opt = opt_find(ctx->verb->opts, text, strlen(text));

	REFUSE_IF(ctx, opt == NULL || (opt->arg == NULL && row == NULL),
		"\"%.80s\": must be FIELD=VALUE, where FIELD is an option without its dashes, or a "
		"program with an absolute path",
		word);
	return opt;
}

blx_record *definition_of_changes(struct ctx *ctx)
{
	struct opt_args *args = &ctx->args;

	while (args->words_count > 1 && args->words[1][strcspn(args->words[1], "/=")] == '=') {
		const char *word = args->words[1];
		const struct opt *opt = option_of_word(ctx, word);

		/* Both arrays have room for the whole command line. */
		args->given[args->given_count++] = (struct opt_given){opt, strchr(word, '=') + 1};
		args->words_count--;
		memmove(args->words + 1, args->words + 2, (args->words_count - 1) * sizeof word);
	}
	return definition_of_service(ctx);
}

VERB(svc_set, VERB_MEMBER)
{
	const blx_record *service = definition_of_changes(ctx);
	const char *changes = ctx_dump(ctx, definition_changes(ctx, service, json_object()));
	int rv = diff_done(ctx, "changed",
		CALL_JSON(ctx, blx_service_set, ctx->args.words[0], changes, ctx_left_ms(ctx)));

	obstacles_warn(ctx);
	data_warn(ctx);
	return rv;
}
