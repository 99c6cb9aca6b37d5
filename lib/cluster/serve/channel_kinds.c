/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/channel_kinds.h"

#include "cluster/group/group.h"
#include "cluster/serve/channel_copies.h"
#include "cluster/serve/channel_programs.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/machine/access/access.h"
#include "store/machine/access/access_sources.h"
#include "store/machine/shard/catalog.h"
#include "store/record/deployment/copy.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "store/record/service/data_dir.h"
#include "store/record/service/definition.h"
#include "store/record/service/unit_of.h"
#include "store/request/disk_copy.h"
#include "store/request/exec.h"
#include "store/record/vm/vm_storage.h"

#include <string.h>

/* What a request is composed of. */
struct source {
	const struct blx__channel_spec *spec;
	const char *node;   /* this member */
	const void *record; /* zeroed, if the kind needs none and there is none */
	json_t *copies;     /* of the logs of copies: serve/channel_copies.h; otherwise NULL */
};

/* Each of these functions adds the fields of its verb to the request. */

/* Takes the fields, which may be NULL. */
static int add(json_t *request, json_t *fields)
{
	int rv = json_object_update(request, fields);

	json_decref(fields);
	return rv == 0 ? 0 : BLX_ENOMEM;
}

/* Takes the fields that select the units. */
static int add_logs(json_t *request, const struct blx__channel_spec *spec, json_t *units)
{
	int rv = add(request, units);

	return rv != 0 ? rv
		       : add(request, json_pack("{s:I, s:I, s:b, s:b}", "lines",
					      (json_int_t)spec->number, "age_ms",
					      (json_int_t)spec->amount, "follow",
					      (spec->flags & BLX__CHANNEL_FOLLOW) != 0, "json",
					      (spec->flags & BLX__CHANNEL_JSON) != 0));
}

/* Earlier copies of the same name may have had other units. One request has one manager, and under
 * another manager their names would be those of other units. copies may be NULL. */
static bool has_other_units(const json_t *copies, const struct blx__service *service)
{
	const json_t *families = json_object_get(copies, "families");
	const char *first = json_string_value(json_array_get(families, 0));
	const char *manager = json_string_value(json_object_get(copies, "manager"));

	return first != NULL && manager != NULL && blx__manager_is(manager, service->manager) &&
	       (json_array_size(families) > 1 || strcmp(first, service->unit) != 0);
}

static int add_service_logs(const struct source *source, json_t *request, blx_error *error)
{
	const struct blx__service *service = source->record;
	json_t *units;

	if (service->unit[0] == '\0') {
		return source->copies != NULL && !blx__service_is_copy(service)
			       ? add_logs(request, source->spec, json_incref(source->copies))
			       : blx__error_set(error, BLX_ECONFLICT, "the service has no unit");
	}
	units = json_pack("{s:s, s:s}", "unit", service->unit, "manager", service->manager);
	if (has_other_units(source->copies, service) &&
		json_object_update_missing(units, source->copies) != 0) {
		json_decref(units);
		return BLX_ENOMEM;
	}
	return add_logs(request, source->spec, units);
}

static int add_vm_logs(const struct source *source, json_t *request, blx_error *error)
{
	(void)error;
	return add_logs(request, source->spec,
		source->copies != NULL
			? json_incref(source->copies)
			: json_pack("{s:o, s:s}", "unit",
				  json_sprintf(BLX__VM_UNIT_FORMAT,
					  blx__vm_machine(source->spec->name, source->record)),
				  "manager", ""));
}

static int add_exec(const struct source *source, json_t *request, blx_error *error)
{
	const struct blx__service *service = source->record;
	char unit[BLX_UNIT_NAME_SIZE];

	if (service->vm) {
		return blx__error_set(error, BLX_EINVAL, "it is a VM; use its console");
	}
	if (!blx__manager_is(service->manager, "system")) {
		return blx__error_set(
			error, BLX_EINVAL, "it does not run under the system's service manager");
	}
	if (strcmp(service->owner, source->node) != 0) {
		return blx__error_set(error, BLX_ECONFLICT, "it is not on that node any more");
	}
	blx__unit_of(source->spec->name, service, unit);
	return add(request, json_pack("{s:s}", "unit", unit));
}

