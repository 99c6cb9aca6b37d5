/* SPDX-License-Identifier: Apache-2.0 */
/* The tables, one per record. A new field needs a line here and a place in the struct. */
#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/kv/path.h"
#include "store/record/service/definition.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/fields.h"
#include "store/record/service/health_check.h"
#include "store/record/input/inputs.h"
#include "store/record/table/structs.h"
#include "store/record/table/types_impl.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"

#include <string.h>

/* A day in milliseconds. Longer times are mistakes. */
#define STOP_TIMEOUT_MAX INT64_C(86400000)
#define LEASE_MAX        INT64_C(86400000)
#define DOWNTIME_MAX     INT64_C(2000000) /* QEMU accepts no more */
/* All JSON readers represent integers up to this exactly. Adding one cannot overflow. */
#define COUNTER_MAX (INT64_C(1) << 53)
#define AMOUNT_MAX  (INT64_C(1) << 40) /* sums of millions of amounts fit into 64 bits */

#define REASON(of_, field)                                                                         \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_ENUM, .at = offsetof(of_, field),               \
		.names = reasons, .since = BLX__FORMAT_HOST_REPORTS,                               \
		.first_added = BLX_REASON_GATE_PENDING                                             \
	}
#define INPUTS(field, high)                                                                        \
	{                                                                                          \
		.name = #field, .type = BLX__FIELD_DICT,                                           \
		.at = offsetof(struct blx__service, field),                                        \
		.size = sizeof(((struct blx__service *)0)->field), .max = (high),                  \
		.dict = &blx__rule_##field, .is_added = true, .since = BLX__FORMAT_INPUTS          \
	}

/* ---- parts ---------------------------------------------------------------------- */

static const char *const constraint_kinds[] = {"", "node", "not-node", "capability", "label-in",
	"label-not-in", "apart-from", "together-with", "max-per-node", "spread", "tolerate",
	"label-exists", "label-absent", NULL};

static const struct blx__field constraint_fields[] = {
	{.name = "kind",
		.type = BLX__FIELD_ENUM,
		.at = offsetof(struct blx__constraint, kind),
		.names = constraint_kinds,
		.always = true,
		.since = BLX__FORMAT_SELECTORS,
		.first_added = BLX__CONSTRAINT_LABEL_EXISTS},
	TEXT(struct blx__constraint, key),
	TEXTS(struct blx__constraint, values),
	INTEGER(struct blx__constraint, limit, 0, AMOUNT_MAX),
};

static const struct blx__record constraint_record = {.what = "a constraint",
	.size = sizeof(struct blx__constraint),
	.fields = constraint_fields,
	.count = COUNT(constraint_fields)};

static const struct blx__field network_fields[] = {
	RULED(struct blx__network, address, &blx__rule_address),
	INTEGER(struct blx__network, vlan, 0, 4094),
	RULED(struct blx__network, mac, &blx__rule_mac),
	RULED(struct blx__network, tap, &blx__rule_interface),
	TEXT(struct blx__network, address_pool),
	TEXT(struct blx__network, vlan_pool),
	TEXT(struct blx__network, mac_pool),
};

static const struct blx__record network_record = {.what = "a network",
	.size = sizeof(struct blx__network),
	.fields = network_fields,
	.count = COUNT(network_fields)};

static const struct blx__field disk_fields[] = {
	TEXT_ALWAYS(struct blx__vm_disk, path),
	BOOL(struct blx__vm_disk, shared),
};

static const struct blx__record disk_record = {.what = "a disk",
	.size = sizeof(struct blx__vm_disk),
	.fields = disk_fields,
	.count = COUNT(disk_fields)};

static const struct blx__field storage_fields[] = {
	TEXT(struct blx__vm_storage, node),
	INTEGER(struct blx__vm_storage, run, 0, COUNTER_MAX),
	BOOL(struct blx__vm_storage, tracked),
	TEXT(struct blx__vm_storage, tie),
	TEXT(struct blx__vm_storage, copied_to),
	TEXTS(struct blx__vm_storage, ids),
};

static const struct blx__record storage_record = {.what = "the storage of a VM",
	.size = sizeof(struct blx__vm_storage),
	.fields = storage_fields,
	.count = COUNT(storage_fields)};

