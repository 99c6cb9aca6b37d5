/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The records as structs: the form in which the library works with them. types.c describes
 * every field to the code that converts them from and to JSON. Programs use blx_record.
 *
 * All fields except "extra" are plain memory. Times are ns since 1970. cpu is in thousandths
 * of a processor, memory in MiB.
 */
#ifndef BLX_RECORD_STRUCTS_H
#define BLX_RECORD_STRUCTS_H

#include <blixard/record.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__LABELS_MAX       32
#define BLX__CAPABILITIES_MAX 32
#define BLX__TAINTS_MAX       16
#define BLX__FIXED_MAX        4
#define BLX__CONSTRAINTS_MAX  32
#define BLX__VALUES_MAX       8
#define BLX__COLOCATION_MAX   8
#define BLX__NETWORKS_MAX     8
#define BLX__DISKS_MAX        8
#define BLX__WORDS_MAX        1024  /* in a command line */
#define BLX__DETAIL_MAX       256   /* size of a longer text, including its NUL */
#define BLX__IP_TEXT_SIZE     52    /* an IPv6 address with its prefix length */
#define BLX__RUN_USER_SIZE    32    /* the longest name that systemd-sysusers takes */
#define BLX__COMMAND_SIZE     12288 /* leaves room in the template of a deployment */
#define BLX__ENV_SIZE         4096
#define BLX__SOURCES_SIZE     1024

struct blx__label {
	char key[BLX_NAME_SIZE];
	char value[BLX_NAME_SIZE];
};

/* In JSON: "node", "not-node", "capability", "label-in", "label-not-in", "apart-from",
 * "together-with", "max-per-node", "spread", "tolerate", "label-exists", "label-absent". */
enum blx__constraint_kind {
	BLX__CONSTRAINT_ON_NODE = 1,      /* values: one of these nodes */
	BLX__CONSTRAINT_NOT_ON_NODE = 2,  /* values: none of these nodes */
	BLX__CONSTRAINT_NEEDS = 3,        /* values: all of these capabilities */
	BLX__CONSTRAINT_LABEL_IN = 4,     /* key, values: the label is one of these */
	BLX__CONSTRAINT_LABEL_NOT_IN = 5, /* key, values: the label is absent or none of these */
	BLX__CONSTRAINT_APART_FROM =
		6, /* values: none of these services or machines is on the node */
	BLX__CONSTRAINT_TOGETHER_WITH =
		7, /* values: all of these services or machines are on the node */
	/* key: a group (the "group" field of others); limit: how many of that group a node
	 * may have */
	BLX__CONSTRAINT_MAX_PER_NODE = 8,
	/* key: a label ("zone"); limit: the maximum difference between the fullest and the
	 * emptiest value of that label, counting the members of the group */
	BLX__CONSTRAINT_SPREAD = 9,
	BLX__CONSTRAINT_TOLERATE = 10,     /* values: taints to ignore */
	BLX__CONSTRAINT_LABEL_EXISTS = 11, /* key: the label has any value */
	BLX__CONSTRAINT_LABEL_ABSENT = 12  /* key: the label has none */
};

struct blx__constraint {
	int kind;
	char key[BLX_NAME_SIZE];
	size_t values_count;
	char values[BLX__VALUES_MAX][BLX_NAME_SIZE];
	int64_t limit;
};

#define BLX__PORTS_MAX          8
#define BLX__PORT_NAME_SIZE     16
#define BLX__CHECK_COMMAND_SIZE 4096
#define BLX__HEADERS_MAX        8
#define BLX__HEADERS_SIZE       1024

/* service/ports.h */
struct blx__port {
	char name[BLX__PORT_NAME_SIZE];
	uint16_t number; /* 0: "auto" */
};

/* The ports that a service takes on its node (service/ports.h). */
struct blx__host_ports {
	uint16_t numbers[BLX__PORTS_MAX];
	uint8_t count;
	uint8_t is_floating; /* 1: they are at an address of the service's own */
};

