/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs of stories that disturb links, clocks and processes. */
#include "../support/script.h"
#include "cluster/member/impl.h"
#include "stage_impl.h"

#include <inttypes.h>
#include <stdlib.h>

static uint64_t number_of(const char *word)
{
	char *end;
	uint64_t number = strtoull(word, &end, 10);

	if (*end != '\0') {
		script_fail("\"%s\" is not a number", word);
	}
	return number;
}

/* cut SIDE SIDE: both ways between the two */
static bool do_cut(struct sim_stage *stage, char **words)
{
	const char *a;
	const char *b;

	for (a = words[1]; *a != '\0'; a++) {
		for (b = words[2]; *b != '\0'; b++) {
			sim_net_cut(&stage->cluster.net, (unsigned)(*a - 'A'), (unsigned)(*b - 'A'),
				true);
			sim_net_cut(&stage->cluster.net, (unsigned)(*b - 'A'), (unsigned)(*a - 'A'),
				true);
		}
	}
	return true;
}

/* mute MEMBER MEMBER: nothing of the first reaches the second */
static bool do_mute(struct sim_stage *stage, char **words)
{
	sim_net_cut(&stage->cluster.net, (unsigned)(words[1][0] - 'A'),
		(unsigned)(words[2][0] - 'A'), true);
	return true;
}

/* drop SIDE SIDE PER_MILLE: the links between the two lose packets, both ways */
static bool do_drop(struct sim_stage *stage, char **words)
{
	unsigned per_mille = (unsigned)number_of(words[3]);

	for (const char *a = words[1]; *a != '\0'; a++) {
		for (const char *b = words[2]; *b != '\0'; b++) {
			sim_net_lose(&stage->cluster.net, (unsigned)(*a - 'A'),
				(unsigned)(*b - 'A'), per_mille);
			sim_net_lose(&stage->cluster.net, (unsigned)(*b - 'A'),
				(unsigned)(*a - 'A'), per_mille);
		}
	}
	return true;
}

static bool do_mend(struct sim_stage *stage, char **words)
{
	sim_cluster_link_all(&stage->cluster);
	return true;
}

/* reset MEMBER MEMBER: their connection breaks, with what it had on the wire */
static bool do_reset(struct sim_stage *stage, char **words)
{
	sim_net_reset(&stage->cluster.net, member_of(stage, words[1])->number,
		member_of(stage, words[2])->number);
	return true;
}

/* pause MEMBER MS */
static bool do_pause(struct sim_stage *stage, char **words)
{
	sim_env_pause(&member_of(stage, words[1])->env, number_of(words[2]) * SIM_MS);
	return true;
}

/* clock MEMBER HOURS: its wall clock is that far ahead */
static bool do_clock(struct sim_stage *stage, char **words)
{
	member_of(stage, words[1])->env.wall_offset_ms =
		(int64_t)number_of(words[2]) * INT64_C(3600000);
	return true;
}

static uint64_t highest_term(const struct sim_stage *stage)
{
	uint64_t highest = 0;
	unsigned i;

	for (i = 0; i < stage->cluster.count; i++) {
		uint64_t term = blx__group_term(stage->cluster.members[i].node->group);

		highest = term > highest ? term : highest;
	}
	return highest;
}

/* shake SECONDS MS: each member stands still for a fifth of the time, as on a busy host. Every 5 s,
 * one of them stands still for MS. Nothing fails, so each election is needless. */
static bool do_shake(struct sim_stage *stage, char **words)
{
	enum { SLICE_MS = 10, SLICES = 5000 / SLICE_MS };
	unsigned slices = (unsigned)number_of(words[1]) * 1000 / SLICE_MS;
	unsigned count = stage->cluster.count;
	uint64_t before = highest_term(stage);
	struct blx__rng rng;
	unsigned slice;
	unsigned i;

	blx__rng_init(&rng, 1);
	for (slice = 0; slice < slices; slice++) {
		uint64_t stalled = slice % SLICES == 0 ? blx__rng_below(&rng, count) : count;

		for (i = 0; i < count; i++) {
			struct sim_env *env = &stage->cluster.members[i].env;

			if (i == stalled) {
				sim_env_pause(env, number_of(words[2]) * SIM_MS);
			} else if (!sim_env_paused(env) && blx__rng_below(&rng, 5) == 0) {
				sim_env_pause(env, SLICE_MS * SIM_MS);
			}
		}
		run(stage, SLICE_MS * SIM_MS);
	}
	return answer(stage, "%" PRIu64 " elections", highest_term(stage) - before);
}

