/*
 * SPDX-License-Identifier: Apache-2.0
 *
 * A member leaves in two phases (lib/cluster/plan/leaving.h): each group gives it up, and only then
 * the cluster does. Groups do not depend on each other, so the model has one, and three members.
 *
 * The planner may want any members at any time. That covers removals that overlap, are repeated or
 * are given up, and replicas that move meanwhile. A crash or a new leader of the group keeps or undoes
 * the entries that are not committed, and that leader may have any older map. The leader of group 0
 * may have any older acknowledgement. The forced removal of a lost group's voter is left out.
 *
 * The claim: no configuration of the group has a voter that the cluster has removed. Each mutant must
 * break more than that: the group must lose its majority for good.
 *
 * MUTANT 1  the removal ignores which voters the map wants
 *        2  an absent voter is removed if the others answer, and a removed member still answers
 *        3  a leader acknowledges while a promotion is pending
 *        4  a leader acknowledges a removal that is not committed
 *        5  an absent voter is removed if the others suffice, by a promotion that is not committed
 *        6  a leader follows a map below the group's floor
 *        7  the removal does not wait for a map that is in the log
 *        8  the removal accepts an acknowledgement of older wanted voters
 *        9  a leader promotes a removed member that a later map wants
 * REACH  1  two voters of the group leave the cluster
 *        2  the only voter of the group leaves the cluster
 *        3  a member leaves while the group promotes another one
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

/* A set of members has one bit for each. */
#define ALL  7
#define MAPS 3

#define COUNT(set)         (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define HAS_MAJORITY(c, s) (2 * COUNT((c) & (s)) > COUNT(c))

/* Group 0 */
byte members = ALL;
byte version;       /* of the latest applied map */
bool is_pending;    /* the next map is in the log */
byte wanted[MAPS];
byte known[MAPS];   /* the members, at that place of the log */
byte wanted_since;
byte ack_floor;
byte ack_voters = ALL;

/* The group */
byte committed;     /* its voters */
byte latest;
byte floor;         /* committed: no leader follows an older map */
byte latest_floor;
byte promotee;      /* raft promotes it when it has caught up */
byte seen;          /* the version of the leader's map */
bool is_new;        /* the leader has not committed an entry of its term */

#define IS_SETTLED (!is_new && latest == committed && promotee == 0)
#define MAY_CHANGE (IS_SETTLED && (seen >= floor || MUTANT == 6))
#define MAY_ACK    (!is_new && (latest == committed || MUTANT == 4) && (promotee == 0 || MUTANT == 3))

#define IS_RELEASED(m) (((wanted[version] & m) == 0 || MUTANT == 1) && (ack_voters & m) == 0 && \
	(ack_floor >= wanted_since || MUTANT == 8))

/* What the mutants 2 and 5 do instead, with the group's true state. */
#define SUFFICE(c, m) HAS_MAJORITY(c, (MUTANT == 2 -> ALL : members) & ~m)
#define IS_SPARE(m)   ((MUTANT == 2 && IS_SETTLED || MUTANT == 5) && (latest & m) != 0 && \
	latest == wanted[version] && floor >= wanted_since && SUFFICE(latest, m))

inline check()
{
	assert(HAS_MAJORITY(committed, members) && HAS_MAJORITY(latest, members));
	assert(MUTANT != 0 || ((committed | latest | promotee) & ~members) == 0)
}

inline plan(set)
{
	d_step { !is_pending && version + 1 < MAPS && set != wanted[version] &&
		(MUTANT != 2 && MUTANT != 5 || members == ALL) ->
		wanted[version + 1] = set;
		known[version + 1] = members;
		is_pending = true }
}

inline remove(m)
{
	d_step { (members & m) != 0 && (!is_pending || MUTANT == 7) && (IS_RELEASED(m) || IS_SPARE(m)) ->
		members = members & ~m;
		check();
		assert(!(REACH == 1 && wanted[0] == ALL && COUNT(members) == 1));
		assert(!(REACH == 2 && wanted[0] == m));
		assert(!(REACH == 3 && (wanted[0] & m) != 0 && promotee != 0)) }
}

inline promote(m)
{
	d_step { MAY_CHANGE && (wanted[seen] & ~latest & m) != 0 &&
		((known[seen] & m) != 0 || MUTANT == 9) ->
		promotee = m }
}

inline take_out(m)
{
	d_step { MAY_CHANGE && (latest & ~wanted[seen] & m) != 0 && HAS_MAJORITY(latest & ~m, members) ->
		latest = latest & ~m }
}

inline elect(map)
{
	d_step { map <= version -> seen = map; promotee = 0; is_new = true }
}

init
{
	atomic {
		if :: wanted[0] = 1 :: wanted[0] = 3 :: wanted[0] = ALL fi;
		known[0] = ALL;
		committed = wanted[0];
		latest = wanted[0]
	};
end:	do
	/* The leader of group 0 */
	:: plan(1) :: plan(2) :: plan(3) :: plan(6) :: plan(ALL)
	:: d_step { is_pending -> version++; wanted_since = version; is_pending = false }
	:: d_step { is_pending -> wanted[version + 1] = 0; known[version + 1] = 0; is_pending = false }
	:: remove(1) :: remove(2) :: remove(4)

	/* The leader of the group */
	:: d_step { seen < version -> seen++ }
	:: d_step { !is_new && seen > latest_floor -> latest_floor = seen }
	:: promote(1) :: promote(2) :: promote(4)
	:: take_out(1) :: take_out(2) :: take_out(4)
	:: d_step { MAY_ACK -> ack_floor = floor; ack_voters = latest }

	/* Raft */
	:: d_step { promotee != 0 -> latest = latest | promotee; promotee = 0; check() }
	:: d_step { !is_new -> floor = latest_floor }
	:: d_step { !is_new -> committed = latest }
	:: d_step { is_new -> committed = latest; floor = latest_floor; is_new = false }
	:: d_step { is_new -> latest = committed }
	:: d_step { is_new -> latest_floor = floor }
	:: elect(0) :: elect(1) :: elect(2)
	od
}
