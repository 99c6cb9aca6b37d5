/* SPDX-License-Identifier: Apache-2.0 */
/* What the record of the resource's service says of the two copies, and the changes to it. */
#include "drbd.h"

#include <jansson.h>

#define PAGE_ENTRIES   500
#define FENCE_ATTEMPTS 16 /* one for each listed node, and some for concurrent writes */

/* ---- finding the service -------------------------------------------------------- */

static bool member_connect(struct drbd *drbd)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	const char *name;
	json_t *status;

	if (drbd->client == NULL && !drbd->connect(drbd)) {
		return false;
	}
	if (drbd->node[0] != '\0') {
		return true;
	}
	if (blx_status(drbd->client, drbd->timeout_ms, &text, &error) != 0) {
		return drbd_fail(drbd, "%s", error.message);
	}
	status = json_loads(text, 0, NULL);
	name = json_string_value(json_object_get(status, "name"));
	(void)snprintf(drbd->node, sizeof drbd->node, "%s", name != NULL ? name : "");
	json_decref(status);
	blx_free(text);
	return drbd->node[0] != '\0' || drbd_fail(drbd, "the member does not tell its name");
}

/* Returns an object of the record, which the caller owns. NULL: it has none. */
static json_t *field_parse(const blx_record *record, const char *field)
{
	char *json = NULL;
	json_t *object =
		blx_record_json(record, field, &json, NULL) == 0 ? json_loads(json, 0, NULL) : NULL;

	blx_free(json);
	return object;
}

/* Returns whether a key in an object of the record has that string. */
static bool field_has(
	const blx_record *record, const char *field, const char *key, const char *text)
{
	json_t *object = field_parse(record, field);
	const char *value = json_string_value(json_object_get(object, key));
	bool has = value != NULL && drbd_is(value, text);

	json_decref(object);
	return has;
}

bool drbd_has_stamp(const struct drbd *drbd)
{
	json_t *stamp = field_parse(drbd->record, "data_stamp");
	bool has = json_integer_value(json_object_get(stamp, "id")) != 0;

	json_decref(stamp);
	return has;
}

/* Services with the same resource name have "--on" with no node in common. */
static bool record_excludes(const blx_record *record, const char *node)
{
	json_t *constraints = field_parse(record, "constraints");
	bool excludes = false;

	for (size_t i = 0; i < json_array_size(constraints); i++) {
		const json_t *constraint = json_array_get(constraints, i);
		const json_t *values = json_object_get(constraint, "values");
		const char *kind = json_string_value(json_object_get(constraint, "kind"));
		bool allows = kind == NULL || !drbd_is(kind, "node");

		for (size_t k = 0; k < json_array_size(values); k++) {
			const json_t *value = json_array_get(values, k);

			allows = allows ||
				 (json_is_string(value) && drbd_is(json_string_value(value), node));
		}
		excludes = excludes || !allows;
	}
	json_decref(constraints);
	return excludes;
}

/* Another pair of hosts may have a resource of the same name. */
static enum drbd_tie record_tie(const struct drbd *drbd, const blx_record *record)
{
	if (!field_has(record, "data", "drbd", drbd->resource)) {
		return DRBD_TIE_NONE;
	}
	if (drbd_is(blx_record_text(record, "owner"), drbd->node)) {
		return DRBD_TIE_OWNED;
	}
	return record_excludes(record, drbd->node) ? DRBD_TIE_EXCLUDED : DRBD_TIE_ALLOWED;
}

static void entry_consider(struct drbd *drbd, const blx_list_entry *entry)
{
	blx_record *record = NULL;

	if (entry->has_value && memmem(entry->value, entry->value_len, "\"drbd\"", 6) != NULL &&
		blx_record_create(
			BLX_RECORD_SERVICE, entry->value, entry->value_len, &record, NULL) == 0 &&
		record_tie(drbd, record) > drbd->tie) {
		drbd->tie = record_tie(drbd, record);
		(void)snprintf(drbd->service, sizeof drbd->service, "%s", entry->name);
	}
	blx_record_free(record);
}

