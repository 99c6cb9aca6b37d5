/* SPDX-License-Identifier: Apache-2.0 */
/* The name of a delivered program, and where a host keeps its files. Pure. */
#ifndef BLX_BASE_PROGRAM_DIR_H
#define BLX_BASE_PROGRAM_DIR_H

#include <stdbool.h>
#include <string.h>

/* A digest is the SHA-256 of a program's package, as 64 lower-case hex digits and a NUL. */
#define BLX__DIGEST_SIZE 65

/* Only root writes here. A program's directory appears whole, and every user can read it. */
#define BLX__PROGRAMS_DIR "/var/lib/blixard-programs"

/* The directory with the files of the program, for printf() with its digest. */
#define BLX__PROGRAM_DIR_FORMAT BLX__PROGRAMS_DIR "/%.64s/files"
#define BLX__PROGRAM_DIR_SIZE   (sizeof BLX__PROGRAMS_DIR + BLX__DIGEST_SIZE + sizeof "files")

static inline bool blx__digest_is_valid(const char *digest)
{
	return strspn(digest, "0123456789abcdef") == BLX__DIGEST_SIZE - 1 &&
	       digest[BLX__DIGEST_SIZE - 1] == '\0';
}

#endif
