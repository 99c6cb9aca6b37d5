/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/facts.h"

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/input/secret.h"
#include "store/record/service/leftovers.h"

#include <jansson.h>
#include <string.h>

/* A value that is no secret has no key that could fit. */
static int add_secret(const struct blx__item *item, void *secrets)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	size_t len = item->key_len - sizeof BLX__SECRETS_DIR;
	char name[BLX__SECRET_NAME_SIZE] = "";
	int rv;

	if (!blx__item_begins(item, BLX__SECRETS_DIR, sizeof BLX__SECRETS_DIR) ||
		len >= sizeof name) {
		return 0;
	}
	for (size_t i = 0; i < len; i++) { /* a NUL ends each component of a key */
		uint8_t byte = blx__item_key(item)[sizeof BLX__SECRETS_DIR + i];

		name[i] = (char)(byte != 0 ? byte : '/');
	}
	rv = blx__secret_decode(blx__item_value(item), blx__item_value_len(item), &secret, NULL);
	if (rv != 0 || !blx__secret_name_ok(name)) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	return json_object_set_new(secrets, name, json_string(secret->key)) == 0 ? 0 : BLX_ENOMEM;
}

static json_t *public_key_json(const struct blx__image *image)
{
	const struct blx__item *item = blx__tree_get(
		blx__image_tree(image), (const uint8_t *)BLX__SECRET_KEY, strlen(BLX__SECRET_KEY));

	return item != NULL ? json_stringn((const char *)blx__item_value(item),
				      blx__item_value_len(item))
			    : json_null();
}

/* The plan has the paths of the sources, which may be any bytes. */
static json_t *plan_json(const char *plan)
{
	BLX__CLEANUP_FREE char *ascii = NULL;
	json_t *string = json_string(plan);

	if (string != NULL || (ascii = blx__strdup(plan)) == NULL) {
		return string;
	}
	for (char *at = ascii; *at != '\0'; at++) {
		*at = (char)((unsigned char)*at < 0x80 ? *at : '?');
	}
	return json_string(ascii);
}

char *blx__facts_text(const struct blx__sources *sources, const char *plan)
{
	const struct blx__image *image = blx__sources_image(sources);
	BLX__CLEANUP_FREE char *text = NULL;
	char id[BLX__CLUSTER_ID_TEXT];
	json_t *root;

	blx__cluster_id_text(blx__image_meta(image)->cluster_id, id);
	root = json_pack("{s:o, s:s, s:I, s:b, s:[], s:o, s:{}}", "plan", plan_json(plan),
		"cluster_id", id, "index", (json_int_t)blx__image_meta(image)->index, "lacks_data",
		blx__sources_losses(sources)->len > 0, "nodes", "secret_key",
		public_key_json(image), "secrets");
	if (root != NULL &&
		blx__image_each_item(
			image, blx__recovery_add_host, json_object_get(root, "nodes")) == 0 &&
		blx__image_each_item(image, add_secret, json_object_get(root, "secrets")) == 0) {
		text = blx__json_text(root, JSON_COMPACT);
	}
	json_decref(root);
	return text != NULL ? blx__strdup(text) : NULL;
}
