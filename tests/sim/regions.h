/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run with two clusters. Tellers move money in whichever cluster takes it, and an operator lets
 * the clusters follow each other and promotes them.
 *
 * Each value names the deal that wrote it, and each deal guards the values that it replaces. So the
 * versions of an account form a tree, which forks at a forced promotion. The first member of a
 * cluster that applies a command shows which versions the cluster has. The checks use only that and
 * the stored role, and nothing of how the data have got there.
 */
#ifndef BLX_SIM_REGIONS_H
#define BLX_SIM_REGIONS_H
#include "user.h"
#include "nemesis.h"
#include "store/kv/path.h"
#include "store/machine/machine.h"
#include "store/machine/region/region.h"

#define SIM_REGION_BALANCE 100
#define SIM_REGION_LEASES  3
#define SIM_REGION_TTL_MS  1200
#define SIM_REIGNS_MAX     256

enum sim_region_counter {
	SIM_REGION_DEALS,
	SIM_REGION_SPREAD,
	SIM_REGION_REFUSED,
	SIM_REGION_STATES,
	SIM_REGION_IMAGES,
	SIM_REGION_PLANNED,
	SIM_REGION_FORCED,
	SIM_REGION_DIVERGED,
	SIM_REGION_DIFFS,
	SIM_REGION_EXACT,
	SIM_REGION_LOST,
	SIM_REGION_INHERITED,
	SIM_REGION_AIMED,
	SIM_REGION_COUNTERS
};

const char *sim_region_counter_name(unsigned i);

/* What a deal writes to one account. */
struct sim_version {
	uint32_t parent; /* the deal whose value it replaces; 0: there is none */
	int32_t balance;
	uint64_t revision;
	uint32_t order; /* in which versions were applied; 0: it was not */
	uint8_t group;
};

/* It is sent once, to one cluster. A deal is known by its index, and 0 is the beginning. */
struct sim_transfer {
	unsigned writes; /* bits of accounts, like the next two */
	unsigned applied;
	unsigned shown; /* by the state that is being checked */
	unsigned line;  /* in which it was applied */
	bool is_spread; /* over several groups */
	bool is_late;   /* when it was sent, each member knew that its cluster was no primary */
	bool is_denied; /* the teller was told that it is not applied */
	struct sim_version versions[SIM_ACCOUNTS_MAX];
};

/* The epoch of a cluster. Those that a cluster has begun on its own data continue one line. */
struct sim_reign {
	struct blx__region_position position;
	unsigned line;                   /* the index of the first such reign */
	uint32_t base[SIM_ACCOUNTS_MAX]; /* with which it began */
};

/* A revision that some cluster has shown for an account. */
struct sim_sighting {
	uint64_t revision;
	uint32_t deal;
};

/* One cluster, after the last command that any of its members has applied. */
struct sim_side {
	const char *name;
	struct blx__region region;
	unsigned line;
	bool has_followed;
	bool is_replaced; /* by a planned switchover, and not promoted since */
	bool is_fenced;   /* the new primary has stored that it is; likewise */
	uint32_t shows[SIM_ACCOUNTS_MAX];
	uint64_t revisions[SIM_ACCOUNTS_MAX];
	uint8_t holder[SIM_ACCOUNTS_MAX];     /* the group that has last taken each */
	uint64_t lease_ns[SIM_REGION_LEASES]; /* since when it has its time; 0: there is none */

	/* While it is diverged. Bits: two for each account, for its value and its mark. */
	unsigned holds;      /* counts the images that have waited */
	uint32_t lost;       /* each diff must have these */
	uint32_t changed;    /* an exact one has these, and no others */
	uint32_t superseded; /* those among them that the source has changed, too */
	bool is_exact;       /* the clusters know their fork, so the diff must have nothing else */
};

struct sim_region_guest {
	struct sim_guest guest;
	struct sim_regions *regions; /* borrowed */
	uint32_t deal;               /* of a teller */
	bool is_served;              /* a teller: since the faults have ended */
};

struct sim_region_operator {
	struct sim_guest guest;
	struct sim_regions *regions; /* borrowed */
	uint8_t op;                  /* under way, like the next two */
	unsigned side;
	unsigned holds;
	unsigned diffed[2]; /* the hold of each side whose diff it has seen */
	bool must_switch;   /* after the faults, once more */
	unsigned switch_to;
};

struct sim_regions {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_nemesis *nemesis; /* borrowed */
	struct blx__rng rng;
	struct sim_side sides[2];
	struct sim_reign reigns[SIM_REIGNS_MAX];
	unsigned reigns_count;
	struct sim_transfer *deals; /* owned */
	uint32_t deals_count;
	uint32_t order;
	struct sim_sighting *sightings[SIM_ACCOUNTS_MAX]; /* owned */
	size_t sightings_count[SIM_ACCOUNTS_MAX];
	struct blx__key keys[SIM_ACCOUNTS_MAX];
	struct blx__key marks[SIM_ACCOUNTS_MAX]; /* they exist after odd deals */

	struct sim_region_guest tellers[SIM_TELLERS_MAX];
	struct sim_region_guest tenant;
	struct sim_region_guest sharder;
	struct sim_user deployer; /* of services */
	struct sim_region_operator admin;
	bool is_calm;    /* the faults have ended */
	uint64_t aim_ns; /* no fault is aimed before */
	uint64_t counters[SIM_REGION_COUNTERS];
};

/* ---- regions.c ---- */

struct sim_regions *sim_regions_create(struct sim_guests *guests, struct sim_nemesis *nemesis);
void sim_regions_destroy(struct sim_regions *regions); /* NULL is allowed */

/* Returns the cluster of the running member. */
struct sim_side *sim_regions_here(struct sim_regions *regions);

/* These return a member of the cluster that is up: any, and its leader. NULL: there is none. */
struct sim_member *sim_regions_any(struct sim_regions *regions, unsigned side);
struct sim_member *sim_regions_leader(struct sim_regions *regions, unsigned side);

/* The running member has applied this verb of machine/region/region.h. A fault may follow. */
void sim_regions_aim(struct sim_regions *regions, uint8_t verb);

/* Runs without faults until one cluster is the primary, and the other one has the same data. */
void sim_regions_settle(struct sim_regions *regions);

/* ---- region_checks.c ---- */

/* All members have started. */
void sim_regions_begin(struct sim_regions *regions);

/* The machine is the first of its cluster that has applied a command. */
void sim_regions_see(
	struct sim_regions *regions, struct blx__machine *machine, const struct blx__reply *reply);

/* ---- region_bank.c ---- */

void sim_bank_init(struct sim_regions *regions, struct sim_guests *guests);
uint64_t sim_bank_lease(unsigned i);

/* Returns the deal that has written this value. 0: none has. */
uint32_t sim_bank_deal_of(const struct sim_regions *regions, const uint8_t *value, size_t len);

/* ---- region_services.c ---- */

void sim_region_services_init(struct sim_regions *regions, struct sim_guests *guests);

/* Returns NULL if each service that is wanted runs at the primary, and no other one runs. */
const char *sim_region_services_miss(struct sim_regions *regions, unsigned primary);

/* ---- region_operator.c ---- */

void sim_region_operator_init(struct sim_regions *regions, struct sim_guests *guests);

#endif
