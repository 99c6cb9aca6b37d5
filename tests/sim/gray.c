/* SPDX-License-Identifier: Apache-2.0 */
/* What the gray faults do. */
#include "gray.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"
#include "store/request/protocol.h"

#include <blixard/lease.h>

typedef unsigned long long ull;

/* A victim's slow disk needs at least this for a sync. A sound one needs at most 32 ms. */
#define SLOW_SYNC_NS (200 * SIM_MS)

#define REPEATING                                                                                  \
	(SIM_GRAY_FLAPPING_DISK | SIM_GRAY_FLAPPING_LINKS | SIM_GRAY_FLAPPING_HOST |               \
		SIM_GRAY_FLAPPING_MEMBER | SIM_GRAY_OF_CORE)

static struct sim_world *world_of(const struct sim_gray *gray)
{
	return gray->cluster->world;
}

static uint64_t percent_of(struct sim_gray *gray, uint64_t ns, unsigned low, unsigned high)
{
	return ns / 100 * sim_between(&gray->rng, low, high);
}

/* ---- disks ---------------------------------------------------------------------- */

/* The log and the snapshots are on the same disk. */
static void disk_hang(struct sim_member *host, uint64_t for_ns)
{
	sim_env_stall(&host->env, BLX__QUEUE_DISK, for_ns);
	sim_env_stall(&host->env, BLX__QUEUE_WORK, for_ns);
}

/* sync_ns 0: the disk is sound again. */
static void disk_slow(struct sim_member *host, uint64_t sync_ns)
{
	const struct sim_plan *plan = host->cluster->plan;

	host->env.queues[BLX__QUEUE_DISK].pace = (struct sim_pace){
		plan->disk.low_ns + sync_ns, plan->disk.high_ns + sync_ns * 5 / 4};
	host->env.queues[BLX__QUEUE_WORK].pace =
		(struct sim_pace){plan->work.low_ns + sync_ns, plan->work.high_ns + sync_ns};
	if (sync_ns != 0) {
		sim_tell(host->env.world, host->name, "needs %llu ms for a sync",
			(ull)(sync_ns / SIM_MS));
	}
}

/* Returns whether each replica has stored all entries of its leader. */
static bool are_logs_equal(struct sim_cluster *cluster)
{
	for (unsigned group = 0; group <= cluster->plan->groups; group++) {
		const struct sim_member *leader = sim_gray_leader(cluster, group);

		for (unsigned i = 0; leader != NULL && i < cluster->count; i++) {
			const struct blx__replica *replica =
				sim_groups_replica(&cluster->members[i], group);

			if (replica != NULL &&
				blx__raft_stored(blx__group_raft(replica->group)) !=
					blx__raft_last(blx__group_raft(
						sim_groups_replica(leader, group)->group))) {
				return false;
			}
		}
	}
	return true;
}

static void all_disks_begin(struct sim_gray *gray, enum sim_gray_kind kind)
{
	struct sim_cluster *cluster = gray->cluster;
	/* An election takes six syncs, and no lock outlasts a long one. */
	uint64_t sync_ns = sim_spread(&gray->rng, 50 * SIM_MS,
		gray->kinds == SIM_GRAY_SLOW_ELECTION ? 2 * SLOW_SYNC_NS
						      : gray->times.lease_ns / 8);

	for (unsigned i = 0; i < cluster->count; i++) {
		if (kind == SIM_GRAY_ALL_DISKS_HUNG) {
			disk_hang(&cluster->members[i], gray->until_ns - world_of(gray)->now_ns);
		} else {
			disk_slow(&cluster->members[i], sync_ns);
		}
	}
	gray->core_sync_ns = cluster->members[0].env.queues[BLX__QUEUE_DISK].pace.high_ns;
}

/* ---- links ---------------------------------------------------------------------- */

/* The fault hits the links to all members, or to the clients as well, or only the link to the
 * leader. The last needs a leader that stays: under the victim, the other end would be cut off. */
static void links_choose(struct sim_gray_fault *fault)
{
	struct sim_gray *gray = fault->gray;
	const struct sim_member *leader = sim_cluster_leader(gray->cluster);
	unsigned hosts = (1U << gray->cluster->count) - 1;
	uint64_t ways = blx__rng_below(&gray->rng, 6);

	if (gray->count == 1 && gray->cluster->groups == NULL && leader != fault->victim &&
		sim_chance(&gray->rng, 400)) {
		hosts = 1U << leader->number;
	} else if (sim_chance(&gray->rng, 600)) {
		hosts |= 1U << SIM_CLIENT_HOST;
	}
	hosts &= ~(1U << fault->victim->number);
	fault->from = ways != 0 ? hosts : 0;
	fault->to = ways != 1 ? hosts : 0;
	sim_tell(world_of(gray), fault->victim->name, "has bad links from the hosts %#x and to %#x",
		fault->from, fault->to);
}

