/* SPDX-License-Identifier: Apache-2.0 */
#include "reads.h"

#include "clock.h"

#include <pthread.h>
#include <stdio.h>

#define THREADS_MAX 8
#define LOADS       2000000

__attribute__((noreturn)) static void die(const char *why)
{
	fprintf(stderr, "bench: local reads: %s\n", why);
	exit(1);
}

static void *read_all(void *data)
{
	const struct bench_reads *reads = data;
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	for (i = 0; i < reads->count; i++) {
		blx_value *value;

		if (blx_get(reads->client, reads->paths[i], NULL, &value, NULL, &error) != 0) {
			die(error.message);
		}
		blx_value_free(value);
	}
	return NULL;
}

double bench_read_ns(const struct bench_reads *reads, unsigned threads)
{
	struct bench_reads parts[THREADS_MAX];
	pthread_t readers[THREADS_MAX];
	unsigned each = reads->count / threads;
	uint64_t began = bench_ns();
	unsigned i;

	for (i = 0; i < threads; i++) {
		parts[i] = (struct bench_reads){reads->client, reads->paths + i * each, each};
		if (pthread_create(&readers[i], NULL, read_all, &parts[i]) != 0) {
			die("no thread can be started");
		}
	}
	for (i = 0; i < threads; i++) {
		(void)pthread_join(readers[i], NULL);
	}
	return (double)(bench_ns() - began) / (each * threads);
}

struct line {
	struct line *volatile next;
	char rest[64 - sizeof(void *)];
};

double bench_miss_ns(size_t bytes)
{
	size_t count = bytes / sizeof(struct line);
	struct line *lines = malloc(bytes);
	struct line *at = lines;
	uint64_t took;
	size_t i;

	if (lines == NULL) {
		die("out of memory");
	}
	lines[0].next = lines;
	for (i = 1; i < count; i++) { /* each goes to a random place of one cycle */
		struct line *before = &lines[(size_t)random() % i];

		lines[i].next = before->next;
		before->next = &lines[i];
	}
	took = bench_ns();
	for (i = 0; i < LOADS; i++) {
		at = at->next;
	}
	took = bench_ns() - took;
	free(lines);
	return (double)took / LOADS;
}
