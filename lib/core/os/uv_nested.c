/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_nested.h"

#include "core/base/mem.h"
#include "core/os/uv_env.h"
#include "core/os/uv_impl.h"

/* For a loop without a timer. */
#define WAIT_MAX_MS 1000

struct blx__nested {
	uv_poll_t poll;
	struct blx__env *outer;   /* borrowed */
	struct blx__timer *timer; /* borrowed */
};

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct blx__nested *nested = poll->data;

	(void)status;
	(void)events;
	(void)uv_poll_stop(poll);
	(void)blx__timer_start_ms(nested->outer, nested->timer, 0); /* it has its place already */
}

static void on_closed(uv_handle_t *handle)
{
	blx__free(handle->data);
}

struct blx__nested *blx__nested_wait(struct blx__env *outer, struct blx__timer *timer)
{
	struct blx__env *inner = blx__uv_take_paused();
	struct blx__nested *nested = inner != NULL ? blx__malloc(sizeof *nested) : NULL;
	int ms;

	if (nested == NULL ||
		uv_poll_init(&blx__uv_of(outer)->loop, &nested->poll, blx__uv_env_fd(inner)) != 0) {
		blx__free(nested);
		return NULL;
	}
	nested->poll.data = nested;
	nested->outer = outer;
	nested->timer = timer;
	ms = blx__uv_env_timeout_ms(inner);
	if (uv_poll_start(&nested->poll, UV_READABLE, on_readable) != 0 ||
		blx__timer_start_ms(outer, timer, ms < 0 ? WAIT_MAX_MS : (uint64_t)ms) != 0) {
		blx__nested_end(nested);
		return NULL;
	}
	return nested;
}

void blx__nested_end(struct blx__nested *nested)
{
	if (nested != NULL) {
		uv_close((uv_handle_t *)&nested->poll, on_closed);
	}
}
