/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the names in constraints, "after", "secrets" and "files" that stand for nothing. Members
 * store them, because what they name may come later. Until then, "not-node: [N1]" keeps nothing off
 * n1, and "after: [dbb]" waits. */
#include "workload/api/obstacles/inquiry.h"

#include "client/kit/status.h"
#include "core/os/cancel.h"
#include "store/record/input/delivery.h"
#include "store/record/input/inputs.h"

/* Returns the definition that has the name after the changes, like blx__subject_load(). */
static json_t *definition_of(struct inquiry *inquiry, const char *name, bool *ret_is_known)
{
	const struct subject *subject = blx__subject_find(inquiry, name);

	*ret_is_known = true;
	if (subject != NULL || blx__subject_is_removed(inquiry, name)) {
		return subject != NULL ? json_incref(subject->definition) : NULL;
	}
	return blx__subject_load(inquiry, name, ret_is_known);
}

/* ---- constraints ---------------------------------------------------------------- */

static bool is_member(const struct inquiry *inquiry, const char *name)
{
	json_t *status = NULL;
	const json_t *members;
	bool is = false;

	(void)blx__cancel_keep(
		blx__status_load(inquiry->client, inquiry->timeout_ms, &status, NULL));
	members = json_object_get(status, "members");
	for (size_t i = 0; i < json_array_size(members); i++) {
		is = is || blx__string_is(json_array_get(members, i), "name", name);
	}
	json_decref(status);
	return is;
}

static json_t *judge_node(struct inquiry *inquiry, const char *own, const char *name)
{
	if (!json_is_null(blx__inquiry_get(inquiry, "/:nodes/", name))) {
		return NULL;
	}
	return is_member(inquiry, name)
		       ? blx__obstacle_create(own, "name", "the member %s runs no services", name)
		       : blx__obstacle_create(own, "name", "there is no node %s", name);
}

/* For placement, a VM or a reservation is on a node as a service is. */
static json_t *judge_partner(struct inquiry *inquiry, const char *own, int kind, const char *name)
{
	bool is_known;
	json_t *definition = definition_of(inquiry, name, &is_known);
	bool has_copies = blx__definition_has_copies(definition);
	bool is_absent = definition == NULL && is_known;

	json_decref(definition);
	if (has_copies && kind == BLX__CONSTRAINT_TOGETHER_WITH) {
		return blx__obstacle_create(own, "name",
			"%s is a deployment, whose copies come and go, so no node fits; give both "
			"the same nodes, or \"copies: each-node\"",
			name);
	}
	return is_absent && json_is_null(blx__inquiry_get(inquiry, "/:reservations/", name))
		       ? blx__obstacle_create(own, "name", "there is no service or VM %s", name)
		       : NULL;
}

static void judge_constraint(
	struct inquiry *inquiry, struct subject *subject, const struct blx__constraint *constraint)
{
	static const char *const fields[] = {[BLX__CONSTRAINT_ON_NODE] = "node",
		[BLX__CONSTRAINT_NOT_ON_NODE] = "not-node",
		[BLX__CONSTRAINT_APART_FROM] = "apart-from",
		[BLX__CONSTRAINT_TOGETHER_WITH] = "together-with"};
	int kind = constraint->kind;

	if ((size_t)kind >= sizeof fields / sizeof fields[0] || fields[kind] == NULL) {
		return;
	}
	for (size_t i = 0; i < constraint->values_count; i++) {
		const char *name = constraint->values[i];
		json_t *obstacle = kind <= BLX__CONSTRAINT_NOT_ON_NODE
					   ? judge_node(inquiry, subject->name, name)
					   : judge_partner(inquiry, subject->name, kind, name);

		if (obstacle != NULL) {
			subject->lacks_names = true;
			blx__inquiry_add(inquiry, obstacle, "constraint", fields[kind]);
		}
	}
}

/* ---- after ---------------------------------------------------------------------- */

/* What is stopped waits for nothing yet. */
static void judge_after(struct inquiry *inquiry, const struct subject *subject, const char *name)
{
	bool is_known;
	json_t *definition = definition_of(inquiry, name, &is_known);

	if (definition == NULL && is_known) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "after",
				"its start waits for %s, which does not exist", name),
			NULL, NULL);
	} else if (definition != NULL && !blx__definition_is_to_run(definition) &&
		   blx__definition_is_to_run(subject->definition)) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "stopped",
				"its start waits for %s, which is stopped", name),
			NULL, NULL);
	}
	json_decref(definition);
}

