/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/shape.h"

#include "core/base/assert.h"

#include <string.h>

_Static_assert(BLX__PATTERN_LEN_MAX < UINT16_MAX, "a start fits");
_Static_assert(BLX__KEY_LEN_MAX <= BLX__PATTERN_LEN_MAX, "the extract of a key fits");

void blx__components_of(const uint8_t *key, size_t key_len, struct blx__components *ret_components)
{
	unsigned count = 0;
	size_t i;

	PRE(key_len <= BLX__PATTERN_LEN_MAX);

	ret_components->starts[0] = 0;
	for (i = 1; i <= key_len; i++) { /* no component is empty */
		if (i == key_len || key[i] == BLX__KEY_SEPARATOR) {
			INVARIANT(count < BLX_PATH_DEPTH_MAX);
			ret_components->starts[++count] = (uint16_t)(i + 1);
		}
	}
	ret_components->key = key;
	ret_components->count = count;
}

static const uint8_t *component_at(const struct blx__components *all, unsigned i, size_t *ret_len)
{
	PRE(i < all->count);

	*ret_len = all->starts[i + 1] - all->starts[i] - 1u;
	return all->key + all->starts[i];
}

void blx__shape_of(const struct blx__components *pattern, struct blx__shape *ret_shape)
{
	unsigned i;

	*ret_shape = (struct blx__shape){.head = 0};
	for (i = 0; i < pattern->count; i++) {
		size_t len;
		const uint8_t *bytes = component_at(pattern, i, &len);
		struct blx__pattern_part part = blx__pattern_part_of(bytes, len);

		if (part.kind == BLX__PART_ANY_DEPTH) {
			ret_shape->has_any_depth = true;
			ret_shape->tail = 0;
		} else if (ret_shape->has_any_depth) {
			ret_shape->parts[ret_shape->head + ret_shape->tail++] = part;
		} else {
			ret_shape->parts[ret_shape->head++] = part;
		}
	}
}

bool blx__shape_equal(const struct blx__shape *a, const struct blx__shape *b)
{
	bool same =
		a->has_any_depth == b->has_any_depth && a->head == b->head && a->tail == b->tail;
	unsigned i;

	for (i = 0; same && i < a->head + a->tail; i++) {
		same = a->parts[i].kind == b->parts[i].kind &&
		       a->parts[i].begin == b->parts[i].begin && a->parts[i].end == b->parts[i].end;
	}
	return same;
}

bool blx__shape_extract(const struct blx__shape *shape, const struct blx__components *key,
	uint8_t ret_extract[BLX__EXTRACT_LEN_MAX], size_t *ret_len)
{
	unsigned count = shape->head + shape->tail;
	uint8_t *to = ret_extract;
	unsigned i;

	if (key->count < count || (key->count > count && !shape->has_any_depth)) {
		return false;
	}
	for (i = 0; i < count; i++) {
		const struct blx__pattern_part *part = &shape->parts[i];
		size_t len;
		const uint8_t *from =
			component_at(key, i < shape->head ? i : key->count - (count - i), &len);

		if (part->kind == BLX__PART_LITERAL) {
			to = mempcpy(to, from, len);
			*to++ = BLX__KEY_SEPARATOR;
		} else if ((size_t)part->begin + part->end <= len) {
			to = mempcpy(to, from, part->begin);
			to = mempcpy(to, from + len - part->end, part->end);
		} else {
			return false;
		}
	}
	*ret_len = (size_t)(to - ret_extract);
	POST(*ret_len <= BLX__EXTRACT_LEN_MAX);
	return true;
}
