/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/replica.h"

void blx__replica_init(
	struct blx__replica *replica, struct blx__shards *shards, struct blx__group *group)
{
	replica->shards = shards;
	replica->group = group;
	replica->number = blx__group_number(group);
	blx__list_init(&replica->touched);
	blx__lists_init(&replica->lists, group);
	blx__images_init(&replica->images, group, &blx__replica_of(shards->system)->images);
	blx__watches_init(&replica->watches, group);
	replica->watches.map = &shards->map;
	blx__refresh_init(&replica->refresh, group);
	blx__mover_init(replica);
	blx__wait_queue_init(&replica->wait_queue, group);
}

int blx__replica_begin_machine(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	int rv = blx__group_create_machine(group);

	rv = rv != 0 ? rv : blx__watches_begin(&replica->watches, blx__group_machine(group));
	return rv != 0 ? rv
		       : blx__refresh_begin(&replica->refresh, blx__group_machine(group),
				 &blx__replica_of(blx__group_system(group))->refresh);
}

void blx__replica_fail_requests(struct blx__replica *replica, int code, const char *text)
{
	blx__group_fail_requests(replica->group, code, text);
	blx__requests_fail(&replica->watches.waiting, code, text);
}

void blx__replica_stop(struct blx__replica *replica)
{
	atomic_store(&replica->is_readable, false);
	blx__list_remove(&replica->touched);
	blx__watches_stop(&replica->watches);
	blx__refresh_stop(&replica->refresh);
	blx__mover_stop(replica);
	blx__group_stop(replica->group);
	blx__lists_finish(&replica->lists);
	blx__images_finish(&replica->images);
}

bool blx__replica_is_idle(const struct blx__replica *replica)
{
	unsigned kinds = BLX__GROUP_WORK_DISK | BLX__GROUP_WORK_RELEASES | BLX__GROUP_WORK_REQUESTS;

	return blx__group_pending(replica->group, kinds) == 0 && blx__images_idle(&replica->images);
}

void blx__replica_finish(struct blx__replica *replica)
{
	blx__wait_queue_clear(&replica->wait_queue);
	blx__group_finish(replica->group);
	blx__watches_finish(&replica->watches);
	blx__refresh_finish(&replica->refresh);
	blx__wal_state_finish(&replica->stored);
	blx__desk_finish(&replica->desk);
}