/* service/health_check.h. Times are in ms; 0 is the default, also of a threshold. */
struct blx__check {
	char tcp[BLX__PORT_NAME_SIZE];
	char http[BLX__DETAIL_MAX]; /* a path, like the next */
	char https[BLX__DETAIL_MAX];
	char port[BLX__PORT_NAME_SIZE]; /* for these two */
	size_t command_count;
	int64_t every;
	int64_t timeout;
	int64_t rise;
	int64_t fall;
	int64_t grace;
	int64_t restart_after;
	int64_t watchdog;
	int ready_only;
	int loopback;
	char headers[BLX__HEADERS_SIZE];       /* packed as in table/dict.h */
	char command[BLX__CHECK_COMMAND_SIZE]; /* packed as in table/words.h */
};

/* The files that the cluster delivers for a service (service/program.h). */
struct blx__program {
	char sha256[65];  /* of their package, in lower-case hex; empty: it has none */
	char url[512];    /* that has the package; empty: only hosts have it */
	char secret[128]; /* the name of the secret with the token for that URL; empty: none */
};

#define BLX__CLEARANCES_MAX 64
#define BLX__CLEARANCE_SIZE 9

/* The definitions that the jobs in "after" have let start (service/clearance.h), oldest first. */
struct blx__clearances {
	char list[BLX__CLEARANCES_MAX]
		 [BLX__CLEARANCE_SIZE]; /* first, because the table points here */
	size_t count;
};

#define BLX__PARTS_MAX      4
#define BLX__DATA_NODES_MAX 8

/* What the definition of a service says of its data (service/data.h). */
struct blx__data {
	char path[BLX__DETAIL_MAX]; /* of a directory; empty: it declares none */
	int none;                   /* 1: it keeps nothing on its host */
	int shared;                 /* 1: all hosts reach the same directory */
	char drbd[BLX_NAME_SIZE];   /* the resource that has the directory; empty: none */
	int replicated;        /* 1: each host has a copy, which something else keeps current */
	int allow_late_writes; /* 1: it may run on a host that cannot reset itself */
};

/* What the last owner has written into the directory (service/data.h). */
struct blx__data_stamp {
	int64_t id;                   /* the same in all copies of this data; 0: no stamp yet */
	int64_t serial;               /* increases with each start and each clean stop */
	char node[BLX_NAME_SIZE];     /* that wrote it */
	char identity[BLX_NAME_SIZE]; /* of the directory; only blixard-helper reads it */
};

/* The copies of its data, the accepted one, and its last node. */
#define BLX__NODE_MEMBERS_MAX (BLX__DATA_NODES_MAX + 2)

/* The member that a service's record means by a node's name (service/host_id.h). */
struct blx__node_member {
	char node[BLX_NAME_SIZE];
	int64_t member;
};

/* What a VM needs of a node, and what a node has for VMs: vm/vm_fit.h. */
#define BLX__HYPERVISORS_MAX 8

enum blx__node_kvm { BLX__NODE_KVM_UNKNOWN, BLX__NODE_KVM_USABLE, BLX__NODE_KVM_UNUSABLE };

enum blx__guest_kvm {
	BLX__GUEST_KVM_UNKNOWN,
	BLX__GUEST_KVM_REQUIRED, /* the guest has KVM, and its runner cannot emulate */
	BLX__GUEST_KVM_USED,     /* it has KVM, and its runner emulates on a host without */
	BLX__GUEST_KVM_LOST,     /* it is emulated, and has had KVM before */
	BLX__GUEST_KVM_UNUSED    /* it is emulated */
};

#define BLX__FAILED_NODES_MAX 8

/* A node on which a service has failed (service/failed_nodes.h). */
struct blx__failed_node {
	char node[BLX_NAME_SIZE];
	int64_t failed_at;
	char detail[BLX__DETAIL_MAX / 2];
};

/* What has become of an operator's request. */
enum blx__result {
	BLX__RESULT_NONE = 0, /* no request */
	BLX__RESULT_PENDING = 1,
	BLX__RESULT_DONE = 2,
	BLX__RESULT_FAILED = 3,
	BLX__RESULT_OVERRULED = 4 /* by a later request */
};

#define BLX__OUTCOMES_MAX 4

