/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions as JSON: their defaults, and their change as a part of a transaction. */
#include <blixard/definition.h>

#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/api/service.h"
#include "workload/define/definition.h"
#include "workload/api/job.h"
#include "workload/define/vm.h"
#include "store/kv/json.h"
#include "store/record/service/definition.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/defined.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"
#include "store/record/table/same.h"
#include "store/record/service/unit_of.h"
#include "store/record/vm/vm.h"

#include <string.h>

union record {
	struct blx__service service;
	struct blx__vm vm;
};

struct change {
	int kind;
	const char *noun; /* "service", "vm" or "job" */
	bool is_job;      /* the service is that of a job */
	const char *name;
	blx_define_opts opts;
	blx_error *error;
	json_t *given;       /* owned: the definition with its defaults; NULL: a removal */
	json_t *fields;      /* owned: those that change */
	char *text;          /* owned: the record to write */
	bool exists;         /* before is a record that a definition has made */
	union record before; /* owns its extra */
	union record from;   /* given, decoded */
	union record after;  /* borrows the extra of before */
	union record zero;
};

static int refuse(const struct change *change, int code, const char *why)
{
	return blx__error_set(change->error, code, "%s %.64s: %s", change->noun, change->name, why);
}

/* ---- defaults ------------------------------------------------------------------- */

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

/* ---- the next record ------------------------------------------------------------ */

/* Fills change->given and change->from. The store keeps unknown fields, so they are refused here.
 */
static int decode_definition(struct change *change, json_t *definition)
{
	blx_error why = BLX_ERROR_INIT;
	const char *name;
	json_t *value;

	if (!json_is_object(definition)) {
		return refuse(change, BLX_EINVAL, "the definition must be a JSON object");
	}
	change->given = blx__defined_defaults(blx__record_of(change->kind));
	json_object_foreach(definition, name, value)
	{
		const char *state = json_is_string(value) ? json_string_value(value) : "";
		bool is_wanted = strcmp(name, "wanted") == 0;

		if (is_wanted && strcmp(state, "Running") != 0 && strcmp(state, "Stopped") != 0) {
			return refuse(change, BLX_EINVAL, "\"wanted\" must be Running or Stopped");
		}
		if (!is_wanted && change->given != NULL &&
			json_object_get(change->given, name) == NULL) {
			return blx__error_set(change->error, BLX_EINVAL,
				"%s %.64s: unknown field \"%.40s\"", change->noun, change->name,
				name);
		}
	}
	if (json_object_update(change->given, definition) != 0) {
		return refuse(change, BLX_ENOMEM, "out of memory");
	}
	if (blx__record_check_added(blx__record_of(change->kind), definition, &why) != 0) {
		return refuse(change, why.code, why.message);
	}
	return blx__record_read(blx__record_of(change->kind), change->given, &change->from, &why) ==
			       0
		       ? 0
		       : refuse(change, why.code, why.message);
}

static int define_service(struct change *change)
{
	const struct blx__service *from = &change->from.service;
	struct blx__service *service = &change->after.service;

	if (blx__service_unit_check(change->name, from, change->error) != 0) {
		return BLX_EINVAL;
	}
	if (service->vm) {
		return refuse(change, BLX_ECONFLICT, "a VM has this name");
	}
	if (change->exists && blx__service_is_job(service) != change->is_job) {
		return refuse(change, BLX_ECONFLICT,
			change->is_job ? "a service has this name" : "a job has this name");
	}
	if (change->is_job && (from->shared || blx__manager_driver(from->manager) != NULL)) {
		return refuse(change, BLX_EINVAL, "it can neither be shared nor have a driver");
	}
	if (change->is_job && from->without_quorum == BLX_WITHOUT_QUORUM_STAY) {
		return refuse(change, BLX_EINVAL, "it cannot stay without a quorum");
	}
	if (change->is_job && from->colocation[0] != '\0') {
		return refuse(change, BLX_EINVAL, "it cannot have a colocation");
	}
	if (change->is_job && !change->exists) {
		service->job_state = BLX__JOB_IDLE;
	}
	if (!blx__service_definition_take(change->name, from, change->exists, service)) {
		return blx__error_set(change->error, BLX_ECONFLICT,
			"%s %.64s: %s can only be changed while it is stopped; run "
			"\"blixard svc stop --wait %.64s\" first",
			change->noun, change->name,
			strcmp(change->before.service.address, from->address) != 0
				? "the address"
				: "unit, manager and shared",
			change->name);
	}
	if (from->wanted != BLX_SERVICE_UNKNOWN && from->wanted != service->wanted) {
		blx__service_set_wanted(service, from->wanted);
	}
	return 0;
}

