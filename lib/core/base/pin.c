/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/pin.h"

#include "core/base/assert.h"
#include "core/base/base64.h"

#include <string.h>

_Static_assert(BLX__BASE64_LEN(BLX__PIN_LEN) == BLX__PIN_TEXT_LEN, "a pin has a fixed text");

const char *blx__pin_text(const struct blx__pin *pin, char ret_text[BLX__PIN_TEXT_SIZE])
{
	blx__base64_put(pin->bytes, BLX__PIN_LEN, ret_text);
	return ret_text;
}

bool blx__pin_parse(const char *text, struct blx__pin *ret_pin)
{
	struct blx__pin pin;

	if (!blx__base64_get(text, BLX__PIN_LEN, pin.bytes)) {
		return false;
	}
	*ret_pin = pin;
	return true;
}

bool blx__pin_equal(const struct blx__pin *a, const struct blx__pin *b)
{
	return memcmp(a->bytes, b->bytes, BLX__PIN_LEN) == 0;
}

bool blx__pins_have(const struct blx__pins *pins, const struct blx__pin *pin)
{
	unsigned i;

	PRE(pins->count <= BLX__PINS_MAX);

	for (i = 0; i < pins->count; i++) {
		if (blx__pin_equal(&pins->list[i], pin)) {
			return true;
		}
	}
	return false;
}

bool blx__pins_equal(const struct blx__pins *a, const struct blx__pins *b)
{
	unsigned i;

	PRE(a->count <= BLX__PINS_MAX);
	PRE(b->count <= BLX__PINS_MAX);

	for (i = 0; a->count == b->count && i < a->count; i++) {
		if (!blx__pin_equal(&a->list[i], &b->list[i])) {
			return false;
		}
	}
	return a->count == b->count;
}
