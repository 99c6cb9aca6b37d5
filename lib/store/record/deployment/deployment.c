/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/deployment/deployment.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/kv/slots.h"
#include "store/record/deployment/binding.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/rollback.h"
#include "store/record/deployment/serial.h"
#include "store/record/service/address.h"
#include "store/record/service/definition.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/clearance.h"
#include "store/record/table/defined.h"
#include "store/record/table/label.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_of.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <string.h>

#define NUMBER_MAX (INT64_C(1) << 53)

/* A transaction may put 64 KiB of records. A revert needs three templates in the record. */
#define TEMPLATE_BYTES_MAX ((size_t)16 * 1024)
#define RECORD_BYTES_MAX   ((size_t)56 * 1024)

/* The longest template unit that leaves room for an instance. */
#define UNIT_LEN_MAX 240

/* ---- tables --------------------------------------------------------------------- */

#define FIELD(of, field, type_, ...)                                                               \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_##type_, .at = offsetof(struct of, field),      \
		.size = sizeof(((struct of *)0)->field), __VA_ARGS__                               \
	}
#define TABLE(what_, of, list)                                                                     \
	{                                                                                          \
		.what = (what_), .size = sizeof(struct of), .fields = (list),                      \
		.count = sizeof(list) / sizeof((list)[0])                                          \
	}

const char *const blx__version_states[] = {"Pending", "Complete", "Failed", "Superseded", NULL};
const char *const blx__version_causes[] = {
	"Define", "Restart", "Rollback", "Revert", "Inputs", NULL};

static const struct blx__field version_fields[] = {
	FIELD(blx__version, version, INTEGER, .min = 1, .max = NUMBER_MAX),
	FIELD(blx__version, state, ENUM, .names = blx__version_states, .always = true),
	FIELD(blx__version, cause, ENUM, .names = blx__version_causes, .always = true),
	FIELD(blx__version, from, INTEGER, .max = NUMBER_MAX),
	FIELD(blx__version, created_at, TIME, ),
	FIELD(blx__version, inputs_digest, INTEGER, .max = NUMBER_MAX),
	FIELD(blx__version, promoted, BOOL, ),
	{.name = "unreachable_ports",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__version, unreachable_ports),
		.size = BLX__PORT_NAME_SIZE,
		.count_at = offsetof(struct blx__version, unreachable_ports_count),
		.max = BLX__PORTS_MAX},
	FIELD(blx__version, detail, TEXT, ),
};

static const struct blx__record version_record = TABLE("a version", blx__version, version_fields);

static const char *const wanted_states[] = {"", "Running", "Stopped", NULL};
const char *const blx__deployment_waits[] = {
	"Nothing", "Capacity", "Minimum", "Promotion", "Program", NULL};

static const struct blx__field deployment_fields[] = {
	FIELD(blx__deployment, wanted, ENUM, .names = wanted_states),
	FIELD(blx__deployment, paused, BOOL, ),
	FIELD(blx__deployment, waits_for, ENUM, .names = blx__deployment_waits),
	FIELD(blx__deployment, detail, TEXT, ),
};

static const struct blx__record deployment_record =
	TABLE("a deployment", blx__deployment, deployment_fields);

/* ---- names ---------------------------------------------------------------------- */

bool blx__deployments_are_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_DEPLOYMENTS;
}

bool blx__deployment_key_is(const uint8_t *key, size_t key_len)
{
	return blx__key_is_within(key, key_len, BLX__DEPLOYMENTS_DIR, strlen(BLX__DEPLOYMENTS_DIR));
}

int blx__deployment_name_check(const char *name, blx_error *error)
{
	static const char chars[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
	size_t len = name != NULL ? strspn(name, chars) : 0;

	return len > 0 && len <= BLX__DEPLOYMENT_NAME_MAX && name[len] == '\0' && name[0] != '-'
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "deployment \"%.80s\": the name must have 1 to %d letters, "
				 "digits, "
				 "\"_\" or \"-\", and must not begin with \"-\"",
				 name != NULL ? name : "", BLX__DEPLOYMENT_NAME_MAX);
}

/* ---- reading -------------------------------------------------------------------- */

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "a deployment: out of memory");
}

