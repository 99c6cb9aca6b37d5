/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the services on a node. The agent compares what the store wants of this node with what
 * the service manager reports. It carries out the decisions of decide/agent.h, one call at a time
 * for each unit. It writes the result back, on condition that the record is unchanged. The
 * agent makes no decisions and has no state that matters: after a restart it finds the units
 * that run.
 *
 * It reaches everything else through tables of functions. Loop thread only.
 */
#ifndef BLX_HOST_AGENT_H
#define BLX_HOST_AGENT_H

#include "core/base/cluster_id.h"
#include "core/base/list.h"
#include "core/base/metric.h"
#include "core/base/table.h"
#include "workload/host/decide/agent.h"
#include "workload/host/decide/fitness.h"
#include "workload/host/decide/guard_time.h"
#include "workload/host/decide/readiness.h"
#include "store/kv/mark.h"
#include "store/kv/txn.h"
#include "store/machine/image.h"
#include "systemd/units/unit.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__agent_answer;
struct blx__agent_copy;
struct blx__agent_entry;
struct blx__agent_preflights;
struct blx__agent_programs;
struct blx__data_dirs;
struct blx__driver;
struct blx__leftovers;
struct blx__endpoint_cache;
struct blx__probe;
struct blx__prober;
struct blx__program_store;
struct blx__saved_sources;
struct blx__vmm;

/* Maximum number of units that the agent manages. */
#define BLX__AGENT_UNITS_MAX 16384
/* It also gates and watches the exclusive services of other hosts, but only while it has fewer
 * units than this. The rest of the room is for the services of this host. */
#define BLX__AGENT_FOREIGN_MAX 8192

/* While it has fewer units than this, it also watches those of shared services and of services that
 * have never run, to report which of them it cannot run. */
#define BLX__AGENT_OBSERVED_MAX 2048

/* This host's report on its units (service/unit_report.h). */
struct blx__agent_report {
	struct blx__unit_report *stored;   /* owned; as the store has it; NULL: none */
	uint64_t revision;                 /* of that */
	struct blx__unit_report *draft;    /* owned; room for the next one; NULL: not needed yet */
	uint64_t number;                   /* of the write in flight; 0: none */
	uint64_t list_generation;          /* of the rules of the host's list; 0: not known */
	char list_hidden[BLX__DETAIL_MAX]; /* of these rules, as in the report */
	/* Of agent_leftovers.c. */
	struct blx__leftovers *leftovers; /* owned; NULL: this run has not read the kept stamps */
	uint64_t leftovers_again_ns;      /* after a failed read */
};

/* The units whose leftovers are still to be removed: agent_tidy.c. */
struct blx__agent_tidy {
	struct blx__list units; /* owned */
	struct blx__table by_unit;
	uint64_t scan_ns; /* earliest time of the next scan */
	unsigned calls;   /* in flight */
};

/* The lists of the sockets that listen on this host: agent_ports.c. */
struct blx__agent_servers {
	size_t users;                /* entries with ports */
	struct blx__probe *previous; /* all three owned; NULL: none */
	struct blx__probe *last;
	struct blx__probe *next; /* in flight */
	bool has_news;           /* the last has a socket that the previous lacks */
	uint64_t due_ns;
	struct blx__fitness link; /* of the node's published address */
	bool is_link_changing;    /* the reports of it may differ at the next list */
};

/* The numbers for ports that are "auto": agent_assign.c. They lie below Linux's ephemeral ports. */
#define BLX__ASSIGN_FIRST 20000
#define BLX__ASSIGN_COUNT 10000

struct blx__agent_assign {
	unsigned count; /* of the numbers from BLX__ASSIGN_FIRST on that this host uses */
	bool (*is_bound)(uint16_t port); /* by any process of this host; NULL: not known */
};

/* Zeroed: services have not been sharded in this run. */
struct blx__agent_shards {
	bool is_sharded;  /* the image changes without its revision */
	bool has_doubts;  /* some records are not confirmed */
	uint64_t changes; /* grows with each change of the image */
	uint64_t shifts;  /* grows whenever is_confirmed() may answer differently */
};

/* See agent_index.c. Each entry is in awake, gating or observing. */
struct blx__agent_index {
	struct blx__table by_key;
	struct blx__table by_unit;
	struct blx__agent_entry **awake; /* owned; has capacity for all entries */
	size_t awake_count;
	size_t awake_cap;
	bool is_sorted;             /* awake, by key */
	struct blx__list gating;    /* dormant entries of exclusive services */
	struct blx__list observing; /* the other dormant entries */
};