static const struct blx__field check_fields[] = {
	RULED(struct blx__check, tcp, &blx__rule_check_port),
	RULED(struct blx__check, http, &blx__rule_check_path),
	RULED(struct blx__check, https, &blx__rule_check_path),
	RULED(struct blx__check, port, &blx__rule_check_port),
	TEXTS(struct blx__check, command),
	INTEGER(struct blx__check, watchdog, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__check, every, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__check, timeout, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__check, rise, 0, 1000),
	INTEGER(struct blx__check, fall, 0, 1000),
	INTEGER(struct blx__check, grace, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__check, restart_after, 0, STOP_TIMEOUT_MAX),
	BOOL(struct blx__check, ready_only),
	{.name = "loopback",
		.type = BLX__FIELD_BOOL,
		.at = offsetof(struct blx__check, loopback),
		.since = BLX__FORMAT_PROBES},
	{.name = "headers",
		.type = BLX__FIELD_DICT,
		.at = offsetof(struct blx__check, headers),
		.size = BLX__HEADERS_SIZE,
		.max = BLX__HEADERS_MAX,
		.dict = &blx__rule_check_headers,
		.since = BLX__FORMAT_PROBES},
};

static const struct blx__record check_record = {.what = "a check",
	.size = sizeof(struct blx__check),
	.fields = check_fields,
	.count = COUNT(check_fields)};

#define PORTS(of_, version)                                                                        \
	{                                                                                          \
		.name = "ports", .type = BLX__FIELD_PORTS, .at = offsetof(of_, ports),             \
		.size = sizeof(struct blx__port), .count_at = offsetof(of_, ports_count),          \
		.max = BLX__PORTS_MAX, .is_added = true, .since = (version)                        \
	}

/* The fields by which a service or a VM is ready, and waits for others to be. */
#define READINESS(of_)                                                                             \
	PORTS(of_, BLX__FORMAT_CHECKS),                                                            \
		{.name = "check",                                                                  \
			.type = BLX__FIELD_OBJECT,                                                 \
			.at = offsetof(of_, check),                                                \
			.size = sizeof(struct blx__check),                                         \
			.of = &check_record,                                                       \
			.is_added = true,                                                          \
			.since = BLX__FORMAT_CHECKS},                                              \
	{                                                                                          \
		.name = "after", .type = BLX__FIELD_TEXTS, .at = offsetof(of_, after),             \
		.size = BLX_NAME_SIZE, .count_at = offsetof(of_, after_count),                     \
		.max = BLX__VALUES_MAX, .is_added = true, .since = BLX__FORMAT_CHECKS              \
	}

/* ---- records -------------------------------------------------------------------- */

static const char *const service_states[] = {
	"Unknown", "Running", "Stopped", "Failed", "Migrating", "Starting", "Stopping", NULL};
static const char *const readinesses[] = {"Unknown", "Ready", "NotReady", NULL};
static const char *const node_statuses[] = {"Active", "Draining", "Failed", NULL};
static const char *const health_statuses[] = {"Healthy", "Degraded", "Failed", NULL};
static const char *const reservation_states[] = {"Pending", "Bound", NULL};
static const char *const vm_states[] = {
	"Stopped", "Starting", "Running", "Stopping", "Creating", "Failed", NULL};
static const char *const migration_states[] = {
	"Preparing", "Stopping", "Starting", "Finalizing", "RollingBack", "Copying", NULL};
static const char *const migration_modes[] = {"Auto", "Cold", "Live", NULL};
static const char *const without_quorums[] = {"failover", "stay", NULL};
static const char *const waivers[] = {"None", "Granted", "InEffect", "HostOff", "Untraced", NULL};
static const char *const vm_phases[] = {"Idle", "Starting", "Started", NULL};
static const char *const pool_kinds[] = {"ip", "mac", "vlan", "cid", NULL};
static const char *const reasons[] = {"None", "NoPlace", "OutOfMemory", "UnitFailed", "UnitStopped",
	"StartFailed", "StopFailed", "ManagerSilent", "FailedTooOften", "NodeDrained", "Accepted",
	"Refused", "NodeSilent", "Reserved", "Aborted", "StateChanged", "ServiceGone", "NoAddress",
	"CopyFailed", "GatePending", "UnitActive", "UnitUnavailable", "CheckFailed",
	"DependencyPending", "GuestLost", "GuestPaused", NULL};

