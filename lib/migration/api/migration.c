/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "workload/api/service.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "migration/api/migration_wait.h"
#include "store/kv/slots.h"
#include "store/record/rule/rule.h"
#include "store/record/service/data_move.h"
#include "store/record/service/movable.h"
#include "store/record/vm/vm_storage.h"

#include <blixard/vm.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* ---- starting a migration -------------------------------------------------------- */

struct request {
	const char *name;
	const char *to;
	blx_vm_migrate_opts how;
	uint64_t until_ns;
};

/* Returns the node that the service leaves. The data of one that is stopped can move, too. */
static const char *source_of(const struct blx__service *service, const struct request *request)
{
	return request->how.copy_disks && blx__service_has_ended(service) &&
			       blx__data_kind(&service->data) == BLX__DATA_LOCAL
		       ? service->data_nodes[0]
		       : service->owner;
}

static int check_data(
	const struct blx__service *service, const struct request *request, blx_error *error)
{
	struct blx__data_tie tie = blx__data_tie_of(service);
	char why[BLX__DETAIL_MAX];

	if (!request->how.copy_disks) {
		return tie.cause != BLX__TIE_LOCAL || blx__data_tie_allows(&tie, request->to)
			       ? 0
			       : blx__error_set(error, BLX_ECONFLICT,
					 "its data is on %s; take it along: blixard svc migrate %s "
					 "--to %s --copy-data",
					 tie.nodes[0], request->name, request->to);
	}
	if (service->migration[0] != '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s is being migrated; see \"blixard migrate ls\"", request->name);
	}
	if (service->state != BLX_SERVICE_RUNNING && !blx__service_has_ended(service)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s neither runs nor has stopped; stop it first (svc stop --wait)",
			request->name);
	}
	return blx__data_may_move(request->name, service, source_of(service, request), why)
		       ? 0
		       : blx__error_set(error, BLX_ECONFLICT, "%s", why);
}

static int check(const struct blx__service *service, const struct request *request,
	blx_client *client, blx_error *error)
{
	const char *name = request->name;
	const char *to = request->to;
	const char *from = source_of(service, request);
	BLX__CLEANUP_FREE struct blx__host *info = blx__calloc(1, sizeof *info);
	const char *refusal = blx__move_refusal(
		blx__service_obstacles(service) & BLX__OBSTACLES_LASTING, BLX__MOVE_REQUESTED);
	int rv;

	if (info == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	if (refusal != NULL) {
		return blx__error_set(error, BLX_ECONFLICT, "%s", refusal);
	}
	if (strcmp(from, to) == 0) {
		return blx__error_set(error, BLX_EINVAL, "%s is on %s", name, to);
	}
	rv = service->vm ? 0 : check_data(service, request, error);
	if (rv != 0) {
		return rv;
	}
	if (from[0] == '\0' && service->state == BLX_SERVICE_RUNNING) {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s has no owner: no node may run it at the moment", name);
	}
	if (from == service->owner && (from[0] == '\0' || service->state != BLX_SERVICE_RUNNING)) {
		return blx__error_set(error, BLX_ECONFLICT, "%s is not running, but %s", name,
			blx__record_name(BLX_RECORD_SERVICE, "state", service->state));
	}
	rv = blx__record_load_consistent(
		client, BLX_RECORD_HOST, to, blx__left_ms(request->until_ns), info, NULL, error);
	blx__record_clear(BLX_RECORD_HOST, info);
	return rv == BLX_ENOENT ? blx__error_set(error, rv, "there is no node %s", to) : rv;
}

/* Says at once why a VM cannot leave its home. The leader would only find that it does not fit. */
static int check_disks(blx_client *client, const struct request *request, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__calloc(1, sizeof *vm);
	int rv = vm != NULL ? blx__record_load_consistent(client, BLX_RECORD_VM, request->name,
				      blx__left_ms(request->until_ns), vm, NULL, error)
			    : blx__error_set(error, BLX_ENOMEM, "out of memory");

	if (rv != 0) {
		return rv;
	}
	if (vm->storage.tie[0] != '\0') {
		rv = blx__error_set(error, BLX_ECONFLICT,
			"%s cannot leave %s: %.120s; stop it, and declare its disks (vm import)",
			request->name, vm->storage.node, vm->storage.tie);
	} else if (vm->home[0] != '\0' && !request->how.copy_disks) {
		rv = blx__error_set(error, BLX_ECONFLICT,
			"the disks of %s are on %s: copy them along (vm migrate --copy-disks), or "
			"stop "
			"it and copy them (vm copy-disks)",
			request->name, vm->home);
	}
	blx__record_clear(BLX_RECORD_VM, vm);
	return rv;
}

static int put(blx_client *client, const char *id, const struct request *request,
	const struct blx__service *service, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__migration *migration = blx__calloc(1, sizeof *migration);
	BLX__CLEANUP_FREE char *text = NULL;
	const blx_vm_migrate_opts *how = &request->how;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv;

	if (migration == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	(void)snprintf(migration->service, BLX_NAME_SIZE, "%s", request->name);
	(void)snprintf(migration->from, BLX_NAME_SIZE, "%s", source_of(service, request));
	(void)snprintf(migration->to, BLX_NAME_SIZE, "%s", request->to);
	(void)snprintf(migration->reason, BLX_NAME_SIZE, "operator");
	migration->mode = how->copy_disks && service->vm ? BLX_MIGRATION_LIVE : how->mode;
	migration->copy_disks = how->copy_disks != 0;
	migration->replace_disks = how->replace_disks != 0;
	migration->bandwidth = (int64_t)how->bandwidth;
	migration->downtime = how->downtime_ms;
	migration->copy_timeout = how->copy_timeout_ms;
	migration->started_at = blx__wall_ns();
	migration->state_at = migration->started_at;
	rv = blx__record_path(BLX_RECORD_MIGRATION, id, path, error);
	if (rv == 0) {
		rv = blx__record_dump(BLX_RECORD_MIGRATION, migration, &text, error);
	}
	opts.timeout_ms = blx__left_ms(request->until_ns);
	return rv == 0 ? blx_put(client, path, text, strlen(text), &opts, NULL, error) : rv;
}

/* Starts the migration. *ret_absent: the service does not exist. BLX_ENOENT alone may also
 * mean the node. */
static int begin(blx_client *client, const char *id, const struct request *request,
	bool *ret_absent, blx_error *error)
{
	const char *name = request->name;
	uint64_t until_ns = request->until_ns;
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	int rv;

	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	rv = blx__record_load_consistent(
		client, BLX_RECORD_SERVICE, name, blx__left_ms(until_ns), service, NULL, error);
	if (rv == BLX_ENOENT) {
		*ret_absent = true;
		return blx__service_absent(error, name);
	}
	if (rv == 0) {
		rv = check(service, request, client, error);
	}
	if (rv == 0 && service->vm) {
		rv = check_disks(client, request, error);
	}
	if (rv == 0) {
		rv = put(client, id, request, service, error);
	}
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return rv;
}

static int migrate(blx_client *client, struct request *request, const blx_service_opts *user_opts,
	char ret_id[BLX_ID_SIZE], blx_error *error)
{
	BLX__WRITES(error);

	const char *name = request->name;
	const char *to = request->to;
	struct blx__migration_wait wait = {.name = name};
	char id[BLX_ID_SIZE];
	blx_error why = BLX_ERROR_INIT;
	blx_service_opts opts;
	bool absent = false;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_SERVICE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || name == NULL || to == NULL || strlen(name) >= BLX_NAME_SIZE ||
		strlen(to) >= BLX_NAME_SIZE) {
		return blx__error_set(error, BLX_EINVAL,
			BLX__TEXT_MIGRATION_NOT_BEGUN "client, name and to are required");
	}
	blx_id_make(id);
	blx__migration_id_mark(id, name);
	wait.until_ns = request->until_ns = blx__until_ns(opts.timeout_ms);
	rv = begin(client, id, request, &absent, &why);
	if (rv != 0) {
		if (!absent) {
			(void)blx__error_prefix(&why, BLX__TEXT_MIGRATION_NOT_BEGUN);
		}
		blx__error_copy(error, &why);
		return rv;
	}
	if (ret_id != NULL) {
		memcpy(ret_id, id, sizeof id);
	}
	BLX__WRITTEN();
	wait.id = id;
	wait.opts = &opts;
	rv = opts.wait ? blx__migration_wait(client, &wait, error) : 0;
	if (blx__is_no_agreement(rv)) {
		blx__error_outcome(error, BLX_OUTCOME_UNKNOWN);
	}
	return rv;
}

int blx_service_migrate(blx_client *client, const char *name, const char *to,
	const blx_service_opts *opts, char ret_id[BLX_ID_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	struct request request = {.name = name, .to = to, .how = BLX_VM_MIGRATE_OPTS_INIT};

	return migrate(client, &request, opts, ret_id, error);
}

void blx_vm_migrate_opts_init(blx_vm_migrate_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_vm_migrate_opts)BLX_VM_MIGRATE_OPTS_INIT;
	}
}

