/* SPDX-License-Identifier: Apache-2.0 */
/* Gives orders to a cluster about its role among regions, and asks about it. */
#include <blixard/region.h>

#include "client/api/region_pair.h"
#include "client/handle/client.h"
#include "core/base/fresh.h"
#include "core/base/opts.h"
#include "store/machine/region/region.h"
#include "store/request/op.h"

_Static_assert(BLX_REGION_ADDRESSES_LEN_MAX + 1 == BLX__REGION_ADDRESSES_SIZE, "the same limit");

static int refuse(const char *what, const char *why, blx_error *error)
{
	return blx__error_set_write(
		error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED, "%s: %s", what, why);
}

static int order(blx_client *client, const char *what, struct blx__region_command command,
	uint32_t timeout_ms, blx_error *error)
{
	struct blx__buf body = {0};
	struct blx__ask ask = {.op = BLX__OP_REGION_ORDER,
		.timeout_ms = timeout_ms,
		.encoded = &body,
		.what = what};
	struct blx__answer answer;
	int rv;

	if (client == NULL) {
		return refuse(what, "client must not be NULL", error);
	}
	blx__region_command_put(&body, &command);
	rv = blx__client_call(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx_region_follow(blx_client *client, const char *addresses, uint32_t flags,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__region_command command = {
		.verb = BLX__REGION_FOLLOW, .is_forced = (flags & BLX_REGION_DISCARD) != 0};
	bool is_token = addresses != NULL && blx__invite_is_meant(addresses);
	char source[BLX__PAIR_SOURCE_SIZE];

	if (addresses == NULL || (!is_token && strlen(addresses) > BLX_REGION_ADDRESSES_LEN_MAX)) {
		return refuse("region follow", "the addresses are NULL, or too long", error);
	}
	if (flags != 0 && flags != BLX_REGION_DISCARD &&
		(flags != BLX_REGION_ONLY_PAIR || !is_token)) {
		return refuse("region follow",
			"the flag must be BLX_REGION_DISCARD, or with a token BLX_REGION_ONLY_PAIR",
			error);
	}
	if (is_token && client != NULL) {
		int rv = blx__region_pair(client, addresses, timeout_ms, source, error);

		if (rv != 0 || flags == BLX_REGION_ONLY_PAIR) {
			return rv;
		}
		addresses = source;
	}
	command.bytes = (struct blx__span){(const uint8_t *)addresses, strlen(addresses)};
	return order(client, "region follow", command, timeout_ms, error);
}

int blx_region_promote(blx_client *client, uint32_t flags, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__region_command command = {.verb = BLX__REGION_PROMOTE, .is_forced = flags != 0};

	if ((flags & ~(uint32_t)BLX_REGION_FORCE) != 0) {
		return refuse("region promote", "the only flag is BLX_REGION_FORCE", error);
	}
	return order(client, "region promote", command, timeout_ms, error);
}

int blx_region_pause(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return order(client, "region pause",
		(struct blx__region_command){.verb = BLX__REGION_PAUSE}, timeout_ms, error);
}

int blx_region_resume(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return order(client, "region resume",
		(struct blx__region_command){.verb = BLX__REGION_RESUME}, timeout_ms, error);
}

int blx_region_demote(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return order(client, "region demote",
		(struct blx__region_command){.verb = BLX__REGION_DEMOTE}, timeout_ms, error);
}

int blx_region_accept(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	return order(client, "region accept",
		(struct blx__region_command){.verb = BLX__REGION_ACCEPT}, timeout_ms, error);
}

int blx_region_status(blx_client *client, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__ask ask = {
		.op = BLX__OP_REGION, .timeout_ms = timeout_ms, .what = "region status"};

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "region status: client and ret_json must not be NULL");
	}
	return blx__client_call_text(client, &ask, ask.what, ret_json, error);
}

int blx_region_diff(blx_client *client, const char *path, uint32_t timeout_ms, char **ret_json,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__buf body = {0};
	struct blx__ask ask = {.op = BLX__OP_REGION_DIFF,
		.timeout_ms = timeout_ms,
		.encoded = &body,
		.what = "region diff"};
	struct blx__key key = {.len = 0};
	int rv;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "region diff: client and ret_json must not be NULL");
	}
	rv = path != NULL ? blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, error)
			  : 0;
	if (rv != 0) {
		return rv;
	}
	blx__fresh_put(&body, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
	blx__put_bytes(&body, key.bytes, key.len);
	return blx__client_call_text(client, &ask, ask.what, ret_json, error);
}
