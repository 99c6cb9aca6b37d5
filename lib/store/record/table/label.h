/* SPDX-License-Identifier: Apache-2.0 */
/* How a message names an operator's object: "service web", and not /:services/web. Pure. */
#ifndef BLX_RECORD_LABEL_H
#define BLX_RECORD_LABEL_H

#include "store/kv/path.h"

/* Returns the kind of the object at the path, and its name. NULL: it is no operator's object. */
const char *blx__path_noun(const char *path, const char **ret_name);

/* Writes the kind and the name of the key's object, or else its path. Returns ret_label. */
const char *blx__key_label(const uint8_t *key, size_t key_len, char ret_label[BLX__PATH_TEXT_SIZE]);

#endif
