/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_record.h"

#include "core/base/assert.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/fields.h"
#include "store/record/table/own_keys.h"
#include "store/record/table/owned.h"

#include <string.h>

#define DIR_LEN sizeof BLX__AGENT_SERVICES_DIR /* the NUL separates the components */

int blx__agent_decode_into(
	const struct blx__item *item, uint32_t version, struct blx__service *service)
{
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);

	blx__own_keys_hide(service, version);
	return rv;
}

uint32_t blx__agent_cluster_version(const struct blx__tree *tree)
{
	return (uint32_t)blx__setting_of(tree, BLX__SETTING_VERSION);
}

struct blx__service *blx__agent_decode(const struct blx__item *item, const struct blx__tree *tree)
{
	struct blx__service *service = NULL;

	if (blx__record_create(blx__record_of(BLX_RECORD_SERVICE), item, &service) == 0) {
		blx__own_keys_hide(service, blx__agent_cluster_version(tree));
	}
	return service;
}

const struct blx__item *blx__agent_item(
	const struct blx__tree *tree, const uint8_t *own, size_t own_len)
{
	uint8_t key[DIR_LEN + BLX__KEY_LEN_MAX];

	PRE(own_len <= BLX__KEY_LEN_MAX);

	memcpy(key, BLX__AGENT_SERVICES_DIR, DIR_LEN);
	memcpy(key + DIR_LEN, own, own_len);
	return blx__tree_get(tree, key, DIR_LEN + own_len);
}

struct blx__service *blx__agent_read(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__item *item = blx__agent_item(tree, entry->key, entry->key_len);

	return item != NULL && item->mod_revision == entry->revision ? blx__agent_decode(item, tree)
								     : NULL;
}

void blx__agent_record_destroy(struct blx__service *service)
{
	blx__record_destroy(service);
}
