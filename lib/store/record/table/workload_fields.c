/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of a service and of a VM. A new field needs a row here and a place in the struct. A
 * row with DEFINED is a field of the public calls, the verbs, apply, dump and the JSON Schema. */
#include "core/base/format.h"
#include "store/record/input/file_options.h"
#include "store/record/input/inputs.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/health_check.h"
#include "store/record/service/privileges.h"
#include "store/record/service/run_user.h"
#include "store/record/service/program.h"
#include "store/record/table/structs.h"
#include "store/record/table/types_impl.h"
#include "store/record/vm/vm_fit.h"

#define SERVICE struct blx__service
#define VM      struct blx__vm
#define CHECK   struct blx__check
#define DATA    struct blx__data
#define STAMP   struct blx__data_stamp
#define OUTCOME struct blx__outcome

/* ---- parts ---------------------------------------------------------------------- */

static const char *const constraint_kinds[] = {"", "node", "not-node", "capability", "label-in",
	"label-not-in", "apart-from", "together-with", "max-per-node", "spread", "tolerate",
	"label-exists", "label-absent", NULL};

static const struct blx__field constraint_fields[] = {
	{ENUM(struct blx__constraint, kind, constraint_kinds), ALWAYS,
		.since = BLX__FORMAT_SELECTORS, .first_added = BLX__CONSTRAINT_LABEL_EXISTS},
	{TEXT(struct blx__constraint, key), .help = "A label; for max-per-node, a group."},
	{TEXTS(struct blx__constraint, values)},
	{INTEGER(struct blx__constraint, limit, 0, AMOUNT_MAX)},
};

static const struct blx__record constraint_record =
	PART("a constraint", struct blx__constraint, constraint_fields);

#define POOL_HELP "The pool from which a start takes the value if it is not set."

static const struct blx__field network_fields[] = {
	{RULED(struct blx__network, address, &blx__rule_address),
		.help = "With its prefix length: 10.0.0.5/24, fd00::5/64."},
	{INTEGER(struct blx__network, vlan, 0, 4094)},
	{RULED(struct blx__network, mac, &blx__rule_mac), .is_parsed = true},
	{RULED(struct blx__network, tap, &blx__rule_interface),
		.help = "The interface on the host."},
	{TEXT(struct blx__network, address_pool), .help = POOL_HELP},
	{TEXT(struct blx__network, vlan_pool), .help = POOL_HELP},
	{TEXT(struct blx__network, mac_pool), .help = POOL_HELP},
};

static const struct blx__record network_record =
	PART("a network", struct blx__network, network_fields);

static const struct blx__field disk_fields[] = {
	{TEXT(struct blx__vm_disk, path), ALWAYS, .help = "Absolute, or below the VM's directory."},
	{BOOL(struct blx__vm_disk, shared),
		.help = "All hosts reach the same image under this path."},
};

static const struct blx__record disk_record = PART("a disk", struct blx__vm_disk, disk_fields);

static const struct blx__field storage_fields[] = {
	{TEXT(struct blx__vm_storage, node)},
	{COUNTER(struct blx__vm_storage, run)},
	{BOOL(struct blx__vm_storage, tracked)},
	{TEXT(struct blx__vm_storage, tie)},
	{TEXT(struct blx__vm_storage, copied_to)},
	{TEXTS(struct blx__vm_storage, ids)},
};

static const struct blx__record storage_record =
	PART("the storage of a VM", struct blx__vm_storage, storage_fields);

