/* SPDX-License-Identifier: Apache-2.0 */
/* The records of services: made by a definition or an adoption, changed, and removed. */
#include <blixard/service.h>

#include "core/os/process.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/defined.h"
#include "store/record/table/public.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/api/service.h"
#include "placement/order.h"
#include "workload/define/definition.h"
#include "store/kv/path.h"
#include "store/record/service/address.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/definition.h"
#include "store/record/table/fields.h"
#include "store/record/service/unit_strings.h"
#include "store/record/service/health_check.h"
#include "store/record/input/inputs.h"
#include "store/record/table/names.h"
#include "store/record/rule/rule.h"
#include "store/record/table/same.h"

#include <blixard/txn.h>
#include <blixard/unit.h>
#include <stdio.h>
#include <string.h>

/* Maximum number of attempts to remove a record while members still write to it. */
#define REMOVE_TRIES_MAX 64

/* ---- defining and adopting ------------------------------------------------------- */

struct definition {
	const char *name;
	const char *verb;          /* for messages */
	struct blx__service *from; /* owned */
	json_t *changes;           /* owned; of blx_service_set(), which makes from out of them */
	const char *driver;        /* of blx_workload_define(), like args */
	const char *const *args;
	bool wants_diff;
	char *diff; /* owned */
};

bool blx__service_definition_take(const char *name, const struct blx__service *from, bool exists,
	struct blx__service *service)
{
	char unit[sizeof from->unit];
	bool is_same_unit;

	(void)snprintf(unit, sizeof unit, from->unit[0] != '\0' ? "%s" : "%s.service",
		from->unit[0] != '\0' ? from->unit : name);
	/* A node looks for a running copy by these fields. A change of them would lose track of a
	 * copy that may still run, and start another. */
	is_same_unit =
		strcmp(unit, service->unit) == 0 && strcmp(from->manager, service->manager) == 0 &&
		from->shared == service->shared && strcmp(from->address, service->address) == 0;
	blx__defined_copy(blx__record_of(BLX_RECORD_SERVICE), service, from);
	memcpy(service->unit, unit, strlen(unit) + 1);
	if (!exists) {
		service->state = BLX_SERVICE_STOPPED;
		service->wanted = BLX_SERVICE_STOPPED;
		service->timestamp = blx__wall_ns();
	}
	return is_same_unit || blx__service_is_at_rest(service);
}

/* Reports that the service has stopped on its last node, but possibly not on an earlier one. */
static int say_left(
	const char *what, const char *name, const struct blx__service *service, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"%s %s: a copy may still run on %s, which has not confirmed its stop; start that "
		"node, or remove it from the cluster once it is off",
		what, name, service->left[0]);
}

/* Refuses another unit or address for a service that may run. */
static int say_in_use(const struct definition *definition, const struct blx__service *before,
	const struct blx__service *after, blx_error *error)
{
	if (blx__service_is_copy(before)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"%s %s: it is a copy of a deployment: use \"blixard deploy set\" instead",
			definition->verb, definition->name);
	}
	if (blx__service_has_ended(before)) {
		return say_left(definition->verb, definition->name, before, error);
	}
	return blx__error_set(error, BLX_ECONFLICT,
		"%s %s: %s can only be changed while the service is stopped: stop it first",
		definition->verb, definition->name,
		strcmp(before->address, after->address) != 0 ? "the address"
							     : "unit, manager and shared");
}

static int take_definition(void *record, int exists, void *data, blx_error *error)
{
	struct definition *definition = data;
	struct blx__service *service = record;
	BLX__CLEANUP_FREE struct blx__service *before = blx__malloc(sizeof *before);

	if (before == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s %s: out of memory", definition->verb,
			definition->name);
	}
	*before = *service;
	if (!blx__service_definition_take(definition->name, definition->from, exists, service)) {
		return say_in_use(definition, before, service, error);
	}
	return blx__definition_diff(BLX_RECORD_SERVICE, exists ? before : service, service,
		definition->wants_diff ? &definition->diff : NULL, error);
}

/* Only blx_service_set() may change the service of a job. */
static int change_define(void *record, int exists, void *data, blx_error *error)
{
	const struct definition *definition = data;

	if (exists && blx__service_is_job(record)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"service %s: a job has this name: use \"blixard job define\" to "
			"replace it, or give the service another name",
			definition->name);
	}
	return take_definition(record, exists, data, error);
}

