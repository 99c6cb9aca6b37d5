/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/release.h"

#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/serve/forward.h"
#include "core/base/format.h"
#include "core/base/fresh.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "workload/host/run/agent_impl.h"
#include "store/machine/shard/catalog.h"
#include "store/record/table/names.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

/* The call outlasts a request that times out, so a client finds it done when it asks again. */
#define CALL_TIMEOUT_MS 60000

/* A call to the table of units. It frees itself when the call ends. */
struct release {
	struct blx__unit_call call;
	struct blx__request *request; /* borrowed; NULL: it has ended */
	const char *node;             /* borrowed */
	char manager[BLX__MANAGER_SIZE];
	char unit[BLX_UNIT_NAME_SIZE];
};

/* Names the service that has the unit; empty: the unit is released. */
static void answer(struct blx__request *request, const char *service)
{
	struct blx__response response = {.code = 0};
	struct blx__buf body;

	blx__buf_init(&body);
	blx__put_text(&body, service);
	response.code = body.failed ? BLX_ENOMEM : 0;
	response.body = body.data;
	response.body_len = body.len;
	blx__request_finish(request, &response);
	blx__buf_finish(&body);
}

static void on_forgotten(const struct blx__holder *holder, struct blx__request *request)
{
	struct release *release = request->place;

	(void)holder;
	release->request = NULL;
}

static void on_released(struct blx__unit_call *call, const blx_error *error)
{
	struct release *release = call->data;
	struct blx__request *request = release->request;

	if (error->code == 0) {
		blx__log(BLX__LOG_INFO, "agent", "%s: released %s", release->node, release->unit);
	}
	blx__free(release);
	if (request == NULL) {
		return;
	}
	blx__request_release(request);
	if (error->code == 0) {
		answer(request, "");
	} else {
		/* After a conflict with a new definition, the next request names its service. */
		blx__request_fail(request, error->code == BLX_ECONFLICT ? BLX_EBUSY : error->code,
			"%s", error->message);
	}
}

static void call_table(struct blx__steward *steward, struct blx__request *request,
	const char *manager, const char *unit)
{
	static const struct blx__holder holder = {.forget = on_forgotten};
	struct release *release = blx__calloc(1, sizeof *release);

	if (release == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	(void)snprintf(release->manager, sizeof release->manager, "%s", manager);
	(void)snprintf(release->unit, sizeof release->unit, "%s", unit);
	release->node = steward->agent.node;
	release->request = request;
	release->call = (struct blx__unit_call){.verb = BLX__UNIT_RELEASE,
		.manager = release->manager,
		.unit = release->unit,
		.timeout_ms = CALL_TIMEOUT_MS,
		.done = on_released,
		.data = release};
	blx__request_hold(request, BLX__REQUEST_WORKING, &request->desk->working, &holder, release);
	steward->units->ops->call(steward->units, &release->call);
}

/* Returns whether the agent still has an entry for the unit. An entry that only a question keeps
 * goes with the agent's next pass. */
static bool agent_has_unit(struct blx__agent *agent, const char *manager, const char *unit)
{
	struct blx__list *at;
	bool has = false;

	blx__list_foreach (at, &agent->entries) {
		struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, link);

		if (strcmp(entry->unit, unit) == 0 &&
			blx__manager_may_be(entry->manager, manager)) {
			entry->asked = false;
			has = true;
		}
	}
	return has;
}

/* Returns the result of blx__unit_holder(). */
static int find_service(struct blx__catalog *catalog, const char *manager, const char *unit,
	char ret_name[BLX_NAME_SIZE])
{
	struct blx__image *image = blx__catalog_pin(catalog);
	int rv = image != NULL ? blx__unit_holder(blx__image_tree(image), manager, unit,
					 blx__manager_may_be, NULL, ret_name)
			       : BLX_ENOMEM;

	blx__image_unref(image);
	return rv;
}

static void release_here(struct blx__steward *steward, struct blx__request *request,
	const char *manager, const char *unit)
{
	struct blx__catalog *catalog = blx__group_info(steward->group)->catalog;
	char service[BLX_NAME_SIZE];
	int rv = find_service(catalog, manager, unit, service);

	if (rv == 0) {
		answer(request, service);
	} else if (rv != BLX_ENOENT) {
		blx__request_fail(request, rv, "%s", blx_strerror(rv));
	} else if (steward->agent.vm_driver == NULL) { /* it may still have drivers */
		blx__request_fail(request, BLX_ENOSYS, "the member runs no services");
	} else if (steward->agent.ending) {
		blx__request_fail(request, BLX_EBUSY, "the member is stopping");
	} else if (blx__catalog_is_sharded(catalog) && !blx__catalog_is_whole(catalog)) {
		blx__request_fail(request, BLX_EBUSY, "the member does not know all services yet");
	} else if (agent_has_unit(&steward->agent, manager, unit)) {
		blx__request_fail(
			request, BLX_EBUSY, "its service manager has not reported the unit's stop");
	} else {
		call_table(steward, request, manager, unit);
	}
}

void blx__release_answer(struct blx__steward *steward, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__fresh fresh = blx__fresh_get(&reader);
	BLX__CLEANUP_FREE char *node = blx__get_text(&reader, BLX__NAME_LEN_MAX);
	BLX__CLEANUP_FREE char *manager = blx__get_text(&reader, BLX__MANAGER_SIZE - 1);
	BLX__CLEANUP_FREE char *unit = blx__get_text(&reader, BLX_UNIT_NAME_SIZE - 1);

	if (!blx__reader_done(&reader) || fresh.mode != BLX__FRESH_CONFIRMED || node == NULL ||
		manager == NULL || unit == NULL || !blx__unit_name_ok(unit) ||
		(manager[0] != '\0' && !blx__manager_name_ok(manager))) {
		blx__request_fail(request, BLX_EPROTO, "release a unit: the request is malformed");
	} else if (blx__group_version(steward->group) < BLX__FORMAT_HOST_REPORTS) {
		blx__request_fail(request, BLX_EVERSION, "upgrade all members first");
	} else if (!blx__forward_to(steward->group, request, node)) {
		release_here(steward, request, manager, unit);
	}
}
