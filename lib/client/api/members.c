/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of the membership, and the transfer of leadership. */
#include <blixard/client.h>

#include "client/handle/client.h"
#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/base/pin.h"
#include "store/request/op.h"
#include "store/request/target.h"
#include "store/request/update.h"

#include <stdbool.h>
#include <string.h>

_Static_assert(BLX_PIN_SIZE == BLX__PIN_TEXT_SIZE, "the public size has room for a pin");

/* Each connection of the member takes up to a second. */
#define ROTATE_MS 30000

static int by_name(blx_client *client, uint8_t op, const char *name, bool is_forced,
	uint32_t timeout_ms, blx_error *error)
{
	struct blx__ask ask = {.op = op,
		.timeout_ms = timeout_ms,
		.body = name,
		.body_len = name != NULL ? blx__target_len(name, is_forced) : 0};
	struct blx__answer answer;
	int rv;

	if (client == NULL || (name == NULL && op != BLX__OP_TRANSFER)) {
		return blx__error_set(error, BLX_EINVAL, "change the membership: no name given");
	}
	rv = blx__client_call(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx_member_promote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_PROMOTE, name, false, timeout_ms, error);
}

int blx_member_demote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_DEMOTE, name, false, timeout_ms, error);
}

int blx_member_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_REMOVE, name, false, timeout_ms, error);
}

int blx_member_force_demote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_DEMOTE, name, true, timeout_ms, error);
}

int blx_member_force_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_REMOVE, name, true, timeout_ms, error);
}

/* Returns false if the text is missing, empty or too long. */
static bool text_copy(char *ret_text, size_t size, const char *text)
{
	size_t len = text != NULL ? strlen(text) : 0;

	if (len == 0 || len >= size) {
		return false;
	}
	memcpy(ret_text, text, len + 1);
	return true;
}

int blx_member_set_address(blx_client *client, const char *name, const char *address,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_UPDATE,
		.timeout_ms = timeout_ms,
		.encoded = &body,
		.what = "change",
		.object = name};
	struct blx__update update = {0};
	struct blx__answer answer;
	int rv;

	if (client == NULL || !text_copy(update.name, sizeof update.name, name) ||
		!text_copy(update.address, sizeof update.address, address)) {
		return blx__error_set(error, BLX_EINVAL,
			"change the address of a member: needs a client, its name and HOST:PORT");
	}
	blx__buf_init(&body);
	blx__update_put(&body, &update);
	rv = blx__client_call(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx_member_rotate_key(
	blx_client *client, char ret_pin[BLX_PIN_SIZE], uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__ask ask = {
		.op = BLX__OP_ROTATE, .timeout_ms = timeout_ms != 0 ? timeout_ms : ROTATE_MS};
	struct blx__answer answer;
	struct blx__pin pin;
	int rv;

	if (client == NULL || ret_pin == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"replace the key of a member: client and ret_pin must not be NULL");
	}
	rv = blx__client_call(client, &ask, &answer, error);
	if (rv == 0 && answer.body_len != sizeof pin.bytes) {
		rv = blx__error_set(
			error, BLX_EPROTO, "replace the key of a member: malformed answer");
	}
	if (rv == 0) {
		memcpy(pin.bytes, answer.body, sizeof pin.bytes);
		(void)blx__pin_text(&pin, ret_pin);
	}
	blx__answer_finish(&answer);
	return rv;
}

int blx_leader_transfer(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	return by_name(client, BLX__OP_TRANSFER, name, false, timeout_ms, error);
}
