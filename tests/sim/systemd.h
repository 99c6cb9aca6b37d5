/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The simulator's model of a service of systemd, with the states and jobs of the real one. Only
 * short delays are random here: a struct sim_program says what the unit's processes do.
 * unit_kinds.txt holds the model, and the driver above it, to real systemds.
 *
 *	systemd.c          states and jobs
 *	service_unit.c     the driver's calls, the gate, and the judge of copies
 *	service_program.c  the unit files and programs of a seed
 *	unit_kinds.c       those of the table
 */
#ifndef SIM_SYSTEMD_H
#define SIM_SYSTEMD_H

#include "manager.h"
#include "systemd/units/unit_cause.h"

enum sim_type {
	SIM_TYPE_SIMPLE,
	SIM_TYPE_EXEC,
	SIM_TYPE_NOTIFY,
	SIM_TYPE_FORKING,
	SIM_TYPE_ONESHOT
};
enum sim_restarts { SIM_RESTARTS_NO, SIM_RESTARTS_ON_FAILURE, SIM_RESTARTS_ALWAYS };

extern const char *const sim_type_names[SIM_TYPE_ONESHOT + 1];

struct sim_unit_file {
	enum sim_type type;
	enum sim_restarts restarts;
	uint64_t restart_ns;  /* RestartSec= */
	uint64_t start_ns;    /* TimeoutStartSec= */
	uint64_t interval_ns; /* StartLimitIntervalSec= */
	unsigned burst;       /* StartLimitBurst= */
	bool remains;         /* RemainAfterExit= */
	bool has_condition;   /* ExecCondition= */
	bool has_separate_gate;
};

struct sim_program {
	/* Sets the file before a start of a unit that is down. */
	void (*load)(const struct sim_unit *unit, struct sim_unit_file *ret_file);
	int (*condition)(struct sim_unit *unit); /* returns the exit status of ExecCondition= */
	void (*begin)(struct sim_unit *unit);    /* its process exists */
	/* It gets SIGTERM. Returns when systemd kills it; 0: it ends earlier. */
	uint64_t (*terminate)(struct sim_unit *unit);
	/* unit->crash has fired. The program may use that event while it has a process. */
	void (*wake)(struct sim_unit *unit);
};

enum sim_substate {
	SIM_SUB_DEAD,
	SIM_SUB_CONDITION,
	SIM_SUB_START,
	SIM_SUB_RUNNING,
	SIM_SUB_EXITED,
	SIM_SUB_STOP,
	SIM_SUB_FAILED,
	SIM_SUB_AUTO_RESTART,
	SIM_SUB_AUTO_RESTART_QUEUED
};

enum sim_unit_job {
	SIM_UNIT_JOB_NONE,
	SIM_UNIT_JOB_START,
	SIM_UNIT_JOB_STOP,
	SIM_UNIT_JOB_RESTART
};

/* unit->next is its timer, and unit->waits the call that waits for its job. */
struct sim_service {
	const struct sim_program *program;
	struct sim_unit_file file;
	unsigned version; /* of systemd: 252 or 257 */
	enum sim_substate state;
	enum sim_unit_job job;
	bool is_starting;     /* the job has begun its start */
	bool is_repeated;     /* that start belongs to a restart */
	bool forbids_restart; /* a job has stopped this run */
	bool flushes_restarts;
	uint32_t restarts; /* NRestarts */
	unsigned starts;   /* in the interval of the start limit */
	uint64_t interval_began_ns;
	uint64_t clock; /* orders the times of the facts */
	struct blx__unit_facts facts;
	struct sim_event reap; /* pending from a kill until PID 1 has seen the process end */
};

/* ---- systemd.c ---- */

void sim_systemd_init(struct sim_unit *unit);
/* As systemctl does in the job mode "replace". */
void sim_systemd_enqueue(struct sim_unit *unit, enum sim_unit_job job);
void sim_systemd_reset_failed(struct sim_unit *unit);
/* SIGKILL. Returns false if the unit has no process. */
bool sim_systemd_kill(struct sim_unit *unit);
/* The process has been executed, has notified, or has forked, as its type requires. */
void sim_systemd_see_ready(struct sim_unit *unit);
/* The process ends. code and status are those of waitid(). */
void sim_systemd_see_exit(struct sim_unit *unit, int code, int status);
/* The unit is found running; it is down without a trace, as after a boot. */
void sim_systemd_set_running(struct sim_unit *unit);
void sim_systemd_set_off(struct sim_unit *unit);
bool sim_systemd_awaits_restart(const struct sim_unit *unit);
const char *sim_systemd_substate(const struct sim_unit *unit);
/* Fills in what the driver reads of the unit, but for status->active. */
void sim_systemd_describe(const struct sim_unit *unit, blx_unit_status *status);

/* ---- service_unit.c ---- */

struct sim_service *sim_service_of(const struct sim_unit *unit);
/* Returns whether a copy runs, beside shared ones on hosts that an operator has removed. */
bool sim_copies_outlive_stop(const struct sim_copies *copies, unsigned number);
void sim_copies_finish(struct sim_copies *copies);

/* A job that no member asks for. It cancels the call that waits for a contrary job. */
void sim_unit_systemctl(struct sim_unit *unit, enum sim_unit_job job);

/* For systemd.c. The first returns whether the gate lets a start begin. */
bool sim_unit_admit(struct sim_unit *unit);
void sim_unit_set_active(struct sim_unit *unit, int active);
void sim_unit_begin_process(struct sim_unit *unit);
void sim_unit_end_process(struct sim_unit *unit);

/* ---- service_program.c ---- */

extern const struct sim_program sim_random_program;

/* The process ends in one of the ways in which programs crash. */
void sim_program_crash(struct sim_unit *unit);

/* ---- unit_kinds.c ---- */

/* Runs the table against the model of each version. Returns the exit code. */
int sim_unit_kinds_run(const char *path);

#endif
