/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a definition, or changes of one, into the record of a deployment. */
#include "workload/api/deployment.h"

#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/define/definition.h"
#include "store/kv/json.h"
#include "store/record/service/definition.h"
#include "store/record/table/defined.h"
#include "store/record/table/field_text.h"
#include "store/record/vm/vm.h"

#include <string.h>

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

/* Takes the value. */
static int put(json_t *object, const char *field, json_t *value, blx_error *error)
{
	return json_object_set_new(object, field, value) == 0 ? 0 : no_memory(error);
}

/* ---- copies, wanted and update -------------------------------------------------- */

/* The record checks all that is no string. */
static int take_copies(json_t *record, json_t *given, blx_error *error)
{
	json_t *value = NULL;
	int rv = blx__field_take(
		blx__field_find(&blx__deployment_record, "copies"), given, &value, error);

	return rv != 0 ? rv : put(record, "copies", value, error);
}

/* Stores no default, so that equal definitions have equal records. */
static int take_update_field(json_t *update, const char *name, json_t *given, blx_error *error)
{
	const struct blx__field *field = blx__defined_find(&blx__update_record, name);
	blx_error why = BLX_ERROR_INIT;
	json_t *value = NULL;
	json_t *usual;
	int rv = field != NULL ? blx__field_take(field, given, &value, &why)
			       : blx__field_refuse_unknown(&blx__update_record, name, &why);

	if (rv != 0) {
		return blx__error_set(error, rv, "update: %.400s", why.message);
	}
	usual = blx__field_default(field);
	if (json_is_null(value) || json_equal(value, usual)) {
		(void)json_object_del(update, name);
	} else {
		rv = put(update, name, json_incref(value), error);
	}
	json_decref(usual);
	json_decref(value);
	return rv;
}

static int take_update(json_t *record, json_t *given, blx_error *error)
{
	const char *name;
	json_t *value;
	int rv = 0;

	if (!json_is_object(given) && !json_is_null(given)) {
		return blx__error_set(error, BLX_EINVAL, "\"update\" must be an object");
	}
	if (json_is_null(given) || json_object_get(record, "update") == NULL) {
		rv = put(record, "update", json_object(), error);
	}
	json_object_foreach(given, name, value)
	{
		rv = rv != 0 ? rv
			     : take_update_field(
				       json_object_get(record, "update"), name, value, error);
	}
	if (json_object_size(json_object_get(record, "update")) == 0) {
		(void)json_object_del(record, "update");
	}
	return rv;
}

/* Moves the fields that are not those of a service from given to the record. */
static int take_own_fields(json_t *record, json_t *given, blx_error *error)
{
	json_t *copies = json_object_get(given, "copies");
	json_t *wanted = json_object_get(given, "wanted");
	json_t *update = json_object_get(given, "update");
	int rv = copies != NULL ? take_copies(record, copies, error) : 0;

	if (rv == 0 && (wanted != NULL || json_object_get(record, "wanted") == NULL)) {
		rv = put(record, "wanted",
			wanted != NULL ? json_incref(wanted) : json_string("Running"), error);
	}
	if (rv == 0 && update != NULL) {
		rv = take_update(record, update, error);
	}
	(void)json_object_del(given, "copies");
	(void)json_object_del(given, "wanted");
	(void)json_object_del(given, "update");
	return rv;
}

/* ---- the template --------------------------------------------------------------- */

/* Omits defaults, so that equal definitions have one digest. NULL: out of memory. */
static json_t *template_of(int kind, const void *record, const json_t *previous)
{
	json_t *restart = json_object_get(previous, BLX__TEMPLATE_RESTART);
	json_t *template = kind == BLX_RECORD_VM ? json_pack("{s:b}", "vm", 1) : json_object();
	json_t *all = blx__record_write(blx__record_of(kind), record, NULL);
	int rv = all == NULL || template == NULL;

	BLX__DEFINED_FOREACH (field, blx__record_of(kind)) {
		json_t *value = json_object_get(all, field->name);

		rv |= value != NULL ? json_object_set(template, field->name, value) : 0;
	}
	json_decref(all);
	if (rv != 0 || (restart != NULL &&
			       json_object_set(template, BLX__TEMPLATE_RESTART, restart) != 0)) {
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
		rv = no_memory(error);
	}
	json_decref(next.template);
	return rv;
}

