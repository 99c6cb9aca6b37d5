/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/pool.h"

#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/mutex.h"

#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#ifndef __has_feature
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#define IS_DEFAULT false
#else
#define IS_DEFAULT true
#endif

#define STEP  8 /* between sizes */
#define SLAB  ((size_t)32 << 10)
#define SLABS 64 /* in a chunk; each has a bit */
#define CHUNK (SLABS * SLAB)

/* A smaller pool takes its memory page by page, as it needs it. */
#define HUGE_FROM_SLABS (4 * SLABS)

/* RESERVE_SLABS empty slabs keep their memory, and one for each RESERVE_PART in use. A chunk that
 * loses some of its memory is no longer a huge page. */
#define RESERVE_SLABS (2 * SLABS)
#define RESERVE_PART  8

struct slab {
	struct blx__list link; /* in pool.partial, unless it is full */
	void *freed;           /* an object that begins with the pointer to the next one */
	uint32_t size;         /* of its objects */
	uint32_t fresh;        /* offset in the chunk of the first object that was never used */
	uint32_t end;          /* offset in the chunk */
	uint32_t used;
};

/* The head of a chunk has those of all its slabs. At the start of each slab they would be 32 KiB
 * apart, and compete for the same few lines of the processor's caches. */
struct chunk {
	struct slab slabs[SLABS];
	struct blx__list
		link;  /* in pool.warm if it has such slabs, or else in pool.cold, or in none */
	uint64_t warm; /* empty slabs that have memory */
	uint64_t cold; /* empty slabs that have none */
};

/* Where the objects of a chunk's first slab begin. */
#define HEAD ((sizeof(struct chunk) + 63) / 64 * 64)

static struct {
	struct blx__mutex mutex;
	struct blx__list partial[BLX__POOL_SIZE_MAX / STEP + 1]; /* slabs with room, by size */
	struct blx__list warm;
	struct blx__list cold;
	size_t used_slabs;
	size_t warm_slabs;
	bool is_preparing;
} pool;

static pthread_once_t once = PTHREAD_ONCE_INIT;
static atomic_bool is_ready; /* pool_init() has run */
static bool is_used = IS_DEFAULT;

static inline void lock(void)
{
	blx__mutex_lock(&pool.mutex);
}

static inline void unlock(void)
{
	blx__mutex_unlock(&pool.mutex);
}

static void pool_init(void)
{
	size_t i;

	for (i = 0; i < sizeof pool.partial / sizeof pool.partial[0]; i++) {
		blx__list_init(&pool.partial[i]);
	}
	blx__list_init(&pool.warm);
	blx__list_init(&pool.cold);
	(void)pthread_atfork(lock, unlock, unlock);
	atomic_store_explicit(&is_ready, true, memory_order_release);
}

/* ---- chunks ---------------------------------------------------------------------- */

static struct chunk *chunk_of(const void *inside)
{
	return (void *)((uintptr_t)inside - (uintptr_t)inside % CHUNK);
}

static unsigned count_of(uint64_t slabs)
{
	return (unsigned)__builtin_popcountll(slabs);
}

/* Changes which slabs of the chunk are empty. */
static void chunk_set(struct chunk *chunk, uint64_t warm, uint64_t cold)
{
	PRE((warm & cold) == 0);

	if ((chunk->warm | chunk->cold) != 0) {
		blx__list_remove(&chunk->link);
	}
	pool.warm_slabs = pool.warm_slabs - count_of(chunk->warm) + count_of(warm);
	chunk->warm = warm;
	chunk->cold = cold;
	if ((warm | cold) != 0) {
		blx__list_push_back(warm != 0 ? &pool.warm : &pool.cold, &chunk->link);
	}
}

