/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/own_keys.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/deployment/deployment.h"
#include "store/record/job/job.h"
#include "store/record/rule/writers.h"
#include "store/record/service/ports.h"
#include "store/record/service/program.h"
#include "store/record/table/added.h"
#include "store/record/table/encode.h"
#include "store/record/table/same.h"

#include <string.h>

#define FIRST_PROTECTED 6

/* ---- in the store --------------------------------------------------------------- */

struct search {
	uint32_t version;
	uint32_t limit;
	const struct blx__item *item;
	struct blx__own_key *key;
	struct blx__deployment deployment;
	union {
		struct blx__service service;
		struct blx__vm vm;
		struct blx__job job;
	} decoded;
};

static bool would_lower(const struct search *search, uint32_t since)
{
	return since >= FIRST_PROTECTED && since > search->version && since <= search->limit;
}

static void lower(struct search *search, uint32_t since, const char *name)
{
	search->limit = since - 1;
	search->key->name = name;
	(void)blx__path_format(
		blx__item_key(search->item), search->item->key_len, search->key->path);
}

/* This release writes some fields below their version, such as the counters of requests. It writes
 * no field of a definition there, and none of a host's report. */
static bool is_own(const struct blx__record *record, const struct blx__field *field)
{
	return field->is_defined || (record == blx__record_of(BLX_RECORD_SERVICE) &&
					    blx__service_writer(field) == BLX__WRITER_HOST);
}

/* An invalid value stays an unknown key in every version, and a default has no effect. */
static void search_fields(struct search *search, const struct blx__record *record)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (field->is_added && would_lower(search, field->since) &&
			!blx__field_has_default(field, &search->decoded) && is_own(record, field)) {
			lower(search, field->since, field->name);
		}
	}
	if (record == blx__record_of(BLX_RECORD_SERVICE) &&
		would_lower(search, BLX__FORMAT_AUTO_PORTS) &&
		blx__service_auto_ports(&search->decoded.service) > 0) {
		lower(search, BLX__FORMAT_AUTO_PORTS, "ports");
	}
	if (record == blx__record_of(BLX_RECORD_SERVICE) &&
		would_lower(search, BLX__FORMAT_PROGRAM_TOKENS) &&
		search->decoded.service.program.secret[0] != '\0') {
		lower(search, BLX__FORMAT_PROGRAM_TOKENS, "program");
	}
}

static int search_record(struct search *search, const struct blx__record *record)
{
	int rv = blx__record_decode(record, blx__item_value(search->item), search->item->value_len,
		&search->decoded, NULL);

	if (rv == 0) {
		search_fields(search, record);
		blx__free(*(char **)(void *)((char *)&search->decoded + record->extra_at));
	}
	return rv;
}

/* A rollback may return to any version. */
static int search_deployment(struct search *search)
{
	struct blx__deployment *deployment = &search->deployment;
	int rv = blx__deployment_decode(
		blx__item_value(search->item), search->item->value_len, deployment, NULL);

	for (size_t i = 0; rv != BLX_ENOMEM && i < deployment->versions_count; i++) {
		const struct blx__version *version = &deployment->versions[i];
		int kind = blx__template_kind(version->template);

		rv = kind == BLX_RECORD_VM ? blx__deployment_vm(version, &search->decoded.vm, NULL)
					   : blx__deployment_template("any", version,
						     &search->decoded.service, NULL);
		if (rv == 0) {
			search_fields(search, blx__record_of(kind));
		}
	}
	blx__deployment_finish(deployment);
	return rv;
}

/* record: NULL for deployments. */
static void search_dir(struct search *search, const struct blx__tree *tree, const char *dir,
	const struct blx__record *record)
{
	size_t len = strlen(dir) + 1; /* the NUL separates the components */
	struct blx__cursor cursor;

	for (search->item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, len);
		search->limit > search->version && blx__item_begins(search->item, dir, len);
		search->item = blx__cursor_next(&cursor)) {
		bool is_child = memchr(blx__item_key(search->item) + len, BLX__KEY_SEPARATOR,
					search->item->key_len - len) == NULL;

		if (is_child && (record != NULL ? search_record(search, record)
						: search_deployment(search)) == BLX_ENOMEM) {
			search->limit = search->version;
		}
	}
}

