/* SPDX-License-Identifier: Apache-2.0 */
/* An upgrade goes by what the hosts have now, so a second run continues the first. */
#include "ops/vm/call.h"

#include "core/base/thread_create.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>

#define RESTART_MS (10 * 60 * 1000U)
#define ROLLOUT_MS (30 * 60 * 1000U)

struct restart {
	blx_client *client;
	const char *name; /* borrowed from the list of VMs */
	uint32_t timeout_ms;
	bool has_thread;
	pthread_t thread;
	blx_error error;
};

struct upgrade {
	struct vm_call call; /* about the current VM */
	blx_vm_upgrade_opts opts;
	json_t *done;          /* owned; its keys are the names that have had their step */
	struct restart *batch; /* owned; opts.parallel of them */
	size_t count;
};

void blx_vm_upgrade_opts_init(blx_vm_upgrade_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_vm_upgrade_opts)BLX_VM_UPGRADE_OPTS_INIT;
	}
}

static uint32_t wait_ms_or(const struct upgrade *upgrade, uint32_t usual_ms)
{
	return upgrade->opts.wait_ms != 0 ? upgrade->opts.wait_ms : usual_ms;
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

/* The thread takes none of the program's signals. */
static bool restart_spawn(struct restart *restart)
{
	sigset_t before;
	sigset_t all;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	restart->has_thread = blx__thread_create(&restart->thread, NULL, restart_run, restart) == 0;
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return restart->has_thread;
}

static int batch_wait(struct upgrade *upgrade, blx_error *error)
{
	int rv = 0;

	for (size_t i = 0; i < upgrade->count; i++) {
		struct restart *restart = &upgrade->batch[i];

		if (restart->has_thread) {
			(void)pthread_join(restart->thread, NULL);
		}
		if (restart->error.code != 0 && rv == 0) {
			rv = blx__error_set(error, restart->error.code,
				"restart %s: %s; no further VM is restarted", restart->name,
				restart->error.message);
		}
	}
	upgrade->count = 0;
	return rv;
}

/* The calling thread performs the last restart of a batch. */
static int batch_add(struct upgrade *upgrade, blx_error *error)
{
	struct restart *restart = &upgrade->batch[upgrade->count++];

	*restart = (struct restart){.client = upgrade->call.client,
		.name = upgrade->call.name,
		.timeout_ms = wait_ms_or(upgrade, RESTART_MS),
		.error = BLX_ERROR_INIT};
	if (upgrade->count < upgrade->opts.parallel && restart_spawn(restart)) {
		return 0;
	}
	(void)restart_run(restart);
	return batch_wait(upgrade, error);
}

/* ---- one VM --------------------------------------------------------------------- */

/* hash NULL: the definition stays. */
static int roll_out(struct upgrade *upgrade, const char *name, const char *hash, blx_error *error)
{
	blx_client *client = upgrade->call.client;
	uint32_t timeout_ms = upgrade->opts.timeout_ms;
	json_t *changes = json_pack("{s:s?}", "config_hash", hash);
	char *text = blx__json_text_dump(changes, JSON_COMPACT);
	int rv = text != NULL ? batch_wait(upgrade, error) : blx__vm_no_memory(error);

	if (rv == 0) {
		rv = hash != NULL
			     ? blx_deployment_set(client, name, text, timeout_ms, NULL, NULL, error)
			     : blx_rollout_restart(client, name, timeout_ms, error);
	}
	free(text);
	json_decref(changes);
	return rv != 0 ? rv
		       : blx_deployment_wait(
				 client, name, 0, wait_ms_or(upgrade, ROLLOUT_MS), error);
}

static int redefine(const struct vm_call *call, blx_record *vm, const char *hash, blx_error *error)
{
	int rv = blx_record_set_text(vm, "config_hash", hash, error);

	return rv != 0 ? rv
		       : blx_vm_define(call->client, call->name, vm, blx__vm_left_ms(call), error);
}

/* A restart that the host refuses would leave the VM Failed, now or after a crash. */
static int check_disks(const char *name, const json_t *runner, blx_error *error)
{
	const char *refusal = blx__field_string(runner, "refusal");
	const char *missing = blx__field_string(runner, "missing");

	if (refusal[0] != '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s could not boot its new runner, and stays as it is: %s", name, refusal);
	}
	if (missing[0] != '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s could not boot its new runner, and stays as it is: its disk %s does "
			"not exist",
			name, missing);
	}
	return 0;
}

static int take_runner(
	struct upgrade *upgrade, blx_record *vm, const json_t *runner, blx_error *error)
{
	const char *deployment = blx_record_text(vm, "copy_of");
	const char *defined = blx_record_text(vm, "config_hash");
	const char *hash = blx__field_string(runner, "hash");
	const char *booted = blx__field_string(runner, "booted");
	bool is_copy = deployment[0] != '\0';
	bool redefines = defined[0] != '\0' && strcmp(defined, hash) != 0;
	bool restarts =
		!upgrade->opts.no_restart &&
		blx_record_integer(vm, "wanted") == BLX_SERVICE_RUNNING &&
		((is_copy && redefines) || (booted[0] != '\0' && strcmp(booted, hash) != 0));
	const char *name = is_copy ? deployment : upgrade->call.name;
	int rv;