/* A probe by TCP or HTTP runs no program. */
static const struct blx__field check_fields[] = {
	{RULED(CHECK, tcp, &blx__rule_check_port), HARMLESS,
		.help = "The name of a port that must accept a connection."},
	{RULED(CHECK, http, &blx__rule_check_path), HARMLESS,
		.help = "A path that must answer with a status from 200 to 399."},
	{RULED(CHECK, https, &blx__rule_check_path), HARMLESS, .help = "Like http."},
	{RULED(CHECK, port, &blx__rule_check_port), HARMLESS,
		.help = "The name of the port for http or https."},
	{WORDS(CHECK, command), .help = "A program that must exit with 0, and its arguments."},
	{MS(CHECK, watchdog, DAY_MS), HARMLESS,
		.help = "WatchdogSec= of a service with a command."},
	{MS(CHECK, every, DAY_MS), HARMLESS, .help = "From one probe to the next. Default: 5s."},
	{MS(CHECK, timeout, DAY_MS), HARMLESS, .help = "Of a probe. Default: 1s."},
	{INTEGER(CHECK, rise, 0, 1000), HARMLESS,
		.help = "Passes in a row that make it ready. Default: 1."},
	{INTEGER(CHECK, fall, 0, 1000), HARMLESS,
		.help = "Failures in a row that make it not ready. Default: 3."},
	{MS(CHECK, grace, DAY_MS), HARMLESS,
		.help = "The time to get ready after a start, before a restart. Default: 30s."},
	{MS(CHECK, restart_after, DAY_MS), HARMLESS,
		.help = "It is restarted if it later is not ready for this long. Default: 10s."},
	{BOOL(CHECK, ready_only), HARMLESS, .help = "The check never restarts it."},
	{BOOL(CHECK, loopback), HARMLESS, .since = BLX__FORMAT_PROBES,
		.help = "Probe loopback instead of the published address."},
	{DICT(CHECK, headers, &blx__rule_check_headers, BLX__HEADERS_MAX),
		.since = BLX__FORMAT_PROBES, .example = "{Host: shop.example}",
		.help = "Headers of the GET."},
};

static const struct blx__record check_record = PART("a check", CHECK, check_fields);

static const struct blx__field data_fields[] = {
	{TEXT(DATA, path), .help = "The directory, by its absolute path."},
	{BOOL(DATA, none), HARMLESS, .help = "It keeps nothing on its host."},
	{BOOL(DATA, shared), .help = "All hosts reach the same directory under this path."},
	{TEXT(DATA, drbd), .help = "The DRBD resource that has the directory."},
	{BOOL(DATA, replicated),
		.help = "Each host has a copy, which something else keeps current."},
	{BOOL(DATA, allow_late_writes), .help = "Run also on hosts that cannot reset themselves. "
						"This can corrupt the data."},
};

static const struct blx__record data_record = PART("the data of a service", DATA, data_fields);

static const struct blx__field program_fields[] = {
	{RULED(struct blx__program, url, &blx__rule_program_url),
		.help = "From which hosts download the package. It needs sha256."},
	{RULED(struct blx__program, sha256, &blx__rule_sha256), .is_parsed = true,
		.help = "The checksum of the package."},
	{RULED(struct blx__program, secret, &blx__rule_program_secret),
		.since = BLX__FORMAT_PROGRAM_TOKENS,
		.help = "The secret with the token for a private server."},
};

static const struct blx__record program_record =
	PART("a program", struct blx__program, program_fields);

static const struct blx__field stamp_fields[] = {
	{COUNTER(STAMP, id)},
	{COUNTER(STAMP, serial)},
	{TEXT(STAMP, node)},
	{TEXT(STAMP, identity)},
};

static const struct blx__record stamp_record = PART("a stamp", STAMP, stamp_fields);

static const struct blx__field node_member_fields[] = {
	{TEXT(struct blx__node_member, node)},
	{COUNTER(struct blx__node_member, member)},
};

static const struct blx__record node_member_record =
	PART("the member of a node", struct blx__node_member, node_member_fields);

static const struct blx__field failed_node_fields[] = {
	{TEXT(struct blx__failed_node, node), ALWAYS},
	{TIME(struct blx__failed_node, failed_at), ALWAYS},
	{TEXT(struct blx__failed_node, detail), ALWAYS},
};

static const struct blx__record failed_node_record =
	PART("a failed node", struct blx__failed_node, failed_node_fields);

/* ---- of both -------------------------------------------------------------------- */

