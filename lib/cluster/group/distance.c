/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/distance.h"

#include "cluster/group/impl.h"
#include "cluster/net/trips.h"
#include "core/base/log.h"

/* The advice leaves room for several lost packets, and for an election that fails. */
#define ELECTION_TRIPS_ADVISED 10

struct radius {
	struct blx__group *group; /* borrowed */
	uint64_t ns;
};

static bool is_within(const struct blx__member *member, void *data)
{
	const struct radius *radius = data;
	struct blx__group *group = radius->group;

	return member->id == group->info.identity->id ||
	       (blx__peers_connected(group->info.peers, member->id) &&
		       blx__trip_far_ns(group->info.peers, member->id) <= radius->ns);
}

static bool has_majority_within(struct blx__group *group, uint64_t ns)
{
	struct radius radius = {.group = group, .ns = ns};

	return blx__members_majority(blx__group_members(group), is_within, &radius);
}

static uint64_t voter_trip_ns(struct blx__group *group, const struct blx__member *member)
{
	return member->role == BLX__VOTER ? blx__trip_far_ns(group->info.peers, member->id) : 0;
}

/* Returns the round trip that a commit takes. 0: a majority is near. */
static uint64_t majority_trip_ns(struct blx__group *group, uint64_t farthest_ns)
{
	const struct blx__members *members = blx__group_members(group);
	uint64_t least_ns = farthest_ns;
	unsigned i;

	for (i = 0; least_ns > 0 && i < members->count; i++) {
		uint64_t ns = voter_trip_ns(group, &members->list[i]);

		if (ns < least_ns && has_majority_within(group, ns)) {
			least_ns = ns;
		}
	}
	return least_ns;
}

int blx__distance_check_voter(struct blx__group *group, uint64_t id, blx_error *error)
{
	unsigned trip_ms = (unsigned)(blx__trip_far_ns(group->info.peers, id) / BLX__NS_PER_MS);
	char name[BLX__NAME_LEN_MAX + 32];

	if (trip_ms * BLX__ELECTION_TRIPS_MIN <= group->info.opts.election_timeout_ms) {
		return 0;
	}
	return blx__error_set(error, BLX_EINVAL,
		"the round trip from %s to %s takes %u ms, too long for a voter with an election "
		"timeout of %u ms; set election-timeout-ms to %u on all members",
		group->info.identity->name, blx__group_member_name(group, id, name, sizeof name),
		trip_ms, (unsigned)group->info.opts.election_timeout_ms,
		trip_ms * ELECTION_TRIPS_ADVISED);
}

/* Founders are voters before anything is measured. To stop them would be worse than elections. */
static void warn_once(struct blx__group *group, uint64_t id)
{
	blx_error why = BLX_ERROR_INIT;

	if (group->info.system == NULL && !group->is_distance_logged &&
		blx__distance_check_voter(group, id, &why) != 0) {
		group->is_distance_logged = true;
		blx__log(BLX__LOG_WARN, "node", "%s", why.message);
	}
}

void blx__distance_tick(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	uint64_t farthest = 0;
	unsigned i;

	group->farthest_ns = 0;
	for (i = 0; i < members->count; i++) {
		uint64_t ns = voter_trip_ns(group, &members->list[i]);

		if (ns > group->farthest_ns) {
			group->farthest_ns = ns;
			farthest = members->list[i].id;
		}
	}
	if (farthest != 0) {
		warn_once(group, farthest);
	}
	blx__guard_set_trip(group->guard, (unsigned)(group->farthest_ns / BLX__NS_PER_MS));
	group->proposals.trip_ns = majority_trip_ns(group, group->farthest_ns);
}

bool blx__distance_is_far(const struct blx__group *group)
{
	return group->farthest_ns != 0;
}
