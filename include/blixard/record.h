/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records of the system's own namespace: services, nodes, placements, reservations,
 * machines and migrations. Each is a JSON object at /:<directory>/<name>.
 *
 * A blx_record is one of them in memory. A program reads it, changes its fields by name and
 * writes it back:
 *
 *	blx_record *node = NULL;
 *
 *	if (blx_record_get(client, BLX_RECORD_HOST, "n1", NULL, &node, &error) == 0 &&
 *		blx_record_set_text(node, "zone", "cellar", &error) == 0 &&
 *		blx_record_cas(client, "n1", NULL, node, NULL, &error) == 0) {
 *		printf("%s has %lld MiB\n", "n1", (long long)blx_record_integer(node, "memory"));
 *	}
 *	blx_record_free(node);
 *
 * A language with JSON of its own needs only five functions: blx_record_create() and
 * blx_record_json() convert a whole record, blx_record_get() and blx_record_put() read and
 * write it, and blx_record_free() frees it.
 *
 * A missing field has its default: the empty text, 0, false, the first value of its enum or
 * an empty list. Fields that this version does not know are kept, so an older program can
 * change a record without losing data. The same rules apply to records that are written
 * with plain puts.
 *
 * A record belongs to its caller. One thread may use it at a time.
 */
#ifndef BLIXARD_RECORD_H
#define BLIXARD_RECORD_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_DRIVER_NAME_SIZE 17 /* including the NUL */
#define BLX_DRIVERS_MAX      8  /* of one member; see workload.h */

/* ---- the fields ---------------------------------------------------------------------- */

/*
 * The comments below list the fields of each kind. Fields without a remark are short texts,
 * of at most 63 bytes. Times are RFC 3339 text in UTC, or ns since 1970 as an integer. cpu
 * is in thousandths of a processor, memory in MiB.
 */
