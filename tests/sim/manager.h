/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The service manager of a simulated host, behind the table of units/unit.h: units take
 * their time to start and to stop, fail, hang, crash soon after they are up or late, are
 * stopped by hand; every other one is transient; the bus is lost at times; and
 * the guard stops what is exclusive when the lease is over by the clock of the host,
 * whatever became of the member. What it was asked is done even if who asked is dead by
 * then. It ends with the host's power only.
 *
 *	manager.c        the table, and the bus
 *	jobs.c           PID 1, whose reloads and hangs starve all jobs
 *	guard.c          the hold, the gate and the guard
 *	address.c        floating addresses
 *	parts.c          mounts and roles, and the note that the host may write
 *	host_list.c      the list of allowed units
 *	listeners.c      ports, and what answers at them
 *	service_unit.c   the units of plain services (systemd.h); vm_unit.c has those of VMs
 *
 * Who runs where is known to all of them: of an exclusive unit there may be one at a
 * time, and none with a token older than one that was seen.
 */
#ifndef SIM_MANAGER_H
#define SIM_MANAGER_H

#include "sim/world/env.h"
#include "sim/world/net.h"
#include "store/record/service/data.h"
#include "systemd/units/unit.h"
#include "sim/world/world.h"

#include <stdbool.h>
#include <stdint.h>

/* Of these units, only runs with --site have more than the plain ones: for jobs, for copies, for
 * drills, for data and for the address of the deployment. */
#define SIM_UNITS       18
#define SIM_PLAIN_UNITS 6
#define SIM_JOB_UNITS   SIM_PLAIN_UNITS
#define SIM_COPY_UNITS  8
#define SIM_DRILL_UNITS 12
#define SIM_DATA_UNITS  14
#define SIM_DATA_END    16
#define SIM_VIP_UNIT    17
/* From that one on, the plain units run on one host each when the world begins, and no record is
 * theirs. */
#define SIM_LEFT           4

#define SIM_UNIT_NAME_SIZE 32

/* The program of a unit listens at this port plus its number. */
#define SIM_FIRST_PORT 8000

struct sim_address;
struct sim_datasets;
struct sim_manager;
struct sim_unit;

/* The longest time for which a process lingers, unless its host has lost its storage. */
#define SIM_LINGER_MS 8000

struct sim_parts_setup {
	bool has_units;
	enum blx__data_kind kind;
	bool has_disks; /* of a VM */
};

struct sim_parts {
	bool has_units; /* by the last watch or start, like the next */
	bool has_data;
	bool has_permit; /* for the data */
	bool are_up;
	bool has_note;
	bool is_closed; /* the note goes as soon as the host has let go */
	bool is_vacant; /* the unit of a VM has no process, and gets none without the gate */
	bool is_fenced; /* the lease has ended since the last start */
	uint64_t
		reset_stop_ns; /* the stop timeout in a note that resets the host; 0: it does not */
	struct sim_event linger; /* pending while a process that has ended may still write */
};

/* A call on its way to the manager, or back; the manager's memory. */
struct sim_message {
	struct blx__list link;
	struct blx__list queued; /* in a list of struct sim_jobs, or in none */
	struct sim_event event;
	struct sim_event timeout;
	struct sim_manager *manager;
	unsigned unit;
	int verb;
	uint64_t stop_ns;
	uint64_t epoch;
	uint64_t copy_digest;
	uint16_t port;                   /* that the host has assigned; 0: none */
	char address[BLX__IP_TEXT_SIZE]; /* floating; empty: none */
	bool exclusive;
	bool stays;
	bool only_binds;
	bool is_transient;
	struct sim_parts_setup parts;
	struct blx__unit_call *call; /* the process's; NULL: it is dead, or was told */
	int code;                    /* to be told, when it was done */
	bool told_next;
	bool is_local; /* the answer is the table's own, and needs no bus */
};

/* The drop-in of an exclusive unit. */
struct sim_gate {
	bool exists;
	bool stays; /* it does not bind the unit to the guard, which does not list it */
	uint64_t stop_ns;
};

static inline bool sim_gate_is(struct sim_gate a, struct sim_gate b)
{
	return a.exists == b.exists && a.stays == b.stays && a.stop_ns == b.stop_ns;
}

