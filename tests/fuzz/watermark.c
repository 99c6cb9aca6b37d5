/* SPDX-License-Identifier: Apache-2.0 */
/* A watermark file. What can be read must be written again as the same bytes. */
#include "targets.h"

#include "cluster/group/watermark_file.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"

#include <string.h>

static void run(const uint8_t *data, size_t len)
{
	uint8_t again[BLX__WATERMARK_SIZE];
	struct blx__watermark_file file;

	if (blx__watermark_decode(data, len, &file)) {
		size_t again_len = blx__watermark_encode(&file, again);

		FUZZ_ALWAYS(again_len <= len && memcmp(again, data, again_len) == 0);
	}
}

static void mend(uint8_t *data, size_t len)
{
	static const size_t ends[] = {BLX__WATERMARK_SIZE_V5, BLX__WATERMARK_SIZE};

	for (size_t i = 0; i < sizeof ends / sizeof ends[0] && ends[i] <= len; i++) {
		blx__store_u32(data + ends[i] - 4, blx__crc32c(0, data, ends[i] - 4));
	}
}

static void seed(void)
{
	struct blx__watermark_file file = {.instance = 7, .entries = {{.term = 2, .index = 9}}};
	uint8_t bytes[BLX__WATERMARK_SIZE];

	fuzz_seed("version-5", bytes, blx__watermark_encode(&file, bytes));
	file.has_cluster = true;
	file.voters[0] = 3;
	fuzz_seed("version-6", bytes, blx__watermark_encode(&file, bytes));
	fuzz_seed("cut", bytes, BLX__WATERMARK_SIZE_V5 - 1);
}

const struct fuzz_target fuzz_watermark = {
	.name = "watermark", .run = run, .mend = mend, .seed = seed, .len_max = 4096};