uint32_t blx__own_keys_limit(
	const struct blx__tree *tree, uint32_t version, struct blx__own_key *ret_key)
{
	const struct blx__record *service = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__record *vm = blx__record_of(BLX_RECORD_VM);
	BLX__CLEANUP_FREE struct search *search = blx__malloc(sizeof *search);

	ret_key->name = NULL;
	if (search == NULL) {
		return version;
	}
	search->version = version;
	search->limit = UINT32_MAX;
	search->key = ret_key;
	search_dir(search, tree, BLX__DEPLOYMENTS_DIR, NULL); /* before its copies */
	search_dir(search, tree, BLX__JOBS_DIR, &blx__job_record);
	search_dir(search, tree, service->dir, service);
	search_dir(search, tree, vm->dir, vm);
	return search->limit;
}

/* ---- on a host ------------------------------------------------------------------ */

void blx__own_keys_hide(struct blx__service *service, uint32_t version)
{
	static const struct blx__service empty;
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	for (size_t i = 0; version < BLX__FORMAT && i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (field->is_added && field->since >= FIRST_PROTECTED && field->since > version &&
			!blx__field_has_default(field, service) && is_own(record, field)) {
			blx__field_copy(field, service, &empty);
		}
	}
	blx__program_hide_later(service, version);
	if (version < BLX__FORMAT_AUTO_PORTS && blx__service_auto_ports(service) > 0) {
		blx__field_copy(blx__field_find(record, "ports"), service, &empty);
	}
}

/* ---- in a write ----------------------------------------------------------------- */

static void drop_unchanged(const struct blx__record *record, json_t *root, const json_t *stored)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		bool may_be_own = field->is_added && (field->since >= FIRST_PROTECTED ||
							     field->type == BLX__FIELD_PORTS);

		if (may_be_own && json_equal(json_object_get(root, field->name),
					  json_object_get(stored, field->name))) {
			(void)json_object_del(root, field->name);
		}
	}
}

static void drop_unchanged_of_templates(const json_t *versions, const json_t *stored)
{
	for (size_t i = 0; i < json_array_size(versions); i++) {
		json_t *template = json_object_get(json_array_get(versions, i), "template");

		for (size_t k = 0; k < json_array_size(stored); k++) {
			drop_unchanged(blx__record_of(blx__template_kind(template)), template,
				json_object_get(json_array_get(stored, k), "template"));
		}
	}
}

int blx__own_keys_check_put(const struct blx__txn_line *put, const void *stored, size_t stored_len,
	uint32_t version, blx_error *error)
{
	const uint8_t *own;
	size_t own_len;
	int kind = blx__record_kind_of_key(put->key, put->key_len, &own, &own_len);
	json_t *root = blx__json_loadb(put->value, put->value_len, 0);
	json_t *former = blx__json_loadb(stored, stored_len, 0);
	struct blx__txn_line rest = *put;
	BLX__CLEANUP_FREE char *text = NULL;

	if (blx__deployment_key_is(put->key, put->key_len)) {
		drop_unchanged_of_templates(
			json_object_get(root, "versions"), json_object_get(former, "versions"));
	} else if (blx__job_key_is(put->key, put->key_len)) {
		drop_unchanged(&blx__job_record, root, former);
	} else if (kind >= 0) {
		drop_unchanged(blx__record_of(kind), root, former);
	}
	text = root != NULL ? blx__json_text(root, JSON_COMPACT) : NULL;
	json_decref(root);
	json_decref(former);
	if (text != NULL) {
		rest.value = (const uint8_t *)text;
		rest.value_len = strlen(text);
	}
	return blx__added_check_put(&rest, version, error);
}
