/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of fence agents (store/record/cluster/fence_agent.h). Host A has a service that stays, so
 * no timer helps. Spin checks that A does not run it when another host does, and that two leaders
 * never have each other's hosts powered off. "tests/models/check.sh power 8 4" checks all states,
 * and that each mutant fails.
 *
 * The record is what the log has committed. Replicas may lag behind it. An
 * agent takes any time, and may cut the power after it has failed. Any host may be silent or heard
 * at any moment, so the leader orders whenever the rules allow it.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  a host gets a lease while its order stands
 *	2  a host gets a lease while it counts as off
 *	3  an agent runs without a claim
 *	4  a result counts for a later order
 *	5  an agent that has failed counts as a power-off
 *	6  a new leader believes an old record
 *	7  a voter that may lose its power counts for the quorum
 *	8  a saved guest, which the agent finds off, counts as powered off
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a failover                             2  a result after the host has booted again
 *	3  a power-off after the host has got work again    4  an order for host B
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define ORDERS 2

mtype = {none, ordered, claimed, off, idle, running, confirmed, failed};

/* The records. */
mtype record = none;
byte id;
bool a_owns = true;
bool b_is_ordered; /* and claimed: the other leader's host, of three voters */

/* Host A. A lease lets it start the service, which then runs until the power fails. */
bool is_on = true, runs = true, has_lease = true;
bool is_saved; /* by its hypervisor: it does nothing, and keeps its processes */
bool asks; /* a renewal is in flight; the leader answers it by a current record */

/* The agent of each order, and what the device has yet to do. */
mtype agent[ORDERS + 1] = idle;
bool is_seen[ORDERS + 1]; /* some replica still has that order */
bool cut_pending;

bool saw_off; /* a replica that may become the leader's has an Off */

#define BARS (((record == ordered || record == claimed) && MUTANT != 1) || (record == off && MUTANT != 2))

inline cut()
{
	assert(REACH != 3 || !(runs && record == none && id > 0));
	is_on = false; is_saved = false; runs = false; has_lease = false; asks = false
}

inline runner(n)
{
	if
	:: is_seen[n] && ((record == ordered && id == n) || MUTANT == 3) ->
		is_seen[n] = false; agent[n] = running;
		record = (record == ordered && id == n -> claimed : record)
	:: agent[n] == running && !is_saved -> cut(); agent[n] = confirmed
	:: agent[n] == running && is_saved && MUTANT == 8 -> agent[n] = confirmed
	:: agent[n] == running -> agent[n] = failed; cut_pending = true
	:: agent[n] == confirmed || agent[n] == failed ->
		if
		:: record == claimed && (id == n || MUTANT == 4) ->
			assert(REACH != 2 || !(is_on && agent[n] == confirmed));
			record = (agent[n] == confirmed || MUTANT == 5 -> off : none);
			saw_off = saw_off || record == off
		:: else
		fi;
		agent[n] = idle
	fi
}

active proctype cluster()
{
end:	do
	:: atomic {
		if
		/* host A */
		:: is_on -> cut()
		:: !is_on -> is_on = true
		:: is_on -> is_saved = !is_saved
		:: is_on && !is_saved && !asks -> asks = true
		:: asks -> asks = false; has_lease = has_lease || !BARS
		:: has_lease && !is_saved && a_owns && !runs -> runs = true
		:: is_on && !is_saved && record == off -> record = none

		/* the leaders; A has two of three votes only with itself, and so has B */
		:: record == none && id < ORDERS && (!b_is_ordered || MUTANT == 7) ->
			id++; record = ordered; is_seen[id] = true
		:: record == ordered -> record = none
		/* after the time in which an agent starts and is killed */
		:: record == claimed && agent[id] != running -> record = none
		:: record != ordered && record != claimed && record != off && !b_is_ordered ->
			assert(REACH != 4); b_is_ordered = true
		:: b_is_ordered -> b_is_ordered = false
		/* A host learns of the new owner with its next lease at the latest. */
		:: a_owns && (record == off || (MUTANT == 6 && saw_off)) ->
			assert(REACH != 1);
			assert(!runs && !has_lease);
			a_owns = false

		/* the other hosts, and the device */
		:: runner(1)
		:: runner(2)
		:: cut_pending -> cut_pending = false; cut()
		fi;
		assert(!(b_is_ordered && (agent[1] == running || agent[2] == running)))
	}
	od
}
