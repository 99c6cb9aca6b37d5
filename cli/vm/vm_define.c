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

/* Takes ownership of the list. An empty one leaves the field as it is. */
static int set_list(const struct ctx *ctx, blx_record *vm, const char *field, json_t *list)
{
	char *text = json_dumps(list, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	int rv = EXIT_OK;

	if (text == NULL) {
		rv = fail_with(ctx, BLX_ENOMEM, "%s", field);
	} else if (json_array_size(list) > 0 && blx_record_set_json(vm, field, text, &error) != 0) {
		rv = fail(ctx, &error);
	}
	free(text);
	json_decref(list);
	return rv;
}

/* An option that may be given several times, once for each item of a list. */
struct list_option {
	const char *name;
	const char *field;
	int (*parse)(const struct ctx *ctx, const char *text, json_t **ret_item);
};

static int set_items(const struct ctx *ctx, blx_record *vm, const struct list_option *option)
{
	json_t *list = json_array();
	int rv = EXIT_OK;

	for (size_t i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		json_t *item = NULL;

		if (strcmp(ctx->args.given[i].opt->name, option->name) != 0) {
			continue;
		}
		rv = option->parse(ctx, ctx->args.given[i].value, &item);
		if (json_array_append_new(list, item) != 0 && rv == EXIT_OK) {
			rv = fail_with(ctx, BLX_ENOMEM, "%s", option->field);
		}
	}
	if (rv != EXIT_OK) {
		json_decref(list);
		return rv;
	}
	return set_list(ctx, vm, option->field, list);
}

/* ---- a definition --------------------------------------------------------------- */

/* Returns NULL, with the exit code, if the record cannot be read. *ret_rv 0: there is none. */
static blx_record *stored_vm(struct ctx *ctx, int *ret_rv)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_error error = BLX_ERROR_INIT;
	blx_record *vm = NULL;
	int code;

	opts.consistency = BLX_READ_LINEARIZABLE;
	code = blx_record_get(ctx->client, BLX_RECORD_VM, ctx->args.words[0], &opts, &vm, &error);
	*ret_rv = code == 0 || code == BLX_ENOENT ? EXIT_OK : fail(ctx, &error);
	return vm;
}

/* Local disks stay where the stored record has them. Otherwise they are on the node, which may be
 * NULL. */
static int set_home(struct ctx *ctx, blx_record *vm, const char *node)
{
	const char *home = opt_text(&ctx->args, "home");
	blx_error error = BLX_ERROR_INIT;
	blx_record *stored = NULL;
	int rv = EXIT_OK;

	if (home == NULL && vm_has_local_disks(vm)) {
		stored = stored_vm(ctx, &rv);
		home = stored != NULL && blx_record_text(stored, "home")[0] != '\0'
			       ? blx_record_text(stored, "home")
			       : node;
	}
	if (rv == EXIT_OK &&
		blx_record_set_text(vm, "home", home != NULL ? home : "", &error) != 0) {
		rv = fail(ctx, &error);
	}
	blx_record_free(stored);
	return rv;
}

/* Adds the options to the record, and defines the VM by it. node and runner may be NULL. */
static int define(struct ctx *ctx, blx_record *vm, const char *node, const json_t *runner)
{
	static const struct list_option networks = {"interface", "networks", network_of};
	blx_error error = BLX_ERROR_INIT;
	char *diff = NULL;
	int rv;

	/* An imported CID may belong to another VM. */
	if (opt_text(&ctx->args, "cid-pool") != NULL) {
		(void)blx_record_set_integer(vm, "vsock_cid", 0, NULL);
	}
	rv = definition_options(ctx, vm);
	rv = rv != EXIT_OK ? rv : set_items(ctx, vm, &networks);
	rv = rv != EXIT_OK || runner == NULL ? rv : vm_addresses_check(ctx, runner, vm);
	rv = rv != EXIT_OK ? rv : vm_set_disks(ctx, vm, runner);
	if (rv == EXIT_OK && opt_flag(&ctx->args, "copies")) {
		return vm_define_copies(ctx, vm, node != NULL);
	}
	rv = rv != EXIT_OK ? rv : set_home(ctx, vm, node);
	if (rv != EXIT_OK) {
		return rv;
	}
	rv = blx_vm_replace(ctx->client, ctx->args.words[0], vm, ctx_left_ms(ctx), &diff, &error) ==
			     0
		     ? diff_done(ctx, node != NULL ? "changed" : "replaced the whole definition",
			       diff)
		     : fail(ctx, &error);
	if (rv == EXIT_OK) {
		unknown_warn(ctx, vm);
		vm_hint_tie(ctx, "");
	}
	blx_free(diff);
	return rv;
}

static int vm_define(struct ctx *ctx)
{
	blx_record *vm = NULL;
	int rv = ctx_connect(ctx);

	rv = rv != EXIT_OK ? rv : definition_create(ctx, BLX_RECORD_VM, &vm);
	rv = rv != EXIT_OK ? rv : define(ctx, vm, NULL, NULL);
	blx_record_free(vm);
	return rv;
}