/* Reads the fields of the table, and ignores others. */
static int read_known(
	const struct blx__record *table, const json_t *from, void *to, blx_error *error)
{
	json_t *known = table == &blx__update_record ? blx__defined_defaults(table) : json_object();
	int rv = known != NULL ? 0 : -1;

	for (size_t i = 0; rv == 0 && i < table->count; i++) {
		json_t *value = json_object_get(from, table->fields[i].name);

		rv = value != NULL ? json_object_set(known, table->fields[i].name, value) : 0;
	}
	rv = rv == 0 ? blx__record_read(table, known, to, error) : no_memory(error);
	json_decref(known);
	return rv;
}

/* Returns what the copies get of a template, so that another address replaces none of them. The
 * field "without" is left out too, and may be NULL. NULL: out of memory. */
static char *text_for_copies(json_t *template, const char *without)
{
	bool is_cut = without != NULL || json_object_get(template, "address") != NULL;
	json_t *rest = is_cut ? json_copy(template) : json_incref(template);
	char *text = NULL;

	/* json_copy() omits a field for which it has no memory. */
	if (json_object_size(rest) == json_object_size(template) && rest != NULL) {
		(void)json_object_del(rest, "address");
		(void)json_object_del(rest, without);
		text = blx__json_text(rest, JSON_COMPACT | JSON_SORT_KEYS);
	}
	json_decref(rest);
	return text;
}

static int64_t digest_of(const char *text)
{
	return (int64_t)(blx__shard_hash(text, strlen(text)) >> 12) | 1;
}

/* Only clearances need it, so other templates do not pay for it. */
static int read_definition_digest(struct blx__version *version, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = NULL;
	json_t *rest;

	if (json_object_get(version->template, "after") == NULL) {
		return 0;
	}
	rest = json_copy(version->template);
	if (json_object_size(rest) == json_object_size(version->template)) {
		blx__template_drop_serials(rest);
		text = text_for_copies(rest, NULL);
	}
	json_decref(rest);
	if (text == NULL) {
		return no_memory(error);
	}
	version->definition = digest_of(text);
	return 0;
}

static int read_version(json_t *json, struct blx__version *to, blx_error *error)
{
	json_t *template = json_object_get(json, "template");
	BLX__CLEANUP_FREE char *text = NULL;
	int rv = read_known(&version_record, json, to, error);

	if (rv != 0) {
		return rv;
	}
	if (to->version == 0 || !json_is_object(template)) {
		return blx__error_set(error, BLX_EINVAL,
			"a version: it needs a number as \"version\", and an object as "
			"\"template\"");
	}
	text = text_for_copies(template, NULL);
	if (text == NULL) {
		return no_memory(error);
	}
	if (strlen(text) > TEMPLATE_BYTES_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"the definition of the copies has more than %zu bytes", TEMPLATE_BYTES_MAX);
	}
	to->json = json;
	to->template = template;
	to->digest = digest_of(text);
	return read_definition_digest(to, error);
}

static int read_versions(const json_t *list, struct blx__deployment *to, blx_error *error)
{
	int rv = 0;

	to->versions_count = json_array_size(list);
	if (to->versions_count < 1 || to->versions_count > BLX__VERSIONS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"a deployment: \"versions\" must be a list of 1 to %d objects",
			BLX__VERSIONS_MAX);
	}
	for (size_t i = 0; rv == 0 && i < to->versions_count; i++) {
		rv = read_version(json_array_get(list, i), &to->versions[i], error);
		if (rv == 0 && i > 0 && to->versions[i].version <= to->versions[i - 1].version) {
			rv = blx__error_set(
				error, BLX_EINVAL, "a deployment: \"versions\" must ascend");
		}
	}
	return rv;
}

static int read_copies(const json_t *json, struct blx__deployment *to, blx_error *error)
{
	to->is_on_each_node = json_is_string(json) &&
			      strcmp(json_string_value(json), BLX__DEPLOYMENT_EACH_NODE) == 0;
	to->copies = json_integer_value(json);
	return to->is_on_each_node || (json_is_integer(json) && to->copies >= 0 &&
					      to->copies <= BLX__DEPLOYMENT_COPIES_MAX)
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "\"copies\" must be a number from 0 to %d, or "
				 "\"" BLX__DEPLOYMENT_EACH_NODE "\"",
				 BLX__DEPLOYMENT_COPIES_MAX);
}

