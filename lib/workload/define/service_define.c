/* SPDX-License-Identifier: Apache-2.0 */
/* The hooks of services (kinds.h). They also plan the service of a job. */
#include "workload/define/service.h"

#include "client/kit/change.h"
#include "core/base/mem.h"
#include "store/record/deployment/copy.h"
#include "store/record/input/inputs.h"
#include "store/record/rule/rule.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/address.h"
#include "store/record/service/clearance.h"
#include "store/record/service/data_define.h"
#include "store/record/service/definition.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/health_check.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/ports.h"
#include "store/record/service/run_user.h"
#include "store/record/service/program.h"
#include "store/record/service/unit_strings.h"
#include "store/record/table/defined.h"
#include "store/record/table/names.h"
#include "store/record/table/value.h"
#include "workload/define/edit.h"
#include "workload/leader/decide/hand.h"
#include "store/record/service/outcome.h"
#include "store/record/service/explanation.h"

#include <stdio.h>
#include <string.h>

/* ---- checking ------------------------------------------------------------------- */

/* Without a unit, the unit is named after the service. */
int blx__service_unit_check(const char *name, const struct blx__service *service, blx_error *error)
{
	char unit[BLX_NAME_SIZE + sizeof ".service"];
	bool is_workload = blx__manager_driver(service->manager) != NULL;
	char why[BLX__DETAIL_MAX];

	if (!blx__data_is_valid(name, service, why)) {
		return blx__error_set(error, BLX_EINVAL, "service %s: %s", name, why);
	}
	if (blx__check_fault(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: check: %s", name,
			blx__check_fault(service));
	}
	if (is_workload && service->shared) {
		return blx__error_set(error, BLX_EINVAL, "workload %s: it cannot be shared", name);
	}
	if (is_workload && service->fence_timeout != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"workload %s: it cannot have a fence timeout; lower its stop timeout",
			name);
	}
	if (blx__service_address_fault(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: %s", name,
			blx__service_address_fault(service));
	}
	if (blx__program_check(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	(void)snprintf(unit, sizeof unit, "%s.service", name);
	if (is_workload && service->unit[0] == '\0' && !blx__unit_name_ok(unit)) {
		return blx__error_set(error, BLX_EINVAL,
			"workload \"%.80s\": the name must consist of a-z A-Z 0-9 - _ . : @", name);
	}
	if (!blx__unit_name_ok(service->unit[0] != '\0' ? service->unit : unit)) {
		return blx__error_set(error, BLX_EINVAL,
			"service %s: \"%.80s\" is not a valid unit name (example: web.service)",
			name, service->unit[0] != '\0' ? service->unit : unit);
	}
	if (service->manager[0] != '\0' && !blx__rule_service_manager.ok(service->manager)) {
		return blx__error_set(error, BLX_EINVAL, "service %s: manager \"%.40s\" must be %s",
			name, service->manager, blx__rule_service_manager.must_be);
	}
	if (blx__service_user_fault(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "service %s: %s", name,
			blx__service_user_fault(service));
	}
	if (!is_workload && blx__unit_strings_check(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	if (blx__auto_ports_check(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__inputs_check(name, service, error);
}

int blx__service_kind_check(struct blx__edit *edit, blx_error *error)
{
	return blx__service_unit_check(edit->name, &edit->from->service, error);
}

/* ---- the stored record ---------------------------------------------------------- */

/* Returns the kind whose definition has made the service. */
static int kind_of(const struct blx__service *service)
{
	if (service->vm) {
		return BLX__KIND_VM;
	}
	return blx__service_is_job(service) ? BLX__KIND_JOB : BLX__KIND_SERVICE;
}

/* Reports that the service has stopped on its last node, but possibly not on an earlier one. */
static int say_left(const struct blx__service *service, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"a copy may still run on %s, which has not confirmed its stop; start that node, or "
		"remove it from the cluster once it is off",
		service->left[0]);
}

/* ---- merging -------------------------------------------------------------------- */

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

int64_t blx__service_add_request(struct blx__service *service)
{
	service->killed = 0; /* that concerns an earlier stop */
	return blx__requests_add(&service->requests, service->wanted);
}

void blx__service_set_wanted(struct blx__service *service, int wanted)
{
	service->wanted = wanted;
	(void)blx__service_add_request(service);
	if (wanted == BLX_SERVICE_STOPPED) {
		memset(service->prefer, 0,
			sizeof service->prefer); /* of a start that never happened */
		memset(service->started_definition, 0, sizeof service->started_definition);
		return;
	}
	blx__service_forgive(service);
	blx__service_clear_failed_nodes(service);
	if (service->owner[0] == '\0') {
		/* The old reason concerns an earlier attempt. */
		blx__explanations_clear(service);
	}
}

/* Single fields may also be set in the service of a job. */
static int check_name_is_own(
	const struct blx__edit *edit, const struct blx__service *stored, blx_error *error)
{
	int kind = kind_of(stored);
	/* Programs rely on this code for a blx_record in place of a stopped VM. */
	bool is_forbidden =
		kind == BLX__KIND_VM && edit->text == NULL && blx__service_is_at_rest(stored);

	if (kind == edit->kind || (kind == BLX__KIND_JOB && edit->action == BLX__EDIT_SET)) {
		return 0;
	}
	return blx__error_set(error, is_forbidden ? BLX_EPERM : BLX_ECONFLICT,
		"a %s has this name: use \"blixard %s define\" to replace it, or give the %s "
		"another name",
		kind == BLX__KIND_VM ? "VM" : blx__kinds[kind].name, blx__kinds[kind].command,
		blx__kinds[edit->kind].name);
}

/* Refuses another unit or address for a service that may run. */
static int say_in_use(
	const struct blx__edit *edit, const struct blx__service *before, blx_error *error)
{
	if (blx__service_is_copy(before)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"it is a copy of a deployment: use \"blixard deploy set %s\" instead",
			before->copy_of);
	}
	if (blx__service_has_ended(before)) {
		return say_left(before, error);
	}
	return blx__edit_needs_stop(edit,
		strcmp(before->address, edit->from->service.address) != 0
			? "the address"
			: "unit, manager and shared",
		"changed", error);
}

/* Returns whether the service's check probes a port that has no number. */
static bool lacks_check_port(const struct blx__service *service)
{
	return blx__check_has_probe(&service->check) && service->check.command_count == 0 &&
	       blx__check_port(service) == 0;
}

/* A new "auto" port gets its number at the next start, like a variable. Until then, clients and the
 * check must still reach the process that runs. */
static int check_auto_ports(const struct blx__edit *edit, const struct blx__service *before,
	const struct blx__service *after, blx_error *error)
{
	bool has_new = false;

	for (size_t i = 0; i < after->ports_count; i++) {
		const struct blx__port *was =
			blx__ports_find(before->ports, before->ports_count, after->ports[i].name);

		if (after->ports[i].number == 0 && was != NULL && was->number != 0) {
			return blx__edit_needs_stop(edit, "a fixed port", "made \"auto\"", error);
		}
		has_new = has_new || (after->ports[i].number == 0 && was == NULL);
	}
	/* Without a new port, a service that does not run yet only waits for its numbers. */
	if ((has_new || before->seen == BLX_SERVICE_RUNNING) && lacks_check_port(after) &&
		!lacks_check_port(before)) {
		return blx__edit_needs_stop(edit, "a new \"auto\" port", "given a check", error);
	}
	return 0;
}

/* A definition from before the declaration must not set the service free of its data. */
static int take_data(const struct blx__edit *edit, const struct blx__service *before,
	struct blx__service *after, blx_error *error)
{
	if (before->data.path[0] != '\0' && after->data.path[0] == '\0' && !after->data.none) {
		return blx__error_set(error, BLX_ECONFLICT,
			"the definition lacks its data in %.80s; declare that again, or give it up "
			"with \"--data none\" (in a file: \"data: none\")",
			before->data.path);
	}
	if (blx__data_needs_stop(before, after)) {
		return blx__edit_needs_stop(edit, "data and parts", "changed", error);
	}
	blx__data_carry_over(before, after);
	return 0;
}

static int merge_into(struct blx__edit *edit, union blx__definition *records, blx_error *error)
{
	struct blx__service *before = &records[0].service;
	struct blx__service *after = &records[1].service;
	bool exists = blx__edit_item(edit)->stored != NULL;
	int wanted = blx__edit_wanted(edit, error);
	int rv = wanted < 0 ? wanted : 0;

	/* A record that a plain put has made may lack its unit, which a definition spells out. */
	if (exists && before->unit[0] == '\0') {
		(void)snprintf(before->unit, sizeof before->unit, "%s.service", edit->name);
	}
	if (rv == 0 && exists) {
		rv = check_name_is_own(edit, before, error);
	}
	if (rv == 0) {
		rv = blx__edit_resolve(edit, before, error);
	}
	if (rv != 0) {
		return rv;
	}
	*after = *before;
	if (!exists && edit->kind == BLX__KIND_JOB) {
		after->job_state = BLX__JOB_IDLE;
	} else if (!exists) {
		blx__clearances_read(json_object_get(edit->own, "past"), &after->clearances);
	}
	if (!blx__service_definition_take(edit->name, &edit->from->service, exists, after)) {
		return say_in_use(edit, before, error);
	}
	if (exists && !blx__service_is_at_rest(before) && !blx__service_is_job(before) &&
		check_auto_ports(edit, before, after, error) != 0) {
		return BLX_ECONFLICT;
	}
	if (take_data(edit, before, after, error) != 0) {
		return BLX_ECONFLICT;
	}
	if (wanted != BLX_SERVICE_UNKNOWN && wanted != after->wanted) {
		blx__service_set_wanted(after, wanted);
	}
	return blx__edit_store(edit, exists ? before : NULL, after, error);
}

int blx__service_kind_merge(struct blx__edit *edit, blx_error *error)
{
	return blx__edit_decoded(edit, merge_into, error);
}

/* ---- removing ------------------------------------------------------------------- */

static int say_not_removed(
	const struct blx__edit *edit, const struct blx__service *service, blx_error *error)
{
	if (blx__service_has_ended(service)) {
		return say_left(service, error);
	}
	if (blx__service_is_copy(service)) { /* the leader would undo a stop */
		return blx__error_set(error, BLX_ECONFLICT,
			"it belongs to a deployment: use \"blixard deploy set %s\" or \"blixard "
			"deploy stop %s\"",
			service->copy_of, service->copy_of);
	}
	return blx__edit_needs_stop(edit, "it", "removed", error);
}

/* Only the store knows whether a job or a VM still has its service. */
static int remove_loaded(struct blx__edit *edit, union blx__definition *records, blx_error *error)
{
	const struct blx__service *service = &records[0].service;
	struct blx__guarded_item *item = blx__edit_item(edit);
	bool is_asked_for = edit->action == BLX__EDIT_REMOVE && edit->kind == BLX__KIND_SERVICE;
	int rv;

	if (item->stored == NULL || (kind_of(service) != edit->kind && !is_asked_for)) {
		return 0;
	}
	if (!blx__service_is_at_rest(service)) {
		return say_not_removed(edit, service, error);
	}
	rv = blx__edit_store(edit, service, NULL, error);
	return rv != 0 ? rv
		       : blx__record_path(
				 BLX_RECORD_PLACEMENT, edit->name, item->deleted_too, error);
}

int blx__service_kind_remove(struct blx__edit *edit, blx_error *error)
{
	return blx__edit_decoded(edit, remove_loaded, error);
}
