/* SPDX-License-Identifier: Apache-2.0 */
/* Many held leases in the loop of their host, and what they cost. */
#include "cases.h"
#include "host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LEASES 10000

static struct host host;
static blx_lease *leases[LEASES];
static int held;
static int canceled;

static void on_change(int code, const blx_error *error, void *data)
{
	host_error = *error;
	CHECK(code == 0 || code == BLX_ECANCELED);
	held += code == 0;
	canceled += code != 0;
}

static void hold_all(uint32_t ttl_ms)
{
	blx_lease_opts opts = {.size = sizeof opts,
		.ttl_ms = ttl_ms,
		.timeout_ms = HOST_LONG_MS,
		.on_change = on_change};

	for (int i = 0; i < LEASES; i++) {
		CHECK(blx_lease_hold(
			      blx_node_client(host.nodes[0]), &opts, &leases[i], &host_error) == 0);
	}
	while (held < LEASES) {
		host_turn(&host);
	}
}

static void start(const char *dir, uint32_t flags)
{
	host_found(&host, dir, 1, "127.0.0.1");
	host.opts.flags = flags;
	host_start_all(&host);
	host_put(&host, host_leader(&host), "/a");
}

/* Each lease learns of the stop, and is freed before the member. */
static void stop(void)
{
	CHECK(blx_node_stop(host.nodes[0], HOST_LONG_MS, &host_error) == 0);
	CHECK(canceled == LEASES);
	for (int i = 0; i < LEASES; i++) {
		CHECK(blx_lease_left_ms(leases[i]) == 0);
		blx_lease_free(leases[i]);
	}
	blx_node_free(host.nodes[0]);
}

void case_leases(const char *dir)
{
	start(dir, BLX_NODE_NO_THREADS);
	hold_all(10 * HOST_LONG_MS);
	for (int i = 0; i < LEASES; i++) {
		CHECK(blx_lease_left_ms(leases[i]) > 0);
	}
	stop();
}

/* ---- a measurement, not a test ----------------------------------------------------- */

static void print_size(const char *when)
{
	FILE *status = fopen("/proc/self/status", "re");
	char line[256];

	CHECK(status != NULL);
	printf("%-8s", when);
	while (fgets(line, sizeof line, status) != NULL) {
		if (strncmp(line, "VmSize:", 7) == 0 || strncmp(line, "VmRSS:", 6) == 0 ||
			strncmp(line, "Threads:", 8) == 0) {
			printf(" %.*s %ld", (int)strcspn(line, ":"), line,
				strtol(strchr(line, ':') + 1, NULL, 10));
		}
	}
	printf(" (kB)\n");
	CHECK(fclose(status) == 0);
}

/* Holds the leases for two times their life. BLX_THREADS=1: with BLX_NODE_HOST_LOOP. */
void case_lease_cost(const char *dir)
{
	const uint64_t for_ms = 2 * (uint64_t)BLX_LEASE_TTL_DEFAULT_MS;
	uint64_t until_ns;
	uint64_t cpu_ns;

	start(dir, host_setting("BLX_THREADS", 0) != 0 ? BLX_NODE_HOST_LOOP : BLX_NODE_NO_THREADS);
	print_size("idle");
	hold_all(0);
	until_ns = host_now_ns() + for_ms * 1000000;
	cpu_ns = host_cpu_ns();
	host.longest_cpu_ns = 0;
	while (host_now_ns() < until_ns) {
		host_turn(&host);
	}
	print_size("held");
	printf("the loop: %.1f %% of a CPU; its longest turn: %.1f ms of CPU time\n",
		(double)(host_cpu_ns() - cpu_ns) / (double)for_ms / 1e4,
		(double)host.longest_cpu_ns / 1e6);
	stop();
}
