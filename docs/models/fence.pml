/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of one exclusive service whose record is in another group than the host leases
 * (decide/lapse.c, run/agent_shards.c). Spin checks that two copies never run at once. Time, units
 * and leases are as in services.pml, which also has the migrations; these only combine the steps
 * here. "tests/models/check.sh fence 8 4" checks all states, and that each mutant fails.
 *
 *	owner, seen_node, stopped   the service's record, as committed in its group
 *	lapsed                      its lease_epoch is less than that of seen_node
 *	wish                        the pending transaction of that group's leader
 *	fencing                     the host whose epoch the system group's leader is raising
 *	own, here, current          a host's replica of the service's group; may lag by any time
 *	old                         the lease_epoch in that replica is less than the host's true one
 *	confirmed                   that replica is at least as recent as this run of the member
 *	behind                      the host's replica of the system group lacks the last fence
 *
 * A transaction depends on the records as they were read, also on that of the node. So the leader of
 * the service's group reads the committed state here, and the model needs no numbers for epochs.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the epoch is raised one tick too early
 *	2  a lease is renewed while the epoch is being raised
 *	3  a host does not compare the epochs
 *	4  a host gets its lease before its replica of the system group has the fence
 *	5  a restarted member acts on a record that is not confirmed
 *	6  a host's record goes back while its member runs
 *	7  a stamp does not invalidate a pending failover
 *	8  the group's leader takes the service from a silent host without a fence
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a failover by a fence                  2  a host returns, and its service is stamped again
 *	3  a host has a lease, and a record that still names it after a failover
 *	4  a unit runs on under a new lease while its record is not confirmed
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define HOSTS 2
#define NONE  2

#ifndef LEASE
#define LEASE 1
#endif
#define STOP 1
#define FENCE (LEASE + STOP + 1 - (MUTANT == 1))

#define OTHER(h) (1 - (h))

/* ask */
#define NO    0
#define SENT  1
#define HEARD 2 /* the replica of the system group must reach the revision of the leader */

/* unit */
#define DOWN  0
#define UP    1
#define DYING 2 /* dead before the second tick from now */
#define LAST  3 /* dead before the next tick */

/* wish */
#define NOTHING 0
#define GIVE_0  1
#define GIVE_1  2
#define REVOKE  3
#define RETURN  4 /* let it continue on the same host, under the same epoch */
#define RETIRE  5 /* the fence proves what the host cannot report */

byte owner = NONE, seen_node = NONE, wish = NOTHING, fencing = NONE;
bool stopped, lapsed;
byte silent[HOSTS];

bool own[HOSTS], here[HOSTS], current[HOSTS], old[HOSTS], confirmed[HOSTS], behind[HOSTS];
bool licensed[HOSTS], gate[HOSTS], report[HOSTS];
byte hold[HOSTS], ask[HOSTS], age[HOSTS], unit[HOSTS];

#define IS_FENCED (lapsed || (MUTANT == 8 && silent[seen_node] >= FENCE))
#define IS_CLEAR  (owner == NONE && (seen_node == NONE || stopped || IS_FENCED))
#define FREE      (wish == NOTHING)

/* What the host concludes from both of its replicas. */
#define MAY_RUN(h)                                                                     \
	(own[h] && (confirmed[h] || MUTANT == 5) && (!old[h] || behind[h] || MUTANT == 3))

inline committed()
{
	report[0] = false; report[1] = false;
	current[0] = false; current[1] = false;
}

inline commit_wish()
{
	assert(REACH != 1 || wish > GIVE_1 || owner == NONE);
	if
	:: wish <= GIVE_1 -> owner = wish - GIVE_0; seen_node = owner; stopped = false; lapsed = false;
	:: wish == REVOKE -> owner = NONE; stopped = false;
	:: wish == RETURN -> owner = seen_node; stopped = false;
	:: wish == RETIRE -> stopped = true;
	fi;
	wish = NOTHING;
	committed();
}

active proctype group_leader()
{
	do
	:: d_step { FREE && owner != NONE && IS_FENCED -> wish = GIVE_0 + OTHER(owner); }
	:: d_step { FREE && owner != NONE -> wish = REVOKE; }
	:: d_step { FREE && IS_CLEAR -> wish = GIVE_0; }
	:: d_step { FREE && IS_CLEAR -> wish = GIVE_1; }
	:: d_step { FREE && owner == NONE && !IS_CLEAR -> wish = RETURN; }
	:: d_step { FREE && IS_CLEAR && seen_node != NONE && !stopped -> wish = RETIRE; }
	:: d_step { !FREE -> commit_wish(); }
	:: d_step { !FREE -> wish = NOTHING; }
	/* scheduler/heal, maybe at another leader than the pending transaction */
	:: d_step { owner != NONE && lapsed ->
		assert(REACH != 2);
		lapsed = false; wish = (MUTANT == 7 -> wish : NOTHING); committed(); }
	od;
}

