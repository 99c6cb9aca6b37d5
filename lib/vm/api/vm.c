/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, stops and restarts VMs. */
#include "workload/define/vm.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "workload/api/service.h"
#include "store/record/vm/vm.h"
#include "store/record/service/outcome.h"

#include <stdio.h>
#include <string.h>

struct wish {
	const char *name;
	blx_vm_opts opts;
	union blx__definition *definition; /* owned; NULL: none */
	uint64_t until_ns;
	blx__change_fn *change;
	int wanted;
	int64_t request; /* that the change has made or found open; 0: none */
};

void blx_vm_opts_init(blx_vm_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_vm_opts)BLX_VM_OPTS_INIT;
	}
}

/* ---- changes -------------------------------------------------------------------- */

static int change_start(void *record, int exists, void *data, blx_error *error)
{
	const struct wish *wish = data;
	struct blx__vm *vm = record;
	int rv = 0;

	if (vm->wanted == BLX_SERVICE_RUNNING && vm->reason == BLX_REASON_GATE_PENDING &&
		wish->opts.force && wish->definition == NULL) {
		vm->forced = 1;
		return 0;
	}
	if (vm->wanted == BLX_SERVICE_RUNNING) {
		return blx__error_set(error, BLX_ERESERVED,
			BLX__TEXT_RESERVATION_FAILED ": %s was already started%s%s", wish->name,
			vm->started_by[0] != '\0' ? " by " : "", vm->started_by);
	}
	if (blx__vm_is_managed(vm) && !blx__vm_is_at_rest(vm)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"start %s: it has not stopped yet; wait for that (vm stop --wait)",
			wish->name);
	}
	if (wish->definition != NULL) {
		rv = blx__vm_definition_take(wish->name, &wish->definition->vm, vm, error);
	} else if (!blx__vm_is_managed(vm)) {
		rv = blx__vm_absent(error, wish->name);
	}
	blx__vm_set_running(vm, &wish->opts);
	return rv;
}

static int change_stop(void *record, int exists, void *data, blx_error *error)
{
	const struct wish *wish = data;
	struct blx__vm *vm = record;

	if (!blx__vm_is_managed(vm)) {
		return blx__vm_absent(error, wish->name);
	}
	if (vm->wanted == BLX_SERVICE_STOPPED) {
		return 1;
	}
	vm->wanted = BLX_SERVICE_STOPPED;
	(void)blx__requests_add(&vm->requests, vm->wanted);
	return 0;
}

static int change_restart(void *record, int exists, void *data, blx_error *error)
{
	struct wish *wish = data;
	struct blx__vm *vm = record;

	if (!blx__vm_is_managed(vm)) {
		return blx__vm_absent(error, wish->name);
	}
	if (vm->wanted != BLX_SERVICE_RUNNING) {
		return blx__error_set(
			error, BLX_ECONFLICT, "restart %s: it is stopped; start it", wish->name);
	}
	vm->restart++;
	(void)blx__requests_add(&vm->requests, vm->wanted);
	return 0;
}

static int change_and_note(void *record, int exists, void *data, blx_error *error)
{
	const struct blx__vm *vm = record;
	struct wish *wish = data;
	int rv = wish->change(record, exists, wish, error);

	wish->request = blx__requests_open(&vm->requests, wish->wanted);
	return rv;
}

/* ---- the calls ------------------------------------------------------------------ */

static int check_start(blx_client *client, struct wish *wish, blx_error *error)
{
	const blx_vm_opts *opts = &wish->opts;

	if (opts->by != NULL && strlen(opts->by) >= BLX__HASH_SIZE) {
		return blx__error_set(error, BLX_EINVAL,
			"start a VM: by must have at most %d bytes", BLX__HASH_SIZE - 1);
	}
	if (opts->node != NULL && client != NULL &&
		(strlen(opts->node) >= BLX_NAME_SIZE ||
			blx__record_check(client, BLX_RECORD_HOST, opts->node,
				blx__left_ms(wish->until_ns)) == BLX_ENOENT)) {
		return blx__error_set(
			error, BLX_ENOENT, "start a VM: there is no node %.64s", opts->node);
	}
	return opts->definition != NULL ? blx__definition_unwrap(opts->definition, BLX_RECORD_VM,
						  &wish->definition, error)
					: 0;
}

static int want(blx_client *client, const char *name, const blx_vm_opts *opts,
	blx__change_fn *change, blx_error *error)
{
	BLX__WRITES(error);

	struct wish wish = {.name = name,
		.change = change,
		.wanted = change == change_stop ? BLX_SERVICE_STOPPED : BLX_SERVICE_RUNNING};
	struct blx__request_wait wait = {.name = name, .vm_opts = &wish.opts};
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (BLX__OPTS(&wish.opts, opts, BLX_VM_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	wish.until_ns = blx__until_ns(wish.opts.timeout_ms);
	rv = change == change_start ? check_start(client, &wish, &why) : 0;
	if (rv == 0) {
		rv = blx__record_change(
			client, BLX_RECORD_VM, name, wish.until_ns, change_and_note, &wish, &why);
	}
	blx__free(wish.definition);
	if (rv != 0) {
		(void)blx__consensus_failed(rv, &why);
		blx__error_copy(error, &why);
		return rv;
	}
	BLX__WRITTEN();
	wait.wanted = wish.wanted;
	wait.request = wish.request;
	wait.until_ns = wish.until_ns;
	return wish.opts.wait ? blx__request_wait(client, &wait, error) : 0;
}

int blx_vm_start(blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_start, error);
}

int blx_vm_stop(blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_stop, error);
}

int blx_vm_restart(blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_restart, error);
}
