/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host of a member of a test cluster: a systemd with the unit web.service, a guard and a gate.
 * A host outlives its member, and each start of the member connects to it.
 */
#ifndef BLX_TESTS_PLAN_MEMBERS_HOST_H
#define BLX_TESTS_PLAN_MEMBERS_HOST_H

#include "core/base/suspension_rule.h"
#include "sim/testing/lab.h"
#include "systemd/units/unit.h"

#define HOSTS 3

struct host_watch {
	struct blx__unit_watch *watch; /* borrowed; NULL: none */
	bool is_due;
};

struct host {
	struct blx__units units;        /* first */
	struct blx__lab_member *member; /* borrowed */

	/* The member's connection to systemd. */
	struct host_watch web;
	struct host_watch target;
	struct blx__unit_call *start; /* borrowed, like the next; NULL: none is in flight */
	struct blx__unit_call *stop;
	struct blx__post closing;
	void (*closed)(void *data);
	void *closed_data;

	uint32_t format; /* the newest cluster version of its member; 0: this release's */

	/* The machine, from here on. */
	uint64_t boot_id; /* 0: its first boot */

	/* The unit and its guard. Times are of the boot clock, which counts suspensions. */
	int active; /* enum blx_unit_active */
	uint32_t stop_ms;
	uint64_t killed_ns; /* the end of a slow stop */
	bool is_held;
	uint64_t lease_ns; /* of the last hold, by the member's clock */
	uint64_t guard_ns;
	struct blx__offsets offsets;
	uint64_t suspended_ns; /* in all */
	uint64_t resumes_ns;   /* by the world's clock; 0: the host is not suspended */

	/* Faults. */
	bool stops_slowly;   /* the process runs until twice its stop timeout has passed */
	bool is_unreachable; /* systemd and the guard are, as without blixard-agentd */
	bool lags;           /* the member gets entries only of the system group */
	bool lags_in_system; /* the same for group 0 */
	bool shuts_down;     /* systemd stops the unit and the member */
};

extern struct host hosts[HOSTS];

/* A machine that was cloned from a host, or that such a clone has replaced. It has no network, and
 * no member runs on it. */
extern struct host twin;

/* How often web has got a new process, on any machine. */
extern unsigned host_starts;
extern bool host_boot_ids_are_hidden; /* as by ProcSubset=pid */

/* Ends all that runs on the machine. Its next start is another boot. */
void host_switch_off(struct host *host);

/* Makes twin a machine that is off, with a copy of the host's disk. */
void host_clone(const struct host *host);

/* Exchanges the host's machine and disk with those of twin. The host's member is down. */
void host_exchange(struct host *host);

void host_twin_step(void);
void host_twin_finish(void);

/* Lets systemd and the guard act once. Call it outside of the world's events, like the others. */
void host_step(struct host *host);

/* Returns whether the unit has a process. */
bool host_has_process(const struct host *host);

/* Sets the state of the unit, and tells the member. */
void host_set_unit(struct host *host, int active);

/* Pauses the member and its clock. */
void host_suspend(struct host *host, uint64_t for_ns);

#endif