static const char *const job_states[] = {
	"None", "Idle", "Pending", "Claimed", "Succeeded", "Failed", "Lost", NULL};

static const struct blx__field service_fields[] = {
	ENUM(struct blx__service, state, service_states, true),
	TEXT_ALWAYS(struct blx__service, node),
	TIME(struct blx__service, timestamp),
	ENUM(struct blx__service, wanted, service_states, false),
	UNIT(struct blx__service, unit),
	BOOL(struct blx__service, shared),
	INTEGER(struct blx__service, cpu, 0, AMOUNT_MAX),
	INTEGER(struct blx__service, memory, 0, AMOUNT_MAX),
	INTEGER(struct blx__service, priority, -1000000, 1000000),
	TEXT(struct blx__service, group),
	INTEGER(struct blx__service, epoch, 0, COUNTER_MAX),
	OBJECTS(struct blx__service, constraints, &constraint_record),
	MANAGER(struct blx__service, manager),
	TEXTS(struct blx__service, command),
	INPUTS(env, BLX__ENV_MAX),
	INPUTS(secrets, BLX__SOURCES_MAX),
	INPUTS(files, BLX__SOURCES_MAX),
	{.name = "enforce",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__service, enforce),
		.size = sizeof(((struct blx__service *)0)->enforce[0]),
		.count_at = offsetof(struct blx__service, enforce_count),
		.max = COUNT(((struct blx__service *)0)->enforce),
		.is_added = true,
		.since = BLX__FORMAT_INPUTS},
	ADDED(struct blx__service, inputs_digest, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_INPUTS),
	ADDED(struct blx__service, inputs_changed, BLX__FIELD_BOOL, 1, BLX__FORMAT_INPUTS),
	INTEGER(struct blx__service, stop_timeout, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__service, failures_max, 0, 1000000),
	ADDED_ENUM(struct blx__service, without_quorum, without_quorums, BLX__FORMAT_STAY),
	ADDED_ORDER(struct blx__service, maintenance, BLX__FORMAT_STAY),
	TEXT(struct blx__service, prefer),
	INTEGER(struct blx__service, restart, 0, COUNTER_MAX),
	{.name = "address",
		.type = BLX__FIELD_TEXT,
		.at = offsetof(struct blx__service, address),
		.size = BLX__IP_TEXT_SIZE,
		.rule = &blx__rule_address,
		.is_added = true,
		.since = BLX__FORMAT_ADDRESSES},
	READINESS(struct blx__service),
	ADDED(struct blx__service, colocation, BLX__FIELD_TEXT, 0, BLX__FORMAT_COLOCATION),
	TEXT(struct blx__service, owner),
	TEXT(struct blx__service, migration),
	INTEGER(struct blx__service, stop_agreed, 0, STOP_TIMEOUT_MAX),
	ADDED(struct blx__service, lease_epoch, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_GROUPS),
	ADDED(struct blx__service, gate_digest, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_HOST_REPORTS),
	ADDED_ENUM(struct blx__service, waiver, waivers, BLX__FORMAT_STAY),
	ADDED_ORDER(struct blx__service, node_maintenance, BLX__FORMAT_STAY),
	{.name = "moved_from",
		.type = BLX__FIELD_TEXT,
		.at = offsetof(struct blx__service, moved_from),
		.size = BLX_NAME_SIZE,
		.is_added = true,
		.since = BLX__FORMAT_STAY},
	TEXTS(struct blx__service, left),
	BOOL(struct blx__service, vm),
	ADDED(struct blx__service, guest_address, BLX__FIELD_TEXT, 0, BLX__FORMAT_CHECKS),
	TEXT(struct blx__service, receiver),
	INTEGER(struct blx__service, receiver_epoch, 0, COUNTER_MAX),
	ADDED(struct blx__service, copy_of, BLX__FIELD_TEXT, 0, BLX__FORMAT_DEPLOYMENTS),
	ADDED(struct blx__service, copy_digest, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_DEPLOYMENTS),
	ADDED(struct blx__service, withdrawn, BLX__FIELD_BOOL, 1, BLX__FORMAT_DEPLOYMENTS),
	{.name = "job_state",
		.type = BLX__FIELD_ENUM,
		.at = offsetof(struct blx__service, job_state),
		.names = job_states,
		.is_added = true,
		.since = BLX__FORMAT_JOBS,
		.first_added = BLX__JOB_IDLE},
	ADDED(struct blx__service, job_exit, BLX__FIELD_INTEGER, 255, BLX__FORMAT_JOBS),
	TEXT(struct blx__service, seen_node),
	ENUM(struct blx__service, seen, service_states, false),
	TIME(struct blx__service, seen_at),
	{.name = "readiness",
		.type = BLX__FIELD_ENUM,
		.at = offsetof(struct blx__service, readiness),
		.names = readinesses,
		.is_added = true,
		.since = BLX__FORMAT_CHECKS,
		.first_added = BLX_READINESS_NOT_READY + 1},
	ADDED_ORDER(struct blx__service, loopback_only, BLX__FORMAT_PROBES),
	{.name = "unreachable_ports",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__service, unreachable_ports),
		.size = BLX__PORT_NAME_SIZE,
		.count_at = offsetof(struct blx__service, unreachable_ports_count),
		.max = BLX__PORTS_MAX,
		.is_added = true,
		.since = BLX__FORMAT_PROBES},
	INTEGER(struct blx__service, restarted, 0, COUNTER_MAX),
	ADDED(struct blx__service, started_with, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_HOST_REPORTS),
	INTEGER(struct blx__service, failures, 0, COUNTER_MAX),
	TIME(struct blx__service, failed_at),
	INTEGER(struct blx__service, failures_before, 0, COUNTER_MAX),
	REASON(struct blx__service, reason),
	TEXT(struct blx__service, detail),
};

