/* SPDX-License-Identifier: Apache-2.0 */
#include <blixard/text.h>

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

struct range {
	uint32_t first;
	uint32_t last;
	bool is_joiner; /* shapes the character before it, in emoji and several scripts */
};

/* Unicode's Default_Ignorable_Code_Point, which includes Bidi_Control; the separators of lines and
 * paragraphs; and the marks of annotations. */
static const struct range invisible[] = {{0xad, 0xad, false}, {0x34f, 0x34f, false},
	{0x61c, 0x61c, false}, {0x115f, 0x1160, false}, {0x17b4, 0x17b5, false},
	{0x180b, 0x180f, true}, {0x200b, 0x200b, false}, {0x200c, 0x200d, true},
	{0x200e, 0x200f, false}, {0x2028, 0x202e, false}, {0x2060, 0x206f, false},
	{0x3164, 0x3164, false}, {0xfe00, 0xfe0f, true}, {0xfeff, 0xfeff, false},
	{0xffa0, 0xffa0, false}, {0xfff0, 0xfffb, false}, {0x1bca0, 0x1bca3, false},
	{0x1d173, 0x1d17a, false}, {0xe0000, 0xe0fff, false}};

/* Returns the length of the character, or 0 if it is invalid, overlong or a surrogate. */
static size_t utf8_decode(const uint8_t *at, size_t left, uint32_t *ret_point)
{
	static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
	size_t len = 1 + (size_t)(at[0] >= 0x80) + (at[0] >= 0xe0) + (at[0] >= 0xf0);
	uint32_t point = len == 1 ? at[0] : at[0] & (0xffU >> (len + 1));

	if (len > left || (len > 1 && (at[0] < 0xc2 || at[0] > 0xf4))) {
		return 0;
	}
	for (size_t i = 1; i < len; i++) {
		if ((at[i] & 0xc0) != 0x80) {
			return 0;
		}
		point = point << 6 | (at[i] & 0x3fU);
	}
	*ret_point = point;
	return point < least[len] || point > 0x10ffff || point >> 11 == 0x1b ? 0 : len;
}

/* before is the previous character if that was shown, and 0 otherwise. */
static bool is_invisible(uint32_t point, uint32_t before)
{
	for (size_t i = 0; i < sizeof invisible / sizeof invisible[0]; i++) {
		if (point < invisible[i].first) {
			return false;
		}
		if (point <= invisible[i].last) {
			/* No script below U+0600 needs a joiner. */
			return !invisible[i].is_joiner || before < 0x600 || before == point;
		}
	}
	return false;
}

size_t blx_text_escape(const void *bytes, size_t len, char *ret_text, size_t size)
{
	const uint8_t *at = bytes;
	uint32_t before = 0;
	size_t written = 0;
	size_t whole = 0;

	for (size_t i = 0; bytes != NULL && i < len;) {
		uint32_t point = 0;
		size_t step = utf8_decode(at + i, len - i, &point);
		const void *shown = at + i;
		size_t shown_len = step;
		char escape[16];

		/* Terminals also interpret the C1 controls. */
		if (step == 0 || point < 0x20 || (point >= 0x7f && point < 0xa0)) {
			step = 1;
			shown = escape;
			shown_len = (size_t)snprintf(escape, sizeof escape, "\\x%02x", at[i]);
		} else if (is_invisible(point, before)) {
			shown = escape;
			shown_len = (size_t)snprintf(escape, sizeof escape,
				point > 0xffff ? "\\U%08x" : "\\u%04x", point);
		}
		before = shown == escape ? 0 : point;
		if (ret_text != NULL && whole + shown_len < size) {
			memcpy(ret_text + whole, shown, shown_len);
			written = whole + shown_len;
		}
		whole += shown_len;
		i += step;
	}
	if (ret_text != NULL && size > 0) {
		ret_text[written] = '\0';
	}
	return whole;
}
