/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits for the outcome of a drain. The leader stores it (scheduler/drain_outcome.c), but from
 * replicas that may lag. So the call also reads the services itself, and ends only after
 * linearizable reads. Those alone decide for a node without a stored outcome: one that is not
 * drained, or one of a cluster below version 6.
 */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "migration/api/drain_cause.h"
#include "store/record/service/waiver.h"
#include "workload/api/node_services.h"

#include <blixard/blixard.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define LOOK_MS 100

/* Finding a cause is costly, and only a timeout shows it. So only the checks of this last part of
 * the wait do it. It is longer than the longest pause between two checks. */
#define EXPLAIN_MS 1500

/* The part of the message for the list of services, if a cause follows it. */
#define LIST_SHOWN 72

/* What is still on the node: the number of services, and as many names and states as fit. */
struct left {
	const char *node;
	struct blx__await *await; /* borrowed */
	struct blx__host host;    /* zeroed: the node has no record */
	uint64_t host_revision;
	bool has_read;
	bool was_draining; /* at some read of this wait */
	bool is_refuted;   /* the last read has found services, although the drain was Done */
	unsigned count;
	char text[400];

	/* The service to explain: the first of the highest rank. */
	char chosen[BLX_NAME_SIZE];
	int rank;
	uint64_t revision;
	/* The record that cause is about. */
	char explained[BLX_NAME_SIZE];
	uint64_t explained_revision;
	char cause[BLX_ERROR_MESSAGE_SIZE];
};

/* Other services wait for a migration in progress. The list already names a maintenance. */
static int rank_of(const struct blx__service *service)
{
	return service->migration[0] != '\0' ? 3 : blx__service_is_suspended(service) ? 1 : 2;
}

/* The node is not empty before each of its services has left, so it is enough to watch one. */
static int left_add(const struct blx__node_service *found, void *data, blx_error *error)
{
	const struct blx__service *service = found->record;
	struct left *left = data;
	size_t len = strlen(left->text);

	if (found->presence == BLX__PRESENCE_NONE) {
		return 0;
	}
	if (rank_of(service) > left->rank) {
		(void)snprintf(left->chosen, sizeof left->chosen, "%s", found->name);
		left->rank = rank_of(service);
		left->revision = found->revision;
	}
	left->count++;
	(void)snprintf(left->text + len, sizeof left->text - len, "%s%s (%s%s%s)",
		len > 0 ? ", " : "", found->name,
		blx__record_name(BLX_RECORD_SERVICE, "state", service->state),
		found->presence == BLX__PRESENCE_ARRIVING ? ", on its way there" : "",
		blx__service_is_suspended(service) ? ", in maintenance" : "");
	blx__await_record(left->await, BLX_RECORD_SERVICE, found->name, found->revision);
	return 0;
}

static void set_late(const struct blx__await *await, struct left *left, blx_error *error)
{
	bool is_explained = strcmp(left->explained, left->chosen) == 0 &&
			    left->explained_revision == left->revision;
	const char *cause;
	bool has_cause;

	if (!is_explained && blx__left_ms(await->until_ns) <= EXPLAIN_MS) {
		blx__drain_cause(
			await->client, left->node, left->chosen, await->until_ns, left->cause);
		memcpy(left->explained, left->chosen, sizeof left->explained);
		left->explained_revision = left->revision;
	}
	cause = left->cause[0] != '\0' ? left->cause : left->host.drain_cause;
	has_cause = cause[0] != '\0';
	if (has_cause && strlen(left->text) > LIST_SHOWN) {
		memcpy(left->text + LIST_SHOWN - strlen("..."), "...", sizeof "...");
	}
	(void)blx__error_set(error, BLX_ETIMEOUT, "%.64s is not empty yet, %u left: %s; %s%s%s",
		left->node, left->count, left->text,
		left->host.draining ? "the drain continues" : "the node is not drained",
		has_cause ? "; " : "", cause);
}

