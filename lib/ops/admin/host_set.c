/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/members.h"
#include "ops/base/json_text.h"
#include "ops/base/status.h"
#include "ops/base/timeout.h"

#include <blixard/admin.h>
#include <stdio.h>
#include <stdlib.h>

/* The number of attempts if others change the record at the same time. */
#define TRIES_MAX 16

struct change {
	blx_client *client;
	const char *node;
	json_t *fields; /* owned */
	int64_t deadline_ms;
};

/* Returns whether the member reports this field, unless an operator has set it. */
static bool is_reported(const char *field)
{
	return strcmp(field, "cpu") == 0 || strcmp(field, "memory") == 0 ||
	       strcmp(field, "capabilities") == 0;
}

static bool is_of_fence_agent(const char *field, const json_t *value)
{
	return strcmp(field, "fence_options") == 0
		       ? json_is_object(value)
		       : json_is_string(value) && (strcmp(field, "fence_agent") == 0 ||
							  strcmp(field, "fence_secret") == 0);
}

static int check_fields(json_t *fields, blx_error *error)
{
	const char *field;
	json_t *value;

	if (json_object_size(fields) == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"change a node: changes must be a JSON object with a key");
	}
	json_object_foreach(fields, field, value)
	{
		if (!is_reported(field) && !is_of_fence_agent(field, value) &&
			!(strcmp(field, "taints") == 0 && json_is_array(value)) &&
			!(strcmp(field, "labels") == 0 && json_is_object(value)) &&
			!(strcmp(field, "copy_data") == 0 && json_is_boolean(value)) &&
			!(strcmp(field, "zone") == 0 && json_is_string(value))) {
			return blx__error_set(error, BLX_EINVAL,
				"change a node: \"%.64s\" is unknown or has the wrong type; the "
				"keys are "
				"cpu, memory, capabilities, taints, labels, copy_data, zone, "
				"fence_agent, fence_options and fence_secret",
				field);
		}
	}
	return 0;
}

/* ---- in memory; a result other than 0 means out of memory ---- */

/* Marks the field as set by an operator, or returns it to the member. */
static int mark_fixed(json_t *fixed, const char *field, bool is_fixed)
{
	for (size_t i = json_array_size(fixed); i-- > 0;) {
		if (strcmp(json_string_value(json_array_get(fixed, i)), field) == 0) {
			(void)json_array_remove(fixed, i);
		}
	}
	return is_fixed ? json_array_append_new(fixed, json_string(field)) : 0;
}

static int merge_labels(json_t *labels, json_t *changes)
{
	const char *key;
	json_t *value;
	int rv = 0;

	json_object_foreach(changes, key, value)
	{
		if (json_is_null(value)) {
			(void)json_object_del(labels, key);
		} else {
			rv |= json_object_set(labels, key, value);
		}
	}
	return rv;
}

/* An amount that returns to the member stays until the member reports that of its host. */
static int merge(json_t *node, json_t *fields)
{
	const char *field;
	json_t *value;
	int rv = 0;

	json_object_foreach(fields, field, value)
	{
		if (strcmp(field, "labels") == 0) {
			rv |= merge_labels(json_object_get(node, field), value);
		} else if (!json_is_null(value)) {
			rv |= json_object_set(node, field, value);
		} else if (strcmp(field, "capabilities") == 0) {
			rv |= json_object_set_new(node, field, json_array());
		}
		if (is_reported(field)) {
			rv |= mark_fixed(
				json_object_get(node, "fixed"), field, !json_is_null(value));
		}
	}
	return rv;
}

/* Fields of a newer release could not be set again. */
static void keep_changed(json_t *node, const json_t *fields)
{
	const char *field;
	json_t *value;
	void *next;

	json_object_foreach_safe(node, next, field, value)
	{
		if (json_object_get(fields, field) == NULL && strcmp(field, "fixed") != 0) {
			(void)json_object_del(node, field);
		}
	}
}

/* ---- in the store ---- */

/* Only a field that is set by its name refuses an invalid value. The leader tests the agent again.
 */
static int change_fence_agent(blx_record *record, json_t *fields, blx_error *error)
{
	const char *field;
	json_t *value;
	int rv = 0;

	json_object_foreach(fields, field, value)
	{
		if (rv == 0 && is_of_fence_agent(field, value)) {
			char *text = blx__json_text_dump(value, JSON_COMPACT | JSON_ENCODE_ANY);

			rv = text != NULL ? blx_record_set_json(record, field, text, error)
					  : blx__error_set(error, BLX_ENOMEM, "change the node");
			rv = rv != 0 ? rv : blx_record_set_json(record, "fencing", "{}", error);
			free(text);
		}
	}
	return rv;
}

