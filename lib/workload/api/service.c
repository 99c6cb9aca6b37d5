/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, stops and restarts services. */
#include <blixard/service.h>

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "workload/api/service.h"
#include "workload/define/kinds.h"
#include "workload/leader/decide/hand.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/outcome.h"
#include "store/record/service/retry.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void(blx_service_opts_init)(blx_service_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_service_opts, force));
}

int blx__service_absent(blx_error *error, const char *name)
{
	return blx__kind_absent(BLX__KIND_SERVICE, name, error);
}

struct wish {
	blx_client *client;
	uint64_t until_ns;
	const char *name;
	const char *node; /* NULL: any */
	bool is_forced;
	blx__change_fn *change;
	int64_t request; /* that the change has made or found open; 0: none */
};

/* if_unknown is the result if the client may not read the version, or the read fails. */
static bool has_version(const struct wish *wish, long version, bool if_unknown)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	char text[24] = "";
	int rv;

	opts.timeout_ms = blx__left_ms(wish->until_ns);
	rv = blx__cancel_keep(
		blx_get_consistent(wish->client, "/:config/version", &opts, &value, NULL, NULL));
	if (rv != 0) {
		return rv != BLX_ENOENT && if_unknown;
	}
	(void)snprintf(text, sizeof text, "%.*s", (int)blx_value_len(value),
		(const char *)blx_value_data(value));
	blx_value_free(value);
	return strtol(text, NULL, 10) >= version;
}

/* Returns whether the owner would start the failed service again by itself, after its back-off. A
 * host below cluster version 6 would take a retry for a restart. Stored outcomes prove that
 * version. */
static bool may_retry(const struct blx__service *service, const struct wish *wish)
{
	return service->wanted == BLX_SERVICE_RUNNING && service->owner[0] != '\0' &&
	       service->seen == BLX_SERVICE_FAILED && service->restart <= service->restarted &&
	       service->reason != BLX_REASON_DEPENDENCY_PENDING && service->migration[0] == '\0' &&
	       !service->vm && !blx__service_is_job(service) &&
	       !blx__service_is_suspended(service) &&
	       (service->requests.outcomes_count > 0 ||
		       has_version(wish, BLX__FORMAT_OUTCOMES, false));
}

static int change_start(void *record, int exists, void *data, blx_error *error)
{
	struct blx__service *service = record;
	struct wish *wish = data;
	char why[BLX__DETAIL_MAX];

	if (!exists) {
		return blx__service_absent(error, wish->name);
	}
	if (wish->node != NULL && service->owner[0] != '\0' &&
		strcmp(service->owner, wish->node) != 0) {
		return blx__error_set(error, BLX_ECONFLICT,
			"start %s on %s: it is on %s; migrate it", wish->name, wish->node,
			service->owner);
	}
	if (may_retry(service, wish)) {
		service->restart = service->restarted + 1;
		service->restart_digest = blx__retry_digest(service->restart);
		if (wish->node == NULL) { /* the failures still count for failures_max */
			(void)blx__service_add_request(service);
			return 0;
		}
	}
	if (service->wanted == BLX_SERVICE_RUNNING && wish->node == NULL) {
		bool is_pinned = service->prefer[0] != '\0' &&
				 (service->reason == BLX_REASON_NO_PLACE ||
					 service->reason == BLX_REASON_NO_DATA);

		if (service->owner[0] != '\0' || !(wish->is_forced || is_pinned)) {
			return 1;
		}
		if (is_pinned) { /* by an earlier start, on a node that does not fit */
			memset(service->prefer, 0, sizeof service->prefer);
		}
	}
	if (wish->is_forced) {
		service->gate_digest = blx__gate_digest(wish->name, service);
	}
	blx__service_set_wanted(service, BLX_SERVICE_RUNNING);
	if (wish->node != NULL && service->owner[0] == '\0') {
		(void)snprintf(service->prefer, sizeof service->prefer, "%s", wish->node);
		if (!blx__data_allows(service, wish->node, why)) {
			return blx__error_set(error, BLX_ECONFLICT,
				"start %.64s on %.64s: that node %s; see \"blixard svc data "
				"%.64s\"",
				wish->name, wish->node, why, wish->name);
		}
	}
	return 0;
}

static int change_stop(void *record, int exists, void *data, blx_error *error)
{
	struct blx__service *service = record;
	struct wish *wish = data;

	if (!exists) {
		return blx__service_absent(error, wish->name);
	}
	if (service->wanted == BLX_SERVICE_STOPPED) {
		return 1;
	}
	blx__service_set_wanted(service, BLX_SERVICE_STOPPED);
	return 0;
}

