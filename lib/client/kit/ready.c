/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until a starting member can serve. */
#include "client/api/read.h"
#include "client/kit/change.h"
#include "client/kit/retry.h"
#include "core/base/error.h"
#include "core/base/opts.h"

#include <blixard/store.h>
#include <stdbool.h>

/* The time between two reads. */
#define STEP_MS 50

/* Timeout of one read. A member that starts may need a new read to notice its leader. */
#define READ_MS 1000

/* Waits as a consistent read does, but reads nothing, because that would need a right to a path. */
static int try_barrier(blx_client *client, uint32_t left_ms, blx_error *error)
{
	static const struct blx__fresh fresh = {.mode = BLX__FRESH_CONFIRMED};

	return blx__read_wait(client, &fresh, left_ms < READ_MS ? left_ms : READ_MS, error);
}

int blx_ready_wait(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	uint64_t until_ns = blx__until_ns(timeout_ms);
	int rv;

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "ready: client must not be NULL");
	}
	do {
		rv = try_barrier(client, blx__left_ms(until_ns), error);
	} while (blx_err_is_temporary(rv) && blx__retry_after(STEP_MS, until_ns, &rv, error));
	if (rv == 0 && error != NULL) {
		blx_error_init(error);
	}
	return rv;
}
