/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of one exclusive service and two hosts: the first start, host leases, failover, migration
 * with rollback, and removal followed by a new definition of the same name. Spin checks that two
 * copies never run at once: the assertion where a unit gets its process. The handover at a clean
 * shutdown is a REVOKE and a loss of power, each of which may come at any time.
 *
 *	tests/models/check.sh          checks all states, and that each mutant fails
 *	LEASE=2 tests/models/check.sh  allows slower requests; takes minutes and 3 GB
 *
 * Variables, and what they stand for in the library:
 *
 *	owner, seen_node, seen, phase    the service's record and its migration's, as committed
 *	own, here, told, current         a host's replica of the record; may lag by any time
 *	setup                            a host's drop-in, and its report of that
 *	unit, overdue                    a host's unit, and the guard's deadline for it
 *	gate, hold                       a host's hold file: may the unit run, and until when
 *	ask, age                         a host's request to renew its lease (host/hosts)
 *	silent                           time since the leader last heard from the host
 *	wish, from                       the leader's pending transaction (scheduler/hand)
 *	report                           a host's pending transaction (host/agent)
 *
 * A transaction depends on the record as it was read, so each commit invalidates all other
 * pending transactions. A replica jumps straight to the committed state: a replica that
 * stops at a state in between equals one that was there earlier and acts later. The model
 * therefore needs no revision numbers, and covers runs of any length.
 *
 * Time passes in ticks, equal for all. Clock drift is arithmetic and part of the fence
 * (decide/fence.c). systemd stops a unit in time only if its job queue does not starve, and that may
 * starve in any tick. So only one thing must happen in time: the guard kills a unit through the
 * kernel before the second tick after its hold has expired, and lets no later process of it run.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the fence is one tick too short
 *	2  a lease is renewed while the leader takes a service from the host
 *	3  a deposed leader renews a lease without a round of heartbeats
 *	4  taking a service does not clear the reported state
 *	5  a host reports "stopped" before it closes its gate
 *	6  a new leader counts silence from before its election
 *	7  a host gets its lease before its replica has caught up
 *	8  a restarted member continues with the lease of its previous run
 *	9  a rollback starts the source without waiting for the target
 *	10 the record is removed while its host may run the service (machine/rules)
 *	11 the guard relies on systemd to stop and to kill
 *	12 the guard misses a start that has passed the gate, and gets its process late
 *	13 the guard forgets a unit that has left the hold file
 *	14 the first start does not wait for the hosts
 *	15 a host confirms a gate that systemd has not loaded
 *	16 a host confirms its gate while the unit runs
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a migration ends at its target     2  a migration is rolled back to its source
 *	3  a failover by the fence            4  a host gets a lease after a failover
 *	5  the record is removed              6  the guard kills a unit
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

/* seen */
#define UNKNOWN 0
#define RUNNING 1
#define STOPPED 2

/* phase: none, or of the migration */
#define IDLE     0
#define STOPPING 1
#define STARTING 2
#define BACK     3

/* ask */
#define NO       0
#define SENT     1
#define HEARD    2 /* a round must confirm that the receiver still leads */
#define ANSWERED 3 /* the replica must reach the revision of the leader */

/* unit */
#define DOWN     0
#define ADMITTED 1 /* its start has passed the gate, and waits in the job queue */
#define UP       2

/* overdue */
#define IN_TIME 0
#define LAST    1 /* the guard kills it before the next tick */
#define MISSED  2 /* for MUTANT 11 and 12 only */

/* setup */
#define UNGATED   0 /* as a package has installed it: enabled, or running */
#define WRITTEN   1 /* the reload waits in the job queue */
#define LOADED    2
#define CONFIRMED 3 /* the leader knows that it is loaded, and that the unit was down then */

/* wish: what the leader's transaction does */
#define NOTHING  0
#define GIVE_0   1
#define GIVE_1   2
#define REVOKE   3
#define MIGRATE  4
#define ARRIVE   5 /* give to the target */
#define FINISH   6
#define UNDO     7 /* take from the target, if it has it */
#define RETURN   8 /* let it continue on the same host, under the same token */
#define GO_BACK  9 /* give to the source */
#define RETIRE  11 /* the fence proves what the host cannot report */
#define ABANDON 10 /* the migration is over, and it is on no node */