static int read_node(struct left *left, int consistency, blx_error *error)
{
	struct blx__await *await = left->await;
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(await->until_ns),
		.consistency = consistency};
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__record_load(await->client, BLX_RECORD_HOST, left->node, &opts, &left->host,
		&left->host_revision, &why);

	/* The services alone tell whether a node is empty that the client cannot read. */
	if (rv == BLX_ENOENT || rv == BLX_EPERM || rv == BLX_EINVAL) {
		memset(&left->host, 0, sizeof left->host);
		left->host.status = BLX_HOST_FAILED;
		left->was_draining = false;
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	blx__free(left->host.extra);
	left->host.extra = NULL;
	left->was_draining = left->was_draining || left->host.draining;
	return 0;
}

static int read_services(struct left *left, int consistency, blx_error *error)
{
	struct blx__node_scan scan = {.client = left->await->client,
		.node = left->node,
		.is_node_failed = left->host.status == BLX_HOST_FAILED,
		.consistency = consistency,
		.until_ns = left->await->until_ns,
		.visit = left_add,
		.data = left};

	left->count = 0;
	left->rank = 0;
	left->text[0] = '\0';
	return blx__node_scan_run(&scan, error);
}

/* Services may have returned since the end of the drain, so only its stored outcome counts. */
static int judge_ended(struct left *left, int consistency, blx_error *error)
{
	bool is_done = left->host.drain_result == BLX__RESULT_DONE && !left->is_refuted;

	if (left->host.drain_result == BLX__RESULT_NONE) {
		int rv = read_services(left, consistency, error);

		if (rv != 0) {
			return rv;
		}
		is_done = left->count == 0;
	}
	return is_done ? 0
		       : blx__error_set(error, BLX_ECONFLICT,
				 "the drain of %.64s was ended meanwhile", left->node);
}

/* While the stored outcome is open, the services are read only for the message of a timeout. */
static int judge(struct left *left, int consistency, blx_error *error)
{
	const struct blx__host *host = &left->host;
	int rv = read_node(left, consistency, error);
	bool is_open = host->draining && !host->gone &&
		       (host->drain_result == BLX__RESULT_PENDING ||
			       host->drain_result == BLX__RESULT_FAILED);

	if (rv == 0 && left->was_draining && !host->draining) {
		return judge_ended(left, consistency, error);
	}
	if (rv == 0 && (!is_open || consistency == BLX_READ_LINEARIZABLE ||
			       blx__left_ms(left->await->until_ns) <= EXPLAIN_MS)) {
		rv = read_services(left, consistency, error);
	}
	if (rv != 0 || (left->count == 0 && !is_open)) {
		return rv;
	}
	left->is_refuted =
		host->drain_result == BLX__RESULT_DONE && consistency == BLX_READ_LINEARIZABLE;
	if (is_open) {
		blx__await_record(left->await, BLX_RECORD_HOST, left->node, left->host_revision);
	}
	if (left->count > 0) {
		set_late(left->await, left, error);
	} else {
		(void)blx__error_set(error, BLX_ETIMEOUT,
			"the leader has not confirmed yet that %.64s is empty; the drain continues",
			left->node);
	}
	return BLX__AWAIT_PENDING;
}

/* The first read is linearizable too, or an earlier drain could pass for the present one. */
static int check(struct blx__await *await, blx_error *error)
{
	struct left *left = await->data;
	int rv = left->has_read ? judge(left, BLX_READ_LOCAL, error) : 0;

	left->has_read = true;
	return rv == 0 || rv == BLX_ECONFLICT ? judge(left, BLX_READ_LINEARIZABLE, error) : rv;
}

int blx_host_drain_wait(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct left *left = blx__calloc(1, sizeof *left);
	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = LOOK_MS,
		.check = check,
		.data = left};

	if (client == NULL || node == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"wait until a node is empty: client and node must not be NULL");
	}
	if (left == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "wait until %.64s is empty: out of memory", node);
	}
	left->node = node;
	left->await = &await;
	return blx__await(&await, error);
}