static const char *const service_definition[] = {"unit", "command", "manager", "shared", "cpu",
	"memory", "priority", "group", "constraints", "stop_timeout", "failures_max", "ports",
	"check", "address", "env", "secrets", "files", "enforce", "after", "colocation",
	"without_quorum", NULL};

static const struct blx__field node_fields[] = {
	ENUM(struct blx__host, status, node_statuses, true),
	TEXTS(struct blx__host, capabilities),
	INTEGER(struct blx__host, last_heartbeat, 0, COUNTER_MAX),
	ENUM(struct blx__host, health, health_statuses, true),
	BOOL(struct blx__host, draining),
	TIME(struct blx__host, timestamp),
	INTEGER(struct blx__host, cpu, 0, AMOUNT_MAX),
	INTEGER(struct blx__host, memory, 0, AMOUNT_MAX),
	TEXT(struct blx__host, zone),
	TEXT(struct blx__host, address),
	MAP(struct blx__host, labels),
	TEXTS(struct blx__host, taints),
	TEXTS(struct blx__host, fixed),
	INTEGER(struct blx__host, lease, 0, LEASE_MAX),
	BOOL(struct blx__host, evicted),
	INTEGER(struct blx__host, member, 0, COUNTER_MAX),
	BOOL(struct blx__host, gone),
	TIME(struct blx__host, drain_deadline),
	ADDED_ORDER(struct blx__host, maintenance, BLX__FORMAT_STAY),
	ADDED(struct blx__host, lease_epoch, BLX__FIELD_INTEGER, COUNTER_MAX, BLX__FORMAT_GROUPS),
	ADDED(struct blx__host, fenced_stop, BLX__FIELD_INTEGER, STOP_TIMEOUT_MAX,
		BLX__FORMAT_GROUPS),
	ADDED(struct blx__host, shutting_down, BLX__FIELD_BOOL, 1, BLX__FORMAT_HOST_REPORTS),
	{.name = "drivers",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__host, drivers),
		.size = BLX_DRIVER_NAME_SIZE,
		.count_at = offsetof(struct blx__host, drivers_count),
		.max = BLX_DRIVERS_MAX,
		.is_added = true,
		.since = BLX__FORMAT_WORKLOADS},
	ADDED(struct blx__host, drivers_only, BLX__FIELD_BOOL, 1, BLX__FORMAT_WORKLOADS),
	ADDED(struct blx__host, lease_fault, BLX__FIELD_TEXT, 0, BLX__FORMAT_FITNESS),
};