	if (!(restarts || (redefines && !is_copy)) ||
		json_object_get(upgrade->done, name) != NULL) {
		return 0;
	}
	rv = booted[0] != '\0' && !is_copy ? check_disks(name, runner, error) : 0;
	if (rv == 0 && json_object_set_new(upgrade->done, name, json_true()) != 0) {
		rv = blx__vm_no_memory(error);
	}
	if (rv == 0 && upgrade->opts.on_step != NULL) {
		upgrade->opts.on_step(name, hash, restarts, upgrade->opts.data);
	}
	if (rv != 0 || upgrade->opts.dry_run) {
		return rv;
	}
	if (is_copy) {
		return roll_out(upgrade, deployment, redefines ? hash : NULL, error);
	}
	rv = redefines ? redefine(&upgrade->call, vm, hash, error) : 0;
	return rv == 0 && restarts ? batch_add(upgrade, error) : rv;
}

/* Asks the node that has the VM or its disks, otherwise the client's member. */
static int upgrade_vm(struct upgrade *upgrade, blx_record *vm, blx_error *error)
{
	const struct vm_call *call = &upgrade->call;
	bool runs = blx_record_text(vm, "host_node")[0] != '\0';
	blx_error cause = BLX_ERROR_INIT;
	json_t *runner = NULL;
	int rv = blx__vm_ask_runner(call, blx_record_text(vm, runs ? "host_node" : "home"), &runner,
		runs ? error : &cause);

	if (rv != 0 && !runs) {
		blx__vm_notice(
			call, "%s does not run, and stays as it is: %s", call->name, cause.message);
		return 0;
	}
	rv = rv != 0 ? rv : take_runner(upgrade, vm, runner, error);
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

static bool is_selected(const blx_vm_upgrade_opts *opts, const char *name, const blx_record *vm)
{
	bool is = opts->names_count == 0;

	for (size_t i = 0; !is && i < opts->names_count; i++) {
		is = strcmp(opts->names[i], name) == 0 ||
		     strcmp(opts->names[i], blx_record_text(vm, "copy_of")) == 0;
	}
	return is && blx_record_integer(vm, "wanted") != BLX_SERVICE_UNKNOWN;
}

static int check_names(const blx_vm_upgrade_opts *opts, const blx_list *list, blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	for (size_t i = 0; i < opts->names_count; i++) {
		size_t k = 0;

		if (opts->names == NULL || opts->names[i] == NULL) {
			(void)blx__error_set(error, BLX_EINVAL, "upgrade VMs: a name is NULL");
			return BLX_EINVAL;
		}
		while (blx_list_at(list, k, &entry) == 0 && !is_named(entry.name, opts->names[i])) {
			k++;
		}
		if (k == blx_list_count(list)) {
			return blx__error_set(
				error, BLX_ENOENT, "there is no VM %s", opts->names[i]);
		}
	}
	return 0;
}

/* Reads each record again, because the restarts before it have taken their time. */
static int upgrade_all(struct upgrade *upgrade, const blx_list *list, blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	int rv = 0;
	int last;

	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		blx_record *vm = NULL;

		upgrade->call.name = entry.name;
		upgrade->call.deadline_ms = blx__timeout_begin(upgrade->opts.timeout_ms);
		rv = blx__vm_read(&upgrade->call, BLX_RECORD_VM, &vm, error);
		if (rv == BLX_ENOENT) {
			rv = 0;
		} else if (rv == 0 && is_selected(&upgrade->opts, entry.name, vm)) {
			rv = upgrade_vm(upgrade, vm, error);
		}
		blx_record_free(vm);
	}
	last = batch_wait(upgrade, rv == 0 ? error : NULL);
	return rv != 0 ? rv : last;
}

static int take_opts(struct upgrade *upgrade, const blx_vm_upgrade_opts *given, blx_error *error)
{
	blx_vm_upgrade_opts *opts = &upgrade->opts;

	if (BLX__WRITE_OPTS(opts, given, BLX_VM_UPGRADE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	opts->parallel += opts->parallel == 0;
	upgrade->call.on_notice = opts->on_notice;
	upgrade->call.data = opts->data;
	return opts->parallel <= BLX_VM_UPGRADE_PARALLEL_MAX
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "upgrade VMs: parallel must be at most %d",
				 BLX_VM_UPGRADE_PARALLEL_MAX);
}

int blx_vm_upgrade(blx_client *client, const blx_vm_upgrade_opts *opts, blx_error *error)
{
	blx_list_opts how = {.size = sizeof how, .consistency = BLX_READ_LINEARIZABLE};
	struct upgrade upgrade = {.call = {.client = client}};
	blx_list *list = NULL;
	int rv;

	BLX__ENTER(error);
	rv = take_opts(&upgrade, opts, error);
	how.timeout_ms = upgrade.opts.timeout_ms;
	rv = rv != 0 ? rv : blx_list_children(client, "/:vms", &how, &list, error);
	rv = rv != 0 ? rv : check_names(&upgrade.opts, list, error);
	if (rv == 0) {
		upgrade.done = json_object();
		upgrade.batch = calloc(upgrade.opts.parallel, sizeof *upgrade.batch);
		rv = upgrade.batch != NULL ? upgrade_all(&upgrade, list, error)
					   : blx__vm_no_memory(error);
	}
	free(upgrade.batch);
	json_decref(upgrade.done);
	blx_list_free(list);
	return blx__error_leave(rv, error);
}
