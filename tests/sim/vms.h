/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The VMs of a run, as they really are: their runners, disks and processes on each host. No member
 * knows all of this, so the checkers can compare it with what the members do.
 *
 *	vms.c          the whole, and the runners
 *	vm_process.c   the hypervisor's process, and its live migrations
 *	vm_unit.c      microvm@NAME.service, a kind of unit of manager.h
 *	vm_helper.c    blixard-helper, behind host/vmm.h
 *	vm_checks.c    what must hold at all times
 *	vm_targets.c   hosts that cannot start a VM, or have no KVM; and what must hold of them
 *	vm_settled.c   what must hold after the faults have ended
 *	vm_drill.c     a fault that lasts until the VMs have recovered
 *
 * A guest writes whenever its processors run. The VM's version therefore grows each time that they
 * begin to. A disk or an image of the memory is current if it has that version.
 */
#ifndef SIM_VMS_H
#define SIM_VMS_H

#include "manager.h"
#include "vm/host/vmm.h"
#include "store/watch/history.h"

#define SIM_HASHES      3    /* number 0 is no runner, or in a definition any runner */
#define SIM_KINDS       4    /* enum blx_pool_kind */
#define SIM_VALUES_MAX  4096 /* the last 12 bits tell the values of one kind apart */
#define SIM_VMS_MAX     2000
#define SIM_START_LIMIT 5
#define SIM_SPAWN_MS    30 /* at most, from the gate to the process */

struct sim_cluster;
struct sim_member;
struct sim_nemesis;

/* A value of each kind; 0: none. */
struct sim_addresses {
	uint16_t of[SIM_KINDS];
};

enum sim_process_state {
	SIM_PROCESS_NONE,
	SIM_PROCESS_RUNNING,
	SIM_PROCESS_INCOMING,  /* waits for a copy, or receives it */
	SIM_PROCESS_RECEIVED,  /* paused, like the next two */
	SIM_PROCESS_SWITCHING, /* has sent everything, and waits for the target's confirmation */
	SIM_PROCESS_SENT
};

/* As in daemons/helper/qemu.h. */
enum sim_role { SIM_ROLE_NONE, SIM_ROLE_RECEIVING, SIM_ROLE_ARRIVED, SIM_ROLE_SENDING };

struct sim_process {
	enum sim_process_state state;
	uint32_t pid;
	unsigned hash;  /* of the runner that has started it */
	uint64_t epoch; /* under which its guest runs */
	enum sim_role role;
	uint64_t role_epoch;
	bool is_deaf; /* its guest ignores a request to shut down */
	bool is_emulated;

	/* The memory of its guest. */
	uint64_t version;
	uint64_t boot; /* number of the boot that its uptime counts from */
	struct sim_addresses addresses;

	/* The copy that it sends. */
	struct sim_site *target; /* NULL: none is under way */
	uint32_t target_pid;
	bool mirrors;
};

enum sim_site_phase {
	SIM_SITE_DOWN,
	SIM_SITE_ADMITTED, /* the gate has allowed the start, and there is no process yet */
	SIM_SITE_STARTING,
	SIM_SITE_UP,
	SIM_SITE_STOPPING,
	SIM_SITE_WAITING /* for the restart by systemd */
};

/* A VM on one host. */
struct sim_site {
	struct sim_vm *vm;
	struct sim_unit *unit; /* borrowed */
	unsigned host;

	/* Its directory. */
	unsigned hash;      /* of the runner */
	unsigned inspected; /* a bit for each hash that inspect has reported since the last boot */
	bool is_cold;       /* the runner cannot move live */
	bool is_broken;     /* its processes crash soon, until the run is calm */
	bool is_unable;     /* its hypervisor does not start until then, and nothing reports that */
	bool has_refused;   /* it has not started for the last migration to this host */
	bool has_failed; /* a migration has ended with that, and the VM has not been here since */
	bool has_disk;   /* a local one */
	uint64_t disk;   /* its version; 0: a copy has torn it */
	struct sim_addresses prepared;

	/* Its unit. */
	enum sim_site_phase phase;
	bool is_ordered; /* a member has asked for this start */
	bool has_tap;
	unsigned starts; /* that count for the start limit */
	uint32_t restarts;

	struct sim_process process;
	struct sim_event end;  /* of the process: a crash, or the guest has shut down */
	struct sim_event copy; /* the next step of the copy that it sends */
};