enum blx_record_kind {
	/*
	 * /:services
	 *
	 * Set by operators, through the functions of service.h:
	 *	unit             systemd unit; by default "<name>.service"
	 *	command          list: a command line, run as a transient unit; empty: the unit
	 *	                 is installed on the host. Up to 1024 words, of 12 KiB together;
	 *	                 below cluster version 5, up to 16 words of 255 bytes each
	 *	program          JSON: "sha256", "url", "secret" of the files that command runs in
	 *	manager          "system" (default), "user" or "user:UID"; "driver:NAME" for a
	 *	                 workload of a program (workload.h), whose command is its arguments
	 *	user             that runs the command; a host makes a missing one. Empty: each
	 *	                 host's list decides (docs/operate/privileges.md)
	 *	shared           boolean: may run on several nodes at the same time
	 *	cpu, memory, priority  integers
	 *	group            for spreading
	 *	constraints      JSON; see below
	 *	stop_timeout     ms to stop before systemd kills it; 0: 5000
	 *	fence_timeout    ms from the end of its host's lease until it is killed, at most
	 *	                 twice stop_timeout; 0: the default (docs/operate/failover.md)
	 *	failures_max     failures after which it moves to another node; 0: never
	 *	address          a floating IP address, such as "10.0.0.50/24", which the host of an
	 *	                 exclusive service has while that runs; empty: none
	 *	without_quorum   enum blx_without_quorum: "failover" (default) or "stay"; see stay.h
	 *	maintenance      boolean: the cluster does nothing to it by itself
	 *	ports            JSON: up to 8 ports of its host, such as {"http": 8080}. "auto"
	 *	                 instead of a number lets the host assign one. A port that is "auto"
	 *	                 reads as 0; assigned_ports has its number
	 *	check            JSON: its health check; see below
	 *	after            list: up to 8 services, deployments or jobs that must be ready
	 *	                 before it starts. At a shutdown or a drain of their host, it stops
	 *	                 first
	 *	colocation       up to 8 services with the same one are placed and moved as one
	 *	data             JSON: its directory (operate/data.md), as {"path": "/srv/db"},
	 *	                 and "shared": true, "drbd": RESOURCE or "replicated": true unless
	 *	                 it is local; "allow_late_writes": true. Or {"none": true}
	 *	parts            list: up to 4 units that start before it in this order, and stop
	 *	                 after it in reverse
	 *	env              JSON object: the variables of the unit
	 *	secrets          JSON object: for each credential of the unit, the name of a secret
	 *	                 (secret.h)
	 *	files            the same, with a path below /:files
	 *	enforce          list: "cpu" and "memory", if systemd is to limit the unit to them
	 *	secret_env       list: the names among its secrets that are also variables
	 *	state_directory  hosts make /var/lib/NAME for the user of the command
	 *	groups           list: up to 8 supplementary groups of the command
	 *	privileged_ports boolean: the command may listen on ports below 1024
	 *	file_options     JSON object: for names of secrets and files, a string such as
	 *	                 "template,owner=www-data,mode=0440" (operate/files.md)
	 *	reload           boolean: changed secrets and files reach it without a restart
	 *	reload_signal    such as "USR1"; empty: "HUP", or ExecReload= of an installed unit
	 *	reload_test      list: a command that must pass before the files are replaced
	 *	wanted           enum blx_service_state: Running or Stopped
	 *	prefer           node on which an operator wants it started
	 *	restart          integer: increase it to request another restart
	 *	data_nodes       list: up to 8 nodes with a current copy of data that is not shared
	 *	data_accepted    the node whose directory the next start takes as it is; empty: none
	 *	data_left        the nodes on which a move has left an outdated or partial copy
	 *
	 * Written by members:
	 *	state            enum blx_service_state
	 *	node             that manages the service; empty: none
	 *	timestamp        time of the last change of state or node
	 *	owner            the only node that may run it now; empty: none
	 *	epoch            fencing token: increases with each new owner
	 *	fence_agreed, fence_epoch
	 *	                 the fence timeout that its owner keeps under that token. With 0
	 *	                 or another token, it is twice stop_agreed
	 *	gate_digest      integer: stands for the unit whose gates all nodes have confirmed
	 *	migration        id of the migration in progress; empty: none
	 *	reason, detail   enum blx_reason, and text: why it is not in the wanted state
	 *	host_reason, host_detail, leader_reason, leader_detail
	 *	                 what its host and the leader say. The two above are one of these
	 *	seen, seen_node, seen_at
	 *	                 enum blx_service_state, node and time of the last report about
	 *	                 the unit, by the current owner or, without one, the previous
	 *	readiness        enum blx_readiness: what its check or its driver says
	 *	                 (see blx_service_verdict())
	 *	starting         boolean: its check is within "grace", or it waits for something
	 *	                 in "after" that starts or runs (see BLX_VERDICT_ALLOW_START)
	 *	seen_user, seen_uid
	 *	                 the user that runs the unit, and its id on that host. Both are
	 *	                 valid while seen is Running; an empty seen_user is not known
	 *	loopback_only    boolean: its check passes on its host, but not at the address that
	 *	                 discovery gives out
	 *	assigned_ports   JSON: the numbers that its host has chosen for "auto" ports
	 *	unreachable_ports
	 *	                 list: the names of the ports at which it does not listen at that
	 *	                 address. Discovery omits them
	 *	restarted        value of restart that was last carried out
	 *	restart_digest, restart_pid  the host's notes of the last restart that it began
	 *	started_program  checksum of the delivered program that the unit was started with
	 *	awaits_program   boolean: its host lacks the program of the definition
	 *	started_definition  the program, command, user and env with which it has last
	 *	                 run, as JSON; they start while the present ones cannot
	 *	awaits_job       boolean: a job in "after" holds the definition back
	 *	clearances          hashes of the definitions that such jobs have let start
	 *	started_with     integer: digest of the command that the unit was started with;
	 *	                 0: unknown. It also covers user, env, secrets, files and enforce
	 *	inputs_digest    integer: likewise, for the contents of its secrets and files
	 *	inputs_changed   boolean: one of these has changed since
	 *	reload_error     why its files are not current; empty: they are
	 *	reload_failed    integer: then the digest of the secrets and files that were tried
	 *	data_stamp       JSON: what the last owner wrote into the directory of its data:
	 *	                 "id", "serial", "node" and "identity" (see BLX_DATA_STAMP_EMPTY);
	 *	                 empty: no host has used it yet
	 *	failures         halved for every 5 minutes that it runs
	 *	failed_at        time of the last failure
	 *	failures_before  failures before the current owner was set
	 *	failed_nodes     list of JSON objects with "node", "failed_at" and "detail", oldest
	 *	                 first: up to 8 nodes that it has left after failures_max
	 *	                 failures, or where an attempt of its job has failed. Placement
	 *	                 takes them last
	 *	stop_agreed      the stop_timeout when the owner was set; the fence counts with it
	 *	lease_epoch      that of the owner's node when it got the service
	 *	waiver           enum blx_waiver: whether its owner may run it without a host lease
	 *	node_maintenance boolean: the owner's node is in maintenance
	 *	moved_from       the node that it had to leave, for blx_host_restore(); empty: none
	 *	start_reason     enum blx_workload_reason: why the owner of a workload has got it,
	 *	                 unless by a migration
	 *	start_from       the node that had that workload before; empty: none
	 *	left             list of nodes that a shared service left and that have not
	 *	                 confirmed its stop
	 *	node_members     list of JSON objects with "node" and "member": the id of the member
	 *	                 that this record means by a node's name. When another member has
	 *	                 taken that name, seen_node becomes "NAME@former"
	 *	start_request, stop_request
	 *	                 the numbers of the last start or restart, and of the last stop,
	 *	                 from one sequence. The calls of service.h raise them
	 *	outcomes         list of JSON objects, oldest first: how the requests from "first"
	 *	                 to "last" have ended. "result" is "Done", "Failed" or "Overruled".
	 *	                 A failure has "reason", "cause" and "node"; "killed" is as below
	 *	killed           boolean: the last stop of its unit took SIGKILL
	 *	vm               boolean: the leader derives this service from the VM of the same
	 *	                 name. Only the functions of vm.h start, stop and change it
	 *	guest_address    the first address of that VM, if it has ports; empty: none
	 *	receiver, receiver_epoch
	 *	                 during a live migration: the node that may hold a paused copy, and
	 *	                 the token under which that copy may continue
	 *	job_state        "None", or for the service of a job (job.h) "Idle" until its first
	 *	                 run; then "Pending", "Claimed", and the outcome that the host has
	 *	                 seen: "Succeeded", "Failed" or "Lost"
	 *	job_exit         integer: the exit status of a failed run; 0: it has none
	 *	copy_of          the deployment (deployment.h) that the leader has made this service
	 *	                 for; empty: none
	 *	copy_digest      integer: stands for the definition that this copy was made from
	 *	copy_base        integer: likewise, but no reload changes it; 0: it has no "reload"
	 *	withdrawn        boolean: this copy is about to stop, and should get no requests
	 */
	BLX_RECORD_SERVICE = 0,
	/*
	 * /:nodes
	 *
	 *	status           enum blx_host_status
	 *	health           enum blx_health_status
	 *	timestamp        time of the last change of status or health
	 *	last_heartbeat   s since 1970; 0: never. blx_record_get() returns what the
	 *	                 member asked knows, accurate to a second or two
	 *	cpu, memory      integers: capacity available for placement
	 *	capabilities     list
	 *	fixed            list: any of "cpu", "memory" and "capabilities" that an operator
	 *	                 has set. The member does not overwrite them
	 *	labels           JSON object of texts
	 *	taints           list
	 *	zone
	 *	address          the IP address of its member; empty for a name, or for an address
	 *	                 that cannot float, such as loopback. Written by its member
	 *	draining         boolean: an operator drains the node, whatever its health
	 *	drain_deadline   time at which remaining services are stopped; 0: none
	 *	copy_data        1: the drain takes local data along
	 *	drain_result     of the last drain: "None", "Pending", "Done", "Overruled", or
	 *	                 "Failed" while all that is left needs an operator. Written by the
	 *	                 leader, like the next
	 *	drain_cause      why it has failed, for people
	 *	maintenance      boolean: it gets no services, and its own are in maintenance
	 *	shutting_down    boolean: the host shuts down, or has not booted since. It gets no
	 *	                 services. Written by its member
	 *	drivers          list: the drivers of its member (workload.h). Written by it
	 *	drivers_only     boolean: its member runs workloads, but no units. Written by it
	 *	kvm              "Usable" or "Unusable" for the user of VMs; "Unknown": the host has
	 *	                 not reported this and the next two. Written by its member
	 *	hypervisors      list: those on that user's PATH, such as "qemu 7.2.22"
	 *	processor        its vendor, family and model
	 *	evicted          boolean: an operator declared the node dead
	 *	former_units_off boolean: the host is known to run no unit of the cluster from
	 *	                 which this one was recovered; see blx_host_confirm_off()
	 *	lease            ms that the host keeps running exclusive services without
	 *	                 hearing from the leader
	 *	lease_fault      why the host has no lease that it can use, for people; empty: it
	 *	                 has one, or its health is Failed. Otherwise its health is Degraded,
	 *	                 and it gets no services. Written by the leader
	 *	probation        "None", or "Warned" after one recent lapse of the lease. In the
	 *	                 other states the node gets a service only if no other fits:
	 *	                 "Flapping" and "Fencing" while its services leave, "Resyncing"
	 *	                 while those with replicated data wait for a current copy
	 *	                 elsewhere, and then "Recovering". Written by the leader, like
	 *	                 the next two; blx_host_undrain() ends it
	 *	probation_cause  of the last lapse, for people
	 *	lease_lapses     integer: how often the host has lost its lease
	 *	fence_agent      path of the program that cuts the host's power; empty: none
	 *	fence_options    object of strings: the options of that agent
	 *	fence_secret     name of the secret with its password; empty: none
	 *	fencing          object, written by members: state ("Untested", "Ready",
	 *	                 "TestFailed", "Off", "OffFailed", "Refuted"), order ("None",
	 *	                 "Status", "Off"), by (the node that runs the agent), at, detail
	 *	lease_epoch      integer: increases when the leader fences the silent host of
	 *	                 sharded services. The host runs none with a lower one
	 *	fenced_stop      ms: the longest stop_agreed that this fence has waited for
	 *	lease_boot       integer: stands for the one boot of the host that gets its
	 *	                 lease; 0: none so far. Written by members
	 *	unconfirmed      boolean: the host has not attested lately that its reports are
	 *	                 stored and current, so none of its services counts as ready.
	 *	                 Written by the leader
	 *	lagging_group    integer: a group of sharded services in which the host's replica
	 *	                 or its reports lag, with the same effect; 0: none. Written by
	 *	                 members
	 *	member           integer: id of the host's member; 0: none
	 *	gone             boolean: the member was removed from the cluster. The record is
	 *	                 removed once none of its services can still run there
	 */
	BLX_RECORD_HOST = 1,
	/*
	 * /:placement: node, timestamp, epoch (integer) and migration of each service. The
	 * value may also be just the name of the node. The leader deletes a placement that has an
	 * epoch and no service, so programs that write their own must omit the epoch.
	 */
	BLX_RECORD_PLACEMENT = 2,
	/*
	 * /:reservations: node, cpu, memory, group, timestamp, state (enum
	 * blx_reservation_state), and holder: id of the lease while it is Pending. The boolean vm
	 * marks one that the leader keeps for the VM of the same name, without a lease.
	 */
	BLX_RECORD_RESERVATION = 3,
	/*
	 * /:vms
	 *
	 * Set by operators, through the functions of vm.h:
	 *	config_hash      the runner that may start, by the last component of the target of
	 *	                 its link "current"; at most 127 bytes; empty: any
	 *	cpu, memory, priority, group, constraints, failures_max, prefer, restart,
	 *	without_quorum, ports, check, after, fence_timeout
	 *	                 as in a service
	 *	stop_timeout     ms that the guest may take to shut down; 0: 15000
	 *	networks         JSON list of interfaces, each with
	 *	  address        IP address as inet_ntop() writes it, with its prefix length:
	 *	                 "10.0.0.5/24", "fd00::5/64"
	 *	  vlan           0 to 4094
	 *	  mac            lower case: "02:00:5e:10:00:01"
	 *	  tap            interface on the host; at most 15 bytes
	 *	  address_pool, vlan_pool, mac_pool
	 *	                 pools from which a start takes the values that are not set
	 *	vsock_cid        integer, at least 3; 0: none
	 *	cid_pool         likewise, for vsock_cid
	 *	disks            JSON list of images and shares, each with
	 *	  path           absolute, or below the VM's directory; at most 255 bytes
	 *	  shared         boolean: all hosts reach the same image under this path
	 *	home             the node that has the disks that are not shared
	 *	scratch          list of the paths of disks whose content need not follow the VM
	 *	allow_late_writes  boolean: no host resets itself for its shared disks
	 *	storage          JSON object that members keep, outside the definition: "node"
	 *	                 has had the guest last, and "tie" says what undeclared state keeps
	 *	                 the VM there. Setting it to {"tracked": true} accepts any disks
	 *	wanted           enum blx_service_state: Running or Stopped. Unknown: the cluster
	 *	                 does not run this VM, and clients may write all of its fields
	 *	started_by       who requested the last start, for people; at most 127 bytes
	 *	forced           boolean: that start lets hosts ignore config_hash
	 *
	 * Written by members:
	 *	state            enum blx_vm_state
	 *	host_node        empty: none
	 *	timestamp        time of the last change of state or host_node
	 *	phase            "Idle": no host has the VM; "Starting": it has not run since the
	 *	                 last request to start it; "Started"
	 *	epoch, restarted, reason, detail
	 *	                 those of its service
	 *	copy_of, copy_digest
	 *	                 as in a service
	 *	start_request, stop_request, outcomes
	 *	                 as in a service
	 *	kvm              how its last guest ran. With KVM: "Required" by its runner, or
	 *	                 "Used". Emulated: "Lost" if it has had KVM, or "Unused". "Unknown"
	 *	hypervisor       "qemu" and so on, if its runner takes that from PATH; or "none".
	 *	                 Its service has both fields too, and is placed by them
	 *	claims           list: its keys below /:claims, one for each address
	 *	allocated        integer: a bit for each value that the start under way took from a
	 *	                 pool
	 *
	 * Putting a VM with the IP or MAC address of another one fails with BLX_ECONFLICT.
	 */
	BLX_RECORD_VM = 4,
	/*
	 * /:migrations: migrations in progress.
	 *
	 *	service, from, to
	 *	state            enum blx_migration_state
	 *	started_at, state_at
	 *	                 times: start of the migration and of the current state
	 *	timeout          ms per state; 0: 60000
	 *	reason           "operator", "drain", "rebalance" or "failures". A completed
	 *	                 migration may also have "failover": its node was lost
	 *	abort            boolean: an operator requested a rollback
	 *	answer_reason, answer
	 *	                 enum blx_reason and text of the target: None until it answers,
	 *	                 then Accepted or Refused
	 *	error_reason, error
	 *	                 enum blx_reason and text of the failure; None: it has not failed
	 *	services         list: all services that it moves, if they are a colocation
	 *	ended_at         time, set for completed migrations
	 *	result           likewise: "Done", "Failed", or "Overruled" by a later request.
	 *	                 "None" before the end, and below cluster version 6
	 *
	 * Only for a VM, or for a service whose local data is copied:
	 *	mode             enum blx_migration_mode
	 *	copy_disks, replace_disks, bandwidth, downtime, copy_timeout
	 *	                 as in blx_vm_migrate_opts
	 *	cold             why the VM cannot move live; empty: it may
	 *	copied, total    integers: the progress of the state Copying, in bytes
	 *	precopied        boolean: most of the local data was sent, so the service may stop
	 *	sent, received   booleans: the source and the target have completed the copy
	 *	copy_error       why the copy has failed; empty: it has not
	 *	start_failed     boolean: the cause is that the target's hypervisor has not started
	 *	continued, rebooted
	 *	                 booleans: the guest of a live migration runs on, on either host;
	 *	                 or it was lost, and the VM boots again. Neither: that is not known
	 *	booted, sizes, source_key, target_key, source_process, target_process, address
	 *	                 what both hosts need for the copy. The keys are public ones
	 */
	BLX_RECORD_MIGRATION = 5,
	BLX_RECORD_MIGRATED = 6, /* /:migrated: the most recent completed ones; same fields */
	/*
	 * /:tokens: invitations by blx_token_create(), under the name of the new member or client.
	 *
	 *	role             enum blx_token_role
	 *	key              checks that a joiner has the token's text
	 *	expires_at       time. Once it has passed, the leader removes the record, and also a
	 *	                 member that has not completed its join
	 *	trusted          true: no access rules were enabled when the token was made
	 *
	 * Written by members:
	 *	state            enum blx_token_state
	 *	address, pin     of the new member
	 */
	BLX_RECORD_TOKEN = 7,
	/*
	 * /:clients: clients of other hosts. Remove the record to lock the client out.
	 *
	 *	pins             list: the keys that the client may use
	 *	timestamp        time of its enrollment
	 *	trusted          true: the client may do everything while access rules are disabled.
	 *	                 Set if they were disabled when its token was made and when it was
	 *	                 used
	 */
	BLX_RECORD_CLIENT = 8,
	/*
	 * /:pools: ranges of values for VMs.
	 *
	 *	kind             enum blx_pool_kind
	 *	first, last      texts: "10.0.0.10/24" and "10.0.0.200", "fd00::10/64" and
	 *	                 "fd00::ffff", "02:00:00:00:00:01" and "02:00:00:00:ff:ff", or
	 *	                 decimal numbers. Each address gets the prefix length of first
	 */
	BLX_RECORD_POOL = 9
};
#define BLX_RECORD_KINDS 10

