/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/former_hosts.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "store/record/cluster/recover.h"
#include "store/record/rule/rule.h"
#include "workload/api/node_services.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FENCE_PATH "/:config/recovered.fence"

struct confirmation {
	blx_client *client;
	uint64_t until_ns;
	size_t untraced; /* services that have waited for it */
};

/* *ret_value NULL: there is none. */
static int read_setting(
	const struct confirmation *word, const char *path, blx_value **ret_value, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(word->until_ns)};
	blx_error why = BLX_ERROR_INIT;
	int rv;

	*ret_value = NULL;
	rv = blx_get_consistent(word->client, path, &opts, ret_value, NULL, &why);
	if (rv != 0 && rv != BLX_ENOENT) {
		blx__error_copy(error, &why);
		return rv;
	}
	return 0;
}

/* ---- one host --------------------------------------------------------------------- */

static bool runs_units(const struct blx__host *node)
{
	return node->member != 0 && !node->gone && node->lease != 0 && !node->drivers_only;
}

bool blx__former_host_is_bare(blx_client *client, const char *node, uint64_t until_ns)
{
	BLX__CLEANUP_FREE struct blx__host *host = blx__calloc(1, sizeof *host);
	struct confirmation word = {.client = client, .until_ns = until_ns};
	blx_value *fence = NULL;
	bool is = host != NULL &&
		  blx__cancel_keep(read_setting(&word, FENCE_PATH, &fence, NULL)) == 0 &&
		  fence != NULL &&
		  blx__fence_is_of_restore(blx_value_data(fence), blx_value_len(fence));

	blx_value_free(fence);
	if (!is || blx__cancel_keep(blx__record_load_consistent(client, BLX_RECORD_HOST, node,
			   blx__left_ms(until_ns), host, NULL, NULL)) != 0) {
		return false;
	}
	blx__free(host->extra);
	return host->member != 0 && !host->gone && host->health == BLX_HEALTH_HEALTHY &&
	       !runs_units(host);
}

static int mark_node(void *record, int exists, void *data, blx_error *error)
{
	struct blx__host *node = record;

	if (!exists || node->former_units_off) {
		return 1;
	}
	node->former_units_off = 1;
	return 0;
}

/* A client that may not read the fence gets no further than the services. */
int blx__former_host_confirm(
	blx_client *client, const char *node, uint64_t until_ns, blx_error *error)
{
	struct confirmation word = {.client = client, .until_ns = until_ns};
	blx_error why = BLX_ERROR_INIT;
	blx_value *fence;
	int rv = read_setting(&word, FENCE_PATH, &fence, &why);
	bool is_open = fence != NULL;

	blx_value_free(fence);
	if (rv != 0 && rv != BLX_EPERM) {
		blx__error_copy(error, &why);
		return rv;
	}
	return is_open ? blx__record_change(
				 client, BLX_RECORD_HOST, node, until_ns, mark_node, NULL, error)
		       : 0;
}

/* ---- all hosts -------------------------------------------------------------------- */

/* A host that answers says itself what it runs. */
static int mark_unless_heard(void *record, int exists, void *data, blx_error *error)
{
	const struct blx__host *node = record;

	return exists && runs_units(node) && node->health != BLX_HEALTH_FAILED
		       ? 1
		       : mark_node(record, exists, data, error);
}

static int confirm_nodes(const struct confirmation *word, blx_error *error)
{
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = blx__left_ms(word->until_ns),
		.consistency = BLX_READ_LINEARIZABLE};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = blx_list_children(word->client, "/:nodes", &opts, &list, error);

	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value) {
			rv = blx__record_change(word->client, BLX_RECORD_HOST, entry.name,
				word->until_ns, mark_unless_heard, NULL, error);
		}
	}
	blx_list_free(list);
	return rv;
}