byte owner = NONE, seen_node = NONE, seen = UNKNOWN, phase = IDLE, source = 0;
byte wish = NOTHING, from = NONE;
byte silent[HOSTS];
bool deposed = false; /* a former leader still answers; for MUTANT 3 only */

bool own[HOSTS], here[HOSTS], current[HOSTS];
byte told[HOSTS];
bool licensed[HOSTS], gate[HOSTS];
byte hold[HOSTS], ask[HOSTS], age[HOSTS], unit[HOSTS], report[HOSTS];
byte overdue[HOSTS], setup[HOSTS];
bool forgotten[HOSTS]; /* by the guard; for MUTANT 13 only */
bool lacks_gate[HOSTS]; /* for MUTANT 15 only */
bool fenced = false; /* for REACH */
bool removed = false; /* a restarted host may still have the old record */

/* Runs nowhere, and cannot run before it is given to a node. */
#define AT_REST (owner == NONE && (seen_node == NONE || seen == STOPPED))
#define IS_CLEAR                                                                       \
	(owner == NONE && (seen_node == NONE || seen == STOPPED || silent[seen_node] >= FENCE))

#define MAY_BEGIN    ((setup[0] == CONFIRMED && setup[1] == CONFIRMED) || MUTANT == 14)
#define HAS_BEGUN    (seen_node != NONE || removed)

/* Each commit invalidates all pending transactions. */
inline committed()
{
	wish = NOTHING; from = NONE;
	report[0] = UNKNOWN; report[1] = UNKNOWN;
	current[0] = false; current[1] = false;
}

inline give(to)
{
	owner = to; seen_node = to; seen = UNKNOWN;
}

inline take()
{
	owner = NONE;
	if
	:: MUTANT != 4 -> seen = UNKNOWN;
	:: else -> skip;
	fi;
}

/* Applies the leader's transaction. */
inline commit_wish()
{
	assert(REACH != 1 || wish != FINISH);
	assert(REACH != 2 || wish != GO_BACK);
	if
	:: (wish == GIVE_0 || wish == GIVE_1) && owner != NONE -> fenced = (REACH != 0);
	:: else -> skip;
	fi;
	assert(REACH != 3 || !fenced);
	if
	:: wish == GIVE_0 -> give(0);
	:: wish == GIVE_1 -> give(1);
	:: wish == REVOKE -> take();
	:: wish == MIGRATE -> source = owner; take(); phase = STOPPING;
	:: wish == ARRIVE -> give(OTHER(source)); phase = STARTING;
	:: wish == FINISH -> phase = IDLE; source = 0;
	:: wish == UNDO ->
		if
		:: owner != NONE -> take();
		:: else -> skip;
		fi;
		phase = BACK;
	:: wish == RETURN -> owner = seen_node; seen = UNKNOWN;
	:: wish == GO_BACK -> give(source);
	:: wish == ABANDON -> phase = IDLE; source = 0;
	:: wish == RETIRE -> seen = STOPPED;
	fi;
	committed();
}

inline propose(what, whom)
{
	wish = what; from = whom;
}

/* Elects a new leader. The old leader's log entries are applied or never will be. */
inline elect()
{
	silent[0] = (MUTANT == 6 -> FENCE : 0);
	silent[1] = (MUTANT == 6 -> FENCE : 0);
	wish = NOTHING; from = NONE;
	/* Requests that only the old leader received are lost. */
	ask[0] = (ask[0] == HEARD -> NO : ask[0]);
	ask[1] = (ask[1] == HEARD -> NO : ask[1]);
	age[0] = (ask[0] == NO -> 0 : age[0]);
	age[1] = (ask[1] == NO -> 0 : age[1]);
	deposed = (MUTANT == 3);
}

/* No hold ends the guard's countdown. */
inline write_hold()
{
	forgotten[h] = (MUTANT == 13 && !own[h]);
	gate[h] = own[h];
}

inline end_unit(h)
{
	unit[h] = DOWN; overdue[h] = IN_TIME;
}

/* Renews the lease, counted from before the request. The host writes the hold file as a whole:
 * the expiry, and the units that may run according to its replica. */
