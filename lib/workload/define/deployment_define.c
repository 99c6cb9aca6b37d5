/* SPDX-License-Identifier: Apache-2.0 */
/* The hooks of deployments (kinds.h). */
#include "workload/define/deployment.h"

#include "client/kit/change.h"
#include "core/base/mem.h"
#include "store/record/service/port_variables.h"
#include "store/record/deployment/serial.h"
#include "store/record/table/defined.h"

#include <string.h>

/* ---- the record ----------------------------------------------------------------- */

json_t *blx__deployment_definition(
	const struct blx__deployment *deployment, const struct blx__version *version)
{
	json_t *definition =
		json_pack("{s:O, s:O}", "copies", json_object_get(deployment->root, "copies"),
			"wanted", json_object_get(deployment->root, "wanted"));
	json_t *update = json_object_get(deployment->root, "update");

	if (json_object_update(definition, version->template) != 0 ||
		(json_object_size(update) > 0 &&
			json_object_set(definition, "update", update) != 0)) {
		json_decref(definition);
		return NULL;
	}
	blx__template_drop_serials(definition);
	return definition;
}

static json_t *current_definition(const struct blx__deployment *deployment)
{
	return deployment->root != NULL
		       ? blx__deployment_definition(deployment, blx__deployment_target(deployment))
		       : json_object();
}

/* A definition has no defaults, so they show as null. */
static int compare(struct blx__edit *edit, const struct blx__deployment *before,
	const struct blx__deployment *after, blx_error *error)
{
	json_t *from = current_definition(before);
	json_t *to = current_definition(after);
	json_t *fields = json_copy(to);
	int rv = json_object_update(fields, from) == 0 ? 0 : blx__edit_no_memory(error);
	const char *field;
	json_t *value;

	json_object_foreach(fields, field, value)
	{
		if (rv == 0) {
			rv = blx__edit_note(edit, field, json_object_get(from, field),
				json_object_get(to, field), error);
		}
	}
	json_decref(fields);
	json_decref(from);
	json_decref(to);
	return rv;
}

/* Refuses what the store would refuse. */
static int conclude(struct blx__edit *edit, struct blx__deployment_edit *change, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__deployment *after = blx__calloc(1, sizeof *after);
	BLX__CLEANUP_FREE struct blx__service *template = blx__malloc(sizeof *template);
	struct blx__guarded_item *item = &edit->write.items[0];
	int rv;

	if (after == NULL || template == NULL) {
		return blx__edit_no_memory(error);
	}
	if (change->after == NULL) {
		item->is_deleted = edit->exists;
		return compare(edit, &change->before, after, error);
	}
	if (!json_equal(change->after, change->before.root)) {
		/* A wait must not end on that before the leader has seen the change. */
		if (change->before.waits_for == BLX__WAITS_FOR_PROMOTION) {
			(void)json_object_del(change->after, "waits_for");
			(void)json_object_del(change->after, "detail");
		}
		item->text = blx__deployment_encode(change->after);
		if (item->text == NULL) {
			return blx__edit_no_memory(error);
		}
	}
	rv = blx__deployment_read(json_incref(change->after), after, error);
	if (rv == 0) {
		edit->version = (uint64_t)blx__deployment_target(after)->version;
		rv = blx__deployment_template(
			edit->name, blx__deployment_target(after), template, error);
	}
	if (rv == 0) {
		rv = compare(edit, &change->before, after, error);
	}
	blx__deployment_finish(after);
	return rv;
}

int blx__deployment_plan(
	struct blx__edit *edit, struct blx__deployment_edit *change, blx_error *error)
{
	const struct blx__guarded_item *item = &edit->write.items[0];
	int rv = edit->exists
			 ? blx__deployment_decode(item->stored, item->len, &change->before, error)
			 : 0;

	if (rv != 0) {
		return rv;
	}
	change->name = edit->name;
	change->after = edit->exists ? json_deep_copy(change->before.root) : json_object();
	rv = change->after != NULL ? change->change(change, error) : blx__edit_no_memory(error);
	if (rv == 0) {
		rv = conclude(edit, change, error);
	}
	blx__deployment_finish(&change->before);
	json_decref(change->after);
	return rv;
}

/* ---- the template --------------------------------------------------------------- */

/* Omits defaults, so that equal definitions have one digest. NULL: out of memory. */
static json_t *template_of(int kind, const void *record, const json_t *previous)
{
	json_t *template = kind == BLX_RECORD_VM ? json_pack("{s:b}", "vm", 1) : json_object();
	json_t *all = blx__record_write(blx__record_of(kind), record, NULL);
	int rv = all == NULL || template == NULL;
	const char *name;
	json_t *serial;

	BLX__DEFINED_FOREACH (field, blx__record_of(kind)) {
		json_t *value = json_object_get(all, field->name);

		rv |= value != NULL ? json_object_set(template, field->name, value) : 0;
	}
	json_decref(all);
	json_object_foreach((json_t *)(uintptr_t)previous, name, serial)
	{
		rv |= blx__template_field_is_serial(name) ? json_object_set(template, name, serial)
							  : 0;
	}
	if (rv != 0) {
		json_decref(template);
		return NULL;
	}
	return template;
}

