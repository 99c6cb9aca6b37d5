/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/freelist.h"

#include "core/base/mem.h"
#include "support/test.h"

#include <pthread.h>
#include <string.h>

#define SIZE    (8 * BLX__FREELIST_STEP - 1)
#define MANY    (2 * BLX__FREELIST_BYTES_MAX / SIZE)
#define THREADS 4

static struct blx__freelist list;

static void end(void)
{
	blx__freelist_finish(&list);
}

static void expect_kept(size_t bytes)
{
	if (BLX__HAS_ASAN) {
		bytes = 0;
	}
	cr_assert_eq(list.bytes, bytes);
}

static void use(size_t size)
{
	void *block = blx__freelist_alloc(&list, size);

	cr_assert_not_null(block);
	memset(block, 1, size);
	blx__freelist_free(&list, block, size);
}

Test(freelist, a_block_serves_all_sizes_of_its_class, .fini = end)
{
	use(BLX__FREELIST_STEP);
	use(2 * BLX__FREELIST_STEP - 1);
	expect_kept(2 * BLX__FREELIST_STEP);
	use(2 * BLX__FREELIST_STEP);
	expect_kept(5 * BLX__FREELIST_STEP);
}

Test(freelist, a_large_block_is_not_kept, .fini = end)
{
	use(BLX__FREELIST_CLASSES * BLX__FREELIST_STEP);
	expect_kept(0);
}

Test(freelist, it_is_bounded_and_follows_a_change_of_sizes, .fini = end)
{
	void *blocks[MANY];

	for (size_t i = 0; i < MANY; i++) {
		blocks[i] = blx__freelist_alloc(&list, SIZE);
	}
	for (size_t i = 0; i < MANY; i++) {
		blx__freelist_free(&list, blocks[i], SIZE);
	}
	expect_kept(BLX__FREELIST_BYTES_MAX);
	use(1);
	expect_kept(BLX__FREELIST_STEP);
}

/* Returns NULL unless another thread has written to a block of this one. */
static void *churn(void *data)
{
	bool is_intact = true;

	for (unsigned i = 0; is_intact && i < 20000; i++) {
		char *block = blx__freelist_alloc(&list, SIZE);

		memcpy(block, data, SIZE);
		blx__freelist_free(&list, blx__freelist_alloc(&list, SIZE), SIZE);
		is_intact = memcmp(block, data, SIZE) == 0;
		blx__freelist_free(&list, block, SIZE);
	}
	return is_intact ? NULL : data;
}

Test(freelist, threads_never_share_a_block, .fini = end)
{
	static char patterns[THREADS][SIZE];
	pthread_t threads[THREADS];
	void *result;

	for (int i = 0; i < THREADS; i++) {
		memset(patterns[i], i + 1, SIZE);
		cr_assert_eq(pthread_create(&threads[i], NULL, churn, patterns[i]), 0);
	}
	for (int i = 0; i < THREADS; i++) {
		cr_assert_eq(pthread_join(threads[i], &result), 0);
		cr_assert_null(result);
	}
}