/* Returns zeroed memory, aligned to its size. Touches it, which takes long for a huge page. */
static struct chunk *chunk_map(bool is_huge)
{
	uint8_t *area =
		mmap(NULL, 2 * CHUNK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct chunk *chunk;
	size_t before;

	if (area == MAP_FAILED) {
		return NULL;
	}
	/* Areas are placed downwards, so the upper part joins the last chunk's mapping. */
	before = CHUNK - (uintptr_t)area % CHUNK;
	(void)munmap(area, before);
	if (before < CHUNK) {
		(void)munmap(area + before + CHUNK, CHUNK - before);
	}
	chunk = (void *)(area + before);
	if (is_huge) {
		(void)madvise(chunk, CHUNK, MADV_HUGEPAGE);
	}
	blx__list_init(&chunk->link);
	return chunk;
}

/* Adds a chunk. Lets the mutex go meanwhile. Returns false if the system has no memory. */
static bool grow(void)
{
	bool is_huge = pool.used_slabs >= HUGE_FROM_SLABS;
	struct chunk *chunk;

	unlock();
	chunk = chunk_map(is_huge);
	lock();
	if (chunk != NULL) {
		chunk_set(chunk, is_huge ? UINT64_MAX : 0, is_huge ? 0 : UINT64_MAX);
	}
	return chunk != NULL;
}

/* Gives back the whole pages between two offsets. A page may be larger than a slab, and the kernel
 * would also clear the rest of a page in which the range ends. */
static void pages_release(struct chunk *chunk, size_t begin, size_t end)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);

	begin = (begin + page - 1) / page * page;
	end = end / page * page;
	if (end > begin) {
		(void)madvise((uint8_t *)chunk + begin, end - begin, MADV_DONTNEED);
	}
}

/* Gives back the memory of these slabs, except for that of the chunk's head. */
static void slabs_release(struct chunk *chunk, uint64_t slabs)
{
	unsigned begin = 1;
	unsigned end;

	(void)madvise(chunk, CHUNK, MADV_NOHUGEPAGE); /* or the kernel would fill it again */
	for (; begin < SLABS; begin = end + 1) {
		for (end = begin; end < SLABS && (slabs >> end & 1) != 0; end++) {
		}
		pages_release(chunk, begin * SLAB, end * SLAB);
	}
}

/* Gives back the empty slabs of a chunk. Lets the mutex go meanwhile; they count as used until
 * then.
 */
static void shrink(struct chunk *chunk)
{
	uint64_t warm = chunk->warm;

	PRE(warm != 0);

	if ((warm | chunk->cold) != UINT64_MAX) {
		chunk_set(chunk, 0, chunk->cold);
		unlock();
		slabs_release(chunk, warm);
		lock();
		chunk_set(chunk, chunk->warm, chunk->cold | warm);
	}
	if ((chunk->warm | chunk->cold) == UINT64_MAX) {
		chunk_set(chunk, 0, 0);
		unlock();
		(void)munmap(chunk, CHUNK);
		lock();
	}
}

/* ---- slabs ----------------------------------------------------------------------- */

/* Makes an empty slab one with room for objects of this size. Returns false if there is none. */
static bool slab_begin(size_t size)
{
	struct blx__list *chunks = blx__list_empty(&pool.warm) ? &pool.cold : &pool.warm;
	struct chunk *chunk;
	struct slab *slab;
	uint64_t bit;
	unsigned i;

	if (blx__list_empty(chunks)) {
		return false;
	}
	chunk = blx__container_of(chunks->prev, struct chunk, link);
	i = (unsigned)__builtin_ctzll(chunk->warm != 0 ? chunk->warm : chunk->cold);
	bit = UINT64_C(1) << i;
	chunk_set(chunk, chunk->warm & ~bit, chunk->cold & ~bit);
	pool.used_slabs++;
	slab = &chunk->slabs[i];
	*slab = (struct slab){.size = (uint32_t)size,
		.fresh = (uint32_t)(i == 0 ? HEAD : i * SLAB),
		.end = (uint32_t)((i + 1) * SLAB)};
	blx__list_init(&slab->link);
	blx__list_push_back(&pool.partial[size / STEP], &slab->link);
	return true;
}

