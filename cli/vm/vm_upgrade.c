/* SPDX-License-Identifier: Apache-2.0 */
/* vm upgrade. It goes by what the hosts have now, so a second run continues the first. */
#include "cli.h"
#include "vms.h"

#include <pthread.h>

#define PARALLEL_MAX 64

/* For a batch of restarts, and for the rollout of a deployment, without --timeout. */
#define RESTART_MS (10 * 60 * 1000U)
#define ROLLOUT_MS (30 * 60 * 1000U)

struct restart {
	blx_client *client;
	const char *name; /* borrowed from the list of VMs */
	uint32_t timeout_ms;
	pthread_t thread;
	blx_error error;
};

struct upgrade {
	struct ctx *ctx;
	bool is_dry_run;
	size_t parallel;
	json_t *done; /* owned: by name, what was changed or would be */
	struct restart batch[PARALLEL_MAX];
	size_t count;
};

static uint32_t timeout_or(const struct ctx *ctx, uint32_t usual_ms)
{
	return opt_flag(&ctx->args, "timeout") ? ctx->timeout_ms : usual_ms;
}

/* ---- restarts ------------------------------------------------------------------- */

static void *restart_run(void *data)
{
	struct restart *restart = data;
	blx_vm_opts opts = BLX_VM_OPTS_INIT;

	opts.wait = 1;
	opts.timeout_ms = restart->timeout_ms;
	(void)blx_vm_restart(restart->client, restart->name, &opts, &restart->error);
	return NULL;
}

static int batch_wait(struct upgrade *upgrade)
{
	int rv = EXIT_OK;

	for (size_t i = 0; i < upgrade->count; i++) {
		struct restart *restart = &upgrade->batch[i];

		(void)pthread_join(restart->thread, NULL);
		if (restart->error.code != 0 && rv == EXIT_OK) {
			rv = fail_with(upgrade->ctx, restart->error.code,
				"restart %s: %s; no further VM is restarted", restart->name,
				restart->error.message);
		}
	}
	upgrade->count = 0;
	return rv;
}

static int batch_add(struct upgrade *upgrade, const char *name)
{
	struct restart *restart = &upgrade->batch[upgrade->count];

	*restart = (struct restart){.client = upgrade->ctx->client,
		.name = name,
		.timeout_ms = timeout_or(upgrade->ctx, RESTART_MS),
		.error = BLX_ERROR_INIT};
	if (pthread_create(&restart->thread, NULL, restart_run, restart) != 0) {
		return fail_with(upgrade->ctx, BLX_ENOMEM, "restart %s", name);
	}
	return ++upgrade->count == upgrade->parallel ? batch_wait(upgrade) : EXIT_OK;
}

/* ---- one VM --------------------------------------------------------------------- */

