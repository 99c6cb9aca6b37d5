/* SPDX-License-Identifier: Apache-2.0 */
/* Records which copies of a service's data are current (service/data.h). */
#include <blixard/service.h>

#include "client/kit/change.h"
#include "client/kit/guarded.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "store/record/rule/rule.h"
#include "store/record/service/data_define.h"
#include "store/record/service/data_move.h"
#include "store/record/table/fields.h"
#include "workload/api/service.h"
#include "workload/leader/decide/hand.h"
#include "store/record/service/host_id.h"
#include "store/record/service/explanation.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct request {
	blx_client *client;
	const char *name;
	const char *node;
	int state;
	const char *if_owner;
	uint64_t if_epoch;
	uint64_t if_revision;
	uint64_t until_ns;
	blx_error *error;
};

__attribute__((format(printf, 3, 4))) static int refuse(
	const struct request *request, int code, const char *format, ...)
{
	static const char *const operations[] = {"outdate", "confirm", "accept"};
	char why[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(why, sizeof why, format, args);
	va_end(args);
	return blx__error_set(request->error, code, "%s the data of %.64s on %.64s: %s",
		operations[request->state], request->name, request->node, why);
}

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* A revoked owner still writes until its unit has stopped. No other node has run the service since,
 * as that would have changed seen_node. */
static bool has_service(const struct blx__service *service, const char *node)
{
	return node[0] != '\0' &&
	       (is(service->owner, node) ||
		       (is(service->node, node) && is(service->seen_node, node) &&
			       service->seen != BLX_SERVICE_STOPPED &&
			       service->seen != BLX_SERVICE_FAILED));
}

static int check_conditions(
	const struct request *request, const struct blx__service *service, uint64_t revision)
{
	char why[BLX__DETAIL_MAX];

	if (request->if_owner != NULL && !has_service(service, request->if_owner)) {
		return refuse(request, BLX_ECONFLICT, "the owner is %s, and not %.64s",
			service->owner[0] != '\0' ? service->owner : "no node", request->if_owner);
	}
	if (request->if_owner != NULL && !blx__data_allows(service, request->if_owner, why)) {
		return refuse(request, BLX_ECONFLICT, "%.64s %s", request->if_owner, why);
	}
	if (request->if_epoch != 0 && request->if_epoch != (uint64_t)service->epoch) {
		return refuse(request, BLX_ECONFLICT,
			"the fencing token is %" PRId64 ", and not %" PRIu64, service->epoch,
			request->if_epoch);
	}
	if (request->if_revision != 0 && request->if_revision != revision) {
		return refuse(request, BLX_ECONFLICT,
			"the record has changed: its revision is %" PRIu64 ", and not %" PRIu64,
			revision, request->if_revision);
	}
	return 0;
}

static int check_kind(const struct request *request, const struct blx__service *service)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);

	if (kind == BLX__DATA_NONE) {
		return refuse(request, BLX_EINVAL,
			"the service declares no directory; run \"blixard svc set %.64s --data "
			"PATH\"",
			request->name);
	}
	if (kind == BLX__DATA_DRBD || kind == BLX__DATA_REPLICATED ||
		request->state == BLX_DATA_ACCEPTED ||
		(request->state == BLX_DATA_CURRENT &&
			(blx__data_lacks_node(service) ||
				blx__data_is_current(service, request->node))) ||
		(request->state == BLX_DATA_OUTDATED &&
			is(service->data_accepted, request->node))) {
		return 0;
	}
	return refuse(request, BLX_EINVAL,
		"%s data has only one copy; to start with another directory, run \"blixard svc "
		"data %.64s --accept NODE\"",
		kind == BLX__DATA_LOCAL ? "local" : "shared", request->name);
}

/* Sets *ret_member to the id in the node's record, or to -1 if that member is gone. */
static int read_node(const struct request *request, int64_t *ret_member)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__malloc(sizeof *node);
	int rv = node == NULL ? BLX_ENOMEM
			      : blx__cancel_keep(blx__record_load_consistent(request->client,
					BLX_RECORD_HOST, request->node,
					blx__left_ms(request->until_ns), node, NULL, NULL));

	if (rv == 0) {
		*ret_member = node->gone ? -1 : node->member;
		blx__record_clear(BLX_RECORD_HOST, node);
	}
	return rv;
}

/* A mistyped name must not pass, or the node that was meant would keep its outdated copy. And the
 * leader would forget what is recorded for a former member (decide/namesakes.c). */
static int identify_node(const struct request *request, struct blx__service *service)
{
	bool is_listed = blx__data_is_current(service, request->node) ||
			 is(service->data_accepted, request->node);
	struct blx__host_id host = {.name = request->node};
	int rv = request->state == BLX_DATA_OUTDATED && is_listed
			 ? 0
			 : read_node(request, &host.member);

	if (rv == BLX_ENOENT || rv == BLX_EINVAL) {
		return refuse(request, BLX_ENOENT, "there is no node %.64s", request->node);
	}
	if (rv != 0 || request->state == BLX_DATA_OUTDATED) {
		return 0; /* the client may lack the right to read nodes */
	}
	if (host.member < 0 || blx__service_has_namesake(service, host)) {
		return refuse(request, BLX_ECONFLICT,
			"the node still belongs to a former member; let the host join, and try "
			"again when \"blixard node ls\" shows it as Active");
	}
	if (service->node_members_count > 0) { /* so the cluster version allows ids */
		blx__service_add_member(service, host);
	}
	return 0;
}

