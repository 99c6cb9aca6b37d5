/* SPDX-License-Identifier: Apache-2.0 */
/* The channels to services and VMs, and the calls that take one answer from a channel. */
#include "client/handle/client.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/api/channel.h"
#include "store/record/service/host_id.h"

#include <string.h>

union record {
	struct blx__service service;
	struct blx__vm vm;
};

/* Reads the node of the service or VM from the replica, so that no quorum is needed. */
static int find_node(blx_client *client, struct blx__channel_to *to, uint64_t until_ns,
	char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	int kind = to->kind == BLX__CHANNEL_SERVICE_LOGS ? BLX_RECORD_SERVICE : BLX_RECORD_VM;
	BLX__CLEANUP_FREE union record *record = blx__calloc(1, sizeof *record);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	const char *node;
	int rv;

	if (record == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "%s %s: out of memory", to->what, to->name);
	}
	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx__record_load(client, kind, to->name, &opts, record, &to->revision, error);
	if (rv != 0) {
		return rv != BLX_ENOENT ? rv
					: blx__error_set(error, rv, "%s %s: it is not defined",
						  to->what, to->name);
	}
	node = kind == BLX_RECORD_VM             ? record->vm.host_node
	       : record->service.node[0] != '\0' ? record->service.node
						 : record->service.seen_node;
	blx__host_plain_name(node, ret_node); /* the machine may have joined again */
	blx__record_clear(kind, record);
	return ret_node[0] != '\0' ? 0
				   : blx__error_set(error, BLX_ENOENT, "%s %s: it is on no node",
					     to->what, to->name);
}

/* Opens the channel and reads the helper's answer. to.node may be NULL, and so may ret_json. */
static int open_answered(blx_client *client, struct blx__channel_to to, uint32_t timeout_ms,
	blx_channel **ret_channel, char **ret_json, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(timeout_ms);
	uint64_t written = atomic_load(&client->written);
	char node[BLX_NAME_SIZE];
	blx_channel *channel = NULL;
	int rv = 0;

	if (to.node == NULL) {
		rv = find_node(client, &to, until_ns, node, error);
		to.node = node;
	}
	to.revision = to.revision > written ? to.revision : written;
	if (rv == 0) {
		rv = blx__channel_open(client, &to, until_ns, &channel, error);
	}
	if (rv == 0) {
		rv = blx__channel_answer(channel, until_ns, NULL, ret_json, error);
	}
	if (rv == 0 && ret_channel != NULL) {
		*ret_channel = channel;
	} else {
		blx_channel_free(channel);
	}
	return rv;
}

void blx_logs_opts_init(blx_logs_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_logs_opts)BLX_LOGS_OPTS_INIT;
	}
}

static int open_logs(blx_client *client, struct blx__channel_to to, const blx_logs_opts *user_opts,
	blx_channel **ret_channel, blx_error *error)
{
	BLX__ENTER(error);

	blx_logs_opts opts;

	if (BLX__OPTS(&opts, user_opts, BLX_LOGS_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_LOGS_FOLLOW | BLX_LOGS_JSON, "blx_logs_opts",
			BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || to.name == NULL || ret_channel == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"read logs: client, name and ret_channel must not be NULL");
	}
	to.what = "read the logs of";
	to.node = opts.node;
	to.flags = (uint8_t)(((opts.flags & BLX_LOGS_FOLLOW) != 0 ? BLX__CHANNEL_FOLLOW : 0) |
			     ((opts.flags & BLX_LOGS_JSON) != 0 ? BLX__CHANNEL_JSON : 0));
	to.number = opts.lines;
	to.amount = opts.age_ms;
	return open_answered(client, to, opts.timeout_ms, ret_channel, NULL, error);
}

int blx_service_logs_open(blx_client *client, const char *name, const blx_logs_opts *opts,
	blx_channel **ret_channel, blx_error *error)
{
	struct blx__channel_to to = {.name = name, .kind = BLX__CHANNEL_SERVICE_LOGS};

	return open_logs(client, to, opts, ret_channel, error);
}

int blx_vm_logs_open(blx_client *client, const char *name, const blx_logs_opts *opts,
	blx_channel **ret_channel, blx_error *error)
{
	struct blx__channel_to to = {.name = name, .kind = BLX__CHANNEL_VM_LOGS};

	return open_logs(client, to, opts, ret_channel, error);
}

int blx_service_inspect_data(blx_client *client, const char *name, const char *node,
	uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__channel_to to = {"inspect the data of", name, node, .kind = BLX__CHANNEL_DATA};

	if (client == NULL || name == NULL || node == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"inspect data: client, name, node and ret_json must not be NULL");
	}
	return open_answered(client, to, timeout_ms, NULL, ret_json, error);
}

int blx_vm_console_open(blx_client *client, const char *name, uint32_t timeout_ms,
	blx_channel **ret_channel, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__channel_to to = {"use the console of", name, .kind = BLX__CHANNEL_CONSOLE};

	if (client == NULL || name == NULL || ret_channel == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"open a console: client, name and ret_channel must not be NULL");
	}
	return open_answered(client, to, timeout_ms, ret_channel, NULL, error);
}

int blx_vm_inspect(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__channel_to to = {"inspect", name, node, .kind = BLX__CHANNEL_INSPECT};

	if (client == NULL || name == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"inspect a VM: client, name and ret_json must not be NULL");
	}
	return open_answered(client, to, timeout_ms, NULL, ret_json, error);
}

int blx_vm_balloon(blx_client *client, const char *name, uint32_t size_mib, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__channel_to to = {
		"set the balloon of", name, .kind = BLX__CHANNEL_BALLOON, .amount = size_mib};

	if (client == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "set a balloon: client and name must not be NULL");
	}
	return open_answered(client, to, timeout_ms, NULL, NULL, error);
}
