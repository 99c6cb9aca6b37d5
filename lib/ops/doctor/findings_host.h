/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of what members get from their hosts: time, names, files and a CA. */
#ifndef BLX_CLI_FINDINGS_HOST_H
#define BLX_CLI_FINDINGS_HOST_H

#include "exam.h"

void findings_check_hosts(struct exam *exam);

#endif
