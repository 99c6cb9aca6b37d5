/* SPDX-License-Identifier: Apache-2.0 */
/* blx_vm_import() and blx_vm_declare(). */
#include "ops/vm/addresses.h"
#include "ops/vm/disks.h"
#include "ops/vm/origin.h"

#include <stdio.h>
#include <stdlib.h>

/* It owns the records, the JSON and the diff. */
struct import {
	struct vm_call call;
	blx_vm_import_opts opts;
	json_t *fields;   /* of the caller */
	json_t *defaults; /* of a definition */
	char node[BLX_NAME_SIZE];
	json_t *runner;           /* on that node; NULL: no host is asked */
	json_t *answers;          /* see origin.h */
	char home[BLX_NAME_SIZE]; /* of the stored record */
	json_t *storage;          /* likewise; NULL: the VM is new */
	blx_record *vm;
	char *diff;
};

void blx_vm_import_opts_init(blx_vm_import_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_vm_import_opts)BLX_VM_IMPORT_OPTS_INIT;
	}
}

static bool is_given(const struct import *import, const char *field)
{
	return json_object_get(import->fields, field) != NULL;
}

/* ---- the definition --------------------------------------------------------------- */

/* An import changes the stored record, and a declaration begins with the defaults. */
static int read_stored(struct import *import, blx_error *error)
{
	blx_record *stored = NULL;
	int rv = blx__vm_read(&import->call, BLX_RECORD_VM, &stored, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(import->home, sizeof import->home, "%s", blx_record_text(stored, "home"));
	import->storage = blx__vm_get_json(stored, "storage");
	if (import->runner != NULL) {
		blx_record_free(import->vm);
		import->vm = stored;
	} else {
		blx_record_free(stored);
	}
	return import->storage != NULL ? 0 : blx__vm_no_memory(error);
}

static int take_runner(const struct import *import, blx_error *error)
{
	static const char *const numbers[] = {"cpu", "memory", "vsock_cid"};
	const json_t *runner = import->runner;
	int rv = blx_record_set_text(
		import->vm, "config_hash", blx__field_string(runner, "hash"), error);

	for (size_t i = 0; rv == 0 && i < sizeof numbers / sizeof numbers[0]; i++) {
		json_int_t number = json_integer_value(json_object_get(runner, numbers[i]));

		rv = number > 0 ? blx_record_set_integer(import->vm, numbers[i], number, error) : 0;
	}
	if (blx_record_integer(import->vm, "memory") == 0 && !is_given(import, "memory")) {
		blx__vm_notice(&import->call, "the runner does not say what it needs: reserve that "
					      "by --cpu and --memory");
	}
	if (!blx__field_is(runner, "unknown", "")) {
		blx__vm_notice(&import->call, "the runner is not understood: %s",
			blx__field_string(runner, "unknown"));
	}
	return rv;
}

static int take_fields(const struct import *import, blx_error *error)
{
	const char *field;
	json_t *value;
	int rv = 0;

	/* The runner's CID may belong to another VM. For copies it counts only on their hosts. */
	if (is_given(import, "cid_pool") || import->opts.copies != NULL) {
		rv = blx_record_set_integer(import->vm, "vsock_cid", 0, error);
	}
	json_object_foreach(import->fields, field, value)
	{
		if (rv == 0 && strcmp(field, "disks") != 0 && strcmp(field, "scratch") != 0) {
			rv = blx__vm_set_json(import->vm, field, value, error);
		}
	}
	if (rv == 0 && import->runner != NULL) {
		rv = blx__vm_addresses_check(
			&import->call, import->fields, import->runner, import->vm, error);
	}
	return rv != 0 ? rv
		       : blx__vm_disks_merge(
				 &import->call, import->fields, import->runner, import->vm, error);
}

/* ---- copies ----------------------------------------------------------------------- */

/* An import leaves out the fields that nobody has set. NULL: out of memory. */
static char *deployment_fields(const struct import *import)
{
	json_t *whole = blx__vm_get_json(import->vm, NULL);
	json_t *fields =
		json_pack("{s:b, s:o}", "vm", 1, "copies", blx__json_escaped(import->opts.copies));
	const char *name;
	json_t *usual;
	int failed = 0;
	char *text;

	json_object_foreach(import->defaults, name, usual)
	{
		json_t *value = json_object_get(whole, name);

		if (import->runner == NULL || !json_equal(value, usual) || is_given(import, name)) {
			failed |= json_object_set(fields, name, value);
		}
	}
	text = failed == 0 ? blx__json_text_dump(fields, JSON_COMPACT) : NULL;
	json_decref(whole);
	json_decref(fields);
	return text;
}

/* A change keeps how the copies are updated, for which a VM has no fields. */
static int define_copies(struct import *import, blx_error *error)
{
	const struct vm_call *call = &import->call;
	char *text = deployment_fields(import);
	int rv = text != NULL ? blx_deployment_set(call->client, call->name, text,
					blx__vm_left_ms(call), NULL, &import->diff, error)
			      : blx__vm_no_memory(error);

	if (rv == BLX_ENOENT) {
		rv = blx_deployment_define(call->client, call->name, text, blx__vm_left_ms(call),
			NULL, &import->diff, error);
	}
	free(text);
	return rv;
}

/* ---- one VM ----------------------------------------------------------------------- */

/* A start that the host has refused does not count. */
static bool has_started(const struct import *import)
{
	return blx_record_integer(import->vm, "epoch") != 0 &&
	       !(blx__vm_is_stopped(import->vm) && blx__field_is(import->storage, "node", "") &&
		       json_is_true(json_object_get(import->storage, "tracked")));
}

/* The local disks of a guest that has run are where it ran, whichever member is asked. An earlier
 * release has recorded that only in the VM's service. */
static int set_first_home(const struct import *import, blx_error *error)
{
	const char *last = has_started(import) ? blx__field_string(import->storage, "node")
					       : blx__vm_origin_home(import->answers);
	blx_record *service = NULL;
	int rv;

	if (last[0] == '\0' && has_started(import) &&
		!json_is_true(json_object_get(import->storage, "tracked")) &&
		blx__vm_read(&import->call, BLX_RECORD_SERVICE, &service, NULL) == 0) {
		last = blx_record_text(service, "seen_node");
	}
	rv = blx_record_set_text(import->vm, "home",
		last[0] != '\0' && import->opts.node == NULL ? last : import->node, error);
	blx_record_free(service);
	return rv;
}

static int set_home(struct import *import, blx_error *error)
{
	json_t *disks = blx__vm_get_json(import->vm, "disks");
	bool is_local = blx__vm_local_disk(disks)[0] != '\0';
	int rv = disks != NULL ? 0 : blx__vm_no_memory(error);

	if (json_array_size(disks) > 0 && import->runner != NULL && !has_started(import) &&
		!import->opts.accept_disks) {
		rv = blx__vm_origin_ask(&import->call, import->answers, error);
	}
	json_decref(disks);
	if (rv != 0 || is_given(import, "home")) {
		return rv;
	}
	return is_local && import->home[0] == '\0' ? set_first_home(import, error)
						   : blx_record_set_text(import->vm, "home",
							     is_local ? import->home : "", error);
}

/* From its first start on, the VM's host records its disks. */
static int identify_disks(const struct import *import, blx_error *error)
{
	const char *home = blx_record_text(import->vm, "home");
	const char *node = home[0] != '\0' ? home : import->node;
	json_t *runner = NULL;
	int rv = 0;

	if (import->opts.accept_disks) {
		rv = blx__vm_ask_runner(&import->call, node, &runner, error);
		rv = rv != 0 ? rv : blx__vm_origin_accept(&import->call, node, runner, error);
		json_decref(runner);
		return rv;
	}
	if (has_started(import)) {
		if (blx__vm_is_stopped(import->vm)) {
			blx__vm_origin_warn_empty(&import->call, node);
		}
		return 0;
	}
	rv = blx__vm_origin_record(&import->call, import->answers, node, import->storage, error);
	if (!is_given(import, "home")) {
		blx__vm_origin_warn_newer(&import->call, import->answers, home);
	}
	return rv == BLX_EVERSION ? 0 : rv;
}

static int define(struct import *import, blx_error *error)
{
	const struct vm_call *call = &import->call;
	int rv = take_fields(import, error);

	if (rv == 0 && import->opts.copies != NULL) {
		return define_copies(import, error);
	}
	rv = rv != 0 ? rv : set_home(import, error);
	if (rv == 0) {
		rv = blx_vm_replace(call->client, call->name, import->vm, blx__vm_left_ms(call),
			&import->diff, error);
	}
	return rv != 0 || import->runner == NULL ? rv : identify_disks(import, error);
}

/* ---- the calls -------------------------------------------------------------------- */

static int check_fields(const struct import *import, blx_error *error)
{
	const char *field;
	json_t *value;

	if (!json_is_object(import->fields)) {
		return blx__error_set(
			error, BLX_EINVAL, "define a VM: fields must be a JSON object");
	}
	json_object_foreach(import->fields, field, value)
	{
		const json_t *usual = json_object_get(import->defaults, field);

		if (usual == NULL || json_is_array(usual) != json_is_array(value)) {
			return blx__error_set(error, BLX_EINVAL,
				"define a VM: \"%.64s\" is no field of a definition, or has the "
				"wrong type",
				field);
		}
	}
	return 0;
}

/* Call import_finish() also after a failure. */
static int import_init(struct import *import, const blx_vm_import_opts *opts, blx_error *error)
{
	char *defaults = NULL;
	int rv = BLX__WRITE_OPTS(&import->opts, opts, BLX_VM_IMPORT_OPTS_INIT, error);

	if (rv != 0) {
		return rv;
	}
	if (import->call.client == NULL || import->call.name == NULL) {
		return blx__error_set(error, BLX_EINVAL, "define a VM: client or name is NULL");
	}
	import->call.deadline_ms = blx__timeout_begin(import->opts.timeout_ms);
	import->call.on_notice = import->opts.on_notice;
	import->call.data = import->opts.data;
	import->fields =
		json_loads(import->opts.fields != NULL ? import->opts.fields : "{}", 0, NULL);
	rv = blx_definition_defaults(BLX_RECORD_VM, NULL, &defaults, error);
	if (rv == 0) {
		import->defaults = json_loads(defaults, 0, NULL);
		rv = import->defaults != NULL ? blx_record_create(BLX_RECORD_VM, defaults,
							strlen(defaults), &import->vm, error)
					      : blx__vm_no_memory(error);
	}
	blx_free(defaults);
	return rv != 0 ? rv : check_fields(import, error);
}

static int copy_diff(const char *diff, char **ret_diff, blx_error *error)
{
	size_t size = strlen(diff) + 1;
	char *copy = blx_malloc(size);

	if (copy == NULL) {
		return blx__vm_no_memory(error);
	}
	*ret_diff = memcpy(copy, diff, size);
	return 0;
}

static int import_finish(struct import *import, int rv, char **ret_diff, blx_error *error)
{
	if (rv == 0 && ret_diff != NULL) {
		rv = copy_diff(import->diff != NULL ? import->diff : "{}", ret_diff, error);
	}
	json_decref(import->fields);
	json_decref(import->defaults);
	json_decref(import->runner);
	json_decref(import->answers);
	json_decref(import->storage);
	blx_record_free(import->vm);
	blx_free(import->diff);
	return blx__error_leave(rv, error);
}

static int read_runner(struct import *import, blx_error *error)
{
	const char *node = import->opts.node;
	int rv = 0;

	if (node == NULL || node[0] == '\0') {
		rv = blx__vm_own_node(&import->call, import->node, error);
		node = import->node;
	} else {
		(void)snprintf(import->node, sizeof import->node, "%s", node);
	}
	rv = rv != 0 ? rv : blx__vm_ask_runner(&import->call, node, &import->runner, error);
	if (rv != 0) {
		return rv;
	}
	import->answers = json_pack("{s:O}", node, import->runner);
	return import->answers != NULL ? 0 : blx__vm_no_memory(error);
}

int blx_vm_import(blx_client *client, const char *name, const blx_vm_import_opts *opts,
	char **ret_diff, blx_error *error)
{
	BLX__JSON_LOCALE;
	struct import import = {.call = {.client = client, .name = name}};
	int rv;

	BLX__ENTER(error);
	rv = import_init(&import, opts, error);
	rv = rv != 0 ? rv : read_runner(&import, error);
	rv = rv != 0 ? rv : read_stored(&import, error);
	if (rv == 0 && import.opts.accept_disks && !blx__vm_is_stopped(import.vm)) {
		rv = blx__error_set(error, BLX_ECONFLICT,
			"--accept-disks needs a stopped VM: stop it first (vm stop)");
	}
	rv = rv != 0 ? rv : take_runner(&import, error);
	rv = rv != 0 ? rv : define(&import, error);
	return import_finish(&import, rv, ret_diff, error);
}

int blx_vm_declare(blx_client *client, const char *name, const blx_vm_import_opts *opts,
	char **ret_diff, blx_error *error)
{
	BLX__JSON_LOCALE;
	struct import import = {.call = {.client = client, .name = name}};
	int rv;

	BLX__ENTER(error);
	rv = import_init(&import, opts, error);
	if (rv == 0 && (import.opts.node != NULL || import.opts.accept_disks)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"define a VM: node and accept_disks need blx_vm_import()");
	}
	if (rv == 0 && is_given(&import, "disks") && import.opts.copies == NULL) {
		rv = read_stored(&import, error);
	}
	rv = rv != 0 ? rv : define(&import, error);
	return import_finish(&import, rv, ret_diff, error);
}