static int read_update(const json_t *json, struct blx__update *to, blx_error *error)
{
	int rv = json == NULL || json_is_object(json)
			 ? read_known(&blx__update_record, json, to, error)
			 : blx__error_set(error, BLX_EINVAL, "\"update\" must be an object");

	return rv != 0 || to->healthy_for < to->deadline
		       ? rv
		       : blx__error_set(error, BLX_EINVAL,
				 "update: \"deadline\" (%lld ms) must be longer than "
				 "\"healthy_for\" "
				 "(%lld ms)",
				 (long long)to->deadline, (long long)to->healthy_for);
}

int blx__deployment_read(json_t *root, struct blx__deployment *ret_deployment, blx_error *error)
{
	struct blx__deployment *to = ret_deployment;
	int rv = root != NULL ? read_known(&deployment_record, root, to, error) : no_memory(error);

	rv = rv != 0 ? rv : read_copies(json_object_get(root, "copies"), to, error);
	rv = rv != 0 ? rv : read_update(json_object_get(root, "update"), &to->update, error);
	rv = rv != 0 ? rv : read_versions(json_object_get(root, "versions"), to, error);
	if (rv == 0 && to->wanted == BLX_SERVICE_UNKNOWN) {
		rv = blx__error_set(error, BLX_EINVAL, "\"wanted\" must be Running or Stopped");
	}
	to->root = root;
	blx__deployment_read_clearances(to);
	if (rv != 0) {
		blx__deployment_finish(to);
	}
	return rv;
}

int blx__deployment_decode(
	const void *value, size_t len, struct blx__deployment *ret_deployment, blx_error *error)
{
	bool is_nomem = false;
	json_t *root = blx__json_parse(value, len, JSON_REJECT_DUPLICATES, &is_nomem);

	if (!is_nomem && !json_is_object(root)) {
		json_decref(root);
		memset(ret_deployment, 0, sizeof *ret_deployment);
		return blx__error_set(error, BLX_EINVAL, "a deployment: must be a JSON object");
	}
	return blx__deployment_read(root, ret_deployment, error);
}

void blx__deployment_finish(struct blx__deployment *deployment)
{
	json_decref(deployment->root);
	memset(deployment, 0, sizeof *deployment);
}

const struct blx__version *blx__deployment_stable(
	const struct blx__deployment *deployment, int64_t except)
{
	for (size_t i = deployment->versions_count; i-- > 0;) {
		const struct blx__version *version = &deployment->versions[i];

		if (version->state == BLX__VERSION_COMPLETE && version->digest != except) {
			return version;
		}
	}
	return NULL;
}

/* ---- templates ------------------------------------------------------------------ */

static int check_template(const struct blx__service *template, blx_error *error)
{
	if (template->constraints_count == BLX__CONSTRAINTS_MAX) {
		return blx__error_set(error, BLX_EINVAL, "copies may have at most %d constraints",
			BLX__CONSTRAINTS_MAX - 1);
	}
	if (template->address[0] != '\0' && blx__address_value_fault(template->address) != NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "%s", blx__address_value_fault(template->address));
	}
	if (template->colocation[0] != '\0') {
		return blx__error_set(error, BLX_EINVAL, "copies cannot have a colocation");
	}
	if (template->parts_count > 0 || template->data.path[0] != '\0' || template->data.shared ||
		template->data.drbd[0] != '\0' || template->data.replicated ||
		template->data.allow_late_writes) {
		return blx__error_set(error, BLX_EINVAL,
			"copies cannot have data or parts: define a service for each directory");
	}
	if (strlen(template->unit) > UNIT_LEN_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"the unit of copies may have at most %d bytes", UNIT_LEN_MAX);
	}
	return blx__constraints_check(
		"invalid", NULL, template->constraints, template->constraints_count, error);
}

/* Reads only the fields of a definition, so the result has no extra. */
static int read_definition(int kind, const json_t *template, void *to, blx_error *error)
{
	const struct blx__record *table = blx__record_of(kind);
	char **extra = (char **)(void *)((char *)to + table->extra_at);
	json_t *known = json_object();
	int rv = known != NULL ? 0 : -1;

	BLX__DEFINED_FOREACH (field, table) {
		json_t *value = json_object_get(template, field->name);

		rv |= value != NULL ? json_object_set(known, field->name, value) : 0;
	}
	rv = rv == 0 ? blx__record_read(table, known, to, error) : no_memory(error);
	json_decref(known);
	if (rv == 0) {
		blx__free(*extra);
		*extra = NULL;
	}
	return rv;
}

