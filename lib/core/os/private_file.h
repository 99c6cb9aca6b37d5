/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Small files with secrets, as texts. Only their owner may read them (os/files.h). Calls block.
 * Any thread.
 */
#ifndef BLX_SYS_PRIVATE_FILE_H
#define BLX_SYS_PRIVATE_FILE_H

#include "core/base/error.h"
#include "core/os/files.h"

/* Files that are longer are cut off. */
#define BLX__PRIVATE_LEN_MAX 65536

/* Replaces the file durably. After a crash it has either the old text or the new one. */
int blx__private_write(const struct blx__files *files, const char *dir, const char *name,
	const char *text, blx_error *error);

/* Decodes the file as blixard/text.h does. Free the text with blx__private_free(). Errors as for
 * opening and reading (os/files.h). BLX_EPERM: every user may read the file, so its secret may be
 * known to others. */
int blx__private_read(const struct blx__files *files, const char *dir, const char *name,
	char **ret_text, blx_error *error);

/* The same for a file without a secret. */
int blx__public_read(const struct blx__files *files, const char *dir, const char *name,
	char **ret_text, blx_error *error);

/* A missing file counts as removed. */
int blx__private_remove(
	const struct blx__files *files, const char *dir, const char *name, blx_error *error);

/* Also wipes the text. NULL is allowed. */
void blx__private_free(char *text);

#endif