/* The latest records of a VM, as far as the checkers need them. */
struct sim_vm_records {
	bool exists;
	bool is_wanted;
	bool is_active; /* it has its addresses, and a host may have it */
	int state;
	char host_node;
	char home; /* nodes are named by one letter; 0: none */
	unsigned hash;
	int64_t restart;
	int64_t restarted; /* of the service */
	struct sim_addresses addresses;
	char owner;
	uint64_t epoch;
	int64_t cpu;    /* of the service */
	int migrations; /* that have not ended */
	char reserved_on;
	int64_t reserved_cpu;
	int kvm; /* enum blx__guest_kvm */
};

struct sim_vm {
	struct sim_vms *vms;
	unsigned number;
	char name[8];
	bool may_emulate;   /* its runner, on a host without KVM */
	bool must_keep_kvm; /* its record said Used when its last migration was created */
	struct sim_site sites[SIM_HOSTS_MAX];
	struct sim_site *running; /* whose guest runs; NULL: none */
	uint64_t version;
	uint64_t epoch; /* the greatest that a guest has run under */
	uint64_t boots;
	uint64_t ended_ns; /* when a guest last stopped running, or was paused */
	uint64_t fault_ns; /* the end of the last fault of its runners, units, processes or helpers
			    */
	uint64_t migrating_ns; /* when the leader's record last named a migration, or a new token */
	int64_t token;         /* the greatest of its service so far */
	uint64_t sent_boot; /* of the last copy that was sent; 0: a fault has ended a process since
			     */
	uint64_t old_boot;  /* the last one before a restart was requested; 0: none, or that has
			       failed */
	/* Of the live migration that has left Preparing. */
	uint64_t moved_boot;   /* the guest that it has begun to send; 0: none */
	uint64_t arrived_boot; /* the last guest that has continued on its target; 0: none */
	uint64_t lost_boot;    /* the last guest that a migration has reported as lost; 0: none */
	struct sim_vm_records records;
	uint64_t hash_until[SIM_HASHES]; /* the last revision at which the definition had it */
	uint64_t revision;               /* of the last change of its records */
	unsigned starters;               /* a bit for each operator whose start was stored */
};

struct sim_helper {
	struct blx__vmm vmm; /* first */
	struct sim_vms *vms;
	unsigned host;
	struct blx__list orders;
	bool lacks_kvm; /* until the run is calm */
};

/* Plain, so that it can come through a pipe. */
struct sim_vm_counters {
	uint64_t boots;
	uint64_t sent;
	uint64_t resumed;
	uint64_t discarded;
	uint64_t kept;     /* live migrations whose uptime was compared */
	uint64_t mirrored; /* changes of the home by a migration */
	uint64_t limited;  /* units that reached their start limit */
	uint64_t no_address;
	uint64_t no_place;
	uint64_t lost_races; /* starts that another start has beaten */
	uint64_t last_ns;    /* when the last start of a crowd had its result */
};

struct sim_vms {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_world *world;     /* borrowed */
	struct sim_nemesis *nemesis; /* borrowed */
	struct blx__rng rng;
	unsigned count;
	struct sim_vm *list; /* owned */
	struct sim_helper helpers[SIM_HOSTS_MAX];
	uint32_t pids;

	/* These differ from seed to seed. Chances are per mille. */
	unsigned crash_chance;
	unsigned failure_chance;
	unsigned aim_chance;
	uint64_t restart_ns; /* RestartSec= */
	bool is_calm;
	bool has_reports; /* some node's record says whether it has KVM */

	struct sim_vm *claims[SIM_KINDS][SIM_VALUES_MAX]; /* who has the value in /:claims */
	struct sim_vm_counters counters;
};

/* ---- vms.c ---- */

/* Returns the VMs of the plan. Call before the cluster is created. */
struct sim_vms *sim_vms_create(struct sim_cluster *cluster, struct sim_nemesis *nemesis);
/* Call after the cluster is finished. vms may be NULL. */
void sim_vms_destroy(struct sim_vms *vms);

/* Returns NULL unless the text begins with the name of a VM. */
struct sim_vm *sim_vms_find(struct sim_vms *vms, const char *text);

/* Returns whether a fault happens, which it does with that chance until the run is calm. */
bool sim_vms_fault(struct sim_vms *vms, unsigned per_mille);

/* The same for a fault of the site's VM, whose time it notes. */
bool sim_site_fault(const struct sim_site *site, unsigned per_mille);

/* A fault hits the VM, and ends after that time. */
void sim_vm_note_fault(struct sim_vm *vm, uint64_t for_ns);

/* Returns a duration between the two, in ns. */
uint64_t sim_vms_ms(struct sim_vms *vms, uint64_t low_ms, uint64_t high_ms);

/* Returns the VM on the latest host that has the name; NULL: there is no such host. */
struct sim_site *sim_vm_site(struct sim_vm *vm, char node);