static const char *const service_states[] = {
	"Unknown", "Running", "Stopped", "Failed", "Migrating", "Starting", "Stopping", NULL};
static const char *const wanted_states[] = {"Running", "Stopped", "Unknown", NULL};
static const char *const without_quorums[] = {"failover", "stay", NULL};

const char *const blx__reason_names[] = {"None", "NoPlace", "OutOfMemory", "UnitFailed",
	"UnitStopped", "StartFailed", "StopFailed", "ManagerSilent", "FailedTooOften",
	"NodeDrained", "Accepted", "Refused", "NodeSilent", "Reserved", "Aborted", "StateChanged",
	"ServiceGone", "NoAddress", "CopyFailed", "GatePending", "UnitActive", "UnitUnavailable",
	"CheckFailed", "DependencyPending", "GuestLost", "GuestPaused", "NoData", "ProgramPending",
	NULL};

const char *const blx__result_names[] = {"None", "Pending", "Done", "Failed", "Overruled", NULL};

static const struct blx__field outcome_fields[] = {
	{COUNTER(OUTCOME, first)},
	{COUNTER(OUTCOME, last)},
	{ENUM(OUTCOME, result, blx__result_names)},
	{BOOL(OUTCOME, killed)},
	{ENUM(OUTCOME, reason, blx__reason_names)},
	{TEXT(OUTCOME, node)},
	{TEXT(OUTCOME, cause)},
};

static const struct blx__record outcome_record = PART("an outcome", OUTCOME, outcome_fields);

/* The members of struct blx__requests are fields of the record itself. Earlier members keep the
 * numbers as unknown fields, so a client need not know the cluster version. */
#define REQUEST(of, field)                                                                         \
	.name = #field, .type = BLX__FIELD_INTEGER, .at = offsetof(of, requests.field),            \
	.max = COUNTER_MAX, ADDED(BLX__FORMAT_OUTCOMES), HARMLESS
#define OUTCOMES(of_)                                                                              \
	.name = "outcomes", .type = BLX__FIELD_OBJECTS, .at = offsetof(of_, requests.outcomes),    \
	.size = sizeof(OUTCOME), .count_at = offsetof(of_, requests.outcomes_count),               \
	.max = BLX__OUTCOMES_MAX, .of = &outcome_record, ADDED(BLX__FORMAT_OUTCOMES), HARMLESS

/* The record takes the names of all states, but members act only on these. */
#define WANTED(of) ENUM(of, wanted, service_states), HARMLESS, .choices = wanted_states
#define CPU(of)    CPUS(of, cpu), HARMLESS, DEFINED("CPU to reserve.")
#define MEMORY(of) MIB(of, memory), HARMLESS, DEFINED("Memory to reserve.")
#define PRIORITY(of)                                                                               \
	INTEGER(of, priority, -1000000, 1000000), HARMLESS,                                        \
		DEFINED("Higher priorities leave a drained node first.")
#define GROUP(of) TEXT(of, group), HARMLESS, DEFINED("For the constraints spread and max-per-node.")
#define CONSTRAINTS(of)                                                                            \
	OBJECTS(of, constraints, &constraint_record), HARMLESS, DEFINED("Where it may run.")
#define FAILURES_MAX(of)                                                                           \
	INTEGER(of, failures_max, 0, 1000000), HARMLESS,                                           \
		DEFINED("Failures after which it moves to another node; 0: never.")
#define FENCE_TIMEOUT(of)                                                                          \
	MS(of, fence_timeout, DAY_MS), ADDED(BLX__FORMAT_FENCE_TIME), HARMLESS,                    \
		DEFINED("The time from the end of its host's lease until it is killed.")
#define WITHOUT_QUORUM(of)                                                                         \
	ENUM(of, without_quorum, without_quorums), ADDED_ORDER(BLX__FORMAT_STAY), HARMLESS,        \
		DEFINED("Whether it stops with its host's lease and may move, or keeps running.")
