/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of the waits of transactions over groups: lib/cluster/shard/commit_order.c and
 * wait_queue.h. commit.pml shows that transactions are safe whenever their commands arrive. This
 * model shows that they end.
 *
 * Each group has one lock. Three transactions each need any of the groups, and have any of these as
 * their home, or the system group. One that needs only its home is a write to a single group.
 *
 *	tests/models/lock_order.sh   checks all states, and that each mutant fails
 *
 * Spin checks:
 *
 *	order          an attempt waits only in a group above all groups in which it has a lock
 *	no deadlock    all transactions commit, although no wait times out
 *	no refusal     an ordered attempt that has got its locks commits
 *	no starvation  with FOREVER, each client begins a new transaction after its commit, and the
 *	               first client commits again and again. A wait may time out as soon as one other
 *	               transaction has got the lock, so each queue counts as too long
 *
 * An intent and a prepared part are the same here: a lock in the leader's queue. The lock of a home
 * is shared with other homes, because their writes need no time. The model leaves out readers,
 * batches, and several locks in one group, which an attempt gets all at once.
 *
 * Why it holds for any number of groups and transactions:
 *
 *	1. A waiter waits for a holder, or for an older waiter in the same group. A holder waits only
 *	   in a higher group. So each chain of waits ends at an attempt that does not wait.
 *	2. A transaction keeps its age when it is retried, so only a finite number are older.
 *	3. No waiter passes the oldest transaction. By 1, the holders before it end. So it commits.
 *
 * MUTANT removes one rule; the check must then fail:
 *	1  the home has no place in the order: DECIDE waits for it last, as in cluster version 4
 *	2  a first attempt waits, although it prepares its groups in any order
 *	3  the home has no place in the order, and DECIDE gives up instead of waiting (FOREVER)
 *	4  a retry queues as the youngest (FOREVER)
 *	5  an ordered attempt keeps the higher locks that it has got without a wait
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef GROUPS
#define GROUPS 3
#endif

#define CLIENTS 3
#define BIT(g)  (1 << (g))

byte needs[CLIENTS]; /* a bit for each group, like the next one */
byte holds[CLIENTS];
byte home[CLIENTS];      /* 0: the system group */
byte waits_in[CLIENTS];  /* a group; 0: it does not wait */
byte rank[CLIENTS];      /* 0 is the oldest */
bit is_ordered[CLIENTS]; /* otherwise optimistic */
bit is_passed[CLIENTS];  /* another transaction has got the lock during the wait */
bit has_committed;       /* the last step was a commit of the first client */

hidden byte u;
hidden byte group;

#define PARTS(t)          (needs[t] & ~BIT(home[t]))
#define CONFLICT(t, o, g) (t != o && (home[t] != g || home[o] != g))
#define HOLDS(t, o, g)    (CONFLICT(t, o, g) && (holds[o] & BIT(g)))
#define AHEAD(t, o, g)    (CONFLICT(t, o, g) && waits_in[o] == g && rank[o] < rank[t])
#define IS_HELD(t, g)     (HOLDS(t, 0, g) || HOLDS(t, 1, g) || HOLDS(t, 2, g))
#define MAY_TAKE(t, g)    (!IS_HELD(t, g) && !AHEAD(t, 0, g) && !AHEAD(t, 1, g) && !AHEAD(t, 2, g))

/* ---- the leader of a group: lib/cluster/shard/wait_queue.c ---- */

inline take(t, g)
{
	holds[t] = holds[t] | BIT(g);
#ifdef FOREVER
	for (u : 0 .. CLIENTS - 1) {
		is_passed[u] = (u != t && (is_passed[u] || (waits_in[u] == g && CONFLICT(t, u, g))))
	};
#endif
	waits_in[t] = 0
}

/* The mutants lack the assertion, so they show what the order prevents. */
inline enqueue(t, g)
{
	assert(MUTANT != 0 || holds[t] < BIT(g));
	waits_in[t] = g
}

