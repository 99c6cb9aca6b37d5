/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the record of a service whose unit already runs. */
#include <blixard/service.h>

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/service/definition.h"
#include "workload/define/definition.h"
#include "workload/define/kinds.h"
#include "workload/define/service.h"

#include <blixard/txn.h>
#include <stdio.h>
#include <string.h>

/* Writes the service and its placement in one transaction. */
static int commit_adopted(blx_client *client, const char *name, const char *node,
	const struct blx__service *service, uint32_t timeout_ms, blx_error *error)
{
	struct blx__placement placement = {.timestamp = service->timestamp};
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char service_path[BLX__PATH_TEXT_SIZE];
	char placement_path[BLX__PATH_TEXT_SIZE];
	char node_path[BLX__PATH_TEXT_SIZE];
	char *service_text = NULL;
	char *placement_text = NULL;
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return blx__error_set(error, rv, "adopt %s: out of memory", name);
	}
	(void)snprintf(placement.node, sizeof placement.node, "%s", node);
	(void)snprintf(service_path, sizeof service_path, "/:services/%s", name);
	(void)snprintf(placement_path, sizeof placement_path, "/:placement/%s", name);
	(void)snprintf(node_path, sizeof node_path, "/:nodes/%s", node);
	rv = blx__record_dump(BLX_RECORD_SERVICE, service, &service_text, error);
	if (rv == 0) {
		rv = blx__record_dump(BLX_RECORD_PLACEMENT, &placement, &placement_text, error);
	}
	if (rv == 0) {
		(void)blx_txn_if_absent(txn, service_path);
		(void)blx_txn_if_exists(txn, node_path);
		(void)blx_txn_put(txn, service_path, service_text, strlen(service_text));
		(void)blx_txn_put(txn, placement_path, placement_text, strlen(placement_text));
		opts.timeout_ms = timeout_ms;
		rv = blx_txn_commit(client, txn, &opts, NULL, error);
	}
	blx__free(service_text);
	blx__free(placement_text);
	blx_txn_free(txn);
	return rv;
}

/* Finds out which guard of the adoption failed. Returns BLX_ECONFLICT if neither did. */
static int say_why_not(
	blx_client *client, const char *name, const char *node, uint64_t until_ns, blx_error *error)
{
	int rv = blx__record_check(client, BLX_RECORD_HOST, node, blx__left_ms(until_ns));

	if (rv == BLX_ENOENT) {
		return blx__error_set(error, rv, "adopt %s: there is no node %s", name, node);
	}
	rv = blx__record_check(client, BLX_RECORD_SERVICE, name, blx__left_ms(until_ns));
	if (rv != BLX_ENOENT && rv != BLX_ECANCELED) {
		return blx__error_set(error, BLX_EEXIST,
			"adopt %s: there is a service of that name already", name);
	}
	return BLX_ECONFLICT;
}

/* Returns the record of a service that already runs on the node; free it with blx__free(). */
static struct blx__service *adopted(
	const char *name, const struct blx__service *from, const char *node)
{
	struct blx__service *record = blx__calloc(1, sizeof *record);

	if (record != NULL) {
		(void)blx__service_definition_take(name, from, true, record);
		record->wanted = BLX_SERVICE_RUNNING;
		record->stop_agreed =
			record->stop_timeout > 0 ? record->stop_timeout : BLX__STOP_TIMEOUT_MS;
		record->timestamp = blx__wall_ns();
		(void)snprintf(record->node, sizeof record->node, "%s", node);
		(void)snprintf(record->owner, sizeof record->owner, "%s", node);
		(void)snprintf(record->seen_node, sizeof record->seen_node, "%s", node);
	}
	return record;
}

int blx_service_adopt(blx_client *client, const char *name, const blx_record *service,
	const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE union blx__definition *from = NULL;
	BLX__CLEANUP_FREE struct blx__service *record = NULL;
	char path[BLX__PATH_TEXT_SIZE];
	int rv;

	if (blx__kind_path(BLX__KIND_SERVICE, name, path, error) != 0 ||
		blx__kind_check_length(BLX__KIND_SERVICE, name, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__definition_unwrap(service, BLX_RECORD_SERVICE, &from, error);
	if (rv != 0) {
		return rv;
	}
	if (blx__service_unit_check(name, &from->service, error) != 0 ||
		blx__definition_constraints_check(BLX_RECORD_SERVICE, name, from, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || node == NULL || node[0] == '\0' || strlen(node) >= BLX_NAME_SIZE) {
		return blx__error_set(
			error, BLX_EINVAL, "adopt %s: client and node are required", name);
	}
	record = adopted(name, &from->service, node);
	if (record == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "adopt %s: out of memory", name);
	}
	rv = commit_adopted(client, name, node, record, timeout_ms, error);
	return rv == BLX_ECONFLICT
		       ? say_why_not(client, name, node, blx__until_ns(timeout_ms), error)
		       : blx__consensus_failed(rv, error);
}
