/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/lineage.h"

#include "store/kv/json.h"

#include <blixard/error.h>

#define NOTE_KEY ":config\0recovered"
#define EARLIER  "earlier_clusters"

static void add_id(struct blx__lineage *lineage, const json_t *id)
{
	if (lineage->count < BLX__LINEAGE_MAX && json_is_string(id) &&
		blx__cluster_id_parse(json_string_value(id), lineage->ids[lineage->count])) {
		lineage->count++;
	}
}

int blx__lineage_read(const struct blx__tree *tree, struct blx__lineage *ret_lineage)
{
	const struct blx__item *item =
		blx__tree_get(tree, (const uint8_t *)NOTE_KEY, sizeof NOTE_KEY - 1);
	bool nomem = false;
	json_t *note = item != NULL ? blx__json_parse(blx__item_value(item),
					      blx__item_value_len(item), 0, &nomem)
				    : NULL;
	const json_t *earlier = json_object_get(note, EARLIER);

	ret_lineage->count = 0;
	add_id(ret_lineage, json_object_get(note, "from_cluster"));
	for (size_t i = 0; i < json_array_size(earlier); i++) {
		add_id(ret_lineage, json_array_get(earlier, i));
	}
	json_decref(note);
	return nomem ? BLX_ENOMEM : 0;
}

int blx__lineage_pass_on(const struct blx__tree *source, json_t *note)
{
	struct blx__lineage lineage;
	int rv = blx__lineage_read(source, &lineage);

	if (rv != 0 || lineage.count == 0) {
		return rv;
	}
	rv = json_object_set_new(note, EARLIER, json_array());
	for (size_t i = 0; rv == 0 && i < lineage.count; i++) {
		char id[BLX__CLUSTER_ID_TEXT];

		blx__cluster_id_text(lineage.ids[i], id);
		rv = json_array_append_new(json_object_get(note, EARLIER), json_string(id));
	}
	return rv == 0 ? 0 : BLX_ENOMEM;
}
