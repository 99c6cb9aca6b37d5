/* SPDX-License-Identifier: Apache-2.0 */
/* Texts that the command reads: u8 which reader (enum reader), then the text. */
#include "targets.h"

#include "ops/transfer/import_file.h"
#include "words.h"

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum reader { IMPORT, IMPORT_BELOW, APPLY, SHELL, READERS };

/* ---- kv import ---- */

static void check_entry(const struct import_file *file, size_t at, const char *prefix)
{
	const struct import_entry *entry = &file->entries[at];
	size_t i;

	FUZZ_ALWAYS(strncmp(entry->path, prefix, strlen(prefix)) == 0);
	FUZZ_ALWAYS(entry->path[strlen(prefix)] == '/' && strlen(entry->path) <= BLX_PATH_LEN_MAX);
	FUZZ_ALWAYS(entry->value[entry->len] == '\0' && entry->line >= 1);
	for (i = 0; i < at; i++) {
		FUZZ_ALWAYS(strcmp(file->entries[i].path, entry->path) != 0);
		FUZZ_ALWAYS(file->entries[i].line <= entry->line);
	}
}

static void run_import(const char *text, size_t len, const char *prefix)
{
	char fault[IMPORT_FAULT_SIZE] = "";
	struct import_file file;
	size_t filled = 0;
	size_t i;

	if (blx__import_file_parse(text, len, prefix, &file, fault) != 0) {
		FUZZ_HOLDS(strncmp(fault, "line ", 5) == 0);
		FUZZ_ALWAYS(file.count == 0 && file.entries == NULL);
		return;
	}
	for (i = 0; i < file.count; i++) {
		check_entry(&file, i, prefix);
		filled += file.entries[i].len > 0;
	}
	for (i = 0; i < file.misfits_count; i++) {
		FUZZ_ALWAYS(strncmp(file.misfits[i].cause, "line ", 5) == 0);
	}
	FUZZ_ALWAYS(filled == file.filled && file.bare + filled <= file.count);
	blx__import_file_finish(&file);
}

/* ---- shell ---- */

/* Completion escapes a word, and the shell must read it back. */
static void check_word(const char *word, char quote)
{
	char *escaped = words_escape(word, quote);
	char *line = calloc(1, strlen(escaped) + 3);
	char quotes[] = {quote, '\0'};
	struct words words;

	(void)stpcpy(stpcpy(stpcpy(line, quotes), escaped), quotes);
	FUZZ_ALWAYS(words_split(line, &words) == 0);
	FUZZ_ALWAYS(words.count == 1 && strcmp(words.at[0], word) == 0);
	FUZZ_ALWAYS(words.quote == 0 && !words.is_escaped && !words.is_comment);
	words_finish(&words);
	free(line);
	free(escaped);
}

static void run_shell(const char *text, size_t len)
{
	char *line = strndup(text, len);
	struct words words;
	size_t i;

	FUZZ_ALWAYS(line != NULL && words_split(line, &words) == 0);
	FUZZ_ALWAYS(words.at[words.count] == NULL);
	FUZZ_ALWAYS(words.is_in_word || (words.quote == 0 && !words.is_escaped));
	for (i = 0; i < words.count; i++) {
		check_word(words.at[i], '\'');
		check_word(words.at[i], '"');
		if (words.at[i][0] != '\0') {
			check_word(words.at[i], 0);
		}
	}
	words_finish(&words);
	free(line);
}

/* The command leaves jansson with the C library's allocator, and frees its texts with free(). */
static void run(const uint8_t *data, size_t len)
{
	enum reader reader = len > 0 ? (enum reader)(data[0] % READERS) : READERS;
	json_malloc_t allocate;
	json_free_t release;

	json_get_alloc_funcs(&allocate, &release);
	json_set_alloc_funcs(malloc, free);
	if (reader == APPLY) {
		fuzz_applyfile.run(data + 1, len - 1);
	} else if (reader == SHELL) {
		run_shell((const char *)data + 1, len - 1);
	} else if (reader != READERS) {
		run_import((const char *)data + 1, len - 1, reader == IMPORT ? "" : "/below");
	}
	json_set_alloc_funcs(allocate, release);
}

static void seed(void)
{
	fuzz_seed_kind("export", IMPORT,
		"\xef\xbb\xbf{\"path\":\"/a%FF\",\"value\":\"1\",\"revision\":3}\n"
		"{\"path\":\"/b\",\"value_base64\":\"AP8=\"}\n");
	fuzz_seed_kind("etcd", IMPORT,
		"{\"header\":{},\"kvs\":[{\"key\":\"L2EvLmI=\",\"value\":\"eA==\",\"lease\":7},"
		"{\"key\":\"ZC8=\"}],\"count\":2,\"more\":false}");
	fuzz_seed_kind("consul", IMPORT_BELOW,
		"[{\"key\":\":a/*%\",\"flags\":1,\"value\":\"eHl6\"},\n"
		"{\"key\":\"b\",\"flags\":0,\"value\":\"\"}]");
	fuzz_seed_kind("slashes", IMPORT,
		"[{\"Key\":\"a//b\",\"Flags\":0,\"Value\":null},{\"Key\":\":c\",\"Flags\":0,"
		"\"Value\":\"\"},{\"Key\":\"/a//b\",\"Flags\":0,\"Value\":null}]");
	fuzz_seed_kind("words", SHELL, "kv put /a\\ b 'c \"d'\"e\\\"\\f!$\" '' # rest");
	fuzz_seed_kind("open", SHELL, "kv get \"/a\\");
}

const struct fuzz_target fuzz_clifile = {
	.name = "clifile", .run = run, .seed = seed, .len_max = 2048};