/* Without a unit, the unit is named after the service. */
int blx__service_unit_check(const char *name, const struct blx__service *service, blx_error *error)
{
	char unit[BLX_NAME_SIZE + sizeof ".service"];
	bool is_workload = blx__manager_driver(service->manager) != NULL;

	if (blx__check_fault(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: check: %s", name,
			blx__check_fault(service));
	}
	if (is_workload && service->shared) {
		return blx__error_set(error, BLX_EINVAL, "workload %s: it cannot be shared", name);
	}
	if (blx__service_address_fault(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: %s", name,
			blx__service_address_fault(service));
	}
	if (!is_workload && service->command_count > 0 && service->command[0][0] != '/') {
		return blx__error_set(error, BLX_EINVAL,
			"service %s: \"%.80s\": the program must be an absolute path", name,
			service->command[0]);
	}
	(void)snprintf(unit, sizeof unit, "%s.service", name);
	if (!blx__unit_name_ok(service->unit[0] != '\0' ? service->unit : unit)) {
		return blx__error_set(error, BLX_EINVAL,
			"service %s: \"%.80s\" is not a valid unit name (example: web.service)",
			name, service->unit[0] != '\0' ? service->unit : unit);
	}
	if (service->manager[0] != '\0' && !blx__rule_service_manager.ok(service->manager)) {
		return blx__error_set(error, BLX_EINVAL, "service %s: manager \"%.40s\" must be %s",
			name, service->manager, blx__rule_service_manager.must_be);
	}
	if (!is_workload && blx__unit_strings_check(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__inputs_check(name, service, error);
}

static int check_definition(const char *name, const struct blx__service *service, blx_error *error)
{
	if (blx__service_unit_check(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__constraints_check(
		"service", name, service->constraints, service->constraints_count, error);
}

static int take_driver(const struct definition *definition, blx_error *error)
{
	struct blx__service *to = definition->from;
	const char *const *args = definition->args;

	(void)snprintf(
		to->manager, sizeof to->manager, BLX__DRIVER_PREFIX "%s", definition->driver);
	memset(to->unit, 0, sizeof to->unit);
	memset(to->command, 0, sizeof to->command);
	for (to->command_count = 0; args != NULL && *args != NULL; args++) {
		if (to->command_count == BLX__WORDS_MAX || strlen(*args) >= sizeof to->command[0]) {
			return blx__error_set(error, BLX_EINVAL,
				"workload %s: it may have %d arguments of %d bytes",
				definition->name, BLX__WORDS_MAX, BLX__DETAIL_MAX - 1);
		}
		memcpy(to->command[to->command_count++], *args, strlen(*args));
	}
	return 0;
}

/* Reads and checks the definition in a program's record. Free definition->from with
 * blx__free(). */
static int take_record(
	struct definition *definition, const char *name, const blx_record *record, blx_error *error)
{
	struct blx__service *from;
	int rv;

	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL ||
		strlen(name) >= BLX_NAME_SIZE) {
		return blx__error_set(error, BLX_EINVAL,
			"service \"%.80s\": the name must have 1 to %d bytes and no \"/\"",
			name != NULL ? name : "", BLX_NAME_SIZE - 1);
	}
	from = blx__calloc(1, sizeof *from);
	if (from == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "service %s: out of memory", name);
	}
	definition->name = name;
	definition->from = from;
	rv = record == NULL && definition->driver != NULL
		     ? 0
		     : blx__record_unwrap(record, BLX_RECORD_SERVICE, from, error);
	if (rv == 0) {
		blx__free(from->extra); /* no part of a definition */
		from->extra = NULL;
		rv = definition->driver != NULL ? take_driver(definition, error) : 0;
	}
	if (rv == 0 && record != NULL) {
		rv = blx__record_check_added(blx__record_of(BLX_RECORD_SERVICE),
			blx__packed_unknown(record->packed), error);
	}
	return rv != 0 ? rv : check_definition(name, from, error);
}

/* Runs the change unless rv is an error, and frees the definition. */
static int write_definition(blx_client *client, struct definition *definition, int rv,
	blx__change_fn *change, uint32_t timeout_ms, char **ret_diff, blx_error *error)
{
	definition->wants_diff = ret_diff != NULL;
	if (rv == 0) {
		rv = blx__record_change(client, BLX_RECORD_SERVICE, definition->name,
			blx__until_ns(timeout_ms), change, definition, error);
		rv = blx__consensus_failed(rv, error);
	}
	if (rv == 0 && ret_diff != NULL) {
		*ret_diff = definition->diff;
	} else {
		blx__free(definition->diff);
	}
	blx__free(definition->from);
	json_decref(definition->changes);
	return rv;
}

int blx_service_replace(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct definition definition = {.verb = "define"};
	int rv = take_record(&definition, name, service, error);

	return write_definition(
		client, &definition, rv, change_define, timeout_ms, ret_diff, error);
}

int blx_service_define(blx_client *client, const char *name, const blx_record *service,
	uint32_t timeout_ms, blx_error *error)
{
	return blx_service_replace(client, name, service, timeout_ms, NULL, error);
}

int blx_workload_define(blx_client *client, const char *name, const char *driver,
	const char *const *args, const blx_record *service, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct definition definition = {.verb = "define", .driver = driver, .args = args};
	int rv = blx__driver_name_check(driver, error);

	rv = rv != 0 ? rv : take_record(&definition, name, service, error);
	return write_definition(client, &definition, rv, change_define, timeout_ms, NULL, error);
}

/* Each attempt edits the record that it has read, so concurrent changes are kept. */
static int change_set(void *record, int exists, void *data, blx_error *error)
{
	struct definition *definition = data;
	const struct blx__service *service = record;
	int rv;

	if (!exists) {
		return blx__service_absent(error, definition->name);
	}
	if (service->vm) {
		return blx__error_set(error, BLX_ECONFLICT,
			"set %s: it is the service of a VM; define the VM instead",
			definition->name);
	}
	rv = blx__definition_edit(service, definition->changes, definition->from, error);
	rv = rv != 0 ? rv : check_definition(definition->name, definition->from, error);
	return rv != 0 ? rv : take_definition(record, exists, data, error);
}

int blx_service_set(blx_client *client, const char *name, const char *changes, uint32_t timeout_ms,
	char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct definition definition = {.name = name, .verb = "set"};
	int rv;

	if (client == NULL || name == NULL || changes == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"set fields of a service: client, name and changes must not be NULL");
	}
	definition.from = blx__calloc(1, sizeof *definition.from);
	rv = definition.from != NULL
		     ? blx__definition_changes_parse(name, changes, &definition.changes, error)
		     : blx__error_set(error, BLX_ENOMEM, "set %.64s: out of memory", name);
	return write_definition(client, &definition, rv, change_set, timeout_ms, ret_diff, error);
}

/* Writes the service and its placement in one transaction. */
static int commit_adopted(blx_client *client, const char *name, const char *node,
	const struct blx__service *service, uint32_t timeout_ms, blx_error *error)
{
	struct blx__placement placement = {.timestamp = service->timestamp};
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char service_path[BLX__PATH_TEXT_SIZE];
	char placement_path[BLX__PATH_TEXT_SIZE];
	char node_path[BLX__PATH_TEXT_SIZE];
	char *service_text = NULL;
	char *placement_text = NULL;
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return blx__error_set(error, rv, "adopt %s: out of memory", name);
	}
	(void)snprintf(placement.node, sizeof placement.node, "%s", node);
	(void)snprintf(service_path, sizeof service_path, "/:services/%s", name);
	(void)snprintf(placement_path, sizeof placement_path, "/:placement/%s", name);
	(void)snprintf(node_path, sizeof node_path, "/:nodes/%s", node);
	rv = blx__record_dump(BLX_RECORD_SERVICE, service, &service_text, error);
	if (rv == 0) {
		rv = blx__record_dump(BLX_RECORD_PLACEMENT, &placement, &placement_text, error);
	}
	if (rv == 0) {
		(void)blx_txn_if_absent(txn, service_path);
		(void)blx_txn_if_exists(txn, node_path);
		(void)blx_txn_put(txn, service_path, service_text, strlen(service_text));
		(void)blx_txn_put(txn, placement_path, placement_text, strlen(placement_text));
		opts.timeout_ms = timeout_ms;
		rv = blx_txn_commit(client, txn, &opts, NULL, error);
	}
	blx__free(service_text);
	blx__free(placement_text);
	blx_txn_free(txn);
	return rv;
}

