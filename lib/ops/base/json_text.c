/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/json_text.h"

#include <blixard/client.h>
#include <blixard/library.h>
#include <stdlib.h>

static char *dump(const json_t *root, size_t flags, void *(*allocate)(size_t size),
	void (*release)(void *text))
{
	size_t len = root != NULL ? json_dumpb(root, NULL, 0, flags) : 0;
	char *text = len > 0 ? allocate(len + 1) : NULL;

	if (text == NULL) {
		return NULL;
	}
	if (json_dumpb(root, text, len, flags) != len) {
		release(text);
		return NULL;
	}
	text[len] = '\0';
	return text;
}

char *blx__json_text_dump(const json_t *root, size_t flags)
{
	return dump(root, flags, malloc, free);
}

char *blx__json_text_result(const json_t *root)
{
	return dump(root, JSON_COMPACT, blx_malloc, blx_free);
}
