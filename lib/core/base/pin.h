/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pin identifies the key of a member or a client: it is the SHA-256 of the key's
 * SubjectPublicKeyInfo. As text it is base64url without padding (RFC 4648, 5). Pure.
 */
#ifndef BLX_BASE_PIN_H
#define BLX_BASE_PIN_H

#include <stdbool.h>
#include <stdint.h>

#define BLX__PIN_LEN       32
#define BLX__PIN_TEXT_LEN  43
#define BLX__PIN_TEXT_SIZE (BLX__PIN_TEXT_LEN + 1)

/* A key that is being replaced is valid together with the next one. */
#define BLX__PINS_MAX 2

struct blx__pin {
	uint8_t bytes[BLX__PIN_LEN];
};

/* The keys of one member or client. Zeroed: none is known. */
struct blx__pins {
	unsigned count;
	struct blx__pin list[BLX__PINS_MAX];
};

/* Returns ret_text. */
const char *blx__pin_text(const struct blx__pin *pin, char ret_text[BLX__PIN_TEXT_SIZE]);

/* Reads BLX__PIN_TEXT_LEN characters. Returns false if they are not a pin. */
bool blx__pin_parse(const char *text, struct blx__pin *ret_pin);

bool blx__pin_equal(const struct blx__pin *a, const struct blx__pin *b);
bool blx__pins_have(const struct blx__pins *pins, const struct blx__pin *pin);
bool blx__pins_equal(const struct blx__pins *a, const struct blx__pins *b);

#endif