#define LISTENS(of)                                                                                \
	PORTS(of, ports), ADDED(BLX__FORMAT_CHECKS), HARMLESS,                                     \
		.is_parsed = true, .pairs = "http=8080,admin=9000", .example = "{http: 8080}",     \
		DEFINED("The ports that it listens on, by name; or a string such as http=8080. "   \
			"The host of a service assigns a port that is \"auto\".")
#define HEALTH_CHECK(of)                                                                           \
	OBJECT(of, check, &check_record), ADDED(BLX__FORMAT_CHECKS),                               \
		.is_parsed = true, .pairs = "http=/healthz,every=2s",                              \
		.example = "{http: /healthz}",                                                     \
		DEFINED("The health check; or a string such as http=/healthz,every=2s.")
#define AFTER(of)                                                                                  \
	TEXTS(of, after), ADDED(BLX__FORMAT_CHECKS), HARMLESS,                                     \
		DEFINED("Services and deployments that must be ready before it starts.")

/* ---- a service ------------------------------------------------------------------ */

static const char *const readinesses[] = {"Unknown", "Ready", "NotReady", NULL};
static const char *const guest_kvms[] = {"Unknown", "Required", "Used", "Lost", "Unused", NULL};
static const char *const waivers[] = {"None", "Granted", "InEffect", "HostOff", "Untraced", NULL};
static const char *const start_reasons[] = {
	"Unknown", "Request", "Restart", "Migration", "HandOver", "Failover", NULL};
static const char *const job_states[] = {
	"None", "Idle", "Pending", "Claimed", "Succeeded", "Failed", "Lost", NULL};

#define OWN_REASON(field)                                                                          \
	ENUM(SERVICE, field, blx__reason_names), ADDED_ORDER(BLX__FORMAT_WRITERS), HARMLESS

