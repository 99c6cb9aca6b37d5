/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of libblixard-service that define VMs and jobs, and those of blixard/definition.h. */
#include "client/kit/change.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/defined.h"
#include "workload/define/edit.h"

#include <blixard/job.h>
#include <blixard/vm.h>

/* ---- services and VMs ----------------------------------------------------------- */

static int check_kind(int kind, blx_error *error)
{
	return kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "a definition: kind must be BLX_RECORD_SERVICE or BLX_RECORD_VM");
}

int blx_definition_defaults(int kind, const char *field, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	const struct blx__field *list;
	json_t *defaults;

	if (ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL, "a definition: ret_json must not be NULL");
	}
	if (check_kind(kind, error) != 0) {
		return BLX_EINVAL;
	}
	list = field != NULL ? blx__field_find(blx__record_of(kind), field) : NULL;
	if (field != NULL && (list == NULL || list->of == NULL)) {
		return blx__error_set(
			error, BLX_ENOENT, "a definition has no list of objects \"%.40s\"", field);
	}
	defaults = blx__defined_defaults(list != NULL ? list->of : blx__record_of(kind));
	*ret_json = blx__json_text(defaults, JSON_COMPACT);
	json_decref(defaults);
	return *ret_json != NULL ? 0
				 : blx__error_set(error, BLX_ENOMEM, "a definition: out of memory");
}

void blx_define_opts_init(blx_define_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_define_opts)BLX_DEFINE_OPTS_INIT;
	}
}

int blx_txn_define(blx_txn *txn, int kind, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__edit edit = {.kind = kind == BLX_RECORD_VM ? BLX__KIND_VM : BLX__KIND_SERVICE,
		.name = name,
		.text = definition};

	return check_kind(kind, error) != 0
		       ? BLX_EINVAL
		       : blx__edit_add(&edit, txn, opts, NULL, ret_change, error);
}

/* ---- VMs ------------------------------------------------------------------------ */

int blx_vm_replace(blx_client *client, const char *name, const blx_record *vm, uint32_t timeout_ms,
	char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {.kind = BLX__KIND_VM, .action = BLX__EDIT_DEFINE, .name = name};
	int rv = blx__definition_unwrap(vm, BLX_RECORD_VM, &edit.from, error);

	return rv != 0 ? rv : blx__edit_run(&edit, client, timeout_ms, ret_diff, error);
}

int blx_vm_define(blx_client *client, const char *name, const blx_record *vm, uint32_t timeout_ms,
	blx_error *error)
{
	return blx_vm_replace(client, name, vm, timeout_ms, NULL, error);
}

/* The store refuses to remove a VM that is not at rest. So this reads nothing, and needs no right
 * to read. */
int blx_vm_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	char path[BLX__PATH_TEXT_SIZE];

	if (blx__kind_path(BLX__KIND_VM, name, path, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__consensus_failed(blx_delete(client, path, &opts, NULL, error), error);
}

/* ---- jobs ----------------------------------------------------------------------- */

int blx_job_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {.kind = BLX__KIND_JOB,
		.action = BLX__EDIT_DEFINE,
		.name = name,
		.text = definition};

	return blx__edit_run(&edit, client, timeout_ms, ret_diff, error);
}

int blx_job_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {.kind = BLX__KIND_JOB, .action = BLX__EDIT_REMOVE, .name = name};

	return blx__edit_run(&edit, client, timeout_ms, NULL, error);
}

int blx_txn_define_job(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *job, const blx_define_opts *service, char **ret_change,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__edit edit = {.kind = BLX__KIND_JOB, .name = name, .text = definition};

	return blx__edit_add(&edit, txn, job, service, ret_change, error);
}