static int take_service(
	struct blx__deployment_edit *edit, struct blx__service *service, blx_error *error)
{
	size_t len = strlen(edit->name);
	int rv = blx__service_unit_check(edit->name, service, error);

	edit->is_named = rv != 0;
	service->shared = 0; /* deployment/copy.c decides that */
	if (service->command_count == 0 && strncmp(service->unit, edit->name, len) == 0 &&
		strcmp(service->unit + len, ".service") == 0) {
		service->unit[0] = '\0';
	}
	return rv != 0 ? rv : take_record(edit, BLX_RECORD_SERVICE, service, error);
}

/* Applies the changes of a VM's fields to a template; NULL: to the defaults. */
static int edit_vm_template(
	struct blx__deployment_edit *edit, const json_t *template, json_t *given, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__calloc(1, sizeof *vm);
	int rv;

	if (vm == NULL) {
		return no_memory(error);
	}
	rv = blx__definition_edit_vm(edit->name, template, given, vm, error);
	if (rv == 0) {
		rv = blx__vm_check_probe(edit->name, vm, error);
		edit->is_named = rv != 0;
	}
	/* That is the default of a file and of the verbs, and means the same as 0. */
	vm->failures_max = vm->failures_max != BLX__COPY_FAILURES_MAX ? vm->failures_max : 0;
	return rv != 0 ? rv : take_record(edit, BLX_RECORD_VM, vm, error);
}

/* Applies the changes of a service's fields to a template; NULL: to the defaults. */
static int edit_template(struct blx__deployment_edit *edit, const json_t *template,
	const json_t *given, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *services = blx__calloc(2, sizeof *services);
	BLX__CLEANUP_FREE char *text = blx__json_text(given, JSON_COMPACT);
	json_t *changes = NULL;
	int rv;

	if (services == NULL || text == NULL) {
		return no_memory(error);
	}
	rv = blx__definition_changes_parse(edit->name, text, &changes, error);
	if (rv == 0 && template != NULL) {
		rv = blx__record_read(
			blx__record_of(BLX_RECORD_SERVICE), template, services, error);
	}
	rv = rv != 0 ? rv : blx__definition_edit(&services[0], changes, &services[1], error);
	blx__free(services[0].extra);
	json_decref(changes);
	return rv != 0 ? rv : take_service(edit, &services[1], error);
}

/* ---- both ----------------------------------------------------------------------- */

static int check_field(int kind, const char *name, bool is_whole, blx_error *error)
{
	return blx__definition_has(kind, name) ||
			       (!is_whole && (strcmp(name, "add_constraints") == 0 ||
						     strcmp(name, "remove_constraints") == 0))
		       ? 0
		       : blx__error_set(error, BLX_EINVAL, "unknown field \"%.40s\"%s", name,
				 kind == BLX_RECORD_VM ? " of a VM" : "");
}

/* Takes what is left of the definition or the changes. template NULL: they are whole. */
static int take_template(
	struct blx__deployment_edit *edit, const json_t *template, json_t *given, blx_error *error)
{
	int kind = blx__template_kind(template != NULL ? template : given);
	const char *name;
	json_t *value;
	int rv = 0;

	if (kind == BLX_RECORD_VM && blx__template_kind(given) == kind) {
		(void)json_object_del(given, "vm");
	} else if (blx__template_kind(given) == BLX_RECORD_VM) {
		return blx__error_set(error, BLX_ECONFLICT, "its copies are services, not VMs");
	}
	json_object_foreach(given, name, value)
	{
		rv = rv != 0 ? rv : check_field(kind, name, template == NULL, error);
	}
	if (rv != 0 || (template != NULL && json_object_size(given) == 0)) {
		return rv;
	}
	return kind == BLX_RECORD_VM ? edit_vm_template(edit, template, given, error)
				     : edit_template(edit, template, given, error);
}

