/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the definitions to judge. */
#include "workload/api/obstacles/inquiry.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/fields.h"
#include "store/record/table/value.h"
#include "store/record/vm/vm.h"
#include "workload/define/deployment.h"

#include <stdio.h>

/* With more subjects, one list of the services costs less than a read for each. */
#define READS_MAX 32

bool blx__definition_is_to_run(const json_t *definition)
{
	return json_is_true(json_object_get(definition, "job")) ||
	       (blx__definition_has_copies(definition)
			       ? !blx__string_is(definition, "wanted", "Stopped")
			       : blx__string_is(definition, "wanted", "Running"));
}

struct subject *blx__subject_find(const struct inquiry *inquiry, const char *name)
{
	const json_t *index = json_object_get(inquiry->by_name, name);

	return index != NULL ? &inquiry->subjects[json_integer_value(index)] : NULL;
}

bool blx__subject_is_removed(const struct inquiry *inquiry, const char *name)
{
	return json_is_null(json_object_get(json_object_get(inquiry->question, "services"), name));
}

void blx__subjects_finish(struct inquiry *inquiry)
{
	for (size_t i = 0; i < inquiry->count; i++) {
		struct subject *subject = &inquiry->subjects[i];

		json_decref(subject->definition);
		json_decref(subject->keys);
		json_decref(subject->of_capacity);
		json_decref(subject->of_hosts);
		blx__free(subject->run);
		blx__free(subject->standings);
	}
	blx__free(inquiry->subjects);
}

/* ---- stored records: each function returns a new definition, or NULL ---------------- */

static json_t *of_service(json_t *record)
{
	json_t *definition;

	if (json_is_true(json_object_get(record, "vm"))) {
		return NULL;
	}
	definition = json_copy(record);
	if (!blx__string_is(record, "job_state", "") &&
		!blx__string_is(record, "job_state", "None")) {
		(void)json_object_set_new(definition, "job", json_true());
	}
	/* A client may have stored keys of its own under these names. */
	(void)json_object_del(definition, "copies");
	(void)json_object_del(definition, "update");
	return definition;
}

static json_t *of_vm(json_t *record)
{
	json_t *definition = json_copy(record);

	(void)json_object_set_new(definition, "vm", json_true());
	return definition;
}

static json_t *of_deployment(json_t *record)
{
	BLX__CLEANUP_FREE struct blx__deployment *deployment = blx__calloc(1, sizeof *deployment);
	json_t *definition = NULL;

	if (deployment != NULL &&
		blx__deployment_read(json_incref(record), deployment, NULL) == 0) {
		definition =
			blx__deployment_definition(deployment, blx__deployment_target(deployment));
		blx__deployment_finish(deployment);
	}
	if (!blx__definition_has_copies(definition)) {
		(void)json_object_set_new(definition, "copies", json_integer(1));
	}
	return definition;
}

static const struct kind {
	const char *dir;
	const char *prefix;
	json_t *(*define)(json_t *record);
} kinds[] = {{"/:services", "/:services/", of_service}, {"/:vms", "/:vms/", of_vm},
	{"/" BLX__DEPLOYMENTS_DIR, "/" BLX__DEPLOYMENTS_DIR "/", of_deployment}};

#define KINDS (sizeof kinds / sizeof kinds[0])

json_t *blx__subject_load(struct inquiry *inquiry, const char *name, bool *ret_is_known)
{
	json_t *definition = NULL;

	*ret_is_known = true;
	for (size_t i = 0; definition == NULL && i < KINDS; i++) {
		const json_t *value = blx__inquiry_get(inquiry, kinds[i].prefix, name);
		json_t *record = json_object_get(value, "record");

		definition = json_is_object(record) ? kinds[i].define(record) : NULL;
		*ret_is_known = *ret_is_known && json_is_null(value);
	}
	return definition;
}

/* ---- the list of subjects ------------------------------------------------------- */

/* Takes the definition, which may be NULL. Returns the new subject, or NULL. */
static struct subject *subject_add(struct inquiry *inquiry, const char *name, json_t *definition)
{
	struct subject *subject;

	if (!json_is_object(definition) || strlen(name) >= BLX_NAME_SIZE ||
		blx__subject_find(inquiry, name) != NULL) {
		json_decref(definition);
		return NULL;
	}
	if (!BLX__ARRAY_RESERVE(inquiry->subjects, inquiry->count, inquiry->cap, 8) ||
		json_object_set_new(
			inquiry->by_name, name, json_integer((json_int_t)inquiry->count)) != 0) {
		blx__inquiry_note(inquiry, BLX_ENOMEM);
		json_decref(definition);
		return NULL;
	}
	INVARIANT(inquiry->subjects != NULL);
	subject = &inquiry->subjects[inquiry->count++];
	*subject = (struct subject){.definition = definition};
	memcpy(subject->name, name, strlen(name) + 1);
	return subject;
}

struct listing {
	struct inquiry *inquiry;
	const struct kind *kind;
};

/* The deployment stands for its copies and its address. */
static int on_stored(const blx_list_entry *entry, void *data)
{
	const struct listing *listing = data;
	json_t *record = blx__json_loadb(entry->value, entry->value_len, 0);
	struct subject *subject = NULL;

	if (json_is_object(record) && blx__string_is(record, "copy_of", "") &&
		!blx__subject_is_removed(listing->inquiry, entry->name)) {
		subject = subject_add(listing->inquiry, entry->name, listing->kind->define(record));
	}
	if (subject != NULL) {
		subject->is_kept = true;
	}
	json_decref(record);
	return listing->inquiry->error.code;
}

