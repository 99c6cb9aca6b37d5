/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of transactions over groups: lib/cluster/shard/commit.h and sweep.h. Two groups have one key
 * each. Two transactions read both keys and add one to each. The first has two attempts, which
 * may overlap, as when a client repeats its write at another member. The second has one attempt,
 * with either group as its home. Or it follows the first attempt in a batch; it then overwrites
 * both keys with the number of its commit.
 *
 *	tests/models/commit.sh           checks all states, and that each mutant fails
 *	COPIED=3 tests/models/commit.sh  lets a late copy of every PREPARE make a part
 *
 * Spin checks in every state:
 *
 *	isolation     a transaction has read both keys as all earlier commits have left them
 *	atomicity     a key without a lock has all commits so far, and nothing else
 *	exactly once  no transaction commits twice
 *	progress      one round of the leaders' sweep, without any coordinator, frees all locks
 *
 * Each step of a group is one command in its log, so it is atomic and survives a crash of the
 * leader. A message that was sent may arrive at any time, any number of times, or never. A crash
 * of a coordinator or a leader only loses what it was about to send, so these cover all crashes.
 * An answer counts as the FINISH that its receiver then sends, which may be as late.
 *
 * Variables, and what they stand for in the library:
 *
 *	part, found, lock   the prepared part with its ticket, its findings and its lock (ledger.h)
 *	decision, named     the decision in the home, and the ticket that it names
 *	is_late             the time of the home has passed the deadline of the attempt
 *	replied             the session in the home has the reply to the write
 *	finishes            the FINISH commands under way
 *	may_forget          a FORGET is under way
 *	commits             not in the library: the number of commits so far
 *
 * The model leaves out shared locks, gates and moves of slots. tests/unit/store/machine covers them.
 *
 * Why it holds for any number of groups and transactions:
 *
 *	1. An attempt has one verdict. The first DECIDE or ASK in the log of the home stores it.
 *	   It stays until the deadline. After the deadline the home commits nothing.
 *	2. A part that a commit names has been locked since its vote. Only an abort could have ended
 *	   it before. But a coordinator aborts on its own only if no DECIDE can reach a log, and
 *	   every other abort is the verdict of 1.
 *	3. That part ends with the commit. The home answers "abort" for it only after it has
 *	   forgotten the decision, and it forgets only when all named parts have ended.
 *	4. No other part commits. A late PREPARE makes a part with another ticket, and a verdict
 *	   holds only for the tickets that it names.
 *	5. By 2 to 4, all keys of a transaction are its own at the moment of its decision: locked in
 *	   the other groups, and without a lock in the home. Nobody reads them before they have the
 *	   change. That moment is between the request and its answer. So the order of decisions is a
 *	   serial order that agrees with real time.
 *	6. The reply is stored with the decision, in one command. So one attempt commits at most.
 *	7. ASK always has an answer, and no step waits for a lock. So a lock ends once its group and
 *	   the home both have a leader. A leader that queues a command only delays a message.
 *	8. The attempts of a batch share locks, but only the first one reads. They commit in their
 *	   order and without a gap, and each group applies their parts in that order. So 5 holds.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the decision is not replicated, so a new leader lacks it
 *	2  a part drops its lock when it has voted
 *	3  a coordinator aborts on its own after it has sent DECIDE
 *	4  the home forgets a decision without finishing its parts again
 *	5  the home forgets a decision before the deadline
 *	6  ASK answers "abort" and does not store it
 *	7  a verdict holds for a part with any ticket
 *	8  the home does not look for the reply in the session
 *	9  the home does not store the verdict of a refused DECIDE
 *	10 the home commits after the deadline
 *	11 the home ignores the locks on its own key
 *	12 ASK waits for a decision of the coordinator
 *	13 the home commits an attempt of a batch without the one before
 *	14 a part of a batch is committed before the earlier one
 *	15 a coordinator sends DECIDE before the whole batch has voted
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  both transactions commit           2  the retry of a committed write is aborted
 *	3  a commit is forgotten              4  a late PREPARE follows the end of a commit
 *	5  the sweep finishes a commit        6  one FINISH commits two parts
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define ATTEMPTS 3

/* The parts that the copies of a PREPARE may make: two for the first COPIED attempts. */
#ifndef COPIED
#define COPIED 1
#endif
#define TICKETS(a) (a < COPIED -> 2 : 1)