static int take_text(struct blx__deployment_edit *edit, bool is_whole, blx_error *error)
{
	const char *text = *(const char *const *)edit->data;
	bool is_nomem = false;
	json_t *given = blx__json_parse(text, strlen(text), JSON_REJECT_DUPLICATES, &is_nomem);
	int rv = 0;

	if (!json_is_object(given)) {
		rv = is_nomem ? no_memory(error)
			      : blx__error_set(error, BLX_EINVAL, "the %s must be a JSON object",
					is_whole ? "definition" : "changes");
	}
	if (is_whole) {
		(void)json_object_del(edit->after, "copies");
		(void)json_object_del(edit->after, "update");
	}
	rv = rv != 0 ? rv : take_own_fields(edit->after, given, error);
	if (rv == 0) {
		rv = take_template(edit,
			is_whole ? NULL : blx__deployment_target(&edit->before)->template, given,
			error);
	}
	json_decref(given);
	return rv;
}

static int change_define(struct blx__deployment_edit *edit, blx_error *error)
{
	return take_text(edit, true, error);
}

static int change_set(struct blx__deployment_edit *edit, blx_error *error)
{
	return take_text(edit, false, error);
}

static int write_text(blx_client *client, struct blx__deployment_edit *edit, uint32_t timeout_ms,
	uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	int rv = *(const char *const *)edit->data != NULL
			 ? blx__deployment_edit_run(edit, client, timeout_ms, error)
			 : blx__error_set(error, BLX_EINVAL,
				   "a deployment: its definition or changes must not be NULL");

	if (rv == 0 && ret_diff != NULL) {
		BLX__WRITTEN();
		*ret_diff = edit->before.root != NULL ? blx__json_text(edit->diff, JSON_COMPACT)
						      : blx__strdup("{}");
		rv = *ret_diff != NULL ? 0
				       : blx__error_set(error, BLX_ENOMEM,
						 "deployment %s: it was changed, but there is no "
						 "memory for the difference",
						 edit->name);
	}
	if (rv == 0 && ret_version != NULL) {
		*ret_version = edit->version;
	}
	blx__deployment_edit_finish(edit);
	return rv;
}

int blx_deployment_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	struct blx__deployment_edit edit = {
		.name = name, .change = change_define, .data = &definition, .may_create = true};

	return write_text(client, &edit, timeout_ms, ret_version, ret_diff, error);
}

int blx_deployment_set(blx_client *client, const char *name, const char *changes,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error)
{
	struct blx__deployment_edit edit = {.name = name, .change = change_set, .data = &changes};

	return write_text(client, &edit, timeout_ms, ret_version, ret_diff, error);
}

/* ---- in a transaction ----------------------------------------------------------- */

static int describe(const struct blx__deployment_edit *edit, char **ret_change, blx_error *error)
{
	const char *action = edit->before.root != NULL ? "change" : "add";
	json_t *root;

	*ret_change = NULL;
	if (edit->text == NULL && json_object_size(edit->diff) == 0) {
		return 0;
	}
	root = json_pack("{s:s, s:s, s:s, s:O, s:I}", "action",
		edit->after != NULL ? action : "remove", "kind", "deployment", "name", edit->name,
		"fields", edit->diff, "bytes",
		(json_int_t)(edit->text != NULL ? strlen(edit->text) : 0));
	*ret_change = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return *ret_change != NULL ? 0 : no_memory(error);
}

int blx_txn_define_deployment(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__deployment_edit edit = {.name = name,
		.change = definition != NULL ? change_define : blx__deployment_edit_remove,
		.data = &definition,
		.may_create = true};
	blx_define_opts known;
	int rv;

	if (txn == NULL) {
		return blx__error_set(error, BLX_EINVAL, "a deployment: txn must not be NULL");
	}
	if (BLX__OPTS(&known, opts, BLX_DEFINE_OPTS_INIT, error) != 0 ||
		blx__deployment_name_check(name, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__deployment_edit_plan(
		&edit, known.stored, known.stored != NULL ? strlen(known.stored) : 0, error);
	if (rv == 0 && ret_change != NULL) {
		rv = describe(&edit, ret_change, error);
	}
	if (rv == 0) {
		blx__deployment_edit_add(&edit, txn, known.stored != NULL ? known.revision : 0);
	}
	blx__deployment_edit_finish(&edit);
	return rv;
}