struct sim_jobs {
	struct blx__rng rng;
	uint64_t reload_ns;         /* how long one takes */
	bool has_slow_stops;        /* units ask for more time, or are ordered after each other */
	uint64_t busy_until_ns;     /* PID 1 reloads or hangs */
	uint64_t bus_until_ns;      /* D-Bus is stopped */
	uint64_t stopping_until_ns; /* the end of the last stop */
	uint64_t hangs_ns;          /* when the table notices the last hang of either; 0: none */
	struct sim_event notice;    /* fires then, and at the end of that hang */
	struct blx__list queue;     /* calls that PID 1 has not read yet */
	struct blx__list gating;    /* calls that wait for a reload, or for a new guard */
	struct sim_event resume;
	struct sim_event reload; /* the end of the member's reload */
	bool is_reload_due;      /* a gate has changed since that began */
};

/* How the units of a run behave. The bus, the hold and the guard are the same for all kinds. */
struct sim_unit_kind {
	int (*number)(const char *unit); /* -1: not a unit of this kind */
	void (*name)(unsigned number, char ret_unit[SIM_UNIT_NAME_SIZE]);
	void (*init)(struct sim_unit *unit);
	void (*describe)(const struct sim_unit *unit, blx_unit_status *status);
	void (*perform)(struct sim_unit *unit, struct sim_message *message);
	void (*allowed)(struct sim_unit *unit);   /* a hold has opened its gate; may be NULL */
	void (*expire)(struct sim_unit *unit);    /* the lease is over, and PID 1 stops it */
	bool (*kill)(struct sim_unit *unit);      /* by the kernel; false: it had no process */
	void (*shut_down)(struct sim_unit *unit); /* the host does, and PID 1 stops it */
	void (*boot)(struct sim_unit *unit);      /* may be NULL */
	void (*by_hand)(struct sim_unit *unit);
	void (*crash)(struct sim_unit *unit);
	void (*lose)(struct sim_unit *unit); /* the host loses power */
};

/* For the judge of availability.h. The functions may be NULL. */
struct sim_unit_observer {
	void (*on_change)(struct sim_unit *unit, void *data); /* before and after a new state */
	/* The member asks for that verb. 0: the lease is over. */
	void (*on_stop)(struct sim_unit *unit, int verb, void *data);
	void *data;
};

/* Of each unit, over all hosts. */
struct sim_copies {
	struct sim_world *world;                     /* borrowed */
	struct sim_manager *managers[SIM_HOSTS_MAX]; /* borrowed; NULL: there is no such host */
	unsigned running[SIM_UNITS];
	unsigned where[SIM_UNITS];  /* the last that started */
	unsigned bound[SIM_UNITS];  /* of those running, copies that may be the only one */
	uint64_t epoch[SIM_UNITS];  /* the greatest */
	bool is_excused[SIM_UNITS]; /* an operator has wrongly confirmed that a host is off */
	uint64_t starts;            /* counters */
	uint64_t guarded;           /* stopped by the guard */
	uint64_t denied;            /* by the gate */
	uint64_t behind;            /* done behind the cluster's back */
	uint64_t hung;              /* starts that went on until the manager gave up */
	uint64_t crashed;           /* after they were up */
	uint64_t killed;            /* by the guard */
	uint64_t reloads;           /* that members have asked for */
	/* A bit for each unit of a job (timetable.h). The next two are about the present runs. */
	unsigned of_jobs;
	unsigned run_starts[SIM_UNITS];
	bool run_has_succeeded[SIM_UNITS];
	/* After a restore, a lower token is the former cluster's, whose last runs count apart. */
	uint64_t restored_epoch;
	unsigned former_run_starts[SIM_UNITS];
	/* A start has passed the gate. May be NULL. */
	void (*on_admitted)(struct sim_manager *manager, void *data);
	void *admitted_data;
	/* PID 1 is about to start a unit or its parts for a member. May be NULL. */
	void (*on_start)(const struct sim_message *start, void *data);
	void *start_data;
	unsigned twins; /* a bit for a host and for its clone, which share their fencing tokens */
	const struct sim_unit_kind *kind;
	/* Of each unit: a bit for each host on which its probes all fail, and a token with which it
	 * must not start yet (readiness.h). */
	unsigned failing_on[SIM_UNITS];
	uint64_t waiting_epoch[SIM_UNITS];
	struct sim_unit_observer observer;
	struct sim_datasets *datasets; /* borrowed; NULL: no unit has data or parts */
	unsigned broken;               /* a bit for each unit whose starts all fail */
	unsigned count;                /* of units on each host */
	void *data;                    /* of the kind */
};

