/* SPDX-License-Identifier: Apache-2.0 */
/* The address that discovery gives out for this node: blixard/discovery.h. */
#include "workload/host/run/agent_impl.h"

#include "core/base/endpoint_text.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"

#include <stdio.h>
#include <string.h>

static void take_member_host(struct blx__agent *agent)
{
	const char *address = agent->own_address;
	const char *colon = strrchr(address, ':');
	int brackets = colon != NULL && address[0] == '[' && colon[-1] == ']';

	(void)snprintf(agent->published, sizeof agent->published, "%.*s",
		colon != NULL && strncmp(address, "unix:", strlen("unix:")) != 0
			? (int)(colon - address) - 2 * brackets
			: 0,
		address + brackets);
}

/* False: out of memory. */
static bool take_label(struct blx__agent *agent, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__malloc(sizeof *node);

	if (node == NULL || blx__record_decode(blx__record_of(BLX_RECORD_HOST),
				    blx__item_value(item), item->value_len, node, NULL) != 0) {
		return false;
	}
	for (size_t i = 0; i < node->labels_count; i++) {
		if (strcmp(node->labels[i].key, BLX__ADDRESS_LABEL) == 0 &&
			node->labels[i].value[0] != '\0') {
			memcpy(agent->published, node->labels[i].value,
				sizeof node->labels[i].value);
		}
	}
	blx__free(node->extra);
	return true;
}

void blx__agent_published_address(
	struct blx__agent *agent, const struct blx__tree *tree, char ret_address[BLX__DETAIL_MAX])
{
	const struct blx__item *item = NULL;
	struct blx__key key;

	if (blx__key_child("a node", ":nodes", agent->node, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	if (item == NULL || item->mod_revision != agent->published_revision) {
		take_member_host(agent);
		agent->published_revision =
			item != NULL && take_label(agent, item) ? item->mod_revision : 0;
	}
	memcpy(ret_address, agent->published, BLX__DETAIL_MAX);
}
