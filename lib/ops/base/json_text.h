/* SPDX-License-Identifier: Apache-2.0 */
/* Prepares the bytes of a JSON file as editors and other systems save it. Pure. */
#ifndef BLX_JSON_TEXT_H
#define BLX_JSON_TEXT_H

#include <stddef.h>

/* Skips the byte order mark of UTF-8. Returns NULL, or why the text cannot be read. */
const char *json_text_begin(const char **text, size_t *len);

#endif
