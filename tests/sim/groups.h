/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run with shards. Tellers keep accounts whose slots an operator moves from group to group. The
 * first member that applies a command shows what it has done to the accounts, and books.h judges
 * the answers by that. Faults are aimed at the steps of commits and moves.
 */
#ifndef BLX_SIM_GROUPS_H
#define BLX_SIM_GROUPS_H

#include "books.h"
#include "consumers.h"
#include "guest.h"
#include "nemesis.h"
#include "store/kv/txn.h"
#include "store/machine/machine.h"
#include "trespassers.h"

struct blx__ledger_command;
struct blx__replica;

enum sim_group_counter {
	SIM_COUNT_DEALS,
	SIM_COUNT_AUDITS,
	SIM_COUNT_LISTS,
	SIM_COUNT_CUTS,
	SIM_COUNT_WATCHES,
	SIM_COUNT_EVENTS,
	SIM_COUNT_COMPACTED,
	SIM_COUNT_UNKNOWN,
	SIM_COUNT_COMMITS,
	SIM_COUNT_BATCHED,
	SIM_COUNT_ABORTS,
	SIM_COUNT_RESOLVED,
	SIM_COUNT_MOVES,
	SIM_COUNT_CARRIED,
	SIM_COUNT_CHANGES,
	SIM_COUNT_AIMED,
	SIM_COUNT_SLEEPS,
	SIM_COUNT_OUTAGES,
	SIM_COUNT_FENCES,
	SIM_COUNT_OWNERS,
	SIM_COUNT_LAGS,
	SIM_GROUP_COUNTERS
};

const char *sim_group_counter_name(unsigned i);

enum sim_deal_kind {
	SIM_DEAL_TXN,
	SIM_DEAL_GET,
	SIM_DEAL_GET_LOCAL,
	SIM_DEAL_LIST, /* this one and the rest: surveys.c */
	SIM_DEAL_KEYS,
	SIM_DEAL_CUT
};

struct sim_teller {
	struct sim_guest guest;
	struct sim_groups *groups; /* borrowed */
	uint64_t session;
	int64_t born_ms;
	uint64_t seq;
	bool is_served; /* since the faults have ended */

	/* The deal under way. */
	uint32_t deal; /* 0: none */
	enum sim_deal_kind kind;
	unsigned gets;        /* bits: the accounts that it reads if it writes none */
	unsigned by_revision; /* bits: the guards that name a revision instead of the value */
	unsigned attempts;
	bool maybe; /* an attempt may have been applied */
};

/* The operator who changes the rules. */
struct sim_sharder {
	struct sim_guest guest;
	struct sim_groups *groups; /* borrowed */
	unsigned done;             /* writes */
	unsigned extra_slots;      /* in the next rule */
};

/* The run of a member that has sent a PREPARE. */
struct sim_coordinator {
	uint64_t attempt;
	const struct sim_member *member; /* borrowed; NULL: not known */
	unsigned incarnation;
};

/* A part that waits for its verdict. */
struct sim_part {
	struct sim_coordinator coordinator;
	uint64_t id;
	uint64_t ticket;
	unsigned group;
	unsigned home;
	uint64_t since_ns; /* since then nothing has hindered its resolution */
};

/* A member that gets no entries in some groups. */
struct sim_lag {
	unsigned groups; /* bits */
	uint64_t until_ns;
	bool is_drill; /* it comes after the other faults */
};

#define SIM_PARTS_MAX 64

struct sim_groups {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_nemesis *nemesis; /* borrowed */
	struct blx__rng rng;
	struct sim_books books;
	struct sim_teller tellers[SIM_TELLERS_MAX];
	struct sim_sharder sharder;
	struct sim_trespassers trespassers;
	struct sim_consumers *consumers; /* owned; NULL: there are no tellers */
	uint64_t calm_ns;                /* when the faults have ended; 0: they go on */
	uint64_t aim_ns;                 /* no fault is aimed before */

	struct blx__key keys[SIM_ACCOUNTS_MAX];
	struct blx__key marks[SIM_ACCOUNTS_MAX]; /* below these; they exist after odd deals */
	unsigned holder[SIM_ACCOUNTS_MAX];       /* the group that has last taken each */
	unsigned writable[SIM_GROUPS_MAX + 1];   /* bits of accounts */
	uint64_t revisions[SIM_GROUPS_MAX + 1];
	uint64_t moved[SIM_GROUPS_MAX + 1]; /* the last move that has arrived there */
	uint64_t conf[SIM_GROUPS_MAX + 1];  /* the index of the last configuration */

	struct sim_event look; /* at the parts */
	struct sim_part parts[SIM_PARTS_MAX];
	unsigned parts_count;
	struct sim_coordinator coordinators[SIM_PARTS_MAX]; /* a ring of the latest */
	unsigned prepares;                                  /* that were sent */
	uint64_t terms[SIM_GROUPS_MAX + 1]; /* at the last look, like the next one */
	uint64_t lasts[SIM_GROUPS_MAX + 1]; /* the end of the leader's log */

	struct blx__tree *records; /* owned; truth.c */
	struct sim_lag lags[SIM_HOSTS_MAX];

