/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/leftovers.h"

#include "core/base/format.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/host_id.h"

#include <stdio.h>
#include <string.h>

static const struct blx__item *note_of(const struct blx__tree *tree)
{
	static const char key[] = ":config\0recovered";

	return blx__tree_get(tree, (const uint8_t *)key, sizeof key - 1);
}

uint64_t blx__recovery_revision(const struct blx__tree *tree)
{
	const struct blx__item *note = note_of(tree);

	return note != NULL && blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_LEFTOVERS
		       ? note->mod_revision
		       : 0;
}

static json_t *parse_note(const struct blx__tree *tree, bool *ret_nomem)
{
	const struct blx__item *note = note_of(tree);

	*ret_nomem = false;
	return note != NULL ? blx__json_parse(blx__item_value(note), note->value_len, 0, ret_nomem)
			    : NULL;
}

int blx__recovery_source(const struct blx__tree *tree, char ret_id[BLX__CLUSTER_ID_TEXT])
{
	bool nomem;
	json_t *root = parse_note(tree, &nomem);
	const char *id = json_string_value(json_object_get(root, "from_cluster"));

	(void)snprintf(ret_id, BLX__CLUSTER_ID_TEXT, "%s", id != NULL ? id : "");
	json_decref(root);
	return nomem ? BLX_ENOMEM : 0;
}

static bool lists_host(const json_t *hosts, const char *node)
{
	for (size_t i = 0; i < json_array_size(hosts); i++) {
		const char *name = json_string_value(json_array_get(hosts, i));

		if (name != NULL && strcmp(name, node) == 0) {
			return true;
		}
	}
	return false;
}

bool blx__recovery_may_have_host(const struct blx__tree *tree, const char *node)
{
	bool nomem;
	json_t *root = parse_note(tree, &nomem);
	const json_t *hosts = json_object_get(root, "hosts");
	bool may_have = !json_is_array(hosts) || lists_host(hosts, node);

	json_decref(root);
	return may_have;
}

int blx__recovery_lacks_report(const struct blx__tree *tree, const char *node, bool *ret_lacks)
{
	uint64_t recovery = blx__recovery_revision(tree);
	struct blx__leftovers leftovers;
	bool nomem = false;
	json_t *root = recovery != 0 ? parse_note(tree, &nomem) : NULL;
	bool is_listed = lists_host(json_object_get(root, "hosts"), node);
	int rv = is_listed ? blx__leftovers_read(tree, node, &leftovers) : 0;

	json_decref(root);
	*ret_lacks = is_listed && ((uint64_t)leftovers.recovery != recovery || leftovers.has_units);
	return nomem ? BLX_ENOMEM : rv;
}

int blx__recovery_add_host(const struct blx__item *item, void *hosts)
{
	const uint8_t *name;
	bool nomem = false;
	json_int_t member;
	bool has_units;
	json_t *root;
	size_t len;

	if (blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) !=
		BLX_RECORD_HOST) {
		return 0;
	}
	root = blx__json_parse(blx__item_value(item), item->value_len, 0, &nomem);
	member = json_integer_value(json_object_get(root, "member"));
	has_units = member == BLX__MEMBER_RECOVERED
			    ? !json_is_true(json_object_get(root, "former_units_off"))
			    : member != 0 &&
				      json_integer_value(json_object_get(root, "lease")) != 0 &&
				      !json_is_true(json_object_get(root, "drivers_only"));
	json_decref(root);
	if (has_units && json_array_append_new(hosts, json_stringn((const char *)name, len)) != 0) {
		return BLX_ENOMEM;
	}
	return nomem ? BLX_ENOMEM : 0;
}

/* The rows of a report take much memory, so only this field is decoded. */
int blx__leftovers_read(
	const struct blx__tree *tree, const char *node, struct blx__leftovers *ret_leftovers)
{
	const struct blx__item *item = NULL;
	const json_t *object;
	struct blx__key key;
	bool nomem = false;
	json_t *root;
	int rv = 0;

	memset(ret_leftovers, 0, sizeof *ret_leftovers);
	if (blx__key_child("a report", BLX__UNITS_DIR, node, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	root = item != NULL ? blx__json_parse(blx__item_value(item), item->value_len, 0, &nomem)
			    : NULL;
	object = json_object_get(root, "leftovers");
	if (object != NULL) {
		rv = blx__record_read(&blx__leftovers_record, object, ret_leftovers, NULL);
	}
	json_decref(root);
	return nomem || rv == BLX_ENOMEM ? BLX_ENOMEM : 0;
}

/* The declaration "none" alone may be the backup's. A recovery clears prefer and data_accepted. */
bool blx__data_is_chosen(const struct blx__service *service)
{
	return service->data_accepted[0] != '\0' ||
	       (service->data.none && service->prefer[0] != '\0');
}

/* Tokens only grow. With the record's own token, the stamp is the last one of that owner. */
bool blx__kept_stamp_is_newer(
	const struct blx__kept_stamp *stamp, const struct blx__service *service)
{
	return stamp->epoch >= service->epoch && stamp->id != service->data_stamp.id &&
	       !blx__data_is_chosen(service);
}

/* ---- the file -------------------------------------------------------------------- */

size_t blx__kept_stamp_encode(
	const struct blx__kept_stamp *stamp, char ret_text[BLX__KEPT_STAMP_SIZE])
{
	json_t *root = json_pack("{s:s, s:s, s:s, s:I, s:I}", "service", stamp->service, "cluster",
		stamp->cluster, "path", stamp->path, "id", (json_int_t)stamp->id, "epoch",
		(json_int_t)stamp->epoch);
	size_t len = root != NULL
			     ? json_dumpb(root, ret_text, BLX__KEPT_STAMP_SIZE - 2, JSON_COMPACT)
			     : 0;

	json_decref(root);
	if (len == 0 || len > BLX__KEPT_STAMP_SIZE - 2) {
		return 0;
	}
	memcpy(ret_text + len, "\n", 2);
	return len + 1;
}

static bool decode_string(const json_t *root, const char *key, char *ret_string, size_t size)
{
	const char *string = json_string_value(json_object_get(root, key));

	if (string == NULL || strlen(string) >= size) {
		return false;
	}
	memcpy(ret_string, string, strlen(string) + 1);
	return true;
}

static bool decode_number(const json_t *root, const char *key, int64_t *ret_number)
{
	const json_t *value = json_object_get(root, key);

	*ret_number = json_integer_value(value);
	return json_is_integer(value) && *ret_number >= 0 && *ret_number <= BLX__STAMP_NUMBER_MAX;
}

/* Unknown keys are for later releases. */
int blx__kept_stamp_decode(const char *text, struct blx__kept_stamp *ret_stamp)
{
	bool nomem = false;
	json_t *root = blx__json_parse(text, strlen(text), JSON_REJECT_DUPLICATES, &nomem);
	bool is_valid;

	memset(ret_stamp, 0, sizeof *ret_stamp);
	is_valid = decode_string(root, "service", ret_stamp->service, sizeof ret_stamp->service) &&
		   decode_string(root, "cluster", ret_stamp->cluster, sizeof ret_stamp->cluster) &&
		   decode_string(root, "path", ret_stamp->path, sizeof ret_stamp->path) &&
		   decode_number(root, "id", &ret_stamp->id) &&
		   decode_number(root, "epoch", &ret_stamp->epoch);
	json_decref(root);
	return nomem ? BLX_ENOMEM : is_valid ? 0 : BLX_EINVAL;
}