/* How the requests with the numbers from first to last have ended (service/outcome.h). */
struct blx__outcome {
	int64_t first;
	int64_t last;
	int result; /* enum blx__result */
	int killed; /* 1: the stop that they needed took SIGKILL */
	/* Of a failure. */
	int reason;               /* enum blx_reason */
	char node[BLX_NAME_SIZE]; /* empty: no node fits */
	char cause[BLX__DETAIL_MAX];
};

/* The starts, restarts and stops of a service or a VM (service/outcome.h). */
struct blx__requests {
	int64_t start_request; /* the number of the last start or restart; 0: none */
	int64_t stop_request;  /* likewise, from the same sequence */
	size_t outcomes_count;
	struct blx__outcome outcomes[BLX__OUTCOMES_MAX]; /* oldest first */
};

/* Of the service of a job (job/job.h), for its last run. The host writes those from Claimed on.
 */
enum blx__job_state {
	BLX__JOB_NONE = 0, /* the service belongs to no job */
	BLX__JOB_IDLE = 1, /* it has had no run */
	BLX__JOB_PENDING = 2,
	BLX__JOB_CLAIMED = 3,
	BLX__JOB_SUCCEEDED = 4,
	BLX__JOB_FAILED = 5,
	BLX__JOB_LOST = 6
};

#define BLX__UNIX_GROUPS_MAX 8
#define BLX__UNIX_GROUP_SIZE 33
#define BLX__SECRET_ENV_MAX  32

struct blx__service {
	int state;                /* enum blx_service_state */
	char node[BLX_NAME_SIZE]; /* that manages the service; empty: none */
	int64_t timestamp;        /* of the last change of state or node */
	int wanted;               /* wanted state: Running or Stopped */
	char unit[256];           /* systemd unit */
	int shared;               /* 1: may run on several nodes at the same time */
	int64_t cpu;
	int64_t memory;
	int64_t priority;
	char group[BLX_NAME_SIZE]; /* for spreading */
	int64_t epoch;             /* fencing token: increases with each new owner */
	size_t constraints_count;
	struct blx__constraint constraints[BLX__CONSTRAINTS_MAX];

	/* How the service runs. */
	char manager[24];     /* empty: the system's service manager; "user", "user:UID" */
	size_t command_count; /* a command line, run as a transient unit; 0: the unit is
			       * installed on the host */
	char command[BLX__COMMAND_SIZE]; /* packed as in table/words.h */
	char user[BLX__RUN_USER_SIZE];   /* that runs the command: service/run_user.h */
	int64_t stop_timeout;            /* ms to stop before systemd kills it; 0: 5000 */
	int64_t fence_timeout;           /* service/fence_time.h */
	int64_t failures_max;       /* failures after which it moves to another node; 0: never */
	char prefer[BLX_NAME_SIZE]; /* node on which an operator wants it started */
	int64_t restart;            /* increase it to request another restart */
	char address[BLX__IP_TEXT_SIZE]; /* floating: service/address.h; empty: none */
	int without_quorum;              /* enum blx_without_quorum */
	int maintenance;
	size_t ports_count;
	struct blx__port ports[BLX__PORTS_MAX];
	struct blx__check check;
	size_t after_count; /* service/start_order.h */
	char after[BLX__VALUES_MAX][BLX_NAME_SIZE];
	char colocation[BLX_NAME_SIZE]; /* services with the same one are placed and moved as one */
	size_t parts_count; /* units that start before it in this order, and stop after it */
	char parts[BLX__PARTS_MAX][256];

	struct blx__requests requests;
	int killed; /* 1: its host reports that the last stop took SIGKILL */

	/* Of its command (service/privileges.h). */
	char state_directory[BLX_NAME_SIZE];
	size_t groups_count;
	char groups[BLX__UNIX_GROUPS_MAX][BLX__UNIX_GROUP_SIZE];
	int privileged_ports;

	struct blx__program program;
	int awaits_program;       /* 1: its owner reports that it lacks that program */
	char started_program[65]; /* the SHA-256 of the program that its owner started last */
	/* The fields that its owner started it with (service/former.h), as JSON; empty: not kept.
	 */
	char started_definition[BLX__ENV_SIZE];
	int awaits_job; /* 1: its owner reports that a job holds the definition back */
	struct blx__clearances clearances; /* written by its owner */

