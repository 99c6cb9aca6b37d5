/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One load on a cluster that runs, by socket or over TLS:
 *
 *	bench-load [OPTION ...] ADDRESS ...
 *
 * prints one line of JSON. Connections take the addresses in turn. SIGTERM ends the load early, and
 * its figures are printed as well. Ends with 1 if a watch failed, or an operation, except with
 * --every or --may-fail, where failures are what is looked for.
 */
#include "clock.h"
#include "watchers.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

static atomic_bool stop;

static void on_signal(int number)
{
	(void)number;
	atomic_store(&stop, true);
}

static int usage(void)
{
	fprintf(stderr,
		"usage: bench-load [OPTION ...] ADDRESS ...\n"
		"  --writers N      operations at once (64)\n"
		"  --connections N  (8, or one for each writer if these are fewer)\n"
		"  --size BYTES     of a value (256)\n"
		"  --stamp          each value differs, because it begins with the time\n"
		"  --keys N         that are written and read (10000)\n"
		"  --prefix PATH    of these keys (/bench)\n"
		"  --reads PERCENT  of the operations (0)\n"
		"  --hot PERCENT    of the operations take the same key (0)\n"
		"  --puts N         writes are transactions, with a put below PATH1 to PATHN\n"
		"  --local          reads are not linearizable\n"
		"  --ms N           that count (2000)\n"
		"  --warm-ms N      before these (500)\n"
		"  --fill           put each key once, for as long as that takes\n"
		"  --every MS       start one operation each MS instead, and find the longest gap\n"
		"  --rate N         start N operations a second instead, up to 1000 at once\n"
		"  --timeout MS     of an operation (30000)\n"
		"  --may-fail       count failed operations, even if all fail, and end with 0\n"
		"  --watches N      of all written keys, beside the load (0); --fill waits\n"
		"                   for all their events\n"
		"  --watch-connections N  for these (1)\n"
		"  --watch-at ADDRESS     for these, such as one of a follower cluster\n"
		"  --idle-watches N of other keys (0)\n"
		"  --credentials F  for addresses of TLS\n"
		"  --wait           when connected, print an empty line and wait for input\n"
		"  --etcd           the cluster is one of etcd\n"
		"  --zookeeper      the cluster is one of ZooKeeper; a sync precedes each read\n"
		"                   that is not local\n"
		"  --dqlite         the address is the leader of dqlite; puts need --connections "
		"1\n"
		"  --dqlite-batched likewise, and all waiting puts share a transaction\n");
	return 2;
}

struct numbers {
	uint64_t writers;
	uint64_t connections;
	uint64_t size;
	uint64_t keys;
	uint64_t reads;
	uint64_t ms;
	uint64_t warm_ms;
	uint64_t every_ms;
	uint64_t timeout_ms;
	uint64_t watches;
	uint64_t watch_connections;
	uint64_t idle_watches;
	uint64_t hot;
	uint64_t puts;
	uint64_t rate;
};

struct options {
	struct numbers numbers;
	struct bench_loop loop;
	const char *credentials;
	const char *watch_at; /* NULL: at the addresses */
	bool waits;
	bool may_fail;
	char **addresses;
	unsigned addresses_count;
};

static int take_number(const char *name, const char *text, uint64_t *ret_number)
{
	char *end;
	unsigned long long number;

	errno = 0;
	number = strtoull(text, &end, 10);
	if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || number > UINT32_MAX) {
		fprintf(stderr, "bench-load: --%s %s: not a number\n", name, text);
		return -1;
	}
	*ret_number = number;
	return 0;
}

static int take_etcd(struct bench_loop *loop)
{
#ifdef BENCH_ETCD
	loop->api = &bench_etcd;
	return 0;
#else
	(void)loop;
	fprintf(stderr, "bench-load: built without libnghttp2, which --etcd needs\n");
	return -1;
#endif
}

static int take_zookeeper(struct bench_loop *loop)
{
#ifdef BENCH_ZOOKEEPER
	loop->api = &bench_zookeeper;
	return 0;
#else
	(void)loop;
	fprintf(stderr, "bench-load: built without libzookeeper_mt, which --zookeeper needs\n");
	return -1;
#endif
}