static int add_data(const struct source *source, json_t *request, blx_error *error)
{
	const struct blx__service *service = source->record;
	enum blx__data_kind kind = blx__data_kind(&service->data);
	char unit[BLX_UNIT_NAME_SIZE];

	if (kind == BLX__DATA_NONE) {
		return blx__error_set(error, BLX_ECONFLICT, "it declares no directory");
	}
	blx__unit_of(source->spec->name, service, unit);
	return add(request,
		json_pack("{s:s, s:s, s:s, s:s, s:i, s:s, s:b}", "service", source->spec->name,
			"node", source->node, "unit", unit, "path", service->data.path, "kind",
			(int)kind, "drbd", service->data.drbd, "has_run",
			strcmp(service->node, source->node) == 0 &&
				service->seen != BLX_SERVICE_STOPPED &&
				service->seen != BLX_SERVICE_FAILED));
}

static int add_inspect(const struct source *source, json_t *request, blx_error *error)
{
	(void)error;
	return add(request, blx__vm_storage_request(source->record, source->node));
}

static int add_balloon(const struct source *source, json_t *request, blx_error *error)
{
	const struct blx__vm *vm = source->record;

	/* Placement has reserved no more than this. */
	if (vm->memory > 0 && source->spec->amount > (uint64_t)vm->memory) {
		return blx__error_set(error, BLX_EINVAL,
			"the size exceeds the VM's memory of %lld MiB", (long long)vm->memory);
	}
	return add(request, json_pack("{s:I}", "size", (json_int_t)source->spec->amount));
}

/* Only the image at the home is read, and that image is never written. */
static int add_disk(const struct source *source, json_t *request, blx_error *error)
{
	const struct blx__channel_spec *spec = source->spec;
	const struct blx__vm *vm = source->record;
	bool is_home = strcmp(vm->home, source->node) == 0;

	if (!blx__copy_is_allowed(vm)) {
		return blx__error_set(error, BLX_ECONFLICT, "the VM is not stopped; stop it first");
	}
	if (spec->number >= vm->disks_count || vm->disks[spec->number].shared) {
		return blx__error_set(error, BLX_ECONFLICT, "the VM has no such local disk");
	}
	if (vm->home[0] == '\0' || is_home != (spec->kind == BLX__CHANNEL_DISK_READ)) {
		return blx__error_set(
			error, BLX_ECONFLICT, "the home of the VM is \"%s\"", vm->home);
	}
	if (is_home && add_inspect(source, request, error) != 0) { /* it may be outdated */
		return BLX_ENOMEM;
	}
	return add(request, json_pack("{s:[{s:s}], s:I, s:b}", "disks", "path",
				    vm->disks[spec->number].path, "size", (json_int_t)spec->amount,
				    "replace", (spec->flags & BLX__CHANNEL_REPLACE) != 0));
}

static const struct kind {
	struct blx__channel_row row;
	int record; /* enum blx_record_kind */
	int (*add)(const struct source *source, json_t *request, blx_error *error); /* or NULL */
} kinds[] = {
	[BLX__CHANNEL_SERVICE_LOGS] = {{"read the logs of", "logs", BLX__RIGHT_SVC,
					       .is_of_logs = true},
		BLX_RECORD_SERVICE, add_service_logs},
	[BLX__CHANNEL_VM_LOGS] = {{"read the logs of", "logs", BLX__RIGHT_VM, .is_of_logs = true},
		BLX_RECORD_VM, add_vm_logs},
	[BLX__CHANNEL_EXEC] = {{"run a command in", "exec", BLX__RIGHT_SVC, .is_logged = true,
				       .is_two_way = true, .is_shared = true,
				       .idle_ms = BLX__EXEC_IDLE_MS, .socket = BLX__EXEC_SOCKET},
		BLX_RECORD_SERVICE, add_exec},
	[BLX__CHANNEL_DATA] = {{"inspect the data of", "inspect", BLX__RIGHT_SVC,
				       .socket = BLX__DATA_SOCKET},
		BLX_RECORD_SERVICE, add_data},
	[BLX__CHANNEL_INSPECT] = {{"inspect", "inspect", BLX__RIGHT_READ}, BLX_RECORD_VM,
		add_inspect},
	[BLX__CHANNEL_CONSOLE] = {{"open the console of", "console", BLX__RIGHT_VM,
					  .is_logged = true, .is_two_way = true},
		BLX_RECORD_VM, NULL},
	[BLX__CHANNEL_BALLOON] = {{"set the balloon of", "balloon", BLX__RIGHT_VM,
					  .is_logged = true},
		BLX_RECORD_VM, add_balloon},
	[BLX__CHANNEL_DISK_READ] = {{"read a disk of", "disk-read", BLX__RIGHT_VM,
					    .is_logged = true, .is_two_way = true,
					    .needs_rest = true},
		BLX_RECORD_VM, add_disk},
	[BLX__CHANNEL_DISK_WRITE] = {{"write a disk of", "disk-write", BLX__RIGHT_VM,
					     .is_logged = true, .is_two_way = true,
					     .needs_rest = true},
		BLX_RECORD_VM, add_disk},
	/* channel_programs.c has their rights and requests. */
	[BLX__CHANNEL_PROGRAM_READ] = {{"read the program of", "send", BLX__RIGHT_ADMIN,
		.socket = BLX__PROGRAMS_SOCKET}},
	[BLX__CHANNEL_PROGRAM_WRITE] = {{"upload the program of", "receive", BLX__RIGHT_SVC,
		.is_logged = true, .is_two_way = true, .socket = BLX__PROGRAMS_SOCKET}},
};