	/* Its data (service/data.h). */
	struct blx__data data;
	struct blx__data_stamp data_stamp;
	size_t data_nodes_count; /* that have a current copy, unless the data is shared */
	char data_nodes[BLX__DATA_NODES_MAX][BLX_NAME_SIZE];
	char data_accepted[BLX_NAME_SIZE]; /* whose directory the next start takes as it is */
	size_t data_left_count; /* on which a move has left an outdated or partial copy */
	char data_left[BLX__DATA_NODES_MAX][BLX_NAME_SIZE];

	/* Its inputs (input/inputs.h). The first three are packed as in table/dict.h. */
	char env[BLX__ENV_SIZE];
	char secrets[BLX__SOURCES_SIZE];
	char files[BLX__SOURCES_SIZE];
	size_t enforce_count;
	char enforce[2][16];     /* "cpu", "memory" */
	size_t secret_env_count; /* the names among its secrets that are also variables */
	char secret_env[BLX__SECRET_ENV_MAX][BLX_NAME_SIZE];
	/* input/file_options.h */
	char file_options[BLX__SOURCES_SIZE / 2]; /* packed as in table/dict.h */
	int reload;
	char reload_signal[8];
	size_t reload_test_count;
	char reload_test[BLX__DETAIL_MAX]; /* packed as in table/words.h */
	/* Written by the owner. */
	int64_t fence_agreed; /* these two as in service/fence_time.h */
	int64_t fence_epoch;
	int64_t inputs_digest; /* of the secrets and files that the unit started with; 0: none */
	int inputs_changed;    /* 1: the store has others */
	int64_t reload_failed; /* likewise, of those that the unit has failed to take; 0: none */
	char reload_error[BLX__DETAIL_MAX]; /* why */

	/* Written by the cluster; do not change. */
	char owner[BLX_NAME_SIZE];      /* the only node that may run it now; empty: none */
	char migration[BLX_NAME_SIZE];  /* id of the migration in progress; empty: none */
	int64_t stop_agreed;            /* the stop_timeout in effect since the owner was set */
	int64_t lease_epoch;            /* that of the owner's node when it got the service */
	int64_t gate_digest;            /* service/unit_report.h */
	int waiver;                     /* service/waiver.h */
	char moved_from[BLX_NAME_SIZE]; /* the node that it first had to leave; empty: none */
	int node_maintenance;
	/* Of a workload that placement has given to its owner: enum blx_workload_reason, and the
	 * node that had it before. Otherwise 0 and empty. */
	int start_reason;
	char start_from[BLX_NAME_SIZE];
	/* Nodes that a shared service left and that have not confirmed its stop. */
	size_t left_count;
	char left[BLX__VALUES_MAX][BLX_NAME_SIZE];
	size_t node_members_count;
	struct blx__node_member node_members[BLX__NODE_MEMBERS_MAX];
	size_t failed_nodes_count;
	struct blx__failed_node failed_nodes[BLX__FAILED_NODES_MAX]; /* oldest first */
	int kvm; /* these two follow from those of its VM */
	int hypervisor;
	int vm; /* 1: the leader derives this service from the VM of the same name */
	char guest_address[BLX__IP_TEXT_SIZE]; /* that has the VM's ports; empty: the host has them
						*/
	/* During a live migration: the node that may hold a paused copy, and the token under which
	 * that copy may continue. Empty and 0: none. */
	char receiver[BLX_NAME_SIZE];
	int64_t receiver_epoch;
	/* Of a copy (deployment/copy.h). */
	char copy_of[BLX_NAME_SIZE]; /* its deployment */
	int64_t copy_digest;         /* of its template */
	int64_t copy_base;           /* the part of that which no reload changes; 0: all */
	int withdrawn;               /* 1: it is about to be stopped, and should get no requests */
	int job_state;               /* enum blx__job_state */
	int64_t job_exit;            /* the exit status of a failed run; 0: it has none */