/* Adds a version, unless the service or VM is as the last one has it. */
static int take_record(
	struct blx__deployment_edit *edit, int kind, const void *record, blx_error *error)
{
	const json_t *previous =
		edit->before.root != NULL ? blx__deployment_target(&edit->before)->template : NULL;
	struct blx__version next = {.cause = BLX__CAUSE_DEFINE,
		.created_at = blx__wall_ns(),
		.template = template_of(kind, record, previous)};
	int rv = 0;

	if (next.template == NULL ||
		(!json_equal(next.template, previous) &&
			blx__deployment_add_version(edit->after, &next) != 0)) {
		rv = blx__edit_no_memory(error);
	}
	json_decref(next.template);
	return rv;
}

/* Leaves out what would only make equal definitions differ. */
static void normalize(struct blx__edit *edit)
{
	struct blx__service *service = &edit->from->service;
	struct blx__vm *vm = &edit->from->vm;
	size_t len = strlen(edit->name);

	if (edit->record == BLX_RECORD_VM) {
		/* That is the default of a file and of the verbs, and means the same as 0. */
		vm->failures_max =
			vm->failures_max != BLX__COPY_FAILURES_MAX ? vm->failures_max : 0;
		return;
	}
	service->shared = 0; /* deployment/copy.c decides that */
	if (service->command_count == 0 && strncmp(service->unit, edit->name, len) == 0 &&
		strcmp(service->unit + len, ".service") == 0) {
		service->unit[0] = '\0';
	}
}

/* Applies single fields to the template of the last version. */
static int resolve(struct blx__edit *edit, const json_t *template, blx_error *error)
{
	BLX__CLEANUP_FREE union blx__definition *base = blx__calloc(1, sizeof *base);
	int rv;

	if (base == NULL) {
		return blx__edit_no_memory(error);
	}
	rv = blx__record_read(blx__record_of(edit->record), template, base, error);
	if (rv == 0) {
		blx__definition_drop_extra(edit->record, base);
		rv = blx__edit_resolve(edit, base, error);
	}
	return rv;
}

static int take_template(
	struct blx__edit *edit, struct blx__deployment_edit *change, blx_error *error)
{
	const json_t *vm = json_object_get(edit->own, "vm");
	int rv = 0;

	if (vm != NULL && !json_is_true(vm)) {
		return blx__error_set(error, BLX_EINVAL, "\"vm\" must be true, or be left out");
	}
	if (edit->action == BLX__EDIT_SET) {
		const json_t *template = blx__deployment_target(&change->before)->template;

		edit->record = blx__template_kind(template);
		if (vm != NULL && edit->record != BLX_RECORD_VM) {
			return blx__error_set(
				error, BLX_ECONFLICT, "its copies are services, not VMs");
		}
		if (json_object_size(edit->fields) == 0) {
			return 0;
		}
		rv = resolve(edit, template, error);
	}
	if (rv != 0) {
		return rv;
	}
	normalize(edit);
	return take_record(change, edit->record, edit->from, error);
}

/* ---- the hooks ------------------------------------------------------------------ */

/* No copy gets the address, so it limits neither their manager nor their stop. */
int blx__deployment_kind_check(struct blx__edit *edit, blx_error *error)
{
	char *address = edit->from->service.address;
	char first;
	int rv;

	if (edit->record == BLX_RECORD_VM) {
		return blx__vm_kind_check(edit, error);
	}
	if (blx__auto_ports_check(edit->name, &edit->from->service, error) != 0) {
		return BLX_EINVAL;
	}
	first = address[0];
	address[0] = '\0';
	rv = blx__service_kind_check(edit, error);
	address[0] = first;
	return rv;
}

/* The record checks the value of wanted. A new deployment runs. */
static int change_merge(struct blx__deployment_edit *change, blx_error *error)
{
	struct blx__edit *edit = change->data;
	json_t *wanted = json_object_get(edit->own, "wanted");
	json_t *past = json_object_get(edit->own, "past");
	int rv = blx__edit_take_own(edit, change->after, error);

	if (rv == 0 && !edit->exists && json_is_array(past) &&
		json_object_set(change->after, "clearances", past) != 0) {
		return blx__edit_no_memory(error);
	}
	if (rv == 0 && (wanted != NULL || !edit->exists) &&
		json_object_set_new(change->after, "wanted",
			wanted != NULL ? json_incref(wanted) : json_string("Running")) != 0) {
		return blx__edit_no_memory(error);
	}
	return rv != 0 ? rv : take_template(edit, change, error);
}

int blx__deployment_kind_merge(struct blx__edit *edit, blx_error *error)
{
	struct blx__deployment_edit change = {.change = change_merge, .data = edit};

	return blx__deployment_plan(edit, &change, error);
}

static int change_remove(struct blx__deployment_edit *change, blx_error *error)
{
	if (change->before.root != NULL && !blx__deployment_is_idle(&change->before)) {
		return blx__edit_needs_stop(change->data, "it", "removed", error);
	}
	json_decref(change->after);
	change->after = NULL;
	return 0;
}

int blx__deployment_kind_remove(struct blx__edit *edit, blx_error *error)
{
	struct blx__deployment_edit change = {.change = change_remove, .data = edit};

	return blx__deployment_plan(edit, &change, error);
}