static int define_vm(struct change *change, bool has_home)
{
	const struct blx__vm *before = &change->before.vm;
	struct blx__vm *from = &change->from.vm;
	struct blx__vm *vm = &change->after.vm;
	const char *why = NULL;
	int rv;

	/* A migration moves the disks, and the definition need not follow. */
	if (change->exists && !has_home && blx__vm_has_local_disks(from)) {
		memcpy(from->home, before->home, sizeof from->home);
	}
	blx__vm_definition_merge(from, before, vm);
	if (from->wanted == BLX_SERVICE_STOPPED) {
		vm->wanted = BLX_SERVICE_STOPPED;
	} else if (from->wanted == BLX_SERVICE_RUNNING && vm->wanted != BLX_SERVICE_RUNNING) {
		if (!blx__vm_is_at_rest(vm)) {
			return refuse(change, BLX_ECONFLICT,
				"it can only be started when it has stopped; run \"blixard vm stop "
				"--wait\" first");
		}
		blx__vm_set_running(vm, &(blx_vm_opts){.by = change->opts.by});
	}
	rv = blx__vm_check(change->name, before, vm, &why);
	return rv == 0 ? blx__vm_check_probe(change->name, vm, change->error)
		       : refuse(change, rv, why);
}

/* Returns a field with the defaults of its items; NULL: out of memory. */
static json_t *field_whole(const struct blx__field *field, const union record *record)
{
	json_t *value = blx__field_write(field, record);

	for (size_t i = 0; field->type == BLX__FIELD_OBJECTS && i < json_array_size(value); i++) {
		const char *item = (const char *)record + field->at + i * field->size;

		if (json_array_set_new(value, i, blx__record_write_whole(field->of, item, NULL)) !=
			0) {
			json_decref(value);
			return NULL;
		}
	}
	return value;
}

/* Adds the field if it differs. A missing record shows as null, and compares as zero. Returns -1
 * if out of memory. */
static int compare_field(struct change *change, const char *name)
{
	const struct blx__record *table = blx__record_of(change->kind);
	const struct blx__field *field = blx__field_find(table, name);
	const union record *before = change->exists ? &change->before : &change->zero;
	const union record *after = change->given != NULL ? &change->after : &change->zero;

	if (blx__record_same_in(table, before, after, (const char *const[]){name, NULL})) {
		return 0;
	}
	return json_object_set_new(change->fields, name,
		json_pack("{s:o, s:o}", "from",
			change->exists ? field_whole(field, before) : json_null(), "to",
			change->given != NULL ? field_whole(field, after) : json_null()));
}

static int compare_records(struct change *change)
{
	int rv;

	change->fields = json_object();
	rv = change->fields == NULL ? -1 : compare_field(change, "wanted");
	BLX__DEFINED_FOREACH (field, blx__record_of(change->kind)) {
		rv |= compare_field(change, field->name);
	}
	return rv == 0 ? 0 : refuse(change, BLX_ENOMEM, "out of memory");
}

static int plan_definition(struct change *change, const char *text)
{
	blx_error why = BLX_ERROR_INIT;
	bool is_nomem = false;
	json_t *definition = blx__json_parse(text, strlen(text), JSON_REJECT_DUPLICATES, &is_nomem);
	bool has_home = json_object_get(definition, "home") != NULL;
	int rv = is_nomem ? refuse(change, BLX_ENOMEM, "out of memory")
			  : decode_definition(change, definition);

	json_decref(definition);
	change->after = change->before;
	if (rv == 0) {
		rv = change->kind == BLX_RECORD_VM ? define_vm(change, has_home)
						   : define_service(change);
	}
	rv = rv != 0 ? rv : compare_records(change);
	/* Constraints that an older release has stored may stay. */
	if (rv == 0 && json_object_get(change->fields, "constraints") != NULL &&
		blx__definition_constraints_check(change->kind, NULL, &change->after, &why) != 0) {
		return refuse(change, why.code, why.message);
	}
	return rv != 0 || json_object_size(change->fields) == 0
		       ? rv
		       : blx__record_dump(
				 change->kind, &change->after, &change->text, change->error);
}

/* Sets change->fields only if the record is to be removed. */
static int plan_removal(struct change *change)
{
	bool is_vm = change->kind == BLX_RECORD_VM;

	if (!change->exists || (!is_vm && (change->before.service.vm ||
						  blx__service_is_job(&change->before.service) !=
							  change->is_job))) {
		return 0;
	}
	if (is_vm ? !blx__vm_is_at_rest(&change->before.vm)
		  : !blx__service_is_at_rest(&change->before.service)) {
		return blx__error_set(change->error, BLX_ECONFLICT,
			"%s %.64s: it can only be pruned while it is stopped; run \"blixard %s "
			"stop --wait\" first",
			change->noun, change->name,
			is_vm            ? "vm"
			: change->is_job ? "job"
					 : "svc");
	}
	return compare_records(change);
}