static bool service_find(struct drbd *drbd, int consistency)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = drbd->timeout_ms,
		.consistency = consistency, .limit = PAGE_ENTRIES};
	blx_error error = BLX_ERROR_INIT;
	char last[BLX_PATH_LEN_MAX] = "";

	drbd->tie = DRBD_TIE_NONE;
	for (bool has_more = true; has_more; opts.after = last) {
		blx_list_entry entry = BLX_LIST_ENTRY_INIT;
		blx_list *page = NULL;

		if (blx_list_children(drbd->client, "/:services", &opts, &page, &error) != 0) {
			return drbd_fail(drbd, "%s", error.message);
		}
		for (size_t i = 0; blx_list_at(page, i, &entry) == 0; i++) {
			(void)snprintf(last, sizeof last, "%s", entry.name);
			entry_consider(drbd, &entry);
		}
		has_more = blx_list_more(page);
		blx_list_free(page);
	}
	return drbd->tie != DRBD_TIE_NONE ||
	       drbd_fail(drbd, "no service declares it; define one with --data PATH,drbd=%s",
		       drbd->resource);
}

bool drbd_load(struct drbd *drbd, int consistency)
{
	blx_read_opts opts = {
		sizeof opts, .timeout_ms = drbd->timeout_ms, .consistency = consistency};
	blx_error error = BLX_ERROR_INIT;
	int rv;

	blx_record_free(drbd->record);
	drbd->record = NULL;
	if (!member_connect(drbd) ||
		(drbd->tie < DRBD_TIE_ALLOWED && !service_find(drbd, consistency))) {
		return false;
	}
	rv = blx_record_get(
		drbd->client, BLX_RECORD_SERVICE, drbd->service, &opts, &drbd->record, &error);
	if (rv != 0 && rv != BLX_ENOENT) {
		return drbd_fail(drbd, "%s", error.message);
	}
	drbd->tie = rv == 0 ? record_tie(drbd, drbd->record) : DRBD_TIE_NONE;
	return drbd->tie != DRBD_TIE_NONE ||
	       drbd_fail(drbd, "%s no longer declares it", drbd->service);
}

/* ---- who may write -------------------------------------------------------------- */

bool drbd_is_owner(const struct drbd *drbd)
{
	return drbd_is(blx_record_text(drbd->record, "owner"), drbd->node);
}

bool drbd_is_accepted(const struct drbd *drbd)
{
	return drbd_is(blx_record_text(drbd->record, "data_accepted"), drbd->node);
}

bool drbd_is_listed(const struct drbd *drbd, const char *node)
{
	for (size_t i = 0; i < blx_record_count(drbd->record, "data_nodes"); i++) {
		if (drbd_is(blx_record_item(drbd->record, "data_nodes", i), node)) {
			return true;
		}
	}
	return false;
}

const char *drbd_other_node(const struct drbd *drbd)
{
	for (size_t i = 0; i < blx_record_count(drbd->record, "data_nodes"); i++) {
		const char *node = blx_record_item(drbd->record, "data_nodes", i);

		if (!drbd_is(node, drbd->node)) {
			return node;
		}
	}
	return NULL;
}

/* A Primary completes a flush before the peer has flushed, and a write although the peer's disk has
 * failed. A Secondary that has lost such a write has also lost its power or its disk, and DRBD
 * calls it Consistent when it is attached again. The stamp names the last Primary. */
bool drbd_is_unconfirmed(const struct drbd *drbd)
{
	const char *other = drbd_other_node(drbd);

	return drbd_is(drbd->state.disk, "Consistent") && other != NULL &&
	       !field_has(drbd->record, "data_stamp", "node", drbd->node);
}

static bool is_first_start(const struct drbd *drbd)
{
	return blx_record_count(drbd->record, "data_nodes") == 0 && !drbd_has_stamp(drbd);
}

bool drbd_check_owner(struct drbd *drbd)
{
	if (!drbd_is_owner(drbd)) {
		return drbd_fail(drbd, "%s does not own %s; run \"blixard svc start %s\"",
			drbd->node, drbd->service, drbd->service);
	}
	return is_first_start(drbd) || drbd_is_accepted(drbd) || drbd_is_listed(drbd, drbd->node) ||
	       drbd_fail(drbd, "the copy on %s is outdated; see \"blixard svc data %s\"",
		       drbd->node, drbd->service);
}

