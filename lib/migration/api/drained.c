/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until a draining node is empty. */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "migration/api/drain_cause.h"
#include "store/record/service/waiver.h"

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
	struct blx__service *service; /* borrowed; scratch */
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

/* Returns whether the node manages the service, may run it, or was last seen running it. */
static bool is_on(const struct blx__service *service, const char *node)
{
	return strcmp(service->node, node) == 0 || strcmp(service->owner, node) == 0 ||
	       (strcmp(service->seen_node, node) == 0 && service->seen == BLX_SERVICE_RUNNING);
}

/* Other services wait for a migration in progress. The list already names a maintenance. */
static int rank_of(const struct blx__service *service)
{
	return service->migration[0] != '\0' ? 3 : blx__service_is_suspended(service) ? 1 : 2;
}

static void left_add(
	struct left *left, const blx_list_entry *entry, const struct blx__service *service)
{
	size_t len = strlen(left->text);

	if (rank_of(service) > left->rank) {
		(void)snprintf(left->chosen, sizeof left->chosen, "%s", entry->name);
		left->rank = rank_of(service);
		left->revision = entry->revision;
	}
	left->count++;
	(void)snprintf(left->text + len, sizeof left->text - len, "%s%s (%s%s)",
		len > 0 ? ", " : "", entry->name,
		blx__record_name(BLX_RECORD_SERVICE, "state", service->state),
		blx__service_is_suspended(service) ? ", in maintenance" : "");
}

static void set_late(const struct blx__await *await, struct left *left, blx_error *error)
{
	bool is_explained = strcmp(left->explained, left->chosen) == 0 &&
			    left->explained_revision == left->revision;
	bool has_cause;

	if (!is_explained && blx__left_ms(await->until_ns) <= EXPLAIN_MS) {
		blx__drain_cause(
			await->client, left->node, left->chosen, await->until_ns, left->cause);
		memcpy(left->explained, left->chosen, sizeof left->explained);
		left->explained_revision = left->revision;
	}
	has_cause = left->cause[0] != '\0';
	if (has_cause && strlen(left->text) > LIST_SHOWN) {
		memcpy(left->text + LIST_SHOWN - strlen("..."), "...", sizeof "...");
	}
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"%.64s is not empty yet, %u left: %s; the drain continues%s%s", left->node,
		left->count, left->text, has_cause ? "; " : "", left->cause);
}

/* The node is not empty before each of its services has left, so it is enough to watch one. */
static int check(struct blx__await *await, blx_error *error)
{
	struct left *left = await->data;
	struct blx__service *service = left->service;
	blx_list_entry entry = {.size = sizeof entry};
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	size_t i;
	int rv;

	left->count = 0;
	left->rank = 0;
	left->text[0] = '\0';
	opts.timeout_ms = blx__left_ms(await->until_ns);
	rv = blx_list_children(await->client, "/:services", &opts, &list, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv; /* there are no services */
	}
	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value && blx__record_parse(BLX_RECORD_SERVICE, entry.value,
					       entry.value_len, service, NULL) == 0) {
			if (is_on(service, left->node)) {
				left_add(left, &entry, service);
				blx__await_record(
					await, BLX_RECORD_SERVICE, entry.name, entry.revision);
			}
			blx__record_clear(BLX_RECORD_SERVICE, service);
		}
	}
	blx_list_free(list);
	if (left->count == 0) {
		return 0;
	}
	set_late(await, left, error);
	return BLX__AWAIT_PENDING;
}

int blx_host_drain_wait(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	struct left left = {.node = node, .service = service};
	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = LOOK_MS,
		.check = check,
		.data = &left};

	if (client == NULL || node == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"wait until a node is empty: client and node must not be NULL");
	}
	if (service == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "wait until %.64s is empty: out of memory", node);
	}
	return blx__await(&await, error);
}
