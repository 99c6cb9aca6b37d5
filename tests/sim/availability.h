/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The judge that stands where a client stands. It asks the hosts which instances answer
 * (listeners.h), and holds the cluster to the rules and the times of docs/operate/failover.md. It
 * reads records only for what operators want, and for what the cluster claims.
 *
 *	availability.c            the polls, and the times
 *	availability_truth.c      what a member reports is what clients get
 *	availability_recovery.c   a service answers again, also while its fault lasts
 *	availability_harm.c       no instance that answers is taken away without a reason
 *	availability_vip.c        the address of the deployment follows a ready copy
 *	availability_vm.c         what the rules must know of VMs
 *	availability_waits.c      the hosts that fit a service, and why it may wait
 *	availability_colocation.c what the partners of a service change
 *
 * It judges every run of one cluster with services, copies or VMs. Wherever a rule does not judge
 * a service, the rule names an excuse of excuses.h, and tally.h counts the time.
 */
#ifndef SIM_AVAILABILITY_H
#define SIM_AVAILABILITY_H

#include "conditions.h"
#include "nemesis.h"
#include "outcomes.h"
#include "stopwatch.h"
#include "store/watch/history.h"
#include "tally.h"

/* The row "report" of docs/operate/failover.md, and the time to notice a lost carrier. */
#define SIM_REPORT_NS  (2 * SIM_S)
#define SIM_CARRIER_NS (5 * SIM_S)

enum sim_availability_counter {
	SIM_COUNT_CLAIMS,     /* of readiness, that were held against the hosts */
	SIM_COUNT_CORRECTED,  /* claims that the cluster took back in time */
	SIM_COUNT_CAUSES,     /* verdicts on a host with a lasting fault */
	SIM_COUNT_MISTAKES,   /* polls that found a broken list in the report of its host */
	SIM_COUNT_RECOVERIES, /* on time; the next ones are among them */
	SIM_COUNT_PAST_SILENT,
	SIM_COUNT_PAST_DISK,
	SIM_COUNT_PAST_CARRIER,
	SIM_COUNT_PAST_PROGRAM,
	SIM_COUNT_PAST_PORT,
	SIM_COUNT_STOPS,     /* of instances that answered, each with a reason */
	SIM_COUNT_TAKINGS,   /* likewise, by the leader */
	SIM_COUNT_KEPT,      /* polls that found an undisturbed instance reported as ready */
	SIM_COUNT_KEPT_LIST, /* of these, on a host with a broken list */
	SIM_COUNT_TALLY,     /* the first of the sums of tally.h, which have no names */
	SIM_AVAILABILITY_COUNTERS = SIM_COUNT_TALLY + SIM_TALLY_SUMS
};

const char *sim_availability_counter_name(unsigned i);

/* Why an instance does not answer: the rows of the table of events. */
enum sim_cause {
	SIM_CAUSE_EXIT,
	SIM_CAUSE_HANG,
	SIM_CAUSE_SILENT,
	SIM_CAUSE_DISK,
	SIM_CAUSE_CARRIER,
	SIM_CAUSE_PROGRAM,
	SIM_CAUSE_PORT,
	SIM_CAUSES
};

/* A unit on a host. */
struct sim_instance {
	uint64_t answered_ns;       /* the last time; 0: never */
	uint64_t answering_ns;      /* since when, without a break; 0: it does not answer */
	uint64_t unfit_ns;          /* when the host last lacked something for the unit */
	bool is_misreported;        /* as ready, by the leader at the last poll */
	uint64_t pending_ns;        /* since when the leader reports no cause for a lasting fault */
	struct sim_restart unheard; /* since when the host can write to the service's group */
	struct sim_restart unreported; /* and its group can take a new start of the service */
	uint64_t ready_ns;             /* when the leader last reported it as ready */
	bool was_hung;
	/* The service that is to run on here, and its token. Empty: none. */
	char service[BLX_NAME_SIZE];
	uint64_t epoch;
	uint64_t settled_ns; /* since when its record says so */
};

