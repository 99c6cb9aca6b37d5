/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command that an unknown word probably means. */
#ifndef BLX_SUGGEST_H
#define BLX_SUGGEST_H

#include <stdbool.h>

#define SUGGEST_SIZE 64

/* noun NULL: the word stands in place of the noun. Returns false without a good guess. */
bool suggest_command(const char *noun, const char *word, char ret_text[SUGGEST_SIZE]);

#endif
