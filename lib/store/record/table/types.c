/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of records, except those of workload_fields.c. A new field needs a row here and a
 * place in the struct. */
#include "core/base/format.h"
#include "store/kv/path.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "store/record/table/types_impl.h"
#include "store/record/service/leftovers.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"

#include <string.h>

#define DOWNTIME_MAX INT64_C(2000000) /* QEMU accepts no more */

static const char *const node_statuses[] = {"Active", "Draining", "Failed", NULL};
static const char *const health_statuses[] = {"Healthy", "Degraded", "Failed", NULL};
static const char *const reservation_states[] = {"Pending", "Bound", NULL};
static const char *const migration_states[] = {
	"Preparing", "Stopping", "Starting", "Finalizing", "RollingBack", "Copying", NULL};
static const char *const migration_modes[] = {"Auto", "Cold", "Live", NULL};
static const char *const pool_kinds[] = {"ip", "mac", "vlan", "cid", NULL};

static const char *const fencing_states[] = {
	"Untested", "Ready", "TestFailed", "Off", "OffFailed", "Refuted", NULL};
static const char *const fence_orders[] = {"None", "Status", "Off", NULL};

static const struct blx__field fencing_fields[] = {
	{ENUM(struct blx__fencing, state, fencing_states)},
	{ENUM(struct blx__fencing, order, fence_orders)},
	{BOOL(struct blx__fencing, claimed)},
	{TEXT(struct blx__fencing, by)},
	{COUNTER(struct blx__fencing, id)},
	{COUNTER(struct blx__fencing, term)},
	{TIME(struct blx__fencing, at)},
	{TEXT(struct blx__fencing, detail)},
};

static const struct blx__record fencing_record =
	PART("the fencing of a node", struct blx__fencing, fencing_fields);

static const char *const probations[] = {
	"None", "Warned", "Flapping", "Fencing", "Resyncing", "Recovering", NULL};

static const char *const node_kvms[] = {"Unknown", "Usable", "Unusable", NULL};

static const struct blx__field node_fields[] = {
	{ENUM(struct blx__host, status, node_statuses), ALWAYS},
	{TEXTS(struct blx__host, capabilities)},
	{COUNTER(struct blx__host, last_heartbeat)},
	{ENUM(struct blx__host, health, health_statuses), ALWAYS},
	{BOOL(struct blx__host, draining)},
	{TIME(struct blx__host, timestamp)},
	{CPUS(struct blx__host, cpu)},
	{MIB(struct blx__host, memory)},
	{TEXT(struct blx__host, zone)},
	{TEXT(struct blx__host, address)},
	{MAP(struct blx__host, labels)},
	{TEXTS(struct blx__host, taints)},
	{TEXTS(struct blx__host, fixed)},
	{MS(struct blx__host, lease, DAY_MS)},
	{BOOL(struct blx__host, evicted)},
	{COUNTER(struct blx__host, member)},
	{BOOL(struct blx__host, gone)},
	{TIME(struct blx__host, drain_deadline)},
	{BOOL(struct blx__host, maintenance), ADDED_ORDER(BLX__FORMAT_STAY)},
	{COUNTER(struct blx__host, lease_epoch), ADDED(BLX__FORMAT_GROUPS)},
	{MS(struct blx__host, fenced_stop, DAY_MS), ADDED(BLX__FORMAT_GROUPS)},
	{BOOL(struct blx__host, shutting_down), ADDED(BLX__FORMAT_HOST_REPORTS)},
	{TEXTS(struct blx__host, drivers), ADDED(BLX__FORMAT_WORKLOADS)},
	{BOOL(struct blx__host, drivers_only), ADDED(BLX__FORMAT_WORKLOADS)},
	{TEXT(struct blx__host, lease_fault), ADDED(BLX__FORMAT_FITNESS)},
	{BOOL(struct blx__host, copy_data), ADDED(BLX__FORMAT_DATA)},
	{RULED(struct blx__host, fence_agent, &blx__rule_fence_agent),
		ADDED(BLX__FORMAT_FENCE_AGENTS)},
	{DICT(struct blx__host, fence_options, &blx__rule_fence_options, BLX__FENCE_OPTIONS_MAX),
		ADDED(BLX__FORMAT_FENCE_AGENTS), .example = "{ip: 10.0.1.2}"},
	{RULED(struct blx__host, fence_secret, &blx__rule_fence_secret),
		ADDED(BLX__FORMAT_FENCE_AGENTS)},
	{OBJECT(struct blx__host, fencing, &fencing_record), ADDED(BLX__FORMAT_FENCE_AGENTS)},
	{COUNTER(struct blx__host, lagging_group), ADDED(BLX__FORMAT_LAGGING_HOSTS)},
	{BOOL(struct blx__host, unconfirmed), ADDED(BLX__FORMAT_ATTESTATIONS)},
	{COUNTER(struct blx__host, lease_boot), ADDED(BLX__FORMAT_BOOTS)},
	{ENUM(struct blx__host, drain_result, blx__result_names), ADDED(BLX__FORMAT_OUTCOMES)},
	{TEXT(struct blx__host, drain_cause), ADDED(BLX__FORMAT_OUTCOMES)},
	{BOOL(struct blx__host, former_units_off), ADDED(BLX__FORMAT_LEFTOVERS)},
	{ENUM(struct blx__host, probation, probations), ADDED(BLX__FORMAT_HOST_PROBATION)},
	{TEXT(struct blx__host, probation_cause), ADDED(BLX__FORMAT_HOST_PROBATION)},
	{COUNTER(struct blx__host, lease_lapses), ADDED(BLX__FORMAT_HOST_PROBATION)},
	{ENUM(struct blx__host, kvm, node_kvms), ADDED(BLX__FORMAT_VM_FIT)},
	{TEXTS(struct blx__host, hypervisors), ADDED(BLX__FORMAT_VM_FIT)},
	{TEXT(struct blx__host, processor), ADDED(BLX__FORMAT_VM_FIT)},
};

