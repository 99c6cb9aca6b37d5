/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of one host with shared data (systemd/units/guard/note.h). Spin checks that the host cannot
 * write any more when another one starts. services.pml shows when that happens: after the host has
 * reported the stop, or after the fence. "tests/models/check.sh late 10 4" checks all states, and
 * that each mutant fails.
 *
 *	process  the unit has one, which may survive SIGKILL for any time
 *	dirty    the kernel has unwritten pages, which outlast the process and the unmount
 *	sent     a request of a killed process is still on its way to the server
 *	mounted  a part is up
 *	age      ticks since the lease or the guard ended; the fence has passed at FENCE
 *
 * The prober may hang at each step, and systemd may be paused, so no tick waits for them.
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the host is never reset
 *	2  the host is reset one tick too late
 *	3  a killed process counts as ended
 *	4  the proof needs no sync
 *	5  the sync comes before the last process has ended
 *	6  the proof needs no answer of the server
 *	7  the proof ignores the parts
 *	8  the gate lets the unit start although the note is closed
 *	9  a proof outlasts a start
 *	10 a stop is reported while the note exists
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a reset                                2  a failover without a reset
 *	3  a reported stop                        4  a start that opens a closed note again
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define RESET (2 + (MUTANT == 2))
#define FENCE 3

/* proof: the last step that has succeeded */
#define NOTHING   0
#define DEAD      1
#define UNMOUNTED 2
#define SYNCED    3
#define ANSWERED  4

bool note, closed, process, killed, dirty, sent, mounted;
bool owns = true, lease = true, was_prepared, was_reset;
byte proof, age;

#define MAY_WRITE (process || dirty || sent || mounted)
#define IS_DEAD   (!process || (MUTANT == 3 && killed) || MUTANT == 5)

active proctype host()
{
	do
	/* ---- a start, also by hand or by Restart= ---- */
	:: d_step { owns && lease ->
		assert(REACH != 4 || !(note && closed));
		note = true; closed = false; mounted = true; was_prepared = true;
		proof = (MUTANT == 9 -> proof : NOTHING); }
	:: d_step { owns && lease && was_prepared && !process && (!closed || MUTANT == 8) ->
		process = true; killed = false; }
	/* ---- the unit and the kernel; a write that has begun goes on after the kill ---- */
	:: d_step { process -> dirty = true; }
	:: d_step { process -> sent = true; }
	:: d_step { process -> killed = true; }
	:: d_step { process -> process = false; killed = false; }
	:: d_step { dirty -> dirty = false; }
	:: d_step { sent -> sent = false; }
	:: d_step { mounted -> mounted = false; }
	/* ---- a stop, and the end of the lease ---- */
	:: d_step { owns -> owns = false; }
	:: d_step { lease -> lease = false; }
	:: d_step { note -> closed = true; }
	/* ---- the prober ---- */
	:: d_step { note && closed && proof == NOTHING && IS_DEAD -> proof = DEAD; }
	:: d_step { proof == DEAD && (!mounted || MUTANT == 7) -> proof = UNMOUNTED; }
	:: d_step { proof == UNMOUNTED && (!dirty || MUTANT == 4) -> proof = SYNCED; }
	:: d_step { proof == SYNCED && (!sent || MUTANT == 6) && (MUTANT != 5 || !process) ->
		proof = ANSWERED; }
	:: d_step { proof == ANSWERED && closed -> note = false; proof = NOTHING; }
	:: d_step { proof != NOTHING -> proof = NOTHING; } /* it is restarted */
	/* ---- the killer ---- */
	:: d_step { MUTANT != 1 && note && age >= RESET ->
		assert(REACH != 1);
		note = false; process = false; killed = false; dirty = false; sent = false;
		mounted = false; proof = NOTHING; was_reset = true; }
	od;
}

active proctype next_owner()
{
	do
	:: d_step { !owns && (!note || (MUTANT == 10 && !process && !mounted)) ->
		assert(REACH != 3 || !was_prepared || was_reset);
		assert(!MAY_WRITE); }
	:: d_step { age >= FENCE ->
		assert(REACH != 2 || !was_prepared || was_reset);
		assert(!MAY_WRITE); }
	od;
}

active proctype time()
{
	do
	:: d_step { !lease && age < FENCE && (MUTANT == 1 || !note || age < RESET) -> age++; }
	od;
}