inline become_youngest(t)
{
	for (u : 0 .. CLIENTS - 1) {
		rank[u] = rank[u] - (rank[u] > rank[t])
	};
	rank[t] = CLIENTS - 1
}

/* ---- the coordinator: lib/cluster/shard/commit_order.c ---- */

/* The locks that an attempt gets before DECIDE. A home below a part needs an intent. */
#define IS_LOW(t)     (home[t] != 0 && PARTS(t) > BIT(home[t]))
#define HAS_INTENT(t) (is_ordered[t] && IS_LOW(t) && MUTANT != 1 && MUTANT != 3)
#define TO_LOCK(t)    ((HAS_INTENT(t) -> needs[t] : PARTS(t)) & ~holds[t])
#define LOWEST(bits)  (bits & BIT(1) -> 1 : (bits & BIT(2) -> 2 : 3))

#define IS_ACTIVE(t)    (needs[t] != 0 && waits_in[t] == 0)
#define DECIDE_WAITS(t) (home[t] != 0 && (!IS_LOW(t) || MUTANT == 1) && !(holds[t] & BIT(home[t])))

inline retry(t)
{
#if MUTANT == 4
	become_youngest(t);
#endif
	holds[t] = 0;
	waits_in[t] = 0;
	is_passed[t] = 0;
	is_ordered[t] = 1
}

/* An optimistic attempt asks all parts at once, so in any order. So does an ordered one that has a
 * lock, but it is not refused. */
inline try_part(t, g)
{
	IS_ACTIVE(t) && (TO_LOCK(t) & BIT(g)) && (!is_ordered[t] || (holds[t] != 0 && MAY_TAKE(t, g)));
	has_committed = 0;
	if
	:: MAY_TAKE(t, g) -> take(t, g)
	:: !MAY_TAKE(t, g) && MUTANT == 2 -> enqueue(t, g)
	:: else -> retry(t)
	fi
}

inline decide(t)
{
	has_committed = 0;
	if
	:: DECIDE_WAITS(t) -> group = home[t]; enqueue(t, group)
	:: !DECIDE_WAITS(t) && home[t] != 0 && IS_HELD(t, home[t]) ->
		assert(MUTANT != 0 || !is_ordered[t]);
		retry(t)
	:: else ->
		holds[t] = 0;
		is_ordered[t] = 0;
#ifdef FOREVER
		become_youngest(t);
		has_committed = (t == 0)
#else
		needs[t] = 0;
		home[t] = 0
#endif
	fi
}

/* A first attempt is ordered or optimistic, by which step it takes first. */
proctype client(byte t)
{
	do
	:: d_step {
		IS_ACTIVE(t) && (is_ordered[t] || holds[t] == 0) && TO_LOCK(t) != 0 ->
		has_committed = 0;
		is_ordered[t] = 1;
		group = LOWEST(TO_LOCK(t));
		holds[t] = (MUTANT == 5 -> holds[t] : holds[t] & (BIT(group) - 1));
		enqueue(t, group)
	}
	:: d_step { try_part(t, 1) }
	:: d_step { try_part(t, 2) }
	:: d_step { try_part(t, 3) }
	:: d_step {
		waits_in[t] != 0 && MAY_TAKE(t, waits_in[t]) ->
		has_committed = 0;
		group = waits_in[t];
		take(t, group)
	}
	:: d_step { is_passed[t] -> has_committed = 0; retry(t) }
	:: d_step { IS_ACTIVE(t) && TO_LOCK(t) == 0 -> decide(t) }
	:: needs[t] == 0 -> break
	od
}

init
{
	byte t;
	byte i;

	atomic {
		for (t : 0 .. CLIENTS - 1) {
			for (i : 1 .. GROUPS) {
				if
				:: needs[t] = needs[t] | BIT(i)
				:: home[t] == 0 -> needs[t] = needs[t] | BIT(i); home[t] = i
				:: i < GROUPS || needs[t] != 0
				fi
			};
			rank[t] = t;
			run client(t)
		}
	}
}

#ifdef FOREVER
ltl no_starvation { []<> has_committed }
#endif
