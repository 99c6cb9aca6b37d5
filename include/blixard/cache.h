/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client-side cache of values, for a client that talks to a member in another process. In
 * the member's own process a plain read is cheaper than a cache lookup.
 *
 * The cache keeps each value it reads for the time to live. It drops the value earlier when
 * a watch reports a change.
 *
 * blx_cache_get() returns a value that was current at some moment within the time to live
 * before the call. Entries never outlive their time to live, even if the watch is late or
 * disconnected. Absent paths are cached too. In a follower or a demoted cluster (region.h), the
 * value was current in that cluster, which may be far behind the primary.
 */
#ifndef BLIXARD_CACHE_H
#define BLIXARD_CACHE_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_cache blx_cache;

typedef struct blx_cache_opts {
	size_t size;
	uint32_t ttl_ms;     /* default 5000 */
	size_t bytes_max;    /* limit for cached paths and values; default 16 MiB */
	uint32_t timeout_ms; /* for each read; default BLX_TIMEOUT_DEFAULT_MS */
} blx_cache_opts;

#define BLX_CACHE_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_cache_opts), 0, 0, 0                                                    \
	}
BLX_API void blx_cache_opts_init(blx_cache_opts *opts);

/* Opens a cache for the paths that match pattern (see watch.h). Other paths are read
 * through and not cached. pattern and opts (may be NULL) are borrowed until return, the
 * client until blx_cache_free(). Fails with the codes of blx_watch_open(). */
BLX_API int blx_cache_open(blx_client *client, const char *pattern, const blx_cache_opts *opts,
	blx_cache **ret_cache, blx_error *error);
BLX_API void blx_cache_free(blx_cache *cache); /* Frees the cache. NULL is allowed. */

/* Like blx_get_consistent(), but answers from the cache where possible. The caller owns the
 * reference *ret_value. Safe from any thread. A miss blocks, so it fails with BLX_EINVAL in a
 * callback, and on the thread of the host's loop. */
BLX_API int blx_cache_get(
	blx_cache *cache, const char *path, blx_value **ret_value, blx_error *error);

typedef struct blx_cache_stats {
	size_t size;
	uint64_t hits;
	uint64_t misses;
	uint64_t invalidated; /* entries dropped because of a change */
	uint64_t entries;     /* cached now; bytes is their size */
	uint64_t bytes;
} blx_cache_stats;

#define BLX_CACHE_STATS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_cache_stats), 0, 0, 0, 0, 0                                             \
	}
BLX_API void blx_cache_stats_init(blx_cache_stats *stats);

/* Returns the counters of the cache. The caller must set ret_stats->size. BLX_EINVAL: size is not
 * set. BLX_EFORK: the cache was opened before a fork(). */
BLX_API int blx_cache_stats_get(blx_cache *cache, blx_cache_stats *ret_stats);

#ifdef __cplusplus
}
#endif

#endif
