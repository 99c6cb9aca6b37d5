/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Versions of the formats in which members store and exchange data, and the items that each
 * version adds to their extensions (base/ext.h). All formats share one version.
 *
 * A member reads every version up to its own. The cluster version is the least of its
 * members' (group/version.h). No member writes an item of a newer version than that.
 */
#ifndef BLX_BASE_FORMAT_H
#define BLX_BASE_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

/* Increase this together with a new row of items in format.c. */
#define BLX__FORMAT 7

/* The first version with several groups: machine/shard/ledger.h. */
#define BLX__FORMAT_GROUPS 3

/* The first version in which the log tells which entries are committed: wal/record.h. */
#define BLX__FORMAT_COMMIT 3

/* The first version in which hosts report their gates, and announce their shutdown. */
#define BLX__FORMAT_HOST_REPORTS 4

/* The first version in which members compare their replicas: group/compare.h. */
#define BLX__FORMAT_DIGESTS 4

/* The first version with the inputs of services, and with secrets: input/inputs.h. */
#define BLX__FORMAT_INPUTS 4

/* The first version with workloads of a program's own drivers: service/driver_name.h. */
#define BLX__FORMAT_WORKLOADS 4

/* The first version with the constraints "label-exists" and "label-absent". */
#define BLX__FORMAT_SELECTORS 4

/* The first version with floating addresses: service/address.h. */
#define BLX__FORMAT_ADDRESSES 4

/* Services that stay, and maintenance (service/waiver.h). */
#define BLX__FORMAT_STAY 4

/* The first version with deployments and their copies: deployment/deployment.h. */
#define BLX__FORMAT_DEPLOYMENTS 4

/* The first version with the ports, check, readiness and start order of a service. */
#define BLX__FORMAT_CHECKS 4

/* The first version with jobs: job/job.h. */
#define BLX__FORMAT_JOBS 4

/* The first version with services that are placed and moved as one: rule/rule_colocation.c. */
#define BLX__FORMAT_COLOCATION 4

/* The first version whose hosts record the volumes of VMs: vm/vm_storage.h. */
#define BLX__FORMAT_VOLUMES 4

/* The first version whose hosts report what they lack for a service, such as its program. */
#define BLX__FORMAT_FITNESS 5

/* The first version in which a deployment keeps the nodes on which its copies have failed. */
#define BLX__FORMAT_FAILED_NODES 5

/* The first version whose checks probe what clients use: service/health_check.h. */
#define BLX__FORMAT_PROBES 5

/* The first version that asks for the right "svc" for each field that makes a host run something.
 */
#define BLX__FORMAT_RUN_RIGHTS 5

/* The first version whose hosts report units that they cannot fence. */
#define BLX__FORMAT_UNFENCEABLE 5

/* The first version with command lines of more than 16 words, or 255 bytes a word. */
#define BLX__FORMAT_LONG_COMMANDS 5

/* The first version whose deployments keep their secrets and files: record/input/kept.h. */
#define BLX__FORMAT_KEPT_INPUTS 5

/* The first version with templates, owners, modes and reloads: record/input/file_options.h. */
#define BLX__FORMAT_FILE_OPTIONS 6

/* The first version whose workloads record why their owner has got them. */
#define BLX__FORMAT_START_REASONS 5

/* The first version that refuses to share the unit of a deployment. */
#define BLX__FORMAT_COPY_UNITS 5

/* The first version whose services have a time to fence: record/service/fence_time.h. */
#define BLX__FORMAT_FENCE_TIME 5

/* The first version whose services have data and parts: record/service/data.h. */
#define BLX__FORMAT_DATA 5

/* The first version with the setting failover.time: record/cluster/failover_times.h. */
#define BLX__FORMAT_FAILOVER_TIME 5

/* The first version whose deployments have a floating address: record/deployment/vip.h. */
#define BLX__FORMAT_VIPS 5

/* The first version whose nodes have fence agents: record/cluster/fence_agent.h. */
#define BLX__FORMAT_FENCE_AGENTS 5

/* The first version in which clients can change a shared service that already stays. */
#define BLX__FORMAT_SHARED_STAY 5

/* The first version whose members tell each other their instances: net/peers_known.c. */
#define BLX__FORMAT_KNOWN 5

/* The first version whose hosts say in which group they lag. */
#define BLX__FORMAT_LAGGING_HOSTS 5

/* The first version whose records name a host by its member. */
#define BLX__FORMAT_HOST_MEMBERS 6

