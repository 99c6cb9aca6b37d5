/*
 * SPDX-License-Identifier: Apache-2.0
 *
 * A wait for a silent holder goes on under later leaders (lib/cluster/group/checkpoints.h). The holder is a
 * host or a client, and two members take turns to lead. services.pml has what a host does during its
 * lease. "tests/models/check.sh checkpoints 11 5" checks all states, and that each mutant fails.
 *
 * The claim: no leader counts a silence that is longer than the time since the arrival of the last
 * renewal that any leader has granted. The fences of the other models are then long enough.
 *
 *	truth           that time
 *	record          the committed time spent; NONE: there is no record
 *	first, second   the uncommitted writes in the log, in its order
 *	seen, age       each member's replica of the record, and its leader time since it applied that
 *	own             the leader's count, which includes what it has inherited
 *	stored          the leader takes the record to exist, now or later
 *	handed          the count that the previous leader has sent (lib/workload/leader/loop/handover.h)
 *
 * A member's leader time may pause at any moment. A deposed leader can neither grant nor commit, so
 * only the latest one is here.
 *
 * MUTANT 1  a renewal is granted while the record exists
 *        2  a renewal is granted while the record is being written
 *        3  a write that has timed out counts as not written
 *        4  a new leader reads the record before it has applied all earlier entries
 *        5  a member keeps its count when the record is replaced
 *        6  a restored cluster believes the record of its backup
 *        7  a renewal at the new leader does not end the inherited silence
 *        8  a write of an earlier term is proposed in a later one
 *        9  a renewal is granted as soon as the removal is proposed
 *        10 a handover counts although another leader was in between
 *        11 a handover counts after a renewal at the new leader
 * REACH  1  a wait ends although no leader has counted all of it
 *        2  a wait goes on under a member that has restarted
 *        3  a renewal is granted after the record was removed
 *        4  a follower's time counts
 *        5  a handover counts
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define MAX   2 /* times stay there */
#define NONE  7
#define EMPTY 8 /* no write */

#define UP(t) t = (t < MAX -> t + 1 : t)
#define CAP(t) ((t) < MAX -> (t) : MAX)

byte truth, record = NONE, first = EMPTY, second = EMPTY;
byte seen[2] = NONE, age[2];
bool is_current[2] = true;

byte leader, own, asked = NONE; /* asked: since the arrival of an unanswered renewal */
byte handed;
bool is_loaded, is_renewed, stored, writing;

byte led;                /* REACH 1 */
bool has_restarted;      /* REACH 2: the leader, just before its election */
bool was_removed;        /* REACH 3 */
byte stale = EMPTY;      /* MUTANT 8 */

#define HAS_SPACE (second == EMPTY)
#define IS_CLEAR  ((!stored || MUTANT == 1) && (!writing || MUTANT == 2 || MUTANT == 9))

inline propose(value)
{
	if :: first == EMPTY -> first = value :: else -> second = value fi
}

inline apply(m)
{
	seen[m] = record; is_current[m] = true;
	age[m] = (MUTANT == 5 -> age[m] : 0)
}

inline elect(m)
{
	handed = (MUTANT == 10 && handed > own -> handed : own); /* it may arrive late, or never */
	leader = m; own = 0; led = 0; asked = NONE;
	is_loaded = false; is_renewed = false; stored = false; writing = false;
	has_restarted = false
}

active proctype leaders()
{
	do
	/* ---- a renewal ---- */
	:: d_step { asked = 0; own = 0; is_renewed = true }
	:: d_step { asked != NONE && is_loaded && IS_CLEAR && (MUTANT != 9 || !stored) ->
		assert(REACH != 3 || !was_removed);
		truth = (asked < truth -> asked : truth); asked = NONE }
	/* ---- the record ---- */
	:: d_step { !is_loaded && ((first == EMPTY && is_current[leader]) || MUTANT == 4) ->
		is_loaded = true; stored = (seen[leader] != NONE);
		if
		:: stored && (!is_renewed || MUTANT == 7) && CAP(seen[leader] + age[leader]) > own ->
			own = CAP(seen[leader] + age[leader]);
			assert(REACH != 2 || !has_restarted);
			assert(REACH != 4 || own <= seen[leader] + led)
		:: else
		fi }
	:: d_step { is_loaded && !writing && HAS_SPACE -> propose(own); writing = true }
	:: d_step { is_loaded && !writing && HAS_SPACE && stored ->
		propose(NONE); writing = true; stored = (MUTANT != 9) }
	:: d_step { writing -> writing = false; stored = (stored || MUTANT != 3) } /* a timeout */
	:: d_step { MUTANT == 8 && stale == EMPTY -> stale = own }
	:: d_step { MUTANT == 8 && stale != EMPTY && !is_loaded && HAS_SPACE -> propose(stale) }
	/* ---- the handover ---- */
	:: d_step { handed > own && (!is_renewed || MUTANT == 11) && REACH != 1 ->
		assert(REACH != 5);
		own = handed }
	/* ---- a decision ---- */
	:: d_step { own > 0 ->
		assert(own <= truth);
		assert(REACH != 1 || own < MAX || led == MAX) }
	od
}

active proctype cluster()
{
	do
	:: d_step { first != EMPTY ->
		record = first; first = second; second = EMPTY;
		is_current[0] = false; is_current[1] = false;
		was_removed = (REACH == 3 && record == NONE);
		if
		:: writing && first == EMPTY -> apply(leader); writing = false; stored = (record != NONE)
		:: else
		fi }
	:: d_step { !is_current[0] -> apply(0) }
	:: d_step { !is_current[1] -> apply(1) }
	/* An election. The new leader may lack the end of the log. */
	:: d_step { elect(0) }
	:: d_step { elect(1) }
	:: d_step { !is_loaded && second != EMPTY -> second = EMPTY }
	:: d_step { !is_loaded && second == EMPTY -> first = EMPTY }
	:: d_step { age[1] = 0; elect(1); has_restarted = (REACH == 2) }
	/* A backup has any earlier record, which is of another era. */
	:: d_step { first = EMPTY; second = EMPTY; record = (MUTANT == 6 -> MAX : NONE);
		apply(0); apply(1); elect(0); handed = 0 }
	od
}

#define COUNT(m) age[m] = (seen[m] != NONE -> CAP(age[m] + 1) : 0)

inline pass()
{
	UP(truth);
	asked = (asked != NONE -> CAP(asked + 1) : NONE)
}

inline lead()
{
	UP(own); COUNT(leader);
	led = (REACH == 1 || REACH == 4 -> CAP(led + 1) : 0)
}

active proctype time()
{
	do
	:: d_step { pass() }
	:: d_step { pass(); lead() }
	:: d_step { pass(); COUNT(1 - leader) }
	:: d_step { pass(); lead(); COUNT(1 - leader) }
	od
}
