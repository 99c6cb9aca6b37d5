/* SPDX-License-Identifier: Apache-2.0 */
/* A load on the cluster. Each writer starts its next operation when the last one has ended. */
#ifndef BLX_CLI_LOAD_H
#define BLX_CLI_LOAD_H

#include <blixard/blixard.h>
#include <stdbool.h>
#include <stdint.h>

struct ctx;

/* A load has no more keys than this either, so one transaction can remove them. */
#define LOAD_WRITERS_MAX 4096

/* The values that are under way at once stay within the limits of a connection. */
#define LOAD_BYTES_MAX (8 << 20)

struct load {
	uint64_t writers;
	uint64_t size; /* of each value */
	uint32_t duration_ms;
	bool reads; /* linearizable reads instead of writes */
};

struct load_result {
	uint64_t done; /* at least one for each writer */
	double per_s;
	uint32_t p50_us;
	uint32_t p99_us;
	uint32_t max_us;
};

/* The member that gets the load. */
struct load_member {
	char name[BLX_NAME_SIZE];
	bool leads;
};

/* Reads --duration, if it is given. Returns 0, or the exit code after printing the error. */
int load_duration(const struct ctx *ctx, struct load *load);

/* Connects for this load, and warns of each voter that the member does not reach. From then on
 * SIGINT and SIGTERM only end load_run(). Returns 0, or the exit code after printing the error. */
int load_connect(struct ctx *ctx, const struct load *load, struct load_member *ret_member);

/* Runs the load, and removes its values. --timeout limits each operation. Returns 0, or the exit
 * code of a signal, or that of an error after printing it. */
int load_run(struct ctx *ctx, const struct load *load, struct load_result *ret_result);

/* For other measurements: the time, and the order of times for qsort(). */
uint64_t load_now_us(void);
int load_compare_times(const void *a, const void *b);

#endif
