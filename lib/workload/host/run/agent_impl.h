/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of the agent. agent.c decides which units to manage, agent_watch.c watches them,
 * agent_do.c acts on them, through a driver. */
#ifndef BLX_HOST_AGENT_IMPL_H
#define BLX_HOST_AGENT_IMPL_H

#include "workload/host/run/agent.h"
#include "workload/host/run/driver.h"
#include "workload/host/decide/fence_limit.h"
#include "workload/host/decide/fitness.h"
#include "workload/host/decide/lifecycle.h"
#include "store/record/table/structs.h"
#include "store/record/service/unit_report.h"

struct blx__agent_after;
struct blx__agent_check;
struct blx__agent_data;
struct blx__agent_files;
struct blx__agent_sources;
struct blx__vm_job;
struct blx__vm_watch;

struct blx__agent_call {
	struct blx__agent_entry *entry; /* borrowed; it outlives the call */
	struct blx__unit_call unit;
	struct blx__unit_setup setup;
	struct blx__service *service;  /* owned; setup borrows from it */
	const char **argv;             /* likewise */
	char user[BLX__RUN_USER_SIZE]; /* setup borrows it */
	uint8_t *inputs;               /* owned; setup borrows them */
	int64_t sources_digest;        /* of these; 0: there is no secret or file */
	int64_t epoch;
	uint64_t began_ns;
	bool busy;
	bool was_up;             /* the unit, when a start began */
	struct blx__vm_job *job; /* that performs the call, for a VM; NULL: none */
};

/* What the agent knows of a service's secrets and files. The numbers are digests; 0: none. */
struct blx__agent_inputs {
	struct blx__agent_sources
		*sources; /* owned; NULL: none, or another host owns the service */
	bool is_known;    /* this run has started the unit */
	int64_t started;
	int64_t recorded; /* inputs_digest and inputs_changed of the record */
	bool is_change_recorded;
	bool has_lacked; /* a source was missing, and the back-off has not been ended since */
	struct blx__agent_files *files; /* owned, of agent_files.h; NULL: none are kept current */
};

/* The inspection by which a host records the storage of a VM. Revisions are of the VM's record. */
struct blx__agent_survey {
	struct blx__vm_job *job; /* owned; NULL: none */
	uint64_t revision;       /* that the last job was given */
	uint64_t again_ns;       /* when that revision may get another job */
	uint64_t settled;        /* a revision that needs no job */
	uint32_t settled_pid;    /* the hypervisor that this revision describes; 0: none */
};

/* The ports of a service that another server may have. */
struct blx__agent_ports {
	size_t count; /* 0 also if the owner of their sockets cannot be known */
	uint16_t numbers[BLX__PORTS_MAX];
	uint16_t checked; /* 0: no probe connects to one */
	bool is_on_loopback;
	uint64_t blamed_ns; /* when it last failed here, beside a socket on one; 0: no blame */
	uint16_t taken;     /* which keeps the service from this host; 0: none */
	char taker[BLX__TAKER_SIZE];
};

/* The numbers that this host keeps for the "auto" ports of a service. */
struct blx__agent_assigned {
	size_t count;
	struct blx__port ports[BLX__PORTS_MAX];
	uint16_t fixed[BLX__PORTS_MAX]; /* that the service declares; 0: none */
	/* Those from before the last choice, until the unit is up. Its variables may have them. */
	size_t earlier_count;
	struct blx__port earlier[BLX__PORTS_MAX];
	bool has_auto;     /* the service has such ports */
	bool is_exclusive; /* no other unit has started with them; false: they are only the record's
			    */
	bool is_recorded;  /* the record has exactly these */
};

/* The delivered program of a service, by its SHA-256: agent_programs.h. */
struct blx__agent_delivery {
	char defined[65];  /* empty: none */
	char started[65];  /* by this process, or else by the record */
	bool is_known;     /* this process has started the unit */
	bool is_unwritten; /* the record lacks started */
	/* Of the former definition (store/record/service/former.h). */
	bool is_recorded; /* the record has one */
	bool is_unkept;   /* the record is to get the present one, once that runs */
	bool uses_former; /* as of the last poll: a start gets it */
};

