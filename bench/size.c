/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a large store costs a member: memory, the start after a crash, a read by the program that
 * has the member, and the removal of subtrees.
 *
 *	size DIR [KEYS]
 *
 * A first process fills the store with values of 256 bytes in random order, and ends without a
 * stop. This one then starts the member. Prints one line of JSON for each figure. KEYS: 10^6 by
 * default.
 */
#include "clock.h"
#include "reads.h"
#include "support/port.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define VALUE_LEN 256
#define BATCH     500
#define IN_DIR    8000 /* one transaction can remove that many */
#define PATH_SIZE BENCH_READ_PATH_SIZE
#define READS     500000 /* in a round; the keys of fewer would stay in the cache */
#define ROUNDS    5

/* By then a member that is not written to has taken a snapshot. */
#define REST_S 12

/* A snapshot that began before a delete holds its values. It writes more keys than this. */
#define SNAPSHOT_KEYS_PER_S 100000

static char data_dir[400];
static blx_node *node;
static blx_client *client;

__attribute__((noreturn)) static void die(const char *what, const blx_error *error)
{
	fprintf(stderr, "bench: %s: %s\n", what, error->message);
	exit(1);
}

static void path_of(unsigned i, char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "/bench/%04u/%07u", i / IN_DIR, i);
}

static double resident_mb(void)
{
	FILE *file = fopen("/proc/self/statm", "r");
	unsigned long pages = 0;

	if (file == NULL || fscanf(file, "%*u %lu", &pages) != 1) {
		fprintf(stderr, "bench: /proc/self/statm is not readable\n");
		exit(1);
	}
	(void)fclose(file);
	return (double)pages * (double)sysconf(_SC_PAGESIZE) / 1e6;
}

/* Returns after the first linearizable read. */
static void begin(void)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv;

	opts.data_dir = data_dir;
	opts.election_timeout_ms = 200;
	if (blx_node_create(&opts, &node, &error) != 0 || blx_node_start(node, &error) != 0) {
		die("start", &error);
	}
	client = blx_node_client(node);
	rv = blx_get_consistent(client, "/absent", NULL, &value, NULL, &error);
	if (rv != BLX_ENOENT) {
		die("read", &error);
	}
}

/* ---- filling ------------------------------------------------------------------------- */

/* Returns the numbers below count in random order. */
static unsigned *shuffled(unsigned count)
{
	unsigned *numbers = malloc(count * sizeof *numbers);
	unsigned i;

	for (i = 0; i < count; i++) {
		unsigned k = (unsigned)(random() % (i + 1));

		numbers[i] = numbers[k];
		numbers[k] = i;
	}
	return numbers;
}

static void put_batch(const unsigned *numbers, unsigned count)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char value[VALUE_LEN];
	char path[PATH_SIZE];
	blx_batch *batch;
	unsigned i;

	if (blx_batch_create(&batch) != 0) {
		exit(1);
	}
	memset(value, 'x', sizeof value);
	for (i = 0; i < count; i++) {
		path_of(numbers[i], path);
		(void)blx_batch_put(batch, path, value, sizeof value);
	}
	opts.timeout_ms = 60000;
	if (blx_batch_commit(client, batch, &opts, NULL, &error) != 0) {
		die("fill", &error);
	}
	blx_batch_free(batch);
}

static void fill(unsigned keys)
{
	char address[32];
	blx_member member = {"a", address};
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	unsigned *numbers = shuffled(keys);
	unsigned i;

	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	init.data_dir = data_dir;
	init.name = "a";
	init.members = &member;
	init.members_count = 1;
	if (blx_cluster_init(&init, &error) != 0) {
		die("init", &error);
	}
	begin();
	for (i = 0; i < keys; i += BATCH) {
		put_batch(numbers + i, keys - i < BATCH ? keys - i : BATCH);
	}
	free(numbers);
	printf("{\"what\":\"size\",\"keys\":%u,\"value_len\":%d,\"resident_mb\":%.0f", keys,
		VALUE_LEN, resident_mb());
	(void)sleep(REST_S);
	printf(",\"rested_mb\":%.0f}\n", resident_mb());
}

