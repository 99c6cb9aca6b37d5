/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/ancestors.h"

#include "store/kv/json.h"

#include <blixard/error.h>

#define NOTE_KEY ":config\0recovered"
#define EARLIER  "earlier_clusters"

static void add_id(struct blx__ancestors *ancestors, const json_t *id)
{
	if (ancestors->count < BLX__ANCESTORS_MAX && json_is_string(id) &&
		blx__cluster_id_parse(json_string_value(id), ancestors->ids[ancestors->count])) {
		ancestors->count++;
	}
}

int blx__ancestors_read(const struct blx__tree *tree, struct blx__ancestors *ret_ancestors)
{
	const struct blx__item *item =
		blx__tree_get(tree, (const uint8_t *)NOTE_KEY, sizeof NOTE_KEY - 1);
	bool nomem = false;
	json_t *note = item != NULL ? blx__json_parse(blx__item_value(item),
					      blx__item_value_len(item), 0, &nomem)
				    : NULL;
	const json_t *earlier = json_object_get(note, EARLIER);

	ret_ancestors->count = 0;
	add_id(ret_ancestors, json_object_get(note, "from_cluster"));
	for (size_t i = 0; i < json_array_size(earlier); i++) {
		add_id(ret_ancestors, json_array_get(earlier, i));
	}
	json_decref(note);
	return nomem ? BLX_ENOMEM : 0;
}

int blx__ancestors_pass_on(const struct blx__tree *source, json_t *note)
{
	struct blx__ancestors ancestors;
	int rv = blx__ancestors_read(source, &ancestors);

	if (rv != 0) {
		return rv;
	}
	rv = json_object_set_new(note, EARLIER, json_array());
	for (size_t i = 0; rv == 0 && i < ancestors.count; i++) {
		char id[BLX__CLUSTER_ID_TEXT];

		blx__cluster_id_text(ancestors.ids[i], id);
		rv = json_array_append_new(json_object_get(note, EARLIER), json_string(id));
	}
	return rv == 0 ? 0 : BLX_ENOMEM;
}
