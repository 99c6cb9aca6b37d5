/* SPDX-License-Identifier: Apache-2.0 */
#include "definition_next.h"

#include <blixard/blixard.h>
#include <stdlib.h>
#include <string.h>

/* As in "vm define". */
#define VM_FAILURES_MAX 3

static bool is(const json_t *record, const char *field, const char *text)
{
	const char *value = json_string_value(json_object_get(record, field));

	return strcmp(value != NULL ? value : "", text) == 0;
}

static bool differs(const json_t *a, const json_t *b, const char *field)
{
	return !json_equal(json_object_get(a, field), json_object_get(b, field));
}

static bool grows(const json_t *from, const json_t *to, const char *field)
{
	return json_integer_value(json_object_get(to, field)) >
	       json_integer_value(json_object_get(from, field));
}

/* Returns -1 if out of memory, like the setters of jansson. */
static int copy(json_t *to, const json_t *from, const char *field)
{
	return json_object_set_new(to, field, json_deep_copy(json_object_get(from, field)));
}

static int set_text(json_t *record, const char *field, const char *text)
{
	return json_object_set_new(record, field, json_string(text));
}

bool definition_is_at_rest(const struct section *section, const json_t *whole)
{
	if (section->record == BLX_RECORD_VM) {
		return is(whole, "wanted", "Stopped") && is(whole, "phase", "Idle");
	}
	return is(whole, "owner", "") && is(whole, "migration", "") &&
	       json_array_size(json_object_get(whole, "left")) == 0 &&
	       (is(whole, "seen_node", "") || is(whole, "seen", "Stopped") ||
		       is(whole, "seen", "Failed"));
}

static bool starts(const json_t *stored, const json_t *next)
{
	return is(next, "wanted", "Running") && !is(stored, "wanted", "Running");
}

/* ---- services ------------------------------------------------------------------- */

static int finish_service(const char *name, const json_t *stored, json_t *next)
{
	int rv = stored == NULL ? set_text(next, "state", "Stopped") : 0;

	if (is(next, "unit", "")) {
		rv |= json_object_set_new(next, "unit", json_sprintf("%s.service", name));
	}
	/* The failures and the reason concern an earlier attempt. */
	if (starts(stored, next)) {
		(void)json_object_del(next, "failures");
		(void)json_object_del(next, "failures_before");
	}
	if (starts(stored, next) && is(next, "owner", "")) {
		(void)json_object_del(next, "reason");
		(void)json_object_del(next, "detail");
	}
	return rv;
}

static const char *why_service_waits(const json_t *stored, const json_t *next)
{
	return differs(stored, next, "unit") || differs(stored, next, "manager") ||
			       differs(stored, next, "shared")
		       ? "unit, manager and shared can only be changed while it is stopped"
		       : NULL;
}

/* ---- VMs ------------------------------------------------------------------------ */

/* A value from a pool stays as long as its field names that pool. */
static int keep_pooled(json_t *next, const json_t *stored, const char *field, const char *pool)
{
	const json_t *value = json_object_get(next, field);

	if (is(next, pool, "") || differs(stored, next, pool) || json_integer_value(value) != 0 ||
		json_string_length(value) > 0 || json_object_get(stored, field) == NULL) {
		return 0;
	}
	return copy(next, stored, field);
}

static bool has_local_disks(const json_t *vm)
{
	bool has = false;
	json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(vm, "disks"), i, disk)
	{
		has = has || !json_is_true(json_object_get(disk, "shared"));
	}
	return has;
}

static int finish_vm(const json_t *stored, const json_t *given, json_t *next)
{
	int rv = keep_pooled(next, stored, "vsock_cid", "cid_pool");
	json_t *network;
	size_t i;

	json_array_foreach(json_object_get(next, "networks"), i, network)
	{
		const json_t *before = json_array_get(json_object_get(stored, "networks"), i);

		rv |= keep_pooled(network, before, "address", "address_pool");
		rv |= keep_pooled(network, before, "mac", "mac_pool");
		rv |= keep_pooled(network, before, "vlan", "vlan_pool");
	}
	if (json_object_get(given, "failures_max") == NULL) {
		rv |= json_object_set_new(next, "failures_max", json_integer(VM_FAILURES_MAX));
	}
	/* A migration moves the disks, and the file need not follow. */
	if (stored != NULL && json_object_get(given, "home") == NULL && has_local_disks(next)) {
		rv |= copy(next, stored, "home");
	}
	if (starts(stored, next)) {
		(void)json_object_del(next, "prefer");
		(void)json_object_del(next, "forced");
		rv |= set_text(next, "started_by", "blixard apply");
	}
	return rv;
}