static int parse(struct options *options, int argc, char **argv)
{
	struct numbers *numbers = &options->numbers;
	uint64_t *const targets[] = {&numbers->writers, &numbers->connections, &numbers->size,
		&numbers->keys, &numbers->reads, &numbers->ms, &numbers->warm_ms,
		&numbers->every_ms, &numbers->timeout_ms, &numbers->watches,
		&numbers->watch_connections, &numbers->idle_watches, &numbers->hot, &numbers->puts,
		&numbers->rate};
	static const struct option known[] = {
		{"writers", required_argument, NULL, 0},
		{"connections", required_argument, NULL, 1},
		{"size", required_argument, NULL, 2},
		{"keys", required_argument, NULL, 3},
		{"reads", required_argument, NULL, 4},
		{"ms", required_argument, NULL, 5},
		{"warm-ms", required_argument, NULL, 6},
		{"every", required_argument, NULL, 7},
		{"timeout", required_argument, NULL, 8},
		{"watches", required_argument, NULL, 9},
		{"watch-connections", required_argument, NULL, 10},
		{"idle-watches", required_argument, NULL, 11},
		{"hot", required_argument, NULL, 12},
		{"puts", required_argument, NULL, 13},
		{"rate", required_argument, NULL, 14},
		{"watch-at", required_argument, NULL, 'a'},
		{"prefix", required_argument, NULL, 'p'},
		{"credentials", required_argument, NULL, 'c'},
		{"local", no_argument, NULL, 'l'},
		{"fill", no_argument, NULL, 'f'},
		{"wait", no_argument, NULL, 'w'},
		{"etcd", no_argument, NULL, 'e'},
		{"zookeeper", no_argument, NULL, 'z'},
		{"may-fail", no_argument, NULL, 'm'},
		{"dqlite", no_argument, NULL, 'd'},
		{"dqlite-batched", no_argument, NULL, 'b'},
		{"stamp", no_argument, NULL, 's'},
		{NULL, 0, NULL, 0},
	};
	int rv = 0;
	int index;
	int c;

	while (rv == 0 && (c = getopt_long(argc, argv, "", known, &index)) != -1) {
		if (c == 'p') {
			options->loop.prefix = optarg;
		} else if (c == 'c') {
			options->credentials = optarg;
		} else if (c == 'a') {
			options->watch_at = optarg;
		} else if (c == 'l') {
			options->loop.local = true;
		} else if (c == 'f') {
			options->loop.fill = true;
		} else if (c == 'w') {
			options->waits = true;
		} else if (c == 's') {
			options->loop.stamp = true;
		} else if (c == 'd' || c == 'b') {
			options->loop.api = c == 'd' ? &bench_dqlite : &bench_dqlite_batched;
		} else if (c == 'm') {
			options->may_fail = true;
		} else if (c == 'e' || c == 'z') {
			rv = c == 'e' ? take_etcd(&options->loop) : take_zookeeper(&options->loop);
		} else {
			rv = c == '?' ? -1 : take_number(known[index].name, optarg, targets[c]);
		}
	}
	return rv;
}

/* Returns whether the numbers make sense together. */
static bool settle(struct options *options, int addresses)
{
	const struct numbers *numbers = &options->numbers;
	struct bench_loop *loop = &options->loop;

	loop->writers = (unsigned)numbers->writers;
	loop->connections_count = (unsigned)numbers->connections;
	if (loop->connections_count == 0) {
		loop->connections_count = loop->writers < 8 ? loop->writers : 8;
	}
	loop->size = numbers->size;
	loop->keys = numbers->keys;
	loop->reads = (unsigned)numbers->reads;
	loop->hot = (unsigned)numbers->hot;
	loop->puts = (unsigned)numbers->puts;
	loop->ms = (unsigned)numbers->ms;
	loop->warm_ms = (unsigned)numbers->warm_ms;
	loop->rate = (unsigned)numbers->rate;
	loop->every_ms = loop->rate > 0 ? 1 : (unsigned)numbers->every_ms;
	loop->timeout_ms = (unsigned)numbers->timeout_ms;
	loop->stamp = loop->stamp || numbers->watches > 0;
	return addresses > 0 && numbers->watch_connections > 0 && loop->writers > 0 &&
	       loop->keys > 0 && loop->reads <= 100 && loop->ms > 0 && strlen(loop->prefix) < 24 &&
	       loop->hot <= 100 && loop->puts <= BENCH_PUTS_MAX &&
	       (loop->puts == 0 || loop->api->put_all != NULL) &&
	       (numbers->watches + numbers->idle_watches == 0 || loop->api->watch != NULL) &&
	       (!loop->stamp || loop->size >= sizeof(uint64_t));
}

/* Returns open connections, or NULL. at: their address; NULL: those of the load, in turn. */
static void **open_all(const struct options *options, const char *at, unsigned count)
{
	const struct bench_api *api = options->loop.api;
	void **connections = calloc(count, sizeof *connections);
	unsigned i;

	for (i = 0; connections != NULL && i < count; i++) {
		connections[i] = api->open(
			at != NULL ? at : options->addresses[i % options->addresses_count],
			options->credentials);
		if (connections[i] == NULL) {
			return NULL; /* and the program ends */
		}
	}
	return connections;
}

