/* SPDX-License-Identifier: Apache-2.0 */
/* Many asynchronous calls at once: each ends once, and a canceled write tells the truth. */
#include "cases.h"
#include "host.h"

#include <stdio.h>

#define READS 100000

struct call {
	blx_op *op;
	int ends;
	int code;
	int outcome;
};

static struct host host;
static struct call calls[READS];
static int pending;

static void on_end(int code, const blx_error *error, uint64_t revision, void *data)
{
	struct call *call = data;

	if (code != 0 && code != BLX_ECANCELED) {
		host_error = *error;
	}
	call->ends++;
	call->code = code;
	call->outcome = error->outcome;
	pending--;
}

static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	on_end(code, error, 0, data);
}

/* Cancels every second call, a part of them in each turn, so at all stages of their way. */
static void cancel_and_wait(int count)
{
	for (int i = 1; i < count; i += 2) {
		blx_op_cancel(calls[i].op);
		if (i % (count / 16 / 2 * 2) == count / 32 / 2 * 2 + 1) {
			host_turn(&host);
		}
	}
	while (pending > 0) {
		host_turn(&host);
	}
	for (int i = 0; i < count; i++) {
		CHECK(calls[i].ends == 1);
		CHECK(calls[i].code == 0 || (i % 2 == 1 && calls[i].code == BLX_ECANCELED));
		blx_op_free(calls[i].op);
	}
	CHECK(calls[1].code == BLX_ECANCELED);
}

static void reads(blx_client *client)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = HOST_LONG_MS;
	for (; pending < READS; pending++) {
		CHECK(blx_get_async(client, "/a", &opts, on_read, &calls[pending],
			      &calls[pending].op, &host_error) == 0);
	}
	cancel_and_wait(READS);
}

static int write_begin(blx_client *client, int i)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[32];

	opts.timeout_ms = HOST_LONG_MS;
	calls[i] = (struct call){0};
	(void)snprintf(path, sizeof path, "/w/%d", i);
	return blx_put_async(
		client, path, "1", 1, &opts, on_end, &calls[i], &calls[i].op, &host_error);
}

static void writes(blx_client *client, int member)
{
	int counts[3] = {0}; /* applied, not applied, unknown */

	for (; pending < BLX_WRITES_MAX; pending++) {
		CHECK(write_begin(client, pending) == 0);
	}
	CHECK(write_begin(client, BLX_WRITES_MAX) == BLX_EBUSY);
	cancel_and_wait(BLX_WRITES_MAX);
	host_put(&host, member, "/a"); /* the replica then has all that was sent before */
	for (int i = 0; i < BLX_WRITES_MAX; i++) {
		int kind = calls[i].code == 0                            ? 0
			   : calls[i].outcome == BLX_OUTCOME_NOT_APPLIED ? 1
									 : 2;
		blx_value *value = NULL;
		char path[32];
		int code;

		(void)snprintf(path, sizeof path, "/w/%d", i);
		code = blx_get(client, path, NULL, &value, NULL, &host_error);
		blx_value_free(value);
		CHECK(kind == 2 ? calls[i].outcome == BLX_OUTCOME_UNKNOWN
				: code == (kind == 0 ? 0 : BLX_ENOENT));
		counts[kind]++;
	}
	printf("writes: %d applied, %d not applied, %d unknown\n", counts[0], counts[1], counts[2]);
}

void case_flight(const char *dir)
{
	int member;

	host_found(&host, dir, 3, "127.0.0.1");
	host.opts.writes_max = BLX_WRITES_MAX;
	host.opts.election_timeout_ms = 500;
	host_start_all(&host);
	member = host_leader(&host);
	host_put(&host, member, "/a");
	host.longest_cpu_ns = 0;
	reads(blx_node_client(host.nodes[(member + 1) % 3]));
	printf("reads: the longest turn: %.0f ms of CPU\n", (double)host.longest_cpu_ns / 1e6);
	writes(blx_node_client(host.nodes[member]), member);
	host_stop_all(&host);
}