int blx__deployment_vm(const struct blx__version *version, struct blx__vm *ret_vm, blx_error *error)
{
	int rv = read_definition(BLX_RECORD_VM, version->template, ret_vm, error);
	const char *fault = rv == 0 ? blx__vm_template_fault(ret_vm) : NULL;

	return fault != NULL ? blx__error_set(error, BLX_EINVAL, "%s", fault) : rv;
}

static int read_service_of_vm(const char *name, const struct blx__version *version,
	struct blx__service *to, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv;

	memset(to, 0, sizeof *to);
	if (vm == NULL) {
		return no_memory(error);
	}
	rv = blx__deployment_vm(version, vm, error);
	if (rv == 0) {
		blx__vm_derive(vm, to);
		blx__vm_derive_readiness(vm, to);
		memcpy(to->constraints, vm->constraints, sizeof to->constraints);
		to->constraints_count = vm->constraints_count;
		(void)snprintf(to->unit, sizeof to->unit, BLX__VM_UNIT_FORMAT, name);
	}
	return rv;
}

int blx__deployment_template(const char *name, const struct blx__version *version,
	struct blx__service *ret_template, blx_error *error)
{
	struct blx__service *to = ret_template;
	int rv = blx__template_kind(version->template) == BLX_RECORD_VM
			 ? read_service_of_vm(name, version, to, error)
			 : read_definition(BLX_RECORD_SERVICE, version->template, to, error);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(to->copy_of, sizeof to->copy_of, "%s", name);
	to->copy_digest = version->digest;
	if (to->reload) {
		BLX__CLEANUP_FREE char *text =
			text_for_copies(version->template, BLX__TEMPLATE_RELOADED);

		if (text == NULL) {
			return no_memory(error);
		}
		to->copy_base = digest_of(text);
	}
	if (to->group[0] == '\0') {
		memcpy(to->group, to->copy_of, sizeof to->group);
	}
	if (blx__manager_driver(to->manager) != NULL) {
		memset(to->unit, 0, sizeof to->unit);
	} else if (to->unit[0] == '\0' && to->command_count == 0) {
		(void)snprintf(to->unit, sizeof to->unit, "%.63s.service", name);
	}
	rv = check_template(to, error);
	memset(to->address, 0, sizeof to->address);
	return rv;
}

/* ---- changing ------------------------------------------------------------------- */

/* NULL or "" removes the field. Returns -1 if out of memory. */
static int set_text(json_t *object, const char *field, const char *text)
{
	char whole[BLX__DETAIL_MAX];

	if (text == NULL || text[0] == '\0') {
		(void)json_object_del(object, field);
		return 0;
	}
	(void)snprintf(whole, sizeof whole, "%s", text);
	blx__text_cut_whole(whole);
	return json_object_set_new(object, field, json_string(whole));
}

int blx__deployment_set_wait(struct blx__deployment *deployment, int waits_for, const char *detail)
{
	bool is_waiting = waits_for != BLX__WAITS_FOR_NOTHING;

	return set_text(deployment->root, "waits_for",
		       is_waiting ? blx__deployment_waits[waits_for] : NULL) == 0 &&
			       set_text(deployment->root, "detail", detail) == 0
		       ? 0
		       : BLX_ENOMEM;
}

int blx__version_set_state(const struct blx__version *version, int state, const char *detail)
{
	return set_text(version->json, "state", blx__version_states[state]) == 0 &&
			       set_text(version->json, "detail", detail) == 0
		       ? 0
		       : BLX_ENOMEM;
}

static bool has_state(const json_t *version, int state)
{
	const char *text = json_string_value(json_object_get(version, "state"));

	return strcmp(text != NULL ? text : blx__version_states[0], blx__version_states[state]) ==
	       0;
}