/*
 * Constraints are a JSON list of objects, such as
 *	[{"kind": "label-in", "key": "disk", "values": ["ssd", "nvme"]},
 *	 {"kind": "spread", "key": "zone", "limit": 1}]
 *
 *	node             values: one of these nodes
 *	not-node         values: none of these nodes
 *	capability       values: all of these capabilities
 *	label-in         key, values: the label is one of these
 *	label-not-in     key, values: the label is absent or none of these
 *	label-exists     key: the node has this label; needs cluster version 4
 *	label-absent     key: the node lacks this label; needs cluster version 4
 *	apart-from       values: none of these services or machines is on the node
 *	together-with    values: all of these services or machines are on the node
 *	max-per-node     key: a group; limit: how many of that group a node may have
 *	spread           key: a label; limit: the maximum difference between the fullest and
 *	                 the emptiest value of that label, counting the members of the group
 *	tolerate         values: taints to ignore
 */

/*
 * A check is a JSON object, such as {"http": "/healthz", "every": 2000}. It needs cluster version
 * 4, like ports. Times are in ms, and 0 is the default. docs/operate/checks.md has the details.
 *
 *	tcp              the name of a port that must accept a connection
 *	http, https      a path that must answer a GET with a status from 200 to 399
 *	port             the name of their port; by default the only one, or "http" or "https"
 *	command          list: a command line that must exit with 0
 *	watchdog         for a service with a command: systemd's Type=notify and WatchdogSec=
 *	every            from one probe to the next; 5000
 *	timeout          of a probe; 1000, or every if that is less
 *	rise, fall       probes in a row that make it Ready, and NotReady; 1 and 3
 *	grace            it is restarted if it is not Ready this long after its start; 30000
 *	restart_after    or if it then is NotReady for this long; 10000
 *	ready_only       boolean: the check never restarts it
 *
 * These two need cluster version 5:
 *
 *	loopback         boolean: probe 127.0.0.1 and ::1 instead of the published address
 *	headers          JSON object: up to 8 headers of the GET, such as {"Host": "shop.example"}
 */