/* What agent_user.c remembers. */
struct blx__agent_user {
	char wanted[BLX__RUN_USER_SIZE]; /* the watch borrows it; empty: none */
	uint32_t recorded;               /* a checksum of seen_user and seen_uid of the record */
};

/* What agent_outcome.c remembers. */
struct blx__agent_outcome {
	bool awaits_proof;  /* the record has an open start, and says that the service is ready */
	bool was_killed;    /* a stop took SIGKILL, and the record does not say so yet */
	bool has_told_kill; /* a report of that was sent */
	int64_t epoch;      /* these two as in the last record */
	int64_t seen_at;
};

/* What agent_evidence.c remembers. */
struct blx__agent_evidence {
	bool may_say_ready; /* the stored record, which may be newer than that of the replica */
	bool is_undecided;  /* no record has come since the last report was sent */
	bool withdraws;     /* that report says that the service is not ready */
	uint64_t owed_ns;   /* since when such a report is due, and not stored; 0: none is */
};

/* What agent_stops.c remembers. */
struct blx__agent_stop {
	int64_t run_ms;         /* the stop timeout with which the unit has started; 0: unknown */
	int64_t template_ms;    /* of a copy that is to stop: that of its deployment; 0: not read */
	uint64_t queued_ns;     /* when it last waited for a dependent */
	bool awaits_dependents; /* these two as in the view */
	bool awaits_timeout;
	uint8_t visit; /* of the search for dependencies */
};

/* A service and its unit. */
struct blx__agent_entry {
	struct blx__list link;
	struct blx__list dormant; /* in no list while the entry is awake */
	struct blx__table_link by_key;
	struct blx__table_link by_unit;
	struct blx__agent *agent; /* borrowed */
	char service[BLX_NAME_SIZE];
	size_t key_len;
	uint8_t key[BLX_NAME_SIZE]; /* the name, encoded as in keys */
	uint64_t revision;          /* revision of the record behind wish; 0: no record */
	uint64_t created;           /* create revision of that record */
	bool stray;                 /* has no record; stop the unit if it runs */
	bool inherited;  /* has a record, but its unit may be left from a removed service */
	bool loser;      /* its unit belongs to an older service */
	bool is_doubted; /* its record is not confirmed: leave the unit as it is */
	struct blx__agent_wish wish;
	struct blx__lifecycle state; /* changed only by blx__agent_send() */
	const struct blx__driver *driver;
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
	char program[BLX__DETAIL_MAX];   /* from its command line; empty: an installed unit */
	const char *escape;              /* blx__command_escape() of that command line */
	char address[BLX__IP_TEXT_SIZE]; /* floating; empty: none */
	bool relevant;                   /* the record concerns this node */
	bool was_given;                  /* this host has owned the service in this run */
	bool watches_former;  /* the record names another unit or program, but this one runs */
	bool has_former_unit; /* it names another unit, so this one must not start */
	int64_t gate_token;   /* to report for the first start; 0: none */
	bool asked;           /* a migration or a client asks about it */
	uint64_t asked_ns;

	bool is_held; /* by the last hold, which may not have taken effect yet */
	/* No hold without the unit has taken effect since the last one with it, or in this run. */
	bool may_be_held;
	bool was_used; /* this host was to run its unit at some time */
	struct blx__fence_limit fence;
	struct blx__agent_outcome outcome;
	struct blx__agent_delivery delivery;
	struct blx__agent_user user;
	struct blx__agent_stop next_stop;

	struct blx__unit_watch watch;
	char *parts_strings; /* owned; watch.parts borrows them */
	bool watching;
	blx_error refused;   /* why this host does not touch the unit */
	uint64_t refused_ns; /* when that became known, if it was after the watch began */
	blx_unit_status status;
	bool known;          /* status is valid */
	bool has_no_manager; /* the host shuts down, and the unit's manager has ended */
	struct blx__fitness fitness;
	struct blx__agent_ports ports;
	struct blx__agent_assigned assigned;
	uint64_t silent_ns; /* since when the status is unknown */

	struct blx__agent_call start; /* or restart */
	struct blx__agent_call stop;  /* or kill */
	int64_t started_with;         /* digest of the command that the unit runs; 0: unknown */
	struct blx__agent_inputs inputs;
	uint64_t report; /* number of the report under way; 0: none */
	struct blx__agent_evidence evidence;