static const struct blx__field service_fields[] = {
	{ENUM(SERVICE, state, service_states), ALWAYS, HARMLESS},
	{TEXT(SERVICE, node), ALWAYS, HARMLESS},
	{TIME(SERVICE, timestamp), HARMLESS},
	{WANTED(SERVICE)},
	{RULED(SERVICE, unit, &blx__rule_unit), .is_first = true,
		DEFINED("The systemd unit. Default: NAME.service.")},
	{BOOL(SERVICE, shared), HARMLESS, .is_not_of_job = true,
		DEFINED("May run on several nodes at the same time.")},
	{CPU(SERVICE)},
	{MEMORY(SERVICE)},
	{PRIORITY(SERVICE)},
	{GROUP(SERVICE)},
	{COUNTER(SERVICE, epoch), HARMLESS},
	{CONSTRAINTS(SERVICE)},
	{RULED(SERVICE, manager, &blx__rule_service_manager), .is_first = true,
		DEFINED("system (the default), user, user:UID or driver:NAME.")},
	{OBJECT(SERVICE, program, &program_record), ADDED(BLX__FORMAT_PROGRAMS), .is_first = true,
		.is_parsed = true, .pairs = "url=https://example.org/app.tar.gz,sha256=CHECKSUM",
		.example = "{path: dist/app.tar.gz}",
		DEFINED("The files that the cluster delivers to its hosts. The command runs in "
			"their directory.")},
	{WORDS(SERVICE, command), .is_first = true,
		DEFINED("The program, by its absolute path or one in the delivered files, and an "
			"item for each argument. Default: the unit is installed on the hosts.")},
	{RULED(SERVICE, user, &blx__rule_user), ADDED(BLX__FORMAT_USERS),
		DEFINED("The user that runs the command. Hosts make a missing one. Default: each "
			"host's list decides; for a delivered program, blx-NAME.")},
	{TEXTS(SERVICE, groups), ADDED(BLX__FORMAT_PRIVILEGES),
		DEFINED("Supplementary groups of the command, such as ssl-cert.")},
	{BOOL(SERVICE, privileged_ports), ADDED(BLX__FORMAT_PRIVILEGES),
		DEFINED("The command may listen on ports below 1024 without being root.")},
	{RULED(SERVICE, state_directory, &blx__rule_state_directory), ADDED(BLX__FORMAT_PRIVILEGES),
		DEFINED("Each host makes /var/lib/NAME for the user of the command, and keeps it. "
			"It "
			"does not follow the service to another host.")},
	{DICT(SERVICE, env, &blx__rule_env, BLX__ENV_MAX), ADDED(BLX__FORMAT_INPUTS),
		.example = "{NAME: value}",
		DEFINED("The variables of the unit. Each value is taken as it is written.")},
	{DICT(SERVICE, secrets, &blx__rule_secrets, BLX__SOURCES_MAX), ADDED(BLX__FORMAT_INPUTS),
		.option = "secret", .example = "{NAME: secret}",
		DEFINED("For each credential of the unit, the name of a secret.")},
	{TEXTS(SERVICE, secret_env), ADDED(BLX__FORMAT_PRIVILEGES),
		DEFINED("The names among its secrets that the unit also gets as variables.")},
	{DICT(SERVICE, files, &blx__rule_files, BLX__SOURCES_MAX), ADDED(BLX__FORMAT_INPUTS),
		.option = "file", .example = "{NAME: /:files/path}",
		DEFINED("For each credential of the unit, the path of a value.")},
	{DICT(SERVICE, file_options, &blx__rule_file_options, BLX__SOURCES_MAX),
		ADDED(BLX__FORMAT_FILE_OPTIONS), .option = "file-option",
		.example = "{NAME: 'owner=app,mode=0440'}",
		DEFINED("For names of secrets and files, the options that their mappings stand "
			"for.")},
	{BOOL(SERVICE, reload), ADDED(BLX__FORMAT_FILE_OPTIONS), .is_not_of_job = true,
		DEFINED("Changed secrets and files reach it without a restart.")},
	{RULED(SERVICE, reload_signal, &blx__rule_reload_signal), ADDED(BLX__FORMAT_FILE_OPTIONS),
		.is_not_of_job = true,
		DEFINED("HUP, USR1 or USR2. Default: HUP for a command, else ExecReload= of the "
			"unit.")},
	{WORDS(SERVICE, reload_test), ADDED(BLX__FORMAT_FILE_OPTIONS), .is_not_of_job = true,
		DEFINED("A program that must exit with 0 for the new files, and its arguments.")},
	{TEXTS(SERVICE, enforce), ADDED(BLX__FORMAT_INPUTS), HARMLESS,
		DEFINED("The reserved resources that systemd limits the unit to.")},
	{COUNTER(SERVICE, inputs_digest), ADDED(BLX__FORMAT_INPUTS), HARMLESS},
	{BOOL(SERVICE, inputs_changed), ADDED(BLX__FORMAT_INPUTS), HARMLESS},
	{COUNTER(SERVICE, reload_failed), ADDED(BLX__FORMAT_FILE_OPTIONS), HARMLESS},
	{TEXT(SERVICE, reload_error), ADDED(BLX__FORMAT_FILE_OPTIONS), HARMLESS},
	{MS(SERVICE, stop_timeout, DAY_MS), HARMLESS,
		DEFINED("The time to stop before it is killed. Default: 5s.")},
	{FENCE_TIMEOUT(SERVICE)},
	{FAILURES_MAX(SERVICE)},
	{WITHOUT_QUORUM(SERVICE)},
	{BOOL(SERVICE, maintenance), ADDED_ORDER(BLX__FORMAT_STAY), HARMLESS},
	{TEXT(SERVICE, prefer), HARMLESS},
	{COUNTER(SERVICE, restart), HARMLESS},
	{RULED(SERVICE, address, &blx__rule_address), ADDED(BLX__FORMAT_ADDRESSES), HARMLESS,
		DEFINED("A floating IP address, such as 10.0.0.50/24. Default: none.")},
	{LISTENS(SERVICE)},
	{HEALTH_CHECK(SERVICE)},
	{AFTER(SERVICE)},
	{TEXT(SERVICE, colocation), ADDED(BLX__FORMAT_COLOCATION), .is_not_of_job = true,
		DEFINED("Services with the same one are placed and moved as one.")},
	{TEXTS(SERVICE, parts), ADDED(BLX__FORMAT_DATA), .is_not_of_job = true,
		DEFINED("Mounts and other units that start before it in this order, and stop after "
			"it.")},
	{OBJECT(SERVICE, data, &data_record), ADDED(BLX__FORMAT_DATA), .is_not_of_job = true,
		.is_parsed = true, .leading = "path", .example = "{path: /srv/db, shared: true}",
		.pairs = "/srv/db, /srv/db,shared, /srv/db,drbd=r0, /srv/db,replicated or none",
		DEFINED("The directory with its data; or a string such as /srv/db,shared, or "
			"none.")},
	{OBJECT(SERVICE, data_stamp, &stamp_record), ADDED(BLX__FORMAT_DATA), HARMLESS},
	{TEXTS(SERVICE, data_nodes), ADDED(BLX__FORMAT_DATA), HARMLESS},
	{TEXT(SERVICE, data_accepted), ADDED(BLX__FORMAT_DATA)},
	{TEXTS(SERVICE, data_left), ADDED(BLX__FORMAT_DATA), HARMLESS},
	{TEXT(SERVICE, owner), HARMLESS},
	{TEXT(SERVICE, migration), HARMLESS},
	{MS(SERVICE, stop_agreed, DAY_MS), HARMLESS},
	{MS(SERVICE, fence_agreed, 2 * DAY_MS), ADDED(BLX__FORMAT_FENCE_TIME), HARMLESS},
	{COUNTER(SERVICE, fence_epoch), ADDED(BLX__FORMAT_FENCE_TIME), HARMLESS},
	{COUNTER(SERVICE, lease_epoch), ADDED(BLX__FORMAT_GROUPS), HARMLESS},
	{COUNTER(SERVICE, gate_digest), ADDED(BLX__FORMAT_HOST_REPORTS), HARMLESS},
	{ENUM(SERVICE, waiver, waivers), ADDED_ORDER(BLX__FORMAT_STAY), HARMLESS},
	{BOOL(SERVICE, node_maintenance), ADDED_ORDER(BLX__FORMAT_STAY), HARMLESS},
	{TEXT(SERVICE, moved_from), ADDED(BLX__FORMAT_STAY), HARMLESS},
	{ENUM(SERVICE, start_reason, start_reasons), ADDED(BLX__FORMAT_START_REASONS), HARMLESS},
	{TEXT(SERVICE, start_from), ADDED(BLX__FORMAT_START_REASONS), HARMLESS},
	{TEXTS(SERVICE, left), HARMLESS},
	{OBJECTS(SERVICE, node_members, &node_member_record), ADDED(BLX__FORMAT_HOST_MEMBERS),
		HARMLESS},
	{OBJECTS(SERVICE, failed_nodes, &failed_node_record), ADDED(BLX__FORMAT_SERVICE_FAILURES),
		HARMLESS},
	{ENUM(SERVICE, kvm, guest_kvms), ADDED_ORDER(BLX__FORMAT_VM_FIT), HARMLESS},
	{ENUM(SERVICE, hypervisor, blx__hypervisor_names), ADDED_ORDER(BLX__FORMAT_VM_FIT),
		HARMLESS},
	{BOOL(SERVICE, vm), HARMLESS},
	{TEXT(SERVICE, guest_address), ADDED(BLX__FORMAT_CHECKS), HARMLESS},
	{TEXT(SERVICE, receiver), HARMLESS},
	{COUNTER(SERVICE, receiver_epoch), HARMLESS},
	{TEXT(SERVICE, copy_of), ADDED(BLX__FORMAT_DEPLOYMENTS), HARMLESS},
	{COUNTER(SERVICE, copy_digest), ADDED(BLX__FORMAT_DEPLOYMENTS), HARMLESS},
	{COUNTER(SERVICE, copy_base), ADDED(BLX__FORMAT_FILE_OPTIONS), HARMLESS},
	{BOOL(SERVICE, withdrawn), ADDED(BLX__FORMAT_DEPLOYMENTS), HARMLESS},
	{ENUM(SERVICE, job_state, job_states), ADDED_ORDER(BLX__FORMAT_JOBS), HARMLESS},
	{INTEGER(SERVICE, job_exit, 0, 255), ADDED(BLX__FORMAT_JOBS), HARMLESS},
	{TEXT(SERVICE, seen_node), HARMLESS},
	{ENUM(SERVICE, seen, service_states), HARMLESS},
	{TIME(SERVICE, seen_at), HARMLESS},
	{ENUM(SERVICE, readiness, readinesses), ADDED(BLX__FORMAT_CHECKS), HARMLESS,
		.first_added = BLX_READINESS_NOT_READY + 1},
	{BOOL(SERVICE, starting), ADDED(BLX__FORMAT_STARTING), HARMLESS},
	{TEXT(SERVICE, seen_user), ADDED(BLX__FORMAT_USERS), HARMLESS},
	{INTEGER(SERVICE, seen_uid, 0, UINT32_MAX), ADDED(BLX__FORMAT_USERS), HARMLESS},
	{BOOL(SERVICE, loopback_only), ADDED_ORDER(BLX__FORMAT_PROBES), HARMLESS},
	{TEXTS(SERVICE, unreachable_ports), ADDED(BLX__FORMAT_PROBES), HARMLESS},
	{PORTS(SERVICE, assigned_ports), ADDED(BLX__FORMAT_AUTO_PORTS)},
	{COUNTER(SERVICE, restarted), HARMLESS},
	{COUNTER(SERVICE, restart_digest), ADDED(BLX__FORMAT_OUTCOMES), HARMLESS},
	{COUNTER(SERVICE, restart_pid), ADDED(BLX__FORMAT_OUTCOMES), HARMLESS},
	{TEXT(SERVICE, started_program), ADDED(BLX__FORMAT_PROGRAMS)},
	{BOOL(SERVICE, awaits_program), ADDED(BLX__FORMAT_PROGRAMS), HARMLESS},
	{TEXT(SERVICE, started_definition), ADDED(BLX__FORMAT_CLEARANCES)},
	{BOOL(SERVICE, awaits_job), ADDED(BLX__FORMAT_CLEARANCES), HARMLESS},
	{FIELD(SERVICE, clearances, TEXTS), .size = BLX__CLEARANCE_SIZE, .max = BLX__CLEARANCES_MAX,
		.count_at = offsetof(SERVICE, clearances.count), ADDED(BLX__FORMAT_CLEARANCES)},
	{COUNTER(SERVICE, started_with), ADDED(BLX__FORMAT_HOST_REPORTS), HARMLESS},
	{COUNTER(SERVICE, failures), HARMLESS},
	{TIME(SERVICE, failed_at), HARMLESS},
	{COUNTER(SERVICE, failures_before), HARMLESS},
	{REASON(SERVICE, reason), HARMLESS},
	{TEXT(SERVICE, detail), HARMLESS},
	{OWN_REASON(host_reason)},
	{TEXT(SERVICE, host_detail), ADDED(BLX__FORMAT_WRITERS), HARMLESS},
	{OWN_REASON(leader_reason)},
	{TEXT(SERVICE, leader_detail), ADDED(BLX__FORMAT_WRITERS), HARMLESS},
	{BOOL(SERVICE, killed), ADDED(BLX__FORMAT_OUTCOMES), HARMLESS},
	{REQUEST(SERVICE, start_request)},
	{REQUEST(SERVICE, stop_request)},
	{OUTCOMES(SERVICE)},
};

