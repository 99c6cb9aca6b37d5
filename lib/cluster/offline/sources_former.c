/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the members of the cluster that a recovery replaces. */
#include "cluster/group/ancestry.h"
#include "cluster/offline/sources_impl.h"
#include "core/base/mem.h"
#include "store/record/table/owned.h"
#include "store/record/table/structs.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

struct guess {
	struct blx__members *members;
	const char *port; /* with its colon */
};

/* Nothing says which of these members vote, so they count as learners. */
static int guess_member(const struct blx__item *item, void *data)
{
	const struct guess *guess = data;
	BLX__CLEANUP_RECORD struct blx__host *node = NULL;
	char address[BLX__ADDRESS_LEN_MAX + 1];
	char name[BLX__NAME_LEN_MAX + 1];
	const uint8_t *key_name;
	size_t len;
	int rv;

	if (blx__record_kind_of_key(blx__item_key(item), item->key_len, &key_name, &len) !=
			BLX_RECORD_HOST ||
		guess->members->count == BLX__MEMBERS_MAX) {
		return 0;
	}
	rv = blx__record_create(blx__record_of(BLX_RECORD_HOST), item, &node);
	if (rv != 0 || node->gone) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, (const char *)key_name);
	(void)snprintf(address, sizeof address,
		strchr(node->address, ':') != NULL ? "[%s]%s" : "%s%s", node->address, guess->port);
	if (node->address[0] != '\0' && blx__name_valid(name) && blx__address_valid(address)) {
		(void)blx__members_add(
			guess->members, guess->members->count + 1, BLX__LEARNER, name, address);
	}
	return 0;
}

/* A backup of release 0.4 or earlier lists no members. Its nodes have addresses without a port. */
char *blx__sources_former(const struct blx__sources *sources, const char *like_address)
{
	const struct blx__members *known = sources->groups[BLX__SYSTEM_GROUP].best.members;
	BLX__CLEANUP_FREE struct blx__members *members =
		blx__memdup(known != NULL ? known : &sources->saved_members, sizeof *members);
	struct guess guess = {.members = members, .port = strrchr(like_address, ':')};

	if (members == NULL || (members->count == 0 && blx__image_each_item(sources->image,
							       guess_member, &guess) != 0)) {
		return NULL;
	}
	return blx__former_of_successor(blx__image_tree(sources->image),
		blx__image_meta(sources->image)->cluster_id, members);
}
