/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The words of a command line, packed into a char array. Each word ends with a NUL, so the array
 * read as a string is the first word. A word may be empty, so their count is kept beside the array.
 * The rest of the array is zero, and equal commands have equal bytes. Pure.
 */
#ifndef BLX_RECORD_WORDS_H
#define BLX_RECORD_WORDS_H

#include "store/record/table/structs.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* The first word of a unit's command. Hosts report on it, and look it up in their lists. */
#define BLX__PROGRAM_LEN_MAX 255

/* What members before BLX__FORMAT_LONG_COMMANDS take, and their blixard-agentd. */
#define BLX__SHORT_WORDS_MAX       16
#define BLX__SHORT_CHECK_WORDS_MAX 8
#define BLX__SHORT_WORD_LEN_MAX    255

static inline const char *blx__words_next(const char *word)
{
	return word + strlen(word) + 1;
}

/* Returns the bytes that the first count words take, which is the offset of the next. */
size_t blx__words_len(const char *words, size_t count);

/* Returns the number of words in that many bytes. */
size_t blx__words_count(const char *words, size_t len);

/* Packs argv, which ends with NULL, into zeroed memory. False: it has more than size bytes or max
 * words. */
bool blx__words_pack(const char *const *argv, char *to, size_t size, size_t max, size_t *ret_count);

/* Likewise for a JSON list. After a failure, ret_must_be completes "... must be". */
#define BLX__WORDS_FAULT_SIZE 160
bool blx__words_read(const json_t *json, char *to, size_t size, size_t max, size_t *ret_count,
	char ret_must_be[BLX__WORDS_FAULT_SIZE]);

/* NULL: a word is not UTF-8, or out of memory. */
json_t *blx__words_write(const char *words, size_t count);

/* Lets argv point to the words, and ends it with NULL. */
void blx__words_split(const char *words, size_t count, const char *argv[BLX__WORDS_MAX + 1]);

/* Both return an argv with a copy of its words in the same block. Free it with blx__free(). NULL:
 * out of memory. The argument argv may be NULL, for no words. */
const char **blx__words_argv(const char *words, size_t count);
const char **blx__argv_copy(const char *const *argv);

/* Return whether the command exceeds count_max words, or BLX__SHORT_WORD_LEN_MAX. list may be any
 * JSON, and both may be NULL. */
bool blx__words_are_long(const json_t *list, size_t count_max);
bool blx__argv_is_long(const char *const *argv, size_t count_max);

#endif