const struct blx__record blx__service_record =
	RECORD("a service", ":services", SERVICE, service_fields);

/* ---- a VM ----------------------------------------------------------------------- */

static const char *const vm_states[] = {
	"Stopped", "Starting", "Running", "Stopping", "Creating", "Failed", NULL};
static const char *const vm_phases[] = {"Idle", "Starting", "Started", NULL};

/* What runs inside of the guest takes the right "vm", as each field does. */
static const struct blx__field vm_fields[] = {
	{ENUM(VM, state, vm_states), ALWAYS, HARMLESS},
	{TEXT(VM, host_node), HARMLESS},
	{TEXT(VM, config_hash), HARMLESS, DEFINED("The runner that may start. Default: any.")},
	{CPU(VM)},
	{MEMORY(VM)},
	{TIME(VM, timestamp), HARMLESS},
	{GROUP(VM)},
	{OBJECTS(VM, networks, &network_record), HARMLESS, DEFINED("Its network interfaces.")},
	{CONSTRAINTS(VM)},
	{WANTED(VM)},
	{INTEGER(VM, vsock_cid, 0, UINT32_MAX - 1), HARMLESS,
		DEFINED("At least 3. Default: none.")},
	{TEXT(VM, cid_pool), HARMLESS, DEFINED(POOL_HELP)},
	{OBJECTS(VM, disks, &disk_record), HARMLESS, DEFINED("Its images and writable shares.")},
	{TEXT(VM, home), HARMLESS, DEFINED("The node that has the disks that are not shared.")},
	{TEXTS(VM, scratch), ADDED(BLX__FORMAT_VOLUMES), HARMLESS,
		DEFINED("Disks whose content need not follow the VM.")},
	{BOOL(VM, allow_late_writes), ADDED(BLX__FORMAT_LATE_DISKS), HARMLESS,
		DEFINED("No host resets itself for its shared disks. This can corrupt them.")},
	{OBJECT(VM, storage, &storage_record), ADDED(BLX__FORMAT_VOLUMES), HARMLESS},
	{ENUM(VM, kvm, guest_kvms), ADDED_ORDER(BLX__FORMAT_VM_FIT), HARMLESS},
	{ENUM(VM, hypervisor, blx__hypervisor_names), ADDED_ORDER(BLX__FORMAT_VM_FIT), HARMLESS},
	{PRIORITY(VM)},
	{MS(VM, stop_timeout, DAY_MS), HARMLESS,
		DEFINED("The time to shut down before it is killed. Default: 15s.")},
	{FENCE_TIMEOUT(VM)},
	/* A VM that has failed over may find no runner, or no disk, on its new node. */
	{FAILURES_MAX(VM), .initial = 3},
	{WITHOUT_QUORUM(VM)},
	{LISTENS(VM)},
	{HEALTH_CHECK(VM)},
	{AFTER(VM)},
	{TEXT(VM, prefer), HARMLESS},
	{COUNTER(VM, restart), HARMLESS},
	{TEXT(VM, started_by), HARMLESS},
	{BOOL(VM, forced), HARMLESS},
	{ENUM(VM, phase, vm_phases), HARMLESS},
	{COUNTER(VM, epoch), HARMLESS},
	{COUNTER(VM, restarted), HARMLESS},
	{REASON(VM, reason), HARMLESS},
	{TEXT(VM, detail), HARMLESS},
	{TEXTS(VM, claims), HARMLESS},
	{TEXT(VM, copy_of), ADDED(BLX__FORMAT_DEPLOYMENTS), HARMLESS},
	{COUNTER(VM, copy_digest), ADDED(BLX__FORMAT_DEPLOYMENTS), HARMLESS},
	{INTEGER(VM, allocated, 0, (INT64_C(1) << BLX__CLAIMS_MAX) - 1), HARMLESS},
	{REQUEST(VM, start_request)},
	{REQUEST(VM, stop_request)},
	{OUTCOMES(VM)},
};

const struct blx__record blx__vm_record = RECORD("a vm", ":vms", VM, vm_fields);
