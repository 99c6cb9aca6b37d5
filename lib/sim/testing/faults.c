/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/faults.h"

#include "core/base/assert.h"

/* A supervisor waits this long before it restarts a member. */
#define RESTART_NS (300 * SIM_MS)

static const struct {
	uint32_t flag;
	unsigned weight; /* each flag has 3 in all */
	const char *begins;
	const char *ends; /* NULL: the start of the member says it */
} kinds[BLX__FAULT_KINDS] = {
	[BLX__FAULT_KILL] = {BLX_SIM_KILL, 3, "is killed, and down", NULL},
	[BLX__FAULT_POWER] = {BLX_SIM_POWER, 3, "loses power", NULL},
	[BLX__FAULT_CUT] = {BLX_SIM_CUT, 3, "is cut off", "is connected again"},
	[BLX__FAULT_PAUSE] = {BLX_SIM_PAUSE, 3, "is paused", "is no longer paused"},
	[BLX__FAULT_WRITE_ERROR] = {BLX_SIM_DISK, 1, "has a bad disk", "has a good disk again"},
	[BLX__FAULT_FULL] = {BLX_SIM_DISK, 1, "has a full disk", "has free space again"},
	[BLX__FAULT_STALL] = {BLX_SIM_DISK, 1, "has a stalled disk", "has a fast disk again"},
	[BLX__FAULT_ACTOR_PAUSE] = {BLX_SIM_ACTOR_PAUSE, 3, "is paused", "is no longer paused"},
	[BLX__FAULT_ACTOR_CUT] = {BLX_SIM_ACTOR_CUT, 3, "is cut off", "is connected again"},
};

/* ---- the plan ---- */

static enum blx__fault_kind choose_kind(struct blx__rng *rng, uint32_t flags)
{
	PRE((flags & BLX__SIM_FAULTS_ALL) != 0);

	for (;;) {
		enum blx__fault_kind kind =
			(enum blx__fault_kind)blx__rng_below(rng, BLX__FAULT_KINDS);

		if ((kinds[kind].flag & flags) != 0 &&
			blx__rng_below(rng, 3) < kinds[kind].weight) {
			return kind;
		}
	}
}

static struct blx__fault choose(struct blx__rng *rng, const blx_sim_opts *opts, uint64_t at_ns)
{
	struct blx__fault fault = {.kind = choose_kind(rng, opts->faults), .at_ns = at_ns};

	fault.for_ns = sim_between(rng, 1, opts->fault_ms) * SIM_MS;
	if (fault.kind == BLX__FAULT_ACTOR_PAUSE || fault.kind == BLX__FAULT_ACTOR_CUT) {
		fault.host =
			BLX_TESTCLUSTER_MEMBERS_MAX + (unsigned)sim_between(rng, 1, opts->actors);
	} else {
		fault.host = (unsigned)blx__rng_below(rng, opts->members);
		fault.hits_leader = sim_chance(rng, 500);
	}
	return fault;
}

void blx__faults_init(struct blx__faults *faults, struct blx__lab *lab, const blx_sim_opts *opts,
	uint64_t skipped)
{
	/* On average there is one fault at a time, or fewer if the plan has no room for them. */
	uint64_t spread_ms = 2 * (uint64_t)opts->duration_ms / BLX__FAULTS_MAX;
	uint64_t gap_ms = opts->fault_ms > spread_ms ? opts->fault_ms : spread_ms;
	uint64_t end_ns = lab->world.now_ns + opts->duration_ms * SIM_MS;
	uint64_t at_ns = lab->world.now_ns;
	struct blx__rng rng;

	*faults = (struct blx__faults){.lab = lab, .skipped = skipped};
	sim_world_rng(&lab->world, "faults", 0, &rng);
	while (faults->count < BLX__FAULTS_MAX &&
		(at_ns += sim_between(&rng, 1, gap_ms) * SIM_MS) < end_ns) {
		faults->plan[faults->count++] = choose(&rng, opts, at_ns);
	}
}

/* ---- one fault ---- */

static struct sim_env *env_of(struct blx__lab *lab, unsigned host)
{
	return host < BLX_TESTCLUSTER_MEMBERS_MAX
		       ? &lab->members[host].env
		       : &lab->clients[host - BLX_TESTCLUSTER_MEMBERS_MAX];
}

static void strike(struct blx__lab *lab, enum blx__fault_kind kind, unsigned host, uint64_t for_ns)
{
	struct sim_env *env = env_of(lab, host);

	switch (kind) {
	case BLX__FAULT_KILL:
	case BLX__FAULT_POWER:
		blx__lab_end(lab, host, kind == BLX__FAULT_KILL ? SIM_END_KILL : SIM_END_POWER);
		break;
	case BLX__FAULT_CUT:
	case BLX__FAULT_ACTOR_CUT:
		blx__lab_isolate(lab, host, true);
		break;
	case BLX__FAULT_PAUSE:
	case BLX__FAULT_ACTOR_PAUSE:
		blx__lab_pause(env, for_ns);
		break;
	case BLX__FAULT_WRITE_ERROR:
		env->disk.faults |= SIM_DISK_WRITE_ERROR;
		break;
	case BLX__FAULT_FULL:
		env->disk.faults |= SIM_DISK_FULL;
		break;
	case BLX__FAULT_STALL:
		sim_env_stall(env, BLX__QUEUE_DISK, for_ns);
		break;
	case BLX__FAULT_KINDS:
		IMPOSSIBLE("no kind of fault");
	}
}

