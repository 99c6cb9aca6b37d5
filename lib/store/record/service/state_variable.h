/* SPDX-License-Identifier: Apache-2.0 */
/* A definition with a state directory can refer to its path as ${STATE_DIRECTORY}. Pure. */
#ifndef BLX_RECORD_STATE_VARIABLE_H
#define BLX_RECORD_STATE_VARIABLE_H

#include <stddef.h>

#define BLX__STATE_WORD "${STATE_DIRECTORY}"

/* Returns a copy of the string for blx__free(), with the path in place of each reference. directory
 * is the value of state_directory; empty: the references stay. NULL: out of memory. */
char *blx__state_expand(const char *directory, const char *string);

/* Like blx__words_argv(), and replaces the references in the arguments. The program stays as it is,
 * because the hosts' lists name it. */
const char **blx__state_expand_argv(const char *directory, const char *words, size_t count);

#endif
