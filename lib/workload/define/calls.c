/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of libblixard-migration that define services and deployments. Each is an edit. */
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/service/driver_name.h"
#include "workload/define/edit.h"
#include "store/record/table/words.h"

#include <blixard/deployment.h>
#include <blixard/service.h>
#include <stdio.h>
#include <string.h>

/* ---- services ------------------------------------------------------------------- */

int blx_service_replace(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {
		.kind = BLX__KIND_SERVICE, .action = BLX__EDIT_DEFINE, .name = name};
	int rv = blx__definition_unwrap(service, BLX_RECORD_SERVICE, &edit.from, error);

	return rv != 0 ? rv : blx__edit_run(&edit, client, timeout_ms, ret_diff, error);
}

int blx_service_define(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, blx_error *error)
{
	return blx_service_replace(client, name, service, timeout_ms, NULL, error);
}

static int take_driver(struct blx__service *to, const char *name, const char *driver,
	const char *const *args, blx_error *error)
{
	(void)snprintf(to->manager, sizeof to->manager, BLX__DRIVER_PREFIX "%s", driver);
	memset(to->unit, 0, sizeof to->unit);
	memset(to->command, 0, sizeof to->command);
	if (!blx__words_pack(
		    args, to->command, sizeof to->command, BLX__WORDS_MAX, &to->command_count)) {
		return blx__error_set(error, BLX_EINVAL,
			"workload %s: it may have %d arguments, of %d bytes together",
			name != NULL ? name : "", BLX__WORDS_MAX, BLX__COMMAND_SIZE);
	}
	return 0;
}

int blx_workload_define(blx_client *client, const char *name, const char *driver,
	const char *const *args, const blx_record *service, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {
		.kind = BLX__KIND_SERVICE, .action = BLX__EDIT_DEFINE, .name = name};
	int rv = blx__driver_name_check(driver, error);

	if (rv == 0 && service != NULL) {
		rv = blx__definition_unwrap(service, BLX_RECORD_SERVICE, &edit.from, error);
	} else if (rv == 0) {
		edit.from = blx__calloc(1, sizeof *edit.from);
	}
	if (edit.from == NULL) {
		return rv != 0 ? rv : blx__edit_no_memory(error);
	}
	if (take_driver(&edit.from->service, name, driver, args, error) != 0) {
		blx__free(edit.from);
		return BLX_EINVAL;
	}
	return blx__edit_run(&edit, client, timeout_ms, NULL, error);
}

int blx_service_set(blx_client *client, const char *name, const char *changes, uint32_t timeout_ms,
	char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {
		.kind = BLX__KIND_SERVICE, .action = BLX__EDIT_SET, .name = name, .text = changes};

	return blx__edit_run(&edit, client, timeout_ms, ret_diff, error);
}

int blx_service_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {
		.kind = BLX__KIND_SERVICE, .action = BLX__EDIT_REMOVE, .name = name};

	return blx__edit_run(&edit, client, timeout_ms, NULL, error);
}

/* ---- deployments ---------------------------------------------------------------- */

static int edit_deployment(struct blx__edit *edit, blx_client *client, uint32_t timeout_ms,
	uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	int rv;

	edit->kind = BLX__KIND_DEPLOYMENT;
	rv = blx__edit_run(edit, client, timeout_ms, ret_diff, error);
	if (rv == 0 && ret_version != NULL) {
		*ret_version = edit->version;
	}
	return rv;
}

int blx_deployment_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	struct blx__edit edit = {.action = BLX__EDIT_DEFINE, .name = name, .text = definition};

	return edit_deployment(&edit, client, timeout_ms, ret_version, ret_diff, error);
}

int blx_deployment_set(blx_client *client, const char *name, const char *changes,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	struct blx__edit edit = {.action = BLX__EDIT_SET, .name = name, .text = changes};

	return edit_deployment(&edit, client, timeout_ms, ret_version, ret_diff, error);
}

int blx_deployment_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	struct blx__edit edit = {.action = BLX__EDIT_REMOVE, .name = name};

	return edit_deployment(&edit, client, timeout_ms, NULL, NULL, error);
}

int blx_txn_define_deployment(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__edit edit = {.kind = BLX__KIND_DEPLOYMENT, .name = name, .text = definition};

	return blx__edit_add(&edit, txn, opts, NULL, ret_change, error);
}