inline commit_fence()
{
	lapsed = (lapsed || seen_node == fencing);
	old[fencing] = own[fencing]; behind[fencing] = true;
	fencing = NONE; wish = NOTHING;
}

active proctype system_leader()
{
	do
	:: d_step { fencing == NONE && silent[0] >= FENCE -> fencing = 0; }
	:: d_step { fencing == NONE && silent[1] >= FENCE -> fencing = 1; }
	:: d_step { fencing != NONE -> commit_fence(); }
	:: d_step { fencing != NONE -> fencing = NONE; }
	/* An election. Requests that only the old leader received are lost. */
	:: d_step { fencing == NONE && ask[0] != HEARD && ask[1] != HEARD ->
		silent[0] = 0; silent[1] = 0; }
	od;
}

inline renew()
{
	if
	:: LEASE - age[h] > hold[h] -> hold[h] = LEASE - age[h];
	:: else -> skip;
	fi;
	licensed[h] = true; gate[h] = MAY_RUN(h);
	assert(REACH != 3 || !(own[h] && confirmed[h] && owner == OTHER(h)));
	assert(REACH != 4 || confirmed[h] || unit[h] != UP);
	ask[h] = NO; age[h] = 0;
}

inline go_back()
{
	own[h] = true; here[h] = true; old[h] = false; current[h] = false;
}

/* The member is killed and restarted. */
inline forget()
{
	go_back();
	confirmed[h] = false; licensed[h] = false; behind[h] = true;
	ask[h] = NO; age[h] = 0; report[h] = false;
}

active [HOSTS] proctype host()
{
	byte h = _pid - 2;

	do
	/* ---- its lease ---- */
	:: d_step { ask[h] == NO -> ask[h] = SENT; age[h] = 0; }
	:: d_step { ask[h] == SENT && (fencing != h || MUTANT == 2) ->
		ask[h] = HEARD; silent[h] = 0; }
	:: d_step { ask[h] == HEARD && (!behind[h] || MUTANT == 4) -> renew(); }
	:: d_step { ask[h] != NO -> ask[h] = NO; age[h] = 0; }
	/* ---- its replicas, which do not wait for each other ---- */
	:: d_step { behind[h] -> behind[h] = false; }
	:: d_step { !current[h] ->
		own[h] = (owner == h); here[h] = (seen_node == h); old[h] = (own[h] && lapsed);
		current[h] = true; confirmed[h] = true; }
	:: d_step { MUTANT == 6 -> go_back(); }
	:: d_step { licensed[h] && gate[h] != MAY_RUN(h) -> gate[h] = MAY_RUN(h); }
	/* ---- the unit, started by the member or by hand ---- */
	:: d_step { unit[h] == DOWN && gate[h] && hold[h] > 0 ->
		unit[h] = UP;
		assert(unit[OTHER(h)] == DOWN); }
	:: d_step { unit[h] == UP && (!gate[h] || hold[h] == 0) -> unit[h] = DYING; }
	:: d_step { unit[h] != DOWN -> unit[h] = DOWN; }
	/* ---- its report of a stop ---- */
	:: d_step { licensed[h] && current[h] && !own[h] && here[h] && unit[h] == DOWN &&
		!stopped && !gate[h] -> report[h] = true; }
	:: d_step { report[h] -> stopped = true; wish = NOTHING; committed(); }
	/* ---- faults ---- */
	:: d_step { forget(); }
	:: d_step { forget(); unit[h] = DOWN; gate[h] = false; hold[h] = 0; }
	od;
}

#define MAY_TICK(h) (unit[h] != LAST && !(unit[h] == UP && hold[h] == 0))

inline tick(h)
{
	unit[h] = (unit[h] == DYING -> LAST : unit[h]);
	hold[h] = (hold[h] > 0 -> hold[h] - 1 : 0);
	licensed[h] = (licensed[h] && hold[h] > 0);
	gate[h] = (gate[h] && hold[h] > 0);
	ask[h] = (age[h] + 1 >= LEASE -> NO : ask[h]); /* too late */
	age[h] = (ask[h] != NO -> age[h] + 1 : 0);
	silent[h] = (silent[h] < FENCE -> silent[h] + 1 : FENCE);
}

active proctype time()
{
	do
	:: d_step { MAY_TICK(0) && MAY_TICK(1) -> tick(0); tick(1); }
	od;
}
