/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of docs/design/drbd.md. Spin checks that a copy is promoted only if it has all
 * acknowledged writes. "tests/models/check.sh drbd 6 1" checks all states, and that each mutant
 * fails. It assumes that there is one Primary at a time (fence.pml), that the Primary's disk does
 * not fail, and that DRBD resyncs in the right direction. A host that crashes is back at once.
 *
 *	listed, last   the record: data_nodes, and the node of the stamp
 *	has, cached    a copy has all acknowledged writes; some only in the cache of its disk
 *	rejoins        it was attached again, and has not met its peer since
 *	step           of a host's "current again": it has read the record, the state, or both
 *	changed        the record has changed since that host read it
 *
 * MUTANT removes one rule of the protocol; the check must then fail:
 *	1  the handler writes nothing if the peer is not listed
 *	2  the monitor reads the state before the record
 *	3  writes resume before the handler has recorded
 *	4  a Secondary that was attached again is promoted alone
 *	5  a promotion without a connection records nothing
 *	6  a node that is not listed is promoted
 * REACH asserts that an event never happens; the check must fail, which shows that it does:
 *	1  a failover to a copy that became current again
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef REACH
#define REACH 0
#endif

#define NONE     2
#define OTHER(h) (1 - (h))

/* step */
#define IDLE  0
#define FIRST 1
#define BOTH  2

bool listed[2], has[2] = true, cached[2], rejoins[2], diskless[2], changed[2];
byte step[2];
byte primary = 0, last = 0;
bool in_sync, suspended, recorded;

inline write_record() {
	changed[0] = (step[0] != IDLE);
	changed[1] = (step[1] != IDLE)
}

inline lose_link() {
	suspended = suspended || (in_sync && primary != NONE);
	in_sync = false
}

proctype host(byte h) {
end:	do
	/* The service, and the disks. */
	:: atomic { primary == h && !suspended ->
		if
		:: in_sync -> cached[OTHER(h)] = true
		:: else -> has[OTHER(h)] = false
		fi }
	:: atomic { cached[h] -> cached[h] = false }

	/* Faults. A write of a crashed host may still be on its way to the leader. */
	:: atomic { in_sync -> lose_link() }
	:: atomic { primary != h && !diskless[h] && (primary != NONE || last != h) ->
		diskless[h] = true; in_sync = false }
	:: atomic {
		if
		:: primary == h -> primary = NONE; suspended = false; recorded = false
		:: else
		fi;
		lose_link();
		has[h] = has[h] && !cached[h];
		cached[h] = false; diskless[h] = false; rejoins[h] = true }

	/* DRBD connects, and resyncs. It then ignores the exit code of a handler that still runs. */
	:: atomic { !in_sync && !diskless[0] && !diskless[1] && has[h] ->
		has[OTHER(h)] = true; rejoins[0] = false; rejoins[1] = false;
		in_sync = true; suspended = false; recorded = false }

	/* The handler. */
	:: atomic { primary == h && suspended && !recorded && listed[h] ->
		if
		:: MUTANT == 1 && !listed[OTHER(h)]
		:: else -> write_record()
		fi;
		listed[OTHER(h)] = false; recorded = true }
	:: atomic { primary == h && suspended && (recorded || MUTANT == 3) ->
		suspended = false; recorded = false }

	/* Current again. */
	:: atomic { step[h] == IDLE && listed[h] && (MUTANT != 2 || in_sync) -> step[h] = FIRST }
	:: atomic { step[h] == FIRST && (MUTANT == 2 || in_sync) ->
		step[h] = BOTH; changed[h] = changed[h] && MUTANT != 2 }
	:: atomic { step[h] == BOTH ->
		if
		:: !changed[h] -> listed[OTHER(h)] = true; write_record()
		:: else
		fi;
		step[h] = IDLE; changed[h] = false }

	/* A migration or a failover. */
	:: atomic { primary == h && !suspended -> primary = NONE }
	:: atomic { primary == NONE && !diskless[h] && (listed[h] || MUTANT == 6) &&
			(!rejoins[h] || last == h || !listed[OTHER(h)] || MUTANT == 4) ->
		assert(has[h]);
		assert(REACH != 1 || h == 0 || in_sync);
		listed[OTHER(h)] = listed[OTHER(h)] && (in_sync || MUTANT == 5);
		write_record();
		primary = h; last = h; rejoins[h] = false; cached[h] = false }
	od
}

init {
	atomic { listed[0] = true; run host(0); run host(1) }
}
