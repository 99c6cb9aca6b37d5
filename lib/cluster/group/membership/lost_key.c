/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/lost_key.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/texts.h"

#define WHY                                                                                        \
	"%s has lost the key by which the other members know it: put its former key.pem back, or " \
	"remove it from the cluster, delete its data directory, and let it join with a new token"

bool blx__lost_key(const struct blx__members *members, uint64_t own_id, const struct blx__net *net,
	bool is_plain)
{
	const struct blx__member *own = blx__members_find(members, own_id);

	if (own == NULL || own->pins.count == 0 || members->count == 1 || net->has_ca) {
		return false;
	}
	return net->has_key ? !blx__pins_have(&own->pins, &net->key) : !is_plain;
}

void blx__lost_key_check(struct blx__group *group)
{
	bool is_lost = group->info.leader == 0 &&
		       blx__lost_key(blx__group_members(group), group->info.identity->id,
			       group->info.env->net, group->info.opts.insecure_transport);

	if (is_lost && !group->info.lost_key) {
		blx__log(BLX__LOG_ERROR, "node", WHY, group->info.identity->name);
	}
	group->info.lost_key = is_lost;
}

void blx__lost_key_refuse(const struct blx__group *group, struct blx__request *request)
{
	PRE(group->info.lost_key);

	blx__request_fail(
		request, BLX_ENOQUORUM, BLX__TEXT_NO_QUORUM ": " WHY, group->info.identity->name);
}
