/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/watchdog.h"

#include "core/base/notify.h"

#include <unistd.h>

/* A path of the system's namespace, so that no user rule applies to it. */
#define PROBE_PATH "/:blixard/alive"

void blx__watchdog_init(struct watchdog *watchdog, blx_client *client, int wake_fd)
{
	uint64_t us = blx__notify_watchdog_us();

	*watchdog = (struct watchdog){.client = client, .wake_fd = wake_fd};
	watchdog->period_ms = us / 3000;
	if (us > 0 && watchdog->period_ms == 0) {
		watchdog->period_ms = 1;
	}
}

/* Runs on the member's loop and so proves that the loop responds. The value does not matter. */
static void on_answer(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct watchdog *watchdog = data;
	uint64_t one = 1;

	atomic_store(&watchdog->answered, true);
	if (write(watchdog->wake_fd, &one, sizeof one) < 0) {
		return; /* full: a wake-up is already pending */
	}
}

/* Starts a read. If it is refused (too many requests), the next tick tries again. */
static void ask(struct watchdog *watchdog, int64_t now_ms)
{
	watchdog->next_ms = now_ms + (int64_t)watchdog->period_ms;
	watchdog->asking = blx_get_async(watchdog->client, PROBE_PATH, NULL, on_answer, watchdog,
				   NULL, NULL) == 0;
}

void blx__watchdog_tick(struct watchdog *watchdog, int64_t now_ms)
{
	if (watchdog->period_ms == 0) {
		return;
	}
	if (watchdog->asking && atomic_exchange(&watchdog->answered, false)) {
		watchdog->asking = false;
		(void)blx__notify("WATCHDOG=1");
	}
	if (!watchdog->asking && now_ms >= watchdog->next_ms) {
		ask(watchdog, now_ms);
	}
}

int blx__watchdog_wait_ms(const struct watchdog *watchdog, int64_t now_ms)
{
	if (watchdog->period_ms == 0 || watchdog->asking) {
		return -1; /* the answer wakes the caller */
	}
	return watchdog->next_ms > now_ms ? (int)(watchdog->next_ms - now_ms) : 0;
}