const struct blx__channel_row *blx__channel_row(uint8_t kind)
{
	return kind < sizeof kinds / sizeof kinds[0] && kinds[kind].row.verb != NULL
		       ? &kinds[kind].row
		       : NULL;
}

static int key_of(const struct blx__channel_spec *spec, struct blx__key *ret_key, blx_error *error)
{
	const struct blx__record *of = blx__record_of(kinds[spec->kind].record);

	return blx__key_child(of->what, of->dir, spec->name, ret_key, error);
}

/* The process may have secrets and files that the definition no longer names. */
static int permit_outdated(const struct blx__item *item, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	int rv = service != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, error)
				 : blx__error_set(error, BLX_ENOMEM, "out of memory");

	if (rv != 0 || service == NULL) {
		return rv;
	}
	blx__free(service->extra);
	return service->started_with == 0 ||
			       service->started_with == blx__service_command_digest(service)
		       ? 0
		       : blx__error_set(error, BLX_EPERM,
				 "it runs with an earlier definition, so a command needs the right "
				 "\"admin\"; restart it first");
}

/* A command can read all that its service gets. */
static int permit_sources(struct blx__group *group, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__key *key, blx_error *error)
{
	const struct blx__item *item = blx__catalog_get(blx__group_info(group)->catalog, key);
	int rv;

	if (item == NULL) {
		return 0;
	}
	rv = blx__access_check_sources(
		pass, subject, blx__item_value(item), item->value_len, error);
	return rv != 0 || blx__pass_allows(pass, BLX__RIGHT_ADMIN, key->bytes, key->len)
		       ? rv
		       : permit_outdated(item, error);
}

/* Any number may have been that of a copy, and a rule may deny the right at a single one. */
static int permit_all_copies(const struct blx__pass *pass, const struct blx__channel_spec *spec,
	const struct blx__subject *subject, blx_error *error)
{
	const char *dir = blx__record_of(kinds[spec->kind].record)->dir;
	const uint8_t *key = (const uint8_t *)dir;
	enum blx__right right = kinds[spec->kind].row.right;

	return blx__pass_allows_below(pass, right, key, strlen(dir))
		       ? 0
		       : blx__access_refuse(subject, right, key, strlen(dir), error);
}

int blx__channel_permit(struct blx__group *group, const struct blx__channel_spec *spec,
	const struct blx__subject *subject, blx_error *error)
{
	const struct blx__channel_row *row = blx__channel_row(spec->kind);
	struct blx__permit permit;
	struct blx__key key;
	int rv;

	PRE(row != NULL);

	rv = blx__channel_is_of_program(spec) ? 0 : key_of(spec, &key, error);
	if (rv != 0) {
		return rv;
	}
	blx__permit_begin(blx__group_machine(group), subject, &permit);
	if (blx__channel_is_of_program(spec)) {
		rv = blx__channel_program_permit(&permit.pass, spec, subject, error);
	} else if (permit.pass.is_bound &&
		   !blx__pass_allows(&permit.pass, row->right, key.bytes, key.len)) {
		rv = blx__access_refuse(subject, row->right, key.bytes, key.len, error);
	}
	if (rv == 0 && permit.pass.is_bound && spec->kind == BLX__CHANNEL_EXEC) {
		rv = permit_sources(group, &permit.pass, subject, &key, error);
	}
	if (rv == 0 && permit.pass.is_bound && row->is_of_logs &&
		blx__channel_names_deployment(blx__group_info(group)->catalog, spec->name)) {
		rv = permit_all_copies(&permit.pass, spec, subject, error);
	}
	blx__permit_end(&permit);
	return rv;
}