/* Finds out which guard of the adoption failed. Returns BLX_ECONFLICT if neither did. */
static int say_why_not(
	blx_client *client, const char *name, const char *node, uint64_t until_ns, blx_error *error)
{
	if (blx__record_check(client, BLX_RECORD_HOST, node, blx__left_ms(until_ns)) ==
		BLX_ENOENT) {
		return blx__error_set(
			error, BLX_ENOENT, "adopt %s: there is no node %s", name, node);
	}
	if (blx__record_check(client, BLX_RECORD_SERVICE, name, blx__left_ms(until_ns)) !=
		BLX_ENOENT) {
		return blx__error_set(error, BLX_EEXIST,
			"adopt %s: there is a service of that name already", name);
	}
	return BLX_ECONFLICT;
}

/* Returns the record of a service that already runs on the node; free it with blx__free(). */
static struct blx__service *adopted(const struct definition *definition, const char *node)
{
	struct blx__service *record = blx__calloc(1, sizeof *record);

	if (record != NULL) {
		(void)blx__service_definition_take(
			definition->name, definition->from, true, record);
		record->wanted = BLX_SERVICE_RUNNING;
		record->stop_agreed =
			record->stop_timeout > 0 ? record->stop_timeout : BLX__STOP_TIMEOUT_MS;
		record->timestamp = blx__wall_ns();
		(void)snprintf(record->node, sizeof record->node, "%s", node);
		(void)snprintf(record->owner, sizeof record->owner, "%s", node);
		(void)snprintf(record->seen_node, sizeof record->seen_node, "%s", node);
	}
	return record;
}

