/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/words.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>

size_t blx__words_len(const char *words, size_t count)
{
	const char *end = words;

	for (size_t i = 0; i < count; i++) {
		end = blx__words_next(end);
	}
	return (size_t)(end - words);
}

size_t blx__words_count(const char *words, size_t len)
{
	size_t count = 0;

	PRE(len == 0 || words[len - 1] == '\0');

	for (size_t at = 0; at < len; at += strlen(words + at) + 1) {
		count++;
	}
	return count;
}

/* ---- JSON ----------------------------------------------------------------------- */

bool blx__words_read(const json_t *json, char *to, size_t size, size_t max, size_t *ret_count,
	char ret_must_be[BLX__WORDS_FAULT_SIZE])
{
	size_t count = json_array_size(json);
	bool are_strings = json_is_array(json);
	size_t len = 0;

	for (size_t i = 0; are_strings && i < count; i++) {
		const json_t *word = json_array_get(json, i);

		are_strings = json_is_string(word) &&
			      strlen(json_string_value(word)) == json_string_length(word);
		len += json_string_length(word) + 1;
	}
	if (!are_strings) {
		(void)snprintf(ret_must_be, BLX__WORDS_FAULT_SIZE, "a list of strings");
		return false;
	}
	if (count > max) {
		(void)snprintf(ret_must_be, BLX__WORDS_FAULT_SIZE,
			"a list of at most %zu words, but has %zu", max, count);
		return false;
	}
	if (len > size) {
		(void)snprintf(ret_must_be, BLX__WORDS_FAULT_SIZE,
			"at most %zu bytes long, with one for the end of each word, but has %zu; "
			"move a script into a file",
			size, len);
		return false;
	}
	for (size_t i = 0; i < count; i++) {
		to = stpcpy(to, json_string_value(json_array_get(json, i))) + 1;
	}
	*ret_count = count;
	return true;
}

json_t *blx__words_write(const char *words, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++, words = blx__words_next(words)) {
		if (json_array_append_new(list, json_string(words)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

bool blx__words_are_long(const json_t *list, size_t count_max)
{
	bool are = json_array_size(list) > count_max;

	for (size_t i = 0; !are && i < json_array_size(list); i++) {
		are = json_string_length(json_array_get(list, i)) > BLX__SHORT_WORD_LEN_MAX;
	}
	return are;
}

/* ---- argv ----------------------------------------------------------------------- */

/* Returns the number of words. */
static size_t argv_measure(const char *const *argv, size_t *ret_len)
{
	size_t count = 0;

	for (*ret_len = 0; argv != NULL && argv[count] != NULL; count++) {
		*ret_len += strlen(argv[count]) + 1;
	}
	return count;
}

bool blx__words_pack(const char *const *argv, char *to, size_t size, size_t max, size_t *ret_count)
{
	size_t len;
	size_t count = argv_measure(argv, &len);

	if (count > max || len > size) {
		return false;
	}
	for (size_t i = 0; i < count; i++) {
		to = stpcpy(to, argv[i]) + 1;
	}
	*ret_count = count;
	return true;
}

void blx__words_split(const char *words, size_t count, const char *argv[BLX__WORDS_MAX + 1])
{
	PRE(count <= BLX__WORDS_MAX);

	for (size_t i = 0; i < count; i++, words = blx__words_next(words)) {
		argv[i] = words;
	}
	argv[count] = NULL;
}

const char **blx__words_argv(const char *words, size_t count)
{
	const char *argv[BLX__WORDS_MAX + 1];

	blx__words_split(words, count, argv);
	return blx__argv_copy(argv);
}

const char **blx__argv_copy(const char *const *argv)
{
	size_t len;
	size_t count = argv_measure(argv, &len);
	const char **copy = (const char **)blx__calloc(1, (count + 1) * sizeof *copy + len);
	char *to = copy != NULL ? (char *)(copy + count + 1) : NULL;

	for (size_t i = 0; to != NULL && i < count; i++) {
		copy[i] = to;
		to = stpcpy(to, argv[i]) + 1;
	}
	return copy;
}

bool blx__argv_is_long(const char *const *argv, size_t count_max)
{
	for (size_t i = 0; argv != NULL && argv[i] != NULL; i++) {
		if (i == count_max || strlen(argv[i]) > BLX__SHORT_WORD_LEN_MAX) {
			return true;
		}
	}
	return false;
}
