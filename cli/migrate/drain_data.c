/* SPDX-License-Identifier: Apache-2.0 */
#include "migrate/drain_data.h"

/* The wait for a drain asks this often whether the drain can go on. */
#define SLICE_MS 1000

static bool has_local_data(const json_t *service)
{
	const json_t *data = json_object_get(service, "data");

	return status_is(service, "wanted", "Running") &&
	       (!status_has(service, "job_state") || status_is(service, "job_state", "None")) &&
	       status_has_text(data, "path") && !status_flag(data, "shared") &&
	       !status_has_text(data, "drbd") && !status_flag(data, "replicated");
}

/* Returns an object with the services that the node owns: true for those with local data. It is
 * empty if they cannot be read. The caller frees it. */
static json_t *list_owned(blx_client *client, const char *node, uint32_t timeout_ms)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = timeout_ms};
	json_t *owned = json_object();
	blx_list *list = NULL;

	(void)blx_list_children(client, "/:services", &opts, &list, NULL);
	FOREACH_ENTRY (entry, list) {
		json_t *service = entry.value != NULL
					  ? json_loadb(entry.value, entry.value_len, 0, NULL)
					  : NULL;

		if (status_is(service, "owner", node)) {
			(void)json_object_set_new_nocheck(
				owned, entry.name, json_boolean(has_local_data(service)));
		}
		json_decref(service);
	}
	blx_list_free(list);
	return owned;
}

bool drain_hint_local_data(struct ctx *ctx, const char *node)
{
	const blx_record *host = ctx_record(ctx, BLX_RECORD_HOST, node, READ_LATEST(ctx));
	json_t *owned;
	bool has_any = false;

	if (host != NULL && blx_record_integer(host, "copy_data") == 1) {
		return false;
	}
	owned = list_owned(ctx->client, node, ctx_left_ms(ctx));
	FOREACH_FIELD (name, is_local, owned) {
		if (json_is_true(is_local)) {
			hint(ctx, "%s cannot move: only %s has its data", name, node);
			has_any = true;
		}
	}
	json_decref(owned);
	if (has_any) {
		hint(ctx,
			"--copy-data takes the data along. A reboot stops such a service cleanly, "
			"and it starts again after \"blixard node undrain %s\"",
			node);
	}
	return has_any;
}

/* Any other service may still leave, for example when another node has booted. */
static bool owns_only_local_data(blx_client *client, const char *node)
{
	json_t *owned = list_owned(client, node, SLICE_MS);
	bool is_so = json_object_size(owned) > 0;

	FOREACH_FIELD (name, is_local, owned) {
		is_so = is_so && json_is_true(is_local);
	}
	json_decref(owned);
	return is_so;
}

static bool has_drain_failed(blx_client *client, const char *node)
{
	blx_read_opts opts = {
		sizeof opts, .timeout_ms = SLICE_MS, .consistency = BLX_READ_LINEARIZABLE};
	blx_record *record = NULL;
	json_t *host;
	bool has_failed;

	if (blx_record_get(client, BLX_RECORD_HOST, node, &opts, &record, NULL) != 0) {
		return false;
	}
	host = record_whole(record);
	has_failed = status_is(host, "drain_result", "Failed");
	json_decref(host);
	blx_record_free(record);
	return has_failed;
}

/* The outcome is read before the last wait, so that the message lists only what stays. */
int drain_wait_for_movable(
	blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	int64_t end_ms = ctx_now_ms() + timeout_ms;
	int64_t left_ms = timeout_ms;
	bool has_failed;
	int rv;

	do {
		has_failed = left_ms > SLICE_MS && has_drain_failed(client, node) &&
			     owns_only_local_data(client, node);
		rv = blx_host_drain_wait(client, node,
			left_ms < 2 * (int64_t)SLICE_MS ? (uint32_t)left_ms : SLICE_MS, error);
		left_ms = end_ms - ctx_now_ms();
	} while (rv == BLX_ETIMEOUT && !has_failed && left_ms >= SLICE_MS / 2);
	return rv;
}
