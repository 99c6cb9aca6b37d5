/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The service manager of a simulated host, behind the table of sys/unit.h: units take
 * their time to start and to stop, fail, hang, crash soon after they are up or late, are
 * stopped by hand; every other one is unloaded when it ends; the bus is lost at times; and
 * the guard stops what is exclusive when the lease is over by the clock of the host,
 * whatever became of the member. What it was asked is done even if who asked is dead by
 * then. It ends with the host's power only.
 *
 * Who runs where is known to all of them: of an exclusive unit there may be one at a
 * time, and none with a token older than one that was seen.
 */
#ifndef SIM_MANAGER_H
#define SIM_MANAGER_H

#include "sim/env.h"
#include "sim/net.h"
#include "sys/unit.h"
#include "sim/world.h"

#include <stdbool.h>
#include <stdint.h>

#define SIM_UNITS 6
/* From that one on they run on one host each when the world begins, and no record is theirs. */
#define SIM_LEFT           4

#define SIM_UNIT_NAME_SIZE 32

struct sim_manager;
struct sim_unit;

/* A call on its way to the manager, or back; the manager's memory. */
struct sim_message {
	struct blx__list link;
	struct sim_event event;
	struct sim_manager *manager;
	unsigned unit;
	int verb;
	uint64_t stop_ns;
	uint64_t epoch;
	bool exclusive;
	struct blx__unit_call *call; /* the process's; NULL: it is dead, or was told */
	int code;                    /* to be told, when it was done */
	bool told_next;
};

/* How the units of a run behave. The bus, the hold and the guard are the same for all kinds. */
struct sim_unit_kind {
	int (*number)(const char *unit); /* -1: not a unit of this kind */
	void (*name)(unsigned number, char ret_unit[SIM_UNIT_NAME_SIZE]);
	void (*init)(struct sim_unit *unit);
	void (*describe)(const struct sim_unit *unit, blx_unit_status *status);
	void (*perform)(struct sim_unit *unit, struct sim_message *message);
	void (*allowed)(struct sim_unit *unit); /* a hold has opened its gate; may be NULL */
	void (*expire)(struct sim_unit *unit);  /* the lease is over */
	void (*by_hand)(struct sim_unit *unit);
	void (*crash)(struct sim_unit *unit);
	void (*lose)(struct sim_unit *unit); /* the host loses power */
};

/* Of each unit, over all hosts. */
struct sim_copies {
	struct sim_world *world;                     /* borrowed */
	struct sim_manager *managers[SIM_HOSTS_MAX]; /* borrowed; NULL: there is no such host */
	unsigned running[SIM_UNITS];
	unsigned where[SIM_UNITS]; /* the last that started */
	unsigned bound[SIM_UNITS]; /* of those running, copies that may be the only one */
	uint64_t epoch[SIM_UNITS]; /* the greatest */
	uint64_t starts;           /* counters */
	uint64_t guarded;          /* stopped by the guard */
	uint64_t denied;           /* by the gate */
	uint64_t behind;           /* done behind the cluster's back */
	uint64_t hung;             /* starts that went on until the manager gave up */
	uint64_t crashed;          /* after they were up */
	const struct sim_unit_kind *kind;
	unsigned count; /* of units on each host */
	void *data;     /* of the kind */
};

struct sim_unit {
	struct sim_manager *manager;
	unsigned number;
	int active;            /* enum blx_unit_active */
	uint64_t epoch;        /* it was started with */
	uint64_t env_epoch;    /* it will be */
	uint64_t stop_ns;      /* how long it may take */
	bool gated;            /* it starts only where the hold file says so */
	bool bound;            /* the copy that runs was started as an exclusive one */
	int ends;              /* what its start comes to: 0 or BLX_E... */
	bool again;            /* to be started when it has stopped */
	struct sim_event next; /* end of starting or stopping */
	struct sim_event crash;
	struct sim_message *waits;     /* owned; for that end; NULL: nobody */
	struct blx__unit_watch *watch; /* the process's; NULL: none */
	struct sim_event tell;
	bool held;         /* the gate allows it */
	bool env_incoming; /* it will start as the target of a live migration */
	bool next_held;    /* these three are in the hold on its way */
	bool next_incoming;
	uint64_t next_epoch;
};

/* A hold on its way to a host agent, which writes it for a member that is not root. */
struct sim_holding {
	struct sim_event event;
	bool is_sent;    /* it has not taken effect yet */
	bool is_awaited; /* by the process that sent it */
	uint64_t until;
	void (*done)(void *data, const blx_error *error);
	void *data;
};

struct sim_manager {
	struct blx__units units; /* first */
	struct sim_env *env;     /* borrowed */
	struct sim_copies *copies;
	struct blx__rng rng;
	struct blx__rng hangs; /* which starts do */
	struct blx__rng crashes;
	struct blx__rng holds; /* which take effect later */
	struct sim_holding holding;
	struct sim_unit *list;     /* owned; copies->count of them */
	struct blx__list messages; /* on their way */
	uint64_t hold_until;       /* by the clock of the host; 0: nothing may run */
	struct sim_event guard;
	struct sim_event chance; /* the next that happens by itself */
	uint64_t lost_until_ns;  /* the bus */
	struct sim_event back;
	struct sim_event closed;
	void (*close_cb)(void *data);
	void *close_data;
	bool calm; /* nothing happens by itself any more */
	/* An operator removes the member, and so says that nothing shared runs on the host. */
	bool written_off;
};

void sim_copies_init(struct sim_copies *copies, struct sim_world *world);

void sim_manager_init(struct sim_manager *manager, struct sim_env *env, struct sim_copies *copies,
	unsigned number);
void sim_manager_finish(struct sim_manager *manager);

/* The process ended; the host did, and with it all units. */
void sim_manager_on_end(struct sim_manager *manager, bool power);

/* The host is off but for what a lease ends there. */
void sim_manager_end_shared(struct sim_manager *manager);

void sim_manager_calm(struct sim_manager *manager);

/* ---- guard.c ---- */

void sim_guard_init(struct sim_manager *manager);
int sim_guard_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error);

/* ---- for the kinds of units ---- */

static inline struct sim_world *sim_manager_world(const struct sim_manager *manager)
{
	return manager->env->world;
}

/* Returns whether the gate allows the unit now. */
bool sim_unit_may_run(struct sim_unit *unit);

/* Reports the state of the unit to its watch, a moment later. */
void sim_unit_tell_soon(struct sim_unit *unit);

/* Answers the call that waits for the unit, if there is one. */
void sim_unit_settle(struct sim_unit *unit, int code);

void sim_message_reply(struct sim_message *message, int code);
void sim_message_free(struct sim_message *message);

/* Converts a duration by the clock of the host into the world's time. */
uint64_t sim_manager_by_clock(struct sim_manager *manager, uint64_t ns);

/* "u0.service" and so on. -1: none of ours. */
int sim_unit_number(const char *unit);

#endif