/* Adds a slab to the empty list of those with room. Returns false if the system has no memory. */
__attribute__((noinline)) static bool slab_add(size_t size)
{
	const struct blx__list *partial = &pool.partial[size / STEP];

	while (blx__list_empty(partial) && (slab_begin(size) || grow())) {
	}
	return !blx__list_empty(partial);
}

__attribute__((noinline)) static void slab_end(struct slab *slab)
{
	struct chunk *chunk = chunk_of(slab);

	blx__list_remove(&slab->link);
	pool.used_slabs--;
	chunk_set(chunk, chunk->warm | UINT64_C(1) << (slab - chunk->slabs), chunk->cold);
	if ((chunk->warm | chunk->cold) == UINT64_MAX && pool.warm_slabs > RESERVE_SLABS) {
		shrink(chunk);
	}
	if (pool.warm_slabs > RESERVE_SLABS + pool.used_slabs / RESERVE_PART) {
		shrink(blx__container_of(pool.warm.next, struct chunk, link));
	}
}

static inline bool slab_is_full(const struct slab *slab)
{
	return slab->freed == NULL && slab->fresh + slab->size > slab->end;
}

static void *slab_take(struct slab *slab)
{
	void *object = slab->freed;

	PRE(!slab_is_full(slab));

	if (object != NULL) {
		memcpy(&slab->freed, object, sizeof slab->freed);
	} else {
		object = (uint8_t *)chunk_of(slab) + slab->fresh;
		slab->fresh += slab->size;
	}
	slab->used++;
	if (slab_is_full(slab)) {
		blx__list_remove(&slab->link);
	}
	return object;
}

/* ---- objects --------------------------------------------------------------------- */

void *blx__pool_alloc(size_t size, bool *ret_pooled)
{
	struct blx__list *partial;
	void *object = NULL;

	*ret_pooled = is_used && blx__allocator_is_libc() && size > 0 && size <= BLX__POOL_SIZE_MAX;
	if (!*ret_pooled) {
		return blx__malloc(size);
	}
	if (!atomic_load_explicit(&is_ready, memory_order_acquire)) {
		(void)pthread_once(&once, pool_init);
	}
	size = (size + STEP - 1) / STEP * STEP;
	partial = &pool.partial[size / STEP];
	lock();
	if (!blx__list_empty(partial) || slab_add(size)) {
		object = slab_take(blx__container_of(partial->next, struct slab, link));
	}
	unlock();
	return object;
}

void blx__pool_free(void *ptr, bool pooled)
{
	struct slab *slab;

	if (!pooled) {
		blx__free(ptr);
		return;
	}
	slab = &chunk_of(ptr)->slabs[(uintptr_t)ptr % CHUNK / SLAB];
	lock();
	PRE(slab->used > 0 && ptr != slab->freed);
	if (slab_is_full(slab)) {
		blx__list_push_back(&pool.partial[slab->size / STEP], &slab->link);
	}
	memcpy(ptr, &slab->freed, sizeof slab->freed);
	slab->freed = ptr;
	if (--slab->used == 0) {
		slab_end(slab);
	}
	unlock();
}

bool blx__pool_wants_chunk(void)
{
	bool wants;

	if (!is_used || !blx__allocator_is_libc()) {
		return false;
	}
	lock();
	wants = pool.used_slabs >= HUGE_FROM_SLABS && pool.warm_slabs < SLABS &&
		blx__list_empty(&pool.cold) && !pool.is_preparing;
	pool.is_preparing = pool.is_preparing || wants;
	unlock();
	return wants;
}

void blx__pool_prepare(void *unused)
{
	lock();
	PRE(pool.is_preparing);
	if (pool.warm_slabs < SLABS) {
		(void)grow(); /* or the next object that needs it tries again */
	}
	pool.is_preparing = false;
	unlock();
}

void blx__pool_set_on(bool is_on)
{
	is_used = is_on;
}

size_t blx__pool_bytes(void)
{
	size_t slabs;

	lock();
	slabs = pool.used_slabs + pool.warm_slabs;
	unlock();
	return slabs * SLAB;
}