int blx_service_adopt(blx_client *client, const char *name, const blx_record *service,
	const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE struct blx__service *record = NULL;
	struct definition definition = {.from = NULL};
	int rv = take_record(&definition, name, service, error);

	if (rv == 0 && (client == NULL || node == NULL || node[0] == '\0' ||
			       strlen(node) >= BLX_NAME_SIZE)) {
		rv = blx__error_set(
			error, BLX_EINVAL, "adopt %s: client and node are required", name);
	}
	if (rv == 0) {
		record = adopted(&definition, node);
		rv = record != NULL
			     ? commit_adopted(client, name, node, record, timeout_ms, error)
			     : blx__error_set(error, BLX_ENOMEM, "adopt %s: out of memory", name);
		rv = rv == BLX_ECONFLICT
			     ? say_why_not(client, name, node, blx__until_ns(timeout_ms), error)
			     : blx__consensus_failed(rv, error);
	}
	blx__free(definition.from);
	return rv;
}

/* ---- removing ------------------------------------------------------------------- */

static int remove_at(blx_client *client, const char *name, uint64_t revision, uint32_t timeout_ms,
	blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return blx__error_set(error, rv, "remove %s: out of memory", name);
	}
	(void)snprintf(path, sizeof path, "/:services/%s", name);
	(void)blx_txn_if_revision(txn, path, revision);
	(void)blx_txn_delete(txn, path);
	(void)snprintf(path, sizeof path, "/:placement/%s", name);
	(void)blx_txn_delete(txn, path);
	opts.timeout_ms = timeout_ms;
	rv = blx_txn_commit(client, txn, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* Makes one attempt. BLX_ECONFLICT with *ret_again: the record was changed meanwhile. */
static int remove_once(blx_client *client, const char *name, uint64_t until_ns,
	struct blx__service *service, bool *ret_again, blx_error *error)
{
	uint64_t revision;
	int rv = blx__record_load_consistent(client, BLX_RECORD_SERVICE, name,
		blx__left_ms(until_ns), service, &revision, error);

	*ret_again = false;
	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__service_absent(error, name) : rv;
	}
	rv = blx__service_is_at_rest(service) ? 0 : BLX_ECONFLICT;
	if (rv != 0 && blx__service_has_ended(service)) {
		rv = say_left("remove", name, service, error);
		blx__record_clear(BLX_RECORD_SERVICE, service);
		return rv;
	}
	blx__record_clear(BLX_RECORD_SERVICE, service);
	if (rv != 0) {
		return blx__error_set(error, rv,
			"remove %s: it is running, or its stop is not confirmed yet; stop it first",
			name);
	}
	rv = remove_at(client, name, revision, blx__left_ms(until_ns), error);
	*ret_again = rv == BLX_ECONFLICT;
	return rv;
}

int blx_service_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	uint64_t until_ns = blx__until_ns(timeout_ms);
	bool again = true;
	int tries;
	int rv = 0;

	if (client == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "remove a service: client and name must not be NULL");
	}
	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "remove a service: out of memory");
	}
	for (tries = 0; again && tries < REMOVE_TRIES_MAX; tries++) {
		if (error != NULL) {
			blx_error_init(error);
		}
		rv = remove_once(client, name, until_ns, service, &again, error);
		again = again && blx__client_now_ns() < until_ns;
	}
	return blx__consensus_failed(rv, error);
}