static const struct blx__field use_fields[] = {
	TEXT(struct blx__service_use, node),
	INTEGER(struct blx__service_use, cpu, 0, AMOUNT_MAX),
	INTEGER(struct blx__service_use, memory, 0, AMOUNT_MAX),
	TEXT(struct blx__service_use, group),
	TEXT(struct blx__service_use, host),
	TEXT(struct blx__service_use, unit),
	TEXT(struct blx__service_use, manager),
	PORTS(struct blx__service_use, BLX__FORMAT_PROBES),
	ADDED(struct blx__service_use, floating, BLX__FIELD_BOOL, 1, BLX__FORMAT_PROBES),
};

const struct blx__record blx__use_record =
	RECORD("a use", BLX__USES_DIR, struct blx__service_use, use_fields);

static const char *const unit_faults[] = {"None", "NotInstalled", "Masked", "Invalid", "Forbidden",
	"Runner", "Disks", "Macs", "NoProgram", "NoUser", "NoCarrier", "NoGuard", "NoPort", NULL};

static const struct blx__field unit_row_fields[] = {
	TEXT_ALWAYS(struct blx__unit_row, service),
	INTEGER(struct blx__unit_row, gate, 0, COUNTER_MAX),
	ENUM(struct blx__unit_row, fault, unit_faults, false),
	BOOL(struct blx__unit_row, active),
	TEXT(struct blx__unit_row, unfenceable),
	INTEGER(struct blx__unit_row, port, 0, UINT16_MAX),
	TEXT(struct blx__unit_row, taker),
};

static const struct blx__record unit_row_record = {.what = "a unit",
	.size = sizeof(struct blx__unit_row),
	.fields = unit_row_fields,
	.count = COUNT(unit_row_fields)};

static const struct blx__field unit_report_fields[] = {
	BOOL(struct blx__unit_report, full),
	OBJECTS(struct blx__unit_report, units, &unit_row_record),
	ADDED(struct blx__unit_report, list_fault, BLX__FIELD_TEXT, 0, BLX__FORMAT_FITNESS),
	{.name = "unchecked",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__unit_report, unchecked),
		.size = BLX_NAME_SIZE,
		.count_at = offsetof(struct blx__unit_report, unchecked_count),
		.max = BLX__UNCHECKED_MAX,
		.is_added = true,
		.since = BLX__FORMAT_FITNESS},
};

const struct blx__record blx__unit_report_record =
	RECORD("a report on units", BLX__UNITS_DIR, struct blx__unit_report, unit_report_fields);

static const struct blx__field placement_fields[] = {
	TEXT_ALWAYS(struct blx__placement, node),
	TIME(struct blx__placement, timestamp),
	INTEGER(struct blx__placement, epoch, 0, COUNTER_MAX),
	TEXT(struct blx__placement, migration),
};

static const struct blx__field reservation_fields[] = {
	TEXT_ALWAYS(struct blx__reservation, node),
	INTEGER(struct blx__reservation, cpu, 0, AMOUNT_MAX),
	INTEGER(struct blx__reservation, memory, 0, AMOUNT_MAX),
	ENUM(struct blx__reservation, state, reservation_states, true),
	TEXT(struct blx__reservation, holder),
	TEXT(struct blx__reservation, group),
	TIME(struct blx__reservation, timestamp),
	ADDED(struct blx__reservation, vm, BLX__FIELD_BOOL, 1, BLX__FORMAT_HOST_REPORTS),
};

