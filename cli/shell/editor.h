/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the lines of a shell at a terminal. With libedit (editor.c) they have history and
 * completion; without it (editor_none.c) the terminal edits them. */
#ifndef BLX_EDITOR_H
#define BLX_EDITOR_H

#include <blixard/client.h>

struct editor;

#define EDITOR_PROMPT "blixard> "

/* client is borrowed, for completion. Returns NULL if out of memory. */
struct editor *editor_create(blx_client *client);
void editor_destroy(struct editor *editor);
/* Returns the next line, borrowed until the next call; an empty one after Ctrl-C. NULL: the input
 * has ended. */
const char *editor_read(struct editor *editor);

#endif
