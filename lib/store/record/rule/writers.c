/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/writers.h"

#include "store/record/table/same.h"

#include <string.h>

#define FIELDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Clients also write all fields of a definition. Replicas decide by what a host may write, so a
 * field must not enter or leave the last three rows once a release has it. */
static const char *const *const fields_of[] = {
	[BLX__WRITER_CLIENT] = FIELDS(
		"wanted", "restart", "prefer", "maintenance", "start_request", "stop_request"),
	[BLX__WRITER_LEADER] = FIELDS("node", "owner", "epoch", "migration", "stop_agreed",
		"lease_epoch", "gate_digest", "node_maintenance", "moved_from", "start_reason",
		"start_from", "node_members", "vm", "guest_address", "receiver", "receiver_epoch",
		"copy_of", "copy_digest", "withdrawn", "seen_node", "data_left"),
	[BLX__WRITER_HOST] = FIELDS("seen", "seen_at", "readiness", "loopback_only",
		"unreachable_ports", "restarted", "started_with", "inputs_digest", "inputs_changed",
		"failed_at", "killed", "job_state", "job_exit", "fence_agreed", "fence_epoch",
		"restart_digest", "restart_pid"),
	[BLX__WRITER_DERIVED] = FIELDS("state", "timestamp", "outcomes"),
	/*
	 *	field                the host                     the leader
	 *	reason, detail       about its unit               NodeSilent; any between two runs
	 *	failures[_before]    counts them                  sets them to 0
	 *	waiver               says whether it uses one     grants and ends it
	 *	left                 removes itself               adds hosts, removes former ones
	 *	data_*               stamps its own copy          moves and forgets copies
	 */
	[BLX__WRITER_BY_VALUE] = FIELDS("reason", "detail", "failures", "failures_before", "waiver",
		"left", "data_stamp", "data_nodes", "data_accepted"),
};

enum blx__writer blx__service_writer(const struct blx__field *field)
{
	for (int writer = BLX__WRITER_CLIENT; writer <= BLX__WRITER_BY_VALUE; writer++) {
		for (const char *const *name = fields_of[writer]; *name != NULL; name++) {
			if (strcmp(*name, field->name) == 0) {
				return (enum blx__writer)writer;
			}
		}
	}
	return field->is_defined ? BLX__WRITER_CLIENT : BLX__WRITER_NONE;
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
	       before->wanted == after->wanted;
}

const char *blx__leader_foreign_field(
	const struct blx__service *before, const struct blx__service *after)
{
	static const char *const explanation[] = {"reason", "detail", NULL};

	if (!is_same_run(before, after)) {
		return NULL;
	}
	if (!blx__reason_is_standing(before) && !blx__reason_is_standing(after) &&
		!blx__record_same_in(
			blx__record_of(BLX_RECORD_SERVICE), before, after, explanation)) {
		return "reason";
	}
	if (after->failures != before->failures && after->failures != 0) {
		return "failures";
	}
	return changed_field_of(before, after, 1U << BLX__WRITER_HOST);
}

bool blx__reason_is_standing(const struct blx__service *service)
{
	return service->reason == BLX_REASON_NODE_SILENT ||
	       (service->owner[0] == '\0' && (service->reason == BLX_REASON_GATE_PENDING ||
						     service->reason == BLX_REASON_UNIT_ACTIVE));
}