static int end_waiver(void *record, int exists, void *data, blx_error *error)
{
	struct blx__service *service = record;

	if (!exists || service->waiver != BLX_WAIVER_UNTRACED) {
		return 1;
	}
	service->waiver = BLX_WAIVER_HOST_OFF;
	return 0;
}

static int confirm_service(const struct blx__node_service *found, void *data, blx_error *error)
{
	struct confirmation *word = data;

	if (found->record->waiver != BLX_WAIVER_UNTRACED) {
		return 0;
	}
	word->untraced++;
	return blx__record_change(word->client, BLX_RECORD_SERVICE, found->name, word->until_ns,
		end_waiver, NULL, error);
}

/* The leader rewrites the value, and removes it when the wait is over. */
static int confirm_fence(const struct confirmation *word, blx_error *error)
{
	int rv = BLX_ECONFLICT;

	while (rv == BLX_ECONFLICT) {
		blx_write_opts opts = {
			.size = sizeof opts, .timeout_ms = blx__left_ms(word->until_ns)};
		blx_error why = BLX_ERROR_INIT;
		blx_value *fence;

		rv = read_setting(word, FENCE_PATH, &fence, &why);
		if (fence != NULL &&
			!blx__fence_is_confirmed(blx_value_data(fence), blx_value_len(fence))) {
			const char *text = blx__fence_is_of_restore(
						   blx_value_data(fence), blx_value_len(fence))
						   ? BLX__RESTORE_CONFIRMED_TEXT
						   : BLX__RECOVER_CONFIRMED_TEXT;

			rv = blx_cas_revision(word->client, FENCE_PATH, blx_value_revision(fence),
				text, strlen(text), &opts, NULL, &why);
		}
		blx_value_free(fence);
		if (rv != 0 && rv != BLX_ECONFLICT) {
			blx__error_copy(error, &why);
		}
	}
	return rv;
}

static int check_version(const struct confirmation *word, blx_error *error)
{
	char text[24] = "";
	blx_value *version;
	int rv = read_setting(word, "/:config/version", &version, error);

	if (version != NULL) {
		(void)snprintf(text, sizeof text, "%.*s", (int)blx_value_len(version),
			(const char *)blx_value_data(version));
	}
	blx_value_free(version);
	if (rv != 0 || strtol(text, NULL, 10) >= BLX__FORMAT_FORMER_HOSTS) {
		return rv;
	}
	return blx__error_set(error, BLX_EVERSION,
		"confirm that the former hosts are off: that needs cluster version %d; upgrade all "
		"members, or confirm each host by its name",
		BLX__FORMAT_FORMER_HOSTS);
}

static int has_setting(
	const struct confirmation *word, const char *path, bool *ret_has, blx_error *error)
{
	blx_value *value;
	int rv = read_setting(word, path, &value, error);

	*ret_has = value != NULL;
	blx_value_free(value);
	return rv;
}

int blx__former_hosts_confirm(blx_client *client, uint64_t until_ns, blx_error *error)
{
	struct confirmation word = {.client = client, .until_ns = until_ns};
	struct blx__node_scan scan = {.client = client,
		.node = "",
		.consistency = BLX_READ_LINEARIZABLE,
		.until_ns = until_ns,
		.visit = confirm_service,
		.data = &word};
	bool is_recovered = false;
	bool is_open = false;
	int rv = has_setting(&word, FENCE_PATH, &is_open, error);

	rv = rv != 0 ? rv : has_setting(&word, "/:config/recovered", &is_recovered, error);
	if (rv == 0 && is_open) {
		rv = check_version(&word, error);
	}
	if (rv == 0 && is_recovered) {
		rv = confirm_nodes(&word, error);
	}
	rv = rv != 0 ? rv : blx__node_scan_run(&scan, error);
	if (rv == 0 && !is_open && !is_recovered && word.untraced == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"confirm that the former hosts are off: nothing waits for the hosts of a "
			"former cluster");
	}
	return rv != 0 ? rv : confirm_fence(&word, error);
}
