/* SPDX-License-Identifier: Apache-2.0 */
/* Operators' calls for services that run without a host lease (service/waiver.h). */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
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
typedef int (*visit_fn)(struct order *order, const char *name, uint64_t revision,
	const struct blx__service *service, blx_error *error);

static int visit_node(
	struct order *order, visit_fn visit, struct blx__service *service, blx_error *error)
{
	blx_list_entry entry = {.size = sizeof entry};
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	int rv;

	PRE(order->node != NULL);

	opts.timeout_ms = blx__left_ms(order->until_ns);
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_list_children(order->client, "/:services", &opts, &list, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		int parsed = entry.has_value ? blx__record_parse(BLX_RECORD_SERVICE, entry.value,
						       entry.value_len, service, NULL)
					     : BLX_EINVAL;

		if (parsed == BLX_ENOMEM) {
			rv = blx__error_set(error, parsed, "read the services: out of memory");
		} else if (parsed == 0) {
			rv = strcmp(service->seen_node, order->node) == 0
				     ? visit(order, entry.name, entry.revision, service, error)
				     : 0;
			blx__record_clear(BLX_RECORD_SERVICE, service);
		}
	}
	blx_list_free(list);
	return rv;
}

static int visit_all(struct order *order, visit_fn visit, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	uint64_t revision;
	int rv;

	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the services: out of memory");
	}
	if (order->service == NULL) {
		return visit_node(order, visit, service, error);
	}
	rv = blx__record_load_consistent(order->client, BLX_RECORD_SERVICE, order->service,
		blx__left_ms(order->until_ns), service, &revision, error);
	if (rv == 0) {
		rv = visit(order, order->service, revision, service, error);
		blx__record_clear(BLX_RECORD_SERVICE, service);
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

static int await_service(struct order *order, const char *name, uint64_t revision,
	const struct blx__service *service, blx_error *error)
{
	bool is_told = order->service != NULL || service->node_maintenance;
	bool needs_host = !service->shared && service->seen == BLX_SERVICE_RUNNING;

	if (service->owner[0] == '\0' ||
		(is_told && (!needs_host || service->waiver == BLX_WAIVER_IN_EFFECT))) {
		return 0;
	}
	blx__await_record(order->await, BLX_RECORD_SERVICE, name, revision);
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"maintenance has begun, but %s has not confirmed it for %.64s, which may still "
		"stop "
		"with the host lease; see \"blixard doctor\"",
		service->owner, name);
	return BLX__AWAIT_PENDING;
}

static int check_maintenance(struct blx__await *await, blx_error *error)
{
	struct order *order = await->data;

	order->await = await;
	return visit_all(order, await_service, error);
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
	answers = node->member != 0 && node->health == BLX_HEALTH_HEALTHY &&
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

static int confirm(struct order *order, const char *name, uint64_t revision,
	const struct blx__service *service, blx_error *error)
{
	struct order one = *order;
	int rv = 0;

	order->is_known = true;
	one.node = service->seen_node;
	if (!awaits_confirmation(&one, service)) {
		return 0;
	}
	if (order->service != NULL && service->waiver != BLX_WAIVER_UNTRACED) {
		rv = check_silent(order, one.node, error);
	}
	return rv != 0 ? rv
		       : blx__record_change(order->client, BLX_RECORD_SERVICE, name,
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

	rv = rv != 0 ? rv : check_silent(&order, node, error);
	rv = rv != 0 ? rv : visit_all(&order, confirm, error);
	if (rv == 0 && !order.is_known) {
		return blx__error_set(error, BLX_ENOENT, "there is no node %.64s", node);
	}
	return blx__consensus_failed(rv, error);
}