/* ---- the transaction ------------------------------------------------------------ */

static bool is_removal(const struct change *change)
{
	return change->given == NULL && change->fields != NULL;
}

static int describe_change(const struct change *change, char **ret_change)
{
	json_t *root;

	*ret_change = NULL;
	if (change->text == NULL && !is_removal(change)) {
		return 0;
	}
	root = json_pack("{s:s, s:s, s:s, s:O, s:I}", "action",
		is_removal(change) ? "remove" : (change->exists ? "change" : "add"), "kind",
		change->noun, "name", change->name, "fields", change->fields, "bytes",
		(json_int_t)(change->text != NULL ? strlen(change->text) : 0));
	*ret_change = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return *ret_change != NULL ? 0 : refuse(change, BLX_ENOMEM, "out of memory");
}

/* The transaction keeps its first error for the commit. */
static void add_lines(blx_txn *txn, const struct change *change, char path[BLX__PATH_TEXT_SIZE])
{
	(void)(change->opts.stored != NULL ? blx_txn_if_revision(txn, path, change->opts.revision)
					   : blx_txn_if_absent(txn, path));
	if (change->text != NULL) {
		(void)blx_txn_put(txn, path, change->text, strlen(change->text));
	} else if (is_removal(change)) {
		(void)blx_txn_delete(txn, path);
		if (change->kind == BLX_RECORD_SERVICE &&
			blx__record_path(BLX_RECORD_PLACEMENT, change->name, path, NULL) == 0) {
			(void)blx_txn_delete(txn, path);
		}
	}
}

static int plan_change(struct change *change, const char *definition)
{
	const char *stored = change->opts.stored;
	blx_error why = BLX_ERROR_INIT;

	if (strlen(change->name) >= BLX_NAME_SIZE ||
		(change->opts.by != NULL && strlen(change->opts.by) >= BLX__HASH_SIZE)) {
		return refuse(change, BLX_EINVAL, "a name has at most 63 bytes, and by 127");
	}
	if (stored != NULL && blx__record_parse(change->kind, stored, strlen(stored),
				      &change->before, &why) != 0) {
		return refuse(change, why.code, why.message);
	}
	change->exists = change->kind == BLX_RECORD_VM ? blx__vm_is_managed(&change->before.vm)
						       : stored != NULL;
	/* A record that a plain put has made may lack its unit, which a definition spells out. */
	if (change->kind == BLX_RECORD_SERVICE && change->exists && definition != NULL &&
		change->before.service.unit[0] == '\0') {
		blx__unit_of(change->name, &change->zero.service, change->before.service.unit);
	}
	return definition != NULL ? plan_definition(change, definition) : plan_removal(change);
}

void blx_define_opts_init(blx_define_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_define_opts)BLX_DEFINE_OPTS_INIT;
	}
}

static int add_definition(blx_txn *txn, int kind, bool is_job, const char *name,
	const char *definition, const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	BLX__CLEANUP_FREE struct change *change = blx__calloc(1, sizeof *change);
	char path[BLX__PATH_TEXT_SIZE];
	int rv;

	if (txn == NULL || name == NULL) {
		return blx__error_set(error, BLX_EINVAL, "define: txn and name must not be NULL");
	}
	if (change == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "define %.64s: out of memory", name);
	}
	if (BLX__OPTS(&change->opts, opts, BLX_DEFINE_OPTS_INIT, error) != 0 ||
		check_kind(kind, error) != 0 || blx__record_path(kind, name, path, error) != 0) {
		return BLX_EINVAL;
	}
	change->kind = kind;
	change->is_job = is_job;
	change->noun = kind == BLX_RECORD_VM ? "vm" : is_job ? "job" : "service";
	change->name = name;
	change->error = error;
	rv = plan_change(change, definition);
	if (rv == 0 && ret_change != NULL) {
		rv = describe_change(change, ret_change);
	}
	if (rv == 0) {
		add_lines(txn, change, path);
	}
	json_decref(change->given);
	json_decref(change->fields);
	blx__free(change->text);
	blx__record_clear(kind, &change->before);
	return rv;
}

int blx_txn_define(blx_txn *txn, int kind, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	BLX__ENTER(error);

	return add_definition(txn, kind, false, name, definition, opts, ret_change, error);
}

int blx__txn_define_job_service(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error)
{
	return add_definition(
		txn, BLX_RECORD_SERVICE, true, name, definition, opts, ret_change, error);
}