enum blx_readiness {
	BLX_READINESS_UNKNOWN = 0, /* "Unknown": there is no check, or no result yet */
	BLX_READINESS_READY = 1,
	BLX_READINESS_NOT_READY = 2 /* "NotReady": detail says why */
};

/* Whether a service serves its clients. See blx_service_verdict(). */
enum blx_verdict {
	BLX_VERDICT_READY =
		0, /* in JSON "Ready", and so on: it runs on a healthy node, and passes its check */
	BLX_VERDICT_IDLE = 1, /* it is not to run, and does not */
	/* It was ready at its last report and may still answer, but its node is not healthy or
	 * lags, or the replica is outdated. */
	BLX_VERDICT_UNCONFIRMED = 2,
	BLX_VERDICT_PENDING = 3, /* it starts, stops or moves, and no fault is known */
	BLX_VERDICT_DOWN = 4     /* it does not serve, because of a fault */
};

#define BLX_CAUSE_SIZE 512 /* including the NUL */

/* Begins the "identity" of a data_stamp until the host has found a file in the directory. */
#define BLX_DATA_STAMP_EMPTY "empty:"

/* What the caller of blx_service_verdict() knows beside the records, or asks for. */
enum blx_verdict_flags {
	BLX_VERDICT_OUTDATED = 1,      /* they are from a stale replica */
	BLX_VERDICT_LEASE_EXPIRED = 2, /* the host lease of the service's node has expired */
	/* A start that is within its time is Pending, and not Down: its check fails during "grace",
	 * or it waits for something in "after" that starts or runs. */
	BLX_VERDICT_ALLOW_START = 4,
	BLX_VERDICT_NO_NODE = 8 /* the service's node has no record */
};