#define SIM_UNIT_WATCHES 16

struct sim_unit {
	struct sim_manager *manager;
	unsigned number;
	int active;              /* enum blx_unit_active */
	uint64_t epoch;          /* it was started with */
	uint64_t env_epoch;      /* it will be */
	uint64_t stop_ns;        /* how long it may take */
	struct sim_gate written; /* on the disk */
	struct sim_gate loading; /* as the reload in flight has read it */
	struct sim_gate loaded; /* if it exists, the unit starts only where the hold file says so */
	bool has_process;       /* of a plain service; PID 1 learns of its end later */
	uint64_t began_ns;      /* of that process */
	bool is_hung;           /* that process fails its checks from now on */
	bool is_admitted;       /* its start has passed the gate, and has no process yet */
	bool bound;             /* the copy that runs was started as an exclusive one */
	int ends;               /* what its start comes to: 0 or BLX_E... */
	bool again;             /* of a VM: to be started when it has stopped */
	struct sim_event next;  /* end of starting or stopping */
	struct sim_event crash;
	struct sim_message *waits; /* owned; for that end; NULL: nobody */
	/* The process's, newest first; NULL: no more. A unit that is left from a removed service
	 * has two for a moment when the service is defined again. That of a deployment
	 * has one for each copy. */
	struct blx__unit_watch *watches[SIM_UNIT_WATCHES];
	struct sim_event tell;
	struct sim_address *address; /* owned; NULL: it has had none since the boot */
	uint64_t note;               /* the token in the note of units/stay.h; 0: there is none */
	uint64_t leased_epoch; /* with which its record gives it to this host without a waiver; 0:
				  none */
	bool must_stay;        /* its record says so (stayer.h) */
	uint64_t copy_digest;  /* of the same, until a stop */
	uint16_t port;         /* that the last start of a member has got assigned; 0: none */
	bool is_shared;        /* the note of units/unit_found.c, from a start until a stop */
	uint64_t given_epoch;  /* of the last start that a member has asked for */
	uint64_t probe_failed_ns; /* when a probe last failed */
	uint64_t discarded_ns;    /* when its outdated guest was last ended; 0: never */
	unsigned lacks;           /* enum blx__unit_lack, but for the carrier */
	bool is_missing;          /* the host has no such unit */
	bool is_forbidden;        /* by the host's own list */
	bool is_enabled;          /* by its package */
	bool is_foreign;   /* the copy that runs was started without a gate, and by no member */
	bool held;         /* the gate allows it */
	bool env_incoming; /* it will start as the target of a live migration */
	bool next_held;    /* these three are in the hold on its way */
	bool next_incoming;
	uint64_t next_epoch;
	uint32_t limit_ms; /* as in units/guard/limit.h; 0: none */
	uint32_t next_limit_ms;
	bool next_keeps_shorter;
	uint64_t promised_epoch; /* of its record, if that has a promise of this host; 0: none */
	uint64_t promised_ns;
	struct sim_parts parts;
};

/* A hold on its way to a host agent, which writes it for a member that is not root. */
struct sim_holding {
	struct sim_event event;
	bool is_sent;    /* it has not taken effect yet */
	bool is_awaited; /* by the process that sent it */
	uint64_t until;
	uint64_t holder;
	void (*done)(void *data, const blx_error *error);
	void *data;
};

/* Times are by CLOCK_BOOTTIME. An offset is its lead over CLOCK_MONOTONIC. */
struct sim_guard {
	uint64_t until_ns; /* of the hold; 0: nothing may run */
	uint64_t ended_ns; /* the end of the lease that the countdown counts from; 0: none runs */
	struct sim_event poll;
	struct sim_event notice; /* PID 1 sees that the guard has ended */
	/* As in struct head of units/hold.c. */
	uint64_t holder;
	int64_t since_ns;
	uint64_t asked_ns;
	uint64_t trusted_ns;
	uint64_t seen_ns;
	unsigned doubts;
};

struct sim_suspension {
	uint64_t offset_ns; /* the sum of those that have ended */
	uint64_t rate_ppm;  /* of the clocks before it; 0: the host is not suspended */
	uint64_t began_ns;  /* in the world's time */
	uint64_t boot_ns;   /* the same by CLOCK_BOOTTIME */
	struct sim_event end;
};

