/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/writers.h"

#include "store/record/table/same.h"

#include <string.h>

#define FIELDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Clients also write all fields of a definition. Replicas decide by what a host may write, so a
 * field must not enter or leave the last two rows once a release has it. */
static const char *const *const fields_of[] = {
	[BLX__WRITER_CLIENT] = FIELDS(
		"wanted", "restart", "prefer", "maintenance", "start_request", "stop_request"),
	[BLX__WRITER_LEADER] = FIELDS("leader_reason", "leader_detail", "node", "owner", "epoch",
		"migration", "stop_agreed", "lease_epoch", "gate_digest", "node_maintenance",
		"moved_from", "start_reason", "start_from", "node_members", "vm", "guest_address",
		"receiver", "receiver_epoch", "copy_of", "copy_digest", "copy_base", "withdrawn",
		"seen_node", "data_left", "failed_nodes", "kvm", "hypervisor"),
	[BLX__WRITER_HOST] = FIELDS("host_reason", "host_detail", "failures", "failures_before",
		"waiver", "left", "data_stamp", "data_nodes", "data_accepted", "seen", "seen_at",
		"seen_user", "seen_uid", "readiness", "loopback_only", "unreachable_ports",
		"restarted", "started_with", "inputs_digest", "inputs_changed", "failed_at",
		"killed", "job_state", "job_exit", "fence_agreed", "fence_epoch", "restart_digest",
		"restart_pid", "assigned_ports", "reload_failed", "reload_error", "started_program",
		"awaits_program", "started_definition", "awaits_job", "clearances", "starting"),
	[BLX__WRITER_DERIVED] = FIELDS("state", "timestamp", "outcomes", "reason", "detail"),
};

static const char *const *const node_fields_of[] = {
	[BLX__WRITER_CLIENT] = FIELDS("labels", "taints", "fixed", "draining", "drain_deadline",
		"copy_data", "evicted", "former_units_off", "maintenance", "fence_agent",
		"fence_options", "fence_secret"),
	[BLX__WRITER_LEADER] = FIELDS("health", "last_heartbeat", "gone", "lease_epoch",
		"fenced_stop", "lease_fault", "unconfirmed", "lagging_group", "drain_result",
		"drain_cause", "probation", "probation_cause", "lease_lapses"),
	[BLX__WRITER_HOST] = FIELDS("member", "lease", "lease_boot", "shutting_down", "cpu",
		"memory", "capabilities", "zone", "address", "drivers", "drivers_only", "fencing",
		"kvm", "hypervisors", "processor"),
	[BLX__WRITER_DERIVED] = FIELDS("status", "timestamp"),
};

static enum blx__writer writer_of(const char *const *const *table, const struct blx__field *field)
{
	for (int writer = BLX__WRITER_CLIENT; writer <= BLX__WRITER_DERIVED; writer++) {
		for (const char *const *name = table[writer]; *name != NULL; name++) {
			if (strcmp(*name, field->name) == 0) {
				return (enum blx__writer)writer;
			}
		}
	}
	return field->is_defined ? BLX__WRITER_CLIENT : BLX__WRITER_NONE;
}

enum blx__writer blx__service_writer(const struct blx__field *field)
{
	return writer_of(fields_of, field);
}

enum blx__writer blx__node_writer(const struct blx__field *field)
{
	return writer_of(node_fields_of, field);
}

/* writers: a bit for each. */
static const char *changed_field_of(
	const struct blx__service *before, const struct blx__service *after, unsigned writers)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (!blx__field_same(field, before, after) &&
			(writers >> blx__service_writer(field) & 1) != 0) {
			return field->name;
		}
	}
	return NULL;
}

const char *blx__host_foreign_field(
	const struct blx__service *before, const struct blx__service *after)
{
	if (strcmp(before->extra != NULL ? before->extra : "",
		    after->extra != NULL ? after->extra : "") != 0) {
		return "extra";
	}
	return changed_field_of(before, after,
		1U << BLX__WRITER_NONE | 1U << BLX__WRITER_CLIENT | 1U << BLX__WRITER_LEADER);
}

static bool is_same_run(const struct blx__service *before, const struct blx__service *after)
{
	return before->owner[0] != '\0' && strcmp(before->owner, after->owner) == 0 &&
	       before->epoch == after->epoch && before->lease_epoch == after->lease_epoch &&
	       before->wanted == after->wanted && before->restart == after->restart;
}

const char *blx__leader_foreign_field(
	const struct blx__service *before, const struct blx__service *after)
{
	return is_same_run(before, after) ? changed_field_of(before, after, 1U << BLX__WRITER_HOST)
					  : NULL;
}

const char *blx__leader_foreign_node_field(
	const struct blx__host *before, const struct blx__host *after)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_HOST);
	bool is_same_boot = !before->gone && before->lease_boot == after->lease_boot;
	bool is_same_order = before->fencing.order != BLX__FENCE_ORDER_NONE &&
			     before->fencing.order == after->fencing.order;

	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		bool is_fencing = field->at == offsetof(struct blx__host, fencing);

		if ((is_fencing ? is_same_order : is_same_boot) &&
			!blx__field_same(field, before, after) &&
			blx__node_writer(field) == BLX__WRITER_HOST) {
			return field->name;
		}
	}
	return NULL;
}
