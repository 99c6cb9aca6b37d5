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

/* The request for a change. It points into itself. */
struct change {
	struct blx__ask ask;
	struct blx__buf body;
};

static int change_set_address(
	struct change *change, const char *name, const char *address, blx_error *error)
{
	struct blx__update update = {0};

	if (!text_copy(update.name, sizeof update.name, name) ||
		!text_copy(update.address, sizeof update.address, address)) {
		return blx__error_set(error, BLX_EINVAL,
			"change the address of a member: needs its name and HOST:PORT");
	}
	blx__buf_init(&change->body);
	blx__update_put(&change->body, &update);
	change->ask.encoded = &change->body;
	change->ask.what = "change";
	change->ask.object = name;
	return 0;
}

/* kind is an enum blx_member_change. After success the request must be sent, which frees it. */
static int change_init(struct change *change, const blx_client *client, int kind, const char *name,
	const char *address, blx_error *error)
{
	static const uint8_t ops[] = {[BLX_MEMBER_PROMOTE] = BLX__OP_PROMOTE,
		[BLX_MEMBER_DEMOTE] = BLX__OP_DEMOTE,
		[BLX_MEMBER_REMOVE] = BLX__OP_REMOVE,
		[BLX_MEMBER_FORCE_DEMOTE] = BLX__OP_DEMOTE,
		[BLX_MEMBER_FORCE_REMOVE] = BLX__OP_REMOVE,
		[BLX_MEMBER_SET_ADDRESS] = BLX__OP_UPDATE,
		[BLX_MEMBER_TRANSFER] = BLX__OP_TRANSFER};
	bool is_forced = kind == BLX_MEMBER_FORCE_DEMOTE || kind == BLX_MEMBER_FORCE_REMOVE;

	change->ask = (struct blx__ask){.op = 0};
	if (client == NULL || kind < BLX_MEMBER_PROMOTE || kind > BLX_MEMBER_TRANSFER) {
		return blx__error_set(error, BLX_EINVAL,
			"change the membership: needs a client, and a value of enum "
			"blx_member_change");
	}
	change->ask.op = ops[kind];
	if (kind == BLX_MEMBER_SET_ADDRESS) {
		return change_set_address(change, name, address, error);
	}
	if (name == NULL && kind != BLX_MEMBER_TRANSFER) {
		return blx__error_set(error, BLX_EINVAL, "change the membership: no name given");
	}
	if (address != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"change the membership: only BLX_MEMBER_SET_ADDRESS takes an address");
	}
	change->ask.body = name;
	change->ask.body_len = name != NULL ? blx__target_len(name, is_forced) : 0;
	return 0;
}

struct pending {
	blx_async_cb cb;
	void *data;
};

static void pending_fill(void *state, const void *data)
{
	memcpy(state, data, sizeof(struct pending));
}

static void on_changed(const struct blx__response *response, void *data)
{
	const struct pending *pending = data;
	blx_error error = BLX_ERROR_INIT;

	pending->cb(response->code != 0 ? blx__response_error(response, &error) : 0, &error,
		pending->data);
}

int blx_member_change_async(blx_client *client, int change, const char *name, const char *address,
	uint32_t timeout_ms, blx_async_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct pending pending = {.cb = cb, .data = data};
	struct change request;
	int rv;

	if (cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "change the membership: no callback given");
	}
	rv = change_init(&request, client, change, name, address, error);
	if (rv != 0) {
		return rv;
	}
	request.ask.timeout_ms = timeout_ms;
	request.ask.ret_op = ret_op;
	request.ask.state_size = sizeof pending;
	request.ask.fill = pending_fill;
	return blx__client_start(client, &request.ask, on_changed, &pending, error);
}

static int change_and_wait(blx_client *client, int kind, const char *name, const char *address,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__answer answer;
	struct change change;
	int rv = change_init(&change, client, kind, name, address, error);

	if (rv != 0) {
		return rv;
	}
	change.ask.timeout_ms = timeout_ms;
	rv = blx__client_call(client, &change.ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx_member_promote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_PROMOTE, name, NULL, timeout_ms, error);
}

int blx_member_demote(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_DEMOTE, name, NULL, timeout_ms, error);
}

int blx_member_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_REMOVE, name, NULL, timeout_ms, error);
}

int blx_member_force_demote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_FORCE_DEMOTE, name, NULL, timeout_ms, error);
}

int blx_member_force_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_FORCE_REMOVE, name, NULL, timeout_ms, error);
}

int blx_member_set_address(blx_client *client, const char *name, const char *address,
	uint32_t timeout_ms, blx_error *error)
{
	return change_and_wait(client, BLX_MEMBER_SET_ADDRESS, name, address, timeout_ms, error);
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
	return change_and_wait(client, BLX_MEMBER_TRANSFER, name, NULL, timeout_ms, error);
}