static void close_all(const struct bench_api *api, void **connections, unsigned count)
{
	unsigned i;

	for (i = 0; i < count; i++) {
		api->close(connections[i]);
	}
	free(connections);
}

/* Runs the loop. *ret_seconds: from its start until the watches are done, or are given up. */
static int run_watched(const struct options *options, const struct bench_watchers *watchers,
	struct bench_figures *ret_figures, double *ret_seconds)
{
	const struct bench_loop *loop = &options->loop;
	/* A follower's last events are its latest, so they must count. */
	bool awaits = loop->fill || (options->watch_at != NULL && loop->reads == 0);
	uint64_t began = bench_ns();
	int rv = bench_loop_run(loop, ret_figures);

	if (rv == 0 && awaits && !bench_watchers_wait(watchers, ret_figures->done_all)) {
		fprintf(stderr, "bench-load: a watch still lacks events a minute after the load\n");
		rv = -1;
	}
	*ret_seconds = (double)(bench_ns() - began) / 1e9;
	return rv;
}

/* Runs the loop with the watches beside it. */
static int run(
	struct options *options, struct bench_figures *ret_figures, struct bench_heard *ret_heard)
{
	const struct numbers *numbers = &options->numbers;
	struct bench_loop *loop = &options->loop;
	unsigned count = (unsigned)numbers->watch_connections;
	void **connections = open_all(options, options->watch_at, count);
	struct bench_watchers *busy;
	struct bench_watchers *idle;
	struct bench_heard nothing;
	double seconds;
	int rv;

	loop->connections = open_all(options, NULL, loop->connections_count);
	if (connections == NULL || loop->connections == NULL) {
		return -1;
	}
	busy = bench_watchers_open(
		loop->api, connections, count, (unsigned)numbers->watches, loop->prefix, false);
	idle = bench_watchers_open(
		loop->api, connections, count, (unsigned)numbers->idle_watches, loop->prefix, true);
	if (busy == NULL || idle == NULL) {
		return -1;
	}
	if (options->waits) {
		(void)puts("");
		(void)fflush(stdout);
		(void)getchar();
	}
	rv = run_watched(options, busy, ret_figures, &seconds);
	bench_watchers_close(busy, ret_heard);
	bench_watchers_close(idle, &nothing);
	ret_heard->failed += nothing.failed;
	ret_heard->per_s = (double)ret_heard->events / seconds;
	close_all(loop->api, connections, count);
	close_all(loop->api, loop->connections, loop->connections_count);
	return rv;
}

static int report(const struct options *options, const struct bench_figures *figures,
	const struct bench_heard *heard)
{
	printf("{\"done\":%" PRIu64 ",\"done_all\":%" PRIu64 ",\"failed\":%" PRIu64
	       ",\"per_s\":%.1f,\"p50_us\":%u,\"p99_us\":%u,\"p999_us\":%u,\"max_us\":%u,"
	       "\"gap_ms\":%u,\"events_per_s\":%.1f,\"event_p50_us\":%u,\"event_p99_us\":%u}\n",
		figures->done, figures->done_all, figures->failed,
		(double)figures->done / figures->seconds, figures->p50_us, figures->p99_us,
		figures->p999_us, figures->max_us, figures->gap_ms, heard->per_s, heard->p50_us,
		heard->p99_us);
	if (heard->failed > 0) {
		fprintf(stderr, "bench-load: %u watches have failed, or lost events\n",
			heard->failed);
		return 1;
	}
	if (!options->may_fail &&
		(figures->done == 0 || (figures->failed > 0 && options->loop.every_ms == 0))) {
		fprintf(stderr,
			"bench-load: %" PRIu64 " operations done, %" PRIu64
			" failed, one of them with code %d\n",
			figures->done, figures->failed, figures->failure);
		return 1;
	}
	return 0;
}

/* Thousands of connections take more descriptors than most shells allow. */
static void raise_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &limit);
	}
}

int main(int argc, char **argv)
{
	struct options options = {.numbers = {.writers = 64,
					  .size = 256,
					  .keys = 10000,
					  .ms = 2000,
					  .warm_ms = 500,
					  .timeout_ms = 30000,
					  .watch_connections = 1},
		.loop = {.api = &bench_blixard, .prefix = "/bench", .stop = &stop}};
	struct bench_figures figures = {0};
	struct bench_heard heard = {0};

	if (parse(&options, argc, argv) != 0 || !settle(&options, argc - optind)) {
		return usage();
	}
	options.addresses = argv + optind;
	options.addresses_count = (unsigned)(argc - optind);
	raise_limit();
	(void)signal(SIGTERM, on_signal);
	if (run(&options, &figures, &heard) != 0) {
		return 1;
	}
	return report(&options, &figures, &heard);
}
