/* SPDX-License-Identifier: Apache-2.0 */
/* The delivered program of a definition. The functions quit after an error. */
#ifndef BLX_CLI_PROGRAM_H
#define BLX_CLI_PROGRAM_H

#include "ctx.h"

/* Returns whether the value of --program names a file, and is not url=URL,sha256=CHECKSUM. */
bool program_is_path(const char *text);

/* Uploads the file for the service that the first argument names, and sets its checksum. */
void program_send(struct ctx *ctx, const char *path, blx_record *service);

/* Says that a backup lacks the programs, if the cluster has any. Needs a connection. */
void program_hint_of_backup(struct ctx *ctx);

#endif
