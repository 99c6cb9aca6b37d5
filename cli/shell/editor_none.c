/* SPDX-License-Identifier: Apache-2.0 */
#include "shell.h"

struct editor {
	char *line; /* owned */
	size_t room;
};

struct editor *editor_create(blx_client *client)
{
	return calloc(1, sizeof(struct editor));
}

void editor_destroy(struct editor *editor)
{
	free(editor->line);
	free(editor);
}

const char *editor_read(struct editor *editor)
{
	bool is_interrupted;

	fprintf(stderr, EDITOR_PROMPT);
	clearerr(stdin);
	if (getline(&editor->line, &editor->room, stdin) >= 0) {
		return editor->line;
	}
	is_interrupted = ferror(stdin) && errno == EINTR;
	fprintf(stderr, "\n");
	return is_interrupted ? "" : NULL;
}
