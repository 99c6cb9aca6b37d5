/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a service away from a failed node. */
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "workload/api/service.h"
#include "client/api/read.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/leader/decide/hand.h"
#include "placement/place.h"
#include "store/record/service/explanation.h"

#include <blixard/placement.h>
#include <blixard/service.h>
#include <stdio.h>
#include <string.h>

struct reassignment {
	blx_client *client;
	const char *name;
	const char *from;
	uint64_t until_ns;
	char to[BLX_NAME_SIZE];
	int64_t request; /* set by the change; 0: the service is to stop */
};

static int check(
	const struct reassignment *what, const struct blx__service *service, blx_error *error)
{
	if (strcmp(service->owner, what->from) != 0) {
		return blx__error_set(error, BLX_ECONFLICT, "reassign %s: it is on %s, not on %s",
			what->name, service->owner[0] != '\0' ? service->owner : "no node",
			what->from);
	}
	if (service->migration[0] != '\0') {
		return blx__error_set(error, BLX_ECONFLICT,
			"reassign %s: migration %s is under way; abort it", what->name,
			service->migration);
	}
	return 0;
}

/* Chooses a node as for any other service, but excludes the failed node. */
static int choose(struct reassignment *what, struct blx__service *service, blx_error *error)
{
	struct blx__place_request request;
	blx_place_model *model;
	blx_place_plan *plan = NULL;
	struct blx__constraint *elsewhere;
	blx_read_opts opts;
	int rv;

	if (service->constraints_count == BLX__CONSTRAINTS_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"reassign %s: it has %d constraints, and there is no room for one more",
			what->name, BLX__CONSTRAINTS_MAX);
	}
	elsewhere = &service->constraints[service->constraints_count];
	*elsewhere =
		(struct blx__constraint){.kind = BLX__CONSTRAINT_NOT_ON_NODE, .values_count = 1};
	(void)snprintf(elsewhere->values[0], BLX_NAME_SIZE, "%s", what->from);
	service->constraints_count++;
	request = blx__place_request_of(what->name, service);
	opts = blx__read_linearizable(blx__left_ms(what->until_ns));
	rv = blx_place_model_read(what->client, &opts, &model, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__place(model, &request, &plan, error);
	if (rv == 0) {
		(void)snprintf(what->to, sizeof what->to, "%s", blx_place_plan_node(plan));
	} else if (rv == BLX_ENOPLACE && request.data.count == 1 &&
		   blx__data_tie_allows(&request.data, what->from)) {
		rv = blx__error_set(error, rv,
			"reassign %s: only %s has its data; see \"blixard svc data %s\"",
			what->name, what->from, what->name);
	}
	blx_place_plan_free(plan);
	blx_place_model_free(model);
	return rv;
}

static int find_place(struct reassignment *what, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	int rv;

	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "reassign %s: out of memory", what->name);
	}
	rv = blx__record_load_consistent(what->client, BLX_RECORD_SERVICE, what->name,
		blx__left_ms(what->until_ns), service, NULL, error);
	if (rv == BLX_ENOENT) {
		return blx__service_absent(error, what->name);
	}
	if (rv == 0) {
		rv = check(what, service, error);
	}
	if (rv == 0) {
		rv = choose(what, service, error);
	}
	blx__record_clear(BLX_RECORD_SERVICE, service);
	return rv;
}

/* Revokes the service from its owner. The chosen node gets it when the previous owner can no
 * longer be running it. */
static int change(void *record, int exists, void *data, blx_error *error)
{
	struct reassignment *what = data;
	struct blx__service *service = record;
	int rv = exists ? check(what, service, error) : blx__service_absent(error, what->name);

	if (rv == 0) {
		blx__service_revoke(service);
		memcpy(service->prefer, what->to, sizeof service->prefer);
		blx__explanations_clear(service);
		what->request = service->wanted == BLX_SERVICE_RUNNING
					? blx__service_add_request(service)
					: 0;
	}
	return rv;
}

int blx_service_reassign(blx_client *client, const char *name, const char *old_node,
	const blx_service_opts *user_opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct reassignment what = {.client = client, .name = name, .from = old_node};
	struct blx__request_wait wait = {
		.name = name, .wanted = BLX_SERVICE_RUNNING, .from = old_node};
	blx_service_opts opts;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_SERVICE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || name == NULL || old_node == NULL || old_node[0] == '\0' ||
		strlen(name) >= BLX_NAME_SIZE || strlen(old_node) >= BLX_NAME_SIZE) {
		return blx__error_set(
			error, BLX_EINVAL, "reassign: client, name and old_node are required");
	}
	what.until_ns = wait.until_ns = blx__until_ns(opts.timeout_ms);
	wait.opts = &opts;
	rv = find_place(&what, error);
	if (rv == 0) {
		rv = blx__record_change(
			client, BLX_RECORD_SERVICE, name, what.until_ns, change, &what, error);
	}
	if (rv != 0) {
		return blx__consensus_failed(rv, error);
	}
	BLX__WRITTEN();
	wait.request = what.request;
	return opts.wait ? blx__request_wait(client, &wait, error) : 0;
}
