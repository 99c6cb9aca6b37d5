/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's check of a member's backup schedule. */
#ifndef BLX_CLI_FINDINGS_BACKUP_H
#define BLX_CLI_FINDINGS_BACKUP_H

#include "exam.h"

void findings_check_backup(struct exam *exam, const char *name, const json_t *scrape);

#endif