static const struct opt opts_vm_define[] = {OPTS_VM, {0}};

const struct verb verb_vm_define = {"vm", "define", "NAME", 1, 1, VERB_MEMBER,
	.summary = "define a VM, or replace its definition",
	.notes =
		"A new VM is stopped. Each node that may run it needs its runner. The keys of an\n"
		"interface are address, mac, vlan, tap, address-pool, mac-pool and vlan-pool.\n"
		"Every option that is not given returns to its default; what changes is printed.\n",
	.opts = opts_vm_define, .run = vm_define};

/* ---- import --------------------------------------------------------------------- */

static int take_runner(const struct ctx *ctx, const json_t *runner, blx_record *vm)
{
	static const char *const numbers[] = {"cpu", "memory", "vsock_cid"};
	const char *hash = json_string_value(json_object_get(runner, "hash"));
	blx_error error = BLX_ERROR_INIT;
	int code = blx_record_set_text(vm, "config_hash", hash != NULL ? hash : "", &error);
	size_t i;

	for (i = 0; code == 0 && i < sizeof numbers / sizeof numbers[0]; i++) {
		json_int_t number = json_integer_value(json_object_get(runner, numbers[i]));

		code = number > 0 ? blx_record_set_integer(vm, numbers[i], number, &error) : 0;
	}
	if (code != 0) {
		return fail(ctx, &error);
	}
	if (blx_record_integer(vm, "memory") == 0 && opt_text(&ctx->args, "memory") == NULL) {
		hint(ctx, "the runner does not say what it needs: reserve that by --cpu and "
			  "--memory");
	}
	return EXIT_OK;
}

/* Until its first start, the volumes of a VM are those that its home or the asked node has. */
static int identify_disks(
	struct ctx *ctx, const blx_record *vm, const char *node, const json_t *runner)
{
	const char *home = blx_record_text(vm, "home");
	bool is_asked = opt_flag(&ctx->args, "accept-disks");
	blx_error error = BLX_ERROR_INIT;
	json_t *at_home;
	int rv;

	if (!is_asked && blx_record_integer(vm, "epoch") != 0) {
		return EXIT_OK;
	}
	if (home[0] == '\0' || strcmp(home, node) == 0) {
		rv = vm_accept_disks(ctx, node, runner);
		/* The record of a removed VM no longer says where its guest ran last. */
		if (rv == EXIT_OK && home[0] != '\0' && !is_asked &&
			opt_text(&ctx->args, "home") == NULL) {
			vm_hint_newer_images(ctx, home, runner);
		}
		return rv;
	}
	at_home = vm_runner(ctx, ctx->args.words[0], home, &error);
	if (at_home == NULL) {
		return is_asked ? fail(ctx, &error) : EXIT_OK;
	}
	rv = vm_accept_disks(ctx, home, at_home);
	json_decref(at_home);
	return rv;
}

/* The local disks of a VM that has run are where it ran, whichever member is asked. */
static int import_runner(struct ctx *ctx, blx_record *vm, const char *node, const json_t *runner)
{
	char last[BLX_NAME_SIZE] = "";
	int rv = take_runner(ctx, runner, vm);

	if (rv == EXIT_OK && opt_flag(&ctx->args, "accept-disks") && !vm_is_at_rest(vm)) {
		return fail_with(ctx, BLX_ECONFLICT,
			"--accept-disks needs a stopped VM: stop it first (vm stop)");
	}
	if (status_text(runner, "unknown")[0] != '\0') {
		hint(ctx, "the runner is not understood: %s", status_text(runner, "unknown"));
	}
	if (blx_record_integer(vm, "epoch") != 0 && opt_text(&ctx->args, "node") == NULL) {
		vm_last_node(ctx, vm, last);
	}
	rv = rv != EXIT_OK ? rv : define(ctx, vm, last[0] != '\0' ? last : node, runner);
	return rv != EXIT_OK || opt_flag(&ctx->args, "copies")
		       ? rv
		       : identify_disks(ctx, vm, node, runner);
}

/* Keeps what the runner does not say of a VM that is defined already. */
static int vm_import(struct ctx *ctx)
{
	const char *node = opt_text(&ctx->args, "node");
	char asked[BLX_NAME_SIZE];
	blx_error error = BLX_ERROR_INIT;
	blx_record *vm = NULL;
	json_t *runner = NULL;
	int rv = ctx_connect(ctx);

	if (rv == EXIT_OK && node == NULL) {
		rv = vm_asked_member(ctx, asked);
		node = asked;
	}
	if (rv == EXIT_OK) {
		runner = vm_runner(ctx, ctx->args.words[0], node, &error);
		rv = runner != NULL ? EXIT_OK : fail(ctx, &error);
	}
	if (rv == EXIT_OK) {
		vm = stored_vm(ctx, &rv);
	}
	rv = rv != EXIT_OK || vm != NULL ? rv : definition_create(ctx, BLX_RECORD_VM, &vm);
	rv = rv != EXIT_OK ? rv : import_runner(ctx, vm, node, runner);
	json_decref(runner);
	blx_record_free(vm);
	return rv;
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