	struct blx__agent_check *check; /* owned; NULL: it has none, or is not to run here */
	struct blx__agent_after *after; /* owned; NULL: no start has needed it */
	struct blx__agent_data *data;   /* owned; NULL: the service has never had data */

	/* The status is newer than what host/shutdown has read, so shuts_down may be outdated. */
	bool may_shut_down;

	/* Of a VM. */
	int vm_fault;         /* enum blx__unit_fault, by its last boot or a later inspection */
	uint64_t vm_fault_ns; /* when that was */
	uint64_t vm_fault_of; /* the record that it is about, by created */
	int64_t prepared;     /* the epoch whose addresses the runner has; 0: unknown */
	bool has_disks;       /* its last start had disks, as in struct blx__unit_setup */
	bool was_exposed;     /* the table could not protect them, at the last look */
	struct blx__vm_job *question; /* owned, like the next; NULL: none */
	struct blx__vm_job *move;
	struct blx__agent_survey survey;
	struct blx__vm_watch *guest; /* owned; NULL: none */
	uint64_t progress_ns;        /* when the progress of a copy was last written */
};

/* Sends an event to the entry's state machine, with the time and the entry's wish. ret_effects may
 * be NULL. */
static inline void blx__agent_send(struct blx__agent_entry *entry,
	struct blx__lifecycle_event *event, struct blx__agent_step *ret_effects)
{
	struct blx__agent_step effects;

	event->now_ns = entry->agent->ops->mono_ns(entry->agent->data);
	event->wish = &entry->wish;
	blx__lifecycle_step(&entry->state, event, ret_effects != NULL ? ret_effects : &effects);
}

/* Sends an event that has no data. */
static inline void blx__agent_notify(
	struct blx__agent_entry *entry, enum blx__lifecycle_event_kind kind)
{
	blx__agent_send(entry, &(struct blx__lifecycle_event){.kind = kind}, NULL);
}

/* ---- agent_record.c ---- */

/* Decodes the record of the entry's service from the tree. NULL: its revision is not that of
 * the wish, or out of memory. The caller destroys the record (table/owned.h). */
struct blx__service *blx__agent_read(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);

/* ---- agent.c ---- */

/* Returns whether the node's leases are for this boot. */
static inline bool blx__agent_may_use_lease(const struct blx__agent *agent)
{
	return !agent->is_superseded && !agent->is_retired;
}

/* Returns whether this host's lease is valid, and the guard and the gate know its units. */
static inline bool blx__agent_is_licensed(const struct blx__agent *agent)
{
	return agent->held && !agent->stands_down && blx__agent_may_use_lease(agent) &&
	       agent->lease_until_ns > agent->ops->mono_ns(agent->data);
}

/* Returns whether this host was fenced after it got the service. Another one may then have the
 * service, whatever the record here says (decide/lapse.c). */
static inline bool blx__agent_is_fenced(const struct blx__agent_entry *entry)
{
	return entry->wish.owned && !entry->wish.shared &&
	       entry->wish.lease_epoch < entry->agent->lease_epoch;
}

/* Returns whether the host lease is valid, and counts for this service. */
static inline bool blx__agent_covers(const struct blx__agent_entry *entry)
{
	return blx__agent_is_licensed(entry->agent) && !entry->is_doubted &&
	       !blx__agent_is_fenced(entry);
}

/* Returns whether the state of the unit is known. */
static inline bool blx__agent_is_answered(const struct blx__agent_entry *entry)
{
	return entry->known && entry->status.active != BLX_UNIT_LOST;
}

/* Judges by the last status, which may be of a former watch. */
static inline bool blx__agent_was_down(const struct blx__agent_entry *entry)
{
	return !entry->status.job && (entry->status.active == BLX_UNIT_INACTIVE ||
					     entry->status.active == BLX_UNIT_HAS_FAILED);
}

static inline bool blx__agent_is_down(const struct blx__agent_entry *entry)
{
	return entry->known && blx__agent_was_down(entry);
}

/* Returns whether a call, a report or a part of a migration is under way. */
static inline bool blx__agent_is_busy(const struct blx__agent_entry *entry)
{
	return entry->start.busy || entry->stop.busy || entry->report != 0 || entry->move != NULL;
}

