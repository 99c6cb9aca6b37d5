/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cache. Entries are stored by path and ordered by last use. Each lookup first processes
 * the changes that a watch has reported. An entry's TTL counts from the start of its read.
 * The read is linearizable, so its result was still true after that moment.
 */
#include <blixard/cache.h>

#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "core/base/error.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/table.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/kv/pattern.h"

#include <blixard/watch.h>
#include <pthread.h>
#include <string.h>

#define TTL_DEFAULT_MS 5000
/* Minimum interval between attempts to reopen the watch. */
#define RETRY_MS      1000

#define BYTES_DEFAULT ((size_t)16 * 1024 * 1024)

struct entry {
	struct blx__table_link link;
	struct blx__list use;
	blx_value *value; /* owned reference; NULL: the path has no value */
	int code;         /* if value is NULL: BLX_ENOENT or BLX_ENOVALUE */
	uint64_t until_ns;
	uint64_t revision; /* revision of the store at the read */
	size_t bytes;
	char path[]; /* in the store's own form */
};

struct blx_cache {
	pthread_mutex_t lock; /* for all fields below, except constants */
	blx_client *client;   /* borrowed */
	char *text;           /* owned; text of the pattern */
	struct blx__pattern pattern;
	uint64_t ttl_ns;
	size_t bytes_max;
	uint32_t timeout_ms;
	blx_watch *watch; /* owned; NULL: it has ended and must be reopened */
	uint64_t seen;    /* greatest revision that the watch has reported, of any group */
	uint64_t events;  /* number of its events */
	struct blx__table table;
	struct blx__list used; /* least recently used first */
	size_t absent;         /* number of entries without a value */
	uint64_t retry_ns;     /* earliest time to reopen the watch */
	size_t bytes;
	uint64_t hits;
	uint64_t misses;
	uint64_t invalidated;
};

void blx_cache_opts_init(blx_cache_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_cache_opts)BLX_CACHE_OPTS_INIT;
	}
}

void blx_cache_stats_init(blx_cache_stats *stats)
{
	if (stats != NULL) {
		*stats = (blx_cache_stats)BLX_CACHE_STATS_INIT;
	}
}

static struct entry *entry_of(struct blx__table_link *link)
{
	return blx__container_of(link, struct entry, link);
}

static uint64_t hash_of(const char *path)
{
	return blx__table_hash(path, strlen(path));
}

/* ---- entries, under the lock ---------------------------------------------------- */

static struct entry *entry_find(const struct blx_cache *cache, const char *path)
{
	struct blx__table_link *link = blx__table_find(&cache->table, hash_of(path));

	while (link != NULL && strcmp(entry_of(link)->path, path) != 0) {
		link = blx__table_find_next(link);
	}
	return link != NULL ? entry_of(link) : NULL;
}

static void entry_drop(struct blx_cache *cache, struct entry *entry)
{
	cache->bytes -= entry->bytes;
	cache->absent -= entry->value == NULL;
	blx__table_remove(&cache->table, &entry->link);
	blx__list_remove(&entry->use);
	blx_value_free(entry->value);
	blx__free(entry);
}

static void drop_all(struct blx_cache *cache)
{
	while (!blx__list_empty(&cache->used)) {
		entry_drop(cache, blx__container_of(cache->used.next, struct entry, use));
	}
}

/* Stores a result. If out of memory, the path is just read again next time. */
static void entry_keep(struct blx_cache *cache, const struct entry *read, const char *path)
{
	size_t size = strlen(path) + 1;
	size_t bytes = sizeof(struct entry) + size +
		       (read->value != NULL ? blx_value_len(read->value) : 0);
	struct entry *entry = entry_find(cache, path);

	if (entry != NULL) {
		entry_drop(cache, entry);
	}
	if (bytes > cache->bytes_max) {
		return;
	}
	entry = blx__malloc(sizeof *entry + size);
	if (entry == NULL) {
		return;
	}
	*entry = *read;
	memcpy(entry->path, path, size);
	entry->bytes = bytes;
	if (blx__table_add(&cache->table, &entry->link, hash_of(path)) != 0) {
		blx__free(entry);
		return;
	}
	if (entry->value != NULL) {
		(void)blx_value_ref(entry->value);
	}
	blx__list_init(&entry->use);
	blx__list_push_back(&cache->used, &entry->use);
	cache->bytes += bytes;
	cache->absent += entry->value == NULL;
	while (cache->bytes > cache->bytes_max) {
		entry_drop(cache, blx__container_of(cache->used.next, struct entry, use));
	}
}

