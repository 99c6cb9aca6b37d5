/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader does about a service. A situation has one value in each column, and exactly one
 * rule covers it, so the order of the rules means nothing. Where several values of a column fit,
 * the first one counts. situation.c finds the values, and place/service.c takes the actions. Pure.
 *
 * docs/design/leader.md has the comments of these enums and the rules. After a change, run
 * "tests/docs/leader.py . --write".
 */
#ifndef BLX_PLAN_SERVICE_TABLE_H
#define BLX_PLAN_SERVICE_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What the record needs before any other decision. */
enum blx__record_state {
	BLX__RECORD_IS_NAMESAKE,  /* another member has taken the node of a host that it names */
	BLX__RECORD_IS_ADOPTING,  /* the service was adopted, and its owner has not yet reported
				   * whether the unit runs there */
	BLX__RECORD_IS_ADOPTED,   /* the service was adopted, and has no token yet */
	BLX__RECORD_IS_STRAY,     /* it names a migration that does not exist */
	BLX__RECORD_IS_RETURNED,  /* the owner of a sharded service was fenced, and is back before
				   * another node got the service */
	BLX__RECORD_IS_MIGRATING, /* a migration has the service */
	BLX__RECORD_IS_SOUND,     /* none of these */
	BLX__RECORD_IS_COUNT
};

/* What an operator, a job, a deployment or a VM wants of the service. */
enum blx__wanted {
	BLX__WANTED_RUN,     /* it is to run */
	BLX__WANTED_STOP,    /* it is to stop */
	BLX__WANTED_NOTHING, /* the record has no wish, so the cluster does not manage the service
			      */
	BLX__WANTED_COUNT
};

/* The node that has the service. */
enum blx__owner_state {
	BLX__OWNER_IS_NONE,     /* no node has it */
	BLX__OWNER_IS_SHUTDOWN, /* its host shuts down */
	BLX__OWNER_IS_FLAPPING, /* it is on probation, and has just lost its lease again. The
				 * service fits on a node without probation, and neither it nor one
				 * of its colocation is a job, a copy or unguarded, stays, or is in
				 * maintenance */
	BLX__OWNER_IS_OVERDUE,  /* it is drained, the drain's deadline has passed, and no service
				 * there that is "after" this one has yet to leave */
	BLX__OWNER_IS_DRAINING, /* it is drained */
	BLX__OWNER_IS_UNSTEADY, /* it is lost or in maintenance, or it is not the record's last
				 * node, or services are sharded and its renewals are overdue */
	BLX__OWNER_IS_STEADY,   /* none of these */
	BLX__OWNER_IS_COUNT
};

/* Who may still run the service. */
enum blx__holder_class {
	BLX__HOLDER_LIVE,      /* an owner that is not lost */
	BLX__HOLDER_LEASELESS, /* a lost owner that the leader still hears, and that runs a shared
				* service */
	BLX__HOLDER_UNGUARDED, /* a lost owner that has never bound the adopted unit to its lease */
	BLX__HOLDER_FENCED,    /* a lost owner that cannot run it any more: the fence has passed. A
				* shared service needs no fence, unless its record has no space to
				* remember another host */
	BLX__HOLDER_NONE,     /* nobody: it has no owner, and its last host has reported the stop or
			       * is fenced. No restore, recovery or promotion holds it up */
	BLX__HOLDER_DETACHED, /* likewise, but the service is shared, and its last host is not lost
			       * and has not reported the stop */
	BLX__HOLDER_WAIVED,   /* a lost or unknown host that may run it without a lease
			       * (on_quorum_loss: stay, or maintenance) */
	BLX__HOLDER_FORMER,   /* a host of the cluster before a restore, recovery or promotion */
	BLX__HOLDER_SILENT,   /* a lost host, until its fence has passed */
	BLX__HOLDER_STOPPING, /* a host that is not lost, from which the service was taken */
	BLX__HOLDER_COUNT
};

