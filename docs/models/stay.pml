/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of one exclusive service that may run without a host lease: because its definition says
 * "stay", or because it is in maintenance. Operators change both at any moment. Spin checks that two
 * copies never run at once, and that a member without a quorum does not stop a unit that stays.
 * "tests/models/check.sh stay 10 6" checks all states, and that each mutant fails.
 *
 * services.pml and fence.pml show that the steps of a renewal and of a leader's transaction have
 * the effect of single ones, so they are single ones here. Both kinds of cluster are checked: with
 * the service in the group of the host leases, and in another one.
 *
 *	owner, seen_node, stopped   the service's record, as committed
 *	is_asked                    it says "stay", or maintenance of the service or of its node
 *	silent                      time since the leader last heard from seen_node
 *	waiver                      whether the owner may run it without a lease (service/waiver.h)
 *	lapsed                      as in fence.pml
 *	own, to_stay, old           a host's replica; may lag by any time
 *	regiven                     the service has got a token that this replica lacks
 *	gate, hold                  a host's hold file
 *	note                        its file that says that the unit stays (units/stay.h)
 *	bound                       its drop-in binds the unit to the guard, which lists it
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the fence by time counts despite a waiver
 *	2  the leader ends the waiver when "stay" or the maintenance ends
 *	3  the fence in the node's record counts despite a waiver
 *	4  a host unbinds the unit without a waiver
 *	5  a host returns the waiver before it has bound the unit
 *	6  a restarted member unbinds the unit by a record that is not confirmed
 *	7  a note outlasts its token
 *	8  an unbound unit starts without a note
 *	9  a recovery or a promotion trusts what the record says about the host
 *	10 a restarted member stops a unit that stays, by a record that is not confirmed
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a unit runs on beyond the fence        2  a unit starts again without a lease
 *	3  a running unit is bound again          4  a failover after an operator's confirmation
 *	5  a failover by the fence                6  a start after a recovery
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
#define FENCE (LEASE + 1)

#define OTHER(h) (1 - (h))

/* waiver */
#define NO_WAIVER 0
#define GRANTED   1 /* also "InEffect", which is only for people */
#define HOST_OFF  2
#define UNTRACED  3

/* note */
#define NO_NOTE 0
#define NOTED   1
#define STALE   2 /* it has an earlier token than the replica */

/* report */
#define NOTHING 0
#define STOPPED 1
#define BOUND   2

byte owner = NONE, seen_node = NONE, waiver = NO_WAIVER;
byte silent = FENCE;
bool stopped, is_asked, lapsed, sharded;
bool recovered; /* for REACH */

bool own[HOSTS], to_stay[HOSTS], old[HOSTS];
bool current[HOSTS], confirmed[HOSTS], regiven[HOSTS];
bool licensed[HOSTS], gate[HOSTS], up[HOSTS], bound[HOSTS] = true;
byte hold[HOSTS], note[HOSTS], report[HOSTS];

#define AWAITS_HOST (waiver == GRANTED || (waiver == NO_WAIVER && is_asked))
#define IS_FENCED                                                                      \
	(sharded -> lapsed && (!AWAITS_HOST || MUTANT == 3) :                         \
		silent >= FENCE && (!AWAITS_HOST || MUTANT == 1))
#define IS_CLEAR                                                                       \
	(owner == NONE && waiver != UNTRACED && (seen_node == NONE || stopped || IS_FENCED))

#define MAY_RUN(h)  (own[h] && confirmed[h] && !old[h])
#define COVERS(h)   (licensed[h] && MAY_RUN(h) && gate[h])

inline committed()
{
	report[0] = NOTHING; report[1] = NOTHING;
	current[0] = false; current[1] = false;
}

inline give(to)
{
	assert(REACH != 4 || waiver != HOST_OFF || stopped || recovered);
	assert(REACH != 5 || owner == NONE);
	assert(REACH != 6 || !recovered);
	owner = to; seen_node = to; stopped = false; lapsed = false;
	waiver = (is_asked -> GRANTED : NO_WAIVER);
	silent = (hold[to] > 0 -> 0 : FENCE);
	regiven[0] = (note[0] == NOTED); regiven[1] = (note[1] == NOTED);
	committed();
}

/* The member is killed and restarted. Its log may have lost its end, so its replica says anything. */
inline forget(h)
{
	own[h] = true; to_stay[h] = true; old[h] = false;
	current[h] = false; confirmed[h] = false; licensed[h] = false; report[h] = NOTHING;
}

/* The drop-in is on the disk. The note and the hold file are not. */
inline lose_power(h)
{
	forget(h);
	up[h] = false; gate[h] = false; hold[h] = 0; note[h] = NO_NOTE; regiven[h] = false;
}

proctype leader()
{
	do
	/* scheduler/service and scheduler/migrate */
	:: d_step { owner == 0 && IS_FENCED -> give(1); }
	:: d_step { owner == 1 && IS_FENCED -> give(0); }
	:: d_step { owner != NONE -> owner = NONE; stopped = false; committed(); }
	:: d_step { IS_CLEAR -> give(0); }
	:: d_step { IS_CLEAR -> give(1); }
	:: d_step { owner == NONE && !IS_CLEAR && waiver != UNTRACED -> owner = seen_node; committed(); }
	:: d_step { IS_CLEAR && seen_node != NONE && !stopped -> stopped = true; committed(); }
	/* decide/stay_host: the owner's transaction, or the leader's below cluster version 6 */
	:: d_step { owner != NONE && is_asked && waiver == NO_WAIVER ->
		waiver = GRANTED; committed(); }
	/* scheduler/lapse and scheduler/heal */
	:: d_step { sharded && seen_node != NONE && silent >= FENCE ->
		lapsed = true; old[seen_node] = own[seen_node] && confirmed[seen_node]; }
	:: d_step { owner != NONE && lapsed -> lapsed = false; committed(); }
	/* an election */
	:: d_step { silent = 0; }
	od;
}