static const struct blx__field vm_fields[] = {
	ENUM(struct blx__vm, state, vm_states, true),
	TEXT(struct blx__vm, host_node),
	TEXT(struct blx__vm, config_hash),
	INTEGER(struct blx__vm, cpu, 0, AMOUNT_MAX),
	INTEGER(struct blx__vm, memory, 0, AMOUNT_MAX),
	TIME(struct blx__vm, timestamp),
	TEXT(struct blx__vm, group),
	OBJECTS(struct blx__vm, networks, &network_record),
	OBJECTS(struct blx__vm, constraints, &constraint_record),
	ENUM(struct blx__vm, wanted, service_states, false),
	INTEGER(struct blx__vm, vsock_cid, 0, UINT32_MAX - 1),
	TEXT(struct blx__vm, cid_pool),
	OBJECTS(struct blx__vm, disks, &disk_record),
	TEXT(struct blx__vm, home),
	{.name = "scratch",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__vm, scratch),
		.size = BLX__DETAIL_MAX,
		.count_at = offsetof(struct blx__vm, scratch_count),
		.max = BLX__DISKS_MAX,
		.is_added = true,
		.since = BLX__FORMAT_VOLUMES},
	{.name = "storage",
		.type = BLX__FIELD_OBJECT,
		.at = offsetof(struct blx__vm, storage),
		.size = sizeof(struct blx__vm_storage),
		.of = &storage_record,
		.is_added = true,
		.since = BLX__FORMAT_VOLUMES},
	INTEGER(struct blx__vm, priority, -1000000, 1000000),
	INTEGER(struct blx__vm, stop_timeout, 0, STOP_TIMEOUT_MAX),
	INTEGER(struct blx__vm, failures_max, 0, 1000000),
	ADDED_ENUM(struct blx__vm, without_quorum, without_quorums, BLX__FORMAT_STAY),
	READINESS(struct blx__vm),
	TEXT(struct blx__vm, prefer),
	INTEGER(struct blx__vm, restart, 0, COUNTER_MAX),
	TEXT(struct blx__vm, started_by),
	BOOL(struct blx__vm, forced),
	ENUM(struct blx__vm, phase, vm_phases, false),
	INTEGER(struct blx__vm, epoch, 0, COUNTER_MAX),
	INTEGER(struct blx__vm, restarted, 0, COUNTER_MAX),
	REASON(struct blx__vm, reason),
	TEXT(struct blx__vm, detail),
	TEXTS(struct blx__vm, claims),
	ADDED(struct blx__vm, copy_of, BLX__FIELD_TEXT, 0, BLX__FORMAT_DEPLOYMENTS),
	ADDED(struct blx__vm, copy_digest, BLX__FIELD_INTEGER, COUNTER_MAX,
		BLX__FORMAT_DEPLOYMENTS),
	INTEGER(struct blx__vm, allocated, 0, (INT64_C(1) << BLX__CLAIMS_MAX) - 1),
};

static const char *const vm_definition[] = {"config_hash", "cpu", "memory", "priority", "group",
	"constraints", "stop_timeout", "failures_max", "networks", "vsock_cid", "cid_pool", "disks",
	"home", "scratch", "without_quorum", "ports", "check", "after", NULL};

const char *const *blx__definition_fields(int kind)
{
	return kind == BLX_RECORD_VM ? vm_definition : service_definition;
}

/* A VM that has failed over may find no runner, or no disk, on its new node. */
const char *blx__definition_defaults(int kind)
{
	return kind == BLX_RECORD_VM ? "{\"failures_max\": 3}" : "{}";
}

static const struct blx__field pool_fields[] = {
	ENUM(struct blx__pool, kind, pool_kinds, true),
	TEXT_ALWAYS(struct blx__pool, first),
	TEXT_ALWAYS(struct blx__pool, last),
};