bool drbd_check_disk(struct drbd *drbd)
{
	const char *disk = drbd->state.disk;
	bool is_outdated = drbd_is(disk, "Outdated") && !drbd_is_connected(&drbd->state);
	/* The resource may be older than the record, and the peer may have written alone. */
	bool is_unknown = is_first_start(drbd) && !drbd_is_primary(&drbd->state) &&
			  drbd_is(drbd->state.peer_disk, "DUnknown") &&
			  (drbd_is(disk, "UpToDate") || drbd_is(disk, "Consistent"));

	if (is_outdated || is_unknown || drbd_is_unconfirmed(drbd)) {
		return drbd_is_accepted(drbd) || drbd_fail(drbd,
							 "the disk is %s and may lack writes; wait "
							 "for the peer. Only if that is "
							 "lost: blixard svc data %s --accept %s",
							 disk, drbd->service, drbd->node);
	}
	if (drbd_is(disk, "UpToDate") || drbd_is(disk, "Consistent")) {
		return true;
	}
	if (drbd_is(drbd->state.peer_disk, "UpToDate") && !drbd_is(disk, "Diskless")) {
		return drbd_fail(drbd, "the disk is %s until the resync from the peer ends", disk);
	}
	return drbd_fail(drbd, "the disk is %s and the peer's is %s; see \"DRBD\" in data.md", disk,
		drbd->state.peer_disk);
}

/* ---- changes -------------------------------------------------------------------- */

static int state_set(struct drbd *drbd, const char *node, int state, const char *if_owner)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = blx_service_set_data_state(drbd->client, drbd->service, node, state, if_owner, 0,
		blx_record_revision(drbd->record), drbd->timeout_ms, &error);

	if (rv != 0) {
		(void)drbd_fail(drbd, "%s", error.message);
	}
	return rv;
}

/* The last write confirms this node, on the condition that the record has no other. */
bool drbd_fence(struct drbd *drbd)
{
	uint64_t refused_revision = 0;

	for (int i = 0; i < FENCE_ATTEMPTS && drbd_load(drbd, BLX_READ_LINEARIZABLE); i++) {
		const char *other = drbd_other_node(drbd);
		int rv;

		if (blx_record_revision(drbd->record) == refused_revision) {
			return false;
		}
		rv = other != NULL ? state_set(drbd, other, BLX_DATA_OUTDATED, drbd->node)
				   : state_set(drbd, drbd->node, BLX_DATA_CURRENT, drbd->node);
		if (rv == BLX_ECONFLICT) {
			refused_revision = blx_record_revision(drbd->record);
		} else if (rv != 0) {
			return false;
		} else if (other == NULL) {
			(void)drbd_log(drbd, "recorded that only %s has a current copy of %s",
				drbd->node, drbd->service);
			return true;
		} else {
			(void)drbd_fail(drbd, "the record of %s keeps changing", drbd->service);
		}
	}
	return false;
}

bool drbd_confirm(struct drbd *drbd, const char *node)
{
	if (state_set(drbd, node, BLX_DATA_CURRENT, NULL) != 0) {
		return false;
	}
	(void)drbd_log(
		drbd, "recorded that %s has a current copy of %s again", node, drbd->service);
	return true;
}

/* blx_service_set_data_state() does not outdate the node that runs the service. A Primary without
 * a disk does run it, on the disk of its peer. */
bool drbd_keep_only(struct drbd *drbd, const char *node)
{
	blx_write_opts opts = {sizeof opts, .timeout_ms = drbd->timeout_ms};
	blx_error error = BLX_ERROR_INIT;
	char kept[BLX_NAME_SIZE]; /* node may be borrowed from the record */

	(void)snprintf(kept, sizeof kept, "%s", node);
	if (blx_record_set_items(drbd->record, "data_nodes", (const char *[]){kept}, 1, &error) !=
			0 ||
		blx_record_cas(drbd->client, drbd->service, NULL, drbd->record, &opts, &error) !=
			0) {
		return drbd_fail(drbd, "%s", error.message);
	}
	(void)drbd_log(drbd, "recorded that only %s has a current copy of %s", kept, drbd->service);
	return true;
}