	/* Unit state last reported by the current owner, or by the previous one if there is
	 * none. */
	char seen_node[BLX_NAME_SIZE]; /* the reporting node; empty: the service never ran */
	int seen;                      /* Unknown: no report yet */
	int64_t seen_at;
	int readiness; /* enum blx_readiness; valid while seen is Running */
	int starting;  /* 1: the host's reason is part of a start that is within its time */
	/* Likewise: the user that runs the unit, and its id. Empty and 0: not known. */
	char seen_user[BLX__RUN_USER_SIZE];
	int64_t seen_uid;
	/* Likewise. Its check passes on this host, but not at the published address. */
	int loopback_only;
	size_t unreachable_ports_count; /* at which it does not listen there */
	char unreachable_ports[BLX__PORTS_MAX][BLX__PORT_NAME_SIZE];
	size_t assigned_ports_count; /* the numbers of its "auto" ports (service/ports.h) */
	struct blx__port assigned_ports[BLX__PORTS_MAX];
	int64_t restarted;            /* value of restart that was last carried out */
	int64_t restart_digest;       /* of the last restart that the host has begun */
	int64_t restart_pid;          /* the main process before that restart; 0: none */
	int64_t started_with;         /* digest of the command that runs; 0: unknown */
	int64_t failures;             /* halved for every 5 minutes that it runs */
	int64_t failed_at;            /* time of the last failure */
	int64_t failures_before;      /* failures before the current owner was set */
	int reason;                   /* enum blx_reason: why it is not in the wanted state */
	char detail[BLX__DETAIL_MAX]; /* the same for people, with particulars */

	/* Those two are derived from these (service/explanation.h). */
	int host_reason;
	int leader_reason;
	char host_detail[BLX__DETAIL_MAX];
	char leader_detail[BLX__DETAIL_MAX];

	char *extra; /* owned; unknown fields as JSON; NULL: none */
};

static inline int blx__service_is_job(const struct blx__service *service)
{
	return service->job_state != BLX__JOB_NONE;
}

#define BLX__LEASE_FAULT_SIZE 160

enum blx__fencing_state {
	BLX__FENCING_UNTESTED = 0,
	BLX__FENCING_READY = 1, /* the agent has said that the host is on */
	BLX__FENCING_TEST_FAILED = 2,
	BLX__FENCING_OFF = 3,
	BLX__FENCING_OFF_FAILED = 4,
	BLX__FENCING_REFUTED = 5 /* the host has outlived a confirmed power-off */
};

enum blx__fence_order { BLX__FENCE_ORDER_NONE, BLX__FENCE_ORDER_STATUS, BLX__FENCE_ORDER_OFF };

/* What the fence agent of a node has done, and is to do (cluster/fence_agent.h). */
struct blx__fencing {
	int state;              /* enum blx__fencing_state */
	int order;              /* enum blx__fence_order */
	int claimed;            /* 1: the agent may be running */
	char by[BLX_NAME_SIZE]; /* the node that runs the agent, or ran it last */
	int64_t id;             /* of the last order; no other has had it */
	int64_t term;           /* of the leader that gave it */
	int64_t at;             /* of the last result */
	char detail[BLX__DETAIL_MAX];
};