static const struct blx__field migration_fields[] = {
	TEXT_ALWAYS(struct blx__migration, service),
	TEXT_ALWAYS(struct blx__migration, from),
	TEXT_ALWAYS(struct blx__migration, to),
	ENUM(struct blx__migration, state, migration_states, true),
	TIME(struct blx__migration, started_at),
	TIME(struct blx__migration, state_at),
	INTEGER(struct blx__migration, timeout, 0, STOP_TIMEOUT_MAX),
	TEXT(struct blx__migration, reason),
	BOOL(struct blx__migration, abort),
	REASON(struct blx__migration, answer_reason),
	TEXT(struct blx__migration, answer),
	REASON(struct blx__migration, error_reason),
	TEXT(struct blx__migration, error),
	TIME(struct blx__migration, ended_at),
	{.name = "services",
		.type = BLX__FIELD_TEXTS,
		.at = offsetof(struct blx__migration, services),
		.size = BLX_NAME_SIZE,
		.count_at = offsetof(struct blx__migration, services_count),
		.max = BLX__COLOCATION_MAX,
		.is_added = true,
		.since = BLX__FORMAT_COLOCATION},
	ENUM(struct blx__migration, mode, migration_modes, false),
	BOOL(struct blx__migration, copy_disks),
	BOOL(struct blx__migration, replace_disks),
	INTEGER(struct blx__migration, bandwidth, 0, AMOUNT_MAX),
	INTEGER(struct blx__migration, downtime, 0, DOWNTIME_MAX),
	INTEGER(struct blx__migration, copy_timeout, 0, STOP_TIMEOUT_MAX),
	TEXT(struct blx__migration, source_key),
	TEXT(struct blx__migration, booted),
	TEXT(struct blx__migration, sizes),
	INTEGER(struct blx__migration, copied, 0, COUNTER_MAX),
	INTEGER(struct blx__migration, total, 0, COUNTER_MAX),
	BOOL(struct blx__migration, sent),
	TEXT(struct blx__migration, target_key),
	TEXT(struct blx__migration, address),
	BOOL(struct blx__migration, received),
	TEXT(struct blx__migration, cold),
	TEXT(struct blx__migration, copy_error),
	ADDED(struct blx__migration, source_process, BLX__FIELD_TEXT, 0, BLX__FORMAT_HOST_REPORTS),
	ADDED(struct blx__migration, target_process, BLX__FIELD_TEXT, 0, BLX__FORMAT_HOST_REPORTS),
	ADDED(struct blx__migration, continued, BLX__FIELD_BOOL, 1, BLX__FORMAT_HOST_REPORTS),
	ADDED(struct blx__migration, rebooted, BLX__FIELD_BOOL, 1, BLX__FORMAT_HOST_REPORTS),
};

static const char *const token_roles[] = {"voter", "learner", "client", "region", NULL};
static const char *const token_states[] = {"Open", "Joining", "Joined", NULL};

static const struct blx__field token_fields[] = {
	ENUM(struct blx__token, role, token_roles, true),
	ENUM(struct blx__token, state, token_states, true),
	PIN(struct blx__token, key),
	TEXT(struct blx__token, address),
	PIN(struct blx__token, pin),
	TIME(struct blx__token, expires_at),
	BOOL(struct blx__token, trusted),
};

static const struct blx__field client_fields[] = {
	TEXTS(struct blx__client_record, pins),
	TIME(struct blx__client_record, timestamp),
	BOOL(struct blx__client_record, trusted),
};

static const struct blx__record records[BLX_RECORD_KINDS] = {
	[BLX_RECORD_SERVICE] =
		RECORD("a service", ":services", struct blx__service, service_fields),
	[BLX_RECORD_HOST] = RECORD("a node", ":nodes", struct blx__host, node_fields),
	[BLX_RECORD_PLACEMENT] =
		RECORD("a placement", ":placement", struct blx__placement, placement_fields),
	[BLX_RECORD_RESERVATION] = RECORD(
		"a reservation", ":reservations", struct blx__reservation, reservation_fields),
	[BLX_RECORD_VM] = RECORD("a vm", ":vms", struct blx__vm, vm_fields),
	[BLX_RECORD_MIGRATION] =
		RECORD("a migration", ":migrations", struct blx__migration, migration_fields),
	[BLX_RECORD_MIGRATED] =
		RECORD("a migration", ":migrated", struct blx__migration, migration_fields),
	[BLX_RECORD_TOKEN] = RECORD("a token", ":tokens", struct blx__token, token_fields),
	[BLX_RECORD_CLIENT] =
		RECORD("a client", ":clients", struct blx__client_record, client_fields),
	[BLX_RECORD_POOL] = RECORD("a pool", ":pools", struct blx__pool, pool_fields),
};

const struct blx__record *blx__record_of(int kind)
{
	return kind >= 0 && kind < BLX_RECORD_KINDS ? &records[kind] : NULL;
}

int blx__record_kind_of_key(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len)
{
	int kind;

	if (!blx__key_is_system(key, key_len)) { /* asked for each change of each key */
		return -1;
	}
	for (kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		size_t dir = strlen(records[kind].dir);

		if (key_len > dir + 1 && memcmp(key, records[kind].dir, dir) == 0 &&
			key[dir] == BLX__KEY_SEPARATOR &&
			memchr(key + dir + 1, BLX__KEY_SEPARATOR, key_len - dir - 1) == NULL) {
			*ret_name = key + dir + 1;
			*ret_len = key_len - dir - 1;
			return kind;
		}
	}
	return -1;
}