/* A link between two victims may have both faults. */
static void links_apply(struct sim_gray *gray, unsigned from, unsigned to)
{
	bool is_cut = false;

	for (unsigned i = 0; i < gray->count; i++) {
		const struct sim_gray_fault *fault = &gray->list[i];

		is_cut |= fault->is_on && fault->kind != SIM_GRAY_LOSSY_LINKS &&
			  fault->victim != NULL &&
			  ((fault->victim->number == to && (fault->from >> from & 1) != 0) ||
				  (fault->victim->number == from && (fault->to >> to & 1) != 0));
	}
	if (gray->cluster->net.links[from][to].cut != is_cut) {
		sim_net_cut(&gray->cluster->net, from, to, is_cut);
	}
}

static void links_update(const struct sim_gray_fault *fault)
{
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		links_apply(fault->gray, i, fault->victim->number);
		links_apply(fault->gray, fault->victim->number, i);
	}
}

static void links_lose(const struct sim_gray_fault *fault, unsigned per_mille)
{
	struct sim_net *net = &fault->gray->cluster->net;

	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_net_lose(net, i, fault->victim->number, (fault->from >> i & 1) * per_mille);
		sim_net_lose(net, fault->victim->number, i, (fault->to >> i & 1) * per_mille);
	}
	sim_tell(net->world, fault->victim->name, "loses %u of 1000 packets", per_mille);
}

/* ---- processes ------------------------------------------------------------------ */

static void process_end(struct sim_member *member, enum sim_end how)
{
	sim_member_end(member, how);
	sim_event_cancel(member->env.world, &member->restart);
}

static void core_pause(struct sim_gray_fault *fault)
{
	struct sim_gray *gray = fault->gray;
	struct sim_member *member = sim_cluster_leader(gray->cluster);

	if (member == NULL || !sim_gray_is_core(gray, member->number) ||
		sim_chance(&gray->rng, 300)) {
		member = sim_gray_any_of_core(gray, &gray->rng);
	}
	if (member != NULL) {
		sim_tell(world_of(gray), member->name, "is paused for %llu ms",
			(ull)(fault->on_ns / SIM_MS));
		sim_env_pause(&member->env, fault->on_ns);
	}
}

static void core_transfer(struct sim_gray *gray)
{
	struct sim_member *leader = sim_cluster_leader(gray->cluster);
	struct sim_member *target = leader;

	for (unsigned tries = 0; target == leader && tries < 20; tries++) {
		target = sim_gray_any_of_core(gray, &gray->rng);
	}
	if (target != NULL && !sim_env_paused(&target->env)) {
		(void)sim_admin_ask(gray->admin, target, BLX__OP_TRANSFER, target);
	}
}

/* ---- one fault ------------------------------------------------------------------ */

static void victim_hit(struct sim_gray_fault *fault, uint64_t for_ns)
{
	struct sim_gray *gray = fault->gray;

	switch (fault->kind) {
	case SIM_GRAY_HUNG_DISK:
	case SIM_GRAY_FLAPPING_DISK:
		disk_hang(fault->victim, for_ns);
		break;
	case SIM_GRAY_SLOW_DISK:
		disk_slow(fault->victim, sim_chance(&gray->rng, 500)
						 ? sim_spread(&gray->rng, SLOW_SYNC_NS, SIM_S)
						 : percent_of(gray, gray->times.lease_ns, 15, 60));
		break;
	case SIM_GRAY_CUT_LINKS:
	case SIM_GRAY_FLAPPING_LINKS:
		links_update(fault);
		break;
	case SIM_GRAY_LOSSY_LINKS:
		links_lose(fault, (unsigned)sim_between(&gray->rng, 30, 300));
		break;
	case SIM_GRAY_DEAD_HOST:
	case SIM_GRAY_FLAPPING_HOST:
		process_end(fault->victim, SIM_END_POWER);
		break;
	case SIM_GRAY_FLAPPING_MEMBER:
		if (fault->pauses) {
			sim_env_pause(&fault->victim->env, for_ns);
		} else {
			process_end(fault->victim, SIM_END_KILL);
		}
		break;
	default:
		IMPOSSIBLE("no fault of a victim");
	}
}