static int outdate_copy(const struct request *request, struct blx__service *service)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);
	bool was_accepted = is(service->data_accepted, request->node);

	if (is(service->owner, request->node) && service->seen == BLX_SERVICE_RUNNING) {
		return refuse(request, BLX_ECONFLICT,
			"the service runs on that copy; run \"blixard svc stop %.64s --wait\" "
			"first",
			request->name);
	}
	if (was_accepted) {
		memset(service->data_accepted, 0, sizeof service->data_accepted);
	}
	if (kind == BLX__DATA_DRBD || kind == BLX__DATA_REPLICATED) {
		blx__data_remove_node(service, request->node);
	}
	/* Before the first stamp, an empty list excludes no node. And the last node would get the
	 * first start, even if only an acceptance has brought the service there. */
	if (was_accepted ? service->seen_node[0] != '\0' &&
				   blx__data_tie_of(service).cause == BLX__TIE_FIRST
			 : blx__data_allows(service, request->node, NULL)) {
		return refuse(request, BLX_ECONFLICT,
			"no host has used the data yet; name the good copy with \"blixard svc data "
			"%.64s --accept NODE\"",
			request->name);
	}
	return 0;
}

static int confirm_copy(const struct request *request, struct blx__service *service)
{
	if (service->data_stamp.id == 0 && service->data_nodes_count == 0 &&
		service->owner[0] != '\0') {
		blx__data_set_only_node(service, service->owner);
	}
	return blx__data_add_node(service, request->node)
		       ? 0
		       : refuse(request, BLX_EINVAL, "at most %d nodes can have a current copy",
				 BLX__DATA_NODES_MAX);
}

static int accept_copy(const struct request *request, struct blx__service *service)
{
	bool is_down = service->seen == BLX_SERVICE_FAILED || service->seen == BLX_SERVICE_STOPPED;

	if (service->migration[0] != '\0') {
		return refuse(request, BLX_ECONFLICT,
			"the service is being migrated; wait, or run \"blixard migrate abort %s\"",
			service->migration);
	}
	if (service->owner[0] != '\0' && !is_down && service->reason != BLX_REASON_NO_DATA) {
		return refuse(request, BLX_ECONFLICT,
			"the service may be running on %s; wait until that node is fenced, or run "
			"\"blixard svc stop %.64s\" first",
			service->owner, request->name);
	}
	memset(service->data_accepted, 0, sizeof service->data_accepted);
	memcpy(service->data_accepted, request->node, strlen(request->node));
	if (blx__data_kind(&service->data) == BLX__DATA_LOCAL && service->data_nodes_count > 0 &&
		!blx__data_is_current(service, request->node)) {
		blx__data_note_left(service, service->data_nodes[0]);
	}
	memset(service->prefer, 0, sizeof service->prefer);
	blx__service_forgive(service);
	if (is(service->owner, request->node)) {
		service->restart++; /* its host tries again without its pause */
	}
	return 0;
}

static int change_service(
	const struct request *request, struct blx__service *service, uint64_t revision)
{
	int rv = check_kind(request, service);

	rv = rv != 0 ? rv : check_conditions(request, service, revision);
	rv = rv != 0 ? rv : identify_node(request, service);
	if (rv != 0) {
		return rv;
	}
	/* A caller that waits for the start must not take the old cause for the result. */
	if (request->state != BLX_DATA_OUTDATED && service->owner[0] == '\0' &&
		service->reason == BLX_REASON_NO_DATA) {
		blx__explanations_clear(service);
	}
	if (request->state == BLX_DATA_ACCEPTED) {
		return accept_copy(request, service);
	}
	return request->state == BLX_DATA_OUTDATED ? outdate_copy(request, service)
						   : confirm_copy(request, service);
}

/* Writes also an unchanged record, so that a caller with an older revision fails. */
static int plan_write(struct blx__guarded *write, void *data, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	struct blx__guarded_item *item = &write->items[0];
	struct request *request = data;
	int rv;

	request->error = error;
	if (service == NULL) {
		return refuse(request, BLX_ENOMEM, "out of memory");
	}
	if (item->stored == NULL) {
		return blx__service_absent(error, request->name);
	}
	rv = blx__record_parse(BLX_RECORD_SERVICE, item->stored, item->len, service, error);
	rv = rv != 0 ? rv : change_service(request, service, item->revision);
	rv = rv != 0 ? rv : blx__record_dump(BLX_RECORD_SERVICE, service, &item->text, error);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return rv;
}

int blx_service_set_data_state(blx_client *client, const char *name, const char *node, int state,
	const char *if_owner, uint64_t if_epoch, uint64_t if_revision, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct request request = {client, name, node, state, if_owner, if_epoch, if_revision,
		blx__until_ns(timeout_ms), error};
	struct blx__guarded write = {.name = name, .count = 1};

	if (client == NULL || name == NULL || node == NULL || state < BLX_DATA_OUTDATED ||
		state > BLX_DATA_ACCEPTED) {
		return blx__error_set(error, BLX_EINVAL,
			"set the state of data: client, name and node are required, and state must "
			"be "
			"of enum blx_data_state");
	}
	if (node[0] == '\0' || strlen(node) >= BLX_NAME_SIZE) {
		return refuse(&request, BLX_EINVAL, "the name of a node has 1 to %d bytes",
			BLX_NAME_SIZE - 1);
	}
	if (blx__record_path(BLX_RECORD_SERVICE, name, write.items[0].path, error) != 0) {
		return BLX_EINVAL;
	}
	return blx__consensus_failed(
		blx__guarded_run(&write, client, request.until_ns, plan_write, &request, error),
		error);
}
