/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one run is made of: all of it follows from the seed (a swarm: each seed
 * leaves out some faults and exaggerates others), unless it is set by hand.
 */
#ifndef SIM_PLAN_H
#define SIM_PLAN_H

#include "core/base/rng.h"
#include "sim/world/env.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__image;

/* What can be done to a cluster; bits of plan.faults. */
enum sim_fault {
	SIM_FAULT_PARTITION = 1 << 0,     /* two sides, both ways */
	SIM_FAULT_ONE_WAY = 1 << 1,       /* some links, one way each */
	SIM_FAULT_ISOLATE = 1 << 2,       /* one member */
	SIM_FAULT_SLOW = 1 << 3,          /* links */
	SIM_FAULT_RESET = 1 << 4,         /* connections */
	SIM_FAULT_KILL = 1 << 5,          /* processes */
	SIM_FAULT_POWER = 1 << 6,         /* hosts */
	SIM_FAULT_STOP = 1 << 7,          /* in good order */
	SIM_FAULT_PAUSE = 1 << 8,         /* processes */
	SIM_FAULT_STALL = 1 << 9,         /* disks */
	SIM_FAULT_DISK = 1 << 10,         /* errors of writes and reads */
	SIM_FAULT_FULL = 1 << 11,         /* disks */
	SIM_FAULT_CLOCK = 1 << 12,        /* rates, and jumps of the wall clock */
	SIM_FAULT_MEMBERS = 1 << 13,      /* join, promote, demote, remove */
	SIM_FAULT_TRANSFER = 1 << 14,     /* leadership */
	SIM_FAULT_WIPE = 1 << 15,         /* a member's disk is lost, or rots */
	SIM_FAULT_GHOST = 1 << 16,        /* a lost disk is replaced by one with the old identity */
	SIM_FAULT_RELOADS = 1 << 17,      /* of systemd are slow, and another program queues them */
	SIM_FAULT_HANG = 1 << 18,         /* of PID 1 */
	SIM_FAULT_BUS = 1 << 19,          /* D-Bus is stopped */
	SIM_FAULT_SLOW_STOP = 1 << 20,    /* units ask for more time, or stop one after the other */
	SIM_FAULT_SUSPEND = 1 << 21,      /* hosts, with their monotonic clocks */
	SIM_FAULT_SHUTDOWN = 1 << 22,     /* hosts, cleanly */
	SIM_FAULT_ENABLED = 1 << 23,      /* units run on several hosts before they are services */
	SIM_FAULT_MISSING = 1 << 24,      /* some hosts lack a unit, or do not allow it */
	SIM_FAULT_READ_ONLY = 1 << 25,    /* disks */
	SIM_FAULT_CARRIER = 1 << 26,      /* is lost on the link of floating addresses */
	SIM_FAULT_LIST = 1 << 27,         /* of allowed units has a mistake */
	SIM_FAULT_PROGRAM = 1 << 28,      /* of a unit is missing, or its user */
	SIM_FAULT_PORT = 1 << 29,         /* of a unit is taken by another server */
	SIM_FAULT_LATE_ADDRESS = 1 << 30, /* of a host that boots */
	SIM_FAULT_ALL = 0x7fffffff
};

/* These assume that all members are of one cluster. */
#define SIM_FAULTS_OF_ONE                                                                          \
	(SIM_FAULT_MEMBERS | SIM_FAULT_TRANSFER | SIM_FAULT_WIPE | SIM_FAULT_GHOST)

#define SIM_FAULTS 31

/* The nemesis has the first ones, and host_faults.h and packages.h the next. Only runs with
 * --site have the last ones: outages.h. */
#define SIM_NEMESIS_FAULTS  17
#define SIM_COMMON_FAULTS   25
#define SIM_FAULTS_OF_HOSTS (SIM_FAULT_ALL & ~((1u << SIM_NEMESIS_FAULTS) - 1))
#define SIM_FAULTS_OF_SITES (SIM_FAULT_ALL & ~((1U << SIM_COMMON_FAULTS) - 1))

#define SIM_GROUPS_MAX      16
#define SIM_TELLERS_MAX     6
#define SIM_ACCOUNTS_MAX    12

/* Between names with commas, and a bit for the place of each name among all. */
bool sim_names_parse(const char *const *all, unsigned count, const char *text, unsigned *ret_bits);
void sim_names_format(
	const char *const *all, unsigned count, unsigned bits, char *ret_text, size_t size);

/* The name of fault number i. */
const char *sim_fault_name(unsigned i);

/* "all", "none", or names with commas. */
bool sim_faults_parse(const char *text, unsigned *ret_faults);
void sim_faults_format(unsigned faults, char *ret_text, size_t size);

/* scenarios.h */
enum sim_scenario {
	SIM_SCENARIO_NONE,
	SIM_SCENARIO_RESTORE,
	SIM_SCENARIO_CLONE,
	SIM_SCENARIO_REUSE,
	SIM_SCENARIO_OVERLAP,
	SIM_SCENARIOS
};

/* Whom a gray fault hits first: the leader of the system group, or another member. */
enum sim_victim { SIM_VICTIM_ANY, SIM_VICTIM_LEADER, SIM_VICTIM_FOLLOWER };