struct blx__agent_ops {
	uint64_t (*mono_ns)(void *data);
	uint64_t (*suspended_ns)(void *data); /* what mono_ns has not counted */
	int64_t (*time_ns)(void *data);       /* cluster time */
	/* Returns an image; the caller owns the reference. NULL: out of memory. */
	struct blx__image *(*pin)(void *data);
	uint64_t (*revision)(void *data);
	/* Submits a transaction, like submit of blx__reconcile_ops. When it ends,
	 * blx__agent_ended() must be called with the number. */
	bool (*submit)(const struct blx__txn *txn, uint64_t number, void *data);
	/* Schedules a call of blx__agent_look(). */
	void (*wake)(void *data);
	/* Returns what else the agent must know of the last pinned image. NULL: services are never
	 * sharded. */
	struct blx__agent_shards (*shards)(void *data);
	/* Returns whether the records of a sharded service are at least as recent as this run. */
	bool (*is_confirmed)(const char *service, void *data);
	/* Returns whether the replicas with the services and the nodes are current. NULL: yes. */
	bool (*is_current)(void *data);
	/* Returns the address of a node's member, borrowed until the next call; NULL: it has none.
	 */
	const char *(*address_of)(const char *node, void *data);
};

struct blx__agent {
	const struct blx__agent_ops *ops;
	void *data;
	struct blx__units *units; /* borrowed */
	bool has_only_drivers;    /* so it cannot see the units of its host */
	/* Both borrowed; set them before the first look. NULL: this host runs no VMs. */
	const struct blx__driver *vm_driver;
	struct blx__vmm *vmm;
	struct blx__data_dirs *data_dirs;    /* likewise; NULL: it runs no service that has data */
	struct blx__program_store *programs; /* likewise; NULL: it takes no delivered programs */
	struct blx__saved_sources *saved;    /* likewise; NULL: only this process knows them */
	struct blx__agent_programs *wanted;  /* owned; of agent_programs.c; NULL: not needed yet */
	/* Finds the first line that a definition, as JSON, needs and the rules of the host's list
	 * lack. False: there is none. NULL: only a watch tells what the list forbids. */
	bool (*find_unlisted)(const char *rules, const char *name, const char *definition,
		char *ret_line, size_t size);
	struct blx__agent_preflights *preflights; /* owned; NULL: not needed yet */
	char cluster[BLX__CLUSTER_ID_TEXT];       /* its id, for stamps; empty: unknown */
	const char *own_address;         /* borrowed; the member's. NULL: no TCP and HTTP checks */
	struct blx__prober *prober;      /* owned; NULL: not needed yet */
	char published[BLX__DETAIL_MAX]; /* of agent_published.c, by that revision of the node */
	uint64_t published_revision;
	struct blx__agent_copy *copies;    /* owned; a list, of agent_data_copy.c */
	struct blx__agent_answer *answers; /* owned; of agent_order.c */
	struct blx__agent_stops *stops;    /* owned; of agent_stops.c. NULL: not needed yet */
	/* Owned; for the templates of its services. NULL: none has a range. */
	struct blx__endpoint_cache *endpoints;
	char node[BLX_NAME_SIZE];
	int64_t member;           /* its id; set it before the first look */
	struct blx__list entries; /* owned */
	size_t count;
	struct blx__agent_index index;
	struct blx__mark mark;           /* the services at the last look */
	bool lacks_foreign;              /* an exclusive service of another host has no entry */
	bool has_losers;                 /* several entries name one unit */
	bool lacks_own;                  /* a service of this host has none */
	uint64_t revision;               /* of the image at the last look */
	struct blx__agent_shards shards; /* likewise */
	int64_t lease_epoch;             /* in the node's record, which has the next revision */
	uint64_t node_revision;
	int64_t node_member; /* in that record */
	int64_t boot;        /* this one (run/boot.h) */
	bool is_superseded;  /* the node's record names another boot, so no lease counts */
	bool is_retired;     /* this boot ends, so no lease counts; set by host/shutdown */
	uint64_t number;     /* of the last report */
	struct blx__guard_time guard_time;
	uint64_t hold_until_ns;                 /* of the last hold, which may be in flight */
	uint64_t held_until_ns;                 /* of the last hold that has taken effect */
	char hold_error[BLX__LEASE_FAULT_SIZE]; /* the message for hold_code */
	bool lacks_lease; /* by a fault of this host (decide/lease_fault.h); set by host/steward */
	bool is_evicted;  /* an operator has declared it dead; likewise */
	bool has_fitness; /* the cluster version allows reports of what this host lacks */
	bool may_fence;   /* it allows promises of a time to fence */
	int64_t fence_default_ms; /* of failover.time; 0: none */
	uint64_t begun_ns;
	uint64_t polled_ns;      /* when all its units were last compared with their records */
	uint64_t lease_ns;       /* length of this host's lease */
	uint64_t lease_until_ns; /* 0: no lease so far */
	uint64_t first_until_ns; /* of the first lease that the guard has got; 0: none so far */
	uint64_t lapses;         /* leases that had expired when the guard got the next one */
	bool has_found_lapse;    /* of the previous process, whose leases it does not know */
	bool held;               /* the guard and the gate know which units may run */
	bool holding;            /* they are being told; nothing else is done meanwhile */
	bool hold_due;           /* the guard and the gate must be updated */
	int hold_code;           /* why they could not be; a repeated failure is logged once */
	bool found;              /* units running here without a record have been searched for */
	bool units_due;          /* units that several services claim must be resolved again */
	uint32_t strays;         /* number of the last stray */
	bool stands_down;        /* the cluster is not the primary */
	bool shuts_down;         /* the host does; set by host/shutdown */
	bool rests;              /* workloads must not run; set by host/rest */
	bool watches_shutdown;   /* host/shutdown does, and so clears may_shut_down of entries */
	bool ending;
	unsigned under_way;      /* reports, unit calls and jobs of drivers */
	uint64_t write_again_ns; /* earliest time of the next report */
	uint64_t conflicts;      /* of its last writes, in a row */
	uint64_t answering;      /* number of the write to a migration or VM in flight; 0: none */
	struct blx__agent_report report;
	struct blx__agent_servers servers;
	struct blx__agent_assign assign;
	struct blx__agent_tidy tidy;
	struct blx__agent_measures {
		uint64_t started;
		uint64_t migrated; /* of these, for a migration */
		uint64_t denied;
		uint64_t failures;
		uint64_t kills;
		uint64_t probes[BLX__PROBE_IMPOSSIBLE + 1]; /* by their outcome */
		struct blx__histogram starts;
		struct blx__histogram stops;
	} measures;
};

