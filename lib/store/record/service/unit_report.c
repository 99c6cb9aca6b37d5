/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_report.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/kv/slots.h"
#include "store/record/service/driver_name.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool blx__unit_reports_are_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_HOST_REPORTS;
}

/* A row begins with the name of its service, so either side may also be a name alone. */
static int row_compare(const void *left, const void *right)
{
	return strcmp(left, right);
}

_Static_assert(offsetof(struct blx__unit_row, service) == 0, "row_compare() relies on it");

void blx__unit_rows_sort(struct blx__unit_row *rows, size_t count)
{
	if (count > 1) {
		qsort(rows, count, sizeof *rows, row_compare);
	}
}

const struct blx__unit_row *blx__unit_rows_find(
	const struct blx__unit_row *rows, size_t count, const char *service)
{
	return count > 0 ? bsearch(service, rows, count, sizeof *rows, row_compare) : NULL;
}

const char *blx__unit_fault_text(int fault)
{
	switch (fault) {
	case BLX__UNIT_FAULT_NOT_INSTALLED:
		return "does not have the unit installed";
	case BLX__UNIT_FAULT_MASKED:
		return "has the unit masked";
	case BLX__UNIT_FAULT_INVALID:
		return "cannot load the unit under that name";
	case BLX__UNIT_FAULT_FORBIDDEN:
		return "does not allow the unit";
	case BLX__UNIT_FAULT_RUNNER:
		return "does not have the runner of the VM's definition";
	case BLX__UNIT_FAULT_DISKS:
		return "does not have the disks of the VM's definition, or its runner has others";
	case BLX__UNIT_FAULT_MACS:
		return "has a runner that would give all copies the same MAC";
	case BLX__UNIT_FAULT_NO_PROGRAM:
		return "does not have the program";
	case BLX__UNIT_FAULT_NO_USER:
		return "does not have the user that runs the program";
	case BLX__UNIT_FAULT_NO_CARRIER:
		return "has no link with a carrier for the address";
	case BLX__UNIT_FAULT_NO_GUARD:
		return "cannot start its guard";
	case BLX__UNIT_FAULT_NO_PORT:
		return "has a port in use by another server";
	case BLX__UNIT_FAULT_NO_PART:
		return "cannot start a part of the service";
	case BLX__UNIT_FAULT_NO_DATA:
		return "does not have the data";
	case BLX__UNIT_FAULT_NO_RESET:
		return "cannot reset itself";
	case BLX__UNIT_FAULT_NO_KEY:
		return "does not have the key of a secret";
	default:
		IMPOSSIBLE("a fault of no known kind");
	}
}

void blx__unit_row_explain(const struct blx__unit_row *row, char *ret_text, size_t size)
{
	if (row->fault == BLX__UNIT_FAULT_NO_PORT && row->port != 0) {
		(void)snprintf(ret_text, size, "has port %u in use by another server: %s",
			(unsigned)row->port, row->taker);
	} else if (row->fault == BLX__UNIT_FAULT_FORBIDDEN && row->refusal[0] != '\0') {
		(void)snprintf(ret_text, size, "%s", row->refusal);
	} else if (row->fault == BLX__UNIT_FAULT_NO_CARRIER && row->refusal[0] != '\0') {
		(void)snprintf(ret_text, size, "cannot serve the address: %s", row->refusal);
	} else if (row->fault == BLX__UNIT_FAULT_NO_DATA && row->data_refusal != 0) {
		(void)snprintf(ret_text, size, "%s", blx__data_refusal_text(row->data_refusal));
	} else if (row->fault == BLX__UNIT_FAULT_NO_RESET) {
		(void)snprintf(ret_text, size,
			"%s (see \"blixard doctor\", or add allow-late-writes to --data)",
			blx__unit_fault_text(row->fault));
	} else {
		(void)snprintf(ret_text, size, "%s%s%s", blx__unit_fault_text(row->fault),
			row->refusal[0] != '\0' ? ": " : "", row->refusal);
	}
}

/* Another host must not mount such data, or promote it. */
static bool has_gated_data(const struct blx__service *service)
{
	return blx__data_risks_late_writes(blx__data_kind(&service->data));
}