static const struct blx__field use_fields[] = {
	{TEXT(struct blx__service_use, node)},
	{CPUS(struct blx__service_use, cpu)},
	{MIB(struct blx__service_use, memory)},
	{TEXT(struct blx__service_use, group)},
	{TEXT(struct blx__service_use, host)},
	{TEXT(struct blx__service_use, unit)},
	{TEXT(struct blx__service_use, manager)},
	{PORTS(struct blx__service_use, ports), ADDED(BLX__FORMAT_PROBES)},
	{BOOL(struct blx__service_use, floating), ADDED(BLX__FORMAT_PROBES)},
	{MS(struct blx__service_use, stop_agreed, DAY_MS), ADDED(BLX__FORMAT_BOOTS)},
};

const struct blx__record blx__use_record =
	RECORD("a use", BLX__USES_DIR, struct blx__service_use, use_fields);

static const char *const unit_faults[] = {"None", "NotInstalled", "Masked", "Invalid", "Forbidden",
	"Runner", "Disks", "Macs", "NoProgram", "NoUser", "NoCarrier", "NoGuard", "NoPort",
	"NoData", "NoPart", "NoReset", "NoKey", NULL};
static const char *const data_contents[] = {
	"Unknown", "Empty", "Unstamped", "Stamped", "Sent", "Hidden", NULL};
static const char *const data_refusals[] = {"None", "Missing", "Unmounted", "Empty", "Unstamped",
	"Damaged", "Foreign", "Namesake", "Old", "Sent", "Partial", "NotListed", "Unchecked", NULL};

static const struct blx__field unit_row_fields[] = {
	{TEXT(struct blx__unit_row, service), ALWAYS},
	{COUNTER(struct blx__unit_row, gate)},
	{ENUM(struct blx__unit_row, fault, unit_faults)},
	{BOOL(struct blx__unit_row, active)},
	{TEXT(struct blx__unit_row, unfenceable)},
	{TEXT(struct blx__unit_row, refusal)},
	{TEXT(struct blx__unit_row, replaced), ADDED(BLX__FORMAT_REPLACED)},
	{INTEGER(struct blx__unit_row, port, 0, UINT16_MAX)},
	{TEXT(struct blx__unit_row, taker)},
	{COUNTER(struct blx__unit_row, data_token)},
	{ENUM(struct blx__unit_row, data, data_contents)},
	{ENUM(struct blx__unit_row, data_refusal, data_refusals)},
};

static const struct blx__record unit_row_record =
	PART("a unit", struct blx__unit_row, unit_row_fields);

static const struct blx__field kept_stamp_fields[] = {
	{TEXT(struct blx__kept_stamp, service), ALWAYS},
	{TEXT(struct blx__kept_stamp, cluster)},
	{TEXT(struct blx__kept_stamp, path)},
	{COUNTER(struct blx__kept_stamp, id)},
	{COUNTER(struct blx__kept_stamp, epoch)},
};

static const struct blx__record kept_stamp_record =
	PART("a stamp", struct blx__kept_stamp, kept_stamp_fields);