/* stall MEMBER MS: its log; late MEMBER MS: its snapshots */
static bool do_stall(struct sim_stage *stage, char **words)
{
	sim_env_stall(&member_of(stage, words[1])->env,
		words[0][0] == 'l' ? BLX__QUEUE_WORK : BLX__QUEUE_DISK,
		number_of(words[2]) * SIM_MS);
	return true;
}

/* sync MEMBER MS: each write to its log takes that long */
static bool do_sync(struct sim_stage *stage, char **words)
{
	uint64_t ns = number_of(words[2]) * SIM_MS;

	member_of(stage, words[1])->env.queues[BLX__QUEUE_DISK].pace =
		(struct sim_pace){stage->plan.disk.low_ns + ns, stage->plan.disk.high_ns + ns};
	return true;
}

static bool do_kill(struct sim_stage *stage, char **words)
{
	sim_member_end(member_of(stage, words[1]), SIM_END_KILL);
	return true;
}

/* stop MEMBER: cleanly, and waits for its end */
static bool do_stop(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	sim_member_stop(member);
	while (member->state == SIM_MEMBER_STOPPING && !stage->world.failed) {
		run(stage, SIM_MS);
	}
	return true;
}

/* power MEMBER: its host is off, with what it had on the wire */
static bool do_power(struct sim_stage *stage, char **words)
{
	sim_member_end(member_of(stage, words[1]), SIM_END_POWER);
	return true;
}

static bool do_start(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	if (member->removed) {
		return true; /* the story goes on, and shows what the removal has cost */
	}
	return sim_member_start(member) || !answer(stage, "it does not start");
}

/* restart MEMBER TIMES: each run lasts for an election timeout */
static bool do_restart(struct sim_stage *stage, char **words)
{
	for (uint64_t i = number_of(words[2]); i > 0; i--) {
		if (!do_kill(stage, words) || !do_start(stage, words)) {
			return false;
		}
		run(stage, stage->plan.election_ms * SIM_MS);
	}
	return true;
}

static bool install(struct sim_stage *stage, struct sim_member *member, bool newer)
{
	sim_member_end(member, SIM_END_KILL);
	member->newer_next = newer;
	member->outdated = !newer;
	return sim_member_start(member) || answer(stage, "it does not start");
}

/* upgrade MEMBER: starts it again in the next version */
static bool do_upgrade(struct sim_stage *stage, char **words)
{
	return install(stage, member_of(stage, words[1]), true);
}

/* downgrade MEMBER: starts it again in the version before */
static bool do_downgrade(struct sim_stage *stage, char **words)
{
	return install(stage, member_of(stage, words[1]), false);
}

/* lose MEMBER: its disk, and it is made anew under its old identity */
static bool do_lose(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	sim_member_end(member, SIM_END_POWER);
	sim_disk_wipe(&member->env.disk);
	member->damaged = true;
	member->ghost = true;
	return sim_member_found(member, stage->plan.members);
}

const struct sim_stage_verb sim_stage_faults[] = {{"cut", 3, do_cut}, {"mute", 3, do_mute},
	{"mend", 1, do_mend}, {"reset", 3, do_reset}, {"pause", 3, do_pause},
	{"clock", 3, do_clock}, {"shake", 3, do_shake}, {"stall", 3, do_stall},
	{"late", 3, do_stall}, {"kill", 2, do_kill}, {"power", 2, do_power}, {"start", 2, do_start},
	{"restart", 3, do_restart}, {"upgrade", 2, do_upgrade}, {"downgrade", 2, do_downgrade},
	{"lose", 2, do_lose}, {"stop", 2, do_stop}, {"sync", 3, do_sync}, {"drop", 4, do_drop},
	{0}};