#define IS_LEASED(h) (hold[h] > 0 || (up[h] && bound[h]))

proctype operator()
{
	do
	:: d_step { is_asked = !is_asked;
		waiver = (MUTANT == 2 && waiver == GRANTED -> NO_WAIVER : waiver); committed(); }
	/* "confirm-off". The hosts are off until the confirmation is stored, and may boot then. */
	:: d_step { seen_node != NONE && AWAITS_HOST ->
		lose_power(seen_node); owner = NONE; waiver = HOST_OFF; committed(); }
	:: d_step { waiver == UNTRACED ->
		lose_power(0); lose_power(1); waiver = HOST_OFF; committed(); }
	/* A recovery from a backup in which the service stayed and host 0 had it, or a promotion.
	 * This is the moment at which the longest lease has passed. */
	:: d_step { !IS_LEASED(0) && !IS_LEASED(1) ->
		owner = NONE; seen_node = 0; stopped = false; lapsed = false; is_asked = true;
		waiver = (MUTANT == 9 -> GRANTED : UNTRACED); recovered = (REACH != 0);
		forget(0); forget(1); committed(); }
	od;
}

inline catch_up()
{
	own[h] = (owner == h); old[h] = (own[h] && lapsed);
	to_stay[h] = (own[h] && is_asked && (waiver == GRANTED || MUTANT == 4));
	note[h] = (regiven[h] && note[h] == NOTED -> STALE : note[h]);
	regiven[h] = false; current[h] = true; confirmed[h] = true;
}

inline write_hold()
{
	gate[h] = MAY_RUN(h);
	note[h] = (gate[h] && note[h] == STALE && MUTANT != 7 -> NO_NOTE : note[h]);
}

inline renew()
{
	hold[h] = LEASE; silent = (seen_node == h -> 0 : silent); licensed[h] = true;
	write_hold();
}

#define IS_LISTED(h) (gate[h] == MAY_RUN(h) && (!gate[h] || note[h] != STALE || MUTANT == 7))

proctype host(byte h)
{
	do
	/* ---- its lease, its replica and its hold file ---- */
	:: d_step { !sharded -> catch_up(); renew(); }
	:: d_step { sharded -> renew(); }
	:: d_step { !current[h] -> catch_up(); }
	:: d_step { licensed[h] && !IS_LISTED(h) -> write_hold(); }
	/* ---- the member's start of the unit, which may run already ---- */
	:: d_step { (COVERS(h) && IS_LISTED(h) || MUTANT == 6 && !confirmed[h]) && to_stay[h] ->
		note[h] = NOTED; bound[h] = false; }
	:: d_step { COVERS(h) && !to_stay[h] -> note[h] = NO_NOTE; regiven[h] = false; }
	:: d_step { note[h] == NO_NOTE && !bound[h] -> bound[h] = true; }
	/* ---- the unit, started by the member, by Restart=, by hand or at boot ---- */
	:: d_step { !up[h] && gate[h] &&
		(bound[h] -> hold[h] > 0 : note[h] != NO_NOTE || (MUTANT == 8 && hold[h] > 0)) ->
		up[h] = true;
		assert(REACH != 2 || hold[h] > 0);
		assert(!up[OTHER(h)]); }
	:: d_step { up[h] -> up[h] = false; } /* it stopped or failed */
	:: d_step { up[h] && !confirmed[h] && (note[h] == NO_NOTE || MUTANT == 10) ->
		assert(note[h] == NO_NOTE);
		up[h] = false; }
	/* ---- its reports ---- */
	:: d_step { licensed[h] && current[h] && !own[h] && seen_node == h && !up[h] && !stopped &&
		!gate[h] -> report[h] = STOPPED; }
	:: d_step { COVERS(h) && current[h] && waiver == GRANTED && !is_asked &&
		((note[h] == NO_NOTE && bound[h]) || MUTANT == 5) -> report[h] = BOUND; }
	:: d_step { report[h] == STOPPED -> stopped = true; committed(); }
	:: d_step { report[h] == BOUND ->
		assert(REACH != 3 || !up[h]);
		waiver = NO_WAIVER; committed(); }
	/* ---- faults ---- */
	:: d_step { forget(h); }
	:: d_step { lose_power(h); }
	od;
}

/* The guard has killed a bound unit before the first tick after the lease. */
#define MAY_TICK(h) (!(up[h] && bound[h] && hold[h] == 0))

inline tick(h)
{
	assert(REACH != 1 || !up[h] || silent < FENCE);
	hold[h] = (hold[h] > 0 -> hold[h] - 1 : 0);
	licensed[h] = (licensed[h] && hold[h] > 0);
	gate[h] = (gate[h] && (hold[h] > 0 || note[h] != NO_NOTE));
}

proctype time()
{
	do
	:: d_step { MAY_TICK(0) && MAY_TICK(1) ->
		tick(0); tick(1); silent = (silent < FENCE -> silent + 1 : FENCE); }
	od;
}

init
{
	atomic {
		if
		:: sharded = false;
		:: sharded = true;
		fi;
		run leader(); run operator(); run host(0); run host(1); run time();
	}
}
