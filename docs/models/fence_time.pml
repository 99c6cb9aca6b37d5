/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of the time to fence of one running service, which may change at any moment
 * (host/decide/fence_limit.h), and of its floating address (guard/sweep.h). services.pml and
 * fence.pml take a fixed time as given. Spin checks here that neither a process nor the address is
 * left when the time in the record has passed. "tests/models/check.sh fence_time 10 4" checks all
 * states, and that each mutant fails.
 *
 *	promise, running, owned   the record: its time, its reported state, and whether it is to run
 *	pending, is_own           the oldest write in flight, and whether this process sent it
 *	later                     a second one, of this process; the first to commit voids the other
 *	wanted                    what the settings ask for
 *	ceiling, limit            the agent's memory, and the guard's list
 *	hold, over                the ticks until the end of the lease, and since then
 *	silent                    the ticks since the leader granted a lease
 *	lifetime                  the ticks for which the kernel keeps the address
 *
 * A write depends on the record as it was read, so a stale replica only makes writes fail. A
 * countdown kills in the tick in which it finds its time over, and needs one to notice a new limit.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  a shorter time is promised before the guard has it
 *	2  it is promised after the end of the lease
 *	3  the guard gets a longer time before the record has it
 *	4  the guard gets a longer time while a shorter promise is in flight
 *	5  a restarted member forgets the limit that it finds
 *	6  a graceful stop gets its stop timeout back
 *	7  a start after a reboot ignores the promise
 *	8  a promise comes with the report of a start
 *	9  the guard leaves the address to the kernel
 *	10 a host with an old guard, which removes no address, promises a short time
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a failover after the short time    2  the limit rises again under a running unit
 *	3  a graceful stop is cut short       4  the guard removes the address
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif
#ifndef LEASE
#define LEASE 1
#endif

#define SHORT 1
#define LONG  3 /* the stop timeout, which the kernel can keep */

#define MIN(a, b) ((a) < (b) -> (a) : (b))

byte promise = LONG, wanted = LONG, limit = LONG, ceiling = LONG;
byte pending, later; /* 0: none */
bool running, owned = true, is_own, is_old;
bool up, ending, unseen; /* unseen: the countdown has not read the limit yet */
byte hold, over, silent, lifetime;

#define TARGET (!up -> promise : (is_old && MUTANT != 10 -> LONG : wanted))
#define MAY_PROMISE                                                                    \
	(TARGET >= promise || (owned && (running || MUTANT == 8) &&                    \
		(hold > 0 || MUTANT == 2) && (limit <= TARGET || MUTANT == 1)))
#define TO_HOLD                                                                        \
	(MUTANT == 3 -> TARGET : MIN(MIN(TARGET, promise), (MUTANT == 4 -> LONG : ceiling)))

inline committed()
{
	pending = 0; later = 0; is_own = false;
}

active proctype cluster()
{
	do
	:: d_step { !up && lifetime == 0 && promise == LONG && pending == 0 -> is_old = !is_old; }
	:: d_step { wanted = SHORT + LONG - wanted; }
	:: d_step { pending != 0 ->
		promise = pending; ceiling = (is_own && later == 0 -> pending : ceiling); committed(); }
	:: d_step { later != 0 -> promise = later; ceiling = later; committed(); }
	:: d_step { pending != 0 && is_own -> is_own = false; } /* its answer is lost */
	:: d_step { owned && up -> owned = false; committed(); } /* a graceful stop begins */
	:: d_step { silent > LEASE + promise ->
		assert(REACH != 1 || promise != SHORT);
		assert(!up && lifetime == 0); }
	od;
}

active proctype host()
{
	do
	:: d_step { hold = LEASE; silent = 0; }
	/* ---- the handshake ---- */
	:: d_step { owned && (hold > 0 || MUTANT == 2) && limit != TO_HOLD ->
		assert(REACH != 2 || !up || limit != SHORT);
		limit = TO_HOLD; unseen = ending; }
	:: d_step { MUTANT == 6 && !owned -> limit = LONG; }
	:: d_step { up && MAY_PROMISE && pending == 0 ->
		pending = TARGET; is_own = true; ceiling = MIN(ceiling, pending); }
	:: d_step { up && MAY_PROMISE && pending != 0 && !is_own && later == 0 ->
		later = TARGET; ceiling = MIN(ceiling, later); }
	:: d_step { running != up -> running = up; committed(); }
	/* ---- the unit and its address ---- */
	:: d_step { owned && !up && !running && !ending && hold > 0 &&
		(limit <= promise || MUTANT == 7) -> up = true; }
	:: d_step { up && hold > 0 && !ending -> lifetime = hold + LONG; }
	:: d_step { up -> up = false; }
	/* ---- the guard ---- */
	:: d_step { ending && lifetime > 0 && !is_old && MUTANT != 9 ->
		assert(REACH != 4); lifetime = 0; }
	:: d_step { ending && up && over >= limit && !unseen ->
		assert(REACH != 3 || owned || limit != SHORT); up = false; }
	:: d_step { ending && !up && (lifetime == 0 || is_old || MUTANT == 9) ->
		ending = false; over = 0; unseen = false; }
	/* ---- faults: the member is restarted, or the host ---- */
	:: d_step { later == 0 -> is_own = false; ceiling = (MUTANT == 5 -> LONG : limit); }
	:: d_step { later == 0 ->
		is_own = false; ceiling = LONG; limit = LONG; up = false; lifetime = 0;
		hold = 0; over = 0; ending = false; unseen = false; }
	od;
}

#define IS_DUE                                                                         \
	(ending && ((up && over >= limit && !unseen) || (lifetime > 0 && !is_old && MUTANT != 9)))

active proctype time()
{
	do
	:: d_step { !IS_DUE ->
		over = (ending -> MIN(over + 1, LONG) : 0); unseen = false;
		ending = (ending || hold == 1);
		hold = (hold > 0 -> hold - 1 : 0);
		lifetime = (lifetime > 0 -> lifetime - 1 : 0);
		silent = MIN(silent + 1, LEASE + LONG + 1); }
	od;
}
