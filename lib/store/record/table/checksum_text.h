/* SPDX-License-Identifier: Apache-2.0 */
/* A SHA-256 as tools print it, and as people paste it. Pure. */
#ifndef BLX_RECORD_CHECKSUM_TEXT_H
#define BLX_RECORD_CHECKSUM_TEXT_H

#include "core/base/program_dir.h"
#include "core/base/typed.h"

/* Returns 64 hex digits in lower case. BLX_EINVAL. */
int blx__checksum_parse(struct blx__span text, char ret_digest[BLX__DIGEST_SIZE], blx_error *error);

#endif
