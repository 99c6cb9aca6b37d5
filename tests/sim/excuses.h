/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The excuses of the three rules of availability.h: the states in which a rule does not judge a
 * service. A judge returns or books an excuse wherever it holds or restarts a rule's clock, and
 * tally.h counts the time. `sim-excuses` prints the table.
 *
 * To add an excuse, give it a name here and a row in excuses.c.
 */
#ifndef SIM_EXCUSES_H
#define SIM_EXCUSES_H

#include <stdint.h>

enum sim_rule { SIM_RULE_TRUTH, SIM_RULE_RECOVERY, SIM_RULE_HARM, SIM_RULES };

enum sim_excuse {
	SIM_JUDGED, /* no excuse: the rule holds, or its documented deadline runs */
	/* Whole runs, and kinds of services. */
	SIM_EXCUSE_OTHER_MUTANT,
	SIM_EXCUSE_CROWD,
	SIM_EXCUSE_REGIONS,
	SIM_EXCUSE_OTHER_UNIT,
	/* The cluster. */
	SIM_EXCUSE_NO_QUORUM,
	SIM_EXCUSE_NEW_LEADER,
	SIM_EXCUSE_SLOT_MOVES,
	SIM_EXCUSE_UNCONFIRMED_SLOTS,
	SIM_EXCUSE_LEADERS_WRITE,
	SIM_EXCUSE_SHORT_LIMIT,
	SIM_EXCUSE_RESTORED,
	/* A host. */
	SIM_EXCUSE_HOST_FAULT,
	SIM_EXCUSE_RECONNECT,
	SIM_EXCUSE_BAD_LINK,
	SIM_EXCUSE_SLOW_DISK,
	SIM_EXCUSE_REPLICA_LAGS,
	SIM_EXCUSE_HOST_LAGS_IN_GROUP,
	SIM_EXCUSE_NO_MEMBER,
	SIM_EXCUSE_MANAGER_HANGS,
	SIM_EXCUSE_SHUTDOWN,
	SIM_EXCUSE_GUARD_COUNTDOWN,
	SIM_EXCUSE_FENCE_AGENT,
	SIM_EXCUSE_PROBATION,
	SIM_EXCUSE_BOOT_WAIT,
	SIM_EXCUSE_SUSPENSION,
	SIM_EXCUSE_OLD_VERSION,
	SIM_EXCUSE_UNFIT_HOST,
	/* What operators want. */
	SIM_EXCUSE_NOT_WANTED,
	SIM_EXCUSE_COMMAND,
	SIM_EXCUSE_DRAIN,
	SIM_EXCUSE_MAINTENANCE,
	SIM_EXCUSE_STAY,
	SIM_EXCUSE_NO_CHECK,
	SIM_EXCUSE_ROLLOUT,
	SIM_EXCUSE_SURPLUS,
	/* A service. */
	SIM_EXCUSE_NO_INSTANCE,
	SIM_EXCUSE_NEW_RECORD,
	SIM_EXCUSE_NO_FIT,
	SIM_EXCUSE_MIGRATION,
	SIM_EXCUSE_DEPENDENCY,
	SIM_EXCUSE_GATE,
	SIM_EXCUSE_DATA,
	SIM_EXCUSE_UNIT_FAULT,
	SIM_EXCUSE_FAILURES,
	SIM_EXCUSE_VM_FAULT,
	SIM_EXCUSE_FAILED_CHECK,
	SIM_EXCUSE_NO_READY_COPY,
	SIM_EXCUSE_PARTNER_MOVES,
	SIM_EXCUSE_JOINS_COLOCATION,
	/* Faults of the product. */
	SIM_EXCUSE_UNKNOWN_COPY,
	SIM_EXCUSE_UNKNOWN_DATA,
	SIM_EXCUSE_CLONE_STAYS,
	SIM_EXCUSES
};

/* How long an excuse may last: as long as this, plus the row's time. */
enum sim_bound {
	/* A fault that the simulator has injected, or an operator's command. tally.h fails a run in
	 * which the excuse lasts longer. */
	SIM_WHILE_FAULT,
	/* A state that the simulator or an operator has set up, or that another rule bounds. The
	 * excuse ends with that state. */
	SIM_WHILE_SETUP
};

struct sim_excuse_row {
	const char *name;
	unsigned
		rules; /* a bit for each enum sim_rule. 0: it is for an operator or another judge */
	const char *promise; /* the page below docs/, and its section */
	enum sim_bound bound;
	unsigned plus_s;
	const char *when;
	const char *product_fault; /* that the excuse covers; NULL: none */
};

const struct sim_excuse_row *sim_excuse_row(enum sim_excuse excuse);
const char *sim_rule_name(enum sim_rule rule);

static inline enum sim_excuse sim_first_excuse(enum sim_excuse a, enum sim_excuse b)
{
	return a != SIM_JUDGED ? a : b;
}

/* A rule's clock starts again at this time, for this excuse. The time may be in the future. */
struct sim_restart {
	uint64_t at_ns;
	enum sim_excuse excuse;
};

/* Keeps the later of the two restarts. */
static inline void sim_restart_at(
	struct sim_restart *restart, uint64_t at_ns, enum sim_excuse excuse)
{
	if (at_ns > restart->at_ns) {
		*restart = (struct sim_restart){.at_ns = at_ns, .excuse = excuse};
	}
}

static inline void sim_restart_merge(struct sim_restart *restart, struct sim_restart other)
{
	sim_restart_at(restart, other.at_ns, other.excuse);
}

#endif
