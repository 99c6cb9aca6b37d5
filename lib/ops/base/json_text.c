/* SPDX-License-Identifier: Apache-2.0 */
#include "json_text.h"

#include <string.h>

const char *json_text_begin(const char **text, size_t *len)
{
	const char *at = *text;

	if (*len >= 3 && memcmp(at, "\xef\xbb\xbf", 3) == 0) {
		*text += 3;
		*len -= 3;
	} else if (*len >= 2 && (memcmp(at, "\xff\xfe", 2) == 0 || memcmp(at, "\xfe\xff", 2) == 0 ||
					(at[0] == '\0') != (at[1] == '\0'))) {
		return "the text is UTF-16; convert it with \"iconv -f UTF-16 -t UTF-8\"";
	}
	return NULL;
}
