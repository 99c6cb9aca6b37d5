/*
 * SPDX-License-Identifier: Apache-2.0
 *
 * A host lease belongs to one boot (lib/workload/host/run/boot.h, lib/workload/leader/decide/boot.h).
 * Two machines have the identity of one member, whose node owns an exclusive service. Each machine
 * may crash, shut down, restart its member, and boot from any image of either disk. Both reach the
 * leader at any time. services.pml has the requests that take time, and the moves between nodes.
 *
 * The claim: the unit never runs on both machines.
 *
 * MUTANT 1  the leader renews the lease for any boot
 *        2  the leader replaces a boot when its lease has expired, without the time to stop
 *        3  the leader renews a lease while it replaces the boot
 *        4  a boot says that it has ended while its unit runs
 *        5  a restarted member keeps the id of a boot that has ended
 *        6  a boot whose predecessor has ended claims the lease, whichever boot the record names
 *        7  a new leader counts silence from before its election
 *        8  a boot that has ended can still start its unit
 * REACH  1  a boot starts the unit after a clean shutdown, without a fence
 *        2  the leader replaces a boot
 *        3  a member restarts, and renews the lease of its running unit
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define LEASE 1
#define STOP  1
#define FENCE (LEASE + STOP - (MUTANT == 2))

#define OTHER(m) (1 - (m))

byte recorded;  /* lease_boot of the node's record; 0: none */
byte replacing; /* the boot in the leader's pending transaction; 0: none */
byte silent;    /* since the last renewal, or the election */
byte image;     /* "boot-ended" in an image of a disk */

byte id[2];    /* of the machine's boot */
byte ended[2]; /* its file "boot-ended" */
byte hold[2];  /* what is left of its lease */
bool unit[2];
bool retired[2];

bool is_clean, has_restarted[2]; /* for REACH */

#define IS_USED(n)                                                                            \
	(n == recorded || n == replacing || n == image || n == id[0] || n == id[1] ||         \
		n == ended[0] || n == ended[1])

/* A digest never repeats. An id that nothing remembers serves as a new one. */
inline new_id()
{
	id[m] = 0;
	fresh = 1;
	do
	:: IS_USED(fresh) -> fresh++
	:: else -> break
	od;
	id[m] = fresh;
	fresh = 0
}

inline boot(file)
{
	unit[m] = false; hold[m] = 0; retired[m] = false; has_restarted[m] = false;
	ended[m] = file;
	new_id()
}

inline pass(m)
{
	if
	:: hold[m] > 0 -> hold[m]--
	:: else -> unit[m] = false /* the guard has killed it after STOP */
	fi
}

active [2] proctype machine()
{
	byte m = _pid, fresh;

	d_step { new_id() };
end:	do
	/* Each write of the record makes the leader's pending transaction fail. */
	:: d_step { !retired[m] && (recorded == 0 || (ended[m] != 0 &&
			(recorded == ended[m] || MUTANT == 6))) ->
		is_clean = (REACH == 1 && recorded != 0 && silent == 0);
		recorded = id[m]; replacing = 0 }
	:: d_step { !retired[m] && (recorded == id[m] || MUTANT == 1) &&
			(replacing == 0 || MUTANT == 3) ->
		assert(!(has_restarted[m] && unit[m]));
		hold[m] = LEASE; silent = 0 }
	:: d_step { recorded != 0 && recorded != id[m] && replacing == 0 && silent >= FENCE ->
		replacing = id[m] }
	:: d_step { hold[m] > 0 && (!retired[m] || MUTANT == 8) ->
		unit[m] = true;
		assert(!unit[OTHER(m)]);
		assert(!is_clean) }
	:: d_step { unit[m] -> unit[m] = false }
	/* The shutdown: the gate closes, and the file follows when the unit is down. */
	:: d_step { recorded == id[m] -> retired[m] = true }
	:: d_step { retired[m] && (!unit[m] || MUTANT == 4) -> ended[m] = id[m] }
	/* A restart of the member. The hold that has closed the gate stays in effect. */
	:: d_step {
		if
		:: ended[m] == id[m] && MUTANT != 5 -> new_id()
		:: else -> has_restarted[m] = (REACH == 3)
		fi;
		hold[m] = (retired[m] && !unit[m] -> 0 : hold[m]);
		retired[m] = false }
	:: d_step { image = ended[m] }
	:: d_step { boot(ended[m]) }
	:: d_step { boot(image) }
	od
}

active proctype leader()
{
end:	do
	:: d_step { replacing != 0 ->
		assert(REACH != 2);
		recorded = replacing; replacing = 0; is_clean = false }
	:: d_step { replacing = 0 }
	:: d_step { replacing = 0; silent = (MUTANT == 7 -> FENCE : 0) } /* an election */
	:: d_step { pass(0); pass(1); silent = (silent < FENCE -> silent + 1 : silent) }
	od
}
