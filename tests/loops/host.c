/* SPDX-License-Identifier: Apache-2.0 */
#include "host.h"

#include "support/port.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define PENDING 1

blx_error host_error = BLX_ERROR_INIT;

void host_fail(const char *file, int line, const char *condition)
{
	fprintf(stderr, "%s:%d: not true: %s\nlast error: %s\n", file, line, condition,
		host_error.message);
	exit(1);
}

static uint64_t clock_ns(clockid_t clock)
{
	struct timespec now;

	CHECK(clock_gettime(clock, &now) == 0);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

uint64_t host_now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

uint64_t host_cpu_ns(void)
{
	return clock_ns(CLOCK_THREAD_CPUTIME_ID);
}

unsigned host_setting(const char *name, unsigned fallback)
{
	const char *text = getenv(name);

	return text != NULL ? (unsigned)strtoul(text, NULL, 10) : fallback;
}

void host_found(struct host *host, const char *dir, int count, const char *address_host)
{
	static const char *const names[HOST_MEMBERS_MAX] = {"a", "b", "c", "d", "e"};
	char addresses[HOST_MEMBERS_MAX][64];
	char pins[HOST_MEMBERS_MAX][BLX_PIN_SIZE];
	blx_member members[HOST_MEMBERS_MAX];
	blx_init_opts init = BLX_INIT_OPTS_INIT;

	*host = (struct host){.count = count, .opts = BLX_NODE_OPTS_INIT};
	host->opts.flags = BLX_NODE_NO_THREADS;
	for (int i = 0; i < count; i++) {
		(void)snprintf(host->dirs[i], sizeof host->dirs[i], "%s/%s", dir, names[i]);
		(void)snprintf(
			addresses[i], sizeof addresses[i], "%s:%u", address_host, free_port());
		CHECK(blx_node_key(host->dirs[i], pins[i], &host_error) == 0);
		members[i] = (blx_member){names[i], addresses[i], pins[i]};
	}
	init.members = members;
	init.members_count = (size_t)count;
	for (int i = 0; i < count; i++) {
		init.data_dir = host->dirs[i];
		init.name = names[i];
		CHECK(blx_cluster_init(&init, &host_error) == 0);
	}
}

void host_start(struct host *host, int i)
{
	host->opts.data_dir = host->dirs[i];
	CHECK(blx_node_create(&host->opts, &host->nodes[i], &host_error) == 0);
	CHECK(blx_node_start(host->nodes[i], &host_error) == 0);
}

void host_start_all(struct host *host)
{
	for (int i = 0; i < host->count; i++) {
		host_start(host, i);
	}
}

static void process(struct host *host, int i)
{
	uint64_t cpu_ns = host_cpu_ns();
	uint64_t ns = host_now_ns();
	int rv = blx_node_process(host->nodes[i]);

	cpu_ns = host_cpu_ns() - cpu_ns;
	ns = host_now_ns() - ns;
	host->longest_cpu_ns = cpu_ns > host->longest_cpu_ns ? cpu_ns : host->longest_cpu_ns;
	host->longest_ns = ns > host->longest_ns ? ns : host->longest_ns;
	CHECK(rv >= 0);
	if (rv == BLX_NODE_ENDED) {
		cpu_ns = host_cpu_ns();
		blx_node_free(host->nodes[i]);
		host->free_cpu_ns = host_cpu_ns() - cpu_ns;
		host->nodes[i] = NULL;
	}
}

static int client_left_ms(const struct host *host)
{
	uint64_t now_ns = host_now_ns();

	return host->client == NULL ? HOST_LONG_MS
	       : host->client_due_ns > now_ns
		       ? (int)((host->client_due_ns - now_ns + 999999) / 1000000)
		       : 0;
}

static void process_client(struct host *host)
{
	int ms;

	CHECK(blx_client_process(host->client) == 0);
	ms = blx_client_timeout_ms(host->client);
	host->client_due_ns = host_now_ns() + (uint64_t)(ms >= 0 ? ms : 2 * HOST_LONG_MS) * 1000000;
}

void host_turn(struct host *host)
{
	struct pollfd fds[HOST_MEMBERS_MAX + 1];
	int timeout = client_left_ms(host) < HOST_LONG_MS ? client_left_ms(host) : HOST_LONG_MS;

	for (int i = 0; i < host->count; i++) {
		int ms = blx_node_timeout_ms(host->nodes[i]);

		fds[i] = (struct pollfd){.fd = blx_node_fd(host->nodes[i]), .events = POLLIN};
		timeout = ms >= 0 && ms < timeout ? ms : timeout;
	}
	fds[host->count] = (struct pollfd){.fd = blx_client_fd(host->client), .events = POLLIN};
	CHECK(poll(fds, (nfds_t)host->count + 1, timeout) > 0 || timeout < HOST_LONG_MS);
	if (fds[host->count].revents != 0 || client_left_ms(host) == 0) {
		process_client(host);
	}
	for (int i = 0; i < host->count; i++) {
		if (fds[i].revents != 0 || blx_node_timeout_ms(host->nodes[i]) == 0) {
			process(host, i);
		}
	}
}

static void keep(int code, const blx_error *error, void *data)
{
	host_error = *error;
	*(int *)data = code;
}

void host_stop(struct host *host, int i)
{
	int code = PENDING;

	CHECK(blx_node_stop_async(host->nodes[i], HOST_LONG_MS, keep, &code, &host_error) == 0);
	while (host->nodes[i] != NULL) {
		host_turn(host);
	}
	CHECK(code == 0);
}

void host_stop_all(struct host *host)
{
	for (int i = 0; i < host->count; i++) {
		if (host->nodes[i] != NULL) {
			host_stop(host, i);
		}
	}
}

blx_node_state host_state(struct host *host, int i)
{
	blx_node_state state = BLX_NODE_STATE_INIT;

	CHECK(blx_node_state_get(host->nodes[i], &state) == 0);
	return state;
}

int host_leader(struct host *host)
{
	for (;;) {
		for (int i = 0; i < host->count; i++) {
			if (host->nodes[i] != NULL && host_state(host, i).is_leader) {
				return i;
			}
		}
		host_turn(host);
	}
}

static void on_committed(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	blx_txn_result_free(result);
	keep(code, error, data);
}

void host_commit(struct host *host, int i, const blx_txn *txn)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int code = PENDING;

	opts.timeout_ms = HOST_LONG_MS;
	CHECK(blx_txn_commit_async(blx_node_client(host->nodes[i]), txn, &opts, on_committed, &code,
		      NULL, &host_error) == 0);
	while (code == PENDING) {
		host_turn(host);
	}
	CHECK(code == 0);
}

void host_put(struct host *host, int i, const char *path)
{
	blx_txn *txn = NULL;

	CHECK(blx_txn_create(&txn) == 0 && blx_txn_put(txn, path, "1", 1) == 0);
	host_commit(host, i, txn);
	blx_txn_free(txn);
}
