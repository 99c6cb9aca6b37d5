/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/pin.h"
#include "support/test.h"

#include <string.h>

static struct blx__pin pin_of(unsigned seed)
{
	struct blx__pin pin;
	size_t i;

	for (i = 0; i < BLX__PIN_LEN; i++) {
		pin.bytes[i] = (uint8_t)(seed = seed * 1103515245 + 12345, seed >> 16);
	}
	return pin;
}

Test(pin, text_is_that_of_other_tools)
{
	/* head -c 32 /dev/zero | tr '\0' '\377' | basenc --base64url */
	struct blx__pin pin;
	char text[BLX__PIN_TEXT_SIZE];

	memset(&pin, 0xff, sizeof pin);
	cr_assert_str_eq(blx__pin_text(&pin, text), "__________________________________________8");
}

Test(pin, text_gives_the_same_pin)
{
	char text[BLX__PIN_TEXT_SIZE];
	unsigned seed;

	for (seed = 0; seed < 1000; seed++) {
		struct blx__pin pin = pin_of(seed);
		struct blx__pin back;

		cr_assert(blx__pin_parse(blx__pin_text(&pin, text), &back));
		cr_assert(blx__pin_equal(&pin, &back));
	}
}

Test(pin, other_texts_are_refused)
{
	struct blx__pin pin = pin_of(1);
	char text[BLX__PIN_TEXT_SIZE];

	(void)blx__pin_text(&pin, text);
	text[3] = '+';
	cr_assert(!blx__pin_parse(text, &pin));
	cr_assert(!blx__pin_parse("abc", &pin));
	cr_assert(!blx__pin_parse("__________________________________________9", &pin),
		"a second text of the same pin");
}

Test(pin, sets)
{
	struct blx__pins pins = {.count = 1, .list = {pin_of(1), pin_of(2)}};
	struct blx__pins others = pins;
	struct blx__pin second = pin_of(2);

	cr_assert(!blx__pins_have(&pins, &second));
	cr_assert(blx__pins_equal(&pins, &others));
	pins.count = 2;
	cr_assert(blx__pins_have(&pins, &second));
	cr_assert(!blx__pins_equal(&pins, &others));
}