/* A service or a deployment lacks an instance that it could have. */
struct sim_gap {
	uint64_t since_ns;         /* 0: it does not */
	struct sim_restart held;   /* the last restart of its times, also from before the gap */
	struct sim_restart paused; /* likewise, the end of their last pause */
	struct sim_stopwatch watch;
	uint64_t elections;   /* of the conditions, at the last poll */
	unsigned hosts;       /* a bit for each host that has fitted since the pause */
	unsigned suited;      /* likewise since the restart, but for gray faults */
	unsigned causes;      /* a bit for each enum sim_cause */
	uint64_t pause_ns;    /* the longest that its records have asked for */
	uint64_t lease_ns;    /* likewise, of its hosts */
	uint64_t failover_ns; /* likewise: a new owner may agree on a shorter stop timeout */
	uint64_t move_ns;     /* likewise */
	uint64_t partners_ns; /* likewise, for the stops of the rest of its colocation */
	int64_t failures;     /* in its record at the last poll */
	int64_t retries;      /* failures within the gap */
};

/* The last record of a service, as far as it concerns the others of its colocation. */
struct sim_partner {
	char name[BLX_NAME_SIZE];
	char colocation[BLX_NAME_SIZE];
	char owner[BLX_NAME_SIZE];
	bool must_move;      /* it was reassigned, or has failed too often */
	uint64_t moving_ns;  /* when a record last said so */
	unsigned migrations; /* of it, that have not ended */
};

/* From the settings and the plan. */
struct sim_times {
	uint64_t lease_ns; /* or that of the owner of a claim, if it is longer */
	uint64_t degraded_ns;
	uint64_t failed_ns;
	uint64_t margin_ns;
};

/* Of availability_vip.c. */
struct sim_vip {
	unsigned ready;     /* a bit for each host with a ready copy, by the leader at this poll */
	unsigned answering; /* those of them whose copy does answer */
	uint64_t ready_ns[SIM_HOSTS_MAX]; /* since when the host has had one; 0: it has none */
	uint64_t misplaced_ns;            /* since when another host should have the address */
};

struct sim_availability {
	struct sim_cluster *cluster; /* borrowed; NULL: this run is not judged */
	struct sim_conditions conditions;
	struct sim_tally tally;
	enum sim_excuse unjudged; /* why this run is not judged */
	struct sim_times times;
	struct sim_event poll;
	unsigned polls;
	struct sim_instance instances[SIM_HOSTS_MAX][SIM_UNITS];
	char addresses[SIM_UNITS][BLX__IP_TEXT_SIZE]; /* floating, as defined last */
	bool is_truthful; /* at the last poll, the leader's verdicts were what clients got */
	bool has_record[SIM_UNITS];           /* of a plain service */
	uint64_t good_list_ns[SIM_HOSTS_MAX]; /* when the host's list was last without a mistake */
	/* Borrowed during a poll: the newest records of all groups. */
	const struct blx__tree *records;
	uint64_t stale_ns[SIM_HOSTS_MAX]; /* when its lag last showed in a record of a service */
	struct sim_partner partners[SIM_UNITS];
	/* Of availability_waits.c, at this poll. */
	unsigned takes_work;          /* a bit for each host */
	unsigned is_gray;             /* likewise: it takes none, but only for a gray fault */
	enum sim_excuse unsound_node; /* of any host with a node; SIM_JUDGED: all are sound */
	/* Of availability_recovery.c. */
	struct sim_restart disturbed[SIM_UNITS]; /* by an operator, or by a fault of the unit */
	uint64_t lost_ns[SIM_UNITS];             /* when an instance last ceased to answer */
	uint64_t by_hand;                        /* starts and stops so far */
	struct sim_gap gaps[SIM_UNITS];
	struct sim_gap copies_gap;
	char copies[SIM_HOSTS_MAX * SIM_UNITS][BLX_NAME_SIZE]; /* their names, at this poll */
	unsigned copies_count;
	struct sim_vip vip;
	struct sim_outcomes outcomes;
	/* Of availability_harm.c. */
	struct sim_restart
		leaving[SIM_HOSTS_MAX];   /* until when the node had to give up its services */
	bool is_resyncing[SIM_HOSTS_MAX]; /* by the probation in its record */
	struct sim_restart unrenewed[SIM_HOSTS_MAX]; /* when its lease last had a reason to lapse */
	uint64_t lagged_ns[SIM_HOSTS_MAX]; /* when it last lagged in a group with services */
	uint64_t known_ns[SIM_HOSTS_MAX];  /* its agent knows all changes before this */
	uint64_t mark_ns[SIM_HOSTS_MAX];   /* likewise, when it has applied the next index */
	uint64_t mark_index[SIM_HOSTS_MAX];
	uint64_t following_ns[SIM_HOSTS_MAX]; /* since when it follows all groups */
	int64_t copies_wanted;                /* -1: one on each node */
	int64_t copies_present;               /* that are wanted, and not withdrawn */
	int64_t copies_failures_max;          /* of the template; a copy's record lacks it */
	uint64_t surplus_ns;                  /* when these last were too many */
	struct sim_restart rolling; /* until when the deployment had a reason to withdraw copies */
	uint64_t counters[SIM_AVAILABILITY_COUNTERS];
};