void blx__agent_init(struct blx__agent *agent, const struct blx__agent_ops *ops, void *data,
	struct blx__units *units, const char *node);

static inline struct blx__host_id blx__agent_host(const struct blx__agent *agent)
{
	return (struct blx__host_id){agent->node, agent->member};
}

/* Returns whether a node in a migration or a VM is this host. The node's record has the id for
 * them, because it keeps its member while they need it (decide/depart.c). */
static inline bool blx__agent_is_node(const struct blx__agent *agent, const char *node)
{
	return blx__host_is(blx__agent_host(agent), node, agent->node_member);
}

/* Extends this host's lease to until_ns. The replica must be at least as recent as the
 * renewal. */
void blx__agent_lease(struct blx__agent *agent, uint64_t until_ns);

/* Returns whether the guard has not got the last lease, or the last hold has failed. The agent then
 * tries again, also after that lease has expired. */
static inline bool blx__agent_owes_hold(const struct blx__agent *agent)
{
	return agent->lease_until_ns != 0 &&
	       (!agent->held || agent->held_until_ns < agent->lease_until_ns);
}

/* Returns whether the guard has got a lease from this process, and the last one has expired. */
bool blx__agent_is_in_lapse(const struct blx__agent *agent);

/* Call when the role of the cluster may have changed. Unless it is the primary, the agent closes
 * the gate, stops all units, and writes nothing. A promotion must change the record of each
 * service (cluster/promote.h). */
void blx__agent_stand_down(struct blx__agent *agent, bool stands_down);

/* Returns whether the agent stands down, its gate is closed, and all its units are down. */
bool blx__agent_is_halted(const struct blx__agent *agent);

/* Call on each tick, and after wake. */
void blx__agent_look(struct blx__agent *agent);

/* Call when a submitted transaction has ended. */
void blx__agent_ended(struct blx__agent *agent, uint64_t number, int code);

/* Checks whether the service manager could run the service here. Returns 0: yes, and
 * ret_why may have remarks; BLX_ENOPLACE: no, see ret_why; BLX_EBUSY: not known yet, ask again;
 * BLX_ENOENT: no such service; BLX_ENOMEM. */
int blx__agent_can_run(
	struct blx__agent *agent, const char *service, char ret_why[BLX__DETAIL_MAX]);

/* Counts the services that run here and are reported as NotReady. */
size_t blx__agent_count_unready(const struct blx__agent *agent);
/* Counts those whose fence timeout the guard cannot keep. */
size_t blx__agent_count_slow_fences(const struct blx__agent *agent);

/* Calls cb for each exclusive service whose unit is known to be up. */
void blx__agent_each_running(
	const struct blx__agent *agent, void (*cb)(void *data, const char *service), void *data);

/* Calls cb for each service of whose unit something escapes the fence, as in the host's report. */
void blx__agent_each_unfenceable(struct blx__agent *agent,
	void (*cb)(void *data, const char *service, const char *cause), void *data);

/* Starts no further work. Calls under way end when the table of units is closed. */
void blx__agent_end(struct blx__agent *agent);
/* Call when the table of units is closed and no report is under way. */
void blx__agent_finish(struct blx__agent *agent);

#endif
