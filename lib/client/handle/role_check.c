/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/role_check.h"

#include "store/kv/json.h"
#include "store/kv/txn.h"
#include "store/machine/command.h"

#include <jansson.h>
#include <string.h>

/* The pause before a cluster that is no primary is asked again. The handle may move meanwhile. */
#define RETRY_MS 50

/* A read with less time left than this gets the reason now, and no timeout without one. */
#define LAST_CHANCE_MS (4 * RETRY_MS)

static struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

static bool is_change(const struct blx__txn_line *line)
{
	return blx__txn_writes(line->kind);
}

/* A transaction that may change something is refused by a cluster that is no primary. */
static bool needs_primary(const struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__command command;

	switch (request->op) {
	case BLX__OP_GET:
	case BLX__OP_LIST:
	case BLX__OP_BARRIER:
	case BLX__OP_SQL:
	case BLX__OP_VIEW:
		return blx__fresh_get(&reader).mode != BLX__FRESH_LOCAL;
	case BLX__OP_WRITE:
		return blx__command_decode(request->body, request->body_len, &command) == 0 &&
		       command.kind == BLX__COMMAND_TXN &&
		       !blx__txn_has_op(command.body, command.body_len, is_change);
	default:
		return false;
	}
}

static bool says_primary(const struct blx__response *response)
{
	json_t *status = blx__json_loadb((const char *)response->body, response->body_len, 0);
	const char *role = json_string_value(json_object_get(status, "role"));
	bool is = role != NULL && strcmp(role, "primary") == 0;

	json_decref(status);
	return is;
}

static void on_answer(struct blx__request *request, const struct blx__response *response);

/* The check lasts as long as the most patient read. */
static void begin(struct blx__role_check *check, uint32_t after_ms)
{
	uint32_t timeout_ms = 1;
	struct blx__list *link;

	blx__list_splice(&check->covered, &check->later);
	if (blx__list_empty(&check->covered)) {
		return;
	}
	blx__list_foreach (link, &check->covered) {
		uint32_t left_ms = blx__request_left_ms(request_of(link));

		timeout_ms = left_ms > timeout_ms ? left_ms : timeout_ms;
	}
	check->request = (struct blx__request){.op = BLX__OP_REGION,
		.timeout_ms = timeout_ms,
		.after_ms = after_ms,
		.done = on_answer,
		.data = check};
	blx__list_init(&check->request.link);
	check->is_in_flight = true;
	blx__request_submit(check->desk, &check->request);
}

static void take_answer(
	struct blx__role_check *check, const struct blx__response *response, bool is_primary)
{
	while (!blx__list_empty(&check->covered)) {
		struct blx__request *read = request_of(check->covered.next);

		if (is_primary) {
			blx__request_move(read, BLX__REQUEST_WAITING, &check->desk->waiting);
		} else if (response->code != 0) {
			blx__request_fail(read, response->code, "%.*s", (int)response->message_len,
				response->message_len > 0 ? response->message : "");
		} else if (blx__request_left_ms(read) < LAST_CHANCE_MS) {
			blx__request_fail(read, BLX_ETIMEOUT,
				"timed out after %u ms: the handle has found no primary, and its "
				"cluster may have outdated values; see \"blixard region status\"",
				(unsigned)read->timeout_ms);
		} else {
			blx__request_move(read, BLX__REQUEST_WAITING, &check->later);
		}
	}
}

static void on_answer(struct blx__request *request, const struct blx__response *response)
{
	struct blx__role_check *check = request->data;
	bool is_primary = response->code == 0 && says_primary(response);

	/* No further check can follow at a desk that closes. */
	if (response->code == BLX_ECANCELED) {
		blx__list_splice(&check->covered, &check->later);
	}
	take_answer(check, response, is_primary);
	check->is_in_flight = false;
	begin(check, is_primary ? 0 : RETRY_MS);
	if (is_primary) {
		check->desk->ops->dispatched(check->desk);
	}
}

void blx__role_check_init(struct blx__role_check *check, struct blx__desk *desk)
{
	blx__list_init(&check->covered);
	blx__list_init(&check->later);
	check->desk = desk;
	atomic_store(&check->is_on, true);
}

bool blx__role_check_takes(struct blx__role_check *check, struct blx__request *request)
{
	if (!atomic_load(&check->is_on) || !needs_primary(request)) {
		return false;
	}
	blx__request_move(request, BLX__REQUEST_WAITING, &check->later);
	if (!check->is_in_flight) {
		begin(check, 0);
	}
	return true;
}
