/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the shell. complete.c finds the words that complete a command line: from the table
 * of verbs, and from the cluster. */
#ifndef BLX_CLI_SHELL_H
#define BLX_CLI_SHELL_H

#include "cli.h"
#include "command.h"
#include "words.h"

/*
 * Returns {"files": BOOLEAN, "words": [{"word", "rest", "summary"}]} for the end of the line, or
 * NULL if out of memory. "files": the name of a file belongs there. "rest": what one must still
 * type of the word, with quoting. A word that ends with "/" is not complete yet.
 *
 * shared is the connection of a shell, whose lines have no name of the program. NULL: the line has
 * that name, and says which member to ask.
 */
json_t *complete_line(const char *line, blx_client *shared);

/* ---- offer.c ---- */

/* Collects the words that begin with what was typed. The cluster's words come from local reads, so
 * they need no quorum. If the member does not answer in time, they are missing. */

/* The time that the member has for all its answers. */
#define OFFER_ASK_MS 120

struct offer {
	struct ctx *ctx;   /* borrowed; of the line that is completed */
	const char *typed; /* borrowed */
	json_t *found;     /* owned: each word with its summary */
	bool files;        /* the name of a file fits, too */
	bool has_asked;    /* a connection was tried */
};

void offer_word(struct offer *offer, const char *word, const char *summary);
void offer_paths(struct offer *offer);
/* Offers the names of the children of a directory. */
void offer_names(struct offer *offer, const char *directory);
void offer_members(struct offer *offer);
void offer_settings(struct offer *offer);

/* ---- editor.c ---- */

/* Reads the lines of a shell at a terminal. With libedit (editor.c) they have history and
 * completion; without it (editor_none.c) the terminal edits them. */
struct editor;

#define EDITOR_PROMPT "blixard> "

/* client is borrowed, for completion. Returns NULL if out of memory. */
struct editor *editor_create(blx_client *client);
void editor_destroy(struct editor *editor);
/* Returns the next line, borrowed until the next call; an empty one after Ctrl-C. NULL: the input
 * has ended. */
const char *editor_read(struct editor *editor);

#endif