static void fault_switch_on(struct sim_gray_fault *fault, uint64_t for_ns)
{
	struct sim_gray *gray = fault->gray;

	fault->is_on = true;
	sim_tell(world_of(gray), fault->victim != NULL ? fault->victim->name : NULL,
		"gray fault %s, for %llu ms", sim_gray_name((unsigned)__builtin_ctz(fault->kind)),
		(ull)(for_ns / SIM_MS));
	if (fault->victim != NULL) {
		victim_hit(fault, for_ns);
	} else if (fault->kind == SIM_GRAY_PAUSES) {
		core_pause(fault);
	} else if (fault->kind == SIM_GRAY_TRANSFERS) {
		core_transfer(gray);
	} else {
		all_disks_begin(gray, fault->kind);
	}
}

/* Hangs and pauses end by themselves, and sim_gray_end() mends the steady faults. */
static void fault_switch_off(struct sim_gray_fault *fault)
{
	fault->is_on = false;
	if (fault->victim == NULL) {
		return;
	}
	sim_tell(world_of(fault->gray), fault->victim->name, "is rid of %s",
		sim_gray_name((unsigned)__builtin_ctz(fault->kind)));
	links_update(fault);
	/* TCP may have backed off for a minute. */
	for (unsigned i = 0; fault->kind == SIM_GRAY_LOSSY_LINKS && i < SIM_HOSTS_MAX; i++) {
		sim_net_reset(&fault->gray->cluster->net, fault->victim->number, i);
	}
	if ((fault->kind & (SIM_GRAY_DEAD_HOST | SIM_GRAY_FLAPPING_HOST |
				   SIM_GRAY_FLAPPING_MEMBER)) != 0) {
		sim_member_start_after(fault->victim, SIM_MS);
	}
}

static void on_next(struct sim_event *event)
{
	struct sim_gray_fault *fault = event->data;
	struct sim_world *world = world_of(fault->gray);
	uint64_t left_ns = fault->gray->until_ns - world->now_ns;

	if (fault->is_on) {
		fault_switch_off(fault);
		sim_event_after(world, event, fault->off_ns);
	} else if (fault->kind == SIM_GRAY_ALL_DISKS_HUNG &&
		   !are_logs_equal(fault->gray->cluster)) {
		/* A host that lacks a committed entry loses its lease, so it would be a victim. */
		sim_event_after(world, event, SIM_MS);
	} else if (fault->on_ns == 0) {
		fault_switch_on(fault, left_ns);
	} else {
		fault->gray->periods++;
		fault_switch_on(fault, fault->on_ns < left_ns ? fault->on_ns : left_ns);
		sim_event_after(world, event, fault->on_ns);
	}
}

/* Each period is a little shorter or longer than a wait that it may restart. */
static void fault_choose_period(struct sim_gray_fault *fault)
{
	struct sim_gray *gray = fault->gray;
	const struct blx__failover_times *times = &gray->times;

	if (fault->kind == SIM_GRAY_PAUSES) {
		fault->on_ns =
			percent_of(gray, gray->cluster->plan->election_ms * SIM_MS, 100, 180);
		fault->off_ns = percent_of(gray, times->failed_ns, 50, 95);
	} else if (fault->kind == SIM_GRAY_TRANSFERS) {
		fault->on_ns = SIM_MS;
		fault->off_ns = percent_of(gray, BLX_LEASE_TTL_DEFAULT_MS * SIM_MS, 40, 120);
	} else {
		fault->on_ns = percent_of(gray,
			sim_chance(&gray->rng, 500) ? times->lease_ns : times->failed_ns, 40, 130);
		fault->off_ns = percent_of(gray, times->lease_ns, 20, 150);
		fault->pauses = sim_chance(&gray->rng, 400);
	}
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_gray_begin(struct sim_gray *gray, uint64_t for_ns)
{
	struct sim_world *world = world_of(gray);

	gray->until_ns = world->now_ns + for_ns;
	for (unsigned i = 0; i < gray->count; i++) {
		struct sim_gray_fault *fault = &gray->list[i];

		if ((fault->kind & REPEATING) != 0) {
			fault_choose_period(fault);
		}
		if ((fault->kind & SIM_GRAY_OF_LINKS) != 0) {
			links_choose(fault);
		}
		sim_event_init(&fault->next, on_next, fault);
		sim_event_after(world, &fault->next, blx__rng_below(&gray->rng, SIM_S));
	}
}

void sim_gray_end(struct sim_gray *gray)
{
	for (unsigned i = 0; i < gray->count; i++) {
		sim_event_cancel(world_of(gray), &gray->list[i].next);
		if (gray->list[i].is_on) {
			fault_switch_off(&gray->list[i]);
		}
	}
	for (unsigned i = 0; i < gray->cluster->count; i++) {
		disk_slow(&gray->cluster->members[i], 0);
	}
	sim_cluster_link_all(gray->cluster);
}
