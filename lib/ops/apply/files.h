/* SPDX-License-Identifier: Apache-2.0 */
/* The section "files": the values below /:files, which services get as credentials. An entry has
 * "content", a string with any bytes. */
#ifndef BLX_APPLY_FILES_H
#define BLX_APPLY_FILES_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

#include <blixard/store.h>

#define FILES_PREFIX   "/:files/"
#define FILE_NAME_SIZE (BLX_PATH_LEN_MAX + 2 - sizeof FILES_PREFIX)

static inline bool blx__section_has_files(const struct section *section)
{
	return section == &blx__apply_sections[SECTION_FILES];
}

/* Gives each spelling of a path one name, which is UTF-8 and lacks FILES_PREFIX. Returns NULL, or
 * why the text is no such path. */
const char *blx__file_name(const char *text, char ret_name[FILE_NAME_SIZE]);

/* Reads pair[1], the entry of the name pair[0]. base is the directory for "path", with its slash;
 * NULL: no path may be read. Returns the entry; NULL after a reported error. A path that
 * does not exist is reported too, but gives an entry with "absent". */
json_t *blx__files_read(struct syntax *syntax, const char *base, const struct node *const pair[2]);

/* Returns the "path" of an entry as the process can open it, for free(). NULL: it has none, or out
 * of memory. */
char *blx__file_source(const char *base, const struct node *entry);

/* Returns whether a content is UTF-8 without a NUL. content may be NULL, which counts as text. */
bool blx__file_is_text(const json_t *content);
/* Returns a content as base64 (RFC 4648, 4). NULL: out of memory. */
json_t *blx__file_base64(const json_t *content);

/* Returns an entry as a file has it. NULL: out of memory. */
json_t *blx__file_shown(const json_t *entry);

#endif