struct sim_shutdown {
	struct sim_event poll;  /* pending while the host shuts down */
	struct sim_unit target; /* shutdown.target; only its watches are used */
	bool is_judged;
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
	struct sim_jobs jobs;
	struct sim_shutdown shutdown;
	bool is_off;
	struct sim_unit *list;     /* owned; copies->count of them */
	struct blx__list messages; /* on their way */
	struct sim_guard guard;
	struct sim_suspension suspension;
	struct sim_event chance; /* the next that happens by itself */
	uint64_t lost_until_ns;  /* the bus */
	struct sim_event back;
	struct sim_event closed;
	void (*close_cb)(void *data);
	void *close_data;
	bool lacks_carrier; /* on the link of floating addresses */
	bool has_broken_list;
	unsigned foreign_port; /* of a server that is no unit; 0: there is none */
	struct sim_event rescan;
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

/* A process of the member starts, so the host boots if it was off. */
void sim_manager_on_start(struct sim_manager *manager);

static inline bool sim_manager_shuts_down(const struct sim_manager *manager)
{
	return sim_event_pending(&manager->shutdown.poll);
}

/* The host is off but for what a lease ends there. */
void sim_manager_end_shared(struct sim_manager *manager);

void sim_manager_calm(struct sim_manager *manager);

/* The host's files or links have changed. The table notices that at its next poll. */
void sim_manager_rescan(struct sim_manager *manager);

/* ---- host_list.c ---- */

/* Returns whether a list is in force. Without one, the host allows nothing. */
bool sim_list_is_in_force(const struct sim_manager *manager);
const char *sim_list_fault(struct blx__units *units);

/* ---- jobs.c ---- */

void sim_jobs_init(struct sim_manager *manager, unsigned number);
/* The host loses power. Its next boot loads the gates. */
void sim_jobs_lose(struct sim_manager *manager);
/* A call has arrived. */
void sim_jobs_submit(struct sim_message *message);
/* A reload or the guard has ended, so starts that have waited may go on. */
void sim_jobs_retry(struct sim_manager *manager);
/* The gate takes effect after a reload. */
void sim_jobs_write_gate(struct sim_unit *unit, struct sim_gate gate);
/* These two return false if PID 1 cannot do that now. The event then comes again. */
bool sim_jobs_may_run(struct sim_manager *manager, struct sim_event *event);
bool sim_jobs_may_answer(struct sim_manager *manager, struct sim_event *event);
void sim_jobs_stall(struct sim_manager *manager, bool is_bus_only, uint64_t until_ns);
/* The same while the member runs. Its table notices that as systemd/units/unit_ping.c does. */
void sim_jobs_hang(struct sim_manager *manager, bool is_bus_only, uint64_t until_ns);
bool sim_jobs_are_known_to_hang(const struct sim_manager *manager);
/* Returns how long a stop takes on this host, if it needs own_ns by itself. */
uint64_t sim_jobs_stop_ns(struct sim_manager *manager, uint64_t own_ns);

/* Returns the least limit that the host's guard can keep; 0: it is of an earlier release. */
uint32_t sim_guard_floor_ms(const struct sim_manager *manager);

/* Fails if the guard gives the unit more time than its record promises. */
void sim_unit_judge_promise(const struct sim_unit *unit);

/* Returns the stop timeout, or the unit's limit if that is shorter. */
uint64_t sim_unit_fence_ns(const struct sim_unit *unit, uint64_t stop_ns);

/* ---- parts.c ---- */

void sim_parts_init(struct sim_unit *unit);
struct sim_parts_setup sim_parts_setup_of(const struct blx__unit_parts *parts);
/* Sets what the gate of the unit asks for. */
void sim_parts_define(struct sim_unit *unit, struct sim_parts_setup setup);
/* For a start, or its BLX__UNIT_PREPARE. Returns the code with which that call fails, or 0. */
int sim_parts_raise(struct sim_unit *unit, const struct sim_message *message);
/* Takes them down, as soon as the unit is. */
void sim_parts_lower(struct sim_unit *unit);
/* Like sim_parts_raise(), for the start of a VM. */
void sim_parts_note_disks(struct sim_unit *unit, const struct sim_message *message);
/* Like sim_parts_see_end(), for a guest with a shared disk, whether its host knows that or not. */
void sim_parts_see_guest_end(struct sim_unit *unit);
bool sim_parts_allow_start(const struct sim_unit *unit);
/* The process of the unit has ended, and may linger. */
void sim_parts_see_end(struct sim_unit *unit);
bool sim_parts_linger(const struct sim_unit *unit);
/* Removes a closed note if nothing can write any more. */
void sim_parts_let_go(struct sim_unit *unit);
/* The host loses power. */
void sim_parts_lose(struct sim_unit *unit);
void sim_parts_reset_host(struct sim_unit *unit);

static inline bool sim_parts_reset(const struct sim_unit *unit)
{
	return unit->parts.has_note && unit->parts.reset_stop_ns != 0;
}

/* ---- guard.c ---- */

void sim_guard_init(struct sim_manager *manager);
/* The host loses power. */
void sim_guard_lose(struct sim_manager *manager);
static inline bool sim_guard_is_ending(const struct sim_manager *manager)
{
	return manager->guard.ended_ns != 0;
}
uint64_t sim_manager_boot_ns(struct sim_manager *manager); /* CLOCK_BOOTTIME */
/* The member, PID 1 and CLOCK_MONOTONIC are paused for that time, or until the resume. */
void sim_manager_suspend(struct sim_manager *manager, uint64_t for_ns);
void sim_manager_resume(struct sim_manager *manager);
int sim_guard_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error);