/* Returns whether the service is exclusive, and the cluster has ever run it or is about to. */
static inline bool blx__agent_is_exclusive(const struct blx__agent_wish *wish)
{
	return !wish->shared && (wish->epoch > 0 || wish->wants_gates);
}

struct blx__agent_entry *blx__agent_entry_create(
	struct blx__agent *agent, const uint8_t *key, size_t key_len);

/* A removed service may have left the unit that this service names. If the cluster has never run
 * this one, nothing in its record makes a host stop the unit. Its entry then remembers to do so.
 * The same holds for a shared service whose record has forgotten this host. */
void blx__agent_inherit(struct blx__agent *agent, const struct blx__tree *tree, const char *name);

/* ---- agent_index.c ---- */

void blx__agent_index_init(struct blx__agent_index *index);
void blx__agent_index_finish(struct blx__agent_index *index);

/* The entry has its key, and is then awake. False: out of memory. */
bool blx__agent_index_add(struct blx__agent_entry *entry);
/* The caller takes the entry out of index.awake. */
void blx__agent_index_remove(struct blx__agent_entry *entry);

/* Returns the entry of a key below :services, or NULL. */
struct blx__agent_entry *blx__agent_find(
	const struct blx__agent *agent, const uint8_t *key, size_t key_len);

void blx__agent_set_unit(struct blx__agent_entry *entry, const char *manager, const char *unit);

/* Call with each change of an entry that may be dormant. */
void blx__agent_wake(struct blx__agent_entry *entry);
void blx__agent_wake_all(struct blx__agent *agent);

/* Returns whether the entry is dormant now. The caller then takes it out of index.awake. */
bool blx__agent_try_sleep(struct blx__agent_entry *entry);

/* Visits the entries that are awake by key, and then those that wake meanwhile. A loop that wakes
 * entries must not contain another loop. */
#define blx__agent_foreach_awake(entry, agent)                                                     \
	for (size_t at_ = 0; ((entry) = blx__agent_awake_at(agent, at_)) != NULL; at_++)
struct blx__agent_entry *blx__agent_awake_at(struct blx__agent *agent, size_t position);

/* ---- agent_hold.c ---- */

/* Updates the guard and the gate. They must know the wishes before any action or report that
 * depends on them. If that takes effect later, done gets the agent and the result. */
void blx__agent_hold(struct blx__agent *agent, void (*done)(void *data, const blx_error *error));

/* Takes the result of a hold. */
void blx__agent_note_held(struct blx__agent *agent, const blx_error *error);

/* ---- agent_fence.c: the time to fence ---- */

/* Takes the default from the settings. */
void blx__agent_fence_follow(struct blx__agent *agent, const struct blx__tree *tree);

/* Returns fence_ms for a hold that has the unit, and remembers it. */
uint32_t blx__agent_fence_hold(struct blx__agent_entry *entry);

/* Asks for another hold if a limit has changed. Call before each pass that may start a unit. */
void blx__agent_fence_check(struct blx__agent *agent);

bool blx__agent_fence_is_unreported(const struct blx__agent_entry *entry);
/* Adds the promise. Each report must, because its success counts for the promise. */
void blx__agent_fence_report(struct blx__agent_entry *entry, struct blx__service *service);

/* ---- agent_outcome.c ---- */

/* Call with each new record, and with each status before the entry takes it. */
void blx__agent_outcome_take(struct blx__agent_entry *entry, const struct blx__service *service);
void blx__agent_outcome_note_kill(struct blx__agent_entry *entry);
void blx__agent_outcome_observe(struct blx__agent_entry *entry, const blx_unit_status *status);

/* Returns whether a request is done although the host has nothing else to report. */
bool blx__agent_outcome_is_due(const struct blx__agent_entry *entry, const struct blx__tree *tree);
/* Completes a record that has the rest of a report. */
void blx__agent_outcome_report(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step, struct blx__service *service);

/* ---- agent_parts.c ---- */

/* Returns whether the record has other parts or data than entry->watch.parts. */
bool blx__agent_parts_differ(
	const struct blx__agent_entry *entry, const struct blx__service *service);
/* Sets entry->watch.parts. The unit must not be watched. False: out of memory. */
bool blx__agent_parts_take(struct blx__agent_entry *entry, const struct blx__service *service);

/* ---- agent_published.c ---- */

