/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until a draining node is empty. */
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "client/kit/retry.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <blixard/blixard.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define LOOK_MS 100

/* What is still on the node: the number of services, and as many names and states as fit. */
struct left {
	unsigned count;
	char text[400];
};

/* Returns whether the node manages the service, may run it, or was last seen running it. */
static bool is_on(const struct blx__service *service, const char *node)
{
	return strcmp(service->node, node) == 0 || strcmp(service->owner, node) == 0 ||
	       (strcmp(service->seen_node, node) == 0 && service->seen == BLX_SERVICE_RUNNING);
}

static void left_add(struct left *left, const char *name, const struct blx__service *service)
{
	size_t len = strlen(left->text);

	left->count++;
	(void)snprintf(left->text + len, sizeof left->text - len, "%s%s (%s)", len > 0 ? ", " : "",
		name, blx__record_name(BLX_RECORD_SERVICE, "state", service->state));
}

static int look(blx_client *client, const char *node, uint64_t until_ns, struct left *left,
	struct blx__service *service, blx_error *error)
{
	blx_list_entry entry = {.size = sizeof entry};
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	size_t i;
	int rv;

	*left = (struct left){.count = 0};
	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx_list_children(client, "/:services", &opts, &list, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv; /* there are no services */
	}
	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value && blx__record_parse(BLX_RECORD_SERVICE, entry.value,
					       entry.value_len, service, NULL) == 0) {
			if (is_on(service, node)) {
				left_add(left, entry.name, service);
			}
			blx__record_clear(BLX_RECORD_SERVICE, service);
		}
	}
	blx_list_free(list);
	return 0;
}

int blx_host_drain_wait(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	uint64_t until_ns = blx__until_ns(timeout_ms);
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	struct left left;
	int rv;

	if (client == NULL || node == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"wait until a node is empty: client and node must not be NULL");
	}
	service = blx__calloc(1, sizeof *service);
	if (service == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "wait until %.64s is empty: out of memory", node);
	}
	do {
		rv = look(client, node, until_ns, &left, service, error);
	} while (rv == 0 && left.count > 0 && blx__retry_after(LOOK_MS, until_ns, &rv, error));
	if (rv == 0 && left.count > 0) {
		rv = blx__error_set(error, BLX_ETIMEOUT,
			"%.64s is not empty yet, %u left: %s; the drain continues", node,
			left.count, left.text);
	}
	return rv;
}