inline renew()
{
	if
	:: LEASE - age[h] > hold[h] -> hold[h] = LEASE - age[h];
	:: else -> skip;
	fi;
	licensed[h] = true; write_hold();
	assert(REACH != 4 || !(fenced && owner != h));
	ask[h] = NO; age[h] = 0;
}

inline catch_up()
{
	own[h] = (owner == h); here[h] = (seen_node == h);
	told[h] = (here[h] -> seen : UNKNOWN);
	current[h] = true;
	if
	:: ask[h] == ANSWERED -> renew();
	:: else -> skip;
	fi;
}

/* The member is killed and restarted; its log may have lost its end. */
inline forget()
{
	own[h] = (owner != NONE || seen_node != NONE || removed); here[h] = own[h]; told[h] = UNKNOWN;
	current[h] = false; licensed[h] = (licensed[h] && MUTANT == 8);
	ask[h] = NO; age[h] = 0; report[h] = UNKNOWN;
}

/* Clears the memory and the run directory. */
inline lose_power()
{
	end_unit(h); gate[h] = false; hold[h] = 0; licensed[h] = false;
	setup[h] = (setup[h] == WRITTEN -> LOADED : setup[h]);
}

#define IS_DUE(h)     (unit[h] == UP && overdue[h] != IN_TIME)
#define HAS_JOB(h)    (unit[h] == ADMITTED || IS_DUE(h))
#define MUST_KILL(h)  (unit[h] == UP && overdue[h] == LAST && MUTANT != 11)

inline tick(h)
{
	if
	/* Its control group is frozen, so the start that has passed the gate runs nothing. */
	:: overdue[h] != IN_TIME && unit[h] == ADMITTED && MUTANT != 12 -> end_unit(h);
	:: overdue[h] != IN_TIME && (unit[h] != ADMITTED || MUTANT == 12) -> overdue[h] = MISSED;
	:: overdue[h] == IN_TIME && hold[h] == 0 && unit[h] != DOWN && HAS_BEGUN &&
		!forgotten[h] -> overdue[h] = LAST;
	:: else -> skip;
	fi;
	if
	:: hold[h] > 0 -> hold[h]--;
	:: else -> skip;
	fi;
	if
	:: hold[h] == 0 -> licensed[h] = false; gate[h] = false;
	:: else -> skip;
	fi;
	if
	:: ask[h] != NO && age[h] + 1 >= LEASE -> ask[h] = NO; age[h] = 0; /* too late */
	:: ask[h] != NO && age[h] + 1 < LEASE -> age[h]++;
	:: else -> skip;
	fi;
	if
	:: silent[h] < FENCE -> silent[h]++;
	:: else -> skip;
	fi;
}

#define FREE (wish == NOTHING)

/* The deciders propose transactions; each is committed or lost. */
active proctype leader()
{
	do
	/* scheduler/service */
	:: d_step { FREE && phase == IDLE && owner != NONE && silent[owner] >= FENCE ->
		propose(GIVE_0 + OTHER(owner), owner); }
	:: d_step { FREE && phase == IDLE && owner != NONE -> propose(REVOKE, NONE); }
	:: d_step { FREE && phase == IDLE && IS_CLEAR && MAY_BEGIN -> propose(GIVE_0, seen_node); }
	:: d_step { FREE && phase == IDLE && IS_CLEAR && MAY_BEGIN -> propose(GIVE_1, seen_node); }
	/* scheduler/migrate */
	:: d_step { FREE && phase == IDLE && owner != NONE && seen == RUNNING ->
		propose(MIGRATE, NONE); }
	:: d_step { FREE && phase == STOPPING && IS_CLEAR -> propose(ARRIVE, seen_node); }
	:: d_step { FREE && phase == STARTING && owner == OTHER(source) && seen == RUNNING ->
		propose(FINISH, NONE); }
	:: d_step { FREE && (phase == STOPPING || phase == STARTING) -> propose(UNDO, NONE); }
	:: d_step { FREE && phase == BACK && owner == source -> propose(FINISH, NONE); }
	:: d_step { FREE && phase == BACK && owner == NONE && (IS_CLEAR || MUTANT == 9) ->
		propose(GO_BACK, seen_node); }
	:: d_step { FREE && phase == BACK && owner == NONE && seen_node == source && !IS_CLEAR ->
		propose(RETURN, NONE); }
	:: d_step { FREE && phase == BACK && owner == NONE -> propose(ABANDON, NONE); }
	:: d_step { FREE && phase == IDLE && IS_CLEAR && !AT_REST -> propose(RETIRE, seen_node); }
	/* its transaction */
	:: d_step { !FREE -> commit_wish(); }
	:: d_step { !FREE -> wish = NOTHING; from = NONE; }
	:: d_step { elect(); }
	:: d_step { !FREE -> commit_wish(); elect(); }
	od;
}

