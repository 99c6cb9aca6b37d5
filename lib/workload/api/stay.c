/* SPDX-License-Identifier: Apache-2.0 */
/* Operators' calls for services that run without a host lease (service/waiver.h). */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "workload/api/former_hosts.h"
#include "workload/api/node_services.h"
#include "workload/api/service.h"
#include "store/record/rule/rule.h"
#include "store/record/service/waiver.h"

#include <blixard/stay.h>
#include <string.h>

#define POLL_MS 100

/* A call about one service, or about those of one node. */
struct order {
	blx_client *client;
	const char *service; /* NULL: it is about the node */
	const char *node;
	bool is_on;
	bool is_known; /* the node has a record, or a service was last seen there */
	uint64_t until_ns;
	struct blx__await *await; /* while the call waits */
};

/* Returns 0 to go on with the next service. */
typedef int (*visit_fn)(const struct blx__node_service *service, void *data, blx_error *error);

static int visit_all(struct order *order, visit_fn visit, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *record = NULL;
	struct blx__node_service service = {
		.name = order->service, .presence = BLX__PRESENCE_PLACED};
	struct blx__node_scan scan = {.client = order->client,
		.node = order->node,
		.consistency = BLX_READ_LINEARIZABLE,
		.until_ns = order->until_ns,
		.visit = visit,
		.data = order};
	int rv;

	if (order->service == NULL) {
		PRE(order->node != NULL);
		return blx__node_scan_run(&scan, error);
	}
	service.record = record = blx__calloc(1, sizeof *record);
	if (record == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the services: out of memory");
	}
	rv = blx__record_load_consistent(order->client, BLX_RECORD_SERVICE, order->service,
		blx__left_ms(order->until_ns), record, &service.revision, error);
	if (rv == 0) {
		rv = visit(&service, order, error);
		blx__record_clear(BLX_RECORD_SERVICE, record);
	}
	return rv == BLX_ENOENT ? blx__service_absent(error, order->service) : rv;
}

static int check_order(const struct order *order, const char *what, blx_error *error)
{
	return order->client != NULL && (order->service != NULL || order->node != NULL)
		       ? 0
		       : blx__error_set(
				 error, BLX_EINVAL, "%s: client and name are required", what);
}

/* ---- maintenance ---------------------------------------------------------------- */

static int fail_ended(const char *name, blx_error *error)
{
	return blx__error_set(
		error, BLX_ECONFLICT, "the maintenance of %.64s was ended meanwhile", name);
}

static int await_service(const struct blx__node_service *found, void *data, blx_error *error)
{
	const struct blx__service *service = found->record;
	const struct order *order = data;
	bool is_told = order->service != NULL || service->node_maintenance;
	bool needs_host = !service->shared && service->seen == BLX_SERVICE_RUNNING;
	bool is_owned = order->service != NULL ? service->owner[0] != '\0'
					       : strcmp(service->owner, order->node) == 0;
	/* A migration may give it to the node, or give it back. */
	bool is_moving = found->presence != BLX__PRESENCE_NONE && !is_owned &&
			 service->migration[0] != '\0' && service->wanted == BLX_SERVICE_RUNNING;

	if (order->service != NULL && !service->maintenance) {
		return fail_ended(found->name, error);
	}
	if (is_moving) {
		(void)blx__error_set(error, BLX_ETIMEOUT,
			"maintenance has begun, but %.64s is still being migrated; see \"blixard "
			"migrate ls\"",
			found->name);
	} else if (is_owned &&
		   (!is_told || (needs_host && service->waiver != BLX_WAIVER_IN_EFFECT))) {
		(void)blx__error_set(error, BLX_ETIMEOUT,
			"maintenance has begun, but %s has not confirmed it for %.64s, which may "
			"still stop with the host lease; see \"blixard doctor\"",
			service->owner, found->name);
	} else {
		return 0;
	}
	blx__await_record(order->await, BLX_RECORD_SERVICE, found->name, found->revision);
	return BLX__AWAIT_PENDING;
}

/* An error of this read leaves it to the next check. */
static bool has_node_ended_maintenance(const struct order *order)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__calloc(1, sizeof *node);

	if (node == NULL ||
		blx__cancel_keep(blx__record_load_consistent(order->client, BLX_RECORD_HOST,
			order->node, blx__left_ms(order->until_ns), node, NULL, NULL)) != 0) {
		return false;
	}
	blx__free(node->extra);
	return !node->maintenance;
}

static int check_maintenance(struct blx__await *await, blx_error *error)
{
	struct order *order = await->data;
	int rv;

	order->await = await;
	rv = visit_all(order, await_service, error);
	return rv == BLX__AWAIT_PENDING && order->service == NULL &&
			       has_node_ended_maintenance(order)
		       ? fail_ended(order->node, error)
		       : rv;
}

static int change_maintenance(void *record, int exists, void *data, blx_error *error)
{
	const struct order *order = data;
	int *is_on = order->service != NULL ? &((struct blx__service *)record)->maintenance
					    : &((struct blx__host *)record)->maintenance;

	if (!exists) {
		return order->service != NULL ? blx__service_absent(error, order->service)
					      : blx__error_set(error, BLX_ENOENT,
							"there is no node %.64s", order->node);
	}
	if (*is_on == order->is_on) {
		return 1;
	}
	*is_on = order->is_on;
	return 0;
}