/* ---- changes from the watch, under the lock -------------------------------------- */

static void take_event(struct blx_cache *cache, const blx_event *event)
{
	struct entry *entry;

	cache->events++;
	if (event->revision > cache->seen) {
		cache->seen = event->revision;
	}
	if (event->path == NULL) {
		return;
	}
	entry = entry_find(cache, event->path);
	if (entry != NULL && entry->revision < event->revision) {
		entry_drop(cache, entry);
		cache->invalidated++;
	}
}

/* Drops the entries without a value after any change. BLX_ENOENT and BLX_ENOVALUE also depend
 * on the paths below, so the first value in a directory changes the result for the directory. */
static void drop_absent(struct blx_cache *cache)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &cache->used) {
		struct entry *entry = blx__container_of(link, struct entry, use);

		if (entry->value == NULL && entry->revision < cache->seen) {
			entry_drop(cache, entry);
			cache->invalidated++;
		}
	}
}

static int watch_open(struct blx_cache *cache, blx_error *error)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;

	opts.flags = BLX_WATCH_NO_VALUES;
	opts.timeout_ms = cache->timeout_ms;
	return blx_watch_open(cache->client, cache->text, &opts, &cache->watch, error);
}

/* Processes the reported changes. If the watch has ended, drops all entries. */
static void follow(struct blx_cache *cache)
{
	blx_event event = BLX_EVENT_INIT;
	uint64_t events = cache->events;
	int rv = 0;

	while (cache->watch != NULL && (rv = blx_watch_next(cache->watch, 0, &event, NULL)) == 0) {
		take_event(cache, &event);
	}
	if (cache->events != events && cache->absent > 0) {
		drop_absent(cache);
	}
	if (cache->watch != NULL && rv != BLX_ETIMEOUT) {
		blx_watch_free(cache->watch);
		cache->watch = NULL;
		drop_all(cache);
	}
}

/* ---- reading -------------------------------------------------------------------- */

struct want {
	char path[BLX__PATH_TEXT_SIZE]; /* in the store's own form */
	bool kept;                      /* the path matches the cache's pattern */
	uint64_t events;                /* of the cache, before the read */
};

static int want_of(
	const struct blx_cache *cache, const char *path, struct want *want, blx_error *error)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t key_len;
	bool dir;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_EINVAL, "cache: no path given");
	}
	rv = blx__path_parse(path, strlen(path), key, &key_len, &dir, error);
	if (rv == 0) {
		(void)blx__path_format(key, key_len, want->path);
		want->kept = blx__pattern_matches(&cache->pattern, key, key_len);
	}
	return rv;
}

static int told_absent(int code, const char *path, blx_error *error)
{
	return blx__error_set(error, code,
		code == BLX_ENOVALUE ? "%s: no value there, only children" : "%s: not found", path);
}

/* Looks up a path. Returns true if it is cached; *ret_code is then the result. */
static bool look(
	struct blx_cache *cache, const struct want *want, blx_value **ret_value, int *ret_code)
{
	struct entry *entry = entry_find(cache, want->path);

	if (entry != NULL && blx__client_now_ns() >= entry->until_ns) {
		entry_drop(cache, entry);
		entry = NULL;
	}
	if (entry == NULL) {
		cache->misses++;
		return false;
	}
	cache->hits++;
	blx__list_remove(&entry->use);
	blx__list_push_back(&cache->used, &entry->use);
	*ret_code = entry->code;
	if (entry->value != NULL) {
		*ret_value = blx_value_ref(entry->value);
	}
	return true;
}

/* Stores a result, unless a change was reported during the read. That change may concern this
 * value. The revision alone cannot say that, because it may be of another group. */
static void keep_read(struct blx_cache *cache, const struct want *want, const struct entry *read,
	bool was_watched)
{
	(void)pthread_mutex_lock(&cache->lock);
	if (was_watched && cache->watch != NULL &&
		(cache->events == want->events || cache->seen <= read->revision)) {
		entry_keep(cache, read, want->path);
	}
	(void)pthread_mutex_unlock(&cache->lock);
}

static int read_through(struct blx_cache *cache, const struct want *want, bool watched,
	blx_value **ret_value, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	struct entry read = {.until_ns = blx__client_now_ns() + cache->ttl_ns};
	int rv;

	opts.timeout_ms = cache->timeout_ms;
	rv = blx_get_consistent(cache->client, want->path, &opts, &read.value, &info, error);
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_ENOVALUE) {
		return rv;
	}
	read.code = rv;
	read.revision = info.revision;
	if (want->kept) {
		keep_read(cache, want, &read, watched);
	}
	*ret_value = read.value;
	return rv;
}