/* A kept definition runs on without what it is after, and would fail only at its next start. */
void blx__obstacles_of_names(struct inquiry *inquiry, struct subject *subject)
{
	const json_t *changes = json_object_get(inquiry->question, "services");
	const struct blx__service *service = inquiry->service;

	for (size_t i = 0; !subject->is_kept && i < service->constraints_count; i++) {
		judge_constraint(inquiry, subject, &service->constraints[i]);
	}
	for (size_t i = 0; i < service->after_count; i++) {
		if (!subject->is_kept || json_object_get(changes, service->after[i]) != NULL) {
			judge_after(inquiry, subject, service->after[i]);
		}
	}
}

/* ---- secrets and files ---------------------------------------------------------- */

/* Returns the size. */
static size_t judge_secret(struct inquiry *inquiry, struct subject *subject, const char *name)
{
	const json_t *value = blx__inquiry_get(inquiry, "/:secrets/", name);
	const char *key = blx__string_at(json_object_get(value, "record"), "key");

	if (json_is_null(value)) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "input",
				"it cannot start until there is the secret %s; see \"blixard "
				"secret "
				"put\"",
				name),
			"secret", name);
	} else if (key[0] != '\0') {
		subject->keys = subject->keys != NULL ? subject->keys : json_object();
		blx__inquiry_note_json(
			inquiry, json_object_set_new(subject->keys, key, json_string(name)));
	}
	return (size_t)json_integer_value(json_object_get(value, "size"));
}

/* Only the client that has put a secret has seen its value. A deployment keeps the former one. */
static void judge_variable(struct inquiry *inquiry, const struct subject *subject,
	const char *variable, const char *secret)
{
	const json_t *value = blx__inquiry_get(inquiry, "/:secrets/", secret);

	if (json_is_true(json_object_get(json_object_get(value, "record"), "is_binary")) &&
		!(subject->is_kept && blx__definition_has_copies(subject->definition))) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "variable",
				"it cannot start: the secret %s cannot be the variable %s, because "
				"it is not UTF-8 text; encode it, or read it as a file",
				secret, variable),
			NULL, NULL);
	}
}

/* Returns the size. The version of a deployment keeps its files. */
static size_t judge_file(struct inquiry *inquiry, const struct subject *subject, const char *path)
{
	const json_t *given = json_object_get(json_object_get(inquiry->question, "files"), path);
	const json_t *value = given != NULL ? given : blx__inquiry_get(inquiry, "", path);

	if (json_is_null(value) &&
		!(subject->is_kept && blx__definition_has_copies(subject->definition))) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "input",
				"it cannot start until there is the file %s; see \"blixard kv "
				"put\"",
				path),
			"file", path);
	}
	return (size_t)json_integer_value(given != NULL ? given : json_object_get(value, "size"));
}

void blx__obstacles_of_inputs(struct inquiry *inquiry, struct subject *subject)
{
	size_t size = 0;

	if (inquiry->service->program.secret[0] != '\0') {
		(void)judge_secret(inquiry, subject, inquiry->service->program.secret);
	}
	BLX__DICT_FOREACH (name, inquiry->service->secrets) {
		size += judge_secret(inquiry, subject, blx__dict_value(name));
		if (blx__secret_is_variable(inquiry->service, name)) {
			judge_variable(inquiry, subject, name, blx__dict_value(name));
		}
	}
	BLX__DICT_FOREACH (name, inquiry->service->files) {
		size += judge_file(inquiry, subject, blx__dict_value(name));
	}
	if (size > BLX__DELIVERY_SOURCES_BYTES_MAX) {
		blx__inquiry_add(inquiry,
			blx__obstacle_create(subject->name, "size",
				"it cannot start: its secrets and files have %zu KiB, and may have "
				"at "
				"most %zu KiB",
				(size + 1023) / 1024, BLX__DELIVERY_SOURCES_BYTES_MAX / 1024),
			NULL, NULL);
	}
}