static void fill_in_child(unsigned keys)
{
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		fill(keys);
		(void)fflush(stdout);
		_exit(0);
	}
	if (child < 0 || waitpid(child, &status, 0) != child || status != 0) {
		fprintf(stderr, "bench: the process that fills the store has failed\n");
		exit(1);
	}
}

/* ---- what the store costs ---------------------------------------------------------------- */

static void bench_start(unsigned keys)
{
	uint64_t began = bench_ns();
	uint64_t cpu = bench_cpu_ns();

	begin();
	printf("{\"what\":\"start\",\"keys\":%u,\"ms\":%.0f,\"cpu_ms\":%.0f,\"resident_mb\":%.0f}"
	       "\n",
		keys, (double)(bench_ns() - began) / 1e6, (double)(bench_cpu_ns() - cpu) / 1e6,
		resident_mb());
}

static unsigned median_read_ns(const struct bench_reads *reads, unsigned threads)
{
	uint32_t ns[ROUNDS];
	unsigned round;

	for (round = 0; round < ROUNDS; round++) {
		ns[round] = (uint32_t)bench_read_ns(reads, threads);
	}
	return bench_permille(ns, ROUNDS, 500);
}

static void bench_get(unsigned keys)
{
	char(*paths)[PATH_SIZE] = calloc(READS, sizeof *paths);
	struct bench_reads reads = {client, paths, READS};
	unsigned i;

	if (paths == NULL) {
		fprintf(stderr, "bench: out of memory for the paths\n");
		exit(1);
	}
	for (i = 0; i < READS; i++) {
		path_of((unsigned)random() % keys, paths[i]);
	}
	printf("{\"what\":\"local get\",\"keys\":%u,\"ns\":%u,\"two_threads_ns\":%u,"
	       "\"miss_ns\":%.0f}\n",
		keys, median_read_ns(&reads, 1), median_read_ns(&reads, 2),
		bench_miss_ns((size_t)keys * VALUE_LEN));
	free(paths); /* or they would count as the member's memory */
}

static void bench_delete(unsigned keys)
{
	blx_error error = BLX_ERROR_INIT;
	unsigned dirs = (keys + IN_DIR - 1) / IN_DIR;
	uint64_t cpu = bench_cpu_ns();
	uint64_t longest = 0;
	char path[PATH_SIZE];
	unsigned i;

	for (i = 0; i < dirs; i++) {
		uint64_t began = bench_ns();
		blx_txn_result *result;
		blx_txn *txn;

		(void)snprintf(path, sizeof path, "/bench/%04u", i);
		if (blx_txn_create(&txn) != 0 || blx_txn_delete_tree(txn, path) != 0 ||
			blx_txn_commit(client, txn, NULL, &result, &error) != 0) {
			die("delete", &error);
		}
		blx_txn_result_free(result);
		blx_txn_free(txn);
		began = bench_ns() - began;
		longest = began > longest ? began : longest;
	}
	printf("{\"what\":\"delete subtrees\",\"keys\":%u,\"transactions\":%u,\"longest_ms\":%.1f,"
	       "\"cpu_ms\":%.0f",
		keys, dirs, (double)longest / 1e6, (double)(bench_cpu_ns() - cpu) / 1e6);
	(void)sleep(keys / SNAPSHOT_KEYS_PER_S);
	printf(",\"resident_mb\":%.0f}\n", resident_mb());
}

int main(int argc, char **argv)
{
	unsigned keys = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 1000000;

	if (argc < 2 || keys == 0) {
		fprintf(stderr, "usage: %s DIR [KEYS]\n", argv[0]);
		return 2;
	}
	(void)snprintf(data_dir, sizeof data_dir, "%s/a", argv[1]);
	fill_in_child(keys);
	bench_start(keys);
	bench_get(keys);
	bench_delete(keys);
	(void)blx_node_stop(node, 0, NULL);
	blx_node_free(node);
	return 0;
}
