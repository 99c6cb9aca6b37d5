/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a member about the shards. */
#include <blixard/shard.h>

#include "client/api/read.h"
#include "client/handle/root.h"
#include "core/base/opts.h"
#include "store/request/locate.h"
#include "store/request/op.h"
#include "store/request/protocol.h"

void blx_shard_location_init(blx_shard_location *location)
{
	if (location != NULL) {
		*location = (blx_shard_location)BLX_SHARD_LOCATION_INIT;
	}
}

int blx_shard_status(
	blx_client *client, const blx_read_opts *user_opts, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_SHARDS, .encoded = &body, .what = "shard status"};
	struct blx__fresh fresh;
	blx_read_opts opts;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "shard status: client and ret_json must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0 ||
		blx__read_fresh(client, &opts, &fresh, error) != 0) {
		return BLX_EINVAL;
	}
	ask.timeout_ms = opts.timeout_ms;
	blx__buf_init(&body);
	blx__fresh_put(&body, &fresh);
	return blx__client_call_text(client, &ask, ask.what, ret_json, error);
}

static int take_location(
	const struct blx__answer *answer, blx_shard_location *ret_location, blx_error *error)
{
	struct blx__location got;
	blx_shard_location location;

	if (!blx__location_get(answer->body, answer->body_len, &got)) {
		return blx__error_set(error, BLX_EPROTO, "locate: malformed answer");
	}
	location = (blx_shard_location){.size = sizeof location,
		.map_version = got.map_version,
		.slots = got.slots,
		.slot = got.slot,
		.group = got.group,
		.next_group = got.next_group};
	memcpy(location.leader, got.leader, strlen(got.leader));
	BLX__OUT(ret_location, &location);
	return 0;
}

int blx_shard_locate(blx_client *client, const char *path, const blx_read_opts *user_opts,
	blx_shard_location *ret_location, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_LOCATE, .encoded = &body, .what = "locate", .object = path};
	struct blx__key key;
	struct blx__get get = {.key = key.bytes};
	struct blx__answer answer;
	blx_read_opts opts;
	int rv;

	if (client == NULL || path == NULL || ret_location == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"locate: client, path and ret_location must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_location, BLX_SHARD_LOCATION_INIT, error) != 0 ||
		BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0 ||
		blx__read_fresh(client, &opts, &get.fresh, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__root_path(client, path, key.bytes, &get.key_len, error);
	if (rv != 0) {
		return rv;
	}
	ask.timeout_ms = opts.timeout_ms;
	blx__buf_init(&body);
	blx__get_put(&body, &get);
	rv = blx__client_call(client, &ask, &answer, error);
	if (rv == 0) {
		rv = take_location(&answer, ret_location, error);
	}
	blx__answer_finish(&answer);
	return rv;
}