int blx_cache_get(blx_cache *cache, const char *path, blx_value **ret_value, blx_error *error)
{
	BLX__ENTER(error);

	struct want want;
	bool watched;
	bool found;
	int code = 0;
	int rv;

	if (cache == NULL || ret_value == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "cache: cache and ret_value must not be NULL");
	}
	if (blx__client_forked(cache->client)) {
		/* returns BLX_EFORK with its message */
		return blx__client_may_wait(cache->client, error);
	}
	rv = want_of(cache, path, &want, error);
	if (rv != 0) {
		return rv;
	}
	*ret_value = NULL;
	(void)pthread_mutex_lock(&cache->lock);
	follow(cache);
	if (cache->watch == NULL && blx__client_now_ns() >= cache->retry_ns) {
		/* Without a watch nothing is cached, and every call reads the store. That is the
		 * call which a cancel ends. */
		blx__cancel_hold();
		(void)watch_open(cache, NULL);
		blx__cancel_release();
		cache->retry_ns = blx__client_now_ns() + RETRY_MS * BLX__NS_PER_MS;
	}
	watched = cache->watch != NULL;
	want.events = cache->events;
	found = look(cache, &want, ret_value, &code);
	(void)pthread_mutex_unlock(&cache->lock);
	if (!found) {
		return read_through(cache, &want, watched, ret_value, error);
	}
	return code == 0 ? 0 : told_absent(code, want.path, error);
}

int blx_cache_stats_get(blx_cache *cache, blx_cache_stats *ret_stats)
{
	blx_cache_stats stats = {.size = sizeof stats};

	if (cache == NULL || ret_stats == NULL ||
		BLX__OUT_CHECK(ret_stats, BLX_CACHE_STATS_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	if (blx__client_forked(cache->client)) {
		return BLX_EFORK;
	}
	(void)pthread_mutex_lock(&cache->lock);
	stats.hits = cache->hits;
	stats.misses = cache->misses;
	stats.invalidated = cache->invalidated;
	stats.entries = cache->table.count;
	stats.bytes = cache->bytes;
	(void)pthread_mutex_unlock(&cache->lock);
	BLX__OUT(ret_stats, &stats);
	return 0;
}

/* ---- opening and closing --------------------------------------------------------- */

void blx_cache_free(blx_cache *cache)
{
	if (cache == NULL) {
		return;
	}
	blx_watch_free(cache->watch);
	drop_all(cache);
	blx__table_finish(&cache->table);
	(void)pthread_mutex_destroy(&cache->lock);
	blx__free(cache->text);
	blx__free(cache);
}

static blx_cache *cache_create(blx_client *client, const char *pattern, const blx_cache_opts *opts)
{
	blx_cache *cache = blx__calloc(1, sizeof *cache);

	if (cache == NULL) {
		return NULL;
	}
	blx__list_init(&cache->used);
	(void)pthread_mutex_init(&cache->lock, NULL);
	cache->client = client;
	cache->ttl_ns = (opts->ttl_ms != 0 ? opts->ttl_ms : TTL_DEFAULT_MS) * BLX__NS_PER_MS;
	cache->bytes_max = opts->bytes_max != 0 ? opts->bytes_max : BYTES_DEFAULT;
	cache->timeout_ms = opts->timeout_ms;
	cache->text = blx__strdup(pattern);
	if (cache->text == NULL) {
		blx_cache_free(cache);
		return NULL;
	}
	return cache;
}

int blx_cache_open(blx_client *client, const char *pattern, const blx_cache_opts *user_opts,
	blx_cache **ret_cache, blx_error *error)
{
	BLX__ENTER(error);

	blx_cache_opts opts;
	blx_cache *cache;
	int rv;

	if (client == NULL || pattern == NULL || ret_cache == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "cache: client, pattern and ret_cache must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_CACHE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	cache = cache_create(client, pattern, &opts);
	if (cache == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "cache %.100s: out of memory", pattern);
	}
	rv = blx__pattern_parse(pattern, strlen(pattern), &cache->pattern, error);
	if (rv == 0) {
		rv = watch_open(cache, error);
	}
	if (rv != 0) {
		blx_cache_free(cache);
		return rv;
	}
	*ret_cache = cache;
	return 0;
}