static const struct blx__field leftovers_fields[] = {
	{COUNTER(struct blx__leftovers, recovery)},
	{BOOL(struct blx__leftovers, has_units)},
	{BOOL(struct blx__leftovers, has_more)},
	{OBJECTS(struct blx__leftovers, stamps, &kept_stamp_record)},
};

const struct blx__record blx__leftovers_record =
	PART("leftovers", struct blx__leftovers, leftovers_fields);

static const char *const deliveries[] = {"Fetching", "Present", "Slow", "Failed", "Unneeded", NULL};

static const struct blx__field program_row_fields[] = {
	{TEXT(struct blx__program_row, id), ALWAYS},
	{ENUM(struct blx__program_row, state, deliveries)},
	{TEXT(struct blx__program_row, service)},
	{TEXT(struct blx__program_row, cause)},
};

static const struct blx__record program_row_record =
	PART("a program", struct blx__program_row, program_row_fields);

static const struct blx__field unit_report_fields[] = {
	{OBJECT(struct blx__unit_report, leftovers, &blx__leftovers_record),
		ADDED(BLX__FORMAT_LEFTOVERS)},
	{BOOL(struct blx__unit_report, full)},
	{OBJECTS(struct blx__unit_report, units, &unit_row_record)},
	{TEXT(struct blx__unit_report, list_fault), ADDED(BLX__FORMAT_FITNESS)},
	{TEXTS(struct blx__unit_report, unchecked), ADDED(BLX__FORMAT_FITNESS)},
	{TEXT(struct blx__unit_report, list_hidden), ADDED(BLX__FORMAT_USERS)},
	{OBJECTS(struct blx__unit_report, programs, &program_row_record),
		ADDED(BLX__FORMAT_PROGRAMS)},
};

const struct blx__record blx__unit_report_record =
	RECORD("a report on units", BLX__UNITS_DIR, struct blx__unit_report, unit_report_fields);

static const struct blx__field placement_fields[] = {
	{TEXT(struct blx__placement, node), ALWAYS},
	{TIME(struct blx__placement, timestamp)},
	{COUNTER(struct blx__placement, epoch)},
	{TEXT(struct blx__placement, migration)},
};

static const struct blx__field reservation_fields[] = {
	{TEXT(struct blx__reservation, node), ALWAYS},
	{CPUS(struct blx__reservation, cpu)},
	{MIB(struct blx__reservation, memory)},
	{ENUM(struct blx__reservation, state, reservation_states), ALWAYS},
	{TEXT(struct blx__reservation, holder)},
	{TEXT(struct blx__reservation, group)},
	{TIME(struct blx__reservation, timestamp)},
	{BOOL(struct blx__reservation, vm), ADDED(BLX__FORMAT_HOST_REPORTS)},
};

static const struct blx__field pool_fields[] = {
	{ENUM(struct blx__pool, kind, pool_kinds), ALWAYS},
	{TEXT(struct blx__pool, first), ALWAYS},
	{TEXT(struct blx__pool, last), ALWAYS},
};

static const struct blx__field migration_fields[] = {
	{TEXT(struct blx__migration, service), ALWAYS},
	{TEXT(struct blx__migration, from), ALWAYS},
	{TEXT(struct blx__migration, to), ALWAYS},
	{ENUM(struct blx__migration, state, migration_states), ALWAYS},
	{TIME(struct blx__migration, started_at)},
	{TIME(struct blx__migration, state_at)},
	{MS(struct blx__migration, timeout, DAY_MS)},
	{TEXT(struct blx__migration, reason)},
	{BOOL(struct blx__migration, abort)},
	{REASON(struct blx__migration, answer_reason)},
	{TEXT(struct blx__migration, answer)},
	{REASON(struct blx__migration, error_reason)},
	{TEXT(struct blx__migration, error)},
	{TIME(struct blx__migration, ended_at)},
	{ENUM(struct blx__migration, result, blx__result_names), ADDED(BLX__FORMAT_OUTCOMES)},
	{TEXTS(struct blx__migration, services), ADDED(BLX__FORMAT_COLOCATION)},
	{ENUM(struct blx__migration, mode, migration_modes)},
	{BOOL(struct blx__migration, copy_disks)},
	{BOOL(struct blx__migration, replace_disks)},
	{INTEGER(struct blx__migration, bandwidth, 0, AMOUNT_MAX), .unit = BLX_QUANTITY_RATE},
	{MS(struct blx__migration, downtime, DOWNTIME_MAX)},
	{MS(struct blx__migration, copy_timeout, DAY_MS)},
	{TEXT(struct blx__migration, source_key)},
	{TEXT(struct blx__migration, booted)},
	{TEXT(struct blx__migration, sizes)},
	{COUNTER(struct blx__migration, copied)},
	{COUNTER(struct blx__migration, total)},
	{BOOL(struct blx__migration, sent)},
	{TEXT(struct blx__migration, target_key)},
	{TEXT(struct blx__migration, address)},
	{BOOL(struct blx__migration, received)},
	{TEXT(struct blx__migration, cold)},
	{TEXT(struct blx__migration, copy_error)},
	{TEXT(struct blx__migration, source_process), ADDED(BLX__FORMAT_HOST_REPORTS)},
	{TEXT(struct blx__migration, target_process), ADDED(BLX__FORMAT_HOST_REPORTS)},
	{BOOL(struct blx__migration, continued), ADDED(BLX__FORMAT_HOST_REPORTS)},
	{BOOL(struct blx__migration, rebooted), ADDED(BLX__FORMAT_HOST_REPORTS)},
	{BOOL(struct blx__migration, precopied), ADDED(BLX__FORMAT_DATA)},
	{BOOL(struct blx__migration, start_failed), ADDED_ORDER(BLX__FORMAT_VM_FIT)},
};