enum blx_service_state {
	BLX_SERVICE_UNKNOWN = 0, /* in JSON "Unknown", and so on */
	BLX_SERVICE_RUNNING = 1,
	BLX_SERVICE_STOPPED = 2,
	BLX_SERVICE_FAILED = 3,
	BLX_SERVICE_MIGRATING = 4,
	BLX_SERVICE_STARTING = 5,
	BLX_SERVICE_STOPPING = 6
};

/*
 * Why a record is as it is. Each reason stands beside a text for people: programs decide by the
 * reason, because the wording may change. As text: "None", "NoPlace", "OutOfMemory" and so on.
 */
enum blx_reason {
	BLX_REASON_NONE = 0,              /* nothing is wrong, or nothing is known yet */
	BLX_REASON_NO_PLACE = 1,          /* no node fits the service */
	BLX_REASON_OUT_OF_MEMORY = 2,     /* the leader had no memory to choose a node */
	BLX_REASON_UNIT_FAILED = 3,       /* the unit failed or ended by itself */
	BLX_REASON_UNIT_STOPPED = 4,      /* something other than the cluster stopped the unit */
	BLX_REASON_START_FAILED = 5,      /* the host could not start the unit */
	BLX_REASON_STOP_FAILED = 6,       /* the unit did not stop in time */
	BLX_REASON_MANAGER_SILENT = 7,    /* the host's service manager does not answer */
	BLX_REASON_FAILED_TOO_OFTEN = 8,  /* the service leaves a node where it kept failing */
	BLX_REASON_NODE_DRAINED = 9,      /* a drain moves it, or has ended its migration */
	BLX_REASON_ACCEPTED = 10,         /* the target can run the service */
	BLX_REASON_REFUSED = 11,          /* the target cannot run the service */
	BLX_REASON_NODE_SILENT = 12,      /* the target did not answer in time */
	BLX_REASON_RESERVED = 13,         /* another reservation has the service's name */
	BLX_REASON_ABORTED = 14,          /* an operator aborted the migration */
	BLX_REASON_STATE_CHANGED = 15,    /* the service changed while it was being moved */
	BLX_REASON_SERVICE_GONE = 16,     /* the service does not exist any more */
	BLX_REASON_NO_ADDRESS = 17,       /* a pool is empty or missing, or an address is in use */
	BLX_REASON_COPY_FAILED = 18,      /* the memory or the disks of a VM could not be copied */
	BLX_REASON_GATE_PENDING = 19,     /* the first start waits for a node to gate the unit */
	BLX_REASON_UNIT_ACTIVE = 20,      /* the unit of a stopped service runs on some node */
	BLX_REASON_UNIT_UNAVAILABLE = 21, /* the service leaves a node that cannot run its unit */
	BLX_REASON_CHECK_FAILED = 22,     /* it is not ready, or its check restarts it */
	BLX_REASON_DEPENDENCY_PENDING = 23, /* its start waits for one of its "after" */
	BLX_REASON_GUEST_LOST = 24,         /* a live migration has ended in a boot on the target */
	BLX_REASON_GUEST_PAUSED = 25,       /* the hypervisor has paused the guest of a VM */
	BLX_REASON_NO_DATA = 26, /* no node with its data fits, or its host refuses the directory */
	BLX_REASON_PROGRAM_PENDING = 27 /* its start waits until a node has fetched its program */
};