#define TXN(a)   (a / 2)
#define HOME(a)  (TXN(a) * second_home)
#define OTHER(a) (1 - HOME(a))
#define LOCK(a)  (1 << a)

/* A batch has the attempts 0 and 2. Its deadlines may pass apart, which only adds behaviours. */
#define FOLLOWS(a)    (is_batch && a == 2)
#define SHARED(a)     (FOLLOWS(a) -> LOCK(0) : 0)
#define MAY_DECIDE(a) (!is_batch || a == 1 || phase[2 - a] != PREPARING || mutant == 15)

/* phase of the coordinator */
#define PREPARING 0
#define DECIDING  1
#define GIVEN_UP  2

/* decision, and verdict */
#define NONE   0
#define ABORT  1
#define COMMIT 2

/* Ticket 0 stands for any, and only with ABORT. */
#define FINISH(ticket, verdict) (1 << (2 * ticket + verdict - 1))

byte mutant = MUTANT;
byte reach = REACH;
bit second_home;
bit is_batch;

byte value[2];
byte lock[2]; /* a bit for each attempt */
bit replied[2];
byte commits;

byte phase[ATTEMPTS];
byte tickets[ATTEMPTS]; /* given so far */
byte part[ATTEMPTS];    /* its ticket; 0: none */
byte found[ATTEMPTS];
byte decision[ATTEMPTS];
byte named[ATTEMPTS];
bit is_late[ATTEMPTS];
byte finishes[ATTEMPTS];
bit may_forget[ATTEMPTS];

hidden byte verdict;
hidden byte each;

/* ---- the group of the part: lib/store/machine/shard/machine_commit.c ---- */

inline prepare(a)
{
	assert(!(reach == 4 && decision[a] == COMMIT));
	tickets[a]++;
	part[a] = tickets[a];
	found[a] = (FOLLOWS(a) -> 0 : value[OTHER(a)]);
	lock[OTHER(a)] = (mutant == 2 -> 0 : lock[OTHER(a)] | LOCK(a))
}

/* Forgets the commands for the ticket of the part, which can have no effect any more. */
inline end_part(e, result)
{
	assert(result != COMMIT || (decision[e] == COMMIT && part[e] == named[e]));
	value[OTHER(e)] = (result == COMMIT -> found[e] + 1 : value[OTHER(e)]);
	lock[OTHER(e)] = lock[OTHER(e)] & ~LOCK(e);
	finishes[e] = finishes[e] & ~(FINISH(part[e], ABORT) | FINISH(part[e], COMMIT));
	found[e] = 0;
	part[e] = 0
}

/* A part of attempt 0 is the older one, because the lock of attempt 2 would have refused it. */
inline finish(a, ticket, how)
{
	if
	:: part[a] != 0 && (ticket == part[a] || ticket == 0) ->
		if
		:: FOLLOWS(a) && how == COMMIT && part[0] != 0 && mutant != 14 ->
			assert(!(reach == 6));
			end_part(0, COMMIT)
		:: else
		fi;
		end_part(a, how)
	:: else
	fi
}

inline send_finish(a, ticket)
{
	if
	:: ticket == part[a] && verdict != NONE -> finishes[a] = finishes[a] | FINISH(ticket, verdict)
	:: else
	fi
}

/* ---- the home: the same file ---- */

inline commit(a)
{
	assert(!replied[TXN(a)]);
	found[a] = (FOLLOWS(a) -> commits : found[a]);
	assert(value[HOME(a)] == commits && part[a] == named[a] && found[a] == commits);
	value[HOME(a)]++;
	commits++;
	replied[TXN(a)] = 1;
	decision[a] = COMMIT;
	assert(!(reach == 1 && commits == 2))
}

inline decide(a)
{
	if
	:: decision[a] == NONE && (!is_late[a] || mutant == 10) ->
		if
		:: (replied[TXN(a)] && mutant != 8) || (lock[HOME(a)] != 0 && mutant != 11) ||
		   (FOLLOWS(a) && decision[0] != COMMIT && mutant != 13) ->
			assert(!(reach == 2 && replied[TXN(a)]));
			decision[a] = (mutant == 9 -> NONE : ABORT)
		:: else -> commit(a)
		fi
	:: else
	fi;
	verdict = (decision[a] == COMMIT -> COMMIT : ABORT)
}

