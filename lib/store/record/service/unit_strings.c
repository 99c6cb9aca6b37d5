/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_strings.h"

#include "store/record/table/dict.h"
#include "store/record/table/structs.h"
#include "store/record/table/words.h"

#include <stdint.h>
#include <stdio.h>

#define MALFORMED UINT32_MAX

/* Returns the code point at *at, and moves *at behind it. */
static uint32_t point_take(const unsigned char **at)
{
	static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
	uint32_t first = *(*at)++;
	unsigned more = (unsigned)(first >= 0xc0) + (first >= 0xe0) + (first >= 0xf0);
	uint32_t point = more > 0 ? first & (0x3fU >> more) : first;

	if ((more == 0 && first >= 0x80) || first > 0xf4) {
		return MALFORMED;
	}
	for (unsigned i = 0; i < more; i++, (*at)++) {
		if ((**at & 0xc0) != 0x80) {
			return MALFORMED;
		}
		point = point << 6 | (**at & 0x3fU);
	}
	return point < least[more] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)
		       ? MALFORMED
		       : point;
}

/* The rule is that of unichar_is_valid() in systemd's src/basic/utf8.c. */
int blx__unit_string_check(const char *what, const char *string, blx_error *error)
{
	const unsigned char *at = (const unsigned char *)string;

	while (*at != '\0') {
		uint32_t point = point_take(&at);

		if (point == MALFORMED) {
			return blx__error_set(error, BLX_EINVAL,
				"%s is not UTF-8, which systemd requires; convert it", what);
		}
		if ((point >= 0xfdd0 && point <= 0xfdef) || (point & 0xfffe) == 0xfffe) {
			return blx__error_set(error, BLX_EINVAL,
				"%s has the noncharacter U+%04X, which systemd does not take as "
				"UTF-8; remove it",
				what, (unsigned)point);
		}
	}
	return 0;
}

static int words_check(
	const char *name, const char *field, const char *word, size_t count, blx_error *error)
{
	char what[160];
	int rv = 0;

	if (strlen(word) > BLX__PROGRAM_LEN_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"service %.64s: %s: the path of the program has %zu bytes, and may have "
			"%d; give each argument as a word of its own",
			name, field, strlen(word), BLX__PROGRAM_LEN_MAX);
	}
	for (size_t i = 0; rv == 0 && i < count; i++, word = blx__words_next(word)) {
		(void)snprintf(
			what, sizeof what, "service %.64s: %s: word %zu", name, field, i + 1);
		rv = blx__unit_string_check(what, word, error);
	}
	return rv;
}

int blx__unit_strings_check(const char *name, const struct blx__service *service, blx_error *error)
{
	const struct blx__check *check = &service->check;
	char what[160];

	if (words_check(name, "command", service->command, service->command_count, error) != 0 ||
		words_check(name, "check: command", check->command, check->command_count, error) !=
			0) {
		return BLX_EINVAL;
	}
	BLX__DICT_FOREACH (variable, service->env) {
		(void)snprintf(what, sizeof what, "service %.64s: env: %.64s", name, variable);
		if (blx__unit_string_check(what, blx__dict_value(variable), error) != 0) {
			return BLX_EINVAL;
		}
	}
	return 0;
}
