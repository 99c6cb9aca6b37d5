/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fleet (fleet.h) for stories: units and hypervisors that act at once and have faults, and
 * replicas that lag.
 */
#ifndef BLX_TESTS_PLAN_CLUSTER_H
#define BLX_TESTS_PLAN_CLUSTER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define CLUSTER_S UINT64_C(1000000000)

/* The length of a host lease. */
#define CLUSTER_LEASE_NS (5 * CLUSTER_S)

/* What is wrong with a unit on a host. */
enum cluster_fault {
	CLUSTER_SOUND,
	CLUSTER_STARTS_NOT,
	CLUSTER_STOPS_NOT,
	CLUSTER_IS_NOT_INSTALLED,
	CLUSTER_IS_FORBIDDEN,
	CLUSTER_RELOADS_NOT,    /* so its gate does not take effect */
	CLUSTER_BUS_STALLS,     /* no status arrives */
	CLUSTER_IS_OVERLOADED,  /* likewise once it runs, and its hypervisor is still opening */
	CLUSTER_BUS_IS_AWAY,    /* each call fails, and may not have reached systemd */
	CLUSTER_STOP_HANGS,     /* it is deactivating until a kill */
	CLUSTER_CALLS_WAIT,     /* systemd performs them when the fault is over */
	CLUSTER_HAS_NEW_RUNNER, /* h2 instead of h1 */
	CLUSTER_HAS_FIXED_MAC,
	CLUSTER_PREPARE_FAILS,
	CLUSTER_FAILS_CHECK,
	CLUSTER_HANGS, /* it fails its check until its next start */
	CLUSTER_HALTS, /* likewise, and its hypervisor shows it */
	CLUSTER_FORBIDS_CHECK,
	CLUSTER_FORBIDS_START, /* a process runs on */
	CLUSTER_DROPS_COPIES,  /* as a firewall does */
	CLUSTER_BREAKS_COPIES,
	CLUSTER_DISK_IS_FULL,
	CLUSTER_HIDES_COPY,   /* the hypervisor does not say that it has received a guest */
	CLUSTER_HIDES_STATUS, /* its hypervisor does not tell which process runs */
	CLUSTER_PREPARE_HANGS,
	CLUSTER_MOVES_COLD /* its runner cannot move live */
};

void cluster_init(void);
void cluster_finish(void);

/* Changes the host's list of allowed units. */
void cluster_change_list(const char *name);

/* Returns false if there are too many hosts, or if the store refuses the record. */
bool cluster_add_host(const char *name, const json_t *record);

/* Nothing gets from or to the host any more, or everything does again. */
void cluster_cut(const char *host, bool cut);
/* Each hold of the host fails, or succeeds again. */
void cluster_break_hold(const char *host, bool is_broken);
/* The link for all floating addresses of the host loses its carrier, or gets it back. */
void cluster_set_carrier(const char *host, bool has_carrier);
/* The same for its published address. These hosts have no prober, so all their units lack it. */
void cluster_set_link(const char *host, bool has_link);
/* The host lacks this program from now on; "": none. */
void cluster_remove_program(const char *host, const char *program);
/* The host's member is no longer in the cluster. */
void cluster_remove(const char *host);
/* The host becomes a new member, without a reboot. It writes its node's record when it may. Only
 * after a restore can it have its first id again. */
void cluster_rejoin(const char *host, bool keeps_id);
/* Changes the records as a restore does, and removes all members. */
void cluster_restore(void);
/* The next restore takes the services and nodes of this moment. */
void cluster_save(void);
/* Another member leads, which has heard nothing so far. */
void cluster_elect(void);

/* Services are in two other groups than the system group, each with a leader of its own (lag.h). */
void cluster_shard(bool is_sharded);
/* The host's replicas of these groups stand still, or catch up. */
void cluster_lag(const char *host, bool lags);
/* Likewise, except in the group of that service. */
void cluster_lag_beside(const char *host, const char *service);
/* The same for the replicas of all groups that a leader does not lead. */
void cluster_blind(bool is_blind);
/* Remembers the records. The host's member restarts with them, and they are not confirmed. */
void cluster_keep(void);
void cluster_restart_behind(const char *host);
/* New leaders. Those of the other groups have the remembered records of the system group. */
void cluster_lead_behind(bool is_behind);

/* Orders of an operator. A cluster that was demoted can be promoted again. */
void cluster_demote(void);
void cluster_promote(bool is_forced);
/* The cluster is replaced by a follower of that name, which has all its data and no hosts yet. */
void cluster_hand_over(const char *to, bool is_forced);
/* The old primary reports that its hosts are halted. */
void cluster_release(void);
/* Returns whether a demoted cluster would report that. */
bool cluster_is_halted(void);

void cluster_set_fault(const char *service, const char *host, enum cluster_fault fault);
/* The agent begins again. Its units run on. */
void cluster_restart(const char *host);
/* Likewise, but it has lost the saved sources of its units. */
void cluster_restart_unsaved(const char *host);
/* The unit runs there as its package left it, without a gate. */
void cluster_start_by_hand(const char *service, const char *host);
/* As if release 0.2 had started the unit, which notes no digest. */
void cluster_empty_note(const char *service, const char *host);
/* systemd stops all units, and the agent knows why. */
void cluster_shut_down(const char *host);
/* The host loses its power, if it had any, and boots. */
void cluster_boot(const char *host);
/* Asks the host whether it can run the service, as "svc can-run" does. */
void cluster_ask(const char *service, const char *host);
/* The unit ends by itself, where it runs. */
void cluster_crash(const char *service);
void cluster_crash_on(const char *service, const char *host);

/* Lets a moment pass: everybody acts once. */
void cluster_step(void);
uint64_t cluster_now_ns(void);

/* Counts the hosts where the service's unit runs. *ret_host: one of them, or "". */
unsigned cluster_copies(const char *service, const char **ret_host);
bool cluster_runs_on(const char *service, const char *host);
/* Returns "PROGRAM STOP_TIMEOUT_MS" of the unit's last process there. */
const char *cluster_started_with(const char *service, const char *host);
/* Returns whether the unit could be started there by hand. */
bool cluster_gate_allows(const char *service, const char *host);
/* Returns whether the unit runs there, and ends with the host's lease. */
bool cluster_is_bound(const char *service, const char *host);
/* Returns the stop timeout that the unit has there after the end of a lease. 0: it has no gate. */
uint32_t cluster_guard_timeout_ms(const char *service, const char *host);
/* Returns whether a VM has a tap there, also a VM without a record. */
bool cluster_has_tap(const char *host);
/* Counts the stops by SIGKILL since the start of its member. */
uint64_t cluster_kills(const char *host);
/* Returns whether the host would report the unit as down only after a stop has released its
 * storage. */
bool cluster_guards_storage(const char *service, const char *host);
/* Counts how often the guest has booted, on all hosts. */
unsigned cluster_boots(const char *vm);
/* Returns a service, not a shared one, that has run in two places at once; NULL: none has. */
const char *cluster_ran_twice(void);

/* Returns the value as JSON, or NULL if there is none. The caller owns it. */
json_t *cluster_get(const char *path);
/* Writes as a member does. Returns false if the store refuses the value. */
bool cluster_put(const char *path, const char *text);
/* Writes as an operator does, who has to keep the rules for records; text NULL: deletes. */
int cluster_write(const char *path, const char *text);
/* Returns the last record of a finished migration of the service; NULL: none. */
json_t *cluster_migrated(const char *service);

#endif
