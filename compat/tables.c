/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of the old structs, in the order in which release 2efc159 writes them. */
#include "fields.h"

#define SIZE_OF(struct_, field)      sizeof(((struct_ *)0)->field)
#define ITEM_SIZE_OF(struct_, field) sizeof(((struct_ *)0)->field[0])

#define AT(struct_, field, type_)                                                                  \
	.name = #field, .type = BLX__COMPAT_##type_, .at = offsetof(struct_, field)
#define FIELD(struct_, field, type_)                                                               \
	{                                                                                          \
		AT(struct_, field, type_), .size = SIZE_OF(struct_, field)                         \
	}
#define TEXT_ALWAYS(struct_, field)                                                                \
	{                                                                                          \
		AT(struct_, field, TEXT), .size = SIZE_OF(struct_, field), .always = true          \
	}
#define ENUM(struct_, field, names_, always_)                                                      \
	{                                                                                          \
		AT(struct_, field, ENUM), .names = (names_), .always = (always_)                   \
	}
#define LIST(struct_, field, type_, of_)                                                           \
	{                                                                                          \
		AT(struct_, field, type_),                                                         \
			.size = ITEM_SIZE_OF(struct_, field),                                      \
			.count_at = offsetof(struct_, field##_count),                              \
			.max = SIZE_OF(struct_, field) / ITEM_SIZE_OF(struct_, field), .of = (of_) \
	}
#define KIND(dir, struct_, fields)                                                                 \
	{                                                                                          \
		(dir), sizeof(struct_), offsetof(struct_, extra), (fields)                         \
	}

static const char *const constraint_kinds[] = {"", "node", "not-node", "capability", "label-in",
	"label-not-in", "apart-from", "together-with", "max-per-node", "spread", "tolerate", NULL};

const struct blx__compat_field blx__compat_constraint_fields[] = {
	ENUM(blx_constraint, kind, constraint_kinds, true),
	FIELD(blx_constraint, key, TEXT),
	LIST(blx_constraint, values, TEXTS, NULL),
	FIELD(blx_constraint, limit, INTEGER),
	{NULL},
};

static const struct blx__compat_field network_fields[] = {
	FIELD(blx_network, address, TEXT),
	FIELD(blx_network, vlan, INTEGER),
	FIELD(blx_network, mac, TEXT),
	FIELD(blx_network, tap, TEXT),
	{NULL},
};

static const char *const service_states[] = {
	"Unknown", "Running", "Stopped", "Failed", "Migrating", "Starting", "Stopping", NULL};
static const char *const node_statuses[] = {"Active", "Draining", "Failed", NULL};
static const char *const health_statuses[] = {"Healthy", "Degraded", "Failed", NULL};
static const char *const reservation_states[] = {"Pending", "Bound", NULL};
static const char *const vm_states[] = {
	"Stopped", "Starting", "Running", "Stopping", "Creating", "Failed", NULL};
static const char *const migration_states[] = {
	"Preparing", "Stopping", "Starting", "Finalizing", "RollingBack", "Copying", NULL};

static const struct blx__compat_field service_fields[] = {
	ENUM(blx_service, state, service_states, true),
	TEXT_ALWAYS(blx_service, node),
	FIELD(blx_service, timestamp, TIME),
	ENUM(blx_service, wanted, service_states, false),
	FIELD(blx_service, unit, TEXT),
	FIELD(blx_service, shared, BOOL),
	FIELD(blx_service, cpu, INTEGER),
	FIELD(blx_service, memory, INTEGER),
	FIELD(blx_service, priority, INTEGER),
	FIELD(blx_service, group, TEXT),
	FIELD(blx_service, epoch, INTEGER),
	LIST(blx_service, constraints, OBJECTS, blx__compat_constraint_fields),
	FIELD(blx_service, manager, TEXT),
	LIST(blx_service, command, TEXTS, NULL),
	FIELD(blx_service, stop_timeout, INTEGER),
	FIELD(blx_service, failures_max, INTEGER),
	FIELD(blx_service, prefer, TEXT),
	FIELD(blx_service, restart, INTEGER),
	FIELD(blx_service, owner, TEXT),
	FIELD(blx_service, migration, TEXT),
	FIELD(blx_service, stop_agreed, INTEGER),
	FIELD(blx_service, seen_node, TEXT),
	ENUM(blx_service, seen, service_states, false),
	FIELD(blx_service, seen_at, TIME),
	FIELD(blx_service, restarted, INTEGER),
	FIELD(blx_service, failures, INTEGER),
	FIELD(blx_service, failed_at, TIME),
	FIELD(blx_service, detail, TEXT),
	{NULL},
};

static const struct blx__compat_field node_fields[] = {
	ENUM(blx_node_info, status, node_statuses, true),
	LIST(blx_node_info, capabilities, TEXTS, NULL),
	FIELD(blx_node_info, last_heartbeat, INTEGER),
	ENUM(blx_node_info, health, health_statuses, false),
	FIELD(blx_node_info, draining, BOOL),
	FIELD(blx_node_info, timestamp, TIME),
	FIELD(blx_node_info, cpu, INTEGER),
	FIELD(blx_node_info, memory, INTEGER),
	FIELD(blx_node_info, zone, TEXT),
	FIELD(blx_node_info, address, TEXT),
	LIST(blx_node_info, labels, LABELS, NULL),
	LIST(blx_node_info, taints, TEXTS, NULL),
	LIST(blx_node_info, fixed, TEXTS, NULL),
	FIELD(blx_node_info, lease, INTEGER),
	FIELD(blx_node_info, evicted, BOOL),
	FIELD(blx_node_info, drain_deadline, TIME),
	{NULL},
};

static const struct blx__compat_field placement_fields[] = {
	TEXT_ALWAYS(blx_placement, node),
	FIELD(blx_placement, timestamp, TIME),
	FIELD(blx_placement, epoch, INTEGER),
	FIELD(blx_placement, migration, TEXT),
	{NULL},
};

static const struct blx__compat_field reservation_fields[] = {
	TEXT_ALWAYS(blx_reservation, node),
	FIELD(blx_reservation, cpu, INTEGER),
	FIELD(blx_reservation, memory, INTEGER),
	ENUM(blx_reservation, state, reservation_states, true),
	FIELD(blx_reservation, holder, TEXT),
	FIELD(blx_reservation, group, TEXT),
	FIELD(blx_reservation, timestamp, TIME),
	{NULL},
};

static const struct blx__compat_field vm_fields[] = {
	ENUM(blx_vm, state, vm_states, true),
	FIELD(blx_vm, host_node, TEXT),
	FIELD(blx_vm, config_hash, TEXT),
	FIELD(blx_vm, cpu, INTEGER),
	FIELD(blx_vm, memory, INTEGER),
	FIELD(blx_vm, timestamp, TIME),
	FIELD(blx_vm, group, TEXT),
	LIST(blx_vm, networks, OBJECTS, network_fields),
	LIST(blx_vm, constraints, OBJECTS, blx__compat_constraint_fields),
	{NULL},
};

static const struct blx__compat_field migration_fields[] = {
	TEXT_ALWAYS(blx_migration, service),
	TEXT_ALWAYS(blx_migration, from),
	TEXT_ALWAYS(blx_migration, to),
	ENUM(blx_migration, state, migration_states, true),
	FIELD(blx_migration, started_at, TIME),
	FIELD(blx_migration, state_at, TIME),
	FIELD(blx_migration, timeout, INTEGER),
	FIELD(blx_migration, reason, TEXT),
	FIELD(blx_migration, abort, BOOL),
	FIELD(blx_migration, answer, TEXT),
	FIELD(blx_migration, error, TEXT),
	FIELD(blx_migration, ended_at, TIME),
	{NULL},
};

const struct blx__compat_kind blx__compat_kinds[BLX_COMPAT_RECORD_KINDS] = {
	[BLX_RECORD_SERVICE] = KIND("/:services", blx_service, service_fields),
	[BLX_RECORD_HOST] = KIND("/:nodes", blx_node_info, node_fields),
	[BLX_RECORD_PLACEMENT] = KIND("/:placement", blx_placement, placement_fields),
	[BLX_RECORD_RESERVATION] = KIND("/:reservations", blx_reservation, reservation_fields),
	[BLX_RECORD_VM] = KIND("/:vms", blx_vm, vm_fields),
	[BLX_RECORD_MIGRATION] = KIND("/:migrations", blx_migration, migration_fields),
	[BLX_RECORD_MIGRATED] = KIND("/:migrated", blx_migration, migration_fields),
};
