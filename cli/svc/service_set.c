/* SPDX-License-Identifier: Apache-2.0 */
/* svc set: turns its options into the changes of blx_service_set(). */
#include "constraints.h"
#include "definition.h"
#include "diff.h"
#include "records.h"
#include "unknown.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int added(const struct ctx *ctx, int rv)
{
	return rv == 0 ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "read the options");
}

/* given has the options, as "svc define" reads them. */
static int take_fields(const struct ctx *ctx, json_t *given, json_t *changes)
{
	json_t *fields = definition_defaults(BLX_RECORD_SERVICE);
	char option[DEFINITION_OPTION_SIZE];
	int rv = fields == NULL;
	const char *field;
	json_t *usual;

	json_object_foreach(fields, field, usual)
	{
		if (opt_flag(&ctx->args, definition_option(field, option))) {
			rv |= json_object_set(changes, field, json_object_get(given, field));
		}
	}
	json_decref(fields);
	if (ctx->args.words_count > 1) {
		rv |= json_object_set(changes, "command", json_object_get(given, "command"));
	}
	return added(ctx, rv);
}

/* Without --add and --remove, a constraint replaces those of its kind and key. */
static int take_constraints(const struct ctx *ctx, json_t *given, json_t *add, json_t *remove)
{
	bool adds = opt_flag(&ctx->args, "add");
	bool removes = opt_flag(&ctx->args, "remove");
	json_t *constraint;
	size_t i;
	int rv = 0;

	if (adds && removes) {
		return fail_usage(ctx, "--add and --remove exclude each other");
	}
	if ((adds || removes) && json_array_size(given) == 0) {
		return fail_usage(ctx, "--%s needs a constraint, such as --not-on NODE",
			adds ? "add" : "remove");
	}
	json_array_foreach(given, i, constraint)
	{
		const char *kind = json_string_value(json_object_get(constraint, "kind"));
		const char *opposite = constraints_opposite(kind);
		json_t *key = json_object_get(constraint, "key");

		rv |= json_array_append(removes ? remove : add, constraint);
		if (!adds && !removes) {
			rv |= json_array_append_new(
				remove, json_pack("{s:s, s:O}", "kind", kind, "key", key));
		}
		/* No node could both have and lack a label. */
		if (!adds && !removes && opposite != NULL &&
			json_array_size(json_object_get(constraint, "values")) == 0) {
			rv |= json_array_append_new(
				remove, json_pack("{s:s, s:O}", "kind", opposite, "key", key));
		}
	}
	return added(ctx, rv);
}

static int reset_entry(const struct ctx *ctx, const char *field, const char *name, json_t *changes)
{
	int rv = json_object_get(changes, field) != NULL
			 ? 0
			 : json_object_set_new(changes, field, json_object());
	json_t *entries = json_object_get(changes, field);

	if (json_is_string(json_object_get(entries, name))) {
		return fail_usage(
			ctx, "--reset %s.%.64s: that entry also gets a value", field, name);
	}
	return added(ctx,
		json_is_null(entries) ? 0 : rv | json_object_set_new(entries, name, json_null()));
}

/* Returns the field if name begins with it, or with its option, and then ends or has a dot. */
static const char *dict_of(const char *name)
{
	static const char *const fields[] = {"env", "secrets", "files"};
	char option[DEFINITION_OPTION_SIZE];
	size_t len = strcspn(name, ".");

	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		if (len >= strlen(definition_option(fields[i], option)) &&
			strncmp(name, fields[i], len) == 0) {
			return fields[i];
		}
	}
	return NULL;
}

static int reset_one(const struct ctx *ctx, const char *name, json_t *changes, json_t *remove)
{
	const char *kind = constraints_kind_of(name);
	const char *dict = dict_of(name);
	char field[DEFINITION_OPTION_SIZE];
	json_t *fields;
	bool is_field;

	if (kind != NULL) {
		int rv = json_array_append_new(remove, json_pack("{s:s}", "kind", kind));

		if (constraints_opposite(kind) != NULL) {
			kind = strcmp(name, "label") == 0 ? "label-exists" : "label-absent";
			rv |= json_array_append_new(remove, json_pack("{s:s}", "kind", kind));
		}
		return added(ctx, rv);
	}
	if (dict != NULL && strchr(name, '.') != NULL) {
		return reset_entry(ctx, dict, strchr(name, '.') + 1, changes);
	}
	(void)snprintf(field, sizeof field, "%s", dict != NULL ? dict : name);
	for (char *at = strchr(field, '-'); at != NULL; at = strchr(at, '-')) {
		*at = '_';
	}
	fields = definition_defaults(BLX_RECORD_SERVICE);
	is_field = json_object_get(fields, field) != NULL;
	json_decref(fields);
	if (json_object_get(changes, field) != NULL && is_field &&
		!json_is_null(json_object_get(changes, field))) {
		return fail_usage(ctx, "--reset %s: that field also gets a value", name);
	}
	if (is_field) {
		return added(ctx, json_object_set_new(changes, field, json_null()));
	}
	return fail_usage(ctx,
		"--reset \"%.40s\": must be command, constraints, or an option of \"svc define\" "
		"without its dashes",
		name);
}