/* Call when the cluster exists. */
void sim_availability_begin(struct sim_availability *judge, const struct sim_nemesis *nemesis);
void sim_availability_end(struct sim_availability *judge);

/* Some member was the first to apply this. */
void sim_availability_see(struct sim_availability *judge, const struct blx__change *change);

/* Returns whether, at the last poll, all that could answer did so, and the leader reported that. */
bool sim_availability_is_settled(const struct sim_availability *judge);

/* Returns the judge of the cluster. NULL: it has none now. */
struct sim_availability *sim_availability_of(const struct sim_cluster *cluster);

/* Books the current interval of a service, for a judge outside this one. */
void sim_availability_excuse(
	struct sim_cluster *cluster, const char *name, enum sim_rule rule, enum sim_excuse excuse);

/* ---- for the rules -------------------------------------------------------------- */

/* The record of a service or a copy, in the replica of a member. All is borrowed. */
struct sim_claim {
	const struct sim_member *member;
	const char *name;
	const struct blx__service *service;
	const struct blx__host *node; /* of its owner; NULL: none */
	unsigned unit;
	struct sim_member *host; /* its owner; NULL: none */
	bool has_outdated_group; /* the member's replica of the service's group is */
	int verdict;             /* enum blx_verdict */
	const char *cause;
};

/* Records are large, so each poll reuses them. */
struct sim_records {
	struct blx__service service;
	struct blx__host node;
};

/* Reads one of the newest records, during a poll. Returns false if there is none. */
bool sim_availability_read(
	const struct sim_availability *judge, int kind, const char *name, void *ret_record);

/* Gives the claim its service, which records has, and its host and node. */
void sim_claim_complete(const struct sim_availability *judge, const struct blx__tree *tree,
	struct sim_claim *claim, struct sim_records *records);

