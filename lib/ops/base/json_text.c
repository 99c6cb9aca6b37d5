/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/json_text.h"

#include <stdlib.h>
#include <string.h>

const char *blx__json_text_begin(const char **text, size_t *len)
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

char *blx__json_text_dump(const json_t *root, size_t flags)
{
	size_t size = root != NULL ? json_dumpb(root, NULL, 0, flags) : 0;
	char *text = size > 0 ? calloc(1, size + 1) : NULL;

	if (text != NULL && json_dumpb(root, text, size, flags) != size) {
		free(text);
		return NULL;
	}
	return text;
}