int blx__deployment_add_version(json_t *root, const struct blx__version *version)
{
	struct blx__version next = {.cause = version->cause,
		.from = version->from,
		.created_at = version->created_at,
		.inputs_digest = version->inputs_digest};
	json_t *list = json_object_get(root, "versions");
	json_t *last = json_array_get(list, json_array_size(list) - 1);
	json_t *json;
	int rv = 0;

	if (list == NULL) {
		rv = json_object_set_new(root, "versions", json_array());
		list = json_object_get(root, "versions");
	} else if (has_state(last, BLX__VERSION_PENDING)) {
		rv = set_text(last, "state", blx__version_states[BLX__VERSION_SUPERSEDED]);
	}
	next.version = json_integer_value(json_object_get(last, "version")) + 1;
	json = blx__record_write(&version_record, &next, NULL);
	rv |= json_object_set(json, "template", version->template);
	rv |= json_array_append_new(list, json);
	(void)json_object_del(root, "waits_for");
	(void)json_object_del(root, "detail");
	return rv == 0 ? 0 : BLX_ENOMEM;
}

/* Sets a bit for each version that a rollback needs. Returns 0 or BLX_ENOMEM. */
static int find_needed(json_t *root, unsigned *ret_needed)
{
	const json_t *list = json_object_get(root, "versions");
	BLX__CLEANUP_FREE struct blx__version *versions =
		blx__calloc(BLX__HISTORY_MAX, sizeof *versions);
	struct blx__history history = {
		versions, json_array_size(list), blx__binding_version_in(root)};
	int rv =
		versions == NULL ? BLX_ENOMEM : (history.count > BLX__HISTORY_MAX ? BLX_EINVAL : 0);

	*ret_needed = 0;
	for (size_t i = 0; rv == 0 && i < history.count; i++) {
		rv = read_version(json_array_get(list, i), &versions[i], NULL);
	}
	for (size_t i = 0; rv == 0 && i + 2 < history.count; i++) {
		*ret_needed |= (unsigned)blx__rollback_needs(&history, i) << i;
	}
	return rv == BLX_ENOMEM ? rv : 0; /* an invalid record has no rollback */
}

/* Keeps the last two versions, the last complete one, and those with a bit in kept. False: there is
 * no other. */
static bool drop_oldest(json_t *list, unsigned kept)
{
	size_t count = json_array_size(list);
	size_t stable = count;

	for (size_t i = 0; i < count; i++) {
		stable = has_state(json_array_get(list, i), BLX__VERSION_COMPLETE) ? i : stable;
	}
	for (size_t i = 0; i + 2 < count; i++, kept >>= 1) {
		if (i != stable && (kept & 1) == 0) {
			return json_array_remove(list, i) == 0;
		}
	}
	return false;
}

char *blx__deployment_encode(json_t *root)
{
	json_t *list = json_object_get(root, "versions");

	for (;;) {
		char *text = blx__json_text(root, JSON_COMPACT);
		unsigned needed;

		if (text == NULL || (strlen(text) <= RECORD_BYTES_MAX &&
					    json_array_size(list) <= BLX__VERSIONS_MAX)) {
			return text;
		}
		if (find_needed(root, &needed) != 0) {
			blx__free(text);
			return NULL;
		}
		if (!drop_oldest(list, needed) && !drop_oldest(list, 0)) {
			return text;
		}
		blx__free(text);
	}
}

/* ---- puts ----------------------------------------------------------------------- */

static int check_record(const char *name, const struct blx__txn_line *put, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__deployment *deployment = blx__malloc(sizeof *deployment);
	BLX__CLEANUP_FREE struct blx__service *template = blx__malloc(sizeof *template);
	int rv;

	if (deployment == NULL || template == NULL) {
		return no_memory(error);
	}
	if (put->kind == BLX__TXN_PUT_WHILE) {
		return blx__error_set(error, BLX_EINVAL, "a deployment cannot have conditions");
	}
	rv = blx__deployment_decode(put->value, put->value_len, deployment, error);
	for (size_t i = 0; rv == 0 && i < deployment->versions_count; i++) {
		rv = blx__deployment_template(name, &deployment->versions[i], template, error);
	}
	blx__deployment_finish(deployment);
	return rv;
}

int blx__deployment_put_check(const struct blx__txn_line *put, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	const char *name;
	int rv;

	if (!blx__deployment_key_is(put->key, put->key_len)) {
		return 0;
	}
	(void)blx__path_format(put->key, put->key_len, path);
	name = path + strlen("/" BLX__DEPLOYMENTS_DIR);
	name += name[0] == '/';
	rv = blx__deployment_name_check(name, &why);
	rv = rv != 0 ? rv : check_record(name, put, &why);
	return rv == 0 ? 0
		       : blx__error_set(error, rv, "%.80s: %.300s",
				 blx__key_label(put->key, put->key_len, path), why.message);
}