static int write_maintenance(struct order *order, blx_error *error)
{
	int rv = check_order(order, "set maintenance", error);

	if (rv == 0) {
		rv = blx__record_change(order->client,
			order->service != NULL ? BLX_RECORD_SERVICE : BLX_RECORD_HOST,
			order->service != NULL ? order->service : order->node, order->until_ns,
			change_maintenance, order, error);
	}
	return blx__consensus_failed(rv, error);
}

static int await_maintenance(struct order *order, blx_error *error)
{
	struct blx__await await = {.client = order->client,
		.until_ns = order->until_ns,
		.poll_ms = POLL_MS,
		.check = check_maintenance,
		.data = order};
	int rv = order->is_on ? blx__await(&await, error) : 0;

	if (blx__is_no_agreement(rv)) {
		blx__error_outcome(error, BLX_OUTCOME_UNKNOWN);
	}
	return rv;
}

int blx_service_set_maintenance(
	blx_client *client, const char *name, int is_on, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.client = client,
		.service = name,
		.is_on = is_on != 0,
		.until_ns = blx__until_ns(timeout_ms)};
	int rv = write_maintenance(&order, error);

	if (rv != 0) {
		return rv;
	}
	BLX__WRITTEN();
	return await_maintenance(&order, error);
}

int blx_host_set_maintenance(
	blx_client *client, const char *node, int is_on, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.client = client,
		.node = node,
		.is_on = is_on != 0,
		.until_ns = blx__until_ns(timeout_ms)};
	int rv = write_maintenance(&order, error);

	if (rv != 0) {
		return rv;
	}
	BLX__WRITTEN();
	return await_maintenance(&order, error);
}

/* ---- confirmations -------------------------------------------------------------- */

/* Refuses a node whose host answers, because the operator has probably named the wrong one. A node
 * without a record is silent: the leader may remove it while a service is adopted there. */
static int check_silent(struct order *order, const char *name, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__calloc(1, sizeof *node);
	blx_error why = BLX_ERROR_INIT;
	bool answers;
	int rv;

	if (node == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read node %.64s: out of memory", name);
	}
	rv = blx__record_load_consistent(order->client, BLX_RECORD_HOST, name,
		blx__left_ms(order->until_ns), node, NULL, &why);
	if (rv == BLX_ENOENT) {
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	order->is_known = true;
	/* The health of an unclaimed record is that of a new member, on another host. */
	answers = node->member != 0 && !node->gone && node->health == BLX_HEALTH_HEALTHY &&
		  node->status != BLX_HOST_FAILED;
	blx__record_clear(BLX_RECORD_HOST, node);
	return answers ? blx__error_set(error, BLX_ECONFLICT,
				 "%.64s is Healthy, so it is not off; if it has just been switched "
				 "off, try again in some seconds",
				 name)
		       : 0;
}

static bool awaits_confirmation(const struct order *order, const struct blx__service *service)
{
	if (service->waiver == BLX_WAIVER_UNTRACED) {
		return order->service != NULL; /* it may run on any host */
	}
	return blx__waiver_awaits_host(service) && !blx__service_has_ended(service) &&
	       strcmp(service->seen_node, order->node) == 0;
}

static int change_waiver(void *record, int exists, void *data, blx_error *error)
{
	struct blx__service *service = record;

	if (!exists || !awaits_confirmation(data, service)) {
		return 1;
	}
	service->waiver = BLX_WAIVER_HOST_OFF;
	return 0;
}

static int confirm(const struct blx__node_service *found, void *data, blx_error *error)
{
	const struct blx__service *service = found->record;
	struct order *order = data;
	struct order one = *order;
	int rv = 0;

	if (order->service == NULL && strcmp(service->seen_node, order->node) != 0) {
		return 0;
	}
	order->is_known = true;
	one.node = service->seen_node;
	if (!awaits_confirmation(&one, service)) {
		return 0;
	}
	if (order->service != NULL && service->waiver != BLX_WAIVER_UNTRACED) {
		rv = check_silent(order, one.node, error);
	}
	return rv != 0 ? rv
		       : blx__record_change(order->client, BLX_RECORD_SERVICE, found->name,
				 order->until_ns, change_waiver, &one, error);
}

int blx_service_confirm_stopped(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {
		.client = client, .service = name, .until_ns = blx__until_ns(timeout_ms)};
	int rv = check_order(&order, "confirm a stop", error);

	return rv != 0 ? rv : blx__consensus_failed(visit_all(&order, confirm, error), error);
}

int blx_host_confirm_off(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {
		.client = client, .node = node, .until_ns = blx__until_ns(timeout_ms)};
	int rv = check_order(&order, "confirm that a host is off", error);

	if (rv == 0 && strcmp(node, BLX_FORMER_HOSTS) == 0) {
		return blx__consensus_failed(
			blx__former_hosts_confirm(client, order.until_ns, error), error);
	}
	if (rv == 0 && blx__former_host_is_bare(client, node, order.until_ns)) {
		return blx__consensus_failed(
			blx__former_host_confirm(client, node, order.until_ns, error), error);
	}
	rv = rv != 0 ? rv : check_silent(&order, node, error);
	if (rv == 0 && order.is_known) {
		rv = blx__former_host_confirm(client, node, order.until_ns, error);
	}
	rv = rv != 0 ? rv : visit_all(&order, confirm, error);
	if (rv == 0 && !order.is_known) {
		return blx__error_set(error, BLX_ENOENT, "there is no node %.64s", node);
	}
	return blx__consensus_failed(rv, error);
}
