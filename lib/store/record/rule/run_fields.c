/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/run_fields.h"

#include "core/base/assert.h"
#include "store/record/table/same.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* Replicas decide by these lists. So once a cluster version is released, a field that it has must
 * stay in or out of them. */

/* A probe by TCP or HTTP runs no program. */
#define HARMLESS_OF_CHECK                                                                          \
	"check.tcp", "check.http", "check.https", "check.port", "check.watchdog", "check.every",   \
		"check.timeout", "check.rise", "check.fall", "check.grace", "check.restart_after", \
		"check.ready_only", "check.loopback"

static const char *const of_service[] = {
	/* Whether, where and with which limits it runs. */
	"state", "node", "timestamp", "wanted", "shared", "cpu", "memory", "priority", "group",
	"constraints", "enforce", "stop_timeout", "failures_max", "without_quorum", "maintenance",
	"prefer", "restart", "address", "ports", "after", HARMLESS_OF_CHECK,
	/* What members write. */
	"epoch", "inputs_digest", "inputs_changed", "owner", "migration", "stop_agreed",
	"lease_epoch", "gate_digest", "waiver", "node_maintenance", "moved_from", "left", "vm",
	"guest_address", "receiver", "receiver_epoch", "copy_of", "copy_digest", "withdrawn",
	"job_state", "job_exit", "seen_node", "seen", "seen_at", "readiness", "loopback_only",
	"unreachable_ports", "restarted", "started_with", "failures", "failed_at",
	"failures_before", "reason", "detail", NULL};

/* What runs inside of the guest takes the right "vm", as each field does. */
static const char *const of_vm[] = {"state", "host_node", "config_hash", "cpu", "memory",
	"timestamp", "group", "networks", "constraints", "wanted", "vsock_cid", "cid_pool", "disks",
	"home", "scratch", "storage", "priority", "stop_timeout", "failures_max", "without_quorum",
	"ports", "after", HARMLESS_OF_CHECK, "prefer", "restart", "started_by", "forced", "phase",
	"epoch", "restarted", "reason", "detail", "claims", "copy_of", "copy_digest", "allocated",
	NULL};

const char *const *blx__harmless_fields(int kind)
{
	PRE(kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM);

	return kind == BLX_RECORD_VM ? of_vm : of_service;
}

static bool is_listed(const char *const *names, const char *name)
{
	while (*names != NULL && strcmp(*names, name) != 0) {
		names++;
	}
	return *names != NULL;
}

/* prefix: empty, or the name of the object with a dot. */
/* NOLINTNEXTLINE(misc-no-recursion): the tables limit the depth */
static bool runs_same(const struct blx__record *record, const char *prefix,
	const char *const *harmless, const char *a, const char *b)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		char name[128];

		if (blx__field_same(field, a, b)) {
			continue;
		}
		(void)snprintf(name, sizeof name, "%s%s", prefix, field->name);
		if (is_listed(harmless, name)) {
			continue;
		}
		(void)snprintf(name, sizeof name, "%s%s.", prefix, field->name);
		if (field->type != BLX__FIELD_OBJECT ||
			!runs_same(field->of, name, harmless, a + field->at, b + field->at)) {
			return false;
		}
	}
	return true;
}

bool blx__record_runs_same(int kind, const void *a, const void *b)
{
	return runs_same(blx__record_of(kind), "", blx__harmless_fields(kind), a, b);
}