struct blx__host {
	int status; /* enum blx_host_status */
	size_t capabilities_count;
	char capabilities[BLX__CAPABILITIES_MAX][BLX_NAME_SIZE];
	/* Seconds since 1970; 0: never. blx_record_get() returns what the member asked
	 * knows, accurate to a second or two. The value in the store dates from when the
	 * record was written. */
	int64_t last_heartbeat;
	int health;        /* enum blx_health_status */
	int draining;      /* 1: an operator drains the node, whatever its health */
	int64_t timestamp; /* of the last change of status or health */
	int64_t cpu;       /* capacity available for placement */
	int64_t memory;
	char zone[BLX_NAME_SIZE];
	char address[BLX_NAME_SIZE];
	size_t labels_count;
	struct blx__label labels[BLX__LABELS_MAX];
	size_t taints_count;
	char taints[BLX__TAINTS_MAX][BLX_NAME_SIZE];
	size_t fixed_count;
	/* Any of "cpu", "memory" and "capabilities": set by an operator. The member does
	 * not overwrite them with its host's values. */
	char fixed[BLX__FIXED_MAX][BLX_NAME_SIZE];
	/* ms that the host keeps running exclusive services without hearing from the
	 * leader. Written by the host. */
	int64_t lease;
	int evicted; /* 1: an operator declared the node dead */
	/* 1: the host runs no unit of a former cluster. A recovery sets it for a host without
	 * units, and an operator's confirmation for one that is off. Unlike evicted, it ends a
	 * restore's wait. */
	int former_units_off;
	int64_t member; /* id of the host's member; 0: none */
	/* 1: the member was removed from the cluster. The record is removed once none of
	 * its services can still run there. */
	int gone;
	int maintenance;
	int64_t drain_deadline; /* time at which remaining services are stopped; 0: none */
	int copy_data;          /* 1: the drain takes local data along */
	int drain_result;       /* enum blx__result. Written by the leader, like the next. */
	char drain_cause[BLX__DETAIL_MAX];
	/* Written by the leader while services are sharded (decide/lapse.c). */
	int64_t lease_epoch;
	int64_t fenced_stop; /* ms */
	int shutting_down;   /* 1: the host shuts down, or has not booted since. Written by it. */
	/* 1: no recent attestation covers the host's reports (leader/decide/attested.h). Written by
	 * the leader, like the next. */
	int unconfirmed;
	/* A group of sharded services that the attestation leaves out; 0: none. In cluster version
	 * 5 the host writes it. */
	int64_t lagging_group;
	int64_t lease_boot; /* the only boot that gets the lease (host/run/boot.h); 0: none yet */
	/* Of its member, which writes them: blixard/workload.h. */
	size_t drivers_count;
	char drivers[BLX_DRIVERS_MAX][BLX_DRIVER_NAME_SIZE];
	int drivers_only; /* 1: it runs no units */
	/* As the user of VMs sees the host. Written by its member. */
	int kvm; /* enum blx__node_kvm. Unknown: it has reported none of these */
	size_t hypervisors_count;
	char hypervisors[BLX__HYPERVISORS_MAX][BLX_NAME_SIZE]; /* on PATH: "qemu 7.2.22" */
	char processor[BLX_NAME_SIZE];
	/* Why the host has no lease that it can use; empty: it has one. Written by the leader. */
	char lease_fault[BLX__LEASE_FAULT_SIZE];
	/* These three are written by the leader (leader/decide/probation.h). */
	int probation;                               /* enum blx__probation */
	char probation_cause[BLX__LEASE_FAULT_SIZE]; /* of the last lapse; empty in the state None
						      */
	int64_t lease_lapses;                        /* that were counted; never decreases */
	/* cluster/fence_agent.h */
	char fence_agent[BLX__DETAIL_MAX];     /* a path; empty: none */
	char fence_options[BLX__SOURCES_SIZE]; /* packed as in table/dict.h */
	char fence_secret[BLX__DETAIL_MAX];    /* the name of its password; empty: none */
	struct blx__fencing fencing;
	char *extra;
};

/* service/use.h */
struct blx__service_use {
	char node[BLX_NAME_SIZE]; /* that has the next three; empty: none */
	int64_t cpu;
	int64_t memory;
	char group[BLX_NAME_SIZE];
	char host[BLX_NAME_SIZE]; /* the node that may run the service; empty: none */
	char unit[256];           /* empty: the service has ended, and another may take its unit */
	char manager[24];
	size_t ports_count; /* that it takes on the node */
	struct blx__port ports[BLX__PORTS_MAX];
	int floating;        /* 1: they are at its floating address */
	int64_t stop_agreed; /* ms, of an exclusive service on host; 0: see its own record */
	char *extra;
};

struct blx__placement {
	char node[BLX_NAME_SIZE];
	int64_t timestamp;
	int64_t epoch;
	char migration[BLX_NAME_SIZE]; /* id of the migration in progress; empty: none */
	char *extra;
};

struct blx__reservation {
	char node[BLX_NAME_SIZE];
	int64_t cpu;
	int64_t memory;
	int state;
	char holder[BLX_NAME_SIZE]; /* id of the lease while Pending */
	char group[BLX_NAME_SIZE];
	int64_t timestamp;
	int vm; /* 1: the leader keeps it for the VM of that name (vm/reservations.c) */
	char *extra;
};

/* A network interface. Putting a machine with the IP or MAC address of another one fails
 * with BLX_ECONFLICT. */
