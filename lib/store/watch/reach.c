/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/reach.h"

#include "core/base/assert.h"

#include <string.h>

static size_t depth_of(const uint8_t *key, size_t len)
{
	size_t depth = 1;
	size_t i;

	for (i = 0; i < len; i++) {
		depth += key[i] == BLX__KEY_SEPARATOR;
	}
	return depth;
}

/* Returns whether a match can have more components than the prefix. */
static bool is_deeper(const struct blx__pattern *pattern, struct blx__sharded_dir dir)
{
	return memchr(pattern->key, BLX__KEY_ANY_DEPTH, pattern->key_len) != NULL ||
	       depth_of(pattern->key, pattern->key_len) > depth_of(dir.key, dir.len);
}

enum blx__reach blx__reach_of(const struct blx__pattern *pattern, const struct blx__prefix *prefix)
{
	size_t len;
	bool has_wildcard = blx__pattern_dir(pattern, &len);
	struct blx__sharded_dir dir;
	unsigned i;

	if (blx__prefix_shard_len(prefix, pattern->key, len) != 0) {
		return BLX__REACH_NARROW;
	}
	for (i = 0; has_wildcard && (dir = blx__prefix_dir(prefix, i)).len != 0; i++) {
		if (blx__pattern_reaches(pattern, dir.key, dir.len) && is_deeper(pattern, dir)) {
			return BLX__REACH_WIDE;
		}
	}
	return BLX__REACH_NONE;
}

unsigned blx__reach_slot(const struct blx__pattern *pattern, const struct blx__prefix *prefix)
{
	size_t len;

	(void)blx__pattern_dir(pattern, &len);
	PRE(blx__prefix_shard_len(prefix, pattern->key, len) != 0);
	return blx__prefix_slot(prefix, pattern->key, len);
}

unsigned blx__reach_count(const struct blx__pattern *pattern, const struct blx__slice *slice)
{
	switch (blx__reach_of(pattern, &slice->prefix)) {
	case BLX__REACH_NARROW:
		return blx__slots_have(&slice->slots, blx__reach_slot(pattern, &slice->prefix));
	case BLX__REACH_WIDE:
		return blx__slots_count(&slice->slots);
	default:
		return 0;
	}
}