static int change_restart(void *record, int exists, void *data, blx_error *error)
{
	struct blx__service *service = record;
	struct wish *wish = data;

	if (!exists) {
		return blx__service_absent(error, wish->name);
	}
	if (service->wanted != BLX_SERVICE_RUNNING) {
		return blx__error_set(
			error, BLX_ECONFLICT, "restart %s: it is stopped; start it", wish->name);
	}
	blx__service_forgive(service);
	service->restart++;
	(void)blx__service_add_request(service);
	return 0;
}

static int change_and_note(void *record, int exists, void *data, blx_error *error)
{
	const struct blx__service *service = record;
	struct wish *wish = data;
	int rv = wish->change(record, exists, wish, error);

	wish->request = blx__requests_open(&service->requests, service->wanted);
	return rv;
}

/* False also if that is not known: the client may lack the right to read the node's report. */
static bool is_forbidden_on(
	blx_client *client, const char *name, const char *node, uint64_t until_ns)
{
	BLX__CLEANUP_FREE struct blx__unit_report *report = blx__calloc(1, sizeof *report);
	char path[sizeof BLX__UNITS_DIR + 2 + BLX_NAME_SIZE];
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	const struct blx__unit_row *row = NULL;
	blx_value *value = NULL;

	opts.timeout_ms = blx__left_ms(until_ns);
	(void)snprintf(path, sizeof path, "/" BLX__UNITS_DIR "/%s", node);
	if (report != NULL &&
		blx__cancel_keep(blx_get(client, path, &opts, &value, NULL, NULL)) == 0 &&
		blx__record_decode(&blx__unit_report_record, blx_value_data(value),
			blx_value_len(value), report, NULL) == 0) {
		blx__free(report->extra);
		blx__unit_rows_sort(report->units, report->units_count);
		row = blx__unit_rows_find(report->units, report->units_count, name);
	}
	blx_value_free(value);
	return row != NULL && row->fault == BLX__UNIT_FAULT_FORBIDDEN;
}

/* A restart that its host may not carry out would only keep the service out of discovery. If a read
 * fails, the change tells why. */
static int check_restart(blx_client *client, const char *name, uint64_t until_ns, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv = 0;

	opts.timeout_ms = blx__left_ms(until_ns);
	if (service != NULL && blx__cancel_keep(blx__record_load(client, BLX_RECORD_SERVICE, name,
				       &opts, service, NULL, NULL)) == 0) {
		if (service->state == BLX_SERVICE_RUNNING && service->owner[0] != '\0' &&
			is_forbidden_on(client, name, service->owner, until_ns)) {
			rv = blx__error_set(error, BLX_ECONFLICT,
				"restart %.64s: the allow list of %.64s forbids it; run \"blixard "
				"node check-list\" there",
				name, service->owner);
		}
		blx__record_clear(BLX_RECORD_SERVICE, service);
	}
	return rv;
}

static int want(blx_client *client, const char *name, const blx_service_opts *user_opts,
	blx__change_fn *change, blx_error *error)
{
	BLX__WRITES(error);

	struct blx__request_wait wait = {.name = name,
		.wanted = change == change_stop ? BLX_SERVICE_STOPPED : BLX_SERVICE_RUNNING};
	struct wish wish = {.client = client, .name = name, .change = change};
	blx_service_opts opts;
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_SERVICE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	wish.node = opts.node;
	if (opts.node != NULL && strlen(opts.node) >= BLX_NAME_SIZE) {
		return blx__error_set(error, BLX_EINVAL, "%.64s: no such node", opts.node);
	}
	wait.until_ns = wish.until_ns = blx__until_ns(opts.timeout_ms);
	wait.opts = &opts;
	if (opts.node != NULL && client != NULL &&
		blx__record_check(client, BLX_RECORD_HOST, opts.node,
			blx__left_ms(wait.until_ns)) == BLX_ENOENT) {
		return blx__error_set(error, BLX_ENOENT, "%.64s: there is no node %s",
			name != NULL ? name : "a service", opts.node);
	}
	if (change == change_restart && client != NULL && name != NULL) {
		rv = check_restart(client, name, wait.until_ns, error);
		if (rv != 0) {
			return rv;
		}
	}
	/* In a cluster of an older version no start waits for gates, and no record has their
	 * digest. */
	wish.is_forced =
		opts.force && client != NULL && has_version(&wish, BLX__FORMAT_HOST_REPORTS, true);
	rv = blx__record_change(
		client, BLX_RECORD_SERVICE, name, wait.until_ns, change_and_note, &wish, &why);
	if (rv != 0) {
		(void)blx__consensus_failed(rv, &why);
		blx__error_copy(error, &why);
		return rv;
	}
	BLX__WRITTEN();
	wait.request = wish.request;
	wait.is_restart = change == change_restart;
	return opts.wait ? blx__request_wait(client, &wait, error) : 0;
}

int blx_service_start(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_start, error);
}

int blx_service_stop(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_stop, error);
}

int blx_service_restart(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	return want(client, name, opts, change_restart, error);
}
