/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/replica.h"

#include "core/base/assert.h"

void blx__replica_init(struct blx__replica *replica, struct blx__shards *shards)
{
	struct blx__group *group = &replica->group;

	replica->shards = shards;
	group->catalog = &shards->catalog;
	blx__list_init(&replica->touched);
	blx__group_init(group);
	blx__lists_init(&replica->lists, group);
	blx__images_init(&replica->images, group);
	blx__watches_init(&replica->watches, group);
	replica->watches.map = &shards->map;
	blx__refresh_init(&replica->refresh, group);
	blx__mover_init(replica);
}

int blx__replica_begin_machine(struct blx__replica *replica)
{
	struct blx__group *group = &replica->group;
	int rv = blx__machine_create(group->identity->cluster_id, &group->machine);

	if (rv == 0) {
		blx__machine_set_hash_key(group->machine, &group->env->hash_key);
		blx__machine_set_group(group->machine, group->number);
		blx__catalog_add(group->catalog, group->number, group->machine);
		rv = blx__watches_begin(&replica->watches, group->machine);
	}
	return rv != 0 ? rv
		       : blx__refresh_begin(&replica->refresh, group->machine,
				 &blx__replica_of(blx__group_system(group))->refresh);
}

void blx__replica_fail_requests(struct blx__replica *replica, int code, const char *text)
{
	blx__proposals_fail(&replica->group.proposals, code, text);
	blx__requests_fail(&replica->group.reads.wanted, code, text);
	blx__requests_fail(&replica->group.reads.round, code, text);
	blx__requests_fail(&replica->desk.waiting, code, text);
	blx__requests_fail(&replica->desk.forwarded, code, text);
	blx__requests_fail(&replica->desk.applying, code, text);
	blx__requests_fail(&replica->desk.working, code, text);
	blx__requests_fail(&replica->watches.waiting, code, text);
}

void blx__replica_stop(struct blx__replica *replica)
{
	struct blx__group *group = &replica->group;

	PRE(group->closing);

	atomic_store(&group->is_leader, false);
	atomic_store(&replica->is_readable, false);
	blx__list_remove(&replica->touched);
	blx__watches_stop(&replica->watches);
	blx__refresh_stop(&replica->refresh);
	blx__mover_stop(replica);
	blx__guard_stop(group->guard);
	blx__lists_finish(&replica->lists);
	blx__images_finish(&replica->images);
}

bool blx__replica_is_idle(const struct blx__replica *replica)
{
	const struct blx__group *group = &replica->group;

	return blx__guard_drained(group->guard) && blx__io_idle(group->io) &&
	       group->releases == 0 && blx__images_idle(&replica->images) && group->own_writes == 0;
}

void blx__replica_finish(struct blx__replica *replica)
{
	blx__group_finish(&replica->group);
	blx__watches_finish(&replica->watches);
	blx__refresh_finish(&replica->refresh);
	blx__wal_state_finish(&replica->stored);
	blx__desk_finish(&replica->desk);
}
