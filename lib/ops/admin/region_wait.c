/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <blixard/admin.h>
#include <blixard/region.h>
#include <poll.h>

#define POLL_MS 20

/* Not a code of the library. */
#define PENDING 1

/* Returns whether a follower has all that its source had waited_ms ago. */
static bool is_current(const json_t *status, int64_t waited_ms)
{
	const json_t *lag = json_object_get(status, "lag_ms");

	return json_is_integer(lag) && json_integer_value(lag) < waited_ms;
}

static int check_state(const json_t *status, int64_t waited_ms, bool is_late, blx_error *error)
{
	const char *why = blx__field_string(status, "error");

	if (status == NULL) {
		return blx__error_set(error, BLX_EPROTO, "the answer is not JSON");
	}
	if (blx__field_is(status, "state", "writable") ||
		blx__field_is(status, "state", "read-only") ||
		(blx__field_is(status, "state", "streaming") && is_current(status, waited_ms))) {
		return 0;
	}
	if (blx__field_is(status, "state", "diverged")) {
		return blx__error_set(error, BLX_ECONFLICT,
			"this cluster has writes that its source lacks; see \"blixard region "
			"diff\", then run \"blixard region accept\"");
	}
	if (blx__field_is(status, "state", "paused")) {
		return blx__error_set(
			error, BLX_ECONFLICT, "paused; run \"blixard region resume\"");
	}
	if (blx__field_is(status, "state", "conflict")) {
		return blx__error_set(error, BLX_ECONFLICT, "%s", why);
	}
	return is_late ? blx__error_set(error, BLX_ETIMEOUT, "the state is still \"%s\"%s%s",
				 blx__field_string(status, "state"), why[0] != '\0' ? ": " : "",
				 why)
		       : PENDING;
}

int blx_region_wait(blx_client *client, uint32_t wait_ms, uint32_t timeout_ms, blx_error *error)
{
	int64_t began_ms = blx__timeout_clock_ms();

	for (;;) {
		int64_t waited_ms = blx__timeout_clock_ms() - began_ms;
		char *text = NULL;
		int rv = blx_region_status(client, timeout_ms, &text, error);

		if (rv == 0) {
			json_t *status = json_loads(text, 0, NULL);

			rv = check_state(status, waited_ms, waited_ms >= wait_ms, error);
			json_decref(status);
			blx_free(text);
		}
		if (rv != PENDING) {
			return rv;
		}
		(void)poll(NULL, 0, POLL_MS);
	}
}
