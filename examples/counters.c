/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A daemon with state that moves: counters that live in the memory of one process, and pass through
 *the store when they change to another. It runs the member in its own loop, and links only
 *libblixard-migration.
 *
 *	counters DIR NAME HOST:PORT bootstrap|TOKEN
 *
 * The arguments are the same at each start. The first process bootstraps the cluster, and each
 *further one joins with a token. SIGTERM stops a process, and SIGUSR1 makes it leave the cluster.
 *
 *	export BLIXARD_SOCKET=DIR.sock
 *	blixard token create --name n2
 *	blixard svc define visits --manager driver:counters
 *	blixard svc start visits --wait
 *
 * The function "add" of the counter's member takes the name of the counter, and answers with its
 *new count. A clean stop loses no count. A crash loses those since the counter last moved.
 */
#include <blixard/node.h>
#include <blixard/serve.h>
#include <blixard/store.h>
#include <blixard/txn.h>
#include <blixard/workload.h>

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* All code runs on one thread, so nothing needs a lock. */
struct counter {
	struct counter *next;
	const blx_workload *run;
	char path[128];
	uint64_t count;
	bool is_loaded;
	bool stops;
};
static struct counter *counters;
static blx_node *node;

/* ---- a counter: loads, counts, saves ---- */

static void on_loaded(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct counter *counter = data;
	char text[32] = "0";

	if (counter->stops || (code != 0 && code != BLX_ENOENT)) {
		(void)blx_workload_report(counter->run,
			counter->stops ? BLX_WORKLOAD_STOPPED : code, error->message, NULL);
		return;
	}
	if (code == 0) {
		(void)snprintf(text, sizeof text, "%.*s", (int)blx_value_len(value),
			(const char *)blx_value_data(value));
	}
	counter->count = strtoull(text, NULL, 10);
	counter->is_loaded = true;
	(void)blx_workload_report(counter->run, BLX_WORKLOAD_RUNNING, NULL, NULL);
}

static void add(blx_incoming *request, void *data)
{
	size_t len;
	const char *name = blx_incoming_args(request, &len);
	char text[32];

	for (struct counter *counter = counters; counter != NULL; counter = counter->next) {
		if (strlen(counter->run->name) == len &&
			memcmp(counter->run->name, name, len) == 0 && counter->is_loaded &&
			!counter->stops && blx_workload_lease_ms(counter->run) > 0) {
			(void)snprintf(text, sizeof text, "%" PRIu64, ++counter->count);
			blx_incoming_answer(request, text, strlen(text));
			return;
		}
	}
	blx_incoming_refuse(request, BLX_ENOENT, "this member does not have that counter");
}

static void on_saved(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	struct counter *counter = data;

	if (code != 0) {
		(void)fprintf(
			stderr, "%s is not saved: %s\n", counter->run->name, blx_strerror(code));
	}
	blx_txn_result_free(result);
	(void)blx_workload_report(counter->run, BLX_WORKLOAD_STOPPED, NULL, NULL);
}

/* The guard refuses the write if the counter has gone to another process by the time it arrives. */
static int save(struct counter *counter)
{
	blx_txn *txn = NULL;
	char text[32];
	int rv = blx_txn_create(&txn);

	(void)snprintf(text, sizeof text, "%" PRIu64, counter->count);
	rv = rv != 0 ? rv : blx_txn_if_owner(txn, counter->run);
	rv = rv != 0 ? rv : blx_txn_put(txn, counter->path, text, strlen(text));
	rv = rv != 0 ? rv
		     : blx_txn_commit_async(
			       blx_node_client(node), txn, NULL, on_saved, counter, NULL, NULL);
	blx_txn_free(txn);
	return rv;
}

/* ---- the driver ---- */

static int start(const blx_workload *run, blx_error *why, void *data)
{
	blx_read_opts current = {.size = sizeof current, .consistency = BLX_READ_LINEARIZABLE};
	struct counter *counter = calloc(1, sizeof *counter);
	int rv;

	if (counter == NULL) {
		return BLX_ENOMEM;
	}
	(void)snprintf(counter->path, sizeof counter->path, "/counters/%s", run->name);
	rv = blx_get_async(
		blx_node_client(node), counter->path, &current, on_loaded, counter, NULL, why);
	if (rv != 0) {
		free(counter);
		return rv;
	}
	counter->run = run;
	counter->next = counters;
	counters = counter;
	blx_workload_set_data(run, counter);
	printf("%s starts; it comes from %s\n", run->name,
		run->from != NULL ? run->from : "nowhere");
	return 0;
}