/* Returns the address that discovery gives out for this node. It may be a name, or empty. */
void blx__agent_published_address(
	struct blx__agent *agent, const struct blx__tree *tree, char ret_address[BLX__DETAIL_MAX]);

/* ---- agent_fitness.c: what this host lacks for a unit ---- */

/* Call with each status of the unit. */
void blx__agent_fitness_note(struct blx__agent_entry *entry);

/* Returns the enum blx__unit_fault that follows from it, for this host's report. */
int blx__agent_fitness_fault(const struct blx__agent_entry *entry);

/* Returns whether this host lacks something for the service right now, and writes what. */
bool blx__agent_is_unfit(const struct blx__agent_entry *entry, char ret_why[BLX__DETAIL_MAX]);

/* Returns whether no client can reach the service's address. The view then says so. */
bool blx__agent_observe_carrier(const struct blx__agent_entry *entry, struct blx__agent_view *view);

/* The same for a unit that is up without its floating address. The host then restores that. */
bool blx__agent_observe_address(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view);

/* ---- agent_ports.c: ports that other servers have ---- */

/* Call after entry->wish was set from the record. */
void blx__agent_ports_take(struct blx__agent_entry *entry, const struct blx__service *service);
void blx__agent_ports_drop(struct blx__agent_entry *entry);

/* Updates ports.taken of all entries. */
void blx__agent_ports_follow(struct blx__agent *agent, const struct blx__tree *tree);
/* Updates that of one. False: the first lists of the sockets are still to come. */
bool blx__agent_ports_are_known(struct blx__agent_entry *entry);
void blx__agent_ports_end(struct blx__agent *agent);

static inline bool blx__agent_lacks_port(const struct blx__agent_entry *entry)
{
	return entry->ports.count > 0 && entry->ports.taken != 0;
}

/* True if clients reach the service at the node's published address, and its link is dead. It has
 * the delays of decide/fitness.h. */
bool blx__agent_lacks_link(const struct blx__agent_entry *entry);
/* Returns the cause if that link is dead now, or NULL. It is valid until the next list. */
const char *blx__agent_dead_link(const struct blx__agent_entry *entry);

/* Adds the port and its server to a row whose fault is set. Fills all bytes of these fields. */
void blx__agent_row_name_taker(const struct blx__agent_entry *entry, struct blx__unit_row *row);

/* ---- agent_assign.c: numbers for the ports that are "auto" ---- */

/* Call after entry->wish was set from the record. */
void blx__agent_assign_take(struct blx__agent_entry *entry, const struct blx__service *service);

/* Call before each poll. */
void blx__agent_assign_observe(struct blx__agent_entry *entry, struct blx__agent_view *view);

/* Chooses or checks the numbers for that action. Returns whether the record has them. */
bool blx__agent_assign_numbers(
	struct blx__agent_entry *entry, const struct blx__tree *tree, enum blx__action action);

bool blx__agent_assign_is_unreported(const struct blx__agent_entry *entry);
void blx__agent_assign_report(const struct blx__agent_entry *entry, struct blx__service *service);

/* ---- agent_argv.c ---- */

/* Returns the command line for a start, with its ports and the arguments of a job's run. Free it
 * with blx__free(). NULL: out of memory. */
const char **blx__agent_argv(const struct blx__agent_entry *entry,
	const struct blx__service *service, const struct blx__tree *tree);

/* ---- agent_inputs.c ---- */

/* Call after entry->wish was set from the record. */
void blx__agent_inputs_take(struct blx__agent_entry *entry, const struct blx__service *service);

/* Adds the inputs to the setup of a start. False: out of memory. */
bool blx__agent_inputs_prepare(struct blx__agent_call *call, const struct blx__tree *tree);

/* Returns the digest of the secrets and files in the tree. 0: there is none, or one is missing. */
int64_t blx__agent_inputs_digest(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);

/* Ends the back-off of a service whose last missing secret or file has come. */
void blx__agent_inputs_follow(struct blx__agent_entry *entry, const struct blx__tree *tree);

/* Returns whether the record is wrong about the secrets and files that the unit has. */
bool blx__agent_inputs_are_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);
/* Corrects that. */
void blx__agent_inputs_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service);

/* ---- agent_data.c ---- */

