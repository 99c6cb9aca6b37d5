/*
 * SPDX-License-Identifier: Apache-2.0
 *
 * A leader tells its successor for how long a host has been silent (lib/workload/leader/loop/handover.h).
 * One host, and the leaders of the terms 0 to 2. A message may be late or lost, and a leader may learn
 * late that it is deposed. services.pml has what a host does during its lease.
 *
 * The claim: no leader counts a silence that is longer than the time since the arrival of the last
 * renewal that any leader has granted. The wait of services.pml is then long enough.
 *
 * MUTANT 1  a leader sends while it can still grant renewals
 *        2  a leader uses the message of any earlier term
 *        3  a renewal at the successor does not end the inherited silence
 *        4  a leader sends the time since its election, and forgets its renewals
 * REACH  1  a wait ends sooner than without the message
 *        2  a silence passes through two handovers
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define TERMS 3
#define MAX   3 /* times stay there */
#define NONE  255

#define UP(t) if :: t < MAX -> t++ :: else fi

byte term;    /* the latest one that has a leader. Only that leader can grant a renewal */
byte truth;   /* since the last granted renewal has arrived */

bool leads[TERMS];     /* in its own view */
bool renewed[TERMS];   /* a renewal has arrived in this term */
byte led[TERMS];       /* since its election */
byte own[TERMS];       /* since its election or the last renewal */
byte inherited[TERMS] = NONE; /* what it was told, and the time for which it has led since */
byte sent[TERMS] = NONE;

#define USES(t)    (inherited[t] != NONE && (!renewed[t] || MUTANT == 3) && inherited[t] > own[t])
#define SILENCE(t) (USES(t) -> inherited[t] : own[t])

inline pass(t)
{
	if
	:: leads[t] ->
		UP(led[t]);
		UP(own[t]);
		UP(inherited[t])
	:: else
	fi
}

proctype leader(byte t)
{
end:	do
	:: d_step { leads[t] -> /* a renewal arrives; a deposed leader notes it, and cannot grant it */
		renewed[t] = true;
		own[t] = 0;
		if :: t == term -> truth = 0 :: else fi }
	:: d_step { leads[t] && sent[t] == NONE ->
		sent[t] = (MUTANT == 4 -> led[t] : SILENCE(t));
		leads[t] = MUTANT == 1 }
	:: d_step { t > 0 && sent[t - 1] != NONE && inherited[t] == NONE -> inherited[t] = sent[t - 1] }
	:: d_step { MUTANT == 2 && t == 2 && sent[0] != NONE -> inherited[t] = sent[0] }
	:: d_step { t == term + 1 -> term = t; leads[t] = true }
	:: d_step { leads[t] && t == term -> /* its decision is committed */
		assert(SILENCE(t) <= truth);
		assert(!(REACH == 1 && SILENCE(t) == MAX && led[t] < MAX));
		assert(!(REACH == 2 && t == 2 && SILENCE(t) > led[1] + led[2])) }
	od
}

init
{
	atomic { leads[0] = true; run leader(0); run leader(1); run leader(2) };
end:	do
	:: d_step { UP(truth); pass(0); pass(1); pass(2) }
	od
}