static int change_record(blx_record *record, json_t *fields, blx_error *error)
{
	char *before = NULL;
	int rv = blx_record_json(record, NULL, &before, error);
	json_t *node = rv == 0 ? json_loads(before, 0, NULL) : NULL;
	char *after = NULL;

	if (node != NULL && merge(node, fields) == 0) {
		keep_changed(node, fields);
		after = blx__json_text_dump(node, JSON_COMPACT);
	}
	rv = rv != 0 ? rv : change_fence_agent(record, fields, error);
	if (rv == 0) {
		rv = after != NULL ? blx_record_set_json(record, NULL, after, error)
				   : blx__error_set(error, BLX_ENOMEM, "change the node");
	}
	free(after);
	json_decref(node);
	blx_free(before);
	return rv;
}

static int read_node(const struct change *change, blx_record **ret_node, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = blx__timeout_left(change->deadline_ms),
		.consistency = BLX_READ_LINEARIZABLE};

	return blx_record_get(
		change->client, BLX_RECORD_HOST, change->node, &opts, ret_node, error);
}

static int write_node(const struct change *change, blx_error *error)
{
	for (int tries = 0; tries < TRIES_MAX; tries++) {
		blx_write_opts opts = BLX_WRITE_OPTS_INIT;
		blx_record *node = NULL;
		int rv = read_node(change, &node, error);

		rv = rv != 0 ? rv : change_record(node, change->fields, error);
		opts.timeout_ms = blx__timeout_left(change->deadline_ms);
		rv = rv != 0 ? rv
			     : blx_record_cas(
				       change->client, change->node, NULL, node, &opts, error);
		blx_record_free(node);
		if (rv != BLX_ECONFLICT) {
			return rv;
		}
	}
	return blx__error_set(error, BLX_ECONFLICT,
		"%s: too many concurrent changes; nothing was changed, try again", change->node);
}

static int find_member(const struct change *change, bool *ret_is_member, blx_error *error)
{
	json_t *status;
	int rv = blx__status_read(
		change->client, blx__timeout_left(change->deadline_ms), &status, error);

	*ret_is_member = blx__status_has_member(status, change->node);
	json_decref(status);
	return rv;
}

static bool lacks_node(const struct change *change)
{
	blx_record *node = NULL;
	int rv = read_node(change, &node, NULL);

	blx_record_free(node);
	return rv == BLX_ENOENT;
}

static int write_zone(const struct change *change, const char *zone, blx_error *error)
{
	blx_write_opts opts = {
		.size = sizeof opts, .timeout_ms = blx__timeout_left(change->deadline_ms)};
	char path[BLX_PATH_LEN_MAX + 1];
	int rv;

	(void)snprintf(path, sizeof path, "/:zones/%s", change->node);
	if (zone[0] != '\0') {
		return blx_put(change->client, path, zone, strlen(zone), &opts, NULL, error);
	}
	rv = blx_delete(change->client, path, &opts, NULL, error);
	return rv == BLX_ENOENT ? 0 : rv;
}

/* A member's zone goes to /:zones, and to the record of its node if it has one. */
static int write_all(const struct change *change, blx_error *error)
{
	const char *zone = json_string_value(json_object_get(change->fields, "zone"));
	bool is_member = false;
	int rv = zone != NULL ? find_member(change, &is_member, error) : 0;
	bool is_zone_only = is_member && lacks_node(change);

	if (is_zone_only && json_object_size(change->fields) > 1) {
		return blx__error_set(error, BLX_ENOENT,
			"%s runs no services, so it only has a zone", change->node);
	}
	if (is_member) {
		rv = write_zone(change, zone, error);
	}
	return rv != 0 || is_zone_only ? rv : write_node(change, error);
}

int blx_host_set(blx_client *client, const char *node, const char *changes, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__JSON_LOCALE;
	struct change change = {
		.client = client, .node = node, .deadline_ms = blx__timeout_begin(timeout_ms)};
	int rv;

	BLX__ENTER(error);
	if (node == NULL || changes == NULL) {
		return blx__error_set(error, BLX_EINVAL, "change a node: node or changes is NULL");
	}
	change.fields = json_loads(changes, 0, NULL);
	rv = check_fields(change.fields, error);
	rv = rv != 0 ? rv : write_all(&change, error);
	json_decref(change.fields);
	return blx__error_leave(rv, error);
}