static int take_resets(const struct ctx *ctx, json_t *changes, json_t *remove)
{
	size_t i;
	int rv = EXIT_OK;

	for (i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		const struct opt_given *given = &ctx->args.given[i];
		json_t *names;
		size_t k;

		if (strcmp(given->opt->name, "reset") != 0) {
			continue;
		}
		rv = ctx_items(ctx, "--reset", given->value, &names);
		if (rv == EXIT_OK && json_array_size(names) == 0) {
			rv = fail_usage(
				ctx, "--reset \"%.60s\": must be FIELD[,FIELD ...]", given->value);
		}
		for (k = 0; rv == EXIT_OK && k < json_array_size(names); k++) {
			rv = reset_one(
				ctx, json_string_value(json_array_get(names, k)), changes, remove);
		}
		json_decref(names);
	}
	return rv;
}

int definition_changes(
	const struct ctx *ctx, const blx_record *service, json_t *others, json_t **ret_changes)
{
	json_t *given = record_whole(service);
	json_t *changes = json_pack("{s:[], s:[]}", "add_constraints", "remove_constraints");
	json_t *add = json_object_get(changes, "add_constraints");
	json_t *remove = json_object_get(changes, "remove_constraints");
	int rv = added(ctx, given == NULL || json_object_update(changes, others) != 0);

	rv = rv != EXIT_OK ? rv : take_fields(ctx, given, changes);
	rv = rv != EXIT_OK
		     ? rv
		     : take_constraints(ctx, json_object_get(given, "constraints"), add, remove);
	rv = rv != EXIT_OK ? rv : take_resets(ctx, changes, remove);
	if (rv == EXIT_OK && json_object_size(changes) == 2 &&
		json_array_size(add) + json_array_size(remove) == 0) {
		rv = fail_usage(ctx, "needs an option or a command to set");
	}
	if (rv == EXIT_OK) {
		*ret_changes = json_incref(changes);
	}
	json_decref(given);
	json_decref(others);
	json_decref(changes);
	return rv;
}

/* Free *ret_text with free(). */
static int changes_of(const struct ctx *ctx, const blx_record *service, char **ret_text)
{
	json_t *changes = NULL;
	int rv = definition_changes(ctx, service, json_object(), &changes);

	if (rv == EXIT_OK) {
		*ret_text = json_dumps(changes, JSON_COMPACT);
		rv = added(ctx, *ret_text == NULL);
	}
	json_decref(changes);
	return rv;
}

static int svc_set(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	blx_record *service = NULL;
	char *changes = NULL;
	char *diff = NULL;
	int rv = definition_of_service(ctx, &service);

	rv = rv != EXIT_OK ? rv : changes_of(ctx, service, &changes);
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	if (rv == EXIT_OK) {
		rv = blx_service_set(ctx->client, ctx->args.words[0], changes, ctx_left_ms(ctx),
			     &diff, &error) == 0
			     ? diff_done(ctx, "changed", diff)
			     : fail(ctx, &error);
	}
	if (rv == EXIT_OK && !opt_flag(&ctx->args, "remove")) {
		unknown_warn(ctx, service);
	}
	blx_free(diff);
	free(changes);
	blx_record_free(service);
	return rv;
}

static const struct opt opts_set[] = {OPTS_DEFINE, OPTS_SET, {0}};

const struct verb verb_svc_set = {"svc", "set", "NAME [-- PROGRAM [ARGUMENT ...]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER,
	.summary = "change single fields of a definition, and keep the others",
	.notes = "A constraint replaces those of its option and key, unless --add or --remove is\n"
		 "given: \"svc set web --add --not-on n2\". A command or stop timeout applies "
		 "from\n"
		 "the next start or \"svc restart\"; until then \"svc status\" says \"restart\n"
		 "pending\". Resources and constraints count from the next placement.\n"
		 "--env, --secret and --file keep the other entries; \"--reset env.PORT\" removes "
		 "one.\n",
	.opts = opts_set, .run = svc_set};
