/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of what an operator has ordered and the cluster has not carried out. */
#ifndef BLX_CLI_FINDINGS_PENDING_H
#define BLX_CLI_FINDINGS_PENDING_H

#include "exam.h"

void findings_check_drain(struct exam *exam, const char *name, const json_t *node);
void findings_check_definition(struct exam *exam, const char *name, const json_t *service);
void findings_check_left(struct exam *exam, const char *name, const json_t *service);

#endif
