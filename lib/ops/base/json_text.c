/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/json_text.h"

#include <stdlib.h>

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
