/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the words that complete a command line: from the table of verbs, and from the cluster. */
#ifndef BLX_COMPLETE_H
#define BLX_COMPLETE_H

#include "ctx.h"

#include <jansson.h>

/*
 * Returns {"files": BOOLEAN, "words": [{"word", "rest", "summary"}]} for the end of the line, or
 * NULL if out of memory. "files": the name of a file belongs there. "rest": what one must still
 * type of the word, with quoting. A word that ends with "/" is not complete yet.
 *
 * shared is the connection of a shell, whose lines have no name of the program. NULL: the line has
 * that name, and says which member to ask.
 */
json_t *complete_line(const char *line, blx_client *shared);

#endif