static inline uint64_t sim_later_ns(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns whether the member's replica of the group of that service's record is outdated. */
bool sim_has_outdated_group(
	const struct sim_member *member, const char *name, const struct blx__item *item);

/* Returns the newest host with that name; NULL: none. */
struct sim_member *sim_host_named(struct sim_cluster *cluster, const char *name);

enum sim_cause sim_cause_of(
	const struct sim_availability *judge, struct sim_member *host, unsigned unit);
const char *sim_cause_name(enum sim_cause cause);

/* Returns whether the host has all that the unit needs, as far as it can know before a start. */
bool sim_host_suits(
	const struct sim_availability *judge, const struct sim_member *host, unsigned unit);

/* Returns whether the host starts nothing, because a suspension has outlasted its lease. */
bool sim_host_doubts_lease(const struct sim_availability *judge, unsigned host);

/* The rows of the same names. A clock may be a tenth too slow, which sim_is_late() allows for. */
uint64_t sim_check_ns(const struct blx__service *service);
uint64_t sim_failover_ns(const struct sim_times *times, const struct blx__service *service);
uint64_t sim_move_ns(const struct blx__service *service);
bool sim_is_late(const struct sim_availability *judge, uint64_t since_ns, uint64_t bound_ns);

/* These three are called for each record: the first for any member, the second for the newest
 * records, the third for the leader. They return what the tally books for the current interval. */
enum sim_excuse sim_truth_judge(struct sim_availability *judge, const struct sim_claim *claim);
enum sim_excuse sim_recovery_judge(struct sim_availability *judge, const struct sim_claim *claim);
enum sim_excuse sim_harm_judge_report(
	struct sim_availability *judge, const struct sim_claim *claim);

/* For the newest records: of a copy, and of the address of the deployment. */
void sim_recovery_note_copy(struct sim_availability *judge, const struct sim_claim *claim);
void sim_vip_note_copy(struct sim_availability *judge, const struct sim_claim *claim);
enum sim_excuse sim_vip_judge(struct sim_availability *judge, const struct sim_claim *claim);
enum sim_excuse sim_recovery_judge_vip(
	struct sim_availability *judge, const struct sim_claim *claim, bool answers, bool could);
/* For any change of a copy. */
void sim_vip_see_copy(struct sim_availability *judge, const struct blx__service *before,
	const struct blx__service *after);
/* Returns the reason that the copies or the operator give the address to leave the host. */
enum sim_excuse sim_vip_excuse_leaving(const struct sim_availability *judge,
	const struct sim_member *host, const struct blx__service *after);

/* Call at each poll, after the records. */
void sim_truth_judge_lists(struct sim_availability *judge);
void sim_recovery_judge_copies(struct sim_availability *judge);
void sim_harm_poll(struct sim_availability *judge);

/* Returns how long a host that had a fault may still lose its lease, or count as failed. */
uint64_t sim_harm_aftermath_ns(const struct sim_availability *judge);

/* verb 0: the guard or PID 1 stops the unit, because the lease is over. */
void sim_harm_judge_stop(struct sim_availability *judge, struct sim_unit *unit, int verb);

/* A unit may have changed. Call before its instance is updated. */
void sim_recovery_see_unit(
	struct sim_availability *judge, const struct sim_unit *unit, bool answers);

/* A record that does not exist is zeroed. */
void sim_recovery_see_service(struct sim_availability *judge, unsigned unit,
	const struct blx__service *before, const struct blx__service *after);
void sim_harm_see_service(struct sim_availability *judge, const char *name,
	const struct blx__service *before, const struct blx__service *after);
void sim_harm_see_node(
	struct sim_availability *judge, const char *name, const struct blx__item *item);
void sim_harm_see_deployment(struct sim_availability *judge, const struct blx__item *item);

/* ---- for the rule of recovery --------------------------------------------------- */

/* Call at each poll, before the records. */
void sim_waits_poll(struct sim_availability *judge);

/* Returns whether the host suits the unit and takes work, and nothing is wrong with it. */
bool sim_host_fits(const struct sim_availability *judge, struct sim_member *host, unsigned unit);
unsigned sim_fitting_hosts(const struct sim_availability *judge, unsigned unit); /* bits */

enum sim_cause sim_cause_of_claim(
	const struct sim_availability *judge, const struct sim_claim *claim);

/* A command check does not know whose socket it reaches, so it only fails. Without a check or a
 * declared port, no host knows which port the program wants. */
enum sim_cause sim_cause_as_seen(const struct blx__service *service, enum sim_cause cause);

/* Returns whether the service leaves a dead link. That migration has a documented time. */
bool sim_service_flees(const struct sim_availability *judge, unsigned unit);

/* Return why the documents let the service wait: for any reason, and for one that also holds up the
 * rest of its colocation. */
enum sim_excuse sim_excuse_wait(
	const struct sim_availability *judge, const struct sim_claim *claim);
enum sim_excuse sim_excuse_placement(
	const struct sim_availability *judge, const struct sim_claim *claim);

/* The gap takes on the restarts and pauses of the service's host and group. */
void sim_gap_follow(
	const struct sim_availability *judge, struct sim_gap *gap, const struct sim_claim *claim);

/* The gap may last for the time that this fault of the service's host takes. */
void sim_gap_note_host(const struct sim_availability *judge, struct sim_gap *gap,
	const struct sim_claim *claim, enum sim_cause cause);

/* ---- colocations ---------------------------------------------------------------- */

void sim_colocation_see(struct sim_availability *judge, unsigned unit, const char *name,
	const struct blx__service *after);

/* Call when the record of a migration is made or removed. */
void sim_colocation_see_migration(
	struct sim_availability *judge, const struct blx__item *item, bool is_new);

/* Returns the reason that a partner gives the service to leave the host. */
enum sim_excuse sim_colocation_excuse_taking(const struct sim_availability *judge,
	const struct sim_member *host, unsigned unit, const struct blx__service *service);

/* Notes the partners in the service's gap, and takes the hosts out on which the service cannot run
 * with them. Returns why a partner lets the service wait. */
enum sim_excuse sim_colocation_note(
	struct sim_availability *judge, const struct sim_claim *claim, unsigned *hosts);

#endif