/* The first version whose host leases belong to a boot. */
#define BLX__FORMAT_BOOTS 6

/* The first version whose services name their user: record/service/run_user.h. */
#define BLX__FORMAT_USERS 6

/* The first version in which a member leaves every group before it leaves the cluster. */
#define BLX__FORMAT_RETIRING 6

/* The first version that asks for "svc" for indirect effects too: access/access_effects.h. */
#define BLX__FORMAT_EFFECT_RIGHTS 6

/* The first version whose hosts assign ports: record/service/ports.h. */
#define BLX__FORMAT_AUTO_PORTS 6

/* The first version whose runs of jobs have arguments and retries: record/job/job.h. */
#define BLX__FORMAT_RUN_ARGS 6
/* The first version that delivers programs: record/service/program.h. */
#define BLX__FORMAT_PROGRAMS 6

/* The first version whose hosts attest their reports: service/attestation.h. */
#define BLX__FORMAT_ATTESTATIONS 6

/* The first version whose hosts report what a former cluster has left: service/leftovers.h. */
#define BLX__FORMAT_LEFTOVERS 6

/* The first version whose hosts check a definition before it runs: service/preflight.h. */
#define BLX__FORMAT_PREFLIGHT 6

/* The first version whose members report their links. */
#define BLX__FORMAT_LINKS 6

/* Hosts report units whose program or libraries were replaced (service/unit_report.h). */
#define BLX__FORMAT_REPLACED 6

/* The first version in which a host and the leader write no field in common: rule/writers.h. */
#define BLX__FORMAT_WRITERS 6

/* The first version that stores the outcomes of requests: record/service/outcome.h. */
#define BLX__FORMAT_OUTCOMES 6

/* The first version whose members report how fast their disks are: group/io/disk_speed.h. */
#define BLX__FORMAT_DISK_SPEED 7

/* Records have clearances (store/record/service/clearance.h), and runs and services keep what they
 * ran.
 */
#define BLX__FORMAT_CLEARANCES 7

/* The first version with releases: record/cluster/release.h. */
#define BLX__FORMAT_RELEASES 7

/* The first version with "secret_env", and the fields of record/service/privileges.h. */
#define BLX__FORMAT_PRIVILEGES 7

/* The first version whose hosts tell a start that takes its time from a fault. */
#define BLX__FORMAT_STARTING 7

/* The first version whose members report links that lose packets. */
#define BLX__FORMAT_LINK_FAULTS 7

/* The first version whose leaders count their waits on one clock. */
#define BLX__FORMAT_LEADER_CLOCK 7

/* The first version in which the arguments of a run take rights: access/access_runs.h. */
#define BLX__FORMAT_ARGS_RIGHTS 7

/* The first version whose programs can name a secret for their download. */
#define BLX__FORMAT_PROGRAM_TOKENS 7

/* The first version that puts unstable hosts on probation. */
#define BLX__FORMAT_HOST_PROBATION 7

/* The first version whose services remember where they have failed: service/failed_nodes.h. */
#define BLX__FORMAT_SERVICE_FAILURES 7

/* The first version in which nodes and VMs say what a guest can run on: vm/vm_fit.h. */
#define BLX__FORMAT_VM_FIT 7

/* The first version in which a VM may allow late writes. */
#define BLX__FORMAT_LATE_DISKS 7

/* The first version in which a move of slots revives no expired session: machine/shard/cargo.h. */
#define BLX__FORMAT_TIMED_SESSIONS 7

/* The formats that have an extension. */
enum blx__format_place {
	BLX__FORMAT_ENTRY = 0,    /* machine/command.h */
	BLX__FORMAT_COMMAND = 1,  /* machine/command.h */
	BLX__FORMAT_CALL = 2,     /* request/protocol.h */
	BLX__FORMAT_HELLO = 3,    /* rpc/hello.h */
	BLX__FORMAT_SESSION = 4,  /* machine/session/caller.h */
	BLX__FORMAT_SNAPSHOT = 5, /* snapshot/meta.h */
	BLX__FORMAT_PLACES = 6
};

/* Returns the newest version that this member reads and writes. */
uint32_t blx__format(void);

/* Returns the items that may be in the extension up to this version, as a set of bits. */
uint64_t blx__format_items(enum blx__format_place place, uint32_t version);

/* Returns whether this item may be in the extension. */
bool blx__format_has(enum blx__format_place place, uint32_t version, unsigned item);

#endif