static void add_given(struct inquiry *inquiry, const char *key)
{
	const char *name;
	json_t *value;

	json_object_foreach(json_object_get(inquiry->question, key), name, value)
	{
		bool is_move = strcmp(key, "moves") == 0;
		struct subject *subject;
		bool is_known;

		if (is_move ? !json_is_string(value)
			    : !json_is_object(value) && !json_is_true(value) &&
					!json_is_null(value)) {
			(void)blx__error_set(&inquiry->error, BLX_EINVAL,
				"find obstacles: %s: %.64s has the wrong type", key, name);
			return;
		}
		subject = subject_add(inquiry, name,
			is_move || json_is_true(value) ? blx__subject_load(inquiry, name, &is_known)
						       : json_incref(value));
		if (subject != NULL) {
			subject->is_kept = strcmp(key, "kept") == 0;
			subject->target = json_string_value(value);
		}
	}
}

/* ---- where a service is ----------------------------------------------------------- */

/* A new definition leaves the service on its node, and its data where that is. */
static void take_record(struct inquiry *inquiry, struct subject *subject, const json_t *record)
{
	static const char *const of_data[] = {"data_stamp", "data_nodes", "data_accepted"};
	const char *path = blx__string_at(json_object_get(record, "data"), "path");
	const char *owner = blx__string_at(record, "owner");

	if (subject->target != NULL && owner[0] == '\0') {
		const json_t *first = json_array_get(json_object_get(record, "data_nodes"), 0);

		owner = json_is_string(first) ? json_string_value(first) : "";
	}
	if (subject->target != NULL || blx__definition_is_to_run(subject->definition)) {
		(void)snprintf(subject->owner, sizeof subject->owner, "%s", owner);
	}
	for (size_t i = 0; path[0] != '\0' && i < sizeof of_data / sizeof of_data[0]; i++) {
		json_t *value = json_object_get(record, of_data[i]);

		if (value != NULL && blx__string_is(json_object_get(subject->definition, "data"),
					     "path", path)) {
			blx__inquiry_note_json(
				inquiry, json_object_set(subject->definition, of_data[i], value));
		}
	}
}

static bool needs_record(const struct subject *subject)
{
	return subject != NULL && !subject->is_kept &&
	       !blx__definition_has_copies(subject->definition);
}

static int on_service(const blx_list_entry *entry, void *data)
{
	struct subject *subject = blx__subject_find(data, entry->name);

	if (needs_record(subject)) {
		json_t *record = blx__json_loadb(entry->value, entry->value_len, 0);

		take_record(data, subject, record);
		json_decref(record);
	}
	return 0;
}

static void read_records(struct inquiry *inquiry)
{
	size_t count = 0;

	for (size_t i = 0; i < inquiry->count; i++) {
		count += needs_record(&inquiry->subjects[i]);
	}
	if (count > READS_MAX) {
		(void)blx__inquiry_list(inquiry, "/:services", on_service, inquiry);
		return;
	}
	for (struct subject *at = inquiry->subjects; count > 0; at++) {
		if (needs_record(at)) {
			const json_t *value = blx__inquiry_get(inquiry, "/:services/", at->name);

			take_record(inquiry, at, json_object_get(value, "record"));
			count--;
		}
	}
}

void blx__subjects_read(struct inquiry *inquiry)
{
	add_given(inquiry, "moves");
	add_given(inquiry, "services");
	add_given(inquiry, "kept");
	read_records(inquiry);
	for (size_t i = 0; inquiry->is_of_all && i < KINDS; i++) {
		(void)blx__inquiry_list(
			inquiry, kinds[i].dir, on_stored, &(struct listing){inquiry, &kinds[i]});
	}
}

/* ---- as a service --------------------------------------------------------------- */

static int decode_vm(const struct subject *subject, struct blx__service *to, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv = vm != NULL ? blx__record_read(
				      blx__record_of(BLX_RECORD_VM), subject->definition, vm, error)
			    : BLX_ENOMEM;

	if (rv != 0) {
		return rv;
	}
	memset(to, 0, sizeof *to);
	blx__vm_derive(vm, to);
	blx__vm_derive_readiness(vm, to);
	memcpy(to->constraints, vm->constraints, sizeof to->constraints);
	to->constraints_count = vm->constraints_count;
	to->vm = 1;
	blx__free(vm->extra);
	return 0;
}

/* As blx__deployment_template() does. */
static void make_template(const char *name, struct blx__service *service)
{
	(void)snprintf(service->copy_of, sizeof service->copy_of, "%s", name);
	memset(service->address, 0, sizeof service->address);
	if (service->unit[0] == '\0' && service->command_count == 0) {
		(void)snprintf(service->unit, sizeof service->unit, "%.63s.service", name);
	}
}

bool blx__subject_decode(struct inquiry *inquiry, const struct subject *subject)
{
	const json_t *given = json_object_get(
		json_object_get(inquiry->question, subject->is_kept ? "kept" : "services"),
		subject->name);
	struct blx__service *service = inquiry->service;
	blx_error why = BLX_ERROR_INIT;
	int rv = json_is_true(json_object_get(subject->definition, "vm"))
			 ? decode_vm(subject, service, &why)
			 : blx__record_read(blx__record_of(BLX_RECORD_SERVICE), subject->definition,
				   service, &why);

	if (rv == BLX_EINVAL && json_is_object(given)) {
		(void)blx__error_set(&inquiry->error, rv, "find obstacles: %s: %.400s",
			subject->name, why.message);
	}
	if (rv != 0) {
		blx__inquiry_note(inquiry, rv == BLX_ENOMEM ? rv : 0);
		return false;
	}
	blx__free(service->extra);
	service->extra = NULL;
	if (blx__definition_has_copies(subject->definition)) {
		make_template(subject->name, service);
	}
	return true;
}