int blx__channel_sign(struct blx__buf *line, const char *subject, const char *origin)
{
	json_t *request = blx__json_loadb(line->data, line->len, 0);
	BLX__CLEANUP_FREE char *text =
		add(request, json_pack("{s:s, s:s}", "subject", subject, "origin", origin)) == 0
			? blx__json_text(request, JSON_COMPACT)
			: NULL;

	json_decref(request);
	if (text == NULL) {
		return BLX_ENOMEM;
	}
	blx__buf_reset(line);
	blx__buf_append(line, text, strlen(text));
	blx__buf_append(line, "\n", 1);
	return blx__buf_ok(line) ? 0 : BLX_ENOMEM;
}

/* A member that has just started may not have applied the definition yet. */
static int fail_undefined(struct blx__group *group, const char *name, blx_error *error)
{
	if (!blx__group_info(group)->caught_up ||
		!blx__catalog_slot(blx__group_info(group)->catalog, name).is_confirmed) {
		return blx__error_set(
			error, BLX_EUNAVAILABLE, "the member has not caught up yet; try again");
	}
	return blx__error_set(error, BLX_ENOENT, "it is not defined");
}

/* Leaves the record as it is if it does not exist. */
static int load(struct blx__group *group, const struct blx__channel_spec *spec, void *record,
	blx_error *error)
{
	const struct blx__record *of = blx__record_of(kinds[spec->kind].record);
	const struct blx__item *item;
	struct blx__key key;
	int rv = key_of(spec, &key, error);

	if (rv != 0) {
		return rv;
	}
	item = blx__catalog_get(blx__group_info(group)->catalog, &key);
	if (item == NULL) {
		return spec->kind == BLX__CHANNEL_INSPECT
			       ? 0
			       : fail_undefined(group, spec->name, error);
	}
	rv = blx__record_decode(of, blx__item_value(item), item->value_len, record, error);
	if (rv == 0) {
		blx__free(*(char **)(void *)((char *)record + of->extra_at));
	}
	return rv;
}

static int write_line(const struct source *source, struct blx__buf *line, blx_error *error)
{
	const struct kind *kind = &kinds[source->spec->kind];
	const char *name = kind->record == BLX_RECORD_VM
				   ? blx__vm_machine(source->spec->name, source->record)
				   : source->spec->name;
	json_t *request = json_pack("{s:s, s:s}", "verb", kind->row.verb, "name", name);
	BLX__CLEANUP_FREE char *text = NULL;
	int rv;

	if (request == NULL) {
		return blx__error_set(error, BLX_EINVAL, "the name must be UTF-8");
	}
	rv = kind->add != NULL ? kind->add(source, request, error) : 0;
	text = rv == 0 ? blx__json_text(request, JSON_COMPACT) : NULL;
	json_decref(request);
	if (text == NULL) {
		return rv != 0 ? rv : BLX_ENOMEM;
	}
	blx__buf_append(line, text, strlen(text));
	blx__buf_append(line, "\n", 1);
	return blx__buf_ok(line) ? 0 : BLX_ENOMEM;
}

static int compose_of_record(struct blx__group *group, const struct blx__channel_spec *spec,
	struct blx__buf *line, blx_error *error)
{
	BLX__CLEANUP_FREE void *record =
		blx__calloc(1, blx__record_of(kinds[spec->kind].record)->size);
	struct source source = {.spec = spec, .node = blx__group_own_name(group), .record = record};
	int rv = record != NULL ? load(group, spec, record, error) : BLX_ENOMEM;

	if (rv == 0 && spec->kind == BLX__CHANNEL_SERVICE_LOGS && blx__service_is_copy(record)) {
		/* Without an answer, the logs are those of its present unit. */
		(void)blx__channel_copies_select(blx__group_info(group)->catalog,
			BLX_RECORD_SERVICE, spec->name, ((const struct blx__service *)record)->unit,
			&source.copies, NULL);
	} else if (rv == BLX_ENOENT && kinds[spec->kind].row.is_of_logs) {
		rv = blx__channel_copies_select(blx__group_info(group)->catalog,
			kinds[spec->kind].record, spec->name, "", &source.copies, error);
		if (rv == 0 && error != NULL) {
			*error = (blx_error)BLX_ERROR_INIT;
		}
	}
	if (rv == 0) {
		rv = write_line(&source, line, error);
	}
	json_decref(source.copies);
	return rv == BLX_ENOMEM ? blx__error_set(error, rv, "out of memory") : rv;
}

int blx__channel_compose(struct blx__group *group, const struct blx__channel_spec *spec,
	struct blx__buf *line, blx_error *error)
{
	return blx__channel_is_of_program(spec) ? blx__channel_program_compose(spec, line, error)
						: compose_of_record(group, spec, line, error);
}
