/* SPDX-License-Identifier: Apache-2.0 */
/* A member that is opened and closed again and again leaves nothing behind. BLX_CYCLES sets how
 * often. */
#include "cases.h"
#include "host.h"

#include <dirent.h>
#include <malloc.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* Until then, the libraries fill their caches. */
#define WARM_CYCLES 10

/* Libraries allocate some KiB once, at a time that varies. The smallest leak exceeds this after
 * 1024 cycles. run.py turns off the cache of malloc(), which would count as used. */
#define HEAP_SLACK (32 * 1024)

/* Half of a stack. */
#define MAPPED_SLACK_KB 4096

static atomic_long blocks; /* of this library and libraft */

static void *count_realloc(void *old, size_t size, void *data)
{
	void *block = realloc(old, size);

	blocks += old == NULL && block != NULL;
	return block;
}

static void *count_malloc(size_t size, void *data)
{
	return count_realloc(NULL, size, data);
}

static void count_free(void *block, void *data)
{
	blocks -= block != NULL;
	free(block);
}

struct usage {
	long blocks;
	long heap; /* bytes of all libraries */
	long mapped_kb;
	long descriptors;
};

static long entries_of(const char *path)
{
	DIR *dir = opendir(path);
	long count = 0;

	CHECK(dir != NULL);
	while (readdir(dir) != NULL) {
		count++;
	}
	(void)closedir(dir);
	return count;
}

static struct usage usage_now(void)
{
	struct mallinfo2 heap = mallinfo2();
	struct usage usage = {.blocks = blocks,
		.heap = (long)(heap.uordblks + heap.hblkhd),
		.descriptors = entries_of("/proc/self/fd")};
	FILE *status = fopen("/proc/self/status", "r");
	char line[256];

	CHECK(status != NULL);
	while (fgets(line, sizeof line, status) != NULL) {
		(void)sscanf(line, "VmSize: %ld", &usage.mapped_kb);
	}
	(void)fclose(status);
	usage.mapped_kb -= (long)(heap.arena / 1024);
	return usage;
}

static void cycle(struct host *host, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		host_start(host, 0);
		host_put(host, 0, "/a");
		/* Most stops cancel a snapshot. Some must end, or each start would replay more. */
		while (i % 20 == 0 && blx_node_timeout_ms(host->nodes[0]) == 0) {
			host_turn(host);
		}
		host_stop(host, 0);
	}
}

static void leaves_nothing(struct host *host, uint32_t flags, unsigned count)
{
	struct usage before;
	struct usage after;

	host->opts.flags = flags;
	cycle(host, WARM_CYCLES);
	before = usage_now();
	cycle(host, count);
	after = usage_now();
	printf("%u cycles with flags %u: %+ld blocks, %+ld bytes, %+ld KiB mapped, "
	       "%+ld descriptors\n",
		count, flags, after.blocks - before.blocks, after.heap - before.heap,
		after.mapped_kb - before.mapped_kb, after.descriptors - before.descriptors);
	CHECK(after.blocks == before.blocks);
	CHECK(after.descriptors == before.descriptors);
	CHECK(after.heap - before.heap < HEAP_SLACK);
	/* The C library keeps stacks and arenas of threads that have ended. */
	CHECK(flags != BLX_NODE_NO_THREADS || after.mapped_kb - before.mapped_kb < MAPPED_SLACK_KB);
}

void case_cycles(const char *dir)
{
	blx_allocator allocator = {sizeof allocator, count_malloc, count_realloc, count_free, NULL};
	unsigned count = host_setting("BLX_CYCLES", 20);
	struct host host;

	CHECK(blx_allocator_set(&allocator) == 0);
	host_found(&host, dir, 1, "127.0.0.1");
	host.opts.election_timeout_ms = 100;
	host.opts.snapshot_entries = 16;
	host.opts.segment_bytes = 256 * 1024;
	leaves_nothing(&host, BLX_NODE_NO_THREADS, count);
	leaves_nothing(&host, BLX_NODE_HOST_LOOP, count / 10 + 1);
}
