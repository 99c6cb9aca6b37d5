/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/state_variable.h"

#include "core/base/buf.h"
#include "store/record/service/privileges.h"
#include "store/record/table/words.h"

#include <string.h>

static void append_expanded(struct blx__buf *to, const char *directory, const char *string)
{
	const char *at;

	while (directory[0] != '\0' && (at = strstr(string, BLX__STATE_WORD)) != NULL) {
		blx__buf_append(to, string, (size_t)(at - string));
		blx__buf_append(to, BLX__STATE_DIR "/", strlen(BLX__STATE_DIR "/"));
		blx__buf_append(to, directory, strlen(directory));
		string = at + strlen(BLX__STATE_WORD);
	}
	blx__buf_append(to, string, strlen(string) + 1);
}

char *blx__state_expand(const char *directory, const char *string)
{
	struct blx__buf result;
	size_t len;

	blx__buf_init(&result);
	append_expanded(&result, directory, string);
	if (!blx__buf_ok(&result)) {
		blx__buf_finish(&result);
		return NULL;
	}
	return (char *)blx__buf_take(&result, &len);
}

const char **blx__state_expand_argv(const char *directory, const char *words, size_t count)
{
	struct blx__buf result;
	const char **argv;

	blx__buf_init(&result);
	for (size_t i = 0; i < count; i++, words = blx__words_next(words)) {
		append_expanded(&result, i > 0 ? directory : "", words);
	}
	argv = blx__buf_ok(&result) ? blx__words_argv((const char *)result.data, count) : NULL;
	blx__buf_finish(&result);
	return argv;
}
