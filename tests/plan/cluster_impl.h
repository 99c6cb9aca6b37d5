/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the cluster of cluster.h. */
#ifndef BLX_TESTS_PLAN_CLUSTER_IMPL_H
#define BLX_TESTS_PLAN_CLUSTER_IMPL_H

#include "cluster.h"

#include "programs.h"
#include "support/fake_data.h"
#include "vm/host/vmm.h"
#include "unit/workload/host/fleet.h"
#include "workload/host/run/saved_sources.h"

#define STEP_NS   (CLUSTER_S / 10)
#define HOSTS_MAX 8
#define UNITS_MAX 32
#define GROUPS    3

/* Of a unit in one step. */
#define CALLS_MAX  4

#define FILES_SIZE 256

struct unit {
	char name[BLX_UNIT_NAME_SIZE];
	struct blx__unit_watch *watch;
	/* Of other services. Each waits until those before it have ended. */
	struct blx__unit_watch *twins[HOSTS_MAX];
	unsigned twins_count;
	struct blx__unit_call *calls[CALLS_MAX]; /* to be done at the next step */
	unsigned calls_count;
	blx_unit_status status;
	bool changed;
	bool exclusive;
	bool stays; /* it is not bound to the guard */
	bool is_held;
	bool is_foreign;   /* it runs, and the cluster has not started it */
	bool is_marked;    /* it was started as a shared service, and not stopped since */
	bool has_parts_up; /* from a start with parts, data or disks, or a PREPARE, until a stop */
	bool lingers;      /* so its watch was told that it is stopping */
	uint64_t copy_digest; /* of its last start, until a stop */
	uint32_t stop_ms;     /* of its last gated watch, or exclusive start */
	uint32_t limit_ms;    /* from a hold, until the next boot; 0: none */
	enum cluster_fault fault;
	char args[BLX__DETAIL_MAX]; /* of its process, each after a space */
	uint16_t port; /* in the first variable BLIXARD_PORT_* of its process; 0: none */
	char started_with[BLX__DETAIL_MAX]; /* program and stop timeout of its process */

	/* stops.c */
	uint32_t replaced_pid;              /* of the process whose program was replaced */
	uint32_t raised_ms;                 /* these two by BLX__UNIT_PREPARE_STOP */
	char stops_before[BLX__DETAIL_MAX]; /* each unit after a space */
	uint32_t raised_at_stop_ms;         /* when its last stop or restart began */

	/* files.c */
	char files[FILES_SIZE];
	unsigned updates;
	unsigned refusals;

	/* Of a VM. */
	bool incoming; /* as the last hold with the unit says */
	bool paused;   /* its process has no guest that runs */
	uint64_t copy; /* the epoch of the copy that it waits for, or has; 0: none */
	bool has_copy;
	bool may_emulate; /* its runner, on a host without KVM */
	bool has_tap; /* each start brings it up, also one that fails; only a stop takes it down */
	unsigned boots;
	struct blx__vmm_call *asked[CALLS_MAX];
};

struct data_order {
	struct blx__data_call *call; /* NULL: the slot is free */
	uint64_t until_ns;
	unsigned stage; /* of a copy */
};

struct host {
	struct fleet_host base; /* first */
	struct blx__vmm vmm;
	struct blx__data_dirs data_dirs;
	struct programs programs;
	struct blx__saved_sources saved;
	struct data_order data_orders[UNITS_MAX];
	struct blx__image *old; /* owned; what its other replicas have; NULL: they are current */
	unsigned current_group; /* one of them that does not lag; 0: none */
	bool is_system_old;     /* it has that of the system group instead */
	bool has_doubts;
	bool is_outdated; /* its member takes its replica for that */
	bool lacks_carrier;
	bool lacks_link;
	int kvm; /* enum blx__node_kvm, as its helper finds it. Unknown: the helper is too old */
	bool has_old_agentd; /* which cannot prepare a stop */
	bool is_upgrading;
	uint64_t holder; /* of its last hold */
	unsigned list_changes;
	char lacked_program[BLX_NAME_SIZE]; /* empty: none */
	struct unit list[UNITS_MAX];
	unsigned count;
};

struct world {
	bool is_sharded;
	struct blx__image *blind; /* owned, like the next; NULL: none */
	struct blx__image *kept;
	bool is_system_kept; /* at the leaders of the other groups */
	uint64_t revision;   /* that the leader has seen */
	uint64_t readings;   /* of the agents' clock, in this step */
	uint64_t demoted_ns;
	struct host hosts[HOSTS_MAX];
	unsigned count;
	unsigned rejoins;
	unsigned restores;
	char twice[BLX_NAME_SIZE];
	struct fake_data data;
};

extern struct world world;

struct host *known_host(const char *name);
void cluster_set_version(void);
void host_finish(struct host *host);
/* Adds the unit if the host lacks it. */
struct unit *unit_of(struct host *host, const char *name);
void unit_end(struct unit *unit);

/* hypervisors.c */
extern const struct blx__vmm_ops vmm_ops;
void vmm_step(const struct host *host, struct unit *unit);

/* data_dirs.c */
extern const struct blx__data_dirs_ops data_dirs_ops;
void data_dirs_step(struct host *host);
/* Returns whether the call, which is part of a copy, has ended. */
bool data_copy_step(struct host *host, struct data_order *order, blx_error *error);
/* A new process of a unit with data writes to its directory once. */
void data_dirs_note_start(const struct host *host, const struct blx__unit_setup *setup);

#endif
