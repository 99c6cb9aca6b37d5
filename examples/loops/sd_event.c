/* SPDX-License-Identifier: Apache-2.0 */
/* Members in a loop of sd-event. demo.h has the usage. */
#include "demo.h"

#include <stdio.h>
#include <string.h>
#include <systemd/sd-event.h>

/* The default of 250 ms would delay heartbeats. */
#define ACCURACY_US 1

struct source {
	blx_node *node;
	sd_event_source *io;
	sd_event_source *timer;
	int *running;
};

static int process(struct source *source, sd_event *event)
{
	if (blx_node_process(source->node) == 0) {
		return 0;
	}
	source->io = sd_event_source_disable_unref(source->io);
	source->timer = sd_event_source_disable_unref(source->timer);
	return --*source->running == 0 ? sd_event_exit(event, 0) : 0;
}

static int on_readable(sd_event_source *io, int fd, uint32_t events, void *data)
{
	return process(data, sd_event_source_get_event(io));
}

static int on_timeout(sd_event_source *timer, uint64_t now_us, void *data)
{
	return process(data, sd_event_source_get_event(timer));
}

/* Any callback of the loop may have changed the timeout, so ask right before the loop waits. */
static int on_prepare(sd_event_source *io, void *data)
{
	struct source *source = data;
	int ms = blx_node_timeout_ms(source->node);
	struct timespec now;
	uint64_t at_us = 0;

	if (ms < 0) {
		return sd_event_source_set_enabled(source->timer, SD_EVENT_OFF);
	}
	/* The loop runs one source in a turn. A timer that is due and waits for its turn would go
	 * to the end of the line if it were set again. */
	if (ms == 0 && sd_event_source_get_pending(source->timer) > 0) {
		return 0;
	}
	if (ms > 0) {
		(void)clock_gettime(CLOCK_MONOTONIC, &now);
		at_us = (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 +
			(uint64_t)ms * 1000;
	}
	(void)sd_event_source_set_time(source->timer, at_us);
	return sd_event_source_set_enabled(source->timer, SD_EVENT_ONESHOT);
}

static int attach(sd_event *event, struct source *source)
{
	int rv = sd_event_add_io(
		event, &source->io, blx_node_fd(source->node), EPOLLIN, on_readable, source);

	if (rv >= 0) {
		rv = sd_event_add_time(
			event, &source->timer, CLOCK_MONOTONIC, 0, ACCURACY_US, on_timeout, source);
	}
	return rv >= 0 ? sd_event_source_set_prepare(source->io, on_prepare) : rv;
}

int main(int argc, char **argv)
{
	struct source sources[DEMO_MEMBERS_MAX];
	sd_event *event = NULL;
	struct demo demo;
	int running = 0;
	int rv = sd_event_new(&event);

	demo_start(&demo, argc, argv);
	for (; rv >= 0 && running < demo.count; running++) {
		sources[running] =
			(struct source){.node = demo.nodes[running], .running = &running};
		rv = attach(event, &sources[running]);
	}
	if (rv >= 0) {
		rv = sd_event_loop(event);
	}
	if (rv < 0) {
		fprintf(stderr, "sd-event: %s\n", strerror(-rv));
		return 1;
	}
	sd_event_unref(event);
	return demo_finish(&demo);
}
