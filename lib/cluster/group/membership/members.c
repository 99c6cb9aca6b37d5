/* SPDX-License-Identifier: Apache-2.0 */
/* The members of the group, as its configurations list them. */
#include "cluster/group/impl.h"
#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

/* Copies the configuration only if it is another one. Index and term identify an entry: a new
 * leader may replace the one at this index. */
const struct blx__members *blx__group_members(struct blx__group *group)
{
	uint64_t index;
	uint64_t term;

	PRE(!group->raft_closed);

	index = blx__raft_conf_index(group->info.raft);
	term = blx__guard_term_of(group->guard, index);
	if (index != group->members_index || term != group->members_term) {
		blx__raft_members(group->info.raft, &group->members);
		group->members_index = index;
		group->members_term = term;
	}
	return &group->members;
}

const struct blx__members *blx__group_committed(struct blx__group *group)
{
	uint64_t index = 0;
	const struct raft_configuration *conf = blx__guard_committed_conf(group->guard, &index);

	if (conf != NULL && index != group->committed_index) {
		blx__members_of_conf(conf, &group->committed);
		group->committed_index = index;
	}
	return &group->committed;
}

const char *blx__group_member_name(struct blx__group *group, uint64_t id, char *buf, size_t size)
{
	const struct blx__member *member =
		blx__members_find(blx__group_members(blx__group_system(group)), id);

	PRE(size > 0);

	if (member != NULL && member->name[0] != '\0') {
		/* Each turn of the loop asks for the leader's name, and snprintf() is slow. */
		size_t len = strnlen(member->name, size - 1);

		memcpy(buf, member->name, len);
		buf[len] = '\0';
	} else {
		(void)snprintf(buf, size, "member %llu", (unsigned long long)id);
	}
	return buf;
}

uint64_t blx__group_member_id(struct blx__group *group, const char *name)
{
	const struct blx__member *member = blx__members_find_name(blx__group_members(group), name);

	if (member == NULL) {
		/* The removal of the member may not be committed yet, and may be rolled back. */
		member = blx__members_find_name(blx__group_committed(group), name);
	}
	return member != NULL ? member->id : 0;
}

struct blx__pins blx__group_pins(const struct blx__group *group, const struct blx__member *member)
{
	const struct blx__net *net = group->info.env->net;
	struct blx__pins pins = member->pins;
	struct blx__pin used = net->key;
	bool is_certified =
		member->id == group->info.identity->id
			? net->has_ca
			: blx__peers_certified_key(group->info.peers, member->id, &used);

	if (is_certified && !blx__pins_have(&pins, &used)) {
		/* A change to a CA can interrupt a rotation, whose two pins then stay. The member
		 * uses neither of them. */
		pins.count += pins.count < BLX__PINS_MAX;
		pins.list[pins.count - 1] = used;
	}
	return pins;
}