struct sim_plan {
	uint64_t seed;
	unsigned members;
	unsigned clients;
	unsigned watchers;
	unsigned tenants;   /* who hold leases */
	unsigned starters;  /* who reserve */
	bool services;      /* members are nodes */
	unsigned operators; /* who have services run there */
	bool calendar;      /* these operators define jobs instead: timetable.h */
	bool copies;        /* these operators change a deployment instead: deployer.h */
	bool checks;        /* their services have checks, which hung processes fail */
	bool site;          /* they do all of these three, and also what they do without them */
	bool has_vip;       /* the deployment has a floating address */
	bool has_data;      /* two more services of a site have data or parts: datasets.h */
	unsigned vms;       /* that other operators have run there */
	bool crowd;         /* these VMs all start at once */
	unsigned groups;    /* that shard rules name, besides the system group */
	bool has_sharded_services;
	unsigned tellers; /* who keep accounts in the shards */
	unsigned accounts;
	unsigned ballast;  /* keys in the slot of account 1, so that it moves in several parts */
	unsigned replicas; /* of each group, at first */
	unsigned aims;     /* bits: faults follow these verbs of machine/shard/ledger_command.h */
	uint64_t rule_ns;  /* mean time between two changes of the rules */
	int64_t node_cpu;  /* the capacity of each member's node */
	unsigned keys;
	unsigned near;        /* members of the first of two clusters; 0: there is one cluster */
	uint64_t far_ns;      /* the latency between the two */
	size_t history_bytes; /* of each replica; 0: as the library wants */
	unsigned value_max;
	unsigned faults;
	uint64_t fault_ns;    /* mean time between two */
	uint64_t chaos_ns;    /* how long there are faults */
	uint64_t load_ns;     /* how long clients go on after that */
	uint64_t steps_max;   /* events with faults; 0: by time alone */
	unsigned think_ms;    /* of a client, at most */
	unsigned read_part;   /* per mille */
	unsigned leader_bias; /* per mille of faults that meet the leader */

	bool keys_shown;       /* members have keys, and know each other by them */
	bool grow;             /* from one voter to more and back, again and again */
	bool autopilot;        /* it is on */
	bool restores;         /* disks go back, and members are rebuilt */
	bool upgrade;          /* members are upgraded to a later version */
	bool rules;            /* access rules bind some clients */
	bool colocation;       /* colocator.h */
	bool stay;             /* stayer.h */
	bool has_fence_agents; /* fence_agents.h */
	bool has_programs;     /* programs.h */
	bool leases;           /* members answer consistent reads by the leader's lease */
	bool lean;             /* members keep almost no applied commands in memory */

	enum sim_scenario scenario; /* of a site with data */

	bool liveness;        /* liveness.h */
	unsigned gray_faults; /* of that phase: enum sim_gray_kind; 0: the seed chooses */
	enum sim_victim victim;

	bool upkeep; /* upkeep.h, with the parts that the next five choose */
	bool is_rolling;
	bool has_wrong_clock;
	bool has_long_lease;
	bool loses_group;
	bool is_recovered_next;
	/* Borrowed; the cluster is recovered from it. May be NULL. */
	const struct blx__image *origin;

	unsigned election_ms;
	unsigned heartbeat_ms;
	/* The members have no election timeout of their own, and operators set failover.time. The
	 * two times above are then the longest that they give it. */
	bool has_failover_time;
	uint64_t log_bytes;
	uint64_t snapshot_entries;
	unsigned trailing;
	uint64_t segment_bytes;
	uint64_t disk_bytes; /* of each disk, and the sizes suit themselves to it; 0: no bound */

	uint64_t latency_ns;
	uint64_t jitter_ns;
	uint64_t apart_ns;  /* more latency between two regions; 0: there is one */
	unsigned far_hosts; /* a bit for each host of the second region */
	uint64_t give_up_ns;
	struct sim_pace disk;
	struct sim_pace work;
};

void sim_plan_make(struct sim_plan *plan, uint64_t seed);

/* Makes it a run with VMs. crowd: how many start at once; 0: a few, and operators do all sorts of
 * things to them. */
void sim_plan_vms(struct sim_plan *plan, unsigned crowd);

/* Spreads the hosts over two regions. */
void sim_plan_far(struct sim_plan *plan);

/* Returns the latency between two hosts while no fault changes it. */
uint64_t sim_plan_latency_ns(const struct sim_plan *plan, unsigned from, unsigned to);

/* Makes it a run with shards. has_services: these are sharded, too. */
void sim_plan_groups(struct sim_plan *plan, bool has_services);

/* Makes it a run with two clusters. Its aims are verbs of machine/region/region.h, and its ballast
 * is the size of three values. */
void sim_plan_regions(struct sim_plan *plan);

/* Returns whether the operators define plain services. */
static inline bool sim_plan_has_plain_services(const struct sim_plan *plan)
{
	return plan->site || !(plan->calendar || plan->copies);
}

/* Returns whether the hosts have a service manager. */
static inline bool sim_plan_has_units(const struct sim_plan *plan)
{
	return plan->operators > 0 || plan->vms > 0 || (plan->near > 0 && plan->services);
}

/* One line. */
void sim_plan_format(const struct sim_plan *plan, char *ret_text, size_t size);

#endif