/* The end is reported by the callback of the load or of the save, so that none outlives the
 * counter. */
static void stop(const blx_workload *run, void *data)
{
	struct counter *counter = run->data;
	int rv;

	counter->stops = true;
	rv = counter->is_loaded ? save(counter) : 0;
	if (rv != 0) {
		on_saved(rv, NULL, NULL, counter);
	}
}

static void finish(const blx_workload *run, void *data)
{
	struct counter **at = &counters;

	while (*at != run->data) {
		at = &(*at)->next;
	}
	*at = (*at)->next;
	free(run->data);
}

/* ---- the daemon ---- */

static int leave(blx_client *client, void *data, blx_error *error)
{
	return blx_node_leave(node, NULL, error);
}

static void on_left(int code, const blx_error *error, void *data)
{
	if (code == 0) {
		(void)blx_node_stop_begin(node, 0, NULL);
	} else {
		(void)fprintf(stderr, "counters: %s\n", error->message);
	}
}

/* Returns when the member has ended. The loop keeps running while the counters are handed over. */
static void run_loop(int signal_fd)
{
	blx_node_state state = BLX_NODE_STATE_INIT;
	struct signalfd_siginfo info;

	do {
		struct pollfd fds[] = {{blx_node_fd(node), POLLIN, 0}, {signal_fd, POLLIN, 0}};

		if (!state.is_ready && blx_node_state_get(node, &state) == 0 && state.is_ready) {
			puts("ready");
		}
		(void)poll(fds, 2, blx_node_timeout_ms(node));
		if (fds[1].revents == 0 || read(signal_fd, &info, sizeof info) != sizeof info) {
			info.ssi_signo = 0;
		}
		if (info.ssi_signo == SIGUSR1) {
			(void)blx_async(blx_node_client(node), leave, on_left, NULL, NULL, NULL);
		} else if (info.ssi_signo == SIGTERM || blx_node_failure(node, NULL) != 0) {
			(void)blx_node_stop_begin(node, 0, NULL);
		}
	} while (blx_node_process(node) == 0);
}

int main(int argc, char **argv)
{
	blx_driver_opts driver = {.size = sizeof driver,
		.name = "counters",
		.start = start,
		.stop = stop,
		.finish = finish,
		.flags = BLX_DRIVER_REPORTS | BLX_DRIVER_HANDS_OVER | BLX_DRIVER_STOP_DEADLINE};
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char socket_path[4096];
	char watermark[4096];
	sigset_t signals;
	int rv;

	if (argc != 5) {
		(void)fprintf(stderr, "usage: counters DIR NAME HOST:PORT bootstrap|TOKEN\n");
		return 2;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGUSR1);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	(void)snprintf(socket_path, sizeof socket_path, "%s.sock", argv[1]);
	(void)snprintf(watermark, sizeof watermark, "%s.watermark", argv[1]);
	opts.data_dir = argv[1];
	opts.watermark_path = watermark; /* no second cluster if DIR is lost */
	opts.socket_path = socket_path;
	opts.name = argv[2];
	opts.address = argv[3];
	opts.token = strcmp(argv[4], "bootstrap") != 0 ? argv[4] : NULL;
	opts.flags = BLX_NODE_HOST_LOOP | (opts.token == NULL ? BLX_NODE_BOOTSTRAP : 0);
	rv = blx_node_create_with_migration(&opts, &node, &error);
	rv = rv != 0 ? rv : blx_node_add_driver(node, &driver, &error);
	rv = rv != 0 ? rv : blx_node_serve(node, "add", add, NULL, &error);
	rv = rv != 0 ? rv : blx_node_start(node, &error);
	if (rv == 0) {
		run_loop(signalfd(-1, &signals, SFD_CLOEXEC));
		rv = blx_node_stop(
			node, 0, &error); /* it has ended, so this only gets the result */
		rv = rv != 0 ? rv : blx_node_failure(node, &error);
	}
	if (rv != 0) {
		(void)fprintf(stderr, "counters: %s\n", error.message);
	}
	blx_node_free(node);
	return rv == 0 ? 0 : 1;
}
