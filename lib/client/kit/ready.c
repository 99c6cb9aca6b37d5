/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until a starting member can serve. */
#include "client/api/read.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "core/base/error.h"
#include "core/base/opts.h"

#include <blixard/store.h>
#include <stdbool.h>

/* The longest time between two reads. */
#define STEP_MS 50

/* Timeout of one read. A member that starts may need a new read to notice its leader. */
#define READ_MS 1000

/* Waits as a consistent read does, but reads nothing, because that would need a right to a path. */
static int check(struct blx__await *await, blx_error *error)
{
	static const struct blx__fresh fresh = {.mode = BLX__FRESH_CONFIRMED};
	uint32_t ms = blx__left_ms(await->until_ns);
	int rv = blx__read_wait(await->client, &fresh, ms < READ_MS ? ms : READ_MS, error);

	return blx_err_is_temporary(rv) ? BLX__AWAIT_PENDING : rv;
}

int blx_ready_wait(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = STEP_MS,
		.check = check};

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "ready: client must not be NULL");
	}
	return blx__await(&await, error);
}
