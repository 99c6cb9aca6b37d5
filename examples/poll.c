/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member in the host's own loop, here poll(2), without a thread. The same three
 * lines fit an sd-event, GLib or libuv loop. The program counts its starts by
 * compare-and-swap.
 *
 *	poll DIR
 *
 * DIR must be empty or absent at the first run. If DIR is lost, DIR.watermark
 * prevents a second cluster.
 */
#include <blixard/blixard.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESS      "127.0.0.1:7420"
#define COUNTER_PATH "/starts"

struct host {
	blx_node *node;
	char text[32]; /* the new count */
	int failed;
};

static void finish(struct host *host, int code, const blx_error *error)
{
	if (code != 0) {
		fprintf(stderr, "poll: %s: %s\n", blx_strerror(code), error->message);
		host->failed = 1;
	} else {
		printf("started %s times\n", host->text);
	}
	/* blx_node_stop() would block this thread. */
	(void)blx_node_stop_begin(host->node, 1000, NULL);
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)revision;
	finish(data, code, error);
}

/* Callbacks run inside blx_node_process() and may make asynchronous calls. */
static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct host *host = data;
	blx_error why = BLX_ERROR_INIT;
	uint64_t revision = 0;
	char old[32] = "";

	(void)info;
	if (code != 0 && code != BLX_ENOENT) {
		finish(host, code, error);
		return;
	}
	if (value != NULL && blx_value_len(value) < sizeof old) {
		memcpy(old, blx_value_data(value), blx_value_len(value));
		revision = blx_value_revision(value);
	}
	snprintf(host->text, sizeof host->text, "%lu", strtoul(old, NULL, 10) + 1);
	code = blx_cas_revision_async(blx_node_client(host->node), COUNTER_PATH, revision,
		host->text, strlen(host->text), NULL, on_written, host, NULL, &why);
	if (code != 0) {
		finish(host, code, &why);
	}
}

/* Runs the host's loop until the member has ended. A real loop polls other descriptors too. */
static void loop(struct host *host)
{
	do {
		struct pollfd fd = {.fd = blx_node_fd(host->node), .events = POLLIN};

		(void)poll(&fd, 1, blx_node_timeout_ms(host->node));
	} while (blx_node_process(host->node) == 0);
}

static int run(struct host *host)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (blx_node_start(host->node, &error) != 0) {
		fprintf(stderr, "poll: start: %s\n", error.message);
		return 1;
	}
	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = 20000;
	rv = blx_get_async(
		blx_node_client(host->node), COUNTER_PATH, &opts, on_read, host, NULL, &error);
	if (rv != 0) {
		fprintf(stderr, "poll: get: %s\n", error.message);
		return 1;
	}
	loop(host);
	if (blx_node_stop(host->node, 0, &error) != 0) {
		fprintf(stderr, "poll: stop: %s\n", error.message);
		return 1;
	}
	return host->failed;
}

int main(int argc, char **argv)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	struct host host = {0};
	char watermark[4096];
	int rv;

	if (argc != 2) {
		fprintf(stderr, "usage: poll DIR\n");
		return 2;
	}
	(void)snprintf(watermark, sizeof watermark, "%s.watermark", argv[1]);
	opts.data_dir = argv[1];
	opts.watermark_path = watermark;
	opts.name = "n1";
	opts.address = ADDRESS;
	opts.flags = BLX_NODE_HOST_LOOP | BLX_NODE_BOOTSTRAP;
	rv = blx_node_create(&opts, &host.node, &error);
	if (rv != 0) {
		fprintf(stderr, "poll: %s: %s\n", blx_strerror(rv), error.message);
		return 1;
	}
	rv = run(&host);
	blx_node_free(host.node);
	return rv;
}