struct blx__network {
	/* IP address as inet_ntop() writes it, with its prefix length: "10.0.0.5/24",
	 * "fd00::5/64" */
	char address[BLX_NAME_SIZE];
	int64_t vlan;            /* 0 to 4094 */
	char mac[BLX_NAME_SIZE]; /* lower case: "02:00:5e:10:00:01" */
	char tap[BLX_NAME_SIZE]; /* interface on the host; at most 15 bytes */
	/* Pools from which a start takes the values that are not set. */
	char address_pool[BLX_NAME_SIZE];
	char vlan_pool[BLX_NAME_SIZE];
	char mac_pool[BLX_NAME_SIZE];
};

struct blx__vm_disk {
	char path[BLX__DETAIL_MAX]; /* absolute, or below the VM's directory */
	int shared;                 /* 1: all hosts reach the same image under this path */
};

#define BLX__VOLUME_IDS_MAX (2 * BLX__DISKS_MAX)

/* See vm/vm_storage.h. */
struct blx__vm_storage {
	char node[BLX_NAME_SIZE];  /* that had the guest last; empty: none, or not known */
	int64_t run;               /* of which that node has recorded all volumes; 0: none */
	int tracked;               /* 1: a volume that is not in ids has never existed */
	char tie[BLX__DETAIL_MAX]; /* state on that node that the definition lacks; empty: none */
	char copied_to[BLX_NAME_SIZE]; /* has got the local disks from the cluster since then */
	size_t ids_count;              /* in the form of blixard-helper */
	char ids[BLX__VOLUME_IDS_MAX][BLX_NAME_SIZE];
};

enum blx__vm_phase {
	BLX__VM_IDLE = 0,     /* no host has the VM */
	BLX__VM_STARTING = 1, /* a start was requested, and the VM has not run since */
	BLX__VM_STARTED = 2
};

#define BLX__HASH_SIZE 128

/* A VM has three values for each network, and its vsock CID. */
#define BLX__CLAIMS_MAX (3 * BLX__NETWORKS_MAX + 1)

struct blx__vm {
	int state;
	char host_node[BLX_NAME_SIZE];
	char config_hash[BLX__HASH_SIZE]; /* empty: any runner may start */
	int64_t cpu;
	int64_t memory;
	int64_t timestamp;
	char group[BLX_NAME_SIZE];
	size_t networks_count;
	struct blx__network networks[BLX__NETWORKS_MAX];
	size_t constraints_count;
	struct blx__constraint constraints[BLX__CONSTRAINTS_MAX];

	/* enum blx_service_state: Running or Stopped. Unknown: the cluster does not run this VM,
	 * and the record only describes it. */
	int wanted;
	int64_t vsock_cid; /* 0: none */
	char cid_pool[BLX_NAME_SIZE];
	size_t disks_count;
	struct blx__vm_disk disks[BLX__DISKS_MAX];
	char home[BLX_NAME_SIZE]; /* the node that has the disks that are not shared */
	size_t scratch_count;     /* volumes whose content need not follow the VM */
	char scratch[BLX__DISKS_MAX][BLX__DETAIL_MAX];
	int allow_late_writes; /* 1: no host resets itself for its shared disks */
	struct blx__vm_storage storage;
	/* Of its last guest. Written by that guest's host. */
	int kvm;        /* enum blx__guest_kvm */
	int hypervisor; /* that its runner takes from PATH, in blx__hypervisor_names; 0: none */
	/* As in a service. */
	int64_t priority;
	int64_t stop_timeout;
	int64_t fence_timeout;
	int64_t failures_max;
	char prefer[BLX_NAME_SIZE];
	int64_t restart;
	int without_quorum;
	size_t ports_count;
	struct blx__port ports[BLX__PORTS_MAX];
	struct blx__check check;
	size_t after_count;
	char after[BLX__VALUES_MAX][BLX_NAME_SIZE];
	char started_by[BLX__HASH_SIZE]; /* for people */
	int forced;                      /* 1: the last start lets hosts ignore config_hash */
	struct blx__requests requests;

	/* Written by the leader, like state and host_node. */
	int phase; /* enum blx__vm_phase */
	int64_t epoch;
	int64_t restarted;
	int reason;
	char detail[BLX__DETAIL_MAX];
	size_t claims_count; /* names below /:claims (vm/claims.h) */
	char claims[BLX__CLAIMS_MAX][BLX_NAME_SIZE];
	char copy_of[BLX_NAME_SIZE]; /* both as in its service */
	int64_t copy_digest;
	int64_t allocated; /* a bit for each value that the start under way took from a pool */
	char *extra;
};

