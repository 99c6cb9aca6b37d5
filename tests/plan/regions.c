/* SPDX-License-Identifier: Apache-2.0 */
/* Demotes and promotes the cluster of cluster.h. */
#include "cluster_impl.h"

#include "workload/host/decide/halt.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/cargo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void order(struct blx__region_command command)
{
	int rv = feed_order(&fleet.feed, &command);

	if (rv != 0) {
		fprintf(stderr, "verb %u of the region fails with %d\n", command.verb, rv);
		exit(1);
	}
}

void cluster_demote(void)
{
	order((struct blx__region_command){.verb = BLX__REGION_DEMOTE});
	world.demoted_ns = fleet.now_ns;
}

void cluster_promote(bool is_forced)
{
	order((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = is_forced});
}

void cluster_release(void)
{
	order((struct blx__region_command){.verb = BLX__REGION_RELEASE});
}

/* Makes the cluster a follower with the data of the source. Returns its position. */
static struct blx__region_position follow(struct blx__machine *source)
{
	const struct blx__region_claim *claim = &blx__machine_region(source)->claim;
	struct blx__region_position to = {.cluster = claim->primary,
		.epoch = claim->epoch,
		.revision = blx__machine_revision(source)};
	struct blx__buf cargo = {0};
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, blx__machine_inside(source).tree, NULL, 0);

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if (!blx__region_key_is_local(blx__item_key(item), item->key_len)) {
			blx__cargo_put_item(&cargo, item);
		}
	}
	order((struct blx__region_command){
		.verb = BLX__REGION_FOLLOW, .bytes = {(const uint8_t *)"unix:/s", 7}});
	order((struct blx__region_command){.verb = BLX__REGION_BIND, .claim = *claim});
	order((struct blx__region_command){.verb = BLX__REGION_STAGE,
		.from = blx__machine_region(fleet.feed.machine)->position,
		.to = to,
		.run = 1,
		.is_last = true,
		.bytes = {cargo.data, cargo.len}});
	blx__buf_finish(&cargo);
	return to;
}

void cluster_hand_over(const char *to, bool is_forced)
{
	uint8_t id[BLX__CLUSTER_ID_LEN] = {0};
	struct blx__machine *source = fleet.feed.machine;
	struct blx__region_position position;

	memcpy(id, to, strnlen(to, sizeof id));
	if (blx__machine_create(id, &fleet.feed.machine) != 0) {
		exit(2);
	}
	fleet.feed.index = 0;
	position = follow(source);
	cluster_set_version();
	blx__machine_destroy(source);
	order((struct blx__region_command){.verb = BLX__REGION_PROMOTE, .is_forced = is_forced});
	if (!is_forced) {
		order((struct blx__region_command){
			.verb = BLX__REGION_TAKE_OVER, .from = position});
	}
	for (; world.count > 0; world.count--) {
		host_finish(&world.hosts[world.count - 1]);
	}
	memset(world.hosts, 0, sizeof world.hosts);
	fleet_restart_leaders();
}

static bool has_reported(const char *name, void *data)
{
	const struct host *host = known_host(name);

	(void)data;
	return host->base.image == NULL && blx__agent_is_halted(&host->base.agent);
}

bool cluster_is_halted(void)
{
	return blx__plan_is_halted(&(struct blx__halt){.has_reported = has_reported},
		blx__machine_inside(fleet.feed.machine).tree,
		(int64_t)(fleet.now_ns - world.demoted_ns));
}
