/* SPDX-License-Identifier: Apache-2.0 */
/* Prepares the bytes of a JSON file as editors and other systems save it. Pure. */
#ifndef BLX_JSON_TEXT_H
#define BLX_JSON_TEXT_H

#include "core/base/c_locale.h"

#include <jansson.h>
#include <stddef.h>

/* Stands before parsing: jansson aborts if the decimal point of the locale has several bytes. */
#define BLX__JSON_LOCALE BLX__C_LOCALE_IF(blx__locale_has_wide_point())

/* Skips the byte order mark of UTF-8. Returns NULL, or why the text cannot be read. */
const char *blx__json_text_begin(const char **text, size_t *len);

/* Like json_dumps(), but for free(), whichever allocator jansson has. NULL: out of memory, or root
 * is NULL. */
char *blx__json_text_dump(const json_t *root, size_t flags);

#endif
