/* SPDX-License-Identifier: Apache-2.0 */
/* Colours for terminals. A colour only stresses what the text says anyway. */
#ifndef BLX_COLOUR_H
#define BLX_COLOUR_H

#include <stdbool.h>
#include <stdio.h>

enum colour { COLOUR_NONE, COLOUR_GOOD, COLOUR_WARN, COLOUR_BAD };

/* Returns whether the stream is a terminal that understands escape sequences. */
bool colour_is_terminal(FILE *to);
/* Sets the colour of the next text; COLOUR_NONE ends it. Prints nothing unless the stream is such a
 * terminal, nor if NO_COLOR is set and not empty (no-color.org). */
void colour_set(FILE *to, enum colour colour);
/* Prints the text in a colour. The text must have no control bytes. */
void colour_print(FILE *to, enum colour colour, const char *text);
/* Returns the colour of a state, a health or a severity, such as "Failed". */
enum colour colour_of_state(const char *state);

#endif
