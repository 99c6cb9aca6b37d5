/* SPDX-License-Identifier: Apache-2.0 */
/* JSON as text, whatever the locale and the allocator of jansson are. Pure. */
#ifndef BLX_JSON_TEXT_H
#define BLX_JSON_TEXT_H

#include "core/base/c_locale.h"

#include <jansson.h>
#include <stddef.h>

/* Stands before parsing: jansson aborts if the decimal point of the locale has several bytes. */
#define BLX__JSON_LOCALE BLX__C_LOCALE_IF(blx__locale_has_wide_point())

/* Like json_dumps(), but for free(), whichever allocator jansson has. NULL: out of memory, or root
 * is NULL. */
char *blx__json_text_dump(const json_t *root, size_t flags);
/* Returns compact JSON for the caller of a public function, who frees it with blx_free(). NULL
 * likewise. */
char *blx__json_text_result(const json_t *root);

#endif