/* What an exclusive service or a VM does when its host cannot renew its lease. */
enum blx_without_quorum {
	BLX_WITHOUT_QUORUM_FAILOVER = 0, /* it stops, and may then start on another node */
	BLX_WITHOUT_QUORUM_STAY = 1      /* it keeps running, and no other node starts it */
};

/* Whether a service may run without a host lease, because it stays or is in maintenance. */
enum blx_waiver {
	BLX_WAIVER_NONE = 0,
	BLX_WAIVER_GRANTED = 1,   /* it may, but its host has not confirmed that it would */
	BLX_WAIVER_IN_EFFECT = 2, /* it keeps running when the lease expires */
	BLX_WAIVER_HOST_OFF = 3,  /* an operator has confirmed that it no longer runs */
	BLX_WAIVER_UNTRACED = 4   /* a host from before a recovery or a promotion may run it */
};

enum blx_host_status {
	BLX_HOST_ACTIVE = 0,   /* "Active" */
	BLX_HOST_DRAINING = 1, /* "Draining": accepts no new services */
	BLX_HOST_FAILED = 2    /* "Failed" */
};

enum blx_health_status {
	BLX_HEALTH_HEALTHY = 0, /* "Healthy" */
	BLX_HEALTH_DEGRADED = 1,
	BLX_HEALTH_FAILED = 2
};

enum blx_reservation_state {
	BLX_RESERVATION_PENDING = 0, /* "Pending": removed when its lease ends */
	BLX_RESERVATION_BOUND = 1    /* "Bound": its service or machine runs */
};

enum blx_vm_state {
	BLX_VM_STOPPED = 0,
	BLX_VM_STARTING = 1,
	BLX_VM_RUNNING = 2,
	BLX_VM_STOPPING = 3,
	BLX_VM_CREATING = 4,
	BLX_VM_FAILED = 5
};

