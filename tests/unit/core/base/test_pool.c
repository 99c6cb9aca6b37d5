/* SPDX-License-Identifier: Apache-2.0 */
/* The pool of small objects. It also runs under the thread sanitizer. */
#include "support/test.h"

#include "core/base/mem.h"
#include "core/base/pool.h"
#include "core/base/rng.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MIB   ((size_t)1 << 20)
#define SIZE  1000
#define COUNT 40000 /* 40 MB */

static void *objects[COUNT];

static size_t large_page; /* the size of a page that the pool finds; 0: the true one */

long __real_sysconf(int name);
long __wrap_sysconf(int name);
int __real_madvise(void *begin, size_t len, int advice);
int __wrap_madvise(void *begin, size_t len, int advice);

long __wrap_sysconf(int name)
{
	return name == _SC_PAGESIZE && large_page != 0 ? (long)large_page : __real_sysconf(name);
}

/* Linux refuses a range that begins within a page, and extends one that ends within a page. */
int __wrap_madvise(void *begin, size_t len, int advice)
{
	size_t page = large_page != 0 ? large_page : 1;

	return (uintptr_t)begin % page != 0
		       ? -1
		       : __real_madvise(begin, (len + page - 1) / page * page, advice);
}

static void begin(void)
{
	blx__pool_set_on(true);
}

static void *take(size_t size)
{
	bool pooled = false;
	void *object = blx__pool_alloc(size, &pooled);

	cr_assert(object != NULL && pooled);
	return memset(object, (int)size, size);
}

static void give(void *object, size_t size)
{
	const uint8_t *bytes = object;

	cr_assert(bytes[0] == (uint8_t)size && memcmp(bytes, bytes + 1, size - 1) == 0);
	blx__pool_free(object, true);
}

static void take_all(void)
{
	size_t i;

	for (i = 0; i < COUNT; i++) {
		objects[i] = take(SIZE);
	}
}

/* Frees the objects, except for each step-th. */
static void thin_out(size_t step)
{
	size_t i;

	for (i = 0; i < COUNT; i++) {
		if (i % step != step - 1) {
			give(objects[i], SIZE);
		}
	}
}

static void give_rest(size_t step)
{
	size_t i;

	for (i = step - 1; i < COUNT; i += step) {
		give(objects[i], SIZE);
	}
}

/* Returns how much of the objects' memory the kernel holds. */
static size_t resident(void)
{
	size_t page = (size_t)__real_sysconf(_SC_PAGESIZE);
	size_t bytes = 0;
	size_t i;

	for (i = 0; i < COUNT; i += 10) {
		unsigned char has = 0;

		(void)mincore((char *)objects[i] - (uintptr_t)objects[i] % page, page, &has);
		bytes += (has & 1u) * 10 * SIZE;
	}
	return bytes;
}

Test(pool, takes_little_more_than_its_objects_and_gives_it_back, .init = begin)
{
	take_all();
	cr_assert_lt(blx__pool_bytes(), (size_t)COUNT * SIZE / 100 * 104 + 2 * MIB);
	cr_assert_eq(resident(), (size_t)COUNT * SIZE);

	thin_out(COUNT + 1);
	cr_assert_leq(blx__pool_bytes(), 4 * MIB);
	cr_assert_leq(resident(), 5 * MIB);
}

Test(pool, gives_memory_back_around_the_objects_that_stay, .init = begin)
{
	take_all();
	thin_out(1000);

	cr_assert_leq(resident(), 8 * MIB);
	give_rest(1000);
}

Test(pool, keeps_objects_that_share_a_large_page_with_an_empty_slab, .init = begin)
{
	large_page = (size_t)64 << 10;
	take_all();
	thin_out(300);

	cr_assert_leq(resident(), 16 * MIB);
	give_rest(300);
}

Test(pool, uses_freed_memory_for_the_same_size_and_for_others, .init = begin)
{
	size_t before;
	size_t i;

	take_all();
	before = blx__pool_bytes();
	thin_out(2);
	for (i = 0; i < COUNT; i += 2) {
		objects[i] = take(SIZE);
	}
	cr_assert_eq(blx__pool_bytes(), before);

	for (i = 0; i < COUNT; i++) {
		give(objects[i], SIZE);
		objects[i] = take(SIZE - 100);
	}
	cr_assert_leq(blx__pool_bytes(), before);
	for (i = 0; i < COUNT; i++) {
		give(objects[i], SIZE - 100);
	}
}

/* Lets its objects grow and shrink in waves. Returns whether none was changed meanwhile. */
static void *churn(void *data)
{
	void **own = data;
	size_t *sizes = calloc(COUNT / 2, sizeof *sizes);
	struct blx__rng rng;
	bool pooled;
	bool is_whole = true;
	size_t i;

	blx__rng_init(&rng, (uint64_t)(own - objects));
	for (i = 0; i < 6 * COUNT / 2; i++) {
		size_t at = i * 7 % (COUNT / 2);
		const uint8_t *old = own[at];

		if (sizes[at] != 0) {
			is_whole &= old[0] == (uint8_t)at && old[sizes[at] - 1] == (uint8_t)at;
			blx__pool_free(own[at], true);
			sizes[at] = 0;
		} else {
			sizes[at] = 1 + (size_t)blx__rng_below(&rng, BLX__POOL_SIZE_MAX);
			own[at] = memset(blx__pool_alloc(sizes[at], &pooled), (int)at, sizes[at]);
		}
	}
	free(sizes);
	return is_whole ? data : NULL;
}

Test(pool, two_threads_never_get_the_same_memory, .init = begin)
{
	pthread_t other;
	void *result;

	cr_assert_eq(pthread_create(&other, NULL, churn, objects + COUNT / 2), 0);
	cr_assert(churn(objects) != NULL);
	cr_assert_eq(pthread_join(other, &result), 0);
	cr_assert(result != NULL);
	cr_assert_leq(blx__pool_bytes(), 4 * MIB);
}

Test(pool, a_pool_that_is_prepared_in_time_never_grows_for_an_object, .init = begin)
{
	unsigned prepared = 0;
	size_t i;

	for (i = 0; i < COUNT; i++) {
		size_t before = blx__pool_bytes();

		objects[i] = take(SIZE);
		cr_assert(prepared == 0 || blx__pool_bytes() == before);
		if (blx__pool_wants_chunk()) {
			cr_assert_not(blx__pool_wants_chunk(), "it asks once");
			blx__pool_prepare(NULL);
			prepared++;
		}
	}
	cr_assert_geq(prepared, 10);
	cr_assert_leq(blx__pool_bytes(), COUNT * SIZE + 6 * MIB);
	for (i = 0; i < COUNT; i++) {
		give(objects[i], SIZE);
	}
}

static void *refuse(size_t size, void *data)
{
	return NULL;
}

Test(pool, leaves_large_objects_and_those_of_a_host_to_the_allocator, .init = begin)
{
	const struct blx__allocator host = {.malloc = refuse};
	void *early = take(SIZE);
	bool pooled = true;
	void *large = blx__pool_alloc(BLX__POOL_SIZE_MAX + 1, &pooled);

	cr_assert(large != NULL && !pooled);
	blx__pool_free(large, pooled);

	blx__allocator_set(&host);
	cr_assert(blx__pool_alloc(SIZE, &pooled) == NULL);
	give(early, SIZE);
	blx__allocator_set(NULL);
}
