/* SPDX-License-Identifier: Apache-2.0 */
#include "plant.h"

#include "cluster/group/impl.h"
#include "cluster/serve/checkpoints_v6.h"
#include "store/record/cluster/checkpoint_record.h"
#include "store/watch/leases.h"
#include "workload/leader/loop/long_waits.h"

#include <string.h>

static enum {
	NONE,
	NO_CHECKPOINT,  /* none is written */
	OLD_CHECKPOINT, /* a renewal leaves it */
	OLD_ERA,        /* that of another era counts */
	NO_REFRESH,     /* its record is written only when it gains or loses a wait */
	ENDLESS,        /* its record is written again although all its waits are over */
	NO_PAUSE,       /* leader time runs without a majority */
	LEADER_ONLY,    /* and not on a follower */
	NO_HASTE,       /* short terms make no lease overdue */
	NO_RESUME,      /* the table of waits ignores its checkpoints */
	NO_HANDOVER,    /* a leader that steps down tells nobody of the silences */
	NO_V6,          /* below cluster version 7, no lease gets a checkpoint */
	ANY_COST,       /* a checkpoint is written however slow the disks are */
	FAULTS
} planted;

static struct {
	const char *host; /* borrowed */
	unsigned left;
} refusal;

/* The leader asks for a checkpoint when a renewal arrives, and again before it answers. */
void plant_refusal(const char *host)
{
	refusal.host = host;
	refusal.left = 2;
}

bool plant_has_refused(void)
{
	return refusal.left == 0;
}

bool plant(const char *name)
{
	static const char *const names[FAULTS] = {"", "no-checkpoint", "old-checkpoint", "old-era",
		"no-refresh", "endless", "no-pause", "leader-only", "no-haste", "no-resume",
		"no-handover", "no-v6", "any-cost"};

	for (unsigned i = 1; i < FAULTS; i++) {
		planted = strcmp(names[i], name) == 0 ? i : planted;
	}
	return planted != NONE;
}

void __real_blx__checkpoints_tick(struct blx__group *system);
void __wrap_blx__checkpoints_tick(struct blx__group *system);
void __real_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
void __wrap_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
bool __real_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
bool __wrap_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);
bool __real_blx__checkpoints_decode_era(struct blx__reader *reader, uint64_t *ret_era);
bool __wrap_blx__checkpoints_decode_era(struct blx__reader *reader, uint64_t *ret_era);
void __real_blx__leader_time_tick(struct blx__group *system);
void __wrap_blx__leader_time_tick(struct blx__group *system);
void __real_blx__leases_hasten(struct blx__leases *leases, uint64_t term_ns);
void __wrap_blx__leases_hasten(struct blx__leases *leases, uint64_t term_ns);
void __real_blx__long_waits_resume(struct blx__long_waits *long_waits);
void __wrap_blx__long_waits_resume(struct blx__long_waits *long_waits);
void __real_blx__long_waits_hand_over(struct blx__long_waits *long_waits);
void __wrap_blx__long_waits_hand_over(struct blx__long_waits *long_waits);
void __real_blx__checkpoints_v6_tick(struct blx__checkpoints_v6 *checkpoints);
void __wrap_blx__checkpoints_v6_tick(struct blx__checkpoints_v6 *checkpoints);
bool __real_blx__checkpoints_are_cheap(struct blx__group *system, uint64_t left_ns);
bool __wrap_blx__checkpoints_are_cheap(struct blx__group *system, uint64_t left_ns);

void __wrap_blx__checkpoints_tick(struct blx__group *system)
{
	for (unsigned i = 0;
		(planted == NO_REFRESH || planted == ENDLESS) && i < BLX__CHECKPOINTS_PAGES; i++) {
		system->checkpoints.pages[i].pending_ns = planted == ENDLESS ? UINT64_MAX : 0;
	}
	if (planted != NO_CHECKPOINT) {
		__real_blx__checkpoints_tick(system);
	}
}

void __wrap_blx__checkpoints_end(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	if (planted != OLD_CHECKPOINT) {
		__real_blx__checkpoints_end(system, kind, key);
	}
}

bool __wrap_blx__checkpoints_clear(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key)
{
	if (kind == BLX__CHECKPOINT_HOST && refusal.left > 0 && strcmp(key, refusal.host) == 0) {
		refusal.left--;
		return false;
	}
	return planted == OLD_CHECKPOINT || __real_blx__checkpoints_clear(system, kind, key);
}

/* A promotion raises the era by one. */
bool __wrap_blx__checkpoints_decode_era(struct blx__reader *reader, uint64_t *ret_era)
{
	bool is_valid = __real_blx__checkpoints_decode_era(reader, ret_era);

	*ret_era += planted == OLD_ERA;
	return is_valid;
}

void __wrap_blx__leader_time_tick(struct blx__group *system)
{
	__real_blx__leader_time_tick(system);
	if (planted == NO_PAUSE) {
		system->leader_time.is_running = true;
	} else if (planted == LEADER_ONLY && !blx__group_is_leader(system)) {
		system->leader_time.is_running = false;
	}
}

void __wrap_blx__leases_hasten(struct blx__leases *leases, uint64_t term_ns)
{
	if (planted != NO_HASTE) {
		__real_blx__leases_hasten(leases, term_ns);
	}
}

void __wrap_blx__long_waits_resume(struct blx__long_waits *long_waits)
{
	if (planted == NO_RESUME) {
		long_waits->loads = blx__checkpoints_loads(long_waits->group);
	} else {
		__real_blx__long_waits_resume(long_waits);
	}
}

void __wrap_blx__long_waits_hand_over(struct blx__long_waits *long_waits)
{
	if (planted != NO_HANDOVER) {
		__real_blx__long_waits_hand_over(long_waits);
	}
}

void __wrap_blx__checkpoints_v6_tick(struct blx__checkpoints_v6 *checkpoints)
{
	if (planted != NO_V6) {
		__real_blx__checkpoints_v6_tick(checkpoints);
	}
}

bool __wrap_blx__checkpoints_are_cheap(struct blx__group *system, uint64_t left_ns)
{
	return planted == ANY_COST || __real_blx__checkpoints_are_cheap(system, left_ns);
}
