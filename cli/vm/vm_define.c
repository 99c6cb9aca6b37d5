/* SPDX-License-Identifier: Apache-2.0 */
/* vm define and import. */
#include "definition.h"
#include "diff.h"
#include "cli.h"
#include "unknown.h"
#include "vms.h"

/* ---- lists ---------------------------------------------------------------------- */

static int network_set(const struct ctx *ctx, json_t *network, const char *key, const char *text)
{
	char field[sizeof "networks." + BLX_NAME_SIZE];
	json_t *value = NULL;
	int rv;

	(void)snprintf(field, sizeof field, "networks.%s", key);
	if (strchr(field, '-') != NULL) {
		*strchr(field, '-') = '_';
	}
	if (text == NULL || strchr(text, ',') != NULL) {
		return fail_usage(ctx, "--interface: must be KEY=VALUE[,KEY=VALUE ...]");
	}
	rv = ctx_field(ctx, "--interface:", BLX_RECORD_VM, field, text, &value);
	return rv != EXIT_OK || json_object_set_new(network, strchr(field, '.') + 1, value) == 0
		       ? rv
		       : fail_with(ctx, BLX_ENOMEM, "networks");
}

static int network_of(const struct ctx *ctx, const char *text, json_t **ret_item)
{
	json_t *pairs = NULL;
	const char *key;
	json_t *value;
	int rv = ctx_pairs(ctx, "--interface", text, &pairs);

	*ret_item = json_object();
	json_object_foreach(pairs, key, value)
	{
		rv = rv != EXIT_OK ? rv
				   : network_set(ctx, *ret_item, key, json_string_value(value));
	}
	json_decref(pairs);
	return rv;
}

static int disk_of(const struct ctx *ctx, const char *text, json_t **ret_item)
{
	static const char *const kinds[] = {"local", "shared", "scratch", NULL};
	const char *comma = strrchr(text, ',');
	json_t *path = json_stringn(text, comma != NULL ? (size_t)(comma - text) : strlen(text));
	size_t kind = 0;

	if (json_string_length(path) == 0 ||
		(comma != NULL && blx_parse_name(comma + 1, kinds, &kind, NULL) != 0)) {
		json_decref(path);
		return fail_usage(
			ctx, "--disk \"%.80s\": must be PATH[,shared|local|scratch]", text);
	}
	*ret_item = kind == 2 ? path : json_pack("{s:o, s:b}", "path", path, "shared", kind == 1);
	return EXIT_OK;
}

/* Each --interface and --disk gives one item of a list. */
static int add_item(const struct ctx *ctx, const struct opt_given *given, json_t *fields)
{
	const char *field = "networks";
	json_t *item = NULL;
	int rv;

	if (strcmp(given->opt->name, "interface") == 0) {
		rv = network_of(ctx, given->value, &item);
	} else if (strcmp(given->opt->name, "disk") == 0) {
		rv = disk_of(ctx, given->value, &item);
		field = json_is_string(item) ? "scratch" : "disks";
	} else {
		return EXIT_OK;
	}
	if (json_object_get(fields, field) == NULL) {
		(void)json_object_set_new(fields, field, json_array());
	}
	return json_array_append_new(json_object_get(fields, field), item) == 0 || rv != EXIT_OK
		       ? rv
		       : fail_with(ctx, BLX_ENOMEM, "%s", field);
}

/* ---- a definition --------------------------------------------------------------- */

/* Returns the fields that options have set, for free(). vm has those that are no lists. */
static int given_fields(const struct ctx *ctx, const blx_record *vm, char **ret_text)
{
	json_t *fields = definition_defaults(BLX_RECORD_VM);
	json_t *whole = record_whole(vm);
	bool is_whole = json_object_update_existing(fields, whole) == 0;
	char option[DEFINITION_OPTION_SIZE];
	int rv = EXIT_OK;
	const char *field;
	json_t *value;

	json_object_foreach(whole, field, value)
	{
		if (json_array_size(value) == 0 &&
			!opt_flag(&ctx->args, definition_option(field, option))) {
			(void)json_object_del(fields, field);
		}
	}
	for (size_t i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		rv = add_item(ctx, &ctx->args.given[i], fields);
	}
	*ret_text = is_whole ? json_dumps(fields, JSON_COMPACT) : NULL;
	json_decref(fields);
	json_decref(whole);
	return rv != EXIT_OK || *ret_text != NULL ? rv
						  : fail_with(ctx, BLX_ENOMEM, "read the options");
}

static void on_notice(const char *text, void *data)
{
	hint(data, "%s", text);
}

static int send_fields(struct ctx *ctx, const char *fields, bool is_import)
{
	blx_vm_import_opts opts = {sizeof opts, ctx_left_ms(ctx),
		opt_flag(&ctx->args, "accept-disks"), opt_text(&ctx->args, "node"), fields,
		opt_text(&ctx->args, "copies"), on_notice, ctx};
	const char *heading =
		is_import || opts.copies != NULL ? "changed" : "replaced the whole definition";
	blx_error error = BLX_ERROR_INIT;
	char *diff = NULL;
	int rv = (is_import ? blx_vm_import : blx_vm_declare)(
		ctx->client, ctx->args.words[0], &opts, &diff, &error);

	rv = rv == 0 ? diff_done(ctx, heading, diff) : fail(ctx, &error);
	blx_vm_json_free(diff);
	return rv;
}

static int define(struct ctx *ctx, bool is_import)
{
	blx_record *vm = NULL;
	char *fields = NULL;
	int rv = ctx_connect(ctx);

	rv = rv != EXIT_OK ? rv : definition_create(ctx, BLX_RECORD_VM, &vm);
	rv = rv != EXIT_OK ? rv : definition_options(ctx, vm);
	rv = rv != EXIT_OK ? rv : given_fields(ctx, vm, &fields);
	rv = rv != EXIT_OK ? rv : send_fields(ctx, fields, is_import);
	if (rv == EXIT_OK && !opt_flag(&ctx->args, "copies")) {
		ctx_restart(ctx);
		unknown_warn(ctx, vm);
		vm_hint_tie(ctx, "");
	}
	free(fields);
	blx_record_free(vm);
	return rv;
}

static int vm_define(struct ctx *ctx)
{
	return define(ctx, false);
}

static const struct opt opts_vm_define[] = {OPTS_VM, {0}};

const struct verb verb_vm_define = {"vm", "define", "NAME", 1, 1, VERB_MEMBER,
	.summary = "define a VM, or replace its definition",
	.notes =
		"A new VM is stopped. Each node that may run it needs its runner. The keys of an\n"
		"interface are address, mac, vlan, tap, address-pool, mac-pool and vlan-pool.\n"
		"Every option that is not given returns to its default; what changes is printed.\n",
	.opts = opts_vm_define, .run = vm_define};

static int vm_import(struct ctx *ctx)
{
	return define(ctx, true);
}

static const struct opt opts_vm_import[] = {
	{"node", 0, "NODE", "the node that has the runner (that of the asked member)"},
	{"accept-disks", 0, NULL, "use the disks that its home or that node has now"},
	OPTS_VM,
	{0},
};

const struct verb verb_vm_import = {"vm", "import", "NAME", 1, 1, VERB_MEMBER,
	.summary = "define a VM from its runner on a node",
	.notes = "Takes the hash of the runner, and what it says of processors, memory, disks and\n"
		 "shares. Options come before that. The rest of an existing definition stays.\n",
	.opts = opts_vm_import, .run = vm_import};