static int take_how(struct request *request, const blx_vm_migrate_opts *how, blx_error *error)
{
	BLX__WRITES(error);

	if (BLX__OPTS(&request->how, how, BLX_VM_MIGRATE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (request->how.replace_disks && !request->how.copy_disks) {
		return blx__error_set(error, BLX_EINVAL,
			BLX__TEXT_MIGRATION_NOT_BEGUN
			"only a copy of the disks replaces them (--copy-disks)");
	}
	if (request->how.copy_disks && request->how.mode == BLX_MIGRATION_COLD) {
		return blx__error_set(error, BLX_EINVAL,
			BLX__TEXT_MIGRATION_NOT_BEGUN
			"only a live migration copies disks; stop the VM "
			"and copy them instead (vm copy-disks)");
	}
	return 0;
}

int blx_vm_migrate(blx_client *client, const char *name, const char *to,
	const blx_vm_migrate_opts *how, const blx_service_opts *opts, char ret_id[BLX_ID_SIZE],
	blx_error *error)
{
	BLX__ENTER(error);

	struct request request = {.name = name, .to = to};
	int rv = take_how(&request, how, error);

	return rv != 0 ? rv : migrate(client, &request, opts, ret_id, error);
}

/* ---- migrations under way -------------------------------------------------------- */

static int change_abort(void *record, int exists, void *data, blx_error *error)
{
	struct blx__migration *migration = record;

	if (!exists) {
		return blx__error_set(error, BLX_ENOENT,
			"migration %.64s: not found, or it has ended", (const char *)data);
	}
	if (migration->abort) {
		return 1;
	}
	migration->abort = 1;
	return 0;
}

int blx_migration_abort(blx_client *client, const char *id, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return blx__record_change(client, BLX_RECORD_MIGRATION, id, blx__until_ns(timeout_ms),
		change_abort, (void *)(uintptr_t)id, error);
}

int blx_migration_wait(
	blx_client *client, const char *id, const blx_service_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__migration_wait wait = {.id = id};
	blx_service_opts opts;

	if (client == NULL || id == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "wait for a migration: client and id must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_SERVICE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	wait.until_ns = blx__until_ns(opts.timeout_ms);
	wait.opts = &opts;
	return blx__migration_wait(client, &wait, error);
}