	uint64_t counters[SIM_GROUP_COUNTERS];
};

/* ---- groups.c ---- */

struct sim_groups *sim_groups_create(struct sim_guests *guests, struct sim_nemesis *nemesis);
void sim_groups_destroy(struct sim_groups *groups); /* NULL is allowed */

/* The cluster is restored, and begins with the system group alone. The run has no tellers. */
void sim_groups_forget(struct sim_groups *groups);

/* The machine is the first that has applied a command. */
void sim_groups_see(
	struct sim_groups *groups, struct blx__machine *machine, const struct blx__reply *reply);
/* The same within a command, after a part. */
void sim_groups_see_accounts(struct sim_groups *groups, struct blx__machine *machine);

/* The running member leads a group besides the system group. */
void sim_groups_see_leader(struct sim_groups *groups, struct blx__replica *replica);

/* The running member sends a command of the ledger to a group. */
void sim_groups_see_errand(
	struct sim_groups *groups, unsigned group, const struct blx__ledger_command *command);

/* Returns the replica if it runs. NULL: it does not. */
struct blx__replica *sim_groups_replica(const struct sim_member *member, unsigned group);

/* Returns the member that leads the group in the greatest term. NULL: none. */
struct sim_member *sim_groups_leader(struct sim_groups *groups, unsigned group);

/* Returns whether each group keeps a majority if that many disks are lost. */
bool sim_groups_bear_loss(struct sim_groups *groups, unsigned lost);

/* ---- groups_calm.c: after the faults ---- */

void sim_groups_calm(struct sim_groups *groups);

/* Returns whether all tellers were served, and all groups are as the rules wish with nothing left
 * to do. Otherwise says what is missing. */
bool sim_groups_done(struct sim_groups *groups, char *ret_why, size_t size);

/* Tells the map, and the state of each replica. */
void sim_groups_tell(struct sim_groups *groups);

/* Lets time pass: the idle groups must fall asleep, and stay so. */
void sim_groups_check_sleep(struct sim_groups *groups);

/* Kills a majority of one group: a write to another one must work, also after a transaction over
 * both. Returns whether there were two such groups. The members start again soon. */
bool sim_groups_check_outage(struct sim_groups *groups);

/* ---- truth.c ---- */

/* The machine is the first that has applied something. Tells the checkers of services what that has
 * changed in the system's records. */
void sim_truth_see(struct sim_groups *groups, struct blx__machine *machine);

/* Returns whether each use is that of its service. Otherwise says which is not. */
bool sim_truth_done(const struct sim_groups *groups, char *ret_why, size_t size);

/* ---- lag.c ---- */

/* Call regularly, and when the leader has fenced a node. */
void sim_lag_look(struct sim_groups *groups);
void sim_lag_fenced(struct sim_groups *groups, char node);

/* A member sends a step of a move to a group. */
void sim_lag_move(struct sim_groups *groups, uint8_t verb);

/* Lets the host lose the entries of the service's group, until the drill ends. Returns false if
 * that is the system group, or if the group needs the host. */
bool sim_lag_drill_begin(
	struct sim_groups *groups, const struct sim_member *host, const char *name);
void sim_lag_drill_end(struct sim_groups *groups);

/* Returns whether the host lacks anything that a group with services has committed. */
bool sim_lag_has_services(struct sim_groups *groups, const struct sim_member *host);

/* Returns whether the host loses the entries of the group now. */
bool sim_lag_hides(const struct sim_groups *groups, unsigned host, unsigned group);

/* ---- tellers.c ---- */

void sim_tellers_init(struct sim_groups *groups, struct sim_guests *guests);

/* Returns the deal that wrote this value to the account. The run fails if there is none. */
uint32_t sim_tellers_deal_of(
	struct sim_groups *groups, unsigned account, const uint8_t *value, size_t len);

/* Returns whether all have been served after the faults, and have stopped. */
bool sim_tellers_done(const struct sim_groups *groups);

/* Lets an idle teller write to the accounts with these bits, and to no other. */
void sim_teller_touch(struct sim_teller *teller, unsigned accounts);

/* ---- surveys.c ---- */

/* Returns the bits of the accounts that such a deal reads. */
unsigned sim_survey_accounts(const struct sim_groups *groups, enum sim_deal_kind kind);

/* Returns the operation. */
uint8_t sim_survey_encode(const struct sim_teller *teller, struct blx__buf *body);

/* Returns for each account the deal whose value it has in the tree. */
void sim_survey_read(struct sim_groups *groups, const struct blx__tree *tree, uint32_t *ret_deals);

/* The deal has read the tree, which must be a cut of all groups. */
void sim_survey_take_cut(struct sim_groups *groups, uint32_t deal, const struct blx__tree *tree);

/* Returns false if the answer is malformed. */
bool sim_survey_take(struct sim_teller *teller, const struct blx__response *response);

/* ---- sharder.c ---- */

#define SIM_PREFIX_FLAT "/acct"
#define SIM_PREFIX_DEEP "/far/down"

void sim_sharder_init(struct sim_groups *groups, struct sim_guests *guests);

#endif
