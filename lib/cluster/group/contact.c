/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/contact.h"

#include "cluster/group/impl.h"
#include "core/base/time.h"
#include "core/os/suspension.h"

/* A sleeping group is heard at every third heartbeat (shard/beat.h). */
#define GAP_HEARTBEATS 5

uint64_t blx__contact_pause_max_ns(const struct blx__group *group)
{
	uint64_t beats_ns = GAP_HEARTBEATS * BLX__NS_PER_MS * group->info.opts.heartbeat_ms;
	uint64_t half_ns = blx__group_timeout_ns(group) / 2;

	return beats_ns > half_ns ? beats_ns : half_ns;
}

/* A calm member leaves out most ticks of the other groups that it leads (shard/calm.h). So these
 * have a gap only if the whole member was paused. */
static bool is_gap(const struct blx__group *group, uint64_t heard_ns, uint64_t now_ns)
{
	if (heard_ns == 0 || now_ns <= heard_ns + blx__contact_pause_max_ns(group)) {
		return false;
	}
	return group->info.system == NULL || !atomic_load(&group->is_leader) ||
	       group->info.system->contact.woke_ns > heard_ns;
}

/* Only the system group reads the clock of suspensions. It ticks before the others. */
static uint64_t suspended_ns_of(const struct blx__group *group)
{
	const struct blx__group *system = group->info.system;

	return system != NULL ? system->contact.suspended_ns : blx__suspended_ns(group->info.env);
}

void blx__contact_init(struct blx__group *group)
{
	group->contact.resumed_ns = blx__group_now_ns(group);
	group->contact.ticked_ns = group->contact.resumed_ns;
	group->contact.suspended_ns = suspended_ns_of(group);
}

static void open_gap(struct blx__group *group, uint64_t now_ns)
{
	uint64_t heard_ns = atomic_load(&group->heard_ns);

	if (atomic_load(&group->contact.broken_ns) == 0) {
		atomic_store(&group->contact.broken_ns,
			heard_ns != 0 ? heard_ns : group->contact.resumed_ns);
	}
	group->contact.resumed_ns = now_ns;
	group->reads.is_round_due = true;
}

void blx__contact_note(struct blx__group *group, uint64_t now_ns)
{
	uint64_t heard_ns = atomic_load_explicit(&group->heard_ns, memory_order_relaxed);

	/* The first heartbeat may have waited ever since the replica was opened. */
	if (is_gap(group, heard_ns, now_ns) || (heard_ns == 0 && !blx__group_is_leader(group))) {
		open_gap(group, now_ns);
	}
	/* A full barrier would wait for the cache miss at each sleeping replica. */
	atomic_store_explicit(&group->heard_ns, now_ns, memory_order_release);
}

/* Returns the time of what the replica shows, before a message of the leader. A group that could
 * not commit has recorded nothing since that began, so the end of a stall makes no replica new. */
static uint64_t shown_ns(struct blx__group *group)
{
	uint64_t heard_ns = atomic_load(&group->heard_ns);
	uint64_t stalled_ns = atomic_load(&group->commit_wait.stalled_ns);

	return stalled_ns != 0 && stalled_ns < heard_ns ? stalled_ns : heard_ns;
}

void blx__group_hear_leader(struct blx__group *group, uint64_t commit)
{
	struct blx__behind_mark mark = {.commit = commit, .at_ns = blx__group_now_ns(group)};

	if (commit > blx__raft_applied(group->info.raft) ||
		blx__behind_awaits_mark(&group->behind)) {
		blx__behind_hear(&group->behind, &mark, shown_ns(group));
		blx__behind_apply(&group->behind, blx__raft_applied(group->info.raft));
	}
	blx__contact_note(group, mark.at_ns);
}

void blx__group_hear_offer(struct blx__group *group)
{
	blx__behind_offer(&group->behind, shown_ns(group));
	blx__contact_note(group, blx__group_now_ns(group));
}