enum blx_migration_state {
	BLX_MIGRATION_PREPARING = 0,
	BLX_MIGRATION_STOPPING = 1,
	BLX_MIGRATION_STARTING = 2,
	BLX_MIGRATION_FINALIZING = 3,
	BLX_MIGRATION_ROLLING_BACK = 4, /* "RollingBack" */
	BLX_MIGRATION_COPYING = 5       /* of a live migration; follows Preparing */
};

/* How a VM moves. A cold move shuts the guest down, and boots it on the target. */
enum blx_migration_mode {
	BLX_MIGRATION_AUTO = 0, /* "Auto": live if both hosts can, otherwise cold */
	BLX_MIGRATION_COLD = 1,
	BLX_MIGRATION_LIVE = 2 /* live, or not at all */
};

enum blx_pool_kind {
	BLX_POOL_IP = 0, /* "ip": IPv4 or IPv6 addresses */
	BLX_POOL_MAC = 1,
	BLX_POOL_VLAN = 2,
	BLX_POOL_CID = 3 /* "cid": addresses for vsock */
};

/* What the owner of a token becomes. */
enum blx_token_role {
	BLX_TOKEN_VOTER = 0, /* "voter": joins as a learner, and is promoted once it runs */
	BLX_TOKEN_LEARNER = 1,
	BLX_TOKEN_CLIENT = 2,
	BLX_TOKEN_REGION = 3 /* another cluster, which pairs with this one: blixard/region.h */
};

enum blx_token_state {
	BLX_TOKEN_OPEN = 0,    /* "Open": not used yet */
	BLX_TOKEN_JOINING = 1, /* "Joining": used; the new member is not complete yet */
	BLX_TOKEN_JOINED = 2   /* "Joined": the new member is complete, but not promoted yet */
};

/* ---- a record in memory ---------------------------------------------------------------- */

typedef struct blx_record blx_record;

/* Creates a record from JSON: a text, or a value of the store. json NULL: every field has its
 * default. BLX_EINVAL: the message names the field and its valid values. */
BLX_API int blx_record_create(
	int kind, const void *json, size_t len, blx_record **ret_record, blx_error *error);
BLX_API void blx_record_free(blx_record *record); /* Frees the record. NULL is allowed. */

BLX_API int blx_record_kind_of(const blx_record *record); /* Returns its enum blx_record_kind. */
/* Returns the revision that was last read or written; 0: none, the record was created. */
BLX_API uint64_t blx_record_revision(const blx_record *record);

/* Returns a text, a time, or the name of an enum value, such as "Running". Borrowed until the
 * record is changed or freed. NULL: the record has no text of that name. */
BLX_API const char *blx_record_text(const blx_record *record, const char *field);
/* Returns an integer, a boolean, an enum value, such as BLX_SERVICE_RUNNING, or a time in ns
 * since 1970. INT64_MIN: the record has no such field. */
BLX_API int64_t blx_record_integer(const blx_record *record, const char *field);
/* Return the number of items of a list, and item number i of a list of texts. NULL: there is
 * none. Borrowed like the result of blx_record_text(). */
BLX_API size_t blx_record_count(const blx_record *record, const char *field);
BLX_API const char *blx_record_item(const blx_record *record, const char *field, size_t i);
/* Returns any field as JSON. field NULL: the whole record, with every field of its kind. Free
 * *ret_json with blx_free(). */
BLX_API int blx_record_json(
	const blx_record *record, const char *field, char **ret_json, blx_error *error);

/* Change a field. All arguments are copied. BLX_EINVAL: the message names the field and its
 * valid values, and the record is unchanged. */
BLX_API int blx_record_set_text(
	blx_record *record, const char *field, const char *text, blx_error *error);
BLX_API int blx_record_set_integer(
	blx_record *record, const char *field, int64_t value, blx_error *error);
BLX_API int blx_record_set_items(blx_record *record, const char *field, const char *const *items,
	size_t count, blx_error *error);
/* Sets any field from JSON. field NULL: json is an object, whose fields are set; all others
 * stay. */
BLX_API int blx_record_set_json(
	blx_record *record, const char *field, const char *json, blx_error *error);

/* ---- records in the store -------------------------------------------------------------- */

/* Returns the kind of record stored at a path; -1: none. *ret_name is borrowed from path;
 * ret_name may be NULL. */
BLX_API int blx_record_kind_at(const char *path, const char **ret_name);

/* Reads a record, as blx_get() does. opts may be NULL. */
BLX_API int blx_record_get(blx_client *client, int kind, const char *name,
	const blx_read_opts *opts, blx_record **ret_record, blx_error *error);

/* Writes a record, whether or not there is one of that name. opts may be NULL. */
BLX_API int blx_record_put(blx_client *client, const char *name, blx_record *record,
	const blx_write_opts *opts, blx_error *error);

/*
 * Compare-and-swap: writes the record if the stored one has all fields of expect, a JSON object
 * such as {"state": "Stopped", "node": ""}. Other fields are not compared. expect NULL: if the
 * stored record has not changed since this one was read, or, for a record that was created, if
 * there is none. BLX_ECONFLICT: nothing was written. BLX_ENOENT, with expect: there is no such
 * record. opts may be NULL.
 */
BLX_API int blx_record_cas(blx_client *client, const char *name, const char *expect,
	blx_record *record, const blx_write_opts *opts, blx_error *error);

