/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/regions.h"

#include "cluster/group/release.h"
#include "cluster/shard/replica.h"
#include "core/base/log.h"

#include <inttypes.h>

void blx__regions_init(
	struct blx__regions *regions, struct blx__replica *system, struct blx__cuts *cuts)
{
	*regions = (struct blx__regions){.role = BLX__REGION_PRIMARY, .lineage.system = system};
	blx__feed_init(&regions->feed, system, cuts);
	blx__pull_init(&regions->pull, system);
	blx__orders_init(&regions->orders, &regions->pull);
	blx__greeter_init(&regions->greeter, system->group);
}

static void release_before(struct blx__regions *regions)
{
	if (regions->before != NULL) {
		blx__release_image_later(regions->pull.system->group, regions->before);
		regions->before = NULL;
	}
}

void blx__regions_stop(struct blx__regions *regions)
{
	blx__feed_stop(&regions->feed);
	blx__orders_stop(&regions->orders);
	blx__greeter_stop(&regions->greeter);
	blx__pull_stop(&regions->pull);
	release_before(regions);
}

bool blx__regions_idle(const struct blx__regions *regions)
{
	return regions->pull.link.conn == NULL && blx__greeter_idle(&regions->greeter);
}

void blx__regions_finish(struct blx__regions *regions)
{
	blx__link_finish(&regions->pull.link);
	blx__greeter_finish(&regions->greeter);
}

void blx__regions_poll(struct blx__regions *regions)
{
	static const char *const roles[] = {"the primary", "demoted", "a follower"};
	struct blx__group *group = regions->pull.system->group;
	const struct blx__region *region = blx__machine_region(blx__group_machine(group));

	blx__feed_poll(&regions->feed);
	if (region->generation == 0) {
		return; /* it has never had another role */
	}
	if (region->role != regions->role) {
		regions->role = region->role;
		blx__log(BLX__LOG_INFO, "region", "%s: the cluster is %s in epoch %" PRIu64,
			blx__group_own_name(group), roles[region->role], region->claim.epoch);
	}
	if (region->staging.run != regions->before_run) {
		release_before(regions);
		regions->before_run = region->staging.run;
		regions->before = region->staging.run != 0
					  ? blx__machine_pin(blx__group_machine(group))
					  : NULL;
	}
	blx__orders_poll(&regions->orders);
	blx__pull_poll(&regions->pull);
}

void blx__regions_tick(struct blx__regions *regions)
{
	blx__feed_tick(&regions->feed);
	blx__lineage_tick(&regions->lineage, regions->feed.bytes != 0);
	blx__greeter_tick(&regions->greeter);
	blx__pull_tick(&regions->pull);
}