/* Never 0, which would say that there is no gap. */
static uint64_t earlier_by(uint64_t at_ns, uint64_t absent_ns)
{
	return at_ns > absent_ns ? at_ns - absent_ns : 1;
}

void blx__contact_confirm(struct blx__group *group, uint64_t current_ns)
{
	struct blx__contact *contact = &group->contact;
	uint64_t broken_ns = atomic_load(&contact->broken_ns);

	if (broken_ns != 0 && current_ns >= contact->resumed_ns) {
		atomic_store(&contact->broken_ns, 0);
		contact->absent_ns = 0;
		group->reads.is_round_due = false;
	} else if (broken_ns != 0 && earlier_by(current_ns, contact->absent_ns) > broken_ns) {
		/* A further gap has followed. */
		atomic_store(&contact->broken_ns, earlier_by(current_ns, contact->absent_ns));
	}
}

/* Returns how long the host was suspended since the group's last tick, if that is a gap. */
static uint64_t new_absence_ns(const struct blx__group *group, uint64_t suspended_ns)
{
	const struct blx__contact *contact = &group->contact;

	return suspended_ns > contact->suspended_ns + blx__contact_pause_max_ns(group)
		       ? suspended_ns - contact->suspended_ns
		       : 0;
}

static void note_absence(struct blx__group *group)
{
	const struct blx__group *system = group->info.system;
	struct blx__contact *contact = &group->contact;
	uint64_t suspended_ns = suspended_ns_of(group);
	uint64_t absent_ns = new_absence_ns(group, suspended_ns);
	uint64_t now_ns = system != NULL ? system->contact.ticked_ns : blx__group_now_ns(group);

	if (absent_ns != 0) {
		open_gap(group, now_ns);
		contact->absent_ns += absent_ns;
		atomic_store(&contact->broken_ns,
			earlier_by(atomic_load(&contact->broken_ns), absent_ns));
	}
	if (system == NULL && (absent_ns != 0 || is_gap(group, contact->ticked_ns, now_ns))) {
		contact->woke_ns = now_ns;
	}
	contact->suspended_ns = suspended_ns;
	contact->ticked_ns = now_ns;
}

uint64_t blx__contact_woke_ns(const struct blx__group *system)
{
	return system->contact.woke_ns;
}

void blx__contact_tick(struct blx__group *group)
{
	note_absence(group);
	if (blx__group_is_leader(group) && blx__group_has_contact(group)) {
		/* If this leader is deposed, its replica counts as current up to now. */
		blx__contact_note(group, blx__group_now_ns(group));
	}
	/* A round that has failed is repeated. One that is confirmed only has to be applied. */
	group->reads.is_round_due =
		atomic_load(&group->contact.broken_ns) != 0 && group->reads.ended_noted_ns == 0;
}

/* A leader that was paused has yet to notice that at its next tick. */
static uint64_t unnoticed_ms(struct blx__group *group)
{
	uint64_t heard_ns = atomic_load(&group->heard_ns);
	uint64_t now_ns = blx__group_now_ns(group);

	return is_gap(group, heard_ns, now_ns) ? (now_ns - heard_ns) / BLX__NS_PER_MS : 0;
}

struct blx__currency blx__group_currency(struct blx__group *group)
{
	struct blx__currency currency = {
		.has_caught_up = group->info.caught_up && !blx__group_system(group)->info.removed,
		.age_ms = blx__group_replica_age_ms(group),
		.commit_wait_ms = blx__group_commit_wait_ms(group),
		.silence_ms = blx__group_leader_age_ms(group),
		.election_ms = group->info.opts.election_timeout_ms};

	if (currency.age_ms == 0 && atomic_load(&group->is_leader)) {
		currency.age_ms = unnoticed_ms(group);
	}
	if (currency.age_ms != UINT64_MAX && group->info.system == NULL) {
		currency.age_ms +=
			new_absence_ns(group, blx__suspended_ns(group->info.env)) / BLX__NS_PER_MS;
	}
	return currency;
}