/* ---- settings ---------------------------------------------------------------------------- */

/*
 * Settings of the cluster: values below /:config that members act on. A value is a decimal
 * number or a duration: "5s", "500ms", "2m", or milliseconds.
 *
 * A put of an invalid or out-of-range value fails with BLX_EINVAL. So does a put of an
 * unknown name that begins with "health.", "quota.", "host.", "fence.", "drain.", "acl.", "groups."
 * or "autopilot.". All other names are free for any use.
 *
 * Each comment gives the name, the default and the range of a setting.
 */
typedef struct blx_config {
	size_t size;
	uint64_t health_degraded_after_ms; /* health.degraded_after; 5000; 10ms to a day */
	/* health.failed_after; 30000; 10ms to a day, at least degraded_after */
	uint64_t health_failed_after_ms;
	uint64_t quota_bytes; /* quota.bytes; 0: no limit */
	uint64_t quota_keys;  /* quota.keys; 0: no limit */
	/* host.lease; 10000; 40ms to 60s, and at least two election timeouts of the leader.
	 * A host that hears nothing from the leader for this long stops its exclusive
	 * services. */
	uint64_t host_lease_ms;
	/* fence.margin; 1000. Extra time, after the host lease and the time to stop, before
	 * another host may run a service. */
	uint64_t fence_margin_ms;
	/* drain.parallel; 2; 1 to 1000. Number of simultaneous migrations from one node. */
	uint64_t drain_parallel;
	/* version; 1. The newest version of the stored formats that all members support. Only
	 * members write it. */
	uint64_t version;
	/* acl.enabled; 0. 1: the access rules below /:acl apply, and nobody but administrators
	 * may do what no rule allows. */
	uint64_t acl_enabled;
	/* groups.replicas; 3; 1 to 7. Voters of each group that holds shards (shard.h). */
	uint64_t groups_replicas;
	/* groups.repair_after; 0: never. Other members take over the replicas of a member that is
	 * not heard for this long. */
	uint64_t groups_repair_after_ms;
	/* groups.learners; 0. 1: learners of the cluster may be voters of such groups, too. */
	uint64_t groups_learners;
	uint64_t groups_quota_bytes; /* groups.quota_bytes, of each such group; 0: no limit */
	uint64_t groups_quota_keys;  /* groups.quota_keys, likewise */
	/* leader.stable_after; 30000; 100ms to a day. A preferred zone that has lost leadership
	 * lately must be healthy for this long before it leads again. The zones themselves are the
	 * text at /:config/leader.prefer; see docs/operate/regions.md. */
	uint64_t leader_stable_after_ms;
	/* snapshot.install_rate; 0: no limit. The bytes a second that a member sends of snapshots,
	 * to all learners together. */
	uint64_t snapshot_install_rate;
	/* history.bytes. The latest changes of group 0 that each member keeps in memory; at least
	 * 16 MiB. 0: that, or 256 MiB while the cluster is paired with another. */
	uint64_t history_bytes;
	/* autopilot.voters; 0: autopilot is off; up to 9. The leader promotes learners until the
	 * cluster has this many voters. See docs/operate/hosts.md for this setting and the next
	 * four.
	 */
	uint64_t autopilot_voters;
	/* autopilot.min_voters; 3; 2 to 9. Autopilot never leaves fewer voters. */
	uint64_t autopilot_min_voters;
	/* autopilot.stable_after; 30000; 100ms to a day. A member counts as stable when it has kept
	 * up with the leader for this long. */
	uint64_t autopilot_stable_after_ms;
	/* autopilot.demote_after; 600000; 0: never. A voter that is not heard for this long becomes
	 * a learner. */
	uint64_t autopilot_demote_after_ms;
	/* autopilot.remove_after; 0: never. A learner that is not heard for this long is removed.
	 */
	uint64_t autopilot_remove_after_ms;
	/* failover.time; 0: none; else 1s to 2m. The services of a lost host start elsewhere after
	 * this long. The two times of health, host.lease and fence.margin follow it unless they are
	 * set, and their fields here have the result. See docs/operate/failover.md. */
	uint64_t failover_time_ms;
} blx_config;

#define BLX_CONFIG_INIT                                                                            \
	{                                                                                          \
		sizeof(blx_config), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, \
			0, 0                                                                       \
	}
BLX_API void blx_config_init(blx_config *config);
#define blx_config_init(config) BLX_GROWN_INIT(blx_config, BLX_CONFIG_INIT, config)

/* Reads all settings, with the defaults for those not set. opts may be NULL. BLX_EINVAL:
 * ret_config->size is not set. BLX_EPERM: the client may not read them all. */
BLX_API int blx_config_get(
	blx_client *client, const blx_read_opts *opts, blx_config *ret_config, blx_error *error);
/*
 * Changes a setting, such as "quota.keys". value has any spelling that blx_parse_setting() reads,
 * such as "1GiB". value NULL restores the default; BLX_ENOENT: the setting already has it.
 * BLX_EINVAL: the name is unknown or the value invalid. ret_revision may be NULL. Each member uses
 * the new value as soon as it has applied the write.
 */
BLX_API int blx_config_set(blx_client *client, const char *name, const char *value,
	uint32_t timeout_ms, uint64_t *ret_revision, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
