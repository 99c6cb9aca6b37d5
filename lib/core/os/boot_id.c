/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/boot_id.h"

#include "core/base/hash.h"
#include "core/os/small_file.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS 32

/* The kernel writes the id with dashes, and systemd without. Returns 0 if text is no id. */
static uint64_t digest_id(const char *text)
{
	static const struct blx__hash_key key;
	char digits[DIGITS];
	size_t count = 0;

	for (; *text != '\0' && *text != '\n'; text++) {
		if (*text == '-') {
			continue;
		}
		if (count == DIGITS || strchr("0123456789abcdef", *text) == NULL) {
			return 0;
		}
		digits[count++] = *text;
	}
	return count == DIGITS ? blx__hash(&key, digits, DIGITS) | 1 : 0;
}

uint64_t blx__boot_id_read(const struct blx__files *files)
{
	char text[2 * DIGITS];
	const char *variable;

	if (blx__small_file_read(
		    files, BLX__BOOT_ID_PATH, BLX__OPEN_READ, text, sizeof text, NULL) == 0) {
		return digest_id(text);
	}
	variable = getenv(BLX__BOOT_ID_VARIABLE);
	return variable != NULL ? digest_id(variable) : 0;
}
