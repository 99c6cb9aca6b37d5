/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures how fast a cluster writes and reads, and how fast a disk syncs. These functions are in
 * libblixard-ops.
 */
#ifndef BLIXARD_BENCH_H
#define BLIXARD_BENCH_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_BENCH_WRITERS_MAX 4096
#define BLX_BENCH_BYTES_MAX   8388608 /* of the values in flight: writers * value_len */

typedef struct blx_bench_opts {
	size_t size;
	/* Operations in flight; default 1. The client's writes_max must be at least this. */
	uint32_t writers;
	uint32_t value_len;   /* may be 0 */
	uint32_t duration_ms; /* default 5000 */
	uint32_t timeout_ms;  /* of each operation; 0: the client's default */
	int reads;            /* 1: linearizable reads instead of writes */
} blx_bench_opts;

#define BLX_BENCH_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_bench_opts), 0, 0, 0, 0, 0                                              \
	}
BLX_API void blx_bench_opts_init(blx_bench_opts *opts);

typedef struct blx_bench_result {
	size_t size;
	uint64_t done;    /* operations; at least one for each writer */
	uint64_t took_us; /* all of them */
	uint32_t p50_us;
	uint32_t p99_us;
	uint32_t max_us;
	/* With one writer, a p99_us above this is too slow: heartbeats are then delayed, too. */
	uint32_t limit_us;
	char left[48]; /* the path of values that could not be removed; empty: none */
} blx_bench_result;

#define BLX_BENCH_RESULT_INIT                                                                      \
	{                                                                                          \
		sizeof(blx_bench_result), 0, 0, 0, 0, 0, 0,                                        \
		{                                                                                  \
			0                                                                          \
		}                                                                                  \
	}
BLX_API void blx_bench_result_init(blx_bench_result *result);

/*
 * Loads the cluster with values below /blixard-bench, and removes them at the end. Each writer
 * starts its next operation when the last one has ended. opts may be NULL. Set ret_result->size
 * first. The call fails with the first failure of an operation, and sets ret_result->left then too.
 * BLX_ECANCELED: stop_fd, which may be -1, became readable.
 */
BLX_API int blx_bench_run(blx_client *client, const blx_bench_opts *opts, int stop_fd,
	blx_bench_result *ret_result, blx_error *error);

/* Times synchronous writes of 4 KiB to a temporary file in dir, as the log makes them. Ends after
 * duration_ms or 10000 writes. BLX_EINVAL: dir is in memory. BLX_EIO: a write has failed. */
BLX_API int blx_bench_disk(
	const char *dir, uint32_t duration_ms, blx_bench_result *ret_result, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