static const char *const token_roles[] = {"voter", "learner", "client", "region", NULL};
static const char *const token_states[] = {"Open", "Joining", "Joined", NULL};

static const struct blx__field token_fields[] = {
	{ENUM(struct blx__token, role, token_roles), ALWAYS},
	{ENUM(struct blx__token, state, token_states), ALWAYS},
	{RULED(struct blx__token, key, &blx__rule_pin)},
	{TEXT(struct blx__token, address)},
	{RULED(struct blx__token, pin, &blx__rule_pin)},
	{TIME(struct blx__token, expires_at)},
	{BOOL(struct blx__token, trusted)},
};

static const struct blx__field client_fields[] = {
	{TEXTS(struct blx__client_record, pins)},
	{TIME(struct blx__client_record, timestamp)},
	{BOOL(struct blx__client_record, trusted)},
};

static const struct blx__record node_record =
	RECORD("a node", ":nodes", struct blx__host, node_fields);
static const struct blx__record placement_record =
	RECORD("a placement", ":placement", struct blx__placement, placement_fields);
static const struct blx__record reservation_record =
	RECORD("a reservation", ":reservations", struct blx__reservation, reservation_fields);
static const struct blx__record migration_record =
	RECORD("a migration", ":migrations", struct blx__migration, migration_fields);
static const struct blx__record migrated_record =
	RECORD("a migration", ":migrated", struct blx__migration, migration_fields);
static const struct blx__record token_record =
	RECORD("a token", ":tokens", struct blx__token, token_fields);
static const struct blx__record client_record =
	RECORD("a client", ":clients", struct blx__client_record, client_fields);
static const struct blx__record pool_record =
	RECORD("a pool", ":pools", struct blx__pool, pool_fields);

static const struct blx__record *const records[BLX_RECORD_KINDS] = {
	[BLX_RECORD_SERVICE] = &blx__service_record,
	[BLX_RECORD_VM] = &blx__vm_record,
	[BLX_RECORD_HOST] = &node_record,
	[BLX_RECORD_PLACEMENT] = &placement_record,
	[BLX_RECORD_RESERVATION] = &reservation_record,
	[BLX_RECORD_MIGRATION] = &migration_record,
	[BLX_RECORD_MIGRATED] = &migrated_record,
	[BLX_RECORD_TOKEN] = &token_record,
	[BLX_RECORD_CLIENT] = &client_record,
	[BLX_RECORD_POOL] = &pool_record,
};

const struct blx__record *blx__record_of(int kind)
{
	return kind >= 0 && kind < BLX_RECORD_KINDS ? records[kind] : NULL;
}

int blx__record_kind_of_key(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len)
{
	int kind;

	if (!blx__key_is_system(key, key_len)) { /* asked for each change of each key */
		return -1;
	}
	for (kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		size_t dir = strlen(records[kind]->dir);

		if (key_len > dir + 1 && memcmp(key, records[kind]->dir, dir) == 0 &&
			key[dir] == BLX__KEY_SEPARATOR &&
			memchr(key + dir + 1, BLX__KEY_SEPARATOR, key_len - dir - 1) == NULL) {
			*ret_name = key + dir + 1;
			*ret_len = key_len - dir - 1;
			return kind;
		}
	}
	return -1;
}