/* The waiver of the service's lease, and its maintenance. */
enum blx__stay_state {
	BLX__STAY_IS_OFF,      /* an operator or a fence agent has confirmed that the host with the
				* waiver is off, and the record has not followed */
	BLX__STAY_IS_OUTDATED, /* the record lacks the begin or end of its node's maintenance, or of
				* the wait for a waived holder, or a waiver of cluster version 5 */
	BLX__STAY_IS_SUSPENDED, /* the service or its node is in maintenance; never for a job */
	BLX__STAY_IS_NONE,      /* none of these */
	BLX__STAY_IS_COUNT
};

/* What keeps the service from running. */
enum blx__bar {
	BLX__BAR_MAINTENANCE, /* it has no owner, and still has the maintenance of its last node */
	BLX__BAR_ADDRESS,     /* it has no owner, and is the copy of a VM that lacks its address */
	BLX__BAR_GATES,       /* it has no owner, and some host has not confirmed before the first
			       * start that the unit does not run there */
	BLX__BAR_DATA,        /* it has no owner, and the node of its newest data is not yet in the
			       * record; or an owner that is not lost lacks the current copy */
	BLX__BAR_NONE,        /* none of these */
	BLX__BAR_COUNT
};

/* What the record says about the unit. */
enum blx__reported {
	BLX__REPORTED_RETIRED,  /* stopped, and the record names no node and no search for one */
	BLX__REPORTED_DOWN,     /* its host has reported Stopped or Failed, or it never ran */
	BLX__REPORTED_RUNNING,  /* its state is Running */
	BLX__REPORTED_STARTING, /* anything else */
	BLX__REPORTED_COUNT
};

/* What has created the service. */
enum blx__origin {
	BLX__ORIGIN_JOB,        /* a job, for its runs */
	BLX__ORIGIN_DEPLOYMENT, /* a deployment, as a copy or for its floating address */
	BLX__ORIGIN_SINGLE,     /* an operator or a VM */
	BLX__ORIGIN_COUNT
};

/* What a definition asks of a service that has an owner. */
enum blx__demand {
	BLX__DEMAND_TIMEOUT,   /* a restart with another stop timeout; the owner has the program */
	BLX__DEMAND_PARTNER,   /* a single service is to be "together-with" one on another node */
	BLX__DEMAND_PROGRAM,   /* such a restart, but the owner lacks the program, or a job holds it
				  back */
	BLX__DEMAND_UNCERTAIN, /* its partner is not on its node, and has none or is migrating; or a
				* job or copy is apart from its partner */
	BLX__DEMAND_NONE,      /* none of these */
	BLX__DEMAND_COUNT
};

/* What is wrong with the service on its owner. */
enum blx__trouble {
	BLX__TROUBLE_OUTRANKED,  /* it is a floating address, and another node has a better copy */
	BLX__TROUBLE_FAILURES,   /* it has failed failures_max times there, and as often as on all
				  * earlier nodes together; and it fits elsewhere */
	BLX__TROUBLE_NO_PORT,    /* it fails or is not ready, another server there has its port,
				  * and it fits elsewhere */
	BLX__TROUBLE_NO_UNIT,    /* it has been Failed for 0.5 s, the owner cannot run the unit or
				  * get the program, and it fits elsewhere */
	BLX__TROUBLE_NO_PROGRAM, /* it is down because the owner still fetches the program, it is no
				  * job, and it fits elsewhere */
	BLX__TROUBLE_NO_CARRIER, /* a single service runs, and the link of its address is down */
	BLX__TROUBLE_OTHER,      /* it has failed or waits for its program, or it has ports or an
				  * address and is not ready, or it is a floating address without
				  * a ready copy or on a drained node */
	BLX__TROUBLE_NONE,       /* none of these */
	BLX__TROUBLE_COUNT
};

/* Whether the service, with its colocation, fits on a node other than its owner. */
enum blx__elsewhere {
	BLX__ELSEWHERE_YES, /* it does */
	BLX__ELSEWHERE_NO,  /* it does not, or it is a copy, which is bound to its node */
	BLX__ELSEWHERE_COUNT
};