/* Call after entry->wish was set from the record, and the driver was chosen. */
void blx__agent_data_take(
	struct blx__agent_entry *entry, const struct blx__service *service, uint64_t created);

/* Returns whether the record lacks a stamp that this host has written, or why its start waits. */
bool blx__agent_data_is_unreported(const struct blx__agent_entry *entry);
/* Adds that. Each report must, so that no stamp comes after the report of a stop. */
void blx__agent_data_report(struct blx__agent_entry *entry, struct blx__service *service);

/* Returns whether this host has refused a start for the data, and would do so again. */
bool blx__agent_lacks_data(const struct blx__agent_entry *entry);

/* Fills the fields about data of a row whose fault is set. */
void blx__agent_row_add_data(const struct blx__agent_entry *entry, struct blx__unit_row *row);

/* ---- agent_list.c ---- */

struct blx__unit_report;

/* If the rules have changed, ends the back-off of all entries, and renews their refusals. */
void blx__agent_list_follow(struct blx__agent *agent);
/* Fills the fields of a report that are about the host's list. */
void blx__agent_list_report(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report);
/* Returns whether the stored report has the same. */
bool blx__agent_list_is_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report);

/* ---- agent_leftovers.c ---- */

/* Fills the fields of a report that are about a former cluster. */
void blx__agent_leftovers_report(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report);
/* Returns whether the stored report has the same. */
bool blx__agent_leftovers_are_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report);

/* ---- agent_tidy.c ---- */

/* Notes a unit that this host may start, or has started. */
void blx__agent_tidy_note(struct blx__agent *agent, const char *manager, const char *unit);
/* Has the leftovers removed of those that no service needs here. Call after a hold. */
void blx__agent_tidy(struct blx__agent *agent);
void blx__agent_tidy_finish(struct blx__agent *agent);

/* ---- agent_room.c: more services than entries ---- */

/* Returns whether the record names this host. */
static inline bool blx__agent_is_own(const struct blx__agent_wish *wish)
{
	return wish->owned || wish->here || wish->left || wish->receiving;
}

/* Returns false if the service will get no entry. That saves decoding its record. */
bool blx__agent_may_admit(const struct blx__agent *agent, const struct blx__item *item);

/* Returns whether such a service may get an entry. If not, notes and logs that. */
bool blx__agent_admit(struct blx__agent *agent, const struct blx__agent_wish *wish);

/* Returns whether there is room to watch a unit only for this host's report. */
static inline bool blx__agent_may_observe(const struct blx__agent *agent)
{
	return agent->count < BLX__AGENT_OBSERVED_MAX;
}

/* Returns whether an entry whose record does not concern this host stays for its report. */
bool blx__agent_keeps_observing(const struct blx__agent_entry *entry);

/* Returns whether the entry is of another host's service, and must make room. Notes that. */
bool blx__agent_evict(const struct blx__agent_entry *entry);

/* Returns whether services that were left out have room now. The caller must then offer all
 * services again. */
bool blx__agent_reopen(struct blx__agent *agent);

/* ---- agent_shards.c: records from several groups ---- */

/* Takes what is known about the image. Returns whether its records may have changed without its
 * revision. */
bool blx__agent_follow_shards(struct blx__agent *agent);

/* Returns whether the agent must not act on the record of that key below :services. */
bool blx__agent_doubts(const struct blx__agent *agent, const uint8_t *key, size_t key_len);

/* Takes the epoch from the record of this node. False: it cannot be read. */
bool blx__agent_take_epoch(struct blx__agent *agent, const struct blx__tree *tree);

/* ---- agent_watch.c ---- */

void blx__agent_watch_init(struct blx__agent_entry *entry);

/* Starts to watch the unit named in the entry. */
void blx__agent_watch(struct blx__agent_entry *entry);

/* Watches the unit that the record names. If the previous unit still runs, it stays watched
 * until it has stopped. */
void blx__agent_watch_unit(struct blx__agent_entry *entry, const struct blx__service *service);

/* Renews each watch once the host's list allows its unit again. Changes to the unit that the record
 * names, once the previous one has stopped. */
void blx__agent_watch_next(struct blx__agent *agent, const struct blx__tree *tree);

/* Discards the unit's status and watches the unit again to get a new one. */
void blx__agent_forget(struct blx__agent_entry *entry);

/* Call when a hold has taken effect. Discards the status of each unit that it has dropped.
 */