/* hash NULL: the definition stays. */
static int roll_out(struct upgrade *upgrade, const char *name, const char *hash)
{
	struct ctx *ctx = upgrade->ctx;
	json_t *changes = json_pack("{s:s?}", "config_hash", hash);
	char *text = json_dumps(changes, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	int rv = batch_wait(upgrade);

	ctx_restart(ctx);
	if (rv == EXIT_OK && ((hash != NULL ? blx_deployment_set(ctx->client, name, text,
						      ctx_left_ms(ctx), NULL, NULL, &error)
					    : blx_rollout_restart(ctx->client, name,
						      ctx_left_ms(ctx), &error)) != 0 ||
				     blx_deployment_wait(ctx->client, name, 0,
					     timeout_or(ctx, ROLLOUT_MS), &error) != 0)) {
		rv = fail(ctx, &error);
	}
	free(text);
	json_decref(changes);
	return rv;
}

static int redefine(struct ctx *ctx, const char *name, blx_record *vm, const char *hash)
{
	blx_error error = BLX_ERROR_INIT;

	return blx_record_set_text(vm, "config_hash", hash, &error) == 0 &&
			       blx_vm_define(ctx->client, name, vm, ctx_left_ms(ctx), &error) == 0
		       ? EXIT_OK
		       : fail(ctx, &error);
}

/* A restart that the host refuses would leave the VM Failed. */
static int check_disks(const struct ctx *ctx, const char *name, const json_t *runner)
{
	const char *refusal = status_text(runner, "refusal");
	const char *missing = status_text(runner, "missing");

	if (refusal[0] != '\0') {
		return fail_with(ctx, BLX_ECONFLICT,
			"%s could not boot its new runner, and stays as it is: %s", name, refusal);
	}
	return missing[0] == '\0' ? EXIT_OK
				  : fail_with(ctx, BLX_ECONFLICT,
					    "%s could not boot its new runner, and stays as it is: "
					    "its disk %s does not exist",
					    name, missing);
}

static int take_runner(
	struct upgrade *upgrade, const char *name, blx_record *vm, const json_t *runner)
{
	struct ctx *ctx = upgrade->ctx;
	const char *deployment = blx_record_text(vm, "copy_of");
	const char *defined = blx_record_text(vm, "config_hash");
	const char *hash = status_text(runner, "hash");
	const char *booted = status_text(runner, "booted");
	bool is_copy = deployment[0] != '\0';
	bool redefines = defined[0] != '\0' && strcmp(defined, hash) != 0;
	bool restarts =
		!opt_flag(&ctx->args, "no-restart") &&
		blx_record_integer(vm, "wanted") == BLX_SERVICE_RUNNING &&
		((is_copy && redefines) || (booted[0] != '\0' && strcmp(booted, hash) != 0));
	const char *shown = is_copy ? deployment : name;
	int rv = EXIT_OK;

	if (!(restarts || (redefines && !is_copy)) ||
		json_object_get(upgrade->done, shown) != NULL) {
		return EXIT_OK;
	}
	if (restarts && !is_copy && (rv = check_disks(ctx, name, runner)) != EXIT_OK) {
		return rv;
	}
	(void)json_object_set_new(
		upgrade->done, shown, json_pack("{s:s, s:b}", "runner", hash, "restart", restarts));
	if (!ctx->json) {
		out_printf("%s: %s %s\n", shown, restarts ? "restarts on" : "gets", hash);
	}
	if (upgrade->is_dry_run) {
		return EXIT_OK;
	}
	if (is_copy) {
		return roll_out(upgrade, deployment, redefines ? hash : NULL);
	}
	rv = redefines ? redefine(ctx, name, vm, hash) : EXIT_OK;
	return rv == EXIT_OK && restarts ? batch_add(upgrade, name) : rv;
}

/* Asks the node that has the VM or its disks, otherwise this member's own. */
static int upgrade_vm(struct upgrade *upgrade, const char *name, blx_record *vm)
{
	const char *node = blx_record_text(vm, "host_node");
	blx_error error = BLX_ERROR_INIT;
	char asked[BLX_NAME_SIZE];
	json_t *runner;
	int rv = EXIT_OK;

	node = node[0] != '\0' ? node : blx_record_text(vm, "home");
	if (node[0] == '\0') {
		rv = vm_asked_member(upgrade->ctx, asked);
		node = asked;
	}
	if (rv != EXIT_OK) {
		return rv;
	}
	runner = vm_runner(upgrade->ctx, name, node, &error);
	if (runner == NULL && blx_record_text(vm, "host_node")[0] == '\0') {
		hint(upgrade->ctx, "%s does not run, and stays as it is: %s", name, error.message);
		return EXIT_OK;
	}
	rv = runner != NULL ? take_runner(upgrade, name, vm, runner) : fail(upgrade->ctx, &error);
	json_decref(runner);
	return rv;
}

/* ---- all of them ---------------------------------------------------------------- */

/* A copy is named after its deployment. */
static bool is_named(const char *vm, const char *word)
{
	size_t len = strlen(word);

	return strncmp(vm, word, len) == 0 && (vm[len] == '\0' || vm[len] == '.');
}

static bool is_selected(const struct ctx *ctx, const char *name, const blx_record *vm)
{
	bool is = ctx->args.words_count == 0;

	for (size_t i = 0; !is && i < ctx->args.words_count; i++) {
		is = strcmp(ctx->args.words[i], name) == 0 ||
		     strcmp(ctx->args.words[i], blx_record_text(vm, "copy_of")) == 0;
	}
	return is && blx_record_integer(vm, "wanted") != BLX_SERVICE_UNKNOWN;
}

static int check_names(const struct ctx *ctx, const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	for (size_t i = 0; i < ctx->args.words_count; i++) {
		size_t k = 0;

		while (blx_list_at(list, k, &entry) == 0 &&
			!is_named(entry.name, ctx->args.words[i])) {
			k++;
		}
		if (k == blx_list_count(list)) {
			return fail_with(ctx, BLX_ENOENT, "there is no VM %s", ctx->args.words[i]);
		}
	}
	return EXIT_OK;
}

/* Reads each record again, because the restarts before it have taken their time. */
static int upgrade_all(struct upgrade *upgrade, const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	struct ctx *ctx = upgrade->ctx;
	int rv = EXIT_OK;
	int last;

	for (size_t i = 0; rv == EXIT_OK && blx_list_at(list, i, &entry) == 0; i++) {
		blx_error error = BLX_ERROR_INIT;
		blx_record *vm = NULL;
		blx_read_opts opts;

		ctx_restart(ctx);
		opts = ctx_read_opts(ctx);
		opts.consistency = BLX_READ_LINEARIZABLE;
		if (blx_record_get(ctx->client, BLX_RECORD_VM, entry.name, &opts, &vm, &error) !=
			0) {
			rv = error.code == BLX_ENOENT ? EXIT_OK : fail(ctx, &error);
		} else if (is_selected(ctx, entry.name, vm)) {
			rv = upgrade_vm(upgrade, entry.name, vm);
		}
		blx_record_free(vm);
	}
	last = batch_wait(upgrade);
	return rv != EXIT_OK ? rv : last;
}

static int vm_upgrade(struct ctx *ctx)
{
	static struct upgrade upgrade;
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	uint64_t parallel = 1;
	int rv = ctx_number(ctx, "parallel", 1, PARALLEL_MAX, &parallel);

	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	if (rv != EXIT_OK) {
		return rv;
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = BLX_READ_LINEARIZABLE;
	if (blx_list_children(ctx->client, "/:vms", &opts, &list, &error) != 0) {
		return fail(ctx, &error);
	}
	upgrade.ctx = ctx;
	upgrade.is_dry_run = opt_flag(&ctx->args, "dry-run");
	upgrade.parallel = (size_t)parallel;
	upgrade.done = json_object();
	rv = check_names(ctx, list);
	rv = rv != EXIT_OK ? rv : upgrade_all(&upgrade, list);
	if (rv == EXIT_OK && ctx->json) {
		rv = out_json(ctx, json_incref(upgrade.done));
	}
	json_decref(upgrade.done);
	blx_list_free(list);
	return rv;
}

static const struct opt opts_upgrade[] = {
	{"parallel", 0, "N", "VMs that restart at a time (1)"},
	{"no-restart", 0, NULL, "only let the definitions name the new runners"},
	{"dry-run", 0, NULL, "change nothing; print what would be done"},
	{0},
};

const struct verb verb_vm_upgrade = {"vm", "upgrade", "[NAME ...]", 0, VERB_WORDS_ANY,
	VERB_MEMBER | VERB_LONG | VERB_SAME,
	.summary = "restart VMs onto their new runners, a few at a time",
	.notes = "Without a name, takes all VMs. Each one must run and pass its check before the\n"
		 "next restarts. --timeout limits each step (10m, or 30m for a deployment).\n",
	.opts = opts_upgrade, .run = vm_upgrade};