inline ask(a, ticket)
{
	if
	:: decision[a] == NONE && !is_late[a] && mutant != 6 && mutant != 12 -> decision[a] = ABORT
	:: else
	fi;
	verdict = (decision[a] == COMMIT && (ticket == named[a] || mutant == 7) -> COMMIT : ABORT);
	verdict = (decision[a] == NONE && mutant == 12 -> NONE : verdict)
}

/* ---- what may happen to one attempt ---- */

#define MAY_FORGET(a) (decision[a] != NONE && (is_late[a] || mutant == 5))

inline step(a)
{
	if
	/* The coordinator: lib/cluster/shard/commit.c. It may get the vote of any copy of PREPARE. */
	:: d_step { phase[a] == PREPARING && tickets[a] >= 1 -> phase[a] = DECIDING; named[a] = 1 }
	:: d_step { phase[a] == PREPARING && tickets[a] >= 2 -> phase[a] = DECIDING; named[a] = 2 }
	:: d_step {
		phase[a] == PREPARING || (phase[a] == DECIDING && mutant == 3) ->
		phase[a] = (phase[a] == PREPARING -> GIVEN_UP : DECIDING);
		finishes[a] = finishes[a] | FINISH(0, ABORT)
	}

	/* Commands arrive. A PREPARE that meets a lock, or its own part, changes nothing. */
	:: d_step {
		part[a] == 0 && tickets[a] < TICKETS(a) && (lock[OTHER(a)] & ~SHARED(a)) == 0 ->
		prepare(a)
	}
	:: d_step { phase[a] == DECIDING && MAY_DECIDE(a) -> decide(a); send_finish(a, named[a]) }
	:: d_step { finishes[a] & FINISH(0, ABORT) -> finish(a, 0, ABORT) }
	:: d_step { finishes[a] & FINISH(part[a], ABORT) -> finish(a, part[a], ABORT) }
	:: d_step { finishes[a] & FINISH(part[a], COMMIT) -> finish(a, part[a], COMMIT) }

	/* Questions of a coordinator or of the part's leader, at any time: lib/cluster/shard/sweep.c. */
	:: d_step { tickets[a] >= 1 -> ask(a, 1); send_finish(a, 1) }
	:: d_step { tickets[a] >= 2 -> ask(a, 2); send_finish(a, 2) }

	/* The leader of the home. A confirmed FINISH lets it send FORGET. */
	:: d_step { !is_late[a] -> is_late[a] = 1 }
	:: d_step {
		!may_forget[a] && MAY_FORGET(a) ->
		if
		:: decision[a] == COMMIT && mutant != 4 -> finish(a, named[a], COMMIT)
		:: else
		fi;
		may_forget[a] = 1
	}
	:: d_step {
		may_forget[a] && MAY_FORGET(a) ->
		assert(!(reach == 3 && decision[a] == COMMIT));
		decision[a] = NONE
	}
	:: d_step { mutant == 1 -> decision[a] = NONE }
	fi
}

inline check_keys()
{
	assert(lock[0] != 0 || value[0] == commits);
	assert(lock[1] != 0 || value[1] == commits)
}

inline sweep()
{
	for (each : 0 .. ATTEMPTS - 1) {
		if
		:: part[each] != 0 ->
			ask(each, part[each]);
			assert(!(reach == 5 && verdict == COMMIT));
			if
			:: verdict != NONE -> finish(each, part[each], verdict)
			:: else
			fi
		:: else
		fi
	};
	assert(lock[0] == 0 && lock[1] == 0)
}

init
{
#ifdef FROM_ENVIRONMENT
	/* One program then checks all mutants. Compiling takes longer than a search. */
	c_code { now.mutant = atoi(getenv("MUTANT")); now.reach = atoi(getenv("REACH")); };
#endif
	if
	:: mutant < 13 && reach < 6 -> second_home = 0
	:: mutant < 13 && reach < 6 -> second_home = 1
	:: is_batch = 1
	fi;
	do
	:: step(0)
	:: step(1)
	:: step(2)
	:: d_step { check_keys() }
	:: d_step { sweep(); check_keys() }
	od
}