/* A fault of the same kind that lasts longer stays. */
static void begin(struct blx__faults *faults, const struct blx__fault *fault)
{
	struct blx__lab *lab = faults->lab;
	uint64_t now_ns = lab->world.now_ns;
	unsigned host = fault->host;
	uint64_t *until_ns;

	if (fault->hits_leader) {
		(void)blx__lab_leader(lab, &host);
	}
	sim_tell(&lab->world, env_of(lab, host)->host.name, "%s for %llu ms (fault %u)",
		kinds[fault->kind].begins, (unsigned long long)(fault->for_ns / SIM_MS),
		(unsigned)(fault - faults->plan));
	until_ns = &faults->until_ns[fault->kind][host];
	if (*until_ns < now_ns + fault->for_ns) {
		*until_ns = now_ns + fault->for_ns;
	}
	strike(lab, fault->kind, host, *until_ns - now_ns);
}

/* Links to members that are cut off themselves stay cut. */
static void connect_again(struct blx__faults *faults, enum blx__fault_kind kind, unsigned host)
{
	for (unsigned i = 0; i < faults->lab->count; i++) {
		if (kind == BLX__FAULT_ACTOR_CUT || faults->until_ns[BLX__FAULT_CUT][i] == 0) {
			blx__lab_cut(faults->lab, host, i, false);
		}
	}
}

static void end(struct blx__faults *faults, enum blx__fault_kind kind, unsigned host)
{
	struct sim_env *env = env_of(faults->lab, host);

	faults->until_ns[kind][host] = 0;
	if (kind == BLX__FAULT_CUT || kind == BLX__FAULT_ACTOR_CUT) {
		connect_again(faults, kind, host);
	} else if (kind == BLX__FAULT_WRITE_ERROR) {
		env->disk.faults &= ~(unsigned)SIM_DISK_WRITE_ERROR;
	} else if (kind == BLX__FAULT_FULL) {
		env->disk.faults &= ~(unsigned)SIM_DISK_FULL;
	}
	if (kinds[kind].ends != NULL) {
		sim_tell(env->world, env->host.name, "%s", kinds[kind].ends);
	}
}

/* ---- all of them ---- */

static void supervise(struct blx__faults *faults, unsigned index)
{
	struct blx__lab *lab = faults->lab;
	struct blx__lab_member *member = &lab->members[index];
	uint64_t *down_until_ns = &faults->until_ns[BLX__FAULT_KILL][index];
	blx_error why = BLX_ERROR_INIT;

	if (member->is_failed) {
		blx__lab_end(lab, index, SIM_END_KILL);
		*down_until_ns = lab->world.now_ns + RESTART_NS;
	}
	if (member->node != NULL || *down_until_ns != 0 ||
		faults->until_ns[BLX__FAULT_POWER][index] != 0) {
		return;
	}
	if (blx__lab_start(lab, index, &why) == 0) {
		sim_tell(&lab->world, member->name, "starts");
	} else {
		sim_tell(&lab->world, member->name, "does not start: %s", why.message);
		*down_until_ns = lab->world.now_ns + RESTART_NS;
	}
}

void blx__faults_tick(struct blx__faults *faults)
{
	uint64_t now_ns = faults->lab->world.now_ns;

	for (unsigned kind = 0; kind < BLX__FAULT_KINDS; kind++) {
		for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
			uint64_t until_ns = faults->until_ns[kind][host];

			if (until_ns != 0 && until_ns <= now_ns) {
				end(faults, (enum blx__fault_kind)kind, host);
			}
		}
	}
	for (unsigned i = 0; i < faults->lab->count; i++) {
		supervise(faults, i);
	}
	for (; faults->next < faults->count && faults->plan[faults->next].at_ns <= now_ns;
		faults->next++) {
		uint64_t bit = UINT64_C(1) << faults->next;

		if ((faults->skipped & bit) == 0) {
			faults->occurred |= bit;
			begin(faults, &faults->plan[faults->next]);
		}
	}
}

uint64_t blx__faults_close(struct blx__faults *faults)
{
	uint64_t last_ns = faults->lab->world.now_ns;

	faults->next = faults->count;
	for (unsigned kind = 0; kind < BLX__FAULT_KINDS; kind++) {
		for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
			if (faults->until_ns[kind][host] > last_ns) {
				last_ns = faults->until_ns[kind][host];
			}
		}
	}
	return last_ns;
}