/* A step has happened that concerns the site. A fault may now hit its member, or the leader. site
 * may be NULL. */
void sim_site_expose(const struct sim_site *site);

const char *sim_hash_text(unsigned hash);
struct sim_addresses sim_addresses_of(const struct blx__vm *record);

/* Tells the judge of availability.h. Call before and after a new state of the unit or the guest. */
void sim_site_note_change(const struct sim_site *site);

/* Adds a line to the story. */
void sim_site_tell(const struct sim_site *site, const char *what);

/* ---- vm_process.c ---- */

void sim_process_init(struct sim_site *site);
void sim_process_spawn(struct sim_site *site);
/* Ends the process, if there is one. The unit notices that. */
void sim_process_exit(struct sim_site *site);
/* The same as a fault, after which a migration may lose the guest's uptime. */
void sim_process_crash(struct sim_site *site);
void sim_process_ask_to_shut_down(struct sim_site *site);
/* Lets a paused guest continue. */
void sim_process_resume(struct sim_site *site);
/* Begins to send the guest to the process with that pid. */
void sim_process_send(struct sim_site *site, struct sim_site *target, uint32_t pid, bool mirrors);
/* Cancels what the process sends, and lets its guest run. */
void sim_process_recall(struct sim_site *site);

/* ---- vm_unit.c ---- */

extern const struct sim_unit_kind sim_vm_units;

/* has_written: the process has run a guest, and not only received one. */
void sim_vm_unit_on_exit(struct sim_site *site, bool has_written);

/* ---- vm_helper.c ---- */

void sim_helper_init(struct sim_helper *helper, struct sim_vms *vms, unsigned host);
/* The member's process has ended, which closes its connections. */
void sim_helper_on_end(struct sim_helper *helper);

/* ---- vm_checks.c ---- */

/* Call before the guest boots, or before it continues from its memory. */
void sim_vm_check_boot(struct sim_site *site);
void sim_vm_check_gate(const struct sim_site *site);
void sim_vm_check_resume(struct sim_site *site);

/* Call when the guest that runs is to stay. */
void sim_vm_check_not_lost(const struct sim_vm *vm);

/* The operator begins a start, or the start has succeeded. */
void sim_vm_note_start(struct sim_vm *vm, unsigned starter);
void sim_vm_check_winner(struct sim_vm *vm, unsigned starter);

/* Some member was the first to apply this. */
void sim_vms_see(struct sim_vms *vms, const struct blx__change *change);

/* Returns what the VMs own or reserve on the node. */
int64_t sim_vms_cpu_on(const struct sim_vms *vms, char node);

/* ---- vm_targets.c ---- */

void sim_targets_init(struct sim_vms *vms);
/* Call when the run becomes calm. */
void sim_targets_repair(struct sim_vms *vms);

bool sim_site_lacks_kvm(const struct sim_site *site);
/* Returns whether the VM's runner needs KVM, and the host has none. */
bool sim_site_is_unfit(const struct sim_site *site);
/* Returns whether the hypervisor ends before it has a guest. Call for each start. */
bool sim_site_refuses_start(struct sim_site *site);
/* What the helper finds for a guest with or without KVM. */
struct blx__vmm_engine sim_site_engine(const struct sim_site *site, bool is_emulated);

/* Returns whether a drain of the guest's host could cost the guest, but for the rules of the judge.
 */
bool sim_targets_tempt(const struct sim_vm *vm);
/* Call for each change of these records. is_new: it was created. */
void sim_targets_see_migration(struct sim_vm *vm, const struct blx__migration *record, bool is_new);
void sim_targets_see_service(struct sim_vm *vm, const struct blx__service *record);

/* Returns what the record of a VM whose guest runs has wrong; NULL: nothing. */
const char *sim_targets_fault_of(const struct sim_vm *vm);

/* ---- vm_settled.c ---- */

/* Returns whether the node has the capacity for the VM, and no other node is the VM's home. */
bool sim_vm_has_capacity_on(const struct sim_vm *vm, char node);

/* Returns whether the host is up, and its member belongs to the leader's cluster. */
bool sim_site_is_served(const struct sim_site *site, const struct sim_member *leader);

/* Each wanted VM that has room runs once, no other one does, and nothing is left over. Otherwise
 * says what is wrong. */
bool sim_vms_settled(
	struct sim_vms *vms, const struct sim_member *leader, char *ret_why, size_t size);

/* After all VMs were removed: no record is left of them. */
bool sim_vms_gone(const struct sim_member *leader, char *ret_why, size_t size);

#endif