static const char *why_vm_waits(const json_t *stored, const json_t *next)
{
	if (starts(stored, next)) {
		return "it can only be started when it has stopped";
	}
	if (differs(stored, next, "networks") || differs(stored, next, "vsock_cid") ||
		differs(stored, next, "cid_pool") || differs(stored, next, "disks") ||
		differs(stored, next, "home")) {
		return "networks and disks can only be changed while it is stopped";
	}
	return grows(stored, next, "cpu") || grows(stored, next, "memory")
		       ? "cpu and memory can only be raised while it is stopped"
		       : NULL;
}

/* ---- both ----------------------------------------------------------------------- */

/* A field that the file lacks returns to its default. Only "wanted" stays as it is. */
static json_t *merged(
	const struct section *section, const char *name, const json_t *stored, json_t *given)
{
	json_t *next =
		stored != NULL ? json_deep_copy(stored) : json_pack("{s:s}", "wanted", "Stopped");
	const char *const *field;
	int rv = 0;

	for (field = section->fields; *field != NULL; field++) {
		if (json_object_get(given, *field) != NULL) {
			rv |= copy(next, given, *field);
		} else if (strcmp(*field, "wanted") != 0) {
			(void)json_object_del(next, *field);
		}
	}
	rv |= section->record == BLX_RECORD_VM ? finish_vm(stored, given, next)
					       : finish_service(name, stored, next);
	if (rv != 0) {
		json_decref(next);
		return NULL;
	}
	return next;
}

/* The store refuses the same, but a dry run does not reach it. */
static int check_constraints(
	const struct section *section, const json_t *next, char fault[DESIRED_FAULT_SIZE])
{
	char *text = json_dumps(next, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	blx_record *record = NULL;
	int rv;

	if (text == NULL) {
		return desired_refuse(fault, BLX_ENOMEM, "out of memory");
	}
	rv = blx_record_create(section->record, text, strlen(text), &record, &error);
	rv = rv != 0 ? rv : blx_definition_check(record, NULL, &error);
	blx_record_free(record);
	free(text);
	return rv == 0 ? 0 : desired_refuse(fault, rv, "%s", error.message);
}

static int check_next(const struct section *section, const json_t *stored, const json_t *next,
	char fault[DESIRED_FAULT_SIZE])
{
	bool is_vm = section->record == BLX_RECORD_VM;
	const char *why = NULL;

	if (is_vm && has_local_disks(next) == is(next, "home", "")) {
		return desired_refuse(fault, BLX_EINVAL,
			"\"home\" must name a node if a disk is not shared, and only then");
	}
	if (stored != NULL && !definition_is_at_rest(section, stored)) {
		why = is_vm ? why_vm_waits(stored, next) : why_service_waits(stored, next);
	}
	return why == NULL ? 0
			   : desired_refuse(fault, BLX_ECONFLICT,
				     "%s; run \"blixard %s stop --wait\" first", why,
				     is_vm ? "vm" : "svc");
}

int definition_next(const struct section *section, const char *name, const json_t *stored,
	json_t *given, json_t **ret_next, char fault[DESIRED_FAULT_SIZE])
{
	json_t *record = merged(section, name, stored, given);
	json_t *next = NULL;
	int rv = record != NULL ? desired_whole(section->record, record, &next, fault)
				: desired_refuse(fault, BLX_ENOMEM, "out of memory");

	json_decref(record);
	rv = rv != 0 ? rv : check_next(section, stored, next, fault);
	if (rv == 0 && differs(stored, next, "constraints")) {
		rv = check_constraints(section, next, fault);
	}
	if (rv != 0) {
		json_decref(next);
		return rv;
	}
	*ret_next = next;
	return 0;
}
