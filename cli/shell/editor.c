/* SPDX-License-Identifier: Apache-2.0 */
#include "shell.h"

#include <histedit.h>
#include <locale.h>

#define HISTORY_LINES 1000
#define COLUMNS       80

struct editor {
	EditLine *line;      /* owned */
	History *history;    /* owned */
	blx_client *client;  /* borrowed */
	char file[PATH_MAX]; /* of the history; empty: none */
};

/* ---- completion ----------------------------------------------------------------- */

static const char *field_at(const json_t *words, size_t i, const char *field)
{
	return json_string_value(json_object_get(json_array_get(words, i), field));
}

/* Returns how many bytes begin all rests alike. Splits no character and no escape. */
static size_t common_len(const json_t *words)
{
	const char *first = field_at(words, 0, "rest");
	size_t len = strlen(first);

	for (size_t i = 1; i < json_array_size(words); i++) {
		const char *other = field_at(words, i, "rest");
		size_t same = 0;

		while (same < len && first[same] == other[same]) {
			same++;
		}
		while (same > 0 && ((first[same] & 0xc0) == 0x80 || first[same - 1] == '\\')) {
			same--;
		}
		len = same;
	}
	return len;
}

static void list(const json_t *words)
{
	size_t column = COLUMNS;

	for (size_t i = 0; i < json_array_size(words); i++) {
		const char *word = field_at(words, i, "word");

		if (column + strlen(word) >= COLUMNS) {
			printf("\n");
			column = 0;
		}
		column += (size_t)printf("%s  ", word);
	}
	printf("\n");
}

/* quote is still open at the cursor; 0: none. */
static unsigned char insert(EditLine *line, const json_t *words, char quote)
{
	const char *word = field_at(words, 0, "word");
	bool is_whole =
		json_array_size(words) == 1 && word[0] != '\0' && strrchr(word, 0)[-1] != '/';
	char *text = strndup(field_at(words, 0, "rest"), common_len(words));
	bool has_more = text != NULL && el_insertstr(line, text) == 0;
	char end[] = {quote, ' ', '\0'};

	free(text);
	if (is_whole) {
		(void)el_insertstr(line, end + (quote == 0));
	}
	if (has_more || json_array_size(words) == 1) {
		return CC_REFRESH;
	}
	list(words);
	return CC_REDISPLAY;
}

static unsigned char on_tab(EditLine *line, int key)
{
	const LineInfo *info = el_line(line);
	char *before = strndup(info->buffer, (size_t)(info->cursor - info->buffer));
	unsigned char result = CC_ERROR;
	struct editor *editor = NULL;
	struct words typed;

	(void)el_get(line, EL_CLIENTDATA, &editor);
	if (before != NULL && words_split(before, &typed) == 0) {
		json_t *answer = complete_line(before, editor->client);
		const json_t *words = json_object_get(answer, "words");

		result = json_array_size(words) > 0 ? insert(line, words, typed.quote) : CC_ERROR;
		json_decref(answer);
		words_finish(&typed);
	}
	free(before);
	return result;
}

/* ---- lines ---------------------------------------------------------------------- */

static const char *prompt(EditLine *line)
{
	return EDITOR_PROMPT;
}

static void load_history(struct editor *editor)
{
	const char *named = getenv("BLIXARD_HISTORY");
	const char *home = getenv("HOME");
	HistEvent event;

	(void)history(editor->history, &event, H_SETSIZE, HISTORY_LINES);
	(void)history(editor->history, &event, H_SETUNIQUE, 1);
	if (named != NULL) {
		(void)snprintf(editor->file, sizeof editor->file, "%s", named);
	} else if (home != NULL) {
		(void)snprintf(editor->file, sizeof editor->file, "%s/.blixard_history", home);
	}
	(void)history(editor->history, &event, H_LOAD, editor->file); /* it may be missing */
}

struct editor *editor_create(blx_client *client)
{
	struct editor *editor = calloc(1, sizeof *editor);

	if (editor == NULL) {
		return NULL;
	}
	(void)setlocale(LC_CTYPE, ""); /* libedit drops the bytes that the locale lacks */
	editor->client = client;
	editor->history = history_init();
	editor->line = el_init("blixard", stdin, stdout, stderr);
	if (editor->history == NULL || editor->line == NULL) {
		editor_destroy(editor);
		return NULL;
	}
	load_history(editor);
	(void)el_set(editor->line, EL_CLIENTDATA, editor);
	(void)el_set(editor->line, EL_PROMPT, prompt);
	(void)el_set(editor->line, EL_EDITOR, "emacs");
	(void)el_set(editor->line, EL_SIGNAL, 1);
	(void)el_set(editor->line, EL_HIST, history, editor->history);
	(void)el_set(editor->line, EL_ADDFN, "complete", "complete the word", on_tab);
	(void)el_set(editor->line, EL_BIND, "^R", "em-inc-search-prev", NULL);
	(void)el_source(editor->line, NULL); /* ~/.editrc */
	(void)el_set(editor->line, EL_BIND, "^I", "complete", NULL);
	return editor;
}

void editor_destroy(struct editor *editor)
{
	if (editor->line != NULL) {
		el_end(editor->line);
	}
	if (editor->history != NULL) {
		history_end(editor->history);
	}
	free(editor);
}

const char *editor_read(struct editor *editor)
{
	HistEvent event;
	int len = 0;
	const char *text = el_gets(editor->line, &len);

	if (text == NULL) {
		bool is_interrupted = len < 0 && errno == EINTR;

		printf("\n");
		return is_interrupted ? "" : NULL;
	}
	/* A blank keeps a secret out of the history. libedit makes the file private. */
	if (text[0] != ' ' && text[0] != '\n') {
		(void)history(editor->history, &event, H_ENTER, text);
		(void)history(editor->history, &event, H_SAVE, editor->file);
	}
	return text;
}