active [HOSTS] proctype host()
{
	byte h = _pid - 1;

	do
	/* ---- its lease ---- */
	:: d_step { ask[h] == NO -> ask[h] = SENT; age[h] = 0; }
	:: d_step { ask[h] == SENT && (from != h || MUTANT == 2) ->
		ask[h] = HEARD; silent[h] = 0; }
	:: d_step { ask[h] == HEARD && !current[h] && MUTANT != 7 -> ask[h] = ANSWERED; }
	:: d_step { ask[h] == HEARD && (current[h] || MUTANT == 7) -> renew(); }
	:: d_step { deposed && ask[h] == SENT -> renew(); }
	:: d_step { ask[h] != NO -> ask[h] = NO; age[h] = 0; } /* the request is lost */
	/* ---- its replica ---- */
	:: d_step { !current[h] -> catch_up(); }
	/* ---- the hold file, when the replica has something new ---- */
	:: d_step { licensed[h] && gate[h] != own[h] -> write_hold(); }
	/* ---- the gate, from the definition on ---- */
	:: d_step { setup[h] == UNGATED -> setup[h] = WRITTEN; }
	:: d_step { setup[h] == WRITTEN -> setup[h] = LOADED; }
	:: d_step { setup[h] == LOADED && (unit[h] == DOWN || MUTANT == 16) -> setup[h] = CONFIRMED; }
	:: d_step { setup[h] == WRITTEN && unit[h] == DOWN && MUTANT == 15 ->
		setup[h] = CONFIRMED; lacks_gate[h] = true; }
	/* ---- systemd's jobs: the unit is started by the member, by hand or at boot ---- */
	:: d_step { unit[h] == DOWN && ((gate[h] && hold[h] > 0) || setup[h] < LOADED ||
		lacks_gate[h]) -> unit[h] = ADMITTED; }
	:: d_step { unit[h] == ADMITTED ->
		unit[h] = UP;
		assert(unit[OTHER(h)] != UP || !HAS_BEGUN); }
	:: d_step { unit[h] != DOWN -> end_unit(h); } /* it stopped or failed */
	/* ---- the guard ---- */
	:: d_step { MUST_KILL(h) -> assert(REACH != 6); end_unit(h); }
	/* ---- its reports ---- */
	:: d_step { licensed[h] && current[h] && own[h] && gate[h] && unit[h] == UP &&
		told[h] != RUNNING -> report[h] = RUNNING; }
	:: d_step { licensed[h] && current[h] && own[h] && unit[h] == DOWN &&
		told[h] == RUNNING -> report[h] = STOPPED; }
	:: d_step { licensed[h] && current[h] && !own[h] && here[h] && unit[h] == DOWN &&
		told[h] != STOPPED && (!gate[h] || MUTANT == 5) -> report[h] = STOPPED; }
	:: d_step { report[h] != UNKNOWN -> seen = report[h]; committed(); }
	/* ---- faults ---- */
	:: d_step { forget(); }
	:: d_step { forget(); lose_power(); }
	od;
}

/* A client removes the record and defines a new one of the same name, without history. */
active proctype client()
{
	do
	:: d_step { phase == IDLE && seen_node != NONE && (AT_REST || MUTANT == 10) ->
		assert(REACH != 5);
		owner = NONE; seen_node = NONE; seen = UNKNOWN; removed = true;
		committed(); }
	od;
}

active proctype time()
{
	do
	/* systemd has run its jobs */
	:: d_step { !HAS_JOB(0) && !HAS_JOB(1) -> tick(0); tick(1); }
	/* a job queue starves */
	:: d_step { (HAS_JOB(0) || HAS_JOB(1)) && !MUST_KILL(0) && !MUST_KILL(1) ->
		tick(0); tick(1); }
	od;
}