/* What the leader does. */
enum blx__act {
	BLX__ACT_REST,        /* nothing, however much time passes: the service is settled */
	BLX__ACT_WAIT,        /* nothing for now */
	BLX__ACT_FORGET_HOST, /* remove the replaced host from the record */
	BLX__ACT_ADOPT,  /* give the service a token if its unit runs on the owner, and no other
			  * service has that unit; otherwise take it from that node */
	BLX__ACT_REPAIR, /* remove the migration from the record, or let the owner run the
			  * service under its new leases */
	BLX__ACT_UPDATE_STAY, /* write the waiver, the maintenance and the reason into the record */
	BLX__ACT_END_WAIVER,  /* note that the host is off, and take the service from it */
	BLX__ACT_END_MAINTENANCE, /* remove the node's maintenance from the record */
	BLX__ACT_LOCATE_DATA,     /* if exactly one host has the data and all have answered, make it
				   * the preferred node; otherwise write what the start waits for */
	BLX__ACT_PLACE,        /* give it a node under a new token: the preferred one, its last one
				* for a plain start, or the best; nodes on probation, and those on
				* which it has failed, come last. If none fits, write why */
	BLX__ACT_FAIL_OVER,    /* give it another node under a new token. If none fits, take it
				* from its owner and write why */
	BLX__ACT_REVOKE,       /* take it from its owner, whose host then stops it */
	BLX__ACT_RETIRE,       /* write Stopped, and free its capacity */
	BLX__ACT_AGREE,        /* a shared service gets the new stop timeout. An exclusive one is
				* revoked, and then returns to its node with that timeout */
	BLX__ACT_DRAIN,        /* request a migration to the best other node, if one fits: by
				* priority, drain.parallel at a time, after the services that are
				* "after" it, and 30 s after a migration that has failed. If none
				* fits, it runs on, and each pass tries again */
	BLX__ACT_FIND_CARRIER, /* request a migration if another node fits; 5 s after one that has
				* failed */
	BLX__ACT_JOIN_PARTNER, /* if the partner's node fits: request a migration if the service
				* runs, 30 s after one that has failed; otherwise revoke it */
	BLX__ACT_IMPOSSIBLE,   /* the definitions exclude this situation, which is asserted */
	BLX__ACT_COUNT
};

/* What the leader waits for, and until when. */
enum blx__awaited {
	BLX__AWAIT_NOTHING,
	BLX__AWAIT_FENCE,    /* the fence of the silent host. Deadline: 5/4 x (lease + 2 x stop
			      * timeout) + fence.margin after its last renewal */
	BLX__AWAIT_STOP,     /* the host's report that the unit has stopped. No deadline while
			      * that host renews its lease, and otherwise its fence */
	BLX__AWAIT_RECOVERY, /* the end of the former cluster. Deadline: the fence of the longest
			      * lease; after a restore also each host's report or confirm-off */
	BLX__AWAIT_CONFIRMATION, /* the host's return, its fence agent, or an operator's confirm-off
				  * or confirm-stopped. No deadline */
	BLX__AWAIT_MAINTENANCE,  /* the end of the maintenance. No deadline */
	BLX__AWAIT_LEASE,        /* the owner's lease, or another node that fits. No deadline */
	BLX__AWAIT_ADOPTION,     /* the owner's report on the unit. Deadline: the owner is lost */
	BLX__AWAIT_MIGRATION,    /* the end of the migration, whose states have their deadlines */
	BLX__AWAIT_ADDRESS,      /* a free address in the VM's pool. No deadline */
	BLX__AWAIT_GATES,        /* each host's confirmation, or "start --force". No deadline */
	BLX__AWAIT_CAPACITY,     /* another node that fits. Deadline: that of the drain, if any */
	BLX__AWAIT_RUN,          /* the end of the job's run. Deadline: that of the drain, if any;
				  * the run then ends as Lost */
	BLX__AWAIT_REPLACEMENT,  /* the deployment, which replaces a copy. Deadline: that of the
				  * drain, if any */
	BLX__AWAIT_HOST,         /* the owner's host, which starts or restarts the unit. Deadline:
				  * that of the drain, if any */
	BLX__AWAIT_PROGRAM,      /* the owner's download of the program. No deadline */
	BLX__AWAIT_PARTNER,      /* a node for the partner. No deadline */
	BLX__AWAIT_WISH,         /* a start or stop by an operator. No deadline */
	BLX__AWAIT_COUNT
};

