/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/service/table.h"

#include "core/base/assert.h"

#include <blixard/record.h>

/* Limits a rule to up to seven values of a column. A rule covers each value of the other columns.
 */
#define ONLY(column, prefix, ...)                                                                  \
	[BLX__COLUMN_##column] = (uint16_t)~BITS(                                                  \
		prefix, __VA_ARGS__, COUNT, COUNT, COUNT, COUNT, COUNT, COUNT, COUNT)
#define BITS(p, a, b, c, d, e, f, g, ...)                                                          \
	(1U << p##a | 1U << p##b | 1U << p##c | 1U << p##d | 1U << p##e | 1U << p##f | 1U << p##g)

#define RECORD(...)       ONLY(RECORD, BLX__RECORD_IS_, __VA_ARGS__)
#define WANTED(...)       ONLY(WANTED, BLX__WANTED_, __VA_ARGS__)
#define OWNER(...)        ONLY(OWNER, BLX__OWNER_IS_, __VA_ARGS__)
#define HOLDER(...)       ONLY(HOLDER, BLX__HOLDER_, __VA_ARGS__)
#define STAY(...)         ONLY(STAY, BLX__STAY_IS_, __VA_ARGS__)
#define BAR(...)          ONLY(BAR, BLX__BAR_, __VA_ARGS__)
#define REPORTED(...)     ONLY(REPORTED, BLX__REPORTED_, __VA_ARGS__)
#define ORIGIN(...)       ONLY(ORIGIN, BLX__ORIGIN_, __VA_ARGS__)
#define DEMAND(...)       ONLY(DEMAND, BLX__DEMAND_, __VA_ARGS__)
#define TROUBLE(...)      ONLY(TROUBLE, BLX__TROUBLE_, __VA_ARGS__)
#define ELSEWHERE(...)    ONLY(ELSEWHERE, BLX__ELSEWHERE_, __VA_ARGS__)

#define DO(name)          BLX__ACT_##name
#define WAIT(name)        BLX__ACT_WAIT, BLX__AWAIT_##name
#define REVOKE(why, text) BLX__ACT_REVOKE, BLX__AWAIT_NOTHING, BLX_REASON_##why, text

#define DEADLINE_TEXT                                                                              \
	"the deadline of the node's drain has passed: stopped, waiting for another node"
#define PROBATION_TEXT "its host keeps losing its lease: moving to another node"

/* clang-format off */
#define MANAGED    WANTED(RUN, STOP)
#define UNMANAGED  RECORD(SOUND), WANTED(NOTHING)
#define TO_RUN     RECORD(SOUND), WANTED(RUN)
#define TO_STOP    RECORD(SOUND), WANTED(STOP)
#define OWNED      OWNER(SHUTDOWN, FLAPPING, OVERDUE, DRAINING, UNSTEADY, STEADY)
#define NOT_OVERDUE OWNER(SHUTDOWN, FLAPPING, DRAINING, UNSTEADY, STEADY)
#define HELD       HOLDER(LIVE, LEASELESS, UNGUARDED, FENCED, WAIVED, FORMER, SILENT)
#define UNOWNED    RECORD(SOUND), MANAGED, OWNER(NONE)
#define UNCLEAR    HOLDER(WAIVED, FORMER, SILENT, STOPPING)
#define CURRENT    STAY(SUSPENDED, NONE)
#define STARTABLE  TO_RUN, OWNER(NONE), HOLDER(NONE, DETACHED)
#define ORDINARY   TO_RUN, STAY(NONE), BAR(NONE)
#define ALIVE      ORDINARY, HOLDER(LIVE)
#define STAYING_UP OWNER(OVERDUE, DRAINING, UNSTEADY, STEADY)
#define TOLERABLE  TROUBLE(NO_CARRIER, OTHER, NONE)
#define NO_TIMEOUT DEMAND(PARTNER, PROGRAM, UNCERTAIN, NONE)
#define DRAINED    ALIVE, OWNER(DRAINING)
#define UP         REPORTED(RUNNING, STARTING)
#define LINKED     TROUBLE(OTHER, NONE)
#define AT_HOME    ALIVE, OWNER(UNSTEADY, STEADY)

const struct blx__service_rule blx__service_rules[] = {
	/* == The record comes first */
	/* All other rules compare the names of nodes. */
	{{RECORD(NAMESAKE)}, DO(FORGET_HOST)},
	/* The unit may not run there at all. */
	{{RECORD(ADOPTING), MANAGED}, WAIT(ADOPTION)},
	/* The unit is not interrupted. */
	{{RECORD(ADOPTED), MANAGED}, DO(ADOPT)},
	/* The service continues from where it is. */
	{{RECORD(STRAY, RETURNED), MANAGED}, DO(REPAIR)},
	/* The migration also handles a stop, and a lost host. */
	{{RECORD(MIGRATING), MANAGED}, WAIT(MIGRATION)},
	/* The record is a client's own. */
	{{RECORD(ADOPTING, ADOPTED, STRAY, RETURNED, MIGRATING), WANTED(NOTHING)}, WAIT(WISH)},

	/* == The cluster does not manage the service */
	/* It runs nowhere. */
	{{UNMANAGED, OWNER(NONE), REPORTED(RETIRED, DOWN)}, DO(REST)},
	/* Its last node stays needed. */
	{{UNMANAGED, OWNER(NONE), UP}, WAIT(WISH)},
	/* Likewise. */
	{{UNMANAGED, OWNED}, WAIT(WISH)},

	/* == The service has no owner, but may still run */
	/* The time since its last renewal then proves the stop. */
	{{UNOWNED, UNCLEAR, STAY(OFF)}, DO(END_WAIVER)},
	/* The record tells the operator what to confirm. */
	{{UNOWNED, UNCLEAR, STAY(OUTDATED)}, DO(UPDATE_STAY)},
	/* No time proves that it has stopped. */
	{{UNOWNED, HOLDER(WAIVED), CURRENT}, WAIT(CONFIRMATION)},
	/* The record may be older than the last start. */
	{{UNOWNED, HOLDER(FORMER), CURRENT}, WAIT(RECOVERY)},
	/* The host's guard stops the unit. */
	{{UNOWNED, HOLDER(SILENT), CURRENT}, WAIT(FENCE)},
	/* A stop that hangs must not lead to a second run. */
	{{UNOWNED, HOLDER(STOPPING), CURRENT}, WAIT(STOP)},
	/* These holders are owners. */
	{{UNOWNED, HOLDER(LIVE, LEASELESS, UNGUARDED, FENCED)}, DO(IMPOSSIBLE)},

	/* == The service is to stop */
	/* Also in maintenance, and if it is down: its host may just be restarting it. */
	{{TO_STOP, OWNED}, REVOKE(NONE, NULL)},
	/* It is called stopped only when that is true. */
	{{TO_STOP, OWNER(NONE), HOLDER(DETACHED)}, WAIT(STOP)},
	/* A report or the fence proves the stop. */
	{{TO_STOP, OWNER(NONE), HOLDER(NONE), REPORTED(DOWN, RUNNING, STARTING)}, DO(RETIRE)},
	/* It has stopped as requested. */
	{{TO_STOP, OWNER(NONE), HOLDER(NONE), REPORTED(RETIRED)}, DO(REST)},

	/* == The service is to run, and needs a node */
	/* A node's maintenance holds only what may run there. */
	{{STARTABLE, BAR(MAINTENANCE)}, DO(END_MAINTENANCE)},
	/* The guest would have no network. */
	{{STARTABLE, BAR(ADDRESS)}, WAIT(ADDRESS)},
	/* A package may have started the unit on any host. */
	{{STARTABLE, BAR(GATES)}, WAIT(GATES)},
	/* An empty or old directory must not pass for its data. */
	{{STARTABLE, BAR(DATA)}, DO(LOCATE_DATA)},
	/* No exclusive run is left. */
	{{STARTABLE, BAR(NONE)}, DO(PLACE)},

	/* == The service is to run and has an owner: waivers, data and maintenance */
	/* A host that is alive after all then stops it. */
	{{TO_RUN, OWNED, HELD, STAY(OFF)}, DO(END_WAIVER)},
	/* The host reads its maintenance from this record. */
	{{TO_RUN, OWNED, HELD, STAY(OUTDATED)}, DO(UPDATE_STAY)},
	/* Also in maintenance, because it would run on old data. */
	{{TO_RUN, OWNED, HELD, CURRENT, BAR(DATA)},
		REVOKE(NONE, "its node does not have the current copy of its data")},
	/* The operator has asked for this restart. */
	{{TO_RUN, OWNED, HELD, STAY(SUSPENDED), BAR(NONE), DEMAND(TIMEOUT)}, DO(AGREE)},
	/* No failure, drain or lost host moves it. */
	{{TO_RUN, OWNED, HELD, STAY(SUSPENDED), BAR(NONE), NO_TIMEOUT}, WAIT(MAINTENANCE)},
	/* These bars are defined only without an owner. */
	{{TO_RUN, OWNED, HELD, CURRENT, BAR(MAINTENANCE, ADDRESS, GATES)}, DO(IMPOSSIBLE)},
	/* So are these holders. */
	{{TO_RUN, OWNED, HOLDER(NONE, DETACHED, STOPPING)}, DO(IMPOSSIBLE)},

	/* == The service is to run, and its owner is lost */
	/* The owner keeps the service if it returns in time. */
	{{ORDINARY, OWNER(SHUTDOWN, OVERDUE, DRAINING, UNSTEADY, STEADY), HOLDER(SILENT)},
		WAIT(FENCE)},
	/* This owner does not get it back. The fence goes on. */
	{{ORDINARY, OWNER(FLAPPING), HOLDER(SILENT)}, REVOKE(NODE_DRAINED, PROBATION_TEXT)},
	/* No time proves that it has stopped. */
	{{ORDINARY, OWNED, HOLDER(WAIVED)}, WAIT(CONFIRMATION)},
	/* The record may be older than the last start. */
	{{ORDINARY, OWNED, HOLDER(FORMER)}, WAIT(RECOVERY)},
	/* An exclusive service is dead there, and a shared one may run twice. */
	{{ORDINARY, OWNED, HOLDER(FENCED)}, DO(FAIL_OVER)},
	/* No lease ends that run, so a first start with its gates follows. */
	{{ORDINARY, OWNED, HOLDER(UNGUARDED)}, REVOKE(NONE, NULL)},
	/* A host with a lease is better. */
	{{ORDINARY, OWNED, HOLDER(LEASELESS), ELSEWHERE(YES)}, DO(FAIL_OVER)},
	/* The operator has set that limit. */
	{{ORDINARY, OWNER(OVERDUE), HOLDER(LEASELESS), ELSEWHERE(NO)},
		REVOKE(NODE_DRAINED, DEADLINE_TEXT)},
	/* The operator has asked for this restart. */
	{{ORDINARY, NOT_OVERDUE, HOLDER(LEASELESS), ELSEWHERE(NO), DEMAND(TIMEOUT)}, DO(AGREE)},
	/* It may still answer there. A deployment replaces its copy. */
	{{ORDINARY, NOT_OVERDUE, HOLDER(LEASELESS), ELSEWHERE(NO), NO_TIMEOUT}, WAIT(LEASE)},

	/* == The service is to run, and must leave its live owner */
	/* The host keeps the order of the stops. */
	{{ALIVE, OWNER(SHUTDOWN)}, REVOKE(NODE_DRAINED, "its host shuts down")},
	/* Each lapse stops it or hides it from clients, and no single one leads to a failover. */
	{{ALIVE, OWNER(FLAPPING)}, REVOKE(NODE_DRAINED, PROBATION_TEXT)},
	/* Clients must reach a ready copy. */
	{{ALIVE, STAYING_UP, TROUBLE(OUTRANKED)}, REVOKE(NONE, NULL)},
	/* The host may be the cause. */
	{{ALIVE, STAYING_UP, TROUBLE(FAILURES)},
		REVOKE(FAILED_TOO_OFTEN, "failed too often: moving to another node")},
	/* No restart there would help. */
	{{ALIVE, STAYING_UP, TROUBLE(NO_PORT)}, REVOKE(UNIT_UNAVAILABLE, NULL)},
	/* Likewise. */
	{{ALIVE, STAYING_UP, TROUBLE(NO_UNIT)},
		REVOKE(UNIT_UNAVAILABLE, "its node cannot run the unit: moving to another node")},
	/* Another node has the program already. */
	{{ALIVE, STAYING_UP, TROUBLE(NO_PROGRAM)},
		REVOKE(NONE, "its node has not fetched the program: moving to another node")},
	/* The operator has set that limit, also if no other node fits. */
	{{ALIVE, OWNER(OVERDUE), TOLERABLE}, REVOKE(NODE_DRAINED, DEADLINE_TEXT)},

	/* == The service is to run, and its live owner is drained */
	/* Only a service that runs can migrate. */
	{{DRAINED, TOLERABLE, REPORTED(RETIRED, DOWN), ELSEWHERE(YES)},
		REVOKE(NODE_DRAINED, "its node is drained")},
	/* The operator has asked for this restart. */
	{{DRAINED, TOLERABLE, REPORTED(RETIRED, DOWN), ELSEWHERE(NO), DEMAND(TIMEOUT)}, DO(AGREE)},
	/* Its host goes on restarting it. */
	{{DRAINED, TOLERABLE, REPORTED(RETIRED, DOWN), ELSEWHERE(NO), NO_TIMEOUT}, WAIT(CAPACITY)},
	/* The operator has asked for this restart. */
	{{DRAINED, TOLERABLE, UP, DEMAND(TIMEOUT)}, DO(AGREE)},
	/* Nobody reaches it, so it does not wait for its turn. */
	{{DRAINED, TROUBLE(NO_CARRIER), UP, NO_TIMEOUT}, DO(FIND_CARRIER)},
	/* A run is never moved. */
	{{DRAINED, LINKED, UP, NO_TIMEOUT, ORIGIN(JOB)}, WAIT(RUN)},
	/* Nor is a copy. */
	{{DRAINED, LINKED, UP, NO_TIMEOUT, ORIGIN(DEPLOYMENT)}, WAIT(REPLACEMENT)},
	/* It runs on until its target is ready. */
	{{DRAINED, LINKED, REPORTED(RUNNING), NO_TIMEOUT, ORIGIN(SINGLE)}, DO(DRAIN)},
	/* It may need its partner to start at all. */
	{{DRAINED, LINKED, REPORTED(STARTING), DEMAND(PARTNER), ORIGIN(SINGLE)}, DO(JOIN_PARTNER)},
	/* It migrates when it runs. */
	{{DRAINED, LINKED, REPORTED(STARTING), DEMAND(PROGRAM, UNCERTAIN, NONE), ORIGIN(SINGLE)},
		WAIT(HOST)},

	/* == The service is to run, and its live owner is not drained */
	/* The fence counts with the agreed timeout, so that changes only while nothing runs. */
	{{AT_HOME, TOLERABLE, DEMAND(TIMEOUT)}, DO(AGREE)},
	/* Nobody reaches it. */
	{{AT_HOME, TROUBLE(NO_CARRIER), NO_TIMEOUT}, DO(FIND_CARRIER)},
	/* Its failures may be those of the wrong node. */
	{{AT_HOME, LINKED, DEMAND(PARTNER)}, DO(JOIN_PARTNER)},
	/* Nothing stops for a program that has not come. */
	{{AT_HOME, LINKED, DEMAND(PROGRAM)}, WAIT(PROGRAM)},
	/* The partner may yet come to this node. */
	{{AT_HOME, LINKED, DEMAND(UNCERTAIN)}, WAIT(PARTNER)},
	/* No other node would be better, or none fits. */
	{{AT_HOME, TROUBLE(OTHER), DEMAND(NONE)}, WAIT(HOST)},
	/* Time alone may change its situation. */
	{{ALIVE, OWNER(UNSTEADY), TROUBLE(NONE), DEMAND(NONE)}, WAIT(HOST)},
	/* The next step is that of its host. */
	{{ALIVE, OWNER(STEADY), TROUBLE(NONE), DEMAND(NONE)}, DO(REST)},
};
/* clang-format on */

#define RULES_COUNT (sizeof blx__service_rules / sizeof blx__service_rules[0])

_Static_assert(RULES_COUNT <= 8 * sizeof(struct blx__rule_set), "a set has a bit for each rule");

const size_t blx__service_rules_count = RULES_COUNT;

const uint8_t blx__column_sizes[BLX__COLUMNS] = {BLX__RECORD_IS_COUNT, BLX__WANTED_COUNT,
	BLX__OWNER_IS_COUNT, BLX__HOLDER_COUNT, BLX__STAY_IS_COUNT, BLX__BAR_COUNT,
	BLX__REPORTED_COUNT, BLX__ORIGIN_COUNT, BLX__DEMAND_COUNT, BLX__TROUBLE_COUNT,
	BLX__ELSEWHERE_COUNT};

static void add_rule(struct blx__rule_set *set, size_t rule)
{
	set->words[rule / 64] |= UINT64_C(1) << rule % 64;
}

void blx__rule_index_init(struct blx__rule_index *index)
{
	*index = (struct blx__rule_index){.all = {{0}}};
	for (size_t i = 0; i < RULES_COUNT; i++) {
		const struct blx__service_rule *rule = &blx__service_rules[i];

		PRE((rule->act == BLX__ACT_WAIT) == (rule->await != BLX__AWAIT_NOTHING));

		add_rule(&index->all, i);
		add_rule(&index->taking[rule->act], i);
		for (size_t column = 0; column < BLX__COLUMNS; column++) {
			PRE(blx__column_sizes[column] <= BLX__COLUMN_VALUES_MAX);

			for (unsigned value = 0; value < blx__column_sizes[column]; value++) {
				bool is_excluded = (rule->excludes[column] >> value & 1) != 0;

				add_rule(is_excluded ? &index->asking[column]
						     : &index->covering[column][value],
					i);
			}
		}
	}
}