/* A range of values for VMs. vm/pool.h parses it. */
struct blx__pool {
	int kind; /* enum blx_pool_kind */
	char first[BLX_NAME_SIZE];
	char last[BLX_NAME_SIZE];
	char *extra;
};

#define BLX__COPY_KEY_SIZE 80
#define BLX__PROCESS_SIZE  24

struct blx__migration {
	char service[BLX_NAME_SIZE];
	char from[BLX_NAME_SIZE];
	char to[BLX_NAME_SIZE];
	int state;
	int64_t started_at;
	int64_t state_at; /* start of the current state */
	int64_t timeout;  /* ms per state; 0: 60000 */
	/* "operator", "drain", "rebalance" or "failures". A completed migration may also
	 * have "failover": its node was lost. */
	char reason[BLX_NAME_SIZE];
	int abort;                    /* 1: an operator requested a rollback */
	int answer_reason;            /* enum blx_reason, of the target: None until it answers, then
				       * Accepted or Refused */
	char answer[BLX__DETAIL_MAX]; /* the same for people: "yes", or why it refuses */
	int error_reason;             /* enum blx_reason of the rollback; None: no rollback */
	char error[BLX__DETAIL_MAX];  /* the same for people */
	int64_t ended_at;             /* set for completed migrations */
	int result;                   /* likewise; enum blx__result */

	/* Of a colocation: all services that move. The leader writes it when Preparing ends. */
	size_t services_count;
	char services[BLX__COLOCATION_MAX][BLX_NAME_SIZE];

	/* Of a VM, or of a service with local data; set when the migration is requested. */
	int mode;             /* enum blx_migration_mode */
	int copy_disks;       /* 1: it copies the local data, or the disks that are not shared */
	int replace_disks;    /* 1: that copy may overwrite images on the target */
	int64_t bandwidth;    /* bytes a second; 0: no limit */
	int64_t downtime;     /* ms for which the hypervisor may pause the guest; 0: 300 */
	int64_t copy_timeout; /* ms in the state Copying; 0: 600000 */
	/* Written by the source. The keys are public ones. */
	char source_key[BLX__COPY_KEY_SIZE];
	char booted[BLX__HASH_SIZE]; /* hash of the runner that the guest runs on */
	char sizes[BLX__DETAIL_MAX]; /* of the disks; only the helper reads it */
	int64_t copied;              /* bytes */
	int64_t total;
	int precopied; /* 1: most of the local data was sent, so the service may stop */
	int sent; /* 1: the guest is paused or the service has stopped, and everything was sent */
	/* Written by the target. */
	char target_key[BLX__COPY_KEY_SIZE];
	char address[BLX__DETAIL_MAX]; /* where it listens; only the helper reads it */
	int received;
	int start_failed; /* 1: copy_error says why the hypervisor has not started there */
	/* Written by either. */
	char cold[BLX__DETAIL_MAX];       /* why the VM cannot move live; empty: it may */
	char copy_error[BLX__DETAIL_MAX]; /* why the copy has failed; empty: it has not */
	/* vm/live.h */
	char source_process[BLX__PROCESS_SIZE];
	char target_process[BLX__PROCESS_SIZE];
	int continued;
	int rebooted;
	char *extra;
};

struct blx__token {
	int role;                /* enum blx_token_role */
	int state;               /* enum blx_token_state */
	char key[BLX_NAME_SIZE]; /* public key of the token, like a pin */
	char address[256];
	char pin[BLX_NAME_SIZE]; /* empty: the member has no key */
	int64_t expires_at;
	int trusted; /* no access rules were enabled when it was made */
	char *extra;
};

#define BLX__CLIENT_PINS_MAX 2 /* a key, and the next one while it is replaced */

struct blx__client_record {
	int64_t timestamp;
	int trusted;
	size_t pins_count;
	char pins[BLX__CLIENT_PINS_MAX][BLX_NAME_SIZE];
	char *extra;
};

#endif