static bool needs_gates(const struct blx__service *service, bool with_data)
{
	const char *suffix = strrchr(service->unit, '.');

	/* Hosts refuse to run any other type of unit exclusively. */
	return !service->shared &&
	       (service->command_count == 0 || service->parts_count > 0 || with_data) &&
	       blx__manager_driver(service->manager) == NULL &&
	       (suffix == NULL || strcmp(suffix, ".service") == 0);
}

bool blx__service_needs_gates(const struct blx__service *service)
{
	return needs_gates(service, has_gated_data(service));
}

/* Returns a number above BLX__GATE_DIGEST_STALE that JSON readers represent exactly. */
static int64_t digest_of(const void *data, size_t len)
{
	return (int64_t)(blx__shard_hash(data, len) >> 12) | (BLX__GATE_DIGEST_STALE + 1);
}

static int64_t gate_digest(const char *name, const struct blx__service *service, bool with_data)
{
	char unit[BLX_UNIT_NAME_SIZE];
	char text[sizeof unit + sizeof service->manager + sizeof service->parts +
		  sizeof service->data + 8];
	size_t len;

	blx__unit_of(name, service, unit);
	len = (size_t)snprintf(text, sizeof text, "%d %s %s", needs_gates(service, with_data),
		blx__manager_is(service->manager, "") ? "" : service->manager, unit);
	for (size_t i = 0; i < service->parts_count; i++) {
		len += (size_t)snprintf(text + len, sizeof text - len, " %s", service->parts[i]);
	}
	if (with_data) {
		(void)snprintf(text + len, sizeof text - len, " %s %s", service->data.drbd,
			service->data.path);
	}
	return digest_of(text, strlen(text));
}

int64_t blx__gate_digest(const char *name, const struct blx__service *service)
{
	return gate_digest(name, service, has_gated_data(service));
}

int64_t blx__gate_digest_due(const char *name, const struct blx__service *service)
{
	if (service->gate_digest == BLX__GATE_DIGEST_STALE && service->owner[0] != '\0' &&
		service->seen == BLX_SERVICE_RUNNING) {
		return blx__gate_digest(name, service);
	}
	/* It has declared its data while it runs. Its failover must not wait for the lost node. */
	if (has_gated_data(service) && service->owner[0] != '\0' &&
		service->wanted == BLX_SERVICE_RUNNING &&
		service->gate_digest == gate_digest(name, service, false)) {
		return blx__gate_digest(name, service);
	}
	if (service->wanted != BLX_SERVICE_STOPPED ||
		service->gate_digest == BLX__GATE_DIGEST_STALE) {
		return 0;
	}
	if (service->gate_digest == 0) {
		return service->epoch > 0 ? blx__gate_digest(name, service) : 0;
	}
	return service->gate_digest != blx__gate_digest(name, service) ? BLX__GATE_DIGEST_STALE : 0;
}

int64_t blx__gate_token(const char *name, const struct blx__service *service, uint64_t created)
{
	char text[64];
	bool is_adopted = service->owner[0] != '\0' && service->epoch == 0;
	int64_t digest;

	if (service->wanted != BLX_SERVICE_RUNNING || (service->owner[0] != '\0' && !is_adopted) ||
		service->migration[0] != '\0' || !blx__service_needs_gates(service) ||
		(service->gate_digest == 0 && service->epoch > 0)) {
		return 0;
	}
	digest = blx__gate_digest(name, service);
	if (service->gate_digest == digest) {
		return 0;
	}
	(void)snprintf(text, sizeof text, "%lld %llu %d", (long long)digest,
		(unsigned long long)created, is_adopted);
	return digest_of(text, strlen(text));
}

int64_t blx__data_token(const struct blx__service *service, uint64_t created)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);
	char text[sizeof service->data.path + 64];

	if ((kind != BLX__DATA_LOCAL && kind != BLX__DATA_REPLICATED) ||
		service->data_stamp.id != 0 || service->wanted != BLX_SERVICE_RUNNING ||
		service->owner[0] != '\0') {
		return 0;
	}
	/* With the epoch, no report from before a failed first start counts. */
	(void)snprintf(text, sizeof text, "%llu %lld %s", (unsigned long long)created,
		(long long)service->epoch, service->data.path);
	return digest_of(text, strlen(text));
}