/* ---- for the kinds of units ---- */

static inline struct sim_world *sim_manager_world(const struct sim_manager *manager)
{
	return manager->env->world;
}

/* Returns whether the gate allows the unit now. */
bool sim_unit_may_run(struct sim_unit *unit);

/* The same, and a guard can run, to which the unit is then bound. */
bool sim_unit_may_start(struct sim_unit *unit);

/* Returns whether the guard lets no new process of the unit run, because its time is over. */
bool sim_unit_is_frozen(struct sim_unit *unit);

/* Fails if the unit can run unbound, although the leader relies on the lease. */
void sim_unit_judge_binding(struct sim_unit *unit);

/* Judges that the member or the guard ends the unit. */
void sim_unit_judge_stop(struct sim_unit *unit, const char *who);

/* Tells the observer of the copies. verb: as for its on_stop(). */
void sim_unit_note_stop(struct sim_unit *unit, int verb);

/* As a loss of power does. */
void sim_unit_switch_off(struct sim_unit *unit);

/* As PID 1 sees it. */
static inline bool sim_unit_is_active(const struct sim_unit *unit)
{
	return unit->active != BLX_UNIT_INACTIVE && unit->active != BLX_UNIT_HAS_FAILED;
}

/* Call when a start has passed the gate. */
void sim_unit_note_admitted(struct sim_unit *unit);

/* Reports the state of the unit to its watches, a moment later. */
void sim_unit_tell_soon(struct sim_unit *unit);

/* Answers the call that waits for the unit, if there is one. */
void sim_unit_settle(struct sim_unit *unit, int code);

void sim_message_reply(struct sim_message *message, int code);
void sim_message_free(struct sim_message *message);

/* Converts a duration by the clock of the host into the world's time. */
uint64_t sim_manager_by_clock(struct sim_manager *manager, uint64_t ns);

/* ---- service_unit.c ---- */

/* Its service is a command line, and the unit is loaded only while it runs. */
static inline bool sim_unit_is_transient(unsigned number)
{
	return number % 2 == 1;
}

static inline bool sim_unit_is_of_job(const struct sim_unit *unit)
{
	return (unit->manager->copies->of_jobs >> unit->number & 1) != 0;
}

static inline bool sim_unit_is_of_former_cluster(const struct sim_unit *unit)
{
	return unit->bound && unit->epoch < unit->manager->copies->restored_epoch;
}

/* Its process exits with an error, if it has one. */
void sim_unit_exit(struct sim_unit *unit);

/* As systemctl does with --now, but disabling ends only a foreign copy, and at once. */
void sim_unit_enable(struct sim_unit *unit);
void sim_unit_disable(struct sim_unit *unit);

/* Returns how many copies of the unit run that are not foreign. */
unsigned sim_copies_owned(const struct sim_copies *copies, unsigned number);

/* "u0.service" and so on. -1: none of ours. */
int sim_unit_number(const char *unit);

#endif
