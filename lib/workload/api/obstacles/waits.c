/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the leader what it waits for on behalf of stored services. */
#include "client/handle/client.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "workload/api/obstacles/inquiry.h"

/* NULL: the leader waits for nothing, or does not tell. */
static json_t *ask_leader(struct inquiry *inquiry, const char *name)
{
	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_SERVICE_WAIT, .timeout_ms = inquiry->timeout_ms, .encoded = &body};
	BLX__CLEANUP_FREE char *text = NULL;
	blx_error why = BLX_ERROR_INIT;
	json_t *wait;
	int rv;

	blx__buf_init(&body);
	blx__put_text(&body, name);
	rv = blx__client_call_text(inquiry->client, &ask, "ask the leader", &text, &why);
	if (rv != 0) {
		if (rv != BLX_EPERM && rv != BLX_ENOENT) {
			inquiry->error = why;
		}
		return NULL;
	}
	wait = blx__json_loads(text, 0);
	if (json_object_size(wait) == 0) {
		json_decref(wait);
		return NULL;
	}
	return wait;
}

void blx__obstacles_of_waits(struct inquiry *inquiry, json_t *result)
{
	json_t *asked = json_object_get(inquiry->question, "waits");
	json_t *waits = asked != NULL ? json_object() : NULL;

	if (asked == NULL) {
		return;
	}
	blx__inquiry_note_json(inquiry, json_object_set_new(result, "waits", waits));
	/* An older member does not know the operation. */
	for (void *at = json_object_iter(asked); at != NULL && inquiry->error.code == 0 &&
						 inquiry->version >= BLX__FORMAT_LEADER_CLOCK;
		at = json_object_iter_next(asked, at)) {
		const char *name = json_object_iter_key(at);
		json_t *wait = ask_leader(inquiry, name);

		if (wait != NULL) {
			blx__inquiry_note_json(inquiry, json_object_set_new(waits, name, wait));
		}
	}
}