void blx__agent_note_gates_closed(struct blx__agent *agent);

/* ---- agent_units.c: units without a record, or with several ---- */

/* The record is gone: if the unit runs, it becomes a stray and is stopped. */
void blx__agent_entry_lost(struct blx__agent_entry *entry);

/* Call before the entry gets another unit. If the cluster may have started the present one here,
 * and no status shows its end, it becomes a stray. */
void blx__agent_leave_unit(const struct blx__agent_entry *entry);

/* Finds units that this or a previous run has held here and that have no record. Call when
 * the replica is confirmed, until it returns true. */
bool blx__agent_find_strays(struct blx__agent *agent, const struct blx__tree *tree);

/* Returns the entry that has the unit of a loser; NULL: that is not settled. */
const struct blx__agent_entry *blx__agent_winner_of(const struct blx__agent_entry *loser);

/* Resolves whose unit is whose. A stray is dropped if its unit has stopped or belongs to a
 * record after all. If several services name the same unit, the oldest service gets it. */
void blx__agent_settle_units(struct blx__agent *agent, const struct blx__tree *tree);

/* ---- agent_report.c ---- */

/* Returns why this host cannot run the entry's unit: enum blx__unit_fault. */
int blx__agent_unit_fault(const struct blx__agent_entry *entry);

/* Returns why the unit of an exclusive service cannot be fenced, or "". */
const char *blx__agent_unfenceable(const struct blx__agent_entry *entry);

/* Writes this host's report on its units, if it has changed. */
void blx__agent_report_units(struct blx__agent *agent, const struct blx__tree *tree);

/* ---- agent_check.c ---- */

/* Runs the probes that are due, and adds their verdict and the driver's to the view. */
void blx__agent_check_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view);

/* Returns whether the service counts as ready only because the list forbids its check. */
bool blx__agent_is_unchecked(const struct blx__agent_entry *entry);

/* Returns whether the unit runs, and is not ready because of another server or a dead link. */
bool blx__agent_is_blocked(const struct blx__agent_entry *entry);

void blx__agent_check_end(struct blx__agent_entry *entry);
/* Ends all checks, and their thread. */
void blx__agent_checks_end(struct blx__agent *agent);

/* ---- agent_order.c ---- */

/* Returns the names in the service's "after", and sets their number. They are borrowed until the
 * record changes. NULL: it has changed, or out of memory. */
const char (*blx__agent_after_names(struct blx__agent_entry *entry, const struct blx__tree *tree,
	size_t *ret_count))[BLX_NAME_SIZE];

/* Adds to the view whether a job holds the definition of a single service back. */
void blx__agent_order_observe_jobs(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view);

/* Adds the first service in "after" that is not ready to a view that has the status and the former
 * definition. */
void blx__agent_order_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view);

/* Takes the result of a transaction, if that has asked about one of the jobs in "after". */
void blx__agent_order_ended(struct blx__agent_entry *entry, uint64_t number, int code);

/* These follow the last poll. The report has the clearances, and the answer to a refused restart.
 */
bool blx__agent_order_is_unreported(const struct blx__agent_entry *entry);
void blx__agent_order_report(const struct blx__agent_entry *entry,
	const struct blx__agent_step *step, struct blx__service *service);

/* ---- agent_migrate.c ---- */

/* Does the part of this node in each migration from or to it. */
void blx__agent_migrate(struct blx__agent *agent, const struct blx__tree *tree);

/* ---- agent_data_copy.c ---- */

/* As migrate of a driver, for a migration that copies the local data of a service. */
bool blx__agent_copy_data(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const char *id, struct blx__migration *migration);

/* Cancels the calls that no migration in the tree needs any more. tree NULL: all. */
void blx__agent_copies_sweep(struct blx__agent *agent, const struct blx__tree *tree);

/* ---- agent_do.c ---- */

/* Returns false during the pause after a failed write. */
bool blx__agent_may_write(const struct blx__agent *agent);

/* Takes the next step for an entry. */
void blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree);

/* Returns the entry of a service for a question, creating it if necessary. NULL: no such
 * service, too many entries, or out of memory. */
struct blx__agent_entry *blx__agent_ask(
	struct blx__agent *agent, const struct blx__tree *tree, const char *service);

#endif