/* What the leader corrects in a record that no action of this pass has changed. */
enum blx__upkeep {
	BLX__UPKEEP_STATE, /* the state, the node or the placement record does not follow from the
			    * owner and its report: write them */
	BLX__UPKEEP_LEFT,  /* a shared service has left hosts that have not reported its stop:
			    * forget those whose members were removed */
	BLX__UPKEEP_UNREPORTED, /* an exclusive service has no owner and no reported stop: write the
				 * stop, if its last host was removed and is fenced */
	BLX__UPKEEP_ORPHAN,     /* its VM or deployment is gone: stop and remove the service */
	BLX__UPKEEP_USE,        /* its entry in the list of used capacity is wrong: write it */
	BLX__UPKEEP_GATES,   /* a first start waits, or a host runs the unit of a stopped service,
			      * or that has ended: write the reason. Note confirmed gates */
	BLX__UPKEEP_OUTCOME, /* a request needs no further step: write its outcome */
	BLX__UPKEEP_COUNT
};

enum blx__column {
	BLX__COLUMN_RECORD,
	BLX__COLUMN_WANTED,
	BLX__COLUMN_OWNER,
	BLX__COLUMN_HOLDER,
	BLX__COLUMN_STAY,
	BLX__COLUMN_BAR,
	BLX__COLUMN_REPORTED,
	BLX__COLUMN_ORIGIN,
	BLX__COLUMN_DEMAND,
	BLX__COLUMN_TROUBLE,
	BLX__COLUMN_ELSEWHERE,
	BLX__COLUMNS
};

#define BLX__COLUMN_VALUES_MAX 12

/* The number of values of each column. */
extern const uint8_t blx__column_sizes[BLX__COLUMNS];

struct blx__service_rule {
	uint16_t
		excludes[BLX__COLUMNS]; /* has the bit 1 << value for each value outside the rule */
	enum blx__act act;
	enum blx__awaited await; /* set exactly if the action is to wait */
	int reason;              /* enum blx_reason; what a revocation writes, with the next */
	const char *detail;      /* NULL: none, or the situation has it */
};

extern const struct blx__service_rule blx__service_rules[];
extern const size_t blx__service_rules_count;

/* ---- the search for a rule ---- */

#define BLX__RULE_SET_WORDS 2

/* Has a bit for each rule, by its index. */
struct blx__rule_set {
	uint64_t words[BLX__RULE_SET_WORDS];
};

struct blx__rule_index {
	struct blx__rule_set all;
	struct blx__rule_set covering[BLX__COLUMNS][BLX__COLUMN_VALUES_MAX];
	struct blx__rule_set asking[BLX__COLUMNS]; /* they exclude some value of the column */
	struct blx__rule_set taking[BLX__ACT_COUNT];
};

void blx__rule_index_init(struct blx__rule_index *index);

static inline struct blx__rule_set blx__rule_set_and(struct blx__rule_set a, struct blx__rule_set b)
{
	return (struct blx__rule_set){{a.words[0] & b.words[0], a.words[1] & b.words[1]}};
}

static inline bool blx__rule_sets_meet(struct blx__rule_set a, struct blx__rule_set b)
{
	return ((a.words[0] & b.words[0]) | (a.words[1] & b.words[1])) != 0;
}

/* Returns the rule of a set that has exactly one; otherwise NULL. */
static inline const struct blx__service_rule *blx__rule_set_only(struct blx__rule_set set)
{
	uint64_t word = set.words[0] | set.words[1];

	if (word == 0 || (word & (word - 1)) != 0 || (set.words[0] & set.words[1]) != 0) {
		return NULL;
	}
	return &blx__service_rules[(set.words[0] != 0 ? 0 : 64) + __builtin_ctzll(word)];
}

#endif
