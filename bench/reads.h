/* SPDX-License-Identifier: Apache-2.0 */
/* Local reads by the threads of a member's own process, and what a cache miss costs beside them. */
#ifndef BLX_BENCH_READS_H
#define BLX_BENCH_READS_H

#include <blixard/blixard.h>

#define BENCH_READ_PATH_SIZE 40

struct bench_reads {
	blx_client *client;
	char (*paths)[BENCH_READ_PATH_SIZE]; /* borrowed; each has a value */
	unsigned count;
};

/* Reads all paths, each of up to 8 threads a part of them. Returns the time that this took, divided
 * by their count. Ends the program if a read fails. */
double bench_read_ns(const struct bench_reads *reads, unsigned threads);

/* Returns the time of a load that depends on the one before, at random places of so much memory. */
double bench_miss_ns(size_t bytes);

#endif
