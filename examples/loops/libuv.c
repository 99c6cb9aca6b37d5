/* SPDX-License-Identifier: Apache-2.0 */
/* Members in a loop of libuv. demo.h has the usage. */
#include "demo.h"

#include <stdio.h>
#include <uv.h>

struct source {
	blx_node *node;
	uv_poll_t poll;
	uv_timer_t timer;
	uv_prepare_t prepare;
};

static void process(struct source *source)
{
	if (blx_node_process(source->node) != 0) {
		uv_close((uv_handle_t *)&source->poll, NULL);
		uv_close((uv_handle_t *)&source->timer, NULL);
		uv_close((uv_handle_t *)&source->prepare, NULL);
	}
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	process(poll->data);
}

static void on_timeout(uv_timer_t *timer)
{
	process(timer->data);
}

/* Any callback of the loop may have changed the timeout, so ask right before the loop waits. */
static void on_prepare(uv_prepare_t *prepare)
{
	struct source *source = prepare->data;
	int ms = blx_node_timeout_ms(source->node);

	if (ms < 0) {
		(void)uv_timer_stop(&source->timer);
	} else {
		uv_update_time(prepare->loop);
		(void)uv_timer_start(&source->timer, on_timeout, (uint64_t)ms, 0);
	}
}

static int attach(uv_loop_t *loop, struct source *source, blx_node *node)
{
	int rv = uv_poll_init(loop, &source->poll, blx_node_fd(node));

	if (rv != 0) {
		return rv;
	}
	(void)uv_timer_init(loop, &source->timer);
	(void)uv_prepare_init(loop, &source->prepare);
	source->node = node;
	source->poll.data = source->timer.data = source->prepare.data = source;
	(void)uv_prepare_start(&source->prepare, on_prepare);
	return uv_poll_start(&source->poll, UV_READABLE, on_readable);
}

int main(int argc, char **argv)
{
	struct source sources[DEMO_MEMBERS_MAX];
	struct demo demo;
	uv_loop_t loop;
	int rv = uv_loop_init(&loop);

	demo_start(&demo, argc, argv);
	for (int i = 0; rv == 0 && i < demo.count; i++) {
		rv = attach(&loop, &sources[i], demo.nodes[i]);
	}
	if (rv != 0) {
		fprintf(stderr, "libuv: %s\n", uv_strerror(rv));
		return 1;
	}
	(void)uv_run(&loop, UV_RUN_DEFAULT); /* until all handles are closed */
	(void)uv_loop_close(&loop);
	return demo_finish(&demo);
}
