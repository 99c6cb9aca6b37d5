/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/rounds.h"

#include "cluster/group/group.h"
#include "cluster/shard/replica.h"
#include "cluster/shard/shards.h"
#include "cluster/wal/wal.h"

static void note_writes(struct blx__rounds *rounds, unsigned number, bool has_writes)
{
	rounds->writing -= rounds->has_writes[number];
	rounds->writing += has_writes;
	rounds->has_writes[number] = has_writes;
}

void blx__rounds_stop(struct blx__shards *shards)
{
	shards->rounds.is_due = false;
	blx__timer_stop(blx__group_env(shards->system), &shards->rounds.timer);
}

static void run_round(struct blx__shards *shards)
{
	blx__rounds_stop(shards);
	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica =
			shards->rounds.has_writes[i] ? blx__shards_replica(shards, i) : NULL;

		if (replica == NULL || !blx__group_is_running(replica->group)) {
			note_writes(&shards->rounds, i, false);
		} else if (blx__group_writes(replica->group) == BLX__WRITES_FEW) {
			blx__group_pump_writes(replica->group);
		}
	}
}

static void on_overdue(struct blx__timer *timer)
{
	run_round(timer->data);
}

void blx__rounds_init(struct blx__shards *shards)
{
	blx__timer_init(&shards->rounds.timer, on_overdue, shards);
}

/* Returns whether a round will come. */
static bool plan_round(struct blx__rounds *rounds, struct blx__env *env)
{
	if (!rounds->is_due) {
		rounds->is_due = blx__timer_start_ms(env, &rounds->timer, BLX__ROUND_WAIT_MS) == 0;
	}
	return rounds->is_due;
}

void blx__rounds_pump(struct blx__replica *replica)
{
	struct blx__rounds *rounds = &replica->shards->rounds;
	struct blx__env *env = blx__group_env(replica->group);
	enum blx__writes writes = blx__group_writes(replica->group);
	bool waits;

	note_writes(rounds, replica->number, writes != BLX__WRITES_NONE);
	waits = rounds->writing >= BLX__ROUND_GROUPS_MIN &&
		(writes == BLX__WRITES_PROPOSED ||
			(writes == BLX__WRITES_FEW && plan_round(rounds, env)));
	if (!waits) {
		blx__group_pump_writes(replica->group);
	}
	if (rounds->is_due) {
		blx__env_post(env, &replica->shards->pump_post);
	}
}

void blx__rounds_poll(struct blx__shards *shards)
{
	if (shards->rounds.is_due &&
		blx__wal_waiting_ns(blx__group_info(shards->system)->wal) == 0) {
		run_round(shards);
	}
}
